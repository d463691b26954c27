/*
 * lanes.h - the networks that the memory of a VM may take to another node: one after the other, until one
 * carries it.
 */
#ifndef CLUSTERD_AGENTS_LANES_H
#define CLUSTERD_AGENTS_LANES_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "move/reach.h"

#define LANES_MAX 33 /* the networks that the cluster may have, and corosync's */

struct lane {
    char name[64];     /* of the network; empty: the way by which libvirt is reached */
    char address[46];  /* of the other node there */
    unsigned long mib; /* a second, at most; 0: as fast as it goes */
};

struct lanes {
    struct lane lane[LANES_MAX]; /* the best first */
    unsigned n, at;              /* at: the one that is tried now */
    char passed[300];            /* why others were not taken, or did not carry it; empty: there were none */
};

/* "NAME=ADDRESS/MIB NAME=ADDRESS/MIB"; whatever it says, the way by which libvirt is reached is the last. */
void lanes_read(struct lanes *l, const char *text);
/* Those where the other node does not answer at once come after those where it does. */
void lanes_try(struct lanes *l);
const struct lane *lanes_now(const struct lanes *l);
/* Where the memory is sent, as a URI; false: not by one of the networks. */
bool lanes_uri(const struct lanes *l, char *out, size_t size);
/* QEMU looks for the address that it calls in the other host's certificate. That has the one by which libvirt
 * was reached, and may lack this. Adds it to a migration's parameters, where that matters: 0, or -1. */
int lanes_put_host(const struct lanes *l, const struct way *way, virTypedParameterPtr *params, int *n,
                   int *max);
bool lanes_are_left(const struct lanes *l); /* behind the one that is tried now */
/* This one has not carried it, for that reason. False: there is no other. */
bool lanes_next(struct lanes *l, const char *why);
/* Prints which one has carried it, where that is not the first. */
void lanes_say(const struct lanes *l);

#endif
