/* backup_restore.c - restores a recovery point to new files. */
#include "replica/backup.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/random.h>
#include <sys/statvfs.h>

#include "base/files.h"
#include "base/program.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "common/units.h"
#include "create/progress.h"
#include "domain/adapt.h"
#include "domain/clone.h"
#include "domain/firmware.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "replica/backup_history.h"
#include "replica/backup_verify.h"
#include "replica/delta/disk.h"
#include "replica/protocol/message.h"
#include "replica/protocol/notes.h"
#include "replica/store/definition.h"
#include "replica/store/firmware_disks.h"
#include "replica/store/store_sums.h"
#include "volume/volume.h"

#define RANGES_MAX 1000 /* per disk; the last range then covers all further damage */
#define X(text)    ((const xmlChar *)(text))

struct restore {
    struct store store;
    const struct layer *point;
    struct placed_disk firmware[DELTA_DISKS_MAX]; /* the images of the firmware state that are sound */
    unsigned firmware_count;
    const char *xml; /* the definition at the recovery point; owned by the store */
    const char *name, *volume;
    bool copy, force;
    struct domain domain; /* the restored VM's definition */
    struct buf said;
    struct json_object *files, *damage;
};

static const struct layer_disk *find_backup_image_of_disk(const struct restore *r, const char *disk_name)
{
    return firmware_disk_state_file_name(disk_name) == NULL ? layer_find_disk(r->point, disk_name) : NULL;
}

__attribute__((format(printf, 2, 3))) static void add_note(struct restore *r, const char *format, ...)
{
    char line[1024];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(line, sizeof line, format, ap);
    va_end(ap);
    buf_raw(&r->said, line, strlen(line));
    buf_u8(&r->said, '\n');
}

/* ---- restoring the definition ---- */

static void set_child_element_text(xmlNode *root, const char *name, const char *text)
{
    xmlNode *n = xml_child(root, name, true);

    if (n != NULL) {
        xmlNodeSetContent(n, NULL);
        xmlNodeAddContent(n, X(text));
    } else {
        (void)xmlNewTextChild(root, NULL, X(name), X(text));
    }
}

/* A copy gets its own UUID. Any other restored VM keeps the original's, but not its backup history. */
static int set_identity(struct restore *r, struct err *e)
{
    xmlNode *root = xmlDocGetRootElement(r->domain.tree);
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = files_read("/proc/sys/kernel/random/uuid", 64, &text, e);
    char *uuid = (char *)text.data;

    if (rc != RC_OK) {
        return rc;
    }
    uuid[strcspn(uuid, "\n")] = '\0';
    set_child_element_text(root, "name", r->name);
    if (!r->copy) {
        history_set_restore_id(&r->domain, uuid);
        return RC_OK;
    }
    set_child_element_text(root, "uuid", uuid);
    return clone_set_identity(&r->domain, r->name, uuid) == RC_OK ? RC_OK
                                                                  : err_set(e, RC_NO_MEMORY, "out of memory");
}

static bool is_disk_in_backup(void *restore, const struct domain_disk *k)
{
    return k->below == 0 && find_backup_image_of_disk(restore, k->target) != NULL;
}

/* Removes the disks that are not in the backup, such as host-local ones, from the definition. */
static void drop_disks_not_in_backup(struct restore *r)
{
    for (size_t i = r->domain.n_disks; i-- > 0;) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && k->writable && k->source_node != NULL &&
            find_backup_image_of_disk(r, k->target) == NULL) {
            add_note(r, "disk %.64s is not in the backup and was left out of the restored VM", k->target);
            xml_remove_element(k->node);
        }
    }
}

/* Removes the disks' <auth> elements, because a network disk is restored as a file and needs no
 * credentials. */
static void drop_disk_auth_elements(struct restore *r)
{
    for (size_t i = 0; i < r->domain.n_disks; i++) {
        const struct domain_disk *k = &r->domain.disks[i];
        xmlNode *auth = is_disk_in_backup(r, k) ? xml_child(k->node, "auth", true) : NULL;

        if (auth != NULL) {
            xml_remove_element(auth);
        }
    }
}

