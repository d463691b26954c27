/*
 * Tests the helper process that reads and writes the witness, a shared file or block device with a
 * tie-breaking vote. The helper creates a missing file, refuses a device that holds other data, and detects a
 * truncated or replaced file. The tests run the real helper program, and need a file system that supports
 * O_DIRECT.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "adapters/witness_disk.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK 4096

struct test {
    char dir[64], path[100];
    struct witness_disk *disk;
    struct witness_port port;
    unsigned answers;
    uint64_t size;
    uint8_t block[BLOCK]; /* the first that was read */
    struct err err;
};

static void on_opened(void *ctx, uint64_t size, const struct err *err)
{
    struct test *t = ctx;

    t->answers++;
    t->size = size;
    t->err = *err;
}

static void on_done(void *ctx, const uint8_t *data, const struct err *err)
{
    struct test *t = ctx;

    t->answers++;
    t->err = *err;
    memcpy(t->block, data, BLOCK);
}

static gboolean on_late(gpointer late)
{
    *(bool *)late = true;
    return G_SOURCE_REMOVE;
}

static void answer_of(struct test *t)
{
    unsigned before = t->answers;
    bool late = false;
    guint timer = g_timeout_add(20000, on_late, &late);

    while (t->answers == before && !late) {
        (void)g_main_context_iteration(NULL, TRUE);
    }
    assert_false(late);
    (void)g_source_remove(timer);
}

static int open_path(struct test *t, const char *path, bool device)
{
    assert_int_equal(t->port.open(t->port.ctx, path, device, &t->err), 0);
    answer_of(t);
    return t->err.rc;
}

static int set_up(void **state)
{
    struct test *t = g_new0(struct test, 1);
    const struct witness_disk_config c = {
        .program = CLUSTERD_WITNESS_PROGRAM, .opened = on_opened, .done = on_done, .ctx = t};
    char *folder;

    (void)g_strlcpy(t->dir, "/var/tmp/clusterd-witness-XXXXXX", sizeof t->dir);
    assert_non_null(g_mkdtemp(t->dir));
    folder = g_build_filename(t->dir, ".clusterd", NULL);
    assert_int_equal(mkdir(folder, 0700), 0);
    g_free(folder);
    (void)g_snprintf(t->path, sizeof t->path, "%s/clusterd-witness", t->dir);
    t->disk = witness_disk_new(&c);
    witness_disk_init_port_callbacks(t->disk, &t->port);
    *state = t;
    return 0;
}

static int tear_down(void **state)
{
    struct test *t = *state;
    char *folder = g_build_filename(t->dir, ".clusterd", NULL);

    witness_disk_free(t->disk);
    (void)g_unlink(t->path);
    (void)g_rmdir(folder);
    (void)g_rmdir(t->dir);
    g_free(folder);
    g_free(t);
    return 0;
}

static void a_witness_file_is_created_sparse_and_its_data_survives_reopening(void **state)
{
    struct test *t = *state;
    uint8_t *data = g_malloc0(WITNESS_PIECE);
    struct stat st;

    assert_int_equal(open_path(t, t->path, false), 0);
    assert_int_equal(stat(t->path, &st), 0);
    assert_int_equal(t->size, st.st_size);
    assert_true(t->size >= JOURNAL_WITNESS_MIN);
    assert_true((uint64_t)st.st_blocks * 512 < t->size / 2); /* sparse */
    assert_int_equal(st.st_mode & 0777, 0600);

    memset(data, 7, WITNESS_PIECE);
    assert_int_equal(t->port.write(t->port.ctx, t->size - WITNESS_PIECE, data, WITNESS_PIECE), 0);
    answer_of(t);
    assert_int_equal(t->err.rc, 0);
    t->port.close(t->port.ctx);

    assert_int_equal(open_path(t, t->path, false), 0);
    assert_int_equal(t->port.read(t->port.ctx, t->size - BLOCK, BLOCK), 0);
    answer_of(t);
    assert_memory_equal(t->block, data, BLOCK);
    assert_int_equal(t->port.read(t->port.ctx, 0, BLOCK), 0);
    answer_of(t);
    assert_int_equal(t->block[0], 0);
    g_free(data);
}

static void no_witness_file_is_created_on_a_volume_that_is_not_mounted(void **state)
{
    struct test *t = *state;
    char *folder = g_build_filename(t->dir, ".clusterd", NULL);

    assert_int_equal(rmdir(folder), 0);
    assert_int_equal(open_path(t, t->path, false), RC_NOT_FOUND);
    assert_non_null(strstr(t->err.hint, "mounted"));
    assert_int_equal(access(t->path, F_OK), -1);
    g_free(folder);
}

