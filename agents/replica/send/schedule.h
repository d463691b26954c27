/*
 * schedule.h - which VM's cycle is next, and what is to be told of its replica. Pure: times are given.
 */
#ifndef CLUSTERD_REPLICA_SCHEDULE_H
#define CLUSTERD_REPLICA_SCHEDULE_H

#include "replica/send/cycle.h"
#include "replica/protocol/work.h"

#define SCHEDULE_AT_ONCE 4 /* cycles; and as many that read everything */

/* A VM with a replica, as long as it is this node's. Times are milliseconds of a clock that nobody sets. */
struct turn {
    char uuid[40];
    int64_t due, since;                  /* since: it is known here */
    bool runs;                           /* its cycle does */
    bool copies;                         /* … and reads everything */
    bool rests;                          /* … of a VM that is off */
    bool off;                            /* as it was last seen */
    bool told;                           /* H1: the other site has heard that it comes with its memory */
    bool whole;                          /* it is off, and the other site has all that it has written */
    bool wanted;                         /* H1: the other site has just said that it still waits for it */
    uint64_t changed;                    /* the VM's, when its last cycle began */
    uint64_t asked;                      /* … and what was asked about it when it was last seen */
    uint64_t sync;                       /* the operator's last wish that was heard */
    unsigned failures;                   /* in a row */
    struct err err;                      /* of the last one */
    int64_t safe;                        /* the moment of the newest point at the other site; 0: not known */
    int64_t proven_ms;                   /* of the clock: when a copy came up there; 0: not known */
    char unproven[512];                  /* why it did not the last time; "": it did */
    char state[12], text[512];           /* as they are */
    char told_state[12], told_text[512]; /* … and as clusterd was told */
};

struct schedule {
    struct turn *turn; /* owned */
    unsigned turns;
};

/* VMs come and go with the work. RC_OK or RC_NO_MEMORY. */
int schedule_update(struct schedule *s, const struct work *w, int64_t now);
void schedule_fini(struct schedule *s);
/* The VM whose cycle is to begin now, the longest overdue first; NULL: none. The caller sets runs. */
struct turn *schedule_next(const struct schedule *s, const struct work *w, int64_t now);
/* Whether the other site is to be asked about the VM now (H1, H2). */
bool schedule_asks(const struct turn *t, const struct work_vm *vm, int64_t now);
/* Whether one more may read everything. */
bool schedule_may_copy(const struct schedule *s);
struct turn *schedule_find(const struct schedule *s, const char *uuid);
/*
 * The cycle that began at `begin` has ended with rc. age_ms: of the newest point at the other site; -1: not
 * known.
 */
void schedule_ended(struct turn *t, const struct work_vm *vm, int rc, const struct err *e, int64_t age_ms,
                    int64_t begin, int64_t now);
/* H2: the other site was asked whether it has taken the VM over: because that has to be known, or now and
 * then while the VM is off and nothing else would tell. */
void schedule_asked(struct turn *t, const struct work_vm *vm, int rc, const struct err *e, int64_t now);
/* Judges the replica; true: t->state and t->text are not what clusterd was told. */
bool schedule_judge(struct turn *t, const struct work_vm *vm, int64_t now);

const struct work_vm *schedule_vm(const struct work *w, const char *uuid);

#endif
