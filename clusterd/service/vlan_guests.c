#include "service/vlan_guests.h"

#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "core/network/vlan.h"
#include "core/state_edit.h"
#include "service/view_impl.h"

#define NAMES_SHOWN 8

/* ---- which bridge a network uses ---- */

/* Returns false if the network has no bridge. A libvirt network is resolved on this node. */
static bool find_bridge(const struct view *v, const char *network, char bridge[BRIDGE_NAME_SIZE])
{
    return sscanf(network, "bridge:%15s", bridge) == 1 ||
           (v->shell != NULL && shell_find_bridge(v->shell, network, bridge));
}

/* `known` remembers the answer for each network, because resolving one reads a file. */
static bool uses_bridge(const struct view *v, char (*network)[NAME_SIZE], unsigned networks,
                        const char *bridge, struct json_object *known)
{
    for (unsigned i = 0; i < networks; i++) {
        char own[BRIDGE_NAME_SIZE];

        if (get_json(known, network[i]) == NULL) {
            put_bool(known, network[i], find_bridge(v, network[i], own) && strcmp(own, bridge) == 0);
        }
        if (get_bool(known, network[i])) {
            return true;
        }
    }
    return false;
}

static const struct vlan *find_first_vlan_on(const struct state *s, const char *bridge)
{
    for (unsigned i = 0; i < s->vlans; i++) {
        if (strcmp(s->vlan[i]->parent, bridge) == 0) {
            return s->vlan[i];
        }
    }
    return NULL;
}

/* ---- existing guests ---- */

struct json_object *vlan_guests_list(const struct view *v, const char *bridge)
{
    AUTO_JSON struct json_object *known = json_object_new_object();
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (vm->set.template == 0 &&
            (uses_bridge(v, vm->network, vm->networks, bridge, known) ||
             (vm->next != NULL && uses_bridge(v, vm->next->network, vm->next->networks, bridge, known)))) {
            append_text(list, vm->name);
        }
    }
    return list;
}

static void format_names(struct json_object *names, char out[TEXT_SIZE])
{
    size_t shown = 0;

    out[0] = '\0';
    for (; shown < list_length(names) && shown < NAMES_SHOWN && strlen(out) < TEXT_SIZE / 2; shown++) {
        text_append(out, TEXT_SIZE, "%s%s", shown > 0 ? ", " : "", text_at(names, shown));
    }
    if (shown < list_length(names)) {
        text_append(out, TEXT_SIZE, " and %zu more", list_length(names) - shown);
    }
}

void vlan_guests_report_problems(const struct view *v, struct problems *problems)
{
    for (unsigned i = 0; i < v->s->vlans; i++) {
        const struct vlan *vlan = v->s->vlan[i];
        AUTO_JSON struct json_object *guests =
            find_first_vlan_on(v->s, vlan->parent) == vlan ? vlan_guests_list(v, vlan->parent) : NULL;
        char names[TEXT_SIZE];

        if (list_length(guests) == 0) {
            continue;
        }
        format_names(guests, names);
        view_put_problem(
            problems, PROBLEM_VLAN_EXPOSED, vlan->name,
            "move these VMs to VLAN bridges, or give the VLANs a parent that is not a bridge; see "
            "docs/networks.md",
            "guests on bridge '%s' can enter VLAN '%s' and any other on that bridge by tagging their "
            "frames: %s",
            vlan->parent, vlan->name, names);
    }
}

/* ---- requests ---- */

int vlan_guests_check_parent(struct call *c, const char *parent)
{
    AUTO_JSON struct json_object *guests = vlan_guests_list(&c->view, parent);
    char names[TEXT_SIZE];

    if (list_length(guests) == 0 || arg_flag(c, "force")) {
        return 0;
    }
    format_names(guests, names);
    (void)err_set(c->err, RC_REFUSED,
                  "the guests on bridge '%s' could enter the VLAN by tagging their frames: %s", parent,
                  names);
    err_hint(c->err, "use a parent that is not a bridge, or add --force if you trust these guests; see "
                     "docs/networks.md");
    return RC_REFUSED;
}

int vlan_guests_check_network(struct call *c, const char *network, struct err *err)
{
    char bridge[BRIDGE_NAME_SIZE];
    const struct vlan *vlan =
        find_bridge(&c->view, network, bridge) ? find_first_vlan_on(c->view.s, bridge) : NULL;

    if (vlan == NULL || arg_flag(c, "force")) {
        return 0;
    }
    (void)err_set(
        err, RC_REFUSED,
        "on bridge '%s', the guest could enter VLAN '%s' and any other on that bridge by tagging its "
        "frames",
        bridge, vlan->name);
    err_hint(err,
             "use one of the bridges of clusterctl network vlan list, or add --force if you trust the guest");
    return RC_REFUSED;
}
