#include "vm/snapshot_file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "domain/firmware.h"
#include "volume/volume.h"

bool snapshots_file_path(const struct domain *d, const char *volume_dir, char out[PATH_MAX])
{
    char folder[FIRMWARE_PATH_SIZE];
    bool has = firmware_choose_dir(d, d->name, d->uuid, volume_dir, folder);

    (void)snprintf(out, PATH_MAX, "%s/snapshots", has ? folder : "");
    return has;
}

void snapshots_refresh_file(const char *path)
{
    char part[PATH_MAX];

    for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        (void)snprintf(part, sizeof part, "%.*s", (int)(end - path), path);
        files_look_anew(part);
    }
    files_look_anew(path);
}

bool snapshots_definition_has_disk(const struct domain *d, const char *path, size_t len)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (strlen(d->disks[i].source) == len && memcmp(d->disks[i].source, path, len) == 0) {
            return true;
        }
    }
    return false;
}

static void format_moved_metadata_path(const char *metadata_path, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%.4000s.moved", metadata_path);
}

/* Reads PATH.moved, the snapshot metadata with the new paths of a storage migration, into b. Its first
 * line is the new path of one disk, and the metadata follows (snapshot_list.h). *rest points to that
 * metadata, or is NULL if the file is missing or d does not have that disk yet. */
static int read_moved_snapshot_metadata(const char *metadata_path, const struct domain *d, struct buf *b,
                                        const char **metadata_start, struct err *e)
{
    char moved[PATH_MAX];
    const char *end;
    int rc;

    format_moved_metadata_path(metadata_path, moved);
    *metadata_start = NULL;
    rc = access(moved, F_OK) == 0 ? files_read(moved, SNAPSHOT_FILE_MAX, b, e) : RC_NOT_FOUND;
    if (rc == RC_OK && (end = memchr(b->data, '\n', b->len)) != NULL &&
        snapshots_definition_has_disk(d, (const char *)b->data, (size_t)(end - (const char *)b->data))) {
        *metadata_start = end + 1;
    }
    return rc == RC_NOT_FOUND ? RC_OK : rc;
}

bool snapshots_have_moved_metadata(const char *metadata_path, const struct domain *d)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    const char *rest;

    return read_moved_snapshot_metadata(metadata_path, d, &b, &rest, NULL) == RC_OK && rest != NULL;
}

int snapshots_commit_moved_metadata(const char *metadata_path, const struct domain *d, struct err *e)
{
    char moved[PATH_MAX];
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    const char *rest;
    int rc = read_moved_snapshot_metadata(metadata_path, d, &b, &rest, e);

    if (rc == RC_OK && rest != NULL) {
        format_moved_metadata_path(metadata_path, moved);
        rc = files_replace(metadata_path, rest, b.len - (size_t)(rest - (const char *)b.data), 0600, e);
        if (rc == RC_OK && unlink(moved) < 0) {
            rc = err_set(e, RC_IO, "cannot remove '%s': %s", moved, strerror(errno));
        }
    }
    return rc;
}

int snapshots_read_metadata(const char *path, const struct domain *d, struct snapshot_list *k, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    const char *rest;
    int rc = read_moved_snapshot_metadata(path, d, &b, &rest, e);

    snapshot_list_init(k);
    if (rc == RC_OK && rest != NULL) {
        rc = snapshot_list_parse(rest, b.len - (size_t)(rest - (const char *)b.data), k, e);
    } else if (rc == RC_OK && access(path, F_OK) == 0) {
        rc = files_read(path, SNAPSHOT_FILE_MAX, &b, e);
        rc = rc == RC_OK ? snapshot_list_parse(b.data, b.len, k, e) : rc;
    }
    return rc;
}

int snapshots_write_moved_metadata(const char *metadata_path, const char *new_disk_path,
                                   const struct snapshot_list *k, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char moved[PATH_MAX];
    int rc = volume_make_parent_dirs(metadata_path, e);

    format_moved_metadata_path(metadata_path, moved);
    snapshot_list_serialize(k, &text);
    buf_raw(&b, new_disk_path, strlen(new_disk_path));
    buf_u8(&b, '\n');
    buf_raw(&b, text.data, text.len);
    if (rc == RC_OK) {
        rc = b.failed || text.failed ? err_set(e, RC_NO_MEMORY, "out of memory")
                                     : files_replace(moved, b.data, b.len, 0600, e);
    }
    return rc;
}

int snapshots_write_metadata(const char *path, const struct snapshot_list *k, struct err *e)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char folder[PATH_MAX];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    if (k->n == 0 && access(folder, F_OK) < 0 && errno == ENOENT) {
        return RC_OK; /* a storage migration creates the directory only for a VM that has snapshots */
    }
    if (k->n == 0) {
        return unlink(path) < 0 && errno != ENOENT ? err_set(e, RC_IO, "'%s': %s", path, strerror(errno))
                                                   : files_sync_folder(path, e);
    }
    snapshot_list_serialize(k, &b);
    if (b.failed) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = files_mkdirs(folder, 0711, e);
    return rc == RC_OK ? files_replace(path, b.data, b.len, 0600, e) : rc;
}
