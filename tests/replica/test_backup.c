/* Restoring a backup must return the data that the VM's disks held when the backup was taken. This must hold
 * even after older backups are pruned or a later backup is killed. Damaged backup files must be detected. The
 * tests use a real QEMU.
 *
 * Run `test_backup all` to try more cases of killed and damaged backups, or `test_backup PATTERN` to select
 * tests by name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/hash.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "base/files.h"
#include "base/program.h"
#include "backup/backup.h"
#include "backup/retention.h"
#include "replica/send/cycle_impl.h"
#include "replica/store/store_impl.h"
#include "tests/replica/machine.h"
#include "volume/volume.h"

#define MIB       (1u << 20)
#define DISK_SIZE (8u * MIB)
#define UUID      "6f1c1a52-5b0e-4c2b-9a53-0d1f0d9d3c11"
#define VOLUME    "/dev/shm" /* whatever is mounted is a volume */
#define RESTORED  "clusterd-test"

static struct machine vm;
static char directory[100], folder[200], variables[200];
static struct json_object *request, *answer; /* of the backups */
#define MOMENTS 6
static unsigned moments = MOMENTS; /* at which backups are killed */

/* What the guest has written. */
static struct contents {
    uint8_t disk[MACHINE_DISKS][DISK_SIZE];
} is;

static void guest_writes(int disk, uint8_t byte, unsigned at_kib, unsigned kib)
{
    char command[64];

    (void)snprintf(command, sizeof command, "write -P %u %uk %uk", byte, at_kib, kib);
    machine_io(&vm, vm.disk[disk], command);
    memset(is.disk[disk] + at_kib * 1024, byte, kib * 1024);
}

