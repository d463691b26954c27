#include "core/node/slow_disk.h"

void slow_disk_decide_change(struct decide *d, const struct node *n)
{
    const node_set bit = NODE_BIT(n->id);
    const bool is_slow = (d->w->slow_disk & bit) != 0;
    struct event *e;

    if (d->s->level < SLOW_DISK_LEVEL || (d->w->present & bit) == 0 || is_slow == n->slow_disk) {
        return;
    }
    e = decide_emit(d, EV_NODE_SLOW_DISK, "%s",
                    is_slow
                        ? "writes to /var/lib/clusterd take a second or more, or do not finish; check that "
                          "host's disk"
                        : "the node no longer reports slow writes");
    if (e != NULL) {
        e->node = n->id;
        e->num = is_slow;
    }
}

int apply_node_slow_disk(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || n->slow_disk == (a->e->num != 0)) {
        return reject(a, RC_REFUSED, "the report on the disk of node %u is obsolete", a->e->node);
    }
    n->slow_disk = a->e->num != 0;
    return 0;
}
