/*
 * network.h - networks with roles: each node's address in them, and which network a live migration uses.
 *
 * A migration uses corosync's addresses if no migration network is defined, or if none is up on both
 * nodes. A missing network therefore never keeps a VM on a node that it must leave.
 */
#ifndef CLUSTERD_CORE_NETWORK_H
#define CLUSTERD_CORE_NETWORK_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define NETWORK_LIMIT_MIN (UINT64_C(1) << 20) /* libvirt's limits are in whole MiB/s */

/* The names of the bits in enum network_role, lowest bit first. */
#define NETWORK_ROLES "migration|storage|clients|heartbeat|management"
enum network_role {
    ROLE_MIGRATION = 1,
    ROLE_STORAGE = 2,
    ROLE_CLIENTS = 4,
    ROLE_HEARTBEAT = 8,
    ROLE_MANAGEMENT = 16
};

/* ---- network/apply.c ---- */

int cmd_network_add(struct apply *a);
int cmd_network_remove(struct apply *a);
int apply_node_networks(struct apply *a);
/* Clears the addresses of a node that was removed from the cluster. */
void networks_remove_node(struct state *s, uint32_t node);

/* ---- choose_network.c ---- */

/* Lists the networks that a live migration between these nodes can use, best first, and returns their
 * number. `pending_decisions` holds decisions that are not applied yet, or is NULL. */
unsigned network_list_migration_candidates(const struct state *s, const struct decisions *pending_decisions,
                                           uint32_t from, uint32_t to,
                                           const struct network *candidates[NETWORKS_KEPT]);
/* Chooses the network for a JOB_MIGRATE event, and adds the reason to job->why. The event's source and
 * target must already be set. */
void network_choose_for_migration(struct decide *d, struct event *job);
/* Chooses the network of each running migration again, after a network has appeared or failed (REQ-L12). */
void networks_reassign_migrations(struct state *s);
/* Records the network that the operation's migration uses; "" means corosync's addresses. */
void network_record_on_op(struct state *s, uint64_t op, const char *network);
/*
 * Formats the usable networks for the agent of a JOB_MIGRATE, the chosen one first: "NAME=ADDRESS/MIB
 * ...". ADDRESS is the target's address, and MIB is the bandwidth limit in MiB/s, or 0 for none.
 */
void network_format_candidates(const struct state *s, const struct job *j, char *out, size_t size);
/* Returns the bandwidth limit of the job's operation in MiB/s, or 0 if it has none. */
unsigned network_op_bandwidth_limit_mib(const struct state *s, const struct job *j);

#endif
