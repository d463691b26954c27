#include "core/op/forecast.h"

#include <stdlib.h>
#include <string.h>

#define LANES_MAX  64
#define SAMPLE_VMS 12 /* VMs in the simulated drain of forecast_best_parallelism() */

/* A simulated move that is in progress. */
struct active_move {
    struct leaving_vm *v;
    uint64_t ms;  /* remaining fixed overhead, which precedes the transfer */
    uint64_t kib; /* remaining memory to transfer */
};

/* Returns the net progress of one of `transfers` simultaneous migrations, in KiB/s: its share of the
 * bandwidth minus the VM's dirty page rate. This is at least a tenth of the share, because a guest that
 * dirties memory too fast is throttled. */
static uint64_t net_rate_kib_s(const struct exit_capacity *capacity, const struct leaving_vm *v,
                               unsigned transfers)
{
    uint64_t share = capacity->kib_s / (transfers > 0 ? transfers : 1), least;

    share = capacity->one_kib_s != 0 && share > capacity->one_kib_s ? capacity->one_kib_s : share;
    least = share / 10 + 1;
    return share > v->dirty_kib_s + least ? share - v->dirty_kib_s : least;
}

static uint64_t overhead_or_transfer_remaining_ms(const struct exit_capacity *capacity,
                                                  const struct active_move *move, unsigned transfers)
{
    uint64_t gain = net_rate_kib_s(capacity, move->v, transfers);

    return move->ms > 0 ? move->ms : (move->kib * 1000 + gain - 1) / gain;
}

static unsigned count_transferring_moves(const struct active_move *moves, unsigned n)
{
    unsigned sending = 0;

    for (unsigned i = 0; i < n; i++) {
        sending += moves[i].ms == 0;
    }
    return sending;
}

/* Advances the simulation until some move finishes its overhead or its transfer. Returns the elapsed time. */
static uint64_t advance_simulated_moves(const struct exit_capacity *capacity, struct active_move *moves,
                                        unsigned n)
{
    unsigned sending = count_transferring_moves(moves, n);
    uint64_t ms = UINT64_MAX;

    for (unsigned i = 0; i < n; i++) {
        uint64_t left = overhead_or_transfer_remaining_ms(capacity, &moves[i], sending);

        ms = left < ms ? left : ms;
    }
    for (unsigned i = 0; i < n; i++) {
        uint64_t sent = net_rate_kib_s(capacity, moves[i].v, sending) * ms / 1000 + 1;

        if (moves[i].ms > 0) {
            moves[i].ms -= ms;
        } else if (overhead_or_transfer_remaining_ms(capacity, &moves[i], sending) <= ms) {
            moves[i].kib = 0;
        } else {
            moves[i].kib -= sent < moves[i].kib ? sent : moves[i].kib - 1;
        }
    }
    return ms;
}

static struct active_move begin_simulated_move(const struct exit_capacity *capacity, struct leaving_vm *v)
{
    struct active_move f = {v, v->takes_ms[v->way], v->way == WAY_LIVE ? v->kib : 0};
    uint64_t gone = v->gone_ms, sent;

    if (gone < f.ms) {
        f.ms -= gone;
        return f;
    }
    sent = net_rate_kib_s(capacity, v, capacity->lanes) * (gone - f.ms) / 1000;
    f.ms = 0;
    f.kib = sent < f.kib ? f.kib - sent : 0;
    return f;
}

static uint32_t clamp_ms(uint64_t ms)
{
    return ms < FORECAST_NEVER ? (uint32_t)ms : FORECAST_NEVER - 1;
}

uint32_t forecast_end_times(struct leaving_vm *v, unsigned n, const struct exit_capacity *capacity)
{
    unsigned lanes = capacity->lanes < 1           ? 1
                     : capacity->lanes > LANES_MAX ? LANES_MAX
                                                   : capacity->lanes,
             flying = 0, next = 0;
    struct active_move f[LANES_MAX];
    uint64_t now = 0, last = 0;

    while (next < n || flying > 0) {
        for (; next < n && flying < lanes; next++) {
            v[next].end_ms = FORECAST_NEVER;
            v[next].begin_ms = v[next].way == WAY_STOP ? 0 : clamp_ms(now);
            if (v[next].way == WAY_STOP) { /* a shutdown needs no migration slot */
                v[next].end_ms = v[next].takes_ms[WAY_STOP];
                last = v[next].end_ms > last ? v[next].end_ms : last;
            } else if (v[next].way != WAY_STAY) {
                f[flying++] = begin_simulated_move(capacity, &v[next]);
            }
        }
        now += flying > 0 ? advance_simulated_moves(capacity, f, flying) : 0;
        for (unsigned i = 0; i < flying;) {
            if (f[i].ms > 0 || f[i].kib > 0) {
                i++;
                continue;
            }
            f[i].v->end_ms = clamp_ms(now);
            last = now > last ? now : last;
            f[i] = f[--flying];
        }
    }
    return clamp_ms(last);
}

/* ---- meeting a deadline ---- */

