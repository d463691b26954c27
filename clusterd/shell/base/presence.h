/*
 * presence.h - who is there, and what ails those who are (core_ailment()). It is looked at each second: facts
 * about now, for the coordinator's decisions and for everybody's `status`. Nothing of it is journalled.
 */
#ifndef CLUSTERD_SHELL_PRESENCE_H
#define CLUSTERD_SHELL_PRESENCE_H

#include "shell/base/outbox.h"
#include "shell/base/local_state.h"

enum ailment { /* that a node says of itself, each second while it lasts */
               AIL_OBSERVING,
               AIL_BLIND,
               AIL_UNSTORED,
               AILMENTS
};

struct presence {
    struct base *base;
    struct replica *replica;
    struct outbox *outbox;

    /* corosync's word */
    node_set group, ring;           /* whose daemon is in the cpg group, whose corosync in the ring */
    bool quorate;                   /* … which has the quorum */
    uint64_t formed_ms;             /* when corosync told of this ring */
    uint64_t steady_ms;             /* since when this node's own words come back without a gap */
    uint64_t alone_ms, gathered_ms; /* when corosync's quorum was lost; when it came back after a while */
    node_set seen;                  /* in the ring since then */
    uint64_t word_ms;               /* the last message of anybody, this node itself included */

    /* what is made of it */
    struct world world; /* but for its members */
    struct {
        uint64_t came_ms;           /* it has been in the group since then */
        uint64_t heard_ms;          /* its last message of any kind */
        uint64_t said_ms[AILMENTS]; /* when it last said so; 0: never, or it has come anew since */
        uint64_t unsaid_ms;         /* since when it is there and has not said what it runs; 0: it has */
        uint64_t gone_ms;           /* since when its corosync is not in the ring; 0: it is */
        int64_t gone_wall_ms;       /* … by the wall clock, for people */
        struct err *refusal;        /* owned; why its last EV_NODE_UP was rejected; NULL: it was not */
    } peer[NODES_MAX + 1];
    node_set writing;               /* their heartbeat on the witness moves (A12) */
    uint64_t look_ms, said_ms;      /* the next look; the last word about this node */
    uint64_t blind_ms, unstored_ms; /* since when this node is so; 0: it is not */
};

void presence_fini(struct presence *p);
/* Looks, and tells the others what ails this node: blind, its libvirt does not answer; unstored, its journal
 * cannot be written. True: the world is another one. */
bool presence_consider(struct presence *p, bool blind, bool unstored);
uint64_t presence_next_ms(const struct presence *p);
void presence_view(struct presence *p, node_set group, node_set ring, bool quorate);
void presence_heard(struct presence *p, uint32_t node);
/* It says that it ails: bits of enum ailment. */
void presence_ails(struct presence *p, uint32_t node, unsigned what);
void presence_applied(struct presence *p, const struct event *e, const struct applied *a);
/* Corosync says that its ring has the quorum, and hands over nothing, not even this node's own words: it
 * forms one ring after the other, as it does where some of its nodes do not know each other (A9). */
bool presence_is_deaf(const struct presence *p);
/* Why this node, whose daemon is here, may not take part: its last announcement was rejected. NULL: it was
 * not. Borrowed. */
const struct err *presence_refusal(const struct presence *p, uint32_t node);
void presence_world(const struct presence *p, struct world *w);

#endif
