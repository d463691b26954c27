/* join.c - `cluster join`: adds a host to a running cluster as a node, then configures the host. */
#include "setup.h"

#include "common/clock.h"
#include "host/ask.h"
#include "request/client.h"
#include "output/output.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MEMBER_MS 60000 /* time for all nodes to add the new node to corosync.conf */
#define UNLIST_MS 20000 /* time for this node to drop a removed node from corosync.conf */
#define POLL_MS   200

/* corosync.conf lists a node for a moment after `node remove`, with its old ID and addresses. */
static bool is_listed_but_removed(struct cli *c, const struct setup_node *node)
{
    AUTO_JSON struct json_object *shown = nullptr;

    return node->id != 0 && client_call(c, "node show", client_args("node", node->name, nullptr), &shown,
                                        nullptr) == RC_NOT_FOUND;
}

/* The caller must call validate_fini(), also after a failure. */
static int inspect_and_plan_join(struct cli *c, char *const host[2], struct validation *v,
                                 struct setup_plan *plan)
{
    const int64_t until = monotonic_ms() + UNLIST_MS;

    for (;;) {
        struct errs all = {.n = 0};

        validate_inspect_hosts_for_join(c, v, host);
        if (setup_plan_host_join(cli_value(c, "address"), &v->in, plan, &all) != 0) {
            return cli_fail_errs(c, &all, "cannot add host '%.100s'", host[1]);
        }
        if (!is_listed_but_removed(c, &plan->node[plan->nodes - 1])) {
            return setup_validate_hosts(c, v);
        }
        if (monotonic_ms() >= until) {
            return cli_refuse(
                c, RC_BUSY, "stop corosync on that host, and bring all nodes online; then try again",
                "cannot add host '%.100s': corosync.conf still lists it as a removed node", host[1]);
        }
        validate_fini(v);
        client_pause(c, 5 * POLL_MS);
    }
}

static bool node_is_cluster_member(struct cli *c, const char *name)
{
    struct json_object *quorum = NULL, *members;
    bool found = false;

    (void)client_call(c, "quorum", NULL, &quorum, NULL);
    members = out_get(quorum, "members");
    for (size_t i = 0; i < out_length(members); i++) {
        found = found || strcmp(out_text(json_object_array_get_idx(members, i), "name"), name) == 0;
    }
    json_object_put(quorum);
    return found;
}

/* Sends `node add`, and waits until all nodes know the new node. */
static int add_node_to_cluster_and_wait(struct cli *c, const struct setup_plan *plan)
{
    const struct setup_node *new = &plan->node[plan->nodes - 1];
    int64_t until = monotonic_ms() + MEMBER_MS;
    struct json_object *result = NULL;
    struct err err = ERR_INIT;
    char address[SETUP_LINKS * sizeof new->address[0]] = "";
    size_t at = 0;
    int rc = 0;

    for (unsigned k = 0; k < plan->links && at < sizeof address; k++) {
        at += (size_t)snprintf(address + at, sizeof address - at, "%s%s", k > 0 ? "," : "", new->address[k]);
    }
    if (new->id == 0) {
        rc = client_call(c, "node add", client_args("node", new->name, "address", address, NULL), &result,
                         &err);
        json_object_put(result);
    }
    if (rc != 0) {
        return cli_fail(c, &err, "cannot add node '%s'", new->name);
    }
    while (!node_is_cluster_member(c, new->name)) {
        if (monotonic_ms() >= until) {
            return cli_refuse(
                c, RC_TIMED_OUT, "check for problems (clusterctl status), then repeat the command",
                "timed out waiting for all nodes to add '%s' to their corosync.conf", new->name);
        }
        client_pause(c, POLL_MS);
    }
    return 0;
}

static int configure_new_host(struct cli *c, const struct setup_plan *plan, const struct inspection *in)
{
    AUTO_JSON struct json_object *report = json_object_new_array(), *quorum = NULL;
    struct secrets secrets = {.conf = NULL};
    struct err err = ERR_INIT;
    unsigned last = plan->nodes - 1;
    int rc = add_node_to_cluster_and_wait(c, plan);

    if (rc == 0 && (rc = secrets_init(&secrets, plan, &err)) != 0) {
        rc = cli_fail(c, &err, "cannot configure %s", plan->node[last].name);
    }
    rc = rc != 0 ? rc : setup_configure_hosts(c, plan, &secrets, last, last + 1, report);
    if (rc == 0 && !plan->has_ca) {
        cli_note(c,
                 "the cluster has no certificates yet, so migrations use SSH; to create certificates: "
                 "clusterctl cluster setup %s",
                 plan->cluster);
    }
    rc = rc != 0 ? rc : setup_wait_for_nodes_and_quorum(c, plan, &quorum);
    if (rc == 0) {
        setup_print_result(c, plan, in, report, quorum);
    }
    secrets_fini(&secrets);
    return rc;
}

int setup_join_host_to_cluster(struct cli *c)
{
    char here[256] = "", *host[] = {here, c->arg[0]};
    struct setup_plan plan;
    struct validation v;
    int rc;

    (void)gethostname(here, sizeof here - 1);
    if (ask_is_local_host(host[1])) {
        return cli_refuse(c, RC_BAD_INPUT,
                          "run the command on an existing cluster node, and specify the new host",
                          "cannot add %s: it is the host on which you are running this command", host[1]);
    }
    rc = inspect_and_plan_join(c, host, &v, &plan);
    rc = rc != 0 ? rc : configure_new_host(c, &plan, &v.in);
    validate_fini(&v);
    return rc;
}
