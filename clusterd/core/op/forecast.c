#include "core/op/forecast.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define LANES_MAX 64
#define TYPICAL   12 /* VMs in the simulated drain of forecast_lanes() */

/* A simulated move that is in progress. */
struct flight {
    struct leaving *v;
    uint64_t ms;  /* remaining fixed overhead, which precedes the transfer */
    uint64_t kib; /* remaining memory to transfer */
};

/* Returns the net progress of one migration among `sending`, in KiB/s. This is at least a tenth of its
 * bandwidth share, because a guest that dirties memory too fast is throttled. */
static uint64_t gain_kib_s(const struct exit_line *l, const struct leaving *v, unsigned sending)
{
    uint64_t share = l->kib_s / (sending > 0 ? sending : 1), least;

    share = l->one_kib_s != 0 && share > l->one_kib_s ? l->one_kib_s : share;
    least = share / 10 + 1;
    return share > v->dirty_kib_s + least ? share - v->dirty_kib_s : least;
}

static uint64_t left_ms(const struct exit_line *l, const struct flight *f, unsigned sending)
{
    uint64_t gain = gain_kib_s(l, f->v, sending);

    return f->ms > 0 ? f->ms : (f->kib * 1000 + gain - 1) / gain;
}

static unsigned count_sending(const struct flight *f, unsigned n)
{
    unsigned sending = 0;

    for (unsigned i = 0; i < n; i++) {
        sending += f[i].ms == 0;
    }
    return sending;
}

/* Advances the simulation until some move finishes its overhead or its transfer. Returns the elapsed time. */
static uint64_t fly(const struct exit_line *l, struct flight *f, unsigned n)
{
    unsigned sending = count_sending(f, n);
    uint64_t ms = UINT64_MAX;

    for (unsigned i = 0; i < n; i++) {
        uint64_t left = left_ms(l, &f[i], sending);

        ms = left < ms ? left : ms;
    }
    for (unsigned i = 0; i < n; i++) {
        uint64_t sent = gain_kib_s(l, f[i].v, sending) * ms / 1000 + 1;

        if (f[i].ms > 0) {
            f[i].ms -= ms;
        } else if (left_ms(l, &f[i], sending) <= ms) {
            f[i].kib = 0;
        } else {
            f[i].kib -= sent < f[i].kib ? sent : f[i].kib - 1;
        }
    }
    return ms;
}

static struct flight begin(const struct exit_line *l, struct leaving *v)
{
    struct flight f = {v, v->takes_ms[v->way], v->way == WAY_LIVE ? v->kib : 0};
    uint64_t gone = v->gone_ms, sent;

    if (gone < f.ms) {
        f.ms -= gone;
        return f;
    }
    sent = gain_kib_s(l, v, l->lanes) * (gone - f.ms) / 1000;
    f.ms = 0;
    f.kib = sent < f.kib ? f.kib - sent : 0;
    return f;
}

static uint32_t clip(uint64_t ms)
{
    return ms < FORECAST_NEVER ? (uint32_t)ms : FORECAST_NEVER - 1;
}

uint32_t forecast(struct leaving *v, unsigned n, const struct exit_line *l)
{
    unsigned lanes = l->lanes < 1 ? 1 : l->lanes > LANES_MAX ? LANES_MAX : l->lanes, flying = 0, next = 0;
    struct flight f[LANES_MAX];
    uint64_t now = 0, last = 0;

    while (next < n || flying > 0) {
        for (; next < n && flying < lanes; next++) {
            v[next].end_ms = FORECAST_NEVER;
            if (v[next].way == WAY_STOP) { /* a shutdown needs no migration slot */
                v[next].end_ms = v[next].takes_ms[WAY_STOP];
                last = v[next].end_ms > last ? v[next].end_ms : last;
            } else if (v[next].way != WAY_STAY) {
                f[flying++] = begin(l, &v[next]);
            }
        }
        now += flying > 0 ? fly(l, f, flying) : 0;
        for (unsigned i = 0; i < flying;) {
            if (f[i].ms > 0 || f[i].kib > 0) {
                i++;
                continue;
            }
            f[i].v->end_ms = clip(now);
            last = now > last ? now : last;
            f[i] = f[--flying];
        }
    }
    return clip(last);
}

/* ---- meeting a deadline ---- */