static void write_file(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");

    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

/* Runs a shell command, in which $F is the VM's first history. */
__attribute__((format(printf, 1, 2))) static void shell(const char *format, ...)
{
    char command[2000];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(command, sizeof command, format, ap);
    va_end(ap);
    assert_int_equal(setenv("F", folder, 1), 0);
    if (program_run((const char *const[]){"sh", "-c", command, NULL}, NULL) != RC_OK) {
        fail_msg("failed: %s", command);
    }
}

static void delete_restored_vms(void)
{
    shell("cd " VOLUME "; rm -rf " RESTORED "* firmware/" RESTORED "*; rmdir firmware 2>/dev/null; true");
}

static int setup(void **state)
{
    (void)state;
    machine_make(&vm, MACHINE_IN_MEMORY, "8M");
    machine_start(&vm);
    memset(&is, 0, sizeof is);
    (void)snprintf(folder, sizeof folder, "%s/away/web1-" UUID, vm.folder);
    (void)snprintf(variables, sizeof variables, "%s/variables.fd", vm.folder);
    write_file(variables, "boot order 1");
    (void)snprintf(directory, sizeof directory, "%s/away", vm.folder);
    assert_int_equal(mkdir(directory, 0700), 0);
    request = json_tokener_parse("{'name': 'web1', 'uuid': '" UUID "', 'quiet': true, 'wait_ms': 10000,"
                                 "'settings': {'priority': 'high'}, 'writer': {'cluster_id': 'paris'}}");
    put_text(request, "dir", directory);
    put_text(request, "volume", vm.folder);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    machine_drop(&vm);
    json_object_put(request);
    json_object_put(STEAL(answer));
    delete_restored_vms();
    return 0;
}

/* ---- backups ---- */

static char *definition(void)
{
    char *xml = malloc(4000);

    assert_non_null(xml);
    (void)snprintf(xml, 4000,
                   "<domain type='qemu'><name>web1</name><uuid>" UUID "</uuid><memory>1024</memory>"
                   "<sysinfo type='smbios'><system><entry name='uuid'>" UUID "</entry></system></sysinfo>"
                   "<vcpu>1</vcpu><os><type arch='x86_64'>hvm</type><loader type='pflash'>/x</loader>"
                   "<nvram>%s</nvram></os><devices>"
                   "<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/>"
                   "<source file='/v/a/vda.raw'/><target dev='vda'/></disk>"
                   "<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/>"
                   "<source file='/v/a/vdb.qcow2'/><target dev='vdb'/></disk>"
                   "<interface type='network'><mac address='52:54:00:00:00:01'/><source network='lan'/>"
                   "</interface></devices></domain>",
                   variables);
    return xml;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __real_lock_take(const char *dir, const char *name, long wait_ms, struct err *e);
int __wrap_lock_take(const char *dir, const char *name, long wait_ms, struct err *e);
int __wrap_cycle_run(struct sender *to, struct cycle_status *status, struct err *e);
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_lock_take(const char *dir, const char *name, long wait_ms, struct err *e)
{
    return __real_lock_take(strncmp(dir, "/run/", 5) == 0 ? vm.folder : dir, name, wait_ms, e);
}

static unsigned batches_left; /* until a large copy is interrupted; 0: never */

static int count_batch(struct sender *to, struct err *e)
{
    (void)to;
    return batches_left > 0 && --batches_left == 0 ? err_set(e, RC_FAILED, "interrupted") : RC_OK;
}

/* Reads the test's QEMU instead of a libvirt domain. */
int __wrap_cycle_run(struct sender *to, struct cycle_status *status, struct err *e)
{
    struct cycle *c = calloc(1, sizeof *c);
    struct monitor monitor;
    struct source source;
    int rc;

    assert_non_null(c);
    to->between_batches = count_batch;
    c->to = to;
    c->news = status;
    c->vm = &source;
    c->large = 4 * MIB;
    assert_int_equal(spool_open(&c->spool, vm.folder, UUID, NULL), RC_OK);
    c->spool.part = MIB;
    c->spool.backup = true;
    replica_stats_read(&c->figures, c->spool.folder, true);
    machine_source(&vm, &source, &monitor, c->spool.folder);
    free(source.xml);
    source.xml = definition();
    for (unsigned i = 0; i < source.disks.disks; i++) {
        source.disks.disk[i].backup = true;
    }
    rc = to->target->get_state(to, &c->there, e);
    rc = rc == RC_OK ? cycle_run_on_opened_vm(c, e) : rc;
    replica_stats_write(&c->figures, c->spool.folder, true);
    spool_close(&c->spool);
    firmware_disks_fini(&c->firmware);
    free(source.xml);
    free(c);
    (void)close(monitor.fd);
    return rc;
}

static int backup(uint32_t keep, struct err *e)
{
    json_object_put(answer);
    answer = json_object_new_object();
    put_int(request, "keep", keep);
    return backup_create(request, answer, e);
}

static void backup_ok(uint32_t keep)
{
    struct err e = ERR_INIT;

    if (backup(keep, &e) != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
}

/* ---- what is there ---- */

/* An image as any program reads it. */
static void read_image(const char *image, uint8_t *out)
{
    char path[200];
    int fd;

    (void)snprintf(path, sizeof path, "%s/is.raw", vm.folder);
    assert_int_equal(
        program_run((const char *const[]){"qemu-img", "convert", "-O", "raw", image, path, NULL}, NULL),
        RC_OK);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(read(fd, out, DISK_SIZE), DISK_SIZE);
    (void)close(fd);
}

static bool image_is(const char *image, const uint8_t *data)
{
    uint8_t *there = malloc(DISK_SIZE);
    bool same;

    assert_non_null(there);
    read_image(image, there);
    same = memcmp(there, data, DISK_SIZE) == 0;
    free(there);
    return same;
}

/* n-th from the oldest; -1: the newest. */
static void point_images(int n, struct placed_disk image[DELTA_DISKS_MAX])
{
    unsigned images;
    const char *xml;
    struct store s;

    assert_int_equal(backup_open_for_reading(&s, folder, NULL), RC_OK);
    assert_int_equal(store_get_recovery_point_images(&s, s.point[n < 0 ? (int)s.points + n : n].point, image,
                                                     &images, &xml, NULL),
                     RC_OK);
    assert_int_equal(images, MACHINE_DISKS + 1); /* and UEFI's variables */
    for (int i = 0; i < MACHINE_DISKS; i++) {
        assert_string_equal(image[i].name, vm.disk[i]);
    }
    store_close(&s);
}

static void check_point(int n, const struct contents *was)
{
    static struct placed_disk image[DELTA_DISKS_MAX];

    point_images(n, image);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        assert_true(image_is(image[i].path, was->disk[i]));
    }
}

static struct hash hash_of(const struct contents *c)
{
    return hash_bytes((struct hash){0, 0}, c->disk, sizeof c->disk);
}

static struct hash hash_of_newest(void)
{
    static struct placed_disk image[DELTA_DISKS_MAX];
    static struct contents there;

    point_images(-1, image);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        read_image(image[i].path, there.disk[i]);
    }
    return hash_of(&there);
}

static unsigned points(void)
{
    struct store s;
    unsigned n;

    assert_int_equal(store_open_readonly(&s, folder, NULL), RC_OK);
    n = s.points;
    store_close(&s);
    return n;
}

static struct json_object *verify(void)
{
    AUTO_JSON struct json_object *o = json_tokener_parse("{'quiet': true}"),
                                 *result = json_object_new_object();
    struct err e = ERR_INIT;

    put_text(o, "folder", folder);
    if (backup_verify(o, result, &e) != RC_OK) {
        put_text(result, "damage", e.msg);
        return STEAL(result);
    }
    return json_object_get(get_json(result, "backup"));
}

/* `expected` has a letter for each point: v(erified), u(nverified) or d(amaged). */
static void assert_integrity(const char *expected)
{
    AUTO_JSON struct json_object *result = verify();
    char found[STORE_POINTS_MAX + 1] = "";

    for (size_t i = 0; i < list_length(get_json(result, "points")); i++) {
        struct json_object *p = json_object_array_get_idx(get_json(result, "points"), i);

        found[i] = get_bool(p, "damaged") ? 'd' : get_bool(p, "checksums") ? 'v' : 'u';
    }
    assert_string_equal(found, expected);
    assert_int_equal(get_json(result, "damage") != NULL, strchr(expected, 'd') != NULL);
}

/* ---- tests ---- */

static void each_backup_adds_a_recovery_point_that_equals_the_disks_at_that_time(void **state)
{
    static struct contents was[5];

    (void)state;
    guest_writes(0, 1, 1024, 5120);
    guest_writes(1, 2, 3072, 2048);
    for (int i = 0; i < 5; i++) {
        guest_writes(i % 2, (uint8_t)(10 + i), 100 * (unsigned)i, 300);
        was[i] = is;
        backup_ok(3);
        if (i == 2) { /* a raw image's marks end with QEMU: all is compared */
            machine_stop(&vm, false);
            machine_start(&vm);
        }
    }
    assert_int_equal(points(), 3);
    for (int i = 0; i < 3; i++) {
        check_point(i, &was[i + 2]);
    }
    backup_ok(0); /* as many as before */
    assert_int_equal(points(), 3);
    assert_integrity("vvv");
    shell("[ $(ls $F/*.sums | wc -l) = 9 ]");
}

static void a_backup_does_not_change_the_dirty_bitmaps_that_replication_uses(void **state)
{
    struct json_object *steps = json_object_new_array();
    struct monitor monitor;
    struct source source;

    (void)state;
    machine_source(&vm, &source, &monitor, vm.folder);
    assert_int_equal(marks_query_dirty_bitmaps(&source.qmp, &source.disks, NULL), RC_OK);
    marks_add_bitmap_create_actions(&source.disks, 0, 5, steps);
    assert_int_equal(qmp_call(&source.qmp, "transaction", qmp_build_object("actions:o", steps), NULL, NULL),
                     RC_OK);
    (void)close(monitor.fd);
    free(source.xml);
    backup_ok(3);
    guest_writes(0, 7, 64, 64);
    backup_ok(3);
    machine_source(&vm, &source, &monitor, vm.folder);
    assert_int_equal(marks_query_dirty_bitmaps(&source.qmp, &source.disks, NULL), RC_OK);
    assert_int_equal(marks_newest_bitmap_number(&source.disks), 5);
    assert_int_equal(marks_dirty_bytes(&source.disks, 5), DELTA_BLOCK);
    assert_true(marks_bitmaps_are_merged(&source.disks, 5));
    (void)close(monitor.fd);
    free(source.xml);
}

/* The next backup then succeeds. */
static void a_killed_backup_damages_no_recovery_point(void **state)
{
    struct hash at[3 * MOMENTS + 1]; /* what the disks were */
    unsigned newest = 0, made = 1;

    (void)state;
    guest_writes(0, 1, 0, 8192);
    at[0] = hash_of(&is);
    backup_ok(3);
    for (unsigned i = 1; i <= moments; i++) {
        unsigned found = i;
        struct hash there;
        pid_t pid;

        guest_writes((int)i % 2, (uint8_t)(20 + i), (i - 1) * 6000 / moments, 1500);
        at[i] = hash_of(&is);
        pid = fork();
        if (pid == 0) {
            struct err e = ERR_INIT;

            _exit(backup(100, &e) != RC_OK);
        }
        (void)usleep(300000 / moments * (i - 1));
        (void)kill(pid, SIGKILL);
        assert_int_equal(waitpid(pid, NULL, 0), pid);
        there = hash_of_newest();
        while (found > newest && !hash_eq(there, at[found])) {
            found--;
        }
        assert_true(hash_eq(there, at[found]));
        made += found > newest;
        newest = found;
    }
    backup_ok(100);
    check_point(-1, &is);
    assert_true(points() > made); /* none has gone */
    backup_ok(2);
    assert_integrity("vv");
}

/* The lock and the record of a creation belong to a cluster node; the lab tests cover them. */
/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __wrap_pending_lock(const char *id, struct err *e);
int __wrap_pending_write(const char *volume, struct json_object *record, struct err *e);
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_pending_lock(const char *id, struct err *e)
{
    (void)id;
    (void)e;
    return RC_OK;
}

int __wrap_pending_write(const char *volume, struct json_object *record, struct err *e)
{
    (void)volume;
    (void)record;
    (void)e;
    return RC_OK;
}

/* `option` is "copy", "force" or "". Returns NULL after an error. */
static struct json_object *try_restore(const char *name, const char *option, struct err *e)
{
    AUTO_JSON struct json_object *o = json_tokener_parse("{'quiet': true, 'place': {'home': '" VOLUME
                                                         "', 'node': 1, 'boot': 'a', 'index': 1}}");
    AUTO_JSON struct json_object *result = json_object_new_object();
    static unsigned restores;
    char id[16];

    if (!volume_is_mounted(VOLUME)) {
        skip();
    }
    put_text(o, "folder", folder);
    (void)snprintf(id, sizeof id, "%08x", ++restores);
    put_text(o, "id", id);
    put_text(o, "vm", name);
    put_text(o, "uuid", strcmp(option, "copy") == 0 ? "c0c0c0c0-0000-4000-8000-000000000001" : UUID);
    put_bool(o, option, true);
    return backup_restore(o, result, e) == RC_OK ? STEAL(result) : NULL;
}

static struct json_object *restore(const char *name, const char *option)
{
    struct err e = ERR_INIT;
    struct json_object *result = try_restore(name, option, &e);

    if (result == NULL) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
    return result;
}

static void check_restored(struct json_object *result)
{
    struct json_object *files = json_object_object_get(result, "disks");

    assert_int_equal(json_object_array_length(files), MACHINE_DISKS);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        const char *path = get_text(json_object_array_get_idx(files, (size_t)i), "path");

        assert_non_null(strstr(path, VOLUME "/" RESTORED));
        assert_non_null(strstr(json_object_get_string(json_object_object_get(result, "xml")), path));
        assert_true(image_is(path, is.disk[i]));
    }
}

