#include "service/view_fence.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "core/fence/fence.h"
#include "core/fence/health.h"
#include "core/fence/keys.h"
#include "core/fence/paths.h"
#include "core/fence/verify.h"
#include "service/view_impl.h"

/* Adds the nodes for which the fence device is "verified" and "unverified". A failing device also gets
 * "failing" and "error". */
void view_put_fence_verification(const struct view *v, const struct fence_device *f, struct json_object *o)
{
    view_put(o, "verified", view_node_names(v, f->verified));
    view_put(o, "unverified", view_node_names(v, fence_unverified_nodes(v->s, f)));
    if (f->failing != 0) {
        view_put(o, "failing", view_node_names(v, f->failing));
        view_put_text(o, "error", f->query_error);
    }
}

node_set view_nodes_with_unprotected_vms(const struct view *v)
{
    node_set found = 0;

    for (node_set left = fence_nodes_unprotected_by_failures(v->s); left != 0; left &= left - 1) {
        if (view_vms_on(v->s, node_set_first(left)) > 0) {
            found |= NODE_BIT(node_set_first(left));
        }
    }
    return found;
}

void view_fence_caveat(const struct view *v, char *out, size_t size)
{
    node_set nodes = view_nodes_with_unprotected_vms(v);
    char names[150];

    out[0] = '\0';
    if (nodes != 0) {
        text_format(out, size, "; but %s cannot be fenced, because a fence device is failing",
                    view_names_text(v, nodes, names, sizeof names));
    }
}

static void report_failing_fence_device(const struct view *v, const struct fence_device *f, node_set nodes,
                                        struct problems *problems)
{
    node_set unprotected = nodes & fence_nodes_unprotected_by_failures(v->s);
    const char *cause = "", *check = "the device's address, power and network";
    char names[150], effect[300] = "", hint[600];

    if ((f->rejected & nodes) != 0 && fence_error_might_be_outage(f->query_error)) {
        cause =
            "; it may have rejected the login, so the delay between queries doubles from an hour to a day";
        check = "the device's network, user name and password";
    } else if ((f->rejected & nodes) != 0) {
        cause = "; it may have rejected the login, so it is now queried only daily";
        check = "the device's user name and password";
    }
    if (unprotected != 0) {
        (void)snprintf(effect, sizeof effect, "; VMs would stay down after a crash of %s",
                       view_names_text(v, unprotected, names, sizeof names));
    }
    (void)snprintf(hint, sizeof hint,
                   "check %s; to change a setting: clusterctl fence add %s --replace --agent %s --nodes NODE "
                   "--level %u KEY=VALUE; after a repair: clusterctl fence test %s",
                   check, f->name, f->agent, f->level, f->name);
    view_put_problem(problems, PROBLEM_FENCE_DEVICE_FAILED, f->name, hint,
                     "fence device '%s' cannot be queried about %s: %s%s%s", f->name,
                     view_names_text(v, nodes, names, sizeof names), f->query_error, cause, effect);
}

static void report_unverified_fence_device(const struct view *v, const struct fence_device *f, node_set nodes,
                                           bool falsely_reported_off, struct problems *problems)
{
    bool failed = !falsely_reported_off && !fence_is_message(f->agent) && f->error[0] != '\0';
    char names[150], why[TEXT_SIZE], unused[200] = "", hint[400];

    if (nodes == 0) {
        return;
    }
    (void)view_names_text(v, nodes, names, sizeof names);
    if (fence_is_message(f->agent)) {
        (void)snprintf(hint, sizeof hint,
                       "add a power fence device (clusterctl fence add --help), then remove this device: "
                       "clusterctl fence remove %s",
                       f->name);
    } else if (falsely_reported_off) {
        (void)snprintf(
            hint, sizeof hint,
            "check that the device has the right outlet (plug) or address (clusterctl fence list), then "
            "correct it: clusterctl fence add %s --replace --agent %s --nodes NODE KEY=VALUE",
            f->name, f->agent);
    } else {
        (void)snprintf(hint, sizeof hint, "%sclusterctl fence test %s",
                       (nodes & fence_nodes_known_running(v->s)) == 0 ? "when the node is up: "
                       : failed                                       ? "fix the device, then: "
                                                                      : "",
                       f->name);
    }
    if (fence_is_message(f->agent) ||
        fence_find_unverified_in_level(v->s, (uint32_t)__builtin_ctzll(nodes) + 1, f->level) != NULL) {
        (void)snprintf(unused, sizeof unused, "; fencing level %u is not used for %s", f->level, names);
    }
    view_put_problem(problems, PROBLEM_FENCE_DEVICE_UNVERIFIED, f->name, hint, "%s%s%s%s (N5)",
                     fence_why_unverified(f, falsely_reported_off, names, why), unused,
                     failed ? "; last error: " : "", failed ? f->error : "");
}

