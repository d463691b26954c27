#include "timing.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/json.h"
#include "common/units.h"
#include "common/watchdog_driver.h"
#include "core/options.h"
#include "core/timing.h"
#include "output/output.h"
#include "ring.h"

#define CLUSTERD "/etc/clusterd/clusterd.conf"
#define COROSYNC "/etc/corosync/corosync.conf"

/* clusterd's defaults (see clusterd(8)) and built-in limits. */
#define ELECTION_MS    400
#define COMMIT_MS      2000
#define LOCKS_MS       360000 /* how long a VM start waits for a failed host's disk locks to expire */
#define FENCE_REQUESTS 3      /* a fence agent makes three requests: status, off, status */

/* ---- rows ---- */

static struct time_row *add_timeout_row(struct times *t, int64_t ms, const char *where_set,
                                        const char *name_format, ...) __attribute__((format(printf, 4, 5)));
static struct time_row *add_timeout_row(struct times *t, int64_t ms, const char *where_set,
                                        const char *name_format, ...)
{
    struct time_row *r = &t->row[t->n < TIMES_MAX ? t->n++ : TIMES_MAX - 1];
    va_list ap;

    *r = (struct time_row){.verdict = PASSED};
    va_start(ap, name_format);
    (void)vsnprintf(r->name, sizeof r->name, name_format, ap);
    va_end(ap);
    memcpy(r->title, r->name, sizeof r->name);
    (void)snprintf(r->value, sizeof r->value, "%s", duration_text(ms).text);
    (void)snprintf(r->set, sizeof r->set, "%s", where_set);
    return r;
}

/* Gives a row of the timeout table a title other than its ID. Used for rows that do not show a single
 * setting. */
static struct time_row *set_row_title(struct time_row *r, const char *title, ...)
    __attribute__((format(printf, 2, 3)));
static struct time_row *set_row_title(struct time_row *r, const char *title, ...)
{
    va_list ap;

    va_start(ap, title);
    (void)vsnprintf(r->title, sizeof r->title, title, ap);
    va_end(ap);
    return r;
}

/* Records the bound that a row's timeout must satisfy, and the reason `why`. If the timeout does not
 * satisfy it (`bound_is_met` is false), the row becomes a warning with `remedy`. */
static void record_timeout_bound(struct time_row *r, bool bound_is_met, const char *remedy, const char *why,
                                 const char *bound_format, ...) __attribute__((format(printf, 5, 6)));
static void record_timeout_bound(struct time_row *r, bool bound_is_met, const char *remedy, const char *why,
                                 const char *bound_format, ...)
{
    va_list ap;

    va_start(ap, bound_format);
    (void)vsnprintf(r->bound, sizeof r->bound, bound_format, ap);
    va_end(ap);
    (void)snprintf(r->why, sizeof r->why, "%s", why);
    if (!bound_is_met) {
        r->verdict = WARNING;
        (void)snprintf(r->remedy, sizeof r->remedy, "%s", remedy);
    }
}

/* Adds a row for a bound that clusterd also enforces when an option is set (core/timing.h). */
static void add_enforced_timeout_row(struct times *t, const char *where_set,
                                     const struct timing_constraint *constraint)
{
    record_timeout_bound(add_timeout_row(t, constraint->ms, where_set, "%s", constraint->name),
                         constraint->holds, constraint->remedy, constraint->why, "%s", constraint->bound);
}

/* ---- reading the values ---- */

static int64_t member_as_int(struct json_object *o, const char *key)
{
    struct json_object *value = out_get(o, key);

    return value != NULL ? strtoll(json_object_get_string(value), NULL, 10) : 0;
}

/* Returns the largest value of all hosts, using `dflt` for a host that has not set it. Returns 0 if no
 * host reported. */
static int64_t max_timeout_across_hosts(const struct inspection *in, const char *key, int64_t dflt)
{
    int64_t most = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *facts = judge_get_host_topic_facts(&in->host[i], "timing");
        int64_t ms = member_as_int(facts, key);

        ms = ms == 0 && facts != NULL ? dflt : ms;
        most = ms > most ? ms : most;
    }
    return most;
}

