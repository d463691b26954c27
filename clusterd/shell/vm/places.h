/*
 * places.h - what VMs take from this host: files on no volume, folders, devices (D1). Only a node knows where
 * the names of a definition lead, and it may change.
 *
 * Each node looks at a VM when it is added, and when its definition has changed; at those that do take
 * something from a host once a minute; when a bridge or a network that it names comes or goes here; and when
 * this host's offers change (processors.h). What is new becomes a fact. If many VMs are due, one agent checks
 * a batch of them.
 */
#ifndef CLUSTERD_SHELL_PLACES_H
#define CLUSTERD_SHELL_PLACES_H

#include "shell/host/bridges.h"
#include "shell/host/probe.h"

#define PLACES_AT_ONCE 2 /* agents; they are in nobody's way */

/* The VMs that one agent checks, when many are due. */
struct places_batch {
    const struct run *run; /* NULL: unused */
    unsigned n;
    struct {
        char uuid[40];
        struct hash xml_hash;
    } vm[DEFINITIONS_MAX];
};

struct places {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    uint64_t look_ms; /* the next look at those that are known to take something */
    unsigned rounds;  /* of such looks so far */
    char (*due)[40];  /* owned: UUIDs of VMs that are to be looked at now */
    unsigned dues, cap;
    uint64_t *known; /* owned: a set of the definitions that were looked at, by their hashes; 0: free */
    unsigned knowns, known_cap;
    struct places_batch batch[PLACES_AT_ONCE];
    unsigned singly; /* a batch has left out so many VMs, which now get an agent each */
    struct bridges bridges;
    bool began; /* the definitions that this daemon found at its start are in it */
};

extern const struct probe places_probe;

/* The VM could not be started here: is all of it still there? */
void places_doubt(struct places *p, const struct vm *vm);

#endif
