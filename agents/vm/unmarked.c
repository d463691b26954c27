#include "vm/unmarked.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/image_list.h"
#include "common/rc.h"
#include "disk/image_set.h"

#define LIST_MAX (IMAGE_RECORD_MAX / 2)

static const char *list_path(const char *name, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, SWITCHES_DIR "/%s" UNMARKED_SUFFIX, name);
    return out;
}

static void add_entry(struct buf *list, enum image_kind kind, const char *target, const char *path)
{
    struct image_entry entry = {.kind = kind};

    (void)snprintf(entry.target, sizeof entry.target, "%s", target);
    (void)snprintf(entry.path, sizeof entry.path, "%s", path);
    image_list_add(list, &entry);
}

int unmarked_store(const struct domain *now, const struct domain_disk *const *left, size_t n, struct err *e)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;
    char path[PATH_MAX];

    if (n == 0) {
        (void)unlink(list_path(now->name, path));
        return RC_OK;
    }
    image_list_add_path(&list, IMAGE_VM, now->uuid);
    for (size_t i = 0; i < n && list.len + 8 * sizeof(struct image_entry) < LIST_MAX; i++) {
        const struct domain_disk *successor = domain_disk(now, left[i]->target);

        add_entry(&list, IMAGE_LEFT, left[i]->target, left[i]->source);
        add_entry(&list, IMAGE_SUCCESSOR, image_format(successor), successor->source);
    }
    return list.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                       : files_replace(list_path(now->name, path), list.data, list.len, 0600, e);
}

const char *unmarked_read(const char *name, struct buf *out)
{
    char path[PATH_MAX];

    return files_read(list_path(name, path), LIST_MAX, out, NULL) == RC_OK ? image_list_text(out) : "";
}
