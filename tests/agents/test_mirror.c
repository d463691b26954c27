/* When the VM agent copies a running VM's qcow2 image to other storage, the copy keeps the image's creation
 * options and internal snapshots. The agent runs programs such as qemu-img for this. If such a program fails,
 * times out or is not installed, the agent's error message says so. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/base/program.h"
#include "agents/disk/copy_data.h"
#include "agents/disk/image.h"
#include "agents/disk/qcow2_walk.h"
#include "common/rc.h"
#include "tests/agents/shell.h"

static char path[] = "/tmp/mirror.XXXXXX";

static void fill(const void *data, size_t len)
{
    FILE *f = fopen(path, "we");

    assert_non_null(f);
    assert_int_equal(fwrite(data, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
}

static void a_new_qcow2_image_has_the_requested_size_and_creation_options(void **unused)
{
    static const struct qcow2 all[] = {
        {.size = 5 << 20, .version = 2, .cluster_bits = 16, .refcount_bits = 16},
        {.size = 1 << 30, .version = 3, .cluster_bits = 17, .refcount_bits = 16, .lazy_refcounts = true},
        {.size = 1 << 20,
         .version = 3,
         .cluster_bits = 14,
         .refcount_bits = 64,
         .extended_l2 = true,
         .zstd = true},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        struct err e = ERR_INIT;
        struct qcow2 is;

        assert_int_equal(qcow2_create_image(path, &all[i], NULL, NULL, &e), RC_OK);
        assert_int_equal(qcow2_read_header(path, &is, &e), RC_OK);
        assert_int_equal(is.size, all[i].size);
        assert_int_equal(is.version, all[i].version);
        assert_int_equal(is.cluster_bits, all[i].cluster_bits);
        assert_int_equal(is.refcount_bits, all[i].refcount_bits);
        assert_int_equal(is.lazy_refcounts, all[i].lazy_refcounts);
        assert_int_equal(is.extended_l2, all[i].extended_l2);
        assert_int_equal(is.zstd, all[i].zstd);
        assert_int_equal(is.snapshots, 0);
        assert_false(is.encrypted || is.data_file);
    }
}

static void an_invalid_qcow2_header_is_refused(void **unused)
{
    struct err e = ERR_INIT;
    struct qcow2 is;

    (void)unused;
    fill("QFI\xfb", 4);
    assert_int_equal(qcow2_read_header(path, &is, &e), RC_BAD_INPUT);
    assert_int_equal(qcow2_read_header("/nonexistent", &is, &e), RC_IO);
}

static void the_error_for_a_failed_helper_program_quotes_the_last_line_of_its_stderr(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(program_run((const char *const[]){"true", NULL}, &e), RC_OK);
    assert_int_equal(program_run((const char *const[]){"no-such-program", NULL}, &e), RC_NOT_FOUND);
    assert_int_equal(
        program_run((const char *const[]){"sh", "-c", "echo one >&2; echo two >&2; exit 3", NULL}, &e),
        RC_FAILED);
    assert_string_equal(e.msg, "'sh' failed: two");
}

static void a_helper_program_that_times_out_or_is_not_installed_is_reported(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(program_run_with_timeout((const char *const[]){"sleep", "60", NULL}, 1, &e), RC_FAILED);
    assert_string_equal(e.msg, "'sleep 60' timed out after 1 s");
    assert_int_equal(program_run_with_timeout((const char *const[]){"false", "a", "b", "c", NULL}, 60, &e),
                     RC_FAILED);
    assert_string_equal(e.msg, "'false a b' failed: no error message");
    assert_int_equal(program_run_with_timeout((const char *const[]){"no-such-program", NULL}, 60, &e),
                     RC_NOT_FOUND);
    assert_string_equal(e.msg, "program 'no-such-program' is not installed on this host");
    assert_int_equal(program_run_with_timeout((const char *const[]){"true", NULL}, 60, NULL), RC_OK);
}

static void a_program_run_with_a_timeout_returns_its_output_and_exit_status(void **unused)
{
    static const char *const prints[] = {"printf", "abc", NULL}, *const fails[] = {"sh", "-c", "exit 13",
                                                                                   NULL};
    static const char *const ignores_sigterm[] = {"sh", "-c", "trap '' TERM; sleep 600", NULL};
    struct buf out = BUF_INIT;
    int status;

    (void)unused;
    assert_int_equal(program_capture_with_timeout(prints, 60, &out, &status, NULL), RC_OK);
    assert_int_equal(out.len, 3);
    assert_memory_equal(out.data, "abc", 3);
    assert_int_equal(program_capture_with_timeout(fails, 60, &out, &status, NULL), RC_FAILED);
    assert_int_equal(status, 13);
    assert_int_equal(program_capture_with_timeout(ignores_sigterm, 1, NULL, &status, NULL), RC_FAILED);
    assert_int_equal(status, PROGRAM_TIMED_OUT);
    buf_fini(&out);
}

/* ---- the exact copy of a qcow2 image that is being written: $F to $F.copy ---- */

#define MIB (UINT64_C(1) << 20)

static struct {
    struct copy_pace pace;
    struct copy_pair files;
    struct qcow2_walk walk;
} exact;

static int copy_part(void *ctx, struct range part, struct err *e)
{
    (void)ctx;
    return copy_changed_blocks_in_range(&exact.pace, &exact.files, part.at, part.end, e);
}

