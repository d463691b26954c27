/*
 * standby.h - fence agents that are started before they are needed: most of an agent's time is its own start.
 * They get nothing before their fence is committed (C2). Until then a keeper holds each of them, which kills
 * it when this daemon ends (agents/fence_keeper.c).
 */
#ifndef CLUSTERD_ADAPTERS_STANDBY_H
#define CLUSTERD_ADAPTERS_STANDBY_H

#include "adapters/runner/program.h"

#define STANDBY_MAX 8     /* wait at a time, … */
#define STANDBY_MS  30000 /* … and for so long: a daemon that is gone has restart_grace_ms to come back */

/* Else a Python agent's deprecations stand where the reason of its failure is looked for. */
#define STANDBY_ENV "PYTHONWARNINGS=ignore"

struct standby;

/* Both are borrowed. */
struct standby *standby_new(const char *keeper, const char *lock_path);
void standby_free(struct standby *sb);
/* As many of the agent at this path wait from now on, unless there are too many of others. */
void standby_prepare(struct standby *sb, const char *path, unsigned count);
/* None is needed any more. */
void standby_dismiss(struct standby *sb);
/* One that waits gets its input, and is the caller's from now on (program.h). NULL: there is none. */
struct program *standby_take(struct standby *sb, const char *path, const char *input,
                             void (*line)(void *ctx, const char *line),
                             void (*end)(void *ctx, const struct run_result *res, bool gone), void *ctx);

#endif
