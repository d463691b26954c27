/*
 * digest.h - A14: nodes that have applied the same entry hold the same state (S5). Each says the digest of
 * its own at the same entries, and each judges for itself. Who differs from a majority of the votes does not
 * act any more: its journal, whose snapshot may be wrong as well, is set aside, and it takes the others'
 * state. Where no majority agrees nobody knows who is right: nothing is decided or started, VMs are left
 * alone, an operator has to look.
 */
#ifndef CLUSTERD_SHELL_DIGEST_H
#define CLUSTERD_SHELL_DIGEST_H

#include "shell/consensus/driver.h"

struct digest_report { /* the state of a node after this entry */
    uint64_t term, index;
    struct hash digest;
};
#define DIGESTS_KEPT 4

struct digest {
    struct base *base;
    struct replica *replica;
    struct presence *presence;
    struct outbox *outbox;
    struct driver *driver;
    struct digest_report report[NODES_MAX + 1][DIGESTS_KEPT];
    unsigned next[NODES_MAX + 1];
    bool outvoted;              /* a majority holds another state: this node begins anew */
    bool disputed;              /* nobody knows who is right: nothing is decided or started */
    struct digest_report doubt; /* here a majority differs while votes rest, … */
    uint64_t doubt_ms;          /* … which is judged again then; 0: nothing is */
    uint64_t again_ms;
    char why[JOURNAL_TEXT_MAX]; /* for people; empty while all agree */
};

void digest_applied(struct digest *d, const struct event *e);
/* False when it makes no sense. */
bool digest_message(struct digest *d, uint32_t from, struct rd *r);
void digest_forget(struct digest *d); /* this node's state is another one now */
void digest_consider(struct digest *d);
uint64_t digest_next_ms(const struct digest *d);

#endif
