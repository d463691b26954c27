/*
 * ring.h - what a validation has measured on corosync's links, and the settings that suit them. Pure.
 */
#ifndef CLI_VALIDATE_RING_H
#define CLI_VALIDATE_RING_H

#include "judge.h"
#include "totem.h"

/* Summarizes the probes that were sent to `addresses`, an array of strings. */
struct totem_network ring_measure(const struct inspection *in, struct json_object *addresses);

struct ring {
    unsigned nodes; /* 0: no host belongs to a cluster */
    struct totem_network network;
    struct totem proposed;
    char remedy[200]; /* how to set the proposed token timeout */
};

/* For the cluster in the hosts' corosync.conf. Without probes, the round trip is corosync's own figure. */
void ring_init(struct ring *r, const struct inspection *in);

#endif
