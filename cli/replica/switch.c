#include "switch.h"

#include <stdio.h>
#include <string.h>

#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "received.h"
#include "common/clock.h"
#include "common/units.h"

/* Time limit for one action of `replicas`, which might first have to write received changes into the disk
 * images. */
#define CALL_MS        1800000
#define TAKE_OVER_MS   172800000 /* encrypted disks are copied in full */
#define BUSY_MS        120000 /* how long to retry while the replica is busy, for example receiving an update */
#define BEAT_MS        400    /* poll interval; shorter than FAILOVER_REFRESH_MS */
#define FIRST_REPLY_MS 20000  /* how long to wait for the primary site's first response */
#define SILENT_MS      600000 /* how long the primary site is allowed to be silent after its first response */

int switch_run_action_retry_if_busy(struct cli *c, const char *action, struct json_object *request,
                                    struct json_object **result, struct err *err)
{
    int64_t until = monotonic_ms() + BUSY_MS;
    int rc;

    do {
        *err = (struct err)ERR_INIT;
        rc = replicas_run_local_action(
            action, request, strcmp(action, "take-over") == 0 ? TAKE_OVER_MS : CALL_MS, result, err);
    } while (rc == RC_BUSY && monotonic_ms() < until && (client_pause(c, BEAT_MS), true));
    return rc;
}

/* ---- requesting the handover ---- */

struct handover_request {
    struct cli *c;
    const char *name, *site;
    struct json_object *request; /* {"folder", "wish"} */
    int64_t begun, last;         /* last: time of the site's last response, or 0 */
    int64_t said_ms;
    char said[400];
};

static int report_handover_timeout(struct handover_request *a, const char *why)
{
    return cli_refuse(
        a->c, RC_TIMED_OUT,
        "the failover is cancelled; the VM continues at the primary site when that site learns of this. If "
        "the primary site is down and the VM is off there, run the failover again with --unplanned",
        "%s: site '%s' %s", a->name, a->site, why);
}

/* K4: a site without quorum might keep its VMs running. */
static int refuse_because_site_is_running(struct handover_request *a)
{
    return cli_refuse(a->c, RC_REFUSED,
                      "restore that site's quorum and try again; or power off its hosts, then run the "
                      "failover again with --unplanned",
                      "%s: site '%s' is running, but has no quorum to hand over the VM, which may still be "
                      "running there (K4)",
                      a->name, a->site);
}

/* Evaluates the primary site's latest response. Returns 1 to poll again, or the code of the printed error.
 * Returns 0 if the VM was handed over, and fills *out. Also returns 0, without filling *out, if the site
 * has not responded at all within FIRST_REPLY_MS. */
static int check_handover_reply(struct handover_request *a, struct json_object *answer,
                                struct switch_handover *out)
{
    const char *state = out_text(answer, "state"), *said = out_text(answer, "said");
    int64_t now = monotonic_ms();

    if (out_int(answer, "said_ms") != a->said_ms) {
        a->said_ms = out_int(answer, "said_ms");
        a->last = now;
    }
    if (strcmp(state, "called-off") == 0) {
        return cli_refuse(a->c, RC_REFUSED, NULL, "%s: site '%s' did not release the VM for failover: %s",
                          a->name, a->site, said[0] != '\0' ? said : "the failover was cancelled");
    }
    if (said[0] != '\0' && strcmp(said, a->said) != 0) {
        (void)snprintf(a->said, sizeof a->said, "%s", said);
        cli_note(a->c, "%s: %s", a->name, said);
    }
    if (strcmp(state, "given") == 0) {
        *out = (struct switch_handover){out_int(a->request, "wish"), out_bool(answer, "ran"),
                                        out_int(answer, "still_ms")};
        return 0;
    }
    if (a->last == 0 && now - a->begun < FIRST_REPLY_MS) {
        return 1;
    }
    if (a->last == 0) {
        return out_bool(answer, "no_quorum") ? refuse_because_site_is_running(a) : 0;
    }
    if (a->c->timeout_ms >= 0 && now - a->begun > a->c->timeout_ms) {
        return report_handover_timeout(a, "did not hand over the VM before the timeout");
    }
    return now - a->last < SILENT_MS ? 1 : report_handover_timeout(a, "stopped responding");
}

static int await_handover(struct handover_request *a, struct switch_handover *out)
{
    int rc = 1;

    while (rc == 1) {
        struct json_object *answer = NULL;
        struct err err = ERR_INIT;

        client_pause(a->c, BEAT_MS);
        if (replicas_run_local_action("await", a->request, CALL_MS, &answer, &err) != 0) {
            return cli_fail(a->c, &err, "cannot check whether the other site has handed over VM '%s'",
                            a->name);
        }
        rc = check_handover_reply(a, answer, out);
        json_object_put(answer);
    }
    return rc;
}

/* Checks that a node has enough free memory. Otherwise the VM would stop at the primary site, but could
 * not start here. */
static int check_some_node_has_memory_for_vm(struct cli *c, const char *vm_name, int64_t needs_mib)
{
    struct json_object *result = NULL, *nodes;
    int64_t most = 0;
    int rc = query_get(c, "node list", NULL, &result, "check the free memory of the nodes");

    nodes = out_get(result, "nodes");
    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *o = json_object_array_get_idx(nodes, i);
        int64_t free = out_int(o, "memory_mib") - out_int(o, "memory_used_mib");

        if (strcmp(out_text(o, "state"), "online") == 0 && strcmp(out_text(o, "mode"), "active") == 0) {
            most = free > most ? free : most;
        }
    }
    json_object_put(result);
    return rc != 0 || most >= needs_mib
               ? rc
               : cli_refuse(c, RC_REFUSED,
                            "stop or migrate VMs to free memory on one node; to see the memory usage: "
                            "clusterctl node list",
                            "VM '%s' needs %s of memory, but no node at this site has more than %s free",
                            vm_name, mib_text((uint64_t)needs_mib).text, mib_text((uint64_t)most).text);
}

