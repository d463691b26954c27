/*
 * packet_watch.h - keeps this host's corosync from sending packets that a link might drop (packet_limit.h),
 * and reports the links that drop them.
 *
 * It pings the other nodes every 20 s, and immediately when corosync retransmits. It changes only the local
 * corosync, through cmap: a reload would need the ring, which may be blocked, and would activate every other
 * edit of corosync.conf on all nodes. All this runs in a thread, because corosync can hang (S2).
 */
#ifndef CLUSTERD_ADAPTERS_PACKET_WATCH_H
#define CLUSTERD_ADAPTERS_PACKET_WATCH_H

#include "core/state.h"
#include "ports/packets.h"

/* The functions are called from the main loop. */
struct packet_watch_config {
    const char *conf_path;
    uint32_t self;
    const struct state *(*state)(void *ctx); /* for its networks; may return NULL */
    void (*report)(void *ctx, const struct packet_problems *problems);
    void *ctx;
};

struct packet_watch;

struct packet_watch *packet_watch_new(const struct packet_watch_config *c);
/* NULL is legal. */
void packet_watch_free(struct packet_watch *w);

#endif
