#include "vm/left_images.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "common/file_io.h"
#include "common/hash.h"
#include "common/json_access.h"
#include "common/net_disk.h"
#include "common/rc.h"
#include "disk/disk_keeper.h"
#include "disk/image_set.h"
#include "disk/rbd_image.h"
#include "domain/snapshot.h"
#include "volume/volume.h"

#define HOST_DIR      "/var/lib/clusterd/left"
#define VOLUME_SUBDIR "/.clusterd/left"
#define KEY_SIZE      80
#define MARKER_MAX    (4 * PATH_MAX)
#define VOLUMES_MAX   64
#define ANSWER_MS     4000 /* the longest that a hung volume delays the check of a device */

/* One marker file. It holds a JSON object, but counts even if it is empty or damaged. */
struct marker {
    char image[PATH_MAX]; /* the image's name on every host */
    char name[KEY_SIZE];
    char dir[PATH_MAX];
    const char *text; /* to be written */
};

/* ---- where a marker is ---- */

/* Returns whether the image is a file on a volume. */
static bool get_common_name(const char *source, char name[PATH_MAX])
{
    CLEANUP(volume_mounts_fini) struct volume_mounts mounts = {.table.n = 0};
    char real[PATH_MAX];

    if (disk_is_device_or_network(source) || realpath(source, real) == NULL) {
        (void)snprintf(name, PATH_MAX, "%s", source);
        return false;
    }
    if (volume_mounts_read(&mounts, volume_dir_or_default()) == 0 &&
        mount_table_map_path_to_volume(&mounts, real, name)) {
        return true;
    }
    (void)snprintf(name, PATH_MAX, "%s", real);
    return false;
}

bool left_image_is_same(const char *source, const char *other_source)
{
    return strcmp(source, other_source) == 0 || files_same(source, other_source);
}

static void locate_marker(struct marker *m, const char *uuid, const char *source)
{
    char volume[PATH_MAX], hash[33];

    if (get_common_name(source, m->image) && volume_root_below(volume_dir_or_default(), m->image, volume)) {
        (void)snprintf(m->dir, sizeof m->dir, "%.4000s" VOLUME_SUBDIR, volume);
    } else {
        (void)snprintf(m->dir, sizeof m->dir, HOST_DIR);
    }
    hash_hex(hash_bytes((struct hash){0, 0}, m->image, strlen(m->image)), hash);
    (void)snprintf(m->name, sizeof m->name, "%.36s-%s", uuid, hash);
}

static const char *marker_path(const struct marker *m, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%.4000s/%s", m->dir, m->name);
    return out;
}

/* ---- one marker file ---- */

/* Leaves `text` empty if there is no marker. Otherwise it ends with a NUL. */
static int read_marker(const struct marker *m, struct buf *text, struct err *e)
{
    char path[PATH_MAX];
    struct err why = ERR_INIT;
    int rc;

    files_look_anew(m->dir);
    rc = files_read(marker_path(m, path), MARKER_MAX, text, &why);
    if (rc == RC_OK) {
        buf_u8(text, 0);
    }
    return rc == RC_OK || rc == RC_NOT_FOUND ? RC_OK : err_set(e, rc, "%s", why.msg);
}

/* On a full volume, an empty file may still fit. */
static int write_marker(const struct marker *m, struct err *e)
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd = -1;

    if (files_mkdirs(m->dir, 0755, e) != RC_OK || files_sync_folder(m->dir, e) != RC_OK) {
        return e->rc;
    }
    if (files_replace(marker_path(m, path), m->text, strlen(m->text), 0644, e) == RC_OK) {
        return RC_OK;
    }
    fd = files_open_shared(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    return fd >= 0 ? files_sync_folder(path, e) : e->rc;
}

static int remove_marker(const struct marker *m, struct err *e)
{
    char path[PATH_MAX];

    (void)files_mkdirs(m->dir, 0755, NULL); /* before the volume is too full for it */
    files_look_anew(marker_path(m, path));
    if (access(path, F_OK) < 0 && errno == ENOENT) {
        return RC_OK;
    }
    if (unlink(path) < 0 && errno != ENOENT) {
        return err_set(e, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
    }
    return files_sync_folder(path, e);
}

/* ---- markers of files that no longer exist ---- */

/* Gets the inode number, and the creation time or 0, because a new file can get the same inode. Returns 0 or
 * an errno value. */
static int identify_file(const char *path, int64_t *inode, int64_t *created_ns)
{
    struct statx st;

    if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_INO | STATX_BTIME, &st) < 0) {
        return errno;
    }
    *inode = (int64_t)st.stx_ino;
    *created_ns =
        (st.stx_mask & STATX_BTIME) != 0 ? st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec : 0;
    return 0;
}

