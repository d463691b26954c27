/* clusterctl estimates how much data a copy of a VM's files must transfer. The estimate includes only
 * allocated data, not the holes of sparse files. */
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

#include "cli/vm/measure.h"

#define MIB (1 << 20)

static char dir[] = "/var/tmp/measure.XXXXXX";

static const char *in_dir(const char *name)
{
    static char path[8][64];
    static unsigned next;
    char *out = path[next++ % 8];

    (void)snprintf(out, sizeof path[0], "%s/%s", dir, name);
    return out;
}

/* size bytes, of which the MiB at `at` has data. */
static void make(const char *path, off_t size, off_t at)
{
    char *data = malloc(MIB);
    int fd = open(path, O_CREAT | O_WRONLY, 0600);

    assert_non_null(data);
    memset(data, 'x', MIB);
    assert_true(fd >= 0);
    assert_int_equal(ftruncate(fd, size), 0);
    assert_int_equal(pwrite(fd, data, MIB, at), MIB);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(close(fd), 0);
    free(data);
}

static void the_measured_data_size_of_a_sparse_file_excludes_its_holes(void **unused)
{
    const char *path[] = {in_dir("sparse"), in_dir("nothing"), in_dir("folder"), in_dir("fifo")};
    int64_t bytes[4];

    (void)unused;
    make(path[0], (off_t)1024 * MIB, (off_t)500 * MIB);
    assert_int_equal(mkdir(path[2], 0700), 0);
    make(in_dir("folder/a"), 3 * MIB, 0);
    make(in_dir("folder/b"), MIB, 0);
    assert_int_equal(mkfifo(path[3], 0600), 0); /* whoever waits for its data waits for ever */
    measure_file_data_sizes(path, 4, bytes);
    assert_in_range(bytes[0], MIB, MIB + 65536);
    assert_int_equal(bytes[1], MEASURE_ABSENT);
    assert_in_range(bytes[2], 2 * MIB, 2 * MIB + 131072);
    assert_int_equal(bytes[3], MEASURE_UNKNOWN);
}

static int setup(void **unused)
{
    (void)unused;
    return mkdtemp(dir) != NULL ? 0 : -1;
}

static int teardown(void **unused)
{
    static const char *const names[] = {"sparse", "folder/a", "folder/b", "fifo", "folder"};

    (void)unused;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        (void)remove(in_dir(names[i]));
    }
    return rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_measured_data_size_of_a_sparse_file_excludes_its_holes),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
