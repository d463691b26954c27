/*
 * standby.h - starts fence agents before they are needed, because startup takes most of an agent's run
 * time.
 *
 * An agent receives its parameters only after the fence job is committed (C2). Until then it runs under
 * fence-keeper (agents/fence_keeper.c), which kills the agent if this daemon exits.
 */
#ifndef CLUSTERD_ADAPTERS_STANDBY_H
#define CLUSTERD_ADAPTERS_STANDBY_H

#include "adapters/runner/program.h"

#define STANDBY_MAX 8 /* maximum number of waiting agents */
/* How long an unused agent is kept waiting. The wait can be long, because a lost daemon is given
 * restart_grace_ms to return before its node is fenced. */
#define STANDBY_MS 30000

struct standby;

/* Adds the environment of a fence agent, which is the same whether it is started early or not. */
void standby_add_fence_env(struct program_spec *spec);

/* Both paths are borrowed. */
struct standby *standby_new(const char *keeper_path, const char *lock_path);
void standby_free(struct standby *sb);
/* Starts instances of the agent at `path` until `count` are waiting, or STANDBY_MAX agents in total. */
void standby_prestart_fence_agents(struct standby *sb, const char *path, unsigned count);
/* Terminates all waiting agents. */
void standby_stop_all_agents(struct standby *sb);
/* Sends `input` to a waiting instance of the agent at `path`, and returns that program (program.h), which
 * the caller then owns. Returns NULL if no instance is waiting. */
struct program *
standby_take_and_run_agent(struct standby *sb, const char *path, const char *input,
                           void (*on_output_line)(void *ctx, const char *on_output_line),
                           void (*on_exit)(void *ctx, const struct run_result *res, bool gone), void *ctx);

#endif
