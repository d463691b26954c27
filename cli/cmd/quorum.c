/* quorum.c - the votes. */
#include "cli.h"
#include "request/client.h"
#include "output/output.h"
#include "request/query.h"
#include "signs_of_life.h"
#include "witness.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define TAGS_SHOWN 20

static void print_members(struct json_object *list)
{
    struct table *t = table_new(5);

    table_cell(t, "MEMBER");
    table_cell(t, "ID");
    table_cell(t, "VOTES");
    table_cell(t, "PRESENT");
    table_cell(t, "%s", "");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%" PRId64, out_int(o, "id"));
        table_cell(t, "%" PRId64, out_int(o, "votes"));
        table_cell(t, "%s", out_bool(o, "present") ? "yes" : "no");
        table_cell(t, "%s",
                   out_bool(o, "catching_up") ? "catching up"
                   : out_bool(o, "cut_off")   ? "unreachable, but still running (it writes to the witness)"
                   : out_bool(o, "present") && !out_bool(o, "can_vote")
                       ? "cannot vote (see clusterctl status)"
                   : out_bool(o, "slow_disk") ? "slow system disk"
                                              : "");
    }
    table_print(t, 0);
}

static void print_wiring(struct json_object *wiring)
{
    static const char *const notes[][3] = {
        {"links", "separate",
         "corosync's links use separate ports; the forecasts assume that they share no switch"},
        {"witness", "shared", "the witness is reached through the same port as corosync"},
        {"witness", "separate",
         "the witness and corosync use separate ports; the forecasts assume that they share no switch"},
        {"witness", "unknown", "the routes do not show whether the witness shares a port with corosync"},
    };

    for (size_t i = 0; i < sizeof notes / sizeof *notes; i++) {
        if (strcmp(out_text(wiring, notes[i][0]), notes[i][1]) == 0) {
            printf("note: on this host, %s\n", notes[i][2]);
        }
    }
}

static void print_forecasts(struct json_object *forecasts)
{
    const char *title = "";

    for (size_t i = 0; i < out_length(forecasts); i++) {
        struct json_object *o = json_object_array_get_idx(forecasts, i);

        if (strcmp(title, get_text(o, "title")) != 0) {
            title = get_text(o, "title");
            printf("%sIf %s:\n", i == 0 ? "\n" : "", title);
        }
        printf("  ");
        if (!out_bool(o, "all_nodes") && out_is_null(o, "zone")) {
            printf("%s: ", out_join(out_get(o, "nodes")));
        }
        if (!out_is_null(o, "condition")) {
            printf("if %s: ", out_text(o, "condition"));
        }
        printf("%s\n", out_text(o, "text"));
        if (!out_is_null(o, "hint")) {
            printf("    hint: %s\n", out_text(o, "hint"));
        }
    }
}

static void print_tag_forecasts(struct json_object *tags)
{
    for (size_t i = 0; i < out_length(tags) && i < TAGS_SHOWN; i++) {
        struct json_object *tag = json_object_array_get_idx(tags, i);

        printf("%s  %s, if %s crashes: %s\n", i == 0 ? "\nThe worst crash of one host for each tag:\n" : "",
               out_text(tag, "tag"), out_text(tag, "node"), out_text(tag, "text"));
    }
    if (out_length(tags) > TAGS_SHOWN) {
        printf("  and %zu more; to see all: clusterctl --json quorum\n", out_length(tags) - TAGS_SHOWN);
    }
}

