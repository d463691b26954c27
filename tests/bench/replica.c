/* Measures what replication costs the sending host. The receiving site is simulated, and accepts everything.
 *
 *   replica cycles VMS ROUNDS    each paused QEMU in turn writes 10 MiB and runs a cycle
 *   replica writes               the latency of 4 KiB writes, alternately with one cycle per second and none
 *   replica compare              compares 1 GiB with an identical replica, after the dirty bitmaps were lost
 *   replica domain UUID VOLUME   runs two cycles for a VM of this host's libvirt, spooling to that volume */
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
#include <time.h>
#include <unistd.h>

#include "common/rc.h"
#include "replica/send/cycle_impl.h"
#include "tests/replica/machine.h"
#include "../unit/shell_command.h"

#define VMS_MAX 200
#define CHANGED "10M"
#define GIB     (1ull << 30)

/* ---- the other site ---- */

static struct replica_state there;
static uint64_t stored;
static struct block_sum sums[2 * GIB / DELTA_BLOCK];

static int get_state(struct sender *s, struct replica_state *out, struct err *e)
{
    (void)s;
    (void)e;
    *out = there;
    return RC_OK;
}

static int store_delta(struct sender *s, int fd, const struct delta_head *head,
                       void (*progress)(void *ctx, uint64_t bytes), void *ctx, struct err *e)
{
    (void)s;
    (void)progress;
    (void)ctx;
    (void)e;
    there = (struct replica_state){.there = true, .newest = head->last ? head->point : there.newest};
    there.coming = head->last ? 0 : head->point;
    stored += (uint64_t)lseek(fd, 0, SEEK_END);
    return RC_OK;
}

static int get_checksums(struct sender *s, const char *disk, uint64_t first, size_t n, struct block_sum *out,
                         struct err *e)
{
    (void)s;
    (void)e;
    memset(out, 0, n * sizeof *out);
    if (strcmp(disk, "vda") == 0) {
        memcpy(out, sums + first, n * sizeof *out);
    }
    return RC_OK;
}

static const struct sender_target fake_site = {get_state, store_delta, get_checksums};

/* ---- figures ---- */

struct cost {
    double ms, own_ms, qemu_ms;
};

static double own_cpu_ms(void)
{
    struct rusage u;

    (void)getrusage(RUSAGE_SELF, &u);
    return (double)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) * 1e3 +
           (double)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) / 1e3;
}

/* By the scheduler's count, in nanoseconds, of all its threads. */
static double cpu_ms(pid_t pid)
{
    char command[100];
    double ns = 0;
    FILE *f;

    (void)snprintf(command, sizeof command,
                   "cat /proc/%d/task/*/schedstat 2>/dev/null | awk '{s += $1} END {print s}'", (int)pid);
    f = popen(command, "re");
    assert_true(f != NULL && fscanf(f, "%lf", &ns) == 1);
    (void)pclose(f);
    return ns / 1e6;
}

static double now_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static int compare_doubles(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return x < y ? -1 : x > y;
}

static double median(const struct cost *cost, size_t n, size_t at)
{
    double *v = malloc(n * sizeof *v), m;

    assert_non_null(v);
    for (size_t i = 0; i < n; i++) {
        v[i] = *(const double *)((const char *)&cost[i] + at);
    }
    qsort(v, n, sizeof *v, compare_doubles);
    m = v[n / 2];
    free(v);
    return m;
}

static void print(const char *what, const struct cost *cost, size_t n)
{
    printf("%-10s %4zu times: %7.1f ms; CPU: %6.1f ms of the cycle, %6.1f ms of QEMU\n", what, n,
           median(cost, n, offsetof(struct cost, ms)), median(cost, n, offsetof(struct cost, own_ms)),
           median(cost, n, offsetof(struct cost, qemu_ms)));
}

/* ---- cycles ---- */

