/*
 * Tests that a bug in the cluster's coordinator cannot leave a VM operation waiting forever. If the
 * coordinator keeps proposing an invalid step, the operation fails with an error. If the coordinator misses a
 * change to a VM, a periodic check finds the change. See rule L2 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

static bool rejects_stops, rejects_next_start;
static unsigned starts, starts_at_round[8],
    rounds; /* start operations that were proposed; their number at each round */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out);
void __wrap_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out);

/* Stands for any condition that core_apply() checks and core_decide() does not know. */
void __wrap_core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index,
                       struct applied *out)
{
    struct event changed = *e;

    if (rejects_stops && e->kind == EV_JOB && e->num == JOB_STOP) {
        changed.node = 9;
    }
    if (e->kind == EV_OP_BEGIN && e->num == OP_START) {
        changed.subject[0] = rejects_next_start ? '?' : e->subject[0];
        rejects_next_start = false;
        starts++;
    }
    __real_core_apply(s, &changed, term, index, out);
}

int __real_core_decide(struct state *s, const struct world *w, struct decisions *out);
int __wrap_core_decide(struct state *s, const struct world *w, struct decisions *out);

int __wrap_core_decide(struct state *s, const struct world *w, struct decisions *out)
{
    if (rounds < sizeof starts_at_round / sizeof *starts_at_round) {
        starts_at_round[rounds++] = starts;
    }
    return __real_core_decide(s, w, out);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void run_vm(struct kit *k)
{
    rejects_stops = false;
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
}

static void pass_seconds(struct kit *k, unsigned seconds)
{
    for (; seconds > 0; seconds--) {
        kit_pass(k, 1000);
        kit_end(k, kit_find(k, "inventory"), 0, RUNS);
    }
}

static uint64_t begin_rejected_stop(struct kit *k)
{
    run_vm(k);
    rejects_stops = true;
    assert_int_equal(kit_command(k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    return k->answer_op;
}

static void a_vm_stop_that_is_repeatedly_rejected_internally_fails_within_a_minute(void **state)
{
    const struct op *o;
    struct kit k;
    uint64_t id = begin_rejected_stop(&k);

    (void)state;
    pass_seconds(&k, 29);
    assert_int_equal(state_op(shell_state(k.sh), id)->state, OPS_QUEUED);
    pass_seconds(&k, 30);
    o = state_op(shell_state(k.sh), id);
    assert_int_equal(o->state, OPS_FAILED);
    assert_non_null(strstr(o->error, "its next step was rejected for "));
    assert_non_null(strstr(o->error, "node 9 is not online"));
    kit_close(&k);
}

static void a_vm_stop_is_retried_and_succeeds_after_a_temporary_internal_rejection(void **state)
{
    struct kit k;
    uint64_t id = begin_rejected_stop(&k);

    (void)state;
    pass_seconds(&k, 20);
    rejects_stops = false;
    pass_seconds(&k, 10);
    kit_end(&k, kit_find(&k, "stop"), 0, "state: absent\n");
    assert_int_equal(state_op(shell_state(k.sh), id)->state, OPS_DONE);
    kit_close(&k);
}

static void a_vm_that_should_be_stopped_is_stopped_even_if_the_change_event_is_missed(void **state)
{
    struct kit k;

    (void)state;
    run_vm(&k);
    pass_seconds(&k, 20);
    kit_web(&k)->wanted = WANT_STOPPED; /* no event marks the VM as changed */
    pass_seconds(&k, 10);
    assert_null(kit_find(&k, "stop"));
    pass_seconds(&k, 50);
    assert_non_null(kit_find(&k, "stop"));
    kit_close(&k);
}

/* Twelve VMs are to start at the next round. One has a slot, so the round has 13 decisions. */
static void want_twelve_vms(struct kit *k)
{
    run_vm(k);
    assert_int_equal(kit_command(k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "1", NULL), 0);
    for (int i = 10; i < 22; i++) {
        char name[8], uuid[40], disk[64];

        (void)snprintf(name, sizeof name, "vm%d", i);
        (void)snprintf(uuid, sizeof uuid, "00000000-0000-4000-8000-0000000000%d", i);
        (void)snprintf(disk, sizeof disk, "/var/lib/clusterd/volumes/v/%s.img", name);
        assert_int_equal(kit_command(k, EV_CMD_VM_ADD, name, "<domain/>", "uuid", uuid, "memory_mib", "16",
                                     "disk", disk, NULL),
                         0);
    }
    while (inventory_has_unseen_vms(&k->sh->inventory)) {
        pass_seconds(k, 1);
    }
    for (unsigned i = 0; i < k->sh->replica.st->vms; i++) {
        k->sh->replica.st->vm[i]->wanted = WANT_RUNNING;
    }
    state_account(k->sh->replica.st);
    k->sh->base.cfg.decision_portion = 4;
    decider_wake(&k->sh->decider);
    starts = rounds = 0;
}

static void a_large_round_is_decided_once_and_proposed_in_portions(void **state)
{
    struct kit k;

    (void)state;
    want_twelve_vms(&k);
    kit_pass(&k, 100);
    assert_int_equal(starts_at_round[1], 12);
    kit_close(&k);
}

static void a_rejected_decision_drops_the_rest_of_its_round(void **state)
{
    struct kit k;

    (void)state;
    want_twelve_vms(&k);
    rejects_next_start = true;
    kit_pass(&k, 100);
    assert_int_equal(starts_at_round[1], 3); /* the first portion, which also has a job */
    assert_int_equal(starts, 13);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vm_stop_that_is_repeatedly_rejected_internally_fails_within_a_minute),
        cmocka_unit_test(a_vm_stop_is_retried_and_succeeds_after_a_temporary_internal_rejection),
        cmocka_unit_test(a_vm_that_should_be_stopped_is_stopped_even_if_the_change_event_is_missed),
        cmocka_unit_test(a_large_round_is_decided_once_and_proposed_in_portions),
        cmocka_unit_test(a_rejected_decision_drops_the_rest_of_its_round),
    };

    return cmocka_run_group_tests_name("shell decider", tests, NULL, NULL);
}
