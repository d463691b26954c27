/* sim_shutdown.h - cluster shutdowns (N11). */
#ifndef SIM_SHUTDOWN_H
#define SIM_SHUTDOWN_H

#include "sim.h"

/* The operator shuts the cluster down, repeats that, or cancels it. False: not now. */
bool shutdown_wish(struct host *h);
/* Checks that the host may begin to power off. */
void shutdown_check_power_off(const struct host *h);
/* The agent action `shut-down`. */
void shutdown_power_off(struct agent *a);
void shutdown_prepare(struct agent *a);
/* Checks that no VM is started or migrated during a shutdown. */
void shutdown_check_jobs(const struct state *st);

#endif
