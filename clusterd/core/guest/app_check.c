/*
 * app_check.c - decides how to react when the application in a guest fails its check (G3).
 *
 * The VM's node counts the failures and applies the grace period (shell/vm/app_checks.c). This file checks
 * the conditions that need the state of the whole cluster.
 */
#include "core/guest/guest.h"
#include "core/age.h"
#include "core/guest/boot.h"
#include "core/guest/hook.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/load/optimize.h"

#include <string.h>

#define TOGETHER_MS 60000 /* VMs whose checks fail within this time likely share a cause */

/* The delay between a failure report and the reaction, so that failures of other VMs with the same cause
 * can be reported first. */
static int64_t reaction_delay_ms(const struct vm *vm)
{
    return 2 * (int64_t)vm->set.check_interval_ms + 5000;
}

const char *app_check_state_name(const struct vm *vm)
{
    return vm->check.state == CHECK_PASSED ? "passed" : vm->check.state == CHECK_FAILED ? "failed" : "";
}

bool app_check_passed_on_current_node(const struct vm *vm)
{
    return vm->claims == 1 && vm->check.passed_at > vm->claim[0].index;
}

static void mark_simultaneous_failures(struct apply *a, struct vm *vm)
{
    for (unsigned i = 0; i < a->s->vms && vm->check.passed_at != 0; i++) {
        struct vm *other = a->s->vm[i];
        int64_t ago = age_ms(a->s, a->e->time_ms, other->check.since_ms);

        if (other != vm && other->check.state == CHECK_FAILED && other->check.passed_at != 0 &&
            ago <= TOGETHER_MS + reaction_delay_ms(other)) {
            state_touch(a->s, other);
            vm->check.with_others = other->check.with_others = true;
        }
    }
}

static bool app_check_result_is_current(const struct event *e, const struct vm *vm, const char *check)
{
    if (e->node != e->origin || e->num >= CHECK_STATES) {
        return false;
    }
    if (check == NULL || check[0] == '\0' || strcmp(check, vm->set.check) != 0) {
        return false;
    }
    if (vm->claims != 1 || vm->claim[0].node != e->node || vm->claim[0].obs != OBS_RUNNING) {
        return false;
    }
    return vm->job == 0 && e->index >= vm->changed;
}

int apply_app_check_result(struct apply *a)
{
    const struct event *e = a->e;
    struct vm *vm = require_vm(a);
    const char *check = event_get(e, "check");

    if (vm == NULL) {
        return a->out->rc;
    }
    if (!app_check_result_is_current(e, vm, check)) {
        return reject(a, RC_REFUSED,
                      "the result of an application check is ignored, because VM '%s' has changed since",
                      vm->name);
    }
    vm->check.with_others = vm->check.with_others && e->num == CHECK_FAILED;
    vm->check.state = (uint32_t)e->num;
    vm->check.index = a->index;
    vm->check.since_ms = e->time_ms;
    vm->check.passed_at = e->num == CHECK_PASSED ? a->index : vm->check.passed_at;
    text_copy(vm->check.answer, sizeof vm->check.answer, e->text);
    if (e->num == CHECK_FAILED) {
        mark_simultaneous_failures(a, vm);
    } else if (e->num == CHECK_PASSED) {
        boot_record_passed_check(a, vm);
    } else if (event_get(e, "rebooted") != NULL) {
        boot_record_reset(a, vm);
    }
    return 0;
}

const char *app_check_find_host_fault(const struct state *s, const struct vm *vm)
{
    uint32_t node = vm->claim[0].node;

    if (vm_find_volume_lost_on_node(s, vm, node) != NULL ||
        (vm_nodes_with_volumes_online(s, vm) & NODE_BIT(node)) == 0) {
        return "a volume of the VM does not work on its node";
    }
    return vm_find_network_without_uplink(s, vm, node) != NULL
               ? "a network of the VM has no uplink on its node"
               : NULL;
}

const char *app_check_why_no_action(const struct state *s, const struct vm *vm)
{
    if (vm->set.on_check_failed == CHECK_REPORT) {
        return "on_check_failed=report";
    }
    if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING || vm->wanted != WANT_RUNNING || vm->op != 0 ||
        vm->job != 0 || hook_is_active(vm) || vm->check.index < vm->changed) {
        return "the VM is busy, or has changed since the check";
    }
    if (!app_check_passed_on_current_node(vm)) {
        return "the check has not passed since the VM started or migrated";
    }
    if (vm_holds_last_copy_of_image(s, vm, NULL)) {
        return "only the running VM still has the data of a deleted disk image (D11)";
    }
    if (vm_is_frozen(vm)) {
        return condition_text(vm->condition);
    }
    if (vm->check.with_others) {
        return "checks of other VMs failed at the same time, so the cause is probably outside this VM";
    }
    if (vm->restarts >= vm->set.restart_limit &&
        age_ms(s, s->time_ms, vm->restart_since_ms) <=
            (vm->set.restart_limit > 0 ? vm->set.restart_window_ms : INT64_MAX)) {
        return "the VM has reached its restart_limit";
    }
    if (s->disarm.index != 0) {
        return "high availability is paused (N4)";
    }
    if (turn_find_member_delaying_reset(vm) != NULL) {
        return "another member of its guest cluster is not responsive yet after a migration or reset";
    }
    return app_check_find_host_fault(s, vm);
}

/* Chooses a reset or a shutdown. The VM is shut down only if the cluster would start it again (L1). */
static enum op_kind choose_reset_or_shutdown(const struct decide *d, const struct vm *vm)
{
    return vm->set.on_check_failed == CHECK_RESET || vm_would_stay_off_if_stopped(d, vm) ? OP_RESET : OP_STOP;
}

void app_checks_decide_recovery(struct decide *d)
{
    static const char *const words[] = {"report", "reset", "restart", "move"};

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        char why[TEXT_SIZE];
        struct event *e;

        if (vm->check.state != CHECK_FAILED || app_check_why_no_action(d->s, vm) != NULL ||
            !decide_ready(d, vm->claim[0].node) ||
            optimize_time_is_recent(d, vm->check.since_ms, reaction_delay_ms(vm))) {
            continue;
        }
        text_format(why, sizeof why, "the application check '%.120s' has failed: %s (on_check_failed=%s)",
                    vm->set.check, vm->check.answer, words[vm->set.on_check_failed & 3]);
        e = decide_emit_begin(d, vm, choose_reset_or_shutdown(d, vm), 0, vm->claim[0].node, 0, why);
        if (e != NULL) {
            e->flags = EVF_CHECK;
        }
    }
}

int app_check_begin_recovery(struct apply *a, struct vm *vm)
{
    const char *excuse =
        vm->check.state != CHECK_FAILED ? "its check no longer fails" : app_check_why_no_action(a->s, vm);

    if (excuse != NULL) {
        return reject(a, RC_REFUSED, "VM '%s' is not reset or restarted: %s (G3)", vm->name, excuse);
    }
    vm_count_restart(a, vm);
    member_take_turn(a, vm);
    vm->check_avoids = vm->set.on_check_failed == CHECK_MOVE && a->e->num == OP_STOP ? vm->claim[0].node : 0;
    return 0;
}
