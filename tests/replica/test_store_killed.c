/* The tests kill the process that stores a VM's replica, just before or after a file operation. Every
 * recovery point must stay intact, and a retry must give the same result as an uninterrupted run. By default,
 * every seventh possible kill point is tried; the argument `all` tries each one. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <libnbd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/base/program.h"
#include "common/rc.h"
#include "fake_storage.h"
#include "model.h"
#include "../unit/shell_command.h"

#define MIB (1ull << 20)

static struct model m;
static struct err e;
static unsigned stride = 7;
static bool fails_over; /* the work is a failover instead */

static void ok(int rc)
{
    if (rc != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
}

/* ---- dying ---- */

static unsigned left; /* steps until then; 0: never */
/* Or: as soon as a file gets its name after changes have been deleted. */
static bool once_deleted, deleted;

static void step(void)
{
    if (left > 0 && --left == 0) {
        (void)kill(getpid(), SIGKILL);
    }
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __real_rename(const char *from, const char *to);
int __wrap_rename(const char *from, const char *to);
int __real_unlink(const char *path);
int __wrap_unlink(const char *path);
int __real_nbd_pwrite(struct nbd_handle *h, const void *data, size_t len, uint64_t at, uint32_t flags);
int __wrap_nbd_pwrite(struct nbd_handle *h, const void *data, size_t len, uint64_t at, uint32_t flags);
int __real_nbd_flush(struct nbd_handle *h, uint32_t flags);
int __wrap_nbd_flush(struct nbd_handle *h, uint32_t flags);
int __real_program_run(const char *const *args, struct err *err);
int __wrap_program_run(const char *const *args, struct err *err);

int __wrap_rename(const char *from, const char *to)
{
    int rc;

    left = once_deleted && deleted ? 1 : left;
    step();
    rc = __real_rename(from, to);
    step();
    return rc;
}

int __wrap_unlink(const char *path)
{
    step();
    deleted |= strstr(path, ".delta") != NULL;
    return __real_unlink(path);
}

int __wrap_nbd_pwrite(struct nbd_handle *h, const void *data, size_t len, uint64_t at, uint32_t flags)
{
    static unsigned n;

    if (n++ % 4 == 0) {
        step();
    }
    return __real_nbd_pwrite(h, data, len, at, flags);
}

int __wrap_nbd_flush(struct nbd_handle *h, uint32_t flags)
{
    step();
    return __real_nbd_flush(h, flags);
}

/* The process dies while qemu-img works. That one goes on, or dies a moment later as well. */
static void die_beside(const char *const *args, bool alone)
{
    pid_t pid = fork();

    if (pid == 0) {
        (void)setpgid(0, 0);
        _exit(__real_program_run(args, NULL) != RC_OK);
    }
    if (!alone) {
        (void)usleep(3000);
        (void)kill(-pid, SIGKILL);
    }
    (void)kill(getpid(), SIGKILL);
}

int __wrap_program_run(const char *const *args, struct err *err)
{
    step();
    if (left == 1 || left == 2) {
        die_beside(args, left == 1);
    }
    left -= left > 2 ? 2 : 0;
    return __real_program_run(args, err);
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* ---- what is disturbed ---- */

/* The next point: it stays as a recovery point, a disk grows, one is new, and the oldest point has to go. */
static int work(void)
{
    struct store s;
    AUTO_FREE char *xml = NULL;
    int rc = store_open(&s, m.folder, false, &e);

    if (rc == RC_OK && s.newest < m.point) {
        rc = model_send(&m, &s, s.newest, &e);
    }
    if (rc == RC_OK) {
        rc = fails_over ? store_fail_over_to_point(&s, 0, &xml, &e) : store_apply_deltas_and_prune(&s, &e);
    }
    store_close(&s);
    return rc;
}

static void prepare(bool on_devices)
{
    char storage[300];
    struct store s;

    model_begin(&m, 3, 2 * MIB);
    model_add_disk(&m, "vdb", MIB);
    ok(store_open(&s, m.folder, true, &e));
    (void)snprintf(storage, sizeof storage, FAKE_STORAGE "%s", m.folder); /* copy() includes the devices */
    ok(store_choose_storage(&s, on_devices ? storage : "", "", &e));
    s.keep = 2;
    for (unsigned i = 0; i < 5; i++) {
        uint64_t base = s.newest;

        model_step(&m, 10, 30);
        ok(model_send(&m, &s, base, &e));
        ok(i < 4 ? store_apply_deltas_and_prune(&s, &e) : RC_OK);
    }
    store_close(&s);
    model_resize_disk(&m, "vda", 3 * MIB);
    model_add_disk(&m, "vdc", MIB);
    model_step(&m, 20, 40);
}

static void copy(const char *from, const char *to)
{
    char command[900];

    (void)snprintf(command, sizeof command, "rm -rf %s && cp -a %s %s", to, from, to);
    assert_int_equal(run_shell_command(command), 0);
}

/* False: it has come to its end. */
static bool die_at(unsigned n)
{
    int status;
    pid_t pid = fork();

    if (pid == 0) {
        left = n;
        deleted = false;
        _exit(work() == RC_OK ? 0 : 1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status) || (WIFEXITED(status) && WEXITSTATUS(status) == 0));
    return WIFSIGNALED(status);
}

static unsigned images(void)
{
    char command[400];
    unsigned n = 0;
    FILE *f;

    (void)snprintf(command, sizeof command, "ls %s | wc -l", m.folder);
    f = popen(command, "re");
    assert_true(f != NULL && fscanf(f, "%u", &n) == 1);
    (void)pclose(f);
    return n;
}

/* What it has left is whole, and the next one ends its work. */
static void go_on(unsigned files)
{
    struct store s;

    ok(store_open(&s, m.folder, false, &e));
    assert_in_range(s.newest, m.point - 1, m.point);
    model_check(&m, &s, s.newest);
    store_close(&s);
    ok(work());
    ok(store_open(&s, m.folder, false, &e));
    model_check(&m, &s, m.point);
    assert_int_equal(s.points, 2);
    store_close(&s);
    assert_int_equal(images(), files);
}

static void all_recovery_points_survive_a_kill_of_the_store_process_at_any_step(void **unused)
{
    char before[300];
    unsigned n = 1, files;

    (void)unused;
    prepare(false);
    (void)snprintf(before, sizeof before, "%s.before", m.folder);
    copy(m.folder, before);
    ok(work());
    files = images();
    for (copy(before, m.folder); die_at(n); n += stride, copy(before, m.folder)) {
        go_on(files);
    }
    print_message("%u steps\n", n);
    assert_true(n > 50);
    copy(before, m.folder);
    once_deleted = true;
    assert_true(die_at(0));
    once_deleted = false;
    go_on(files);
    model_end(&m);
}

/* Kills the work at its steps, and checks what the next attempt makes of it. */
static void kill_work_on_devices(void (*check)(unsigned files))
{
    char before[300];
    unsigned files;

    (void)snprintf(before, sizeof before, "%s.before", m.folder);
    copy(m.folder, before);
    ok(work());
    files = images();
    copy(before, m.folder);
    for (unsigned n = 2; die_at(n); n += stride > 1 ? 6 * stride : 1, copy(before, m.folder)) {
        check(files);
    }
    copy(before, m.folder);
}

static void repeat_failover(unsigned files)
{
    struct store s;

    ok(work());
    ok(store_open(&s, m.folder, false, &e));
    assert_int_equal(s.has->layers, 1);
    model_check(&m, &s, m.point);
    store_close(&s);
    assert_int_equal(images(), files);
}

static void killing_the_store_process_neither_corrupts_nor_leaks_a_block_device(void **unused)
{
    (void)unused;
    prepare(true);
    kill_work_on_devices(go_on);
    fails_over = true;
    kill_work_on_devices(repeat_failover);
    model_end(&m);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_recovery_points_survive_a_kill_of_the_store_process_at_any_step),
        cmocka_unit_test(killing_the_store_process_neither_corrupts_nor_leaks_a_block_device)};

    stride = argc > 1 && strcmp(argv[1], "all") == 0 ? 1 : stride;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
