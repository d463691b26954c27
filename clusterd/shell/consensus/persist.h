/*
 * persist.h - does the journal's disk I/O: writes entries and snapshots, reloads the store, and handles
 * disk failures (A4, A10). The store may answer later (STORE_LATER in ports.h).
 */
#ifndef CLUSTERD_SHELL_PERSIST_H
#define CLUSTERD_SHELL_PERSIST_H

#include "shell/consensus/lease.h"

#define STORE_CALLS_MAX 2 /* a write and a snapshot */

/* A call of the store, with what is needed to handle its result. */
struct store_call {
    enum { STORE_WRITE, STORE_SNAPSHOT, STORE_SET_ASIDE, STORE_LOAD } kind;
    struct journal_event ev; /* tells the journal the result of a write or snapshot */
    struct state *installed; /* owned; the decoded snapshot that a write installs, or NULL */
    uint64_t installed_index;
};

struct persist {
    struct base *base;
    struct local_state *local;
    struct lease *lease;
    struct journal_event *answer; /* owned; I/O results, which driver.c passes to the journal */
    unsigned answers, answers_cap;
    struct store_call call[STORE_CALLS_MAX]; /* the unanswered calls, oldest first */
    unsigned calls;
    bool renewal_waits;       /* a snapshot that renews the witness's copy follows the unanswered one (A13) */
    uint64_t reload_ms;       /* when to reload the store, or NEVER */
    uint32_t reload_pause_ms; /* current retry delay after failed reloads; 0 if none failed */
    bool is_void;             /* a snapshot's fsync failed, so the next write reports that failure */
    char error[1100];         /* the last disk error, for the status; empty after a success */
    /* The term of the last forced quorum in any journal that this daemon has discarded (A16). */
    uint64_t forced_term;
    char aside_why[JOURNAL_TEXT_MAX]; /* if not empty, why the store must be set aside before reloading */
};

void persist_fini(struct persist *ps);
/* Loads the store's contents at startup. Returns 0, or sets err if they cannot be used. */
int persist_load_journal_at_startup(struct persist *ps, const struct journal_load *load, struct err *err);
void persist_write_journal(struct persist *ps, const struct journal_persist *p);
void persist_take_snapshot(struct persist *ps, bool renew_witness);
/* Handles the result of the oldest unanswered call. */
void persist_on_store_result(struct persist *ps, const struct store_result *r);
void persist_queue_snapshot_part(struct persist *ps, uint64_t index, uint64_t offset, size_t len);
/* Copies a part of the stored snapshot. Fails if the snapshot is gone or damaged; a damaged one is
 * replaced by a new snapshot. */
int persist_read_snapshot_part(struct persist *ps, uint64_t index, uint64_t offset, void *out, size_t len);
/* Schedules a reload of the store after `delay_ms`. */
void persist_schedule_reload(struct persist *ps, uint64_t delay_ms);
/* Reloads the store if a reload is due. */
void persist_reload_journal_if_due(struct persist *ps);
uint64_t persist_next_wakeup_ms(const struct persist *ps);
/* Moves a wrong or obsolete journal aside, and then reloads the store. The move waits for unanswered calls,
 * and is retried if it fails. */
void persist_move_journal_aside(struct persist *ps, const char *why);
/* Frees the data owned by an I/O result in persist.answer. */
void persist_io_result_fini(struct journal_event *ev);

#endif
