/*
 * uplink.c - keeps VMs off a node whose bridge has lost its physical link (uplink). A VM is also
 * migrated away from such a node, unless it has network_loss=wait.
 */
#include "core/guest/guest.h"
#include "core/load/optimize.h"
#include "core/op/op.h"
#include "core/volume/lost_path.h"

#include <string.h>

#define RETRY_MS 60000 /* minimum time between two migrations of a VM, because a link may flap */

void uplinks_format_list(const char *list, char out[TEXT_SIZE])
{
    out[0] = '\0';
    for (size_t n; *list != '\0'; list += n + (list[n] == '\n')) {
        size_t kind = strcspn(list, ":\n"), name = kind + (list[kind] == ':'), len = strlen(out);

        n = strcspn(list, "\n");
        text_format(out + len, TEXT_SIZE - len, "%s%.*s '%.*s'", len > 0 ? ", " : "", (int)kind, list,
                    (int)(n - name), list + name);
    }
}

bool uplink_is_lost(const struct node *n, const char *network)
{
    return list_contains_item(n->uplinks.lost, '\n', network);
}

int apply_node_uplinks(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    const char *lost = e->text != NULL ? e->text : "";

    if (n == NULL || e->node != e->origin || strlen(lost) >= sizeof n->uplinks.lost) {
        return reject(a, RC_BAD_INPUT, "an invalid report about the uplinks of node %u is ignored", e->node);
    }
    n->uplinks.since_ms = strcmp(n->uplinks.lost, lost) != 0 ? e->time_ms : n->uplinks.since_ms;
    memset(n->uplinks.lost, 0, sizeof n->uplinks.lost);
    memcpy(n->uplinks.lost, lost, strlen(lost));
    return 0;
}

int apply_node_stp(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    const char *delayed = e->text != NULL ? e->text : "";

    if (n == NULL || e->node != e->origin || strlen(delayed) >= sizeof n->uplinks.delayed ||
        e->num > UINT32_MAX) {
        return reject(a, RC_BAD_INPUT, "an invalid report about the bridges of node %u is ignored", e->node);
    }
    text_copy(n->uplinks.delayed, sizeof n->uplinks.delayed, delayed);
    n->uplinks.delay_ms = (uint32_t)e->num;
    return 0;
}

const char *vm_find_network_with_stp_delay(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->networks; i++) {
        if (list_contains_item(s->node[node].uplinks.delayed, '\n', vm->network[i])) {
            return vm->network[i];
        }
    }
    return NULL;
}

const char *vm_find_network_without_uplink(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->networks && s->node[node].uplinks.lost[0] != '\0'; i++) {
        if (uplink_is_lost(&s->node[node], vm->network[i])) {
            return vm->network[i];
        }
    }
    return NULL;
}

node_set vm_nodes_without_uplink(const struct decide *d, const struct vm *vm)
{
    node_set set = 0;

    for (node_set left = d->no_uplink; left != 0; left &= left - 1) {
        set |= vm_find_network_without_uplink(d->s, vm, node_set_first(left)) != NULL ? left & -left : 0;
    }
    return set;
}

static bool op_may_take_vm_off_network(const struct op *o)
{
    return o != NULL && ((o->flags & (EVF_IGNORE_UPLINK | EVF_LOSS)) != 0 ||
                         (o->kind == OP_DRAIN && o->phase != DRAIN_HOST_STAYS));
}

static bool op_or_parent_may_take_vm_off_network(const struct state *s, const struct op *o)
{
    return op_may_take_vm_off_network(o) || (o != NULL && op_may_take_vm_off_network(state_op(s, o->parent)));
}

bool vm_move_is_last_resort(const struct decide *d, const struct vm *vm)
{
    const struct op *o = state_op(d->s, vm->op);
    uint32_t node = vm->claim[0].node;

    if (d->forecasts_loss || vm_find_volume_lost_on_node(d->s, vm, node) != NULL) {
        return true;
    }
    if (o != NULL) {
        return op_or_parent_may_take_vm_off_network(d->s, o);
    }
    return op_may_take_vm_off_network(decide_node_op(d, node, OP_DRAIN)) ||
           op_may_take_vm_off_network(failback_of_vm(d, vm));
}

