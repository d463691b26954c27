/*
 * freeze.h - has QEMU's guest agent freeze the guest's file systems while a recovery point or snapshot is
 * taken.
 *
 * A guest that stays frozen is unusable, so a separate process thaws it: on request, when the caller has
 * died, or after a few seconds. That process repeats the thaw until it succeeds.
 */
#ifndef CLUSTERD_AGENTS_FREEZE_H
#define CLUSTERD_AGENTS_FREEZE_H

#include <stdbool.h>
#include <sys/types.h>

struct freeze {
    const char *uuid; /* of the VM */
    bool held;        /* the last freeze succeeded */
    pid_t pid;
    int until; /* closing this pipe thaws the guest */
};

/* `ctx` is a struct freeze. With `should_freeze`, freezes the guest
 * and sets `held` on success. Otherwise thaws it. */
void freeze_or_thaw_guest(void *ctx, bool should_freeze);

#endif
