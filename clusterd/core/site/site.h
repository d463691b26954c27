/*
 * site.h - sites, which are other clusters, and the replicas that VMs have there.
 *
 * The state says which VMs are replicated, where to and how often. A program of its own does it on each node
 * (agents/replica/replica.c): it asks the daemon what there is to do, and reports what has changed.
 *
 * H1: that site may want the VM for itself. It is shut down here then, and starts nowhere here before the
 * site has called that off.
 *
 * H2: when the power of the whole cluster was lost, somebody may have started a replica meanwhile. So a VM
 * that has one starts nowhere here before its site has said that it has not, or an operator has.
 */
#ifndef CLUSTERD_CORE_SITE_H
#define CLUSTERD_CORE_SITE_H

#include "core/apply/apply.h"

#define REPLICA_EVERY_MIN_MS   10000
#define REPLICA_EVERY_MAX_MS   86400000
#define REPLICA_EVERY_MS       300000 /* unless somebody says otherwise */
#define REPLICA_POINTS_MAX     500
#define REPLICA_ANY_DISK_LEVEL 7 /* below it, only files on a shared file system are replicated */
#define REPLICA_LIVE_LEVEL     7 /* older nodes would pause the VM while its memory is sent */
/* On the host's own disk. No volume can have this name, and the AppArmor rules for volumes match it. */
#define REPLICA_LOCAL_SCRATCH "/var/lib/clusterd/volumes/.local"

const char *replica_health_key(uint32_t health); /* new, copying, ok, behind, failed */
/* H2: it may run at the site that it is replicated to. */
bool vm_may_be_at_site(const struct vm *vm);

/* The directory in which this node keeps the temporary files and statistics of the VM's replica and backups.
 */
const char *vm_scratch_path(const struct state *s, const struct vm *vm, uint32_t node);
/* The node that replicates the VM; 0: no node is online. */
uint32_t vm_replicator(const struct state *s, const struct vm *vm);

/* H1: it is on its way to that site: wanted there, and neither taken over nor called off. */
bool vm_goes_to_site(const struct vm *vm);
/* ... and its memory is sent while it runs. Only the agent acts on that: the state changes as for any save.
 */
bool vm_goes_live(const struct state *s, const struct vm *vm);

/* ---- apply/site.c ---- */

int cmd_site_accept(struct apply *a);
int cmd_site_add(struct apply *a);
int cmd_site_remove(struct apply *a);
int cmd_site_pair(struct apply *a);
int cmd_site_report(struct apply *a);
/* The site that takes its replicas on that volume; NULL: none does. */
const struct site *site_on_volume(const struct state *s, const char *volume);

/* ---- apply/replica.c ---- */

int cmd_replica_add(struct apply *a);
int cmd_replica_set(struct apply *a);
int cmd_replica_remove(struct apply *a);
int cmd_replica_report(struct apply *a);
/* The replica of the VM that the command names; NULL: rejected. */
struct vm_replica *the_replica(struct apply *a, struct vm **vm);

/* H2: the coordinator has itself just booted: as far as it knows all hosts were off. */
void replicas_ask(struct apply *a);
/* … but this one was not, since it speaks in the boot that it had before. */
void replicas_lived_on(struct apply *a, const struct node *n);
/* H2: an operator starts it: refused, unless he says that it does not run there. */
int replica_check_start(struct apply *a, struct vm *vm);
/* H2: nothing brings it up here now, for this reason. */
bool vm_waits_for_site(const struct vm *vm, char why[TEXT_SIZE]);

/* ---- apply/switch.c ---- */

int cmd_replica_give(struct apply *a);
/* The site has called it off: the VM goes on here, if it ran. 0, or rejected: that is to be said again. */
int replica_take_back(struct apply *a, struct vm *vm);

#endif
