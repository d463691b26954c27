/*
 * view_problem.c - lists the problems that `clusterctl status` reports, each with a hint. This file has those
 * of the whole cluster; the files view_problem_*.c have those of nodes, volumes, VMs and rules.
 */
#include "core/upgrade.h"
#include "core/defaults.h"
#include "core/node/isolation.h"
#include "service/address.h"
#include "service/view_cause.h"
#include "service/view_cold_start.h"
#include "service/view_fence.h"
#include "service/backup.h"
#include "service/view_host_storage.h"
#include "service/view_impl.h"
#include "service/view_network.h"

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "core/state_edit.h"
#include "core/shutdown/shutdown.h"
#include "service/view_zone.h"

/* Reports that this node cannot write its event history. This is the first sign of a full disk, because
 * the journal has reserved space. */
static void report_unwritable_history(const struct view *v, struct problems *problems)
{
    const char *why = v->shell != NULL ? shell_trail_error(v->shell) : NULL;

    if (why != NULL) {
        view_put_problem(problems, PROBLEM_HISTORY_UNWRITABLE, v->cluster,
                         "free up space in /var/lib/clusterd on this host, or repair the disk that holds it; "
                         "for details: journalctl -u clusterd",
                         "this node cannot write its event history: %s", why);
    }
}

static void report_failed_api(const struct view *v, struct problems *problems)
{
    if (v->api_failure != NULL) {
        view_put_problem(problems, PROBLEM_API_FAILED, v->cluster,
                         "remove the cause, and clusterd retries; for details: journalctl -u clusterd",
                         "the API has failed on this node: %s", v->api_failure);
    }
}

/* Reports that the witness is slow or unusable from this node. Each node accesses the witness separately,
 * so other nodes might not be affected (A12). */
static void report_local_witness_access_problem(const struct view *v, struct problems *problems)
{
    static const char move_hint[] =
        "check the witness storage; to move the witness: clusterctl quorum witness "
        "remove; then: clusterctl quorum witness add VOLUME";
    struct journal_witness_status status;
    struct err err;

    if (v->shell == NULL || !shell_witness(v->shell, &status, &err)) {
        return;
    }
    if (status.warning[0] != '\0') {
        view_put_problem(problems, PROBLEM_WITNESS_DEGRADED, v->cluster, move_hint, "%s", status.warning);
    }
    if (err.rc == 0 && status.slow_ms != 0) {
        view_put_problem(
            problems, PROBLEM_WITNESS_SLOW, v->cluster,
            "check the witness storage and this host's connection to it; for the witness "
            "location: clusterctl quorum witness",
            "the witness is slow: each request takes %s, which delays failover when a node "
            "needs the witness vote%s",
            duration_text(status.slow_ms).text,
            status.takeover_ms > v->s->opt.no_quorum_timeout_ms / 2
                ? "; a surviving node might stop its VMs meanwhile, unless you raise no_quorum_timeout_ms"
                : "");
    } else if (err.rc != 0) {
        view_put_problem(problems, PROBLEM_WITNESS_UNREACHABLE, v->cluster,
                         err.hint[0] != '\0' ? err.hint : move_hint,
                         "this node cannot use the witness and does not get its vote: %s", err.msg);
    }
}

/* Reports other nodes that are not writing to the witness (A12). */
static void report_peers_not_reaching_witness(const struct view *v, struct problems *problems)
{
    node_set far = view_far_from_witness(v);
    char names[400];

    if (far != 0) {
        view_put_problem(
            problems, PROBLEM_WITNESS_UNREACHABLE, v->cluster,
            "to see the cause, run on each of those nodes: clusterctl status",
            "%s cannot reach the witness and would therefore lose quorum if the other nodes failed",
            view_names_text(v, far, names, sizeof names));
    }
}

