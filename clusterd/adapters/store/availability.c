/* availability.c - keeps the record's position in the journal, its gaps, its clock and its size. */
#include "adapters/store/availability_impl.h"

#include "common/rc.h"

#define JITTER_MS  2000 /* the clocks of two coordinators can differ by this without a recorded step */
#define PRUNED_VMS 200  /* in one call */
#define DOUBT_MS   (30 * DAY_MS)
#define SHRINK_MS  (7 * DAY_MS)

/* ---- statements ---- */

sqlite3_stmt *availability_prepare(struct availability *a, const char *sql, struct numbers numbers)
{
    sqlite3_stmt *stmt = g_hash_table_lookup(a->statements, sql);
    const bool is_new = stmt == NULL;

    a->code = a->code == SQLITE_OK ? db_prepare(a->db, &stmt, sql) : a->code;
    if (a->code != SQLITE_OK) {
        return NULL;
    }
    if (is_new) {
        g_hash_table_insert(a->statements, (gpointer)(uintptr_t)sql, stmt);
    }
    for (size_t i = 0; i < numbers.count; i++) {
        (void)sqlite3_bind_int64(stmt, (int)i + 1, numbers.value[i]);
    }
    return stmt;
}

bool availability_step(struct availability *a, sqlite3_stmt *stmt)
{
    const int code = a->code == SQLITE_OK ? sqlite3_step(stmt) : a->code;

    if (code == SQLITE_ROW) {
        return true;
    }
    (void)sqlite3_reset(stmt);
    a->code = code == SQLITE_DONE ? SQLITE_OK : code;
    return false;
}

void availability_run(struct availability *a, const char *sql, struct numbers numbers)
{
    (void)availability_step(a, availability_prepare(a, sql, numbers));
}

void availability_run_with_texts(struct availability *a, const char *sql, struct numbers numbers,
                                 const char *first, const char *second)
{
    sqlite3_stmt *stmt = availability_prepare(a, sql, numbers);

    if (stmt != NULL) {
        (void)sqlite3_bind_text(stmt, (int)numbers.count + 1, first, -1, SQLITE_STATIC);
        (void)sqlite3_bind_text(stmt, (int)numbers.count + 2, second, -1, SQLITE_STATIC);
        a->code = db_run(stmt);
    }
}

bool availability_get(struct availability *a, const char *sql, struct numbers numbers, int64_t *out)
{
    sqlite3_stmt *stmt = availability_prepare(a, sql, numbers);

    if (!availability_step(a, stmt)) {
        return false;
    }
    for (int i = 0; i < sqlite3_column_count(stmt); i++) {
        out[i] = sqlite3_column_type(stmt, i) != SQLITE_NULL ? sqlite3_column_int64(stmt, i) : out[i];
    }
    (void)sqlite3_reset(stmt);
    return true;
}

/* ---- the tables ---- */

static void finalize_statement(gpointer stmt)
{
    (void)sqlite3_finalize(stmt);
}

int availability_open(struct availability *a, struct db *db)
{
    *a = (struct availability){.db = db, .bytes_max = AVAILABILITY_BYTES_MAX, .pruning_after = -1};
    a->statements = g_hash_table_new_full(NULL, NULL, NULL, finalize_statement);
    /* In a track of ages, `state` is 1 if the age grows, and `ms` is the age at the span's beginning. */
    return db_exec(db, "CREATE TABLE IF NOT EXISTS availability_mark (id INTEGER PRIMARY KEY, term, idx,"
                       " time_ms, current_ms, oldest_ms, bytes);"
                       "CREATE TABLE IF NOT EXISTS availability_gaps (begin_ms, end_ms, cause);"
                       "CREATE TABLE IF NOT EXISTS availability_vms (id INTEGER PRIMARY KEY,"
                       " uuid TEXT NOT NULL UNIQUE, name TEXT NOT NULL);"
                       "CREATE TABLE IF NOT EXISTS availability_spans (vm INTEGER, track INTEGER,"
                       " end_ms INTEGER, begin_ms INTEGER, state DEFAULT 0, cause DEFAULT 0, count DEFAULT 0,"
                       " ms DEFAULT 0, longest_ms DEFAULT 0, name DEFAULT '', text DEFAULT '',"
                       " PRIMARY KEY (vm, track, end_ms, begin_ms)) WITHOUT ROWID");
}

