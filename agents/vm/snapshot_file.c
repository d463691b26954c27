#include "vm/snapshot_file.h"

#include <errno.h>
#include <libxml/entities.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"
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

/* Reads PATH.moved, the snapshot metadata with the new paths of a storage migration, into b. Its first line
 * is the new path of one disk, and the metadata follows (snapshot_list.h). *metadata_start points to that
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

/* ---- a file on another volume ---- */

/* Counts the disks that have internal snapshots and, unless `list` is NULL, are named in it. */
static unsigned count_disks_with_snapshots(const struct domain *d, const struct snapshot_list *list)
{
    unsigned n = 0;

    for (const struct domain_disk *k = d->disks; k < d->disks + d->n_disks; k++) {
        AUTO_XML_TEXT xmlChar *path = xmlEncodeSpecialChars(NULL, (const xmlChar *)k->source);
        bool is_named = list == NULL;
        struct qcow2 header;

        for (size_t i = 0; !is_named && path != NULL && i < list->n; i++) {
            is_named = strstr(list->item[i].xml, (const char *)path) != NULL;
        }
        n += is_named && k->below == 0 && k->writable && strcmp(k->format, "qcow2") == 0 &&
             qcow2_read_header(k->source, &header, NULL) == RC_OK && header.snapshots > 0;
    }
    return n;
}

static unsigned count_disks_in_file(const struct domain *d, const char *path)
{
    CLEANUP(snapshot_list_fini) struct snapshot_list list = {.n = 0};

    snapshots_refresh_file(path);
    return snapshots_read_metadata(path, d, &list, NULL) == RC_OK ? count_disks_with_snapshots(d, &list) : 0;
}

/* A storage migration leaves an outdated file behind, which names fewer of the disks. */
static void prefer_file_on_volume(const struct domain *d, const char *volume, char best[PATH_MAX])
{
    const char *within_volume = strstr(best, FIRMWARE_FOLDER);
    char other[PATH_MAX];
    unsigned disks;

    if (within_volume == NULL || snprintf(other, sizeof other, "%s%s", volume, within_volume) >= PATH_MAX ||
        strcmp(other, best) == 0) {
        return;
    }
    disks = count_disks_in_file(d, other);
    if (disks > 0 && disks > count_disks_in_file(d, best)) {
        memcpy(best, other, strlen(other) + 1);
    }
}

bool snapshots_find_file(const struct domain *d, const char *volume_dir, enum snapshot_search search,
                         char out[PATH_MAX])
{
    AUTO_CLOSEDIR DIR *volumes = NULL;
    char volume[PATH_MAX];

    if (!snapshots_file_path(d, volume_dir, out)) {
        return false;
    }
    for (size_t i = 0; i < d->n_disks; i++) {
        if (d->disks[i].writable && volume_root_below(volume_dir, d->disks[i].source, volume)) {
            prefer_file_on_volume(d, volume, out);
        }
    }
    if (search == SEARCH_OWN_VOLUMES || count_disks_with_snapshots(d, NULL) == 0 ||
        count_disks_in_file(d, out) > 0) {
        return true;
    }
    volumes = opendir(volume_dir);
    for (const struct dirent *f; volumes != NULL && (f = readdir(volumes)) != NULL;) {
        if (f->d_name[0] != '.' &&
            snprintf(volume, sizeof volume, "%s/%s", volume_dir, f->d_name) < PATH_MAX) {
            prefer_file_on_volume(d, volume, out);
        }
    }
    return true;
}

int snapshots_fetch_file(const struct domain *d, const char *volume_dir, enum snapshot_search search,
                         struct err *e)
{
    CLEANUP(snapshot_list_fini) struct snapshot_list list = {.n = 0};
    char found[PATH_MAX], path[PATH_MAX];

    if (!snapshots_file_path(d, volume_dir, path) || !snapshots_find_file(d, volume_dir, search, found) ||
        strcmp(found, path) == 0) {
        return RC_OK;
    }
    if (snapshots_commit_moved_metadata(found, d, e) != RC_OK ||
        snapshots_commit_moved_metadata(path, d, e) != RC_OK ||
        snapshots_read_metadata(found, d, &list, e) != RC_OK) {
        return e->rc;
    }
    if (list.n == 0) { /* another agent has just moved it */
        return RC_OK;
    }
    if (snapshots_write_metadata(path, &list, e) != RC_OK) {
        return e->rc;
    }
    (void)unlink(found);
    *strrchr(found, '/') = '\0';
    (void)rmdir(found);
    return RC_OK;
}
