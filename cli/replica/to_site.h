/*
 * to_site.h - `clusterctl vm migrate --to-site`: moves running VMs with their memory to another cluster
 * (H1).
 *
 * The command first creates a replica at that site if the VM has none. That site's own failover code then
 * takes the VM over (agents/replica/failover/switchover.h), so the rules of a planned failover decide
 * which site is allowed to start the VM.
 */
#ifndef CLI_TO_SITE_H
#define CLI_TO_SITE_H

#include "cli.h"

/* Moves the VMs on the command line one at a time. Returns 0, or the code of the first printed error. */
int to_site_migrate_vms(struct cli *c);

#endif