static void a_vm_is_restored_with_its_original_uuid_and_mac_or_with_new_ones(void **state)
{
    struct json_object *same, *copy;
    const char *xml;

    (void)state;
    guest_writes(0, 3, 1000, 3000);
    backup_ok(3);
    write_file(variables, "boot order 2");
    guest_writes(1, 4, 2000, 100);
    backup_ok(3);
    same = restore(RESTORED, "");
    copy = restore(RESTORED "-2", "copy");
    check_restored(same);
    check_restored(copy);
    xml = json_object_get_string(json_object_object_get(same, "xml"));
    assert_non_null(strstr(xml, UUID));
    assert_non_null(strstr(xml, "52:54:00:00:00:01"));
    shell("grep -qx 'boot order 2' " VOLUME "/firmware/" RESTORED "-*-" UUID "/variables.fd");
    xml = json_object_get_string(json_object_object_get(copy, "xml"));
    assert_null(strstr(xml, UUID));
    assert_null(strstr(xml, "52:54:00:00:00:01"));
    assert_non_null(strstr(xml, "<link state=\"down\"/>"));
    (void)json_object_put(same);
    (void)json_object_put(copy);
}

static void a_restore_never_overwrites_existing_firmware_state(void **state)
{
    (void)state;
    backup_ok(1);
    json_object_put(restore(RESTORED, ""));
    shell("cd " VOLUME "/firmware/" RESTORED "-*-" UUID " && echo 7 | tee snapshots >variables.fd");
    json_object_put(restore(RESTORED, ""));
    shell("[ $(cat " VOLUME "/firmware/" RESTORED "-*/* | tr -dc 0-9) = 771 ]");
}

