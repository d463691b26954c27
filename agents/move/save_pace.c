#include "move/save_pace.h"

#include <sys/param.h>

#define BACKLOG_MS    200
#define BACKLOG_BYTES (16 << 20) /* in addition, so that the speed can rise from zero */
#define CORRECT_MS    300        /* the time in which a deviation from that backlog is to be corrected */
#define MIN_MIB_S     2
#define DOUBLINGS_MAX 4

/* Records a sample, and returns the bytes per second since the oldest one. */
static int64_t measure_rate(struct save_pace *p, long now_ms, uint64_t consumed)
{
    unsigned newest = p->samples % SAVE_PACE_SAMPLES, oldest = p->samples < SAVE_PACE_SAMPLES ? 0 : newest;
    long ms = p->samples > 0 ? now_ms - p->sample[oldest].ms : 0;
    int64_t bytes = (int64_t)(consumed - p->sample[oldest].consumed);

    p->sample[newest].ms = now_ms;
    p->sample[newest].consumed = consumed;
    p->samples++;
    return ms > 0 && bytes > 0 ? bytes * 1000 / ms : 0;
}

unsigned long save_pace_choose_speed(struct save_pace *p, long now_ms, uint64_t written, uint64_t consumed)
{
    int64_t rate = measure_rate(p, now_ms, consumed);
    int64_t allowed = rate * BACKLOG_MS / 1000 + BACKLOG_BYTES, backlog = (int64_t)(written - consumed);
    int64_t speed = rate + (allowed - backlog) * 1000 / CORRECT_MS;

    return (unsigned long)MAX(speed / (1 << 20), MIN_MIB_S);
}

unsigned save_pace_choose_downtime(struct save_pace *p, unsigned pass, uint64_t written)
{
    uint64_t bytes = written - p->pass_began;

    if (pass > p->pass && written >= p->pass_began) {
        if (p->pass > 1 && bytes > p->pass_bytes / 4 * 3 && p->doublings < DOUBLINGS_MAX) {
            p->doublings++;
        }
        p->pass = pass;
        p->pass_began = written;
        p->pass_bytes = bytes;
    }
    return SAVE_PACE_FIRST_DOWNTIME_MS << p->doublings;
}
