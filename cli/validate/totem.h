/*
 * totem.h - derives corosync's timeouts and packet sizes from the network and the node count. The code
 * does no I/O.
 */
#ifndef CLI_SETUP_TOTEM_H
#define CLI_SETUP_TOTEM_H

#include "common/buf.h"

#include <stdint.h>

#define PING_MS 200
/* After a link fails, knet multiplies its timeout by 10, and needs 9 s to lower it again. With two links, a
 * link counts as up only after that time, so that its next failure is noticed before the token times out. */
#define LINK_RESTORE_MS 9000
#define STEADY_PONGS    (LINK_RESTORE_MS / PING_MS)

#define FAST_LACP_MS 3000 /* a bond at the fast LACP rate drops a silent port within this time */

/* The worst values measured on any of corosync's links. Zero means not measured; a fast Ethernet LAN is
 * then assumed. */
struct totem_network {
    unsigned round_trip_us; /* median round trip time between the slowest pair of hosts */
    unsigned loss_percent;
    unsigned mtu;
    bool uses_lacp;         /* a link runs over an LACP bond on some host */
    bool uses_slow_lacp;    /* such a bond has the slow LACP rate, and drops a silent port only after 90 s */
    unsigned bond_delay_ms; /* how long a bond's link monitor needs to drop a failed port */
    bool uses_unmonitored_bond;
};

/* Settings for the totem section of corosync.conf, named as in corosync.conf(5). Times are in ms. Zero
 * leaves corosync's default. */
struct totem {
    unsigned token, token_coefficient, token_retransmits_before_loss_const;
    unsigned join, send_join;
    unsigned knet_mtu, netmtu, window_size, max_messages;
    unsigned knet_ping_interval, knet_ping_timeout;

    unsigned timeout_ms; /* the token timeout that results for this node count */
    /* The sensible range for the token timeout. A shorter timeout is unstable, and a longer one is
     * needlessly slow. */
    unsigned least_ms, most_ms;
};

struct totem totem_derive_settings(unsigned node_count, unsigned link_count,
                                   const struct totem_network *network);

/* Returns the token timeout that outlasts the failure of a bond's port, or 0 without a bond. */
unsigned totem_token_for_bond_ms(const struct totem_network *network);

/* Appends the settings as lines of corosync.conf's totem section. */
void totem_write_settings(const struct totem *t, unsigned link_count, struct buf *out);

#endif
