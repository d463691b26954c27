/*
 * mirror_watch.c - monitors running block copies: reports progress, applies the bandwidth limit and
 * detects stalls.
 */
#include "common/clock.h"
#include "move/mirror.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bounded.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/ocf.h"
#include "base/virt.h"

#define POLL_MS      100
#define NEAR_MS      10
#define SWITCH_MS    5
#define PROGRESS_MS  500
#define HOLE_SPEEDUP 16   /* while holes are copied, the bandwidth limit can be multiplied by up to this */
#define BURST_MS     1000 /* the copy can run this far ahead of the limit, as QEMU writes in bursts */
#define BUFFER       (16ull << 20) /* QEMU copies this much of a disk at a time */
#define SMALL        (8ull << 20)  /* pause the guest when this little is left to copy */

/* The progress of all block copies, in bytes and milliseconds. */
static struct {
    unsigned long long left, total;
    unsigned long long first;       /* `total` when the block copies began */
    unsigned long long least, done; /* the lowest `left` so far; bytes copied at that time */
    long better_ms;
    double fraction; /* progress to report, from 0 to 1; never decreases */
    long said_ms;
    /* `speed` is QEMU's current bandwidth limit. `steered` is the bytes copied, and `written` the bytes
     * allocated in the new files, when that limit was last adjusted. */
    unsigned long long speed, steered, written;
    long began_ms;
} p;

static void update_progress(const struct mirrors *m)
{
    long now = monotonic_ms();
    double fraction;

    p.left = p.total = 0;
    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].exact == NULL) { /* Skip disks that the agent copies itself: their block job copies only
                                        an empty overlay, which libvirt reports as one byte. */
            p.left += m->v[i].total - m->v[i].done;
            p.total += m->v[i].total;
        }
    }
    p.first = p.first > 0 ? p.first : p.total;
    if (p.left < p.least || p.better_ms == 0) {
        p.least = p.left;
        p.done = p.total - p.left;
        p.better_ms = now;
    }
    fraction = p.total > 0 ? 1.0 - (double)p.left / (double)p.total : 0;
    p.fraction = fraction > p.fraction ? fraction : p.fraction;
    if (p.total > 0 && now - p.said_ms >= PROGRESS_MS) {
        p.said_ms = now;
        ocf_say("progress: %.2f remaining=%llu total=%llu", p.fraction, p.left, p.total);
    }
}

/* Sets the bandwidth limit for all disks together, in bytes per second; 0 means unlimited. */
static void set_block_copy_bandwidth_limit(const struct mirrors *m, unsigned long long bytes_per_second)
{
    if (bytes_per_second == p.speed) {
        return;
    }
    for (size_t i = 0; i < m->n; i++) {
        (void)virDomainBlockJobSetSpeed(m->dom, m->v[i].disk, (unsigned long)(bytes_per_second / m->n),
                                        VIR_DOMAIN_BLOCK_JOB_SPEED_BANDWIDTH_BYTES);
    }
    p.speed = bytes_per_second;
}

/*
 * Adjusts QEMU's bandwidth limit. QEMU counts holes like data, so the limit is raised while the new files
 * do not grow. A sparse disk then takes little longer than its data alone. If too much is written when the
 * copy reaches data again, the limit is lowered to compensate.
 */
static void adjust_speed_limit(const struct mirrors *m)
{
    unsigned long long limit = (unsigned long long)ocf_int("limit"), done = p.total - p.left, written, fair;

    if (limit == 0 || (done == p.steered && done < p.first)) {
        return;
    }
    written = mirrors_total_bytes_written(m);
    fair = limit * (unsigned long long)(monotonic_ms() - p.began_ms + BURST_MS) / 1000;
    /*
     * `fair` is the number of bytes that the configured limit allows so far. After QEMU's limit was
     * lowered, raise it only when `fair` covers one more BUFFER per disk. Each raise wakes a throttled
     * job, which copies one more buffer and then sleeps longer to make up for it. If that buffer exceeded
     * `fair` again, the limit would flap and the sleep would grow without bound.
     */
    if (written + (p.speed < limit ? BUFFER * m->n : 0) > fair) {
        set_block_copy_bandwidth_limit(m, limit / 2);
    } else if (done >= p.first || written - p.written > (done - p.steered) / 4) {
        set_block_copy_bandwidth_limit(m, limit);
    } else {
        set_block_copy_bandwidth_limit(m, p.speed < limit * HOLE_SPEEDUP ? p.speed * 2 : p.speed);
    }
    p.written = written;
    p.steered = done;
}

