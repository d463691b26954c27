/* The VM agent finds a VM's QEMU process by scanning /proc. It treats the process as stopped only when no
 * thread remains that could write to the VM's disks (C4). */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agents/base/qemu.h"
#include "common/rc.h"
#include "tests/agents/folder.h"

#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"

static void *forever(void *unused)
{
    for (;;) {
        (void)pause();
    }
    return unused;
}

/* What spawn() runs. */
static int play(char **argv)
{
    const char *how = argv[1];
    pthread_t thread;

    (void)alarm(60); /* a test that fails does not get as far as to end it */
    if (strcmp(how, "half") == 0) {
        if (pthread_create(&thread, NULL, forever, NULL) != 0) {
            return 1;
        }
        pthread_exit(NULL);
    }
    if (strcmp(how, "nameless") == 0) {
        (void)raise(SIGSTOP);
        (void)usleep(200000);
        memset(argv[2], 0, strlen(argv[2]));
    }
    (void)forever(NULL);
    return 0;
}

static void name_and_uuid_are_parsed_from_qemus_arguments(void **unused)
{
    static const char args[] = "/usr/bin/qemu-system-x86_64\0-name\0guest=a,,b,debug-threads=on\0-uuid\0"
                               "0F0E0D0C-0b0a-0908-0706-050403020100\0-S";
    static const char grep[] = "grep\0" UUID, cut[] = "qemu\0-uuid\0" UUID;
    struct qemu q;

    (void)unused;
    assert_true(qemu_parse(args, sizeof args, &q));
    assert_string_equal(q.uuid, UUID);
    assert_string_equal(q.name, "a,b");
    assert_false(qemu_parse(grep, sizeof grep, &q));
    assert_false(qemu_parse(cut, sizeof cut - 1, &q)); /* its last argument does not end */
    assert_false(qemu_parse("", 0, &q));
}

/* Another run of this test, here or in another checkout, has other processes. */
static const char *own_uuid(char kind)
{
    static char uuid[37];

    (void)snprintf(uuid, sizeof uuid, "%08x-0000-0000-0000-%011d%c", (unsigned)getpid(), 0, kind);
    return uuid;
}

/* This program again as a process whose arguments look like a QEMU's. */
static pid_t spawn(const char *how, const char *uuid)
{
    pid_t pid = fork();

    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* a test that fails leaves nobody behind */
        (void)execl("/proc/self/exe", "qemu", how, "-uuid", uuid, (char *)NULL);
        _exit(1);
    }
    return pid;
}

static void wait_found(const char *uuid, pid_t pid)
{
    for (int i = 0; i < 200 && qemu_find(uuid) != pid; i++) {
        (void)usleep(5000);
    }
    assert_int_equal(qemu_find(uuid), pid);
}

