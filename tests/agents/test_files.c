/* These are unit tests of the file handling in the resource agents. The agents must refuse corrupt metadata
 * files, grant a file lock to one holder at a time, and replace files atomically. They must also find the
 * processes that use a mount point and the LUNs that back it. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agents/base/files.h"
#include "agents/volume/imagelock.h"
#include "agents/vm/snapshot_list.h"
#include "agents/volume/disk_id.h"
#include "agents/volume/mounts.h"
#include "agents/disk/state.h"
#include "common/mount_table.h"
#include "common/rc.h"
#include "tests/agents/folder.h"
#include "../unit/shell_command.h"

#define UUID "0f0e0d0c-0b0a-0908-0706-050403020100"

/* ---- saved states ---- */

static void fill(struct state *s, struct state_disk *disk)
{
    state_init(s);
    memcpy(s->uuid, UUID, sizeof UUID);
    (void)snprintf(s->tag, sizeof s->tag, "op-17");
    (void)snprintf(s->time, sizeof s->time, "2026-01-02T03:04:05Z");
    s->was_running = true;
    s->bytes = UINT64_MAX;
    s->checksum = (struct hash){0x0123456789abcdef, 0xfedcba9876543210};
    s->disks = disk;
    s->n_disks = 1;
    *disk = (struct state_disk){"/v/a disk.img", 1, UINT64_MAX, -5};
}

static void saved_state_metadata_round_trips_and_is_refused_if_corrupt(void **unused)
{
    struct state_disk disk;
    struct buf b = BUF_INIT;
    struct state s, r;
    struct err e;

    (void)unused;
    fill(&s, &disk);
    state_format(&s, &b);
    assert_false(b.failed);
    assert_int_equal(state_parse((const char *)b.data, b.len, &r, &e), RC_OK);
    assert_string_equal(r.uuid, s.uuid);
    assert_string_equal(r.tag, s.tag);
    assert_string_equal(r.time, s.time);
    assert_true(r.was_running && r.bytes == s.bytes && hash_eq(r.checksum, s.checksum));
    assert_int_equal(r.n_disks, 1);
    assert_memory_equal(r.disks, &disk, sizeof disk);
    state_fini(&r);
    for (size_t i = 0; i < b.len; i++) { /* no cut and no flipped bit goes unseen */
        assert_int_equal(state_parse((const char *)b.data, i, &r, &e), RC_CORRUPT);
        b.data[i] ^= 4;
        assert_int_equal(state_parse((const char *)b.data, b.len, &r, &e), RC_CORRUPT);
        b.data[i] ^= 4;
    }
    buf_fini(&b);
}

static void an_identifier_for_a_vm_save_is_refused_if_empty_or_containing_whitespace(void **unused)
{
    (void)unused;
    assert_true(state_tag_ok("a-B:17"));
    assert_false(state_tag_ok(""));
    assert_false(state_tag_ok("a b"));
    assert_false(state_tag_ok("a\nb"));
}

static void set_time(const char *path, time_t t)
{
    struct timespec both[2] = {{t, 0}, {t, 0}};

    assert_int_equal(utimensat(AT_FDCWD, path, both, 0), 0);
}

/* S7: a write, a resize and a replaced file are each detected. */
static void a_disk_that_changed_after_its_vm_was_saved_is_detected(void **unused)
{
    const char *path = in_dir("disk.img"), *other = in_dir("other.img");
    struct domain_disk k = {
        .target = "vda", .source = path, .type = "file", .cache = "none", .writable = true};
    struct domain d = {.disks = &k, .n_disks = 1};
    struct err e = ERR_INIT;
    struct state s;

    (void)unused;
    state_init(&s);
    write_file(path, "data");
    set_time(path, 1000);
    assert_int_equal(state_look_at_disks(&d, &s, &e), RC_OK);
    assert_int_equal(state_check_disks(&s, &e), RC_OK);
    set_time(path, 1001);
    assert_int_equal(state_check_disks(&s, &e), RC_REFUSED);
    assert_non_null(strstr(e.msg, "the contents were modified"));
    write_file(path, "data2");
    set_time(path, 1000);
    assert_int_equal(state_check_disks(&s, &e), RC_REFUSED);
    assert_non_null(strstr(e.msg, "size"));
    write_file(other, "data");
    set_time(other, 1000);
    assert_int_equal(rename(other, path), 0);
    assert_int_equal(state_check_disks(&s, &e), RC_REFUSED);
    assert_non_null(strstr(e.msg, "the file was replaced"));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(state_check_disks(&s, &e), RC_IO);
    k.source = (char *)(size_t) "/dev/null";
    assert_int_equal(state_look_at_disks(&d, &s, &e), RC_REFUSED);
    state_fini(&s);
}

