/* fences.c - converts Pacemaker's fence devices, with their nodes, levels and per-node parameters. */
#include "import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/name.h"
#include "config/model.h"
#include "core/fence/fence.h"
#include "output/output.h"

#define SEPARATORS " \t\r\n,;" /* separators in Pacemaker's host lists */

/* ---- nodes ---- */

/* Adds the host `name` to `nodes`, the nodes that the device `device_id` can fence. Returns the name as
 * spelled in the CIB's node list (the case can differ), or NULL if the host is not a cluster node. */
static const char *add_fence_target_node(struct import *im, const char *device_id, struct json_object *nodes,
                                         const char *name, size_t len)
{
    const char *node = len > 0 ? import_find_node(im, name, len) : NULL;

    if (node == NULL && len > 0) {
        import_add_remark(im, REMARK_DIFFERS, device_id, NULL,
                          "the device's target '%.*s' is ignored, because it is not a cluster node", (int)len,
                          name);
    } else if (node != NULL && !list_has(nodes, node)) {
        append_text(nodes, node);
    }
    return node;
}

/* Parses pcmk_host_map, such as "node1:3;node2:4,5", which gives each node's port on the device. */
static void parse_pcmk_host_map(struct import *im, const char *device_id, const char *map,
                                const char *port_parameter_name, struct json_object *nodes_out,
                                struct json_object *parameters_out)
{
    while (*(map += strspn(map, " \t\r\n;")) != '\0') {
        size_t len = strcspn(map, ":= \t\r\n;"), value;
        const char *node = add_fence_target_node(im, device_id, nodes_out, map, len);
        char own[160], port[256];

        map += len;
        if (*map == ':' || *map == '=') {
            map++;
            value = strcspn(map, " \t\r\n;");
            (void)snprintf(port, sizeof port, "%.*s", (int)value, map);
            (void)snprintf(own, sizeof own, "%s.%s", port_parameter_name, node != NULL ? node : "");
            if (node != NULL) {
                put_text(parameters_out, own, port);
            }
            map += value;
        }
    }
}

static void parse_fence_host_list(struct import *im, const char *device_id, const char *list,
                                  struct json_object *nodes_out)
{
    while (list != NULL && *(list += strspn(list, SEPARATORS)) != '\0') {
        (void)add_fence_target_node(im, device_id, nodes_out, list, strcspn(list, SEPARATORS));
        list += strcspn(list, SEPARATORS);
    }
}

/* Adds the nodes whose fencing levels name this device. */
static void add_nodes_from_fencing_levels(struct import *im, const char *device_id, struct json_object *nodes)
{
    struct json_object *levels = out_get(im->facts, "levels");

    for (size_t i = 0; i < out_length(levels); i++) {
        struct json_object *l = json_object_array_get_idx(levels, i);

        if (list_has(out_get(l, "devices"), device_id)) {
            (void)add_fence_target_node(im, device_id, nodes, out_text(l, "node"),
                                        strlen(out_text(l, "node")));
        }
    }
}

/* Returns the device's fencing level for a node: 1 if the node has no levels, 0 if none of its levels has
 * the device. */
static int device_fencing_level_for_node(struct import *im, const char *device_id, const char *node)
{
    struct json_object *levels = out_get(im->facts, "levels");
    int level = 1;

    for (size_t i = 0; i < out_length(levels); i++) {
        struct json_object *l = json_object_array_get_idx(levels, i);

        if (strcasecmp(out_text(l, "node"), node) == 0) {
            if (list_has(out_get(l, "devices"), device_id)) {
                return (int)out_int(l, "level");
            }
            level = 0;
        }
    }
    return level;
}

/* ---- parameters ---- */

