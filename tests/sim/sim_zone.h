/* sim_zone.h - zones, and splits with on_split=keep (K11). */
#ifndef SIM_ZONE_H
#define SIM_ZONE_H

#include "sim.h"

/* With --split, chooses a cluster that should keep its VMs. */
void zone_draw_character(void);
void zone_options(struct event *e);
/* Sometimes fills in a command that labels a node. Returns whether it did. */
bool zone_wish(struct event *e);
/* Sometimes powers a zone off, or isolates it. */
void zone_fault(void);
/* Plays and checks the split of --split. No other fault or command happens while it is pending. */
void zone_look(void);
bool zone_split_is_pending(void);

#endif
