#include "shell/cluster/survivor.h"

#include "core/volume/lost_path.h"
#include "shell/host/uplinks.h"

#define CHECK_MS  500
#define HOLD_MS   1000  /* a yielding node may stand for election this long after the reason has gone */
#define VACANT_MS 10000 /* time for a fit node to be elected, apart from the witness's latency */
#define SETTLE_MS 30000 /* the ports of a rebooted switch return within this time of each other */

/* Returns the nodes outside this node's ring that are not yet lost, and might therefore win the split. */
static node_set find_rivals(const struct survivor *s)
{
    node_set rivals = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s->local->st, id);

        rivals |= n != NULL && n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN ? NODE_BIT(id) : 0;
    }
    return rivals & ~s->presence->ring & ~NODE_BIT(s->base->cfg.self);
}

static bool have_majority_with_witness(const struct survivor *s, node_set nodes)
{
    const struct journal_members *m = journal_members(s->local->j);
    unsigned all = 0, votes = 0;

    for (size_t i = 0; i < m->n; i++) {
        bool counts = m->v[i].kind == JOURNAL_WITNESS ||
                      (m->v[i].node <= NODES_MAX && (nodes & NODE_BIT(m->v[i].node)) != 0);

        all += m->v[i].votes;
        votes += counts ? m->v[i].votes : 0;
    }
    return 2 * votes > all;
}

/* ---- this node's health ---- */

static bool has_lost_volume_in_use(const struct survivor *s)
{
    const struct state *st = s->local->st;

    for (unsigned i = 0; i < st->vms; i++) {
        if (st->vm[i]->claims > 0 && vm_find_volume_lost_on_node(st, st->vm[i], s->base->cfg.self) != NULL) {
            return true;
        }
    }
    return false;
}

static bool could_take_over(const struct survivor *s)
{
    const struct node *self = local_state_own_node_of_this_boot(s->local);
    const struct presence *p = s->presence;

    if (self == NULL || self->mode != MODE_ACTIVE || s->base->leaving ||
        self_stop_is_stopping_vms(s->self_stop)) {
        return false;
    }
    return p->ring != 0 && p->blind_ms == 0 && p->unstored_ms == 0 &&
           !volumes_have_failed_without_quorum(s->volumes);
}

static void check_health_if_due(struct survivor *s)
{
    if (s->base->now < s->split.check_ms) {
        return;
    }
    s->split.check_ms = s->base->now + CHECK_MS;
    s->split.degraded = uplinks_one_in_use_is_down(s->base, s->local->st) || has_lost_volume_in_use(s);
    s->split.fit = !s->split.degraded && !s->split.yielded && could_take_over(s);
}

/* ---- yielding ---- */

/* Returns true if none of these nodes is about to be declared lost (K8). */
static bool are_all_awaited(const struct survivor *s, node_set nodes)
{
    for (; nodes != 0; nodes &= nodes - 1) {
        if (s->local->st->node[node_set_first(nodes)].patience != PATIENCE_RUNS) {
            return false;
        }
    }
    return true;
}

/* A degraded coordinator is better than none, so the wait for a fit one is limited. */
static bool election_is_overdue(struct survivor *s)
{
    struct journal_witness_status witness;

    journal_witness_status(s->local->j, &witness);
    if (s->split.vacant_ms == 0 || !journal_witness_favours(s->local->j)) {
        s->split.vacant_ms = s->base->now;
    }
    return s->base->now >= s->split.vacant_ms + VACANT_MS + 2 * witness.takeover_ms;
}

static void yield_to(struct survivor *s, node_set fit)
{
    journal_hold_candidacy(s->local->j, s->base->now + HOLD_MS);
    if (!journal_is_coordinator(s->local->j)) {
        return;
    }
    base_log(s->base, LOG_L_WARNING,
             "this node has lost an uplink or a volume that VMs use, and cannot reach node '%s', which is "
             "healthy; "
             "leaving the witness's vote to that node (K10)",
             local_state_node_name(s->local, node_set_first(fit)));
    s->split.yielded = true;
    driver_resign_as_coordinator(s->driver);
}

static void compare_with_rivals(struct survivor *s, node_set rivals)
{
    struct presence *p = s->presence;
    node_set fit = rivals & p->world.beating & s->fit_nodes;

    if (have_majority_with_witness(s, rivals & p->world.beating & ~fit)) {
        s->split.tied_until_ms = s->base->now + SETTLE_MS;
    }
    if (!have_majority_with_witness(s, fit)) {
        p->survivor_unclear = have_majority_with_witness(s, fit | (rivals & p->world.fading));
        return;
    }
    if (s->base->now < s->split.tied_until_ms && are_all_awaited(s, fit)) {
        return;
    }
    if (!election_is_overdue(s)) {
        yield_to(s, fit);
    }
}

void survivor_yield_if_degraded(struct survivor *s)
{
    const struct state *st = s->local->st;
    node_set rivals;
    bool is_split;

    s->presence->survivor_unclear = s->presence->degraded_too = false;
    if (state_awaits_upgrade(st) || st->witness.index == 0) {
        return;
    }
    rivals = find_rivals(s);
    is_split = have_majority_with_witness(s, rivals);
    if (!is_split && journal_is_open(s->local->j)) {
        s->split = (struct split_state){0};
        return;
    }
    check_health_if_due(s);
    if (is_split && s->split.degraded) {
        compare_with_rivals(s, rivals);
    }
    s->presence->degraded_too = s->split.degraded || s->base->now < s->split.tied_until_ms;
}
