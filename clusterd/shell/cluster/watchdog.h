/*
 * watchdog.h - this node's watchdog is petted under a lease, and the others are told what they may rely on
 * (W1 to W3).
 *
 * The lease lasts from the newest heartbeat that a majority has answered (pulse.h), for as long as S2 takes
 * to end this node's VMs. Where none is left it pets on, for it starts none either (C4). What the state says
 * of it, or what is on its way there, binds it; a weaker promise counts here once it is committed, a stronger
 * one from its proposal on.
 */
#ifndef CLUSTERD_SHELL_WATCHDOG_H
#define CLUSTERD_SHELL_WATCHDOG_H

#include "shell/consensus/proposals.h"
#include "shell/cluster/self_stop.h"

struct watchdog {
    struct base *base;
    struct replica *replica;
    struct pulse *pulse;
    struct lease *lease;
    struct proposals *proposals;
    struct self_stop *self_stop;
    uint32_t asked_ms; /* the promise that was proposed last … */
    uint64_t again_ms; /* … and when another one may be */
    uint64_t until_ms; /* it is petted until then */
    bool joined; /* the state has this daemon: it says all that an earlier one of this boot has promised */
    bool starved, released;
};

void watchdog_consider(struct watchdog *w);
uint64_t watchdog_next_ms(const struct watchdog *w);

#endif
