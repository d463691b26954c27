/* view_problem_vm.c - lists the problems of single VMs for `clusterctl status`. */
#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "common/clock.h"
#include "common/guest_failure.h"
#include "core/age.h"
#include "core/fence/lock_release.h"
#include "core/placement/placement.h"
#include "core/shutdown/shutdown.h"
#include "core/state_edit.h"
#include "core/vm/condition.h"
#include "core/vm/lock_wait.h"
#include "service/view_impl.h"

static bool vm_owner_node_is_draining(const struct view *v, const struct vm *vm)
{
    const struct node *owner = state_node(v->s, vm->owner);

    return owner != NULL && owner->mode == MODE_DRAINING;
}

static bool vm_is_stalled_on_unreachable_volume(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < s->volumes && vm->claims != 0; i++) {
        if (view_volume_is_unreachable(s, s->volume[i]) && view_is_on_volume(s, vm, s->volume[i])) {
            return true;
        }
    }
    return false;
}

/* Whether the cluster has tried in vain to restore the VM's saved state, and keeps trying. */
static bool vm_fails_to_restore(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    return vm_is_saved(vm) && vm->wanted == WANT_RUNNING && vm->tries > 0 && vm->conflicts == 0 &&
           vm->error[0] != '\0' && (o == NULL || o->recovery) && !vm_saved_state_is_refused(vm);
}

/* Returns true if the VM should be running but is not, or should leave a draining node, and no operation
 * is in progress for it. False for a VM on a lost node, which is reported with that node instead. */
static bool vm_should_start_or_move_but_is_idle(const struct view *v, const struct vm *vm)
{
    const char *state = vm_state_key(v->s, vm);

    if (vm->op != 0 || vm->job != 0 || strcmp(state, "unknown") == 0 || shutdown_is_active(v->s)) {
        return false;
    }
    if (view_start_is_refused(vm) || vm_saved_state_is_refused(vm) || vm_fails_to_restore(v->s, vm) ||
        (vm->claims == 0 && view_image_is_deleted(vm))) {
        return false;
    }
    if (vm_owner_node_is_draining(v, vm)) {
        return true;
    }
    return vm->wanted == WANT_RUNNING && !vm->suspended && strcmp(state, "running") != 0;
}

static const struct volume *find_volume_that_paused_vm(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *vol = vm_volume(s, vm->disk[i]);

        if (vol != NULL && view_vm_is_paused_by_full_volume(vm, vol)) {
            return vol;
        }
    }
    return NULL;
}

/* Reports a VM that is not running or not leaving its draining node, with the reason. Without a known
 * reason or error it reports nothing, because the cluster is about to start or move the VM. */
static void report_stuck_vm(const struct view *v, struct waits *waits, const struct vm *vm,
                            struct problems *problems)
{
    const char *why = core_waits_of(waits, vm);
    const struct volume *full = find_volume_that_paused_vm(v->s, vm);
    bool leaving = vm_owner_node_is_draining(v, vm);
    char hint[TEXT_SIZE];

    if (why[0] == '\0' && vm->error[0] == '\0') {
        return;
    }
    text_format(hint, sizeof hint, "clusterctl explain vm %s", vm->name);
    if (full != NULL && !leaving) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                         "VM '%s' is paused, and resumes automatically when volume '%s' has space", vm->name,
                         full->name);
        return;
    }
    (void)explain_suggest_drained_node(explain_round(waits), vm, hint);
    view_put_problem(problems, leaving ? PROBLEM_VM_BLOCKS_DRAIN : PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                     "VM '%s' %s (state: %s): %s", vm->name,
                     leaving ? "cannot leave its node, which is being drained"
                             : "should be running but is not",
                     vm_state_key(v->s, vm), why[0] != '\0' ? why : vm->error);
}

static void report_refused_saved_state(const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE];

    explain_suggest_cold_boot(vm, hint);
    view_put_problem(problems, PROBLEM_VM_CANNOT_RESTORE, vm->name, hint,
                     "VM '%s' cannot resume from its saved state: %s", vm->name, vm->saved.refusal);
}

