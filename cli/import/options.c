/*
 * options.c - converts Pacemaker's cluster properties, and adds remarks about nodes and unsupported
 * resources.
 */
#include "import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model.h"
#include "core/options.h"
#include "output/output.h"

/* ---- nodes ---- */

static void add_node_import_remarks(struct import *im)
{
    struct json_object *nodes = out_get(im->facts, "nodes"), *members = json_object_new_array();
    char hosts[1024];

    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *n = json_object_array_get_idx(nodes, i);
        const char *name = out_text(n, "name");

        if (get_text(n, "guest") != NULL) {
            import_add_remark(
                im, REMARK_LEFT_OUT, name, "start those resources as systemd services inside the guest",
                "Pacemaker runs resources inside this guest (remote-node), which clusterd does not support");
            continue;
        }
        if (out_bool(n, "remote")) {
            import_add_remark(im, REMARK_DIFFERS, name,
                              "to run VMs on this host, make it a full node: clusterctl cluster join HOST",
                              "this is a Pacemaker remote node, and clusterd has no remote nodes");
            continue;
        }
        if (out_bool(n, "standby")) {
            import_add_remark(im, REMARK_DIFFERS, name,
                              "to keep VMs off the node: clusterctl node drain NODE",
                              "the node is in standby in Pacemaker, but will accept VMs in clusterd");
        }
        append_text(members, name);
    }
    (void)snprintf(hosts, sizeof hosts, "%s", out_join(members));
    import_add_remark(im, REMARK_TO_DO, "nodes", "follow the steps in docs/from-pacemaker.md",
                      "the new cluster must have nodes with exactly these names: %s", hosts);
    if (out_length(members) == 2) {
        import_add_remark(
            im, REMARK_TO_DO, "nodes",
            "after the volumes are added, add a witness (see docs/quorum.md): clusterctl quorum "
            "witness add VOLUME",
            "ONLY TWO NODES: if one node crashes, the other loses quorum and stops its VMs");
    }
    json_object_put(members);
}

/* ---- properties ---- */

static void raise_option_to_at_least(struct import *im, const char *key, int64_t value)
{
    unsigned n;
    const struct option_row *row = option_rows(&n);
    struct json_object *options = out_get(im->model, "options");
    char text[24];

    for (unsigned i = 0; i < n; i++) {
        int64_t now = out_get(options, key) != NULL ? strtoll(out_text(options, key), NULL, 10) : row[i].dflt;

        if (strcmp(row[i].key, key) == 0 && value > now) {
            (void)snprintf(text, sizeof text, "%lld", (long long)(value < row[i].max ? value : row[i].max));
            put_text(options, key, text);
        }
    }
}

/* Returns `key` if that property is set, else `old_key`. Pacemaker 3.0.2 renamed the properties
 * stonith-NAME to fencing-NAME, and still reads the old name if the new one is unset. */
static const char *choose_fencing_property_name(struct json_object *properties, const char *key,
                                                const char *old_key)
{
    return get_text(properties, key) != NULL ? key : old_key;
}

/* Raises the option fence_timeout_ms to the longest fencing timeout in Pacemaker, whether cluster-wide or
 * of one fence device. */
static void raise_fence_timeout(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources"),
                       *properties = out_get(im->facts, "properties");

    raise_option_to_at_least(
        im, "fence_timeout_ms",
        import_parse_duration_ms(get_text(
            properties, choose_fencing_property_name(properties, "fencing-timeout", "stonith-timeout"))));
    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i), *p = out_get(r, "parameters");

        if (import_json_member_equals(r, "class", "stonith")) {
            raise_option_to_at_least(im, "fence_timeout_ms",
                                     import_parse_duration_ms(get_text(p, "pcmk_off_timeout")));
            raise_option_to_at_least(im, "fence_timeout_ms",
                                     import_parse_duration_ms(get_text(p, "pcmk_reboot_timeout")));
        }
    }
}

static const char *remedy_for_quorum_policy(const char *policy)
{
    if (strcmp(policy, "stop") == 0) {
        return "to stop the VMs: clusterctl option set no_quorum=stop";
    }
    if (strcmp(policy, "suicide") == 0 || strcmp(policy, "fence") == 0) {
        return "to let a watchdog reset the host: clusterctl option set no_quorum=reset";
    }
    return NULL;
}

