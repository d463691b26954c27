/*
 * last_cycle.h - waits for the last replication cycle before a VM is saved.
 *
 * When a VM moves to another site with its memory (H1), all its disk writes must reach that site before
 * the save, and it must write nothing afterwards.
 *
 * The replication service (agents/replica) runs cycles continuously. Once the cycles are short, this
 * module requests the last cycle and pauses the VM. The request is a marker file, `still`, in the VM's
 * replication directory. It holds a tag, a number that identifies the save. A cycle that finds the marker
 * and a paused VM transfers all writes, and reports the tag in its statistics. In a live migration, QEMU
 * chooses when to pause the VM (precopy.h).
 */
#ifndef CLUSTERD_AGENTS_LAST_CYCLE_H
#define CLUSTERD_AGENTS_LAST_CYCLE_H

#include <libvirt/libvirt.h>

#include "common/err.h"

/* The name of the marker file that requests the last cycle, and holds the number that identifies the save.
 * After that cycle, the replication statistics report the number under the same name. */
#define LAST_CYCLE_STILL "still"

/* Waits until the replication cycles are short, pauses the VM, and waits for the last cycle. On RC_OK the
 * VM is paused and the other site has all its writes. After a failure the VM runs as before. */
int last_cycle_pause_vm_and_replicate(virDomainPtr dom, const char *replication_dir, const char *save_id,
                                      struct err *e);

/* The steps of last_cycle_pause_vm_and_replicate() as separate functions, for a live migration, in which
 * QEMU pauses the VM. */

/* Waits, while the VM runs, until the cycles are short. */
int last_cycle_await_replica_catch_up(const char *replication_dir, long deadline_ms, struct err *e);
/* Requests the last cycle, by writing `save_id` to the marker file LAST_CYCLE_STILL. A cycle that finds the
 * marker and a paused VM transfers all remaining disk writes. */
int last_cycle_write_request_file(const char *replication_dir, const char *save_id, struct err *e);
/* Requests the last cycle for a VM that is already paused, and waits until that cycle has finished. */
int last_cycle_request_and_await(const char *replication_dir, const char *save_id, struct err *e);

#endif
