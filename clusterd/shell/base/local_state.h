/*
 * local_state.h - this node's copy of what the cluster has agreed on: the journal, and the state after the
 * entries that are applied.
 */
#ifndef CLUSTERD_SHELL_LOCAL_STATE_H
#define CLUSTERD_SHELL_LOCAL_STATE_H

#include "core/core.h"
#include "shell/base/base.h"

/* Who hears of what the journal brings: the modules above. */
struct listener {
    void *ctx;
    /* An entry was applied, or rejected (a->rc). */
    void (*applied)(void *ctx, const struct event *e, const struct applied *a);
    /* The state is another one: it came with a snapshot, or begins anew. */
    void (*renewed)(void *ctx);
    /* The coordinator is another one, in another term perhaps, or the cluster has other members. */
    void (*changed)(void *ctx, bool new_term);
};

struct replica {
    struct base *base;
    struct listener listener;
    struct journal *j;   /* owned */
    struct state *st;    /* owned */
    uint64_t applied;    /* index of the last entry that is folded in, of any kind */
    uint64_t opened;     /* index of the newest OPEN, whose time is that of the entry before it */
    uint64_t replayed;   /* the commit mark at the start: entries up to here were seen by an earlier daemon */
    bool rebuild;        /* the journal begins anew: so does the state, with its first entry */
    struct state *known; /* owned; what was known before the state went back to an older one, else NULL */
    uint32_t coordinator; /* 0: unknown */
    uint64_t term;        /* of that coordinator */
    uint64_t job_mark;    /* jobs up to this id were started in this session: never again (C2) */
    unsigned renewals;    /* of the state; entries are numbered from 1 again if the cluster is a new one */
    unsigned additions;   /* VMs that were added in a row, with no pause or other command between them */
    uint64_t added_ms;    /* when the last of them was applied */
};

void replica_fini(struct replica *r);
/* This node in the applied state, when its session is this daemon's; else NULL. */
const struct node *replica_self(const struct replica *r);
/* C2's moment: the open term was heard within E and all that is known to be committed is applied. */
bool replica_is_current(const struct replica *r);
/* A term is open here, and its coordinator is heard. Where disks are slow the journal bears with a
 * coordinator that hangs for longer than S2 does. */
bool replica_is_led(const struct replica *r);
/* This node is the coordinator, its term is open and applied. */
bool replica_leads(const struct replica *r);
/* Call for each applied entry. */
void replica_count_additions(struct replica *r, const struct event *e);
/* While many VMs are being added: the time when that counts as over. Otherwise 0. Checks of new VMs wait for
 * it, so that each node does not run its agents once for each of them. */
uint64_t replica_adding_until_ms(const struct replica *r);
/* Empty: not known. */
const char *replica_node_name(const struct replica *r, uint32_t node);
/* A9: only a member's proposals are taken. */
bool replica_has_member(const struct replica *r, uint32_t node);
/* An operator has removed this node, and has not added it since. */
bool replica_is_removed(const struct replica *r);
/* The votes of those members that are in `nodes`, which are in this view, and of all (A9). The witness's is
 * theirs if this view may have it (A12). */
unsigned replica_votes(const struct replica *r, node_set nodes, unsigned *all);
/* The state is another one now (taken over; NULL: out of memory), that after the entry at index. */
bool replica_renew(struct replica *r, struct state *fresh, uint64_t index);
/* The old state is kept while the fresh one knows less. */
void replica_keep(struct replica *r, struct state *old, const struct state *fresh);
/*
 * The newest that this node has known of its VMs and of no_quorum_timeout_ms. A node whose journal was set
 * aside begins its state anew, but what runs on it is as it was.
 */
const struct state *replica_known(const struct replica *r);
/* Forgets that once the state knows as much again, or all that a majority says is true now. */
void replica_forget(struct replica *r);

#endif