static void a_witness_device_path_that_is_not_a_block_device_is_refused(void **state)
{
    struct test *t = *state;

    assert_int_equal(open_path(t, t->dir, true), RC_REFUSED);
    assert_non_null(strstr(t->err.msg, "is not a block device"));
    assert_int_equal(open_path(t, t->path, true), RC_NOT_FOUND);
}

static void reading_a_truncated_witness_file_fails(void **state)
{
    struct test *t = *state;

    assert_int_equal(open_path(t, t->path, false), 0);
    assert_int_equal(truncate(t->path, BLOCK), 0);
    assert_int_equal(t->port.read(t->port.ctx, BLOCK, BLOCK), 0);
    answer_of(t);
    assert_int_not_equal(t->err.rc, 0);
}

/* Another node that opened it now would use a different witness. */
static void reading_a_replaced_witness_file_fails(void **state)
{
    struct test *t = *state;

    for (int again = 0; again < 2; again++) {
        assert_int_equal(open_path(t, t->path, false), 0);
        assert_int_equal(g_unlink(t->path), 0);
        assert_true(again == 0 || g_file_set_contents(t->path, "new", 3, NULL));
        assert_int_equal(t->port.read(t->port.ctx, 0, BLOCK), 0);
        answer_of(t);
        assert_int_equal(t->err.rc, again == 0 ? RC_NOT_FOUND : RC_IO);
        t->port.close(t->port.ctx);
    }
}

/* Needs root, and a kernel that has loop devices. */
static void a_block_device_is_accepted_as_a_new_witness_only_if_it_is_empty(void **state)
{
    struct test *t = *state;
    char *make = g_strdup_printf("losetup --find --show '%s'", t->path), *device = NULL, *end;
    int fd = open(t->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600), status = -1;

    assert_int_equal(ftruncate(fd, (off_t)JOURNAL_WITNESS_MIN), 0);
    if (!g_spawn_command_line_sync(make, &device, NULL, &status, NULL) || status != 0) {
        g_free(make);
        g_free(device);
        (void)close(fd);
        skip();
        return;
    }
    g_strstrip(device);
    end = g_strdup_printf("losetup --detach %s", device);
    assert_int_equal(open_path(t, device, true), 0);
    assert_int_equal(t->size, JOURNAL_WITNESS_MIN);
    assert_int_equal(t->port.write(t->port.ctx, BLOCK, t->block, BLOCK), 0);
    answer_of(t);
    assert_int_equal(t->err.rc, 0);
    t->port.close(t->port.ctx);
    assert_int_equal(pwrite(fd, "XFSB", 4, 0), 4);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(open_path(t, device, true), RC_REFUSED);
    assert_non_null(strstr(t->err.msg, "an XFS file system, so clusterd does not overwrite it"));
    t->port.close(t->port.ctx);
    assert_true(g_spawn_command_line_sync(end, NULL, NULL, &status, NULL));
    (void)close(fd);
    g_free(make);
    g_free(end);
    g_free(device);
}

/* A second process must not write while a hung one may still do so. */
static void only_one_process_per_host_can_open_the_witness(void **state)
{
    struct test *t = *state, other = {0};
    const struct witness_disk_config c = {
        .program = CLUSTERD_WITNESS_PROGRAM, .opened = on_opened, .done = on_done, .ctx = &other};

    other.disk = witness_disk_new(&c);
    witness_disk_init_port_callbacks(other.disk, &other.port);
    assert_int_equal(open_path(t, t->path, false), 0);
    assert_int_equal(open_path(&other, t->path, false), RC_BUSY);
    t->port.close(t->port.ctx);
    assert_int_equal(open_path(&other, t->path, false), 0);
    witness_disk_free(other.disk);
}

static void opening_the_witness_fails_if_its_helper_program_is_missing(void **state)
{
    struct test *t = *state;
    const struct witness_disk_config c = {
        .program = "/nowhere/witness", .opened = on_opened, .done = on_done, .ctx = t};

    witness_disk_free(t->disk);
    t->disk = witness_disk_new(&c);
    witness_disk_init_port_callbacks(t->disk, &t->port);
    assert_int_equal(t->port.open(t->port.ctx, t->path, false, &t->err), RC_FAILED);
    assert_non_null(strstr(t->err.msg, "/nowhere/witness"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_witness_file_is_created_sparse_and_its_data_survives_reopening,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_witness_file_is_created_on_a_volume_that_is_not_mounted, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_witness_device_path_that_is_not_a_block_device_is_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(reading_a_truncated_witness_file_fails, set_up, tear_down),
        cmocka_unit_test_setup_teardown(reading_a_replaced_witness_file_fails, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_block_device_is_accepted_as_a_new_witness_only_if_it_is_empty,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_one_process_per_host_can_open_the_witness, set_up, tear_down),
        cmocka_unit_test_setup_teardown(opening_the_witness_fails_if_its_helper_program_is_missing, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
