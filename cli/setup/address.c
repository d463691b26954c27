#include "address.h"

#include "request/client.h"
#include "common/clock.h"
#include "common/cluster_address.h"
#include "output/output.h"
#include "request/query.h"
#include "setup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WAIT_MS 30000
#define POLL_MS 250

/* Copies to `host_address_out` the host's own address in the subnet of `cluster_address`. */
static int find_host_address_in_same_subnet(const char *cluster_address, const struct inspected *host,
                                            char host_address_out[SUBNET_ADDRESS], struct err *err)
{
    struct json_object *facts = out_get(judge_get_host_topic_facts(host, "membership"), "addresses");
    unsigned n = (unsigned)out_length(facts);
    struct host_address *list = calloc(n + 1, sizeof *list);
    const struct host_address *found;
    int rc = RC_REFUSED;

    if (list == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    for (unsigned i = 0; i < n; i++) {
        struct json_object *o = json_object_array_get_idx(facts, i);

        (void)snprintf(list[i].address, sizeof list[i].address, "%s", out_text(o, "address"));
        list[i].prefix = (unsigned)out_int(o, "prefix");
    }
    found = cluster_address_find_host_ip_in_subnet(cluster_address, host->host, list, n, err);
    if (found != NULL) {
        memcpy(host_address_out, found->address, SUBNET_ADDRESS);
        rc = 0;
    }
    free(list);
    return rc;
}

int setup_address_check(const char *cluster_address, struct inspection *in, struct err *err)
{
    char *address = in->new_address, first[SUBNET_ADDRESS] = "", own[SUBNET_ADDRESS] = "";
    int rc = cluster_address != NULL ? cluster_address_parse(cluster_address, address, err) : 0;

    for (unsigned i = 0; i < in->hosts && rc == 0 && address[0] != '\0'; i++) {
        rc = find_host_address_in_same_subnet(address, &in->host[i], i == 0 ? first : own, err);
        /* If two hosts have the same address in this subnet, the subnet is local to each host, as
         * libvirt's default network is. */
        if (rc == 0 && strcmp(first, own) == 0) {
            rc = err_set(err, RC_REFUSED,
                         "%s is in a subnet that does not connect the hosts: '%s' and '%s' both have the "
                         "address %s in it",
                         address, in->host[0].host, in->host[i].host, own);
        }
        if (rc != 0) {
            err_hint(err, CLUSTER_ADDRESS_HINT);
        }
    }
    return rc;
}

static struct json_object *find_unassigned_address_problem(struct json_object *status)
{
    struct json_object *problems = out_get(status, "problems");

    for (size_t i = 0; i < out_length(problems); i++) {
        struct json_object *p = json_object_array_get_idx(problems, i);

        if (strcmp(out_text(p, "code"), "address-unassigned") == 0) {
            return p;
        }
    }
    return NULL;
}

static int set_cluster_address_option(struct cli *c, const char *address)
{
    struct json_object *args = json_object_new_object();
    AUTO_JSON struct json_object *result = NULL;

    put_json(args, "set", client_args("address", address, NULL));
    return query_get(c, "option set", args, &result, "set the address of the running cluster");
}

static int wait_until_address_assigned(struct cli *c, int64_t deadline_ms)
{
    do {
        AUTO_JSON struct json_object *status = NULL;
        struct json_object *cluster, *problem;

        (void)client_call(c, "status", NULL, &status, NULL);
        cluster = out_get(status, "cluster");
        problem = find_unassigned_address_problem(status);
        if (problem != NULL) {
            return cli_refuse(c, RC_FAILED, out_text(problem, "hint"),
                              "the cluster is running, but clusterd %s", out_text(problem, "text"));
        }
        if (!out_is_null(cluster, "address_node")) {
            cli_note(c, "node '%s' holds the cluster address %s", out_text(cluster, "address_node"),
                     out_text(cluster, "address"));
            return 0;
        }
        client_pause(c, POLL_MS);
    } while (monotonic_ms() < deadline_ms);
    return cli_refuse(c, RC_TIMED_OUT, "check the address: clusterctl status",
                      "timed out: the cluster is running, but no node holds its address yet");
}

int setup_address_set_and_wait_until_held(struct cli *c)
{
    const char *given = cli_value(c, "address");
    char address[SUBNET_ADDRESS] = "";
    int rc;

    if (given == NULL) {
        return 0;
    }
    (void)cluster_address_parse(given, address, NULL);
    rc = set_cluster_address_option(c, given);
    return rc != 0 || address[0] == '\0' ? rc : wait_until_address_assigned(c, monotonic_ms() + WAIT_MS);
}
