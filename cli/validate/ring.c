#include "ring.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/json.h"
#include "output/output.h"

#define ROUND_TRIP_MAX_US 10000000
#define BOND_MAX_MS       60000
#define MTU_MAX           65536
#define SAFE_MTU          1280 /* MTU assumed for a path that loses full-size packets */

/* Returns an integer JSON member, clamped to the range 0 to `max`, because another host's reply might
 * contain any number. */
static unsigned clamped_json_integer(struct json_object *o, const char *key, int64_t max)
{
    int64_t value = out_int(o, key);

    return (unsigned)MIN(MAX(value, 0), max);
}

/* Updates the worst round trip, MTU and packet loss in `worst_values` from one host's probes of
 * `link_addresses`. Loss is computed per host, because an average over 64 hosts would hide one bad cable. */
static void add_host_link_measurements(const struct inspected *host, struct json_object *link_addresses,
                                       struct totem_network *worst_values)
{
    struct json_object *peers = out_get(host->probed, "peers");
    uint64_t sent = 0, lost = 0;

    for (size_t i = 0; i < out_length(peers); i++) {
        struct json_object *p = json_object_array_get_idx(peers, i);
        unsigned pings = clamped_json_integer(p, "sent", UINT16_MAX),
                 replies = clamped_json_integer(p, "received", pings);
        unsigned round_trip = clamped_json_integer(p, "median_us", ROUND_TRIP_MAX_US),
                 mtu = clamped_json_integer(p, "mtu", MTU_MAX);

        if (replies == 0 || !list_has(link_addresses, judge_get_text_or_dash(p, "address"))) {
            continue; /* not a corosync link, or no reply at all, which can be just a firewall */
        }
        sent += pings;
        lost += pings - replies;
        mtu = out_int(p, "full_received") > 0 ? mtu : MIN(mtu, SAFE_MTU);
        worst_values->mtu = worst_values->mtu == 0 ? mtu : MIN(worst_values->mtu, mtu);
        worst_values->round_trip_us = MAX(worst_values->round_trip_us, round_trip);
    }
    if (lost > 1) { /* a single lost ping is too little evidence */
        worst_values->loss_percent = MAX(worst_values->loss_percent, (unsigned)(100 * lost / sent));
    }
}

static void add_host_bonds(const struct inspected *host, struct json_object *link_addresses,
                           struct totem_network *network)
{
    struct json_object *own = out_get(judge_get_host_topic_facts(host, "network"), "addresses");

    for (size_t i = 0; i < out_length(own); i++) {
        struct json_object *a = json_object_array_get_idx(own, i);

        if (!list_has(link_addresses, judge_get_text_or_dash(a, "address"))) {
            continue;
        }
        network->bond_delay_ms =
            MAX(network->bond_delay_ms, clamped_json_integer(a, "bond_delay_ms", BOND_MAX_MS));
        network->uses_unmonitored_bond |= out_int(a, "bond_delay_ms") < 0;
        if (!out_is_null(a, "lacp_rate")) {
            network->uses_lacp = true;
            network->uses_slow_lacp |= strcmp(judge_get_text_or_dash(a, "lacp_rate"), "slow") == 0;
        }
    }
}

struct totem_network ring_summarize_link_measurements(const struct inspection *in,
                                                      struct json_object *addresses)
{
    struct totem_network n = {0};

    for (unsigned i = 0; i < in->hosts; i++) {
        add_host_link_measurements(&in->host[i], addresses, &n);
        add_host_bonds(&in->host[i], addresses, &n);
    }
    return n;
}

const char *ring_find_shared_port(const struct inspected *host, const char *address, const char *other)
{
    struct json_object *own = out_get(judge_get_host_topic_facts(host, "network"), "addresses"),
                       *ports = out_get(out_find(own, "address", address), "ports"),
                       *other_ports = out_get(out_find(own, "address", other), "ports");

    for (size_t i = 0; i < out_length(ports); i++) {
        if (list_has(other_ports, text_at(ports, i))) {
            return text_at(ports, i);
        }
    }
    return NULL;
}

unsigned ring_count_connected_peers(const struct inspected *host, unsigned link)
{
    struct json_object *links = out_get(judge_get_host_topic_facts(host, "network"), "links");
    unsigned peers = 0;

    for (size_t i = 0; i < out_length(links); i++) {
        struct json_object *l = json_object_array_get_idx(links, i);

        peers += out_int(l, "link") == link && !out_bool(l, "here") && out_bool(l, "connected");
    }
    return peers;
}

static unsigned worst_round_trip_seen_by_corosync_us(const struct inspection *in)
{
    unsigned slowest = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *links = out_get(judge_get_host_topic_facts(&in->host[i], "network"), "links");

        for (size_t k = 0; k < out_length(links); k++) {
            struct json_object *link = json_object_array_get_idx(links, k);
            unsigned us =
                out_bool(link, "connected") ? clamped_json_integer(link, "latency_us", ROUND_TRIP_MAX_US) : 0;

            slowest = MAX(slowest, us);
        }
    }
    return slowest;
}

/* Returns the node list in the corosync.conf of the first host that belongs to a cluster, or NULL. */
static struct json_object *nodes_in_corosync_conf(const struct inspection *in)
{
    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *conf =
            out_get(judge_get_host_topic_facts(&in->host[i], "membership"), "corosync");

        if (conf != NULL && !out_bool(conf, "free")) {
            return out_get(conf, "nodes");
        }
    }
    return NULL;
}

void ring_init(struct ring *r, const struct inspection *in)
{
    AUTO_JSON struct json_object *addresses = json_object_new_array();
    struct json_object *nodes = nodes_in_corosync_conf(in);
    size_t links = 0;

    *r = (struct ring){.nodes = (unsigned)out_length(nodes)};
    for (size_t i = 0; i < r->nodes; i++) {
        struct json_object *own = out_get(json_object_array_get_idx(nodes, i), "addresses");

        links = out_length(own);
        for (size_t k = 0; k < links; k++) {
            append_text(addresses, text_at(own, k));
        }
    }
    r->network = ring_summarize_link_measurements(in, addresses);
    if (r->network.round_trip_us == 0) {
        r->network.round_trip_us = worst_round_trip_seen_by_corosync_us(in);
    }
    r->links = (unsigned)links;
    r->proposed = totem_derive_settings(r->nodes, (unsigned)links, &r->network);
    (void)snprintf(r->remedy, sizeof r->remedy,
                   "on all hosts, set token: %u and token_coefficient: %u in the totem section of "
                   "corosync.conf, then run: corosync-cfgtool -R",
                   r->proposed.token, r->proposed.token_coefficient);
}
