/* A replication cycle sends a VM's changed disk blocks to the replica site. After each completed cycle, the
 * replica must be a crash-consistent copy of the VM's disks. If a cycle is killed, the next cycle must send
 * the remaining changes. The tests use a real QEMU and a simulated replica site.
 *
 * Run `test_cycle all` to try more cases of killed cycles. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/rc.h"
#include "common/clock.h"
#include "replica/send/cycle_impl.h"
#include "tests/replica/machine.h"
#include "../unit/shell_command.h"

#define MIB       (1u << 20)
#define DISK_SIZE (8u * MIB)

static unsigned moments = 10; /* at which cycles are killed */

/* ---- the other site ---- */

struct contents {
    uint64_t newest, coming;
    uint32_t parts;
    uint8_t disk[MACHINE_DISKS][DISK_SIZE];
};

static struct site {
    struct contents at[2]; /* the newest point, and the one that comes */
    volatile int now;      /* which of them is whole */
    int cut;               /* so many deltas get through before the line is cut; -1: all */
    bool slow;             /* … but questions do */
    uint64_t sent, asked;  /* bytes of deltas, and checksums */
} * site;

/* What a delta builds upon. */
static struct contents *uppermost(void)
{
    struct contents *next = &site->at[!site->now];

    return next->coming > site->at[site->now].newest ? next : &site->at[site->now];
}

static int get_state(struct sender *s, struct replica_state *out, struct err *e)
{
    const struct contents *now = &site->at[site->now], *next = uppermost();

    (void)s;
    if (site->cut == 0 && !site->slow) {
        return err_set(e, RC_UNREACHABLE, "the line is cut");
    }
    *out = (struct replica_state){.there = now->newest > 0 || next != now, .newest = now->newest};
    if (next != now) {
        out->coming = next->coming;
        out->parts = next->parts;
    }
    return RC_OK;
}

static void apply(struct contents *to, int fd)
{
    static struct delta_head head;
    struct delta_reader *r;
    struct delta_extent x;
    int rc;

    assert_int_equal(delta_open_reader(&r, fd, &head, NULL), RC_OK);
    while ((rc = delta_read_next_extent(r, &x, NULL)) == 1) {
        if (x.zero) {
            memset(to->disk[x.disk] + x.offset, 0, x.len);
        } else {
            memcpy(to->disk[x.disk] + x.offset, x.data, x.len);
        }
    }
    assert_int_equal(rc, 0);
    delta_close_reader(r);
}

static int store_delta(struct sender *s, int fd, const struct delta_head *head,
                       void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    struct contents *now = &site->at[site->now], *next = &site->at[!site->now];
    uint64_t coming = uppermost() == next ? next->coming : 0;

    (void)s;
    (void)progress;
    (void)ctx;
    if (site->cut == 0) {
        return err_set(e, RC_UNREACHABLE, "the line is cut");
    }
    if (head->point <= now->newest) {
        return RC_OK; /* its "done" was lost */
    }
    if (head->part > 0 ? head->point != coming || head->part != next->parts
                       : head->point <= coming || (head->base != now->newest && head->base != coming)) {
        return err_set(e, RC_REFUSED, "it does not fit");
    }
    if (head->part == 0 && (coming == 0 || head->base != coming)) {
        next->coming = 0;
        memcpy(next->disk, now->disk, sizeof now->disk);
    }
    apply(next, fd);
    next->parts = head->part + 1;
    next->coming = head->point;
    if (head->last) {
        next->newest = head->point;
        next->coming = 0;
        site->now = !site->now;
    }
    site->sent += (uint64_t)lseek(fd, 0, SEEK_END);
    site->cut -= site->cut > 0;
    return RC_OK;
}

static int get_checksums(struct sender *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
                         struct err *e)
{
    const uint8_t *data = uppermost()->disk[strcmp(disk, "vda") != 0];

    (void)s;
    (void)e;
    assert_true((first + n) * DELTA_BLOCK <= DISK_SIZE);
    for (size_t i = 0; i < n; i++) {
        out[i] = compute_block_checksum(data + (first + i) * DELTA_BLOCK, DELTA_BLOCK);
    }
    site->asked += n;
    return RC_OK;
}

