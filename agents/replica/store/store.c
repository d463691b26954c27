#include "replica/store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/buf.h"
#include "common/cleanup.h"
#include "common/json.h"
#include "common/json_access.h"
#include "common/name.h"
#include "common/rc.h"
#include "replica/protocol/message.h"
#include "replica/store/store_impl.h"
#include "replica/store/store_sums.h"
#include "volume/volume.h"

#define UUID_LENGTH 36
#define HOUR_MS     3600000
#define BUSY_MS     2000

void store_site_dir(const char *replica_dir, char out[STORE_PATH])
{
    const char *end = strrchr(replica_dir, '/');

    (void)snprintf(out, STORE_PATH, "%.*s", end != NULL ? (int)(end - replica_dir) : 0, replica_dir);
}

void store_format_file_path(const struct store *s, char out[STORE_PATH], const char *fmt, ...)
{
    /* Always fits: init_store_from_path() limits the length. */
    int n = snprintf(out, STORE_PATH, "%s/", s->folder);
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out + n, (size_t)(STORE_PATH - n), fmt, ap);
    va_end(ap);
}

void store_volume_path(const struct store *s, char out[STORE_PATH])
{
    char *end;

    store_site_dir(s->folder, out);
    for (int i = 0; i < 2 && (end = strrchr(out, '/')) != NULL; i++) { /* cut off /replicas/SITE */
        *end = '\0';
    }
}

void store_image_path(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    if (d->device) {
        store_device_qemu_filename(s, d, out);
    } else {
        store_format_file_path(s, out, "%s.%u.qcow2", d->name, d->image);
    }
}

void store_backing_name(const struct store *s, const struct layer_disk *d, char out[STORE_PATH])
{
    if (d->device) {
        store_device_qemu_filename(s, d, out);
    } else {
        (void)snprintf(out, STORE_PATH, "%s.%u.qcow2", d->name, d->image);
    }
}

bool store_times_in_different_hours(int64_t previous_ms, int64_t time_ms)
{
    return previous_ms / HOUR_MS != time_ms / HOUR_MS; /* != also works if the clock was set back */
}

int store_check_writable(const struct store *s, struct err *e)
{
    if (s->lock < 0) {
        return err_set(e, RC_REFUSED, "cannot change the replica, because it was opened read-only");
    }
    if (s->has->lost) {
        return err_set(e, RC_IO,
                       "cannot change the replica in '%s': an earlier error occurred, and the replica's "
                       "state could not be reread from disk afterward",
                       s->folder);
    }
    if (s->state != STORE_RECEIVING) {
        return err_set(
            e, RC_REFUSED,
            "VM '%s' was failed over to the replica site, so its replica no longer accepts changes", s->name);
    }
    return RC_OK;
}

