/* restore.c - restores a recovery point to new disks (create/new_disks.h). */
#include "backup/backup.h"

#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/files.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "create/new_disks.h"
#include "create/progress.h"
#include "domain/clone.h"
#include "domain/firmware.h"
#include "domain/generation_id.h"
#include "domain/restore.h"
#include "domain/spec.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "backup/history.h"
#include "backup/new_copy.h"
#include "backup/verify.h"
#include "replica/delta/cipher.h"
#include "replica/delta/disk.h"
#include "replica/protocol/message.h"
#include "replica/protocol/notes.h"
#include "replica/store/definition.h"
#include "replica/store/firmware_disks.h"
#include "replica/store/store_sums.h"
#include "volume/volume.h"

#define RANGES_MAX 1000 /* per disk; the last range then covers all further damage */
#define ZERO_STEP  (UINT64_C(256) << 20)
#define X(text)    ((const xmlChar *)(text))

struct restore {
    struct store store;
    const struct layer *point;
    struct placed_disk firmware[DELTA_DISKS_MAX]; /* the images of the firmware state that are sound */
    unsigned firmware_count;
    char firmware_dir[FIRMWARE_PATH_SIZE];
    const char *xml;                      /* the definition at the recovery point; owned by the store */
    struct json_object *request, *result; /* of new_disks_run_request(); borrowed */
    const char *name, *volume;            /* the volume is that for the VM's files */
    bool copy, force;
    const char *replaces;            /* the present definition of the VM that gets the disks, or NULL */
    char old_definition[STORE_PATH]; /* where that definition is kept */
    struct domain domain;            /* the restored VM's definition */
    /* By the index of the disk in the point. */
    struct restore_key {
        struct passphrase *passphrase; /* of the restored disk; NULL if that is plain */
        struct cipher cipher;          /* of the backup; its label's check is "" if that is plain */
    } key[DELTA_DISKS_MAX];
    struct buf said;
    struct json_object *damage;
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
    const char *uuid = message_get_text(r->request, "uuid");
    char restore_id[40];

    set_child_element_text(root, "name", r->name);
    set_child_element_text(root, "uuid", uuid);
    if (!r->copy) {
        clone_generate_uuid(restore_id);
        restore_set_id(r->domain.tree, restore_id);
        return RC_OK;
    }
    return clone_set_identity(&r->domain, r->name, uuid) == RC_OK ? RC_OK
                                                                  : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* Removes the disks that are not in the backup, such as host-local ones, from the definition. */
static void drop_disks_not_in_backup(struct restore *r)
{
    for (size_t i = r->domain.n_disks; i-- > 0;) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && k->writable && k->source_node != NULL &&
            find_backup_image_of_disk(r, k->target) == NULL) {
            add_note(r, "warning: disk %.64s is not in the backup and was left out of the restored VM",
                     k->target);
            xml_remove_element(k->node);
        }
    }
}

static void warn_about_missing_media(struct restore *r)
{
    for (size_t i = 0; i < r->domain.n_disks; i++) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && !k->writable && k->file[0] != '\0' &&
            find_backup_image_of_disk(r, k->target) == NULL && access(k->file, F_OK) != 0) {
            add_note(r, "warning: '%s' in drive %.64s is not in the backup, and this host cannot find it",
                     k->file, k->target);
        }
    }
}

static int build_definition_of_new_vm(struct restore *r, struct err *e)
{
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
    drop_disks_not_in_backup(r);
    return RC_OK;
}

static int build_definition_of_replaced_vm(struct restore *r, struct err *e)
{
    CLEANUP(domain_fini) struct domain point = {.tree = NULL};
    const char *targets[DELTA_DISKS_MAX + 1] = {NULL};

    if (domain_load(r->xml, strlen(r->xml), "the definition in the backup", &point, e) != RC_OK ||
        domain_load(r->replaces, strlen(r->replaces), "the VM's definition", &r->domain, e) != RC_OK) {
        return e->rc;
    }
    for (unsigned i = 0; i < r->point->disks; i++) {
        targets[i] = r->point->disk[i].name;
    }
    for (const struct domain_disk *k = point.disks; k < point.disks + point.n_disks; k++) {
        if (k->below == 0 && k->writable && find_backup_image_of_disk(r, k->target) == NULL) {
            add_note(r, "warning: disk %.64s is not in the backup, and stays as it is", k->target);
        }
    }
    (void)snprintf(r->old_definition, sizeof r->old_definition, "%s/%s/replaced-%s.xml", r->volume, r->name,
                   message_get_text(r->request, "id"));
    return restore_match_drives(&r->domain, &point, targets, &r->said, e);
}

