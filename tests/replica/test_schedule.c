/* The replication scheduler decides when each VM's disk changes are sent to the replica site. It starts a
 * transfer at the configured interval or on request, and retries failed transfers with backoff. It reports
 * when a replica falls behind, fails or recovers. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/rc.h"
#include "replica/send/schedule.h"

#define MINUTE 60000

static struct work_vm vm[20];
static struct work work = {.vm = vm};
static struct schedule schedule;

static int begin(void **state)
{
    (void)state;
    memset(vm, 0, sizeof vm);
    for (unsigned i = 0; i < 20; i++) {
        (void)snprintf(vm[i].uuid, sizeof vm[i].uuid, "uuid-%u", i);
        vm[i].running = true;
        vm[i].every_ms = 5 * MINUTE;
    }
    work.vms = 1;
    return schedule_sync_with_work_list(&schedule, &work, 0);
}

static int end(void **state)
{
    (void)state;
    schedule_fini(&schedule);
    return 0;
}

static void finish(struct schedule_entry *t, int rc, const char *why, int64_t age_ms, int64_t from,
                   int64_t now)
{
    struct err e = ERR_INIT;

    if (rc != RC_OK) {
        (void)err_set(&e, rc, "%s", why);
    }
    schedule_record_cycle_result(t, schedule_find_vm_in_work_list(&work, t->uuid), rc, &e, age_ms, from, now);
}

static void a_replication_cycle_starts_when_its_interval_has_elapsed(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    assert_non_null(t);
    t->runs = true;
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 10 * MINUTE)); /* never two of one VM */
    finish(t, RC_OK, "", 1000, 0, MINUTE);
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 5 * MINUTE - 1));
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 5 * MINUTE), t);

    vm[0].paused = true;
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 5 * MINUTE));
    vm[0].paused = false;
    vm[0].asked = 7; /* H2 */
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 5 * MINUTE));
    vm[0].asked = 0;
    vm[0].running = false;
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 5 * MINUTE));
}

static void pausing_replication_interrupts_a_running_cycle(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    assert_false(schedule_must_interrupt_cycle(t, NULL));
    t->copies = true;
    assert_true(schedule_must_interrupt_cycle(t, NULL));
    assert_false(schedule_must_interrupt_cycle(t, &vm[0]));
    vm[0].paused = true;
    assert_true(schedule_must_interrupt_cycle(t, &vm[0]));
    vm[0].wish = 1; /* H1 */
    assert_false(schedule_must_interrupt_cycle(t, &vm[0]));
}

static void the_replica_sync_command_starts_a_replication_cycle_immediately(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    finish(t, RC_OK, "", 0, 0, 1000);
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 2000));
    vm[0].sync = 3;
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 2000), t);
}

/* The pause never exceeds the replication interval. */
static void failed_replication_cycles_are_retried_with_exponential_backoff(void **state)
{
    static const int64_t wait[] = {5000, 10000, 20000, 40000, 80000, 160000, 300000, 300000};
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    for (unsigned i = 0; i < sizeof wait / sizeof wait[0]; i++) {
        finish(t, RC_UNREACHABLE, "the line is dead", -1, 0, 1000);
        assert_int_equal(t->due, 1000 + wait[i]);
    }
    vm[0].every_ms = 30000;
    finish(t, RC_UNREACHABLE, "the line is dead", -1, 0, 1000);
    assert_int_equal(t->due, 31000);
    finish(t, RC_OK, "", 0, 1000, 2000);
    assert_int_equal(t->failures, 0);
}

static unsigned begin_all(bool copies)
{
    struct schedule_entry *t;
    unsigned n = 0;

    for (; (t = schedule_pick_next_due_vm(&schedule, &work, 0)) != NULL; n++) {
        t->runs = true;
        t->copies = copies && schedule_has_free_full_copy_slot(&schedule);
    }
    return n;
}

/* A first copy can take hours. */
static void full_disk_copies_do_not_block_the_replication_of_other_vms(void **state)
{
    (void)state;
    work.vms = 20;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 0), RC_OK);
    assert_int_equal(begin_all(true), 2 * SCHEDULE_PARALLEL);
    assert_false(schedule_has_free_full_copy_slot(&schedule));
    for (unsigned i = 0; i < schedule.turns; i++) {
        if (schedule.turn[i].runs && !schedule.turn[i].copies) {
            finish(&schedule.turn[i], RC_OK, "", 0, 0, 1000);
        }
    }
    assert_int_equal(begin_all(false), SCHEDULE_PARALLEL);
}

/* The VM has migrated away while its cycle is still running on this node. */
static void a_migrated_vm_is_unscheduled_only_after_its_running_replication_finishes(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    t->runs = true;
    work.vms = 0;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 1000), RC_OK);
    assert_int_equal(schedule.turns, 1);
    finish(&schedule.turn[0], RC_NOT_FOUND, "it does not run here", -1, 0, 1000);
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 2000), RC_OK);
    assert_int_equal(schedule.turns, 0);
}

