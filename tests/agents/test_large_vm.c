/* The VM agent's decisions for a VM of 1 TiB, empty or full, on links of 1 and 25 Gbit/s. A model of QEMU's
 * first pass supplies the statistics. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <signal.h>
#include <spawn.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/base/meter.h"
#include "agents/move/converge.h"
#include "agents/move/memory_data.h"
#include "agents/move/transport.h"

#define MIB        (UINT64_C(1) << 20)
#define GIB        (UINT64_C(1) << 30)
#define TIB        (UINT64_C(1) << 40)
#define MBIT_100   (11 * MIB)
#define GBIT_1     (112 * MIB)
#define GBIT_25    (2800 * MIB)
#define SCAN_RATE  (4 * GIB)
#define SAMPLE_MS  500
#define TIMEOUT_MS 1800000

static struct meter begin_migration(uint64_t memory)
{
    struct meter m = {.data = 0};

    meter_add_sample(&m, &(struct meter_sample){.left = memory, .total = memory});
    return m;
}

/* Plays `ms` of the first pass at `rate` bytes of guest memory per second. */
static void play(struct meter *m, uint64_t ms, uint64_t rate, bool empty)
{
    uint64_t bytes = rate * SAMPLE_MS / 1000, pages = empty ? bytes / METER_PAGE_BYTES : 0;
    uint64_t sent = empty ? pages * METER_EMPTY_PAGE_BYTES : bytes;

    for (uint64_t played = 0; played < ms; played += SAMPLE_MS) {
        struct meter_sample next = m->last;

        next.ms += SAMPLE_MS;
        next.pass = 1;
        next.left -= bytes;
        next.sent += sent;
        next.empty_pages += pages;
        next.rate = sent * 1000 / SAMPLE_MS;
        meter_add_sample(m, &next);
    }
}

static bool compresses(const struct meter *m, uint64_t data)
{
    return transport_should_compress(&(struct compression_facts){.link_rate = m->link_peak_rate,
                                                                 .memory = m->last.total,
                                                                 .data = data,
                                                                 .left_ms = meter_data_left_ms(m, data),
                                                                 .spent_ms = m->last.ms});
}

static enum converge_step first_pass_step(const struct meter *m, uint64_t data)
{
    const struct converge_facts facts = {.pass = 1,
                                         .left = meter_data_left(m, data),
                                         .rate = meter_data_rate(m),
                                         .time_ms = TIMEOUT_MS - m->last.ms,
                                         .stop_ms = 300,
                                         .stop_max_ms = 2000};

    return converge_decide_next_step(&facts).step;
}

static void empty_memory_does_not_measure_the_link(void **unused)
{
    struct meter m = begin_migration(TIB);

    (void)unused;
    play(&m, 200000, SCAN_RATE, true);
    assert_int_equal(m.scan_ms, 200000);
    assert_int_equal(m.link_ms, 0);
    assert_int_equal(m.link_peak_rate, 0);
    play(&m, 2000, GBIT_1, false);
    assert_int_equal(meter_data_rate(&m), GBIT_1);
    assert_int_equal(m.link_peak_rate, GBIT_1);
}

/* The data comes first, so that nothing in the statistics reveals the empty rest. */
static void a_mostly_empty_vm_is_neither_compressed_nor_aborted(void **unused)
{
    static const uint64_t rates[] = {MBIT_100, GBIT_1, GBIT_25};

    (void)unused;
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        struct meter m = begin_migration(TIB);
        uint64_t data = rates[i] * 600;

        play(&m, 10000, rates[i], false);
        assert_false(compresses(&m, MIN(data, TIB / 2)));
        assert_int_equal(first_pass_step(&m, MIN(data, TIB / 2)), CONVERGE_GOES_ON);
    }
}

static void a_full_vm_is_aborted_only_if_it_cannot_finish_in_time(void **unused)
{
    struct meter slow = begin_migration(TIB), fast = begin_migration(TIB);

    (void)unused;
    play(&slow, 10000, GBIT_1, false);
    assert_false(compresses(&slow, TIB));
    assert_in_range(meter_data_left_ms(&slow, TIB) / 60000, 155, 156);
    assert_int_equal(first_pass_step(&slow, TIB), CONVERGE_GIVE_UP);
    play(&fast, 10000, GBIT_25, false);
    assert_false(compresses(&fast, TIB));
    assert_int_equal(first_pass_step(&fast, TIB), CONVERGE_GOES_ON);
}

static void a_slow_link_still_gets_compression(void **unused)
{
    struct meter m = begin_migration(GIB);

    (void)unused;
    play(&m, 1000, MBIT_100, false);
    assert_true(compresses(&m, 700 * MIB));
    assert_false(compresses(&m, 40 * MIB)); /* it is nearly done */
}

/* Samples a separate program, because ASAN maps terabytes in this one. */
static void allocated_pages_of_zeros_do_not_count_as_data(void **unused)
{
    char python[] = "/usr/bin/python3", option[] = "-c";
    char script[] = "import time; zeros = bytearray(b'\\0') * (384 << 20); data = b'x' * (128 << 20); "
                    "print(flush=True); time.sleep(600)";
    char *const argv[] = {python, option, script, NULL};
    posix_spawn_file_actions_t actions;
    uint64_t bytes;
    int ready[2];
    char line;
    pid_t pid;

    (void)unused;
    assert_int_equal(pipe(ready), 0);
    assert_int_equal(posix_spawn_file_actions_init(&actions), 0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&actions, ready[1], STDOUT_FILENO), 0);
    assert_int_equal(posix_spawn(&pid, python, &actions, NULL, argv, environ), 0);
    assert_int_equal(posix_spawn_file_actions_destroy(&actions), 0);
    assert_int_equal(close(ready[1]), 0);
    assert_int_equal(read(ready[0], &line, 1), 1);
    bytes = memory_data_of_process(pid);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_int_equal(close(ready[0]), 0);
    assert_in_range(bytes, 120 * MIB, 150 * MIB);
    assert_int_equal(memory_data_of_process(pid), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(empty_memory_does_not_measure_the_link),
        cmocka_unit_test(a_mostly_empty_vm_is_neither_compressed_nor_aborted),
        cmocka_unit_test(a_full_vm_is_aborted_only_if_it_cannot_finish_in_time),
        cmocka_unit_test(a_slow_link_still_gets_compression),
        cmocka_unit_test(allocated_pages_of_zeros_do_not_count_as_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
