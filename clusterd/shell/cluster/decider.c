#include "shell/cluster/decider.h"

#include <stdio.h>
#include <string.h>

#include "core/load/optimize.h"
#include "core/storage_move/copy.h"
#include "core/vm/readiness.h"
#include "shell/consensus/trail_fields.h"

/* The delay before deciding again after the core rejected all decisions of a round. It doubles up to 26 s,
 * because each attempt adds a journal entry. */
#define DECIDE_PAUSE_MS  200u
#define DECIDE_DOUBLINGS 7
/* L2: core_decide() skips VMs that no event has affected. If it skips one wrongly, that VM waits this long.
 */
#define REVIEW_MS 60000
/* An alert needs two such intervals after the nodes' check, which runs once a minute. */
#define READINESS_MS 15000
/* Decisions that are proposed together. Anything more urgent waits for at most one such commit. */
#define PORTION 256

/* Appends to the reason of an EV_NODE_LOST how long ago the node's last message arrived, which the core
 * does not know. */
static void append_last_contact_to_reason(const struct decider *dc, struct event *e)
{
    uint64_t heard = e->node <= NODES_MAX ? dc->presence->peer[e->node].heard_ms : 0;
    size_t len = strlen(e->why);

    if (heard == 0) {
        return;
    }
    (void)event_put(e, "reason", e->why);
    (void)event_putf(e, "silent_ms", "%llu", (unsigned long long)(dc->base->now - heard));
    (void)snprintf(e->why + len, sizeof e->why - len, "; the last contact with the node was %.2f s earlier",
                   (double)(dc->base->now - heard) / 1000);
}

/* If the event begins a storage migration, adds the VM's removable media, which the core does not know. */
static int add_media_to_storage_migration(const struct decider *dc, struct event *e)
{
    const struct state *s = dc->local->st;
    const struct vm *vm = e->kind == EV_OP_BEGIN && e->num == OP_STORAGE ? state_vm(s, e->subject) : NULL;

    if (vm == NULL || dc->base->p.domain.add_media == NULL) {
        return 0;
    }
    return dc->base->p.domain.add_media(e, vm->xml);
}

static void drop_plan(struct decider *dc)
{
    dc->dirty = dc->dirty || dc->plan.n > 0;
    decisions_fini(&dc->plan);
    dc->proposed = 0;
}

static int propose_decision(struct decider *dc, struct event *e)
{
    uint64_t index = 0;
    int rc;

    e->origin = dc->base->cfg.self;
    e->session = dc->base->cfg.session;
    e->seq = 0;
    if (e->kind == EV_NODE_LOST) {
        append_last_contact_to_reason(dc, e);
    }
    rc = add_media_to_storage_migration(dc, e);
    if (rc != 0) {
        return rc;
    }
    rc = driver_propose_event(dc->driver, e, &index);
    if (rc == 0) {
        dc->decided = index;
    }
    return rc;
}

/* Decisions that the journal cannot take now are made again in a later round. */
static void propose_next_portion(struct decider *dc)
{
    const unsigned portion = dc->base->cfg.decision_portion != 0 ? dc->base->cfg.decision_portion : PORTION;

    /* Proposing can apply earlier entries, which might drop the plan. So each event is taken out first. */
    for (unsigned i = 0; i < portion && dc->proposed < dc->plan.n; i++) {
        struct event e = dc->plan.e[dc->proposed];
        int rc;

        event_init(&dc->plan.e[dc->proposed++], e.kind);
        rc = propose_decision(dc, &e);
        event_fini(&e);
        dc->portion_begin = i == 0 ? dc->decided : dc->portion_begin;
        if (rc != 0) {
            drop_plan(dc);
            dc->decide_ms = dc->base->now + OUTGOING_RETRY_MS;
        }
    }
    if (dc->proposed == dc->plan.n) {
        drop_plan(dc);
    }
}

static bool is_ready_to_decide(const struct decider *dc)
{
    if (dc->presence->survivor_unclear) {
        return false; /* K10: a degraded coordinator must not fence a node that might be healthy */
    }
    return local_state_is_coordinator(dc->local) && local_state_is_current(dc->local) &&
           dc->local->applied >= dc->decided && !dc->digest->disputed;
}

/* Returns when core_decide_optimizations() is due, or NEVER while other decisions are not yet made or
 * applied. Optimization thus never delays a recovery. */