static void report_failing_restore(const struct vm *vm, struct problems *problems)
{
    char cold_boot[TEXT_SIZE], hint[TEXT_SIZE];

    explain_suggest_cold_boot(vm, cold_boot);
    text_format(hint, sizeof hint,
                "undo the change that /var/log/libvirt/qemu/%s.log names, and the VM resumes; or, %s",
                vm->name, cold_boot);
    view_put_problem(problems, PROBLEM_VM_CANNOT_RESTORE, vm->name, hint,
                     "VM '%s' cannot resume from its saved state on any node: %s", vm->name, vm->error);
}

static void report_locked_vm(const struct view *v, const struct vm *vm, struct problems *problems)
{
    const struct node *holder = vm_lock_holder(v->s, vm);
    char outcome[TEXT_SIZE];

    if (holder == NULL) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name,
                         "stop the program or VM that uses the disk; this VM then starts automatically",
                         "VM '%s' is waiting for a disk lock: %s", vm->name, vm->error);
        return;
    }
    (void)lock_release_describe(holder, outcome);
    view_put_problem(
        problems, PROBLEM_VM_NOT_RUNNING, vm->name,
        "the VM starts when the lock expires; if it does not, check that the host is really off. To "
        "avoid this wait in future: clusterctl validate",
        "VM '%s' is waiting for the lock of node '%s', where it last ran, on %s%s%s", vm->name, holder->name,
        vm->lock.disk[0] != '\0' ? vm->lock.disk : "a disk", outcome[0] != '\0' ? "; " : "", outcome);
}

/* Returns true if the VM cannot migrate, or can run only on some nodes. This is reported before a drain or
 * node loss makes it urgent. */
static bool vm_is_unmigratable_or_tied_to_hosts(const struct view *v, const struct vm *vm)
{
    node_set to;

    return vm->fixed[0] != '\0' || (vm_is_tied(v->s, vm, &to, NULL) && !view_image_is_deleted(vm));
}

static void format_host_dependency_hint(const struct view *v, const struct vm *vm, char hint[TEXT_SIZE])
{
    const char *local = vm_missing_disk(v->s, vm, 0);

    if (local != NULL && path_is_firmware_state(local)) {
        text_format(
            hint, TEXT_SIZE,
            "a restart moves it to the VM's volume: clusterctl vm stop %s; then: clusterctl vm start %s",
            vm->name, vm->name);
    } else if (vm->disk_only_on != 0) {
        text_format(hint, TEXT_SIZE,
                    "move the disk back to a cluster volume while the VM runs: virsh blockcopy %s DISK "
                    "NEW_FILE --wait --pivot. If it is a snapshot overlay, merge it instead: virsh "
                    "blockcommit %s DISK --active --pivot",
                    vm->name, vm->name);
    } else if (vm->lacks_feature != 0 && vm->lacks_feature == vm->lacks) {
        text_format(
            hint, TEXT_SIZE,
            "to see what each node lacks: clusterctl explain vm %s; if no node qualifies, you can try one "
            "anyway: clusterctl vm start %s --node NODE",
            vm->name, vm->name);
    } else if (vm_device(v->s, vm) != NULL) {
        text_format(hint, TEXT_SIZE,
                    "connect the same storage to every host; to start the VM on a node that you know has the "
                    "right disk: clusterctl vm start %s --node NODE",
                    vm->name);
    } else if (vm->lacks == 0 && v->s->level >= PER_HOST_FILES_LEVEL) {
        text_format(hint, TEXT_SIZE,
                    "give every host the same file, or move the file to a cluster volume; if it is read-only "
                    "and meant to differ: clusterctl vm set %s per_host_files=PATH",
                    vm->name);
    } else {
        text_format(hint, TEXT_SIZE,
                    "give every host the device or file that the VM uses, or move the file to a cluster "
                    "volume; to see what each node lacks: clusterctl explain vm %s",
                    vm->name);
    }
}

/* Returns true if the VM should be running, but every node lacks a disk, device or host feature that it
 * needs. The status reports this as one problem, which names the cause. */
static bool vm_fits_no_node(const struct view *v, const struct vm *vm)
{
    node_set to;

    return vm->claims == 0 && vm->wanted == WANT_RUNNING && vm_is_tied(v->s, vm, &to, NULL) && to == 0;
}

