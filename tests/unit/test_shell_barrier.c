/* G4: a VM is reported as off only from a state that was confirmed after the question. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

#define NO_ANSWER 1

static void open_with_stopped_vm(struct kit *k)
{
    kit_add_vm(k);
    kit_end(k, kit_find(k, "start"), 0, "state: running\n");
    assert_int_equal(kit_command(k, EV_BARRIER, "web", NULL, NULL), RC_REFUSED);
    assert_int_equal(kit_command(k, EV_CMD_VM_STOP, "web", NULL, NULL), 0);
    kit_end(k, kit_find(k, "stop"), 0, "state: absent\n");
    kit_pass(k, 1000);
}

static int ask(struct kit *k)
{
    k->answer_rc = NO_ANSWER;
    shell_command(k->sh, 2, &(struct event){.kind = EV_BARRIER, .subject = "web"});
    return k->answer_rc;
}

static void a_start_that_commits_before_the_barrier_changes_the_answer(void **state)
{
    struct kit k;

    (void)state;
    open_with_stopped_vm(&k);
    assert_int_equal(ask(&k), 0);
    assert_int_equal(ask(&k), NO_ANSWER); /* the last barrier is older than this question */
    assert_int_equal(kit_command(&k, EV_CMD_VM_START, "web", NULL, NULL), RC_REFUSED);
    assert_int_equal(state_vm(shell_state(k.sh), "web")->wanted, WANT_RUNNING);
    kit_close(&k);
}

static void without_a_commit_the_question_times_out(void **state)
{
    struct kit k;

    (void)state;
    open_with_stopped_vm(&k);
    k.disk_full = true;
    assert_int_equal(ask(&k), NO_ANSWER);
    kit_pass(&k, 10000);
    assert_int_equal(k.answer_rc, RC_TIMED_OUT);
    kit_close(&k);
}

static void polling_adds_few_entries_and_no_events(void **state)
{
    struct kit k;
    uint64_t index, end_ms;
    unsigned rows;

    (void)state;
    open_with_stopped_vm(&k);
    index = shell_state(k.sh)->index;
    rows = k.rows;
    for (end_ms = k.now + 1000; k.now < end_ms;) {
        (void)ask(&k);
        kit_pass(&k, 50);
    }
    kit_pass(&k, 250);
    assert_int_equal(k.answer_rc, 0);
    assert_in_range(shell_state(k.sh)->index - index, 1, 5);
    assert_int_equal(k.rows, rows);

    for (unsigned i = 0; i <= BARRIER_QUESTIONS_MAX; i++) {
        (void)ask(&k);
    }
    assert_int_equal(ask(&k), RC_BUSY);
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_start_that_commits_before_the_barrier_changes_the_answer),
        cmocka_unit_test(without_a_commit_the_question_times_out),
        cmocka_unit_test(polling_adds_few_entries_and_no_events),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
