#include "setup.h"

#include "address.h"
#include "core/event.h"
#include "core/legacy.h"
#include "host/ask.h"
#include "next.h"
#include "output/output.h"
#include "request/client.h"
#include "roles.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct setup {
    struct validation v;
    struct setup_plan plan;
    struct secrets secrets;
    struct json_object *report;       /* owned; what was done on each host */
    struct json_object *new_networks; /* owned; the `network add` requests for --roles */
    struct setup_hosts hosts;
    bool quiet; /* do not print the result */
};

static bool add_host(struct setup_hosts *hosts, const char *host)
{
    char **grown = reallocarray(hosts->name, hosts->n + 1, sizeof *grown);

    if (grown != NULL) {
        hosts->name = grown;
        hosts->name[hosts->n] = strdup(host);
        hosts->n += hosts->name[hosts->n] != NULL;
    }
    return grown != NULL && hosts->n > 0;
}

/* If this host already belongs to the named cluster, adds that cluster's other nodes. Used when no other
 * hosts were listed. */
static bool add_existing_cluster_nodes(struct setup_hosts *hosts, const char *cluster)
{
    AUTO_JSON struct json_object *conf = ask_own_membership();
    struct json_object *nodes = out_get(conf, "nodes");
    bool fine = true;

    if (conf != NULL && strcmp(out_text(conf, "cluster"), cluster) == 0) {
        for (size_t i = 0; i < out_length(nodes) && fine; i++) {
            const char *name = out_text(json_object_array_get_idx(nodes, i), "name");

            fine = ask_is_local_host(name) || add_host(hosts, name);
        }
    }
    return fine;
}

int setup_collect_hosts(struct cli *c, const char *cluster, struct setup_hosts *hosts)
{
    char here[256] = "";
    bool fine;

    (void)gethostname(here, sizeof here - 1);
    fine = add_host(hosts, here);
    for (unsigned i = 1; i < c->args && fine; i++) {
        fine = ask_is_local_host(c->arg[i]) || add_host(hosts, c->arg[i]);
    }
    if (fine && hosts->n == 1) {
        fine = add_existing_cluster_nodes(hosts, cluster);
    }
    return fine ? 0 : cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
}

void setup_hosts_fini(struct setup_hosts *hosts)
{
    for (unsigned i = 0; i < hosts->n; i++) {
        free(hosts->name[i]);
    }
    free(hosts->name);
}

static int plan_setup(struct cli *c, struct setup *s)
{
    struct errs all = {.n = 0};
    int rc;

    s->v.in.networks = s->v.in.networks != NULL ? s->v.in.networks : json_object_new_array();
    rc = setup_roles_parse_option(c, s->v.in.networks, s->new_networks);
    if (rc != 0) {
        return rc;
    }
    rc = setup_plan_cluster(c->arg[0], cli_value(c, "networks"), &s->v.in, 0, &s->plan, &all);
    if (rc == 0) {
        rc = errs_keep(&all, setup_address_check(cli_value(c, "address"), &s->v.in, errs_next(&all)));
    }
    if (rc == 0 && cli_flag(c, "new-authority") && !setup_plan_ca_renewal(&s->plan)) {
        cli_note(
            c, "the certificate authority (CA) is not replaced yet, because some hosts first need a "
               "certificate from the current CA; when this setup has finished, repeat it to replace the CA");
    }
    return rc != 0 ? cli_fail_errs(c, &all, "cannot set up cluster '%.64s'", c->arg[0])
                   : setup_validate_hosts(c, &s->v);
}

/*
 * Installs corosync's configuration and key, and the certificates, on all hosts. The local host comes
 * first, so that a repeated setup finds the same files here.
 * When the CA is replaced, all hosts trust the new CA before any gets a new certificate, and trust the old
 * CA until all have one. Migrations therefore work throughout.
 */
static int distribute_secrets(struct cli *c, struct setup *s)
{
    const struct setup_plan *plan = &s->plan;
    int rc = plan->renews ? setup_set_extra_trusted_ca_on_hosts(
                                c, plan, secrets_ca_certificate(&s->secrets, plan), s->report)
                          : 0;

    rc = rc != 0 ? rc : setup_configure_hosts(c, plan, &s->secrets, 0, 1, s->report);
    if (rc == 0 && plan->nodes > 1) {
        rc = setup_configure_hosts(c, plan, &s->secrets, 1, plan->nodes, s->report);
    }
    return rc == 0 && (plan->renews || plan->two)
               ? setup_set_extra_trusted_ca_on_hosts(c, plan, "", s->report)
               : rc;
}