static void report_unmigratable_or_tied_vm(const struct view *v, const struct vm *vm,
                                           struct problems *problems)
{
    const struct node *owner = state_node(v->s, vm->owner);
    char why[TEXT_SIZE], hint[TEXT_SIZE], names[400];
    node_set to;
    bool tied = vm_is_tied(v->s, vm, &to, why);

    format_host_dependency_hint(v, vm, hint);
    if (vm_fits_no_node(v, vm)) {
        view_put_problem(problems, PROBLEM_VM_NOT_RUNNING, vm->name, hint,
                         "VM '%s' should be running but is not, and cannot run on any node: %s", vm->name,
                         why);
    } else if (tied) {
        view_put_problem(problems, PROBLEM_VM_TIED_TO_HOST, vm->name, hint, "VM '%s' %s%s: %s", vm->name,
                         to != 0 ? "can run only on " : "cannot run on any node",
                         view_names_text(v, to, names, sizeof names), why);
    }
    if (vm->fixed[0] == '\0') {
        return;
    }
    if (!tied || (to & ~vm_claim_set(vm)) != 0) { /* otherwise a restart cannot move it either */
        text_format(hint, sizeof hint,
                    "to shut the VM down and start it on another node: clusterctl vm migrate %s; in a drain: "
                    "clusterctl node drain %s --blocked shutdown",
                    vm->name, owner != NULL ? owner->name : "NODE");
    }
    view_put_problem(problems, PROBLEM_VM_CANNOT_MIGRATE, vm->name, hint,
                     "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
}

static bool runs_without_pending_changes(const struct vm *vm)
{
    return vm->pending.failure[0] != '\0' && vm->next != NULL && vm->claims != 0;
}

static void report_failed_pending_changes(const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "correct the changes: clusterctl vm edit %s; or drop them: clusterctl vm edit %s --discard",
                vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_CHANGES_FAILED, vm->name, hint,
                     "VM '%s' was restarted without its pending changes (%.120s): %s", vm->name,
                     vm->next->left, vm->pending.failure);
}

static void report_vm_needing_restart(const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE];

    (void)snprintf(hint, sizeof hint,
                   "when downtime is acceptable: clusterctl vm stop %s; then: clusterctl vm start %s",
                   vm->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_NEEDS_RESTART, vm->name, hint, "VM '%s' needs a restart: %s%s",
                     vm->name, vm->restart,
                     vm->stuck_live ? "; live migration is not possible until then" : "");
}

static void report_unstored_changes(const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE];

    text_format(hint, sizeof hint,
                "undo them with virsh, or add them to the definition: clusterctl vm edit %s", vm->name);
    view_put_problem(problems, PROBLEM_VM_CHANGES_NOT_STORED, vm->name, hint,
                     "VM '%s' has changes that are not stored, so a stop or crash would lose them: %s",
                     vm->name, vm->unstored);
}

static void report_hung_guest(const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE], since[32] = "?";

    (void)view_local_time(vm->guest_ms, since);
    (void)snprintf(hint, sizeof hint,
                   "check the VM's console; to reset the VM: clusterctl vm reset %s; to reset it "
                   "automatically in future: clusterctl vm set %s on_hang=reset",
                   vm->name, vm->name);
    view_put_problem(problems, PROBLEM_GUEST_HUNG, vm->name, hint,
                     "the guest OS of VM '%s' has not responded since %s", vm->name, since);
}

static void report_frozen_or_sleeping_vm(const struct view *v, const struct vm *vm, struct problems *problems)
{
    char hint[TEXT_SIZE], since[32] = "?";

    (void)view_local_time(vm->condition_ms, since);
    if (vm_is_frozen(vm)) {
        condition_freeze_hint(v->s, vm, hint);
        view_put_problem(problems, PROBLEM_QEMU_FROZEN, vm->name, hint,
                         "VM '%s' has not responded since %s: %s", vm->name, since,
                         condition_text(vm->condition));
        return;
    }
    text_format(hint, sizeof hint, "to wake the guest: clusterctl vm start %s", vm->name);
    view_put_problem(problems, PROBLEM_GUEST_SLEEPING, vm->name, hint,
                     "the guest OS of VM '%s' has been sleeping (ACPI S3) since %s", vm->name, since);
}