/* Warns about a two-node cluster without a witness, before one of the hosts fails. */
static void report_two_nodes_without_witness(const struct view *v, struct problems *problems)
{
    char text[200], hint[NAME_SIZE + 64];

    if (v->quorate && v->s->volumes > 0 &&
        view_witness_advice(v, text, sizeof text, hint, sizeof hint) == 2) {
        view_put_problem(problems, PROBLEM_NO_WITNESS, v->cluster, hint, "%s", text);
    }
}

/* Reports that corosync takes too long to detect a failed node. Its default timeouts grow with the number
 * of nodes (S2, L1). */
static void report_slow_failure_detection(const struct view *v, struct problems *problems)
{
    uint32_t ms = v->shell != NULL ? shell_slow_ring_ms(v->shell) : 0;

    if (ms != 0) {
        view_put_problem(
            problems, PROBLEM_SLOW_FAILURE_DETECTION, v->cluster,
            "lower token and token_coefficient in corosync.conf on every node, then run: corosync-cfgtool -R",
            "corosync takes up to %s to detect a failed node. This delays failover. It also makes a node "
            "that loses quorum stop its VMs later than no_quorum_timeout_ms specifies",
            duration_text(ms).text);
    }
}

/* Reports that this node is stopping or pausing its VMs for lack of quorum (S2, W5). */
static void report_self_fencing(const struct view *v, struct problems *problems)
{
    const char *what = v->shell != NULL && !v->quorate ? shell_vms_end(v->shell) : NULL;

    if (what != NULL) {
        view_put_problem(problems, PROBLEM_SELF_FENCING, v->cluster,
                         v->world.present == 0 ? "check corosync on this host: systemctl status corosync"
                                               : "restore the network connection to the other nodes; to see "
                                                 "which are missing: clusterctl quorum",
                         "this node has been without quorum for too long: %s", what);
    }
}

/* Reports nodes that cannot honor no_quorum=reset, because they have no trusted watchdog (W5). */
static void report_nodes_without_watchdog(const struct view *v, struct problems *problems)
{
    node_set without = 0;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        without |= n != NULL && n->state == NODE_ONLINE && n->armed_ms == 0 ? NODE_BIT(id) : 0;
    }
    if (v->s->opt.no_quorum == NO_QUORUM_RESET && v->s->disarm.index == 0 && without != 0) {
        view_put_problem(problems, PROBLEM_NO_WATCHDOG, v->cluster,
                         "set 'watchdog' in /etc/clusterd/clusterd.conf on those nodes, or run: clusterctl "
                         "option set no_quorum=stop",
                         "no_quorum=reset needs a watchdog, but none is in use on %s; if quorum is lost, "
                         "those nodes shut down their VMs instead of resetting themselves",
                         view_names_text(v, without, names, sizeof names));
    }
}

/* Reports an unsafe corosync quorum setting. An existing cluster keeps working, because it counts its own
 * votes (A10). */
static void report_unsafe_quorum_setting(const struct view *v, struct problems *problems)
{
    const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

    if (odd != NULL && v->s->term != 0) {
        view_put_problem(
            problems, PROBLEM_UNSAFE_QUORUM_SETTING, v->cluster,
            "remove that setting from corosync.conf on every node. Then, one node at a time: clusterctl node "
            "drain NODE; systemctl restart corosync; clusterctl node resume NODE",
            "corosync is not configured to require a majority of the nodes for quorum: %s", odd->msg);
    }
}

static void report_large_packets(const struct view *v, struct problems *problems)
{
    const struct packet_problems *p = v->shell != NULL ? shell_packet_problems(v->shell) : NULL;

    if (p != NULL && p->lost.rc != 0) {
        view_put_problem(problems, PROBLEM_LARGE_PACKETS_LOST, v->cluster, p->lost.hint, "%s", p->lost.msg);
    }
    if (p != NULL && p->unlimited.rc != 0) {
        view_put_problem(problems, PROBLEM_UNSAFE_PACKET_SIZE, v->cluster, p->unlimited.hint, "%s",
                         p->unlimited.msg);
    }
}

