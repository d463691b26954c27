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

/* Proposes the decisions. Any that the journal cannot take now are made again in a later round. */
static void propose_decisions(struct decider *dc, struct decisions *d)
{
    for (unsigned i = 0; i < d->n; i++) {
        struct event *e = &d->e[i];
        uint64_t index = 0;

        e->origin = dc->base->cfg.self;
        e->session = dc->base->cfg.session;
        e->seq = 0;
        if (e->kind == EV_NODE_LOST) {
            append_last_contact_to_reason(dc, e);
        }
        if (add_media_to_storage_migration(dc, e) != 0 || driver_propose_event(dc->driver, e, &index) != 0) {
            dc->dirty = true;
            dc->decide_ms = dc->base->now + OUTGOING_RETRY_MS;
            break;
        }
        dc->decided = index;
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

static bool make_decisions(struct decider *dc)
{
    bool optimizes = dc->base->now >= next_optimization_ms(dc);
    struct decisions d = {NULL, 0, 0};
    struct world w;
    bool some = false;
    int rc;

    if (optimizes) {
        dc->optimize_ms = dc->base->now + load_sample_interval_ms(&dc->local->st->opt) / OPTIMIZE_PER_SAMPLE;
    } else if (!is_ready_to_decide(dc) || !dc->dirty || dc->base->now < dc->decide_ms) {
        return false;
    }
    dc->dirty = false;
    dc->moved = dc->refused = false;
    presence_get_cluster_health(dc->presence, &w);
    rc = optimizes ? core_decide_optimizations(dc->local->st, &w, &d) : core_decide(dc->local->st, &w, &d);
    if (rc == 0 && optimizes && dc->base->now >= dc->readiness_ms) {
        dc->readiness_ms = dc->base->now + READINESS_MS;
        rc = core_decide_readiness_alerts(dc->local->st, &w, &d);
    }
    if (rc != 0 || rejections_fail_stuck_ops(&dc->rejections, dc->local->st, dc->base->now, &d) != 0) {
        /* The decisions may be incomplete, so none is proposed. */
        base_fail_fatally(dc->base, "out of memory");
    } else {
        some = d.n > 0;
        propose_decisions(dc, &d);
    }
    decisions_fini(&d);
    return some;
}

bool decider_make_due_decisions(struct decider *dc)
{
    if (is_ready_to_decide(dc)) { /* optimization compares the wall clock with times in the state */
        driver_record_clock_step(dc->driver, &dc->decided);
    }
    request_review_if_due(dc);
    return make_decisions(dc);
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
    dc->dirty = true;
    dc->decide_ms = 0;
}

void decider_on_event_applied(struct decider *dc, const struct event *e, const struct applied *a)
{
    bool ours = e->seq == 0 && e->origin == dc->base->cfg.self && e->session == dc->base->cfg.session;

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
