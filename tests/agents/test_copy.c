/* The VM agent moves a disk image by making an identical, sparse copy. It then replaces the old path with the
 * new one in the domain XML, in qcow2 headers and in the metadata of a saved VM. In these tests, /dev/shm
 * stands in for a shared storage volume. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/disk/image_set.h"
#include "agents/disk/copy_data.h"
#include "agents/disk/image.h"
#include "agents/volume/imagelock.h"
#include "agents/base/ocf.h"
#include "agents/disk/state.h"
#include "common/clock.h"
#include "common/rc.h"
#include "domain/rename.h"
#include "domain/xml_read.h"
#include "shell.h"

#define MIB (1 << 20)

static char vol[] = "/dev/shm/copy.XXXXXX", dir[] = "/var/tmp/copy.XXXXXX";

static int clean(void **unused)
{
    (void)unused;
    make("rm -rf $V $D");
    return 0;
}

static const char *path_in(const char *folder, const char *name)
{
    static char path[8][256];
    static int i;

    i = (i + 1) % 8;
    (void)snprintf(path[i], sizeof path[i], "%s/%s", folder, name);
    return path[i];
}

static struct stat status(const char *path)
{
    struct stat st;

    assert_int_equal(stat(path, &st), 0);
    return st;
}

/* ---- data ---- */

