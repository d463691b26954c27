/*
 * freeze.h - has QEMU's guest agent freeze the guest's file systems while a recovery point or snapshot is
 * taken.
 *
 * A guest that stays frozen is unusable, so a separate process thaws it: on request, when the caller has
 * died, or after a few seconds. That process repeats the thaw until it succeeds.
 */
#ifndef CLUSTERD_AGENTS_FREEZE_H
#define CLUSTERD_AGENTS_FREEZE_H

#include <sys/types.h>

struct freeze {
    const char *uuid; /* of the VM */
    /* Windows takes a freeze for a full backup, which breaks the differential backups of applications such as
     * SQL Server. Without this, a Windows guest is left alone, and that is not a failure. */
    bool includes_windows;
    char failure[200]; /* why the last freeze failed, or "" */
    long held_since_ms;
    bool held; /* the last freeze succeeded */
    pid_t pid;
    int until; /* closing this pipe thaws the guest */
};

/* `ctx` is a struct freeze. With `should_freeze`, freezes the guest
 * and sets `held` or `failure`. Otherwise thaws it, and corrects both if the freeze has not lasted. */
void freeze_or_thaw_guest(void *ctx, bool should_freeze);

#endif