static void changing_one_byte_of_a_saved_state_file_changes_its_checksum(void **unused)
{
    const char *path = in_dir("state");
    struct err e = ERR_INIT;
    struct hash a, b;
    uint64_t bytes;
    int fd = open(path, O_RDWR | O_CREAT, 0600);

    (void)unused;
    assert_int_equal(state_checksum(path, &bytes, &a, &e), RC_OK);
    assert_true(bytes == 0);
    assert_int_equal(ftruncate(fd, (5 << 20) + 3), 0);
    assert_int_equal(state_checksum(path, &bytes, &a, &e), RC_OK);
    assert_true(bytes == (5 << 20) + 3);
    for (off_t at = 0; at < (off_t)bytes; at += (1 << 20) + (at % 2 ? 0 : 1)) {
        assert_int_equal(pwrite(fd, "x", 1, at), 1);
        assert_int_equal(state_checksum(path, &bytes, &b, &e), RC_OK);
        assert_false(hash_eq(a, b));
        a = b;
    }
    (void)close(fd);
    assert_int_equal(state_checksum(in_dir("missing"), &bytes, &a, &e), RC_IO);
}

/* ---- what is kept of snapshots ---- */

static void a_vm_snapshot_list_round_trips_and_is_refused_if_corrupt(void **unused)
{
    struct err e = ERR_INIT;
    struct buf b = BUF_INIT;
    struct snapshot_list k, again;

    (void)unused;
    snapshot_list_init(&k);
    assert_non_null(snapshot_list_add(&k, KIND_SNAPSHOT, "first", "<domainsnapshot/>"));
    snapshot_list_add(&k, KIND_SNAPSHOT, "before the update", "<domainsnapshot>\n</domainsnapshot>")
        ->current = true;
    snapshot_list_add(&k, KIND_CHECKPOINT, "first", "<domaincheckpoint/>")->refused = true;
    snapshot_list_serialize(&k, &b);
    assert_int_equal(snapshot_list_parse(b.data, b.len, &again, &e), RC_OK);
    assert_int_equal(again.n, 3);
    assert_true(snapshot_list_find(&again, KIND_SNAPSHOT, "before the update")->current);
    assert_false(again.item[0].current || again.item[0].refused);
    assert_true(snapshot_list_find(&again, KIND_CHECKPOINT, "first")->refused);
    assert_string_equal(again.item[1].xml, "<domainsnapshot>\n</domainsnapshot>");
    snapshot_list_remove(&again, snapshot_list_find(&again, KIND_SNAPSHOT, "first"));
    assert_null(snapshot_list_find(&again, KIND_SNAPSHOT, "first"));
    assert_int_equal(again.n, 2);
    snapshot_list_fini(&again);
    for (size_t i = 0; i < b.len; i++) { /* any byte that has changed, and any end that is missing */
        b.data[i] ^= 1;
        assert_int_equal(snapshot_list_parse(b.data, b.len, &again, &e), RC_CORRUPT);
        b.data[i] ^= 1;
        assert_int_equal(snapshot_list_parse(b.data, i, &again, &e), RC_CORRUPT);
    }
    snapshot_list_fini(&k);
    buf_fini(&b);
}

/* ---- locks and files ---- */

static void checking_whether_a_file_lock_is_held_neither_takes_nor_releases_the_lock(void **unused)
{
    const struct timespec before_step[2] = {[1].tv_sec = time(NULL) - 3600}; /* the clock has jumped since */
    const char *locks = in_dir("locks/deep");
    struct lock_time noted;
    char note[64];
    struct err e = ERR_INIT;
    int fd;

    (void)unused;
    assert_int_equal(lock_held(locks, "x"), 0);
    fd = lock_take(locks, "x", 0, &e);
    assert_true(fd >= 0);
    lock_note(fd, "start");
    assert_int_equal(lock_held(locks, "x"), 1);
    assert_int_equal(lock_held(locks, "x"), 1);
    assert_int_equal(lock_take(locks, "x", 30, &e), RC_BUSY);
    assert_non_null(strstr(e.msg, "(start)"));
    assert_int_equal(futimens(fd, before_step), 0);
    assert_true(lock_last(locks, "x", note, sizeof note, &noted));
    assert_int_equal(noted.modified, before_step[1].tv_sec);
    assert_in_range(time(NULL) - noted.corrected + 1, 0, 30);
    (void)close(fd);
    assert_int_equal(lock_held(locks, "x"), 0);
}

