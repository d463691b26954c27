/* A disk image that is imported from an untrusted source may be malicious or truncated. Each such image must
 * be either refused or read with exactly its original contents. The tests create the images with the real
 * qemu-img. */
#include "tests/agents/folder.h"

#include <glob.h>
#include <string.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "disk/image_neighbours.h"
#include "disk/untrusted_image.h"
#include "tests/agents/shell.h"
#include "tests/agents/vmdk_stream.h"

#ifndef ESXI_DELTA
#define ESXI_DELTA "tests/agents/esxi-delta"
#endif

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

static int check_path(const char *path, struct untrusted_image *out, struct err *e)
{
    struct untrusted_files files;
    struct untrusted_file file;
    int rc = untrusted_files_begin(path, &files, &file, e);

    memset(out, 0, sizeof *out);
    return rc != RC_OK ? rc : untrusted_image_check_file(&files, &file, out, e);
}

static void export_source(const struct untrusted_image *image)
{
    assert_true(image->source != NULL && setenv("SOURCE", image->source, 1) == 0);
}

static void assert_reads_data(const struct untrusted_image *image)
{
    struct err e = ERR_INIT;
    uint64_t size = 0;

    if (untrusted_image_examine(image, &size, &e) != RC_OK) {
        fail_msg("%s: %s", image->source, e.msg);
    }
    assert_int_equal(size, 1 << 20);
    export_source(image);
    make("qemu-img convert -O raw \"$SOURCE\" $T/copy; cmp $T/copy $T/data >&2");
}

static void an_image_in_any_supported_format_is_read_with_its_original_contents(void **state)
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
        {"vmdk", "cp ../data B; " DESCRIPTOR("\\nRW 2048 VMFS \"b\""), 1},
        {"vmdk", "n=$(printf %0200d 0); cp ../data $n; " DESCRIPTOR("RW 2048 VMFS \"'$n'\""), 1},
        {"vmdk",
         "qemu-img convert -O vmdk ../data ../b; qemu-img create -q -f vmdk -F vmdk -b $T/b image; mv ../b .",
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
        if (check_path(in_dir("import/image"), &image, &e) != RC_OK) {
            fail_msg("%s: %s", cases[i].command, e.msg);
        }
        assert_string_equal(image.format, cases[i].format);
        assert_int_equal(image.layers, cases[i].layers);
        assert_reads_data(&image);
    }
}

static void unsafe_and_unsupported_images_are_refused(void **state)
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
        {"printf VMA >image; truncate -s 1M image", "a Proxmox backup"},
        {"gzip <../data >b.vma.gz; qemu-img create -q -f qcow2 -u -F vmdk -b b.vma.gz image 1M",
         "a Proxmox backup"},
        {"printf '\\24 (\\1' >image; truncate -s 80K image", "Hyper-V"},
        {"qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentSparse image 3G; sed -i '/s002/,$d' image",
         "descriptor is incomplete"},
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
        {"cp ../data b; " DESCRIPTOR("RW 2049 VMFS \"b\""), "shorter than"},
        {"cp ../data b; " DESCRIPTOR("RDONLY 1 VMFS \"b\"\\nRW 1 VMFS \"b\""), "cannot read the extent"},
        {"cp ../data b; " DESCRIPTOR("RW 1 ZERO\\nRW 1 VMFS \"b\""), "cannot read the extent"},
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
        if (check_path(in_dir("import/image"), &image, &e) == RC_OK ||
            strstr(e.msg, cases[i].message) == NULL) {
            fail_msg("%s: expected '%s', got '%s'", cases[i].command, cases[i].message, e.msg);
        }
        assert_null(image.source);
    }
}

#define CONVERT(options) "qemu-img convert -O " options " ../data "
/* Puts an overlay with some data of its own on the file b. */
#define ON_TOP(format)                                                                                       \
    "b; qemu-img create -q -f " format " -F " format " -b b image; qemu-io -c 'write 64k 128k' image"
/* Unlike qemu-img, a running QEMU does not pad the last compressed cluster to a whole sector. */
#define UNPADDED(type)                                                                                       \
    "base64 ../data >../text; qemu-img create -q -f qcow2 -o compression_type=" type " image 1M;"            \
    "qemu-io -c 'write -c -s ../text 0 64k' image"
#define CUTS 10

/* Returns false if the image is refused, and otherwise checks that it equals ../whole. */
static bool is_accepted(const char *path)
{
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};
    struct err e = ERR_INIT;
    uint64_t size;

    if (check_path(path, &image, &e) != RC_OK || untrusted_image_examine(&image, &size, &e) != RC_OK) {
        return false;
    }
    export_source(&image);
    make("cd $T/import; qemu-img convert -O raw \"$SOURCE\" ../copy; [ -e ../whole ] || cp ../copy ../whole;"
         "cmp ../copy ../whole >&2 || { echo \"$COMMAND\" >&2; ls -l >&2; false; }");
    return true;
}

