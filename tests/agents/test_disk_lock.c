/* Disk locks prevent two VMs from using the same shared block device (C7). Two hosts may hold the same lock
 * only during a live migration. Each node holds its locks in its own lock file on shared storage. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rc.h"
#include "agents/disk/disk_lock.h"
#include "shell.h"

static char dir[] = "/tmp/disk-lock.XXXXXX";
static struct err e;

static int set_up(void **unused)
{
    (void)unused;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(setenv("D", dir, 1), 0);
    make("cd $D && touch node1.stamp node2.stamp node10.stamp image.lock");
    return 0;
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -r $D");
    return 0;
}

/* A VM of that node takes the disk; `off` as in disk_lock.h. */
static int lock_disk_on_node(const char *node, const char *disk, const char *off)
{
    struct disk_locks l = {.n = 0};
    char stamp[128];

    disk_locks_add(&l, disk, "/dev/web1");
    (void)snprintf(stamp, sizeof stamp, "%s/%s.stamp", dir, node);
    return disk_locks_take(&l, stamp, off, &e);
}

static void refused(int rc, const char *why)
{
    assert_int_equal(rc, RC_BUSY);
    assert_non_null(strstr(e.msg, "/dev/web1"));
    assert_non_null(strstr(e.msg, why));
}

static void only_one_vm_at_a_time_can_lock_a_disk(void **unused)
{
    int has = lock_disk_on_node("node1", "naa.600a", ""), other;

    (void)unused;
    assert_true(has >= 0);
    refused(lock_disk_on_node("node2", "naa.600a", ""), "node 'node1'");
    refused(lock_disk_on_node("node10", "naa.600a", ""), "node 'node1'");
    refused(lock_disk_on_node("node1", "naa.600a", ""), "another VM on this host");
    other = lock_disk_on_node("node2", "naa.600b", "");
    assert_true(other >= 0);
    assert_int_equal(close(other) | close(has), 0);

    has = lock_disk_on_node("node2", "naa.600a", ""); /* whoever was refused has kept nothing */
    assert_true(has >= 0);
    assert_int_equal(close(has), 0);
}

/* A file server keeps a crashed host's locks for a while, although the cluster knows that it is off. */
static void disk_locks_of_a_node_that_is_known_to_be_off_are_ignored(void **unused)
{
    int has = lock_disk_on_node("node1", "naa.600a", ""), next;

    (void)unused;
    refused(lock_disk_on_node("node2", "naa.600a", "node10 node3"), "node 'node1'");
    next = lock_disk_on_node("node2", "naa.600a", "node3 node1");
    assert_true(next >= 0);
    assert_int_equal(close(next) | close(has), 0);
}

static void both_nodes_hold_the_lock_during_a_live_migration(void **unused)
{
    int source = lock_disk_on_node("node1", "naa.600a", ""),
        target = lock_disk_on_node("node2", "naa.600a", NULL);

    (void)unused;
    assert_true(source >= 0 && target >= 0);
    refused(lock_disk_on_node("node10", "naa.600a", ""), "is in use on node");
    assert_int_equal(close(source), 0);
    refused(lock_disk_on_node("node1", "naa.600a", ""), "node 'node2'");
    assert_int_equal(close(target), 0);
}

static void a_node_cannot_lock_a_disk_if_its_own_lock_file_is_missing(void **unused)
{
    (void)unused;
    assert_int_equal(lock_disk_on_node("node4", "naa.600a", ""), RC_IO);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_one_vm_at_a_time_can_lock_a_disk),
        cmocka_unit_test(disk_locks_of_a_node_that_is_known_to_be_off_are_ignored),
        cmocka_unit_test(both_nodes_hold_the_lock_during_a_live_migration),
        cmocka_unit_test(a_node_cannot_lock_a_disk_if_its_own_lock_file_is_missing),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