/* Builds the restored VM's definition, which still names the old disks. */
static int build_restored_definition(struct restore *r, struct err *e)
{
    int rc = r->replaces != NULL ? build_definition_of_replaced_vm(r, e) : build_definition_of_new_vm(r, e);

    if (rc != RC_OK) {
        return rc;
    }
    warn_about_missing_media(r);
    cipher_remove_labels(r->domain.tree);
    generation_id_renew(r->domain.tree);
    restore_clear_firmware_paths(&r->domain); /* the firmware state goes next to the new disks */
    restore_set_disk_set_id(&r->domain, r->copy ? NULL : message_get_text(r->request, "id"));
    return domain_renew(&r->domain) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

static int put_new_disks_in_definition(struct restore *r, struct err *e)
{
    struct json_object *disks = get_json(r->result, "disks");

    for (size_t i = 0; i < list_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        const struct spec_drive drive = {.format = get_text(o, "format"),
                                         .source_xml = get_text(o, "source_xml")};
        const struct domain_disk *k = domain_disk(&r->domain, get_text(o, "target"));
        int rc = spec_set_drive_image(k->node, &drive, e);

        if (rc != RC_OK) {
            return rc;
        }
        if (strcmp(k->cache, "directsync") != 0) { /* the mode of a network disk may be unsafe for a file */
            (void)xmlSetProp(xml_child(k->node, "driver", true), X("cache"), X("none"));
        }
        add_note(r, "disk %s is now '%s'", k->target, get_text(o, "path"));
    }
    return domain_renew(&r->domain) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "out of memory");
}

/* ---- encryption ---- */

static struct restore_key *key_of_disk(struct restore *r, const struct layer_disk *image)
{
    return &r->key[image - r->point->disk];
}

static int derive_key_of_backup(const struct cipher_label *label, struct cipher *out, struct err *e)
{
    AUTO_PASSPHRASE struct passphrase *passphrase = NULL;
    int rc = passphrase_read(&label->secret, &passphrase, e);

    return rc != RC_OK ? rc : cipher_derive_again(passphrase, label, out, e);
}

/* Without the passphrase, only a plain backup is readable, and only a plain disk can be made of it. */
static int check_plain_disk_is_wanted(struct restore *r, const char *disk, struct err *e)
{
    if (!message_get_bool(r->request, "unencrypted")) {
        err_wrap(e, "disk %s was encrypted, and the restored disk would not be encrypted", disk);
        err_hint(e, "define that secret on every node, or add --unencrypted");
        return e->rc = RC_REFUSED;
    }
    add_note(r, "warning: disk %s is no longer encrypted: %s", disk, e->msg);
    *e = (struct err)ERR_INIT;
    return RC_OK;
}

/* The disk gets the secret that it has in a replaced VM, or else the one that it had at the point. */
static int find_keys_of_disk(struct restore *r, const struct domain_disk *now, const struct domain_disk *then,
                             struct restore_key *key, struct err *e)
{
    struct cipher_label label;
    bool has_label = cipher_find_label(r->xml, now->target, &label);
    struct disk_secret secret;
    int rc;

    if (has_label && derive_key_of_backup(&label, &key->cipher, e) != RC_OK) {
        err_wrap(e, "the backup of disk %s is encrypted", now->target);
        return e->rc;
    }
    if (r->replaces == NULL || !encryption_find_secret(now, &secret)) {
        secret = label.secret;
        if (!has_label && (then == NULL || !encryption_find_secret(then, &secret))) {
            return RC_OK;
        }
    }
    rc = passphrase_read(&secret, &key->passphrase, e);
    return rc == RC_DENIED ? check_plain_disk_is_wanted(r, now->target, e) : rc;
}

