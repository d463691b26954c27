/* progress.h - how far operations are: told to all nodes now and then, and never stored. */
#ifndef CLUSTERD_SHELL_PROGRESS_H
#define CLUSTERD_SHELL_PROGRESS_H

#include "shell/base/outbox.h"

#define PROGRESS_MAX  64 /* operations whose progress is remembered */
#define PROGRESS_STEP 280
#define STEPS_MAX     8 /* … of each, the last ones */

/* What an operation copies now, where its agent says that. */
struct progress_bytes {
    uint64_t remaining, total; /* total 0: not known */
    uint64_t rate;             /* bytes a second, of the last seconds; 0: not known yet */
};

/* A live migration: what the guest changes while it is copied, and what was done that it ends. */
struct progress_live {
    uint64_t dirty; /* bytes a second, in the last pass; 0: not known */
    uint32_t pass;  /* over its memory, from 1; 0: not known */
    bool post_copy; /* the VM runs on its target, and the rest of its memory follows */
    unsigned steps;
    char step[STEPS_MAX][PROGRESS_STEP]; /* the oldest first */
};

struct progress {
    struct base *base;
    struct outbox *outbox;
    struct {
        uint64_t op, ms;
        int64_t advanced_ms; /* wall clock when one of its figures last changed */
        double fraction;
        struct progress_bytes bytes;
        uint64_t bytes_ms; /* when it was told how many */
        unsigned looks;    /* of which `rate` is the mean */
        struct progress_live live;
        uint64_t live_ms;
    } last[PROGRESS_MAX];
};

/* tell: it was learnt here, and the others are to know. */
void progress_note(struct progress *p, uint64_t op, double fraction, bool tell);
/* The same of how much there is to copy, as the agent or another node has said it. */
void progress_note_bytes(struct progress *p, uint64_t op, uint64_t remaining, uint64_t total, bool tell);
/* 0 to 1; negative when unknown. */
double progress_of(const struct progress *p, uint64_t op);
/* Zeros when unknown. */
struct progress_bytes progress_bytes_of(const struct progress *p, uint64_t op);

/* What its agent or another node has said of the pass. */
void progress_note_pass(struct progress *p, uint64_t op, uint64_t dirty, uint32_t pass, bool tell);
/* A step of it was committed (EV_VM_STEP): every node learns of that by itself. */
void progress_note_step(struct progress *p, uint64_t op, const char *text);
/* NULL when nothing is known of it. */
const struct progress_live *progress_live_of(const struct progress *p, uint64_t op);
/* The wall clock time after which it has made no progress that this node knows of; 0: it has made none. */
int64_t progress_time_of(const struct progress *p, uint64_t op);

/* live may be NULL. */
static inline bool progress_is_post_copy(const struct progress_live *live)
{
    return live != NULL && live->post_copy;
}

#endif
