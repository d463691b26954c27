/* hosts.c - validates and configures the hosts of a cluster setup, and waits for them to join. */
#include "setup.h"

#include "common/clock.h"
#include "advice.h"
#include "host/ask.h"
#include "request/client.h"
#include "forecast.h"
#include "next.h"
#include "output/output.h"
#include "validate/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONFIGURE_MS 300000 /* time limit to configure a host, even a busy one starting its services */
#define WAIT_MS      180000
#define ALONE_MS     5000 /* wait this long for a new cluster to form before sending `cluster create` */
#define LEVEL_MS     30000
#define POLL_MS      300

/*
 * Whether setup ignores this validation result. It ignores:
 * - problems of the existing cluster, such as missing fence devices or nodes that an interrupted setup did
 *   not reach, because they must not block a join;
 * - warnings about what setup itself is about to fix (the table `fixed`).
 */
static bool is_ignored_by_setup(struct json_object *topic, struct json_object *test)
{
    static const char *const later[] = {"cluster", "vms", "certificates"};
    static const char *const fixed[][2] = {
        {"libvirt", "AppArmor"}, {"libvirt", "hook"}, {"libvirt", "libvirt-guests"}, {"network", "ports"}};
    const char *name = out_text(topic, "topic"), *id = out_text(test, "test");

    for (size_t i = 0; i < sizeof later / sizeof *later; i++) {
        if (strcmp(name, later[i]) == 0) {
            return true;
        }
    }
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (strcmp(name, fixed[i][0]) == 0 && strcmp(id, fixed[i][1]) == 0) {
            return strcmp(out_text(test, "result"), "warning") == 0;
        }
    }
    return strcmp(name, "network") == 0 && strcmp(id, "corosync") == 0;
}

static bool is_kvm_test(struct json_object *topic, struct json_object *test)
{
    return strcmp(out_text(topic, "topic"), "processors") == 0 && strcmp(out_text(test, "test"), "KVM") == 0;
}

int setup_validate_hosts(struct cli *c, struct validation *v)
{
    /* When a host joins, do not require KVM on it if KVM does not work on the local node either, as in a
     * lab cluster. */
    const char *kvm = get_text(judge_get_host_topic_facts(&v->in.host[0], "processors"), "kvm");
    bool emulates = v->in.joining != NULL && kvm != NULL && strcmp(kvm, "works") != 0;
    const char *html = cli_value(c, "html");
    AUTO_JSON struct json_object *document = NULL;
    int rc;

    json_object_put(v->in.status); /* validate only the hosts, not their cluster */
    v->in.status = NULL;
    validate_probe_hosts_and_cluster(c, v);
    validate_evaluate_collected_data(v);
    findings_remove_matching(&v->findings, is_ignored_by_setup);
    if (emulates) {
        cli_warn(c, "warning: KVM does not work on this node, so it is not required on the other hosts");
        findings_remove_matching(&v->findings, is_kvm_test);
    }
    document = report_build_json(v);
    if (findings_overall_verdict(&v->findings) != PASSED && !c->json && !c->xml) {
        report_print(document, false);
    }
    rc = html != NULL ? report_write_html(c, document, html) : 0;
    if (rc != 0 || findings_overall_verdict(&v->findings) != FAILED) {
        return rc;
    }
    if (cli_flag(c, "force")) {
        cli_warn(c, "warning: %u validation tests failed; continuing because of --force",
                 v->findings.count[FAILED]);
        return 0;
    }
    return cli_refuse(
        c, RC_REFUSED,
        "fix the problems in the validation report and repeat the command, or add --force to continue anyway",
        "%u validation tests failed; nothing was changed", v->findings.count[FAILED]);
}

/* Prints what was done on one host, and appends it to `report` for the JSON or XML document. */
static int report_host_configuration_result(struct cli *c, const struct setup_node *n,
                                            struct asked *host_reply, struct json_object *report)
{
    struct json_object *done = out_get(host_reply->result, "done"),
                       *notes = out_get(host_reply->result, "notes"), *o;

    if (host_reply->result == NULL) {
        return cli_fail(c, &host_reply->err, "cannot configure %s", n->name);
    }
    for (size_t i = 0; i < out_length(done); i++) {
        cli_note(c, "%s: %s", n->name, out_clean(text_at(done, i)));
    }
    for (size_t i = 0; i < out_length(notes); i++) {
        cli_note(c, "%s: manual step required: %s", n->name, out_clean(text_at(notes, i)));
    }
    o = json_object_new_object();
    put_text(o, "host", n->name);
    put_json(o, "done", json_object_get(done));
    put_json(o, "notes", json_object_get(notes));
    append_json(report, o);
    return 0;
}

/* Runs the action `configure` on each node whose request is not NULL. Takes ownership of the requests. */
static int configure_hosts(struct cli *c, const struct setup_plan *plan,
                           struct json_object **request_per_node, struct json_object *report)
{
    struct asked asked[SETUP_NODES] = {{.host = NULL}};
    const struct setup_node *node[SETUP_NODES];
    unsigned n = 0;
    int rc = 0;

    for (unsigned i = 0; i < plan->nodes; i++) {
        if (request_per_node[i] != NULL) {
            node[n] = &plan->node[i];
            asked[n++] = (struct asked){.host = plan->node[i].host,
                                        .way = plan->node[i].here ? ASK_HERE : ASK_SSH,
                                        .request = request_per_node[i]};
        }
    }
    ask_hosts_in_parallel("configure", asked, n, CONFIGURE_MS);
    for (unsigned i = 0; i < n; i++) {
        int one = report_host_configuration_result(c, node[i], &asked[i], report);

        rc = rc != 0 ? rc : one;
        json_object_put(asked[i].request);
        json_object_put(asked[i].result);
    }
    return rc;
}