void availability_close(struct availability *a)
{
    g_clear_pointer(&a->statements, g_hash_table_unref);
}

struct availability_mark availability_get_mark(struct availability *a)
{
    int64_t n[6] = {};

    (void)availability_get(
        a, "SELECT term, idx, time_ms, current_ms, oldest_ms, bytes FROM availability_mark", NO_NUMBERS, n);
    return (struct availability_mark){n[0], n[1], n[2], n[3], n[4], n[5]};
}

int availability_get_bytes(struct availability *a, int64_t *bytes)
{
    a->code = SQLITE_OK;
    *bytes = availability_get_mark(a).bytes;
    return a->code;
}

/* ---- transactions ---- */

struct change {
    struct availability *a;
    struct availability_mark mark;
    int64_t used_bytes; /* of the whole database, before the change */
    bool is_new;        /* the notes belong to an entry that the record lacked */
    int64_t exists_ms;  /* for availability_add_sample() */
};

static int64_t get_used_bytes(struct availability *a)
{
    int64_t bytes = 0;

    a->code = a->code == SQLITE_OK ? db_get_used_bytes(a->db, &bytes) : a->code;
    return bytes;
}

static struct change begin_change(struct availability *a)
{
    struct change c = {.a = a};

    a->code = db_exec(a->db, "BEGIN IMMEDIATE");
    c.mark = availability_get_mark(a);
    c.used_bytes = get_used_bytes(a);
    return c;
}

static int commit_change(struct change *c)
{
    struct availability *a = c->a;
    const struct availability_mark *m = &c->mark;
    const int64_t bytes = m->bytes + get_used_bytes(a) - c->used_bytes;

    availability_run(a, "REPLACE INTO availability_mark VALUES (1, ?1, ?2, ?3, ?4, ?5, ?6)",
                     NUMBERS(m->term, m->index, m->time_ms, m->current_ms, m->oldest_ms, bytes));
    availability_run(a, "COMMIT", NO_NUMBERS);
    if (a->code != SQLITE_OK) {
        (void)db_exec(a->db, "ROLLBACK");
    }
    return a->code;
}

static void add_gap(struct change *c, enum record_gap cause, int64_t begin_ms, int64_t end_ms)
{
    if (begin_ms < end_ms) {
        availability_run(c->a, "INSERT INTO availability_gaps VALUES (?1, ?2, ?3)",
                         NUMBERS(begin_ms, end_ms, cause));
    }
}

/* ---- the clock ---- */

/* If the time lies in a gap as long as the step, the clock had jumped ahead there. What was recorded since
 * has no usable time, so it becomes part of that gap. */
static bool return_into_gap(struct change *c, int64_t time_ms, int64_t back_ms)
{
    int64_t found = 0;

    if (!availability_get(c->a,
                          "SELECT 1 FROM availability_gaps WHERE begin_ms > 0 AND begin_ms <= ?1"
                          " AND end_ms > ?1 AND end_ms - begin_ms >= ?2",
                          NUMBERS(time_ms, back_ms - JITTER_MS), &found)) {
        return false;
    }
    availability_run(c->a, "DELETE FROM availability_gaps WHERE begin_ms >= ?1", NUMBERS(time_ms));
    availability_run(c->a, "UPDATE availability_gaps SET end_ms = ?1 WHERE end_ms > ?1", NUMBERS(time_ms));
    availability_run(c->a,
                     "DELETE FROM availability_spans WHERE " OF_ALL_VMS " AND " IN_ALL_TRACKS
                     " AND end_ms > ?1 AND end_ms < ?2 AND begin_ms >= ?1",
                     NUMBERS(time_ms, AVAILABILITY_OPEN));
    availability_run(c->a,
                     "UPDATE OR REPLACE availability_spans SET begin_ms = min(begin_ms, ?1),"
                     " end_ms = CASE end_ms WHEN ?2 THEN ?2 ELSE ?1 END"
                     " WHERE " OF_ALL_VMS " AND " IN_ALL_TRACKS " AND end_ms > ?1",
                     NUMBERS(time_ms, AVAILABILITY_OPEN));
    return true;
}

