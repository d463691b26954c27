/*
 * to_site.h - `clusterctl vm migrate --to-site`: running VMs go to another cluster, with their memory (H1).
 *
 * The VM's replica there is made where it has none. Then that site's own command takes the VM over
 * (agents/replica/failover/switchover.h), so one set of rules says who may start it.
 */
#ifndef CLI_TO_SITE_H
#define CLI_TO_SITE_H

#include "cli.h"

/* Moves the VMs that the command line names, one after the other. 0, or the code of the first printed error.
 */
int to_site_move(struct cli *c);

#endif
