/*
 * counts.h - what has come to pass while this node was the coordinator, since its daemon began: so each event
 * of the cluster is counted by one node, and none again when a journal is replayed.
 */
#ifndef CLUSTERD_SHELL_COUNTS_H
#define CLUSTERD_SHELL_COUNTS_H

#include "shell/base/local_state.h"

struct counts {
    const struct replica *replica;
    bool leads;
    struct tally sum;   /* of earlier terms */
    struct tally begin; /* the state's when this one began */
};

/* An entry was applied, or the coordinator is another one. */
void counts_consider(struct counts *c);
/* The state is another one. */
void counts_anew(struct counts *c);
void counts_get(const struct counts *c, struct tally *out);

#endif