static const struct sender_target fake_site = {get_state, store_delta, get_checksums};

/* ---- the VM ---- */

static struct machine vm;
static unsigned written; /* the guest's writes have numbers */

/* Number n goes to a place of vda, then to one of vdb: a moment has n of both, or one more of vda. */
static void guest_writes(void)
{
    char command[64];

    written++;
    (void)snprintf(command, sizeof command, "write -P %u 0 4k", written % 250 + 1);
    machine_io(&vm, "vda", command);
    machine_io(&vm, "vdb", command);
    (void)snprintf(command, sizeof command, "write -P %u %uk 20k", written % 250 + 1,
                   written * 7919 % 120 * 64 + 64);
    machine_io(&vm, written % 2 ? "vda" : "vdb", command);
}

static void check_moment(void)
{
    const struct contents *now = &site->at[site->now];
    int a = now->disk[0][0], b = now->disk[1][0];

    for (int i = 1; i < 4096; i++) {
        assert_int_equal(now->disk[0][i], a);
        assert_int_equal(now->disk[1][i], b);
    }
    if (a != b && a != b % 250 + 1) {
        fail_msg("vda is at write %d, vdb at %d", a, b);
    }
}

static int setup(void **state)
{
    (void)state;
    machine_make(&vm, MACHINE_IN_MEMORY, "8M");
    machine_start(&vm);
    memset(site, 0, sizeof *site);
    site->cut = -1;
    written = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    machine_drop(&vm);
    return 0;
}

/* ---- cycles ---- */

static struct cycle_status news;
static int64_t size_there; /* of the disks, as the figures say; 0: they say nothing */

static struct cycle *open_cycle(struct source *source, struct monitor *monitor)
{
    static const struct work_vm running = {.name = "a-vm"};
    static struct sender to = {.target = &fake_site, .vm = &running};
    struct cycle *c = calloc(1, sizeof *c);

    assert_non_null(c);
    c->to = &to;
    news = (struct cycle_status){.may_copy = true};
    c->news = &news;
    c->vm = source;
    c->large = 4 * MIB;
    c->figures.disk_bytes = size_there;
    assert_int_equal(spool_open(&c->spool, vm.folder, "a-vm", NULL), RC_OK);
    c->spool.part = MIB;
    machine_source(&vm, source, monitor, c->spool.folder);
    return c;
}

static int cycle(struct err *e)
{
    struct monitor monitor;
    struct source source;
    struct cycle *c = open_cycle(&source, &monitor);
    int rc = get_state(c->to, &c->there, e);

    rc = rc == RC_OK ? cycle_run_on_opened_vm(c, e) : rc;
    spool_close(&c->spool);
    free(source.xml);
    free(c);
    (void)close(monitor.fd);
    return rc;
}

static void cycle_ok(void)
{
    struct err e = ERR_INIT;

    site->sent = site->asked = 0;
    if (cycle(&e) != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
}

/* What the guest sees is what is there. Reads the images themselves, so QEMU has to end. */
static void check_equal(void)
{
    const struct contents *now = &site->at[site->now];
    char path[200], command[500];
    uint8_t *is = malloc(DISK_SIZE);

    assert_non_null(is);
    machine_stop(&vm, false);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        int fd;

        (void)snprintf(path, sizeof path, "%s/is.raw", vm.folder);
        (void)snprintf(command, sizeof command, "qemu-img convert -f %s -O raw %s/%s.%s %s", vm.format[i],
                       vm.folder, vm.disk[i], vm.format[i], path);
        assert_int_equal(run_shell_command(command), 0);
        fd = open(path, O_RDONLY | O_CLOEXEC);
        assert_int_equal(read(fd, is, DISK_SIZE), DISK_SIZE);
        (void)close(fd);
        for (size_t at = 0; at < DISK_SIZE; at += 4096) {
            if (memcmp(is + at, now->disk[i] + at, 4096) != 0) {
                fail_msg("%s differs at %zu KiB", vm.disk[i], at >> 10);
            }
        }
    }
    free(is);
    machine_start(&vm);
}

