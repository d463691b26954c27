#include "core/network/vlan.h"

#include <stdlib.h>
#include <string.h>

#include "core/apply/apply.h"

struct vlan *state_vlan(const struct state *s, const char *name)
{
    bool found;
    unsigned at = list_position((void *const *)s->vlan, s->vlans, offsetof(struct vlan, name), name, &found);

    return found ? s->vlan[at] : NULL;
}

int state_add_vlan(struct state *s, struct vlan *v)
{
    if (list_insert((void ***)(void *)&s->vlan, s->vlans, offsetof(struct vlan, name), v) != 0) {
        return RC_NO_MEMORY;
    }
    s->vlans++;
    return 0;
}

/* ---- commands ---- */

static int check_interface_name(struct apply *a, const char *name)
{
    if (name_valid(name) && strlen(name) < VLAN_NAME_SIZE) {
        return 0;
    }
    (void)reject(a, RC_USAGE, "'%s' is not a valid name for a network interface", name);
    advise(a, "use up to %d letters, digits, '.', '_' and '-'", VLAN_NAME_SIZE - 1);
    return RC_USAGE;
}

static int check_new_vlan(struct apply *a, const struct vlan *v)
{
    if (check_interface_name(a, v->name) != 0 || check_interface_name(a, v->parent) != 0) {
        return a->out->rc;
    }
    if (v->id < 1 || v->id > VLAN_ID_MAX) {
        return reject(a, RC_USAGE, "the VLAN ID must be a number from 1 to %d", VLAN_ID_MAX);
    }
    for (unsigned i = 0; i < a->s->vlans; i++) {
        const struct vlan *other = a->s->vlan[i];

        if (other->id == v->id || strcmp(other->name, v->name) == 0) {
            (void)reject(a, RC_REFUSED, "VLAN '%s' already exists, with the ID %u", other->name, other->id);
            advise(a, "list the VLANs: clusterctl network vlan list");
            return RC_REFUSED;
        }
    }
    if (state_vlan(a->s, v->parent) != NULL || strcmp(v->parent, v->name) == 0) {
        return reject(a, RC_REFUSED, "the parent '%s' is itself a VLAN", v->parent);
    }
    return a->s->vlans < VLANS_MAX ? 0 : reject(a, RC_REFUSED, "the limit of %d VLANs is reached", VLANS_MAX);
}

int cmd_vlan_add(struct apply *a)
{
    struct vlan *v = calloc(1, sizeof *v);

    if (v == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    text_copy(v->name, sizeof v->name, a->e->subject);
    fields_set_from_event(&vlan_type, vlan_type.command, a->e, a->s->level, v);
    v->added = a->index;
    if (check_new_vlan(a, v) != 0) {
        free(v);
        return a->out->rc;
    }
    if (state_add_vlan(a->s, v) != 0) {
        free(v);
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    return 0;
}

static bool list_has_bridge(char (*network)[NAME_SIZE], unsigned networks, const char *bridge)
{
    static const char prefix[] = "bridge:";

    for (unsigned i = 0; i < networks; i++) {
        if (strncmp(network[i], prefix, strlen(prefix)) == 0 &&
            strcmp(network[i] + strlen(prefix), bridge) == 0) {
            return true;
        }
    }
    return false;
}

int cmd_vlan_remove(struct apply *a)
{
    struct vlan *v = state_vlan(a->s, a->e->subject);

    if (v == NULL) {
        (void)reject(a, RC_NOT_FOUND, "VLAN '%s' does not exist", a->e->subject);
        advise(a, "list the VLANs: clusterctl network vlan list");
        return RC_NOT_FOUND;
    }
    for (unsigned i = 0; i < a->s->vms; i++) {
        const struct vm *vm = a->s->vm[i];

        if (list_has_bridge(vm->network, vm->networks, v->name) ||
            (vm->next != NULL && list_has_bridge(vm->next->network, vm->next->networks, v->name))) {
            (void)reject(a, RC_REFUSED, "VM '%s' uses VLAN '%s'", vm->name, v->name);
            advise(a, "remove its interface first: clusterctl vm nic remove %s %s", vm->name, v->name);
            return RC_REFUSED;
        }
    }
    list_drop((void **)a->s->vlan, a->s->vlans--, v);
    free(v);
    return 0;
}

/* ---- the nodes' results ---- */

static void clear_result(struct vlan *v, uint32_t node)
{
    v->ready &= ~NODE_BIT(node);
    v->failed &= ~NODE_BIT(node);
    if (v->failed == 0) {
        memset(v->error, 0, sizeof v->error);
    }
}

int apply_node_vlans(struct apply *a)
{
    const struct event *e = a->e;

    if (e->node != e->origin || state_node(a->s, e->node) == NULL) {
        return reject(a, RC_REFUSED, "an invalid report about the VLANs of node %u is ignored", e->node);
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        struct vlan *v = state_vlan(a->s, e->kv[i].key);

        if (v == NULL || v->added > e->index) {
            continue;
        }
        clear_result(v, e->node);
        if (e->kv[i].value[0] == '\0') {
            v->ready |= NODE_BIT(e->node);
        } else {
            v->failed |= NODE_BIT(e->node);
            text_copy(v->error, sizeof v->error, e->kv[i].value);
        }
    }
    return 0;
}

void vlans_remove_node(struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->vlans; i++) {
        clear_result(s->vlan[i], node);
    }
}
