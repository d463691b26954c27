/*
 * network.h - networks with roles: where each node is in them, and which one a live migration takes.
 *
 * Without a network for migrations they go by corosync's addresses. So they do where none is up on both
 * nodes: a VM that has to leave is not kept for want of a network.
 */
#ifndef CLUSTERD_CORE_NETWORK_H
#define CLUSTERD_CORE_NETWORK_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define NETWORK_LIMIT_MIN (UINT64_C(1) << 20) /* libvirt counts in MiB a second */

#define NETWORKS_LEVEL 6
#define RESPREAD_LEVEL 7

/* The bits of enum network_role, from the lowest. */
#define NETWORK_ROLES "migration|storage|clients|heartbeat|management"
enum network_role {
    ROLE_MIGRATION = 1,
    ROLE_STORAGE = 2,
    ROLE_CLIENTS = 4,
    ROLE_HEARTBEAT = 8,
    ROLE_MANAGEMENT = 16
};

/* ---- apply/network.c ---- */

int cmd_network_add(struct apply *a);
int cmd_network_remove(struct apply *a);
int apply_node_networks(struct apply *a);
/* The node was removed. */
void networks_forget(struct state *s, uint32_t node);

/* ---- choose_network.c ---- */

/* The networks that a live migration between these nodes may take, the best first; how many there are.
 * `more`: decisions that are not applied yet. */
unsigned network_ways(const struct state *s, const struct decisions *more, uint32_t from, uint32_t to,
                      const struct network *way[NETWORKS_KEPT]);
/* Decides for a JOB_MIGRATE whose ends are known; its why says so. */
void network_choose(struct decide *d, struct event *job);
/* REQ-L12: a network has appeared or failed, so running migrations may get another one. */
void networks_respread(struct state *s);
/* The memory of the operation's VM goes, or went, that way; empty: by corosync's addresses. */
void network_taken(struct state *s, uint64_t op, const char *network);
/*
 * For the agent of a JOB_MIGRATE: "NAME=ADDRESS/MIB NAME=ADDRESS/MIB", the target's address in each network
 * that it may take, the one that was decided on first, and how many MiB a second it may send there; 0: any.
 */
void network_list_ways(const struct state *s, const struct job *j, char *out, size_t size);
/* What its operation allows it anywhere, in MiB a second; 0: any. */
unsigned network_own_limit(const struct state *s, const struct job *j);

#endif
