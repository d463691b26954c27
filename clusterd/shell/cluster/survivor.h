/*
 * survivor.h - lets the healthy side win a network split that the witness decides (K10).
 *
 * The witness stays with the coordinator, which then takes over all VMs. That is wrong if the coordinator is
 * degraded: it has lost an uplink or a volume that a VM uses. During a split, each node that could serve the
 * VMs reports on the witness that it is fit. A degraded node yields to fit nodes: it resigns, and does not
 * stand for election.
 *
 * The nodes cannot take turns, because a coordinator that has yielded is not fit until the split ends.
 * Resigning and waiting are always safe, so no safety rule depends on this module.
 */
#ifndef CLUSTERD_SHELL_SURVIVOR_H
#define CLUSTERD_SHELL_SURVIVOR_H

#include "shell/consensus/driver.h"
#include "shell/cluster/self_stop.h"

struct survivor {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct driver *driver;
    struct volumes *volumes;
    struct self_stop *self_stop;
    node_set fit_nodes;         /* by their notes on the witness */
    struct split_state {        /* cleared when the split ends */
        uint64_t check_ms;      /* when this node's health is checked next */
        bool degraded, fit;     /* the result of the last check */
        bool yielded;           /* this node has resigned as the coordinator */
        uint64_t vacant_ms;     /* since when it has waited for a fit node to be elected, or 0 */
        uint64_t tied_until_ms; /* both sides were degraded, and count as equal until then */
    } split;
};

/* Checks this node's health during a split, and yields if necessary. It must precede the coordinator's
 * decisions. It needs no timer, because the journal's heartbeats wake the shell. */
void survivor_yield_if_degraded(struct survivor *s);

#endif