/* Returns true if the disk should have a block job now. A disk that the agent copies itself
 * (mirror_exact.c) gets one only at the end, once it is on its temporary overlay. */
static bool mirror_needs_block_job(const struct mirror *v)
{
    return !v->switched && (v->exact == NULL || v->on_overlay);
}

static bool all_block_jobs_are_ready(const struct mirrors *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (mirror_needs_block_job(&m->v[i]) && m->v[i].state != MIRROR_READY) {
            return false;
        }
    }
    return true;
}

/* Fails if a block job has disappeared. libvirt does not report why a job failed. */
static int check_block_jobs_exist(const struct mirrors *m, struct err *e)
{
    for (size_t i = 0; i < m->n; i++) {
        const struct mirror *v = &m->v[i];

        if (mirror_needs_block_job(v) && v->state == MIRROR_NONE) {
            return err_set(e, RC_FAILED, "the copy of disk %s to '%s' failed: %s", v->disk, v->to,
                           mirror_volume_is_full(v) ? "the target volume is full"
                                                    : "a write failed, or the block job was aborted");
        }
    }
    return RC_OK;
}

int mirrors_fail_guest_writes_too_fast(unsigned long long bytes_left, struct err *e)
{
    (void)err_set(
        e, RC_TIMED_OUT,
        "the disk copy cannot catch up, because the guest writes as fast as the data is copied (%s left)",
        size_text(bytes_left).text);
    err_hint(e, "retry when the VM is less busy, %sadd --quick to pause the VM for the rest of the copy",
             ocf_int("limit") > 0 ? "raise the bandwidth limit, or " : "or ");
    return RC_TIMED_OUT;
}

static int set_copy_stalled_error(struct err *e)
{
    if (p.total - p.left > p.done + SMALL) {
        return mirrors_fail_guest_writes_too_fast(p.left, e);
    }
    return err_set(e, RC_TIMED_OUT,
                   "the disk copy made no progress for %s (%s still to copy); check whether the target "
                   "volume is hanging",
                   duration_text(ocf_int("stall_ms")).text, size_text(p.left).text);
}

/* Returns true if the copies are far enough along to pause the guest or, if it is already paused
 * (`guest_paused`), if all copies are in sync. */
static bool copies_are_ready_for_switch(const struct mirrors *m, bool guest_paused)
{
    if (!guest_paused && ocf_bool("quick") && p.first > 0 && p.total - p.left >= p.first) {
        return true;
    }
    return all_block_jobs_are_ready(m) && (guest_paused || p.left <= SMALL);
}

/* Returns the polling interval, which shrinks near the end so that a finished copy does not wait. With a
 * bandwidth limit it is constant, because adjust_speed_limit() needs even steps. */
static long poll_interval_ms(void)
{
    unsigned long long done = p.total - p.left;
    double half = done > 0 ? (double)(monotonic_ms() - p.began_ms) * (double)p.left / (double)done / 2 : 0;

    if (ocf_int("limit") > 0 || half > POLL_MS || monotonic_ms() - p.better_ms > BURST_MS) {
        return POLL_MS;
    }
    return half > NEAR_MS ? (long)half : NEAR_MS;
}

int mirrors_wait_until_copies_ready(struct mirrors *m, bool guest_paused, struct err *e)
{
    int rc;

    if (p.began_ms == 0) {
        p.began_ms = monotonic_ms();
        p.speed = (unsigned long long)ocf_int("limit");
    }
    p.better_ms = 0;
    for (;;) {
        rc = mirrors_refresh_job_states(m, e);
        rc = rc == RC_OK ? check_block_jobs_exist(m, e) : rc;
        if (rc != RC_OK) {
            return rc;
        }
        update_progress(m);
        if (bounded_cancelled()) {
            return err_set(e, RC_FAILED, "the operation was cancelled");
        }
        if (copies_are_ready_for_switch(m, guest_paused)) {
            return RC_OK;
        }
        if (!guest_paused) {
            adjust_speed_limit(m);
        }
        if (monotonic_ms() - p.better_ms > ocf_int("stall_ms")) {
            return set_copy_stalled_error(e);
        }
        ocf_sleep_ms(guest_paused ? SWITCH_MS : poll_interval_ms());
    }
}

void mirrors_remove_bandwidth_limit(const struct mirrors *m)
{
    set_block_copy_bandwidth_limit(m, 0);
}
