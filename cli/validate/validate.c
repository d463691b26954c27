#include "validate.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "host/ask.h"
#include "cluster.h"
#include "output/output.h"
#include "reach.h"

#define INSPECT_MS 60000
#define PROBE_MS   40000

/* Announces a slow step, but only on a terminal, so that a scheduled run prints only the result. */
static void print_progress_if_on_terminal(const struct cli *c, const char *what)
{
    if (isatty(STDERR_FILENO)) {
        cli_note(c, "%s", what);
    }
}

static const char *node_name(struct json_object *nodes, size_t i)
{
    return get_text(json_object_array_get_idx(nodes, i), "name");
}

static bool host_is_cluster_node(const struct inspection *in, const char *host)
{
    return out_find(out_get(in->status, "nodes"), "name", host) != NULL;
}

/* Discards the local cluster's status unless at least one of the hosts to validate is a node of that
 * cluster. */
static void drop_status_if_no_host_is_a_node(struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        if (host_is_cluster_node(in, in->host[i].host)) {
            return;
        }
    }
    json_object_put(in->status);
    in->status = NULL;
}

/* Selects the hosts to validate: the named hosts; if there are none, the cluster's nodes, except those
 * powered off to save energy; without a cluster, this host. */
static void choose_hosts_to_validate(struct validation *v, char *const *host_names, unsigned host_count)
{
    struct json_object *nodes = out_get(v->in.status, "nodes");
    unsigned n = host_count > 0 ? host_count : out_length(nodes) > 0 ? (unsigned)out_length(nodes) : 1;

    (void)gethostname(v->here, sizeof v->here - 1);
    v->in.host = calloc(n, sizeof *v->in.host);
    if (v->in.host == NULL) {
        abort();
    }
    v->in.hosts = 0;
    for (unsigned i = 0; i < n; i++) {
        const char *name = host_count > 0 ? host_names[i] : nodes != NULL ? node_name(nodes, i) : v->here;
        bool skip =
            host_count == 0 && nodes != NULL && judge_node_is_asleep(json_object_array_get_idx(nodes, i));

        for (unsigned k = 0; k < v->in.hosts; k++) {
            skip |= strcmp(v->in.host[k].host, name) == 0;
        }
        if (!skip) {
            v->in.host[v->in.hosts++].host = name;
        }
    }
    drop_status_if_no_host_is_a_node(&v->in);
}

/* ---- inspecting the hosts ---- */

/* Chooses how to reach a host: locally, through clusterd if it is a node, or else over SSH. A joining host
 * always needs SSH, because after an interrupted join it is a node but does not run clusterd yet. */
static enum ask_way transport_for_host(const struct inspection *in, const char *host)
{
    bool joins = in->joining != NULL && strcmp(host, in->joining) == 0;

    return ask_is_local_host(host)                    ? ASK_HERE
           : host_is_cluster_node(in, host) && !joins ? ASK_CLUSTER
                                                      : ASK_SSH;
}

/* Returns one query per host, owned by the caller. With `only_inspected_hosts`, skips the hosts that did not
 * reply to `inspect`. */
static struct asked *allocate_host_queries(const struct inspection *in, unsigned *count_out,
                                           bool only_inspected_hosts)
{
    struct asked *asked = calloc(in->hosts, sizeof *asked);

    if (asked == NULL) {
        abort();
    }
    *count_out = 0;
    for (unsigned i = 0; i < in->hosts; i++) {
        const char *host = in->host[i].host;

        if (!only_inspected_hosts || in->host[i].facts != NULL) {
            asked[(*count_out)++] = (struct asked){.host = host, .way = transport_for_host(in, host)};
        }
    }
    return asked;
}

static const char *find_null_member_key(struct json_object *o)
{
    JSON_EACH(o, it)
    {
        if (json_object_iter_peek_value(&it) == NULL) {
            return json_object_iter_peek_name(&it);
        }
    }
    return NULL;
}

/* Recursively removes null values from a host's reply, and returns the reply. A host can run any clusterd
 * version, so its reply can contain anything; the judge_*() functions tolerate every JSON type except
 * null. */
static struct json_object *remove_nulls_recursively(struct json_object *o)
{
    const char *key;

    while ((key = find_null_member_key(o)) != NULL) {
        json_object_object_del(o, key);
    }
    JSON_EACH(o, it)
    {
        (void)remove_nulls_recursively(json_object_iter_peek_value(&it));
    }
    for (size_t i = out_length(o); i-- > 0;) {
        if (json_object_array_get_idx(o, i) == NULL) {
            (void)json_object_array_del_idx(o, i, 1);
        } else {
            (void)remove_nulls_recursively(json_object_array_get_idx(o, i));
        }
    }
    return o;
}

/* Builds the `inspect` request for a host that is not a node. clusterd has not mounted the volumes there,
 * so the request lists their source directories and devices for the host to check. */
static struct json_object *build_volume_sources_request(struct json_object *volumes)
{
    struct json_object *request = json_object_new_object(), *sources = json_object_new_array();

