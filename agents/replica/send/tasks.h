/*
 * tasks.h - runs the replicator's tasks in child processes, so that a hung libvirt, disk or connection
 * blocks nothing else. The number of tasks is limited, and all of them die with the replicator.
 */
#ifndef CLUSTERD_REPLICA_TASKS_H
#define CLUSTERD_REPLICA_TASKS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "replica/send/cycle.h"

#define TASKS_MAX         160
#define TASKS_CONNECTIONS 128 /* maximum tasks for incoming connections */
#define TASK_SILENT_S     600 /* a task without progress for this long is killed */

enum task_kind { TASK_NONE, TASK_CONNECTION, TASK_CYCLE, TASK_ASK, TASK_GREET, TASK_HEAR, TASK_PROVE };

/* A task's state, in memory shared with its process. */
struct task {
    enum task_kind kind;
    pid_t pid;
    char uuid[40], name[NAME_SIZE]; /* of the task's VM */
    char site[NAME_SIZE];           /* the task's site */
    int64_t begin;
    int rc;
    struct cycle_status news; /* the cycle's status, if the task is a cycle */
    bool paired;              /* the other site has accepted our secret */
    /* Identifies the query that asks whether the other site has taken the VM over (H2). taken_over
     * receives the answer. */
    uint64_t asked;
    bool taken_over;
    bool open; /* the failover request is still pending (H1) */
};

struct tasks {
    struct task *task; /* TASKS_MAX entries, in shared memory */
};

int tasks_init_table(struct tasks *t, struct err *e);
/* Allocates a task of this kind. Returns NULL if the limit is reached. */
struct task *tasks_allocate_slot(struct tasks *t, enum task_kind kind);
/* Runs `work` in a child process, which stores the result in t->rc. If that cannot be started, frees the
 * task. */
int tasks_run_in_child(struct task *t, int (*work)(struct task *t, void *ctx), void *ctx, struct err *e);
/* Returns a task that has finished, or NULL. The caller frees it by setting kind to TASK_NONE. */
struct task *tasks_next_finished(struct tasks *t);
/* Signals progress from within a task (see struct sender). Without that, the task is killed after
 * TASK_SILENT_S. */
void task_reset_hang_timer(void);

#endif
