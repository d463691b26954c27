/* A started program gets the requested streams, descriptors and signal actions, and a failed start says why.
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

static void streams_are_redirected(void **state)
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

static void other_descriptors_are_closed_on_request(void **state)
{
    AUTO_CLOSE int other = dup2(STDERR_FILENO, 40);
    struct process p = {.argv = SHELL("test -L /proc/self/fd/40"), .stdio = PROCESS_OUR_STDIO};

    (void)state;
    assert_int_equal(other, 40);
    assert_true(process_succeeds(&p));
    p.close_other_fds = true;
    assert_false(process_succeeds(&p));
}

static void ignored_signal_does_not_end_the_program(void **state)
{
    struct process p = {.argv = SHELL("kill -USR1 $$"), .stdio = PROCESS_OUR_STDIO};

    (void)state;
    assert_false(process_succeeds(&p));
    p.ignored_signal = SIGUSR1;
    assert_true(process_succeeds(&p));
}

static void interrupt_ends_only_the_interactive_program(void **state)
{
    int status = 0;

    (void)state;
    assert_int_equal(process_run_on_terminal(SHELL("kill -INT $PPID $$"), &status), 0);
    assert_int_not_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_are_redirected),
        cmocka_unit_test(failed_start_returns_errno_and_leaves_no_child),
        cmocka_unit_test(other_descriptors_are_closed_on_request),
        cmocka_unit_test(ignored_signal_does_not_end_the_program),
        cmocka_unit_test(interrupt_ends_only_the_interactive_program),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