struct method_change {
    struct leaving_vm *v;
    enum exit_method was, way;
    uint64_t wins_ms, costs_ms;
};

/* Returns how long the VM takes to leave by this method, without waiting for a migration slot. */
static uint32_t unqueued_move_duration_ms(const struct leaving_vm *v, enum exit_method way,
                                          const struct exit_capacity *capacity)
{
    return way == WAY_STAY
               ? FORECAST_NEVER
               : clamp_ms(
                     v->takes_ms[way] +
                     (way == WAY_LIVE ? v->kib * 1000 / net_rate_kib_s(capacity, v, capacity->lanes) : 0));
}

/* Sorts changes by time saved per added downtime, best first. On a tie the later VM comes first, because
 * it has the lower priority. */
static int compare_changes_by_benefit(const void *a, const void *b)
{
    const struct method_change *x = a, *y = b;
    uint64_t left = x->wins_ms * y->costs_ms, right = y->wins_ms * x->costs_ms;

    if (left != right) {
        return left > right ? -1 : 1;
    }
    return x->v > y->v ? -1 : x->v < y->v;
}

static unsigned count_late_vms(struct leaving_vm *v, unsigned n, const struct exit_capacity *capacity,
                               uint32_t within_ms)
{
    unsigned count = 0;

    (void)forecast_end_times(v, n, capacity);
    for (unsigned i = 0; i < n; i++) {
        count += v[i].end_ms > within_ms;
    }
    return count;
}

static unsigned count_late_with_changes(struct leaving_vm *v, unsigned n,
                                        const struct exit_capacity *capacity, uint32_t within_ms,
                                        const struct method_change *c, unsigned change_count,
                                        unsigned apply_count)
{
    for (unsigned i = 0; i < change_count; i++) {
        c[i].v->way = i < apply_count ? c[i].way : c[i].was;
    }
    return count_late_vms(v, n, capacity, within_ms);
}

/* Lists the VMs that have not begun to move, are allowed to use `way`, and would leave sooner with it.
 * Returns their number. */
static unsigned list_faster_method_changes(struct leaving_vm *v, unsigned n,
                                           const struct exit_capacity *capacity, enum exit_method way,
                                           struct method_change *changes_out)
{
    unsigned changes = 0;

    for (unsigned i = 0; i < n; i++) {
        enum exit_method was = v[i].way;
        uint32_t now = unqueued_move_duration_ms(&v[i], was, capacity),
                 then = unqueued_move_duration_ms(&v[i], way, capacity);
        uint32_t before = v[i].still_ms[was], after = v[i].still_ms[way];

        if ((v[i].may & WAY_BIT(way)) != 0 && v[i].gone_ms == 0 && then < now) {
            changes_out[changes++] =
                (struct method_change){&v[i], was, way, now - then, after > before ? after - before : 1};
        }
    }
    return changes;
}

/* Switches VMs to faster methods, using only as many of the sorted changes in `c` as are needed to make as
 * few VMs late as all changes would. Returns how many VMs are late. */
static unsigned apply_fewest_method_changes(struct leaving_vm *v, unsigned n,
                                            const struct exit_capacity *capacity, uint32_t within_ms,
                                            struct method_change *c, unsigned change_count)
{
    unsigned least = count_late_with_changes(v, n, capacity, within_ms, c, change_count, change_count),
             low = 0, high = change_count;

    while (low < high) {
        unsigned middle = (low + high) / 2;

        if (count_late_with_changes(v, n, capacity, within_ms, c, change_count, middle) <= least) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return count_late_with_changes(v, n, capacity, within_ms, c, change_count, high);
}

unsigned forecast_fit_methods_to_deadline(struct leaving_vm *v, unsigned n,
                                          const struct exit_capacity *capacity, uint32_t within_ms)
{
    unsigned count = count_late_vms(v, n, capacity, within_ms);
    struct method_change *c = count > 0 ? malloc(n * sizeof *c) : NULL;

    for (enum exit_method way = WAY_QUICK; way <= WAY_STOP && count > 0 && c != NULL; way++) {
        unsigned changes = list_faster_method_changes(v, n, capacity, way, c);

        if (changes > 0) {
            qsort(c, changes, sizeof *c, compare_changes_by_benefit);
            count = apply_fewest_method_changes(v, n, capacity, within_ms, c, changes);
        }
    }
    free(c);
    return count;
}

uint32_t forecast_best_parallelism(const struct leaving_vm *typical, const struct exit_capacity *capacity)
{
    struct leaving_vm v[SAMPLE_VMS];
    uint32_t best = 1, soonest = FORECAST_NEVER;

    for (uint32_t lanes = 1; lanes <= LANES_AUTO_MAX; lanes++) {
        struct exit_capacity with = *capacity;
        uint32_t ms;

        with.lanes = lanes;
        for (unsigned i = 0; i < SAMPLE_VMS; i++) {
            v[i] = *typical;
        }
        ms = forecast_end_times(v, SAMPLE_VMS, &with);
        if (ms < soonest - soonest / 20) { /* require a 5% gain for more parallelism */
            soonest = ms;
            best = lanes;
        }
    }
    return best;
}