/* ---- damage ---- */

static void make_two_points(void)
{
    guest_writes(0, 1, 0, 512);
    guest_writes(1, 2, 1024, 256);
    backup_ok(5);
    guest_writes(0, 3, 64, 64);
    backup_ok(5);
}

static off_t file_size(const char *path)
{
    struct stat st;

    assert_int_equal(stat(path, &st), 0);
    return st.st_size;
}

static void flip(const char *path, off_t at, size_t len)
{
    AUTO_CLOSE int fd = open(path, O_RDWR | O_CLOEXEC);
    uint8_t data[512];
    ssize_t n = pread(fd, data, len, at);

    assert_true(n > 0);
    for (ssize_t i = 0; i < n; i++) {
        data[i] ^= 1;
    }
    assert_int_equal(pwrite(fd, data, (size_t)n, at), n);
}

static void flip_last_byte(const char *name)
{
    char path[300];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    flip(path, file_size(path) - 1, 1);
}

/* Checks the restore after `path` was damaged, and repairs the backup. Returns true if it was refused. */
static bool is_refused_or_exact(const char *path)
{
    struct err e = ERR_INIT;
    AUTO_JSON struct json_object *result = try_restore(RESTORED, "", &e), *verified = NULL;

    if (result != NULL) {
        check_restored(result);
        assert_true(get_bool(result, "verified"));
        assert_string_equal(get_text(get_json(result, "settings"), "priority"), "high");
        assert_non_null(strstr(get_text(result, "xml"), "52:54:00:00:00:01"));
        shell("grep -qx 'boot order 1' " VOLUME "/firmware/" RESTORED "-*/variables.fd");
        delete_restored_vms();
    } else {
        verified = verify();
        assert_non_null(get_json(verified, "damage"));
        if (strstr(e.msg, path) == NULL || strstr(get_text(verified, "damage"), path) == NULL) {
            fail_msg("%s is not named: %s; %s", path, e.msg, get_text(verified, "damage"));
        }
        assert_int_equal(access(VOLUME "/" RESTORED, F_OK), -1);
    }
    shell("rm -r $F; cp -a $F.good $F");
    return result == NULL;
}

