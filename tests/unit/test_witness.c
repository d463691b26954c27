/*
 * Tests the daemon's access to the witness, a shared disk that has a tie-breaking vote and stores a copy of
 * the journal (the replicated log). The daemon opens the configured witness, and reopens it after a failure.
 * It performs the reads and writes that the journal code requests. See rule A12 in docs/dev/rules.md.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "core/state_edit.h"
#include "tests/unit/shell_kit.h"

#define SNAPSHOT (WITNESS_PIECE + 5000)

struct disk {
    struct kit k;
    struct witness_link w; /* not the shell's own, whose journal would have a say */
    unsigned opens, closes, reads, writes;
    char path[PATH_SIZE + 32];
    bool device;
    uint64_t offset;
    size_t len;
    uint8_t data[WITNESS_PIECE]; /* last written */
};

static int disk_open(void *ctx, const char *path, bool device, struct err *err)
{
    struct disk *d = ctx;

    (void)err;
    d->opens++;
    snprintf(d->path, sizeof d->path, "%s", path);
    d->device = device;
    return 0;
}

static int disk_read(void *ctx, uint64_t offset, size_t len)
{
    struct disk *d = ctx;

    d->reads++;
    d->offset = offset;
    d->len = len;
    return 0;
}

static int disk_write(void *ctx, uint64_t offset, const void *data, size_t len)
{
    struct disk *d = ctx;

    d->writes++;
    d->offset = offset;
    d->len = len;
    memcpy(d->data, data, len);
    return 0;
}

static void disk_close(void *ctx)
{
    ((struct disk *)ctx)->closes++;
}

static int snapshot_read(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len)
{
    (void)ctx;
    if (index != 5 || offset + len > SNAPSHOT) {
        return RC_NOT_FOUND;
    }
    memset(out, 3, len);
    return 0;
}

static const struct err well = ERR_INIT;

static int set_up(void **state)
{
    struct disk *d = calloc(1, sizeof *d);
    struct base *base;

    kit_open(&d->k);
    base = &d->k.sh->base;
    base->p.witness = (struct witness_port){d, disk_open, disk_read, disk_write, disk_close};
    base->p.store.snapshot_read = snapshot_read;
    d->w = (struct witness_link){.base = base, .local = &d->k.sh->replica, .persist = &d->k.sh->persist};
    *state = d;
    return 0;
}

static int tear_down(void **state)
{
    struct disk *d = *state;

    witness_fini(&d->w);
    kit_close(&d->k);
    free(d);
    return 0;
}

static void has_witness(struct disk *d, const char *volume, const char *path)
{
    struct witness *w = &d->k.sh->replica.st->witness;

    w->index++;
    snprintf(w->volume, sizeof w->volume, "%s", volume);
    snprintf(w->path, sizeof w->path, "%s", path);
}

static void opened(struct disk *d)
{
    has_witness(d, "", "/dev/small");
    witness_open_or_close_as_needed(&d->w);
    witness_on_open_result(&d->w, JOURNAL_WITNESS_MIN, &well);
    assert_int_equal(d->w.news.type, JOURNAL_EV_WITNESS);
    assert_int_equal(d->w.news.witness.size, JOURNAL_WITNESS_MIN);
    d->w.news.type = 0;
}

/* Mounting the volume needs quorum, which may need the witness's vote. */
static void the_witness_file_is_opened_without_waiting_for_clusterd_to_mount_its_volume(void **state)
{
    struct disk *d = *state;
    struct volume *v;

    kit_command(&d->k, EV_CMD_VOLUME_ADD, "vol1", NULL, "type", "directory", "source", "/srv/vol1", NULL);
    v = state_volume(d->k.sh->replica.st, "vol1");
    assert_non_null(v);
    has_witness(d, "vol1", "/var/lib/clusterd/volumes/vol1/clusterd-witness");
    witness_open_or_close_as_needed(&d->w);
    assert_string_equal(d->path, "/srv/vol1/clusterd-witness");
    assert_false(d->device);
    assert_false(witness_waits_for_volume(&d->w, v));
    witness_on_open_result(&d->w, 0, &(struct err){.rc = RC_NOT_FOUND, .msg = "no"});
    assert_true(witness_waits_for_volume(&d->w, v)); /* somebody should mount it */
}

