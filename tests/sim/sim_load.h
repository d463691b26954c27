/* sim_load.h - load, balancing and power saving. */
#ifndef SIM_LOAD_H
#define SIM_LOAD_H

#include "sim.h"

/* The seed has balancing and power saving. */
bool load_is_played(void);
/* Both wait while nodes fail, so such a seed begins without faults and other commands. */
bool load_is_calm(void);
/* Adds the seed's options to the operator's first `option set`. */
void load_options(struct event *e);
/* The agent actions `load` and `power-off`. */
void load_counters(struct agent *a);
void load_power_off(struct agent *a);
/* A fence device powers the host on. */
void load_power_on(struct host *h);
/* Hosts that shut down take their next step. */
void load_look(void);
bool load_settled(const struct state *st, char *why, size_t size);
/* The operator balances, or puts a node to sleep or wakes it; later turns power saving off. False: not now.
 */
bool load_wish(struct event *e, const struct host *h);
bool load_repair(struct event *e, const struct state *st);

#endif
