/*
 * test_backup.c - backups of a real QEMU into a folder. Each point is what the disks were then, whatever was
 * written, dropped or killed since, and the VM comes back out of it.
 *
 * With the argument `all` backups are killed at three times as many moments.
 */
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
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/hash.h"
#include "common/rc.h"
#include "base/files.h"
#include "replica/backup.h"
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
static char folder[200], variables[200];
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

static int setup(void **state)
{
    (void)state;
    machine_make(&vm, MACHINE_IN_MEMORY, "8M");
    machine_start(&vm);
    memset(&is, 0, sizeof is);
    (void)snprintf(folder, sizeof folder, "%s/away/web1-" UUID, vm.folder);
    (void)snprintf(variables, sizeof variables, "%s/variables.fd", vm.folder);
    write_file(variables, "boot order 1");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    machine_drop(&vm);
    return 0;
}

/* ---- backups ---- */

static char *definition(void)
{
    char *xml = malloc(4000);

    assert_non_null(xml);
    (void)snprintf(xml, 4000,
                   "<domain type='qemu'><name>web1</name><uuid>" UUID "</uuid><memory>1024</memory>"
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

static void nothing(void)
{
}

static int backup(uint32_t keep, struct err *e)
{
    static struct work_site site;
    static struct cycle_status news;
    struct work_vm of = {.name = "web1", .uuid = UUID, .points = keep};
    struct sender to = {.site = &site, .vm = &of, .backup = true, .alive = nothing};
    struct cycle *c = calloc(1, sizeof *c);
    struct monitor monitor;
    struct source source;
    struct store s;
    int rc;

    assert_non_null(c);
    (void)snprintf(site.folder, sizeof site.folder, "%s", folder);
    news = (struct cycle_status){.may_copy = true};
    c->to = &to;
    c->news = &news;
    c->vm = &source;
    c->large = 4 * MIB;
    assert_int_equal(spool_open(&c->spool, vm.folder, UUID, NULL), RC_OK);
    c->spool.part = MIB;
    c->spool.backup = true;
    machine_source(&vm, &source, &monitor, c->spool.folder);
    free(source.xml);
    source.xml = definition();
    for (unsigned i = 0; i < source.disks.disks; i++) {
        source.disks.disk[i].backup = true;
    }
    rc = send_replica_state_request(&to, &c->there, e);
    rc = rc == RC_OK ? cycle_run_on_opened_vm(c, e) : rc;
    if (rc == RC_OK && (rc = backup_open_store(&to, false, &s, e)) == RC_OK) {
        rc = store_apply_deltas_and_prune(&s, e);
        store_close(&s);
    }
    spool_close(&c->spool);
    firmware_disks_fini(&c->firmware);
    free(source.xml);
    free(c);
    (void)close(monitor.fd);
    return rc;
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
    char path[200], command[5000];
    int fd;

    (void)snprintf(path, sizeof path, "%s/is.raw", vm.folder);
    (void)snprintf(command, sizeof command, "qemu-img convert -O raw '%s' %s", image, path);
    assert_int_equal(system(command), 0);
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

/* ---- tests ---- */

static void each_backup_is_a_point(void **state)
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
}

/* A replica's marks go on counting whatever a backup does. */
static void a_replica_goes_on(void **state)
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

/*
 * Killed anywhere, a backup leaves the points as they were, and the next one goes on. What an earlier one had
 * read becomes a point first.
 */
static void killed_anywhere(void **state)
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
}

static struct json_object *restore(const char *name, bool copy)
{
    struct json_object *o = json_object_new_object(), *result = json_object_new_object();
    struct err e = ERR_INIT;

    (void)json_object_object_add(o, "folder", json_object_new_string(folder));
    (void)json_object_object_add(o, "name", json_object_new_string(name));
    (void)json_object_object_add(o, "volume", json_object_new_string(VOLUME));
    (void)json_object_object_add(o, "copy", json_object_new_boolean(copy));
    (void)json_object_object_add(o, "quiet", json_object_new_boolean(true));
    if (backup_restore(o, result, &e) != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
    (void)json_object_put(o);
    return result;
}

static void check_restored(struct json_object *result)
{
    struct json_object *files = json_object_object_get(result, "files");

    assert_int_equal(json_object_array_length(files), MACHINE_DISKS);
    for (int i = 0; i < MACHINE_DISKS; i++) {
        const char *path = json_object_get_string(json_object_array_get_idx(files, (size_t)i));

        assert_non_null(strstr(path, VOLUME "/" RESTORED));
        assert_non_null(strstr(json_object_get_string(json_object_object_get(result, "xml")), path));
        assert_true(image_is(path, is.disk[i]));
    }
}

static void the_vm_comes_back(void **state)
{
    struct json_object *same, *copy;
    const char *xml;
    struct buf b = BUF_INIT;

    (void)state;
    if (!volume_is_mounted(VOLUME)) {
        skip();
    }
    guest_writes(0, 3, 1000, 3000);
    backup_ok(3);
    write_file(variables, "boot order 2");
    guest_writes(1, 4, 2000, 100);
    backup_ok(3);
    same = restore(RESTORED, false);
    copy = restore(RESTORED "-2", true);
    check_restored(same);
    check_restored(copy);
    xml = json_object_get_string(json_object_object_get(same, "xml"));
    assert_non_null(strstr(xml, UUID));
    assert_non_null(strstr(xml, "52:54:00:00:00:01"));
    assert_int_equal(files_read(VOLUME "/firmware/" RESTORED "-" UUID "/variables.fd", 100, &b, NULL), RC_OK);
    assert_string_equal((const char *)b.data, "boot order 2");
    xml = json_object_get_string(json_object_object_get(copy, "xml"));
    assert_null(strstr(xml, UUID));
    assert_null(strstr(xml, "52:54:00:00:00:01"));
    assert_non_null(strstr(xml, "<link state=\"down\"/>"));
    buf_fini(&b);
    (void)json_object_put(same);
    (void)json_object_put(copy);
    assert_int_equal(system("rm -r " VOLUME "/" RESTORED "* " VOLUME "/firmware/" RESTORED "*; "
                            "rmdir --ignore-fail-on-non-empty " VOLUME "/firmware"),
                     0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_backup_is_a_point, setup, teardown),
        cmocka_unit_test_setup_teardown(a_replica_goes_on, setup, teardown),
        cmocka_unit_test_setup_teardown(killed_anywhere, setup, teardown),
        cmocka_unit_test_setup_teardown(the_vm_comes_back, setup, teardown),
    };

    moments *= argc > 1 && strcmp(argv[1], "all") == 0 ? 3 : 1;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
