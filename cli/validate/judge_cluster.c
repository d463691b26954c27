/*
 * judge_cluster.c - checks the cluster as a whole: its votes, its nodes, and whether a lost node can be
 * fenced.
 */
#include "judge.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "output/output.h"

/* Warns about exactly two votes, because one crash then costs the other node its quorum. */
static void check_cluster_vote_count(struct findings *f, int64_t votes, const char *voters_noun)
{
    if (votes == 2) {
        findings_add(f, WARNING, NULL, "size",
                     "add a witness (clusterctl quorum witness add VOLUME), or add a third host, which can "
                     "be small and stay drained",
                     "only two %s: if one fails, the other loses quorum and cannot restart its VMs",
                     voters_noun);
    } else if (votes > 2) {
        findings_add(f, PASSED, NULL, "size", NULL,
                     "%" PRId64 " %s: %" PRId64 " can fail at the same time without loss of quorum", votes,
                     voters_noun, (votes - 1) / 2);
    }
}

static void judge_quorum(struct findings *f, struct json_object *cluster)
{
    int64_t votes = out_int(cluster, "votes"), all = out_int(cluster, "expected_votes"),
            needed = out_int(cluster, "quorum");

    if (!out_bool(cluster, "quorate")) {
        findings_add(f, FAILED, NULL, "quorum", "start the missing nodes; to list them: clusterctl quorum",
                     "no quorum: %s", judge_get_text_or_dash(cluster, "problem"));
    } else if (votes < all) {
        findings_add(
            f, WARNING, NULL, "quorum", "bring the missing nodes back; to list them: clusterctl quorum",
            "%" PRId64 " of %" PRId64 " votes are present, %" PRId64 " are needed", votes, all, needed);
    } else {
        findings_add(f, PASSED, NULL, "quorum", NULL,
                     "all %" PRId64 " votes are present, %" PRId64 " are needed", all, needed);
    }
}

/* Whether one switch might connect a host both to the other hosts and to the witness (K5). */
static bool may_depend_on_one_switch(struct json_object *wiring)
{
    return strcmp(judge_get_text_or_dash(wiring, "links"), "shared") == 0 &&
           strcmp(judge_get_text_or_dash(wiring, "witness"), "separate") != 0;
}

/* Warns about nodes whose VMs would not survive a total loss of the cluster network. */
static void check_network_outage(struct findings *f, struct json_object *quorum)
{
    struct json_object *groups = out_get(quorum, "network_outage");

    for (size_t i = 0; i < out_length(groups); i++) {
        struct json_object *group = json_object_array_get_idx(groups, i);
        const char *action = judge_get_text_or_dash(group, "action");
        /* A favorable prediction has a hint if it depends on the witness. */
        bool is_doubtful = !out_is_null(group, "hint") && may_depend_on_one_switch(out_get(quorum, "wiring"));
        bool survives = (strcmp(action, "keep") == 0 || strcmp(action, "takeover") == 0) && !is_doubtful;

        findings_add(f, survives ? PASSED : WARNING, NULL, "network outage",
                     survives ? NULL : judge_get_text_or_dash(group, "hint"),
                     "if the whole cluster network fails, on %s %s", out_join(out_get(group, "nodes")),
                     judge_get_text_or_dash(group, "text"));
    }
}

bool judge_node_is_asleep(struct json_object *node)
{
    return strcmp(judge_get_text_or_dash(node, "power"), "asleep") == 0 &&
           strcmp(judge_get_text_or_dash(node, "state"), "offline") == 0;
}