int store_check_not_in_use(const struct store *s, struct err *e)
{
    int rc = store_check_writable(s, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (s->tests > 0) {
        (void)err_set(e, RC_REFUSED, "a test copy of VM '%s' is using the replica", s->name);
        err_hint(
            e, "stop the test (clusterctl replica test --end %s), or wait for the daily boot test to finish",
            s->name);
        return RC_REFUSED;
    }
    return s->wanted == WANTED_NOT
               ? RC_OK
               : err_set(e, RC_REFUSED, "a planned failover of VM '%s' to this site is in progress (H1)",
                         s->name);
}

/* ---- points ---- */

struct layer *store_unfinished_layer(const struct store *s)
{
    struct layer *top = s->has->layers > 0 ? s->has->layer[s->has->layers - 1] : NULL;

    return top != NULL && top->at.point == 0 ? top : NULL;
}

struct layer *store_find_layer_for_point(const struct store *s, uint64_t point)
{
    for (unsigned i = s->has->layers; i-- > 0;) {
        struct layer *l = s->has->layer[i];

        if (l->at.point != 0 && (point == 0 || l->at.point == point)) {
            return l;
        }
    }
    return NULL;
}

const char *store_domain_xml_for_layer(const struct store *s, const struct layer *l)
{
    const char *xml = NULL;

    for (unsigned i = 0; i < s->has->layers; i++) {
        xml = s->has->layer[i]->xml != NULL ? s->has->layer[i]->xml : xml;
        if (s->has->layer[i] == l) {
            break;
        }
    }
    return xml;
}

static void append_recovery_point(struct store *s, const struct store_point *p)
{
    if (s->points == STORE_POINTS_MAX) {
        s->points--;
        memmove(s->point, s->point + 1, s->points * sizeof *s->point);
    }
    s->point[s->points++] = *p;
}

void store_rebuild_recovery_point_list(struct store *s)
{
    const struct store_index *h = s->has;
    const struct layer *newest = store_find_layer_for_point(s, 0), *unfinished = store_unfinished_layer(s);
    struct store_point last = newest != NULL ? newest->at : (struct store_point){.point = 0};

    s->points = 0;
    s->coming = unfinished != NULL ? unfinished->coming : 0;
    s->parts = unfinished != NULL ? unfinished->parts : 0;
    for (unsigned i = 0; i < h->layers; i++) {
        if (h->layer[i]->at.kept && h->layer[i] != newest) {
            append_recovery_point(s, &h->layer[i]->at);
        }
    }
    for (unsigned i = 0; i < h->waitings; i++) {
        const struct pending_delta *w = &h->waiting[i];

        if (w->last && last.kept) {
            append_recovery_point(s, &last);
        }
        last = w->last ? (struct store_point){w->point, w->time_ms, w->quiesced, false} : last;
        s->coming = w->last ? 0 : w->point;
        s->parts = w->last ? 0 : w->part + 1;
    }
    s->newest = last.point;
    if (h->own != NULL) { /* after a failover, list only the point that the VM continued from */
        s->points = 0;
        last = h->own->at;
    }
    if (last.point != 0) {
        append_recovery_point(s, &last);
    }
}

/* ---- pending deltas ---- */

static bool is_delta_applied(const struct store *s, const struct pending_delta *w)
{
    const struct layer *newest = store_find_layer_for_point(s, 0), *unfinished = store_unfinished_layer(s);

    return (newest != NULL && w->point <= newest->at.point) ||
           (unfinished != NULL && (w->point < unfinished->coming ||
                                   (w->point == unfinished->coming && w->part < unfinished->parts)));
}

static bool read_pending_delta_header(const struct store *s, const char *name, struct pending_delta *w)
{
    static struct delta_head head;
    AUTO_DELTA struct delta_reader *r = NULL;
    char path[STORE_PATH];
    bool sound = false;
    AUTO_CLOSE int fd = -1;

    store_format_file_path(s, path, "%s", name);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && delta_open_reader(&r, fd, &head, NULL) == RC_OK) {
        sound = head.point == w->point && head.part == w->part;
        w->base = head.base;
        w->last = head.last;
        w->quiesced = head.quiesced;
        w->time_ms = head.time_ms;
    }
    return sound;
}

static int compare_pending_deltas(const void *a, const void *b)
{
    const struct pending_delta *x = a, *y = b;

    return x->point != y->point ? (x->point > y->point) - (x->point < y->point)
                                : (x->part > y->part) - (x->part < y->part);
}

static int list_pending_deltas(struct store *s, struct err *e)
{
    struct store_index *h = s->has;
    AUTO_CLOSEDIR DIR *d = opendir(s->folder);
    const struct dirent *f;

    if (d == NULL) {
        return err_set(e, RC_IO, "cannot read '%s': %s", s->folder, strerror(errno));
    }
    while ((f = readdir(d)) != NULL && h->waitings < STORE_WAITING_MAX) {
        struct pending_delta w = {.point = 0};
        int end = 0;

        if (sscanf(f->d_name, "%" SCNu64 ".%" SCNu32 ".%" SCNu64 ".delta%n", &w.point, &w.part, &w.bytes,
                   &end) == 3 &&
            end > 0 && f->d_name[end] == '\0' && !is_delta_applied(s, &w) &&
            read_pending_delta_header(s, f->d_name, &w)) {
            h->waiting[h->waitings++] = w;
        }
    }
    qsort(h->waiting, h->waitings, sizeof *h->waiting, compare_pending_deltas);
    return RC_OK;
}

