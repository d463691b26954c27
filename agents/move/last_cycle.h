/*
 * last_cycle.h - a VM goes to another site with its memory (H1): all that it has written has to be there
 * before it is saved, and it writes nothing after.
 *
 * The replicator runs cycle after cycle meanwhile (agents/replica). Once they are short the VM is suspended;
 * FOLDER/still says for which save. A cycle that finds both has all that the VM has written, and names that
 * save in its figures.
 */
#ifndef CLUSTERD_AGENTS_LAST_CYCLE_H
#define CLUSTERD_AGENTS_LAST_CYCLE_H

#include <libvirt/libvirt.h>

#include "common/err.h"

#define LAST_CYCLE_STILL "still" /* the file; and the figure, which has the save's tag */

/* RC_OK: the VM stands still, and the other site has all of it; else it runs as before, and e says why. */
int last_cycle(virDomainPtr dom, const char *folder, const char *tag, struct err *e);
/* A VM that was suspended for it goes on. */
void last_cycle_undo(virDomainPtr dom);

#endif