static int find_keys(struct restore *r, struct err *e)
{
    CLEANUP(domain_fini) struct domain point = {.tree = NULL};
    int rc = domain_load(r->xml, strlen(r->xml), "the definition in the backup", &point, e);

    for (size_t i = 0; i < r->domain.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &r->domain.disks[i];
        const struct layer_disk *image = k->below == 0 ? find_backup_image_of_disk(r, k->target) : NULL;

        if (image != NULL) {
            rc = find_keys_of_disk(r, k, domain_disk(&point, k->target), key_of_disk(r, image), e);
        }
    }
    return rc;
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

static struct json_object *list_disks_to_create(struct restore *r)
{
    struct json_object *disks = json_object_new_array();

    for (const struct domain_disk *k = r->domain.disks; k < r->domain.disks + r->domain.n_disks; k++) {
        const struct layer_disk *image = find_backup_image_of_disk(r, k->target);
        struct json_object *o;

        if (k->below != 0 || image == NULL) {
            continue;
        }
        o = json_object_new_object();
        put_text(o, "kind", "stream");
        put_text(o, "target", k->target);
        put_bool(o, "read_only", !k->writable);
        put_bool(o, "raw", strcmp(k->format, "qcow2") != 0);
        if (key_of_disk(r, image)->passphrase != NULL) {
            put_text(o, "secret", key_of_disk(r, image)->passphrase->secret);
        }
        message_put_number(o, "source_size", image->size);
        message_put_number(o, "data", estimate_data(&r->store, image));
        append_json(disks, o);
    }
    return disks;
}

struct disk_copy {
    struct restore *restore;
    const struct layer_disk *from;
    struct disk *to;
    bool is_zero;                   /* false for a new logical volume, which holds the data of deleted ones */
    uint64_t written;               /* the offset up to which the disk is complete */
    struct json_object *last_range; /* of damage; borrowed */
    unsigned ranges;
};

static int write_zeros_up_to(struct disk_copy *c, uint64_t end, struct err *e)
{
    while (!c->is_zero && c->written < end) {
        uint64_t len = end - c->written < ZERO_STEP ? end - c->written : ZERO_STEP;

        if (disk_write_zeros(c->to, c->written, len, e) != RC_OK ||
            progress_show_and_check((double)c->written / (double)c->from->size, e) != RC_OK) {
            return e->rc;
        }
        c->written += len;
    }
    return RC_OK;
}

/* The hint of the shared code is about replication. */
static int advise_on_write_error(int rc, struct err *e)
{
    if (rc != RC_OK) {
        err_hint(e, "check the volume and its free space: clusterctl volume list");
    }
    return rc;
}

static int write_data(void *copy, uint64_t offset, void *data, uint32_t len, struct err *e)
{
    struct disk_copy *c = copy;
    const struct cipher *cipher = &key_of_disk(c->restore, c->from)->cipher;

    if (write_zeros_up_to(c, offset, e) != RC_OK ||
        (cipher->label.check[0] != '\0' && cipher_decrypt(cipher, offset, data, len, e) != RC_OK)) {
        return e->rc;
    }
    c->written = offset + len;
    return advise_on_write_error(disk_begin_write(c->to, offset, data, len, e), e);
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

static int restore_disk_image(struct restore *r, const struct new_disk *d, struct err *e)
{
    struct disk_copy copy = {.restore = r, .from = layer_find_disk(r->point, d->target)};
    const struct backup_reader reader = {write_data, r->force ? record_damage : NULL, progress_show_and_check,
                                         &copy};
    int rc;

    if (new_copy_open(d, key_of_disk(r, copy.from)->passphrase, &copy.to, &copy.is_zero, e) != RC_OK) {
        return e->rc;
    }
    progress_begin_step("restoring disk %s", d->target);
    rc = backup_read_disk(&r->store, r->point, copy.from, &reader, e);
    if (rc == RC_OK) {
        rc = write_zeros_up_to(&copy, d->source_size, e);
    }
    progress_end_step();
    if (rc != RC_OK) {
        (void)disk_close(copy.to, NULL);
        return rc;
    }
    return advise_on_write_error(disk_close(copy.to, e), e);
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

static int restore_firmware(struct restore *r, struct err *e)
{
    CLEANUP(buf_fini) struct buf ignored = BUF_INIT;
    char volume_dir[STORE_PATH];
    int rc;

    store_site_dir(r->volume, volume_dir); /* its parent, in which all volumes are mounted */
    if (get_json(get_json(r->request, "place"), "storage") != NULL) { /* no disk file shows the volume */
        firmware_assign_paths_in_dir(&r->domain, r->name, r->firmware_dir, volume_dir, true, &ignored);
        if (domain_renew(&r->domain) != RC_OK) {
            return err_set(e, RC_NO_MEMORY, "out of memory");
        }
    }
    /* Otherwise only `vm add` lets a VM create the firmware state that it has never had. */
    if (r->replaces != NULL && r->firmware_count == 0 &&
        (firmware_has_uefi_variables(&r->domain) || firmware_find_emulated_tpm(&r->domain) != NULL)) {
        rc = files_mkdirs(r->firmware_dir, 0711, e);
        return rc == RC_OK ? store_allow_new_firmware_files(r->firmware_dir, e) : rc;
    }
    return store_restore_firmware(r->firmware, r->firmware_count, &r->domain, volume_dir, e);
}

/* D14: the paths contain a new UUID or disk set ID, so they never belong to another restore. */
static struct json_object *list_new_firmware_files(const struct restore *r)
{
    struct json_object *files = json_object_new_array();
    char path[FIRMWARE_PATH_SIZE + 64];

    for (unsigned i = 0; i < r->point->disks; i++) {
        const char *file = firmware_disk_state_file_name(r->point->disk[i].name);

        if (file != NULL) {
            (void)snprintf(path, sizeof path, "%s/%s", r->firmware_dir, file);
            append_text(files, path);
        }
    }
    return files;
}

/* ---- the old files of a replaced VM ---- */

/* Saves the old definition, and lists the files that only it names. Backing files may belong to other VMs. */
static int record_old_files(struct restore *r, struct err *e)
{
    CLEANUP(domain_fini) struct domain old = {.tree = NULL};
    struct json_object *files = json_object_new_array();
    char volume_dir[STORE_PATH], dir[FIRMWARE_PATH_SIZE];

    put_json(r->result, "old_files", files);
    put_text(r->result, "old_definition", r->old_definition);
    if (domain_load(r->replaces, strlen(r->replaces), "the VM's definition", &old, e) != RC_OK ||
        volume_make_parent_dirs(r->old_definition, e) != RC_OK) {
        return e->rc;
    }
    for (const struct domain_disk *k = old.disks; k < old.disks + old.n_disks; k++) {
        const struct domain_disk *now = domain_disk(&r->domain, k->target);

        if (k->below == 0 && k->writable && (now == NULL || strcmp(now->source, k->source) != 0)) {
            append_text(files, k->source);
        }
    }
    store_site_dir(r->volume, volume_dir);
    if (firmware_choose_dir(&old, old.name, old.uuid, volume_dir, dir) && access(dir, F_OK) == 0) {
        append_text(files, dir);
    }
    append_text(files, r->old_definition);
    return files_replace(r->old_definition, r->replaces, strlen(r->replaces), 0600, e);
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

static int fill_new_disks(void *restore, const struct new_disk *disks, unsigned count, struct err *e)
{
    struct restore *r = restore;

    if (put_new_disks_in_definition(r, e) != RC_OK || verify_firmware(r, e) != RC_OK) {
        return e->rc;
    }
    for (unsigned i = 0; i < count; i++) {
        if (restore_disk_image(r, &disks[i], e) != RC_OK) {
            return e->rc;
        }
    }
    if (r->replaces != NULL && record_old_files(r, e) != RC_OK) {
        return e->rc;
    }
    return restore_firmware(r, e);
}

static int create_disks(struct restore *r, struct err *e)
{
    AUTO_JSON struct json_object *files = NULL;
    struct new_disks_stream stream = {.write = fill_new_disks, .ctx = r};

    if (build_restored_definition(r, e) != RC_OK || find_keys(r, e) != RC_OK) {
        return e->rc;
    }
    if (!firmware_build_dir_path_on_volume(&r->domain, r->volume, r->name, r->domain.uuid, r->firmware_dir)) {
        return err_set(e, RC_REFUSED, "the VM's paths would be too long; choose a shorter name");
    }
    stream.files = files = list_new_firmware_files(r);
    if (r->replaces != NULL) {
        append_text(files, r->old_definition);
    }
    put_json(r->request, "disks", list_disks_to_create(r));
    return new_disks_run_request(r->request, &stream, r->result, e);
}

static int restore_from_recovery_point(struct restore *r, uint64_t point, struct err *e)
{
    int rc = find_recovery_point(r, point, e);

    if (rc == RC_OK) {
        rc = create_disks(r, e);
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

    if (settings == NULL) { /* LEGACY: 1.0.0 and earlier wrote only this file */
        settings = notes_read_json_file(r->store.folder, NOTES_SETTINGS);
    }
    if (settings == NULL && !r->copy && r->replaces == NULL) {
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
    put_json(result, "damage", json_object_get(r->damage));
    put_bool(result, "verified", backup_has_checksums(r->point) && list_length(r->damage) == 0);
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
    r->request = request;
    r->result = result;
    r->name = message_get_text(request, "vm");
    r->volume = message_get_text(get_json(request, "place"), "home");
    r->copy = message_get_bool(request, "copy");
    r->replaces = get_text(request, "replaces");
    r->force = message_get_bool(request, "force");
    r->damage = json_object_new_array();
    rc = restore_from_recovery_point(r, message_get_number(request, "point"), e);
    if (rc == RC_OK) {
        describe_restored_vm(r, result);
    }
    for (size_t i = 0; i < DELTA_DISKS_MAX; i++) {
        passphrase_free(r->key[i].passphrase);
    }
    json_object_put(r->damage);
    domain_fini(&r->domain);
    buf_fini(&r->said);
    store_close(&r->store);
    return rc;
}
