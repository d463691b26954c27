/* volume.c - a volume belongs on every node (REQ-C1). */
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"
#include "core/shutdown/shutdown.h"

/* L1: a node that cannot write its journal neither announces nor confirms a nonce. Others must not wait for
 * it. */
static void decide_unverified(struct decide *d, const struct volume *v)
{
    node_set silent = v->id.has_nonce ? v->online & d->w->unstored & ~v->id.different : 0;

    for (silent &= ~(v->id.unverified & v->id.unknown); silent != 0; silent &= silent - 1) {
        struct event *e = decide_emit(d, EV_VOLUME_UNVERIFIED, "the node cannot write its journal (D9)");

        if (e != NULL) {
            e->node = (uint32_t)__builtin_ctzll(silent) + 1;
            text_copy(e->subject, sizeof e->subject, v->name);
        }
    }
}

/* D5, D13: the exclusive volume is not where it should stay, or one of its VMs may take it elsewhere. */
static bool depends_on_vms(const struct state *s, const struct volume *v)
{
    if (v->online == 0 || v->held != v->online || v->removing || shutdown_is_active(s) ||
        s->node[node_set_first(v->online)].mode != MODE_ACTIVE) {
        return true;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if ((vm->claims > 1 || vm_is_on_placeholders(vm) || vm_current_migration_op(s, vm) != NULL) &&
            vm_uses_volume(vm, v)) {
            return true;
        }
    }
    return false;
}

/*
 * Only a volume's very first start may take an empty folder for it: what a host shows later where its storage
 * is not mounted has not what the first one has put there (the agent's `known`). So the others follow the
 * first.
 */
void decide_volume(struct decide *d, const struct volume *v)
{
    bool first = !v->removing && v->online == 0 && volume_is_new(d->s, v);
    bool under_way = v->busy != 0;

    decide_unverified(d, v);
    if (volume_is_exclusive(v)) {
        decide_exclusive_volume_jobs(d, v);
        d->nodes_wait = d->nodes_wait || depends_on_vms(d->s, v);
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        node_set bit = NODE_BIT(id);
        bool online = (v->online & bit) != 0;
        struct event *e;

        if (!decide_ready(d, id) || ((v->busy | v->wait) & bit) != 0 || online != v->removing ||
            (first && under_way) || (!v->removing && node_awaits_key_registration(d->s, id))) {
            continue;
        }
        if (!v->removing && volume_find_vm_opening_files(d->s, v, id) != NULL) {
            d->nodes_wait = true;
            continue; /* D9: that job would open files on a mount that is not verified */
        }
        under_way = true;
        e = decide_emit(d, EV_JOB,
                        v->removing ? "volume '%s' is being removed"
                                    : "volume '%s' should be online on every node",
                        v->name);
        if (e != NULL) {
            e->num = v->removing ? JOB_VOLUME_STOP : JOB_VOLUME_START;
            e->node = id;
            text_copy(e->subject, sizeof e->subject, v->name);
        }
    }
}
