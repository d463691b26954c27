/*
 * apply/member.c - nodes that are added, removed, or given up.
 *
 * The journal's set of voters is the journal's own (A9). What stands here is what an operator wants of it, as
 * an operation that lasts until the journal has done it: so a new coordinator finishes what an old one began.
 */
#include "core/fence/lock_release.h"
#include "core/node/failure.h"
#include "core/op/op.h"

#include <string.h>

/* Addresses as corosync takes them, one for each link, separated by commas. Source: corosync.conf(5). */
bool address_ok(const char *text)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:-_%";
    bool begin = true;

    if (text == NULL || strlen(text) >= ADDRESS_SIZE) {
        return false;
    }
    for (; *text != '\0'; text++) {
        if (*text == ',' ? begin : strchr(letters, *text) == NULL) {
            return false;
        }
        begin = *text == ',';
    }
    return !begin;
}

int apply_node_address(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    const char *address = event_get(a->e, "address");

    if (n == NULL || n->id != a->e->origin || !address_ok(address)) {
        return reject(a, RC_BAD_INPUT, "node %u did not report a valid address", a->e->node);
    }
    text_copy(n->address, sizeof n->address, address);
    n->userspace = LEGACY_BELOW(a->s, 3) ? 0 : event_get_u64(a->e, "userspace", 0);
    n->hugepages_mib = LEGACY_BELOW(a->s, 8) ? 0 : event_get_u64(a->e, "hugepages_mib", 0);
    return 0;
}

int apply_node_lists(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || n->id != a->e->origin || a->e->index < a->s->listed) {
        return reject(a, RC_REFUSED,
                      "the corosync.conf written by node %u is older than the current member list",
                      a->e->node);
    }
    n->unlisted = false;
    return 0;
}

/* Who is away comes back with a corosync.conf that names it. If it did so too, and the others did not know
 * it, no ring would last. */
int apply_node_forgotten(struct apply *a)
{
    const struct node *n = state_absent(a->s);

    if (a->e->node == 0 || a->e->node > NODES_MAX || (a->s->lingering & NODE_BIT(a->e->node)) == 0) {
        return reject(a, RC_REFUSED, "node %u is not waiting to be removed from corosync.conf", a->e->node);
    }
    if (n != NULL) {
        return reject(a, RC_REFUSED, "node '%s' is %s, so its corosync.conf still lists removed node %u (A9)",
                      n->name, node_state_text(a->s, n), a->e->node);
    }
    a->s->lingering &= ~NODE_BIT(a->e->node);
    return 0;
}

/*
 * A16: what the operator has said of the nodes that he gave up. They are lost, whatever was known of them
 * before, and his word is theirs for that loss; N3 is still asked of each, and a fence device that reaches
 * one switches it off. S1: where the others have put a VM since is not known here: none is launched before
 * each node that may have it has said so, or is proven off.
 * A16: one that shows signs of life is evicted too, but its claims stay until it is fenced, has rebooted or
 * is confirmed down by a command of its own. A11: where no operator but half of the nodes has forced it, the
 * others' fence devices have said just before that they are off.
 */
int apply_quorum_forced(struct apply *a)
{
    bool off = event_get(a->e, "off") != NULL;
    node_set may_have = 0, alive = LEGACY_BELOW(a->s, 7) ? 0 : event_get_u64(a->e, "alive", 0);

    /* It cannot be refused: the journal goes on already. So it brings the level that it needs. */
    if (LEGACY_BELOW(a->s, 2) && level_raise(a, 2) != 0) {
        return a->out->rc;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        struct node *n = &a->s->node[id];

        if (n->id == 0) {
            continue;
        }
        if ((a->e->id & NODE_BIT(id)) != 0) {
            n->outcast = true;
            if (n->state != NODE_UNCLEAN) {
                node_lose(a, n, NODE_UNCLEAN);
            }
            n->given_up = n->loss;
        }
        if ((a->e->id & alive & NODE_BIT(id)) != 0) {
            n->given_up = 0;
            op_end_of_node(a, id, OP_CONFIRM, OPS_FAILED,
                           "the node is not confirmed down, because it still appears to be running (A16)");
        }
        may_have |= n->state != NODE_OFFLINE ? NODE_BIT(id) : 0;
    }
    node_disarm(a, NULL); /* those given up may be a majority by their own word, and answer each other */
    lock_release_cancel_all(a->s);
    for (unsigned i = 0; i < a->s->vms; i++) {
        a->s->vm[i]->unseen |= may_have;
        a->s->vm[i]->changed = a->index; /* looks before this one do not count */
        state_touch(a->s, a->s->vm[i]);
    }
    for (uint32_t id = 1; id <= NODES_MAX && off; id++) {
        if (a->s->node[id].id != 0 && (a->e->id & NODE_BIT(id)) != 0) {
            a->s->node[id].given_up = 0;
            node_down(a, &a->s->node[id], true); /* S3 */
            failure_record(a, &a->s->node[id], OFF_BY_POWER);
        }
    }
    return 0;
}

int apply_node_given_up(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o;

    if (n == NULL || n->state != NODE_UNCLEAN || n->given_up == 0 || n->given_up != n->loss) {
        return reject(a, RC_REFUSED, "node %u is not a lost node that was evicted by forced quorum",
                      a->e->node);
    }
    o = op_begin_node(a, n, OP_CONFIRM);
    if (o == NULL) {
        return a->out->rc;
    }
    text_copy(o->by, sizeof o->by, BY_FORCED_QUORUM);
    n->given_up = 0;
    return 0;
}
