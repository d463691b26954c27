/* sim_guest.h - guest clusters, application checks and lost uplinks. */
#ifndef SIM_GUEST_H
#define SIM_GUEST_H

#include "sim.h"

bool guest_is_played(void);
/* The operator declares a guest cluster, or sets a check or network_loss. False: not now. */
bool guest_wish(struct event *e, const struct host *h);
/* The agent action `checks`. */
void guest_checks(struct agent *a);
enum uplink guest_uplink(void *host, const char *name);
/* Checks G1 and G3. */
void guest_look(void);

#endif
