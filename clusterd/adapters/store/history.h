/*
 * history.h - the audit trail's own database, so that it never costs an fsync where operations wait.
 *
 * history.db: SQLite, WAL, synchronous=NORMAL; rows wait in memory for at most a second. What a power cut
 * takes of it comes back when the journal is replayed from its snapshot: a row is known by (term, index) and
 * entered once. Before a snapshot is stored, history_sync() makes sure that nothing older can be lost. What
 * happened while this node was away, and came to it as a snapshot, is in the other nodes' trails only, and is
 * a gap in this one.
 */
#ifndef CLUSTERD_ADAPTERS_HISTORY_H
#define CLUSTERD_ADAPTERS_HISTORY_H

#include "adapters/store/availability.h"
#include "adapters/store/db.h"
#include "ports/ports.h"

#define HISTORY_DB          "history.db"
#define HISTORY_PENDING_MAX 64
#define HISTORY_LOOKS_MAX   2000 /* rows that one read searches: some milliseconds, for commits wait */

/* Rows that found no room among the waiting ones. */
struct history_gap {
    struct history_range range; /* `last` is 0 if there are none */
    uint64_t term;              /* of the last of them */
};

void history_extend_gap(struct history_gap *gap, const struct history_row *row);
/* Makes the row that records the gap. */
void history_describe_gap(const struct history_gap *gap, const char *why, struct history_row *row);

struct history {
    char dir[PATH_MAX];
    struct db db;
    sqlite3_stmt *insert, *insert_vm_change;
    struct history_row *pending; /* HISTORY_PENDING_MAX of them, and one */
    unsigned pendings;
    char error[TEXT_SIZE]; /* why the last write failed; empty: it did not */
    struct history_gap gap;
    int64_t pruned;              /* the highest index that was deleted; a replay does not store it again */
    struct journal_uuid cluster; /* whose trail it is, as far as history_belongs() was told */
    struct availability availability;
};

/* Opens; a damaged file is set aside and a new one begun (*note says so, else it is empty). On an error there
 * is nothing to close. */
int history_open(struct history *h, const char *dir, char note[PATH_MAX], struct err *err);
/* Sets a damaged trail (err says how), or one of a newer clusterd, aside and begins a new one: it is not the
 * journal. */
int history_renew(struct history *h, char note[PATH_MAX], struct err *err);
void history_close(struct history *h);
/* Begins the list of the rows that tell of recoveries. Returns SQLite's code. */
int history_list(struct history *h);
/* Whose trail it is from now on. That of another cluster is set aside (*note says so, else it is empty): its
 * entries have the same numbers. */
int history_belongs(struct history *h, struct journal_uuid cluster, char note[PATH_MAX], struct err *err);
/* Enters a row among the waiting ones; writes them when they are many. While that fails (a full disk), rows
 * are left out, and one row says so once there is room. */
int history_add(struct history *h, const struct history_row *row, struct err *err);
/* Writes what waits. On an error the rows stay, up to HISTORY_PENDING_MAX. */
int history_flush(struct history *h, struct err *err);
/* The same, and on the disk when it returns 0. Call it before a snapshot of the entries up to `index`. */
int history_sync(struct history *h, uint64_t index, struct err *err);
/* Drops some rows that are older than max_days, or the oldest beyond max_mib: so few that nobody waits for
 * it. *more: call again soon. */
int history_trim(struct history *h, uint32_t max_days, uint32_t max_mib, int64_t now_ms, bool *more,
                 struct err *err);
/* The newest rows that match, or with from_position the oldest; in order. A search ends after
 * HISTORY_LOOKS_MAX rows, and *f->more says where it goes on. */
int history_read(struct history *h, const struct history_filter *f,
                 void (*cb)(void *ctx, const struct history_row *row), void *ctx, struct err *err);

#endif
