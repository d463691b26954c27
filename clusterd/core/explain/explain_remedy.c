/* explain_remedy.c - suggests the cheapest remedy for a VM that has no node, or cannot be restored. */
#include "core/explain/explain.h"

#include "core/op/op.h"
#include "core/placement/impl.h"

#include <string.h>

/* An update, a drill, a reboot or power saving resumes its node automatically, or reports why it cannot. */
static bool node_waits_for_resume(const struct decide *d, const struct node *n)
{
    return n->mode == MODE_DRAINED && n->op == 0 && !n->update.held && !n->until_boot &&
           n->sleep.state == SLEEP_AWAKE && decide_ready(d, n->id) && core_ailment(d->w, n->id) == NULL;
}

node_set explain_resumable_nodes(const struct decide *d)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (node_waits_for_resume(d, &d->s->node[id])) {
            nodes |= NODE_BIT(id);
        }
    }
    return nodes;
}

/* Makes *out a copy of the round in which only the resumable nodes accept VMs. It borrows from d. */
static void assume_resumed(const struct decide *d, struct decide *out)
{
    *out = *d;
    out->by_memory = true;
    out->open = explain_resumable_nodes(d);
    for (node_set left = out->open; left != 0; left &= left - 1) {
        const struct node *n = &d->s->node[node_set_first(left)];

        out->total.mib[n->id] = node_memory_mib(d->s, n);
        out->total.cpus[n->id] = node_vcpus(d->s, n);
    }
}

static uint32_t choose_other_node(const struct decide *d, const struct vm *vm, bool alone)
{
    const struct place p = {.avoid = vm_claim_set(vm), .need_room = true, .alone = alone};
    char why[TEXT_SIZE];
    bool soon = false;

    return d->open != 0 ? place_choose(d, vm, &p, &soon, why) : 0;
}

uint32_t explain_drained_node_for_failover(const struct decide *d, const struct vm *vm)
{
    struct decide resumed;

    assume_resumed(d, &resumed);
    resumed.forecasts_loss = true;
    resumed.open = place_restart_nodes(&resumed, vm);
    return choose_other_node(&resumed, vm, true);
}

void explain_suggest_resume(const struct node *drained, char hint[TEXT_SIZE])
{
    text_format(hint, TEXT_SIZE, "drained node '%s' could take the VM: clusterctl node resume %s",
                drained->name, drained->name);
}

static bool vm_needs_node(const struct state *s, const struct vm *vm)
{
    if (vm->op != 0 || vm->plan != 0) {
        return false;
    }
    return vm->claims == 0 ? vm_comes_back(vm) : s->node[vm->claim[0].node].mode == MODE_DRAINING;
}

bool explain_suggest_drained_node(const struct decide *d, const struct vm *vm, char hint[TEXT_SIZE])
{
    struct decide resumed;
    uint32_t node;

    if (d == NULL || !vm_needs_node(d->s, vm)) {
        return false;
    }
    assume_resumed(d, &resumed);
    node = choose_other_node(&resumed, vm, false);
    if (node == 0 || choose_other_node(d, vm, false) != 0) {
        return false;
    }
    explain_suggest_resume(&d->s->node[node], hint);
    return true;
}

void explain_suggest_remedy(const struct decide *d, const struct vm *vm, char hint[TEXT_SIZE])
{
    char others[TEXT_SIZE];

    if (vm_saved_state_is_refused(vm)) {
        explain_suggest_cold_boot(vm, hint);
        return;
    }
    drain_suggest_remedy(d, vm, others);
    if (!explain_suggest_drained_node(d, vm, hint)) {
        text_copy(hint, TEXT_SIZE, others);
    } else if (others[0] != '\0') {
        text_format(hint + strlen(hint), TEXT_SIZE - strlen(hint), "; or %s", others);
    }
}

void explain_suggest_cold_boot(const struct vm *vm, char hint[TEXT_SIZE])
{
    text_format(hint, TEXT_SIZE,
                "to discard the saved memory and boot from the disks: clusterctl vm stop --force %s; then: "
                "clusterctl vm start %s",
                vm->name, vm->name);
}
