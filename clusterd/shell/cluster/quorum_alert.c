#include "shell/cluster/quorum_alert.h"

#include <string.h>
#include <sys/param.h>

#include "common/backoff.h"
#include "core/shutdown/shutdown.h"
#include "shell/job/alerting.h"

#define FIRST_RETRY_MS 2000
#define PROGRAM_MS     30000 /* as for JOB_ALERT */

/* A daemon that has never had quorum sends nothing: its host is booting, or its predecessor has sent it. */
static bool has_lost_quorum(const struct quorum_alert *q)
{
    if (!outage_is_in_progress(q->outage) || !q->outage->had_quorum || q->base->leaving) {
        return false;
    }
    if (shutdown_is_active(local_state_last_known(q->local)) || local_state_self_is_removed(q->local)) {
        return false;
    }
    return presence_has_lost_majority(q->presence) ||
           q->base->now >= q->outage->quorum_ms + OUTAGE_ELECTION_MS;
}

/* The sender has the lowest ID of the nodes that have stayed in contact since they had quorum. */
static bool is_sender(const struct quorum_alert *q)
{
    for (uint32_t id = 1; id < q->base->cfg.self; id++) {
        if ((q->presence->world.present & NODE_BIT(id)) != 0 && local_state_has_member(q->local, id) &&
            q->presence->peer[id].came_ms <= q->outage->quorum_ms) {
            return false;
        }
    }
    return true;
}

static const char *fate_of_vms(const struct quorum_alert *q)
{
    if (self_stop_keeps_vms(q->self_stop)) {
        return "keeps its VMs running";
    }
    return self_stop_policy(q->self_stop) == NO_QUORUM_PAUSE ? "pauses its VMs unless quorum returns soon"
                                                             : "stops its VMs unless quorum returns soon";
}

/* Says only what this node knows. The other nodes might be off, or might have quorum. */
static void fill_notice(const struct quorum_alert *q, struct notice *n)
{
    const struct state *s = local_state_last_known(q->local);
    const node_set others = q->presence->world.present & ~NODE_BIT(q->base->cfg.self);
    const char *separator = "; it is in contact only with ";

    n->time_ms = q->base->p.clock.wall_ms(q->base->p.clock.ctx) - (int64_t)(q->base->now - q->outage_ms);
    text_copy(n->node, sizeof n->node, s->node[q->base->cfg.self].name);
    text_format(n->text, sizeof n->text, "node '%s' has lost quorum, and %s%s", n->node, fate_of_vms(q),
                others == 0 ? "; it is in contact with no other node" : "");
    for (node_set left = others; left != 0; left &= left - 1) {
        text_append(n->text, sizeof n->text, "%s%s", separator, s->node[node_set_first(left)].name);
        separator = ", ";
    }
    (void)status_has_quorum(q->status, n->why, sizeof n->why);
}

static void record_failure(struct quorum_alert *q, struct quorum_delivery *d, const char *alert,
                           const char *reason)
{
    base_log(q->base, LOG_L_WARNING, "alert '%s' could not report the loss of quorum: %s", alert, reason);
    if (++d->tries < ALERT_TRIES) {
        d->due_ms = q->base->now + backoff_ms(FIRST_RETRY_MS, d->tries, ALERT_PAUSE_MS);
    }
}

static void deliver(struct quorum_alert *q, struct quorum_delivery *d, const struct alert *al,
                    struct notice *n)
{
    struct run *r = run_new(q->runs, RUN_QUORUM_ALERT);
    int rc;

    if (r == NULL) {
        return;
    }
    d->due_ms = NEVER;
    r->job.timeout_ms = PROGRAM_MS;
    text_copy(r->job.subject, sizeof r->job.subject, al->name);
    fill_notice(q, n);
    rc = alerting_run_program(q->runs, r, al, n);
    if (rc != 0) {
        record_failure(q, d, al->name, job_why_not_started(rc));
        run_free(q->runs, r);
    }
}

void quorum_alert_send_if_due(struct quorum_alert *q)
{
    const struct state *s = local_state_last_known(q->local);
    struct notice n = {.event = EV_QUORUM_OUTAGE, .classes = ALERT_QUORUM | ALERT_PROBLEM};

    if (q->base->leaving) {
        runs_cancel_by_purpose(q->runs, RUN_QUORUM_ALERT);
    }
    if (!has_lost_quorum(q) || !is_sender(q)) {
        return;
    }
    if (q->outage_ms != q->outage->quorum_ms) {
        q->outage_ms = q->outage->quorum_ms;
        memset(q->delivery, 0, sizeof q->delivery);
    }
    for (unsigned i = 0; i < MIN(s->alerts, ALERTS_MAX); i++) {
        if (q->base->now >= q->delivery[i].due_ms && alert_subscribes_to(s->alert[i], &n)) {
            deliver(q, &q->delivery[i], s->alert[i], &n);
        }
    }
}

void quorum_alert_on_program_done(struct quorum_alert *q, struct run *r, const struct run_result *res)
{
    const struct state *s = local_state_last_known(q->local);
    bool failed = !res->started || res->timed_out || res->code != 0;

    for (unsigned i = 0; i < MIN(s->alerts, ALERTS_MAX) && failed && r->created_ms > q->outage_ms; i++) {
        if (strcmp(s->alert[i]->name, r->job.subject) == 0) {
            record_failure(q, &q->delivery[i], r->job.subject, res->reason);
        }
    }
    run_free(q->runs, r);
}
