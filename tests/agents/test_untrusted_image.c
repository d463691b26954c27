/* Images from strangers, made with the real qemu-img. An accepted image must have the right contents. */
#include "tests/agents/folder.h"

#include <string.h>

#include "common/cleanup.h"
#include "disk/untrusted_image.h"
#include "tests/agents/shell.h"

/* A VMDK descriptor with these extent lines, as a shell command. */
#define DESCRIPTOR(lines)                                                                                    \
    "printf '# Disk DescriptorFile\\nversion=1\\nCID=1\\nparentCID=ffffffff\\ncreateType=\"vmfs\"\\n# "      \
    "Extents\\n" lines "\\n' >image"
#define OVERLAY(name) "qemu-img create -q -f qcow2 -u -F raw -b '" name "' image 1M"

/* Runs the command in an empty directory, next to 1 MiB of random bytes in ../data. */
static void prepare(const char *command)
{
    make("cd $T; rm -rf import; mkdir import; [ -e data ] || head -c 1M /dev/urandom >data");
    assert_int_equal(setenv("COMMAND", command, 1), 0);
    make("cd $T/import; eval \"$COMMAND\"");
}

static void assert_reads_data(const struct untrusted_image *image)
{
    struct err e = ERR_INIT;
    uint64_t size = 0;

    if (untrusted_image_examine(image, &size, &e) != RC_OK) {
        fail_msg("%s: %s", image->source, e.msg);
    }
    assert_int_equal(size, 1 << 20);
    assert_int_equal(setenv("SOURCE", image->source, 1), 0);
    make("qemu-img convert -O raw \"$SOURCE\" $T/copy; cmp $T/copy $T/data >&2");
}

static void accepted_images_have_their_contents(void **state)
{
    static const struct {
        const char *format, *command;
        unsigned layers;
    } cases[] = {
        {"raw", "cp ../data image", 1},
        {"qcow2", "qemu-img convert -c -O qcow2 ../data image", 1},
        {"vhdx", "qemu-img convert -O vhdx ../data image", 1},
        {"vdi", "qemu-img convert -O vdi ../data image", 1},
        {"vpc", "qemu-img convert -O vpc -o force_size ../data image", 1},
        {"raw", "qemu-img convert -O vpc -o force_size,subformat=fixed ../data image", 1},
        {"vmdk", "qemu-img convert -O vmdk -o subformat=streamOptimized ../data image", 1},
        {"vmdk", "qemu-img convert -O vmdk -o subformat=twoGbMaxExtentSparse ../data image", 1},
        {"vmdk", "qemu-img convert -O vmdk -o subformat=monolithicFlat ../data image; sed -i 's/$/\r/' image",
         1},
        {"vmdk", "cp ../data 'a, b'; " DESCRIPTOR("RW 1024 VMFS \"a, b\"\\nRW 1024 FLAT \"./a, b\" 1024"), 1},
        {"vmdk", "qemu-img convert -O vmdk ../data b; qemu-img create -q -f vmdk -F vmdk -b b image; mv b B",
         2},
        {"qcow2", "qemu-img convert -O qcow2 -o data_file=d ../data image", 1},
        {"qcow2",
         "cp ../data 'a\"b'; qemu-img create -q -f qcow2 -F raw -b 'a\"b' middle;"
         "qemu-img create -q -f qcow2 -F qcow2 -b ./middle image",
         3},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
        struct err e = ERR_INIT;

        prepare(cases[i].command);
        if (untrusted_image_check(in_dir("import/image"), &image, &e) != RC_OK) {
            fail_msg("%s: %s", cases[i].command, e.msg);
        }
        assert_string_equal(image.format, cases[i].format);
        assert_int_equal(image.layers, cases[i].layers);
        assert_reads_data(&image);
    }
}

