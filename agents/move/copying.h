/*
 * copying.h - the memory of a VM is copied to another host while it runs: libvirt's call, and what is asked
 * of it.
 */
#ifndef CLUSTERD_AGENTS_COPYING_H
#define CLUSTERD_AGENTS_COPYING_H

#include "base/job.h"
#include "move/lanes.h"
#include "move/reach.h"
#include "move/steer.h"
#include "move/transport.h"

struct copying {
    enum channel channel;
    struct way way;     /* to the target's libvirt */
    char data_uri[512]; /* the operator's, for the memory; "": the way's */
    const char *xml;    /* what the target makes of it; NULL: the same */
    bool stands_still;  /* an I/O error has paused it */
    /* What has come of it. */
    struct steer steer;
    char why[512]; /* libvirt's reason, kept by the thread that got it */
    /* Its own. */
    struct lanes lanes;
    unsigned long limit_mib; /* a second, as it begins; 0: any */
    virDomainPtr dom;
    const char *target;
    enum transport transport;
    bool may_pack, packed;   /* on a slow line all memory is packed */
    bool resumes;            /* after a failure in post-copy */
    bool no_post_copy;       /* the other host's kernel does not let QEMU */
    unsigned long long line; /* bytes a second that it carried of what was not; 0: not known */
};

/* Whether it can go the way that `migrate_method` says; before copying_run(). RC_OK, or err says why not. */
int copying_check(struct copying *c, virDomainPtr dom, struct err *e);
/* As job_run_watched(): until that time. */
enum job_end copying_run(struct copying *c, virDomainPtr dom, const char *target, long until,
                         long long *remaining);
/*
 * C5: it has failed after the switch to post-copy, and could not be resumed. What is at either end lacks a
 * part of its memory, or is older than the disks: both are ended, so that the VM starts anew. The other one
 * only if its host answers; else its claim waits for the fence.
 */
void copying_end_halves(struct copying *c);
/* Prints what the cluster learns of a move from: "migrated: total_ms=…"; it has begun then. */
void copying_say_moved(struct copying *c, long began);

#endif
