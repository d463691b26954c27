/*
 * ring.h - summarizes the measurements of corosync's links, and proposes settings for them. The code does
 * no I/O.
 */
#ifndef CLI_VALIDATE_RING_H
#define CLI_VALIDATE_RING_H

#include "judge.h"
#include "totem.h"

/* Returns the worst round trip, packet loss and MTU that the hosts measured when they probed `addresses`,
 * an array of strings. */
struct totem_network ring_summarize_link_measurements(const struct inspection *in,
                                                      struct json_object *addresses);

/* Returns a network port that two of the host's addresses both use, or NULL if none is known. */
const char *ring_find_shared_port(const struct inspected *host, const char *address, const char *other);
/* Returns how many other nodes the host's corosync reaches on the link. */
unsigned ring_count_connected_peers(const struct inspected *host, unsigned link);

struct ring {
    unsigned nodes; /* number of nodes in corosync.conf; 0 if no host belongs to a cluster */
    unsigned links;
    struct totem_network network;
    struct totem proposed;
    char remedy[200]; /* advice for the operator on how to set the proposed token timeout */
};

/* Summarizes the measurements of the links in the hosts' corosync.conf, and derives the proposed corosync
 * settings from them. If no probe measured a round trip, uses the one that corosync reports. */
void ring_init(struct ring *r, const struct inspection *in);

#endif