static void report_cluster_shutdown(const struct view *v, struct problems *problems, const char *since)
{
    const struct shutdown *sd = &v->s->shutdown;
    char hint[TEXT_SIZE] = "the VMs start automatically when the hosts boot again";

    if (sd->phase == SHUTDOWN_STOPPING) {
        text_format(hint, sizeof hint, "to keep the cluster running: clusterctl ops cancel %llu",
                    (unsigned long long)sd->op);
    }
    view_put_problem(problems, PROBLEM_SHUTTING_DOWN, v->cluster, hint,
                     "the cluster is shutting down (by %s, since %s): %s", v->s->disarm.by, since,
                     shutdown_phase_text((enum shutdown_phase)sd->phase));
}

/* Reports that high availability is paused (N4). */
static void report_disarmed_cluster(const struct view *v, struct problems *problems)
{
    const struct disarm *p = &v->s->disarm;
    char until[32] = "", since[32] = "?";

    if (p->index == 0) {
        return;
    }
    (void)view_local_time(p->since_ms, since);
    if (shutdown_is_active(v->s)) {
        report_cluster_shutdown(v, problems, since);
        return;
    }
    if (p->ms != 0) {
        (void)view_local_time(p->since_ms + p->ms, until);
    }
    view_put_problem(problems, PROBLEM_HA_PAUSED, v->cluster, "to resume high availability: clusterctl arm",
                     "high availability is paused (by %s, since %s%s%s): lost nodes are not fenced and VMs "
                     "are not restarted automatically",
                     p->by[0] ? p->by : "root", since, until[0] ? ", until " : "", until);
}

/* Reports nodes whose older version keeps the feature level from rising, or keeps them from joining (A13). */
static void report_mixed_versions(const struct view *v, struct problems *problems)
{
    node_set old = 0, outdated = upgrade_outdated_nodes(v->s);
    unsigned newest = v->s->level;
    char names[400];

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && n->feature_level > newest) {
            newest = n->feature_level;
        }
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        old |= n != NULL && n->feature_level < newest ? NODE_BIT(id) : 0;
    }
    if (outdated != 0) {
        view_put_problem(problems, PROBLEM_MIXED_VERSIONS, v->cluster,
                         "install this version of clusterd there, and then start it",
                         "%s last ran an older clusterd version, which cannot join at feature level %u",
                         view_names_text(v, outdated, names, sizeof names), v->s->level);
    } else if (newest > v->s->level && old != 0 && !state_awaits_upgrade(v->s)) {
        view_put_problem(problems, PROBLEM_MIXED_VERSIONS, v->cluster,
                         "upgrade clusterd on those nodes; the feature level then rises automatically",
                         "new features are not available yet: the cluster stays at feature level %u instead "
                         "of %u, because an older clusterd version runs on %s",
                         v->s->level, newest, view_names_text(v, old, names, sizeof names));
    }
}

static void report_announced_defaults(const struct view *v, struct problems *problems)
{
    char values[TEXT_SIZE], hint[TEXT_SIZE], due[32] = "?";

    if (!defaults_are_announced(v->s)) {
        return;
    }
    defaults_list_old_values(v->s, values);
    text_format(hint, sizeof hint, "to keep the old values: clusterctl option set %s", values);
    defaults_list_new_values(v->s, values);
    (void)view_local_time(v->s->defaults.due_ms, due);
    view_put_problem(problems, PROBLEM_DEFAULTS_WILL_CHANGE, v->cluster, hint,
                     "new defaults apply after %s, as soon as all nodes are online: %s", due, values);
}

/* Reports each group of hosts with the same UUID once. */
static void report_duplicate_host_uuids(const struct view *v, struct problems *problems)
{
    node_set left = view_nodes_online(v->s);
    char names[400];

    while (left != 0) {
        const struct node *n = &v->s->node[node_set_first(left)];
        node_set same = state_nodes_with_same_host_uuid(v->s, n->id) | NODE_BIT(n->id);

        left &= ~same;
        if (same != NODE_BIT(n->id)) {
            view_put_problem(problems, PROBLEM_DUPLICATE_HOST_UUID, n->name,
                             "on all but one of these hosts, set host_uuid in /etc/libvirt/libvirtd.conf to "
                             "the output of uuidgen, and restart libvirt: systemctl restart libvirtd",
                             "%s have the same system UUID (%s), so libvirt refuses to live-migrate VMs "
                             "between them",
                             view_names_text(v, same, names, sizeof names), n->host_uuid);
        }
    }
}