/* Whether a parameter is for Pacemaker itself, rather than for the fence agent. */
static bool is_pacemaker_parameter(const char *key)
{
    static const char *const own[] = {"action",   "hostlist",        "hostname",
                                      "provides", "stonith-timeout", "priority"};

    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        if (strcmp(key, own[i]) == 0) {
            return true;
        }
    }
    return strncmp(key, "pcmk_", 5) == 0 || strncmp(key, "crm_", 4) == 0 || strncmp(key, "CRM_", 4) == 0;
}

/* Returns the name of the fence agent's parameter that selects the outlet or machine to power off, such as
 * "plug", or NULL if there is none. */
static const char *plug_parameter_name(const char *agent, struct json_object *parameters)
{
    const char *key = get_text(parameters, "pcmk_host_argument");

    if (key != NULL) {
        return strcmp(key, "none") == 0 ? NULL : key;
    }
    return strcmp(agent, "fence_virt") == 0 || strcmp(agent, "fence_xvm") == 0 ? "port" : "plug";
}

/* Whether the agent controls a BMC, which is built into one host and can power off only that host. */
static bool is_bmc_agent(const char *agent)
{
    static const char *const one[] = {"fence_ipmilan", "fence_idrac",   "fence_ilo",
                                      "fence_imm",     "fence_redfish", "fence_drac",
                                      "fence_rsa",     "fence_rsb",     "fence_amt"};

    for (size_t i = 0; i < sizeof one / sizeof *one; i++) {
        if (strncmp(agent, one[i], strlen(one[i])) == 0) {
            return true;
        }
    }
    return false;
}

static void copy_non_pacemaker_parameters(struct json_object *from, struct json_object *to)
{
    JSON_EACH(from, it)
    {
        const char *key = json_object_iter_peek_name(&it),
                   *value = json_object_get_string(json_object_iter_peek_value(&it));

        if (!is_pacemaker_parameter(key) && value != NULL) {
            put_text(to, key, value);
        }
    }
}

/* For each node without an entry in pcmk_host_map, sets the parameter `plug_parameter` (such as "plug") to
 * the node's name, as Pacemaker does. */
static void use_node_names_as_default_plugs(const char *agent, const char *plug_parameter,
                                            struct json_object *nodes, struct json_object *parameters)
{
    char own[160];

    if (plug_parameter == NULL || (out_length(nodes) < 2 && is_bmc_agent(agent)) ||
        (out_length(nodes) < 2 &&
         (out_get(parameters, plug_parameter) != NULL || out_get(parameters, "port") != NULL))) {
        return;
    }
    for (size_t i = 0; i < out_length(nodes); i++) {
        const char *node = text_at(nodes, i);

        (void)snprintf(own, sizeof own, "%s.%s", plug_parameter, node);
        if (out_get(parameters, own) == NULL) {
            put_text(parameters, own, node);
        }
    }
}

/* ---- adding devices to the configuration ---- */

/* Returns a copy of the device's parameters without the per-node ones (KEY.NODE) of nodes that are not in
 * `nodes`, because the cluster would refuse those. */
static struct json_object *copy_parameters_limited_to_nodes(struct json_object *parameters,
                                                            struct json_object *nodes)
{
    struct json_object *own = json_object_new_object();

    JSON_EACH(parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it), *dot = strchr(key, '.');

        if (dot == NULL || list_has(nodes, dot + 1)) {
            put_json(own, key, json_object_get(json_object_iter_peek_value(&it)));
        }
    }
    return own;
}

/* Whether the agent name and the parameters are valid in a configuration file. */
static bool is_device_valid_in_config_file(const char *agent, struct json_object *parameters, struct err *err)
{
    if (!name_valid(agent) || strlen(agent) < 7) {
        (void)err_set(err, RC_BAD_INPUT, "'%s' is not a valid fence agent name", agent);
    }
    JSON_EACH(parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (!name_valid(key) ||
            !import_text_is_valid(json_object_get_string(json_object_iter_peek_value(&it)))) {
            (void)err_set(err, RC_BAD_INPUT, "parameter '%s' is too long or contains invalid characters",
                          key);
        }
    }
    return err->rc == 0;
}

