/*
 * left_report.h - records in the journal that a VM has left a disk whose marker no shared storage can hold
 * (D19). The entries go into the VM's image record, which the agent checks before a start.
 */
#ifndef CLUSTERD_SHELL_LEFT_REPORT_H
#define CLUSTERD_SHELL_LEFT_REPORT_H

#include "shell/consensus/proposals.h"
#include "shell/vm/listing.h"

/* Whether the inventory lists left disks that the VM's record lacks. The VM must not be reported as stopped
 * then. */
bool left_report_is_due(const struct local_state *local, const struct listing *list, const struct vm *vm);
void left_report_propose(struct proposals *proposals, const struct listing *list, const struct vm *vm);

#endif
