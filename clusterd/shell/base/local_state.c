#include "shell/base/local_state.h"

#include <string.h>

#define COORDINATOR_FRESH_MS 500 /* a healthy coordinator sends heartbeats more often */

#define MANY_ADDITIONS   16
#define ADDITIONS_GAP_MS 3000

void local_state_fini(struct local_state *r)
{
    journal_free(r->j);
    state_free(r->st);
    state_free(r->known);
}

const struct node *local_state_self(const struct local_state *r)
{
    const struct node *n = state_node(r->st, r->base->cfg.self);

    return n != NULL && n->session == r->base->cfg.session ? n : NULL;
}

const struct node *local_state_own_node_of_this_boot(const struct local_state *r)
{
    const struct node *n = state_node(local_state_last_known(r), r->base->cfg.self);

    return n != NULL && strcmp(n->boot, r->base->cfg.boot) == 0 ? n : NULL;
}

bool local_state_may_act(const struct local_state *r)
{
    return local_state_self(r) != NULL && local_state_is_current(r) && !state_awaits_upgrade(r->st);
}

bool local_state_has_joined(const struct local_state *r)
{
    const struct node *n = local_state_self(r);

    return local_state_may_act(r) && (n->state == NODE_ONLINE || n->state == NODE_JOINING);
}

bool local_state_is_current(const struct local_state *r)
{
    return journal_is_open(r->j) && journal_is_in_contact(r->j, r->base->now) && !r->rebuild &&
           r->applied >= journal_heard_commit(r->j);
}

bool local_state_has_coordinator(const struct local_state *r)
{
    uint64_t slack = journal_is_coordinator(r->j) ? journal_slack_ms(r->j) + journal_witness_lag_ms(r->j) : 0;

    return journal_is_open(r->j) &&
           r->base->now < journal_heard_ms(r->j) + COORDINATOR_FRESH_MS + slack + journal_quiet_ms(r->j);
}

bool local_state_is_coordinator(const struct local_state *r)
{
    return journal_is_coordinator(r->j) && journal_is_open(r->j) && !r->rebuild && r->st->term == r->term;
}

const char *local_state_node_name(const struct local_state *r, uint32_t id)
{
    const struct node *n = state_node(r->st, id);

    return n != NULL ? n->name : "";
}

bool local_state_has_member(const struct local_state *r, uint32_t node)
{
    const struct journal_members *m = journal_members(r->j);

    for (size_t i = 0; i < m->n; i++) {
        if (m->v[i].node == node) {
            return true;
        }
    }
    return false;
}

bool local_state_self_is_removed(const struct local_state *r)
{
    bool removed = false;

    for (unsigned i = 0; i < r->st->ops; i++) { /* the newest add or remove decides */
        const struct op *o = &r->st->op[i];

        if (o->node == r->base->cfg.self && (o->kind == OP_NODE_ADD || o->kind == OP_NODE_REMOVE) &&
            o->state != OPS_FAILED) {
            removed = o->kind == OP_NODE_REMOVE;
        }
    }
    return removed;
}

unsigned local_state_count_votes(const struct local_state *r, node_set nodes, unsigned *total_votes)
{
    return local_state_count_votes_in(r, journal_members(r->j), nodes, total_votes);
}

unsigned local_state_count_votes_in(const struct local_state *r, const struct journal_members *m,
                                    node_set nodes, unsigned *total_votes)
{
    unsigned votes = 0;

    *total_votes = 0;
    for (size_t i = 0; i < m->n; i++) {
        bool in = m->v[i].kind == JOURNAL_WITNESS
                      ? nodes != 0 && journal_witness_favours(r->j)
                      : m->v[i].node <= NODES_MAX && (nodes & NODE_BIT(m->v[i].node)) != 0;

        *total_votes += m->v[i].votes;
        votes += in ? m->v[i].votes : 0;
    }
    return votes;
}

bool local_state_replace(struct local_state *r, struct state *new_state, uint64_t applied_index)
{
    if (new_state == NULL) {
        base_fail_fatally(r->base, "out of memory");
        return false;
    }
    local_state_keep_old_if_newer(r, r->st, new_state);
    r->st = new_state;
    r->applied = applied_index;
    r->rebuild = false;
    r->listener.renewed(r->listener.ctx);
    return true;
}

void local_state_keep_old_if_newer(struct local_state *r, struct state *old, const struct state *replacement)
{
    if (r->known == NULL && old->index > replacement->index) {
        r->known = old;
    } else {
        state_free(old);
    }
}

const struct state *local_state_last_known(const struct local_state *r)
{
    return r->known != NULL ? r->known : r->st;
}

void local_state_drop_old_if_caught_up(struct local_state *r)
{
    if (r->known != NULL && (local_state_is_current(r) || r->st->index >= r->known->index)) {
        state_free(r->known);
        r->known = NULL;
    }
}

void local_state_count_vm_adds(struct local_state *r, const struct event *e)
{
    if (e->kind == EV_CMD_VM_ADD) {
        r->additions = r->base->now < r->added_ms + ADDITIONS_GAP_MS ? r->additions + 1 : 1;
        r->added_ms = r->base->now;
    } else if (event_who(e->kind) == 'C') {
        r->additions = 0; /* end the bulk add, or a start command would wait for the postponed VM checks */
    }
}

uint64_t local_state_bulk_add_end_ms(const struct local_state *r)
{
    uint64_t until = r->added_ms + ADDITIONS_GAP_MS;

    return r->additions >= MANY_ADDITIONS && r->base->now < until ? until : 0;
}