static void restoring_a_damaged_backup_either_fails_or_returns_the_original_data(void **state)
{
    unsigned refused = 0, cases = 0;
    char pattern[300];
    glob_t files;

    (void)state;
    make_two_points();
    assert_integrity("vv");
    shell("cp -a $F $F.good");
    (void)snprintf(pattern, sizeof pattern, "%s/*", folder);
    assert_int_equal(glob(pattern, 0, NULL, &files), 0);
    for (char **path = files.gl_pathv; *path != NULL; path++, cases += 2) {
        off_t size = file_size(*path), step = moments > MOMENTS ? DELTA_BLOCK : size;

        for (off_t at = (size - 1) / DELTA_BLOCK * DELTA_BLOCK; size > 0 && at >= 0; at -= step, cases++) {
            flip(*path, at, 512);
            refused += is_refused_or_exact(*path);
        }
        assert_int_equal(truncate(*path, size - size / 16), 0);
        refused += is_refused_or_exact(*path);
        assert_int_equal(unlink(*path), 0);
        refused += is_refused_or_exact(*path);
    }
    print_message("%zu files, %u cases, %u refused\n", files.gl_pathc, cases, refused);
    assert_in_range(refused, 1, cases - 1);
    globfree(&files);
    shell("sed -i s/00:01/00:03/ $F/replica.json");
    assert_true(is_refused_or_exact("replica.json"));
}

static void assert_forced_restore(const char *ranges)
{
    AUTO_JSON struct json_object *result = restore(RESTORED, "force"), *expected = json_tokener_parse(ranges);

    assert_string_equal(get_text(result, "damage"), json_object_get_string(expected));
    assert_false(get_bool(result, "verified"));
    check_restored(result);
    delete_restored_vms();
}