static void test_only_changed_blocks_are_sent(void **state)
{
    (void)state;
    machine_io(&vm, "vda", "write -P 1 1M 5M");
    machine_io(&vm, "vdb", "write -P 2 3M 2M");
    cycle_ok();
    assert_int_equal(site->asked, 0); /* a new replica has nothing to compare with */
    guest_writes();
    cycle_ok();
    assert_true(site->sent < 10000); /* three blocks that pack well */
    cycle_ok();
    assert_true(site->sent < 1000);
    check_equal();
}

/* A raw image loses its dirty bitmaps when QEMU exits, so all blocks are compared. */
static void test_all_blocks_are_compared_with_the_replica_if_dirty_bitmaps_are_lost(void **state)
{
    (void)state;
    machine_io(&vm, "vda", "write -P 1 1M 5M");
    machine_io(&vm, "vdb", "write -P 2 3M 2M");
    cycle_ok();
    guest_writes();
    machine_stop(&vm, true);
    machine_start(&vm);
    guest_writes();
    machine_io(&vm, "vda", "write -z 2M 1M");
    cycle_ok();
    assert_int_equal(site->asked, 2 * DISK_SIZE / DELTA_BLOCK);
    assert_true(site->sent < 10000);
    check_equal();
}

static bool was_started(const struct sender *s)
{
    (void)s;
    return false;
}

/* No lock keeps another host from starting the VM while its block devices are read. */
static void test_no_recovery_point_is_created_if_a_vm_starts_during_an_offline_disk_copy(void **state)
{
    const struct work_vm off = {.name = "a-vm"};
    struct sender to = {.target = &fake_site, .vm = &off, .stayed_off = was_started};
    struct err e = ERR_INIT;
    struct monitor monitor;
    struct source source;
    struct cycle *c = open_cycle(&source, &monitor);

    (void)state;
    guest_writes();
    c->to = &to;
    assert_int_equal(cycle_run_on_opened_vm(c, &e), RC_BUSY);
    assert_int_equal(site->at[site->now].newest, 0);
    free(source.xml);
    free(c);
    (void)close(monitor.fd);
    cycle_ok();
    check_equal();
}

/* No dirty bitmap covers the new part of the disk. */
static void test_all_blocks_are_compared_with_the_replica_after_a_disk_has_grown(void **state)
{
    (void)state;
    cycle_ok();
    size_there = 2 * DISK_SIZE;
    cycle_ok();
    assert_int_equal(site->asked, 0);
    size_there = DISK_SIZE;
    cycle_ok();
    size_there = 0;
    assert_int_equal(site->asked, 2 * DISK_SIZE / DELTA_BLOCK);
}

static void test_a_network_failure_during_replication_leaves_a_consistent_recovery_point(void **state)
{
    struct err e = ERR_INIT;

    (void)state;
    cycle_ok();
    for (int i = 0; i < 5; i++) {
        guest_writes();
        site->cut = i % 2;
        assert_int_equal(cycle(&e), i % 2 ? RC_OK : RC_UNREACHABLE);
        check_moment();
    }
    site->cut = -1;
    cycle_ok();
    check_equal();
}

static void test_unsent_changes_are_sent_later_even_if_their_delta_file_is_lost(void **state)
{
    struct err e = ERR_INIT;
    char command[200];

    (void)state;
    cycle_ok();
    for (int lost = 0; lost < 2; lost++) {
        guest_writes();
        site->cut = 0;
        site->slow = true;
        assert_int_equal(cycle(&e), RC_UNREACHABLE);
        if (lost) {
            (void)snprintf(command, sizeof command, "rm -r %s/.clusterd", vm.folder);
            assert_int_equal(run_shell_command(command), 0);
        }
        guest_writes();
        site->cut = -1;
        cycle_ok();
        check_moment();
    }
    assert_int_equal(site->asked, 0);
    check_equal();
}

/* The backlog is sent in parts, so the final point-in-time capture is small. */
static void test_a_large_backlog_of_changes_is_replicated_as_a_consistent_recovery_point(void **state)
{
    (void)state;
    cycle_ok();
    machine_io(&vm, "vda", "write -P 1 0 8M");
    machine_io(&vm, "vdb", "write -P 2 0 8M");
    written = 0;
    guest_writes();
    news.may_copy = true;
    cycle_ok();
    assert_true(site->asked > 0);
    check_moment();
    check_equal();
}

