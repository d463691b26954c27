/* status.c - the whole cluster at a glance: what is wrong stands first. */
#include "common/clock.h"
#include "changes.h"
#include "cli.h"
#include "request/client.h"
#include "view/lists.h"
#include "output/output.h"
#include "request/query.h"
#include "status_check.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONSEQUENCES_SHOWN 4
#define WATCH_MS           1000
#define CHANGES_MS         500 /* twice a second, … */
#define CHANGES_SHARE                                                                                        \
    10 /* … and at most a tenth of the time is clusterd asked, which has other things to do */
#define CHANGES_MS_MAX 5000

static void print_cluster(struct json_object *cluster)
{
    bool quorate = out_bool(cluster, "quorate");

    printf("%scluster %s%s: %s%s%s, %" PRId64 " of %" PRId64 " votes (%" PRId64 " needed), coordinator %s\n",
           colour(COLOUR_BOLD), out_text(cluster, "name"), colour(COLOUR_NONE),
           colour(quorate ? COLOUR_GREEN : COLOUR_RED), quorate ? "quorate" : "NO QUORUM",
           colour(COLOUR_NONE), out_int(cluster, "votes"), out_int(cluster, "expected_votes"),
           out_int(cluster, "quorum"), out_text(cluster, "coordinator"));
    if (!out_is_null(cluster, "address_node")) {
        printf("address %s: on %s\n", out_text(cluster, "address"), out_text(cluster, "address_node"));
    } else if (!out_is_null(cluster, "address")) {
        printf("address %s: %s\n", out_text(cluster, "address"),
               quorate ? "not assigned" : "not on this node, which has no quorum");
    }
}

static enum colour problem_colour(struct json_object *problem)
{
    const char *severity = out_text(problem, "severity");

    return strcmp(severity, "info") == 0   ? COLOUR_NONE
           : strcmp(severity, "risk") == 0 ? COLOUR_YELLOW
                                           : COLOUR_RED;
}

static void print_problem(struct json_object *p, bool with_hint)
{
    const char *indent = out_is_null(p, "cause") ? "  " : "      ";

    printf("%s%s%s%s %s\n", indent, colour(problem_colour(p)), out_is_null(p, "cause") ? "!" : "-",
           colour(COLOUR_NONE), out_text(p, "text"));
    if (!out_is_null(p, "impact")) {
        printf("%s    %s\n", indent, out_text(p, "impact"));
    }
    if (with_hint && !out_is_null(p, "hint")) {
        printf("%s    hint: %s\n", indent, out_text(p, "hint"));
    }
}

/* The consequences of a cause follow it. Many of them would hide the next cause. */
static void print_problems(struct json_object *problems, bool all)
{
    size_t next;

    if (out_length(problems) > 0) {
        printf("\n%sproblems%s\n", colour(COLOUR_BOLD), colour(COLOUR_NONE));
    }
    for (size_t i = 0; i < out_length(problems); i = next) {
        size_t shown;

        for (next = i + 1; next < out_length(problems) &&
                           !out_is_null(json_object_array_get_idx(problems, next), "cause");) {
            next++;
        }
        shown = all || next - i <= 1 + CONSEQUENCES_SHOWN ? next : i + CONSEQUENCES_SHOWN;
        for (size_t k = i; k < shown; k++) {
            print_problem(json_object_array_get_idx(problems, k), k == i || shown == next);
        }
        if (shown < next) {
            printf("      - and %zu more consequences; to list them: clusterctl status --all\n",
                   next - shown);
        }
    }
}

/* How many replicas there are, and since when each of them has come up in a test. */
static void print_sites(struct json_object *sites)
{
    struct table *t = table_new(5);

    table_cell(t, "SITE");
    table_cell(t, "OUTGOING REPLICAS");
    table_cell(t, "ALL VERIFIED SINCE");
    table_cell(t, "INCOMING REPLICAS");
    table_cell(t, "ALL VERIFIED SINCE");
    for (size_t i = 0; i < out_length(sites); i++) {
        struct json_object *o = json_object_array_get_idx(sites, i);
        bool sent = !out_is_null(o, "sent_proven"), received = !out_is_null(o, "received_proven");

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%" PRId64, out_int(o, "sent"));
        table_cell(t, "%s", sent ? out_when(out_text(o, "sent_proven")) : "-");
        if (out_int(o, "received") > 0) {
            table_cell(t, "%" PRId64, out_int(o, "received"));
        } else {
            table_cell(t, "-"); /* none, or nobody has counted them: the first proof does */
        }
        table_cell(t, "%s", received ? out_when(out_text(o, "received_proven")) : "-");
    }
    printf("\n");
    table_print(t, 0);
}

static void print_advice(struct json_object *cluster)
{
    if (!out_is_null(cluster, "advice")) {
        printf("load: %s\n", out_text(cluster, "advice"));
    }
    if (!out_is_null(cluster, "advice_hint")) {
        printf("      hint: %s\n", out_text(cluster, "advice_hint"));
    }
}

static void print_status(const struct cli *c, struct json_object *status)
{
    print_cluster(out_get(status, "cluster"));
    print_problems(out_get(status, "problems"), cli_flag(c, "all"));
    printf("\n");
    list_nodes(status);
    if (!out_is_null(out_get(status, "cluster"), "room")) {
        printf("failover capacity: %s\n", out_text(out_get(status, "cluster"), "room"));
    }
    if (!out_is_null(out_get(status, "cluster"), "room_by_priority")) {
        printf("failover capacity by priority: %s\n",
               out_text(out_get(status, "cluster"), "room_by_priority"));
    }
    print_advice(out_get(status, "cluster"));
    if (out_length(out_get(status, "vms")) > 0) {
        printf("\n");
        list_vms(status);
    }
    if (out_length(out_get(status, "volumes")) > 0) {
        printf("\n");
        list_volumes(status);
    }
    if (out_length(out_get(status, "operations")) > 0) {
        printf("\n");
        list_operations(status);
    }
    if (out_length(out_get(status, "sites")) > 0) {
        print_sites(out_get(status, "sites"));
    }
}