static void a_file_lock_stays_held_until_the_child_that_inherited_it_exits(void **unused)
{
    const char *locks = in_dir("locks");
    struct err e = ERR_INIT;
    int fd = lock_take(locks, "y", 0, &e), pipes[2];
    pid_t pid;
    char c;

    (void)unused;
    assert_true(fd >= 0);
    assert_int_equal(pipe(pipes), 0);
    pid = fork();
    if (pid == 0) {
        (void)close(pipes[1]);
        _exit(read(pipes[0], &c, 1) == 0 ? 0 : 1); /* until the other end closes */
    }
    (void)close(fd);
    assert_int_equal(lock_held(locks, "y"), 1);
    (void)close(pipes[0]);
    (void)close(pipes[1]);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_int_equal(lock_held(locks, "y"), 0);
}

static void only_one_writer_at_a_time_can_lock_a_disk_image(void **unused)
{
    int a = open(in_dir("image"), O_RDWR | O_CREAT, 0600), b = open(in_dir("image"), O_RDWR);

    (void)unused;
    assert_int_equal(imagelock_take(a), 1);
    assert_int_equal(imagelock_take(b), 0);
    assert_int_equal(imagelock_drop(a), 0);
    assert_int_equal(imagelock_take(b), 1);
    assert_int_equal(imagelock_take(a), 0);
    (void)close(a);
    (void)close(b);
}

/* A running QEMU locks both bytes. A restored QEMU whose image another one uses locks only one. */
static void an_unlocked_disk_image_is_not_reported_as_having_a_lock_conflict(void **unused)
{
    const char *path = in_dir("image");
    int fd = open(path, O_RDWR | O_CREAT, 0600);
    struct flock unshared = {.l_type = F_UNLCK, .l_whence = SEEK_SET, .l_start = 201, .l_len = 1};

    (void)unused;
    assert_false(imagelock_conflicts(path)); /* a server that restarts has forgotten them */
    assert_int_equal(imagelock_take(fd), 1);
    assert_false(imagelock_conflicts(path));
    assert_int_equal(fcntl(fd, F_OFD_SETLK, &unshared), 0);
    assert_true(imagelock_conflicts(path));
    (void)close(fd);
    assert_false(imagelock_conflicts(in_dir("missing")));
}

static void a_file_is_replaced_atomically(void **unused)
{
    const char *path = in_dir("small");
    struct buf b = BUF_INIT;
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(files_replace(path, "one", 3, 0600, &e), RC_OK);
    assert_int_equal(files_replace(path, "three", 5, 0600, &e), RC_OK);
    assert_int_equal(files_read(path, 5, &b, &e), RC_OK);
    assert_string_equal((const char *)b.data, "three");
    assert_int_equal(files_read(path, 4, &b, &e), RC_BAD_INPUT);
    assert_int_equal(access(in_dir("small.tmp"), F_OK), -1);
    assert_int_equal(files_replace(in_dir("no/such"), "x", 1, 0600, &e), RC_IO);
    assert_int_equal(mkfifo(in_dir("fifo"), 0600), 0);
    assert_int_equal(files_read(in_dir("fifo"), 4, &b, &e), RC_BAD_INPUT); /* and does not hang */
    buf_fini(&b);
}

static void reading_an_oversized_missing_or_non_regular_file_fails(void **unused)
{
    const char *path = in_dir("huge.xml");
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    struct buf b = BUF_INIT;
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(ftruncate(fd, 100L << 20), 0);
    (void)close(fd);
    assert_int_equal(files_read(path, DOMAIN_XML_MAX, &b, &e), RC_BAD_INPUT);
    assert_non_null(strstr(e.msg, "104857600 bytes"));
    assert_int_equal(files_read("/nonexistent", DOMAIN_XML_MAX, &b, &e), RC_NOT_FOUND);
    assert_int_equal(files_read("/tmp", DOMAIN_XML_MAX, &b, &e), RC_BAD_INPUT);
    buf_fini(&b);
}

