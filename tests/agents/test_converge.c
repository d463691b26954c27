/* The VM agent escalates step by step when a live migration does not converge. It first allows more downtime,
 * then throttles the vCPUs, and finally switches to post-copy or aborts the migration. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

#include "agents/move/converge.h"

#define MIB 1048576ull

/* 256 MiB over 100 Mbit/s, of which the guest changes 90 again and again: measured so. */
static const struct converge_facts busy = {.pass = 2,
                                           .left = 90 * MIB,
                                           .was = 256 * MIB,
                                           .rate = 12 * MIB,
                                           .dirty = 60 * MIB,
                                           .time_ms = 1800000,
                                           .stop_ms = 300,
                                           .stop_max_ms = 2000,
                                           .may_slow = true};

static void step_is(const struct converge_facts *f, enum converge_step step, uint32_t value)
{
    struct converge_next next = converge_decide_next_step(f);

    assert_int_equal(next.step, step);
    assert_int_equal(next.value, value);
    assert_true(next.why[0] != '\0');
}

static void a_converging_migration_gets_neither_more_downtime_nor_vcpu_throttling(void **unused)
{
    struct converge_facts f = busy;

    (void)unused;
    f.pass = 1;
    f.left = f.was = 256 * MIB;
    step_is(&f, CONVERGE_GOES_ON, 0);
    f = busy;
    f.dirty = 4 * MIB; /* a third of what the line carries */
    step_is(&f, CONVERGE_GOES_ON, 0);
    f.dirty = 0; /* not measured: the third pass tells */
    step_is(&f, CONVERGE_GOES_ON, 0);
    f = busy;
    f.left = 3 * MIB; /* it fits into the stop, however busy it is */
    step_is(&f, CONVERGE_GOES_ON, 0);
    f = busy;
    f.pass = 3;
    f.was = 2 * f.left; /* it has calmed down */
    step_is(&f, CONVERGE_GOES_ON, 0);
}

static void a_stuck_migration_gets_more_downtime_then_throttling_then_post_copy(void **unused)
{
    struct converge_facts f = busy;

    (void)unused;
    step_is(&f, CONVERGE_STOP, 2000);
    f.stop_ms = 2000;
    step_is(&f, CONVERGE_SLOW, 95);
    f.slow = 95;
    f.slow_since = 2;
    f.was = f.left;
    for (f.pass = 2; f.pass < 5; f.pass++) {
        step_is(&f, CONVERGE_GOES_ON, 0); /* QEMU waits for two long passes, too */
    }
    f.slowed = true;
    f.slow_since = 5;
    step_is(&f, CONVERGE_GOES_ON, 0);
    f.pass = 6;
    step_is(&f, CONVERGE_SLOW, 99);
    f.slow = 99;
    step_is(&f, CONVERGE_GIVE_UP, 0);
    f.may_post_copy = true;
    step_is(&f, CONVERGE_POST_COPY, 0);
}

static void allowed_downtime_grows_only_as_far_as_needed(void **unused)
{
    struct converge_facts f = busy;

    (void)unused;
    f.left = 6 * MIB; /* half a second */
    step_is(&f, CONVERGE_STOP, 600);
    f.left = 10 * MIB;
    step_is(&f, CONVERGE_STOP, 1200);
    f.stop_max_ms = 1000;
    step_is(&f, CONVERGE_STOP, 1000);
    f.stop_max_ms = 300;
    f.may_slow = false;
    step_is(&f, CONVERGE_GIVE_UP, 0);
}

static void vcpu_throttling_increases_with_the_memory_dirty_rate(void **unused)
{
    struct converge_facts f = busy;

    (void)unused;
    f.stop_ms = f.stop_max_ms;
    f.dirty = 11 * MIB;
    step_is(&f, CONVERGE_SLOW, 50);
    f.dirty = 24 * MIB;
    step_is(&f, CONVERGE_SLOW, 80);
    f.dirty = 3000 * MIB;
    step_is(&f, CONVERGE_SLOW, 99);
}

/* This happens in the first pass, not at the timeout. */
static void a_migration_that_would_time_out_is_aborted_early(void **unused)
{
    struct converge_facts f = busy;

    (void)unused;
    f.pass = 1;
    f.left = f.was = 64 * 1024 * MIB;
    step_is(&f, CONVERGE_GIVE_UP, 0);
    f.may_post_copy = true; /* it sends as much, and nobody could end it */
    step_is(&f, CONVERGE_GIVE_UP, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_converging_migration_gets_neither_more_downtime_nor_vcpu_throttling),
        cmocka_unit_test(a_stuck_migration_gets_more_downtime_then_throttling_then_post_copy),
        cmocka_unit_test(allowed_downtime_grows_only_as_far_as_needed),
        cmocka_unit_test(vcpu_throttling_increases_with_the_memory_dirty_rate),
        cmocka_unit_test(a_migration_that_would_time_out_is_aborted_early),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
