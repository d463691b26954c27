/* judge_network.c - checks that the network between the hosts is good enough for a cluster. */
#include "common/carrier.h"
#include "common/units.h"
#include "judge.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "listing.h"
#include "output/output.h"
#include "net_paths.h"

#define SLOW_US   5000 /* warn above this median round trip; a cluster needs a local network */
#define SLOW_MBIT 1000
#define LOST_MAX  10 /* fail above this packet loss in percent: corosync would lose its token */
#define NETWORKS  32

/* ---- one network ---- */

/* The combined probe results of all paths in one network. */
struct network_summary {
    struct listing unreached, lossy, slow, cut;
    int64_t sent, received, median_us, worst_us, mtu;
    const struct inspected *suspect[2]; /* the hosts that are in all pairs of `cut`, or NULL */
};

/* Names the two hosts in a fixed order, so that the pair is listed only once: a reply is as large as its
 * request, so both hosts report the loss. */
static void add_path_that_drops_large_packets(struct network_summary *s, const struct net_path *w)
{
    const struct inspected *pair[2] = {w->from < w->to ? w->from : w->to, w->from < w->to ? w->to : w->from};

    for (unsigned i = 0; i < 2; i++) {
        if (s->cut.n == 0) {
            s->suspect[i] = pair[i];
        } else if (s->suspect[i] != w->from && s->suspect[i] != w->to) {
            s->suspect[i] = NULL;
        }
    }
    listing_add(&s->cut, "%s and %s", pair[0]->host, pair[1]->host);
}

static void report_lost_large_packets(struct network_summary *s, const char *network, struct findings *f)
{
    const struct inspected *only = s->suspect[0] == NULL   ? s->suspect[1]
                                   : s->suspect[1] == NULL ? s->suspect[0]
                                                           : NULL;
    char remedy[320];

    (void)snprintf(
        remedy, sizeof remedy,
        "the likely cause is a lower MTU on %s%s; set the same MTU on all hosts and switches of this "
        "network, for example: ip link set DEVICE mtu 1500",
        only != NULL ? "the switch port or interface of " : "a switch port or an interface",
        only != NULL ? only->host : "");
    findings_add(f, FAILED, NULL, network, remedy,
                 "full-size packets (%" PRId64 " bytes) are lost between %s", s->mtu, listing_text(&s->cut));
}

static void add_path_to_network_summary(struct network_summary *s, const struct net_path *w)
{
    int64_t sent = out_int(w->tried, "sent"), received = out_int(w->tried, "received");
    int64_t median = out_int(w->tried, "median_us"), worst = out_int(w->tried, "worst_us");
    const char *from = w->from->host, *to = w->to->host;

    if (!net_path_responds(w)) {
        listing_add(&s->unreached, "%s to %s at %s", from, to, w->address);
        return;
    }
    s->sent += sent;
    s->received += received;
    s->median_us = median > s->median_us ? median : s->median_us;
    s->worst_us = worst > s->worst_us ? worst : s->worst_us;
    s->mtu = s->mtu == 0 || out_int(w->tried, "mtu") < s->mtu ? out_int(w->tried, "mtu") : s->mtu;
    if (received > 0 && received < sent) {
        listing_add(&s->lossy, "%" PRId64 " of %" PRId64 " from %s to %s", sent - received, sent, from, to);
    }
    if (median > SLOW_US) {
        listing_add(&s->slow, "%s to %s %.1f ms", from, to, (double)median / 1000);
    }
    if (received > 0 && out_int(w->tried, "full_sent") > 0 && out_int(w->tried, "full_received") == 0) {
        add_path_that_drops_large_packets(s, w);
    }
}

/* Adds the findings for one network. `some_network_connects_all` is true if at least one network connects all
 * hosts; unreachable hosts on this network are then only a warning. */
