/*
 * resident.h - keeps an agent in memory, so that a probe costs a fork instead of loading libvirt's libraries.
 *
 * The agent (agents/base/resident.h) keeps one forked copy of itself ready, the spare. That is a child of
 * this daemon, and is supervised like any other once it has its action. The agent is started when it is first
 * needed, and again after it has exited or hung, or a package update has replaced it or its libraries. It
 * exits with this daemon.
 */
#ifndef CLUSTERD_ADAPTERS_RESIDENT_H
#define CLUSTERD_ADAPTERS_RESIDENT_H

#include "adapters/runner/child.h"

struct resident;

/* changed() is called from the main loop when a spare is ready, with `failure` NULL, or with the reason why
 * the agent could not provide one. */
struct resident *resident_new(const char *path, void (*changed)(void *ctx, const char *failure), void *ctx);
void resident_free(struct resident *r);

/* Returns true if a spare is ready. Otherwise changed() follows. */
bool resident_prepare(struct resident *r);
/* Like child_start(), for s->argv[1] as the action and without descriptor 3. resident_prepare() must just
 * have returned true. `resident` is a struct resident. */
int resident_start_child(void *resident, const struct child_spec *s, struct child *c);

#endif
