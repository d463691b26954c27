/* availability_spans.c - joins the samples of a VM into spans of time, and keeps their number small. */
#include "adapters/store/availability_impl.h"

/* A VM that is started again within this time was down. One that stays off for longer was meant to be off. */
#define SHORT_STOP_MS DAY_MS

#define OF_TRACK " FROM availability_spans WHERE vm = ?1 AND track = ?2"
#define IS_OPEN  " WHERE vm = ?1 AND track = ?2 AND end_ms = ?3"

/* One track of a VM, and its open span. */
struct track {
    struct availability *a;
    int64_t vm, id;
    bool is_open;
    int64_t begin_ms, state, cause, ms;
};

static struct track get_track(struct availability *a, int64_t vm, enum availability_track id)
{
    int64_t n[4] = {};
    const bool is_open = availability_get(a, "SELECT begin_ms, state, cause, ms" OF_TRACK " AND end_ms = ?3",
                                          NUMBERS(vm, id, AVAILABILITY_OPEN), n);

    return (struct track){a, vm, id, is_open, n[0], n[1], n[2], n[3]};
}

static void open_span(const struct track *t, const char *name, const char *text)
{
    availability_run_with_texts(
        t->a,
        "INSERT INTO availability_spans (vm, track, end_ms, begin_ms, state, cause,"
        " ms, name, text) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)",
        NUMBERS(t->vm, t->id, AVAILABILITY_OPEN, t->begin_ms, t->state, t->cause, t->ms), name, text);
}

static void drop_span(struct track *t)
{
    availability_run(t->a, "DELETE FROM availability_spans" IS_OPEN,
                     NUMBERS(t->vm, t->id, AVAILABILITY_OPEN));
    t->is_open = false;
}

/* Also stores t->state, which may have changed. */
static void set_end(struct track *t, int64_t end_ms)
{
    if (t->is_open && end_ms <= t->begin_ms) {
        drop_span(t);
    } else if (t->is_open) {
        availability_run(t->a, "UPDATE OR REPLACE availability_spans SET end_ms = ?4, state = ?5" IS_OPEN,
                         NUMBERS(t->vm, t->id, AVAILABILITY_OPEN, end_ms, t->state));
        t->is_open = end_ms == AVAILABILITY_OPEN;
    }
}

/* ---- states ---- */

/* A span that crosses the hour stays as it is, so a VM gets only a few rows in each hour. */
static bool must_summarize(const struct track *t, int64_t end_ms)
{
    int64_t listed = 0;

    if (!t->is_open || end_ms <= t->begin_ms || t->begin_ms / HOUR_MS != end_ms / HOUR_MS) {
        return false;
    }
    (void)availability_get(t->a, "SELECT count(*) FROM (SELECT 1" OF_TRACK " AND end_ms > ?3 LIMIT ?4)",
                           NUMBERS(t->vm, t->id, end_ms - 30 * DAY_MS, AVAILABILITY_LISTED_MAX + 1), &listed);
    return listed > AVAILABILITY_LISTED_MAX; /* the open span is among them */
}

static void add_to_summary(struct track *t, int64_t end_ms)
{
    const int64_t ms = end_ms - t->begin_ms, hour_ms = end_ms / HOUR_MS * HOUR_MS;

    availability_run(
        t->a,
        "UPDATE OR REPLACE availability_spans SET end_ms = max(end_ms, ?4), count = count + 1,"
        " ms = ms + ?6, longest_ms = max(longest_ms, ?6) WHERE vm = ?1 AND track = ?2"
        " AND end_ms >= ?3 AND end_ms < ?3 + " G_STRINGIFY(HOUR_MS) " AND state = ?5 AND count > 0",
        NUMBERS(t->vm, t->id, hour_ms, end_ms, t->state, ms));
    if (sqlite3_changes(t->a->db->h) > 0) {
        drop_span(t);
        return;
    }
    availability_run(t->a, "UPDATE availability_spans SET count = 1, ms = ?4, longest_ms = ?4" IS_OPEN,
                     NUMBERS(t->vm, t->id, AVAILABILITY_OPEN, ms));
    set_end(t, end_ms);
}

static void close_state(struct track *t, int64_t end_ms)
{
    if (must_summarize(t, end_ms)) {
        add_to_summary(t, end_ms);
    } else {
        set_end(t, end_ms);
    }
}

/* A state that began earlier does not reach into the previous span. */
static int64_t find_beginning(const struct track *t, int64_t now_ms, int64_t ago_ms)
{
    int64_t earliest_ms = t->is_open ? t->begin_ms : 0;

    if (!t->is_open && ago_ms > 0) {
        (void)availability_get(t->a, "SELECT max(end_ms)" OF_TRACK " AND end_ms <= ?3",
                               NUMBERS(t->vm, t->id, now_ms), &earliest_ms);
    }
    return MIN(MAX(now_ms - ago_ms, earliest_ms), now_ms);
}

/* Corrects the open span with what has become known. */
static void revise_state(struct track *t, const struct availability_sample *sample, int64_t now_ms)
{
    if (t->state == AVAILABILITY_OFF && sample->state != AVAILABILITY_OFF && t->cause != DOWNTIME_NONE &&
        now_ms - t->begin_ms <= SHORT_STOP_MS) {
        t->state = downtime_cause_state((enum downtime_cause)t->cause);
        set_end(t, AVAILABILITY_OPEN);
    } else if (sample->has_survived && t->cause == DOWNTIME_NODE) {
        t->state = AVAILABILITY_UNKNOWN;
        set_end(t, AVAILABILITY_OPEN);
    }
}

