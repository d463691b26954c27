#include "reach.h"

#include <string.h>

#include "output/output.h"

#define SECONDS 6

static struct json_object *host_addresses(const struct inspected *host)
{
    return out_get(judge_get_host_topic_facts(host, "network"), "addresses");
}

static bool host_has_address_matching(const struct inspected *host, const char *address_field,
                                      const char *wanted_value)
{
    struct json_object *list = host_addresses(host);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);

        if (!out_bool(a, "inner") && strcmp(judge_get_text_or_dash(a, address_field), wanted_value) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the address is worth probing. Excludes host-internal addresses, and addresses that several hosts
 * have, as on bridges for VMs and containers. */
static bool is_address_worth_probing(const struct inspection *in, struct json_object *address)
{
    unsigned have = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        have +=
            host_has_address_matching(&in->host[i], "address", judge_get_text_or_dash(address, "address"));
    }
    return have == 1 && !out_bool(address, "inner");
}

/* Returns the host's addresses to probe: those in networks that `probing_host` is also on, or all if
 * `probing_host` is NULL. */
static struct json_object *addresses_to_probe(const struct inspection *in,
                                              const struct inspected *target_host,
                                              const struct inspected *probing_host)
{
    struct json_object *all = host_addresses(target_host), *chosen = json_object_new_array();

    for (size_t i = 0; i < out_length(all); i++) {
        struct json_object *a = json_object_array_get_idx(all, i);

        if (is_address_worth_probing(in, a) &&
            (probing_host == NULL ||
             host_has_address_matching(probing_host, "network", judge_get_text_or_dash(a, "network")))) {
            append_json(chosen, json_object_get(out_get(a, "address")));
        }
    }
    return chosen;
}

static struct json_object *build_host_entry_for_probe_request(const struct inspection *in,
                                                              const struct inspected *described_host,
                                                              const struct inspected *probing_host)
{
    struct json_object *o = json_object_new_object(), *names = json_object_new_array();
    struct json_object *chosen = addresses_to_probe(in, described_host, probing_host),
                       *known = judge_get_host_topic_facts(described_host, "names");
    const char *name = judge_get_text_or_dash(known, "name"),
               *libvirt = judge_get_text_or_dash(known, "libvirt");

    if (out_length(chosen) == 0 && probing_host != NULL) {
        json_object_put(chosen);
        chosen = addresses_to_probe(in, described_host, NULL);
    }
    if (known != NULL) {
        append_text(names, name);
    }
    if (known != NULL && strcmp(name, libvirt) != 0) {
        append_text(names, libvirt);
    }
    put_text(o, "name", described_host->host);
    put_json(o, "names", names);
    put_json(o, "addresses", chosen);
    put_bool(o, "corosync", out_bool(judge_get_host_topic_facts(described_host, "network"), "corosync"));
    return o;
}

struct json_object *reach_build_probe_request(const struct inspection *in,
                                              const struct inspected *probing_host, int64_t validation_id)
{
    struct json_object *o = json_object_new_object(), *peers = json_object_new_array();

    put_int(o, "id", validation_id);
    put_int(o, "seconds", SECONDS);
    put_json(o, "self", build_host_entry_for_probe_request(in, probing_host, NULL));
    for (unsigned i = 0; i < in->hosts; i++) {
        if (&in->host[i] != probing_host && in->host[i].facts != NULL) {
            append_json(peers, build_host_entry_for_probe_request(in, &in->host[i], probing_host));
        }
    }
    put_json(o, "peers", peers);
    return o;
}