/* ---- deleting unused files ---- */

static bool layer_has_disk_image(const struct layer *l, const char *disk_name, uint32_t image_number)
{
    const struct layer_disk *d = layer_find_disk(l, disk_name);

    return d != NULL && d->image == image_number;
}

/* Parses a file name of the form DISK.NUMBER followed by `suffix`. */
static bool parse_image_file_name(const char *file_name, const char *suffix, struct layer_disk *d)
{
    int end = 0;

    return sscanf(file_name, "%31[^.].%" SCNu32 "%n", d->name, &d->image, &end) == 2 &&
           strcmp(file_name + end, suffix) == 0;
}

static bool is_sums_file_needed(const struct store_index *h, const char *disk_name, uint32_t number)
{
    for (unsigned i = 0; i < h->layers; i++) {
        const struct layer_disk *d = layer_find_disk(h->layer[i], disk_name);

        if (d != NULL && d->sums.exist && d->sums.file == number) {
            return true;
        }
    }
    return false;
}

static bool is_file_needed(const struct store *s, const char *file_name)
{
    const struct store_index *h = s->has;
    struct pending_delta w = {.point = 0};
    struct layer_disk d;
    int end = 0;

    if (parse_image_file_name(file_name, SUMS_SUFFIX, &d)) {
        return is_sums_file_needed(h, d.name, d.image);
    }
    if (parse_image_file_name(file_name, ".qcow2", &d) ||
        parse_image_file_name(file_name, STORE_DEVICE_SUFFIX, &d)) {
        for (unsigned i = 0; i < h->layers; i++) {
            if (layer_has_disk_image(h->layer[i], d.name, d.image)) {
                return true;
            }
        }
        return layer_has_disk_image(h->own, d.name, d.image);
    }
    if (sscanf(file_name, "%" SCNu64 ".%" SCNu32 ".%*u.delta%n", &w.point, &w.part, &end) == 2 && end > 0) {
        return !is_delta_applied(s, &w);
    }
    end = 0;
    if (sscanf(file_name, "%" SCNu64 ".%" SCNu32 ".part%n", &w.point, &w.part, &end) == 2 && end > 0) {
        return w.point > s->newest && s->state == STORE_RECEIVING;
    }
    if (sscanf(file_name, "memory.%" SCNu64, &w.point) == 1) {
        return w.point == s->wish;
    }
    return true;
}

/* Deletes a file of the replica, and first the device that the file stands for, if any. */
static int delete_file(struct store *s, const char *file_name, struct err *e)
{
    struct layer_disk d = {.device = true};
    char path[STORE_PATH];

    if (store_is_on_devices(s) && parse_image_file_name(file_name, STORE_DEVICE_SUFFIX, &d)) {
        return store_delete_device(s, &d, e);
    }
    store_format_file_path(s, path, "%s", file_name);
    return unlink(path) == 0 || errno == ENOENT
               ? RC_OK
               : err_set(e, RC_IO, "cannot remove '%s': %s", path, strerror(errno));
}

void store_delete_unused_files(struct store *s)
{
    AUTO_CLOSEDIR DIR *d = s->has->lost ? NULL : opendir(s->folder);
    const struct dirent *f;
    struct err ignored = ERR_INIT;

    while (d != NULL && (f = readdir(d)) != NULL) {
        if (!is_file_needed(s, f->d_name)) {
            (void)delete_file(s, f->d_name, &ignored);
        }
    }
}

/* ---- deleting the replica ---- */

