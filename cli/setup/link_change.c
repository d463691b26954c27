/*
 * link_change.c - `cluster link add` and `cluster link remove`. The hosts' steps (agents/host/link.c) run
 * over SSH, so that a rollback does not depend on corosync. The cluster works after every step, and an
 * interrupted command can be repeated.
 */
#include <stdio.h>

#include "common/clock.h"
#include "host/ask.h"
#include "link_plan.h"
#include "output/output.h"
#include "request/client.h"
#include "setup.h"

#define STEP_MS    180000
#define CONNECT_MS 40000 /* a new link counts as connected after LINK_RESTORE_MS */
#define POLL_MS    2000

struct change {
    struct cli *cli;
    struct validation v;
    struct link_plan plan;
    struct asked asked[SETUP_NODES]; /* owns each host's last request and reply */
    /* Owned: each host's list of the texts of its corosync.conf, from the original to the newest draft. */
    struct json_object *texts[SETUP_NODES];
    bool written; /* some host's file may have changed */
    struct err err;
};

/* ---- asking the hosts ---- */

static void set_request(struct change *ch, unsigned host, struct json_object *request)
{
    const struct setup_node *node = &ch->plan.cluster.node[host];

    json_object_put(ch->asked[host].request);
    json_object_put(ch->asked[host].result);
    ch->asked[host] =
        (struct asked){.host = node->host, .way = node->here ? ASK_HERE : ASK_SSH, .request = request};
}

/* Sends the requests, and returns the first error. */
static int send_requests(struct change *ch, const char *action, unsigned hosts)
{
    ask_hosts_in_parallel(action, ch->asked, hosts, STEP_MS);
    for (unsigned i = 0; i < hosts; i++) {
        struct json_object *done = out_get(ch->asked[i].result, "done");

        for (size_t k = 0; k < out_length(done); k++) {
            cli_note(ch->cli, "%s: %s", ch->asked[i].host, out_clean(text_at(done, k)));
        }
        if (ch->asked[i].result != NULL) {
            continue;
        }
        ch->err = ch->asked[i].err;
        err_wrap(&ch->err, "%s", ch->asked[i].host);
        return ch->err.rc;
    }
    return 0;
}

/* Takes ownership of the request. */
static int ask_all(struct change *ch, const char *action, struct json_object *request)
{
    for (unsigned i = 0; i < ch->plan.cluster.nodes; i++) {
        set_request(ch, i, json_object_get(request));
    }
    json_object_put(request);
    return send_requests(ch, action, ch->plan.cluster.nodes);
}

/* ---- the steps ---- */

static int open_firewalls(struct change *ch)
{
    struct json_object *request =
        json_tokener_parse("{\"step\": \"firewall\", \"peers\": [{\"addresses\": []}]}");
    struct json_object *addresses =
        get_json(json_object_array_get_idx(get_json(request, "peers"), 0), "addresses");

    for (unsigned i = 0; i < ch->plan.cluster.nodes; i++) {
        append_text(addresses, ch->plan.cluster.node[i].address[ch->plan.link]);
    }
    return ask_all(ch, "link", request);
}

static struct json_object *new_addresses_by_node_id(const struct link_plan *p)
{
    struct json_object *addresses = json_object_new_object();

    for (unsigned i = 0; i < p->cluster.nodes; i++) {
        put_text(addresses, cli_format("%u", p->cluster.node[i].id).text,
                 p->cluster.node[i].address[p->link]);
    }
    return addresses;
}

static const char *newest_text(const struct change *ch, unsigned host)
{
    return text_at(ch->texts[host], list_length(ch->texts[host]) - 1);
}

