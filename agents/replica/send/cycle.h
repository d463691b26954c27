/*
 * cycle.h - one cycle of a VM: how its disks are at one moment becomes the newest point at the other site.
 *
 * Each runs in a process of its own, which may die at any moment; the next one cleans up and goes on. What
 * the other site has decides what is sent (send_state()), so nothing has to be remembered here but figures.
 *
 * That nothing is forgotten, whatever fails, is due to one rule: QEMU's marks of a point stay until the other
 * site has a later one for good (marks.h).
 */
#ifndef CLUSTERD_REPLICA_CYCLE_H
#define CLUSTERD_REPLICA_CYCLE_H

#include "replica/send/send.h"

/* In memory that the scheduler shares: it reports what changes, while the cycle runs and after its end. */
struct cycle_news {
    bool may_copy;      /* the scheduler's: else a cycle that has to read everything ends at once, RC_BUSY */
    bool copying;       /* everything is read: the first copy, or bitmaps were lost */
    uint64_t bytes, of; /* of the disks, compared so far and in all, while copying */
    int64_t point_ms;   /* when the newest point was that is whole at the other site; 0: not known */
    int64_t proven_ms;  /* when a copy came up there; 0: never, or not known */
    char unproven[512]; /* why it did not the last time; "": it did */
    struct err err;     /* why it has failed */
    struct err omitted; /* why a backup lacks a disk */
};

/*
 * to: the other site, and the VM (to->vm). RC_OK; RC_BUSY: another job has the VM, so soon again;
 * RC_NOT_FOUND: it does not run here (any more); else as send.h says, or what went wrong on this host.
 * to->alive() is to be called wherever something has moved: a cycle that stands still for minutes is ended.
 */
int cycle_run(struct sender *to, struct cycle_news *news, struct err *e);

#endif
