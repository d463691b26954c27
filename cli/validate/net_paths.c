#include "net_paths.h"

#include <stdlib.h>
#include <string.h>

#include "common/json.h"
#include "output/output.h"

static const struct inspected *find_host(const struct inspection *in, const char *host)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        if (strcmp(in->host[i].host, host) == 0) {
            return &in->host[i];
        }
    }
    return NULL;
}

static const char *network_of_host_address(const struct inspected *host, const char *address)
{
    struct json_object *list = out_get(judge_get_host_topic_facts(host, "network"), "addresses");

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);

        if (strcmp(judge_get_text_or_dash(a, "address"), address) == 0) {
            return judge_get_text_or_dash(a, "network");
        }
    }
    return address;
}

void net_paths_init(struct net_paths *w, const struct inspection *in)
{
    size_t n = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        n += out_length(out_get(in->host[i].probed, "peers"));
    }
    *w = (struct net_paths){.path = calloc(n + 1, sizeof *w->path)};
    for (unsigned i = 0; w->path != NULL && i < in->hosts; i++) {
        struct json_object *peers = out_get(in->host[i].probed, "peers");

        for (size_t k = 0; k < out_length(peers); k++) {
            struct json_object *p = json_object_array_get_idx(peers, k);
            const struct inspected *to = find_host(in, judge_get_text_or_dash(p, "name"));

            if (to != NULL) {
                w->path[w->n++] = (struct net_path){
                    .from = &in->host[i],
                    .to = to,
                    .tried = p,
                    .address = judge_get_text_or_dash(p, "address"),
                    .network = network_of_host_address(to, judge_get_text_or_dash(p, "address"))};
            }
        }
    }
}

void net_paths_fini(struct net_paths *w)
{
    free(w->path);
    *w = (struct net_paths){0};
}

bool net_path_responds(const struct net_path *w)
{
    struct json_object *ports = out_get(w->tried, "ports");

    if (ports != NULL) {
        JSON_EACH(ports, it)
        {
            if (strcmp(json_object_get_string(json_object_iter_peek_value(&it)), "open") == 0) {
                return true;
            }
        }
    }
    return out_int(w->tried, "received") > 0;
}

/* Returns the address of the node's first corosync link, or NULL if the host is not a node yet. */
static const char *first_corosync_address(const struct inspected *host)
{
    struct json_object *links = out_get(judge_get_host_topic_facts(host, "network"), "links");

    for (size_t i = 0; i < out_length(links); i++) {
        struct json_object *l = json_object_array_get_idx(links, i);

        if (out_bool(l, "here")) {
            return judge_get_text_or_dash(l, "address");
        }
    }
    return NULL;
}

bool net_paths_port_is_open(const struct net_paths *w, const struct inspected *from,
                            const struct inspected *to, const char *port)
{
    const char *used = first_corosync_address(to);
    bool tried = false;

    for (size_t i = 0; i < w->n; i++) {
        const struct net_path *one = &w->path[i];

        if (one->from == from && one->to == to && net_path_responds(one) &&
            (used == NULL || strcmp(used, one->address) == 0)) {
            const char *state = judge_get_text_or_dash(out_get(one->tried, "ports"), port);

            if (strcmp(state, "open") == 0) {
                return true;
            }
            tried = tried || strcmp(state, "-") != 0;
        }
    }
    return !tried;
}
