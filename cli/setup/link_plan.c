#include "link_plan.h"

#include <stdio.h>
#include <sys/param.h>

#include "output/output.h"
#include "validate/net_paths.h"
#include "validate/ring.h"

static struct json_object *network_facts(const struct inspected *host, const char *key)
{
    return out_get(judge_get_host_topic_facts(host, "network"), key);
}

/* Returns the number of the subnet's link in the host's corosync.conf or running corosync, or -1. */
static int find_link_on_host(const struct inspected *host, const struct subnet *subnet)
{
    struct json_object *running = network_facts(host, "links"),
                       *nodes = out_get(out_get(judge_get_host_topic_facts(host, "membership"), "corosync"),
                                        "nodes");

    for (size_t i = 0; i < out_length(nodes); i++) {
        struct json_object *addresses = out_get(json_object_array_get_idx(nodes, i), "addresses");

        for (size_t k = 0; k < out_length(addresses); k++) {
            if (subnet_contains_text(subnet, text_at(addresses, k))) {
                return (int)k;
            }
        }
    }
    for (size_t i = 0; i < out_length(running); i++) {
        struct json_object *link = json_object_array_get_idx(running, i);

        if (subnet_contains_text(subnet, out_text(link, "address"))) {
            return (int)out_int(link, "link");
        }
    }
    return -1;
}

static int choose_number(struct link_plan *p, const struct inspection *in, struct err *err)
{
    int found = -1;

    for (unsigned i = 0; i < in->hosts && found < 0; i++) {
        found = find_link_on_host(&in->host[i], &p->subnet);
    }
    if (found < 0 && p->remove) {
        (void)err_set(err, RC_NOT_FOUND, "corosync has no link in that subnet");
        err_hint(err, "list the links: corosync-cfgtool -s");
        return err->rc;
    }
    p->link = found < 0 ? p->cluster.links : (unsigned)found;
    if (p->link >= SETUP_LINKS) {
        return err_set(err, RC_REFUSED, "corosync supports at most %d links", SETUP_LINKS);
    }
    if (p->link > 0 && p->link + 1 >= p->cluster.links) {
        return 0;
    }
    return err_set(err, RC_REFUSED, "that subnet has corosync's link %u%s", p->link,
                   p->remove ? ", and only the last of several links can be removed" : " already");
}

static int check_connected(const struct link_plan *p, const struct inspected *host, unsigned link,
                           struct err *err)
{
    if (ring_count_connected_peers(host, link) + 1 == p->cluster.nodes) {
        return 0;
    }
    (void)err_set(err, RC_FAILED, "corosync on %s does not reach all nodes on link %u", host->host, link);
    err_hint(err,
             "check that corosync runs on all hosts, and that UDP port %u is open; link status: "
             "corosync-cfgtool -s",
             5405 + link);
    return err->rc;
}

static int choose_address(const struct link_plan *p, const struct inspected *host, struct setup_node *node,
                          struct err *err)
{
    struct json_object *own = network_facts(host, "addresses");
    char *address = node->address[p->link];

    for (size_t i = 0; i < out_length(own) && address[0] == '\0'; i++) {
        const char *text = out_text(json_object_array_get_idx(own, i), "address");

        if (subnet_contains_text(&p->subnet, text)) {
            (void)snprintf(address, sizeof node->address[0], "%s", text);
        }
    }
    if (!subnet_contains_text(&p->subnet, address)) {
        (void)err_set(err, RC_NOT_FOUND, "%s has no address in that subnet", host->host);
        err_hint(err,
                 "configure a static address on each host first, for example in /etc/network/interfaces");
        return err->rc;
    }
    for (unsigned link = 0; link < p->link; link++) {
        const char *port = ring_find_shared_port(host, address, node->address[link]);

        if (port != NULL) {
            (void)err_set(err, RC_REFUSED,
                          "on %s, it would share port %s with link %u, so both links would fail together",
                          host->host, port, link);
            err_hint(err, "use another network port, with a direct cable or a second switch");
            return err->rc;
        }
    }
    return 0;
}