static void report_unregistered_paths(const struct view *v, const struct fence_device *f,
                                      struct problems *problems)
{
    node_set nodes = f->unrepaired & view_nodes_online(v->s);
    char names[150], hint[300];

    if (nodes == 0) {
        return;
    }
    (void)snprintf(hint, sizeof hint,
                   "check the path (multipath -ll) and the LUN's keys (sg_persist --read-keys DISK); after a "
                   "repair, or to register a missing key: clusterctl fence test %s",
                   f->name);
    view_put_problem(
        problems, PROBLEM_PATH_UNREGISTERED, f->name, hint,
        "fence device '%s' cannot register the reservation key on every path of %s, so VMs there "
        "may pause when they write%s; %s (D20)",
        f->name, view_names_text(v, nodes, names, sizeof names),
        (paths_nodes_with_stuck_repair(f) & nodes) != 0
            ? ", and fencing by this device does not count until a repair has finished"
            : "",
        f->path_error);
}

/* The remedy keeps each node's key, so that its VMs can keep running. */
static void report_fence_scsi_on_multipath(const struct view *v, const struct fence_device *f,
                                           struct problems *problems)
{
    g_autoptr(GString) nodes = NULL, plugs = NULL;
    g_autofree char *hint = NULL;
    char names[150], key[KEY_SIZE];

    if (f->multipath == 0 || strcmp(f->agent, "fence_scsi") != 0) {
        return;
    }
    nodes = g_string_new("");
    plugs = g_string_new("");
    for (node_set left = f->nodes; left != 0; left &= left - 1) {
        const struct node *n = state_node(v->s, node_set_first(left));

        if (n != NULL) {
            g_string_append_printf(nodes, "%s%s", nodes->len > 0 ? "," : "", n->name);
            g_string_append_printf(plugs, " plug.%s=0x%s", n->name,
                                   fence_find_key(f, v->cluster, n, key) ? key : "KEY");
        }
    }
    hint = g_strdup_printf(
        "on each host, set reservation_key in /etc/multipath.conf to its plug below, and run "
        "multipathd reconfigure; then, with the same disks: clusterctl fence add %s --replace "
        "--agent fence_mpath --nodes %s --level %u%s devices=DISKS",
        f->name, nodes->str, f->level, plugs->str);
    view_put_problem(
        problems, PROBLEM_FENCE_SCSI_ON_MULTIPATH, f->name, hint,
        "fence device '%s' uses fence_scsi on the multipath disks of %s; it still fences, but VMs "
        "may pause when a path returns, until the cluster has registered that path",
        f->name, view_names_text(v, f->multipath, names, sizeof names));
}

/* Reports unusable fence devices early, before a host is lost. */
void view_report_fence_problems(const struct view *v, struct problems *problems)
{
    char hint[160];

    for (unsigned i = 0; i < v->s->fences; i++) {
        const struct fence_device *f = v->s->fence[i];
        node_set unverified = fence_unverified_nodes(v->s, f);

        (void)snprintf(hint, sizeof hint, "fix the device, then: clusterctl fence test %s", f->name);
        if ((f->failing & ~unverified) != 0) {
            report_failing_fence_device(v, f, f->failing & ~unverified, problems);
        }
        report_unregistered_paths(v, f, problems);
        report_fence_scsi_on_multipath(v, f, problems);
        if (unverified != 0) {
            report_unverified_fence_device(v, f, unverified & f->refuted, true, problems);
            report_unverified_fence_device(v, f, unverified & ~f->refuted, false, problems);
        } else if (f->error[0] != '\0' && f->failing == 0) {
            view_put_problem(problems, PROBLEM_FENCE_DEVICE_FAILED, f->name, hint,
                             "fence device '%s' failed its last test: %s", f->name, f->error);
        }
    }
}
