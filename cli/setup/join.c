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
#define POLL_MS   200

static int plan_join(struct cli *c, struct validation *v, struct setup_plan *plan)
{
    struct errs all = {.n = 0};
    int rc = setup_plan_host_join(cli_value(c, "address"), &v->in, plan, &all);

    return rc != 0 ? cli_fail_errs(c, &all, "cannot add host '%.100s'", c->arg[0])
                   : setup_validate_hosts(c, v);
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
    validate_inspect_hosts_for_join(c, &v, host);
    rc = plan_join(c, &v, &plan);
    rc = rc != 0 ? rc : configure_new_host(c, &plan, &v.in);
    validate_fini(&v);
    return rc;
}
