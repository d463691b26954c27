/* A failover drill crashes a host on purpose, to check that a test VM recovers without losing a disk write
 * (N9). The drill must refuse to crash a host that runs unmanaged VMs, or services that other hosts need.
 * These tests use a fake root directory, so they cannot crash the real kernel. */
#include "folder.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/host_storage.h"
#include "common/rc.h"
#include "host/drill.h"

#define UUID "11111111-2222-3333-4444-555555555555"

static struct err err;

static off_t size_of(const char *name)
{
    struct stat st;

    return stat(in_dir(name), &st) == 0 ? st.st_size : -1;
}

static void write_at(const char *name, off_t offset, const void *data, size_t len)
{
    int fd = open(in_dir(name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_int_equal(pwrite(fd, data, len, offset), len);
    assert_int_equal(close(fd), 0);
}

static void assert_refused(int rc, const char *words)
{
    assert_int_not_equal(rc, 0);
    assert_non_null(strstr(err.msg, words));
}

static void a_failover_drill_crashes_the_kernel_of_a_host_but_never_of_a_container(void **unused)
{
    (void)unused;
    put("proc/sysrq-trigger", "");
    put("proc/self/ns/other", "");
    assert_refused(drill_crash_kernel(dir, &err), "container");
    assert_int_equal(symlink("pid:[4026532001]", in_dir("proc/self/ns/pid")), 0);
    assert_refused(drill_crash_kernel(dir, &err), "container");
    assert_int_equal(unlink(in_dir("proc/self/ns/pid")), 0);
    assert_int_equal(symlink("pid:[4026531836]", in_dir("proc/self/ns/pid")), 0);
    put("run/systemd/container", "podman\n");
    assert_refused(drill_crash_kernel(dir, &err), "container");
    assert_int_equal(size_of("proc/sysrq-trigger"), 0);

    assert_int_equal(unlink(in_dir("run/systemd/container")), 0);
    assert_int_equal(drill_crash_kernel(dir, &err), 0);
    assert_int_equal(size_of("proc/sysrq-trigger"), 1);
}

#define RUN(name, arguments)                                                                                 \
    (put("proc/7/comm", name "\n"), put("proc/7/cmdline", ""),                                               \
     write_at("proc/7/cmdline", 0, arguments, sizeof(arguments)))

static void a_failover_drill_refuses_a_host_with_unmanaged_vms_or_shared_services(void **unused)
{
    (void)unused;
    RUN("qemu-system-x86", "/usr/bin/qemu-system-x86_64\0-name\0guest=web1\0-uuid\0" UUID);
    assert_int_equal(drill_check_host_is_idle(dir, UUID " " DRILL_CANARY_UUID, 0, &err), 0);
    assert_refused(drill_check_host_is_idle(dir, DRILL_CANARY_UUID, 0, &err), "another QEMU (process 7)");
    RUN("qemu-system-x86", "qemu-system-x86_64\0-m\0001G");
    assert_refused(drill_check_host_is_idle(dir, UUID, 0, &err), "another QEMU");
    RUN("corosync-qnetd", "/usr/bin/corosync-qnetd\0-f");
    assert_refused(drill_check_host_is_idle(dir, "", 0, &err), "corosync-qnetd");
    RUN("qemu-system-x86", "/usr/bin/qemu-system-x86_64\0-machine\0none,accel=kvm:tcg");
    put("proc/fs/nfsd/threads", "8\n");
    assert_int_equal(drill_check_host_is_idle(dir, "", 0, &err), 0);
    put("var/lib/nfs/etab", "/srv *(rw)\n");
    assert_refused(drill_check_host_is_idle(dir, "", 0, &err), "NFS server");
    put("sys/block/drbd0/size", "1\n");
    assert_refused(drill_check_host_is_idle(dir, "", SERVES_UNCHECKED, &err), "DRBD");
    assert_int_equal(drill_check_host_is_idle(dir, "", SERVES_UNCHECKED | SERVES_DRBD, &err), 0);
}

/* Checks the disk while a child process plays the guest. */
static int check_canary(uint32_t boots, uint32_t counter_at_boot)
{
    struct canary_record record = {counter_at_boot, boots, counter_at_boot};
    pid_t guest = fork();
    int rc;

    for (unsigned i = 0; guest == 0 && i < 1000; i++) {
        record.counter++;
        write_at("canary.raw", (off_t)CANARY_RECORD_SECTOR * 512, &record, sizeof record);
        (void)usleep(20000);
    }
    if (guest == 0) {
        _exit(0);
    }
    assert_true(guest > 0);
    rc = canary_check(in_dir("canary.raw"), 2, 20000, &err);
    assert_int_equal(kill(guest, SIGKILL), 0);
    assert_int_equal(waitpid(guest, NULL, 0), guest);
    return rc;
}

static void a_failover_drill_detects_that_its_test_vm_lost_an_acknowledged_disk_write(void **unused)
{
    size_t size;

    (void)unused;
    if (canary_boot_code(&size) == NULL) {
        skip();
    }
    assert_in_range(size, 1, 446); /* the partition table follows */
    assert_int_equal(canary_create_disk(in_dir("canary.raw"), &err), 0);
    assert_refused(canary_check(in_dir("canary.raw"), 1, 100, &err), "does not write");
    assert_refused(check_canary(2, 0x1f), "lost a file");
    put("serial.log", "0000");
    assert_refused(canary_store_acknowledgement(in_dir("canary.raw"), in_dir("serial.log"), &err),
                   "no acknowledgement");
    put("serial.log", "1d\n0000001e\n0000001f\n0000002");
    assert_int_equal(canary_store_acknowledgement(in_dir("canary.raw"), in_dir("serial.log"), &err), 0);
    assert_int_equal(check_canary(2, 0x1f), 0);
    assert_refused(check_canary(2, 0x1e), "acknowledged write 31, but found only write 30");
    assert_refused(check_canary(3, 0x1f), "3 boots instead of 2");

    assert_int_equal(canary_delete_disk(in_dir("canary.raw"), &err), 0);
    assert_int_equal(size_of("canary.raw"), -1);
    assert_int_equal(size_of("canary.raw.acknowledged"), -1);
}

static void a_failover_drill_refuses_to_overwrite_or_delete_an_unrelated_file(void **unused)
{
    (void)unused;
    put("other.raw", "data");
    assert_int_equal(canary_create_disk(in_dir("other.raw"), &err), RC_REFUSED);
    assert_refused(canary_delete_disk(in_dir("other.raw"), &err), "not the disk of a canary");
    assert_int_equal(size_of("other.raw"), 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failover_drill_crashes_the_kernel_of_a_host_but_never_of_a_container),
        cmocka_unit_test(a_failover_drill_refuses_a_host_with_unmanaged_vms_or_shared_services),
        cmocka_unit_test(a_failover_drill_detects_that_its_test_vm_lost_an_acknowledged_disk_write),
        cmocka_unit_test(a_failover_drill_refuses_to_overwrite_or_delete_an_unrelated_file)};

    return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