/* True if the left file is known to be deleted or replaced. D10 covers a file that has taken its place. */
static bool is_obsolete(struct json_object *marker)
{
    int64_t inode = 0, created_ns = 0, marked_ns = json_object_get_int64(get_json(marker, "created_ns"));
    int error;

    if (get_text(marker, "image") == NULL || get_json(marker, "inode") == NULL) {
        return false;
    }
    error = identify_file(get_text(marker, "image"), &inode, &created_ns);
    if (error != 0) {
        return error == ENOENT;
    }
    return inode != json_object_get_int64(get_json(marker, "inode")) ||
           (created_ns != 0 && marked_ns != 0 && created_ns != marked_ns);
}

/* A backup tool leaves and deletes another overlay every night. */
static void remove_obsolete_markers(const struct marker *beside, const char *uuid)
{
    AUTO_CLOSEDIR DIR *dir = opendir(beside->dir);
    struct marker m = *beside;
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        CLEANUP(buf_fini) struct buf text = BUF_INIT;
        AUTO_JSON struct json_object *marker = NULL;

        (void)snprintf(m.name, sizeof m.name, "%.*s", KEY_SIZE - 1, entry->d_name);
        if (strncmp(m.name, uuid, strlen(uuid)) != 0 || read_marker(&m, &text, NULL) != RC_OK ||
            text.len == 0) {
            continue;
        }
        marker = json_tokener_parse((const char *)text.data);
        if (is_obsolete(marker)) {
            (void)remove_marker(&m, NULL);
        }
    }
}

/* ---- the marker of a device, on all volumes ---- */

/* For the children. */
static struct marker shared;
static char shared_volume[PATH_MAX];
static int (*shared_operation)(void);

static int run_if_mounted(void)
{
    return volume_is_mounted(shared_volume) ? shared_operation() : OCF_ERR_GENERIC;
}

static int read_shared_marker(void)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;

    if (read_marker(&shared, &text, NULL) != RC_OK) {
        return OCF_ERR_GENERIC;
    }
    return file_write_all(STDOUT_FILENO, text.data, text.len) ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

