/*
 * vm_wait.h - waits for a VM to run, or to report its address.
 *
 * The wait ends after --timeout or five minutes, with RC_TIMED_OUT. The functions print nothing.
 */
#ifndef CLI_VM_WAIT_H
#define CLI_VM_WAIT_H

#include "cli.h"

/* The time counts from `began_ms` (monotonic). Succeeds immediately if the VM is no longer meant to run. */
int vm_wait_for_start(struct cli *c, const char *name, int64_t began_ms, struct err *err);
int vm_wait_for_address(struct cli *c, const char *name, struct err *err);

#endif
