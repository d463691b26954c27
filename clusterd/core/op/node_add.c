/* node_add.c - adds a node to the cluster (A9). */
#include "core/network/address.h"
#include "core/op/op.h"

/*
 * Rejects the addition while any member is absent (A9). That member would return with an old corosync.conf
 * that lacks the new node. corosync cannot form a stable membership if some nodes do not know each other,
 * so the cluster would lose quorum.
 */
static int check_all_members_present(struct apply *a)
{
    const struct node *n = state_absent(a->s);

    if (n == NULL) {
        return 0;
    }
    if (node_is_awaited(n)) {
        (void)reject(a, RC_REFUSED,
                     "node '%s' was added earlier and must join first, so that its corosync.conf can be "
                     "updated with new node '%s' (A9)",
                     n->name, a->e->subject);
    } else {
        (void)reject(a, RC_REFUSED, "node '%s' is %s, so it cannot add node '%s' to its corosync.conf (A9)",
                     n->name, node_state_text(a->s, n), a->e->subject);
    }
    if (n->stopped) {
        advise(a, "first start clusterd on the node where it is stopped: systemctl start clusterd");
    } else {
        advise(a, "first bring the absent node online, or remove it: clusterctl node remove %s", n->name);
    }
    return RC_REFUSED;
}

static int node_add_begin(struct apply *a)
{
    const char *address = event_get(a->e, "address");
    struct node *n = &a->s->node[a->e->node];

    if (a->e->node == 0 || a->e->subject[0] == '\0' || !address_ok(address)) {
        (void)reject(a, RC_USAGE, "a node needs a name, an ID from 1 to %d and a valid address", NODES_MAX);
        advise(a, "give one IP address or host name for each corosync link, separated by commas");
        return RC_USAGE;
    }
    if (state_node_by_name(a->s, a->e->subject) != NULL) {
        return reject(a, RC_REFUSED, "node '%s' already exists", a->e->subject);
    }
    if (address_is_listed(address, a->s->opt.address)) {
        (void)reject(a, RC_REFUSED, "%s is the cluster's floating address", a->s->opt.address);
        advise(a, "give the node another address, or change the cluster's: clusterctl option set address=IP");
        return RC_REFUSED;
    }
    if (n->id != 0) {
        return reject(a, RC_REFUSED, "node ID %u already belongs to node '%s'", n->id, n->name);
    }
    if ((a->s->lingering & NODE_BIT(a->e->node)) != 0) {
        (void)reject(a, RC_BUSY, "corosync still lists a removed node with ID %u", a->e->node);
        advise(a, "choose another ID with --id, or try again in a moment");
        return RC_BUSY;
    }
    if (check_all_members_present(a) != 0) {
        return a->out->rc;
    }
    n = member_create_node(a, OP_NODE_ADD);
    if (n == NULL) {
        return a->out->rc;
    }
    text_copy(n->address, sizeof n->address, address);
    a->s->listed = a->index;
    a->s->lingering = 0; /* all nodes are present, so all get the new corosync.conf */
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        a->s->node[id].unlisted = a->s->node[id].id != 0 && id != n->id;
    }
    return 0;
}

int apply_node_added(struct apply *a)
{
    struct op *o = member_find_active_node_op(a, state_node(a->s, a->e->node), OP_NODE_ADD);

    if (o == NULL) {
        return reject(a, RC_REFUSED, "node %u is not being added", a->e->node);
    }
    op_finish(a, o, OPS_DONE, NULL);
    return 0;
}

/* Cancelling is possible only until every node lists the new node in its corosync.conf. */
static int node_add_cancel(struct apply *a, struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (state_unlisted(a->s) == NULL) {
        return reject(a, RC_REFUSED, "operation %llu is almost complete and can no longer be cancelled",
                      (unsigned long long)o->id);
    }
    if (member_check_removal_against_rules(a, n) != 0) {
        return a->out->rc;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        a->s->node[id].unlisted = false;
    }
    op_finish(a, o, OPS_CANCELLED, "cancelled by the operator");
    member_purge_node(a, n);
    return 0;
}

static void decide_node_add_step(struct decide *d, const struct op *o)
{
    const struct node *n = member_get_node_once_journal_updated(d, o, true);
    struct event *e =
        n == NULL ? NULL
                  : decide_emit(d, EV_NODE_ADDED,
                                "node '%s' is now a cluster member; it gets a vote once it has joined (A9)",
                                n->name);

    if (e != NULL) {
        e->node = n->id;
    }
}

const struct op_driver op_node_add = {.command = EV_CMD_NODE_ADD,
                                      .begin = node_add_begin,
                                      .cancel = node_add_cancel,
                                      .next = decide_node_add_step};
