#include "report/gather.h"

#include <string.h>

#include "host/ask.h"
#include "output/output.h"
#include "request/client.h"

#define HOSTS_MAX    128
#define PART_MS      40000
#define FAILURES_MAX 2 /* a node is not asked again after this many parts have failed in a row */

/* The uncompressed size of each kind of log: on one node, and on all nodes together. */
#define LOG_BYTES     (4 << 20)
#define ALL_LOG_BYTES (48 << 20)
/* The size of a packed part. It stays below RUNNER_OUTPUT_MAX and ask.c's limit, with room for JSON's
 * escapes. */
#define CLUSTER_DATA_BYTES (256 << 10)
#define DIRECT_DATA_BYTES  (3 << 20)

static const struct part {
    const char *name, *description;
    bool is_shared; /* one node's reply is enough */
} parts[] = {
    {"status", "the status", false},       {"host", "the versions and the configuration", false},
    {"vms", "the VMs' definitions", true}, {"events", "the events", false},
    {"clusterd", "clusterd's log", false}, {"corosync", "corosync's log", false},
    {"libvirt", "libvirt's log", false},   {"qemu", "the VMs' QEMU logs", false},
    {"kernel", "the kernel's log", false},
};

struct host {
    struct json_object *outcome; /* borrowed; its element of the result */
    const char *name;
    bool may_use[ASK_CLUSTER + 1];
    unsigned failures;
    bool waits;     /* for the current part */
    struct err err; /* why the current part has failed so far */
};

struct gathering {
    struct cli *c;
    struct json_object *outcomes;
    struct host host[HOSTS_MAX]; /* this host is first */
    unsigned hosts;
    int64_t since_ms;
    FILE *replies;
};

/* ---- the hosts ---- */

static void add_host(struct gathering *g, const char *name, bool is_local, bool daemon_runs)
{
    struct json_object *outcome;

    if (g->hosts == HOSTS_MAX || out_find(g->outcomes, "name", name) != NULL) {
        return;
    }
    outcome = client_args("name", name, NULL);
    put_bool(outcome, "reached", false);
    put_json(outcome, "errors", json_object_new_array());
    append_json(g->outcomes, outcome);
    g->host[g->hosts++] = (struct host){
        .outcome = outcome,
        .name = get_text(outcome, "name"),
        .may_use = {[ASK_HERE] = is_local, [ASK_SSH] = !is_local, [ASK_CLUSTER] = !is_local && daemon_runs}};
}

/* corosync.conf lists the nodes while the daemon is stopped or has no state. */
static void find_hosts(struct gathering *g)
{
    AUTO_JSON struct json_object *known = NULL, *conf = NULL;
    bool daemon_runs = client_call(g->c, "node list", NULL, &known, NULL) == 0;
    struct json_object *lists[2];
    char here[256] = "";

    client_rest(g->c);
    (void)gethostname(here, sizeof here - 1);
    here[strcspn(here, ".")] = '\0';
    add_host(g, here, true, daemon_runs);
    conf = ask_own_membership();
    lists[0] = out_get(known, "nodes");
    lists[1] = out_get(conf, "nodes");
    for (size_t k = 0; k < 2; k++) {
        for (size_t i = 0; i < out_length(lists[k]); i++) {
            struct json_object *node = json_object_array_get_idx(lists[k], i),
                               *addresses = out_get(node, "addresses");
            const char *name = out_text(node, "name");

            name = name[0] == '\0' && out_length(addresses) > 0 ? text_at(addresses, 0) : name;
            if (!ask_is_local_host(name)) {
                add_host(g, name, false, daemon_runs && k == 0);
            }
        }
    }
}

static bool is_reachable(const struct host *h)
{
    return h->failures < FAILURES_MAX &&
           (h->may_use[ASK_HERE] || h->may_use[ASK_SSH] || h->may_use[ASK_CLUSTER]);
}

/* ---- asking ---- */

static struct json_object *build_request(const struct gathering *g, const struct part *part, enum ask_way way)
{
    struct json_object *request = client_args("part", part->name, NULL);
    int64_t share = ALL_LOG_BYTES / g->hosts;

    put_int(request, "since_ms", g->since_ms);
    put_int(request, "log_bytes", share < LOG_BYTES ? share : LOG_BYTES);
    put_int(request, "data_bytes", way == ASK_CLUSTER ? CLUSTER_DATA_BYTES : DIRECT_DATA_BYTES);
    return request;
}