static uint64_t next_optimization_ms(const struct decider *dc)
{
    return is_ready_to_decide(dc) && !dc->dirty && !dc->base->leaving && !state_awaits_upgrade(dc->local->st)
               ? dc->optimize_ms
               : NEVER;
}

/* Requests a round for all VMs. Like optimization, it waits until nothing else has to be decided. */
static void request_review_if_due(struct decider *dc)
{
    if (dc->base->now >= next_optimization_ms(dc) && dc->base->now >= dc->review_ms) {
        dc->review_ms = dc->base->now + REVIEW_MS;
        dc->local->st->look_all = true;
        dc->dirty = true;
    }
}

static void make_plan(struct decider *dc)
{
    bool optimizes = dc->base->now >= next_optimization_ms(dc);
    struct decisions *d = &dc->plan;
    struct world w;
    int rc;

    if (optimizes) {
        dc->optimize_ms = dc->base->now + load_sample_interval_ms(&dc->local->st->opt) / OPTIMIZE_PER_SAMPLE;
    } else if (!dc->dirty || dc->base->now < dc->decide_ms) {
        return;
    }
    dc->dirty = false;
    dc->moved = dc->refused = false;
    presence_get_cluster_health(dc->presence, &w);
    rc = optimizes ? core_decide_optimizations(dc->local->st, &w, d) : core_decide(dc->local->st, &w, d);
    if (rc == 0 && optimizes && dc->base->now >= dc->readiness_ms) {
        dc->readiness_ms = dc->base->now + READINESS_MS;
        rc = core_decide_readiness_alerts(dc->local->st, &w, d);
    }
    if (rc != 0 || rejections_fail_stuck_ops(&dc->rejections, dc->local->st, dc->base->now, d) != 0) {
        drop_plan(dc); /* it may be incomplete */
        base_fail_fatally(dc->base, "out of memory");
    }
}

bool decider_make_due_decisions(struct decider *dc)
{
    if (is_ready_to_decide(dc)) { /* optimization compares the wall clock with times in the state */
        driver_record_clock_step(dc->driver, &dc->decided);
    }
    if (!is_ready_to_decide(dc)) {
        return false;
    }
    if (dc->plan.n == 0) {
        request_review_if_due(dc);
        make_plan(dc);
    }
    if (dc->plan.n == 0) {
        return false;
    }
    propose_next_portion(dc);
    return true;
}

uint64_t decider_next_wakeup_ms(const struct decider *dc)
{
    return local_state_is_coordinator(dc->local) && !dc->digest->disputed && dc->dirty &&
                   dc->decide_ms > dc->base->now
               ? dc->decide_ms
               : next_optimization_ms(dc);
}

void decider_wake(struct decider *dc)
{
    drop_plan(dc);
    dc->dirty = true;
    dc->decide_ms = 0;
}

/* Returns true if the rest of the plan is still valid after this entry. */
static bool plan_has_foreseen(const struct decider *dc, const struct event *e, const struct applied *a)
{
    uint64_t index = dc->local->applied + 1;

    if (index >= dc->portion_begin && index <= dc->decided && e->kind != EV_CLOCK_STEP) {
        return a->rc == 0;
    }
    return a->duplicate || core_report_keeps_decisions(dc->local->st, e);
}

void decider_on_event_applied(struct decider *dc, const struct event *e, const struct applied *a)
{
    bool ours = e->seq == 0 && e->origin == dc->base->cfg.self && e->session == dc->base->cfg.session;

    if (dc->plan.n > 0 && !plan_has_foreseen(dc, e, a)) {
        drop_plan(dc);
    }
    dc->dirty = dc->dirty || !a->duplicate;
    if (a->rc == 0 && !a->duplicate) {
        dc->moved = true;
        dc->decide_ms = 0;
        dc->rounds_without_effect = 0;
    } else if (ours && !dc->moved && !dc->refused) {
        dc->refused = true;
        dc->decide_ms = dc->base->now + (DECIDE_PAUSE_MS << dc->rounds_without_effect);
        dc->rounds_without_effect += dc->rounds_without_effect < DECIDE_DOUBLINGS;
    }
    if (ours && rejections_record(&dc->rejections, dc->local->st, e, a, dc->base->now)) {
        decider_wake(dc);
    }
}

void decider_fini(struct decider *dc)
{
    decisions_fini(&dc->plan);
}