int link_plan_choose_link(struct link_plan *p, const struct inspection *in, struct err *err)
{
    if (choose_number(p, in, err) != 0) {
        return err->rc;
    }
    for (unsigned i = 0; i < in->hosts; i++) {
        for (unsigned link = 0; link < p->link; link++) {
            if (check_connected(p, &in->host[i], link, err) != 0) {
                return err->rc;
            }
        }
        if (!p->remove && choose_address(p, &in->host[i], &p->cluster.node[i], err) != 0) {
            return err->rc;
        }
    }
    p->cluster.links = p->remove ? p->link : p->link + 1;
    return 0;
}

static int check_path(const struct inspected *from, const char *address, struct err *err)
{
    struct json_object *path = out_find(out_get(from->probed, "peers"), "address", address);

    if (from->probed == NULL && from->err.rc != 0) {
        *err = from->err;
        return err->rc;
    }
    if (!net_path_responds(&(struct net_path){.tried = path})) {
        (void)err_set(err, RC_UNREACHABLE, "no packets get through from %s to %s", from->host, address);
        err_hint(err, "check the cable and the firewalls, and that each host has its own address");
        return err->rc;
    }
    if (out_int(path, "received") > 0 && out_int(path, "full_sent") > 0 &&
        out_int(path, "full_received") == 0) {
        (void)err_set(err, RC_REFUSED, "full-size packets are lost from %s to %s", from->host, address);
        err_hint(err, "set the same MTU on all hosts and switches of this network");
        return err->rc;
    }
    return 0;
}

static int check_new_paths(const struct link_plan *p, const struct inspection *in, struct err *err)
{
    for (unsigned from = 0; from < in->hosts; from++) {
        for (unsigned to = 0; to < in->hosts; to++) {
            if (from != to && check_path(&in->host[from], p->cluster.node[to].address[p->link], err) != 0) {
                return err->rc;
            }
        }
    }
    return 0;
}

int link_plan_derive_timers(struct link_plan *p, const struct inspection *in, struct err *err)
{
    unsigned token_ms = (unsigned)out_int(judge_get_host_topic_facts(&in->host[0], "timing"), "token_ms");
    struct totem needed;

    if (!p->remove && check_new_paths(p, in, err) != 0) {
        return err->rc;
    }
    setup_summarize_link_measurements(&p->cluster, in);
    needed = totem_derive_settings(p->cluster.nodes, p->cluster.links, &p->cluster.network);
    if (token_ms < needed.token) {
        (void)err_set(err, RC_REFUSED,
                      "corosync's token timeout of %u ms would be too short to outlast a failed cable "
                      "(packet loss: %u %%)",
                      token_ms, p->cluster.network.loss_percent);
        err_hint(err,
                 "on all hosts, set token: %u in the totem section of corosync.conf, then run: "
                 "corosync-cfgtool -R",
                 needed.token);
        return err->rc;
    }
    /* Hosts that were given a long token timeout may pause for long, which must not take all links down. */
    p->ping_timeout = MAX(needed.knet_ping_timeout, token_ms * 2 / 5);
    p->pong_count = p->cluster.links > 1 ? STEADY_PONGS : 1;
    return 0;
}

int link_plan_verify(const struct link_plan *p, const struct inspected *host, bool all_timers,
                     struct err *err)
{
    struct json_object *timing = judge_get_host_topic_facts(host, "timing");
    bool has_old_timers = timing == NULL || (!out_is_null(timing, "link_timeout_ms") &&
                                             (out_int(timing, "link_timeout_ms") != p->ping_timeout ||
                                              out_int(timing, "link_restore_ms") < LINK_RESTORE_MS));

    for (unsigned link = 0; link < p->cluster.links; link++) {
        if (check_connected(p, host, link, err) != 0) {
            return err->rc;
        }
    }
    if ((all_timers && has_old_timers) || (p->remove && find_link_on_host(host, &p->subnet) >= 0)) {
        (void)err_set(err, RC_FAILED, "corosync on %s has not loaded the new configuration", host->host);
        err_hint(err, "check the log on that host: journalctl -b -u corosync");
        return err->rc;
    }
    return 0;
}
