/* params.h - the parameters of a program that the shell is about to run. */
#ifndef CLUSTERD_SHELL_PARAMS_H
#define CLUSTERD_SHELL_PARAMS_H

#include "common/agent_protocol.h"
#include "core/event.h"

/* A program's parameters, as key-value pairs. {0} is the empty list. */
struct params {
    struct kv *kv; /* owned */
    unsigned n;
    /* Set if a parameter was lost because memory ran out. The program must then not run: without
     * `migrate_paused`, for example, the agent would resume the VM (C5). */
    bool failed;
};

/* Adds a parameter; its value is cut at EVENT_VALUE_MAX. For our own agents, name it with VM_PARAM(),
 * VOLUME_PARAM() or META_PARAM(). */
void params_put(struct params *p, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool params_has(const struct params *p, const char *name);
void params_fini(struct params *p);

#endif