static void mount_points_and_the_processes_that_use_them_are_found(void **unused)
{
    static const char info[] = "22 1 254:0 / / rw - ext4 /dev/vda rw\n"
                               "30 22 7:0 / /srv/a\\040b rw - ext4 /dev/loop0 rw\n"
                               "31 22 7:0 /x /srv/vol1 rw - ext4 /dev/loop0 rw\n"
                               "32 31 0:9 / /srv/vol1 ro shared:1 - tmpfs  rw,size=4k\n"
                               "33 22 0:8 / /srv/none rw - tmpfs none rw\n"
                               "1 2 3\n";
    struct mount_table t;
    char who[256];

    (void)unused;
    put("mountinfo", info);
    assert_int_equal(mount_table_read(&t, in_dir("mountinfo")), RC_OK);
    assert_int_equal(t.n, 5);
    assert_string_equal(mount_table_find_containing(&t, "/srv/a b/c")->point, "/srv/a b");
    assert_string_equal(mount_table_find_containing(&t, "/srv/vol1")->options, "ro,size=4k");
    assert_string_equal(mount_table_find_containing(&t, "/srv/vol1")->source, "");
    assert_string_equal(mount_table_find_containing(&t, "/srv/none")->source, "none");
    assert_string_equal(mount_table_find_containing(&t, "/srv/vol10")->point, "/");
    assert_string_equal(mount_table_find_containing(&t, "/x")->point, "/");
    mount_table_fini(&t);
    assert_int_equal(mount_table_read(&t, "/nonexistent"), RC_IO);
    assert_null(mount_table_find_containing(&t, "/"));
    mount_table_fini(&t);
    assert_int_equal(mounts_at("/"), 1);
    assert_int_equal(mounts_at(dir), 0);
    assert_int_equal(chdir(dir), 0);
    assert_true(mounts_users(dir, who, sizeof who) > 0);
    assert_non_null(strstr(who, "test_files"));
    assert_int_equal(chdir("/"), 0);
}

/* These mounts failed at boot, or were never tried. */
static void the_agent_retries_a_mount_only_if_fstab_lists_it_as_a_network_mount(void **unused)
{
    static const char text[] = "nas:/a /mnt nfs defaults 0 0\n"
                               "nas:/b /mnt/vol1 nfs4 rw,bg 0 0\n"
                               "nas:/c /mnt/two\\040words glusterfs defaults,_netdev 0 0\n"
                               "/dev/sdb /srv ext4 defaults 0 0\n"
                               "/dev/sdc /san/ xfs _netdev 0 0\n"
                               "nas:/d /by/hand nfs noauto # a comment\n";
    const char *fstab = in_dir("fstab");
    FILE *out = fopen(fstab, "w");
    struct netmount m;

    (void)unused;
    assert_non_null(out);
    assert_true(fputs(text, out) >= 0 && fclose(out) == 0);
    assert_true(netmount_find(fstab, "/mnt", &m) && m.is_ours && m.is_nfs);
    assert_string_equal(m.point, "/mnt");
    assert_true(netmount_find(fstab, "/mnt/vol10/images", &m) && m.is_ours && m.is_nfs);
    assert_string_equal(m.point, "/mnt");
    assert_true(netmount_find(fstab, "/mnt/two words/x", &m) && m.is_ours && !m.is_nfs);
    /* The boot still tries. */
    assert_true(netmount_find(fstab, "/mnt/vol1/images", &m) && !m.is_ours);
    /* Somebody may check that disk. */
    assert_true(netmount_find(fstab, "/san", &m) && !m.is_ours);
    assert_false(netmount_find(fstab, "/srv/vol1", &m));
    assert_true(netmount_find(fstab, "/by/hand", &m) && !m.is_ours);
    assert_false(netmount_find(fstab, "/else", &m));
    assert_false(netmount_find("/nonexistent", "/mnt", &m));
    assert_int_equal(netmount_lease("/"), 0);
}

