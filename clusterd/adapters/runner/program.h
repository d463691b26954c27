/*
 * program.h - one child process: started with posix_spawn, its output read within bounds, its end seen by a
 * pidfd.
 */
#ifndef CLUSTERD_ADAPTERS_PROGRAM_H
#define CLUSTERD_ADAPTERS_PROGRAM_H

#include "adapters/runner/child.h"
#include "common/err.h"
#include "ports/ports.h"

#include <glib.h>

#define PROGRAM_REASON "ocf-exit-reason:"

struct program;

struct program_spec {
    char *path, *action; /* action NULL: no argument */
    GPtrArray *env;      /* of owned KEY=VALUE; begins with a plain environment */
    char *input;         /* standard input; NULL: empty */
    bool whole;          /* its output is kept as it is, and has no progress */
    bool later;          /* its standard input comes by program_feed(); until then it has no lock */
    char *lock_path;     /* inherited open, with a shared flock; NULL: none */
    int *socket; /* not NULL: its standard input is a SOCK_SEQPACKET socket, whose other end is stored here */
    /* Takes the place of child_start(), if it is set. */
    int (*start)(void *ctx, const struct child_spec *s, struct child *c);
    void *start_ctx;
};
void program_spec_init(struct program_spec *s);
void program_spec_fini(struct program_spec *s);

/* Starts it. line gets each line of its standard output that begins with "progress:" (such are not kept). end
 * comes once with gone = true when the process is reaped; before that, once with gone = false when it could
 * not be killed. Both are called from the main loop. NULL: err says why it could not be started. */
struct program *program_start(const struct program_spec *s, void (*line)(void *ctx, const char *line),
                              void (*end)(void *ctx, const struct run_result *res, bool gone), void *ctx,
                              struct err *err);
/* What it waits for on its standard input, a NUL behind it: all of it at once, or nothing. From here on its
 * lock holds, and it speaks to these. False: it cannot be given; end it. */
bool program_feed(struct program *p, const char *input, void (*line)(void *ctx, const char *line),
                  void (*end)(void *ctx, const struct run_result *res, bool gone), void *ctx);
/* SIGTERM to its process group, then SIGKILL, then gives up (see runner.h). late: the result says timed_out.
 */
void program_end(struct program *p, bool late);
/* Forgets it; the process is left alone. NULL is legal. */
void program_free(struct program *p);

#endif