/* Returns the smallest value of the hosts that report one, or 0 if none does. */
static int64_t min_timeout_across_hosts(const struct inspection *in, const char *key)
{
    int64_t least = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        int64_t ms = member_as_int(judge_get_host_topic_facts(&in->host[i], "timing"), key);

        if (ms > 0 && (least == 0 || ms < least)) {
            least = ms;
        }
    }
    return least;
}

int64_t timing_get_option_value(struct json_object *options, const char *key)
{
    for (size_t i = 0; i < out_length(options); i++) {
        struct json_object *o = json_object_array_get_idx(options, i);

        if (strcmp(judge_get_text_or_dash(o, "key"), key) == 0) {
            return member_as_int(o, "value");
        }
    }
    return 0;
}

/* ---- corosync and the journal ---- */

/* Checks the token and consensus timeouts. Returns the time that corosync needs to detect a failed host,
 * or 0 if unknown. */
static int64_t check_token_and_consensus_timeouts(const struct inspection *in, struct times *t)
{
    int64_t token = max_timeout_across_hosts(in, "token_ms", 0),
            consensus = max_timeout_across_hosts(in, "consensus_ms", 0);

    if (token == 0 || consensus == 0) {
        return 0;
    }
    record_timeout_bound(
        add_timeout_row(t, token, COROSYNC, "token"), 6 * token <= 5 * consensus,
        "remove the consensus setting from corosync.conf",
        "the token timeout must expire well before the consensus timeout, or corosync may not agree on a "
        "new membership",
        "at most 5/6 of consensus (%s)", duration_text(consensus).text);
    /* released wording: the name is the test's id */
    record_timeout_bound(
        set_row_title(
            add_timeout_row(t, token + consensus, "token + consensus", "a dead host is out of the ring"),
            "failure detection"),
        true, NULL,
        "corosync needs this long to remove a failed host from the membership; the cluster makes no "
        "decisions until then",
        "%s", "");
    return token + consensus;
}

/* Checks that knet_ping_timeout is at most half of the token timeout. corosync keeps sending on a failed
 * link until knet_ping_timeout expires, and the token must not time out before corosync changes to another
 * link. */
static void check_link_timeout(const struct inspection *in, struct times *t)
{
    int64_t token = max_timeout_across_hosts(in, "token_ms", 0),
            timeout = max_timeout_across_hosts(in, "link_timeout_ms", 0);
    char remedy[200];

    if (token == 0 || timeout == 0) {
        return;
    }
    (void)snprintf(
        remedy, sizeof remedy,
        "on every node, in each 'interface' section of corosync.conf, set knet_ping_timeout: %" PRId64
        " and knet_ping_interval: %" PRId64 "; then run: corosync-cfgtool -R",
        token * 2 / 5, token / 5);
    record_timeout_bound(
        add_timeout_row(t, timeout, COROSYNC, "knet_ping_timeout"), 2 * timeout <= token, remedy,
        "if knet_ping_timeout is too long, the failure of one network can get a healthy node fenced even "
        "though another network still works",
        "at most half of token (%s)", duration_text(token).text);
}

/* Checks that corosync waits long enough before it uses a restored link again. */
static void check_link_restore_time(const struct inspection *in, struct times *t)
{
    int64_t restore = min_timeout_across_hosts(in, "link_restore_ms");
    char remedy[200];

    if (restore == 0) {
        return;
    }
    (void)snprintf(remedy, sizeof remedy,
                   "on every node, in each 'interface' section of corosync.conf, set knet_pong_count: %d and "
                   "knet_ping_interval: %d; then run: corosync-cfgtool -R",
                   STEADY_PONGS, PING_MS);
    record_timeout_bound(add_timeout_row(t, restore, "knet_pong_count x interval", "link restore delay"),
                         restore >= LINK_RESTORE_MS, remedy,
                         "knet is slow to notice that a link fails again soon after it was restored, so a "
                         "flapping link can get a healthy node fenced",
                         "at least %s", duration_text(LINK_RESTORE_MS).text);
}