static void a_forced_restore_reports_the_damaged_ranges_and_restores_the_rest(void **state)
{
    (void)state;
    make_two_points();
    flip_last_byte("vda.3.qcow2");
    assert_integrity("vd");
    is.disk[0][2 * DELTA_BLOCK - 1] ^= 1;
    assert_forced_restore("[{'disk': 'vda', 'offset': 65536, 'length': 65536}]");

    flip_last_byte("vda.3.qcow2");
    shell("rm $F/vda.0.qcow2 $F/uefi.*.qcow2");
    memset(is.disk[0], 0, DISK_SIZE);
    memset(is.disk[0] + DELTA_BLOCK, 3, DELTA_BLOCK);
    assert_forced_restore("[{'disk': 'uefi', 'offset': 0, 'length': 65536},"
                          "{'disk': 'vda', 'offset': 0, 'length': 65536},"
                          "{'disk': 'vda', 'offset': 131072, 'length': 393216}]");
}

static void a_damaged_backup_chain_is_set_aside_and_a_new_chain_is_started(void **state)
{
    static const char *const damage[] = {"rm replica.json", "truncate -s -1 vda.0.qcow2", "rm vdb.1.qcow2",
                                         "echo x 1<>vda.0.sums"};

    (void)state;
    make_two_points();
    for (size_t i = 0; i < sizeof damage / sizeof *damage; i++) {
        shell("cd $F; %s; cksum *.qcow2 >../before", damage[i]);
        backup_ok(1);
        assert_non_null(strstr(get_text(answer, "damage"), STORE_DAMAGED));
        shell("cd $F" STORE_DAMAGED "%zu && cksum *.qcow2 | cmp - ../before", i + 1);
        check_point(0, &is);
    }
    shell("rm -r $F" STORE_DAMAGED "*");
    backup_ok(1);
    assert_null(get_json(answer, "damage"));
}

static void scheduled_backups_verify_the_stored_data_once_a_week(void **state)
{
    (void)state;
    put_bool(request, "verify", true);
    make_two_points();
    flip_last_byte("vda.0.qcow2");
    backup_ok(5);
    assert_null(get_json(answer, "damage"));
    shell("date -d '8 days ago' '+{\"time_ms\": %%s000}' >$F/check.json");
    backup_ok(5);
    assert_non_null(strstr(get_text(answer, "warning"), "vda.0.qcow2"));
    assert_integrity("v");
    check_point(0, &is);
}

static void backup_checksums_stay_valid_after_a_disk_is_resized(void **state)
{
    static const char *const sizes[] = {"100k", "300M", "8M"};

    (void)state;
    make_two_points();
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        machine_stop(&vm, false);
        shell("cd %s; truncate -s %s vda.raw; echo end | dd of=vda.raw bs=1 conv=notrunc status=none "
              "seek=$(($(stat -c %%s vda.raw) - 600))",
              vm.folder, sizes[i]);
        machine_start(&vm);
        backup_ok(2);
        assert_integrity("vv");
    }
}

/* As after a crash that has kept some writes to the incomplete point, and lost others. */
static void resuming_an_interrupted_backup_repairs_its_damaged_data_and_checksums(void **state)
{
    struct err e = ERR_INIT;

    (void)state;
    guest_writes(0, 1, 0, 4096);
    batches_left = 2;
    assert_int_equal(backup(1, &e), RC_FAILED);
    shell("yes | head -c 1024 1<>$F/vda.0.sums; qemu-io -c 'write 64k 4k' -c 'write 7M 4k' $F/vda.0.qcow2");
    guest_writes(0, 0, 512, 128);
    backup_ok(1);
    assert_null(get_json(answer, "damage"));
    assert_integrity("v");
    check_point(0, &is);
}

/* ---- retention ---- */

static void a_backup_by_an_operator_prunes_only_recovery_points_made_by_operators(void **state)
{
    static struct contents was[6];
    int64_t times[6];

    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        guest_writes(0, (uint8_t)(i + 1), 40 * i, 100);
        was[i] = is;
        put_bool(request, "by_operator", i >= 2);
        backup_ok(i >= 2 ? 1 : 5);
        times[i] = json_object_get_int64(get_json(answer, "time_ms"));
        assert_int_equal(list_length(get_json(answer, "deleted_ms")), i == 5);
    }
    assert_int_equal(json_object_get_int64(json_object_array_get_idx(get_json(answer, "deleted_ms"), 0)),
                     times[2]);
    check_point(1, &was[1]);
    check_point(2, &was[3]);
    put_bool(request, "by_operator", false);
    backup_ok(1);
    assert_integrity("vvvv");
    check_point(0, &was[3]);
}