/* Builds the restored VM's definition, with new paths for its disks. */
static int build_restored_definition(struct restore *r, struct err *e)
{
    struct domain_arrival to = {.folder = r->volume, .is_copied = is_disk_in_backup, .context = r};
    char *xml = r->copy ? adapt_definition_to_site(r->xml, NULL, true, "", e) : strdup(r->xml);
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the definition in the backup", &r->domain, e)
                         : err_set(e, RC_NO_MEMORY, "out of memory");

    free(xml);
    if (rc != RC_OK) {
        return rc;
    }
    rc = set_identity(r, e);
    if (rc != RC_OK) {
        return rc;
    }
    drop_disk_auth_elements(r);
    drop_disks_not_in_backup(r);
    firmware_strip_assigned_paths(r->domain.tree); /* the firmware state goes next to the new disks */
    if (domain_renew(&r->domain) != RC_OK || getrandom(&to.chance, sizeof to.chance, 0) < 0) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    adapt_imported_vm_definition(&r->domain, r->name, &to, &r->said);
    return domain_renew(&r->domain) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* ---- restoring the disks ---- */

/* Returns the size of the disk's data. Ignores errors, which the copy then reports in detail. */
static uint64_t measure_data(const struct store *s, const struct layer_disk *image)
{
    uint64_t len = 0, bytes = 0;
    char path[STORE_PATH];
    struct disk *d = NULL;
    bool zero;

    store_image_path(s, image, path);
    if (disk_open(&d, path, false, NULL) != RC_OK) {
        return 0;
    }
    for (uint64_t at = 0; at < image->size && disk_query_extent(d, at, &len, &zero, NULL) == RC_OK;
         at += len) {
        bytes += zero ? 0 : len;
    }
    (void)disk_close(d, NULL);
    return bytes;
}

static uint64_t estimate_data(const struct store *s, const struct layer_disk *image)
{
    uint64_t sums[SUMS_BATCH], bytes = 0;

    for (uint64_t block = 0; block * DELTA_BLOCK < image->size; block += SUMS_BATCH) {
        if (!image->sums.exist || sums_read(s, image, block, SUMS_BATCH, sums, NULL) != RC_OK) {
            return measure_data(s, image);
        }
        for (size_t i = 0; i < SUMS_BATCH; i++) {
            bytes += sums[i] != 0 ? DELTA_BLOCK : 0;
        }
    }
    return bytes;
}

/* Checks for enough free space, because a full volume would pause the VMs that write to it. */
static int check_free_space(const struct restore *r, struct err *e)
{
    uint64_t bytes = VOLUME_RESERVE, left;
    struct statvfs fs;

    for (unsigned i = 0; i < r->point->disks; i++) {
        bytes += estimate_data(&r->store, &r->point->disk[i]);
    }
    if (!volume_is_mounted(r->volume) || statvfs(r->volume, &fs) < 0) {
        return err_set(e, RC_NOT_FOUND, "volume '%s' is not mounted on this host", r->volume);
    }
    left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left < bytes) {
        (void)err_set(e, RC_REFUSED, "the disks need %s, but '%s' has only %s free", size_text(bytes).text,
                      r->volume, size_text(left).text);
        err_hint(e, "free some space on that volume, or choose another one with --volume");
        return RC_REFUSED;
    }
    return RC_OK;
}

static int make_parent_dirs(const char *file, struct err *e)
{
    char folder[STORE_PATH];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(file, '/') - file), file);
    rc = files_mkdirs(folder, STORE_FOLDER_MODE, e);
    return rc == RC_OK ? files_sync_folder(folder, e) : rc;
}

static int create_disk_file(struct restore *r, const struct domain_disk *k, uint64_t size, struct err *e)
{
    int rc = make_parent_dirs(k->file, e), fd;
    char bytes[24];

    if (rc != RC_OK) {
        return rc;
    }
    fd = open(k->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", k->file, strerror(errno));
    }
    (void)close(fd);
    append_text(r->files, k->file);
    (void)snprintf(bytes, sizeof bytes, "%" PRIu64, size);
    return program_run(
        (const char *const[]){"qemu-img", "create", "-q", "-f", k->format, k->file, bytes, NULL}, e);
}

struct disk_copy {
    struct restore *restore;
    const struct layer_disk *from;
    struct disk *to;
    struct json_object *last_range; /* of damage; borrowed */
    unsigned ranges;
};

static int write_data(void *copy, uint64_t offset, const void *data, uint32_t len, struct err *e)
{
    int rc = disk_write(((struct disk_copy *)copy)->to, offset, data, len, e);

    if (rc != RC_OK) {
        err_hint(e, "check the volume and its free space: clusterctl volume list");
    }
    return rc;
}

