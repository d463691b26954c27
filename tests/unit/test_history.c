/* test_history.c - the audit trail: each entry once, trimmed by age and size, begun anew when it is damaged.
 */
#include "common/rc.h"
#include "tests/unit/store_kit.h"

#include "adapters/store/history.h"

#include <glib.h>
#include <stdio.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

static struct history_row row(uint64_t index, int64_t time_ms, const char *vm)
{
    struct history_row r = {.time_ms = time_ms, .term = 1, .index = index, .op = index};

    (void)snprintf(r.kind, sizeof r.kind, "vm-start");
    (void)snprintf(r.node, sizeof r.node, "node1");
    (void)snprintf(r.vm, sizeof r.vm, "%s", vm);
    (void)snprintf(r.text, sizeof r.text, "text %llu", (unsigned long long)index);
    return r;
}

struct seen {
    unsigned n;
    uint64_t first, last;
    unsigned gaps;            /* these are not counted in `n` */
    struct history_range gap; /* the last one */
};

static void on_row(void *ctx, const struct history_row *r)
{
    struct seen *s = ctx;

    if (r->gap.last != 0) {
        s->gaps++;
        s->gap = r->gap;
        return;
    }
    if (s->n++ == 0) {
        s->first = r->index;
    }
    s->last = r->index;
}

static struct seen look(const struct store_port *port, const struct history_filter *f)
{
    struct seen s = {0};

    assert_int_equal(port->history_read(port->ctx, f, on_row, &s), 0);
    return s;
}

static void add_rows(const struct store_port *port, uint64_t first, uint64_t last, int64_t time_ms)
{
    for (uint64_t i = first; i <= last; i++) {
        struct history_row r = row(i, time_ms, "web1");

        assert_int_equal(port->history_add(port->ctx, &r), 0);
    }
}

static unsigned count_in_pages(const struct store_port *port, int64_t since_ms, unsigned *reads)
{
    uint64_t more = 0;
    unsigned rows = 0;

    *reads = 0;
    do {
        rows += look(port,
                     &(struct history_filter){
                         .limit = 500, .since_ms = since_ms, .before_position = more, .more = &more})
                    .n;
        ++*reads;
    } while (more != 0);
    return rows;
}

static void expect_gap(struct seen s, uint64_t first, uint64_t last, const char *cause)
{
    assert_int_equal(s.gaps, 1);
    assert_int_equal(s.gap.first, first);
    assert_int_equal(s.gap.last, last);
    assert_string_equal(s.gap.cause, cause);
}

static void the_trail_is_kept(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct seen s;

    (void)state;
    for (uint64_t i = 1; i <= 1000; i++) {
        struct history_row r = row(i, (int64_t)i * 1000, i % 10 ? "" : "web1");

        assert_int_equal(port.history_add(port.ctx, &r), 0);
        if (i % 100 == 0) { /* a replay enters nothing twice */
            assert_int_equal(port.history_add(port.ctx, &r), 0);
        }
    }
    s = look(&port, &(struct history_filter){.limit = 5000});
    assert_int_equal(s.n, 1000);
    s = look(&port, &(struct history_filter){.limit = 10});
    assert_int_equal(s.first, 991);
    s = look(&port, &(struct history_filter){.limit = 5000, .from_position = 991});
    assert_int_equal(s.n, 10);
    s = look(&port,
             &(struct history_filter){.limit = 10, .from_position = 501}); /* who follows misses none */
    assert_int_equal(s.first, 501);
    s = look(&port, &(struct history_filter){.limit = 10, .before_position = 501});
    assert_int_equal(s.first, 491);
    assert_int_equal(s.last, 500);
    s = look(&port, &(struct history_filter){.limit = 5000, .vm = "web1", .since_ms = 500000});
    assert_int_equal(s.n, 51);
    s = look(&port, &(struct history_filter){.limit = 5000, .node = "node2"});
    assert_int_equal(s.n, 0);
    store_free(st);
    st = start_store(&port);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 5000}).n, 1000);
    while (port.history_trim(port.ctx, 1, 256, 86400000 + 600500)) {
    }
    s = look(&port, &(struct history_filter){.limit = 5000});
    assert_int_equal(s.first, 601);
    assert_false(
        port.history_trim(port.ctx, 90, 256, INT64_C(365) * 86400000)); /* a clock before NTP has set it */
    assert_int_equal(look(&port, &(struct history_filter){.limit = 5000}).first, 601);
    store_free(st);
}