static void a_qemu_process_is_found_by_uuid_or_open_image_until_it_exits(void **unused)
{
    char path[] = "/tmp/clusterd-image-XXXXXX";
    int fd = mkstemp(path); /* its image: it inherits the descriptor */
    const char *uuid = own_uuid('a');
    pid_t pid = spawn("sleep", uuid);
    struct qemu q;

    (void)unused;
    wait_found(uuid, pid);
    assert_int_equal(qemu_with_file(path, &q), 1);
    assert_int_equal(q.pid, pid);
    assert_int_equal(qemu_with_file("/proc/self/exe", &q), 0);
    assert_int_equal(close(fd) | unlink(path), 0);
    for (int i = 0; i < 200 && qemu_memory(pid) < 64 << 10; i++) { /* it may only have begun */
        (void)usleep(5000);
    }
    assert_in_range(qemu_memory(pid), 64 << 10, 1 << 30);
    assert_in_range(time(NULL) - qemu_began(pid) + 2, 0, 30);
    assert_int_equal(qemu_began(-1), 0);
    assert_int_equal(qemu_wait_end(uuid, 20), pid);
    qemu_signal(uuid, SIGKILL);
    assert_int_equal(qemu_wait_end(uuid, 2000), 0); /* not reaped by us yet: but it can write no more */
    assert_int_equal(qemu_find(uuid), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* C4: after SIGKILL, the main thread can be gone while another one still hangs in a write. */
static void a_qemu_is_considered_running_while_any_of_its_threads_is_alive(void **unused)
{
    const char *uuid = own_uuid('b');
    pid_t pid = spawn("half", uuid);
    char path[64], text[8];
    int fd;

    (void)unused;
    wait_found(uuid, pid); /* in the moment of its exec it has no arguments either */
    (void)snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    for (int i = 0; i < 200; i++) { /* until its first thread is a zombie without arguments */
        fd = open(path, O_RDONLY);
        assert_true(fd >= 0);
        if (read(fd, text, sizeof text) == 0) {
            i = 200;
        }
        (void)close(fd);
        (void)usleep(5000);
    }
    assert_int_equal(qemu_find(uuid), pid);
    assert_int_equal(qemu_wait_end(uuid, 20), pid);
    qemu_signal(uuid, SIGKILL);
    assert_int_equal(qemu_wait_end(uuid, 2000), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* C4: an exiting process loses its arguments before it is gone. */
static void waiting_for_a_qemu_to_exit_continues_after_its_cmdline_becomes_empty(void **unused)
{
    const char *uuid = own_uuid('c');
    pid_t pid = spawn("nameless", uuid);

    (void)unused;
    wait_found(uuid, pid);
    assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid); /* it waits for us */
    assert_int_equal(kill(pid, SIGCONT), 0);
    assert_int_equal(qemu_wait_end(uuid, 600), pid);
    assert_int_equal(qemu_find(uuid), 0);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void the_domain_name_is_derived_from_the_path_of_a_qemu_pid_file(void **unused)
{
    char name[16];

    (void)unused;
    assert_true(qemu_pidfile("/run/libvirt/qemu/web 1.pid", name, sizeof name));
    assert_string_equal(name, "web 1");
    assert_true(qemu_pidfile("/run/libvirt/qemu/a.pid.b.pid (deleted)", name, sizeof name));
    assert_string_equal(name, "a.pid.b");
    assert_false(qemu_pidfile("/run/libvirt/qemu/slirp/1-web.pid", name, sizeof name));
    assert_false(qemu_pidfile("/run/libvirt/qemu/web.xml", name, sizeof name));
    assert_false(qemu_pidfile("/run/libvirt/qemu/a-name-that-is-too-long.pid", name, sizeof name));
    assert_false(qemu_pidfile("/run/libvirt/qemu/", name, sizeof name));
    assert_false(qemu_pidfile("pipe:[1]", name, sizeof name));
}

/* A process of a /proc of the test's own: its flags say that it exits, and it has no arguments. */
static void put_exiting(const char *pid, const char *holds)
{
    char name[64], fd[64];

    (void)snprintf(name, sizeof name, "proc/%s/cmdline", pid);
    put(name, "");
    (void)snprintf(name, sizeof name, "proc/%s/stat", pid);
    put(name, "7 (qemu) Z 1 1 1 0 -1 4 0");
    (void)snprintf(name, sizeof name, "proc/%s/task/%s/cmdline", pid, pid);
    put(name, "");
    (void)snprintf(fd, sizeof fd, "proc/%s/task/%s/fd", pid, pid);
    assert_int_equal(mkdir(in_dir(fd), 0700), 0);
    (void)snprintf(fd, sizeof fd, "proc/%s/task/%s/fd/3", pid, pid);
    assert_int_equal(symlink(holds, in_dir(fd)), 0);
}

/* C3, S2: the remains of one VM's QEMU must not make the state of other VMs unknown. */
static void a_running_qemu_is_found_even_while_an_unidentifiable_qemu_is_exiting(void **unused)
{
    static const char args[] = "qemu\0-uuid\0" UUID;
    const char *other = "11111111-1111-1111-1111-111111111111";
    struct qemu *list;
    char path[256];
    int fd;

    (void)unused;
    put("proc/8/cmdline", "");
    put("proc/8/stat", "8 (qemu) S 1 1 1 0 -1 0 0");
    fd = open(in_dir("proc/8/cmdline"), O_WRONLY);
    assert_int_equal(write(fd, args, sizeof args), sizeof args);
    (void)close(fd);
    put_exiting("6", "/dev/null");
    (void)snprintf(path, sizeof path, "%s", in_dir("proc"));
    assert_int_equal(qemu_scan_in(path, other, &list), 0);
    put_exiting("7", "/run/libvirt/qemu/no such domain.pid");
    assert_int_equal(qemu_scan_in(path, UUID, &list), 1);
    assert_int_equal(list->pid, 8);
    assert_false(list->exits);
    free(list);
    assert_int_equal(qemu_scan_in(path, other, &list), RC_IO);
    assert_null(list);
    assert_int_equal(qemu_scan_in(path, NULL, &list), RC_IO);
    assert_null(list);
    put("root/var/log/libvirt/qemu/no such domain.log", "-uuid 11111111-1111-1111-1111-111111111111 \\\n");
    assert_int_equal(symlink(in_dir("root"), in_dir("proc/7/task/7/root")), 0);
    assert_int_equal(qemu_scan_in(path, other, &list), 1);
    assert_int_equal(list->pid, 7);
    assert_true(list->exits);
    free(list);
    assert_int_equal(qemu_scan_in(path, NULL, &list), 2);
    free(list);
}

static void a_process_that_exits_does_not_count_as_running_without_its_disk(void **unused)
{
    const char *uuid = own_uuid('f');
    pid_t pid = spawn("sleep", uuid), killer;
    struct stat disk;

    (void)unused;
    wait_found(uuid, pid);
    put("closed.img", "");
    assert_int_equal(stat(in_dir("closed.img"), &disk), 0);
    assert_true(qemu_runs_without_file(pid, &disk));
    killer = fork();
    if (killer == 0) {
        (void)usleep(100000);
        _exit(kill(pid, SIGKILL));
    }
    assert_false(qemu_runs_without_file(pid, &disk));
    assert_int_equal(waitpid(killer, NULL, 0), killer);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

int main(int argc, char **argv)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(name_and_uuid_are_parsed_from_qemus_arguments),
        cmocka_unit_test(a_qemu_process_is_found_by_uuid_or_open_image_until_it_exits),
        cmocka_unit_test(a_qemu_is_considered_running_while_any_of_its_threads_is_alive),
        cmocka_unit_test(waiting_for_a_qemu_to_exit_continues_after_its_cmdline_becomes_empty),
        cmocka_unit_test(the_domain_name_is_derived_from_the_path_of_a_qemu_pid_file),
        cmocka_unit_test(a_running_qemu_is_found_even_while_an_unidentifiable_qemu_is_exiting),
        cmocka_unit_test(a_process_that_exits_does_not_count_as_running_without_its_disk),
    };

    if (argc > 1) {
        return play(argv);
    }
    return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
