/*
 * neighbors.h - asks and informs the other machines on an Ethernet link about an IP address: by ARP for IPv4
 * (RFC 5227), and by neighbor discovery for IPv6 (RFC 4861).
 */
#ifndef CLUSTERD_ADAPTERS_NEIGHBORS_H
#define CLUSTERD_ADAPTERS_NEIGHBORS_H

#include <net/ethernet.h>
#include <net/if.h>
#include <stddef.h>

#include "common/err.h"

struct link {
    unsigned index;
    char name[IF_NAMESIZE];
    struct ether_addr mac;
};

/* Each function returns 0 on success, or an error code with details in err. */

/* Gets the interface's name and MAC address. Fails unless the interface is Ethernet and has a carrier. */
int neighbors_query_interface(unsigned interface_index, struct link *out, struct err *err);
/* Fails if another machine has the address. Blocks for up to 0.6 s. */
int neighbors_check_address_unused(const struct link *link, const char *address, struct err *err);
/* Announces that this link has the address, so that the other machines update their ARP or neighbor
 * caches. */
int neighbors_announce_address(const struct link *link, const char *address, struct err *err);

/* Whether the sender of an ARP packet, or of an ICMPv6 packet if `six` is set, uses the binary address. */
bool neighbors_packet_claims_address(const void *packet, size_t len, bool six, const void *address,
                                     struct ether_addr *owner_mac);

#endif
