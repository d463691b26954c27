/*
 * site.h - sites, which are other clusters, and the replicas of VMs at those sites.
 *
 * The state says which VMs are replicated, to which site and how often. A separate service on each node
 * (agents/replica/replica.c) asks clusterd for its work, and reports changes.
 *
 * The replica site may request a failover. The VM is then shut down here, and does not start here again
 * unless that site cancels the request (H1).
 *
 * While the whole cluster was powered off, somebody may have started a replica. After a cold start, a
 * replicated VM therefore starts only once its site or an operator confirms that no failover happened
 * (H2).
 */
#ifndef CLUSTERD_CORE_SITE_H
#define CLUSTERD_CORE_SITE_H

#include "core/apply/apply.h"

#define REPLICA_EVERY_MIN_MS 10000
#define REPLICA_EVERY_MAX_MS 86400000
#define REPLICA_EVERY_MS     300000 /* default replication interval */
#define REPLICA_POINTS_MAX   500
/* The directory for temporary replication files on the host's own disk, used if no volume is suitable. No
 * volume can have this path, but the AppArmor rules for volumes match it. */
#define REPLICA_LOCAL_SCRATCH "/var/lib/clusterd/volumes/.local"

const char *replica_health_name(uint32_t health); /* new, copying, ok, behind, failed or unproven */
/* Whether the VM might be running at its replica site (H2). */
bool vm_may_be_at_site(const struct vm *vm);

/* The directory in which this node keeps the temporary files and statistics of the VM's replica and backups.
 */
const char *vm_replication_scratch_dir(const struct state *s, const struct vm *vm, uint32_t node);
/* Returns the node that replicates the VM, or 0 if no node is online. */
uint32_t vm_replicating_node(const struct state *s, const struct vm *vm);

/* Whether the replica site has requested a failover that is neither complete nor cancelled (H1). */
bool vm_is_failing_over(const struct vm *vm);
/* Whether the requested failover sends the VM's memory to the replica site while the VM keeps running.
 * Only the agent acts differently for that; the cluster state changes as for any save of the VM. */
bool vm_is_failing_over_live(const struct state *s, const struct vm *vm);

/* ---- site/apply.c ---- */

int cmd_site_accept(struct apply *a);
int cmd_site_add(struct apply *a);
int cmd_site_remove(struct apply *a);
int cmd_site_pair(struct apply *a);
int cmd_site_report(struct apply *a);
/* Returns a site whose replicas are stored on the volume, wholly or in part, or NULL. */
const struct site *site_storing_replicas_on_volume(const struct state *s, const char *volume);
/* Returns the directory volume with the index of the site's replicas, or NULL if none are accepted. */
const struct volume *site_directory_volume(const struct state *s, const struct site *site);
/* Returns a site other than `except` whose replicas are stored on LVM, or NULL. All such sites have the same
 * index volume, because it holds the lock for changes to their volume groups (D6). */
const struct site *site_storing_replicas_on_lvm(const struct state *s, const struct site *except);

/* ---- replica_apply.c ---- */

int cmd_replica_add(struct apply *a);
int cmd_replica_set(struct apply *a);
int cmd_replica_remove(struct apply *a);
int cmd_replica_report(struct apply *a);
/* Returns the replica of the VM that the command names, and that VM in *vm. Returns NULL after a
 * rejection. */
struct vm_replica *find_replica_or_reject(struct apply *a, struct vm **vm);

/* Marks all replicated VMs as possibly running at their replica site. Called when the coordinator has just
 * booted, and must assume that all hosts were off, so that somebody might have started the replicas (H2). */
void replicas_mark_unconfirmed(struct apply *a);
/* Clears the mark of replicas_mark_unconfirmed() if node n has been running since before the mark was set.
 * That shows that not all hosts were off. */
void replicas_clear_possible_failover_mark(struct apply *a, const struct node *n);
/* Rejects `vm start` for a VM that might be running at its replica site, unless --force was given (H2). */
int replica_check_vm_may_start(struct apply *a, struct vm *vm);
/* Returns true, with the reason in `why`, if the VM must not start because of a possible failover (H2). */
bool vm_waits_for_site(const struct vm *vm, char why[TEXT_SIZE]);

/* ---- switchover_apply.c ---- */

int cmd_replica_give(struct apply *a);
/* Handles a cancelled failover: restarts the VM here if it was running. Returns 0, or rejects the event,
 * which the site must then send again. */
int replica_cancel_failover(struct apply *a, struct vm *vm);

#endif
