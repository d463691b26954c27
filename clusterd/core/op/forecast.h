/*
 * forecast.h - when VMs that leave a node will have left it, and which way each goes so that all have in
 * time. Pure arithmetic: pace.h has what was measured, op/drain_time.c asks.
 */
#ifndef CLUSTERD_CORE_FORECAST_H
#define CLUSTERD_CORE_FORECAST_H

#include <stdint.h>

#define FORECAST_NEVER UINT32_MAX
#define LANES_AUTO_MAX 8 /* moves at once, where clusterd chooses */

enum exit_way { WAY_STAY, WAY_LIVE, WAY_QUICK, WAY_STOP, WAYS };
#define WAY_BIT(way) (1u << (way))

/* One VM that is to leave. They are given in the order in which they go. */
struct leaving {
    uint64_t kib;            /* memory that a live migration has to send */
    uint32_t dirty_kib_s;    /* … and what its guest writes to meanwhile, which is sent again */
    uint32_t takes_ms[WAYS]; /* live: what it takes besides that; else all of it */
    uint32_t still_ms[WAYS]; /* for so long the guest stands still */
    uint32_t may;            /* WAY_BIT() of those that it may go */
    enum exit_way way;       /* the one that it goes */
    uint32_t gone_ms;        /* so long ago it has begun; 0: it has not */
    uint32_t end_ms;         /* out: from now on until it has left, FORECAST_NEVER for one that stays */
};

/* The node's way out. */
struct exit_line {
    uint32_t lanes;     /* moves at once */
    uint32_t kib_s;     /* what they send together */
    uint32_t one_kib_s; /* … and one of them at most */
};

/* Fills end_ms of each. Returns the latest, those that stay left out. */
uint32_t forecast(struct leaving *v, unsigned n, const struct exit_line *l);
/*
 * The same, and v[].way becomes another one of v[].may where the VM, or those behind it, would be late else:
 * those first that win most time for each millisecond that a guest stands still, and no more than are needed.
 * Returns how many are late all the same.
 */
unsigned forecast_in_time(struct leaving *v, unsigned n, const struct exit_line *l, uint32_t within_ms);
/* How many at once end soonest, of many VMs like this one; the fewest of those that are as good. */
uint32_t forecast_lanes(const struct leaving *typical, const struct exit_line *l);

#endif
