#include "common/hugepages.h"

#include <glib.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads a page count from a pool's sysfs file; 0 if that fails. The count is capped so that sums cannot
 * overflow, because the kernel accepts any number as the overcommit limit. */
static uint64_t read_page_count(const char *pool_directory, const char *file)
{
    g_autofree char *path = g_build_filename(pool_directory, file, NULL);
    g_autofree char *text = NULL;
    uint64_t pages = g_file_get_contents(path, &text, NULL, NULL) ? strtoull(text, NULL, 10) : 0;

    return pages < UINT_MAX ? pages : UINT_MAX;
}

size_t hugepages_read_pools(const char *directory, struct hugepage_pool pools[HUGEPAGE_POOLS_MAX])
{
    char pattern[PATH_MAX];
    size_t count = 0;
    glob_t found;

    (void)snprintf(pattern, sizeof pattern, "%s/hugepages-*kB", directory);
    if (glob(pattern, 0, NULL, &found) != 0) {
        return 0;
    }
    for (; count < found.gl_pathc && count < HUGEPAGE_POOLS_MAX; count++) {
        const char *pool = found.gl_pathv[count];
        uint64_t allocated = read_page_count(pool, "nr_hugepages");
        /* The pages that the kernel allocated on demand. They count towards both nr_hugepages and
         * nr_overcommit_hugepages. */
        uint64_t surplus = read_page_count(pool, "surplus_hugepages");

        pools[count] = (struct hugepage_pool){
            .page_kib = strtoull(strrchr(pool, '-') + 1, NULL, 10),
            .reserved = allocated > surplus ? allocated - surplus : 0,
            .on_demand = read_page_count(pool, "nr_overcommit_hugepages"),
        };
    }
    globfree(&found);
    return count;
}
