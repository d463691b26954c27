/*
 * local_state.h - this node's copy of the journal, and the cluster state that results from the applied
 * entries.
 */
#ifndef CLUSTERD_SHELL_LOCAL_STATE_H
#define CLUSTERD_SHELL_LOCAL_STATE_H

#include "core/core.h"
#include "shell/base/base.h"

/* Callbacks that notify the higher shell modules of journal changes. */
struct state_listener {
    void *ctx;
    /* Called after an entry was applied; a->rc is nonzero if the core rejected its event. */
    void (*applied)(void *ctx, const struct event *e, const struct applied *a);
    /* The state was replaced by a snapshot or by an empty state. */
    void (*renewed)(void *ctx);
    /* The coordinator, the term or the cluster's members have changed. */
    void (*changed)(void *ctx, bool new_term);
};

struct local_state {
    struct base *base;
    struct state_listener listener;
    struct journal *j; /* owned */
    struct state *st;  /* owned */
    uint64_t applied;  /* index of the last applied entry of any kind */
    /* Index of the newest applied OPEN entry. An OPEN entry has no timestamp, and uses that of the
     * previous entry. */
    uint64_t opened;
    /* The commit index when this daemon started. An earlier daemon process has already seen the entries up
     * to this index. */
    uint64_t replayed;
    /* The journal is starting over, so the state must be reset before the first new entry is applied. */
    bool rebuild;
    /* The state from before a reset, kept while it is newer than `st`; otherwise NULL. Owned. */
    struct state *known;
    uint32_t coordinator; /* 0: unknown */
    uint64_t term;        /* the coordinator's term */
    uint64_t job_mark;    /* jobs up to this ID were started and must not start again (C2) */
    /* How often the state was replaced. An entry index alone is ambiguous, because a new cluster reuses
     * the same indexes. */
    unsigned renewals;
    unsigned additions; /* VMs added in a row, without a pause or another command */
    uint64_t added_ms;  /* when the last addition was applied */
};

void local_state_fini(struct local_state *r);
/* Returns this node's record in the state, or NULL if the state has not yet recorded the start of this
 * daemon (its session). */
const struct node *local_state_self(const struct local_state *r);
/* Returns this node's entry in the last known state if that describes the current boot, even if it is from
 * an earlier daemon. Otherwise returns NULL. */
const struct node *local_state_own_node_of_this_boot(const struct local_state *r);
/* Returns true if the state is current, has this daemon's session, and does not await an upgrade (A13). Only
 * then may this node run jobs and report on its host. */
bool local_state_may_act(const struct local_state *r);
/* Returns true if, in addition, this node is joining or online. */
bool local_state_has_joined(const struct local_state *r);
/* Returns true if the state is up to date, so that jobs are allowed to start (C2): the term's OPEN entry
 * is committed, the coordinator was in contact within the election timeout, and all entries known to be
 * committed are applied. */
bool local_state_is_current(const struct local_state *r);
/* Returns true if the term's OPEN entry is committed and its coordinator was in contact within about
 * COORDINATOR_FRESH_MS. The journal's own timeout is not used, because on slow disks it tolerates a hung
 * coordinator for longer than S2 allows. */
bool local_state_has_coordinator(const struct local_state *r);
/* Returns true if this node is the coordinator, and its term's OPEN entry is committed and applied. */
bool local_state_is_coordinator(const struct local_state *r);
/* Counts consecutive `vm add` commands, for local_state_bulk_add_end_ms(). Call it for each applied entry. */
void local_state_count_vm_adds(struct local_state *r, const struct event *e);
/* While many VMs are being added, returns the time when the batch counts as complete; otherwise 0. Checks
 * of new VMs wait until then, so that a node does not run its agents once per VM. */
uint64_t local_state_bulk_add_end_ms(const struct local_state *r);
/* Returns "" for an unknown node. */
const char *local_state_node_name(const struct local_state *r, uint32_t node);
/* Returns true if the node is a journal member. Only members' proposals are accepted (A9). */
bool local_state_has_member(const struct local_state *r, uint32_t node);
/* Returns true if an operator has removed this node and has not added it again. */
bool local_state_self_is_removed(const struct local_state *r);
/* Returns the votes of the members in `nodes`, and stores the votes of all members in *total_votes (A9). The
 * witness's vote is included if `nodes` is not empty, the witness is usable, and no node outside this
 * partition is known to be coordinator with the help of that vote (A12). */
unsigned local_state_count_votes(const struct local_state *r, node_set nodes, unsigned *total_votes);
/* The same for another member list than the journal's. */
unsigned local_state_count_votes_in(const struct local_state *r, const struct journal_members *m,
                                    node_set nodes, unsigned *total_votes);
/* Replaces the state with `new_state`, the state after entry `applied_index`, and takes ownership. If
 * `new_state` is NULL because its allocation failed, calls base_fail_fatally() and returns false. */
bool local_state_replace(struct local_state *r, struct state *new_state, uint64_t applied_index);
/* Takes ownership of the state `old`, which `replacement` replaces. Keeps it as r->known if it has applied
 * more entries than `replacement` and no state is kept yet; otherwise frees it. */
void local_state_keep_old_if_newer(struct local_state *r, struct state *old, const struct state *replacement);
/*
 * Returns the newest state that this node has had, which can be one from before a reset. Self-fencing
 * looks up this node's VMs and no_quorum_timeout_ms in it, because a node whose journal was set aside
 * continues with an empty state while its VMs keep running.
 */
const struct state *local_state_last_known(const struct local_state *r);
/* Frees r->known, the state from before a reset, once the new state has caught up with it or is up to date
 * with the coordinator. */
void local_state_drop_old_if_caught_up(struct local_state *r);

#endif