/* An outage in progress keeps its duration. */
static void shift_open_spans(struct change *c, int64_t time_ms, int64_t back_ms)
{
    availability_run(c->a,
                     "UPDATE availability_spans SET begin_ms = begin_ms - ?2 WHERE " OF_ALL_VMS
                     " AND " IN_ALL_TRACKS " AND end_ms = ?3 AND (state >= ?4 OR begin_ms > ?1)",
                     NUMBERS(time_ms, back_ms, AVAILABILITY_OPEN, AVAILABILITY_PLANNED));
}

/* Returns false if the time is implausible, as after a boot with a reset clock. */
static bool follow_clock_back(struct change *c, int64_t time_ms, int64_t back_ms)
{
    if (time_ms < c->mark.time_ms && return_into_gap(c, time_ms, back_ms)) {
        return true;
    }
    if (back_ms > DAY_MS || c->mark.time_ms - time_ms > DAY_MS) {
        return false;
    }
    shift_open_spans(c, time_ms, back_ms);
    return true;
}

/* While the cluster's clock is implausible, the record's time does not advance. */
static void advance_time(struct change *c, int64_t time_ms, int64_t step_ms)
{
    struct availability_mark *m = &c->mark;
    const int64_t back_ms = step_ms < 0 ? -step_ms : m->time_ms - time_ms;

    if (step_ms > 0) {
        add_gap(c, GAP_CLOCK, MAX(m->time_ms, time_ms - step_ms), time_ms);
    }
    if (time_ms != 0 && (step_ms < 0 || back_ms > JITTER_MS) && follow_clock_back(c, time_ms, back_ms)) {
        m->time_ms = m->current_ms = time_ms;
    }
    m->time_ms = MAX(m->time_ms, time_ms);
    m->oldest_ms = m->oldest_ms != 0 ? MIN(m->oldest_ms, m->time_ms) : m->time_ms;
}

/* ---- notes ---- */

static void add_entry(struct change *c, const struct availability_note *note)
{
    struct availability_mark *m = &c->mark;
    const int64_t term = (int64_t)note->at.term, index = (int64_t)note->at.index;

    c->is_new = term != m->term ? term > m->term : index > m->index; /* a forced quorum reuses indexes */
    if (c->is_new) {
        m->term = term;
        m->index = index;
        advance_time(c, MIN(note->at.time_ms, AVAILABILITY_OPEN - 1), note->at.step_ms);
        c->exists_ms = m->time_ms;
    }
}

static void add_baseline(struct change *c, const struct availability_note *note)
{
    const struct availability_mark before = c->mark;
    const enum record_gap cause = before.index == 0          ? GAP_BEGINS_LATER
                                  : note->at.follows_failure ? GAP_NOT_WRITTEN
                                                             : GAP_SNAPSHOT;

    add_entry(c, note);
    c->a->has_baseline = true;
    if (!c->is_new) {
        return;
    }
    c->exists_ms = before.index == 0 ? 0 : MIN(MAX(before.time_ms, before.current_ms), c->mark.time_ms);
    add_gap(c, cause, c->exists_ms, c->mark.time_ms);
    availability_run(c->a,
                     "UPDATE OR REPLACE availability_spans SET end_ms = max(begin_ms, ?1) WHERE " OF_ALL_VMS
                     " AND " IN_ALL_TRACKS " AND end_ms = ?2",
                     NUMBERS(c->exists_ms, AVAILABILITY_OPEN));
}

static void add_reported_gap(struct change *c, const struct availability_note *note)
{
    const int64_t watched_ms = note->gap.cause == GAP_CLUSTER_DOWN ? c->mark.current_ms : 0;

    /* An earlier beginning comes from an implausible clock. */
    add_gap(c, note->gap.cause, MAX(MAX(note->gap.begin_ms, watched_ms), c->mark.oldest_ms),
            note->gap.end_ms);
}

