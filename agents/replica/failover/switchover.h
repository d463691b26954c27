/* switchover.h - planned failover of a VM between sites, and failback (H1). */
#ifndef CLUSTERD_REPLICA_SWITCHOVER_H
#define CLUSTERD_REPLICA_SWITCHOVER_H

#include "replica/send/cycle.h"
#include "replica/protocol/message.h"
#include "replica/send/send.h"
#include "replica/protocol/wire.h"
#include "replica/protocol/work.h"

/* ---- planned failover: the primary site ---- */

/*
 * The replica site can request a planned failover of a VM (H1).
 *
 * An operator runs one command at the replica site. The primary site receives the request over a permanent
 * connection, and clusterd shuts the VM down. The primary site's replication service (replica.c) then
 * sends the last changes, and confirms that this site will not start the VM again.
 */

/* Polls the replica site for failover requests and passes them to clusterd. Returns only when the
 * connection fails. */
int switchover_poll_failover_requests(struct sender *to, const struct daemon *daemon, struct err *e);
/*
 * Reports the progress of the failover of to->vm to the replica site. `all_writes_sent` means that the VM is
 * stopped and all its writes have been sent. *outcome receives the state of the request at the replica site.
 */
int switchover_report_failover_progress(struct sender *to, bool all_writes_sent,
                                        enum failover_outcome *outcome, struct err *e);

/* Sends the VM's saved memory to the replica site, which must already have all of the VM's disk writes. */
int switchover_send_memory(struct sender *to, struct err *e);
/* Use this instead of cycle_run() for a VM whose memory is being saved for a move to the replica site. If
 * the guest keeps running during the save (move/precopy.h), it sends the memory saved so far before it
 * runs the cycle. */
int switchover_replicate_vm_being_saved(struct sender *to, struct cycle_status *status, struct err *e);
/* Deletes the VM's saved memory, which is obsolete after the replica site has taken the VM over. */
void switchover_delete_saved_memory(const struct work_vm *vm);

/* ---- migrating a VM to the replica site on the primary site's request: the sending side ---- */

/* An operator at the primary site can migrate a VM, with its memory, to the replica site (H1). */

/*
 * The main function of `replica go`, which clusterctl runs to migrate a VM to the replica site. Asks that
 * site to take the VM over, and prints its output. An interrupt cancels the migration. Returns 0 if the VM
 * runs at the replica site.
 *
 * Reads a JSON request from stdin and writes a JSON answer to stdout, as replicas.c does. The request has
 * "vm", "uuid", "site", "networks" ("OLD=NEW,…"), "dry", "live", "quiet", and "work", which is clusterd's
 * answer to `replica work`.
 */
int switchover_migrate_to_site_main(void);

/* ---- migrating a VM to the replica site on the primary site's request: the receiving side ---- */

/*
 * An operator at the primary site migrates a VM to this site (H1).
 *
 * This site's replication service (replica.c) runs `clusterctl replica failover --live` locally, so every
 * failover follows the same code and rules. If the requesting connection closes, the command is
 * terminated, which cancels the failover request. But once this site has taken the VM over, the command
 * runs to completion even then.
 */

/* Runs the failover command and forwards its output to the primary site. The last reply confirms the VM's
 * arrival. */
int switchover_serve_migration_request(struct wire *wire, const struct work_site *site,
                                       const struct request *q, struct err *e);

/* ---- failback ---- */

/* A VM that this site handed over to another site is replicated back here. */

/*
 * Prepares `folder` to receive a replica of the VM in `q` from the site that took it over. The data that
 * the VM left at this site serves as the starting point, so that only differences are sent. Normally its
 * old disks are copied into the replica. If it ran here directly from a replica's images, this cluster
 * instead removes the VM and reuses those images.
 *
 * Returns RC_NOT_FOUND if that site has not taken the VM over. Returns RC_BUSY if the sender must retry,
 * because the failover is not yet known here or the copy is in progress.
 */
int switchover_prepare_failback(const struct daemon *d, const struct work_site *site, const struct request *q,
                                const char *folder, struct err *e);

#endif
