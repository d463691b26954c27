/*
 * steer.h - brings a live migration to its end: carries out what converge.h decides, and says each step.
 *
 * A step is two lines: "progress: step: TEXT", which is told at once, and "step: TEXT", which stays with the
 * job's result.
 */
#ifndef CLUSTERD_AGENTS_STEER_H
#define CLUSTERD_AGENTS_STEER_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "base/job.h"
#include "move/route.h"

/*
 * What a migration may take of its network: others join it there or end, so clusterd tells that
 * anew while it runs.
 */

struct share {
    const struct lanes *lanes; /* of the migration */
    unsigned long mib;         /* a second, as libvirt knows it; 0: as fast as it goes */
};

/* The migration is about to begin, by lanes_now(). What an earlier one has left of a limit counts no more. */
void share_begin(struct share *s, const struct lanes *l, virDomainPtr dom);

struct steer {
    virDomainPtr dom;
    long until; /* ocf_now_ms(): the migration's time is over */
    uint32_t stop_ms, stop_max_ms;
    bool may_slow, may_post_copy;
    bool may_pack;  /* it can begin anew, with its memory packed … */
    bool slow_line; /* … and should: given up for that */
    bool compresses;
    bool may_change_network; /* clusterd chooses its network, … */
    bool changes_network;    /* … and has assigned another one: given up for that */
    struct lanes told;       /* the new list */
    struct share share;      /* of the line */
    /* Its own. */
    long began, pass_began, looked; /* ocf_now_ms() */
    struct pace pace;
    unsigned pass, slow_since; /* the last pass that was decided on; as in converge_facts */
    unsigned long long left,
        speed;                   /* what it began with; and how fast the one before was, in bytes a second */
    unsigned long long rate_max; /* of the line */
    unsigned long long stop_told_ms; /* that QEMU was told to allow */
    uint32_t slow;
    bool slowed, switched;             /* it goes on at the target: post-copy */
    bool asked;                        /* QEMU was asked how fast the guest changes its memory, … */
    unsigned long long dirty;          /* … and has answered; 0: not yet */
    unsigned long long post_copy_sent; /* bytes, … */
    long post_copy_moved;              /* … and when that last grew: ocf_now_ms() */
    char why[300];                     /* it was given up; empty: it was not */
};

/* Whether the VM's QEMU lists this migration capability. */
bool steer_qemu_offers(virDomainPtr dom, const char *capability);

/* For struct job_watch: what is to be done now. False: given up. */
bool steer(void *steer, const struct pace *p);

/*
 * A live migration after its switch to post-copy (C5).
 *
 * The VM runs on the target and fetches the rest of its memory from the source. If the link fails, both QEMUs
 * keep their part and wait, so the migration can be resumed for as long as both exist.
 */

#define POST_COPY_STALL_MS 300000 /* without a byte; the guest is frozen meanwhile */

/* For struct job_watch, whose arg is a struct steer: no memory has been sent for POST_COPY_STALL_MS, … */
bool post_copy_stalled(void *steer);
/* … and the migration is then paused, because libvirt does not abort one in post-copy. */
void post_copy_pause(void *steer);

/* The flag that resumes a migration. */
unsigned post_copy_resume_flag(void);

/* Whether a libvirt of this version (as virConnectGetLibVersion() reports it) can resume one: since 8.5, but
 * in 11.2 and 11.3 the attempt crashes the target's daemon. */
static inline bool post_copy_version_resumes(unsigned long version)
{
    return version >= 8005000 && (version < 11002000 || version >= 11004000);
}

/*
 * Call it after the migration has failed. Waits until it is worth resuming towards the libvirt at `uri`.
 * False: it is not, or no longer needs it; `why` then has the reason for giving up, if there is one.
 */
bool post_copy_await(struct steer *s, const char *uri, char *why, size_t size);

#endif
