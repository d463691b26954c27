#include "service/view_network.h"

#include <stdio.h>
#include <string.h>

#include "core/network/network.h"
#include "core/network/vlan.h"
#include "service/view_impl.h"
#include "service/view_state.h"
#include "service/vlan_guests.h"

/* Returns a node's state in the network: "up" or "down" for its link, "missing" if it has no address
 * there, or "unknown" until it has reported. */
static const char *node_network_state(const struct network *n, uint32_t id)
{
    return (n->told & NODE_BIT(id)) == 0 ? "unknown"
           : n->address[id][0] == '\0'   ? "missing"
           : (n->up & NODE_BIT(id)) != 0 ? "up"
                                         : "down";
}

static struct json_object *network_to_json(const struct view *v, const struct network *n)
{
    struct json_object *o = json_object_new_object(), *nodes = json_object_new_array();

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *node = state_node(v->s, id);
        struct json_object *place;

        if (node == NULL) {
            continue;
        }
        place = json_object_new_object();
        view_put_text(place, "name", node->name);
        view_put_text(place, "address", n->address[id]);
        view_put_text(place, "state",
                      (view_unreachable_nodes(v) & NODE_BIT(id)) != 0 ? STATE_UNKNOWN
                                                                      : node_network_state(n, id));
        append_json(nodes, place);
    }
    view_put_fields(v, o, &network_type, n);
    view_put(o, "nodes", nodes);
    return o;
}

struct json_object *view_networks(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->networks; i++) {
        append_json(list, network_to_json(v, v->s->network[i]));
    }
    return list;
}

struct json_object *view_vlans(const struct view *v)
{
    struct json_object *list = json_object_new_array();
    const node_set online = view_nodes_known_online(v);

    for (unsigned i = 0; i < v->s->vlans; i++) {
        const struct vlan *vlan = v->s->vlan[i];
        struct json_object *o = json_object_new_object();

        view_put_fields(v, o, &vlan_type, vlan);
        view_put(o, "nodes", view_node_names(v, online & vlan->ready));
        view_put(o, "missing_on", view_node_names(v, online & ~vlan->ready));
        view_put(o, "vms_on_parent", vlan_guests_list(v, vlan->parent));
        view_put_text(o, "error", (online & vlan->failed) != 0 ? vlan->error : NULL);
        append_json(list, o);
    }
    return list;
}

static void report_vlan_problems(const struct view *v, struct problems *problems)
{
    char names[512];

    for (unsigned i = 0; i < v->s->vlans; i++) {
        const struct vlan *vlan = v->s->vlan[i];
        const node_set failed = vlan->failed & view_nodes_online(v->s);

        if (failed != 0) {
            view_put_problem(
                problems, PROBLEM_VLAN_MISSING, vlan->name,
                "correct the interfaces on those nodes (ip -d link); clusterd retries every 10 s",
                "VLAN '%s' is not connected on %s: %s", vlan->name,
                view_names_text(v, failed, names, sizeof names), vlan->error);
        }
    }
}

/* Returns the online nodes that have the given state in the network. */
static node_set nodes_with_network_state(const struct view *v, const struct network *n, const char *state)
{
    node_set online = view_nodes_online(v->s), set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        set |=
            (online & NODE_BIT(id)) != 0 && strcmp(node_network_state(n, id), state) == 0 ? NODE_BIT(id) : 0;
    }
    return set;
}

/* Describes the consequences of losing a network with these roles (REQ-F8). */
static void describe_network_risks(uint32_t roles, char out[TEXT_SIZE])
{
    static const struct {
        enum network_role role;
        const char *risk;
    } risks[] = {
        {ROLE_STORAGE, "their VMs may lose access to their disks"},
        {ROLE_HEARTBEAT, "they are fenced if no other corosync link works"},
        {ROLE_CLIENTS, "clients may not reach their VMs"},
        {ROLE_MANAGEMENT, "they may be unreachable for operators, and unable to reach fence devices"},
        {ROLE_MIGRATION, "their live migrations use another network"},
    };

    out[0] = '\0';
    for (size_t i = 0; i < sizeof risks / sizeof *risks; i++) {
        size_t len = strlen(out);

        if ((roles & risks[i].role) != 0) {
            text_format(out + len, TEXT_SIZE - len, "%s%s", len > 0 ? "; " : "", risks[i].risk);
        }
    }
}

void view_report_network_problems(const struct view *v, struct problems *problems)
{
    char names[512], text[TEXT_SIZE], hint[SUBNET_SIZE + 120];

    report_vlan_problems(v, problems);
    vlan_guests_report_problems(v, problems);
    for (unsigned i = 0; i < v->s->networks; i++) {
        const struct network *n = v->s->network[i];
        node_set down = nodes_with_network_state(v, n, "down"),
                 missing = nodes_with_network_state(v, n, "missing");

        choices_format(NETWORK_ROLES, n->roles, text);
        if (down != 0) {
            char risks[TEXT_SIZE];

            describe_network_risks(n->roles, risks);
            view_put_problem(problems, PROBLEM_NETWORK_DOWN, n->name,
                             "check the cable, the switch port and the interface on those nodes: ip link",
                             "network '%s' (%s) is down on %s: %s", n->name, text,
                             view_names_text(v, down, names, sizeof names), risks);
        }
        if (missing != 0 && (n->roles & ROLE_MIGRATION) != 0) {
            (void)snprintf(
                hint, sizeof hint,
                "give each of those nodes an address in %s; until then, live migrations use another network",
                n->subnet);
            view_put_problem(problems, PROBLEM_NETWORK_MISSING, n->name, hint,
                             "network '%s' (%s) has no IP address on %s", n->name, text,
                             view_names_text(v, missing, names, sizeof names));
        }
    }
}
