/* The replica site can store a VM's replicated disks on block devices instead of in files. The replica must
 * contain the same data as the source disk, even on a device that is larger than the disk and was not zeroed
 * first. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/base/files.h"
#include "common/rc.h"
#include "fake_storage.h"
#include "model.h"

#define MIB (1ull << 20)

static struct model m;
static struct store s;
static struct err e;
static char pool[300];

static void ok(int rc)
{
    if (rc != RC_OK) {
        fail_msg("%s (%s)", e.msg, e.hint);
    }
}

static void choose_devices(void)
{
    char storage[320];

    (void)snprintf(storage, sizeof storage, FAKE_STORAGE "%s", pool);
    ok(store_choose_storage(&s, storage, "", &e));
}

static int begin(void **unused)
{
    (void)unused;
    model_begin(&m, 5, 2 * MIB);
    ok(store_open(&s, m.folder, true, &e));
    (void)snprintf(pool, sizeof pool, "%.*s/pool", (int)(strstr(m.folder, "/paris/") - m.folder), m.folder);
    return mkdir(pool, 0700);
}

static int end(void **unused)
{
    (void)unused;
    store_close(&s);
    model_end(&m);
    return 0;
}

static size_t count_files(const char *folder, const char *pattern)
{
    char path[400];
    glob_t found;
    size_t n;

    (void)snprintf(path, sizeof path, "%s/%s", folder, pattern);
    n = glob(path, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return n;
}

static void update(unsigned minutes)
{
    model_step(&m, 6, minutes);
    ok(model_send(&m, &s, s.newest, &e));
    ok(store_apply_deltas_and_prune(&s, &e));
}

static bool index_has(const char *text)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[300];

    (void)snprintf(path, sizeof path, "%s/replica.json", m.folder);
    ok(files_read(path, MIB, &b, &e));
    return strstr((const char *)b.data, text) != NULL;
}

static void added_resized_and_removed_disks_are_replicated(void **unused)
{
    static const uint64_t sizes[] = {MIB, 3 * MIB, MIB + 512, 4 * MIB};

    (void)unused;
    choose_devices();
    assert_true(index_has("\"version\":2")); /* older releases refuse it */
    update(60);
    for (s.keep = 0; s.keep <= 2; s.keep += 2) {
        model_add_disk(&m, "vdb", MIB);
        for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
            model_resize_disk(&m, "vda", sizes[i]);
            update(60);
            model_check(&m, &s, m.point);
        }
        assert_int_equal(count_files(pool, "*"), 2);
        model_remove_disk(&m, "vdb");
        for (unsigned i = 0; i <= s.keep; i++) {
            update(60);
        }
        model_check(&m, &s, m.point);
        assert_int_equal(count_files(pool, "*"), 1);
        assert_int_equal(count_files(m.folder, "*.qcow2"), s.keep / 2);
    }
    ok(store_delete_replica(&s, &e));
    assert_int_equal(count_files(pool, "*"), 0);
    assert_int_not_equal(access(m.folder, F_OK), 0);
}

static void configuring_block_storage_does_not_convert_an_existing_file_based_replica(void **unused)
{
    (void)unused;
    update(60);
    choose_devices();
    update(60);
    assert_true(index_has("\"version\":1"));
    assert_int_equal(count_files(pool, "*"), 0);
}

static void failover_gives_the_vm_a_block_device_with_the_chosen_recovery_point(void **unused)
{
    AUTO_FREE char *test_xml = NULL, *xml = NULL;
    char path[STORE_PATH], copy[320];

    (void)unused;
    choose_devices();
    s.keep = 3;
    update(60);
    model_resize_disk(&m, "vda", 4 * MIB);
    update(60);
    update(60);
    (void)snprintf(copy, sizeof copy, "%s-test", pool);
    ok(store_create_test_copy(&s, 3, copy, &test_xml, &e));
    assert_non_null(strstr(test_xml, "<backingStore type=\"block\"><format type=\"raw\"/><source dev="));
    (void)snprintf(path, sizeof path, "%s/vda.qcow2", copy);
    model_compare(&m, 3, "vda", path);
    assert_int_equal(store_delete_replica(&s, &e), RC_REFUSED);

    ok(store_fail_over_to_point(&s, 2, &xml, &e));
    assert_non_null(strstr(xml, "<disk type=\"block\""));
    assert_non_null(strstr(xml, "<slice type=\"storage\" offset=\"0\" size=\"4194304\"/>"));
    assert_int_equal(count_files(m.folder, "*.qcow2") + count_files(copy, "*"), 0);
    store_image_path(&s, &s.has->layer[0]->disk[0], path);
    model_compare(&m, 2, "vda", path);
    assert_int_equal(store_delete_replica(&s, &e), RC_REFUSED);

    ok(store_revert_to_replica(&s, &e));
    assert_int_equal(s.points, 0); /* the VM has changed the device */
    assert_int_equal(s.coming, 4);
    assert_true(store_has_disk(&s, "vda"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(added_resized_and_removed_disks_are_replicated, begin, end),
        cmocka_unit_test_setup_teardown(
            configuring_block_storage_does_not_convert_an_existing_file_based_replica, begin, end),
        cmocka_unit_test_setup_teardown(failover_gives_the_vm_a_block_device_with_the_chosen_recovery_point,
                                        begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