/* Checks that the token timeout is long enough for the node count and the measured network, because the
 * token passes through every node. */
static void check_token_timeout_fits_network(const struct inspection *in, const struct ring *corosync_advice,
                                             struct times *t)
{
    int64_t token = max_timeout_across_hosts(in, "token_ms", 0);

    if (token != 0 && corosync_advice->nodes > 1) {
        record_timeout_bound(
            add_timeout_row(t, token, COROSYNC, "token for this network"),
            token >= corosync_advice->proposed.least_ms, corosync_advice->remedy,
            "if the token timeout is too short, corosync drops healthy nodes, and they are fenced",
            "at least %s (%u nodes, round trip %.2f ms, packet loss %u %%)",
            duration_text(corosync_advice->proposed.least_ms).text, corosync_advice->nodes,
            corosync_advice->network.round_trip_us / 1e3, corosync_advice->network.loss_percent);
    }
}

/* Checks that a large cluster has corosync's send_join set. Unlike the token timeout, that setting is not
 * adjusted automatically when nodes are added. */
static void check_send_join_setting(const struct inspection *in, const struct ring *corosync_advice,
                                    struct times *t)
{
    int64_t send_join = max_timeout_across_hosts(in, "send_join_ms", 0);
    char remedy[200];

    if (corosync_advice->proposed.send_join == 0 || max_timeout_across_hosts(in, "join_ms", 0) == 0) {
        return; /* send_join is not needed, or corosync is not running */
    }
    (void)snprintf(remedy, sizeof remedy,
                   "on all hosts, set join: %u and send_join: %u in the totem section of corosync.conf, then "
                   "run: corosync-cfgtool -R",
                   corosync_advice->proposed.join, corosync_advice->proposed.send_join);
    record_timeout_bound(
        add_timeout_row(t, send_join, COROSYNC, "send_join"), send_join > 0, remedy,
        "if all nodes of a large cluster send their join messages simultaneously, some are lost and the "
        "membership forms slowly",
        "more than 0 with %u nodes", corosync_advice->nodes);
}

static void check_election_timeout(const struct inspection *in, struct times *t)
{
    int64_t election = max_timeout_across_hosts(in, "election_ms", ELECTION_MS),
            commit =
                max_timeout_across_hosts(in, "commit_ms", election > ELECTION_MS ? 5 * election : COMMIT_MS);

    if (election > 0) {
        record_timeout_bound(
            add_timeout_row(t, election, CLUSTERD, "election_ms"), election < commit,
            "remove election_ms and commit_ms from clusterd.conf",
            "the wait before the nodes replace an unresponsive coordinator (election_ms) must be shorter "
            "than the time that a coordinator has to store a change (commit_ms)",
            "less than commit_ms (%s)", duration_text(commit).text);
    }
}

/* ---- loss of quorum ---- */

static void check_no_quorum_timeout(const struct inspection *in, struct times *t, int64_t detection_ms)
{
    int64_t all = timing_get_option_value(in->options, "no_quorum_timeout_ms");
    struct timing_constraint o;

    if (all != 0 && detection_ms != 0) {
        timing_check_no_quorum_timeout(&o, all, detection_ms);
        add_enforced_timeout_row(t, "cluster option", &o);
    }
}

/* For each VM whose stop_timeout_ms exceeds the default, checks that no_quorum_timeout_ms leaves it that
 * much time. Otherwise a node that loses quorum could kill the VM while its guest is still shutting down. */
static void check_stop_timeouts(const struct inspection *in, struct times *t)
{
    int64_t share = FORCE_PERCENT - BEGIN_PERCENT,
            room = timing_get_option_value(in->options, "no_quorum_timeout_ms") * share / 100;
    struct vm_settings dflt;
    char remedy[120];

    vm_settings_init(&dflt);
    JSON_EACH(in->stops, it)
    {
        int64_t ms = json_object_get_int64(json_object_iter_peek_value(&it));

        if (room != 0 && ms > dflt.stop_timeout_ms) {
            (void)snprintf(remedy, sizeof remedy, "clusterctl option set no_quorum_timeout_ms=%" PRId64,
                           ms * 100 / share);
            record_timeout_bound(
                add_timeout_row(t, ms, "VM setting", "stop_timeout_ms of %.60s",
                                json_object_iter_peek_name(&it)),
                ms <= room, remedy,
                "a node that loses quorum kills its VMs when this percentage of no_quorum_timeout_ms has "
                "passed, even if a guest is still shutting down",
                "at most %s, %" PRId64 " %% of no_quorum_timeout_ms", duration_text(room).text, share);
        }
    }
}

