/*
 * ring.h - summarizes the measurements of corosync's links, and proposes settings for them. The code does
 * no I/O.
 */
#ifndef CLI_VALIDATE_RING_H
#define CLI_VALIDATE_RING_H

#include "judge.h"
#include "totem.h"

/* Summarizes the probes that were sent to `addresses`, an array of strings. */
struct totem_network ring_summarize_link_measurements(const struct inspection *in,
                                                      struct json_object *addresses);

struct ring {
    unsigned nodes; /* 0 if no host belongs to a cluster */
    struct totem_network network;
    struct totem proposed;
    char remedy[200]; /* how to set the proposed token timeout */
};

/* Measures the cluster in the hosts' corosync.conf. Without probes, uses the round trip that corosync
 * reports. */
void ring_init(struct ring *r, const struct inspection *in);

#endif
