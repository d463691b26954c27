/* VM starts that were requested together share one reading of the qcow2 backing chains, through a cache. A
 * later request reads the images again, so it never gets outdated data (D10). */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "agents/disk/image_set.h"
#include "common/cleanup.h"
#include "shell.h"

static char dir[] = "/tmp/backing.XXXXXX";

/* How many of the other disks are overlays of this one. */
static size_t overlays(const char *disk, const char *other, const char *times)
{
    struct image_file file[2] = {{.entry.kind = IMAGE_DISK}, {.entry.kind = IMAGE_OTHER}};
    CLEANUP(image_set_fini) struct image_set found = {NULL, 0};
    CLEANUP(backing_cache_close) struct backing_cache cache;

    (void)snprintf(file[0].entry.path, IMAGE_PATH_SIZE, "%s/%s", dir, disk);
    (void)snprintf(file[1].entry.path, IMAGE_PATH_SIZE, "%s/%s", dir, other);
    assert_int_equal(image_read_inode_and_mtime(&file[0]), 0);
    backing_cache_open(&cache, dir, times);
    assert_int_equal(image_set_find_overlays(&(struct image_set){file, 1}, &(struct image_set){file + 1, 1},
                                             false, &cache, &found, NULL),
                     RC_OK);
    return found.n;
}

static void a_cached_backing_chain_lists_both_direct_and_indirect_backing_files(void **unused)
{
    (void)unused;
    make("cd $D; qemu-img create -q -f qcow2 base 1M; qemu-img create -q -f qcow2 plain 1M;"
         "qemu-img create -q -f qcow2 -b base -F qcow2 middle; qemu-img create -q -f qcow2 -b middle -F "
         "qcow2 top");
    assert_int_equal(overlays("plain", "top", "1 20 10"), 0);
    assert_int_equal(overlays("base", "top", "1 21 11"), 1);
    assert_int_equal(overlays("middle", "top", "1 22 12"), 1);
}

static void a_backing_chain_is_read_again_if_it_was_cached_before_the_request_was_made(void **unused)
{
    (void)unused;
    make("cd $D; qemu-img create -q -f qcow2 template 1M; qemu-img create -q -f qcow2 clone 1M");
    assert_int_equal(overlays("template", "clone", "1 20 10"), 0);
    make("cd $D; qemu-img rebase -q -u -b template -F qcow2 clone");
    assert_int_equal(overlays("template", "clone", "1 30 20"), 0); /* not read again */
    assert_int_equal(overlays("template", "clone", ""), 1);
    assert_int_equal(overlays("template", "clone", "2 30 20"), 1);
    assert_int_equal(overlays("template", "clone", "1 30 21"), 1);
}

static void a_failure_to_read_the_backing_chain_of_an_image_is_not_cached(void **unused)
{
    (void)unused;
    make("cd $D; qemu-img create -q -f qcow2 early 1M");
    assert_int_equal(overlays("early", "late", "1 20 10"), 0);
    make("cd $D; qemu-img create -q -f qcow2 -b early -F qcow2 late");
    assert_int_equal(overlays("early", "late", "1 20 10"), 1);
}

static int clean(void **unused)
{
    (void)unused;
    make("rm -r $D");
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cached_backing_chain_lists_both_direct_and_indirect_backing_files),
        cmocka_unit_test(a_backing_chain_is_read_again_if_it_was_cached_before_the_request_was_made),
        cmocka_unit_test(a_failure_to_read_the_backing_chain_of_an_image_is_not_cached),
    };

    if (mkdtemp(dir) == NULL || setenv("D", dir, 1) != 0) {
        return 1;
    }
    return cmocka_run_group_tests(tests, NULL, clean);
}