static void add_network_findings(struct network_summary *s, const char *network, unsigned host_count,
                                 bool some_network_connects_all, struct findings *f)
{
    bool lost_much = (s->sent - s->received) * 100 > s->sent * LOST_MAX;

    if (s->unreached.n > 0) {
        findings_add(f, some_network_connects_all ? WARNING : FAILED, NULL, network,
                     "check the cables, VLANs, addresses, netmasks and firewalls between these hosts",
                     "no packets get through from %s", listing_text(&s->unreached));
    }
    if (s->cut.n > 0) {
        report_lost_large_packets(s, network, f);
    }
    if (s->lossy.n > 0) {
        findings_add(f, lost_much ? FAILED : WARNING, NULL, network,
                     "check for a faulty cable or port (ip -s link), or an overloaded network",
                     "packet loss: %s", listing_text(&s->lossy));
    }
    if (s->slow.n > 0) {
        findings_add(f, WARNING, NULL, network,
                     "connect the cluster's hosts to a dedicated low-latency local network",
                     "high latency: %s", listing_text(&s->slow));
        findings_mark_last_test_as_load_dependent(f);
    }
    if (s->unreached.n + s->cut.n + s->lossy.n + s->slow.n == 0) {
        findings_add(f, PASSED, NULL, network, NULL,
                     "%u hosts reach each other with a latency of %.1f ms (at worst %.1f ms), and can "
                     "exchange packets of %" PRId64 " bytes",
                     host_count, (double)s->median_us / 1000, (double)s->worst_us / 1000, s->mtu);
    }
}

static bool connects_all_hosts(const struct net_paths *w, const char *network, const struct inspection *in)
{
    unsigned reached = 0;

    for (size_t i = 0; i < w->n; i++) {
        if (strcmp(w->path[i].network, network) == 0) {
            reached += net_path_responds(&w->path[i]);
        }
    }
    return reached >= in->hosts * (in->hosts - 1);
}

static unsigned count_hosts_in_network(const struct net_paths *w, const char *network,
                                       const struct inspection *in)
{
    unsigned n = 0;

    for (unsigned k = 0; k < in->hosts; k++) {
        for (size_t i = 0; i < w->n; i++) {
            if (w->path[i].from == &in->host[k] && strcmp(w->path[i].network, network) == 0) {
                n++;
                break;
            }
        }
    }
    return n;
}

static void check_connectivity_per_network(const struct inspection *in, const struct net_paths *w,
                                           struct findings *f)
{
    const char *network[NETWORKS];
    unsigned n = 0, whole = 0;

    for (size_t i = 0; i < w->n && n < NETWORKS; i++) {
        unsigned k = 0;

        while (k < n && strcmp(network[k], w->path[i].network) != 0) {
            k++;
        }
        if (k == n) {
            network[n++] = w->path[i].network;
            whole += connects_all_hosts(w, w->path[i].network, in);
        }
    }
    for (unsigned k = 0; k < n; k++) {
        struct network_summary s = {0};

        for (size_t i = 0; i < w->n; i++) {
            if (strcmp(w->path[i].network, network[k]) == 0) {
                add_path_to_network_summary(&s, &w->path[i]);
            }
        }
        add_network_findings(&s, network[k], count_hosts_in_network(w, network[k], in), whole > 0, f);
    }
}

/* ---- corosync's links ---- */

/* Reports the state of corosync's links, which corosync itself monitors continuously. */
static void check_corosync_links(const struct inspection *in, const struct inspected *host,
                                 struct findings *f)
{
    struct json_object *links = out_get(judge_get_host_topic_facts(host, "network"), "links");
    struct listing down = LISTING_INIT;
    int64_t worst = 0;
    unsigned up = 0;

    for (size_t i = 0; i < out_length(links); i++) {
        struct json_object *l = json_object_array_get_idx(links, i);
        struct json_object *node =
            out_find(out_get(in->status, "nodes"), "name", judge_get_text_or_dash(l, "node"));

        if (out_bool(l, "here") || judge_node_is_asleep(node)) {
            continue;
        }
        if (!out_bool(l, "connected")) {
            listing_add(&down, "link %" PRId64 " to %s at %s", out_int(l, "link"),
                        judge_get_text_or_dash(l, "node"), judge_get_text_or_dash(l, "address"));
        } else {
            up++;
            worst = out_int(l, "latency_us") > worst ? out_int(l, "latency_us") : worst;
        }
    }
    if (down.n > 0) {
        findings_add(f, FAILED, host->host, "corosync",
                     "check that the other host is up, that corosync runs on it and that UDP port 5405 is "
                     "open; link status: corosync-cfgtool -s",
                     "corosync links are down: %s", listing_text(&down));
    } else if (up > 0) {
        findings_add(f, PASSED, host->host, "corosync", NULL, "%u links are up, latency %.1f ms", up,
                     (double)worst / 1000);
    }
}

/* ---- bridges ---- */