static const char *find_network_working_only_on_source(const struct state *s, const struct vm *vm,
                                                       uint32_t from, uint32_t to)
{
    if (s->node[to].uplinks.lost[0] == '\0') {
        return NULL;
    }
    for (unsigned i = 0; i < vm->networks; i++) {
        if (uplink_is_lost(&s->node[to], vm->network[i]) && !uplink_is_lost(&s->node[from], vm->network[i])) {
            return vm->network[i];
        }
    }
    return NULL;
}

const char *vm_find_network_lost_by_move(const struct decide *d, const struct vm *vm, uint32_t to)
{
    const char *lost =
        vm->claims != 0 ? find_network_working_only_on_source(d->s, vm, vm->claim[0].node, to) : NULL;

    return lost != NULL && !vm_move_is_last_resort(d, vm) ? lost : NULL;
}

bool migration_job_takes_vm_off_network(const struct state *s, const struct vm *vm, const struct job *j)
{
    return j->kind == JOB_MIGRATE && (j->flags & EVF_LOSS) == 0 &&
           find_network_working_only_on_source(s, vm, j->node, j->to) != NULL &&
           !op_or_parent_may_take_vm_off_network(s, state_op(s, j->op));
}

void uplink_warn_if_lost(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    const char *lost = vm_find_network_without_uplink(s, vm, node);
    size_t len = strlen(why);
    char name[TEXT_SIZE];

    if (lost != NULL) {
        uplinks_format_list(lost, name);
        text_format(why + len, TEXT_SIZE - len,
                    "; warning: %s has no uplink there, so the VM is off that network", name);
    }
}

bool vm_moves_on_network_loss(const struct state *s, const struct vm *vm)
{
    return vm->set.network_loss == VM_LOSS_DEFAULT ? s->opt.network_loss == LOSS_MOVE
                                                   : vm->set.network_loss == VM_LOSS_MOVE;
}

/* Returns the nodes whose uplinks changed within network_loss_ms. Decisions wait that long, because the
 * nodes report the failure or recovery of a switch at different times. */
static node_set nodes_with_recent_uplink_change(const struct decide *d)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (optimize_time_is_recent(d, d->s->node[id].uplinks.since_ms, d->s->opt.network_loss_ms)) {
            set |= NODE_BIT(id);
        }
    }
    return set;
}

static void migrate_to_working_uplink(struct decide *d, const struct vm *vm, const struct node *n)
{
    const struct place p = {.avoid = vm_nodes_without_uplink(d, vm) | nodes_with_recent_uplink_change(d),
                            .need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE], name[TEXT_SIZE];
    bool soon = false;
    uint32_t to = (d->open & ~p.avoid) != 0 ? place_choose(d, vm, &p, &soon, why) : 0;

    if (to != 0) {
        uplinks_format_list(vm_find_network_without_uplink(d->s, vm, n->id), name);
        text_format(text, sizeof text, "%.80s has no uplink on node '%s' (network_loss=move); %.200s", name,
                    n->name, why);
        place_take(d, vm, to);
        (void)decide_emit_begin(d, vm, OP_LIVE, 0, n->id, to, text);
    }
}

void uplinks_decide_migrations(struct decide *d)
{
    for (node_set left = d->s->disarm.index == 0 ? d->no_uplink : 0; left != 0; left &= left - 1) {
        const struct node *n = &d->s->node[node_set_first(left)];
        unsigned count;
        struct vm *const *on = state_on(d->s, n->id, &count);

        if (!decide_ready(d, n->id) || (nodes_with_recent_uplink_change(d) & NODE_BIT(n->id)) != 0) {
            continue;
        }
        for (unsigned i = 0; i < count; i++) {
            const struct vm *vm = on[i];

            if (vm_moves_on_network_loss(d->s, vm) && optimize_vm_can_live_migrate(d, vm) &&
                vm->claim[0].node == n->id && vm_find_network_without_uplink(d->s, vm, n->id) != NULL &&
                !optimize_time_is_recent(d, vm->moved_ms, RETRY_MS)) {
                migrate_to_working_uplink(d, vm, n);
            }
        }
    }
}