static int check_replica_can_be_deleted(const struct store *s, struct err *e)
{
    if (s->state == STORE_TAKEN_OVER) {
        (void)err_set(e, RC_REFUSED, "VM '%s' has failed over to this site, and the replica holds its disks",
                      s->name);
        err_hint(e,
                 "if you no longer need the VM here, remove it (clusterctl vm remove %s), then run: "
                 "clusterctl replica receive %s",
                 s->name, s->name);
        return RC_REFUSED;
    }
    return store_check_not_in_use(s, e);
}

/* Makes the replica an empty one, in which all pending deltas count as applied. */
static int forget_all_points(struct store *s, struct err *e)
{
    struct layer *empty = calloc(1, sizeof *empty);

    if (empty == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    empty->coming = (s->newest > s->coming ? s->newest : s->coming) + 1;
    empty->parts = 1;
    while (s->has->layers > 0) {
        store_drop_layer(s, s->has->layers - 1);
    }
    s->has->layer[s->has->layers++] = empty;
    return store_save_index(s, e);
}

int store_delete_replica(struct store *s, struct err *e)
{
    AUTO_CLOSEDIR DIR *d = NULL;
    const struct dirent *f;
    int rc = check_replica_can_be_deleted(s, e);

    rc = rc == RC_OK ? forget_all_points(s, e) : rc;
    if (rc == RC_OK && (d = opendir(s->folder)) == NULL) {
        rc = err_set(e, RC_IO, "cannot read '%s': %s", s->folder, strerror(errno));
    }
    while (rc == RC_OK && d != NULL && (f = readdir(d)) != NULL) {
        if (f->d_name[0] != '.' && strcmp(f->d_name, STORE_INDEX_FILE) != 0 &&
            strcmp(f->d_name, STORE_LOCK_FILE) != 0) {
            rc = delete_file(s, f->d_name, e);
        }
    }
    rc = rc == RC_OK ? delete_file(s, STORE_INDEX_FILE, e) : rc;
    rc = rc == RC_OK ? delete_file(s, STORE_LOCK_FILE, e) : rc;
    if (rc == RC_OK) {
        store_close(s); /* NFS keeps an open file under another name */
        (void)rmdir(s->folder);
    }
    return rc;
}

/* ---- layers ---- */

void layer_free(struct layer *l)
{
    if (l != NULL) {
        free(l->xml);
        free(l);
    }
}

const struct layer_disk *layer_find_disk(const struct layer *l, const char *disk)
{
    for (unsigned i = 0; l != NULL && i < l->disks; i++) {
        if (strcmp(l->disk[i].name, disk) == 0) {
            return &l->disk[i];
        }
    }
    return NULL;
}

void store_drop_layer(struct store *s, unsigned layer_index)
{
    struct store_index *h = s->has;

    layer_free(h->layer[layer_index]);
    h->layers--;
    memmove(h->layer + layer_index, h->layer + layer_index + 1,
            (h->layers - layer_index) * sizeof(struct layer *));
    h->layer[h->layers] = NULL;
}

/* ---- opening ---- */

const char *store_history_suffix(const char *folder)
{
    const char *dot = strrchr(folder, '.');
    int end = 0;

    if (dot != NULL) {
        (void)sscanf(dot, STORE_HISTORY "%*9[0-9]%n", &end);
        (void)sscanf(dot, STORE_DAMAGED "%*9[0-9]%n", &end);
    }
    return end > 0 && dot[end] == '\0' ? dot : folder + strlen(folder);
}

#define NAME_FILE "name"

static void read_current_name(struct store *s)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char path[STORE_PATH + sizeof NAME_FILE];

    memcpy(s->first_name, s->name, sizeof s->first_name);
    (void)snprintf(path, sizeof path, "%s/" NAME_FILE, s->folder);
    if (files_read(path, sizeof s->name, &text, NULL) == RC_OK && text.len > 0 &&
        name_valid((const char *)text.data)) {
        (void)snprintf(s->name, sizeof s->name, "%s", (const char *)text.data);
    }
}

