/*
 * watchdog.h - computes how long this node is allowed to feed its watchdog, and announces the node's
 * self-fencing time (W1 to W3): how long after its last answered heartbeat the node is certain to be
 * reset.
 *
 * The lease starts at the newest heartbeat that a majority has answered (pulse.h), and lasts as long as S2
 * allows for stopping the VMs. A node without VMs keeps feeding after that, because it starts none (C4).
 *
 * The node must honor both the self-fencing time in the state and any that it has proposed. A longer time
 * thus applies only once it is committed; a shorter one applies as soon as it is proposed.
 */
#ifndef CLUSTERD_SHELL_WATCHDOG_H
#define CLUSTERD_SHELL_WATCHDOG_H

#include "shell/consensus/proposals.h"
#include "shell/cluster/power_off.h"
#include "shell/cluster/self_stop.h"

struct watchdog {
    struct base *base;
    struct local_state *local;
    struct pulse *pulse;
    struct lease *lease;
    struct proposals *proposals;
    struct power_off *power_off;
    struct self_stop *self_stop;
    uint32_t asked_ms; /* the self-fencing time that was last proposed */
    uint64_t again_ms; /* earliest time to propose a self-fencing time again */
    uint64_t until_ms; /* the watchdog is fed until then */
    /* This daemon's session has appeared in the state. The state therefore includes every self-fencing
     * time that earlier daemons on this node announced. */
    bool joined;
    bool starved, released;
};

void watchdog_update_feed_deadline(struct watchdog *w);
uint64_t watchdog_next_wakeup_ms(const struct watchdog *w);

#endif
