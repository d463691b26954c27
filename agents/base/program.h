/*
 * program.h - another program, run to its end.
 */
#ifndef CLUSTERD_AGENTS_PROGRAM_H
#define CLUSTERD_AGENTS_PROGRAM_H

#include <stdbool.h>

#include "common/buf.h"
#include "common/err.h"

/*
 * Runs args[0], looked for in PATH, with nothing on its standard input. args ends with NULL. RC_OK: it has
 * ended with 0. RC_NOT_FOUND: this host has no such program; else RC_FAILED, and e has its last line of
 * standard error.
 */
int program_run(const char *const *args, struct err *e);

/*
 * The same, with env (NULL-terminated, borrowed) as its whole environment. Returns its exit status, or -1 if
 * it did not exit normally. e always gets its last line of standard error.
 */
int program_status(const char *const *args, char *const *env, struct err *e);

/* The same as program_run(), but the program is terminated after `seconds`. e names its first three words. */
int program_run_within(const char *const *args, int seconds, struct err *e);

/* The same as program_run(); out (initialised) gets what it has printed. */
int program_read(const char *const *args, struct buf *out, struct err *e);

/* The same; what it says of its progress is shown as our standard error. */
int program_show(const char *const *args, struct err *e);

/*
 * The same as program_run(), of one of QEMU's that takes long: SIGUSR1 asks it twice a second how far it is,
 * and heard() gets what it says, or "" when that was nothing. Once that returns false, it is ended.
 */
int program_ask(const char *const *args, bool (*heard)(const char *said), struct err *e);

/*
 * What is run from now on keeps this descriptor open (-1: none): a lock then lasts until it has ended, also
 * if this process is killed before.
 */
void program_hold(int fd);

#endif
