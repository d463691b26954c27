#include "service/view_state.h"

#include <string.h>

#include "common/hash.h"
#include "core/state_edit.h"
#include "core/guest/boot.h"
#include "core/vm/condition.h"
#include "core/vm/template.h"
#include "service/view_impl.h"

static struct shown_state known(const char *key)
{
    return (struct shown_state){.key = key};
}

static struct shown_state unknown(const char *last_known, const char *reason)
{
    return (struct shown_state){STATE_UNKNOWN, last_known, reason};
}

/* ---- nodes ---- */

static node_set own_node(const struct view *v)
{
    return v->world.self != 0 ? NODE_BIT(v->world.self) : 0;
}

node_set view_unreachable_nodes(const struct view *v)
{
    return v->quorate ? 0 : ~(v->world.present | own_node(v));
}

node_set view_nodes_known_online(const struct view *v)
{
    return view_nodes_online(v->s) & ~view_unreachable_nodes(v);
}

struct shown_state view_node_state(const struct view *v, const struct node *n)
{
    const char *recorded = node_state_key(v->s, n);

    if ((view_unreachable_nodes(v) & NODE_BIT(n->id)) != 0) {
        return unknown(recorded, NULL);
    }
    /* It responds, but cannot record that without quorum. */
    return known(v->quorate || strcmp(recorded, "online") == 0 ? recorded : "joining");
}

/* ---- VMs ---- */

static bool was_last_reported_running(const struct claim *c)
{
    return c->obs == OBS_RUNNING || (c->obs == OBS_UNKNOWN && c->ran);
}

static const char *last_reported_state(const struct vm *vm)
{
    const char *state = NULL;

    for (const struct claim *c = vm->claim; c < vm->claim + vm->claims; c++) {
        if (was_last_reported_running(c)) {
            return "running";
        }
        state = c->obs == OBS_PAUSED ? "paused" : state;
    }
    return state;
}

static bool is_on_lost_node(const struct state *s, const struct vm *vm)
{
    for (const struct claim *c = vm->claim; c < vm->claim + vm->claims; c++) {
        if (s->node[c->node].state == NODE_UNCLEAN || node_is_isolated(&s->node[c->node])) {
            return true;
        }
    }
    return false;
}

static struct shown_state recorded_vm_state(const struct state *s, const struct vm *vm)
{
    const char *key = vm_state_key(s, vm);

    if (strcmp(key, STATE_UNKNOWN) == 0) {
        return unknown(last_reported_state(vm), is_on_lost_node(s, vm) ? "node-lost" : "not-reported");
    }
    if (strcmp(key, "running") == 0 && vm_hangs(s, vm)) {
        return unknown(key, vm_runs_without_storage(s, vm) ? "storage" : "frozen");
    }
    return known(key);
}

/* Without quorum: the nodes whose VMs have no reason to differ from the last report. */
static node_set nodes_with_valid_reports(const struct view *v)
{
    node_set nodes = ~view_unreachable_nodes(v);

    if (v->shell == NULL) {
        return nodes;
    }
    /* The others stop their VMs too, or they commit changes that this node cannot store. */
    if (shell_vms_end(v->shell) != NULL || (v->world.unstored & own_node(v)) != 0) {
        nodes = own_node(v);
    }
    return nodes & shell_nodes_present_since_quorum(v->shell);
}

static bool may_have_changed_elsewhere(const struct view *v, const struct vm *vm)
{
    if (vm->claims != 0) {
        return (vm_claim_set(vm) & ~nodes_with_valid_reports(v)) != 0;
    }
    if (vm->wanted == WANT_RUNNING) { /* any other node may have started it */
        return (v->world.members & view_unreachable_nodes(v)) != 0;
    }
    return !vm_is_template(vm) && vm->owner != 0 && (view_unreachable_nodes(v) & NODE_BIT(vm->owner)) != 0;
}

static enum obs_state own_observation(const struct view *v, const struct vm *vm)
{
    bool is_here = vm_claim(vm, v->world.self) != NULL;

    return v->shell != NULL && is_here ? shell_own_vm_state(v->shell, vm) : OBS_UNKNOWN;
}

struct shown_state view_vm_state(const struct view *v, const struct vm *vm)
{
    const struct shown_state recorded = recorded_vm_state(v->s, vm);
    enum obs_state own;

    if (v->quorate) {
        return recorded;
    }
    own = own_observation(v, vm);
    if (own == OBS_RUNNING && !vm_hangs(v->s, vm)) {
        return known("running");
    }
    if (own == OBS_PAUSED) {
        return known("paused");
    }
    if (own == OBS_ABSENT && vm->claims == 1) {
        return known(vm->saved.tag != 0 ? "saved" : "stopped");
    }
    if (may_have_changed_elsewhere(v, vm)) {
        return unknown(recorded.reason == NULL ? recorded.key : recorded.last_known, "no-quorum");
    }
    return recorded;
}

/* It may be up without its clusterd. */
static bool host_is_up(const struct state *s, const struct node *n)
{
    return n->state != NODE_OFFLINE && n->state != NODE_UNCLEAN &&
           strcmp(node_state_key(s, n), "awaited") != 0;
}

bool view_vm_is_up(const struct view *v, const struct vm *vm)
{
    for (const struct claim *c = vm->claim; c < vm->claim + vm->claims; c++) {
        if (was_last_reported_running(c) && host_is_up(v->s, &v->s->node[c->node])) {
            return !vm_hangs(v->s, vm);
        }
    }
    return false;
}

bool view_vm_is_ready(const struct view *v, const struct vm *vm, struct shown_state state)
{
    const char *key = state.key;

    return vm_is_ready(v->s, vm) &&
           (v->quorate ? strcmp(key, STATE_UNKNOWN) != 0 : strcmp(key, "running") == 0);
}

void view_put_state(struct json_object *o, struct shown_state state)
{
    view_put_text(o, "state", state.key);
    if (strcmp(state.key, STATE_UNKNOWN) == 0) {
        view_put_text(o, "last_known_state", state.last_known);
    }
    if (state.reason != NULL) {
        view_put_text(o, "unknown_reason", state.reason);
    }
}

static void add_to_stamp(struct hash *h, uint64_t number)
{
    *h = hash_bytes(*h, &number, sizeof number);
}

uint64_t view_vm_states_stamp(const struct view *v)
{
    struct hash h = {0, 0};

    for (unsigned i = 0; i < v->s->volumes; i++) {
        add_to_stamp(&h, v->s->volume[i]->lost);
    }
    if (v->quorate) {
        return h.lo;
    }
    add_to_stamp(&h, view_unreachable_nodes(v));
    add_to_stamp(&h, nodes_with_valid_reports(v));
    for (unsigned i = 0; i < v->s->vms; i++) {
        add_to_stamp(&h, own_observation(v, v->s->vm[i]));
    }
    return h.lo;
}