/* An outage lasts until the VM is up or meant to be off, and a VM is off until its first boot has ended. */
static bool state_continues(const struct track *t, enum availability_state next)
{
    if (!t->is_open) {
        return next == AVAILABILITY_UP;
    }
    if (next == AVAILABILITY_UP || next == AVAILABILITY_OFF) {
        return next == t->state;
    }
    return t->state == AVAILABILITY_OFF ? next != AVAILABILITY_UNPLANNED : next <= t->state;
}

static void add_state(struct track t, const struct availability_sample *sample, int64_t now_ms)
{
    /* Stopping a VM that has failed does not make its outage planned. */
    const bool inherits = sample->state == AVAILABILITY_OFF && t.is_open && t.state == AVAILABILITY_UNPLANNED;
    int64_t begin_ms;

    if (t.is_open) {
        revise_state(&t, sample, now_ms);
    }
    if (state_continues(&t, sample->state)) {
        return;
    }
    begin_ms = find_beginning(&t, now_ms, sample->ago_ms);
    close_state(&t, begin_ms);
    if (sample->state != AVAILABILITY_UP) {
        t.begin_ms = begin_ms;
        t.state = sample->state;
        t.cause = inherits ? t.cause : sample->cause;
        open_span(&t, sample->node, sample->detail);
    }
}

/* ---- ages ---- */

/* A period ends now, or with a month of some time zone. So a span that lies inside a month cannot have the
 * greatest age of any period once a later span in that month has reached the same age. */
static void drop_lesser_ages(const struct track *t, int64_t end_ms)
{
    availability_run(t->a,
                     "WITH month AS (SELECT"
                     " strftime('%s', ?3 / 1000, 'unixepoch', 'start of month', '+1 day') * 1000 AS first_ms,"
                     " strftime('%s', ?3 / 1000, 'unixepoch', 'start of month', '+1 month', '-1 day') * 1000"
                     " AS last_ms) DELETE" OF_TRACK " AND end_ms > (SELECT first_ms FROM month)"
                     " AND end_ms < ?3 AND begin_ms > (SELECT first_ms FROM month)"
                     " AND ?3 < (SELECT last_ms FROM month) AND ms + state * (end_ms - begin_ms) <= ?4",
                     NUMBERS(t->vm, t->id, end_ms, t->ms + t->state * (end_ms - t->begin_ms)));
}

static void add_age(struct track t, struct copy_age age, int64_t now_ms)
{
    const bool is_aging = age.trend != COPY_CURRENT;

    if (t.id == TRACK_REPLICA && is_aging && age.trend != COPY_NONE && t.is_open && t.state != 0) {
        return; /* it has had no newer recovery point since it began to age */
    }
    if (age.trend == COPY_AGING_IF_ANY && !t.is_open) {
        return;
    }
    if (t.is_open && now_ms > t.begin_ms) {
        drop_lesser_ages(&t, now_ms);
    }
    set_end(&t, now_ms);
    if (age.trend != COPY_NONE) {
        t.begin_ms = now_ms;
        t.state = is_aging;
        t.ms = age.ms;
        open_span(&t, "", "");
    }
}

/* ---- a whole sample ---- */

static int64_t find_vm(struct availability *a, const struct availability_sample *sample)
{
    sqlite3_stmt *stmt;
    int64_t id = 0;

    if ((sample->tracks & TRACK_BIT(TRACK_NAME)) != 0) {
        availability_run_with_texts(a,
                                    "INSERT INTO availability_vms (uuid, name) VALUES (?1, ?2)"
                                    " ON CONFLICT (uuid) DO UPDATE SET name = ?2",
                                    NO_NUMBERS, sample->uuid, sample->name);
    }
    stmt = availability_prepare(a, "SELECT id FROM availability_vms WHERE uuid = ?1", NO_NUMBERS);
    if (stmt != NULL) {
        (void)sqlite3_bind_text(stmt, 1, sample->uuid, -1, SQLITE_STATIC);
    }
    while (availability_step(a, stmt)) {
        id = sqlite3_column_int64(stmt, 0);
    }
    return id;
}

static void add_name(struct track t, const struct availability_sample *sample, int64_t begin_ms)
{
    set_end(&t, begin_ms);
    t.begin_ms = begin_ms;
    open_span(&t, sample->name, sample->tags);
}

void availability_add_sample(struct availability *a, const struct availability_sample *sample, int64_t now_ms,
                             int64_t exists_ms)
{
    const int64_t vm = find_vm(a, sample);

    for (enum availability_track id = 0; id < TRACKS && vm != 0; id++) {
        struct track t;

        if (!sample->is_removed && (sample->tracks & TRACK_BIT(id)) == 0) {
            continue;
        }
        t = get_track(a, vm, id);
        if (sample->is_removed) {
            set_end(&t, now_ms);
        } else if (id == TRACK_NAME) {
            add_name(t, sample, exists_ms);
        } else if (id == TRACK_STATE) {
            add_state(t, sample, now_ms);
        } else {
            add_age(t, id == TRACK_BACKUP ? sample->backup : sample->replica, now_ms);
        }
    }
}