/* Until Ctrl-C. A daemon that goes away is said and waited for. */
static int watch(struct cli *c)
{
    bool tty = isatty(STDOUT_FILENO);

    for (;;) {
        struct json_object *result = NULL;
        struct err err = ERR_INIT;
        int rc = client_call(c, "status", NULL, &result, &err);

        if (rc != 0 && rc != RC_UNREACHABLE && rc != RC_TIMED_OUT) {
            return cli_fail(c, &err, "cannot show the status");
        }
        if (tty && !c->json && !c->xml) {
            printf("\033[H\033[2J");
        }
        if (rc != 0) {
            printf("%s\n", err.msg);
        } else if (!output_document(c, result, NULL)) {
            print_status(c, result);
            printf("%s", tty ? "" : "\n");
        }
        json_object_put(result);
        if (fflush(stdout) != 0) {
            return RC_IO;
        }
        client_pause(c, WATCH_MS);
    }
}

/* ---- only what changes, for programs ---- */

/* What is known there, and since when. */
struct changes {
    struct json_object *known; /* changes.h; NULL: nothing */
    struct json_object *stamp; /* clusterd's word for it */
    bool failed;               /* it was said that clusterd does not answer */
    pid_t parent;
};

/* Who reads has ended, or who has begun this: a browser's page that was closed must not leave it behind. What
 * goes into a file has no reader that could end. */
static bool is_left(const struct changes *ch, int ms)
{
    struct pollfd p = {.fd = STDOUT_FILENO}; /* what is asked for here is said unasked: POLLERR, POLLHUP */
    struct stat st;

    return poll(&p, 1, ms) > 0 ||
           (getppid() != ch->parent && fstat(STDOUT_FILENO, &st) == 0 && !S_ISREG(st.st_mode));
}

/* Prints {"key": value}, which it takes over, as a line. */
static bool put_line(const char *key, struct json_object *value)
{
    AUTO_JSON struct json_object *line = json_object_new_object();
    bool good;

    put_json(line, key, value);
    good = puts(json_object_to_json_string_ext(line, JSON_C_TO_STRING_PLAIN |
                                                         JSON_C_TO_STRING_NOSLASHESCAPE)) >= 0 &&
           fflush(stdout) == 0;
    return good;
}

static void forget(struct changes *ch)
{
    json_object_put(ch->known);
    json_object_put(ch->stamp);
    ch->known = ch->stamp = NULL;
}

static bool take_news(struct changes *ch, struct json_object *news)
{
    struct json_object *status = out_get(news, "status"), *changes = NULL;
    bool whole = ch->known == NULL;

    if (status != NULL) {
        ch->known = whole ? json_object_new_object() : ch->known;
        changes = changes_since_last_status(ch->known, status, out_bool(news, "some_vms"));
    }
    json_object_put(ch->stamp);
    ch->stamp = json_object_get(out_get(news, "stamp"));
    ch->failed = false;
    if (whole) {
        json_object_put(changes);
        return put_line("status", json_object_get(status));
    }
    return changes == NULL || put_line("changes", changes);
}

static bool take_error(struct changes *ch, const struct err *err)
{
    bool said = ch->failed;

    forget(ch);
    ch->failed = true;
    return said || put_line("error", output_error(err, err->msg));
}

static int print_changes(struct cli *c)
{
    struct changes ch = {.parent = getppid()};
    bool good = true;
    int64_t ms = 0;
    int rc = 0;

    while (good && rc != RC_DENIED && !is_left(&ch, (int)ms)) {
        struct json_object *news = NULL, *args = json_object_new_object();
        struct err err = ERR_INIT;
        int64_t before = monotonic_ms();

        if (ch.stamp != NULL) {
            put_json(args, "after", json_object_get(ch.stamp));
        }
        rc = client_call(c, "status news", args, &news, &err);
        ms = (monotonic_ms() - before) * CHANGES_SHARE;
        ms = ms < CHANGES_MS ? CHANGES_MS : ms > CHANGES_MS_MAX ? CHANGES_MS_MAX : ms;
        client_rest(c);
        good = rc == 0 ? take_news(&ch, news) : take_error(&ch, &err);
        json_object_put(news);
    }
    forget(&ch);
    return rc == RC_DENIED ? rc : good ? 0 : RC_IO;
}

static int run_status(struct cli *c)
{
    AUTO_JSON struct json_object *status = NULL;
    int rc;

    if (cli_flag(c, "check")) {
        return status_check_run(c);
    }
    if (cli_flag(c, "changes") && (!c->json || c->xml || cli_flag(c, "watch"))) {
        return cli_refuse(c, RC_USAGE, "for a live text view: clusterctl status --watch",
                          "--changes requires --json and cannot be combined with --xml or --watch");
    }
    if (cli_flag(c, "changes")) {
        return print_changes(c);
    }
    if (cli_flag(c, "watch")) {
        return watch(c);
    }
    rc = query_get(c, "status", NULL, &status, "show the status");
    if (rc == 0 && !output_document(c, status, NULL)) {
        print_status(c, status);
    }
    return rc;
}

const struct cli_handler cmd_status[] = {
    {"status", run_status},
    {NULL, NULL},
};
