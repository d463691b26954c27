/*
 * members.h - corosync is kept in step with the journal's members (A9): its configuration file on this node,
 * its node list at run time, and the votes that it expects (A16).
 */
#ifndef CLUSTERD_ADAPTERS_MEMBERS_H
#define CLUSTERD_ADAPTERS_MEMBERS_H

#include "ports/ports.h"

struct members;

/* path: corosync.conf. self: this node's id. */
struct members *members_new(const char *path, uint32_t self);
/* NULL is legal. */
void members_free(struct members *m);
void members_port(struct members *m, struct member_port *out);

/*
 * How many votes corosync is to be told to expect, where the journal's members have `votes`, the nodes of its
 * ring `there`, and it asks for `quorum`; 0: nothing need be told. It refuses fewer than are there
 * (votequorum.c of 3.1.7), which happens where votes rest whose nodes have a corosync in the ring. Here, for
 * the simulator has it, too.
 */
static inline unsigned members_expected(unsigned votes, unsigned there, unsigned quorum)
{
    unsigned expected = votes > there ? votes : there;

    return quorum > expected / 2 + 1 ? expected : 0;
}

#endif
