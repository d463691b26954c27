#include "move/converge.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/units.h"

#define MIB 1048576.0
#define GETS_ON                                                                                              \
    70 /* percent of a pass: when the next one is no longer than that, the passes come to an end */
#define SLOW_PASSES 3 /* QEMU slows a guest only after two passes that were too long */

static const uint32_t slower[] = {50, 80, 95, 99}; /* percent, one after the other */
#define SLOWEST 99

static struct converge_next answer(enum converge_step step, uint32_t value, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

static struct converge_next answer(enum converge_step step, uint32_t value, const char *fmt, ...)
{
    struct converge_next next = {.step = step, .value = value};
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(next.why, sizeof next.why, fmt, ap);
    va_end(ap);
    return next;
}

/* How long the guest would stand still if it was stopped for what is left now. */
static uint64_t need_ms(const struct converge_facts *f)
{
    return f->left * 1000 / f->rate;
}

/* Each pass is shorter than the one before, or will be. */
static bool gets_on(const struct converge_facts *f)
{
    if (f->pass == 1 || (f->pass == 2 && f->dirty == 0)) {
        return true; /* the second pass is shorter in any case, and says nothing yet */
    }
    return f->left * 100 < f->was * GETS_ON && (f->pass > 2 || f->dirty * 100 < f->rate * GETS_ON);
}

/* What it was slowed by has to show its effect yet. */
static bool is_slowing(const struct converge_facts *f)
{
    return f->slow != 0 && f->pass < f->slow_since + (f->slowed ? 1 : SLOW_PASSES);
}

/* The next stop to allow: doubled until the rest fits. */
static uint32_t next_stop(const struct converge_facts *f)
{
    uint64_t stop = f->stop_ms;

    do {
        stop = stop * 2 < f->stop_max_ms ? stop * 2 : f->stop_max_ms;
    } while (stop < need_ms(f) && stop < f->stop_max_ms);
    return (uint32_t)stop;
}

/* So that half of the line is enough for what the guest still changes. */
static uint32_t next_slow(const struct converge_facts *f)
{
    uint64_t enough = f->dirty > f->rate ? 100 - 50 * f->rate / f->dirty : 0;

    for (unsigned i = 0; i < sizeof slower / sizeof *slower; i++) {
        if (slower[i] > f->slow && slower[i] >= enough) {
            return slower[i];
        }
    }
    return SLOWEST;
}

struct converge_next converge_decide(const struct converge_facts *f)
{
    uint64_t need = need_ms(f);
    char why[200];

    if (need > f->time_ms) { /* for post-copy, too, which cannot be ended any more */
        return answer(CONVERGE_GIVE_UP, 0,
                      "copying the remaining %s of memory would take %s at %.1f MiB/s, which exceeds the "
                      "migration's time limit",
                      size_text(f->left).text, duration_text((int64_t)need).text, (double)f->rate / MIB);
    }
    if (need <= f->stop_ms || gets_on(f) || is_slowing(f)) {
        return answer(CONVERGE_GOES_ON, 0, "the migration is converging");
    }
    (void)snprintf(why, sizeof why,
                   "the guest changes memory as fast as it is copied (%.1f MiB/s); the remaining %s would "
                   "need %s of downtime",
                   (double)f->rate / MIB, size_text(f->left).text, duration_text((int64_t)need).text);
    if (f->stop_ms < f->stop_max_ms) {
        return answer(CONVERGE_STOP, next_stop(f), "%s", why);
    }
    if (f->may_slow && f->slow < SLOWEST) {
        return answer(CONVERGE_SLOW, next_slow(f), "%s", why);
    }
    return answer(f->may_post_copy ? CONVERGE_POST_COPY : CONVERGE_GIVE_UP, 0, "%s", why);
}
