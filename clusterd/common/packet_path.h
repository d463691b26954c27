/*
 * packet_path.h - finds out with pings whether the path to an address drops large packets.
 *
 * It needs root and does I/O, so it is not part of libcommon.a.
 */
#ifndef CLUSTERD_COMMON_PACKET_PATH_H
#define CLUSTERD_COMMON_PACKET_PATH_H

#include <stddef.h>

/* All sizes are in bytes, and include the IP header. */
#define PACKET_ETHERNET 1500
#define PACKET_SAFE     1280 /* the minimum of IPv6, so even tunnels carry it */
#define PACKET_MIN      576  /* every IP network carries this size */

#define PACKET_LOSS_HINT "set the same MTU on the hosts and on each switch port between them"

enum packet_verdict {
    PACKETS_UNTESTED,
    PACKETS_UNANSWERED, /* too few replies to judge: the host is down, or a firewall blocks pings */
    PACKETS_PASS,
    PACKETS_LARGE_LOST,
};

struct packet_path {
    enum packet_verdict verdict;
    unsigned mtu;     /* of this host's route; 0 if it has none */
    unsigned largest; /* the largest tested size that got a reply */
};

/* Takes a numeric address. Needs one round trip for a healthy path, and at most a second. */
struct packet_path packet_path_probe(const char *address);
/* For PACKETS_LARGE_LOST, writes "drops packets of 9000 bytes, but carries 1500". */
void packet_path_describe_loss(const struct packet_path *path, char *out, size_t size);
/* Returns the next smaller size that is worth trying, or PACKET_MIN. */
unsigned packet_size_below(unsigned size);

#endif
