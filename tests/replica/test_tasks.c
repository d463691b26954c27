/* The replication service runs each task, such as sending or receiving disk changes, in a child process. A
 * task is reported as failed if its process hangs or crashes. The number of receiving tasks is limited, so
 * that they cannot prevent sending tasks from starting. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/send/tasks.h"

static int begin(void **state)
{
    static struct tasks t;

    *state = &t;
    return tasks_init_table(&t, NULL);
}

static struct task *wait_for_one(struct tasks *t)
{
    struct task *one = tasks_next_finished(t);

    for (unsigned ms = 0; one == NULL && ms < 10000; ms++) {
        (void)usleep(1000);
        one = tasks_next_finished(t);
    }
    assert_non_null(one);
    return one;
}

static int answer(struct task *t, void *ctx)
{
    t->news.copying = true;
    return *(const int *)ctx;
}

static void the_result_of_each_child_process_is_delivered_to_the_task_that_started_it(void **state)
{
    struct tasks *t = *state;
    int codes[50];

    for (int i = 0; i < 50; i++) {
        struct task *one = tasks_allocate_slot(t, TASK_CYCLE);

        codes[i] = -1 - i;
        assert_non_null(one);
        one->begin = i;
        assert_int_equal(tasks_run_in_child(one, answer, &codes[i], NULL), RC_OK);
    }
    for (int i = 0; i < 50; i++) {
        struct task *one = wait_for_one(t);

        assert_int_equal(one->rc, -1 - one->begin);
        assert_true(one->news.copying);
        one->kind = TASK_NONE;
    }
    assert_null(tasks_next_finished(t));
}

static int hang(struct task *t, void *ctx)
{
    (void)t;
    (void)ctx;
    (void)alarm(1); /* as task_reset_hang_timer() does, but sooner */
    (void)pause();
    return RC_OK;
}

static int crash(struct task *t, void *ctx)
{
    (void)t;
    (void)ctx;
    (void)raise(SIGKILL);
    return RC_OK;
}

static void a_task_fails_if_its_child_process_hangs_or_crashes(void **state)
{
    struct tasks *t = *state;
    struct task *one = tasks_allocate_slot(t, TASK_CYCLE);

    assert_int_equal(tasks_run_in_child(one, hang, NULL, NULL), RC_OK);
    assert_ptr_equal(wait_for_one(t), one);
    assert_int_equal(one->rc, RC_TIMED_OUT);
    assert_non_null(strstr(one->news.err.msg, "made no progress"));
    assert_int_equal(tasks_run_in_child(one, crash, NULL, NULL), RC_OK);
    assert_ptr_equal(wait_for_one(t), one);
    assert_int_equal(one->rc, RC_FAILED);
    one->kind = TASK_NONE;
}

static void incoming_connections_are_limited_without_blocking_outgoing_replication(void **state)
{
    struct tasks *t = *state;

    for (unsigned i = 0; i < TASKS_CONNECTIONS; i++) {
        assert_non_null(tasks_allocate_slot(t, TASK_CONNECTION));
    }
    assert_null(tasks_allocate_slot(t, TASK_CONNECTION));
    assert_non_null(tasks_allocate_slot(t, TASK_CYCLE)); /* this node's own VMs are not held up by them */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_result_of_each_child_process_is_delivered_to_the_task_that_started_it,
                               begin),
        cmocka_unit_test_setup(a_task_fails_if_its_child_process_hangs_or_crashes, begin),
        cmocka_unit_test_setup(incoming_connections_are_limited_without_blocking_outgoing_replication, begin),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