struct change {
    struct leaving *v;
    enum exit_way was, way;
    uint64_t wins_ms, costs_ms;
};

/* Returns how long the VM takes to leave by this method, without waiting for a migration slot. */
static uint32_t alone_ms(const struct leaving *v, enum exit_way way, const struct exit_line *l)
{
    return way == WAY_STAY
               ? FORECAST_NEVER
               : clip(v->takes_ms[way] + (way == WAY_LIVE ? v->kib * 1000 / gain_kib_s(l, v, l->lanes) : 0));
}

/* Sorts changes by time saved per added downtime, best first. On a tie the later VM comes first, because
 * it has the lower priority. */
static int change_cmp(const void *a, const void *b)
{
    const struct change *x = a, *y = b;
    uint64_t left = x->wins_ms * y->costs_ms, right = y->wins_ms * x->costs_ms;

    if (left != right) {
        return left > right ? -1 : 1;
    }
    return x->v > y->v ? -1 : x->v < y->v;
}

static unsigned late(struct leaving *v, unsigned n, const struct exit_line *l, uint32_t within_ms)
{
    unsigned count = 0;

    (void)forecast(v, n, l);
    for (unsigned i = 0; i < n; i++) {
        count += v[i].end_ms > within_ms;
    }
    return count;
}

static unsigned late_with(struct leaving *v, unsigned n, const struct exit_line *l, uint32_t within_ms,
                          const struct change *c, unsigned changes, unsigned some)
{
    for (unsigned i = 0; i < changes; i++) {
        c[i].v->way = i < some ? c[i].way : c[i].was;
    }
    return late(v, n, l, within_ms);
}

/* Lists the VMs that have not begun to move, may use `way`, and would leave sooner with it. Returns their
 * number. */
static unsigned list_changes(struct leaving *v, unsigned n, const struct exit_line *l, enum exit_way way,
                             struct change *c)
{
    unsigned changes = 0;

    for (unsigned i = 0; i < n; i++) {
        enum exit_way was = v[i].way;
        uint32_t now = alone_ms(&v[i], was, l), then = alone_ms(&v[i], way, l);
        uint32_t before = v[i].still_ms[was], after = v[i].still_ms[way];

        if ((v[i].may & WAY_BIT(way)) != 0 && v[i].gone_ms == 0 && then < now) {
            c[changes++] = (struct change){&v[i], was, way, now - then, after > before ? after - before : 1};
        }
    }
    return changes;
}

/* Applies the shortest prefix of the changes that helps as much as all of them. Returns how many VMs are
 * late. */
static unsigned change_some(struct leaving *v, unsigned n, const struct exit_line *l, uint32_t within_ms,
                            struct change *c, unsigned changes)
{
    unsigned least = late_with(v, n, l, within_ms, c, changes, changes), low = 0, high = changes;

    while (low < high) {
        unsigned middle = (low + high) / 2;

        if (late_with(v, n, l, within_ms, c, changes, middle) <= least) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return late_with(v, n, l, within_ms, c, changes, high);
}

unsigned forecast_in_time(struct leaving *v, unsigned n, const struct exit_line *l, uint32_t within_ms)
{
    unsigned count = late(v, n, l, within_ms);
    struct change *c = count > 0 ? malloc(n * sizeof *c) : NULL;

    for (enum exit_way way = WAY_QUICK; way <= WAY_STOP && count > 0 && c != NULL; way++) {
        unsigned changes = list_changes(v, n, l, way, c);

        if (changes > 0) {
            qsort(c, changes, sizeof *c, change_cmp);
            count = change_some(v, n, l, within_ms, c, changes);
        }
    }
    free(c);
    return count;
}

uint32_t forecast_lanes(const struct leaving *typical, const struct exit_line *l)
{
    struct leaving v[TYPICAL];
    uint32_t best = 1, soonest = FORECAST_NEVER;

    for (uint32_t lanes = 1; lanes <= LANES_AUTO_MAX; lanes++) {
        struct exit_line with = *l;
        uint32_t ms;

        with.lanes = lanes;
        for (unsigned i = 0; i < TYPICAL; i++) {
            v[i] = *typical;
        }
        ms = forecast(v, TYPICAL, &with);
        if (ms < soonest - soonest / 20) { /* require a 5% gain for more parallelism */
            soonest = ms;
            best = lanes;
        }
    }
    return best;
}