int setup_configure_hosts(struct cli *c, const struct setup_plan *plan, const struct secrets *s,
                          unsigned first_node, unsigned end_node, struct json_object *report)
{
    struct json_object *request[SETUP_NODES] = {NULL};

    for (unsigned i = first_node; i < end_node; i++) {
        request[i] = secrets_build_configure_request(s, plan, &plan->node[i]);
    }
    return configure_hosts(c, plan, request, report);
}

int setup_set_extra_trusted_ca_on_hosts(struct cli *c, const struct setup_plan *plan,
                                        const char *ca_certificate, struct json_object *report)
{
    struct json_object *request[SETUP_NODES] = {NULL};

    for (unsigned i = 0; i < plan->nodes; i++) {
        request[i] = json_object_new_object();
        put_text(request[i], "cluster", plan->cluster);
        put_text(request[i], "trust", ca_certificate);
    }
    return configure_hosts(c, plan, request, report);
}

/* Lists the plan's nodes that have not joined yet, such as "node2, node3". Returns their number. */
static unsigned list_absent_nodes(const struct setup_plan *plan, struct json_object *quorum_reply, char *out,
                                  size_t size)
{
    struct json_object *members = out_get(quorum_reply, "members");
    unsigned n = 0;
    size_t at = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < plan->nodes; i++) {
        bool there = false;

        for (size_t k = 0; k < out_length(members); k++) {
            struct json_object *m = json_object_array_get_idx(members, k);

            there = there || (strcmp(out_text(m, "name"), plan->node[i].name) == 0 &&
                              out_bool(m, "present") && out_int(m, "votes") > 0);
        }
        if (!there && at < size) {
            at += (size_t)snprintf(out + at, size - at, "%s%s", n++ > 0 ? ", " : "", plan->node[i].name);
        }
    }
    return n;
}

/* Whether all nodes are present but have not formed a cluster, so that setup must send `cluster create`.
 * They wait for this confirmation if a host was in another cluster before; running setup counts as giving
 * it. */
static bool needs_cluster_create_command(const struct setup_plan *plan, struct json_object *quorum_reply)
{
    struct json_object *members = out_get(quorum_reply, "members");
    unsigned counted = 0;

    for (size_t i = 0; i < out_length(members); i++) {
        counted += out_bool(json_object_array_get_idx(members, i), "counted");
    }
    return plan->empty && counted == plan->nodes && strcmp(out_text(quorum_reply, "role"), "empty") == 0;
}

int setup_wait_for_nodes_and_quorum(struct cli *c, const struct setup_plan *plan, struct json_object **quorum)
{
    int64_t begin = monotonic_ms(), until = begin + (c->timeout_ms >= 0 ? c->timeout_ms : WAIT_MS);
    bool created = false;
    struct err err = ERR_INIT;
    char names[512] = "";

    *quorum = NULL;
    do {
        json_object_put(*quorum);
        *quorum = NULL;
        if (client_call(c, "quorum", NULL, quorum, &err) == 0 &&
            list_absent_nodes(plan, *quorum, names, sizeof names) == 0 && out_bool(*quorum, "quorate")) {
            return 0;
        }
        if (!created && monotonic_ms() - begin > ALONE_MS && needs_cluster_create_command(plan, *quorum)) {
            AUTO_JSON struct json_object *answer = NULL;

            created = client_call(c, "cluster create", NULL, &answer, &err) == 0;
        }
        client_pause(c, POLL_MS);
    } while (monotonic_ms() < until);
    if (*quorum == NULL) {
        return cli_fail(c, &err, "the hosts are configured, but clusterd is not responding on this host");
    }
    if (names[0] != '\0') {
        return cli_refuse(c, RC_TIMED_OUT,
                          "check that UDP port 5405 is open between all hosts, and read the logs on the "
                          "missing hosts: journalctl -b -u corosync -u clusterd",
                          "timed out: the hosts are configured, but %s %s not joined the cluster yet", names,
                          strchr(names, ',') != NULL ? "have" : "has");
    }
    return cli_refuse(c, RC_TIMED_OUT, "show the votes: clusterctl quorum",
                      "timed out waiting for quorum: %s", out_text(*quorum, "problem"));
}

void setup_wait_for_feature_level(struct cli *c, unsigned level)
{
    for (int64_t until = monotonic_ms() + LEVEL_MS; monotonic_ms() < until; client_pause(c, POLL_MS)) {
        AUTO_JSON struct json_object *quorum = NULL;

        if (client_call(c, "quorum", NULL, &quorum, NULL) == 0 && out_int(quorum, "feature_level") >= level) {
            return;
        }
    }
}

void setup_print_result(struct cli *c, const struct setup_plan *plan, const struct inspection *in,
                        struct json_object *report, struct json_object *quorum)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    struct json_object *names = json_object_new_array();
    struct forecast forecast = {0};

    for (unsigned i = 0; i < plan->nodes; i++) {
        append_text(names, plan->node[i].name);
    }
    put_text(document, "name", plan->cluster);
    put_json(document, "nodes", names);
    put_json(document, "hosts", json_object_get(report));
    if (plan->nodes > 1) {
        forecast_init(&forecast, c, in);
        put_json(document, "failover", forecast_to_json(&forecast));
    }
    if (!output_document(c, document, "setup")) {
        printf("cluster '%s' is running on %s: %" PRId64 " of %" PRId64 " votes present\n", plan->cluster,
               out_join(names), out_int(quorum, "votes"), out_int(quorum, "expected_votes"));
        forecast_print_failover_time(&forecast);
        advice_print_after_setup(plan, in, &forecast, quorum);
        next_print_steps_after_setup(c, plan, in, quorum);
    }
}
