/*
 * explain.h - `clusterctl explain`: why a VM or a node is in its state.
 *
 * The output is text, and optionally also structured data through the callbacks in struct
 * explain_listener. Each obstacle, and each verdict on a node, is reported by one call that produces both,
 * so that the two cannot disagree.
 */
#ifndef CLUSTERD_CORE_EXPLAIN_H
#define CLUSTERD_CORE_EXPLAIN_H

#include "core/core.h"

/* Whether a node has, or could take, the VM that is being explained. */
enum node_verdict {
    VERDICT_CURRENT,     /* the VM is on this node */
    VERDICT_UNCONFIRMED, /* the VM might be on this node, which cannot confirm it */
    VERDICT_POSSIBLE,    /* the node can take the VM */
    VERDICT_FAILED,      /* nothing excludes the node, but the VM recently failed there */
    VERDICT_EXCLUDED     /* the node cannot take the VM now */
};
const char *node_verdict_key(enum node_verdict verdict); /* static storage */

#define VERDICT_REASONS_MAX 2
struct verdict_reasons {
    char text[VERDICT_REASONS_MAX][2 * TEXT_SIZE];
    unsigned n;
};

/* Callbacks that receive an explanation as structured data. They borrow their arguments for the duration
 * of the call. `hint` (a remedy) and `waits` (what a VM waits for) may be empty. */
struct explain_listener {
    void (*blocker)(void *ctx, const char *reason, const char *hint);
    /* When explaining a VM: called once for each node. */
    void (*verdict)(void *ctx, const struct node *n, enum node_verdict verdict,
                    const struct verdict_reasons *reasons);
    /* When explaining a node: called once for each VM that the node owns or might be running. */
    void (*vm)(void *ctx, const struct vm *vm, const char *waits);
};

/* What the explaining node can know. The callbacks return "unknown" if a recorded state may be outdated. */
struct explain_viewpoint {
    bool lacks_quorum;
    node_set unreachable;
    const char *(*node_state)(const void *ctx, const struct node *n);
    const char *(*vm_state)(const void *ctx, const struct vm *vm);
    const void *ctx;
};

struct explanation {
    struct buf *text;                        /* borrowed; lines are appended */
    const struct explain_listener *listener; /* NULL: only the text is wanted */
    void *ctx;
    struct explain_viewpoint viewpoint; /* without callbacks, the recorded states hold */
};

void explain_vm(const struct state *s, const struct world *w, const struct vm *vm,
                const struct explanation *e);
void explain_node(const struct state *s, const struct world *w, const struct node *n,
                  const struct explanation *e);

/* These write a state such as "running" or "unknown (last known: running)", and return `out`. */
const char *explain_vm_state(const struct explanation *e, const struct state *s, const struct vm *vm,
                             char out[NAME_SIZE]);
const char *explain_node_state(const struct explanation *e, const struct state *s, const struct node *n,
                               char out[NAME_SIZE]);

/* Appends a line to the text, without calling the listener. */
void explain_line(const struct explanation *e, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Reports something that blocks the VM or node. In the text, `label` precedes the reason. The hint may be
 * empty. */
void explain_blocker(const struct explanation *e, const char *label, const char *reason, const char *hint);

/* If only an operator can confirm that this lost node is off, writes the hint and returns true. Otherwise
 * clears the hint and returns false. */
struct decide;
bool explain_confirm_hint(const struct decide *d, const struct node *n, char hint[TEXT_SIZE]);

/* ---- explain_remedy.c ---- */

/* Returns the drained nodes that only wait for `node resume`. */
node_set explain_resumable_nodes(const struct decide *d);
/* Returns such a node that could restart the running VM if its own node failed, or 0. */
uint32_t explain_drained_node_for_failover(const struct decide *d, const struct vm *vm);
void explain_suggest_resume(const struct node *drained, char hint[TEXT_SIZE]);
/* If the VM needs a node now, and only a drained node could take it, writes the hint and returns true. `d`
 * may be NULL. */
bool explain_suggest_drained_node(const struct decide *d, const struct vm *vm, char hint[TEXT_SIZE]);
/* Writes what would let the VM start, or leave its draining node. The cheapest remedy is first. */
void explain_suggest_remedy(const struct decide *d, const struct vm *vm, char hint[TEXT_SIZE]);
/* Writes how to start a VM whose saved state cannot be restored. */
void explain_suggest_cold_boot(const struct vm *vm, char hint[TEXT_SIZE]);

/* The round of decisions behind r, or NULL if r is NULL. */
const struct decide *explain_round(const struct waits *r);

/* The label of a line that says what the coordinator waits for. Released versions of clusterctl search for
 * it. */
#define EXPLAIN_WAITS "waits: "

/* Whether the VM is stopped, and will leave its draining node once its exclusive volume has moved. */
bool explain_vm_follows_its_volume(struct waits *r, const struct vm *vm);

#endif