static void begin_exact(const char *options)
{
    char copy[sizeof path + 8];

    assert_int_equal(setenv("F", path, 1), 0);
    assert_int_equal(setenv("OPTIONS", options, 1), 0);
    make("qemu-img create -q -f qcow2 -o $OPTIONS $F 2G; qemu-io -c 'write -P 1 0 8M' $F; qemu-img snapshot "
         "-c a $F;"
         "qemu-io -c 'write -P 2 2M 4M' $F; head -c 1M /dev/urandom >$F.copy; truncate -s 40M $F.copy");
    (void)snprintf(copy, sizeof copy, "%s.copy", path);
    memset(&exact, 0, sizeof exact);
    exact.files = (struct copy_pair){open(path, O_RDONLY), open(copy, O_RDWR), "original", "copy"};
    exact.walk = (struct qcow2_walk){.fd = exact.files.from, .path = path, .visit = copy_part};
    assert_int_equal(qcow2_walk_changed_ranges(&exact.walk, NULL, 0, NULL), RC_OK);
    assert_int_equal(copy_all_changed_blocks(&exact.pace, &exact.files, NULL), RC_OK);
    make("cmp $F $F.copy");
}

static void end_exact(void)
{
    qcow2_walk_fini(&exact.walk);
    (void)close(exact.files.from);
    (void)close(exact.files.to);
    make("rm $F.copy");
}

/* Only the overwrite in place is reported as written: the walk must find new mappings itself. */
static void a_copy_of_a_qcow2_image_includes_writes_made_while_it_was_being_copied(void **unused)
{
    static const char *const options[] = {"cluster_size=64k", "cluster_size=512,refcount_bits=64",
                                          "cluster_size=128k,extended_l2=on", "compat=0.10"};
    const struct range written = {3 * MIB + 512, 3 * MIB + 1024};

    (void)unused;
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        begin_exact(options[i]);
        make("[ $OPTIONS = compat=0.10 ] || qemu-img bitmap --add $F b; qemu-io -c 'write -P 3 3146240 512' "
             "-c 'write -P 4 1M 4k' -c 'discard 4M 1M' -c 'write -P 5 1500M 2M' -c 'write -c -P 6 1G 128k' "
             "$F");
        exact.pace.unchanged = 0;
        assert_int_equal(qcow2_walk_changed_ranges(&exact.walk, &written, 1, NULL), RC_OK);
        assert_int_equal(copy_resize_and_sync_target(&exact.files, NULL), RC_OK);
        assert_true(exact.pace.unchanged < 6 * MIB);
        make("qemu-img check -q $F.copy; qemu-img compare -q $F $F.copy;"
             "[ $OPTIONS = compat=0.10 ] || qemu-img bitmap --remove $F.copy b; qemu-img snapshot -a a "
             "$F.copy;"
             "qemu-io -c 'read -P 1 0 8M' $F.copy; qemu-img check -q $F.copy");
        end_exact();
    }
}

static void copying_a_qcow2_image_fails_if_an_internal_snapshot_is_replaced_meanwhile(void **unused)
{
    (void)unused;
    begin_exact("cluster_size=64k");
    make("qemu-img snapshot -d a $F; qemu-img snapshot -c a $F");
    assert_int_equal(qcow2_walk_changed_ranges(&exact.walk, NULL, 0, NULL), RC_REFUSED);
    end_exact();
}

/* Each L2 table of 64 KiB maps 512 MiB. Tables that the guest adds during the copy must not abort it. */
static void a_qcow2_image_is_refused_for_too_many_l2_tables_only_when_a_copy_starts(void **unused)
{
    struct qcow2_walk limited = {.path = path, .most_l2_bytes = 64 << 10};

    (void)unused;
    begin_exact("cluster_size=64k");
    exact.walk.most_l2_bytes = limited.most_l2_bytes;
    limited.fd = exact.files.from;
    assert_int_equal(qcow2_walk_changed_ranges(&limited, NULL, 0, NULL), RC_OK);
    qcow2_walk_fini(&limited);
    make("qemu-io -c 'write 1G 4k' $F");
    assert_int_equal(qcow2_walk_changed_ranges(&exact.walk, NULL, 0, NULL), RC_OK);
    limited.begun = false;
    assert_int_equal(qcow2_walk_changed_ranges(&limited, NULL, 0, NULL), RC_REFUSED);
    end_exact();
}

static int set_up(void **unused)
{
    int fd = mkstemp(path);

    (void)unused;
    return fd < 0 ? -1 : close(fd);
}

static int clean(void **unused)
{
    (void)unused;
    return unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_qcow2_image_has_the_requested_size_and_creation_options),
        cmocka_unit_test(an_invalid_qcow2_header_is_refused),
        cmocka_unit_test(a_copy_of_a_qcow2_image_includes_writes_made_while_it_was_being_copied),
        cmocka_unit_test(copying_a_qcow2_image_fails_if_an_internal_snapshot_is_replaced_meanwhile),
        cmocka_unit_test(a_qcow2_image_is_refused_for_too_many_l2_tables_only_when_a_copy_starts),
        cmocka_unit_test(the_error_for_a_failed_helper_program_quotes_the_last_line_of_its_stderr),
        cmocka_unit_test(a_helper_program_that_times_out_or_is_not_installed_is_reported),
        cmocka_unit_test(a_program_run_with_a_timeout_returns_its_output_and_exit_status),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
