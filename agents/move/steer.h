/*
 * steer.h - controls a running live migration: applies the decisions of converge.h, and reports each step.
 *
 * A step is one such decision, such as throttling the vCPUs. It is printed twice: as "progress: step:
 * TEXT", which clusterd reports immediately, and as "step: TEXT", which is stored with the job's result.
 */
#ifndef CLUSTERD_AGENTS_STEER_H
#define CLUSTERD_AGENTS_STEER_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "base/job.h"
#include "move/lanes.h"

/*
 * A migration's share of its network's bandwidth. clusterd updates the share when other migrations start
 * or end.
 */

struct share {
    const struct lanes *lanes; /* the migration's networks */
    unsigned long mib;         /* the limit set in libvirt, in MiB/s; 0: unlimited */
};

/* Sets the bandwidth limit for a migration that is about to start on lanes_current_network(), replacing any
 * limit left by an earlier migration. */
void bandwidth_share_init_and_apply(struct share *s, const struct lanes *l, virDomainPtr dom);

struct steer {
    virDomainPtr dom;
    long until; /* deadline, in monotonic_ms() time */
    uint32_t stop_ms, stop_max_ms;
    bool may_slow, may_post_copy;
    bool may_pack; /* a restart with memory compression is allowed */
    /* The migration was aborted because the link is slow, and will restart with compression. */
    bool slow_link;
    bool compresses;
    bool may_change_network; /* clusterd is allowed to assign another network */
    bool changes_network;    /* aborted because clusterd assigned another network */
    struct lanes told;       /* clusterd's latest list of networks */
    struct share share;      /* bandwidth share */
    long stalled_ms;         /* after this long without data, the network is tested; 0: never */
    bool network_failed;     /* aborted because that test found a fault */
    /* Private state. */
    long sent_at; /* monotonic_ms() when data was last sent, or the network was last tested */
    /* When the migration began, when the current pass began, and when the statistics were last read, in
     * monotonic_ms() time. */
    long began, pass_began, looked;
    struct pace pace;
    /* `pass` is the last pass over the memory for which converge_decide_next_step() was called.
     * `slow_since` is the pass in which QEMU reached the requested vCPU throttling. Until QEMU has reached
     * it, it is the pass in which it was requested. */
    unsigned pass, slow_since;
    /* `left` is the number of bytes to copy at the start of the current pass. `speed` is the transfer rate
     * of the previous pass, in bytes per second. */
    unsigned long long left, speed;
    unsigned long long stop_told_ms; /* the downtime limit last set in QEMU */
    uint32_t slow;
    /* `slowed` is set once QEMU has reached the requested throttling, and `switched` once the migration
     * has switched to post-copy. */
    bool slowed, switched;
    bool asked;                        /* the dirty rate measurement was started */
    unsigned long long dirty;          /* dirty rate in bytes per second; 0: not known yet */
    unsigned long long post_copy_sent; /* bytes sent so far */
    long post_copy_moved;              /* monotonic_ms() when post_copy_sent last grew */
    char why[300];                     /* why the migration was aborted, or "" */
};

/* Whether the VM's QEMU lists this migration capability. */
bool steer_qemu_has_capability(virDomainPtr dom, const char *capability);

/* Callback for struct job_watch: whether libvirt has yet to tell QEMU to migrate. The target's QEMU may need
 * minutes to start if it allocates the VM's memory in advance. */
bool steer_target_is_starting(void *steer);
/* Callback for struct job_watch: given the migration's latest statistics, adjusts its bandwidth limit and
 * helps it converge. Returns false to abort the migration. */
bool steer_running_migration(void *steer, const struct pace *p);

/*
 * The following functions handle a live migration after its switch to post-copy (C5).
 *
 * The VM runs on the target and fetches the rest of its memory from the source. If the link fails, both
 * QEMU processes keep their part and wait, so the migration can be resumed for as long as both exist.
 */

/* A post-copy migration counts as stalled after it has sent no memory for this long. The guest is frozen
 * during that time. */
#define POST_COPY_STALL_MS 300000

/* Callback for struct job_watch: returns true if post-copy has sent no memory for POST_COPY_STALL_MS. The
 * argument is a struct steer. */
bool post_copy_is_stalled(void *steer);
/* Callback for struct job_watch: pauses a stalled post-copy migration, because libvirt cannot abort one. */
void post_copy_pause_if_stalled(void *steer);

/* Returns libvirt's flag to resume a post-copy migration, or 0 if built against a libvirt without it. */
unsigned post_copy_resume_flag(void);

/* Returns true if this libvirt version (from virConnectGetLibVersion()) can resume post-copy. That works
 * since 8.5, but in 11.2 and 11.3 the attempt crashes the target's daemon. */
static inline bool libvirt_can_resume_post_copy(unsigned long version)
{
    return version >= 8005000 && (version < 11002000 || version >= 11004000);
}

/*
 * After a failure in post-copy, waits until the migration to the libvirt at `target_uri` can be resumed.
 * Returns false if resuming is impossible, with the reason in `why`, or if it is not needed.
 */
bool post_copy_await_resumable(struct steer *s, const char *target_uri, char *why, size_t size);

#endif