static void check_restart_grace(const struct inspection *in, struct times *t)
{
    struct timing_constraint o;

    if (out_length(in->options) > 0) {
        timing_check_restart_grace(&o, timing_get_option_value(in->options, "restart_grace_ms"));
        add_enforced_timeout_row(t, "cluster option", &o);
    }
}

/* ---- fencing ---- */

/* Returns the watchdog device that clusterd.conf names. /dev/watchdog, or a link to it, means the first
 * device. */
static struct json_object *find_watchdog_device(struct json_object *devices, const char *path)
{
    const char *slash = strrchr(path, '/');

    for (size_t i = 0; slash != NULL && i < out_length(devices); i++) {
        if (strcmp(judge_get_text_or_dash(json_object_array_get_idx(devices, i), "device"), slash + 1) == 0) {
            return json_object_array_get_idx(devices, i);
        }
    }
    return out_length(devices) > 0 ? json_object_array_get_idx(devices, 0) : NULL;
}

/* Returns how long the node's watchdog can take to reset it, in ms, or 0 if clusterd uses no watchdog
 * there. */
static int64_t node_watchdog_reset_ms(const struct inspection *in, const char *node)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *timing = judge_get_host_topic_facts(&in->host[i], "timing");

        if (strcmp(in->host[i].host, node) == 0 && out_get(timing, "watchdog") != NULL) {
            struct json_object *d =
                find_watchdog_device(out_get(judge_get_host_topic_facts(&in->host[i], "watchdog"), "devices"),
                                     judge_get_text_or_dash(timing, "watchdog"));

            return 1000 * member_as_int(d, "timeout") *
                   watchdog_expiries_until_reset(judge_get_text_or_dash(d, "identity"));
        }
    }
    return 0;
}

static void check_watchdogs(const struct inspection *in, struct times *t)
{
    struct json_object *nodes = out_get(in->status, "nodes");

    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *n = json_object_array_get_idx(nodes, i);
        const char *name = judge_get_text_or_dash(n, "name");
        int64_t takeover = member_as_int(n, "takeover_ms"), dog = node_watchdog_reset_ms(in, name),
                least = timing_get_option_value(in->options, "no_quorum_timeout_ms") + dog;

        if (takeover > 0) {
            record_timeout_bound(
                set_row_title(
                    add_timeout_row(t, takeover, "computed", "takeover from %s without a fence", name),
                    "self-fencing of %s", name),
                takeover > least,
                "restart clusterd on that node, so that it reports its current watchdog timeout to the "
                "cluster",
                "this is how long the cluster waits before it restarts a lost node's VMs elsewhere; by then "
                "the node must have stopped them or been reset by its watchdog",
                "more than %s (no_quorum_timeout_ms plus the watchdog timeout)", duration_text(least).text);
        }
    }
}

/* Returns the average duration of one power status query to the fence device, or 0 if it was not tested.
 * The device's test made one query for each of its nodes. */
static int64_t fence_status_query_duration_ms(struct json_object *fence)
{
    struct json_object *test = out_get(fence, "test");
    int64_t nodes = (int64_t)out_length(out_get(fence, "nodes"));

    return out_is_null(test, "ended") || nodes == 0 ? 0
                                                    : (out_time_ms(judge_get_text_or_dash(test, "ended")) -
                                                       out_time_ms(judge_get_text_or_dash(test, "started"))) /
                                                          nodes;
}

int64_t timing_estimate_fencing_ms(struct json_object *fence)
{
    struct json_object *parameters = out_get(fence, "parameters");
    int64_t look = fence_status_query_duration_ms(fence),
            waits_s = member_as_int(parameters, "power_wait") + member_as_int(parameters, "delay");

    return look > 0 ? FENCE_REQUESTS * look + 1000 * waits_s : 0;
}

