/* test_converge.c - what is done about a live migration that does not come to its end by itself. */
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

static void what_gets_on_is_left_alone(void **unused)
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

static void each_step_follows_when_the_one_before_is_not_enough(void **unused)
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

static void a_stop_grows_only_as_far_as_it_has_to(void **unused)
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

static void a_guest_is_slowed_as_much_as_the_line_needs(void **unused)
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

/* Not at its time-out, but in the first pass. */
static void what_takes_too_long_is_seen_early(void **unused)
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
        cmocka_unit_test(what_gets_on_is_left_alone),
        cmocka_unit_test(each_step_follows_when_the_one_before_is_not_enough),
        cmocka_unit_test(a_stop_grows_only_as_far_as_it_has_to),
        cmocka_unit_test(a_guest_is_slowed_as_much_as_the_line_needs),
        cmocka_unit_test(what_takes_too_long_is_seen_early),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
