/* intake.h - the coordinator's side of proposals: what it takes of a node's facts and commands, each once
 * (A1). */
#ifndef CLUSTERD_SHELL_INTAKE_H
#define CLUSTERD_SHELL_INTAKE_H

#include "shell/consensus/driver.h"

struct intake {
    struct base *base;
    struct replica *replica;
    struct driver *driver;
    /* What was appended of a node's in this term, so that a repeat is not appended again. */
    struct taken {
        uint64_t session, seq; /* session 0: as the state says */
    } taken[NODES_MAX + 1];
    node_set ordered;    /* A9: their votes are to rest, for an order to fence them, … */
    uint64_t ordered_ms; /* … which is in the state by then */
};

/* True when it was appended or was known already. */
bool intake_take(struct intake *in, uint32_t from, const void *data, size_t len);
void intake_applied(struct intake *in, const struct event *e, const struct applied *a);
/* A new term: what was taken before says nothing. */
void intake_begin(struct intake *in);

#endif