static struct dated_history {
    struct store_index index;
    struct layer layer[200];
    struct store store;
} dated;

static void begin_dated_history(uint32_t keep, uint32_t weekly, uint32_t monthly)
{
    memset(&dated, 0, sizeof dated);
    dated.store.has = &dated.index;
    dated.store.keep = keep;
    dated.index.keep_weekly = weekly;
    dated.index.keep_monthly = monthly;
}

/* Day 0 is 1 October 2025, and day 119 is Wednesday, 28 January 2026. Returns the number of pruned points. */
static size_t back_up_daily(int first_day, int last_day)
{
    AUTO_JSON struct json_object *expired = json_object_new_array();

    for (int day = first_day; day <= last_day; day++) {
        struct tm tm = {.tm_year = 125, .tm_mon = 9, .tm_mday = 1 + day, .tm_hour = 23, .tm_isdst = -1};
        struct layer *l = &dated.layer[dated.index.layers];

        l->at = (struct store_point){.time_ms = mktime(&tm) * INT64_C(1000), .kept = true};
        dated.index.layer[dated.index.layers++] = l;
        retention_expire_points(&dated.store, false, expired);
    }
    return list_length(expired);
}

static void assert_kept_dates(const char *expected)
{
    char kept[200 * 6 + 1] = "";
    size_t len = 0;

    for (const struct layer *l = dated.layer; l < dated.layer + dated.index.layers; l++) {
        time_t seconds = (time_t)(l->at.time_ms / 1000);
        struct tm tm;

        if (l->at.kept) {
            len += strftime(kept + len, sizeof kept - len, "%m-%d ", localtime_r(&seconds, &tm));
        }
    }
    assert_string_equal(kept, expected);
}

static void pruning_daily_backups_keeps_weekly_and_monthly_points(void **state)
{
    (void)state;
    begin_dated_history(2, 3, 2);
    assert_int_equal(back_up_daily(0, 119), 120 - 7);
    assert_kept_dates("11-30 12-31 01-11 01-18 01-25 01-27 01-28 ");
}

static void backups_with_a_wrong_clock_prune_no_monthly_point(void **state)
{
    static const struct {
        int wrong_day;
        const char *kept;
    } cases[] = {{-200, "10-31 11-30 12-31 01-28 03-19 01-30 01-31 "},
                 {40, "10-31 11-30 12-31 01-28 11-14 01-30 01-31 "},
                 {160, "10-31 11-30 12-31 01-28 03-14 01-30 01-31 "}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin_dated_history(2, 0, 3);
        (void)back_up_daily(0, 119);
        (void)back_up_daily(cases[i].wrong_day, cases[i].wrong_day + 4);
        (void)back_up_daily(121, 122);
        assert_kept_dates(cases[i].kept);
    }
}

static void pruning_resumes_a_week_after_a_long_gap(void **state)
{
    (void)state;
    begin_dated_history(2, 0, 3);
    (void)back_up_daily(0, 119);
    (void)back_up_daily(160, 168);
    assert_kept_dates("11-30 12-31 01-28 03-17 03-18 ");
}

/* ---- writers ---- */

static void assert_backup_goes_to(const char *cluster, const char *suffix)
{
    put_text(get_json(request, "writer"), "cluster_id", cluster);
    backup_ok(1);
    assert_string_equal(get_text(answer, "folder") + strlen(folder), suffix);
}

static void a_backup_is_never_appended_to_the_backup_chain_of_another_vm(void **state)
{
    AUTO_JSON struct json_object *restored = NULL;

    (void)state;
    make_two_points();
    restored = restore(RESTORED, "");
    shell("cp -a $F $F.good");
    assert_backup_goes_to("berlin", ".history-2");
    assert_non_null(strstr(get_text(answer, "warning"), "belongs to another VM"));
    assert_backup_goes_to("berlin", ".history-2");
    assert_null(get_json(answer, "warning"));
    put_text(request, "xml", get_text(restored, "xml"));
    assert_backup_goes_to("paris", ".history-3");
    shell("diff -r $F $F.good");

    shell("sed -i 's/\"since_ms\": */&9/' $F.history-3/writer.json"); /* as if the clock had been ahead */
    put_text(request, "dir", folder);
    assert_int_equal(backup_hand_over(request, answer, NULL), RC_OK);
    put_text(request, "dir", directory);
    guest_writes(1, 9, 0, 64);
    assert_backup_goes_to("paris", "");
    check_point(0, &is);
    json_object_object_del(request, "xml");
    assert_backup_goes_to("paris", ".history-4");

    put_int(get_json(request, "writer"), "added", 41); /* removed, and added again */
    assert_backup_goes_to("paris", ".history-5");
    put_text(request, "xml", get_text(restored, "xml"));
    assert_backup_goes_to("paris", ".history-5");
    put_int(get_json(request, "writer"), "added", 42);
    assert_backup_goes_to("paris", ".history-6");
}

