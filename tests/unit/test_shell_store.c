/* The shell with a store that answers late or never (STORE_LATER in ports.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/shell_kit.h"

/* The unanswered calls, oldest first: w for a write, s for a snapshot, a for a set-aside, l for a load. */
static char calls[8];

static int note_call(char call)
{
    size_t n = strlen(calls);

    assert_true(n + 1 < sizeof calls);
    calls[n] = call;
    calls[n + 1] = '\0';
    return STORE_LATER;
}

static int late_persist(void *ctx, const struct journal *j, const struct journal_persist *p, bool *failed,
                        struct err *err)
{
    (void)ctx, (void)j, (void)p, (void)failed, (void)err;
    return note_call('w');
}

static int late_snapshot(void *ctx, const struct journal_snapshot *s, const uint8_t *blob, bool *failed,
                         struct err *err)
{
    (void)ctx, (void)s, (void)blob, (void)failed, (void)err;
    return note_call('s');
}

static int late_set_aside(void *ctx, const char *why, struct err *err)
{
    (void)ctx, (void)why, (void)err;
    return note_call('a');
}

static int late_load(void *ctx, struct journal_load *out, struct err *err)
{
    (void)ctx, (void)out, (void)err;
    return note_call('l');
}

static void make_store_late(struct kit *k)
{
    struct store_port *store = &k->sh->base.p.store;

    calls[0] = '\0';
    store->persist = late_persist;
    store->snapshot = late_snapshot;
    store->set_aside = late_set_aside;
    store->load = late_load;
}

enum outcome { STORED, DISK_FULL, FSYNC_FAILED };

/* Answers the oldest call. A load finds an empty store. */
static void answer(struct kit *k, char call, enum outcome outcome)
{
    struct store_result r = {.fsync_failed = outcome == FSYNC_FAILED,
                             .load.fresh = {.incarnation = 21, .cluster.lo = 22},
                             .load.lost = true};

    assert_int_equal(calls[0], call);
    memmove(calls, calls + 1, strlen(calls));
    r.rc = outcome == STORED ? 0 : err_set(&r.err, RC_IO, "it failed");
    shell_store_done(k->sh, &r);
}

static int set_option(struct kit *k)
{
    return kit_command(k, EV_CMD_OPTION_SET, "", NULL, "starts_per_node", "9", NULL);
}

static uint64_t snapshot_index(const struct kit *k)
{
    static struct journal_status status;

    journal_status(k->sh->replica.j, &status);
    return status.snapshot;
}

/* A6 */
static void a_command_takes_effect_only_when_it_is_stored(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    assert_int_equal(set_option(&k), 1);
    kit_pass(&k, 200);
    assert_string_equal(calls, "w");
    assert_int_equal(k.answer_rc, 1);
    assert_int_not_equal(shell_state(k.sh)->opt.starts_per_node, 9);
    answer(&k, 'w', STORED);
    assert_int_equal(k.answer_rc, 0);
    assert_int_equal(shell_state(k.sh)->opt.starts_per_node, 9);
    kit_close(&k);
}

static void a_write_that_fails_late_commits_nothing(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    assert_int_equal(set_option(&k), 1);
    answer(&k, 'w', DISK_FULL);
    assert_int_not_equal(k.answer_rc, 0);
    assert_int_not_equal(shell_state(k.sh)->opt.starts_per_node, 9);
    assert_non_null(strstr(k.sh->persist.error, "it failed"));
    kit_pass(&k, 5000);
    assert_string_equal(calls, "l");
    kit_close(&k);
}

/* C2 */
static void a_job_starts_once_and_only_when_it_is_stored(void **state)
{
    struct kit k;
    unsigned starts = 0;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    (void)kit_command(&k, EV_CMD_VOLUME_ADD, "v", NULL, "type", "directory", "source", "/s", NULL);
    answer(&k, 'w', STORED); /* the command; the next write has the job */
    kit_pass(&k, 200);
    assert_null(kit_find(&k, "start"));
    while (calls[0] != '\0') {
        answer(&k, 'w', STORED);
        kit_pass(&k, 100);
    }
    for (unsigned i = 0; i < k.runs; i++) {
        starts += strcmp(k.run[i].action, "start") == 0;
    }
    assert_int_equal(starts, 1);
    kit_close(&k);
}

static void agents_run_and_the_daemon_ends_while_the_disk_hangs(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    (void)set_option(&k);
    kit_pass(&k, 3000);
    assert_true(shell_next_ms(k.sh) > k.now);
    k.sh->base.cfg.libvirt_run_dir = "/run/libvirt";
    shell_look(k.sh);
    assert_non_null(kit_find(&k, "switches"));
    shell_leave(k.sh);
    for (int s = 0; s < 45 && !shell_may_exit(k.sh); s++) {
        kit_pass(&k, 1000);
    }
    assert_true(shell_may_exit(k.sh));
    assert_false(k.sh->base.failed);
    assert_string_equal(calls, "w");
    kit_close(&k);
}

