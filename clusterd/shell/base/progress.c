#include "shell/base/progress.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/buf.h"

/* The minimum interval between multicasts for one operation. Each multicast keeps corosync's token
 * circulating on all nodes for a while. */
#define PROGRESS_MS  1000
#define RATE_SAMPLES 16 /* number of samples in the moving average of the rate */

/* Returns the operation's slot. A new operation takes over the least recently updated slot. */
static unsigned find_or_take_slot(struct progress *p, uint64_t op)
{
    unsigned slot = 0;

    for (unsigned i = 0; i < PROGRESS_MAX; i++) {
        if (p->last[i].op == op) {
            return i;
        }
        if (p->last[i].ms < p->last[slot].ms) {
            slot = i;
        }
    }
    memset(&p->last[slot], 0, sizeof p->last[slot]);
    p->last[slot].op = op;
    return slot;
}

static void record_time_if_progressed(struct progress *p, unsigned slot, bool progressed)
{
    if (progressed) {
        p->last[slot].advanced_ms = p->base->p.clock.wall_ms(p->base->p.clock.ctx);
    }
}

static void multicast_and_free_buffer(struct progress *p, struct buf *b)
{
    if (!b->failed) {
        outbox_send(p->outbox, b->data, b->len);
    }
    buf_fini(b);
}

void progress_record_fraction(struct progress *p, uint64_t op, double fraction, bool multicast)
{
    unsigned slot = find_or_take_slot(p, op);
    struct buf b = BUF_INIT;

    if (multicast && p->last[slot].ms != 0 && p->base->now < p->last[slot].ms + PROGRESS_MS && fraction < 1) {
        return;
    }
    /* A tiny difference is not progress: this node also receives its own multicast, with a rounded value. */
    record_time_if_progressed(p, slot, fabs(fraction - p->last[slot].fraction) > 1e-5);
    p->last[slot].fraction = fraction;
    p->last[slot].ms = p->base->now;
    if (multicast) {
        buf_u8(&b, SHELL_PROGRESS);
        buf_u8(&b, SHELL_MESSAGE_FORMAT);
        buf_u64(&b, op);
        buf_u32(&b, (uint32_t)(fraction * 1e6));
        multicast_and_free_buffer(p, &b);
    }
}

/* Updates the copy rate as a moving average, so that the expected end does not jump. Guest writes increase
 * the total. If fewer bytes are done than before, a new disk or pass has begun, and the average restarts. */
static void update_copy_rate(struct progress *p, unsigned slot, uint64_t remaining, uint64_t total)
{
    struct progress_bytes *was = &p->last[slot].bytes;
    uint64_t ms = p->base->now - p->last[slot].bytes_ms, done = total - remaining,
             before = was->total - was->remaining;
    double rate = (double)was->rate;

    if (was->total == 0 || done < before || ms == 0) {
        p->last[slot].looks = 0;
        return;
    }
    p->last[slot].looks += p->last[slot].looks < RATE_SAMPLES;
    rate += ((double)(done - before) * 1000 / (double)ms - rate) / p->last[slot].looks;
    was->rate = (uint64_t)rate;
}

void progress_record_bytes(struct progress *p, uint64_t op, uint64_t remaining, uint64_t total,
                           bool multicast)
{
    unsigned slot = find_or_take_slot(p, op);
    struct buf b = BUF_INIT;

    if (multicast && p->last[slot].bytes_ms != 0 && p->base->now < p->last[slot].bytes_ms + PROGRESS_MS) {
        return;
    }
    record_time_if_progressed(
        p, slot, remaining != p->last[slot].bytes.remaining || total != p->last[slot].bytes.total);
    update_copy_rate(p, slot, remaining, total);
    p->last[slot].bytes.remaining = remaining;
    p->last[slot].bytes.total = total;
    p->last[slot].bytes_ms = p->last[slot].ms = p->base->now;
    if (multicast) {
        buf_u8(&b, SHELL_BYTES);
        buf_u8(&b, SHELL_MESSAGE_FORMAT);
        buf_u64(&b, op);
        buf_u64(&b, remaining);
        buf_u64(&b, total);
        multicast_and_free_buffer(p, &b);
    }
}

void progress_record_migration_pass(struct progress *p, uint64_t op, uint64_t dirty_bytes_per_s,
                                    uint32_t pass, bool multicast)
{
    unsigned slot = find_or_take_slot(p, op);
    struct progress_live *live = &p->last[slot].live;
    struct buf b = BUF_INIT;

    if (multicast && p->last[slot].live_ms != 0 && p->base->now < p->last[slot].live_ms + PROGRESS_MS) {
        return;
    }
    record_time_if_progressed(p, slot, pass != live->pass);
    live->dirty = dirty_bytes_per_s;
    live->pass = pass;
    p->last[slot].live_ms = p->last[slot].ms = p->base->now;
    if (multicast) {
        buf_u8(&b, SHELL_PASS);
        buf_u8(&b, SHELL_MESSAGE_FORMAT);
        buf_u64(&b, op);
        buf_u64(&b, dirty_bytes_per_s);
        buf_u32(&b, pass);
        multicast_and_free_buffer(p, &b);
    }
}

void progress_record_migration_step(struct progress *p, uint64_t op, const char *text)
{
    unsigned slot = find_or_take_slot(p, op);
    struct progress_live *live = &p->last[slot].live;

    if (live->steps == STEPS_MAX) {
        live->steps--;
        memmove(live->step[0], live->step[1], sizeof live->step - sizeof live->step[0]);
    }
    (void)snprintf(live->step[live->steps++], PROGRESS_STEP, "%s", text);
    /* Must match the text in agents/move/steer.c. */
    live->post_copy = live->post_copy || strstr(text, "(post-copy)") != NULL;
    p->last[slot].ms = p->base->now;
}

const struct progress_live *progress_get_live_migration(const struct progress *p, uint64_t op)
{
    for (unsigned i = 0; i < PROGRESS_MAX; i++) {
        if (p->last[i].op == op && op != 0) {
            return p->last[i].live.pass != 0 || p->last[i].live.steps != 0 ? &p->last[i].live : NULL;
        }
    }
    return NULL;
}

/* Returns when the operation last made progress. If the operation has no slot, another operation might
 * have taken it. Its last report would then be older than every slot, so the update time of the oldest
 * slot is returned as an upper bound. */
int64_t progress_last_advance_ms(const struct progress *p, uint64_t op)
{
    uint64_t oldest = UINT64_MAX;

    for (unsigned i = 0; i < PROGRESS_MAX; i++) {
        if (p->last[i].op == op) {
            return p->last[i].advanced_ms;
        }
        oldest = p->last[i].ms < oldest ? p->last[i].ms : oldest;
    }
    return oldest == 0 ? 0
                       : p->base->p.clock.wall_ms(p->base->p.clock.ctx) - (int64_t)(p->base->now - oldest);
}

double progress_get_fraction(const struct progress *p, uint64_t op)
{
    for (unsigned i = 0; i < PROGRESS_MAX; i++) {
        if (p->last[i].op == op && op != 0) {
            return p->last[i].fraction;
        }
    }
    return -1;
}

struct progress_bytes progress_get_bytes(const struct progress *p, uint64_t op)
{
    for (unsigned i = 0; i < PROGRESS_MAX; i++) {
        if (p->last[i].op == op && op != 0) {
            return p->last[i].bytes;
        }
    }
    return (struct progress_bytes){0, 0, 0};
}