/* Reports daemons that are reachable but cannot join. The state may show such a node as offline, or not at
 * all. */
static void report_nodes_unable_to_join(const struct view *v, struct problems *problems)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);
        const struct err *refusal = v->shell != NULL ? shell_refusal(v->shell, id) : NULL;
        char name[NAME_SIZE];

        if (n != NULL) {
            (void)snprintf(name, sizeof name, "%s", n->name);
        } else {
            (void)snprintf(name, sizeof name, "node %u", id);
        }
        if (v->journal != NULL && journal_is_foreign(v->journal, id)) {
            view_put_problem(
                problems, PROBLEM_NODE_IN_OTHER_CLUSTER, name,
                "choose one of the two clusters to discard; its configuration will be lost. On the discarded "
                "cluster's node: systemctl stop clusterd; move /var/lib/clusterd/clusterd.* to another "
                "directory; systemctl start clusterd. Then add that node to the remaining cluster, unless it "
                "is already listed there: clusterctl node add NODE --address ADDRESS",
                "%s belongs to another cluster, so this cluster ignores it", name);
        } else if (refusal != NULL && (n == NULL || (n->state != NODE_ONLINE && n->state != NODE_JOINING))) {
            view_put_problem(problems, PROBLEM_NODE_CANNOT_JOIN, name,
                             refusal->hint[0] != '\0' ? refusal->hint
                                                      : "check the log on that host: journalctl -u clusterd",
                             "%s cannot join the cluster: %s", name, refusal->msg);
        }
    }
}

/* K11: repeats the other side's decision, with the last state that this node knows. */
static void describe_fate_of_this_side(const struct view *v, char out[TEXT_SIZE])
{
    node_set side = v->world.present | NODE_BIT(v->world.self);
    struct world w = v->world;
    struct split_forecast f;

    out[0] = '\0';
    if (v->shell == NULL || !shell_keeps_vms_running(v->shell)) {
        return;
    }
    text_copy(out, TEXT_SIZE, "; the VMs on this node keep running (no_quorum=keep)");
    w.present = w.ring = view_nodes_online(v->s);
    if (v->s->opt.on_split != SPLIT_KEEP || (v->world.beating & ~side) == 0 ||
        !split_forecast(v->s, &w, side, &f)) {
        return;
    }
    if (f.keeps) {
        text_append(
            out, TEXT_SIZE,
            ", and the other nodes do not fence this side, because %u of its %u protected VMs could not "
            "restart there (on_split=keep)",
            f.stay_down, f.vms);
    } else {
        text_append(out, TEXT_SIZE, " until the other nodes, which can restart them all, fence this side");
    }
}

static void report_no_quorum(const struct view *v, struct problems *problems)
{
    char names[400], fate[TEXT_SIZE], cold_start[COLD_START_TEXT_SIZE];
    char hint[COLD_START_TEXT_SIZE] = "to see the votes: clusterctl quorum";
    node_set asleep = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        asleep |= v->s->node[id].sleep.state != SLEEP_AWAKE ? NODE_BIT(id) & ~v->world.ring : 0;
    }
    if (v->world.present == 0) {
        text_copy(hint, sizeof hint, "check corosync on this host: systemctl status corosync");
    } else if (v->shell != NULL && shell_packet_problems(v->shell)->blocks_ring) {
        text_format(hint, sizeof hint, "the likely cause is a link that drops large packets: %.400s",
                    shell_packet_problems(v->shell)->lost.hint);
    } else if (v->world.beating != 0) {
        text_format(hint, sizeof hint,
                    "repair the network to %s, which still %s to the witness; do not force quorum",
                    view_names_text(v, v->world.beating, names, sizeof names),
                    (v->world.beating & (v->world.beating - 1)) == 0 ? "writes" : "write");
    } else if (view_advise_on_cold_start(v, cold_start)) {
        text_copy(hint, sizeof hint, cold_start);
    } else if (asleep != 0) {
        text_format(hint, sizeof hint,
                    "power on the hosts that are only asleep to save power, because the cluster cannot wake "
                    "them without quorum: %s",
                    view_names_text(v, asleep, names, sizeof names));
    }
    describe_fate_of_this_side(v, fate);
    view_put_problem(
        problems, PROBLEM_NO_QUORUM, v->cluster, hint,
        "no quorum: %s; changes are refused, and this status may be out of date (reachable nodes: %s)%s",
        v->problem, view_who_answers(v, names), fate);
}