static int draft_files(struct change *ch, bool all_timers)
{
    const struct link_plan *p = &ch->plan;
    struct json_object *request = client_args("step", "draft", NULL);

    put_int(request, "link", p->link);
    put_json(request, "addresses", p->remove ? NULL : new_addresses_by_node_id(p));
    put_int(request, "timed_links", all_timers ? (1U << p->cluster.links) - 1 : 1U << p->link);
    put_int(request, "ping_interval", PING_MS);
    put_int(request, "ping_timeout", p->ping_timeout);
    put_int(request, "pong_count", p->pong_count);
    if (ask_all(ch, "link", request) != 0) {
        return ch->err.rc;
    }
    for (unsigned i = 0; i < p->cluster.nodes; i++) {
        const char *old = get_text(ch->asked[i].result, "old"), *new = get_text(ch->asked[i].result, "new");

        if (old == NULL || new == NULL) {
            return err_set(&ch->err, RC_FAILED, "%s has not sent its corosync.conf", ch->asked[i].host);
        }
        if (ch->texts[i] == NULL) {
            ch->texts[i] = json_object_new_array();
            append_text(ch->texts[i], old);
        }
        append_text(ch->texts[i], new);
    }
    return 0;
}

static int write_files(struct change *ch, bool original)
{
    for (unsigned i = 0; i < ch->plan.cluster.nodes; i++) {
        struct json_object *request = client_args("step", "write", NULL);

        put_text(request, "text", original ? text_at(ch->texts[i], 0) : newest_text(ch, i));
        put_json(request, "known", json_object_get(ch->texts[i]));
        set_request(ch, i, request);
    }
    ch->written = true;
    return send_requests(ch, "link", ch->plan.cluster.nodes);
}

static int reload_corosync(struct change *ch)
{
    set_request(ch, 0, client_args("step", "reload", NULL));
    return send_requests(ch, "link", 1);
}

static int verify_hosts(struct change *ch, bool all_timers)
{
    int rc = ask_all(ch, "inspect", json_tokener_parse("{\"topics\": [\"network\", \"timing\"]}"));

    for (unsigned i = 0; i < ch->plan.cluster.nodes && rc == 0; i++) {
        struct inspected host = {.host = ch->asked[i].host, .facts = ch->asked[i].result};

        rc = link_plan_verify(&ch->plan, &host, all_timers, &ch->err);
    }
    return rc;
}

static int reconfigure(struct change *ch, bool all_timers)
{
    int64_t until;

    if (draft_files(ch, all_timers) != 0 || write_files(ch, false) != 0 || reload_corosync(ch) != 0) {
        return ch->err.rc;
    }
    until = monotonic_ms() + (ch->cli->timeout_ms >= 0 ? ch->cli->timeout_ms : CONNECT_MS);
    while (verify_hosts(ch, all_timers) != 0) {
        if (monotonic_ms() >= until) {
            return ch->err.rc;
        }
        client_pause(ch->cli, POLL_MS);
    }
    return 0;
}

/* The old links get their short timeout last. Without a working second link, it would turn a brief loss of
 * packets into an outage of LINK_RESTORE_MS. */
static int add_link(struct change *ch)
{
    if (open_firewalls(ch) != 0) {
        return ch->err.rc;
    }
    json_object_put(ch->v.in.status); /* probe only the hosts, not their cluster */
    ch->v.in.status = NULL;
    validate_probe_hosts_and_cluster(ch->cli, &ch->v);
    if (link_plan_derive_timers(&ch->plan, &ch->v.in, &ch->err) != 0) {
        return ch->err.rc;
    }
    cli_note(ch->cli, "adding link %u, and waiting about 10 s for corosync to connect it", ch->plan.link);
    if (reconfigure(ch, false) != 0) {
        return ch->err.rc;
    }
    cli_note(ch->cli, "setting the timers of all links");
    if (reconfigure(ch, true) != 0) {
        return ch->err.rc;
    }
    if (ask_all(ch, "link", client_args("step", "certify", NULL)) != 0) {
        cli_warn(ch->cli,
                 "warning: a certificate lacks the new address; clusterd retries every five minutes: %s",
                 ch->err.msg);
    }
    return 0;
}