static int copy(const char *from, const char *to, struct copy_pace *pace)
{
    int in_fd = open(from, O_RDONLY | O_CLOEXEC),
        out_fd = open(to, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    struct stat st = status(from);
    struct err e = ERR_INIT;
    int rc;

    assert_true(in_fd >= 0 && out_fd >= 0);
    pace->total = copy_estimate_bytes_for_file(&st);
    rc = copy_file_contents(pace, in_fd, from, out_fd, to, &e);
    if (rc != RC_OK) {
        print_message("%s\n", e.msg);
    }
    (void)close(in_fd);
    (void)close(out_fd);
    return rc;
}

static void a_sparse_file_is_copied_without_its_holes(void **unused)
{
    struct copy_pace pace = {.limit = 0};

    (void)unused;
    make("truncate -s 3G $D/a; for at in 0 700 2999; do dd if=/dev/urandom of=$D/a bs=1M count=2 seek=$at "
         "conv=notrunc status=none; done; printf end >>$D/a");
    assert_int_equal(copy(path_in(dir, "a"), path_in(dir, "b"), &pace), RC_OK);
    assert_int_equal(status(path_in(dir, "b")).st_size, status(path_in(dir, "a")).st_size);
    assert_in_range(status(path_in(dir, "b")).st_blocks * 512, 6 * MIB, 7 * MIB);
    assert_int_equal(pace.done, pace.total);
    make("for at in 0 699 2998; do for f in a b; do dd if=$D/$f bs=1M skip=$at count=4 status=none | md5sum; "
         "done |"
         " uniq | wc -l | grep -qx 1; done");
}

/* The zeros were really written, and the copy goes to a different file system. */
static void blocks_of_zeros_become_holes_in_the_copied_file(void **unused)
{
    struct copy_pace pace = {.limit = 0};

    (void)unused;
    make(
        "dd if=/dev/zero of=$V/z bs=1M count=20 status=none; printf x | dd of=$V/z bs=1M seek=9 conv=notrunc "
        "status=none");
    assert_int_equal(copy(path_in(vol, "z"), path_in(dir, "z"), &pace), RC_OK);
    make("cmp $V/z $D/z");
    assert_in_range(status(path_in(dir, "z")).st_blocks * 512, 1, MIB);
}

static void a_copy_obeys_its_bandwidth_limit(void **unused)
{
    struct copy_pace pace = {.limit = 10 * MIB};
    long began = monotonic_ms();

    (void)unused;
    make("dd if=/dev/urandom of=$V/p bs=1M count=10 status=none");
    assert_int_equal(copy(path_in(vol, "p"), path_in(dir, "p"), &pace), RC_OK);
    assert_true(monotonic_ms() - began >= 900);
    make("cmp $V/p $D/p");
}

/* ---- names ---- */

static void assert_backing_file(const char *image, const char *wants)
{
    struct image_backing b;

    assert_int_equal(image_read_backing_info(image, "qcow2", &b), RC_OK);
    assert_string_equal(b.backing, wants);
}

static void the_backing_file_path_in_a_qcow2_header_can_be_rewritten(void **unused)
{
    struct err e = ERR_INIT;
    char name[1024] = "/";

    (void)unused;
    make("qemu-img create -q -f qcow2 $D/base 1M; qemu-img create -q -f qcow2 -b base -F qcow2 $D/top;"
         "qemu-img create -q -u -f qcow2 -o cluster_size=512 -b base -F qcow2 $D/narrow 1M;"
         "qemu-img create -q -u -f qcow2 -b 'json:{\"driver\":\"qcow2\",\"file\":{\"driver\":\"file\","
         "\"filename\":\"/a/base\"}}' -F qcow2 $D/json 1M");
    assert_int_equal(image_change_backing_file(path_in(dir, "top"), "/vol/longer-than-before", &e), RC_OK);
    assert_backing_file(path_in(dir, "top"), "/vol/longer-than-before");
    assert_int_equal(image_change_backing_file(path_in(dir, "top"), path_in(dir, "base"), &e), RC_OK);
    make("qemu-img check -q $D/top; qemu-img info --backing-chain $D/top >/dev/null");
    assert_int_equal(image_change_backing_file(path_in(dir, "json"), "/b/other", &e), RC_OK);
    assert_backing_file(path_in(dir, "json"), "/b/other");
    make("qemu-img info $D/json | grep -qF '\"filename\":\"/b/other\"}}'");
    memset(name + 1, 'x', 500);
    assert_int_equal(image_change_backing_file(path_in(dir, "narrow"), name, &e), RC_REFUSED);
    assert_backing_file(path_in(dir, "narrow"), path_in(dir, "base"));
    assert_int_equal(image_change_backing_file(path_in(dir, "base"), "/b/other", &e), RC_OK);
    assert_backing_file(path_in(dir, "base"), "");
}

static void every_path_of_a_moved_file_is_renamed_in_the_xml(void **unused)
{
    static const char *const names[] = {"/v/a", "/w/a & b", "/v/folder", "/w/folder"};
    static const char *const text = "<?xml version='1.0'?>\n<x  a=\"/v/a\" b='/v/ab'><!-- /v/a -->\n"
                                    "  <y>/v/folder/z</y><y> /v/a</y><z file = '/v/folder' /></x>\n";
    static const char *const wants = "<?xml version='1.0'?>\n<x a='/w/a &amp; b' b='/v/ab'><!-- /v/a -->\n"
                                     "  <y>/w/folder/z</y><y> /v/a</y><z file='/w/folder' /></x>\n";
    struct err e = ERR_INIT;
    char *new = rename_paths_in_xml(text, names, 4, &e);

    (void)unused;
    assert_non_null(new);
    assert_string_equal(new, wants);
    free(new);
    assert_null(rename_paths_in_xml("<x>", names, 4, &e));
    assert_int_equal(e.rc, RC_BAD_INPUT);
}

/* A disk that changes its storage type becomes raw and loses its backing chain. Its other settings stay. */
static void disk_xml_is_rewritten_when_a_disk_moves_to_another_storage_type(void **unused)
{
    static const char *const names[] = {"/v/a.qcow2", "/dev/vg/a", "nbd:storage/b", "/v/b.img",
                                        "/dev/vg/c",  "/v/c.img",  "/v/d",          "/w/d"};
    static const char *const text =
        "<domain><devices>\n"
        "<disk type='file'><driver name='qemu' type='qcow2' cache='none'/><source file='/v/a.qcow2'/>"
        "<backingStore type='file'><format type='raw'/><source file='/v/base'/></backingStore>"
        "<target dev='vda'/></disk>\n"
        "<disk type='network'><source protocol='nbd' name='b'><host name='storage'/></source>"
        "<auth username='old'/><target dev='vdb'/></disk>\n"
        "<disk type='block'><source dev='/dev/vg/c'><encryption format='luks'/></source><target "
        "dev='vdc'/></disk>\n"
        "<disk type='file'><source file='/v/d'/><target dev='vdd'/></disk></devices></domain>";
    static const char *const wants =
        "<domain><devices>\n"
        "<disk type='block'><driver name='qemu' type='raw' cache='none'/><source dev='/dev/vg/a'/>"
        "<target dev='vda'/></disk>\n"
        "<disk type='file'><source file='/v/b.img'/><target dev='vdb'/></disk>\n"
        "<disk type='file'><source file='/v/c.img'><encryption format='luks'/></source><target "
        "dev='vdc'/></disk>\n"
        "<disk type='file'><source file='/w/d'/><target dev='vdd'/></disk></devices></domain>";
    struct err e = ERR_INIT;
    static const char *const copies = "<all><disk type='block'><source dev='/dev/vg/a'/></disk>"
                                      "<disk type='file'><source file='/v/b.img'/></disk>"
                                      "<disk type='file'><source file='/v/c.img'/></disk></all>";
    AUTO_XML_DOC xmlDoc *doc = xml_read(copies, strlen(copies), "copies", &e);
    xmlNode *first = xmlDocGetRootElement(doc)->children;
    xmlNode *const described[] = {first, first->next, first->next->next, NULL};
    char *new = rename_moved_disks_in_xml(text, names, 8, described, &e);

    (void)unused;
    assert_non_null(new);
    assert_string_equal(new, wants);
    free(new);
}

/* C6: the saved state accepts the copied disks, and maps the old paths in its domain XML to the new ones. */
static void the_metadata_of_a_saved_vm_has_the_latest_disk_paths_after_two_disk_moves(void **unused)
{
    const char *const first[] = {"/old/a", path_in(dir, "s1"), "/old/b", path_in(dir, "t1")};
    const char *const second[] = {path_in(dir, "s1"), path_in(dir, "s2")};
    struct state s, read;
    struct buf b = BUF_INIT;
    struct err e = ERR_INIT;

    (void)unused;
    make("echo 1 >$D/s1; echo 22 >$D/s2; echo 333 >$D/t1");
    state_init(&s);
    (void)snprintf(s.uuid, sizeof s.uuid, "0f0e0d0c-0b0a-0908-0706-050403020100");
    (void)snprintf(s.tag, sizeof s.tag, "7");
    s.bytes = 1;
    s.disks = calloc(DOMAIN_DISKS_MAX, sizeof *s.disks);
    assert_non_null(s.disks);
    s.n_disks = 1;
    (void)snprintf(s.disks[0].path, sizeof s.disks[0].path, "/old/a");
    assert_int_equal(state_rename(&s, first, 4, &e), RC_OK);
    assert_int_equal(state_rename(&s, second, 2, &e), RC_OK);
    state_format(&s, &b);
    assert_int_equal(state_parse((const char *)b.data, b.len, &read, &e), RC_OK);
    assert_int_equal(read.n_names, 4);
    assert_string_equal(read.names[0], "/old/a");
    assert_string_equal(read.names[1], path_in(dir, "s2"));
    assert_string_equal(read.names[3], path_in(dir, "t1"));
    assert_string_equal(read.disks[0].path, path_in(dir, "s2"));
    assert_int_equal(state_check_disks(&read, &e), RC_OK);
    make("echo 4 >>$D/s2");
    assert_int_equal(state_check_disks(&read, &e), RC_REFUSED);
    state_fini(&s);
    state_fini(&read);
    buf_fini(&b);
}

/* ---- D3 ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker's names */
int __real_mounts_at(const char *path);
int __wrap_mounts_at(const char *path);
int __real_image_read_backing_info(const char *path, const char *format, struct image_backing *out);
int __wrap_image_read_backing_info(const char *path, const char *format, struct image_backing *out);
/* NOLINTEND(bugprone-reserved-identifier) */

/* Makes the test's directory a volume, so that a scan does not see other tests' files. */
int __wrap_mounts_at(const char *path)
{
    return strcmp(path, vol) == 0 ? 1 : __real_mounts_at(path);
}

static const char *during_scan; /* a command that runs once, when the scan is inside $V/busy */

int __wrap_image_read_backing_info(const char *path, const char *format, struct image_backing *out)
{
    if (during_scan != NULL && strstr(path, "/busy/") != NULL) {
        make(during_scan);
        during_scan = NULL;
    }
    return __real_image_read_backing_info(path, format, out);
}

static struct base_image base_image(const char *name)
{
    struct stat st = status(path_in(vol, name));

    return (struct base_image){.dev = st.st_dev, .ino = st.st_ino};
}

static void the_overlays_of_an_image_are_found(void **unused)
{
    struct base_image v[4];
    struct err e = ERR_INIT;

    (void)unused;
    make("mkdir $V/deep; qemu-img create -q -f qcow2 $V/c0 1M; qemu-img create -q -f qcow2 -b c0 -F qcow2 "
         "$V/c1;"
         "qemu-img create -q -f qcow2 -b ../c1 -F qcow2 $V/deep/c2; qemu-img create -q -f qcow2 $V/c3 1M");
    v[0] = base_image("c0");
    v[1] = base_image("c1");
    v[2] = base_image("c3");
    assert_int_equal(image_scan_volumes_for_overlays(v, 3, "/dev/shm", &e), RC_OK);
    assert_int_equal(v[0].on, 2);
    assert_string_equal(v[0].above, "");
    assert_string_equal(v[1].above, path_in(vol, "deep/c2"));
    assert_int_equal(v[2].on, 0);
    assert_string_equal(v[2].above, "");
}

static void an_overlay_is_found_even_if_its_directory_is_renamed_during_the_scan(void **unused)
{
    struct base_image base;
    struct err e = ERR_INIT;

    (void)unused;
    make("qemu-img create -q -f qcow2 $V/base 1M; for d in a b; do mkdir -p $V/busy/$d;"
         "qemu-img create -q -f qcow2 -b $V/base -F qcow2 $V/busy/$d/top; done");
    base = base_image("base");
    during_scan = "rm -r $V/busy/a; mv $V/busy/b $V/busy/renamed";
    assert_int_equal(image_scan_volumes_for_overlays(&base, 1, "/dev/shm", &e), RC_OK);
    assert_string_equal(base.above, path_in(vol, "busy/renamed/top"));
}

static void a_disk_image_with_a_read_lock_is_reported_as_in_use(void **unused)
{
    int one = open(path_in(dir, "a"), O_RDWR | O_CLOEXEC), two = open(path_in(dir, "a"), O_RDWR | O_CLOEXEC);

    (void)unused;
    assert_int_equal(imagelock_is_used(path_in(dir, "a")), 0);
    assert_int_equal(imagelock_take_to_read(one), 1);
    assert_int_equal(imagelock_is_used(path_in(dir, "a")), 1);
    assert_int_equal(imagelock_take_to_read(two), 1);
    assert_int_equal(imagelock_take(two), 0); /* nobody may write what others read */
    (void)close(one);
    (void)close(two);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sparse_file_is_copied_without_its_holes),
        cmocka_unit_test(blocks_of_zeros_become_holes_in_the_copied_file),
        cmocka_unit_test(a_copy_obeys_its_bandwidth_limit),
        cmocka_unit_test(the_backing_file_path_in_a_qcow2_header_can_be_rewritten),
        cmocka_unit_test(every_path_of_a_moved_file_is_renamed_in_the_xml),
        cmocka_unit_test(disk_xml_is_rewritten_when_a_disk_moves_to_another_storage_type),
        cmocka_unit_test(the_metadata_of_a_saved_vm_has_the_latest_disk_paths_after_two_disk_moves),
        cmocka_unit_test(the_overlays_of_an_image_are_found),
        cmocka_unit_test(an_overlay_is_found_even_if_its_directory_is_renamed_during_the_scan),
        cmocka_unit_test(a_disk_image_with_a_read_lock_is_reported_as_in_use),
    };

    if (mkdtemp(vol) == NULL || mkdtemp(dir) == NULL || setenv("V", vol, 1) != 0 ||
        setenv("D", dir, 1) != 0) {
        perror("a folder for the test");
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, clean);
}