struct problems *view_problems(const struct view *v)
{
    struct problems *list = problems_new();

    if (!v->quorate && v->s->term == 0) { /* this node has never been in a cluster */
        const struct err *odd = v->shell != NULL ? shell_odd_quorum(v->shell) : NULL;

        view_put_problem(
            list, PROBLEM_NO_CLUSTER, v->cluster,
            odd != NULL
                ? odd->hint
                : "to create a new cluster from the nodes that are present: clusterctl cluster create",
            "no quorum: %s", v->problem);
    } else if (!v->quorate && v->shell != NULL && shell_is_removed(v->shell)) {
        view_put_problem(list, PROBLEM_NODE_REMOVED, v->cluster,
                         "to add this host again, run on a node of the cluster: clusterctl cluster join HOST",
                         "%s; this status is from before the removal", v->problem);
    } else if (!v->quorate) {
        report_no_quorum(v, list);
    } else if (state_awaits_upgrade(v->s)) {
        struct err why = ERR_INIT;

        (void)upgrade_describe_wait(v->s, &v->world, &why);
        view_put_problem(list, v->s->vms == 0 ? PROBLEM_CLUSTER_STARTING : PROBLEM_UPGRADE_INCOMPLETE,
                         v->cluster, why.hint, "%s", why.msg);
    }
    if (v->shell != NULL && shell_alarm(v->shell)[0] != '\0') {
        view_put_problem(list, PROBLEM_STATE_MISMATCH, v->cluster,
                         "on the node whose state differs, run: systemctl restart clusterd", "%s",
                         shell_alarm(v->shell));
    }
    report_unwritable_history(v, list);
    report_local_witness_access_problem(v, list);
    report_peers_not_reaching_witness(v, list);
    report_two_nodes_without_witness(v, list);
    view_spare_vote_problem(v, list);
    report_slow_failure_detection(v, list);
    report_unsafe_quorum_setting(v, list);
    report_large_packets(v, list);
    report_self_fencing(v, list);
    report_nodes_without_watchdog(v, list);
    report_disarmed_cluster(v, list);
    view_shutdown_problems(v, list);
    view_spare_problem(v, list);
    view_spare_zone_problem(v, list);
    report_mixed_versions(v, list);
    report_announced_defaults(v, list);
    report_nodes_unable_to_join(v, list);
    view_node_problems(v, list);
    view_zone_problems(v, list);
    report_duplicate_host_uuids(v, list);
    view_report_fence_problems(v, list);
    view_alert_problems(v, list);
    report_failed_api(v, list);
    view_token_problems(v, list);
    view_replica_problems(v, list);
    view_report_network_problems(v, list);
    view_add_cluster_address_problem(v, list);
    view_volume_problems(v, list);
    view_lun_problems(v, list);
    view_storage_problems(v, list);
    view_update_problem(v, list);
    view_stall_problems(v, list);
    view_image_problems(v, list);
    view_disk_owner_problems(v, list);
    view_backup_problems(v, list);
    view_uplink_problems(v, list);
    view_room_problem(v, list);
    view_vm_problems(v, list);
    view_restart_problems(v, list);
    view_rule_problems(v, list);
    view_group_problems(v, list);
    return list;
}
