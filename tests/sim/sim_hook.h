/* sim_hook.h - guests' hooks that pass, fail and hang, in one seed of seven (G5). */
#ifndef SIM_HOOK_H
#define SIM_HOOK_H

#include "sim.h"

void hook_set_up_vm(struct event *e, int vm);
/* The operator sets a hook or migrates a VM that has one, or a backup calls it. False: not now. */
bool hook_wish(struct event *e, const struct host *h);
/* The agent action `hook`, and its parameter of that name. */
void hook_read_call(struct agent *a, const char *command_line);
void hook_run(struct agent *a);
/* Checks that no urgent operation has called a hook. */
void hook_check_ops(const struct state *st);
/* Whether every guest that has had `before` has had `after` too. */
bool hook_settled(const struct state *st, char *why, size_t size);

#endif