static void check_node_states(struct findings *f, struct json_object *nodes)
{
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *n = json_object_array_get_idx(nodes, i);
        const char *name = judge_get_text_or_dash(n, "name"), *state = judge_get_text_or_dash(n, "state"),
                   *mode = judge_get_text_or_dash(n, "mode");
        char hint[160];

        (void)snprintf(hint, sizeof hint, "to see why: clusterctl explain node %s", name);
        if (judge_node_is_asleep(n)) {
            findings_add(f, PASSED, name, "node", NULL, "asleep to save power, and therefore not tested");
        } else if (strcmp(state, "online") != 0) {
            findings_add(f, FAILED, name, "node", hint, "the node is not online (state: %s)", state);
        } else if (strcmp(mode, "active") != 0) {
            (void)snprintf(hint, sizeof hint, "when maintenance is finished: clusterctl node resume %s",
                           name);
            findings_add(f, WARNING, name, "node", hint, "the node is %s and accepts no VMs", mode);
        } else {
            findings_add(f, PASSED, name, "node", NULL, "online");
        }
    }
}

/* ---- fence devices ---- */

static void check_fence_device_test_result(struct findings *f, struct json_object *fence)
{
    struct json_object *test = out_get(fence, "test");
    const char *name = judge_get_text_or_dash(fence, "name"), *state = judge_get_text_or_dash(test, "state");
    char hint[160];

    (void)snprintf(hint, sizeof hint, "fix the device, then: clusterctl fence test %s", name);
    if (strcmp(state, "done") == 0 && out_length(out_get(fence, "unverified")) > 0) {
        (void)snprintf(hint, sizeof hint, "when the node is up: clusterctl fence test %s", name);
        findings_add(f, FAILED, NULL, "fence device", hint,
                     "'%s' responds, but is not used to fence %s, because it has never reported power ON "
                     "while that node was online (N5)",
                     name, out_join(out_get(fence, "unverified")));
    } else if (strcmp(state, "done") == 0) {
        findings_add(f, PASSED, NULL, "fence device", NULL, "'%s' reports the power state of %s", name,
                     out_join(out_get(fence, "nodes")));
    } else if (test == NULL) {
        findings_add(f, WARNING, NULL, "fence device", hint, "'%s' could not be tested: %s", name,
                     judge_get_text_or_dash(fence, "untested"));
    } else {
        findings_add(f, FAILED, NULL, "fence device", hint, "'%s' cannot report the status of %s: %s", name,
                     out_join(out_get(fence, "nodes")),
                     out_is_null(test, "error") ? "no response within 1 min"
                                                : judge_get_text_or_dash(test, "error"));
    }
}

static void check_nodes_can_be_fenced(struct findings *f, struct json_object *fences,
                                      struct json_object *nodes)
{
    for (size_t i = 0; i < out_length(fences); i++) {
        check_fence_device_test_result(f, json_object_array_get_idx(fences, i));
    }
    for (size_t i = 0; i < out_length(nodes) && out_length(nodes) > 1; i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        const char *name = judge_get_text_or_dash(node, "name");
        int64_t takeover = out_int(node, "takeover_ms");
        bool reached = false;

        for (size_t k = 0; k < out_length(fences); k++) {
            reached |= list_has(out_get(json_object_array_get_idx(fences, k), "nodes"), name);
        }
        if (!reached && takeover > 0) {
            findings_add(
                f, PASSED, name, "fencing", NULL,
                "the node has no fence device; if it becomes unreachable, its watchdog resets it within %s",
                duration_text(takeover).text);
        } else if (!reached) {
            findings_add(f, FAILED, name, "fencing",
                         "add a fence device (clusterctl fence add NAME --agent AGENT --nodes NODE), or set "
                         "'watchdog' in clusterd.conf if the host has a watchdog",
                         "the node has no fence device: if it is lost, its VMs stay down until an operator "
                         "confirms that it is powered off");
        }
    }
}

/* ---- other problems that clusterd reports ---- */