/* Removes all that earlier versions do not store. */
static void make_two_points_without_checksums(void)
{
    struct store s;

    make_two_points();
    assert_int_equal(store_open(&s, folder, false, NULL), RC_OK);
    for (unsigned i = 0; i < s.has->layers; i++) {
        for (unsigned k = 0; k < s.has->layer[i]->disks; k++) {
            s.has->layer[i]->disk[k].sums.exist = false;
        }
    }
    json_object_put(STEAL(s.has->settings));
    assert_int_equal(store_save_index(&s, NULL), RC_OK);
    store_close(&s);
    shell("rm $F/*.sums $F/writer.json; echo '{\"priority\": \"high\"}' >$F/settings.json");
}

static void a_backup_chain_without_checksums_can_be_restored_and_extended(void **state)
{
    AUTO_JSON struct json_object *result = NULL;

    (void)state;
    make_two_points_without_checksums();
    result = restore(RESTORED, "");
    check_restored(result);
    assert_false(get_bool(result, "verified"));
    assert_string_equal(get_text(get_json(result, "settings"), "priority"), "high");
    flip_last_byte("vda.0.qcow2"); /* the new point must not inherit this */
    backup_ok(5);
    assert_integrity("uuv");
    check_point(-1, &is);
    shell("truncate -s -1 $F/vda.0.qcow2");
    assert_integrity("ddv");
}

static void an_old_format_backup_chain_is_not_extended_if_its_owner_is_unknown(void **state)
{
    (void)state;
    make_two_points_without_checksums();
    shell("rm %s/.clusterd/replica/*/backup.json; cp -a $F $F.good", vm.folder);
    assert_backup_goes_to("berlin", ".history-2");
    shell("rm $F/replica.json $F.good/replica.json");
    assert_backup_goes_to("paris", ".history-3");
    assert_non_null(get_json(answer, "damage"));
    shell("diff -r $F $F.good");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_backup_adds_a_recovery_point_that_equals_the_disks_at_that_time,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_backup_does_not_change_the_dirty_bitmaps_that_replication_uses,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_killed_backup_damages_no_recovery_point, setup, teardown),
        cmocka_unit_test_setup_teardown(a_vm_is_restored_with_its_original_uuid_and_mac_or_with_new_ones,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_restore_never_overwrites_existing_firmware_state, setup, teardown),
        cmocka_unit_test_setup_teardown(restoring_a_damaged_backup_either_fails_or_returns_the_original_data,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_forced_restore_reports_the_damaged_ranges_and_restores_the_rest,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_backup_chain_is_set_aside_and_a_new_chain_is_started, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(scheduled_backups_verify_the_stored_data_once_a_week, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(backup_checksums_stay_valid_after_a_disk_is_resized, setup, teardown),
        cmocka_unit_test_setup_teardown(resuming_an_interrupted_backup_repairs_its_damaged_data_and_checksums,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_backup_by_an_operator_prunes_only_recovery_points_made_by_operators,
                                        setup, teardown),
        cmocka_unit_test(pruning_daily_backups_keeps_weekly_and_monthly_points),
        cmocka_unit_test(backups_with_a_wrong_clock_prune_no_monthly_point),
        cmocka_unit_test(pruning_resumes_a_week_after_a_long_gap),
        cmocka_unit_test_setup_teardown(a_backup_is_never_appended_to_the_backup_chain_of_another_vm, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_backup_chain_without_checksums_can_be_restored_and_extended, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_old_format_backup_chain_is_not_extended_if_its_owner_is_unknown,
                                        setup, teardown),
    };

    moments *= argc > 1 && strcmp(argv[1], "all") == 0 ? 3 : 1;
    if (argc > 1 && moments == MOMENTS) {
        cmocka_set_test_filter(argv[1]);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
