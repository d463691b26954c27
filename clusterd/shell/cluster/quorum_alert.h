/*
 * quorum_alert.h - tells the alerts that this node has lost quorum. No job can do that, because nothing can
 * be committed. The nodes that are still in contact choose one sender, without a message. The return of
 * quorum is an ordinary notice (shell/vm/outage.h).
 */
#ifndef CLUSTERD_SHELL_QUORUM_ALERT_H
#define CLUSTERD_SHELL_QUORUM_ALERT_H

#include "core/alert/alert.h"
#include "shell/cluster/self_stop.h"

struct quorum_alert {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct status *status;
    struct runs *runs;
    struct outage *outage;
    struct self_stop *self_stop;
    uint64_t outage_ms; /* outage.quorum_ms of the outage that the deliveries belong to */
    struct quorum_delivery {
        uint64_t due_ms; /* of the next attempt; NEVER while one runs, and after the last one */
        unsigned tries;
    } delivery[ALERTS_MAX]; /* indexed like the state's alerts, which cannot change without quorum */
};

/* Needs no timer of its own, because the shell wakes every second for presence.h. */
void quorum_alert_send_if_due(struct quorum_alert *q);
/* Handles the result of RUN_QUORUM_ALERT, and frees r. */
void quorum_alert_on_program_done(struct quorum_alert *q, struct run *r, const struct run_result *res);

#endif