static bool list_has_name(struct json_object *list, const char *name)
{
    for (size_t i = 0; i < out_length(list); i++) {
        if (strcmp(judge_get_text_or_dash(json_object_array_get_idx(list, i), "name"), name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_quorum_or_fencing_problem(struct json_object *problem)
{
    const char *code = judge_get_text_or_dash(problem, "code");

    return strcmp(code, "no-quorum") == 0 || strcmp(code, "no-cluster") == 0 ||
           strcmp(code, "no-fence-device") == 0;
}

/* Whether another test covers this problem. Nodes, fence devices, VMs, volumes and quorum have their own
 * tests. */
static bool problem_is_covered_by_other_test(struct json_object *status, struct json_object *fences,
                                             struct json_object *problem)
{
    const char *about = judge_get_text_or_dash(problem, "about");

    return list_has_name(out_get(status, "nodes"), about) || list_has_name(out_get(status, "vms"), about) ||
           list_has_name(out_get(status, "volumes"), about) || list_has_name(fences, about) ||
           is_quorum_or_fencing_problem(problem);
}

static bool is_version_mix_during_rolling_update(struct json_object *status, struct json_object *problem)
{
    struct json_object *ops = out_get(status, "operations");

    for (size_t i = 0;
         i < out_length(ops) && strcmp(judge_get_text_or_dash(problem, "code"), "mixed-versions") == 0; i++) {
        if (!out_is_null(json_object_array_get_idx(ops, i), "activity")) {
            return true;
        }
    }
    return false;
}

/* Returns whether any host has reported an unsafe setting. */
static bool check_quorum_settings(const struct inspection *in, struct findings *f)
{
    bool reported = false;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *problem =
            out_get(judge_get_host_topic_facts(&in->host[i], "timing"), "quorum_problem");

        if (problem != NULL) {
            findings_add(f, WARNING, in->host[i].host, "quorum setting",
                         judge_get_text_or_dash(problem, "hint"), "%s",
                         judge_get_text_or_dash(problem, "text"));
            reported = true;
        }
    }
    return reported;
}

static void report_other_status_problems(struct findings *f, struct json_object *status,
                                         struct json_object *fences, bool quorum_setting_reported)
{
    struct json_object *problems = out_get(status, "problems");

    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);

        if (quorum_setting_reported &&
            strcmp(judge_get_text_or_dash(p, "code"), "unsafe-quorum-setting") == 0) {
            continue;
        }
        if (!problem_is_covered_by_other_test(status, fences, p) &&
            !is_version_mix_during_rolling_update(status, p)) {
            findings_add(f, WARNING, NULL, "status",
                         out_is_null(p, "hint") ? NULL : judge_get_text_or_dash(p, "hint"), "%s",
                         judge_get_text_or_dash(p, "text"));
        }
    }
}

/* Used when clusterd's status cannot be read. Warns about each host that is configured as a cluster node,
 * because its cluster was therefore not checked. */
static void warn_that_cluster_was_not_checked(const struct inspection *in, struct findings *f)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *corosync =
            out_get(judge_get_host_topic_facts(&in->host[i], "membership"), "corosync");

        if (corosync != NULL && !out_bool(corosync, "free")) {
            findings_add(
                f, WARNING, in->host[i].host, "membership",
                "start clusterd on this host (systemctl start clusterd), or repeat the validation on a node "
                "of that cluster: clusterctl validate",
                "the host is configured as a node of cluster '%s', but that cluster was not checked: its "
                "status cannot be read from the host where you ran this command",
                judge_get_text_or_dash(corosync, "cluster"));
        }
    }
}

void judge_cluster(const struct inspection *in, struct findings *f)
{
    struct json_object *cluster = out_get(in->status, "cluster"), *nodes = out_get(in->status, "nodes");

    if (in->status == NULL) {
        check_cluster_vote_count(f, in->hosts, "hosts");
        warn_that_cluster_was_not_checked(in, f);
        return;
    }
    judge_quorum(f, cluster);
    check_cluster_vote_count(f, out_int(cluster, "expected_votes"), "nodes");
    check_network_outage(f, in->quorum);
    check_node_states(f, nodes);
    check_nodes_can_be_fenced(f, in->fences, nodes);
    report_other_status_problems(f, in->status, in->fences, check_quorum_settings(in, f));
}