/* A failed SSH login is not repeated, because each attempt may take long or prompt for a password. */
static void note_failure(struct host *h, const struct asked *asked)
{
    const struct err earlier = h->err;

    (void)err_set(&h->err, asked->err.rc, "%s%s%s", earlier.msg, earlier.rc != 0 ? "; " : "", asked->err.msg);
    if (asked->err.rc == RC_UNREACHABLE || (asked->way == ASK_SSH && asked->err.rc != RC_FAILED)) {
        h->may_use[asked->way] = false;
    }
}

static void store_reply(struct gathering *g, struct host *h, const struct part *part,
                        struct json_object *result)
{
    AUTO_JSON struct json_object *line = client_args("node", h->name, "part", part->name, NULL);

    put_json(line, "result", result);
    (void)fprintf(g->replies, "%s\n", json_object_to_json_string_ext(line, JSON_C_TO_STRING_PLAIN));
    put_bool(h->outcome, "reached", true);
    h->waits = false;
    h->failures = 0;
}

/* Asks the waiting hosts in parallel: over SSH, or else by their other way. Returns the number of items. */
static int64_t ask_waiting_hosts(struct gathering *g, const struct part *part, bool over_ssh)
{
    struct asked asked[HOSTS_MAX];
    struct host *host[HOSTS_MAX];
    int64_t items = 0;
    unsigned n = 0;

    for (struct host *h = g->host; h < g->host + g->hosts; h++) {
        enum ask_way way = over_ssh ? ASK_SSH : h->may_use[ASK_HERE] ? ASK_HERE : ASK_CLUSTER;

        if (h->waits && h->may_use[way]) {
            host[n] = h;
            asked[n++] = (struct asked){.host = h->name, .way = way, .request = build_request(g, part, way)};
        }
    }
    if (n > 0) {
        ask_hosts_in_parallel("report", asked, n, PART_MS);
    }
    for (unsigned i = 0; i < n; i++) {
        json_object_put(asked[i].request);
        if (asked[i].result != NULL && out_is_null(asked[i].result, "data")) {
            json_object_put(STEAL(asked[i].result));
            (void)err_set(&asked[i].err, RC_FAILED, "its reply is malformed");
        }
        if (asked[i].result != NULL) {
            items += out_int(asked[i].result, "items");
            store_reply(g, host[i], part, asked[i].result);
        } else {
            note_failure(host[i], &asked[i]);
        }
    }
    return items;
}

/* Asks the hosts from `first` up to, but excluding, `end`. Returns the number of items. */
static int64_t gather_part(struct gathering *g, const struct part *part, unsigned first, unsigned end)
{
    int64_t items;

    for (unsigned i = 0; i < g->hosts; i++) {
        g->host[i].waits = i >= first && i < end && is_reachable(&g->host[i]);
        g->host[i].err = (struct err)ERR_INIT;
    }
    items = ask_waiting_hosts(g, part, false);
    items += ask_waiting_hosts(g, part, true);
    for (struct host *h = g->host + first; h < g->host + end; h++) {
        if (h->waits) {
            char text[sizeof h->err.msg + 100];

            h->failures++;
            (void)snprintf(text, sizeof text, "cannot collect %s%s: %s", part->description,
                           is_reachable(h) ? "" : " or the remaining parts", h->err.msg);
            append_text(get_json(h->outcome, "errors"), text);
        }
    }
    return items;
}

static unsigned count_reachable_hosts(const struct gathering *g)
{
    unsigned n = 0;

    for (unsigned i = 0; i < g->hosts; i++) {
        n += is_reachable(&g->host[i]);
    }
    return n;
}

struct json_object *gather_report_parts(struct cli *c, int64_t since_ms, FILE *replies)
{
    struct gathering g = {
        .c = c, .outcomes = json_object_new_array(), .since_ms = since_ms, .replies = replies};

    find_hosts(&g);
    for (const struct part *part = parts; part < parts + sizeof parts / sizeof *parts; part++) {
        if (part->is_shared) {
            cli_note(c, "collecting %s", part->description);
            for (unsigned i = 0; i < g.hosts && gather_part(&g, part, i, i + 1) == 0; i++) {
            }
        } else {
            cli_note(c, "collecting %s from %u of %u nodes", part->description, count_reachable_hosts(&g),
                     g.hosts);
            (void)gather_part(&g, part, 0, g.hosts);
        }
    }
    return g.outcomes;
}