static void add_fence_device_to_model(struct import *im, const char *device_id, const char *agent, int level,
                                      struct json_object *nodes, struct json_object *parameters)
{
    struct json_object *fences = out_get(im->model, "fences"), *o = json_object_new_object(),
                       *own = copy_parameters_limited_to_nodes(parameters, nodes);
    struct err err = ERR_INIT;
    char name[64], text[16];

    if (!is_device_valid_in_config_file(agent, own, &err) ||
        config_check_fence(agent, nodes, own, &err) != 0) {
        import_add_remark(im, REMARK_LEFT_OUT, device_id, err.hint[0] != '\0' ? err.hint : NULL, "%s",
                          err.msg);
        json_object_put(own);
        json_object_put(o);
        return;
    }
    import_make_unique_name(device_id, fences, name);
    (void)snprintf(text, sizeof text, "%d", level < 9 ? level : 9);
    put_text(o, "agent", agent);
    put_text(o, "level", text);
    put_json(o, "nodes", json_object_get(nodes));
    put_json(o, "parameters", own);
    put_json(fences, name, o);
}

/* Adds a Pacemaker fence device as one clusterd device per fencing level. In Pacemaker a device can have a
 * different level for each node, but a clusterd device has only one. */
static void add_fence_device_per_level(struct import *im, const char *device_id, const char *agent,
                                       struct json_object *nodes, struct json_object *parameters)
{
    for (int level = 0; level <= 9; level++) {
        AUTO_JSON struct json_object *own = json_object_new_array();

        for (size_t i = 0; i < out_length(nodes); i++) {
            const char *node = text_at(nodes, i);

            if (device_fencing_level_for_node(im, device_id, node) == level) {
                append_text(own, node);
            }
        }
        if (out_length(own) > 0 && level == 0) {
            import_add_remark(
                im, REMARK_DIFFERS, device_id, NULL,
                "the fence device will not be used for %s, because Pacemaker's fencing topology does "
                "not assign it to those nodes",
                out_join(own));
        } else if (out_length(own) > 0) {
            add_fence_device_to_model(im, device_id, agent, level, own, parameters);
        }
    }
}

/* Returns why the agent cannot be imported, or NULL. An agent that does not power the host off would leave
 * its VMs running. */
static const char *why_agent_unsupported(const char *agent)
{
    if (strstr(agent, "sbd") != NULL) {
        return "clusterd does not support SBD fencing";
    }
    if (strcmp(agent, "fence_watchdog") == 0 || strcmp(agent, "fence_kdump") == 0 ||
        strcmp(agent, "fence_heuristics_ping") == 0 || strcmp(agent, "meatware") == 0) {
        return "the fence agent does not power a host off, so a lost host's VMs could keep running";
    }
    return strncmp(agent, "fence_", 6) != 0 ? "clusterd supports only fence agents named fence_…" : NULL;
}

/* Converts cluster-glue's external/ipmi, which SUSE's documentation uses, to the equivalent fence_ipmilan.
 * Returns the agent's name. */
static const char *translate_external_ipmi(const char *pacemaker_agent,
                                           struct json_object *pacemaker_parameters,
                                           struct json_object *parameters_out)
{
    static const char *const words[][2] = {{"ipaddr", "ip"}, {"userid", "username"}, {"passwd", "password"}};

    if (strcmp(pacemaker_agent, "external/ipmi") != 0) {
        return pacemaker_agent;
    }
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        (void)json_object_object_del(parameters_out, words[i][0]);
        if (get_text(pacemaker_parameters, words[i][0]) != NULL) {
            put_text(parameters_out, words[i][1], get_text(pacemaker_parameters, words[i][0]));
        }
    }
    (void)json_object_object_del(parameters_out, "interface");
    if (import_json_member_equals(pacemaker_parameters, "interface", "lanplus")) {
        put_text(parameters_out, "lanplus", "1");
    }
    return "fence_ipmilan";
}