static void convert_cluster_properties(struct import *im)
{
    struct json_object *p = out_get(im->facts, "properties");
    const char *policy = get_text(p, "no-quorum-policy"), *limit = get_text(p, "migration-limit"),
               *enabled_key = choose_fencing_property_name(p, "fencing-enabled", "stonith-enabled"),
               *watchdog_key =
                   choose_fencing_property_name(p, "fencing-watchdog-timeout", "stonith-watchdog-timeout"),
               *watchdog = get_text(p, watchdog_key);

    if (!import_parse_boolean_member(p, enabled_key, true)) {
        import_add_remark(
            im, REMARK_TO_DO, enabled_key, "add a fence device for each host; see docs/fencing.md",
            "FENCING IS DISABLED in Pacemaker, but clusterd needs fencing: it restarts a lost host's "
            "VMs elsewhere only when that host is known to be off");
    } else if (json_object_object_length(out_get(im->model, "fences")) == 0) {
        import_add_remark(
            im, REMARK_TO_DO, "fencing", "add a fence device for each host; see docs/fencing.md",
            "no fence device was imported, so the VMs of a lost host will not be restarted automatically");
    }
    if (policy != NULL) {
        import_add_remark(im, REMARK_DIFFERS, "no-quorum-policy", remedy_for_quorum_policy(policy),
                          "the policy '%s' is not imported; by default, a node without quorum keeps "
                          "its VMs running until it is fenced (option no_quorum)",
                          policy);
    }
    if (watchdog != NULL && strtol(watchdog, NULL, 10) != 0) {
        import_add_remark(
            im, REMARK_LEFT_OUT, watchdog_key,
            "add a power fence device, or configure a watchdog in clusterd.conf; see docs/fencing.md",
            "watchdog fencing with SBD is not imported");
    }
    if (import_parse_boolean_member(p, "stop-all-resources", false)) {
        import_add_remark(
            im, REMARK_TO_DO, "stop-all-resources",
            "in the imported configuration, set wanted=\"stopped\" on each VM that should stay off",
            "Pacemaker currently keeps all VMs stopped, but the imported configuration starts them");
    }
    if (limit != NULL && strtol(limit, NULL, 10) > 0) {
        raise_option_to_at_least(im, "migrations_per_node", strtol(limit, NULL, 10));
    }
    raise_fence_timeout(im);
}

static void warn_about_ambiguous_fence_levels(struct import *im)
{
    struct json_object *nodes = out_get(im->facts, "ambiguous_levels");

    if (out_length(nodes) > 0) {
        import_add_remark(
            im, REMARK_TO_DO, "fencing-topology",
            "in the imported configuration, check the fence devices of the nodes named above",
            "the fencing levels for %s are defined by more than one target-pattern or target-attribute; "
            "Pacemaker may use any of these definitions, but only the first was imported",
            out_join(nodes));
    }
}

/* ---- resources that are not VMs ---- */

static void warn_about_unsupported_resource(struct import *im, struct json_object *resource)
{
    const char *id = out_text(resource, "id"), *class = out_text(resource, "class"),
               *type = out_text(resource, "type");
    char remedy[256];

    /* Skip what is handled elsewhere: fence devices, remote nodes, VMs and their storage. */
    if (strcmp(class, "stonith") == 0 || strcmp(type, "remote") == 0 ||
        json_object_object_get_ex(im->vm_of, id, NULL)) {
        return;
    }
    if (strcmp(class, "bundle") == 0) {
        import_add_remark(im, REMARK_LEFT_OUT, id, "run the bundle's containers in a VM",
                          "the resource is a container bundle, and clusterd runs only VMs");
        return;
    }
    if (strcmp(type, "iscsi") == 0) {
        import_add_remark(
            im, REMARK_TO_DO, id,
            "run on each host: iscsiadm --mode node --targetname TARGET --op update --name node.startup "
            "--value automatic && iscsiadm --mode node --targetname TARGET --login",
            "clusterd does not log in to iSCSI targets; if this target holds VM disks, each host must log in "
            "at boot");
        return;
    }
    if (strcmp(class, "ocf") == 0 && (strcmp(type, "ping") == 0 || strcmp(type, "ethmonitor") == 0)) {
        (void)snprintf(
            remedy, sizeof remedy,
            "none is needed to move VMs off a host whose bridge loses its uplink; see docs/networks.md");
    } else if (strcmp(class, "ocf") == 0) {
        (void)snprintf(remedy, sizeof remedy, "%s",
                       get_text(resource, "clone") != NULL
                           ? "if VMs depend on this resource, start it with systemd on each host"
                           : "run this resource in a VM, or keep it in a Pacemaker cluster on other hosts");
    } else if (get_text(resource, "clone") != NULL) {
        (void)snprintf(remedy, sizeof remedy, "run on each host: systemctl enable --now %.60s", type);
    } else {
        (void)snprintf(remedy, sizeof remedy,
                       "run this service in a VM, or enable it on one host: systemctl enable --now %.60s",
                       type);
    }
    import_add_remark(im, REMARK_LEFT_OUT, id, remedy,
                      "the resource is not a VM (%s:%s), and clusterd runs only VMs", class, type);
}

static void warn_about_unsupported_features(struct import *im)
{
    struct json_object *resources = out_get(im->facts, "resources"), *tickets = out_get(im->facts, "tickets");

    for (size_t i = 0; i < out_length(resources); i++) {
        warn_about_unsupported_resource(im, json_object_array_get_idx(resources, i));
    }
    for (size_t i = 0; i < out_length(tickets); i++) {
        struct json_object *t = json_object_array_get_idx(tickets, i);

        import_add_remark(im, REMARK_LEFT_OUT, out_text(t, "id"), NULL,
                          "the constraint depends on ticket '%s', and clusterd does not support tickets",
                          out_text(t, "ticket"));
    }
    if (out_bool(im->facts, "acls")) {
        import_add_remark(im, REMARK_LEFT_OUT, "acls", "use roles instead; see docs/roles.md",
                          "access control lists are not imported");
    }
}

void import_options(struct import *im)
{
    add_node_import_remarks(im);
    convert_cluster_properties(im);
    warn_about_ambiguous_fence_levels(im);
    warn_about_unsupported_features(im);
}
