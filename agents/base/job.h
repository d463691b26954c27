/*
 * job.h - a long libvirt call (migration, save) watched while it runs: progress, cancellation, deadline.
 */
#ifndef CLUSTERD_AGENTS_JOB_H
#define CLUSTERD_AGENTS_JOB_H

#include <libvirt/libvirt.h>

#include "base/meter.h"

/*
 * ---- how the memory of a VM gets on in a live migration, as libvirt counts it ----
 *
 * QEMU copies all of it once, then again and again what the guest has changed meanwhile: these are the
 * passes. When what is left fits into the stop that is allowed, the guest stops for the rest.
 */

/* Rates are bytes a second; 0: not known yet. */
struct pace {
    unsigned long long sent, left, total; /* bytes */
    unsigned long long rate;              /* that it sends */
    unsigned long long dirty, dirty_max;  /* that the guest changes, in the last pass and at most */
    unsigned long long stop_ms;           /* how long the guest stood still */
    unsigned pass;                        /* from 1 */
    unsigned throttle;                    /* percent of its time that the guest is kept from running */
    unsigned long long exit_ms;           /* from the switch to the target until the source's QEMU was gone */
    struct meter meter;
};

/* Adds what a job's statistics say. */
void pace_read(struct pace *p, virTypedParameterPtr params, int n);

/*
 * libvirt forgets a VM that has left, and its job with it: the last figures come as an event. Call the first
 * before the migration, of a domain whose connection was opened after virt_run_events(); the second waits for
 * them, at most ms, and keeps what it has if none come. Call it as soon as QEMU has exited.
 */
void pace_await_last(virDomainPtr dom);
void pace_take_last(struct pace *p, long ms);
/* Records that the target has resumed the guest now. libvirt's downtime ends when the VM arrives paused. */
void pace_record_resume(void);

/* Prints what the cluster learns of a move from: "migrated: total_ms=… downtime_ms=… …". */
void pace_say_moved(const struct pace *p, long total_ms, unsigned long long line, bool packed);
/* … and from one that was given up: "tried: bytes=… …", if it has sent anything. */
void pace_say_tried(const struct pace *p, unsigned long long line, bool packed);

/* ---- the job ---- */

enum job_end {
    JOB_DONE,
    JOB_FAILED,    /* by itself: virt's reason in the call's own hands */
    JOB_TIMED_OUT, /* aborted, since its time was over, or it did not get on */
    JOB_CANCELLED, /* aborted, since somebody wanted it */
};

/* L2: a watcher that has printed nothing for so long is itself blocked in a call to libvirt. */
#define JOB_SILENT_MS 300000

/* How to query and abort one kind of job. */
struct job_driver {
    int (*get_statistics)(virDomainPtr dom, virTypedParameterPtr *params, int *n); /* 0 or -1 */
    void (*abort)(virDomainPtr dom); /* leaves the jobs of other programs alone */
};

extern const struct job_driver job_libvirt_save;

/* How a job is watched. What is not needed is 0. */
struct job_watch {
    const struct job_driver *driver; /* NULL: libvirt's outgoing migration */
    long until;      /* monotonic_ms(): aborted then, JOB_TIMED_OUT; a job that copies disks has none, … */
    long stalled_ms; /* … but must get on: aborted after so long without a byte, JOB_TIMED_OUT */
    unsigned long long later; /* bytes of memory, which libvirt counts only once the disks are copied */
    bool (*lost)(void *arg);  /* the other side does not answer any more: it is freed at once, and fails */
    void (*free)(void *arg);  /* frees a call that an abort does not end */
    bool (*gets_on)(void *arg, const struct pace *p); /* asked twice a second; false: JOB_TIMED_OUT */
    bool (*preparing)(void *arg); /* true while no data can be expected yet: stalled_ms does not run */
    void *arg;
};

/*
 * Runs call(arg) (0 or -1) in a thread and prints "progress: FRACTION remaining=BYTES total=BYTES" at most
 * twice a second; of memory that is copied while the VM runs also "dirty=BYTES pass=N". Aborts the domain's
 * job as `w` says, or on bounded_cancelled(), and then still waits for the call to return, which a
 * hung libvirtd may delay for ever: the caller is in a child of bounded.h. A call that was done before the
 * abort reached it is JOB_DONE. remaining, in bytes, is the last that was heard; -1 when nothing was.
 * dom is one by another connection than that of the call: virt_beside().
 */
enum job_end job_run_watched(virDomainPtr dom, int (*call)(void *), void *arg, const struct job_watch *w,
                             long long *remaining);

#endif
