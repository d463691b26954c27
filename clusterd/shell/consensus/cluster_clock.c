#include "shell/consensus/cluster_clock.h"

#include <stdlib.h>
#include <sys/param.h>

#include "core/clock_step.h"

#define OWN_STEP_MS      500  /* the smallest step that is recorded */
#define TAKEOVER_STEP_MS 2000 /* the same between coordinators, which includes the delay of a commit */
#define READ_MAX_MS      100  /* a daemon that stalls between the two clocks reads them again */
#define DRIFT_DIVISOR    1000 /* two hosts' clocks differ in speed by less than this fraction */
#define OFFSET_MAX_MS    (INT64_C(1) << 48)

static int64_t clamp(int64_t ms)
{
    return MAX(MIN(ms, OFFSET_MAX_MS), -OFFSET_MAX_MS);
}

/* An entry is applied some time after it was written, so the highest offset is the most accurate. Only this
 * daemon's own proposals are known to be recent. The first in each term begins a new measurement. */
void cluster_clock_on_event_applied(struct cluster_clock *c, const struct local_state *local,
                                    const struct event *e)
{
    const struct base *b = local->base;
    int64_t offset_ms = clamp(e->time_ms) - (int64_t)b->now;
    int64_t expected_ms = c->applied.offset_ms - (int64_t)(b->now - c->applied.at_ms) / DRIFT_DIVISOR;
    bool is_recent = e->origin == b->cfg.self && e->session == b->cfg.session && e->seq > c->applied.seq;
    bool restarts = local->st->level < CLOCK_STEP_LEVEL;

    if (e->kind == EV_OPEN) {
        return; /* it has no time of its own */
    }
    if (c->applied.renewals != local->renewals) { /* a snapshot may have skipped a step */
        c->applied.renewals = local->renewals;
        c->applied.is_known = false;
    }
    if (is_recent) {
        restarts = restarts || !c->applied.is_known || c->applied.term != local->st->term;
        c->applied.is_known = true;
        c->applied.term = local->st->term;
        c->applied.seq = e->seq;
    }
    expected_ms += e->kind == EV_CLOCK_STEP ? clamp((int64_t)e->num) : 0;
    c->applied.offset_ms = restarts ? offset_ms : clamp(MAX(offset_ms, expected_ms));
    c->applied.at_ms = b->now;
}

static int64_t step_from(int64_t before_ms, int64_t offset_ms, int64_t least_ms)
{
    return llabs(offset_ms - before_ms) >= least_ms ? offset_ms - before_ms : 0;
}

struct clock_reading cluster_clock_read(const struct cluster_clock *c, const struct local_state *local)
{
    const struct clock_port *port = &local->base->p.clock;
    struct clock_reading r = {0};
    uint64_t now;

    do {
        now = port->now_ms(port->ctx);
        r.wall_ms = port->wall_ms(port->ctx);
    } while (port->now_ms(port->ctx) > now + READ_MAX_MS);
    r.offset_ms = r.wall_ms - (int64_t)now;
    if (local->st->level < CLOCK_STEP_LEVEL) {
        return r;
    }
    if (c->own.term == local->term) {
        r.step_ms = step_from(c->own.offset_ms, r.offset_ms, OWN_STEP_MS);
    } else if (c->applied.is_known && c->applied.renewals == local->renewals) {
        r.step_ms = step_from(c->applied.offset_ms, r.offset_ms, TAKEOVER_STEP_MS);
    }
    return r;
}

void cluster_clock_accept(struct cluster_clock *c, const struct local_state *local,
                          const struct clock_reading *reading)
{
    c->own.term = local->term;
    c->own.offset_ms = reading->offset_ms;
}
