/*
 * Tests the tables in core/kinds.h, which describe each kind of operation (such as a migration) and job (one
 * step that a node runs). The numeric ID of a kind is stored on disk, so it must never change. Each table row
 * must have the callbacks and fields that its kind requires.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "core/op/op.h"

/* By their numbers in the journals of released versions. */
static const char *const ops[] = {"none",       "start",         "stop",          "save",
                                  "reset",      "live-migrate",  "quick-migrate", "move",
                                  "drain",      "resume",        "fence",         "confirm-down",
                                  "fence-test", "volume-remove", "node-add",      "node-remove"};
static const char *const jobs[] = {"none",         "start",        "stop",        "save",      "restore",
                                   "resume",       "reset",        "migrate",     "probe",     "fence",
                                   "fence-status", "volume-start", "volume-stop", "lock-hold", "lock-try"};

static void the_on_disk_ids_of_operation_and_job_kinds_do_not_change(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++) {
        assert_string_equal(op_row(i)->word, ops[i]);
    }
    for (size_t i = 0; i < sizeof jobs / sizeof jobs[0]; i++) {
        assert_string_equal(job_row(i)->word, jobs[i]);
    }
}

static void looking_up_an_out_of_range_operation_or_job_kind_returns_none(void **unused)
{
    (void)unused;
    assert_string_equal(op_row(OP_KINDS)->word, "none");
    assert_string_equal(op_row((UINT64_C(1) << 32) + OP_START)->word, "none");
    assert_string_equal(job_row(JOB_KINDS)->word, "none");
    assert_string_equal(job_row((UINT64_C(1) << 32) + JOB_START)->word, "none");
}

static void each_operation_kind_defines_its_required_callbacks(void **unused)
{
    (void)unused;
    for (unsigned k = 1; k < OP_KINDS; k++) {
        const struct op_row *row = op_row(k);

        /* No VM's own. */
        assert_true((row->subject == OF_NONE) ==
                    (k == OP_TOGETHER || k == OP_CREATE || k == OP_SHUTDOWN || k == OP_MAKE_ROOM));
        assert_true((row->driver->next_of_vm != NULL) == (row->subject == OF_VM));
        /* A shutdown outlasts its operation, so shutdown_decide_phase() decides its steps. */
        assert_true((row->driver->next != NULL) == (row->subject != OF_VM && k != OP_SHUTDOWN));
        assert_true((row->driver->begin != NULL) == (row->driver->command != EV_NONE));
    }
}

/* S1, C1: a job without that declaration could act on a VM that may be elsewhere. */
static void every_kind_of_job_that_acts_on_a_vm_declares_a_precondition(void **unused)
{
    (void)unused;
    for (unsigned k = 1; k < JOB_KINDS; k++) {
        const struct job_row *row = job_row(k);
        bool alone = row->needs == NEEDS_ONLY_HERE || row->needs == NEEDS_PAUSED_HERE;

        assert_true((row->needs != NEEDS_NOTHING) == (row->subject == OF_VM));
        assert_true((row->past != NULL) == alone);
        assert_true(row->action != NULL || k == JOB_PROBE);
        assert_true(row->enters == ENTERS_NOTHING || row->subject == OF_VM);
    }
}

/* The handler may refuse the command. */
static void the_state_machine_has_a_handler_for_every_operator_command(void **unused)
{
    (void)unused;
    for (unsigned k = 1; k < EV_COUNT; k++) {
        struct state *s = state_new();
        struct applied out;
        struct event e;

        s->level = FEATURE_LEVEL;
        s->node[1].id = 1;
        event_init(&e, (enum event_kind)k);
        e.origin = 1;
        e.seq = 1;
        core_apply(s, &e, 1, 1, &out);
        assert_true(event_who(e.kind) != 'C' || strstr(out.err.msg, "unknown event kind") == NULL);
        event_fini(&e);
        state_free(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_on_disk_ids_of_operation_and_job_kinds_do_not_change),
        cmocka_unit_test(looking_up_an_out_of_range_operation_or_job_kind_returns_none),
        cmocka_unit_test(each_operation_kind_defines_its_required_callbacks),
        cmocka_unit_test(every_kind_of_job_that_acts_on_a_vm_declares_a_precondition),
        cmocka_unit_test(the_state_machine_has_a_handler_for_every_operator_command),
    };

    return cmocka_run_group_tests_name("kinds", tests, NULL, NULL);
}
