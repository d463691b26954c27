/* sim_action.h - effects in the table of sim_action.c that have a file of their own. */
#ifndef TESTS_SIM_ACTION_H
#define TESTS_SIM_ACTION_H

#include "sim.h"

/* sim_migrate.c */
void migrate_switch(struct agent *a);

/* sim_create.c */
void create_prepare(struct agent *a, const char *request);
void create_commit(struct agent *a);

/* sim_fence.c */
void fence_off(struct agent *a);
void fence_on(struct agent *a);
void fence_status(struct agent *a);

/* sim_locks.c */
bool locks_release_is_played(void);
void locks_report_client(struct agent *a);
void locks_prepare_release(struct agent *a, const char *clients);
void locks_release(struct agent *a);
void locks_test(struct agent *a);

/* sim_volume.c */
void mount_volume(struct agent *a);
void unmount_volume(struct agent *a);
void watch_volume(struct agent *a);
void seek_volume(struct agent *a);
void lock_hold(struct agent *a);
void lock_try(struct agent *a);

#endif
