/*
 * tasks.h - runs the tasks of the replication daemon (the replicator) in child processes, so that a hung
 * libvirt, disk or connection blocks nothing else. The number of tasks is limited, and all of them die
 * with the replicator.
 */
#ifndef CLUSTERD_REPLICA_TASKS_H
#define CLUSTERD_REPLICA_TASKS_H

#include <stdint.h>
#include <sys/types.h>

#include "replica/send/cycle.h"

#define TASKS_MAX         160
#define TASKS_CONNECTIONS 128 /* maximum tasks for incoming connections */
#define TASK_SILENT_S     600 /* a task without progress for this long is killed */

enum task_kind {
    TASK_NONE,
    TASK_CONNECTION,
    TASK_CYCLE,
    TASK_ASK,
    TASK_GREET,
    TASK_HEAR,
    TASK_BACKUP,
    TASK_PROVE,
    TASK_CLEAN
};

/* A task's state, in memory shared with its process. */
struct task {
    enum task_kind kind;
    pid_t pid;
    char uuid[40], name[NAME_SIZE]; /* the UUID and name of the VM that the task works on */
    char site[NAME_SIZE];           /* the task's site */
    int64_t begin;
    int rc;
    struct cycle_status news; /* the cycle's status, if the task is a cycle */
    bool paired;              /* the other site has accepted this site's pairing secret */
    /* `asked` is the number of clusterd's pending query whether the VM has failed over to the other site
     * (H2), or 0. `taken_over` is true if that site reports that it has. */
    uint64_t asked;
    bool taken_over;
    bool open; /* the other site says that its failover request is still pending (H1) */
};

struct tasks {
    struct task *task; /* TASKS_MAX entries, in shared memory */
};

int tasks_init_table(struct tasks *t, struct err *e);
/* Allocates a task of this kind. Returns NULL if the limit is reached. */
struct task *tasks_allocate_slot(struct tasks *t, enum task_kind kind);
/* Runs `work` in a child process, which stores the result in t->rc. If fork() fails, frees the task's
 * slot. */
int tasks_run_in_child(struct task *t, int (*work)(struct task *t, void *ctx), void *ctx, struct err *e);
/* Returns a task that has finished, or NULL. The caller frees it by setting kind to TASK_NONE. */
struct task *tasks_next_finished(struct tasks *t);
/* A task calls this whenever it makes progress. It is killed if TASK_SILENT_S seconds pass without a call. */
void task_reset_hang_timer(void);

#endif