static struct history_row told(uint64_t index, const char *kind, const char *text)
{
    struct history_row r = row(index, (int64_t)index * 1000, "web1");

    (void)snprintf(r.kind, sizeof r.kind, "%s", kind);
    (void)snprintf(r.text, sizeof r.text, "%s", text);
    return r;
}

/* The daemon looks at a bounded number of rows at a time, and whoever asks goes on from there. */
static void the_trail_is_searched_in_pieces(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r;
    uint64_t more = 0;
    struct history_filter f = {.limit = 100, .search = "50% OF_IT", .more = &more};
    unsigned pieces = 1;
    struct seen s;

    (void)state;
    for (uint64_t i = 1; i <= 2 * HISTORY_LOOKS_MAX + 10; i++) {
        r = i == 3 ? told(i, "job-result", "it has copied 50% of_it") : told(i, "inventory", "50 % of it");
        assert_int_equal(port.history_add(port.ctx, &r), 0);
    }
    s = look(&port, &f);
    while (more != 0) {
        assert_int_equal(s.n, 0);
        f.before_position = more;
        s = look(&port, &f);
        pieces++;
    }
    assert_int_equal(pieces, 3);
    assert_int_equal(s.n, 1);
    assert_int_equal(s.first, 3);
    f = (struct history_filter){
        .limit = 100, .search = "web1", .vm = "web1", .from_position = 6, .more = &more};
    assert_int_equal(look(&port, &f).n, 100);
    assert_int_equal(more, 106);
    store_free(st);
}

static void rows_about_recoveries_are_found_by_themselves(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row rows[] = {told(1, "inventory", "inventory of node 'node1': 3 VMs, complete"),
                                 told(2, "node-lost", "node-lost node node3"),
                                 told(3, "job", "fence node 'node3' by device 'pdu' from node 'node1'"),
                                 told(4, "job", "migrate 'web2' on node 'node1' towards node 'node2'"),
                                 told(5, "job-result", "fence 'pdu' on node 'node1' done"),
                                 told(6, "op-begin", "start VM 'web1' begins"),
                                 told(7, "op-end", "operation 6 done: it runs"),
                                 told(8, "op-end", "operation 4 cancelled"),
                                 told(9, "deadline", "self-fence timer expired")};
    struct seen s;

    (void)state;
    (void)snprintf(rows[8].fields, sizeof rows[8].fields,
                   "result=applied\noff_by=watchdog\noff_nodes=node3\n");
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(port.history_add(port.ctx, &rows[i]), 0);
    }
    s = look(&port, &(struct history_filter){.limit = 100, .recoveries = true});
    assert_int_equal(s.n, 6);
    assert_int_equal(s.first, 2);
    assert_int_equal(s.last, 9);
    s = look(&port, &(struct history_filter){.limit = 2, .recoveries = true, .before_position = 6});
    assert_int_equal(s.first, 3);
    assert_int_equal(s.last, 5);
    store_free(st);
}

/* What was there before this daemon began is searched once, piece by piece. */
static void recoveries_are_found_in_an_old_trail(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r;
    uint64_t more = 0;
    struct history_filter f = {.limit = 100, .recoveries = true, .more = &more};
    struct seen s;

    (void)state;
    for (uint64_t i = 1; i <= HISTORY_LOOKS_MAX + 10; i++) {
        r = told(i, i == 3 ? "node-lost" : "inventory", "x");
        assert_int_equal(port.history_add(port.ctx, &r), 0);
    }
    store_free(st);
    st = start_store(&port);
    r = told(HISTORY_LOOKS_MAX + 11, "node-up", "node 'node3' is up");
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    for (unsigned piece = 0; piece < 3; piece++) { /* those since then, and two pieces */
        s = look(&port, &f);
        assert_int_equal(s.n, piece == 1 ? 0 : 1);
        assert_int_equal(more != 0, piece < 2);
        f.before_position = more;
    }
    assert_int_equal(s.first, 3);
    f.before_position = 0;
    s = look(&port, &f);
    assert_int_equal(s.n, 2);
    assert_int_equal(more, 0);
    store_free(st);
}