/* Cuts the last byte, the last sector, and then at a random place in each tenth. Every second of those is on
 * a sector boundary. Returns the number of cuts that are accepted. */
static unsigned cut_repeatedly(const char *file, const char *image)
{
    unsigned accepted = 0;
    struct stat st;

    assert_int_equal(stat(file, &st), 0);
    assert_int_equal(setenv("FILE", file, 1), 0);
    make("cp $FILE $T/uncut");
    for (int i = CUTS + 1; i >= 0; i--) {
        off_t length = (i * st.st_size + random() % st.st_size) / CUTS;

        if (i >= CUTS) {
            length = st.st_size - 1;
        }
        if (i % 2 == 0 && length > 4096) {
            length -= length % 512;
        }
        make("cp $T/uncut $FILE");
        assert_int_equal(truncate(file, length), 0);
        accepted += is_accepted(image);
    }
    make("cp $T/uncut $FILE");
    return accepted;
}

/* Set SEED for other lengths. */
static void a_truncated_image_is_accepted_only_if_no_guest_data_was_cut_off(void **state)
{
    static const char *const commands[] = {
        CONVERT("qcow2") ON_TOP("qcow2"),
        "base64 ../data | head -c 1M >../text; qemu-img convert -c -O qcow2 ../text image",
        UNPADDED("zlib"),
        UNPADDED("zstd"),
        "cp ../data b; " OVERLAY("b"),
        CONVERT("qcow2 -o compat=0.10,cluster_size=512") "image",
        "qemu-img create -q -f qcow2 -o extended_l2=on image 1M; qemu-io -c 'write 512k 70k' image",
        CONVERT("qcow2 -o data_file=d") "image",
        CONVERT("vmdk") ON_TOP("vmdk"),
        CONVERT("vmdk -o subformat=streamOptimized") "image",
        CONVERT("vmdk -o subformat=streamOptimized") "image; " VMDK_AS_VMWARE_WRITES_IT("image"),
        CONVERT("vmdk -o subformat=twoGbMaxExtentSparse") ON_TOP("vmdk"),
        CONVERT("vmdk -o subformat=twoGbMaxExtentFlat") "image",
        CONVERT("vmdk -o subformat=monolithicFlat") "image",
        ESXI_DELTA " vmfsSparse ../data image",
        ESXI_DELTA " seSparse ../data image",
        CONVERT("vdi") "image",
        CONVERT("vdi -o static=on") "image",
        CONVERT("vpc -o force_size") "image",
        CONVERT("vpc -o force_size,subformat=fixed") "image.vhd",
        CONVERT("vhdx -o block_size=1M") "image",
        CONVERT("vhdx -o block_size=1M,subformat=fixed") "image",
    };
    const char *seed = getenv("SEED");
    size_t cuts = 0, accepted = 0;

    (void)state;
    srandom(seed != NULL ? (unsigned)strtoul(seed, NULL, 10) : 1);
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        AUTO_FREE char *image =
            strdup(in_dir(strstr(commands[i], ".vhd") != NULL ? "import/image.vhd" : "import/image"));
        glob_t files;

        prepare(commands[i]);
        make("rm -f $T/whole");
        if (!is_accepted(image)) {
            fail_msg("refused, although complete: %s", commands[i]);
        }
        assert_int_equal(glob(in_dir("import/*"), 0, NULL, &files), 0);
        for (size_t k = 0; k < files.gl_pathc; k++, cuts += CUTS + 2) {
            accepted += cut_repeatedly(files.gl_pathv[k], image);
        }
        globfree(&files);
    }
    print_message("%zu cuts, %zu of them harmless\n", cuts, accepted);
}

#define SNAPSHOT(format, base, name) "; qemu-img create -q -f " format " -F " format " -b " base " " name
#define FLAT                         CONVERT("vmdk -o subformat=monolithicFlat") "a.vmdk"
#define GUID                         "11111111-2222-3333-4444-555555555555"

