/*
 * last_cycle.h - waits for the last replication cycle before a VM is saved.
 *
 * When a VM moves to another site with its memory (H1), all its disk writes must reach that site before
 * the save, and it must write nothing afterwards.
 *
 * The replication service (agents/replica) runs cycles continuously. Once the cycles are short, the VM is
 * paused, and the marker file `still` in the replication directory holds the save's tag. A cycle that
 * finds the marker and a paused VM transfers all writes, and reports the tag in its statistics. In a live
 * migration, QEMU chooses when to pause the VM (precopy.h).
 */
#ifndef CLUSTERD_AGENTS_LAST_CYCLE_H
#define CLUSTERD_AGENTS_LAST_CYCLE_H

#include <libvirt/libvirt.h>

#include "common/err.h"

/* The name of the marker file. The statistics report the save's tag under the same key. */
#define LAST_CYCLE_STILL "still"

/* Runs all steps. On RC_OK the VM is paused and the other site has all its writes. After a failure the VM
 * runs as before. */
int last_cycle_pause_vm_and_replicate(virDomainPtr dom, const char *folder, const char *tag, struct err *e);

/* The separate steps, for a live migration. */

/* Waits, while the VM runs, until the cycles are short. */
int last_cycle_await_replica_catch_up(const char *folder, long until, struct err *e);
/* Writes the marker file. A cycle that finds the marker and a paused VM transfers all remaining disk
 * writes. */
int last_cycle_write_request_file(const char *folder, const char *tag, struct err *e);
/* Writes the marker for a VM that is already paused, and waits for the last cycle. */
int last_cycle_request_and_await(const char *folder, const char *tag, struct err *e);

#endif