/* D9 */
static void a_node_stops_using_a_witness_file_on_a_volume_with_the_wrong_id(void **state)
{
    struct disk *d = *state;
    node_set self = NODE_BIT(d->k.sh->base.cfg.self);
    struct volume *v;

    kit_command(&d->k, EV_CMD_VOLUME_ADD, "vol1", NULL, "type", "directory", "source", "/srv/vol1", NULL);
    v = state_volume(d->k.sh->replica.st, "vol1");
    has_witness(d, "vol1", "/var/lib/clusterd/volumes/vol1/clusterd-witness");
    witness_open_or_close_as_needed(&d->w);
    witness_on_open_result(&d->w, JOURNAL_WITNESS_MIN, &well);
    v->id.different = self;
    v->online = self << 1;
    for (unsigned i = 0; i < 3; i++) {
        witness_open_or_close_as_needed(&d->w);
        assert_true(d->opens == 1 && d->closes == 1 && d->w.news.witness.size == 0);
        d->k.sh->base.now = witness_next_wakeup_ms(&d->w);
    }
    v->online = 0; /* the whole volume was restored */
    witness_open_or_close_as_needed(&d->w);
    assert_int_equal(d->opens, 2);
}

static void a_failed_open_of_the_witness_is_retried_with_backoff(void **state)
{
    struct disk *d = *state;
    const struct err gone = {.rc = RC_IO, .msg = "cannot open"};
    uint64_t pause = 0;

    has_witness(d, "", "/dev/small");
    for (unsigned i = 1; i <= 10; i++) {
        witness_open_or_close_as_needed(&d->w);
        assert_int_equal(d->opens, i);
        assert_string_equal(d->path, "/dev/small");
        witness_on_open_result(&d->w, 0, &gone);
        assert_int_equal(d->w.news.type, 0); /* the journal has never had it */
        assert_true(witness_next_wakeup_ms(&d->w) - d->k.sh->base.now >= pause);
        pause = witness_next_wakeup_ms(&d->w) - d->k.sh->base.now;
        witness_open_or_close_as_needed(&d->w);
        assert_int_equal(d->opens, i);
        d->k.sh->base.now += pause;
    }
    assert_true(pause <= 5000);
    assert_int_equal(d->k.alarms, 1); /* said once */
}

static void a_large_witness_read_is_split_into_chunks_and_reassembled(void **state)
{
    struct disk *d = *state;
    struct journal_action a = {.type = JOURNAL_WITNESS_IO,
                               .io = {.seq = 9, .op = JOURNAL_WITNESS_READ, .offset = 4096}};
    uint8_t *data = calloc(1, WITNESS_PIECE);

    opened(d);
    a.io.len = WITNESS_PIECE + 8192;
    witness_start_io(&d->w, &a);
    assert_int_equal(d->len, WITNESS_PIECE);
    data[0] = 1;
    witness_on_io_done(&d->w, data, &well);
    assert_int_equal(d->w.news.type, 0);
    assert_int_equal(d->offset, 4096 + WITNESS_PIECE);
    assert_int_equal(d->len, 8192);
    data[0] = 2;
    witness_on_io_done(&d->w, data, &well);
    assert_int_equal(d->w.news.type, JOURNAL_EV_WITNESS_DONE);
    assert_int_equal(d->w.news.done.seq, 9);
    assert_int_equal(d->w.news.done.data[0], 1);
    assert_int_equal(d->w.news.done.data[WITNESS_PIECE], 2);
    free(data);
}

static void a_journal_snapshot_written_to_the_witness_is_zero_padded_to_a_full_block(void **state)
{
    struct disk *d = *state;
    struct journal_action a = {.type = JOURNAL_WITNESS_IO,
                               .io = {.op = JOURNAL_WITNESS_COPY, .len = SNAPSHOT, .snapshot = 5}};

    opened(d);
    witness_start_io(&d->w, &a);
    assert_int_equal(d->len, WITNESS_PIECE);
    witness_on_io_done(&d->w, NULL, &well);
    assert_int_equal(d->len, 8192);
    assert_int_equal(d->data[4999], 3);
    assert_int_equal(d->data[5000], 0);
    assert_int_equal(d->data[8191], 0);
    witness_on_io_done(&d->w, NULL, &well);
    assert_int_equal(d->w.news.type, JOURNAL_EV_WITNESS_DONE);
    d->w.news.type = 0;

    a.io.snapshot = 6; /* which is not there any more */
    witness_start_io(&d->w, &a);
    assert_int_equal(d->writes, 2);
    assert_true(d->w.news.type == JOURNAL_EV_WITNESS && d->w.news.witness.size == 0);
}

