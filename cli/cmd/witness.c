/* witness.c - `quorum witness`: shows, adds and removes the disk witness. */
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "witness.h"

#include <stdio.h>
#include <string.h>

#define POLL_MS    250
#define WAIT_MS    30000
#define PROBLEM_MS 5000 /* `quorum witness add` fails once the witness has had a problem for this long */

static const char *witness_location(struct json_object *witness)
{
    static char text[400];

    (void)snprintf(text, sizeof text, "%s%s", out_is_null(witness, "volume") ? "" : "volume ",
                   out_text(witness, out_is_null(witness, "volume") ? "device" : "volume"));
    return text;
}

static bool has_state(struct json_object *witness, const char *state)
{
    return strcmp(out_text(witness, "state"), state) == 0;
}

void witness_print(struct json_object *w)
{
    const char *says = has_state(w, "votes") ? "voting"
                       : has_state(w, "idle")
                           ? "standby; it votes only when the number of voting nodes is even"
                       : has_state(w, "joining") ? "joining, no vote yet"
                       : has_state(w, "removing")
                           ? "being removed; it keeps its vote until the online nodes have quorum without it"
                       : out_is_null(w, "problem") ? "not reachable from this node"
                                                   : "not usable by this node";
    enum colour c = has_state(w, "votes") || has_state(w, "idle") ? COLOUR_GREEN : COLOUR_YELLOW;

    printf("witness on %s since %s: %s%s%s%s%s\n", witness_location(w), out_when(out_text(w, "since")),
           colour(c), says, colour(COLOUR_NONE), out_is_null(w, "problem") ? "" : "; ",
           out_is_null(w, "problem") ? "" : out_text(w, "problem"));
    if (!out_is_null(w, "zone")) {
        printf("the witness is in zone '%s'\n", out_text(w, "zone"));
    }
    if (out_length(out_get(w, "heartbeats")) > 0) {
        printf("heartbeats on the witness: %s\n", out_join(out_get(w, "heartbeats")));
    }
}

static void print_witness_and_advice(struct json_object *quorum_reply)
{
    struct json_object *w = out_get(quorum_reply, "witness");

    if (w != NULL) {
        witness_print(w);
    } else {
        printf("no witness\n");
    }
    if (!out_is_null(quorum_reply, "advice")) {
        printf("%s: %s\n", out_text(quorum_reply, "advice"), out_text(quorum_reply, "hint"));
    }
}

/* With --json or --xml, prints the whole `quorum` document. */
static int show_witness(struct cli *c)
{
    return query_print(c, "quorum", NULL, NULL, print_witness_and_advice, "show the witness");
}

/* ---- add ---- */

/* Reports why the witness has no vote: the problem that this node sees, or else a general reason. */
static int report_witness_has_no_vote(struct cli *c, struct json_object *witness, int rc)
{
    return cli_refuse(c, rc,
                      "check the witness's state (clusterctl quorum); to use another location, remove the "
                      "witness first: clusterctl quorum witness remove",
                      "the witness on %s was added, but has no vote yet: %s", witness_location(witness),
                      !out_is_null(witness, "problem") ? out_text(witness, "problem")
                      : has_state(witness, "missing")
                          ? "not reachable from this node"
                          : "the nodes have not yet added the witness to the cluster's voting members");
}

static int wait_until_witness_can_vote(struct cli *c)
{
    long max = c->timeout_ms >= 0 ? c->timeout_ms : WAIT_MS, ailing = 0;

    for (long waited = 0;; waited += POLL_MS) {
        AUTO_JSON struct json_object *q = NULL;
        struct json_object *w;
        int rc = query_get(c, "quorum", NULL, &q, "show the witness");

        w = out_get(q, "witness");
        if (rc == 0 && w == NULL) {
            rc = cli_refuse(c, RC_FAILED, NULL,
                            "the witness was removed from the cluster before it could start voting");
        }
        if (rc != 0 || c->no_wait || has_state(w, "votes") || has_state(w, "idle")) {
            if (rc == 0 && !output_document(c, q, NULL)) {
                witness_print(w);
            }
            return rc;
        }
        ailing = out_is_null(w, "problem") ? 0 : ailing + POLL_MS;
        if (ailing >= PROBLEM_MS || waited >= max) {
            rc = report_witness_has_no_vote(c, w, ailing >= PROBLEM_MS ? RC_FAILED : RC_TIMED_OUT);
            return rc;
        }
        client_pause(c, POLL_MS);
    }
}

static int add_witness(struct cli *c, const char *volume_or_device)
{
    bool device = volume_or_device[0] == '/';
    AUTO_JSON struct json_object *result = NULL;
    int rc = witness_check_location(c, volume_or_device);

    rc = rc != 0 ? rc
                 : query_get(c, "quorum witness add",
                             client_args(device ? "path" : "volume", volume_or_device, NULL), &result,
                             "add the witness");
    return rc != 0 ? rc : wait_until_witness_can_vote(c);
}

/* ---- remove ---- */

static int wait_until_witness_removed(struct cli *c)
{
    long max = c->timeout_ms >= 0 ? c->timeout_ms : WAIT_MS;

    for (long waited = 0;; waited += POLL_MS) {
        AUTO_JSON struct json_object *q = NULL;
        int rc = query_get(c, "quorum", NULL, &q, "show the votes");
        bool over = rc != 0 || c->no_wait || out_is_null(q, "witness");

        if (!over && waited >= max) {
            rc = cli_refuse(c, RC_TIMED_OUT, "see which nodes are absent: clusterctl quorum",
                            "timed out waiting for the witness to be removed; it keeps its vote until the "
                            "online nodes have quorum without it");
            over = true;
        } else if (over && rc == 0 && !output_document(c, q, NULL)) {
            puts(out_is_null(q, "witness")
                     ? "witness removed"
                     : "witness removal requested; to check its progress: clusterctl quorum");
        }
        if (over) {
            return rc;
        }
        client_pause(c, POLL_MS);
    }
}

static int remove_witness(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    int rc = query_get(c, "quorum witness remove", NULL, &result, "remove the witness");

    return rc != 0 ? rc : wait_until_witness_removed(c);
}

static int set_witness(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *pairs = query_pairs(c, 1), *args;
    int rc;

    if (pairs == NULL) {
        return RC_USAGE;
    }
    args = json_object_new_object();
    put_json(args, "set", pairs);
    rc = query_get(c, "quorum witness set", args, &result, "change the witness");
    return rc != 0 ? rc : show_witness(c);
}

static int run_quorum_witness_command(struct cli *c)
{
    bool adds = c->args > 0 && strcmp(c->arg[0], "add") == 0;
    bool removes = c->args > 0 && strcmp(c->arg[0], "remove") == 0;

    if (c->args > 0 && strcmp(c->arg[0], "set") == 0) {
        return set_witness(c);
    }
    if (adds != (c->args == 2)) {
        return cli_refuse(
            c, RC_USAGE,
            "to add a witness: clusterctl quorum witness add VOLUME; to remove it: clusterctl quorum witness "
            "remove",
            adds ? "specify a volume or a device path for the witness"
                 : "'remove' takes no volume or device, because a cluster has at most one witness");
    }
    return adds ? add_witness(c, c->arg[1]) : removes ? remove_witness(c) : show_witness(c);
}

const struct cli_handler cmd_witness[] = {
    {"quorum witness", run_quorum_witness_command},
    {NULL, NULL},
};