static struct cost cycle(const struct machine *m, struct replica_state *state)
{
    struct cycle *c = calloc(1, sizeof *c);
    struct cycle_status news = {.may_copy = true};
    struct cost cost = {now_ms(), own_cpu_ms(), cpu_ms(m->pid)};
    struct err e = ERR_INIT;
    struct monitor monitor;
    struct source source;

    assert_non_null(c);
    there = *state;
    c->there = there;
    c->news = &news;
    c->vm = &source;
    c->large = CYCLE_LARGE;
    assert_int_equal(spool_open(&c->spool, m->folder, "a-vm", NULL), RC_OK);
    machine_source(m, &source, &monitor, c->spool.folder);
    if (cycle_run_on_opened_vm(c, &e) != RC_OK) {
        fail_msg("%s", e.msg);
    }
    (void)close(monitor.fd);
    free(source.xml);
    free(c);
    *state = there;
    cost.ms = now_ms() - cost.ms;
    cost.own_ms = own_cpu_ms() - cost.own_ms;
    cost.qemu_ms = cpu_ms(m->pid) - cost.qemu_ms;
    return cost;
}

/* Noise, so that packing does not help. */
static void make_noise(const char *path, const char *size)
{
    char command[300];

    (void)snprintf(command, sizeof command, "head -c %s /dev/urandom >%s", size, path);
    assert_int_equal(run_shell_command(command), 0);
}

static void run_cycles(size_t vms, size_t rounds)
{
    struct machine *vm = calloc(vms, sizeof *vm);
    struct replica_state *state = calloc(vms, sizeof *state);
    struct cost *cost = calloc(vms * rounds, sizeof *cost);
    char noise[] = "/tmp/noise.XXXXXX", command[100];
    double begin;

    assert_true(vm != NULL && state != NULL && cost != NULL && close(mkstemp(noise)) == 0);
    make_noise(noise, CHANGED);
    for (size_t i = 0; i < vms; i++) {
        machine_make(&vm[i], "/tmp", "1G");
        machine_start(&vm[i]);
        (void)cycle(&vm[i], &state[i]);
    }
    stored = 0;
    begin = now_ms();
    for (size_t r = 0; r < rounds; r++) {
        for (size_t i = 0; i < vms; i++) {
            (void)snprintf(command, sizeof command, "write -s %s %zuM " CHANGED, noise, 64 * (r % 10 + 1));
            machine_io(&vm[i], r % 2 ? "vda" : "vdb", command);
            cost[r * vms + i] = cycle(&vm[i], &state[i]);
        }
    }
    print("changed", cost, vms * rounds);
    printf("%.4f bytes stored for each that has changed; all in %.1f s\n",
           (double)stored / ((double)(vms * rounds) * 10 * (1 << 20)), (now_ms() - begin) / 1e3);
    for (size_t i = 0; i < vms; i++) {
        cost[i] = cycle(&vm[i], &state[i]);
    }
    print("idle", cost, vms);
    for (size_t i = 0; i < vms; i++) {
        machine_drop(&vm[i]);
    }
    (void)unlink(noise);
    free(vm);
    free(state);
    free(cost);
}

#define WRITES 2000 /* with cycles, and as many without */
#define TURNS  10   /* … in which they are made */

[[noreturn]] static void cycles_each_second(const struct machine *m, struct replica_state *state)
{
    for (;;) {
        (void)cycle(m, state);
        (void)usleep(1000000);
    }
}

/* Through QEMU's monitor, which takes its own time in both cases. */
static double write_ms(struct machine *vm, unsigned number)
{
    double begin = now_ms();
    char command[64];

    (void)snprintf(command, sizeof command, "write -P %u %uk 4k", number % 250 + 1,
                   number * 7919 % 16000 * 64);
    machine_io(vm, "vda", command);
    return now_ms() - begin;
}

