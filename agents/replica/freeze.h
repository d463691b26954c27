/*
 * freeze.h - a guest holds its file systems still for the moment of a recovery point, by its agent.
 *
 * A guest that stays frozen is as good as dead. So a process of its own thaws it: when it is told to, when
 * whoever asked has died, or after some seconds. It repeats the request until the guest is thawed.
 */
#ifndef CLUSTERD_REPLICA_FREEZE_H
#define CLUSTERD_REPLICA_FREEZE_H

#include <stdbool.h>
#include <sys/types.h>

struct freeze {
    const char *uuid; /* of the VM */
    bool held;        /* it was still at the last moment */
    pid_t pid;
    int until; /* closed: it may go on */
};

/* hold: the guest is still when this returns, if its agent could do it (held); else it goes on. ctx is a
 * struct freeze: see struct capture. */
void freeze_guest(void *ctx, bool hold);

#endif
