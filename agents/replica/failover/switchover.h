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
 * connection, and clusterd shuts the VM down. The replicator then sends the last changes, and confirms
 * that the primary site will not start the VM again.
 */

/* Polls the replica site for failover requests and passes them to clusterd. Returns only when the
 * connection fails. */
int switchover_poll_failover_requests(struct sender *to, const struct daemon *daemon, struct err *e);
/*
 * Reports the progress of the failover of to->vm to the replica site. `whole` means that the VM is stopped
 * and all its writes have been sent. *said receives the state of the request at the replica site.
 */
int switchover_report_progress(struct sender *to, bool whole, enum failover_outcome *said, struct err *e);

/* Sends the VM's saved memory to the replica site, which must already have all of the VM's disk writes. */
int switchover_send_memory(struct sender *to, struct err *e);
/* Replaces cycle_run() for a VM that is being saved. In a live migration, first sends part of the memory. */
int switchover_run_precopy_or_cycle(struct sender *to, struct cycle_status *news, struct err *e);
/* Deletes the VM's saved memory, which is obsolete after the replica site has taken the VM over. */
void switchover_delete_saved_memory(const struct work_vm *vm);

/* ---- migration started at the primary site: the primary site ---- */

/* An operator at the primary site can migrate a VM, with its memory, to the replica site (H1). */

/*
 * Implements `replica go <REQUEST >ANSWER` for clusterctl. Both are JSON objects, as for `replicas`. The
 * request is {"work": clusterd's answer to `replica work`, "vm", "uuid", "site", "networks": "OLD=NEW,…",
 * "dry", "live", "quiet"}. Asks the replica site to take the VM over, and prints that site's output. An
 * interrupt cancels the migration. Returns 0 if the VM runs at the replica site.
 */
int switchover_move_main(void);

/* ---- migration started at the primary site: the replica site ---- */

/*
 * An operator at the primary site migrates a VM to this site (H1).
 *
 * The replicator runs `clusterctl replica failover --live` locally, so every failover follows the same
 * code and rules. If the requesting connection closes, the command is terminated, which cancels the
 * failover request. Once the VM belongs to this site, the command runs to completion regardless.
 */

/* Runs the failover command and forwards its output to the primary site. The last reply confirms the VM's
 * arrival. */
int switchover_serve_migration_request(struct wire *wire, const struct work_site *site,
                                       const struct request *q, struct err *e);

/* ---- failback ---- */

/* A VM that this site handed over to another site is replicated back here. */

/*
 * Prepares `folder` to receive a replica of the VM in `q` from the site that took it over. The VM's old
 * data serves as the base, so that only differences are sent. Either its old disks are copied or, if it
 * ran from a replica's images, this cluster removes the VM and reuses those images. Returns RC_NOT_FOUND
 * if that site has not taken the VM over. Returns RC_BUSY if the sender must retry, because the failover
 * is not yet known here or the copy is in progress.
 */
int switchover_prepare_failback(const struct daemon *d, const struct work_site *site, const struct request *q,
                                const char *folder, struct err *e);

#endif