static void run_writes(void)
{
    static double took[2][WRITES];
    struct replica_state *state =
        mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct machine vm;

    assert_true(state != MAP_FAILED);
    machine_make(&vm, "/tmp", "1G");
    machine_start(&vm);
    machine_io(&vm, "vda", "write -P 1 0 1000M");
    (void)cycle(&vm, state);
    for (unsigned turn = 0; turn < 2 * TURNS; turn++) {
        bool with = turn % 2 == 1;
        pid_t pid = with ? fork() : -1;

        if (pid == 0) {
            cycles_each_second(&vm, state);
        }
        for (unsigned i = turn / 2 * (WRITES / TURNS); i < (turn / 2 + 1) * (WRITES / TURNS); i++) {
            took[with][i] = write_ms(&vm, i);
            (void)usleep(5000);
        }
        if (with) {
            (void)kill(pid, SIGKILL);
            (void)waitpid(pid, NULL, 0);
        }
    }
    for (int with = 0; with < 2; with++) {
        qsort(took[with], WRITES, sizeof(double), compare_doubles);
        printf("%s: %.2f ms, 99 %%: %.2f ms, the longest %.1f ms\n", with ? "with cycles" : "without",
               took[with][WRITES / 2], took[with][WRITES * 99 / 100], took[with][WRITES - 1]);
    }
    machine_drop(&vm);
}

static void remember(const struct machine *m)
{
    static char block[DELTA_BLOCK];
    char path[200];
    int fd;

    (void)snprintf(path, sizeof path, "%s/vda.raw", m->folder);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    for (size_t i = 0; read(fd, block, sizeof block) == sizeof block; i++) {
        sums[i] = compute_block_checksum(block, sizeof block);
    }
    (void)close(fd);
}

static void run_compare(void)
{
    struct replica_state state = {.there = true, .newest = 1};
    struct machine vm;
    struct cost cost[5];
    char path[200];

    machine_make(&vm, "/tmp", "1G");
    (void)snprintf(path, sizeof path, "%s/vda.raw", vm.folder);
    make_noise(path, "1G");
    machine_start(&vm);
    remember(&vm);
    for (size_t i = 0; i < 5; i++) {
        state.newest = 1; /* no mark has that number */
        cost[i] = cycle(&vm, &state);
    }
    print("1 GiB", cost, 5);
    machine_drop(&vm);
}

/* ---- with libvirt ---- */

static void run_domain(const char *uuid, const char *volume)
{
    struct work_vm vm = {.every_ms = 30000};
    struct sender to = {.target = &fake_site, .vm = &vm};

    (void)snprintf(vm.uuid, sizeof vm.uuid, "%s", uuid);
    (void)snprintf(vm.folder, sizeof vm.folder, "%s", volume);
    for (int i = 0; i < 3; i++) {
        struct cycle_status news = {.may_copy = true};
        struct err e = ERR_INIT;
        double begin = now_ms(), cpu = own_cpu_ms();
        int rc = cycle_run(&to, &news, &e);

        printf("%s: %.1f ms, CPU %.1f ms, %llu bytes%s%s\n", rc_key(rc), now_ms() - begin, own_cpu_ms() - cpu,
               (unsigned long long)stored, e.msg[0] != '\0' ? ": " : "", e.msg);
        stored = 0;
    }
}

int main(int argc, char **argv)
{
    size_t vms = argc == 4 ? strtoul(argv[2], NULL, 10) : 0;

    if (argc == 4 && strcmp(argv[1], "cycles") == 0 && vms > 0 && vms <= VMS_MAX) {
        run_cycles(vms, strtoul(argv[3], NULL, 10));
    } else if (argc == 2 && strcmp(argv[1], "writes") == 0) {
        run_writes();
    } else if (argc == 2 && strcmp(argv[1], "compare") == 0) {
        run_compare();
    } else if (argc == 4 && strcmp(argv[1], "domain") == 0) {
        run_domain(argv[2], argv[3]);
    } else {
        (void)fprintf(stderr, "usage: replica cycles VMS ROUNDS | writes | compare | domain UUID VOLUME\n");
        return 2;
    }
    return 0;
}
