/* cluster.c - how a cluster comes to be, and grows. */
#include "cli.h"
#include "core/legacy.h"
#include "output/output.h"
#include "request/query.h"
#include "setup/setup.h"
#include "cmd/cluster_shutdown.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The nodes of corosync's list that are not there, as "node2, node3"; their number. */
static unsigned absent(struct json_object *members, char *out, size_t size)
{
    unsigned n = 0;
    size_t at = 0;

    out[0] = '\0';
    for (size_t i = 0; i < out_length(members); i++) {
        struct json_object *m = json_object_array_get_idx(members, i);

        if (!out_bool(m, "counted") && at < size) {
            at += (size_t)snprintf(out + at, size - at, "%s%s", n++ > 0 ? ", " : "", out_text(m, "name"));
        }
    }
    return n;
}

static int run_create(struct cli *c)
{
    struct json_object *q = NULL;
    char names[512];
    unsigned n;
    int rc = query_get(c, "quorum", NULL, &q, "create the cluster");

    if (rc != 0) {
        return rc;
    }
    n = absent(out_get(q, "members"), names, sizeof names);
    if (strcmp(out_text(q, "role"), "empty") == 0) {
        rc = n > 0 ? cli_confirm(c,
                                 "This creates an empty cluster without the absent nodes (%s). Make sure "
                                 "that they hold no cluster configuration that you want to keep.",
                                 names)
                   : cli_confirm(c, "This creates an empty cluster.");
    }
    json_object_put(q);
    if (rc == 0) {
        rc = query_get(c, "cluster create", NULL, &q, "create the cluster");
    }
    if (rc != 0) {
        return rc;
    }
    setup_wait_for_feature_level(c, OLDEST_LEVEL);
    if (!output_document(c, q, NULL)) {
        printf("created an empty cluster on %" PRId64
               " of %zu nodes; the other nodes join when they come online\n",
               out_int(q, "votes"), out_length(out_get(q, "members")));
    }
    json_object_put(q);
    return 0;
}

const struct cli_handler cmd_cluster[] = {
    {"cluster setup", setup_cluster},
    {"cluster join", setup_join_host_to_cluster},
    {"cluster link add", setup_add_link},
    {"cluster link remove", setup_remove_link},
    {"cluster create", run_create},
    {"cluster shutdown", run_cluster_shutdown},
    {NULL, NULL},
};