/* /var/lib/clusterd may be a link to a faster disk; mountinfo knows no links. */
static void symlinks_in_the_parent_directories_of_a_mount_point_are_resolved(void **unused)
{
    char out[PATH_MAX], real[PATH_MAX];

    (void)unused;
    assert_int_equal(mkdir(in_dir("disk"), 0700) | symlink("disk", in_dir("link")), 0);
    assert_non_null(realpath(in_dir("disk"), real));
    assert_int_equal(symlink("/nowhere", in_dir("disk/vol1")), 0);
    mounts_resolve(in_dir("link/vol1"), out, sizeof out);
    assert_true(strncmp(out, real, strlen(real)) == 0);
    assert_string_equal(out + strlen(real), "/vol1"); /* itself it is not looked at */
    mounts_resolve("/vol1", out, sizeof out);
    assert_string_equal(out, "/vol1");
    mounts_resolve("/no/such/vol1", out, sizeof out);
    assert_string_equal(out, "/no/such/vol1");
}

/* ---- D7 ---- */

/* A made-up sysfs: a partition; a logical volume on two paths to one disk, and on another disk. */
static void the_luns_under_a_file_system_are_listed(void **unused)
{
    static const char make[] =
        "cd %s && mkdir -p sys/dev/block sys/sda/sda1 sys/sda/device sys/sdb/device sys/sdc/device sys/sdd "
        "sys/lv/slaves sys/mp/slaves && echo naa.600b >sys/sda/device/wwid && cp -r sys/sda/device sys/sdb "
        "&& "
        "echo naa.600a >sys/sdc/device/wwid && echo 1 >sys/sda/sda1/partition && "
        "ln -s ../../sda sys/mp/slaves/sda && ln -s ../../sdb sys/mp/slaves/sdb && "
        "ln -s ../../mp sys/lv/slaves/mp && ln -s ../../sdc sys/lv/slaves/sdc && "
        "ln -s ../../sda/sda1 sys/dev/block/8:1 && ln -s ../../lv sys/dev/block/253:0 && "
        "ln -s ../../sdd sys/dev/block/8:48";
    char command[1200], sys[256], luns[64];

    (void)unused;
    (void)snprintf(command, sizeof command, make, dir);
    assert_int_equal(run_shell_command(command), 0);
    (void)snprintf(sys, sizeof sys, "%s/sys", dir);
    assert_true(luns_list_under_device(sys, makedev(8, 1), luns, sizeof luns));
    assert_string_equal(luns, "600b");
    assert_true(luns_list_under_device(sys, makedev(253, 0), luns, sizeof luns));
    assert_string_equal(luns, "600a 600b");
    assert_false(luns_list_under_device(sys, makedev(8, 48), luns, sizeof luns)); /* it has no name */
    assert_false(luns_list_under_device(sys, makedev(0, 40), luns, sizeof luns)); /* NFS */
    assert_false(luns_list_under_device(sys, makedev(253, 0), luns, 8));
    assert_string_equal(luns, "");
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(reading_an_oversized_missing_or_non_regular_file_fails),
        cmocka_unit_test(saved_state_metadata_round_trips_and_is_refused_if_corrupt),
        cmocka_unit_test(an_identifier_for_a_vm_save_is_refused_if_empty_or_containing_whitespace),
        cmocka_unit_test(a_disk_that_changed_after_its_vm_was_saved_is_detected),
        cmocka_unit_test(changing_one_byte_of_a_saved_state_file_changes_its_checksum),
        cmocka_unit_test(a_vm_snapshot_list_round_trips_and_is_refused_if_corrupt),
        cmocka_unit_test(checking_whether_a_file_lock_is_held_neither_takes_nor_releases_the_lock),
        cmocka_unit_test(a_file_lock_stays_held_until_the_child_that_inherited_it_exits),
        cmocka_unit_test(only_one_writer_at_a_time_can_lock_a_disk_image),
        cmocka_unit_test(an_unlocked_disk_image_is_not_reported_as_having_a_lock_conflict),
        cmocka_unit_test(a_file_is_replaced_atomically),
        cmocka_unit_test(mount_points_and_the_processes_that_use_them_are_found),
        cmocka_unit_test(the_luns_under_a_file_system_are_listed),
        cmocka_unit_test(the_agent_retries_a_mount_only_if_fstab_lists_it_as_a_network_mount),
        cmocka_unit_test(symlinks_in_the_parent_directories_of_a_mount_point_are_resolved),
    };

    return cmocka_run_group_tests(tests, folder_make, folder_remove);
}