static void expect(struct schedule_entry *t, int64_t now, const char *state, const char *text)
{
    assert_true(schedule_update_replica_health(t, vm, now));
    assert_string_equal(t->state, state);
    assert_string_equal(t->text, text);
    (void)snprintf(t->told_state, sizeof t->told_state, "%s", t->state);
    (void)snprintf(t->told_text, sizeof t->told_text, "%s", t->text);
    assert_false(schedule_update_replica_health(t, vm, now)); /* said once */
}

static void changes_in_replica_health_are_reported(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    assert_false(schedule_update_replica_health(t, vm, 0)); /* nothing is known yet */
    t->runs = t->copies = true;
    expect(t, 1000, "copying", "");
    finish(t, RC_OK, "", 2000, 0, 10 * MINUTE);
    expect(t, 10 * MINUTE, "ok", "");

    /* A short cut is nobody's business. */
    finish(t, RC_UNREACHABLE, "the line is dead", -1, 15 * MINUTE, 15 * MINUTE);
    assert_false(schedule_update_replica_health(t, vm, 15 * MINUTE));
    expect(t, 26 * MINUTE, "behind", "the line is dead");
    finish(t, RC_OK, "", 2000, 27 * MINUTE, 27 * MINUTE);
    expect(t, 27 * MINUTE, "ok", "");

    /* What does not pass by itself is said at once. */
    finish(t, RC_REFUSED, "the volume is full there", -1, 30 * MINUTE, 30 * MINUTE);
    expect(t, 30 * MINUTE, "failed", "the volume is full there");
}

static void a_failed_boot_test_is_reported_in_the_replicas_health(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    finish(t, RC_OK, "", 2000, 0, MINUTE);
    (void)snprintf(t->unproven, sizeof t->unproven, "it does not start");
    expect(t, MINUTE, "unproven", "it does not start");
    finish(t, RC_REFUSED, "the volume is full there", -1, 6 * MINUTE, 6 * MINUTE);
    expect(t, 6 * MINUTE, "failed", "the volume is full there"); /* that comes first */
    finish(t, RC_OK, "", 2000, 7 * MINUTE, 7 * MINUTE);
    t->unproven[0] = '\0';
    expect(t, 7 * MINUTE, "ok", "");
}

/* Its first copy was scheduled for hours later. */
static void time_with_replication_paused_is_not_reported_as_replication_lag(void **state)
{
    (void)state;
    vm[0].paused = true;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 600 * MINUTE), RC_OK);
    vm[0].paused = false;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 601 * MINUTE), RC_OK);
    assert_non_null(schedule_pick_next_due_vm(&schedule, &work, 601 * MINUTE));
    assert_false(schedule_update_replica_health(&schedule.turn[0], vm, 601 * MINUTE));
}

static void an_unreachable_replica_site_is_reported_even_if_the_vm_is_not_running(void **state)
{
    struct schedule_entry *t = &schedule.turn[0];

    (void)state;
    vm[0].running = false;
    vm[0].asked = 7;
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 0));
    assert_false(schedule_update_replica_health(t, vm, 1000)); /* it has been asked a moment ago */
    schedule_record_takeover_answer(t, vm, RC_UNREACHABLE,
                                    &(struct err){.rc = RC_UNREACHABLE, .msg = "no route to host"}, 1000);
    expect(t, 2000, "failed", "no route to host");
    schedule_record_takeover_answer(t, vm, RC_OK, NULL, 3000);
    assert_false(schedule_update_replica_health(t, vm, 3000));
}

static void a_replication_cycle_interrupted_by_a_vm_start_is_not_a_failure(void **state)
{
    struct schedule_entry *t;

    (void)state;
    vm[0].running = false;
    vm[0].off = true;
    t = schedule_pick_next_due_vm(&schedule, &work, 0);
    assert_non_null(t);
    t->runs = true;
    vm[0].off = false;
    vm[0].running = true;
    finish(t, RC_FAILED, "its process was killed", -1, 0, 1000);
    assert_false(schedule_update_replica_health(t, vm, 1000));
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 1000), t);
}

static void a_stopped_vm_gets_one_final_replication_cycle(void **state)
{
    struct schedule_entry *t = schedule_pick_next_due_vm(&schedule, &work, 0);

    (void)state;
    t->runs = true;
    vm[0].running = false;
    vm[0].off = true;
    finish(t, RC_OK, "", 1000, 0, MINUTE); /* it began while the VM ran, so it has not all */
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, MINUTE), RC_OK);
    t = schedule_pick_next_due_vm(&schedule, &work, MINUTE); /* at once: somebody may wait for it */
    assert_non_null(t);
    t->runs = true;
    finish(t, RC_OK, "", 1000, MINUTE, 2 * MINUTE);
    assert_true(schedule_update_replica_health(t, &vm[0], 2 * MINUTE));
    assert_string_equal(t->text, "the VM is stopped, and the replica has all its writes");
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 60 * MINUTE));
    vm[0].running = true;
    vm[0].off = false;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 60 * MINUTE), RC_OK);
    assert_non_null(schedule_pick_next_due_vm(&schedule, &work, 60 * MINUTE));
}

