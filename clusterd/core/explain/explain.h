/*
 * explain.h - `clusterctl explain`: why a VM or a node is in its state.
 *
 * Each blocker and each verdict is stated once. That writes its lines of text and calls the listener, so the
 * text and the structure cannot disagree.
 */
#ifndef CLUSTERD_CORE_EXPLAIN_H
#define CLUSTERD_CORE_EXPLAIN_H

#include "core/core.h"

/* What a node is to a VM. */
enum node_verdict {
    VERDICT_CURRENT,     /* the VM is there */
    VERDICT_UNCONFIRMED, /* the VM may be there, and the node cannot confirm it */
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

/* All arguments are borrowed for the call. An empty hint or `waits` means none. */
struct explain_listener {
    void (*blocker)(void *ctx, const char *reason, const char *hint);
    /* Of a VM: once for each node. */
    void (*verdict)(void *ctx, const struct node *n, enum node_verdict verdict,
                    const struct verdict_reasons *reasons);
    /* Of a node: once for each VM that it owns or may run. */
    void (*vm)(void *ctx, const struct vm *vm, const char *waits);
};

struct explanation {
    struct buf *text;                        /* borrowed; lines are appended */
    const struct explain_listener *listener; /* NULL: only the text is wanted */
    void *ctx;
};

void explain_vm(const struct state *s, const struct world *w, const struct vm *vm,
                const struct explanation *e);
void explain_node(const struct state *s, const struct world *w, const struct node *n,
                  const struct explanation *e);

/* A line that is only in the text. */
void explain_line(const struct explanation *e, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Something that holds the VM or node up. In the text, `label` precedes the reason. The hint may be empty. */
void explain_blocker(const struct explanation *e, const char *label, const char *reason, const char *hint);

/* The hint for a lost node that only an operator can confirm to be off. False, and empty: it is not one. */
struct decide;
bool explain_confirm_hint(const struct decide *d, const struct node *n, char hint[TEXT_SIZE]);

/* The label of what the coordinator waits for. Released versions of clusterctl search the text for it. */
#define EXPLAIN_WAITS "waits: "

#endif
