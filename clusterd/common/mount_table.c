#include "common/mount_table.h"

#include <glib.h>
#include <libmount/libmount.h>
#include <string.h>

#include "common/rc.h"

/* Uses no libmount cache and no mnt_table_find function, because those resolve paths. */
int mount_table_read(struct mount_table *t, const char *mountinfo)
{
    struct libmnt_iter *iterator = mnt_new_iter(MNT_ITER_FORWARD);
    struct libmnt_fs *fs;

    *t = (struct mount_table){.parsed = mnt_new_table_from_file(mountinfo)};
    if (iterator == NULL || t->parsed == NULL) {
        mnt_free_iter(iterator);
        return RC_IO;
    }
    t->mount = g_new(struct mount_entry, (size_t)mnt_table_get_nents(t->parsed));
    while (mnt_table_next_fs(t->parsed, iterator, &fs) == 0) {
        t->mount[t->n++] = (struct mount_entry){.dev = mnt_fs_get_devno(fs),
                                                .root = mnt_fs_get_root(fs),
                                                .point = mnt_fs_get_target(fs),
                                                .type = mnt_fs_get_fstype(fs),
                                                .source = mnt_fs_get_source(fs),
                                                .options = mnt_fs_get_options(fs)};
    }
    mnt_free_iter(iterator);
    return RC_OK;
}

void mount_table_fini(struct mount_table *t)
{
    mnt_unref_table(t->parsed);
    g_free(t->mount);
    *t = (struct mount_table){.n = 0};
}

const char *path_below_directory(const char *path, const char *directory)
{
    size_t n = strcmp(directory, "/") == 0 ? 0 : strlen(directory);

    return strncmp(path, directory, n) == 0 && (path[n] == '/' || path[n] == '\0') ? path + n : NULL;
}

const struct mount_entry *mount_table_find_containing(const struct mount_table *t, const char *path)
{
    const struct mount_entry *found = NULL;

    for (size_t i = 0; i < t->n; i++) {
        if (path_below_directory(path, t->mount[i].point) != NULL &&
            (found == NULL || strlen(t->mount[i].point) >= strlen(found->point))) {
            found = &t->mount[i];
        }
    }
    return found;
}
