/*
 * route.h - how this host reaches another node: the URI of its libvirt, and the migration networks, which are
 * tried in turn until one carries the memory.
 */
#ifndef CLUSTERD_AGENTS_ROUTE_H
#define CLUSTERD_AGENTS_ROUTE_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "base/virt.h"
#include "move/transport.h"

/*
 * The route to the node that has these `addresses` (with commas; "": not known): TLS to one of them where
 * both hosts have a certificate, else `uri`; only such as the channel allows. It is tried, within ms, by
 * asking for this process's VM: *state. RC_OK; RC_REFUSED: this host cannot go that way; or RC_UNREACHABLE
 * and err has each route with its reason.
 */
int reach(enum channel channel, const char *addresses, const char *uri, long ms, struct route *route,
          enum virt_state *state, struct err *err);

/* ---- migration networks ---- */

#define LANES_MAX 33 /* the networks that the cluster may have, and corosync's */

struct lane {
    char name[64];     /* of the network; empty: the route by which libvirt is reached */
    char address[46];  /* of the other node there */
    unsigned long mib; /* a second, at most; 0: as fast as it goes */
};

struct lanes {
    struct lane lane[LANES_MAX]; /* the best first */
    unsigned n, at;              /* at: the one that is tried now */
    char assigned[64];           /* the network that clusterd named first */
    unsigned changes;            /* how often lanes_replace() was called */
    char passed[300];            /* why others were not taken, or did not carry it; empty: there were none */
};

/* "NAME=ADDRESS/MIB NAME=ADDRESS/MIB"; whatever it says, the route by which libvirt is reached is the last.
 */
void lanes_read(struct lanes *l, const char *text);
/* Those where the other node does not answer at once come after those where it does. */
void lanes_try(struct lanes *l);
const struct lane *lanes_now(const struct lanes *l);
/* Where the memory is sent, as a URI; false: not by one of the networks. */
bool lanes_uri(const struct lanes *l, char *out, size_t size);
/* QEMU looks for the address that it calls in the other host's certificate. That has the one by which libvirt
 * was reached, and may lack this. Adds it to a migration's parameters, where that matters: 0, or -1. */
int lanes_put_host(const struct lanes *l, const struct route *route, virTypedParameterPtr *params, int *n,
                   int *max);
bool lanes_are_left(const struct lanes *l); /* behind the one that is tried now */
/* This one has not carried it, for that reason. False: there is no other. */
bool lanes_next(struct lanes *l, const char *why);
/* Takes clusterd's new list. */
void lanes_replace(struct lanes *l, const struct lanes *told);
/* Prints which one has carried it, where that is not the first. */
void lanes_say(const struct lanes *l);

#endif
