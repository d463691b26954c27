/* sim_room.h - making room for VMs (L3). */
#ifndef SIM_ROOM_H
#define SIM_ROOM_H

#include "sim.h"

/* Gives the hosts of some seeds too little memory for a failover. */
void room_draw_host_memory(void);
void room_options(struct event *e);
/* Sometimes approves the proposed plan. Returns whether it did. */
bool room_wish(struct host *h);
/* Checks the VMs that have been displaced since the entry `before`. */
void room_check_displaced_vms(const struct state *st, uint64_t before);

#endif