static int write_shared_marker(void)
{
    return write_marker(&shared, &(struct err)ERR_INIT) == RC_OK ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

static int remove_shared_marker(void)
{
    return remove_marker(&shared, NULL) == RC_OK ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

/*
 * Runs fn for each volume of type `directory`, in parallel children, because the VM does not depend on these
 * volumes and one may hang. Two hosts agree if they reach one volume in common. Appends the children's output
 * to `out`. Returns RC_OK if one has succeeded, RC_NOT_FOUND if there is no such volume, or RC_IO.
 */
static int run_on_all_volumes(int (*fn)(void), const struct marker *m, struct buf *out)
{
    AUTO_CLOSEDIR DIR *links = opendir(DISK_KEEPER_STAMPS);
    struct bounded_child children[VOLUMES_MAX];
    const struct dirent *entry;
    int rc = RC_NOT_FOUND;
    size_t n = 0;

    shared = *m;
    shared_operation = fn;
    while (links != NULL && n < VOLUMES_MAX && (entry = readdir(links)) != NULL) {
        if (entry->d_name[0] != '.') {
            (void)snprintf(shared_volume, sizeof shared_volume, "%s/%s", volume_dir_or_default(),
                           entry->d_name);
            (void)snprintf(shared.dir, sizeof shared.dir, "%.4000s" VOLUME_SUBDIR, shared_volume);
            n += bounded_begin(&children[n], run_if_mounted, ANSWER_MS);
            rc = RC_IO;
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (bounded_end(&children[i], out) == OCF_SUCCESS) {
            rc = RC_OK;
        }
    }
    return rc;
}

static const char *rbd_key(const char *uuid, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "clusterd.left.%.36s", uuid);
    return out;
}

/* Like read_marker(). A host on which `rbd` fails must still start VMs, as for D15. */
static int read_rbd_marker(const char *uuid, const struct domain_disk *disk, struct buf *text, struct err *e)
{
    AUTO_JSON struct json_object *metadata = NULL;
    struct err why = ERR_INIT;
    char key[KEY_SIZE];
    int rc = rbd_image_read_metadata(disk, &metadata, &why);
    const char *value = get_text(metadata, rbd_key(uuid, key));

    if (value != NULL) {
        buf_raw(text, value, strlen(value) + 1);
    }
    return rc == RC_TIMED_OUT ? err_set(e, rc, "%s", why.msg) : RC_OK;
}

/* ---- marking ---- */

static int mark_device(const char *uuid, const struct domain_disk *old, const struct marker *m, struct err *e)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;
    int rc = run_on_all_volumes(write_shared_marker, m, &unused);
    char key[KEY_SIZE];

    if (disk_is_rbd(old) && rbd_image_set_metadata(old, rbd_key(uuid, key), m->text, e) == RC_OK) {
        return RC_OK;
    }
    return rc == RC_OK ? RC_OK : err_set(e, rc, "this host cannot write to any volume of type 'directory'");
}

int left_image_mark(const char *uuid, const struct domain_disk *old, const struct domain_disk *successor,
                    struct err *e)
{
    AUTO_JSON struct json_object *marker = json_object_new_object();
    int64_t inode = 0, created_ns = 0;
    char next[PATH_MAX];
    struct marker m;
    int error;

    locate_marker(&m, uuid, old->source);
    (void)get_common_name(successor->source, next);
    put_text(marker, "image", m.image);
    put_text(marker, "disk", old->target);
    put_text(marker, "successor", next);
    put_text(marker, "format", image_format(successor));
    if (disk_is_device_or_network(old->source)) {
        m.text = json_object_to_json_string(marker);
        return mark_device(uuid, old, &m, e);
    }
    error = identify_file(m.image, &inode, &created_ns);
    if (error != 0) {
        return error == ENOENT ? RC_OK : err_set(e, RC_IO, "cannot read '%s': %s", m.image, strerror(error));
    }
    put_int(marker, "inode", inode);
    put_int(marker, "created_ns", created_ns);
    m.text = json_object_to_json_string(marker);
    if (write_marker(&m, e) != RC_OK) {
        return e->rc;
    }
    remove_obsolete_markers(&m, uuid);
    return RC_OK;
}

/* ---- unmarking ---- */

static void unmark_on_all_volumes(const char *uuid, const char *source)
{
    CLEANUP(buf_fini) struct buf unused = BUF_INIT;
    struct marker m = {.text = NULL};

    locate_marker(&m, uuid, source);
    (void)run_on_all_volumes(remove_shared_marker, &m, &unused);
}

void left_images_unmark_copies(const char *uuid, const struct paths *pairs)
{
    for (size_t i = 1; i < pairs->n; i += 2) {
        if (disk_is_user_named_device_or_network(pairs->v[i])) { /* other copies have new names (D3) */
            unmark_on_all_volumes(uuid, pairs->v[i]);
        }
    }
}

static int unmark_disk(const char *uuid, const struct domain_disk *disk, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char key[KEY_SIZE];
    struct marker m;

    if (!disk_is_device_or_network(disk->source)) {
        locate_marker(&m, uuid, disk->source);
        return remove_marker(&m, e);
    }
    unmark_on_all_volumes(uuid, disk->source);
    if (disk_is_rbd(disk) && read_rbd_marker(uuid, disk, &text, e) != RC_OK) {
        return e->rc;
    }
    return text.len > 0 ? rbd_image_set_metadata(disk, rbd_key(uuid, key), NULL, e) : RC_OK;
}

int left_images_unmark(const struct domain *d, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_is_writable_image(&d->disks[i]) && unmark_disk(d->uuid, &d->disks[i], e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

/* ---- checking ---- */

static int read_marker_of_disk(const char *uuid, const struct domain_disk *disk, struct buf *text,
                               struct err *e)
{
    struct marker m = {.text = NULL};

    locate_marker(&m, uuid, disk->source);
    if (!disk_is_device_or_network(disk->source)) {
        return read_marker(&m, text, e);
    }
    (void)run_on_all_volumes(read_shared_marker, &m, text);
    return disk_is_rbd(disk) ? read_rbd_marker(uuid, disk, text, e) : RC_OK;
}

int left_image_refuse(const char *target, const char *successor, const char *format, struct err *e)
{
    return err_set(e, RC_REFUSED,
                   "the VM has switched disk %s to '%.200s' (format %.16s), so the old image lacks the later "
                   "writes",
                   target, successor, format);
}

static int check_disk(const char *uuid, const struct domain_disk *disk, bool only_in_same_drive,
                      struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    AUTO_JSON struct json_object *marker = NULL;
    const char *drive, *successor, *format;

    if (read_marker_of_disk(uuid, disk, &text, e) != RC_OK) {
        return e->rc;
    }
    if (text.len == 0) {
        return text.failed ? err_set(e, RC_NO_MEMORY, "out of memory") : RC_OK;
    }
    buf_u8(&text, 0); /* a child may have been killed while it printed */
    marker = text.failed ? NULL : json_tokener_parse((const char *)text.data);
    drive = get_text(marker, "disk");
    if (is_obsolete(marker) || (only_in_same_drive && drive != NULL && strcmp(drive, disk->target) != 0)) {
        return RC_OK;
    }
    successor = get_text(marker, "successor");
    format = get_text(marker, "format");
    if (successor == NULL || format == NULL) {
        return err_set(
            e, RC_REFUSED,
            "the VM has switched disk %s from '%.200s' to another image, so the old image lacks the "
            "later writes",
            disk->target, disk->source);
    }
    return left_image_refuse(disk->target, successor, format, e);
}

static int check_disks(const char *uuid, const struct domain *d, bool only_in_same_drive, struct err *e)
{
    for (size_t i = 0; i < d->n_disks; i++) {
        if (disk_is_writable_image(&d->disks[i]) &&
            check_disk(uuid, &d->disks[i], only_in_same_drive, e) != RC_OK) {
            return e->rc;
        }
    }
    return RC_OK;
}

int left_images_check(const struct domain *d, struct err *e)
{
    return check_disks(d->uuid, d, false, e);
}

int left_images_check_hotplug(const char *uuid, const struct domain *added, struct err *e)
{
    return check_disks(uuid, added, true, e);
}
