/*
 * last_cycle.h - the last replication cycle before a save.
 *
 * A VM goes to another site with its memory (H1): all that it has written has to be there
 * before it is saved, and it writes nothing after.
 *
 * The replicator runs cycle after cycle meanwhile (agents/replica). Once they are short the VM is suspended;
 * FOLDER/still says for which save. A cycle that finds both has all that the VM has written, and names that
 * save in its figures. In a live migration, QEMU chooses when to pause the VM (precopy.h).
 */
#ifndef CLUSTERD_AGENTS_LAST_CYCLE_H
#define CLUSTERD_AGENTS_LAST_CYCLE_H

#include <libvirt/libvirt.h>

#include "common/err.h"

#define LAST_CYCLE_STILL "still" /* the file; and the figure, which has the save's tag */

/* RC_OK: the VM is paused, and the other site has all its writes. After a failure the VM runs as before. */
int last_cycle_run(virDomainPtr dom, const char *folder, const char *tag, struct err *e);

/* The separate steps, for a live migration. */

/* Waits, while the VM runs, until the cycles are short. */
int last_cycle_catch_up(const char *folder, long until, struct err *e);
/* A cycle that finds this mark and a paused VM has all disk writes. */
int last_cycle_mark(const char *folder, const char *tag, struct err *e);
/* Sets the mark for a VM that is already paused, and waits for that cycle. */
int last_cycle_flush(const char *folder, const char *tag, struct err *e);

#endif
