/* describe_vm.c - describes the events of VMs. */
#include "core/explain/describe.h"

#include "core/guest/crash.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/vm/readiness.h"

/* Whether the VM has no claim, so that it is off. A change to its definition then comes from an offline
 * disk copy, not from a change to a running VM. */
static bool vm_has_no_claim(const struct state *s, const char *name)
{
    const struct vm *vm = state_vm(s, name);

    return vm != NULL && vm->claims == 0;
}

/* Describes EV_VM_DISKS: the VM's definition was compared with the running VM, or updated to match it. */
static void describe_vm_definition_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *restart = event_get(e, "restart"), *unstored = event_get(e, "not_stored");

    if (unstored != NULL && unstored[0] != '\0') {
        text_format(out, size, "VM '%s' on node '%s' has changes that are not stored: %s", e->subject,
                    describe_node_name(s, e->node), unstored);
    } else if (event_get(e, "only_assigned") != NULL) {
        text_format(out, size, "the definition of VM '%s' now includes the values assigned on node '%s'",
                    e->subject, describe_node_name(s, e->node));
    } else if (event_get(e, "memory_mib") != NULL && e->why[0] == '\0') {
        text_format(out, size,
                    "VM '%s' on node '%s' was checked for differences from its stored definition%s%s",
                    e->subject, describe_node_name(s, e->node), restart ? "; restart required: " : "",
                    restart ? restart : "");
    } else if (event_get(e, "memory_mib") != NULL && !vm_has_no_claim(s, e->subject)) {
        text_format(out, size,
                    "VM '%s' was modified while running on node '%s'; its definition was updated to match",
                    e->subject, describe_node_name(s, e->node));
    } else {
        text_format(out, size,
                    "the disks of VM '%s' were moved on node '%s'; its definition was updated to match",
                    e->subject, describe_node_name(s, e->node));
    }
}

bool describe_vm_event(const struct state *s, const struct event *e, char *out, size_t size)
{
    const char *colon = e->text ? ": " : "", *text = e->text ? e->text : "";

    if (e->kind == EV_VM_DISKS) {
        describe_vm_definition_event(s, e, out, size);
    } else if (e->kind == EV_VM_ENDED) {
        text_format(out, size,
                    WORDING(s, "VM '%s' stopped on node '%s' although the cluster did not request it%s%s",
                            "VM '%s' has ended on node '%s', and the cluster did not order it%s%s"),
                    e->subject, describe_node_name(s, e->node), colon, text);
    } else if (e->kind == EV_CONSUME) {
        text_format(out, size, "the saved state of VM '%s' is marked as used and cannot be restored again",
                    e->subject);
    } else if (e->kind == EV_VOID) {
        text_format(out, size, "the saved state of VM '%s' was discarded", e->subject);
    } else if (e->kind == EV_VM_FALLBACK) {
        text_format(out, size, "VM '%s' restarts without its pending changes", e->subject);
    } else if (e->kind == EV_ASSIGN) {
        text_format(out, size, "VM '%s' was assigned to node '%s'", e->subject, describe_node_name(s, e->to));
    } else if (e->kind == EV_VM_DOWN) {
        text_format(out, size, "VM '%s' is down and cannot be started at the moment", e->subject);
    } else if (e->kind == EV_VM_CONDITION) {
        text_format(out, size, "VM '%s' on node '%s': %s", e->subject, describe_node_name(s, e->node),
                    condition_text(e->num));
    } else if (e->kind == EV_GUEST_FAILURE) {
        guest_failure_describe_event(e, describe_node_name(s, e->node), out, size);
    } else if (e->kind == EV_VM_GUEST) {
        text_format(out, size, "the guest %s of VM '%s' %s%s%s", e->num == GUEST_HANGS ? "OS" : "agent",
                    e->subject,
                    e->num == GUEST_HANGS     ? "is hung"
                    : e->num == GUEST_ANSWERS ? "answers"
                                              : "no longer responds",
                    colon, text);
    } else if (e->kind == EV_VM_CHECK) {
        text_format(out, size, "the application check '%.120s' of VM '%s' %s%s%s",
                    event_get(e, "check") != NULL ? event_get(e, "check") : "", e->subject,
                    e->num == CHECK_PASSED   ? "has passed"
                    : e->num == CHECK_FAILED ? "has failed"
                                             : "has no result",
                    colon, text);
    } else if (e->kind == EV_VM_READINESS) {
        readiness_describe_event(e, out, size);
    } else if (e->kind == EV_VM_HOST && e->num == 0 && readiness_first_finding(e) != NULL) {
        text_format(out, size, "node '%s' checked VM '%s': %s", describe_node_name(s, e->node), e->subject,
                    readiness_first_finding(e));
    } else if (e->kind == EV_VM_HOST) {
        text_format(out, size, "node '%s' %s host resources that VM '%s' needs%s%s",
                    describe_node_name(s, e->node), e->num == 0 ? "has all" : "is missing", e->subject, colon,
                    text);
    } else if (e->kind == EV_VM_IMAGES) {
        images_describe_report_event(e, out, size);
    } else if (e->kind == EV_VM_PROCESSOR) {
        text_format(out, size, "node '%s' reported the CPU features that VM '%s' uses",
                    describe_node_name(s, e->node), e->subject);
    } else if (e->kind == EV_VM_MACHINE) {
        text_format(out, size, "node '%s' reported the machine type of VM '%s'%s%s",
                    describe_node_name(s, e->node), e->subject, colon, text);
    } else if (e->kind == EV_VM_SIZE) {
        text_format(out, size, "node '%s' measured the disks of VM '%s'", describe_node_name(s, e->node),
                    e->subject);
    } else if (e->kind == EV_VM_UNLOCKED) {
        text_format(out, size, "node '%s' reported that the disk of VM '%s' is no longer locked",
                    describe_node_name(s, e->node), e->subject);
    } else if (e->kind == EV_VM_BLOCKER && e->text == NULL && event_get(e, "disk_job") != NULL) {
        char job[TEXT_SIZE];

        disk_job_describe(event_get(e, "disk_job"), job, sizeof job);
        text_format(out, size, "node '%s' reported that VM '%s' cannot move while %s",
                    describe_node_name(s, e->node), e->subject, job);
    } else if (e->kind == EV_VM_BLOCKER) {
        text_format(
            out, size, "node '%s' reported that VM '%s' %s%s%s", describe_node_name(s, e->node), e->subject,
            e->text != NULL ? "cannot be live-migrated or saved" : "no longer has a migration blocker", colon,
            text);
    } else if (e->kind == EV_BALANCE_RESULT) {
        text_format(out, size, "result of migrating VM '%s' from node '%s' to node '%s' to balance the load",
                    e->subject, describe_node_name(s, e->node), describe_node_name(s, e->to));
    } else if (e->kind == EV_VM_STEP) {
        text_format(out, size, "live migration of VM '%s' on node '%s': %s", e->subject,
                    describe_node_name(s, e->node), e->text ? e->text : "?");
    } else if (e->kind == EV_VM_SNAPSHOTS) {
        text_format(out, size, "VM '%s' on node '%s': %s", e->subject, describe_node_name(s, e->node),
                    e->text ? e->text : "?");
    } else {
        return false;
    }
    return true;
}
