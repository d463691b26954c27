/* sim_operator.h - shared by the parts of the simulated operator. */
#ifndef TESTS_SIM_OPERATOR_H
#define TESTS_SIM_OPERATOR_H

#include "sim.h"

/* sim_operator.c */
struct host *operator_host(void);

/* sim_setup.c */
void setup_next(void);
int setup_fence_count(int hosts);
void setup_volume(struct event *e, int v);
void setup_fence(struct event *e, const struct state *st, int device, int hosts);
void setup_mistype_plug(struct event *e, const struct state *st, unsigned permille);
void setup_vm(struct event *e, int i);

/* sim_commands.c */
void commands_draw(struct host *h);
void commands_edit(struct event *e, const struct vm *vm);

/* sim_repair.c */
void repair_next(struct host *h);

#endif