#define UNCLEAR_LOOKS_REPORTED 4 /* failed state checks of a VM in a row, which take about 15 s */

/* Returns the node that has repeatedly failed to determine the VM's state, or NULL. A node that is lost is
 * reported separately. */
static const struct node *node_unsure_of_vm(const struct view *v, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->claims && vm->unclear_looks >= UNCLEAR_LOOKS_REPORTED; i++) {
        const struct node *n = state_node(v->s, vm->claim[i].node);

        if (vm->claim[i].obs == OBS_UNKNOWN && n != NULL && n->state == NODE_ONLINE) {
            return n;
        }
    }
    return NULL;
}

static void report_vm_of_unknown_state(const struct vm *vm, const struct node *n, struct problems *problems)
{
    char hint[TEXT_SIZE];

    text_format(
        hint, sizeof hint,
        "on node '%s', restart libvirtd, which stops no VM: systemctl restart libvirtd; if that does not "
        "help, stop the VM: clusterctl vm stop %s --force",
        n->name, vm->name);
    view_put_problem(problems, PROBLEM_VM_STATE_UNKNOWN, vm->name, hint,
                     "node '%s' cannot determine whether it is running VM '%s'%s%s", n->name, vm->name,
                     vm->unclear_why[0] != '\0' ? ": " : "", vm->unclear_why);
}

#define UNRECOVERED_SHOWN_MS (24 * 3600 * 1000) /* the cluster cannot see that a guest has recovered */

static bool is_recent(const struct view *v, int64_t time_ms, int64_t period_ms)
{
    return time_ms != 0 && age_ms(v->s, realtime_ms(), time_ms) <= period_ms;
}

static bool was_stopped_by_guest_failure(const struct view *v, const struct vm *vm)
{
    return is_recent(v, vm->end.time_ms, GUEST_FAILURE_SERIES_MS) &&
           cause_is_watchdog_or_panic(vm->end.cause);
}

static bool guest_has_failed_recently(const struct view *v, const struct vm *vm)
{
    int64_t period_ms = vm->failure.unrecovered ? UNRECOVERED_SHOWN_MS : GUEST_FAILURE_SERIES_MS;

    return vm->wanted == WANT_RUNNING &&
           (is_recent(v, vm->failure.time_ms, period_ms) || was_stopped_by_guest_failure(v, vm));
}

static void report_guest_failure(const struct view *v, const struct vm *vm, struct problems *problems)
{
    bool stopped = was_stopped_by_guest_failure(v, vm) && vm->end.time_ms >= vm->failure.time_ms;
    bool may_hang = !stopped && vm->failure.unrecovered && vm->claims > 0;
    char hint[TEXT_SIZE], when[32] = "?", repeats[48] = "";

    (void)view_local_time(stopped ? vm->end.time_ms : vm->failure.time_ms, when);
    if (!stopped && vm->failure.count > 1) {
        text_format(repeats, sizeof repeats, " (%u times so far)", vm->failure.count);
    }
    text_format(hint, sizeof hint,
                may_hang
                    ? "check the VM's console; if the guest is hung: clusterctl vm reset %s"
                    : "look for the cause in the guest's log; for the history: clusterctl events --vm %s",
                vm->name);
    view_put_problem(problems, may_hang ? PROBLEM_GUEST_WATCHDOG : PROBLEM_GUEST_CRASHED, vm->name, hint,
                     "VM '%s' %s %s: %s%s", vm->name, may_hang ? "may be hung since" : "failed at", when,
                     stopped ? vm->end.text : guest_failure_text(vm->failure.kind), repeats);
}

static bool hook_is_overdue(const struct vm *vm)
{
    return vm->hook.overdue && vm->claims != 0;
}

static bool vm_has_outage(const struct view *v, const struct vm *vm)
{
    return vm_should_start_or_move_but_is_idle(v, vm) || vm_waits_for_lock(vm) || vm->guest == GUEST_HANGS ||
           vm->check.state == CHECK_FAILED || node_unsure_of_vm(v, vm) != NULL || vm_is_frozen(vm) ||
           vm_saved_state_is_refused(vm) || vm_fails_to_restore(v->s, vm);
}

