#include "core/vm/power.h"

#include "core/fence/disk_fence.h"
#include "core/op/op.h"
#include "core/rolling/drill.h"
#include "core/site/site.h"

/* ---- is it off? ---- */

/* K4, A16: returns a node that was taken to be off, but is in doubt again. It may run any VM. */
static const struct node *find_node_wrongly_declared_off(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && n->state != NODE_OFFLINE && (n->declared_down || n->outcast)) {
            return n;
        }
    }
    return NULL;
}

static void describe_claim(const struct state *s, const struct claim *c, char why[TEXT_SIZE])
{
    const struct node *n = &s->node[c->node];

    if (c->obs == OBS_RUNNING || c->obs == OBS_PAUSED) {
        text_format(why, TEXT_SIZE, "the VM is %s on node '%s'", obs_key(c->obs), n->name);
    } else {
        text_format(why, TEXT_SIZE, "the VM may exist on node '%s', which is %s", n->name,
                    node_state_text(s, n));
    }
}

static bool may_exist_on_node(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    const struct node *doubtful = find_node_wrongly_declared_off(s);

    if (vm->claims != 0) {
        describe_claim(s, &vm->claim[0], why);
    } else if (vm->cut_off_on != 0) {
        text_format(why, TEXT_SIZE,
                    "node '%s' was fenced only from its disks, so the VM may still be running there (G4)",
                    s->node[node_set_first(vm->cut_off_on)].name);
    } else if (vm->unseen != 0 || doubtful != NULL) {
        text_format(why, TEXT_SIZE, "node '%s' has not yet reported whether it is running the VM (C1)",
                    vm->unseen != 0 ? s->node[node_set_first(vm->unseen)].name : doubtful->name);
    } else {
        return false;
    }
    return true;
}

static bool may_exist_outside_cluster(const struct vm *vm, char why[TEXT_SIZE])
{
    if (vm->abroad != ABROAD_NO) {
        text_format(why, TEXT_SIZE, "the VM may be running on external host '%s' (H1)", vm->abroad_uri);
        return true;
    }
    return vm_waits_for_site(vm, why);
}

static const char *why_it_may_come_back(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    if (vm->saved.tag != 0 || vm->open_save.job != 0) {
        return "the VM may have a saved state, from which its guest would continue";
    }
    if (vm->wanted != WANT_STOPPED) {
        return "the desired state of the VM is not 'stopped'";
    }
    /* Until then, a start that follows the answer would be refused. */
    return o != NULL && o->kind == OP_STOP ? "the VM is still being stopped" : NULL;
}

bool vm_is_off(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    const char *comes_back = why_it_may_come_back(s, vm);

    if (may_exist_on_node(s, vm, why) || may_exist_outside_cluster(vm, why)) {
        return false;
    }
    text_copy(why, TEXT_SIZE, comes_back);
    return comes_back == NULL;
}

/* ---- it stays off ---- */

bool power_off_is_unfinished(const struct vm *vm)
{
    return vm->stop.forced && (vm->claims != 0 || vm->saved.tag != 0);
}

int power_check_job(struct apply *a, const struct vm *vm, enum job_kind kind)
{
    bool is_stopped = a->s->level >= POWER_OFF_LEVEL && vm->wanted == WANT_STOPPED && vm->claims == 0 &&
                      vm != drill_canary(a->s);

    if ((vm->stop.forced || is_stopped) && (job_row(kind)->brings_up || kind == JOB_WAKE)) {
        return reject(a, RC_REFUSED, "VM '%s' stays off until an operator starts it (G4)", vm->name);
    }
    return 0;
}

bool power_decide_forced_stop(struct decide *d, const struct vm *vm, const struct op *o)
{
    /* H1: only the operations with the external host can find out whose VM it is. */
    if (!power_off_is_unfinished(vm) || vm->abroad != ABROAD_NO || (o != NULL && o->kind == OP_STOP)) {
        return false;
    }
    if (o != NULL) {
        decide_op_end(d, o, OPS_FAILED, "the VM is being powered off (G4)");
    } else if (vm->wait && vm->claims != 0) {
        decide_note(d, "the last attempt to power the VM off has failed; will retry automatically (G4)");
    } else {
        struct event *e = decide_emit_begin(d, vm, OP_STOP, 0, vm->claim[0].node, 0,
                                            "the requested power-off of the VM has not finished (G4)");

        if (e != NULL) {
            e->flags = EVF_FORCE;
        }
    }
    return true;
}

/* ---- VMs that may have survived a disk fence (D7) ---- */

void power_apply_inventory(struct apply *a, const struct node *n)
{
    /* A start that the node had not yet seen might follow an older inventory (C1). */
    if ((a->e->flags & EVF_COMPLETE) == 0 || a->e->index < n->failure.index ||
        !node_is_disk_fenced(a->s, n->id)) {
        return;
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct vm *vm = a->s->vm[i];

        if ((vm->cut_off_on & NODE_BIT(n->id)) != 0 &&
            (event_get(a->e, vm->uuid) == NULL || vm_claim(vm, n->id) != NULL)) {
            vm->cut_off_on &= ~NODE_BIT(n->id);
        }
    }
}

/* Earlier levels have not recorded which VMs such a node had. */
void power_handle_level_raise(struct state *s, unsigned old_level)
{
    for (uint32_t id = 1; id <= NODES_MAX && old_level < POWER_OFF_LEVEL && s->level >= POWER_OFF_LEVEL;
         id++) {
        bool has_reported = s->node[id].state == NODE_ONLINE;

        if (!node_is_disk_fenced(s, id) || s->node[id].state == NODE_OFFLINE || has_reported) {
            continue;
        }
        for (unsigned i = 0; i < s->vms; i++) {
            s->vm[i]->cut_off_on |= NODE_BIT(id);
        }
    }
}
