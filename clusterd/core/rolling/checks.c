/* checks.c - the checks before and after a host is updated, and the prediction of its drain. */
#include "core/exclusive/exclusive.h"
#include "core/op/op.h"
#include "core/rolling/drill.h"
#include "core/volume/volume_identity.h"
#include "core/room/room.h"

#include <stdlib.h>

#define GUESS_HOST_MS 600000 /* default time to install, reboot and verify a host */

bool rolling_any_node_is_absent(const struct state *s, char why[TEXT_SIZE])
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *other = state_node(s, id);

        if (other != NULL && (other->state != NODE_ONLINE || other->sleep.state != SLEEP_AWAKE)) {
            text_format(why, TEXT_SIZE, "node '%s' is not online, or is going to sleep", other->name);
            return true;
        }
    }
    return false;
}

bool rolling_host_is_unsafe_to_take_down(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    if (n->mode != MODE_DRAINED || n->op != 0 || node_holds_vms(s, n->id) || node_holds_mounts(s, n->id)) {
        text_format(why, TEXT_SIZE, "node '%s' still has a VM or an exclusive volume", n->name);
        return true;
    }
    return rolling_any_node_is_absent(s, why);
}

static bool node_lacks_shared_volume(const struct state *s, const struct node *n, char why[TEXT_SIZE])
{
    char detail[TEXT_SIZE];

    for (unsigned i = 0; i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if (!volume_is_exclusive(v) && !v->removing && (volume_usable_nodes(v) & NODE_BIT(n->id)) == 0) {
            (void)volume_unavailability_is_temporary(v, n->id, detail);
            text_format(why, TEXT_SIZE, "node '%s': %.300s", n->name, detail);
            return true;
        }
    }
    return false;
}

static bool node_is_not_ready(const struct decide *d, const struct node *n, char why[TEXT_SIZE])
{
    const char *ailment = core_ailment(d->w, n->id);

    if (ailment != NULL) {
        text_format(why, TEXT_SIZE, "node '%s': %s", n->name, ailment);
    } else if (!decide_ready(d, n->id)) {
        text_format(why, TEXT_SIZE, "node '%s' is %s", n->name,
                    n->state == NODE_ONLINE ? "not ready" : node_state_text(d->s, n));
    }
    return ailment != NULL || !decide_ready(d, n->id);
}

bool rolling_node_is_unready_or_lacks_volume(const struct decide *d, const struct node *n,
                                             char why[TEXT_SIZE])
{
    return node_is_not_ready(d, n, why) || node_lacks_shared_volume(d->s, n, why);
}

bool rolling_any_node_is_not_ready(const struct decide *d, char why[TEXT_SIZE])
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (d->s->node[id].id != 0 && node_is_not_ready(d, &d->s->node[id], why)) {
            return true;
        }
    }
    return false;
}

static bool has_other_operation(const struct state *s, char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];

        if (o->state < OPS_DONE && o->id != s->rolling.op && !op_is_scheduled(o)) {
            text_format(why, TEXT_SIZE, "operation %llu (%s) is in progress", (unsigned long long)o->id,
                        op_row(o->kind)->word);
            return true;
        }
    }
    return false;
}

static bool has_outdated_replica(const struct state *s, char why[TEXT_SIZE])
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm_replica *r = s->vm[i]->replica;

        if (r != NULL && !r->paused && !r->taken_over &&
            (r->health == REPLICA_BEHIND || r->health == REPLICA_FAILED)) {
            text_format(why, TEXT_SIZE, "the replica of VM '%s' at site '%s' is not up to date",
                        s->vm[i]->name, r->site);
            return true;
        }
    }
    return false;
}

bool rolling_cluster_is_not_ready(const struct decide *d, bool allow_sleeping_nodes, char why[TEXT_SIZE])
{
    const struct state *s = d->s;

    if (s->disarm.index != 0) {
        text_format(why, TEXT_SIZE, "high availability is paused; to resume it, run: clusterctl arm");
        return true;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);
        bool for_votes; /* an operator drained the node, so it must be up to vote, but needs no volumes */

        if (n == NULL || (allow_sleeping_nodes && n->sleep.state == SLEEP_OFF)) {
            continue;
        }
        for_votes = n->mode != MODE_ACTIVE && !n->update.held;
        if (for_votes ? node_is_not_ready(d, n, why) : rolling_node_is_unready_or_lacks_volume(d, n, why)) {
            return true;
        }
    }
    return has_other_operation(s, why) || has_outdated_replica(s, why);
}

/* ---- host order and duration ---- */

bool rolling_skips_host(const struct rolling *u, const struct node *n)
{
    return u->outcome == STEP_NO_UPDATE && u->reboot != REBOOT_ALWAYS && !n->update.changed;
}

