/*
 * schedule.h - decides which VM's cycle runs next, and which replica health to report. Does no I/O; the
 * caller passes in the time.
 */
#ifndef CLUSTERD_REPLICA_SCHEDULE_H
#define CLUSTERD_REPLICA_SCHEDULE_H

#include "replica/send/cycle.h"
#include "replica/protocol/work.h"

/* The maximum number of parallel cycles. Full copies are counted separately, and have the same limit. */
#define SCHEDULE_PARALLEL 4

/* The scheduling state of one replicated VM that this node owns. Times are monotonic milliseconds. */
struct schedule_entry {
    char uuid[40];
    /* When the next cycle is due, and when scheduling of this VM began. */
    int64_t due, since;
    bool runs;         /* a child process for this VM is running: a cycle or a takeover query */
    bool copies;       /* its cycle is making a full copy */
    bool rests;        /* its cycle began while the VM was stopped */
    bool off;          /* the VM was stopped (work_vm.off) in the previous work list */
    bool told;         /* the replica site was told that the VM will move with its memory (H1) */
    bool whole;        /* the VM is stopped, and the replica has all its writes */
    bool wanted;       /* the replica site has just confirmed that it still wants the failover (H1) */
    uint64_t changed;  /* the VM's start and stop counter (work_vm.changed) when the last cycle began */
    uint64_t asked;    /* clusterd's open takeover question (work_vm.asked) in the previous work list */
    uint64_t sync;     /* the operator's last handled request for an immediate cycle (work_vm.sync) */
    unsigned failures; /* consecutive failures */
    struct err err;    /* the last failure */
    int64_t safe;      /* time of the replica's newest point; 0 if unknown */
    char known_as[NAME_SIZE];            /* the name that the site shows for the replica; empty if unknown */
    int64_t proven_ms;                   /* wall-clock time of the last passed boot test; 0 if unknown */
    char unproven[512];                  /* why the last boot test failed; "" if it passed */
    char state[12], text[512];           /* the current health */
    char told_state[12], told_text[512]; /* the health last reported to clusterd */
};

struct schedule {
    struct schedule_entry *turn; /* owned */
    unsigned turns;
};

/* Adds and removes entries so that the schedule has the VMs in clusterd's work list `w`. Returns RC_OK or
 * RC_NO_MEMORY. */
int schedule_sync_with_work_list(struct schedule *s, const struct work *w, int64_t now_ms);
void schedule_fini(struct schedule *s);
/* Returns the entry of the most overdue VM whose cycle is allowed to start now, or NULL. The caller must
 * set the entry's `runs` flag when it starts the cycle. */
struct schedule_entry *schedule_pick_next_due_vm(const struct schedule *s, const struct work *w,
                                                 int64_t now_ms);
/* True if the replica site should now be asked whether it has taken the VM over (H1, H2). */
bool schedule_must_ask_if_site_took_over(const struct schedule_entry *t, const struct work_vm *vm,
                                         int64_t now_ms);
/* True if the entry's running cycle must be interrupted. `vm` is NULL if it has left the work list. */
bool schedule_must_interrupt_cycle(const struct schedule_entry *t, const struct work_vm *vm);
/* True if fewer than SCHEDULE_PARALLEL full copies are running, so that another is allowed to start. */
bool schedule_has_free_full_copy_slot(const struct schedule *s);
struct schedule_entry *schedule_find_entry(const struct schedule *s, const char *uuid);
/*
 * Records the result `rc` of the cycle that started at `cycle_begin_ms`. age_ms is the age of the replica's
 * newest point, or -1 if unknown.
 */
void schedule_record_cycle_result(struct schedule_entry *t, const struct work_vm *vm, int rc,
                                  const struct err *e, int64_t newest_point_age_ms, int64_t cycle_begin_ms,
                                  int64_t now_ms);
/* Records the result of asking the replica site whether it has taken the VM over (H2). The site is asked
 * when clusterd needs the answer, and periodically while the VM is stopped and runs no cycles. */
void schedule_record_takeover_answer(struct schedule_entry *t, const struct work_vm *vm, int rc,
                                     const struct err *e, int64_t now_ms);
/* Updates the replica's health in t->state and t->text. Returns true if it must be reported to clusterd. */
bool schedule_update_replica_health(struct schedule_entry *t, const struct work_vm *vm, int64_t now_ms);

const struct work_vm *schedule_find_vm_in_work_list(const struct work *w, const char *uuid);

#endif