    for (size_t i = 0; i < out_length(volumes); i++) {
        struct json_object *v = json_object_array_get_idx(volumes, i), *o;

        if (strcmp(judge_get_text_or_dash(v, "type"), "network") != 0) {
            o = json_object_new_object();
            put_text(o, "name", judge_get_text_or_dash(v, "name"));
            put_text(o, "path", judge_get_text_or_dash(v, "path"));
            put_text(o, "source", judge_get_text_or_dash(v, "source"));
            put_bool(o, "directory", strcmp(judge_get_text_or_dash(v, "type"), "directory") == 0);
            append_json(sources, o);
        }
    }
    put_json(request, "sources", sources);
    return request;
}

static void inspect_hosts(struct cli *c, struct validation *v, char *const *host_names, unsigned host_count,
                          const char *joining_host)
{
    AUTO_JSON struct json_object *request = json_object_new_object(), *for_new_host = NULL;
    struct asked *asked;
    unsigned n;

    *v = (struct validation){.in = {.status = cluster_fetch_status(c), .joining = joining_host}};
    findings_init(&v->findings);
    choose_hosts_to_validate(v, host_names, host_count);
    v->in.volumes = json_object_get(out_get(v->in.status, "volumes"));
    v->in.networks = json_object_get(out_get(v->in.status, "networks"));
    for_new_host = build_volume_sources_request(v->in.volumes);
    asked = allocate_host_queries(&v->in, &n, false);
    for (unsigned i = 0; i < n; i++) {
        asked[i].request = asked[i].way == ASK_SSH ? for_new_host : request;
    }
    print_progress_if_on_terminal(c, "inspecting the hosts…");
    ask_hosts_in_parallel("inspect", asked, n, INSPECT_MS);
    for (unsigned i = 0; i < n; i++) {
        v->in.host[i].facts = remove_nulls_recursively(asked[i].result);
        v->in.host[i].err = asked[i].err;
    }
    free(asked);
}

void validate_inspect_hosts(struct cli *c, struct validation *v, char *const *host_names, unsigned host_count)
{
    inspect_hosts(c, v, host_names, host_count, NULL);
}

void validate_inspect_hosts_for_join(struct cli *c, struct validation *v,
                                     char *const local_and_joining_host[2])
{
    inspect_hosts(c, v, local_and_joining_host, 2, local_and_joining_host[1]);
}

void validate_retry_inspection_over_ssh(struct validation *v)
{
    AUTO_JSON struct json_object *request = build_volume_sources_request(v->in.volumes);

    for (unsigned i = 0; i < v->in.hosts; i++) {
        struct inspected *host = &v->in.host[i];
        struct asked asked = {.host = host->host, .way = ASK_SSH, .request = request};

        if (host->facts == NULL && transport_for_host(&v->in, host->host) == ASK_CLUSTER) {
            ask_hosts_in_parallel("inspect", &asked, 1, INSPECT_MS);
            host->facts = remove_nulls_recursively(asked.result);
            host->err = asked.err;
        }
    }
}

/* ---- probing the connections ---- */

static void probe_hosts(struct cli *c, struct inspection *in)
{
    int64_t id = 0;
    unsigned n, next = 0;
    struct asked *asked = allocate_host_queries(in, &n, true);

    if (getrandom(&id, sizeof id, 0) != (ssize_t)sizeof id) {
        id = getpid(); /* good enough: the ID only has to differ from that of other validations */
    }
    for (unsigned i = 0; i < in->hosts; i++) {
        if (in->host[i].facts != NULL) {
            asked[next++].request = reach_build_probe_request(in, &in->host[i], id & INT64_MAX);
        }
    }
    if (n > 1) {
        print_progress_if_on_terminal(c, "testing the connections between the hosts…");
        ask_hosts_in_parallel("probe", asked, n, PROBE_MS);
    }
    next = 0;
    for (unsigned i = 0; i < in->hosts; i++) {
        if (in->host[i].facts != NULL) {
            in->host[i].err = asked[next].err;
            in->host[i].probed = remove_nulls_recursively(asked[next++].result);
        }
    }
    for (unsigned i = 0; i < n; i++) {
        json_object_put(asked[i].request);
    }
    free(asked);
}

void validate_probe_hosts_and_cluster(struct cli *c, struct validation *v)
{
    probe_hosts(c, &v->in);
    validate_collect_cluster_data(c, v);
}

void validate_collect_cluster_data(struct cli *c, struct validation *v)
{
    if (v->in.status != NULL) {
        print_progress_if_on_terminal(c, "testing the fence devices and checking where each VM can run…");
        cluster_collect_validation_data(c, &v->in);
    }
}

void validate_evaluate_collected_data(struct validation *v)
{
    judge_all_topics(&v->in, &v->findings);
}

void validate_fini(struct validation *v)
{
    for (unsigned i = 0; i < v->in.hosts; i++) {
        json_object_put(v->in.host[i].facts);
        json_object_put(v->in.host[i].probed);
    }
    free(v->in.host);
    json_object_put(v->in.status);
    json_object_put(v->in.fences);
    json_object_put(v->in.plans);
    json_object_put(v->in.models);
    json_object_put(v->in.stops);
    json_object_put(v->in.options);
    json_object_put(v->in.quorum);
    json_object_put(v->in.volumes);
    json_object_put(v->in.networks);
    findings_fini(&v->findings);
}
