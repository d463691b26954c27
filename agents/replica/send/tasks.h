/*
 * tasks.h - what the replicator does beside its loop: each in a process of its own, so that a libvirt, a disk
 * or a line that hangs holds up nothing else. All are bounded in number, and end when the replicator does.
 */
#ifndef CLUSTERD_REPLICA_TASKS_H
#define CLUSTERD_REPLICA_TASKS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "replica/send/cycle.h"

#define TASKS_MAX     160
#define TASKS_LINES   128 /* of them, connections that were accepted */
#define TASK_SILENT_S 600 /* one that has done nothing for so long is ended */

enum task_kind { TASK_NONE, TASK_LINE, TASK_CYCLE, TASK_ASK, TASK_GREET, TASK_HEAR, TASK_PROVE };

/* In memory that is shared with its process. */
struct task {
    enum task_kind kind;
    pid_t pid;
    char uuid[40], name[NAME_SIZE]; /* of the VM that it is about */
    char site[NAME_SIZE];           /* … and the site */
    int64_t begin;
    int rc;
    struct cycle_news news; /* of a cycle */
    bool paired;            /* the other site has taken our secret */
    uint64_t asked;         /* H2: the question, and its answer */
    bool taken_over;
    bool open; /* H1: the other site has not decided yet */
};

struct tasks {
    struct task *task; /* TASKS_MAX, shared */
};

int tasks_begin(struct tasks *t, struct err *e);
/* A free one of that kind; NULL: there are as many as there may be. */
struct task *tasks_new(struct tasks *t, enum task_kind kind);
/* Runs `work` in a process; t->rc is what it returns. RC_OK, or the task is free again. */
int tasks_run(struct task *t, int (*work)(struct task *t, void *ctx), void *ctx, struct err *e);
/* One that has ended since the last call, or NULL. The caller frees it by kind = TASK_NONE. */
struct task *tasks_ended(struct tasks *t);
/* For work that goes on (struct sender): else it is ended after TASK_SILENT_S. */
void task_alive(void);

#endif