static void starts_long_before_any_failure_are_not_read(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r;
    uint64_t more = 0;
    struct history_filter f = {.limit = 2, .recoveries = true, .more = &more};

    (void)state;
    for (uint64_t i = 1; i <= 10; i++) {
        r = told(i, "job", "start 'web1' on node 'node1'");
        r.time_ms = (int64_t)i * 86400000;
        assert_int_equal(port.history_add(port.ctx, &r), 0);
    }
    assert_int_equal(look(&port, &f).n, 2);
    assert_int_equal(more, 0);

    for (uint64_t i = 11; i <= 14; i++) {
        r = told(i, i == 11 ? "node-lost" : "node-up", "x");
        r.time_ms = 10 * 86400000 + (int64_t)i;
        assert_int_equal(port.history_add(port.ctx, &r), 0);
    }
    for (uint64_t first = 13; first >= 9; first -= 2) { /* the failure, and the start just before it */
        f.before_position = more;
        assert_int_equal(look(&port, &f).first, first);
        assert_int_equal(more, first > 9 ? first : 0);
    }
    store_free(st);
}

/* clusterd begins while an operator reads the trail with another tool: the journal is well. */
static void a_trail_that_is_read_keeps_nobody_out(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r = row(1, 1000, "web1"), next = row(2, 2000, "web1");
    char path[PATH_MAX];
    sqlite3 *other;

    (void)state;
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    store_free(st);
    sub(path, "history.db");
    assert_int_equal(sqlite3_open(path, &other), SQLITE_OK);
    assert_int_equal(sqlite3_exec(other, "BEGIN EXCLUSIVE", NULL, NULL, NULL), SQLITE_OK);
    st = start_store(&port);
    (void)sqlite3_close(other);
    (void)port.history_trim(port.ctx, 90, 256, 3000); /* it is tried again */
    assert_int_equal(port.history_add(port.ctx, &next), 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10}).n, 2);
    store_free(st);
}

static void the_trail_is_trimmed_by_size(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct seen s;

    (void)state;
    for (uint64_t i = 1; i <= 15000; i++) {
        struct history_row r = row(i, 1, "web1");

        (void)memset(r.why, 'w', 200);
        assert_int_equal(port.history_add(port.ctx, &r), 0);
    }
    assert_true(port.history_trim(port.ctx, 36500, 2, 2)); /* a little at a time */
    assert_in_range(look(&port, &(struct history_filter){.limit = 50000}).n, 14000, 14999);
    while (port.history_trim(port.ctx, 36500, 2, 2)) {
    }
    s = look(&port, &(struct history_filter){.limit = 50000});
    assert_in_range(s.n, 1000, 10000);
    assert_int_equal(s.last, 15000);
    store_free(st);
}

static void a_damaged_trail_is_begun_anew(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r = row(1, 1, "web1");
    uint8_t junk[4096];

    (void)state;
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    store_free(st);
    memset(junk, 'x', sizeof junk);
    spill(HISTORY_DB, junk, sizeof junk);
    spill(HISTORY_DB "-wal", junk, 0);
    st = start_store(&port);
    assert_non_null(strstr(said, "moved the unusable audit trail"));
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10}).n, 1);
    store_free(st);
}

static int persist_as(const struct store_port *port, uint64_t cluster)
{
    struct journal_persist p = {.incarnation = 1, .cluster = {cluster, 7}};
    struct err err = ERR_INIT;
    bool fsync_failed;

    return port->persist(port->ctx, NULL, &p, &fsync_failed, &err);
}