static void print_votes(struct json_object *q)
{
    if (out_bool(q, "quorate")) {
        printf("%squorate%s: %" PRId64 " of %" PRId64 " votes present, %" PRId64 " needed\n",
               colour(COLOUR_GREEN), colour(COLOUR_NONE), out_int(q, "votes"), out_int(q, "expected_votes"),
               out_int(q, "quorum"));
    } else {
        printf("%sNO QUORUM%s: %s\n", colour(COLOUR_RED), colour(COLOUR_NONE), out_text(q, "problem"));
        printf("%" PRId64 " of %" PRId64 " votes present, %" PRId64 " needed\n", out_int(q, "votes"),
               out_int(q, "expected_votes"), out_int(q, "quorum"));
    }
    if (!out_is_null(q, "next_loss") && out_bool(q, "armed")) {
        printf("%s\n", out_text(q, "next_loss"));
    } else if (!out_is_null(q, "outlook")) {
        printf("%s\n", out_text(q, "outlook"));
    }
    if (!out_is_null(q, "advice")) {
        printf("%s\nhint: %s\n", out_text(q, "advice"), out_text(q, "hint"));
    }
    if (!out_is_null(q, "stopped")) {
        printf("%sthis node can no longer update its journal (its copy of the cluster state)%s: %s\n",
               colour(COLOUR_RED), colour(COLOUR_NONE), out_text(q, "stopped"));
    }
    printf("coordinator %s, term %" PRId64 "%s\n", out_text(q, "coordinator"), out_int(q, "term"),
           out_is_null(q, "witness") ? ", no witness" : "");
    if (!out_is_null(q, "witness")) {
        witness_print(out_get(q, "witness"));
    }
    printf("\n");
    print_members(out_get(q, "members"));
}

static void print_quorum(struct json_object *q)
{
    print_votes(q);
    if (out_length(out_get(q, "forecasts")) > 0) {
        print_forecasts(out_get(q, "forecasts"));
        print_forecasts(out_get(q, "zone_forecasts"));
        print_wiring(out_get(q, "wiring"));
        print_tag_forecasts(out_get(q, "tag_forecasts"));
    }
}

static int run_quorum(struct cli *c)
{
    return query_print(c, "quorum", NULL, NULL, print_quorum, "show the quorum");
}

/* ---- the way out (A16) ---- */

#define FORCE_WAIT_MS 20000
#define FORCE_POLL_MS 200

/* The operator's confirmation for one node: its name typed, or --yes for all. */
static int confirm_down(struct cli *c, const char *name, bool alive)
{
    char answer[128] = "";

    if (c->yes) {
        return 0;
    }
    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return alive
                   ? cli_refuse(
                         c, RC_REFUSED, "to confirm without a prompt: clusterctl --yes quorum force --force",
                         "evicting node '%s' requires confirmation, but there is no terminal to prompt on",
                         name)
                   : cli_refuse(c, RC_REFUSED,
                                "if all absent nodes are powered off, confirm without a prompt: clusterctl "
                                "--yes quorum force",
                                "evicting node '%s' requires confirmation that it is powered off, but there "
                                "is no terminal to prompt on",
                                name);
    }
    (void)fprintf(stderr,
                  alive ? "Node '%s' may still be running. To evict it anyway, type its name: "
                        : "Node '%s' will be evicted. To confirm that it is powered off, type its name: ",
                  name);
    if (fgets(answer, sizeof answer, stdin) == NULL || strcspn(answer, "\n") != strlen(name) ||
        strncmp(answer, name, strlen(name)) != 0) {
        return cli_refuse(c, RC_REFUSED, NULL, "not confirmed; nothing was changed");
    }
    return 0;
}

/* A node that is not there. The witness is no node: it is given up by itself, and enters anew. */
static bool is_gone(struct json_object *m)
{
    return !out_bool(m, "present") && strcmp(out_text(m, "name"), "witness") != 0;
}

/* All members that are not there: who has no vote by this journal may have got one since, and go on alone. */
static int find_absent(struct cli *c, struct json_object *q, struct json_object *names)
{
    struct json_object *list = out_get(q, "members");
    bool voter = false;

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *m = json_object_array_get_idx(list, i);

        if (is_gone(m)) {
            voter = voter || out_int(m, "votes") > 0;
            append_text(names, out_text(m, "name"));
        }
    }
    return voter ? 0
                 : cli_refuse(
                       c, RC_REFUSED,
                       "if a node is online but cannot vote, power that node off, force the quorum without "
                       "it, then boot it again",
                       "cannot force the quorum: no voting node is absent, so there is no node to evict: %s",
                       out_text(q, "problem"));
}

/* ---- signs of life ---- */