static void other_images_are_refused(void **state)
{
    static const struct {
        const char *command, *message;
    } cases[] = {
        {"ln -s ../data image", "is a symbolic link"},
        {"mkfifo image", "is not a regular file"},
        {"echo '<html>Not found</html>' >image", "not a disk image"},
        {"gzip <../data >image; truncate -s 2M image", "compressed with gzip"},
        {"xz </dev/null >image", "compressed with xz"},
        {"tar -C .. -cf image data", "tar archive"},
        {OVERLAY("../data"), "backing file: '../data' is a path"},
        {"qemu-img create -q -f qcow2 -F raw -b $T/data image", "is a path"},
        {OVERLAY("nbd:localhost"), "is a path or URL"},
        {OVERLAY("json:{}"), "is a path or URL"},
        {"cp ../data .secret; " OVERLAY(".secret"), "is a hidden file"},
        {"ln -s ../data b; " OVERLAY("b"), "is a symbolic link"},
        {"ln -s ../data B; " OVERLAY("b"), "is a symbolic link"},
        {"ln ../data b; " OVERLAY("b"), "is a hard link"},
        {OVERLAY("b"), "No such file"},
        {"qemu-img create -q -f qcow2 -u -F qcow2 -b image b 1M; mv b image", "circular"},
        {OVERLAY("../data") "; mv image b; qemu-img create -q -f qcow2 -F qcow2 -b b image",
         "image 'b': backing file"},
        {"qemu-img create -q -f qcow2 -o data_file=../outside image 1M", "data file: '../outside' is a path"},
        {DESCRIPTOR("RW 2048 VMFS \"../data\""), "extent: '../data' is a path"},
        {DESCRIPTOR("\\v RW 2048 VMFS \"../data\""), "is a path"},
        {"cp ../data b; " DESCRIPTOR("RW 1 VMFS \"b\"\\nRW\\n2048 VMFS \"../data\""),
         "cannot read the extent"},
        {"ln -s ../data b; " DESCRIPTOR("RW 2048 VMFS \"b\""), "is a symbolic link"},
        {"cp ../data B; " DESCRIPTOR("RW 2048 VMFS \"b\""), "letter case"},
        {"cp ../data b; " DESCRIPTOR("RW 2049 VMFS \"b\""), "shorter than"},
        {"cp ../data b; " DESCRIPTOR("RDONLY 1 VMFS \"b\"\\nRW 1 VMFS \"b\""), "cannot read the extent"},
        {"cp ../data b; " DESCRIPTOR("RW 1 ZERO\\nRW 1 VMFS \"b\""), "cannot read the extent"},
        {"cp ../data b; " DESCRIPTOR("\\nRW 1 VMFS \"b\""), "twice"},
        {DESCRIPTOR("encryption.keySafe = \"x\""), "is encrypted"},
        {DESCRIPTOR("RW 2048 VMFSRDM \"b\""), "raw device mapping"},
        {"printf KDMV >image; truncate -s 1M image", "no capacity"},
        {"printf KDMV >b; truncate -s 1M b; " DESCRIPTOR("RW 1 SPARSE \"b\""), "no capacity"},
        {"qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentSparse b 1M; mv b-s001 image", "one extent"},
        {"qemu-img create -q -f vmdk ../b 1M; qemu-img create -q -f vmdk -F vmdk -b ../b image", "is a path"},
        {"qemu-img create -q -f vmdk b 1M; qemu-img create -q -f vmdk -F vmdk -b b image;"
         "qemu-io -c 'write 0 512' b",
         "has changed since"},
        {DESCRIPTOR("RW 1 VMFS \"b\"") "; cp ../data b; sed -i s/ffffffff/2/ image", "does not name"},
        {"qemu-img create -q -f vpc image 1M; printf '\\4' | dd of=image bs=1 seek=63 conv=notrunc",
         "differencing"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct untrusted_image image;
        struct err e = ERR_INIT;

        prepare(cases[i].command);
        if (untrusted_image_check(in_dir("import/image"), &image, &e) == RC_OK ||
            strstr(e.msg, cases[i].message) == NULL) {
            fail_msg("%s: expected '%s', got '%s'", cases[i].command, cases[i].message, e.msg);
        }
        assert_null(image.source);
    }
}

static void a_truncated_image_is_refused(void **state)
{
    static const char *const commands[] = {"qemu-img convert -O qcow2 ../data image; truncate -s -512K image",
                                           "qemu-img convert -O vmdk ../data image; truncate -s -512K image"};

    (void)state;
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
        struct err e = ERR_INIT;
        uint64_t size;

        prepare(commands[i]);
        assert_int_equal(untrusted_image_check(in_dir("import/image"), &image, &e), RC_OK);
        assert_int_equal(untrusted_image_examine(&image, &size, &e), RC_BAD_INPUT);
        assert_non_null(strstr(e.msg, "incomplete"));
    }
}

/* A guest has written a qcow2 header to its raw disk. */
static void a_raw_backing_file_is_not_probed(void **state)
{
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};

    (void)state;
    prepare(OVERLAY("../data") "; truncate -s 1M image; mv image b; " OVERLAY("b"));
    assert_int_equal(untrusted_image_check(in_dir("import/image"), &image, NULL), RC_OK);
    assert_int_equal(setenv("SOURCE", image.source, 1), 0);
    make("qemu-img convert -O raw \"$SOURCE\" $T/copy; cmp $T/copy $T/import/b");
}

static void a_member_is_read_inside_its_archive(void **state)
{
    static const struct archive_member members[] = {{"link", 0, 0, false}, {"disk", 512, 4 << 20, true}};
    struct untrusted_files files = {.members = members, .member_count = 2};
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
    struct untrusted_file file;

    (void)state;
    prepare("qemu-img convert -O vmdk ../data disk; truncate -s 4M disk; tar -cf archive disk");
    (void)snprintf(files.path, sizeof files.path, "%s", in_dir("import/archive"));
    assert_int_equal(untrusted_files_find(&files, "link", &file, NULL), RC_REFUSED);
    assert_int_equal(untrusted_files_find(&files, "archive", &file, NULL), RC_NOT_FOUND);
    assert_int_equal(untrusted_files_find(&files, "disk", &file, NULL), RC_OK);
    assert_int_equal(untrusted_image_check_file(&files, &file, &image, NULL), RC_OK);
    assert_reads_data(&image);
}

static void messages_hold_no_control_characters(void **state)
{
    (void)state;
    assert_string_equal(printable("M\xc3\xbcller\x1b[2J\xfc\xc2\x9b").text, "M\xc3\xbcller?[2J???");
}

static int setup(void **state)
{
    return folder_make(state) != 0 ? -1 : setenv("T", dir, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(accepted_images_have_their_contents),
        cmocka_unit_test(other_images_are_refused),
        cmocka_unit_test(a_truncated_image_is_refused),
        cmocka_unit_test(a_raw_backing_file_is_not_probed),
        cmocka_unit_test(a_member_is_read_inside_its_archive),
        cmocka_unit_test(messages_hold_no_control_characters),
    };

    return cmocka_run_group_tests(tests, setup, folder_remove);
}