int store_set_name(struct store *s, const char *name, struct err *e)
{
    char path[STORE_PATH + sizeof NAME_FILE];

    if (name[0] == '\0' || strcmp(name, s->name) == 0) {
        return RC_OK;
    }
    (void)snprintf(path, sizeof path, "%s/" NAME_FILE, s->folder);
    if (files_replace(path, name, strlen(name), 0644, e) != RC_OK) {
        return e->rc;
    }
    (void)snprintf(s->name, sizeof s->name, "%s", name);
    return RC_OK;
}

/* Initializes the store from its path, which must have the form …/SITE/NAME-UUID. */
static int init_store_from_path(struct store *s, const char *folder, struct err *e)
{
    const char *name = strrchr(folder, '/'), *site = name;
    size_t len = name != NULL ? (size_t)(store_history_suffix(name + 1) - (name + 1)) : 0;

    memset(s, 0, sizeof *s);
    s->lock = -1;
    while (site != NULL && site > folder && site[-1] != '/') {
        site--;
    }
    if (folder[0] != '/' || len < UUID_LENGTH + 2 || name[len - UUID_LENGTH] != '-' || site == folder ||
        strlen(folder) >= sizeof s->folder - 256 ||
        snprintf(s->name, sizeof s->name, "%.*s", (int)(len - UUID_LENGTH - 1), name + 1) >=
            (int)sizeof s->name ||
        !name_valid(s->name)) {
        return err_set(e, RC_BAD_INPUT,
                       "'%.200s' is not a replica directory: the path must end with SITE/NAME-UUID", folder);
    }
    if (snprintf(s->site, sizeof s->site, "%.*s", (int)(name - site), site) >= (int)sizeof s->site ||
        !name_valid(s->site)) {
        s->site[0] = '\0'; /* not a site name: a backup can be in any directory */
    }
    memcpy(s->folder, folder, strlen(folder) + 1);
    memcpy(s->uuid, name + 1 + len - UUID_LENGTH, UUID_LENGTH);
    read_current_name(s);
    s->has = calloc(1, sizeof *s->has);
    return s->has != NULL ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

static bool has_images(const char *folder)
{
    AUTO_CLOSEDIR DIR *entries = opendir(folder);
    struct layer_disk d;

    for (const struct dirent *f; entries != NULL && (f = readdir(entries)) != NULL;) {
        if (parse_image_file_name(f->d_name, ".qcow2", &d) ||
            parse_image_file_name(f->d_name, STORE_DEVICE_SUFFIX, &d)) {
            return true;
        }
    }
    return false;
}

static int load_index_and_pending_deltas(struct store *s, struct err *e)
{
    int rc = store_load_index(s, e);

    if (rc == RC_NOT_FOUND && has_images(s->folder)) { /* with a new index, they would be deleted as unused */
        (void)err_set(e, RC_CORRUPT, "'%s/" STORE_INDEX_FILE "' is missing", s->folder);
        err_hint(e, "unless a VM uses its images, move the directory to another location; replication then "
                    "restarts with a full copy");
        return RC_CORRUPT;
    }
    rc = rc == RC_OK ? list_pending_deltas(s, e) : rc;
    if (rc == RC_OK) {
        store_rebuild_recovery_point_list(s);
    }
    return rc;
}

/*
 * Locks the replica's directory. Child programs that work on the images inherit the lock, so if this
 * process is killed, the lock stays held until they have exited.
 */
static int take_store_lock(struct store *s, struct err *e)
{
    int fd = lock_take(s->folder, "store", BUSY_MS, e);

    if (fd >= 0) {
        s->lock = fd;
        (void)fcntl(fd, F_SETFD, 0); /* for qemu-nbd */
        program_inherit_fd(fd);      /* for qemu-img */
    }
    return fd >= 0 ? RC_OK : fd;
}

int store_open(struct store *s, const char *folder, bool create_if_missing, struct err *e)
{
    char there[STORE_PATH];
    int rc = init_store_from_path(s, folder, e);

    if (rc == RC_OK && store_find_moved_dir(folder, there)) {
        store_close(s);
        return store_open(s, there, create_if_missing, e);
    }

    if (rc == RC_OK && !create_if_missing && access(folder, F_OK) < 0) {
        rc = err_set(e, RC_NOT_FOUND, "no replica of VM '%s' from site '%s' was found", s->name, s->site);
    }
    rc = rc == RC_OK ? files_mkdirs(folder, STORE_FOLDER_MODE, e) : rc;
    rc = rc == RC_OK ? take_store_lock(s, e) : rc;
    if (rc == RC_OK && store_find_moved_dir(folder, there)) { /* the replica was moved during the lock wait */
        store_close(s);
        return store_open(s, there, create_if_missing, e);
    }
    rc = rc == RC_OK ? load_index_and_pending_deltas(s, e) : rc;
    if (rc == RC_NOT_FOUND && create_if_missing) {
        rc = store_save_index(s, e);
        rc = rc == RC_OK ? files_sync_folder(folder, e) : rc;
    }
    if (rc != RC_OK) {
        store_close(s);
    }
    return rc;
}

int store_open_readonly(struct store *s, const char *folder, struct err *e)
{
    char there[STORE_PATH];
    int rc = init_store_from_path(s, store_find_moved_dir(folder, there) ? there : folder, e);

    rc = rc == RC_OK ? load_index_and_pending_deltas(s, e) : rc;
    if (rc != RC_OK) {
        store_close(s);
    }
    return rc;
}

void store_close(struct store *s)
{
    for (unsigned i = 0; s->has != NULL && i < s->has->layers; i++) {
        layer_free(s->has->layer[i]);
    }
    if (s->has != NULL) {
        store_deactivate_devices(s);
        layer_free(s->has->own);
        json_object_put(s->has->settings);
    }
    free(s->has);
    s->has = NULL;
    if (s->lock >= 0) {
        program_inherit_fd(-1);
        (void)close(s->lock);
    }
    s->lock = -1;
}

/* ---- finding a replica's directory ---- */

/* Finds the directory entry whose name ends with the UUID. */
static bool find_dir_entry_by_uuid(const char *folder, const char *uuid, char out[256])
{
    AUTO_CLOSEDIR DIR *d = opendir(folder);
    const struct dirent *f;
    bool found = false;

    while (d != NULL && !found && (f = readdir(d)) != NULL) {
        size_t len = strlen(f->d_name), end = strlen(uuid);

        found = len > end && strcmp(f->d_name + len - end, uuid) == 0;
        if (found) {
            (void)snprintf(out, 256, "%s", f->d_name);
        }
    }
    return found;
}

static int find_vm_dir_in_parent(const char *parent_dir, const char *name, const char *uuid, char out[4096],
                                 struct err *e)
{
    char last[256];

    if (strlen(parent_dir) > 3800) {
        return err_set(e, RC_BAD_INPUT, "directory path '%.200s…' is too long", parent_dir);
    }
    if (!find_dir_entry_by_uuid(parent_dir, uuid, last)) {
        (void)snprintf(last, sizeof last, "%s-%s", name, uuid);
    }
    (void)snprintf(out, 4096, "%s/%s", parent_dir, last);
    return RC_OK;
}

int store_find_replica_dir(const char *volume_path, const char *site, const char *name, const char *uuid,
                           char out[4096], struct err *e)
{
    char folder[3800];

    if (volume_path[0] == '\0') {
        return err_set(e, RC_REFUSED, "no volume is configured for replicas from site '%s'", site);
    }
    if (!volume_is_mounted(volume_path)) {
        return err_set(e, RC_IO, "the volume for replicas is not mounted at '%.200s'", volume_path);
    }
    if (snprintf(folder, sizeof folder, "%s/replicas/%s", volume_path, site) >= (int)sizeof folder) {
        return err_set(e, RC_BAD_INPUT, "volume path '%.200s…' is too long to hold replicas", volume_path);
    }
    return find_vm_dir_in_parent(folder, name, uuid, out, e);
}