static int remove_link(struct change *ch)
{
    if (link_plan_derive_timers(&ch->plan, &ch->v.in, &ch->err) != 0) {
        return ch->err.rc;
    }
    return reconfigure(ch, true);
}

/* Restores as many hosts as possible, and adds the outcome to the error. */
static void roll_back(struct change *ch)
{
    struct err cause = ch->err, failure;
    bool restored = write_files(ch, true) == 0;

    if (reload_corosync(ch) == 0 && restored) {
        (void)err_set(&ch->err, cause.rc, "%s; the previous corosync.conf was restored on all hosts",
                      cause.msg);
        err_hint(&ch->err, "%s", cause.hint);
        return;
    }
    failure = ch->err;
    (void)err_set(&ch->err, cause.rc, "%.240s; the rollback also failed: %s", cause.msg, failure.msg);
    err_hint(&ch->err,
             "the hosts' links may now differ; fix the cause and repeat the command, or run: clusterctl "
             "cluster link remove %s",
             ch->cli->arg[0]);
}

/* ---- the commands ---- */

static void print_result(struct change *ch)
{
    AUTO_JSON struct json_object *document = json_object_new_object();
    char subnet[SUBNET_SIZE];

    subnet_format(&ch->plan.subnet, subnet);
    put_int(document, "number", ch->plan.link);
    put_text(document, "subnet", subnet);
    put_text(document, "state", ch->plan.remove ? "removed" : "connected");
    if (!output_document(ch->cli, document, "link")) {
        printf("corosync link %u (%s) is %s on all hosts\nTo see what a failed switch would do now: "
               "clusterctl quorum\n",
               ch->plan.link, subnet, out_text(document, "state"));
    }
}

static int change_link(struct change *ch, const char *cluster)
{
    struct cli_text what =
        cli_format("cannot %s the link in %s", ch->plan.remove ? "remove" : "add", ch->cli->arg[0]);
    struct errs all = {.n = 0};

    if (setup_plan_cluster(cluster, NULL, &ch->v.in, 0, &ch->plan.cluster, &all) != 0) {
        return cli_fail_errs(ch->cli, &all, "%s", what.text);
    }
    if (link_plan_choose_link(&ch->plan, &ch->v.in, &ch->err) == 0 &&
        (ch->plan.remove ? remove_link(ch) : add_link(ch)) == 0) {
        print_result(ch);
        return 0;
    }
    if (ch->written) {
        roll_back(ch);
    }
    return cli_fail(ch->cli, &ch->err, "%s", what.text);
}

static int run_command(struct cli *c, bool remove)
{
    struct change ch = {.cli = c, .plan.remove = remove};
    AUTO_JSON struct json_object *conf = NULL;
    struct setup_hosts hosts = {0};
    int rc;

    if (!subnet_parse(c->arg[0], &ch.plan.subnet)) {
        return cli_refuse(c, RC_USAGE, NULL, "'%.60s' is not a valid subnet (for example 10.0.2.0/24)",
                          c->arg[0]);
    }
    conf = ask_own_membership();
    if (conf == NULL) {
        return cli_refuse(c, RC_REFUSED, "run the command on a cluster node",
                          "this host does not belong to a cluster");
    }
    rc = setup_collect_hosts(c, judge_get_text_or_dash(conf, "cluster"), &hosts);
    if (rc == 0) {
        validate_inspect_hosts(c, &ch.v, hosts.name, hosts.n);
        validate_retry_inspection_over_ssh(&ch.v);
        rc = change_link(&ch, judge_get_text_or_dash(conf, "cluster"));
        validate_fini(&ch.v);
    }
    for (unsigned i = 0; i < SETUP_NODES; i++) {
        set_request(&ch, i, NULL);
        json_object_put(ch.texts[i]);
    }
    setup_hosts_fini(&hosts);
    return rc;
}

int setup_add_link(struct cli *c)
{
    return run_command(c, false);
}

int setup_remove_link(struct cli *c)
{
    return run_command(c, true);
}
