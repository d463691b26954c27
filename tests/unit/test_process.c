/*
 * Tests the helper functions that start child processes. A child gets the standard streams, file descriptors
 * and signal dispositions that the caller requested. A failed start returns the errno value.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>

#include "common/cleanup.h"
#include "common/process.h"

#define SHELL(script) ((const char *const[]){"sh", "-c", script, NULL})

static void a_childs_standard_streams_are_redirected_as_requested(void **state)
{
    AUTO_CLOSE int in = process_input_file("text", 4);
    AUTO_CLOSE int out = process_input_file("", 0);
    const struct process p = {.argv = SHELL("cat; echo dropped >&2"), .stdio = {in, out, PROCESS_NULL}};
    char text[16] = "";

    (void)state;
    assert_true(process_succeeds(&p));
    assert_int_equal(pread(out, text, sizeof text - 1, 0), 4);
    assert_string_equal(text, "text");
}

static void failed_start_returns_errno_and_leaves_no_child(void **state)
{
    struct process p = {.argv = (const char *const[]){"/no/such/program", NULL},
                        .stdio = PROCESS_OUR_STDIO,
                        .close_other_fds = true};
    pid_t pid = 0;

    (void)state;
    assert_int_equal(process_start(&p, &pid), ENOENT);
    p.stdio[STDOUT_FILENO] = -1;
    assert_int_equal(process_start(&p, &pid), EBADF);
    assert_int_equal(pid, 0);
    assert_int_equal(wait(NULL), -1);
}

static void a_child_inherits_no_extra_descriptors_if_close_other_fds_is_set(void **state)
{
    AUTO_CLOSE int other = dup2(STDERR_FILENO, 40);
    struct process p = {.argv = SHELL("test -L /proc/self/fd/40"), .stdio = PROCESS_OUR_STDIO};

    (void)state;
    assert_int_equal(other, 40);
    assert_true(process_succeeds(&p));
    p.close_other_fds = true;
    assert_false(process_succeeds(&p));
}

static void a_child_survives_a_signal_that_it_was_configured_to_ignore(void **state)
{
    struct process p = {.argv = SHELL("kill -USR1 $$"), .stdio = PROCESS_OUR_STDIO};

    (void)state;
    assert_false(process_succeeds(&p));
    p.ignored_signal = SIGUSR1;
    assert_true(process_succeeds(&p));
}

static void sigint_terminates_an_interactive_child_but_not_its_parent(void **state)
{
    int status = 0;

    (void)state;
    assert_int_equal(process_run_on_terminal(SHELL("kill -INT $PPID $$"), &status), 0);
    assert_int_not_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_childs_standard_streams_are_redirected_as_requested),
        cmocka_unit_test(failed_start_returns_errno_and_leaves_no_child),
        cmocka_unit_test(a_child_inherits_no_extra_descriptors_if_close_other_fds_is_set),
        cmocka_unit_test(a_child_survives_a_signal_that_it_was_configured_to_ignore),
        cmocka_unit_test(sigint_terminates_an_interactive_child_but_not_its_parent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
