/* packets.h - what this host has found out about large packets on its links to the other nodes. */
#ifndef CLUSTERD_PORTS_PACKETS_H
#define CLUSTERD_PORTS_PACKETS_H

#include "common/err.h"

/* An rc of 0 means that the problem does not exist. */
struct packet_problems {
    struct err lost;      /* a link drops large packets */
    struct err unlimited; /* corosync's packets are larger than Ethernet's */
    bool blocks_ring;     /* corosync sends packets that one of its links drops */
};

#endif