static int check_life(struct cli *c, const struct life *l)
{
    if (out_length(l->alive) == 0) {
        return 0;
    }
    if (!cli_flag(c, "force")) {
        return cli_refuse(c, RC_REFUSED,
                          "repair the network, or power these nodes off and try again; to force quorum even "
                          "though they may still be running: clusterctl quorum force --force",
                          "cannot force the quorum: %s may still be running: %s (A16)", out_join(l->alive),
                          l->said);
    }
    cli_warn(c, "warning: %s may still be running: %s", out_join(l->alive), l->said);
    cli_note(c,
             "no VM starts until each of these nodes is fenced, has rebooted and rejoined, or is confirmed "
             "to be off: clusterctl node confirm-down %s",
             text_at(l->alive, 0));
    return 0;
}

/* ---- the command ---- */

static int wait_quorate(struct cli *c, struct json_object **q)
{
    int rc = 0;

    for (int ms = 0; rc == 0 && ms < FORCE_WAIT_MS; ms += FORCE_POLL_MS) {
        if (out_bool(*q, "quorate")) {
            return 0;
        }
        client_pause(c, FORCE_POLL_MS);
        json_object_put(*q);
        *q = NULL;
        rc = query_get(c, "quorum", NULL, q, "force the quorum");
    }
    return rc != 0
               ? rc
               : cli_refuse(c, RC_TIMED_OUT, "check the votes (clusterctl quorum), then repeat the command",
                            "timed out: the surviving nodes have no quorum yet: %s", out_text(*q, "problem"));
}

/* What is lost, and what must not come back, said before it is done. */
static void say_what(struct cli *c, struct json_object *q, struct json_object *names)
{
    cli_note(c,
             "this node's journal (its copy of the cluster state) ends at entry %" PRId64 " of term %" PRId64
             " (%s); any later cluster changes were stored only by the evicted nodes, and are lost",
             out_int(q, "index"), out_int(q, "term"), out_when(out_text(q, "time")));
    cli_note(
        c,
        "evicting %s. If these nodes boot while they cannot reach this cluster, they could form a separate "
        "quorum (split brain). Keep them powered off, or first delete their journals (their copies of the "
        "cluster state)",
        out_join(names));
}

/* Fills in whom the operator evicts, or prints why nobody is. */
static int prepare_force(struct cli *c, struct json_object *q, struct json_object *args)
{
    struct life l = {.absent = json_object_new_array(), .alive = json_object_new_array()};
    int rc = find_absent(c, q, l.absent);

    put_json(args, "nodes", l.absent);
    if (rc == 0) {
        life_find_signs(c, q, NULL, &l);
        rc = check_life(c, &l);
    }
    for (size_t i = 0; i < out_length(l.absent) && rc == 0; i++) {
        const char *name = text_at(l.absent, i);

        if (life_node_keeps_vms(q, name)) {
            cli_note(c, "node '%s' keeps its VMs running while it is isolated (no_quorum=keep)", name);
        }
        rc = confirm_down(c, name, list_has(l.alive, name));
    }
    if (rc == 0) {
        say_what(c, q, l.absent);
    }
    if (out_length(l.alive) > 0) {
        put_json(args, "alive", json_object_get(l.alive));
    }
    json_object_put(l.alive);
    return rc;
}

static int run_force(struct cli *c)
{
    struct json_object *q = NULL, *args;
    int rc = query_get(c, "quorum", NULL, &q, "force the quorum");

    if (rc != 0) {
        return rc;
    }
    if (out_bool(q, "quorate")) {
        json_object_put(q);
        return cli_refuse(c, RC_REFUSED, NULL,
                          "the cluster already has quorum, so there is nothing to force");
    }
    args = json_object_new_object();
    rc = prepare_force(c, q, args);
    if (rc == 0) {
        json_object_put(q);
        q = NULL;
        rc = query_get(c, "quorum force", json_object_get(args), &q, "force the quorum");
    }
    json_object_put(args);
    rc = rc == 0 ? wait_quorate(c, &q) : rc;
    if (rc == 0 && !output_document(c, q, NULL)) {
        print_votes(q);
    }
    json_object_put(q);
    return rc;
}

const struct cli_handler cmd_quorum[] = {
    {"quorum", run_quorum},
    {"quorum force", run_force},
    {NULL, NULL},
};