/* Summarizes and prints the network measurements from which a new corosync.conf gets its timeouts. Does
 * nothing for an existing cluster, which keeps its file. */
static void summarize_network_for_corosync_conf(struct cli *c, struct setup *s)
{
    const struct totem_network *n = &s->plan.network;

    if (s->plan.exists) {
        return;
    }
    for (unsigned link = 0; link < s->plan.links; link++) {
        cli_note(c, "corosync link %u uses the network of %s", link, s->plan.node[0].address[link]);
    }
    setup_summarize_link_measurements(&s->plan, &s->v.in);
    if (n->round_trip_us == 0) {
        cli_note(c,
                 "no round trip between hosts was measured, so corosync is configured for a local network");
    } else {
        cli_note(c, "configuring corosync for %u hosts: round trip %.2f ms, packet loss %u %%, MTU %u",
                 s->plan.nodes, n->round_trip_us / 1e3, n->loss_percent, n->mtu);
    }
}

static int configure_cluster(struct cli *c, struct setup *s)
{
    struct err err = ERR_INIT;
    struct json_object *quorum = NULL;
    int rc;

    summarize_network_for_corosync_conf(c, s);
    rc = secrets_init(&s->secrets, &s->plan, &err);
    rc =
        rc != 0 ? cli_fail(c, &err, "cannot set up cluster '%s'", s->plan.cluster) : distribute_secrets(c, s);
    if (rc != 0) {
        cli_note(c, "repeat the same command to continue the setup from this point");
        return rc;
    }
    cli_note(c, "waiting for quorum");
    rc = setup_wait_for_nodes_and_quorum(c, &s->plan, &quorum);
    if (rc == 0) {
        setup_wait_for_feature_level(c, OLDEST_LEVEL);
    }
    rc = rc != 0 ? rc : setup_address_set_and_wait_until_held(c);
    rc = rc != 0 ? rc : setup_roles_add_cluster_networks(c, s->new_networks);
    if (rc == 0 && !s->quiet) {
        setup_print_result(c, &s->plan, &s->v.in, s->report, quorum);
    }
    json_object_put(quorum);
    return rc;
}

static int run_setup(struct cli *c, bool quiet)
{
    struct setup s = {
        .quiet = quiet, .report = json_object_new_array(), .new_networks = json_object_new_array()};
    int rc = setup_collect_hosts(c, c->arg[0], &s.hosts);

    if (rc == 0) {
        validate_inspect_hosts(c, &s.v, s.hosts.name, s.hosts.n);
        validate_retry_inspection_over_ssh(&s.v);
        rc = plan_setup(c, &s);
        rc = rc != 0 ? rc : configure_cluster(c, &s);
        validate_fini(&s.v);
    }
    secrets_fini(&s.secrets);
    setup_hosts_fini(&s.hosts);
    json_object_put(s.report);
    json_object_put(s.new_networks);
    return rc;
}

int setup_cluster(struct cli *c)
{
    return run_setup(c, false);
}

int setup_lone_host(struct cli *c)
{
    char name[256] = "", *words[] = {name};
    struct cli step = *c; /* its options are those of `c`, so only --force applies */
    AUTO_JSON struct json_object *conf = NULL;
    int rc;

    (void)gethostname(name, sizeof name - 1);
    conf = ask_own_membership();
    name[strcspn(name, ".")] = '\0';
    if (conf != NULL &&
        (strcmp(out_text(conf, "cluster"), name) != 0 || out_length(out_get(conf, "nodes")) > 1)) {
        return 0;
    }
    cli_note(c, "setting up this host as cluster '%s'", name);
    step.arg = words;
    step.args = 1;
    rc = run_setup(&step, true);
    c->client = step.client;
    if (rc == 0) {
        setup_wait_for_feature_level(c, FEATURE_LEVEL);
    }
    return rc;
}
