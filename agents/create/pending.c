#include "create/pending.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/files.h"
#include "base/program.h"
#include "common/call.h"
#include "common/json_access.h"
#include "common/new_disks.h"
#include "common/rc.h"
#include "common/uploads.h"
#include "move/target.h"
#include "volume/volume.h"

#define RECORDS     "/.clusterd/new-disks"
#define RECORD_MAX  (256u << 10)
#define UUID_LENGTH 36
#define BOOT_ID     "/proc/sys/kernel/random/boot_id"

/* ---- the record ---- */

static void format_record_path(const char *volume, const char *id, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s" RECORDS "/%s.json", volume, id);
}

static const char *text_of(struct json_object *o, const char *key)
{
    struct json_object *value = get_typed(o, key, json_type_string);

    return value != NULL ? json_object_get_string(value) : "";
}

static bool is_id(const char *text)
{
    return strlen(text) == NEW_DISKS_ID_LENGTH && strspn(text, "0123456789abcdef") == NEW_DISKS_ID_LENGTH;
}

static bool is_own_name(struct json_object *record, const char *name)
{
    char enclosed[NET_DISK_SIZE + 2];

    if (name == NULL || strlen(name) >= NET_DISK_SIZE) {
        return false;
    }
    (void)snprintf(enclosed, sizeof enclosed, "/%s/", name);
    return strstr(enclosed, "/../") == NULL &&
           (strstr(name, text_of(record, "id")) != NULL || strstr(name, text_of(record, "uuid")) != NULL);
}

bool pending_is_valid(struct json_object *record)
{
    struct json_object *files = get_json(record, "files"), *devices = get_json(record, "devices");
    bool valid = is_id(text_of(record, "id")) && strlen(text_of(record, "uuid")) == UUID_LENGTH &&
                 text_of(record, "boot")[0] != '\0' && get_typed(record, "node", json_type_int) != NULL &&
                 get_typed(record, "index", json_type_int) != NULL &&
                 (get_json(record, "scratch") == NULL || is_own_name(record, text_of(record, "scratch")));

    for (size_t i = 0; valid && i < list_length(files); i++) {
        valid = is_own_name(record, text_at(files, i));
    }
    for (size_t i = 0; valid && i < list_length(devices); i++) {
        valid =
            is_own_name(record, text_at(devices, i)) && disk_name_is_cluster_generated(text_at(devices, i));
    }
    return valid;
}

int pending_write(const char *volume, struct json_object *record, struct err *e)
{
    const char *text = json_object_to_json_string_ext(record, JSON_C_TO_STRING_PLAIN);
    char path[PATH_MAX];
    int rc;

    (void)snprintf(path, sizeof path, "%s" RECORDS, volume);
    rc = files_mkdirs(path, 0711, e);
    rc = rc == RC_OK ? files_sync_folder(path, e) : rc;
    format_record_path(volume, text_of(record, "id"), path);
    return rc == RC_OK ? files_replace(path, text, strlen(text), 0600, e) : rc;
}

static int read_record(const char *volume, const char *id, struct json_object **record, struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    char path[PATH_MAX];
    int rc;

    format_record_path(volume, id, path);
    rc = files_read(path, RECORD_MAX, &text, e);
    if (rc != RC_OK) {
        return rc;
    }
    *record = json_tokener_parse((const char *)text.data);
    if (!pending_is_valid(*record) || strcmp(text_of(*record, "id"), id) != 0) {
        return err_set(e, RC_CORRUPT, "'%s' is damaged; delete it, and the unused disks that it names", path);
    }
    return RC_OK;
}