/* A7 */
static void a_received_snapshot_replaces_the_state_only_when_it_is_stored(void **state)
{
    struct journal_load other = kit_stored(1, FEATURE_LEVEL);
    const struct journal_persist p = {.install = &other.snapshot, .blob = other.blob};
    struct kit k;
    unsigned before;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    before = k.sh->replica.renewals;
    persist_write_journal(&k.sh->persist, &p);
    assert_int_equal(k.sh->replica.renewals, before);
    answer(&k, 'w', DISK_FULL);
    assert_int_equal(k.sh->replica.renewals, before);
    persist_write_journal(&k.sh->persist, &p);
    answer(&k, 'w', STORED);
    assert_int_equal(k.sh->replica.renewals, before + 1);
    journal_load_fini(&other);
    kit_close(&k);
}

/* A13: the snapshot for a new feature level is not lost behind another one. */
static void one_snapshot_is_written_at_a_time(void **state)
{
    struct kit k;
    uint64_t before, first;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), 0);
    make_store_late(&k);
    before = snapshot_index(&k);
    first = k.sh->replica.applied;
    (void)set_option(&k);
    persist_take_snapshot(&k.sh->persist, false);
    answer(&k, 'w', STORED);
    persist_take_snapshot(&k.sh->persist, false);
    persist_take_snapshot(&k.sh->persist, true);
    assert_string_equal(calls, "s");
    assert_int_equal(snapshot_index(&k), before);
    answer(&k, 's', STORED);
    assert_int_equal(snapshot_index(&k), first);
    answer(&k, 's', STORED);
    assert_int_equal(snapshot_index(&k), first + 1);
    assert_string_equal(calls, "");
    kit_close(&k);
}

/* A4 */
static void a_write_behind_a_failed_snapshot_fsync_does_not_count(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), 0);
    make_store_late(&k);
    persist_take_snapshot(&k.sh->persist, false);
    (void)set_option(&k);
    answer(&k, 's', FSYNC_FAILED);
    answer(&k, 'w', STORED);
    assert_int_not_equal(k.answer_rc, 0);
    assert_string_equal(calls, "a");
    kit_close(&k);
}

/* A4: the failed write alone asks only for a reload. */
static void a_store_is_not_read_after_a_failed_snapshot_fsync(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    assert_int_equal(kit_command(&k, EV_CMD_DISARM, "", NULL, NULL), 0);
    make_store_late(&k);
    (void)set_option(&k);
    persist_take_snapshot(&k.sh->persist, false);
    answer(&k, 'w', DISK_FULL);
    kit_pass(&k, 1000);
    answer(&k, 's', FSYNC_FAILED);
    answer(&k, 'a', STORED);
    answer(&k, 'l', STORED);
    answer(&k, 'w', STORED); /* the new store's identity */
    assert_string_equal(calls, "");
    assert_string_equal(k.sh->persist.error, "");
    kit_close(&k);
}

/* A14 */
static void a_discarded_journal_is_set_aside_once_after_its_last_write(void **state)
{
    (void)state;
    for (enum outcome last = STORED; last <= FSYNC_FAILED; last++) {
        struct kit k;

        kit_open(&k);
        make_store_late(&k);
        (void)set_option(&k);
        driver_discard_journal(&k.sh->driver, "its state differs");
        kit_pass(&k, 1000);
        assert_string_equal(calls, "w");
        assert_true(shell_next_ms(k.sh) > k.now);
        answer(&k, 'w', last);
        assert_int_not_equal(shell_state(k.sh)->opt.starts_per_node, 9);
        kit_pass(&k, 1000);
        answer(&k, 'a', STORED);
        answer(&k, 'l', STORED);
        answer(&k, 'w', STORED);
        kit_pass(&k, 10000);
        assert_string_equal(calls, "");
        assert_false(k.sh->base.failed);
        kit_close(&k);
    }
}

/* A14 */
static void a_journal_that_is_discarded_during_its_reload_is_not_used(void **state)
{
    struct kit k;

    (void)state;
    kit_open(&k);
    make_store_late(&k);
    (void)set_option(&k);
    answer(&k, 'w', DISK_FULL);
    kit_pass(&k, 1000);
    driver_discard_journal(&k.sh->driver, "its state differs");
    answer(&k, 'l', STORED);
    assert_string_equal(calls, "a");
    answer(&k, 'a', DISK_FULL);
    assert_string_equal(calls, "");
    kit_pass(&k, 2000);
    answer(&k, 'a', STORED);
    assert_string_equal(calls, "l");
    kit_close(&k);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_command_takes_effect_only_when_it_is_stored),
        cmocka_unit_test(a_write_that_fails_late_commits_nothing),
        cmocka_unit_test(a_job_starts_once_and_only_when_it_is_stored),
        cmocka_unit_test(agents_run_and_the_daemon_ends_while_the_disk_hangs),
        cmocka_unit_test(a_received_snapshot_replaces_the_state_only_when_it_is_stored),
        cmocka_unit_test(one_snapshot_is_written_at_a_time),
        cmocka_unit_test(a_write_behind_a_failed_snapshot_fsync_does_not_count),
        cmocka_unit_test(a_store_is_not_read_after_a_failed_snapshot_fsync),
        cmocka_unit_test(a_discarded_journal_is_set_aside_once_after_its_last_write),
        cmocka_unit_test(a_journal_that_is_discarded_during_its_reload_is_not_used),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