static void report_problems_of_vm(const struct view *v, struct waits *waits, const struct vm *vm,
                                  struct problems *problems)
{
    bool amiss = vm_should_start_or_move_but_is_idle(v, vm);
    const struct node *unsure = node_unsure_of_vm(v, vm);
    bool stalled = (amiss || unsure != NULL) && vm_is_stalled_on_unreachable_volume(v->s, vm);

    if (vm->condition != CONDITION_NORMAL && v->s->node[vm->claim[0].node].state == NODE_ONLINE) {
        report_frozen_or_sleeping_vm(v, vm, problems);
    }
    if (unsure != NULL && !stalled && !vm_is_frozen(vm)) {
        report_vm_of_unknown_state(vm, unsure, problems);
    }
    if (vm_waits_for_lock(vm) && (vm->wait || vm->op != 0)) {
        report_locked_vm(v, vm, problems);
    } else if (amiss && !stalled && !vm_fits_no_node(v, vm)) {
        report_stuck_vm(v, waits, vm, problems);
    }
    if (vm_saved_state_is_refused(vm)) {
        report_refused_saved_state(vm, problems);
    }
    if (vm_fails_to_restore(v->s, vm)) {
        report_failing_restore(vm, problems);
    }
    if (vm_is_unmigratable_or_tied_to_hosts(v, vm)) {
        report_unmigratable_or_tied_vm(v, vm, problems);
    }
    if (vm->unstored[0] != '\0') {
        report_unstored_changes(vm, problems);
    }
    if (vm->restart[0] != '\0') {
        report_vm_needing_restart(vm, problems);
    }
    if (runs_without_pending_changes(vm)) {
        report_failed_pending_changes(vm, problems);
    }
    if (vm->guest == GUEST_HANGS) {
        report_hung_guest(vm, problems);
    }
    if (guest_has_failed_recently(v, vm)) {
        report_guest_failure(v, vm, problems);
    }
    if (vm->check.state == CHECK_FAILED) {
        view_app_check_problem(v, vm, problems);
    }
    if (hook_is_overdue(vm)) {
        view_overdue_hook_problem(vm, problems);
    }
}

static bool vm_has_minor_problem(const struct view *v, const struct vm *vm)
{
    return hook_is_overdue(vm) || vm_is_unmigratable_or_tied_to_hosts(v, vm) || vm->restart[0] != '\0' ||
           vm->unstored[0] != '\0' || runs_without_pending_changes(vm) || vm->condition != CONDITION_NORMAL ||
           guest_has_failed_recently(v, vm);
}

static void report_unlisted_vms(const struct view *v, unsigned down, unsigned minor,
                                struct problems *problems)
{
    struct problem_entry *problem;

    if (down + minor == 0) {
        return;
    }
    problem =
        view_put_problem(problems, PROBLEM_MORE_VM_PROBLEMS, v->cluster,
                         "to list all VMs: clusterctl vm list; for details of one: clusterctl explain vm VM",
                         "%u more VMs have problems", down + minor);
    problem->follows_absence = down > 0;
}

/* Reports the VMs with an outage first and by priority, so that others cannot push them beyond
 * VM_PROBLEMS_MAX. */
void view_vm_problems(const struct view *v, struct problems *problems)
{
    size_t most = problems_count(problems) + VM_PROBLEMS_MAX;
    struct waits *waits = core_waits_new(v->s, &v->world);
    unsigned down = 0, minor = 0;

    for (int priority = PRIO_HIGH; priority >= PRIO_NONE; priority--) {
        for (unsigned i = 0; i < v->s->vms; i++) {
            const struct vm *vm = v->s->vm[i];

            if ((int)vm->set.priority != priority || !vm_has_outage(v, vm) || !view_shows_vm(v, vm->name)) {
                continue;
            }
            if (problems_count(problems) < most) {
                report_problems_of_vm(v, waits, vm, problems);
            } else {
                down++;
            }
        }
    }
    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (!vm_has_minor_problem(v, vm) || vm_has_outage(v, vm) || !view_shows_vm(v, vm->name)) {
            continue;
        }
        if (problems_count(problems) < most) {
            report_problems_of_vm(v, waits, vm, problems);
        } else {
            minor++;
        }
    }
    core_waits_free(waits);
    report_unlisted_vms(v, down, minor, problems);
}