/* Checks that each fence device can power a host off well within fence_timeout_ms. */
static void check_fence_devices_fit_timeout(const struct inspection *in, struct times *t)
{
    int64_t all = timing_get_option_value(in->options, "fence_timeout_ms");
    char remedy[120];

    for (size_t i = 0; i < out_length(in->fences); i++) {
        struct json_object *fence = json_object_array_get_idx(in->fences, i);
        int64_t needs = timing_estimate_fencing_ms(fence);

        if (needs > 0 && all != 0) {
            (void)snprintf(remedy, sizeof remedy, "clusterctl option set fence_timeout_ms=%" PRId64,
                           2 * needs);
            /* released wording: the name is the test's id */
            record_timeout_bound(
                set_row_title(add_timeout_row(t, needs, "measured", "'%.60s' switches off",
                                              judge_get_text_or_dash(fence, "name")),
                              "fencing with '%.60s'", judge_get_text_or_dash(fence, "name")),
                2 * needs <= all, remedy,
                "a fence agent that exceeds fence_timeout_ms is killed, which delays the recovery of a lost "
                "node's VMs",
                "at most half of fence_timeout_ms (%s)", duration_text(all).text);
        }
    }
}

/* ---- NFS leases ---- */

static bool row_name_is_unused(const struct times *t, const char *name)
{
    for (unsigned i = 0; i < t->n; i++) {
        if (strcmp(t->row[i].name, name) == 0) {
            return false;
        }
    }
    return true;
}

static void check_nfs_leases(struct json_object *mounts, struct times *t)
{
    for (size_t i = 0; i < out_length(mounts); i++) {
        struct json_object *m = json_object_array_get_idx(mounts, i);
        int64_t lease = 1000 * out_int(m, "lease_s");
        char name[80];

        (void)snprintf(name, sizeof name, "lease of %s", judge_get_text_or_dash(m, "path"));
        if (lease > 0 && row_name_is_unused(t, name)) {
            record_timeout_bound(
                set_row_title(add_timeout_row(t, lease, "the NFS server", "%s", name), "NFS %s", name),
                lease < LOCKS_MS, "restore the default lease on the NFS server (lease-time in /etc/nfs.conf)",
                "unless a failed host's disk locks are released, its VMs stay down until the lease expires",
                "less than %s", duration_text(LOCKS_MS).text);
        }
    }
}

void timing_collect_timeouts(const struct inspection *in, struct times *t)
{
    struct ring measured;
    int64_t ring;

    t->n = 0;
    ring_init(&measured, in);
    ring = check_token_and_consensus_timeouts(in, t);
    check_token_timeout_fits_network(in, &measured, t);
    check_send_join_setting(in, &measured, t);
    check_link_timeout(in, t);
    check_link_restore_time(in, t);
    check_election_timeout(in, t);
    check_no_quorum_timeout(in, t, ring);
    check_stop_timeouts(in, t);
    check_restart_grace(in, t);
    check_watchdogs(in, t);
    check_fence_devices_fit_timeout(in, t);
    for (unsigned i = 0; i < in->hosts; i++) {
        check_nfs_leases(out_get(judge_get_host_topic_facts(&in->host[i], "volumes"), "mounts"), t);
    }
}

void timing_print_timeout_table(const struct times *t)
{
    static const char *const titles[] = {"SETTING", "VALUE", "SET IN", "MUST BE", "REASON"};
    struct table *table = table_new(5);

    for (size_t i = 0; i < 5; i++) {
        table_cell(table, "%s", titles[i]);
    }
    for (unsigned i = 0; i < t->n; i++) {
        const struct time_row *r = &t->row[i];

        table_cell(table, "%s%s", r->verdict == PASSED ? "" : "! ", r->title);
        table_cell(table, "%s", r->value);
        table_cell(table, "%s", r->set);
        table_cell(table, "%s", r->bound);
        table_cell(table, "%s", r->why);
    }
    table_print(table, 0);
}