/* Adds a remark that a device that fences by SCSI reservation is not imported. Pacemaker's reservation
 * keys stay on the disks, and a host that still has such a key could write after clusterd has fenced it. */
static void warn_about_scsi_reservations(struct import *im, const char *device_id, bool is_fence_scsi)
{
    char remedy[400];

    (void)snprintf(remedy, sizeof remedy,
                   "shut down the VMs on these disks and clear Pacemaker's keys with sg_persist; then run: "
                   "clusterctl fence add NAME --agent %s --nodes NODE,… devices=/dev/disk/by-id/wwn-0x…%s",
                   is_fence_scsi ? "fence_scsi" : "fence_mpath", is_fence_scsi ? "" : " plug.NODE=KEY…");
    import_add_remark(
        im, REMARK_LEFT_OUT, device_id, remedy,
        "clusterd supports fencing by SCSI reservation, but must register its own keys before VMs use "
        "the disks; see docs/fencing.md");
}

static void import_fence_device(struct import *im, struct json_object *resource)
{
    const char *id = get_text(resource, "id"), *agent = get_text(resource, "type");
    struct json_object *from = out_get(resource, "parameters");
    AUTO_JSON struct json_object *nodes = json_object_new_array(), *pairs = json_object_new_object();
    const char *map = get_text(from, "pcmk_host_map"), *list = get_text(from, "pcmk_host_list"),
               *key = plug_parameter_name(agent, from), *why;

    copy_non_pacemaker_parameters(from, pairs);
    agent = translate_external_ipmi(agent, from, pairs);
    why = why_agent_unsupported(agent);
    if (map != NULL) {
        parse_pcmk_host_map(im, id, map, key != NULL ? key : "plug", nodes, pairs);
    }
    parse_fence_host_list(im, id, list != NULL ? list : get_text(from, "hostlist"), nodes);
    if (out_length(nodes) == 0) { /* external/ipmi names its node in "hostname" */
        parse_fence_host_list(im, id, get_text(from, "hostname"), nodes);
    }
    if (out_length(nodes) == 0) {
        add_nodes_from_fencing_levels(im, id, nodes);
    }
    if (import_json_member_equals(out_get(resource, "meta"), "target-role", "Stopped")) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "if the device works, add it manually: clusterctl fence add NAME --agent AGENT --nodes "
            "NODE KEY=VALUE…",
            "the device is disabled in Pacemaker (target-role is Stopped)");
    } else if (strstr(agent, "fence_scsi") != NULL || strstr(agent, "fence_mpath") != NULL) {
        warn_about_scsi_reservations(im, id, strstr(agent, "fence_scsi") != NULL);
    } else if (why != NULL) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "add a power fence device: clusterctl fence add NAME --agent AGENT --nodes NODE KEY=VALUE…", "%s",
            why);
    } else if (out_length(nodes) == 0) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "add the device manually: clusterctl fence add NAME --agent AGENT --nodes NODE KEY=VALUE…",
            "the device's configuration has no pcmk_host_list; Pacemaker then asks the device which "
            "nodes it can fence, but clusterd needs the list");
    } else if (is_bmc_agent(agent) && out_length(nodes) > 1 && map == NULL &&
               !import_parse_boolean_member(from, "port_as_ip", false)) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "add one fence device per host, each with the address of that host's BMC",
            "the device is configured for several nodes (%s), but a BMC can power off only its own host (S1)",
            out_join(nodes));
    } else {
        use_node_names_as_default_plugs(agent, key, nodes, pairs);
        add_fence_device_per_level(im, id, agent, nodes, pairs);
    }
}

void import_fences(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources");

    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i);

        if (import_json_member_equals(r, "class", "stonith")) {
            import_fence_device(im, r);
        }
    }
}
