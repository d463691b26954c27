/*
 * process.h - starts another program, for clusterctl, the agents and the helper programs.
 *
 * Agents that only need a program's result use base/program.h, which builds on this. The daemon must never
 * wait for a child, and has its own runner (adapters/runner/).
 */
#ifndef CLUSTERD_COMMON_PROCESS_H
#define CLUSTERD_COMMON_PROCESS_H

#include <stddef.h>
#include <sys/types.h>
#include <unistd.h>

#define PROCESS_NULL (-2) /* in `stdio`: /dev/null. -1, the result of a failed open(), is an error. */
#define PROCESS_OUR_STDIO                                                                                    \
    {                                                                                                        \
        STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO                                                           \
    }

struct process {
    const char *const *argv; /* NULL-terminated; argv[0] is a path, or is found through PATH */
    int stdio[3];            /* the standard input, output and error; always give all three */
    char *const *env;        /* NULL: this process's environment */
    bool new_session;        /* Ctrl-C on the terminal does not reach the program */
    bool close_other_fds;    /* also those without FD_CLOEXEC */
    bool unblock_signals;
    int default_signal; /* a signal that this process may ignore and the program must not, or 0 */
    int ignored_signal; /* a signal that the program ignores until it installs a handler, or 0 */
};

/* Returns 0 once the program runs, or an errno value, and then leaves *pid unchanged. The program always has
 * the default action for SIGPIPE. */
int process_start(const struct process *p, pid_t *pid);
/* Waits for the exit. Returns the wait status, which is 0 for success, or -1 if `pid` is not a child. */
int process_wait(pid_t pid);
/* Starts the program and waits for it. Returns true if it ran and exited with 0. */
bool process_succeeds(const struct process *p);
/* Runs an interactive program, and ignores Ctrl-C until it exits. Returns 0 or an errno value. */
int process_run_on_terminal(const char *const *argv, int *wait_status);
/* Returns an unnamed file with these bytes, for use as standard input, or -1 with errno set. Unlike a pipe,
 * it can be filled before the program starts. */
int process_input_file(const void *data, size_t len);

#endif
