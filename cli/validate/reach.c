#include "reach.h"

#include <string.h>

#include "output/output.h"

#define SECONDS 6

static struct json_object *host_addresses(const struct inspected *host)
{
    return out_get(judge_get_host_topic_facts(host, "network"), "addresses");
}

static bool host_has_address_matching(const struct inspected *host, const char *key, const char *text)
{
    struct json_object *list = host_addresses(host);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);

        if (!out_bool(a, "inner") && strcmp(judge_get_text_or_dash(a, key), text) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the address is worth probing. Excludes host-internal addresses, and addresses that several hosts
 * have, as on bridges for VMs and containers. */
static bool is_unique_address(const struct inspection *in, struct json_object *address)
{
    unsigned have = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        have +=
            host_has_address_matching(&in->host[i], "address", judge_get_text_or_dash(address, "address"));
    }
    return have == 1 && !out_bool(address, "inner");
}

/* Returns the host's addresses to probe: those in networks that `from` is also on, or all if `from` is
 * NULL. */
static struct json_object *addresses_to_probe(const struct inspection *in, const struct inspected *host,
                                              const struct inspected *from)
{
    struct json_object *all = host_addresses(host), *chosen = json_object_new_array();

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *a = json_object_array_get_idx(all, i);

        if (is_unique_address(in, a) &&
            (from == NULL ||
             host_has_address_matching(from, "network", judge_get_text_or_dash(a, "network")))) {
            append_json(chosen, json_object_get(out_get(a, "address")));
        }
    }
    return chosen;
}

static struct json_object *describe_probe_host(const struct inspection *in, const struct inspected *host,
                                               const struct inspected *from)
{
    struct json_object *o = json_object_new_object(), *names = json_object_new_array();
    struct json_object *chosen = addresses_to_probe(in, host, from),
                       *known = judge_get_host_topic_facts(host, "names");
    const char *name = judge_get_text_or_dash(known, "name"),
               *libvirt = judge_get_text_or_dash(known, "libvirt");

    if (out_length(chosen) == 0 && from != NULL) {
        json_object_put(chosen);
        chosen = addresses_to_probe(in, host, NULL);
    }
    if (known != NULL) {
        append_text(names, name);
    }
    if (known != NULL && strcmp(name, libvirt) != 0) {
        append_text(names, libvirt);
    }
    put_text(o, "name", host->host);
    put_json(o, "names", names);
    put_json(o, "addresses", chosen);
    put_bool(o, "corosync", out_bool(judge_get_host_topic_facts(host, "network"), "corosync"));
    return o;
}

struct json_object *reach_build_probe_request(const struct inspection *in, const struct inspected *self,
                                              int64_t id)
{
    struct json_object *o = json_object_new_object(), *peers = json_object_new_array();

    put_int(o, "id", id);
    put_int(o, "seconds", SECONDS);
    put_json(o, "self", describe_probe_host(in, self, NULL));
    for (unsigned i = 0; i < in->hosts; i++) {
        if (&in->host[i] != self && in->host[i].facts != NULL) {
            append_json(peers, describe_probe_host(in, &in->host[i], self));
        }
    }
    put_json(o, "peers", peers);
    return o;
}
