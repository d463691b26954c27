/*
 * persist.h - the journal on this host's disk: what is written and read for it, snapshots of the state, and a
 * disk that fails (A4, A10).
 */
#ifndef CLUSTERD_SHELL_PERSIST_H
#define CLUSTERD_SHELL_PERSIST_H

#include "shell/consensus/lease.h"

struct persist {
    struct base *base;
    struct replica *replica;
    struct lease *lease;
    struct journal_event *answer; /* owned; what became of it, for the journal: driver.c feeds them */
    unsigned answers, answers_cap;
    uint64_t reload_ms;       /* the store is to be read again then; NEVER */
    uint32_t reload_pause_ms; /* … after so long, since it could not be; 0: it could */
    bool is_void;             /* an fsync failed outside of a write: the next one says so */
    char error[1100];         /* of the last write, for people; empty: it went well */
    uint64_t line; /* the last forced term of this daemon's history (A16), once that was set aside */
    char aside_why[JOURNAL_TEXT_MAX]; /* the store is to be set aside before it is read; empty: it is not */
};

void persist_fini(struct persist *ps);
/* Takes over what the store had at the start. 0, or err says why it cannot be used. */
int persist_start(struct persist *ps, const struct journal_load *load, struct err *err);
void persist_write(struct persist *ps, const struct journal_persist *p);
void persist_take_snapshot(struct persist *ps);
void persist_read_snapshot(struct persist *ps, uint64_t index, uint64_t offset, size_t len);
/* Copies a piece of the stored snapshot. Not 0: it is not there (any more), or damaged: then it is taken
 * anew. */
int persist_copy_snapshot(struct persist *ps, uint64_t index, uint64_t offset, void *out, size_t len);
/* The store is read again in so many ms. */
void persist_reload_in(struct persist *ps, uint64_t ms);
/* Reads it when that is due. */
void persist_reload(struct persist *ps);
/* What this node holds is wrong, or counts no more. True when it is set aside; else it is tried again before
 * anything is read. */
bool persist_set_aside(struct persist *ps, const char *why);
/* Ends what an answer owns. */
void persist_answer_fini(struct journal_event *ev);

#endif