/* The effect of a failed write is unknown, and the connection to the disk may need to be reopened. */
static void an_io_error_closes_the_witness(void **state)
{
    struct disk *d = *state;
    uint8_t block[4096] = {0};
    struct journal_action a = {.type = JOURNAL_WITNESS_IO,
                               .io = {.op = JOURNAL_WITNESS_WRITE, .len = sizeof block, .data = block}};

    opened(d);
    witness_start_io(&d->w, &a);
    witness_on_io_done(&d->w, NULL, &(struct err){.rc = RC_IO, .msg = "Input/output error"});
    assert_int_equal(d->closes, 1);
    assert_int_equal(d->w.news.type, JOURNAL_EV_WITNESS);
    assert_int_equal(d->w.news.witness.size, 0);
    witness_start_io(&d->w, &a); /* ordered before the journal has heard of it */
    assert_int_equal(d->writes, 1);
    d->k.sh->base.now = witness_next_wakeup_ms(&d->w);
    witness_open_or_close_as_needed(&d->w);
    assert_int_equal(d->opens, 2);
}

/* On a full volume, opening and reading succeed, but each write fails. The error stays visible meanwhile. */
static void repeated_witness_write_failures_are_retried_with_backoff(void **state)
{
    struct disk *d = *state;
    uint8_t block[4096] = {0};
    struct journal_action look = {.type = JOURNAL_WITNESS_IO,
                                  .io = {.op = JOURNAL_WITNESS_READ, .len = sizeof block}},
                          write = {.type = JOURNAL_WITNESS_IO,
                                   .io = {.op = JOURNAL_WITNESS_WRITE, .len = sizeof block, .data = block}};
    uint64_t pause = 0;

    opened(d);
    for (unsigned i = 0; i < 6; i++) {
        witness_start_io(&d->w, &look);
        witness_on_io_done(&d->w, block, &well);
        d->w.news.type = 0;
        assert_int_equal(d->w.error.rc, i == 0 ? 0 : RC_IO);
        witness_start_io(&d->w, &write);
        witness_on_io_done(&d->w, NULL, &(struct err){.rc = RC_IO, .msg = "No space left on device"});
        assert_true(witness_next_wakeup_ms(&d->w) - d->k.sh->base.now > pause || pause == 5000);
        pause = witness_next_wakeup_ms(&d->w) - d->k.sh->base.now;
        d->k.sh->base.now += pause;
        witness_open_or_close_as_needed(&d->w);
        witness_on_open_result(&d->w, JOURNAL_WITNESS_MIN, &well);
        d->w.news.type = 0;
    }
    assert_int_equal(d->k.alarms, 1); /* said once */
    d->k.sh->base.now += pause;
    witness_start_io(&d->w, &look);
    witness_on_io_done(&d->w, block, &well);
    assert_int_equal(d->w.error.rc, 0);
}

/* It does not know of that I/O, and must not start another. */
static void after_a_journal_reload_the_witness_is_not_used_until_pending_io_completes(void **state)
{
    struct disk *d = *state;
    uint8_t block[4096] = {0};
    struct journal_action a = {.type = JOURNAL_WITNESS_IO,
                               .io = {.op = JOURNAL_WITNESS_WRITE, .len = sizeof block, .data = block}};

    opened(d);
    witness_on_journal_reload(&d->w);
    assert_int_equal(d->w.news.witness.size, JOURNAL_WITNESS_MIN);
    d->w.news.type = 0;
    witness_start_io(&d->w, &a);
    witness_on_journal_reload(&d->w);
    assert_int_equal(d->w.news.type, 0);
    witness_on_io_done(&d->w, NULL, &well);
    assert_int_equal(d->w.news.type, JOURNAL_EV_WITNESS);
    assert_int_equal(d->w.news.witness.size, JOURNAL_WITNESS_MIN);
}

static void a_removed_or_replaced_witness_is_closed(void **state)
{
    struct disk *d = *state;

    opened(d);
    has_witness(d, "", "/dev/other");
    witness_open_or_close_as_needed(&d->w);
    assert_int_equal(d->closes, 1);
    assert_string_equal(d->path, "/dev/other");
    memset(&d->k.sh->replica.st->witness, 0, sizeof(struct witness));
    witness_open_or_close_as_needed(&d->w);
    assert_int_equal(d->closes, 2);
    assert_int_equal(witness_next_wakeup_ms(&d->w), NEVER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            the_witness_file_is_opened_without_waiting_for_clusterd_to_mount_its_volume, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_node_stops_using_a_witness_file_on_a_volume_with_the_wrong_id,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_open_of_the_witness_is_retried_with_backoff, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_large_witness_read_is_split_into_chunks_and_reassembled, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_journal_snapshot_written_to_the_witness_is_zero_padded_to_a_full_block, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_io_error_closes_the_witness, set_up, tear_down),
        cmocka_unit_test_setup_teardown(repeated_witness_write_failures_are_retried_with_backoff, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            after_a_journal_reload_the_witness_is_not_used_until_pending_io_completes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_removed_or_replaced_witness_is_closed, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
