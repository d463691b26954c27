/* sim_update.h - rolling updates and scheduled drains. */
#ifndef SIM_UPDATE_H
#define SIM_UPDATE_H

#include "sim.h"

bool update_is_played(void);
bool update_plays_drills(void);
/* The operator begins, pauses or resumes an update, or schedules a drain. False: not now. */
bool update_wish(struct event *e, const struct host *h);
/* After the faults, the operator cancels what would wait for a person or for a distant time. */
bool update_repair(struct event *e, const struct state *st);
/* The agent actions. */
void update_prepare(struct agent *a);
void update_install(struct agent *a);
void update_reboot(struct agent *a);
void update_drill_shutdown(struct agent *a);
void update_drill_create(struct agent *a);
void update_check(struct agent *a);
/* The host has been drained, and its update is being installed or checked. */
bool update_has_begun(const struct host *h);
/* Checks N8 and N9. */
void update_look(void);

#endif