/* Its entries have the numbers of the cluster before. */
static void another_cluster_begins_another_trail(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r = row(1, 1, "web1");

    (void)state;
    assert_int_equal(persist_as(&port, 5), 0);
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    assert_int_equal(persist_as(&port, 5), 0);
    store_free(st);
    st = start_store(&port);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10}).n, 1);
    said[0] = '\0';
    assert_int_equal(persist_as(&port, 6), 0);
    assert_non_null(strstr(said, "moved the unusable audit trail"));
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10}).n, 0);
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10}).n, 1);
    store_free(st);
}

static void full(bool on) /* SQLite may make its files no larger */
{
    struct rlimit limit = {on ? 0 : RLIM_INFINITY, RLIM_INFINITY};

    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void a_gap_is_told(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct seen s;

    (void)state;
    assert_null(port.history_error(port.ctx));
    full(true);
    for (uint64_t i = 1; i <= 200; i++) {
        struct history_row r = row(i, 1, "");

        assert_int_equal(port.history_add(port.ctx, &r), i <= HISTORY_PENDING_MAX ? 0 : RC_IO);
    }
    assert_non_null(port.history_error(port.ctx));
    assert_int_equal(look(&port, &(struct history_filter){.limit = 500}).n, 0); /* and is no error */
    assert_true(store_flush(st));
    full(false);
    assert_false(store_flush(st));
    assert_null(port.history_error(port.ctx));
    s = look(&port, &(struct history_filter){.limit = 500});
    assert_int_equal(s.n, HISTORY_PENDING_MAX);
    expect_gap(s, 65, 200, "not-written");
    add_rows(&port, 150, 201, 1); /* a replay from a snapshot closes a part of it */
    expect_gap(look(&port, &(struct history_filter){.limit = 500}), 65, 149, "not-written");
    store_free(st);
}

/* Rows get these times if the clock was set back, was wrong for a while, or for a cluster's first entry. */
static void wrong_times_hide_no_rows(void **state)
{
    const int64_t hour = 3600000, now = g_get_real_time() / 1000;
    struct store_port port;
    struct store *st = start_store(&port);
    unsigned reads;

    (void)state;
    add_rows(&port, 2, 10, now - 90 * hour);
    add_rows(&port, 11, 12, now + 90 * hour); /* these are in the period, but the next ones are not */
    add_rows(&port, 13, 20000, now - 80 * hour);
    add_rows(&port, 20001, 20100, now - hour);
    add_rows(&port, 1, 1, 0);
    add_rows(&port, 20101, 23000, 1000);
    add_rows(&port, 23001, 23010, now);
    assert_int_equal(count_in_pages(&port, now - 2 * hour, &reads), 2 + 3011);
    assert_int_equal(count_in_pages(&port, now - 100 * hour, &reads), 23010);
    assert_int_equal(count_in_pages(&port, now - 1000, &reads), 2 + 10);
    assert_in_range(reads, 1, 3); /* the old rows are not searched */

    while (port.history_trim(port.ctx, 1, 256, now)) {
    }
    assert_int_equal(count_in_pages(&port, 1, &reads), 3011);
    store_free(st);
}

static void the_first_entry_has_the_time_of_the_second(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    const int64_t now = INT64_C(1000) * 86400000;

    (void)state;
    add_rows(&port, 1, 1, 0);
    add_rows(&port, 2, 3, now);
    assert_false(port.history_trim(port.ctx, 90, 256, now));
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10, .since_ms = now}).n, 3);
    store_free(st);
}

static void indexes_that_a_forced_quorum_reuses_are_followed(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct history_row r = row(5, 1, "web1");
    uint64_t end = 0;
    unsigned reads;

    (void)state;
    add_rows(&port, 1, 600, 1);
    (void)look(&port, &(struct history_filter){.limit = 1, .from_position = 1000, .more = &end});
    r.term = 1000;
    assert_int_equal(port.history_add(port.ctx, &r), 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 10, .from_position = end}).last, 5);
    assert_int_equal(count_in_pages(&port, 0, &reads), 601);
    store_free(st);
}

static void load_snapshot(const struct store_port *port, uint64_t index, int64_t time_ms)
{
    const struct history_row r = {.term = 1,
                                  .gap = {.last = index, .until_ms = time_ms, .cause = "snapshot"}};

    assert_int_equal(port->history_add(port->ctx, &r), 0);
}