/* H1: the replica site has requested a failover. */
static void a_planned_failover_sends_the_last_changes_before_it_hands_over_the_vm(void **state)
{
    struct schedule_entry *t = &schedule.turn[0];

    (void)state;
    vm[0].asked = 7;
    vm[0].wish = 3;
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 0)); /* it is being shut down */
    assert_true(schedule_must_ask_if_site_took_over(t, vm, 0));
    vm[0].running = false;
    vm[0].off = true;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 1000), RC_OK);
    t = &schedule.turn[0];
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 1000)); /* that may have been called off */
    assert_true(schedule_must_ask_if_site_took_over(t, vm, 1000));
    schedule_record_takeover_answer(t, vm, RC_OK, NULL, 1000);
    t->wanted = true;
    assert_false(schedule_must_ask_if_site_took_over(t, vm, 1000));
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 1000), t);
    t->runs = true;
    finish(t, RC_UNREACHABLE, "the line is dead", -1, 1000, 2000);
    assert_false(t->whole);
    assert_true(schedule_must_ask_if_site_took_over(t, vm, t->due)); /* before each try */
    t->wanted = true;
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, t->due), t);
    finish(t, RC_OK, "", 1000, 8000, 9000);
    assert_true(t->whole);
    assert_true(schedule_must_ask_if_site_took_over(t, vm, 9000)); /* at once */
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 9000));
}

/* The VM was started and stopped again between two checks. */
static void a_replica_is_marked_outdated_if_its_vm_ran_briefly_since_the_last_sync(void **state)
{
    struct schedule_entry *t;

    (void)state;
    vm[0].running = false;
    vm[0].off = true;
    t = schedule_pick_next_due_vm(&schedule, &work, 0);
    finish(t, RC_OK, "", 1000, 0, 1000);
    assert_true(t->whole);
    vm[0].changed = 9;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 2000), RC_OK);
    assert_false(schedule.turn[0].whole);
}

/* H1: the other site is notified first. */
static void replication_cycles_run_back_to_back_while_a_vm_migrates_to_another_site(void **state)
{
    struct schedule_entry *t;

    (void)state;
    vm[0].running = false;
    vm[0].leaving = true;
    vm[0].asked = 7;
    vm[0].wish = 3;
    assert_int_equal(schedule_sync_with_work_list(&schedule, &work, 1000), RC_OK);
    t = schedule_find_entry(&schedule, vm[0].uuid);
    assert_null(schedule_pick_next_due_vm(&schedule, &work, 1000));
    assert_true(schedule_must_ask_if_site_took_over(t, &vm[0], 1000));
    schedule_record_takeover_answer(t, &vm[0], RC_OK, NULL, 1100);
    assert_false(schedule_must_ask_if_site_took_over(t, &vm[0], 1100));
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 1100), t);
    t->runs = true;
    finish(t, RC_OK, "", 100, 1100, 1500);
    assert_ptr_equal(schedule_pick_next_due_vm(&schedule, &work, 1500), t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_replication_cycle_starts_when_its_interval_has_elapsed, begin, end),
        cmocka_unit_test_setup_teardown(pausing_replication_interrupts_a_running_cycle, begin, end),
        cmocka_unit_test_setup_teardown(the_replica_sync_command_starts_a_replication_cycle_immediately,
                                        begin, end),
        cmocka_unit_test_setup_teardown(failed_replication_cycles_are_retried_with_exponential_backoff, begin,
                                        end),
        cmocka_unit_test_setup_teardown(full_disk_copies_do_not_block_the_replication_of_other_vms, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_migrated_vm_is_unscheduled_only_after_its_running_replication_finishes, begin, end),
        cmocka_unit_test_setup_teardown(changes_in_replica_health_are_reported, begin, end),
        cmocka_unit_test_setup_teardown(a_failed_boot_test_is_reported_in_the_replicas_health, begin, end),
        cmocka_unit_test_setup_teardown(time_with_replication_paused_is_not_reported_as_replication_lag,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_stopped_vm_gets_one_final_replication_cycle, begin, end),
        cmocka_unit_test_setup_teardown(a_replication_cycle_interrupted_by_a_vm_start_is_not_a_failure, begin,
                                        end),
        cmocka_unit_test_setup_teardown(an_unreachable_replica_site_is_reported_even_if_the_vm_is_not_running,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_planned_failover_sends_the_last_changes_before_it_hands_over_the_vm,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            a_replica_is_marked_outdated_if_its_vm_ran_briefly_since_the_last_sync, begin, end),
        cmocka_unit_test_setup_teardown(
            replication_cycles_run_back_to_back_while_a_vm_migrates_to_another_site, begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
