/*
 * member.c - helpers for adding a node to the cluster state and removing it. The journal code changes its
 * own list of members separately (A9).
 */
#include "core/fence/lock_release.h"
#include "core/node/certificate.h"
#include "core/fence/disk_fence.h"
#include "core/network/network.h"
#include "core/network/vlan.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"
#include "core/volume/luns.h"

#include <string.h>

struct node *member_create_node(struct apply *a, enum op_kind kind)
{
    struct node *n = &a->s->node[a->e->node];
    struct op *o;

    memset(n, 0, sizeof *n);
    n->id = a->e->node;
    o = op_begin_node(a, n, kind);
    if (o == NULL) {
        n->id = 0;
        return NULL;
    }
    text_copy(n->name, sizeof n->name, a->e->subject);
    n->op = o->id;
    return n;
}

struct op *member_find_active_node_op(struct apply *a, const struct node *n, enum op_kind kind)
{
    struct op *o = n != NULL ? state_op(a->s, n->op) : NULL;

    return o != NULL && o->kind == kind && o->state < OPS_DONE ? o : NULL;
}

/* Rejects removing the node if an 'owners' rule would leave its VM no node to run on. Other nodes that are
 * being removed count as gone. */
int member_check_removal_against_rules(struct apply *a, const struct node *n)
{
    node_set leaving = NODE_BIT(n->id) | state_leaving(a->s);

    for (unsigned i = 0; i < a->s->rules; i++) {
        const struct rule *r = a->s->rule[i];

        if ((r->possible & NODE_BIT(n->id)) != 0 && (r->possible & ~leaving) == 0) {
            (void)reject(
                a, RC_REFUSED,
                "'owners' rule %llu would leave its VM with no node to run on if node '%s' were removed",
                (unsigned long long)r->id, n->name);
            advise(a, "remove the rule first: clusterctl rule remove %llu", (unsigned long long)r->id);
            return RC_REFUSED;
        }
    }
    return 0;
}

void member_purge_node(struct apply *a, struct node *n)
{
    uint32_t id = n->id;

    certificate_revoke(a->s, n);
    schedule_cancel_for_node(a, id);
    rolling_abort_update(a->s, n, "was removed");
    a->s->rolling.hosts &= ~NODE_BIT(id);
    node_drop_jobs(a, id, false);
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        vm->unseen &= ~NODE_BIT(id);
        vm->cut_off_on &= ~NODE_BIT(id);
        vm->owner = vm->owner == id ? 0 : vm->owner;
        vm->home = vm->home == id ? 0 : vm->home;
        vm->lost_from = vm->lost_from == id ? 0 : vm->lost_from;
        /* A disk that only this node had is now on no node. */
        vm->disk_only_on = vm->disk_only_on == id ? 0 : vm->disk_only_on;
        vm_host_forget(vm, id);
        luns_forget_node(vm, id);
        copy_node_down(vm, id);
    }
    networks_remove_node(a->s, id);
    vlans_remove_node(a->s, id);
    node_forget_storage_clients(a->s, id);
    for (unsigned i = 0; i < a->s->rules; i++) {
        a->s->rule[i]->possible &= ~NODE_BIT(id);
        a->s->rule[i]->preferred &= ~NODE_BIT(id);
    }
    disk_fence_remove_node(a->s, id);
    for (unsigned i = a->s->fences; i > 0; i--) {
        struct fence_device *f = a->s->fence[i - 1];

        f->nodes &= ~NODE_BIT(id);
        fence_forget(f, n->name);
        if (f->nodes == 0) {
            state_remove_fence(a->s, f);
        }
    }
    memset(n, 0, sizeof *n);
}

const struct node *member_get_node_once_journal_updated(struct decide *d, const struct op *o,
                                                        bool being_added)
{
    const struct node *n = state_node(d->s, o->node);

    if (n == NULL || n->op != o->id) {
        decide_op_end(d, o, OPS_FAILED, "the node no longer exists in the cluster");
        return NULL;
    }
    return ((d->w->members & NODE_BIT(n->id)) != 0) == being_added ? n : NULL;
}
