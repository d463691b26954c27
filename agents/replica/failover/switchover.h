/* switchover.h - planned moves of a VM between sites, and back (H1). */
#ifndef CLUSTERD_REPLICA_SWITCHOVER_H
#define CLUSTERD_REPLICA_SWITCHOVER_H

#include "replica/send/cycle.h"
#include "replica/protocol/message.h"
#include "replica/send/send.h"
#include "replica/protocol/wire.h"
#include "replica/protocol/work.h"

/* ---- the VM's own site ---- */

/*
 * The site that has the replicas of this one's VMs may want one for itself (H1).
 *
 * Its operator types one command there. This side hears of it over a line that is open anyway, and clusterd
 * shuts the VM down. Then the last changes are sent, and with them that this site starts it no more.
 */

/* Hears which VMs are wanted, and has clusterd hand them over, until the line ends: then returns why. */
int switchover_listen(struct sender *to, const struct daemon *daemon, struct err *e);
/*
 * What has been done for the wish of to->vm is said there. whole: the other site has all that the VM has
 * written, which is off. *said: what becomes of it.
 */
int switchover_report(struct sender *to, bool whole, enum given *said, struct err *e);

/* What the VM had in memory goes there; it is saved here, and all that it has written is there already. */
int switchover_send_memory(struct sender *to, struct err *e);
/* cycle_run() for a VM that is being saved. In a live migration, it first sends some of the memory. */
int switchover_precopy(struct sender *to, struct cycle_news *news, struct err *e);
/* It was taken over there, so here it is of no use any more. */
void switchover_drop_memory(const struct work_vm *vm);

/* ---- a move that the VM's own site begins: this side ---- */

/*
 * A VM goes to another site with its memory, because an operator here says so (H1).
 */

/*
 * `replica go <REQUEST >ANSWER`, for clusterctl; both are a JSON object, as those of `replicas` are. {"work":
 * as clusterd answers `replica work`, "vm", "uuid", "site", "networks": "OLD=NEW,…", "dry", "live", "quiet"}:
 * has that site take the VM over, which has a replica there, and shows what is said there meanwhile. An
 * interrupt calls it off. 0: it runs there.
 */
int switchover_move_main(void);

/* ---- a move that the VM's own site begins: the other side ---- */

/*
 * An operator of the other site moves a VM here (H1).
 *
 * What does it is this site's own command, `clusterctl replica failover --live`, as if somebody had typed it
 * here: one way to take a VM over, by one set of rules. It lives as long as the line on which it was asked
 * for; whoever calls that off there ends it, and with it the wish for the VM. Once the VM is this site's, the
 * command goes on to its end by itself.
 */

/* Runs it, and tells the other site all that it says; the last answer says that the VM has come. */
int switchover_serve_move(struct wire *wire, const struct work_site *site, const struct request *q,
                          struct err *e);

/* ---- failback ---- */

/* A VM that was this site's own, and was handed over to another one, comes back as a replica. */

/*
 * The site sends the VM that q names, whose replica belongs into `folder`. What the VM has left here becomes
 * what the first copy is compared with, so that only differences are sent: its old disks are copied; or,
 * where it ran from a replica's images, these are received again, and this cluster gives up the VM.
 * RC_NOT_FOUND: that site has not taken it over; RC_BUSY: it is to come again, for that is not known yet, or
 * being done.
 */
int switchover_prepare_failback(const struct daemon *d, const struct work_site *site, const struct request *q,
                                const char *folder, struct err *e);

#endif