static int delete_file(const char *path, struct err *e)
{
    return unlink(path) == 0 || errno == ENOENT
               ? RC_OK
               : err_set(e, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
}

/* The removal must be durable: if the record came back after its VM was removed, it would take the disks. */
int pending_remove(const char *volume, const char *id, struct err *e)
{
    char path[PATH_MAX];
    int rc;

    format_record_path(volume, id, path);
    rc = delete_file(path, e);
    return rc == RC_OK ? files_sync_folder(path, e) : rc;
}

/* ---- locking ---- */

static int open_lock(const char *id, int how, struct err *e)
{
    char path[PATH_MAX];
    int fd;

    (void)snprintf(path, sizeof path, NEW_DISKS_LOCK, id);
    fd = files_open_shared(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot open lock file '%s': %s", path, strerror(errno));
    }
    if (flock(fd, how | LOCK_NB) < 0) {
        (void)close(fd);
        return err_set(e, RC_BUSY, "a process is still working on the new disks");
    }
    return fd;
}

int pending_lock(const char *id, struct err *e)
{
    int fd = is_id(id) ? open_lock(id, LOCK_SH, e) : err_set(e, RC_USAGE, "the request has no valid ID");

    if (fd < 0) {
        return fd;
    }
    (void)program_inherit_fd(fd);
    return RC_OK;
}

static void delete_lock(const char *id)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, NEW_DISKS_LOCK, id);
    (void)unlink(path);
}

/* ---- deleting ---- */

void pending_set_storage_access(struct json_object *answer)
{
    struct target_access access = {.hypervisor = "qemu:///system"};

    if (text_of(answer, "secret")[0] != '\0') {
        (void)snprintf(access.secrets, sizeof access.secrets, "%s=%s", text_of(answer, "storage"),
                       text_of(answer, "secret"));
    }
    (void)snprintf(access.lvm_lock_volume, sizeof access.lvm_lock_volume, "%s",
                   text_of(answer, "lock_volume"));
    target_set_access(&access);
}

/* Also deletes the directories that this leaves empty. */
static int delete_file_on_volume(const char *volume, const char *relative_path, struct err *e)
{
    char path[PATH_MAX];
    int rc;

    (void)snprintf(path, sizeof path, "%s/%s", volume, relative_path);
    rc = delete_file(path, e);
    do {
        *strrchr(path, '/') = '\0';
    } while (rc == RC_OK && strlen(path) > strlen(volume) &&
             strcmp(path + strlen(volume), "/firmware") != 0 && (rmdir(path) == 0 || errno == ENOENT));
    return rc;
}

static void delete_scratch_dir(const char *volume, struct json_object *record)
{
    char path[PATH_MAX];
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *entry;

    if (get_json(record, "scratch") == NULL) {
        return;
    }
    (void)snprintf(path, sizeof path, "%s/%s", volume, text_of(record, "scratch"));
    dir = opendir(path);
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        (void)unlinkat(dirfd(dir), entry->d_name, 0);
    }
    (void)rmdir(path);
}

int pending_delete_disks(const char *volume, struct json_object *record, struct err *e)
{
    struct json_object *files = get_json(record, "files"), *devices = get_json(record, "devices");
    int rc = RC_OK;

    delete_scratch_dir(volume, record);
    for (size_t i = 0; i < list_length(files) && rc == RC_OK; i++) {
        rc = delete_file_on_volume(volume, text_at(files, i), e);
    }
    for (size_t i = 0; i < list_length(devices) && rc == RC_OK; i++) {
        rc = target_delete_disk(text_at(devices, i), text_of(record, "uuid"), e);
        if (rc != RC_OK) {
            err_wrap(e, "cannot delete '%s'", text_at(devices, i));
        }
    }
    return rc == RC_OK ? pending_remove(volume, text_of(record, "id"), e) : rc;
}

/* ---- deciding ---- */

static int ask_clusterd(const char *command, struct json_object *args, struct json_object **answer,
                        struct err *e)
{
    struct client *client = NULL;
    int rc = call_clusterd(&client, command, args, answer, e);

    call_free_client(client);
    return rc;
}

static struct json_object *build_question(const char *volume, struct json_object *record)
{
    static const char *const copied[] = {"uuid", "node", "boot", "index"};
    struct json_object *args = json_object_new_object(), *disks = json_object_new_array();
    struct json_object *files = get_json(record, "files"), *devices = get_json(record, "devices");
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++) {
        put_json(args, copied[i], json_object_get(get_json(record, copied[i])));
    }
    for (size_t i = 0; i < list_length(devices); i++) {
        append_text(disks, text_at(devices, i));
    }
    for (size_t i = 0; i < list_length(files); i++) {
        (void)snprintf(path, sizeof path, "%s/%s", volume, text_at(files, i));
        append_text(disks, path);
    }
    put_json(args, "disks", disks);
    return args;
}