static void a_snapshot_of_unknown_entries_is_a_gap(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    struct seen s;

    (void)state;
    add_rows(&port, 1, 20, 1000);
    load_snapshot(&port, 15, 1000); /* the daemon has restarted */
    assert_int_equal(look(&port, &(struct history_filter){.limit = 50}).gaps, 0);
    load_snapshot(&port, 90, 5000);
    load_snapshot(&port, 90, 5000);
    add_rows(&port, 91, 95, 6000);
    s = look(&port, &(struct history_filter){.limit = 50, .vm = "db1"});
    expect_gap(s, 21, 90, "snapshot");
    assert_int_equal(s.gap.from_ms, 1000);
    expect_gap(look(&port, &(struct history_filter){.limit = 50, .recoveries = true}), 21, 90, "snapshot");
    expect_gap(look(&port, &(struct history_filter){.limit = 50, .from_position = 21}), 21, 90, "snapshot");
    expect_gap(look(&port, &(struct history_filter){.limit = 50, .since_ms = 4000}), 21, 90, "snapshot");
    assert_int_equal(look(&port, &(struct history_filter){.limit = 50, .since_ms = 5500}).gaps, 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 50, .before_position = 21}).gaps, 0);
    assert_int_equal(look(&port, &(struct history_filter){.limit = 3}).gaps, 0);
    store_free(st);
}

static void routine_entries_before_an_own_snapshot_are_no_gap(void **state)
{
    struct history h;
    char note[PATH_MAX], directory[PATH_MAX];
    struct history_row r = row(1, 1, "web1"), loaded = {.term = 1, .gap = {.last = 50, .cause = "snapshot"}};
    struct seen s = {0};

    (void)state;
    sub(directory, ".");
    assert_int_equal(history_open(&h, directory, note, NULL), 0);
    assert_int_equal(history_add(&h, &r, NULL), 0);
    assert_int_equal(history_sync(&h, 50, NULL), 0);
    assert_int_equal(history_add(&h, &loaded, NULL), 0);
    assert_int_equal(history_read(&h, &(struct history_filter){.limit = 5}, on_row, &s, NULL), 0);
    assert_int_equal(s.gaps, 0);
    history_close(&h);
}

static void a_missing_beginning_is_a_gap_for_reads_that_reach_it(void **state)
{
    struct store_port port;
    struct store *st = start_store(&port);
    const int64_t day = 86400000;

    (void)state;
    add_rows(&port, 40, 49, day); /* the file was replaced */
    add_rows(&port, 50, 59, 10 * day);
    add_rows(&port, 60, 69, 11 * day);
    expect_gap(look(&port, &(struct history_filter){.limit = 50}), 1, 39, "begins-later");
    assert_false(port.history_trim(port.ctx, 5, 256, 11 * day));
    add_rows(&port, 45, 49, day); /* a replay does not bring them back */
    expect_gap(look(&port, &(struct history_filter){.limit = 50, .since_ms = 9 * day}), 1, 49, "pruned");
    assert_int_equal(look(&port, &(struct history_filter){.limit = 50, .since_ms = 11 * day}).gaps, 0);
    store_free(st);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(the_trail_is_kept),
        T(the_trail_is_searched_in_pieces),
        T(rows_about_recoveries_are_found_by_themselves),
        T(recoveries_are_found_in_an_old_trail),
        T(starts_long_before_any_failure_are_not_read),
        T(a_trail_that_is_read_keeps_nobody_out),
        T(the_trail_is_trimmed_by_size),
        T(a_damaged_trail_is_begun_anew),
        T(another_cluster_begins_another_trail),
        T(a_gap_is_told),
        T(wrong_times_hide_no_rows),
        T(the_first_entry_has_the_time_of_the_second),
        T(indexes_that_a_forced_quorum_reuses_are_followed),
        T(a_snapshot_of_unknown_entries_is_a_gap),
        T(routine_entries_before_an_own_snapshot_are_no_gap),
        T(a_missing_beginning_is_a_gap_for_reads_that_reach_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
