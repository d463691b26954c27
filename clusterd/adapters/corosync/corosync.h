/*
 * corosync.h - who is there, who has quorum, and the ordered multicast: libcpg, libquorum (model V1) and
 * libcmap on the GLib loop.
 *
 * The order of events within one change is cpg's configuration, totem's ring, quorum's node list, quorate,
 * first message; but they come on separate descriptors, and a busy client gets a new view's message before
 * the quorum notification. So: on a totem change to ring R quorum is unknown, until a V1 notification that
 * names R.
 *
 * corosync gone or restarted: the shell sees an empty view (N2: lost quorum), and the adapter connects again,
 * with a growing pause.
 */
#ifndef CLUSTERD_ADAPTERS_COROSYNC_H
#define CLUSTERD_ADAPTERS_COROSYNC_H

#include "common/err.h"
#include "core/state.h"
#include "ports/ports.h"

#define COROSYNC_GROUP "clusterd"

/* What corosync.conf says. */
struct corosync_info {
    char cluster[NAME_SIZE];
    uint32_t self;
    char name[NAME_SIZE];       /* of this node: its nodelist entry's, else the host's own */
    char address[ADDRESS_SIZE]; /* of this node: one for each link, with commas */
    uint32_t node[NODES_MAX];
    unsigned nodes;
    uint32_t ring_ms; /* the token and consensus timeouts together */
    bool arbiter;     /* it has a quorum device whose vote remembers nothing: corosync-qnetd (A11) */
    /* Why the quorum of these settings is not the majority of the nodes that are there; rc 0: it is. A
     * cluster that exists can go on, for it counts its own votes; none is created (A10). */
    struct err odd_quorum;
};

/* RC_UNREACHABLE: corosync is not up (yet), or still with the sample of its package. RC_REFUSED: its
 * configuration is one that we cannot run on. */
int corosync_read_info(struct corosync_info *out, struct err *err);

/* corosync looks for itself in the node list by the host's name. Where it does not find that, it asks DNS for
 * the name of each of its addresses at each reload of its configuration, and serves nobody meanwhile. */
bool corosync_finds_host(const struct corosync_info *info);

struct corosync;

struct corosync_config {
    uint32_t self;    /* our node id: a corosync that comes back with another is refused */
    uint32_t ring_ms; /* used until the first connection */
    /* shell_view and shell_message */
    void (*view)(void *ctx, node_set present, node_set ring, bool quorate, uint64_t view);
    void (*message)(void *ctx, uint32_t from, const void *data, size_t len);
    /* Asked before each connection. Returns false to postpone it, because corosync does not respond or has
     * other settings than this daemon. */
    bool (*as_before)(void *ctx);
    void (*reloaded)(void *ctx); /* corosync has reloaded corosync.conf; may be NULL */
    void *ctx;
};

struct corosync *corosync_new(const struct corosync_config *c);
/* Joins the group as soon as it can; the first view comes from the main loop. */
void corosync_start(struct corosync *cs);
/* Leaves the group. NULL is legal. */
void corosync_free(struct corosync *cs);
void corosync_port(struct corosync *cs, struct message_port *out);

#endif
