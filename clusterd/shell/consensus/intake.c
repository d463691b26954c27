#include "shell/consensus/intake.h"

#include <string.h>

#include "core/fence/verify.h"
#include "core/shutdown/shutdown.h"

#define ORDERED_MS 10000

/* Returns true if the proposal has its session's next sequence number. Only EV_NODE_UP may begin a
 * session, or restart one after the node was considered down. */
static bool is_next_in_sequence(const struct intake *in, const struct event *e, bool *is_duplicate)
{
    const struct node *n = state_node(in->local->st, e->origin);
    struct taken last = in->taken[e->origin];

    if (last.session == 0 && n != NULL) {
        last = (struct taken){n->session, n->seq};
    }
    *is_duplicate = last.session == e->session && e->seq <= last.seq;
    if (last.session != e->session) {
        return e->kind == EV_NODE_UP;
    }
    return e->seq == last.seq + 1;
}

bool departure_may_suspend_votes(const struct local_state *local, uint32_t node)
{
    const struct state *s = local->st;

    if (shutdown_is_active(s) && (s->shutdown.members & NODE_BIT(node)) != 0) {
        return false; /* N11: any majority must be able to start the cluster again */
    }
    return local_state_has_member(local, node);
}

/* Returns false to delay a node's leave announcement, or a command to fence it, until the other nodes have
 * quorum without its vote (A9). The sender repeats the proposal until then. EVF_FORCE skips the wait: a
 * stopping daemon with running VMs uses it when time is nearly up, because its host would otherwise be
 * fenced. */
static bool proposal_keeps_quorum(struct intake *in, const struct event *e)
{
    struct journal_event ev = {.type = JOURNAL_EV_MEMBER_LEAVES, .member = {e->node}};
    const struct node *n = state_node(in->local->st, e->node);
    bool ordered = e->kind == EV_CMD_NODE_FENCE && n != NULL && n->state != NODE_OFFLINE &&
                   fence_node_has_verified_level(in->local->st, n->id);
    bool stops = e->kind == EV_NODE_STOPPED;
    bool leaves =
        ordered || ((e->kind == EV_NODE_LEFT || stops) && departure_may_suspend_votes(in->local, e->node));

    if (ordered) {
        in->ordered |= NODE_BIT(e->node);
        in->ordered_ms = in->base->now + ORDERED_MS;
    }
    return !leaves || driver_feed(in->driver, &ev, NULL) != RC_BUSY || (e->flags & EVF_FORCE) != 0;
}

bool intake_accept_proposal(struct intake *in, uint32_t from, const void *data, size_t len)
{
    struct event e;
    uint64_t index;
    bool repeat = false, taken = false;
    char who;

    if (!local_state_is_coordinator(in->local) || from < 1 || from > NODES_MAX ||
        !local_state_has_member(in->local, from) || event_decode(&e, data, len, NULL) != 0) {
        return false;
    }
    who = event_who(e.kind);
    if (e.origin == from && e.session != 0 && (who == 'C' || (who == 'F' && e.node == from)) &&
        is_next_in_sequence(in, &e, &repeat) && proposal_keeps_quorum(in, &e)) {
        e.time_ms = in->base->p.clock.wall_ms(in->base->p.clock.ctx);
        in->taken[from] = (struct taken){e.session, e.seq}; /* first, as proposing can apply the entry */
        taken = driver_propose_event(in->driver, &e, &index) == 0;
        if (!taken) {
            in->taken[from] = (struct taken){e.session, e.seq - 1};
        }
    }
    event_fini(&e);
    return taken || repeat;
}

void intake_on_event_applied(struct intake *in, const struct event *e, const struct applied *a)
{
    const struct node *n = state_node(in->local->st, e->origin);

    if (a->rc != 0 && e->seq != 0 && (n == NULL || n->session != e->session || n->seq < e->seq)) {
        /* The rejection did not use up the sequence number, so the node is allowed to send the proposal
         * again. */
        in->taken[e->origin <= NODES_MAX ? e->origin : 0].session = 0;
    }
    if (e->kind == EV_CMD_NODE_FENCE) {
        in->ordered_ms = in->base->now; /* the command is now applied or refused (A9) */
    }
}

void intake_begin_term(struct intake *in)
{
    memset(in->taken, 0, sizeof in->taken);
    in->ordered = 0;
}
