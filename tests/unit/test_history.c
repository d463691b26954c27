/* test_history.c - the audit trail: each entry once, trimmed by age and size, begun anew when it is damaged.
 */
#include "common/rc.h"
#include "tests/unit/store_kit.h"

#include "adapters/store/history.h"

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
    char text[512]; /* of the last */
};

static void on_row(void *ctx, const struct history_row *r)
{
    struct seen *s = ctx;

    if (s->n++ == 0) {
        s->first = r->index;
    }
    assert_true(r->index >= s->last);
    s->last = r->index;
    (void)snprintf(s->text, sizeof s->text, "%s", r->text);
}

static struct seen look(const struct store_port *port, const struct history_filter *f)
{
    struct seen s = {0};

    assert_int_equal(port->history_read(port->ctx, f, on_row, &s), 0);
    return s;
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
    s = look(&port, &(struct history_filter){.limit = 5000, .after_index = 990});
    assert_int_equal(s.n, 10);
    s = look(&port, &(struct history_filter){.limit = 10, .after_index = 500}); /* who follows misses none */
    assert_int_equal(s.first, 501);
    s = look(&port, &(struct history_filter){.limit = 10, .before_index = 501});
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
        f.before_index = more;
        s = look(&port, &f);
        pieces++;
    }
    assert_int_equal(pieces, 3);
    assert_int_equal(s.n, 1);
    assert_int_equal(s.first, 3);
    f = (struct history_filter){
        .limit = 100, .search = "web1", .vm = "web1", .after_index = 5, .more = &more};
    assert_int_equal(look(&port, &f).n, 100);
    assert_int_equal(more, 105);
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
    s = look(&port, &(struct history_filter){.limit = 2, .recoveries = true, .before_index = 6});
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
        f.before_index = more;
    }
    assert_int_equal(s.first, 3);
    f.before_index = 0;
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
        f.before_index = more;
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
    assert_int_equal(s.n, HISTORY_PENDING_MAX + 1);
    assert_string_equal(s.text, "events 65 to 200 were not recorded on this node");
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
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
