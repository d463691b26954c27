/* What the agents need to give a disk another file: qcow2's options, and other programs. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agents/base/program.h"
#include "agents/disk/image.h"
#include "common/rc.h"

static char path[] = "/tmp/mirror.XXXXXX";

static void fill(const void *data, size_t len)
{
    FILE *f = fopen(path, "we");

    assert_non_null(f);
    assert_int_equal(fwrite(data, 1, len, f), len);
    assert_int_equal(fclose(f), 0);
}

static void a_copy_keeps_the_options(void **unused)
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

        assert_int_equal(qcow2_make(path, &all[i], NULL, NULL, &e), RC_OK);
        assert_int_equal(qcow2_read(path, &is, &e), RC_OK);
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

static void what_is_no_qcow2_is_refused(void **unused)
{
    struct err e = ERR_INIT;
    struct qcow2 is;

    (void)unused;
    fill("QFI\xfb", 4);
    assert_int_equal(qcow2_read(path, &is, &e), RC_BAD_INPUT);
    assert_int_equal(qcow2_read("/nonexistent", &is, &e), RC_IO);
}

static void a_program_says_why_it_has_failed(void **unused)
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

static void a_program_that_takes_too_long_has_timed_out(void **unused)
{
    struct err e = ERR_INIT;

    (void)unused;
    assert_int_equal(program_run_within((const char *const[]){"sleep", "60", NULL}, 1, &e), RC_FAILED);
    assert_string_equal(e.msg, "'sleep 60' timed out after 1 s");
    assert_int_equal(program_run_within((const char *const[]){"false", "a", "b", "c", NULL}, 60, &e),
                     RC_FAILED);
    assert_string_equal(e.msg, "'false a b' failed: no error message");
    assert_int_equal(program_run_within((const char *const[]){"no-such-program", NULL}, 60, &e),
                     RC_NOT_FOUND);
    assert_string_equal(e.msg, "program 'no-such-program' is not installed on this host");
    assert_int_equal(program_run_within((const char *const[]){"true", NULL}, 60, NULL), RC_OK);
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
        cmocka_unit_test(a_copy_keeps_the_options),
        cmocka_unit_test(what_is_no_qcow2_is_refused),
        cmocka_unit_test(a_program_says_why_it_has_failed),
        cmocka_unit_test(a_program_that_takes_too_long_has_timed_out),
    };

    return cmocka_run_group_tests(tests, set_up, clean);
}
