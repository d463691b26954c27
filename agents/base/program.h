/* program.h - runs an external program and waits for it to exit. */
#ifndef CLUSTERD_AGENTS_PROGRAM_H
#define CLUSTERD_AGENTS_PROGRAM_H

#include "common/buf.h"
#include "common/err.h"

/*
 * Runs args[0], found through PATH, with no input. args is NULL-terminated. Returns RC_OK for exit status
 * 0, RC_NOT_FOUND if the program is not installed, or RC_FAILED with the last line of its standard error
 * in e.
 */
int program_run(const char *const *args, struct err *e);

/*
 * Like program_run(), with env (NULL-terminated, borrowed) as the whole environment. Returns the exit
 * status, or -1 if the program did not exit normally. e always gets the last line of its standard error.
 */
int program_run_for_exit_status(const char *const *args, char *const *env, struct err *e);

/* Like program_run(), but terminates the program after `seconds`, and kills it a second later. Errors quote
 * the first three words of the command. */
int program_run_with_timeout(const char *const *args, int seconds, struct err *e);

#define PROGRAM_TIMED_OUT 124 /* the exit status of timeout(1) */

/* Like program_run_with_timeout(). On success, appends the standard output to `out` unless that is NULL.
 * *status gets the exit status, PROGRAM_TIMED_OUT, or -1 if the program did not exit normally. */
int program_capture_with_timeout(const char *const *args, int seconds, struct buf *out, int *status,
                                 struct err *e);

/* Like program_run(), and appends the program's standard output to out, which must be initialised. */
int program_capture_output(const char *const *args, struct buf *out, struct err *e);

/* Like program_run(), but redirects the program's standard output (its progress) to our standard error. */
int program_run_verbose(const char *const *args, struct err *e);

/*
 * Like program_run(), for a long-running QEMU tool. Sends SIGUSR1 twice a second to request a progress
 * report, and passes the report to the callback, or "" if none came. If the callback returns false, the
 * program is terminated.
 */
int program_run_with_progress(const char *const *args, bool (*on_progress)(const char *said), struct err *e);

/*
 * Makes all programs started from now on inherit fd (-1: none). A lock on fd then lasts until the program
 * exits, even if this process is killed first. Returns the descriptor that they inherited until now.
 */
int program_inherit_fd(int fd);

#endif
