/*
 * progress.h - tracks the progress of operations. Progress is multicast periodically, and never stored in
 * the journal.
 */
#ifndef CLUSTERD_SHELL_PROGRESS_H
#define CLUSTERD_SHELL_PROGRESS_H

#include "shell/base/outbox.h"

#define PROGRESS_MAX  64 /* number of operations tracked */
#define PROGRESS_STEP 280
#define STEPS_MAX     8 /* how many of a migration's latest convergence steps are kept */

/* The amount of data that an operation copies, if its agent reports that. */
struct progress_bytes {
    uint64_t remaining, total; /* total is 0 if unknown */
    uint64_t rate;             /* recent average in bytes per second; 0 if unknown */
};

/* A live migration's memory passes, and the steps taken to make it converge. */
struct progress_live {
    uint64_t dirty; /* dirty rate of the last pass in bytes per second; 0 if unknown */
    uint32_t pass;  /* current memory pass, from 1; 0 if unknown */
    bool post_copy; /* the VM runs on its target while its memory is still copied */
    unsigned steps;
    char step[STEPS_MAX][PROGRESS_STEP]; /* oldest first */
};

struct progress {
    struct base *base;
    struct outbox *outbox;
    struct {
        uint64_t op, ms;
        int64_t advanced_ms; /* wall clock time of the last change in progress */
        double fraction;
        struct progress_bytes bytes;
        uint64_t bytes_ms; /* when `bytes` was last reported */
        unsigned looks;    /* number of samples in the average `rate` */
        struct progress_live live;
        uint64_t live_ms;
    } last[PROGRESS_MAX];
};

/* Records the fraction done. `multicast` means that a local agent reported it, so it is multicast to the
 * other nodes. */
void progress_record_fraction(struct progress *p, uint64_t op, double fraction, bool multicast);
/* Like progress_record_fraction(), for the number of bytes to copy. */
void progress_record_bytes(struct progress *p, uint64_t op, uint64_t remaining, uint64_t total,
                           bool multicast);
/* Returns the fraction done, from 0 to 1, or a negative value if it is unknown. */
double progress_get_fraction(const struct progress *p, uint64_t op);
/* Returns zeros if the amount is unknown. */
struct progress_bytes progress_get_bytes(const struct progress *p, uint64_t op);

/* Like progress_record_fraction(), for a live migration's memory pass and dirty rate. */
void progress_record_migration_pass(struct progress *p, uint64_t op, uint64_t dirty_bytes_per_s,
                                    uint32_t pass, bool multicast);
/* Records a step that was taken to make a live migration converge, from a committed EV_VM_STEP. It is not
 * multicast, because every node applies the entry. */
void progress_record_migration_step(struct progress *p, uint64_t op, const char *text);
/* Returns NULL if no pass or step of the migration is known. */
const struct progress_live *progress_get_live_migration(const struct progress *p, uint64_t op);
/* Returns the wall clock time of the operation's last known progress, or 0 if it has reported none. */
int64_t progress_last_advance_ms(const struct progress *p, uint64_t op);

/* Returns true if the migration has switched to post-copy. `live` can be NULL. */
static inline bool progress_is_post_copy(const struct progress_live *live)
{
    return live != NULL && live->post_copy;
}

#endif
