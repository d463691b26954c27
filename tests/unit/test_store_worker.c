/* The store in its thread, on a disk whose fsyncs hang or fail. */
#include "adapters/store/worker.h"
#include "common/rc.h"
#include "ports/availability.h"
#include "tests/unit/store_kit.h"

#include <errno.h>
#include <glib.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LONG_MS 60000

/* ---- the disk ---- */

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool hangs, fails_once, is_awaited;
} disk = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* Replaces the C library's, also for SQLite. */
int fsync(int fd)
{
    bool fails;

    (void)fd;
    assert_int_not_equal(gettid(), getpid());
    pthread_mutex_lock(&disk.lock);
    while (disk.hangs) {
        disk.is_awaited = true;
        pthread_cond_broadcast(&disk.changed);
        pthread_cond_wait(&disk.changed, &disk.lock);
    }
    fails = disk.fails_once;
    disk.fails_once = false;
    pthread_mutex_unlock(&disk.lock);
    errno = EIO;
    return fails ? -1 : 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

static void set_disk(bool hangs, bool fails_once)
{
    pthread_mutex_lock(&disk.lock);
    disk.hangs = hangs;
    disk.fails_once = fails_once;
    disk.is_awaited = false;
    pthread_cond_broadcast(&disk.changed);
    pthread_mutex_unlock(&disk.lock);
}

static void wait_until_the_thread_hangs(void)
{
    pthread_mutex_lock(&disk.lock);
    while (!disk.is_awaited) {
        pthread_cond_wait(&disk.changed, &disk.lock);
    }
    pthread_mutex_unlock(&disk.lock);
}

/* ---- the caller ---- */

static struct store_worker *worker;
static struct store_port port;
static struct store_result result; /* the last one, without its load */
static unsigned results, opens;
static const struct model *expected; /* by the next load */

static void on_done(void *ctx, const struct store_result *r)
{
    (void)ctx;
    if (expected != NULL) {
        assert_true(load_equals(g_steal_pointer(&expected), &r->load));
    }
    result = (struct store_result){.rc = r->rc, .fsync_failed = r->fsync_failed};
    results++;
}

static void on_opened(void *ctx)
{
    (void)ctx;
    opens++;
}

static void on_say(void *ctx, const char *text)
{
    (void)ctx;
    (void)g_strlcpy(said, text, sizeof said);
}

static void new_worker(unsigned read_wait_ms)
{
    const struct store_worker_config config = {
        .dir = base, .read_wait_ms = read_wait_ms, .done = on_done, .opened = on_opened, .say = on_say};

    (void)alarm(300); /* a call that waits for the disk would never return */
    results = opens = 0;
    worker = store_worker_new(&config, NULL);
    store_worker_port(worker, &port);
}

/* m: what it must find; or NULL. */
static void open_worker(const struct model *m)
{
    struct journal_load l;
    struct err err = ERR_INIT;

    assert_int_equal(store_worker_open(worker, LONG_MS, &l, &err), 0);
    assert_true(m == NULL || (load_equals(m, &l) && mark_equals(&l.mark, &m->p.mark)));
    journal_load_fini(&l);
}

static void start(unsigned read_wait_ms)
{
    new_worker(read_wait_ms);
    open_worker(NULL);
}

static void end(void)
{
    store_worker_stop(worker);
    assert_true(store_worker_free(worker, LONG_MS));
}

static void run_until(const unsigned *counter, unsigned value)
{
    while (*counter < value) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
}

static gboolean on_timer(gpointer counter)
{
    ++*(unsigned *)counter;
    return G_SOURCE_REMOVE;
}

static void run_for(unsigned ms)
{
    unsigned over = 0;

    (void)g_timeout_add(ms, on_timer, &over);
    run_until(&over, 1);
}

/* The model that the port sees is gone before the thread runs. */
static void begin_write(struct model *m)
{
    struct model *copy;
    uint8_t *blob;

    model_step(m, &blob);
    copy = model_copy(m);
    copy->p.install = m->p.install != NULL ? &copy->snap : NULL;
    copy->p.blob = m->p.install != NULL ? copy->blob : NULL;
    assert_int_equal(port.persist(port.ctx, &copy->j, &copy->p, NULL, NULL), STORE_LATER);
    model_fini(copy);
}

static void write_well(struct model *m)
{
    begin_write(m);
    run_until(&results, results + 1);
    assert_int_equal(result.rc, 0);
}

/* Returns its bytes, which the caller frees. */
static uint8_t *begin_snapshot(uint64_t index)
{
    struct journal_snapshot s = {.index = index, .size = 20000};
    uint8_t *blob = draw_blob(&s);

    assert_int_equal(port.snapshot(port.ctx, &s, blob, NULL, NULL), STORE_LATER);
    return blob;
}

/* ---- the journal ---- */

static void what_was_answered_is_loaded_again(void **state)
{
    struct model *m = model_new(3);

    (void)state;
    start(LONG_MS);
    for (int i = 1; i <= 100; i++) {
        write_well(m);
        if (i % 10 == 0) {
            expected = m;
            assert_int_equal(port.load(port.ctx, NULL, NULL), STORE_LATER);
            run_until(&results, results + 1);
        }
    }
    write_well(m);
    end();
    new_worker(LONG_MS);
    open_worker(m);
    end();
    model_fini(m);
}

/* A6 */
static void a_write_is_answered_only_after_its_fsync(void **state)
{
    struct model *m = model_new(1);

    (void)state;
    start(LONG_MS);
    set_disk(true, false);
    begin_write(m);
    wait_until_the_thread_hangs();
    run_for(100);
    assert_int_equal(results, 0);
    set_disk(false, false);
    run_until(&results, 1);
    assert_int_equal(result.rc, 0);
    end();
    model_fini(m);
}

/* A4 */
static void nothing_is_written_behind_a_failed_fsync(void **state)
{
    struct model *m = model_new(1), *fresh;

    (void)state;
    start(LONG_MS);
    write_well(m);
    set_disk(true, false);
    begin_write(m);
    free(begin_snapshot(1));
    set_disk(false, true);
    run_until(&results, 3);
    assert_int_equal(result.rc, RC_IO);
    assert_true(result.fsync_failed);
    assert_int_equal(port.set_aside(port.ctx, "an fsync failed", NULL), STORE_LATER);
    run_until(&results, 4);
    assert_non_null(strstr(said, "an fsync failed"));
    assert_int_equal(port.load(port.ctx, NULL, NULL), STORE_LATER);
    run_until(&results, 5);
    fresh = model_new(2);
    write_well(fresh);
    end();
    model_fini(fresh);
    model_fini(m);
}

static void the_answered_snapshot_is_read_while_the_disk_hangs(void **state)
{
    uint8_t piece[100], *old, *new;

    (void)state;
    start(LONG_MS);
    old = begin_snapshot(7);
    run_until(&results, 1);
    set_disk(true, false);
    new = begin_snapshot(8);
    wait_until_the_thread_hangs();
    assert_int_equal(port.snapshot_read(port.ctx, 7, 0, piece, sizeof piece), 0);
    assert_memory_equal(piece, old, sizeof piece);
    assert_int_equal(port.snapshot_read(port.ctx, 7, 19901, piece, sizeof piece), RC_USAGE);
    assert_int_equal(port.snapshot_read(port.ctx, 8, 0, piece, sizeof piece), RC_NOT_FOUND);
    set_disk(false, false);
    run_until(&results, 2);
    assert_int_equal(port.snapshot_read(port.ctx, 8, 19900, piece, sizeof piece), 0);
    assert_memory_equal(piece, new + 19900, sizeof piece);
    end();
    free(old);
    free(new);
}

static void a_damaged_snapshot_is_reported_after_a_read(void **state)
{
    const struct journal_snapshot s = {.index = 7, .size = 4, .digest = {1, 2}};
    uint8_t piece[4];
    int rc;

    (void)state;
    start(LONG_MS);
    assert_int_equal(port.snapshot(port.ctx, &s, (const uint8_t *)"abcd", NULL, NULL), STORE_LATER);
    run_until(&results, 1);
    assert_int_equal(port.snapshot_read(port.ctx, 7, 0, piece, 2), 0);
    while ((rc = port.snapshot_read(port.ctx, 7, 2, piece, 2)) == 0) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    assert_int_equal(rc, RC_CORRUPT);
    end();
}

static void the_first_load_may_take_several_calls(void **state)
{
    g_autofree char *path = g_build_filename(base, STORE_DB, NULL);
    struct journal_load l;
    struct err err = ERR_INIT;
    struct stat st;

    (void)state;
    set_disk(true, false);
    new_worker(LONG_MS);
    assert_int_equal(store_worker_open(worker, 20, &l, &err), RC_IO);
    assert_int_equal(store_worker_open(worker, 20, &l, &err), RC_IO);
    assert_int_equal(opens, 0);
    set_disk(false, false);
    run_until(&opens, 1);
    assert_int_equal(store_worker_open(worker, 0, &l, &err), 0);
    assert_int_not_equal(l.fresh.incarnation, 0);
    journal_load_fini(&l);
    end();
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
}

/* ---- the audit trail ---- */

struct reading {
    struct history_filter filter;
    unsigned rows, answers;
    struct history_row last;
    int rc;
};

static void on_row(void *ctx, const struct history_row *row)
{
    struct reading *r = ctx;

    r->rows++;
    r->last = *row;
}

static void on_read(void *ctx, int rc)
{
    struct reading *r = ctx;

    r->answers++;
    r->rc = rc;
}

static void begin_read(struct reading *r)
{
    *r = (struct reading){.filter = {.limit = 500, .done = on_read}};
    assert_int_equal(port.history_read(port.ctx, &r->filter, on_row, r), STORE_LATER);
}

static int add_row(uint64_t index)
{
    return port.history_add(port.ctx, &(struct history_row){.time_ms = 1, .term = 1, .index = index});
}

static void rows_are_read_at_once_and_survive_the_end(void **state)
{
    struct reading r;

    (void)state;
    start(LONG_MS);
    for (uint64_t i = 1; i <= 100; i++) {
        assert_int_equal(add_row(i), 0);
    }
    begin_read(&r);
    run_until(&r.answers, 1);
    assert_int_equal(r.rows, 100);
    assert_int_equal(add_row(101), 0);
    end();
    start(LONG_MS);
    begin_read(&r);
    run_until(&r.answers, 1);
    assert_int_equal(r.rows, 101);
    end();
}

static void old_rows_are_trimmed_in_several_jobs(void **state)
{
    struct reading r;

    (void)state;
    start(LONG_MS);
    for (uint64_t i = 1; i <= 1200; i++) {
        assert_int_equal(add_row(i), 0);
    }
    begin_read(&r);
    run_until(&r.answers, 1);
    while (port.history_trim(port.ctx, 0, 100, 1000)) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    begin_read(&r);
    run_until(&r.answers, 1);
    assert_int_equal(r.rows, 1); /* only the gap */
    assert_int_equal(r.last.gap.last, 1200);
    end();
}

static void a_read_times_out_on_a_hung_disk(void **state)
{
    struct model *m = model_new(1);
    struct reading r;

    (void)state;
    start(50);
    assert_int_equal(add_row(1), 0);
    set_disk(true, false);
    begin_write(m);
    begin_read(&r);
    run_until(&r.answers, 1);
    assert_int_equal(r.rc, RC_TIMED_OUT);
    set_disk(false, false);
    run_until(&results, 1);
    end();
    assert_int_equal(r.answers, 1);
    assert_int_equal(r.rows, 0);
    model_fini(m);
}

struct page_reading {
    unsigned answers, vms;
    int rc;
};

static void on_page(void *ctx, int rc, const struct availability_page *page)
{
    struct page_reading *r = ctx;

    *r = (struct page_reading){r->answers + 1, rc == 0 ? page->vms->len : 0, rc};
}

static struct page_reading read_availability(void)
{
    struct page_reading r = {};

    port.availability_read(port.ctx,
                           &(struct availability_query){.until_ms = 2000, .done = on_page, .ctx = &r});
    run_until(&r.answers, 1);
    return r;
}

static void notes_survive_the_end_and_their_read_has_a_deadline(void **state)
{
    const struct availability_note notes[] = {
        {.kind = NOTE_BASELINE, .at = {.term = 1, .index = 5, .time_ms = 1000}},
        {.kind = NOTE_VM, .vm = {.uuid = "1", .tracks = TRACK_BIT(TRACK_NAME), .name = "web1"}}};
    uint8_t *blob;

    (void)state;
    start(LONG_MS);
    assert_int_equal(port.availability_add(port.ctx, notes, 2), 0);
    end();
    start(LONG_MS);
    assert_int_equal(read_availability().vms, 1);
    end();
    start(20);
    set_disk(true, false);
    blob = begin_snapshot(7);
    wait_until_the_thread_hangs();
    assert_int_equal(read_availability().rc, RC_TIMED_OUT);
    set_disk(false, false);
    run_until(&results, 1);
    end();
    free(blob);
}

static void rows_beyond_the_limit_leave_a_note(void **state)
{
    struct model *m = model_new(1);
    struct reading r;

    (void)state;
    start(LONG_MS);
    set_disk(true, false);
    begin_write(m);
    for (uint64_t i = 1; i <= STORE_WORKER_ROWS_MAX + 10; i++) {
        assert_int_equal(add_row(i), i <= STORE_WORKER_ROWS_MAX ? 0 : RC_IO);
    }
    assert_non_null(port.history_error(port.ctx));
    set_disk(false, false);
    while (port.history_error(port.ctx) != NULL) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    begin_read(&r);
    run_until(&r.answers, 1);
    assert_string_equal(r.last.text,
                        "events 16385 to 16394 are missing on this node, because it could not write "
                        "them: the system disk is slow or hung");
    end();
    model_fini(m);
}

/* The last test, because it leaves the hung thread behind. */
static void the_end_does_not_wait_for_a_hung_disk(void **state)
{
    struct model *m = model_new(1);
    struct reading r;

    (void)state;
    start(LONG_MS);
    set_disk(true, false);
    begin_write(m);
    begin_read(&r);
    wait_until_the_thread_hangs();
    store_worker_stop(worker);
    assert_int_equal(r.rc, RC_UNREACHABLE);
    assert_false(store_worker_free(worker, 50));
    assert_int_equal(results, 0);
    model_fini(m);
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(what_was_answered_is_loaded_again),
        T(a_write_is_answered_only_after_its_fsync),
        T(nothing_is_written_behind_a_failed_fsync),
        T(the_answered_snapshot_is_read_while_the_disk_hangs),
        T(a_damaged_snapshot_is_reported_after_a_read),
        T(the_first_load_may_take_several_calls),
        T(rows_are_read_at_once_and_survive_the_end),
        T(old_rows_are_trimmed_in_several_jobs),
        T(a_read_times_out_on_a_hung_disk),
        T(notes_survive_the_end_and_their_read_has_a_deadline),
        T(rows_beyond_the_limit_leave_a_note),
        T(the_end_does_not_wait_for_a_hung_disk),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