static void add_note(struct change *c, const struct availability_note *note)
{
    if (note->kind == NOTE_BASELINE) {
        add_baseline(c, note);
    } else if (!c->a->has_baseline) {
        return;
    } else if (note->kind == NOTE_ENTRY) {
        add_entry(c, note);
    } else if (note->kind == NOTE_CURRENT) {
        c->mark.current_ms = note->at.time_ms;
    } else if (c->is_new && note->kind == NOTE_GAP) {
        add_reported_gap(c, note);
    } else if (c->is_new) {
        availability_add_sample(c->a, &note->vm, c->mark.time_ms, c->exists_ms);
    }
}

int availability_add(struct availability *a, const struct availability_note *notes, size_t count,
                     struct err *err)
{
    struct change c = begin_change(a);

    for (size_t i = 0; i < count && a->code == SQLITE_OK; i++) {
        add_note(&c, &notes[i]);
    }
    if (commit_change(&c) != SQLITE_OK) {
        a->has_baseline = false;
        return db_fail(a->db, a->code, "writing the availability record", err);
    }
    return a->has_baseline ? 0 : err_set(err, RC_BUSY, "the availability record needs a baseline");
}

/* ---- pruning ---- */

/* Returns the time before which the record is deleted. */
static int64_t find_cutoff(struct availability *a, const struct availability_mark *m)
{
    int64_t now_ms = m->time_ms, cutoff_ms = 0;

    /* After a long gap, the clock may be wrong. */
    (void)availability_get(a,
                           "SELECT min(begin_ms) FROM availability_gaps WHERE begin_ms > 0"
                           " AND end_ms - begin_ms > ?2 AND end_ms > ?1 - ?2",
                           NUMBERS(m->time_ms, DOUBT_MS), &now_ms);
    (void)availability_get(a, "SELECT end_ms FROM availability_gaps ORDER BY end_ms DESC LIMIT 1 OFFSET ?1",
                           NUMBERS(AVAILABILITY_GAPS_MAX), &cutoff_ms);
    if (m->bytes > a->bytes_max) {
        cutoff_ms = MAX(cutoff_ms, MIN(m->oldest_ms + SHRINK_MS, m->time_ms));
    }
    return MAX(cutoff_ms, (now_ms / DAY_MS - AVAILABILITY_KEPT_DAYS) * DAY_MS);
}

static void begin_pruning(struct change *c, int64_t cutoff_ms)
{
    availability_run(c->a, "DELETE FROM availability_gaps WHERE end_ms <= ?1", NUMBERS(cutoff_ms));
    add_gap(c, GAP_PRUNED, 0, cutoff_ms);
    c->mark.oldest_ms = cutoff_ms;
    c->a->pruning_after = 0;
}

static void prune_next_vms(struct change *c)
{
    struct availability *a = c->a;
    int64_t last = -1;

    (void)availability_get(a,
                           "SELECT max(id) FROM (SELECT id FROM availability_vms WHERE id > ?1"
                           " ORDER BY id LIMIT ?2)",
                           NUMBERS(a->pruning_after, PRUNED_VMS), &last);
    availability_run(a,
                     "DELETE FROM availability_spans WHERE vm IN (SELECT id FROM availability_vms"
                     " WHERE id > ?1 AND id <= ?2) AND " IN_ALL_TRACKS " AND end_ms <= ?3",
                     NUMBERS(a->pruning_after, last, c->mark.oldest_ms));
    availability_run(a,
                     "DELETE FROM availability_vms WHERE id > ?1 AND id <= ?2"
                     " AND NOT EXISTS (SELECT 1 FROM availability_spans WHERE vm = id)",
                     NUMBERS(a->pruning_after, last));
    a->pruning_after = last;
}

int availability_trim(struct availability *a, bool *more)
{
    struct availability_mark mark;
    struct change c;
    int64_t cutoff_ms;

    a->code = SQLITE_OK;
    mark = availability_get_mark(a);
    cutoff_ms = find_cutoff(a, &mark);
    *more = a->code == SQLITE_OK && (a->pruning_after >= 0 || cutoff_ms > mark.oldest_ms);
    if (!*more) {
        return a->code;
    }
    c = begin_change(a);
    if (a->pruning_after < 0) {
        begin_pruning(&c, cutoff_ms);
    }
    prune_next_vms(&c);
    return commit_change(&c);
}