static void record_damage(void *copy, uint64_t offset, uint64_t len, const char *cause)
{
    struct disk_copy *c = copy;
    uint64_t from = message_get_number(c->last_range, "offset");
    uint64_t end = from + message_get_number(c->last_range, "length");

    if (c->ranges == 0) {
        add_note(c->restore, "warning: the backup of disk %s is damaged: %s", c->from->name, cause);
        history_record_check(c->restore->store.folder, cause);
    }
    if (c->ranges == 0 || (offset > end && c->ranges < RANGES_MAX)) {
        c->last_range = json_object_new_object();
        c->ranges++;
        from = offset;
        put_text(c->last_range, "disk", c->from->name);
        message_put_number(c->last_range, "offset", from);
        append_json(c->restore->damage, c->last_range);
    }
    if (offset + len > end) {
        message_put_number(c->last_range, "length", offset + len - from);
    }
}

static int restore_disk_image(struct restore *r, const struct domain_disk *k, struct err *e)
{
    struct disk_copy copy = {.restore = r, .from = layer_find_disk(r->point, k->target)};
    const struct backup_reader reader = {write_data, r->force ? record_damage : NULL, progress_show_and_check,
                                         &copy};
    int rc = create_disk_file(r, k, copy.from->size, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = disk_open_as(&copy.to, k->file, k->format, true, e);
    if (rc != RC_OK) {
        return rc;
    }
    progress_begin_step("restoring disk %s", k->target);
    rc = backup_read_disk(&r->store, r->point, copy.from, &reader, e);
    progress_end_step();
    if (rc != RC_OK) {
        (void)disk_close(copy.to, NULL);
        return rc;
    }
    rc = disk_close(copy.to, e);
    return rc != RC_OK ? rc : files_sync_folder(k->file, e);
}

static int restore_disk_images(struct restore *r, struct err *e)
{
    int rc = check_free_space(r, e);

    for (size_t i = 0; i < r->domain.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (is_disk_in_backup(r, k)) {
            rc = restore_disk_image(r, k, e);
        }
    }
    return rc;
}

/* ---- restoring the firmware state ---- */

/* A part of the firmware state is useless, so --force leaves a damaged one out. */
static int verify_firmware(struct restore *r, struct err *e)
{
    const struct backup_reader reader = {.on_progress = progress_show_and_check};

    for (const struct layer_disk *d = r->point->disk; d < r->point->disk + r->point->disks; d++) {
        const char *file = firmware_disk_state_file_name(d->name);
        int rc;

        if (file == NULL) {
            continue;
        }
        rc = backup_read_disk(&r->store, r->point, d, &reader, e);
        if (rc == RC_OK) {
            r->firmware[r->firmware_count].name = d->name;
            store_image_path(&r->store, d, r->firmware[r->firmware_count++].path);
        } else if (rc == RC_CORRUPT && r->force) {
            record_damage(&(struct disk_copy){.restore = r, .from = d}, 0, d->size, e->msg);
            add_note(r, "warning: the firmware state '%s' was not restored", file);
        } else {
            return rc;
        }
    }
    return RC_OK;
}

/* `vm remove` keeps the firmware state and the snapshot list of the disks that it keeps, in the directory
 * that the restored VM needs. */
static int move_old_firmware_aside(struct restore *r, const char *dir, struct err *e)
{
    char aside[FIRMWARE_PATH_SIZE + 16];
    unsigned n = 0;

    if (rmdir(dir) == 0 || errno == ENOENT) {
        return RC_OK;
    }
    do {
        (void)snprintf(aside, sizeof aside, "%.*s.kept-%u", FIRMWARE_PATH_SIZE - 1, dir, ++n);
    } while (access(aside, F_OK) == 0);
    if (rename(dir, aside) < 0) {
        return err_set(e, RC_IO, "cannot rename '%s': %s", dir, strerror(errno));
    }
    add_note(r,
             "the firmware state and snapshot list of the removed VM are now in '%s'; to use its disks "
             "again, rename that directory back",
             aside);
    return files_sync_folder(aside, e);
}

static int restore_firmware(struct restore *r, struct err *e)
{
    char volume_dir[STORE_PATH], dir[FIRMWARE_PATH_SIZE];
    int rc = RC_OK;

    store_site_dir(r->volume, volume_dir); /* its parent, in which all volumes are mounted */
    if (firmware_choose_dir(&r->domain, r->name, r->domain.uuid, volume_dir, dir)) {
        rc = move_old_firmware_aside(r, dir, e);
    }
    return rc != RC_OK ? rc
                       : store_restore_firmware(r->firmware, r->firmware_count, &r->domain, volume_dir, e);
}

/* ---- the restore action ---- */

int backup_open_for_reading(struct store *s, const char *folder, struct err *e)
{
    bool sealed = access(folder, W_OK) < 0 && errno == EROFS;
    int rc = sealed ? store_open_readonly(s, folder, e) : store_open(s, folder, false, e);

    s->each = true; /* keep every recovery point when pending deltas are applied */
    return rc;
}

/* Applies the deltas that an interrupted backup has left only if the point needs them. */
static int find_recovery_point(struct restore *r, uint64_t point, struct err *e)
{
    struct store *s = &r->store;

    r->point = store_find_layer_for_point(s, point != 0 ? point : s->newest);
    if (r->point == NULL || !r->point->at.kept) {
        static struct placed_disk images[DELTA_DISKS_MAX];
        unsigned count;
        int rc = store_get_recovery_point_images(s, point, images, &count, &r->xml, e);

        r->point = store_find_layer_for_point(s, point);
        return rc;
    }
    r->xml = store_domain_xml_for_layer(s, r->point);
    return r->xml != NULL ? RC_OK : err_set(e, RC_NOT_FOUND, "the recovery point contains no VM definition");
}

static int restore_from_recovery_point(struct restore *r, uint64_t point, struct err *e)
{
    static int (*const steps[])(struct restore *, struct err *) = {build_restored_definition, verify_firmware,
                                                                   restore_disk_images, restore_firmware};
    int rc;

    if (r->volume[0] != '/') {
        return err_set(e, RC_BAD_INPUT, "'%s' is not a volume path", r->volume);
    }
    rc = find_recovery_point(r, point, e);
    for (size_t i = 0; i < sizeof steps / sizeof *steps && rc == RC_OK; i++) {
        rc = steps[i](r, e);
    }
    if (rc == RC_CORRUPT) {
        history_record_check(r->store.folder, e->msg);
        err_wrap(e, "the backup is damaged");
        err_hint(e,
                 "find an undamaged recovery point with --verify, or restore what is readable with --force");
    }
    return rc;
}

static void describe_restored_vm(struct restore *r, struct json_object *result)
{
    struct json_object *settings = json_object_get(r->store.has->settings);
    char newer[STORE_PATH];

    if (settings == NULL) {
        settings = notes_read_json_file(r->store.folder, NOTES_SETTINGS);
    }
    if (settings == NULL && !r->copy) {
        add_note(r, "warning: cannot read '%s/" NOTES_SETTINGS "', so the VM has default settings",
                 r->store.folder);
    }
    if (!backup_has_checksums(r->point)) {
        add_note(r, "the data is unverified, because an earlier version stored this recovery point without "
                    "checksums");
    }
    if (history_find_newer(&r->store, newer)) {
        add_note(r, "warning: '%s' has later backups of a VM with the same UUID", newer);
    }
    put_text(result, "xml", r->domain.xml);
    put_json(result, "settings", settings);
    put_json(result, "said", json_lines(&r->said));
    put_json(result, "files", json_object_get(r->files));
    put_json(result, "damage", json_object_get(r->damage));
    put_bool(result, "verified", backup_has_checksums(r->point) && list_length(r->damage) == 0);
}

static void delete_restored_files(const struct restore *r)
{
    for (size_t i = 0; i < json_object_array_length(r->files); i++) {
        char path[STORE_PATH];

        (void)snprintf(path, sizeof path, "%s", text_at(r->files, i));
        (void)unlink(path);
        *strrchr(path, '/') = '\0';
        (void)rmdir(path); /* removes the VM's directory, if it is now empty */
    }
}

int backup_restore(struct json_object *request, struct json_object *result, struct err *e)
{
    AUTO_FREE struct restore *r = calloc(1, sizeof *r);
    int rc;

    if (r == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = backup_open_for_reading(&r->store, message_get_text(request, "folder"), e);
    if (rc != RC_OK) {
        return rc;
    }
    r->name = message_get_text(request, "name");
    r->volume = message_get_text(request, "volume");
    r->copy = message_get_bool(request, "copy");
    r->force = message_get_bool(request, "force");
    r->files = json_object_new_array();
    r->damage = json_object_new_array();
    progress_init(r->name, message_get_bool(request, "quiet"), NULL, NULL);
    rc = restore_from_recovery_point(r, message_get_number(request, "point"), e);
    if (rc == RC_OK) {
        describe_restored_vm(r, result);
    } else {
        delete_restored_files(r);
    }
    json_object_put(r->files);
    json_object_put(r->damage);
    domain_fini(&r->domain);
    buf_fini(&r->said);
    store_close(&r->store);
    return rc;
}