static void a_truncated_or_outdated_image_is_detected_from_the_image_files_beside_it(void **state)
{
    static const struct {
        const char *command, *file;
        enum image_part part;
        const char *named;
    } cases[] = {
        {FLAT, "import/a-flat.vmdk", IMAGE_WHOLE, ""},
        {FLAT "; truncate -s 512K a-flat.vmdk", "import/a-flat.vmdk", IMAGE_TRUNCATED, "/a.vmdk'"},
        {FLAT SNAPSHOT("vmdk", "a.vmdk", "b"), "import/b", IMAGE_WHOLE, ""},
        {FLAT SNAPSHOT("vmdk", "a.vmdk", "b"), "import/a.vmdk", IMAGE_VMDK_BASE, "/b'"},
        {FLAT SNAPSHOT("vmdk", "a.vmdk", "b") SNAPSHOT("vmdk", "b", "c"), "import/a-flat.vmdk",
         IMAGE_VMDK_BASE, "/c'"},
        {FLAT SNAPSHOT("vmdk", "a.vmdk", "b") "; qemu-io -c 'write 0 512' a.vmdk", "import/a.vmdk",
         IMAGE_CHANGED_BASE, "/b'"},
        {"qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentFlat a 3G", "import/a-f001", IMAGE_EXTENT,
         "/a'"},
        {CONVERT("qcow2") "a" SNAPSHOT("qcow2", "$PWD/a", "b"), "import/a", IMAGE_QCOW2_BASE, "/b'"},
        {"touch a.vhdx a_" GUID ".AVHDX", "import/a.vhdx", IMAGE_UNMERGED_BASE, GUID},
        {"touch a.vhdx a_2_" GUID ".avhdx; mkfifo b", "import/a.vhdx", IMAGE_WHOLE, ""},
        {CONVERT("vdi") "a; cp a b", "import/a", IMAGE_WHOLE, ""},
        {CONVERT("vdi") "a; mkdir Snapshots; qemu-img create -q -f vdi Snapshots/b 1M; dd if=a "
                        "of=Snapshots/b bs=8 skip=49 seek=53 count=2 conv=notrunc",
         "import/a", IMAGE_UNMERGED_BASE, "Snapshots/b"},
        {CONVERT("vpc") "a; qemu-img create -q -f vpc b 1M; dd if=a of=b bs=4 skip=17 seek=138 count=4 "
                        "conv=notrunc",
         "import/a", IMAGE_UNMERGED_BASE, "/b'"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct untrusted_files files;
        struct untrusted_file file;
        struct err e = ERR_INIT;

        prepare(cases[i].command);
        assert_int_equal(untrusted_files_begin(in_dir(cases[i].file), &files, &file, NULL), RC_OK);
        if (image_neighbours_examine(&files, &file, &e) != cases[i].part ||
            strstr(e.msg, cases[i].named) == NULL) {
            fail_msg("%s: got '%s'", cases[i].command, e.msg);
        }
    }
}

/* A guest has written a qcow2 header to its raw disk. */
static void a_raw_backing_file_with_a_qcow2_header_is_still_read_as_raw(void **state)
{
    CLEANUP(untrusted_image_fini) struct untrusted_image image = {0};

    (void)state;
    prepare(OVERLAY("../data") "; truncate -s 1M image; mv image b; " OVERLAY("b"));
    assert_int_equal(check_path(in_dir("import/image"), &image, NULL), RC_OK);
    export_source(&image);
    make("qemu-img convert -O raw \"$SOURCE\" $T/copy; cmp $T/copy $T/import/b");
}

static void a_raw_backing_file_is_refused_if_shorter_than_its_partition_table_says(void **state)
{
    (void)state;
    prepare(
        "rm -f ../whole; truncate -s 512K b; echo label:gpt | /sbin/sfdisk -q --no-tell-kernel b; " OVERLAY(
            "b"));
    assert_true(is_accepted(in_dir("import/image")));
    make("truncate -s -512 $T/import/b");
    assert_false(is_accepted(in_dir("import/image")));
}

static void an_image_in_a_tar_archive_is_read_without_extracting_it(void **state)
{
    static const struct archive_member members[] = {{"link", 0, 0, false, ""},
                                                    {"disk", 512, 4 << 20, true, ""}};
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

static void control_characters_in_untrusted_text_are_replaced_before_printing(void **state)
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
        cmocka_unit_test(an_image_in_any_supported_format_is_read_with_its_original_contents),
        cmocka_unit_test(unsafe_and_unsupported_images_are_refused),
        cmocka_unit_test(a_truncated_image_is_accepted_only_if_no_guest_data_was_cut_off),
        cmocka_unit_test(a_truncated_or_outdated_image_is_detected_from_the_image_files_beside_it),
        cmocka_unit_test(a_raw_backing_file_with_a_qcow2_header_is_still_read_as_raw),
        cmocka_unit_test(a_raw_backing_file_is_refused_if_shorter_than_its_partition_table_says),
        cmocka_unit_test(an_image_in_a_tar_archive_is_read_without_extracting_it),
        cmocka_unit_test(control_characters_in_untrusted_text_are_replaced_before_printing),
    };

    return cmocka_run_group_tests(tests, setup, folder_remove);
}
