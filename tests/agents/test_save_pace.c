/* While QEMU saves a running VM's memory to a file, the VM agent limits QEMU's write rate. The tests simulate
 * storage of several speeds. The limit must let QEMU write about as fast as the storage can, and leave at
 * most one second of writes waiting in the page cache. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "agents/move/save_pace.h"

#define MIB     (UINT64_C(1) << 20)
#define QEMU    (2000 * MIB) /* bytes per second without a limit */
#define WARM_MS 8000
#define END_MS  30000

struct outcome {
    uint64_t rate;       /* bytes per second after the warm-up */
    uint64_t backlog_ms; /* the longest that a paused guest would have waited then */
};

static struct outcome play(uint64_t storage_rate, long latency_ms)
{
    struct save_pace pace = {.samples = 0};
    uint64_t written = 50 * MIB; /* before the first limit applies */
    uint64_t stored = 0, syncing = 0, speed = 0, at_warm = 0;
    struct outcome o = {0, 0};
    long sync_ends = 0;

    for (long ms = 0; ms < END_MS; ms++) {
        if (ms % SAVE_PACE_MS == 0) {
            speed = save_pace_choose_speed(&pace, ms, written, stored) * MIB;
        }
        written += (speed < QEMU ? speed : QEMU) / 1000;
        if (ms >= sync_ends) {
            stored = syncing;
            syncing = written;
            sync_ends = ms + latency_ms + (long)((syncing - stored) * 1000 / storage_rate);
        }
        at_warm = ms == WARM_MS ? written : at_warm;
        if (ms > WARM_MS && (written - stored) * 1000 / storage_rate > o.backlog_ms) {
            o.backlog_ms = (written - stored) * 1000 / storage_rate;
        }
    }
    o.rate = (written - at_warm) * 1000 / (END_MS - WARM_MS);
    return o;
}

static void a_vm_save_writes_at_about_the_speed_that_the_storage_can_sustain(void **unused)
{
    static const uint64_t rates[] = {50 * MIB, 125 * MIB, 500 * MIB, 1500 * MIB};

    (void)unused;
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        for (long latency_ms = 1; latency_ms <= 20; latency_ms += 19) {
            struct outcome o = play(rates[i], latency_ms);

            assert_in_range(o.rate, rates[i] * 3 / 4, rates[i] * 11 / 10);
            assert_in_range(o.backlog_ms, 0, 1000);
        }
    }
}

/* libvirt takes a speed of 0 for no limit. */
static void the_rate_limit_of_a_vm_save_is_low_but_never_zero_on_stalled_storage(void **unused)
{
    struct save_pace pace = {.samples = 0};

    (void)unused;
    for (long ms = 0; ms < 2000; ms += SAVE_PACE_MS) {
        assert_in_range(save_pace_choose_speed(&pace, ms, 900 * MIB, 100 * MIB), 1, 4);
    }
}

/* Returns the allowed downtime after passes of these sizes. */
static unsigned downtime_after(const unsigned *pass_mib, unsigned passes)
{
    struct save_pace pace = {.samples = 0};
    unsigned ms = save_pace_choose_downtime(&pace, 1, 0);
    uint64_t written = 0;

    for (unsigned i = 0; i < passes; i++) {
        for (unsigned mib = 0; mib < pass_mib[i]; mib++) {
            (void)save_pace_choose_downtime(&pace, i + 1, written += MIB);
        }
        ms = save_pace_choose_downtime(&pace, i + 2, written);
    }
    return ms;
}

static void saving_a_running_vm_raises_the_downtime_limit_if_it_does_not_converge(void **unused)
{
    (void)unused;
    assert_int_equal(downtime_after((const unsigned[]){65536, 6000, 600, 60}, 4), 100);
    assert_int_equal(downtime_after((const unsigned[]){512, 200, 200}, 3), 200);
    assert_int_equal(downtime_after((const unsigned[]){512, 500, 500, 500, 500, 500, 500}, 7), 1600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_vm_save_writes_at_about_the_speed_that_the_storage_can_sustain),
        cmocka_unit_test(the_rate_limit_of_a_vm_save_is_low_but_never_zero_on_stalled_storage),
        cmocka_unit_test(saving_a_running_vm_raises_the_downtime_limit_if_it_does_not_converge)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