static unsigned count_vms_on(const struct state *s, uint32_t node)
{
    unsigned n;

    (void)state_on(s, node, &n);
    return n;
}

/* Ranks the hosts; the lowest is updated first. A host that an earlier update left drained comes first, so
 * that only one is out of service. The coordinator comes last, so that a new one is elected only once.
 * Among the others, fewer VMs come first, because the first host's VMs move twice. */
static uint64_t host_update_order_rank(const struct state *s, uint32_t id)
{
    return s->node[id].update.held ? 0
           : id == s->coordinator  ? UINT64_MAX
                                   : 1 + (uint64_t)count_vms_on(s, id);
}

uint32_t rolling_next_host(const struct state *s, node_set pending)
{
    uint32_t best = node_set_first(pending);

    for (node_set left = pending; left != 0; left &= left - 1) {
        best = host_update_order_rank(s, node_set_first(left)) < host_update_order_rank(s, best)
                   ? node_set_first(left)
                   : best;
    }
    return best;
}

/* The duration depends more on what is installed than on the host, so prefer the longest time that any
 * host has taken in the current update. */
uint32_t rolling_estimate_host_update_ms(const struct state *s, uint32_t node, bool *is_default_guess)
{
    node_set timed = s->rolling.done & ~s->rolling.skipped;
    uint64_t ms = timed == 0 ? s->node[node].update.took_ms : 0;

    if (s->rolling.drill.on && rolling_unfinished_op(s) != NULL) {
        return drill_estimate_host_ms(s, node, is_default_guess);
    }
    timed = timed != 0 ? timed : ms == 0 ? ~(node_set)0 : 0;
    for (; timed != 0; timed &= timed - 1) {
        uint32_t took_ms = s->node[node_set_first(timed)].update.took_ms;

        ms = took_ms > ms ? took_ms : ms;
    }
    *is_default_guess = ms == 0;
    ms = (ms != 0 ? ms : GUESS_HOST_MS) + s->rolling.settle_ms;
    return ms < INT32_MAX ? (uint32_t)ms : INT32_MAX;
}

/* ---- predicting a drain ---- */

static bool any_target_node_lacks_capacity_for_vm(const struct decide *d, const struct vm *vm)
{
    for (node_set left = place_reachable(d, vm); left != 0; left &= left - 1) {
        if (place_barred(d->s, &d->used, vm, node_set_first(left), NULL) == BAR_ROOM) {
            return true;
        }
    }
    return false;
}

static void predict_move(struct decide *d, struct vm *vm, struct rolling_move *m)
{
    const struct op stopping = {.kind = OP_DRAIN, .node = d->assumed->node, .blocked = "shutdown"};

    *m = (struct rolling_move){.vm = vm, .end_ms = vm->leaves.end_ms, .still_ms = vm->leaves.still_ms};
    m->may_stop = drain_may_shut_down(d, vm, &stopping);
    m->kind = drain_choose_vm_op_and_target(d, vm, d->assumed, &m->to, &m->soon, m->why);
    if (vm->room_planned_on != 0) { /* the drain will rearrange other VMs for it */
        m->kind = drain_choose_op_kind(d, vm, d->assumed);
        m->to = vm->room_planned_on;
    }
    m->no_room = m->to == 0 && op_row(drain_choose_op_kind(d, vm, d->assumed))->moves &&
                 any_target_node_lacks_capacity_for_vm(d, vm);
    if (m->kind == OP_STOP && m->to != 0) {
        place_take(d, vm, m->to);
    }
}

int rolling_predict_drain(const struct state *s, const struct world *w, uint32_t node,
                          void (*cb)(void *ctx, const struct rolling_move *m), void *ctx)
{
    struct op drain = {.kind = OP_DRAIN, .id = UINT64_MAX, .node = node, .parent = s->rolling.op};
    unsigned n;
    struct vm *const *on = state_on(s, node, &n);
    struct rolling_move m;
    struct decide d;

    drain.mode = s->rolling.drill.on ? MIG_LIVE : MIG_AUTO;
    text_copy(drain.blocked, sizeof drain.blocked, s->rolling.blocked);
    decide_init(&d, s, w, NULL);
    d.all = true;
    d.assumed = &drain;
    d.open &= ~NODE_BIT(node);
    drain_update_forecasts(&d);
    (void)place_plan(&d, on, n);
    room_plan_round(&d, false);
    for (unsigned i = 0; i < n && d.rc == 0; i++) {
        if (on[i]->claims == 1 && on[i]->claim[0].node == node) {
            predict_move(&d, on[i], &m);
            cb(ctx, &m);
        }
    }
    decide_fini(&d);
    return d.rc;
}
