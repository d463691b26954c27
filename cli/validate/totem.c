#include "totem.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/packet_path.h"

#define TOKEN_MS 1000 /* minimum token timeout; longer than the pauses of a busy host */
#define NODE_MS  3    /* allowance for one node to handle the token */
/* How many rotations of the token around all nodes must fit into the token timeout. With this many, a
 * rotation ends before corosync would retransmit the token. */
#define ROTATIONS 5

#define ONLY_LINK_MS    2000
#define LARGE_NODES     32 /* corosync.conf(5) recommends send_join from this many nodes on */
#define SEND_JOIN_MS    40
#define JOIN_MS         50 /* corosync's default */
#define RETRANSMITS_MAX 30

#define HEADER_BYTES 150    /* overhead per packet: IPv6, UDP, knet and its encryption */
#define PACKETS      48     /* Ethernet packets needed for a corosync message of the default size */
#define WINDOW_BYTES 256000 /* corosync.conf(5), window_size */
#define WINDOW       50     /* corosync's default */
#define WINDOW_MAX   300

/* Returns how long knet waits for a ping reply before it declares a link down. */
static unsigned link_timeout_ms(const struct totem_network *network)
{
    unsigned pings = network->loss_percent > 0 ? 5 : 2;

    return pings * PING_MS + 2 * (network->round_trip_us / 1000) / 100 * 100;
}

unsigned totem_token_for_bond_ms(const struct totem_network *network)
{
    /* The margin lets corosync retransmit the token after the bond has changed its port. */
    return MAX(network->bond_delay_ms * 3 / 2, network->uses_lacp ? FAST_LACP_MS : 0);
}

/*
 * Derives the token settings. corosync adds token_coefficient to the token timeout for each node after the
 * second, so the timeout grows when nodes are added. The consensus timeout is left unset, because its
 * default (1.2 times the token timeout) grows too, whereas a fixed value would not.
 */
static void derive_token_timeouts(struct totem *t, unsigned nodes, unsigned links,
                                  const struct totem_network *network)
{
    unsigned hop_ms = MAX(1, howmany(network->round_trip_us / 2, 1000)) + NODE_MS;

    /* The token must not time out while corosync changes from a failed link to another. Allow for that
     * even with one link, because a second can be added later. */
    t->token = MAX(TOKEN_MS, link_timeout_ms(network) * 5 / 2);
    if (links < 2) {
        t->token = MAX(t->token, totem_token_for_bond_ms(network));
    }
    t->token_coefficient = ROTATIONS * hop_ms;
    t->timeout_ms = t->token + (MAX(nodes, 2) - 2) * t->token_coefficient;
    t->least_ms = nodes * t->token_coefficient;
    t->most_ms = t->timeout_ms * 5 / 2;
    if (network->loss_percent > 0) {
        /* On a lossy network, allow more retransmissions of the token. Each hop can lose it, and by
         * default four losses in one rotation make corosync form a new membership. */
        t->token_retransmits_before_loss_const = MIN(10 + 2 * network->loss_percent, RETRANSMITS_MAX);
        t->least_ms = MAX(t->least_ms, t->token);
    }
}

/* Derives corosync's `join` and `send_join` timeouts. While a membership forms, every node sends a join
 * message to all others once per `join` interval, so large or slow clusters need longer ones. */
static void derive_join_timeouts(struct totem *t, unsigned nodes, const struct totem_network *network)
{
    unsigned join;

    t->send_join = nodes >= LARGE_NODES ? SEND_JOIN_MS : 0;
    join = MAX(JOIN_MS, 2 * (network->round_trip_us / 1000)) + 2 * t->send_join;
    t->join = join > JOIN_MS ? join : 0;
}

/*
 * Derives corosync's packet size (knet_mtu), message size (netmtu) and window sizes. The packets stay small
 * even on a jumbo link, because one port that drops them would block the whole ring.
 *
 * knet splits each message into packets, and one lost packet loses the whole message. So netmtu limits a
 * message to as many packets as it has on Ethernet, or to one packet on a lossy link. The node count is
 * ignored, because netmtu cannot be changed while corosync runs and nodes are added.
 */
static void derive_mtu_and_window_sizes(struct totem *t, const struct totem_network *network)
{
    unsigned mtu = network->mtu == 0 ? PACKET_ETHERNET : MAX(network->mtu, PACKET_MIN);
    bool lossy = network->loss_percent > 0;

    t->knet_mtu = MIN(mtu, PACKET_SAFE);
    if (lossy || mtu < PACKET_ETHERNET) {
        t->netmtu = (lossy ? 1 : PACKETS) * (t->knet_mtu - HEADER_BYTES);
    }
    if (t->netmtu != 0 && WINDOW_BYTES / t->netmtu > WINDOW) {
        t->window_size = MIN(WINDOW_BYTES / t->netmtu, WINDOW_MAX);
        t->max_messages = t->window_size / 3; /* the same ratio as between corosync's defaults */
    }
}

struct totem totem_derive_settings(unsigned node_count, unsigned link_count,
                                   const struct totem_network *network)
{
    struct totem t = {.knet_ping_interval = PING_MS, .knet_ping_timeout = link_timeout_ms(network)};

    if (link_count < 2) { /* no other link to change to, so wait longer before declaring it down */
        t.knet_ping_timeout = MAX(ONLY_LINK_MS, 2 * t.knet_ping_timeout);
    }
    derive_token_timeouts(&t, node_count, link_count, network);
    derive_join_timeouts(&t, node_count, network);
    derive_mtu_and_window_sizes(&t, network);
    return t;
}

static void write_setting_if_nonzero(struct buf *out, const char *key, unsigned value)
{
    char line[80];

    if (value != 0) {
        (void)snprintf(line, sizeof line, "  %s: %u\n", key, value);
        buf_raw(out, line, strlen(line));
    }
}

void totem_write_settings(const struct totem *t, unsigned link_count, struct buf *out)
{
    char section[160];

    write_setting_if_nonzero(out, "token", t->token);
    write_setting_if_nonzero(out, "token_coefficient", t->token_coefficient);
    write_setting_if_nonzero(out, "token_retransmits_before_loss_const",
                             t->token_retransmits_before_loss_const);
    write_setting_if_nonzero(out, "join", t->join);
    write_setting_if_nonzero(out, "send_join", t->send_join);
    write_setting_if_nonzero(out, "knet_mtu", t->knet_mtu);
    write_setting_if_nonzero(out, "netmtu", t->netmtu);
    write_setting_if_nonzero(out, "window_size", t->window_size);
    write_setting_if_nonzero(out, "max_messages", t->max_messages);
    for (unsigned i = 0; i < link_count; i++) {
        (void)snprintf(section, sizeof section,
                       "  interface {\n    linknumber: %u\n    knet_ping_interval: %u\n"
                       "    knet_ping_timeout: %u\n    knet_pong_count: %d\n  }\n",
                       i, t->knet_ping_interval, t->knet_ping_timeout, link_count > 1 ? STEADY_PONGS : 1);
        buf_raw(out, section, strlen(section));
    }
}