static void test_no_change_is_lost_if_there_is_no_space_for_the_delta_file(void **state)
{
    struct rlimit was, none;
    struct err e = ERR_INIT;

    (void)state;
    cycle_ok();
    guest_writes();
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &was), 0);
    none = was;
    none.rlim_cur = 300000; /* room for what QEMU puts aside, which is empty, not for the definition */
    (void)signal(SIGXFSZ, SIG_IGN);
    machine_io(&vm, "vda", "write -P 5 1M 1M");
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &none), 0);
    none.rlim_cur = 1000;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &none), 0);
    assert_int_equal(cycle(&e), RC_IO);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &was), 0);
    guest_writes();
    cycle_ok();
    check_equal();
}

/* Runs a cycle in a process of its own that is killed after so many µs; the guest writes all the while. */
static void killed_cycle(unsigned us, int by)
{
    pid_t pid = fork();

    if (pid == 0) {
        struct err e = ERR_INIT;

        _exit(cycle(&e) != RC_OK);
    }
    for (unsigned slept = 0; slept < us; slept += 5000) {
        guest_writes();
        (void)usleep(us - slept < 5000 ? us - slept : 5000);
    }
    (void)kill(pid, by);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* The service may stay stopped for days. */
static void test_a_terminated_replication_cycle_leaves_no_block_job_or_export_in_qemu(void **state)
{
    struct json_object *jobs, *exports;

    (void)state;
    cycle_ok();
    for (unsigned i = 0; i < moments; i++) {
        guest_writes();
        killed_cycle(80000 / moments * i, SIGTERM);
        assert_int_equal(qmp_call(&vm.qmp, "query-block-jobs", NULL, &jobs, NULL), RC_OK);
        assert_int_equal(qmp_call(&vm.qmp, "query-block-exports", NULL, &exports, NULL), RC_OK);
        assert_int_equal(json_object_array_length(jobs) + json_object_array_length(exports), 0);
        (void)json_object_put(jobs);
        (void)json_object_put(exports);
        check_moment();
    }
    cycle_ok();
    check_equal();
}

static void test_no_guest_write_is_lost_if_a_replication_cycle_is_killed(void **state)
{
    unsigned points = 0, takes;
    int64_t begin;

    (void)state;
    cycle_ok();
    guest_writes();
    begin = realtime_ms();
    cycle_ok();
    takes = (unsigned)(realtime_ms() - begin) * 1000;
    for (unsigned i = 0; i < moments; i++) {
        uint64_t before = site->at[site->now].newest;

        killed_cycle(takes * 3 / moments * (i * 7 % moments), SIGKILL);
        points += site->at[site->now].newest != before;
        check_moment();
        if (i % 4 == 2) { /* not after the last ones: a comparison would make up for what they lose */
            machine_stop(&vm, i % 8 == 2);
            machine_start(&vm);
        }
    }
    assert_true(points > 0 && points < moments); /* some got through, and some did not */
    cycle_ok();
    check_moment();
    check_equal();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_only_changed_blocks_are_sent, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_all_blocks_are_compared_with_the_replica_if_dirty_bitmaps_are_lost, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_no_recovery_point_is_created_if_a_vm_starts_during_an_offline_disk_copy, setup, teardown),
        cmocka_unit_test_setup_teardown(test_all_blocks_are_compared_with_the_replica_after_a_disk_has_grown,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_a_network_failure_during_replication_leaves_a_consistent_recovery_point, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unsent_changes_are_sent_later_even_if_their_delta_file_is_lost,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_a_large_backlog_of_changes_is_replicated_as_a_consistent_recovery_point, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_change_is_lost_if_there_is_no_space_for_the_delta_file, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            test_a_terminated_replication_cycle_leaves_no_block_job_or_export_in_qemu, setup, teardown),
        cmocka_unit_test_setup_teardown(test_no_guest_write_is_lost_if_a_replication_cycle_is_killed, setup,
                                        teardown),
    };

    moments *= argc > 1 && strcmp(argv[1], "all") == 0 ? 3 : 1;
    site = mmap(NULL, sizeof *site, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return site == MAP_FAILED ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