/* Checks that all hosts have the same bridges, because a VM can run only on a host that has its bridge. */
static void check_hosts_have_same_bridges(const struct inspection *in, struct findings *f)
{
    struct listing all = LISTING_INIT;
    bool alike = true;

    for (unsigned i = 0; i < in->hosts; i++) {
        struct json_object *own = judge_get_host_topic_facts(&in->host[i], "network");
        struct listing missing = LISTING_INIT;

        for (unsigned other = 0; other < in->hosts; other++) {
            struct json_object *list =
                out_get(judge_get_host_topic_facts(&in->host[other], "network"), "bridges");

            for (size_t k = 0; k < out_length(list); k++) {
                const char *name = text_at(list, k);

                listing_add(&all, "%s", name);
                if (own != NULL && !list_has(out_get(own, "bridges"), name)) {
                    listing_add(&missing, "%s", name);
                }
            }
        }
        if (missing.n > 0) {
            findings_add(f, WARNING, in->host[i].host, "bridges",
                         "create the bridge on this host too, in /etc/network/interfaces or with nmcli",
                         "bridge %s exists on other hosts but not on this one, so VMs that use it cannot run "
                         "on this host",
                         listing_text(&missing));
            alike = false;
        }
    }
    if (alike) {
        findings_add(f, PASSED, NULL, "bridges", NULL, "%s",
                     all.n > 0 ? listing_text(&all)
                               : "no bridges; VMs can reach the host's network only through NAT or macvtap");
    }
}

/* ---- each host ---- */

static void check_stp_delays(const struct inspected *host, struct findings *f)
{
    struct json_object *facts = judge_get_host_topic_facts(host, "network"),
                       *bridges = out_get(facts, "bridges");

    for (size_t i = 0; i < out_length(bridges); i++) {
        int64_t ms = out_int(out_get(facts, "stp_delays"), text_at(bridges, i));

        if (ms > 0) {
            findings_add(f, WARNING, host->host, text_at(bridges, i), CARRIER_STP_HINT,
                         "the bridge runs STP, so a VM that migrates or restarts here is unreachable for %s",
                         duration_text(ms).text);
        }
    }
}

static void check_host_network_interfaces(const struct inspection *in, const struct inspected *host,
                                          struct findings *f)
{
    struct json_object *list = out_get(judge_get_host_topic_facts(host, "network"), "addresses");
    struct json_object *unwatched = out_get(judge_get_host_topic_facts(host, "network"), "unwatched_bridges");
    unsigned addresses = 0, others = 0;

    for (unsigned i = 0; i < in->hosts; i++) {
        others += &in->host[i] != host && in->host[i].facts != NULL;
    }
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *a = json_object_array_get_idx(list, i);
        int64_t speed = out_int(a, "speed");

        addresses += !out_bool(a, "inner");
        if (speed > 0 && speed < SLOW_MBIT) {
            findings_add(f, WARNING, host->host, judge_get_text_or_dash(a, "interface"),
                         "check for a faulty cable, or a port that is fixed to this speed (ethtool)",
                         "the link runs at only %" PRId64 " Mbit/s, so live migrations will be slow", speed);
        }
    }
    if (out_length(unwatched) > 0) {
        findings_add(f, PASSED, host->host, "uplinks", NULL,
                     "the uplink of bridge %s is not watched, because no port leads to a physical device",
                     out_join(unwatched));
    }
    if (addresses == 0) {
        findings_add(f, FAILED, host->host, "addresses", "configure a static IP address on this host",
                     "the host has no IP address that other hosts can reach");
    }
    if (others > 0 && host->probed == NULL) {
        findings_add(f, FAILED, host->host, "reach", host->err.hint[0] != '\0' ? host->err.hint : NULL,
                     "the host did not test its connections to the other hosts: %s",
                     host->err.msg[0] != '\0' ? host->err.msg : "the test was not requested");
    }
}

void judge_network(const struct inspection *in, struct findings *f)
{
    struct net_paths w;

    net_paths_init(&w, in);
    for (unsigned i = 0; i < in->hosts; i++) {
        if (judge_get_host_topic_facts(&in->host[i], "network") != NULL) {
            check_host_network_interfaces(in, &in->host[i], f);
            check_stp_delays(&in->host[i], f);
        }
    }
    check_connectivity_per_network(in, &w, f);
    judge_port_reachability(in, &w, f);
    for (unsigned i = 0; i < in->hosts; i++) {
        check_corosync_links(in, &in->host[i], f);
    }
    check_hosts_have_same_bridges(in, f);
    judge_network_roles(in, f);
    net_paths_fini(&w);
}