int switch_check_vm_can_resume_here(struct cli *c, struct json_object *replica)
{
    AUTO_JSON struct json_object *args = client_args("folder", out_text(replica, "folder"), NULL),
                                 *answer = NULL;
    struct err err = ERR_INIT;
    int rc = query_option_pairs(c, "network", "networks",
                                "use the form OLD=NEW, for example --network br0=lan", args);

    if (rc == 0 && cli_flag(c, "pre-copy")) {
        AUTO_JSON struct json_object *checked = NULL;

        rc = query_get(c, "replica live", NULL, &checked, "receive the memory of a running VM");
    }
    if (rc == 0 && switch_run_action_retry_if_busy(c, "fits", args, &answer, &err) != 0) {
        rc = cli_fail(c, &err, "cannot fail over VM '%s' from site '%s'", out_text(replica, "vm"),
                      out_text(replica, "site"));
    }
    return rc != 0
               ? rc
               : check_some_node_has_memory_for_vm(c, out_text(replica, "vm"), out_int(answer, "memory_mib"));
}

int switch_request_vm_handover(struct cli *c, struct json_object *replica, struct switch_handover *out)
{
    struct handover_request a = {.c = c, .name = out_text(replica, "vm"), .site = out_text(replica, "site")};
    AUTO_JSON struct json_object *answer = NULL;
    struct err err = ERR_INIT;
    int rc;

    *out = (struct switch_handover){0, true, 0};
    a.request = client_args("folder", out_text(replica, "folder"), NULL);
    put_bool(a.request, "memory", cli_flag(c, "live"));
    put_bool(a.request, "precopy", cli_flag(c, "pre-copy"));
    a.begun = monotonic_ms();
    rc = switch_run_action_retry_if_busy(c, "wish", a.request, &answer, &err);
    if (rc != 0) {
        rc = cli_fail(c, &err, "cannot ask the primary site to hand over VM '%s'", a.name);
    } else {
        put_json(a.request, "wish", json_object_get(out_get(answer, "wish")));
        cli_note(c, "%s: requesting the handover from site '%s'", a.name, a.site);
        rc = await_handover(&a, out);
        if (out->wish == 0) {
            switch_notify_primary_of_outcome(c, replica, false);
        }
    }
    json_object_put(a.request);
    return rc;
}

void switch_notify_primary_of_outcome(struct cli *c, struct json_object *replica, bool vm_taken_over)
{
    AUTO_JSON struct json_object *args = client_args("folder", out_text(replica, "folder"), NULL),
                                 *answer = NULL;
    struct err err = ERR_INIT;

    put_bool(args, "taken", vm_taken_over);
    if (switch_run_action_retry_if_busy(c, "unwish", args, &answer, &err) != 0) {
        cli_note(c, "%s: cannot notify site '%s' that %s: %s", out_text(replica, "vm"),
                 out_text(replica, "site"),
                 vm_taken_over ? "this site has taken over the VM" : "the failover was cancelled", err.msg);
    }
}

/* ---- reverse replication ---- */

/* Whether this cluster can send replicas to the site. */
static bool can_send_to_site(struct cli *c, const char *site)
{
    struct json_object *result = NULL, *sites;
    struct err err = ERR_INIT;
    bool open = false;

    (void)client_call(c, "site list", NULL, &result, &err);
    sites = out_get(result, "sites");
    for (size_t i = 0; i < out_length(sites); i++) {
        struct json_object *o = json_object_array_get_idx(sites, i);

        open = open || (strcmp(out_text(o, "name"), site) == 0 && !out_is_null(o, "addresses"));
    }
    json_object_put(result);
    return open;
}

void switch_start_reverse_replication(struct cli *c, struct json_object *replica)
{
    static const char *const how[][2] = {{"every_ms", "every_ms"}, {"keep", "points"}, {"limit", "limit"}};
    const char *name = out_text(replica, "vm"), *site = out_text(replica, "site");
    struct json_object *args, *result = NULL;
    struct err err = ERR_INIT;

    if (!can_send_to_site(c, site)) {
        cli_note(c,
                 "%s: the VM is not replicated back, because site '%s' does not accept replicas from this "
                 "site. At that site, run: clusterctl site accept NAME --volume VOLUME. At this site, run "
                 "the command that it prints, then: clusterctl replica add %s --to %s",
                 name, site, name, site);
        return;
    }
    args = client_args("vm", name, "site", site, NULL);
    for (size_t i = 0; i < sizeof how / sizeof how[0]; i++) {
        if (out_int(replica, how[i][0]) > 0) {
            put_json(args, how[i][1], json_object_get(out_get(replica, how[i][0])));
        }
    }
    if (client_call(c, "replica add", args, &result, &err) == 0) {
        cli_note(c, "%s: reverse replication to site '%s' started", name, site);
    } else {
        cli_note(c, "%s: cannot start reverse replication to site '%s': %s", name, site, err.msg);
    }
    json_object_put(result);
}
