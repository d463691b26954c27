/* cluster_shutdown.h - the command `cluster shutdown`. */
#ifndef CLI_CLUSTER_SHUTDOWN_H
#define CLI_CLUSTER_SHUTDOWN_H

#include "cli.h"

int run_cluster_shutdown(struct cli *c);

#endif
