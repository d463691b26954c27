/* sim_power.h - a guest cluster that fences VMs (G4). */
#ifndef SIM_POWER_H
#define SIM_POWER_H

#include "sim.h"

void power_init(void);
/* Sometimes powers a VM off, and asks nodes whether VMs are off. */
void power_draw_commands(void);
/* Called after each step. */
void power_look(void);
/* Returns false if the request was a command. */
bool power_take_answer(uint64_t request, int rc);

#endif