static bool began_in_this_boot(struct json_object *record)
{
    CLEANUP(buf_fini) struct buf boot = BUF_INIT;

    if (files_read(BOOT_ID, 64, &boot, NULL) != RC_OK) {
        return false;
    }
    boot.data[strcspn((const char *)boot.data, "\n")] = '\0';
    return strcmp((const char *)boot.data, text_of(record, "boot")) == 0;
}

static int end_abandoned_read(const char *volume, struct json_object *record, pending_end_read *end_read,
                              struct err *e)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", volume, text_of(record, "scratch"));
    return get_json(record, "reads_vm") != NULL && began_in_this_boot(record) && access(path, F_OK) == 0
               ? end_read(text_of(record, "reads_vm"), path, e)
               : RC_OK;
}

/* The caller holds the lock, so no process on this host works on the disks or can still give them to a VM. */
static int settle_locked(const char *volume, const char *id, pending_end_read *end_read, struct err *e)
{
    AUTO_JSON struct json_object *record = NULL, *answer = NULL;
    int rc = read_record(volume, id, &record, e);

    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    rc = end_abandoned_read(volume, record, end_read, e);
    rc = rc == RC_OK ? ask_clusterd("disks pending", build_question(volume, record), &answer, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    if (get_bool(answer, "used")) {
        return pending_remove(volume, id, e);
    }
    if (!get_bool(answer, "abandoned")) {
        return err_set(e, RC_BUSY, "the cluster cannot confirm yet that no VM uses the new disks");
    }
    pending_set_storage_access(answer);
    return pending_delete_disks(volume, record, e);
}

int pending_settle(const char *volume, const char *id, pending_end_read *end_read, struct err *e)
{
    AUTO_CLOSE int lock = is_id(id) ? open_lock(id, LOCK_EX, e) : err_set(e, RC_USAGE, "the ID is not valid");
    int rc = lock >= 0 ? settle_locked(volume, id, end_read, e) : lock;

    if (lock >= 0) {
        delete_lock(id);
    }
    return rc;
}

static void settle_records_on_volume(const char *volume, pending_end_read *end_read, struct err *last_error)
{
    char path[PATH_MAX], id[NEW_DISKS_ID_LENGTH + 1];
    AUTO_CLOSEDIR DIR *dir = NULL;
    const struct dirent *entry;

    (void)snprintf(path, sizeof path, "%s" RECORDS, volume);
    dir = opendir(path);
    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        struct err e = ERR_INIT;
        int rc;

        (void)snprintf(id, sizeof id, "%.*s", NEW_DISKS_ID_LENGTH, entry->d_name);
        if (!is_id(id) || strcmp(entry->d_name + NEW_DISKS_ID_LENGTH, ".json") != 0) {
            continue;
        }
        rc = pending_settle(volume, id, end_read, &e);
        if (rc != RC_OK && rc != RC_BUSY) {
            err_wrap(&e, "cannot delete the disks that an interrupted command has left");
            *last_error = e;
        }
    }
}

int pending_settle_all(pending_end_read *end_read, struct err *e)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct json_object *volumes;

    *e = (struct err)ERR_INIT;
    if (ask_clusterd("disks volumes", NULL, &answer, NULL) != RC_OK) {
        return RC_OK; /* the caller tries again later */
    }
    volumes = get_json(answer, "volumes");
    for (size_t i = 0; i < list_length(volumes); i++) {
        if (volume_is_mounted(text_at(volumes, i))) {
            settle_records_on_volume(text_at(volumes, i), end_read, e);
            uploads_delete_abandoned(text_at(volumes, i), (time_t)2 * UPLOAD_SILENT_S);
        }
    }
    return e->rc;
}
