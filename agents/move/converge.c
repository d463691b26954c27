#include "move/converge.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/units.h"

#define MIB                1048576.0
#define CONVERGING_PERCENT 70 /* a pass must copy less than this % of the previous one to converge */
#define SLOW_PASSES        3  /* passes to wait for throttling; QEMU starts it after two slow ones */

static const uint32_t slower[] = {50, 80, 95, 99}; /* throttling steps, in percent */
#define THROTTLE_MAX 99

static struct converge_next make_decision(enum converge_step step, uint32_t downtime_ms_or_percent,
                                          const char *reason_fmt, ...) __attribute__((format(printf, 3, 4)));

static struct converge_next make_decision(enum converge_step step, uint32_t downtime_ms_or_percent,
                                          const char *reason_fmt, ...)
{
    struct converge_next next = {.step = step, .value = downtime_ms_or_percent};
    va_list ap;

    va_start(ap, reason_fmt);
    (void)vsnprintf(next.why, sizeof next.why, reason_fmt, ap);
    va_end(ap);
    return next;
}

/* Estimates the downtime if the guest were paused now to copy the remaining memory. */
static uint64_t expected_downtime_ms(const struct converge_facts *f)
{
    return f->left * 1000 / f->rate;
}

/* Returns true if each pass is, or is expected to be, clearly shorter than the previous one. */
static bool is_converging(const struct converge_facts *f)
{
    if (f->pass == 1 || (f->pass == 2 && f->dirty == 0)) {
        return true; /* too early to judge: pass 2 is shorter than pass 1 even without convergence */
    }
    return f->left * 100 < f->was * CONVERGING_PERCENT &&
           (f->pass > 2 || f->dirty * 100 < f->rate * CONVERGING_PERCENT);
}

/* Returns true if the latest throttling step has not taken effect yet. */
static bool throttle_is_pending(const struct converge_facts *f)
{
    return f->slow != 0 && f->pass < f->slow_since + (f->slowed ? 1 : SLOW_PASSES);
}

/* Returns the next downtime limit: the current one, doubled until it is long enough to copy the remaining
 * memory, but at most stop_max_ms. */
static uint32_t next_downtime_ms(const struct converge_facts *f)
{
    uint64_t stop = f->stop_ms;

    do {
        stop = stop * 2 < f->stop_max_ms ? stop * 2 : f->stop_max_ms;
    } while (stop < expected_downtime_ms(f) && stop < f->stop_max_ms);
    return (uint32_t)stop;
}

/* Returns the next throttling step, chosen to cut the dirty rate to half the transfer rate. */
static uint32_t next_throttle_percent(const struct converge_facts *f)
{
    uint64_t enough = f->dirty > f->rate ? 100 - 50 * f->rate / f->dirty : 0;

    for (unsigned i = 0; i < sizeof slower / sizeof *slower; i++) {
        if (slower[i] > f->slow && slower[i] >= enough) {
            return slower[i];
        }
    }
    return THROTTLE_MAX;
}

struct converge_next converge_decide_next_step(const struct converge_facts *f)
{
    uint64_t need = expected_downtime_ms(f);
    char why[200];

    if (need > f->time_ms) { /* not even post-copy is tried, as it cannot be aborted */
        return make_decision(
            CONVERGE_GIVE_UP, 0,
            "copying the remaining %s of memory would take %s at %.1f MiB/s, which exceeds the "
            "migration's time limit",
            size_text(f->left).text, duration_text((int64_t)need).text, (double)f->rate / MIB);
    }
    if (need <= f->stop_ms || is_converging(f) || throttle_is_pending(f)) {
        return make_decision(CONVERGE_GOES_ON, 0, "the migration is converging");
    }
    (void)snprintf(why, sizeof why,
                   "the guest changes memory as fast as it is copied (%.1f MiB/s); the remaining %s would "
                   "need %s of downtime",
                   (double)f->rate / MIB, size_text(f->left).text, duration_text((int64_t)need).text);
    if (f->stop_ms < f->stop_max_ms) {
        return make_decision(CONVERGE_STOP, next_downtime_ms(f), "%s", why);
    }
    if (f->may_slow && f->slow < THROTTLE_MAX) {
        return make_decision(CONVERGE_SLOW, next_throttle_percent(f), "%s", why);
    }
    return make_decision(f->may_post_copy ? CONVERGE_POST_COPY : CONVERGE_GIVE_UP, 0, "%s", why);
}
