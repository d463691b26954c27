/*
 * power_off.h - powers this host off in a cluster shutdown (N11).
 *
 * After the order to power off, each host stops the VMs that the cluster could not stop, and waits until the
 * others have done so, because they may use its storage. Hosts on which the command was given go last, so
 * that they can tell its result. Without an order, a host powers off at the deadline or after losing quorum.
 */
#ifndef CLUSTERD_SHELL_POWER_OFF_H
#define CLUSTERD_SHELL_POWER_OFF_H

#include "shell/base/presence.h"
#include "shell/cluster/shutdown_messages.h"
#include "shell/consensus/proposals.h"
#include "shell/run/runs.h"

/* All times are on this host's monotonic clock. */
struct power_off {
    struct base *base;
    struct local_state *local;
    struct presence *presence;
    struct outbox *outbox;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t current_ms;        /* when this daemon's state was last up to date, or 0 */
    struct shutdown_order told; /* the newest order that came as a message; `node` is 0 without one */
    uint64_t told_ms;
    uint64_t asked_op; /* the last shutdown that a client has asked this daemon for */
    uint64_t send_ms;  /* when the messages are repeated */
    struct {
        struct shutdown_report report;
        uint64_t heard_ms;
    } peer[NODES_MAX + 1];

    struct host_shutdown {           /* the shutdown that covers this boot */
        struct shutdown_order order; /* `op` is 0 if there is none */
        struct shutdown_report report;
        uint64_t known_ms;    /* when this host learned of it */
        uint64_t stop_ms;     /* by when the VMs must have stopped, or 0 */
        uint64_t deadline_ms; /* when this host waits for nobody, or 0 */
        int64_t source_ms;    /* what these two were computed from: the state's stop_ms, or told_ms */
        bool is_guessed;      /* they rest on the wall clock */
        uint64_t ordered_ms;  /* when it learned of the order to power off, or 0 */
        uint64_t cleared_ms;  /* when no host had VMs to stop any more, or 0 */
        uint64_t awaited_ms;  /* when it last waited for another host's result */
        uint64_t contact_ms;  /* when it last had a coordinator */
        uint64_t earliest_ms; /* no attempt before this time; NEVER while one runs, and after a success */
        uint64_t result_ms;   /* when the first attempt ended, or 0 */
        struct run *stopper;  /* the program that only stops the VMs, while it runs */
        struct run *switcher; /* the program that also powers off, while it runs */
        bool has_ended;       /* it has tried to power off, and expects no further results of other hosts */
    } own;
};

void power_off_if_due(struct power_off *p);
void power_off_on_event_applied(struct power_off *p, const struct event *e, const struct applied *a);
/* These return false if the message is malformed. */
bool power_off_on_order(struct power_off *p, struct rd *r);
bool power_off_on_report(struct power_off *p, uint32_t from, struct rd *r);
/* Handles the result of RUN_POWER_OFF, and frees r. */
void power_off_on_program_done(struct power_off *p, struct run *r, const struct run_result *res);
uint64_t power_off_next_wakeup_ms(const struct power_off *p);
/* Whether a daemon that was asked to exit stays a moment, so that the result of the power-off gets out. */
bool power_off_delays_exit(const struct power_off *p);
/* W3: whether an order shows that no node relies on the watchdog, which this node's state does not know. */
bool power_off_knows_watchdog_is_disarmed(const struct power_off *p);

/* Returns the node's last report about the shutdown that covers this boot. Its stage may be HOST_UNHEARD. */
static inline const struct shutdown_report *power_off_report_of(const struct power_off *p, uint32_t node)
{
    static const struct shutdown_report none = {.stage = HOST_UNHEARD};
    const struct shutdown_report *r = node == p->base->cfg.self ? &p->own.report : &p->peer[node].report;

    return r->op != 0 && r->op == p->own.order.op ? r : &none;
}

#endif
