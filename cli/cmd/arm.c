/* arm.c - high availability paused and resumed (N4). */
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* Operators often pause high availability for network work, and expect that to protect the VMs. */
static void warn_if_outage_stops_vms(struct cli *c)
{
    AUTO_JSON struct json_object *quorum = NULL;
    struct json_object *groups;

    (void)client_call(c, "quorum", NULL, &quorum, NULL);
    groups = out_get(quorum, "network_outage");
    for (size_t i = 0; i < out_length(groups); i++) {
        struct json_object *group = json_object_array_get_idx(groups, i);
        const char *action = out_text(group, "action");

        if (strcmp(action, "keep") != 0 && strcmp(action, "takeover") != 0) {
            cli_warn(c,
                     "warning: a network outage still stops or pauses the VMs on %s; for details: clusterctl "
                     "quorum",
                     out_join(out_get(group, "nodes")));
        }
    }
}

static int run_disarm(struct cli *c)
{
    const char *span = cli_value(c, "for");
    struct json_object *args = json_object_new_object(), *result = NULL;
    int rc;

    query_option(c, "for", args);
    rc = query_get(c, "disarm", args, &result, "pause high availability");
    if (rc == 0 && !c->json && !c->xml) {
        printf(
            "high availability is paused%s%s: nodes are not fenced and VMs are not restarted automatically\n",
            span ? " for " : "", span ? span : "");
        printf("%s\n", span ? "high availability resumes automatically after that time; to resume it "
                              "earlier: clusterctl arm"
                            : "to resume high availability: clusterctl arm");
    }
    if (rc == 0) {
        warn_if_outage_stops_vms(c);
        (void)output_document(c, result, NULL);
    }
    json_object_put(result);
    return rc;
}

static int run_arm(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "arm", NULL, &result, "resume high availability");

    if (rc == 0 && !output_document(c, result, NULL)) {
        printf("high availability is active: if a node was lost during the pause, the cluster will now fence "
               "it and recover its VMs\n");
    }
    return rc;
}

const struct cli_handler cmd_arm[] = {
    {"disarm", run_disarm},
    {"arm", run_arm},
    {NULL, NULL},
};
