/* backup_restore.c - a VM comes back out of its backup: its disks, its definition, what its firmware has
 * kept. */
#include "replica/backup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libxml/tree.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/json.h"
#include "common/rc.h"
#include "domain/adapt.h"
#include "domain/firmware.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "base/files.h"
#include "base/program.h"
#include "replica/adapt.h"
#include "replica/disk.h"
#include "replica/firmware_disks.h"
#include "replica/message.h"
#include "replica/store_impl.h"
#include "volume/volume.h"

#define SETTINGS_MAX 65536
#define X(text)      ((const xmlChar *)(text))
#define MIB(n)       ((uint64_t)(n) >> 20)

struct restore {
    struct store store;
    struct placed_disk image[DELTA_DISKS_MAX]; /* of the backup */
    unsigned images;
    const char *xml; /* as it was then; the store's */
    const char *name, *volume;
    bool copy, quiet;
    struct domain domain; /* as it is going to be */
    struct buf said;
    struct json_object *files;
};

static const struct placed_disk *find_image(const struct restore *r, const char *disk)
{
    for (unsigned i = 0; i < r->images; i++) {
        if (strcmp(r->image[i].name, disk) == 0 && firmware_disk_file(disk) == NULL) {
            return &r->image[i];
        }
    }
    return NULL;
}

/* ---- its definition ---- */

static void set_child(xmlNode *root, const char *name, const char *text)
{
    xmlNode *n = xml_child(root, name, true);

    if (n != NULL) {
        xmlNodeSetContent(n, NULL);
        xmlNodeAddContent(n, X(text));
    } else {
        (void)xmlNewTextChild(root, NULL, X(name), X(text));
    }
}

/* Another VM than the one that it was made of: it has addresses of its own as well. */
static int make_another(struct domain *d, struct err *e)
{
    struct buf uuid = BUF_INIT;
    int rc = files_read("/proc/sys/kernel/random/uuid", 64, &uuid, e);

    if (rc == RC_OK) {
        uuid.data[strcspn((const char *)uuid.data, "\n")] = '\0';
        set_child(xmlDocGetRootElement(d->tree), "uuid", (const char *)uuid.data);
    }
    for (size_t i = 0; i < d->n_devices; i++) {
        xmlNode *mac =
            strcmp(d->devices[i].kind, "interface") == 0 ? xml_child(d->devices[i].node, "mac", true) : NULL;

        if (mac != NULL) {
            xml_drop(mac);
        }
    }
    buf_fini(&uuid);
    return rc;
}

/* A disk that was not in the backup, as one of the host's own, cannot come back by it. */
static void drop_missing(struct restore *r)
{
    char line[256];

    for (size_t i = r->domain.n_disks; i-- > 0;) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && k->writable && k->source_node != NULL && find_image(r, k->target) == NULL) {
            (void)snprintf(line, sizeof line, "its disk %.64s is not in the backup, and is left out\n",
                           k->target);
            buf_raw(&r->said, line, strlen(line));
            xml_drop(k->node);
        }
    }
}

/* The definition as the VM gets it here, with new names for its disks. */
static int make_definition(struct restore *r, struct err *e)
{
    struct domain_arrival to = {.folder = r->volume};
    char *xml = r->copy ? adapt_definition(r->xml, NULL, true, "", e) : strdup(r->xml);
    int rc = xml != NULL ? domain_load(xml, strlen(xml), "the definition in the backup", &r->domain, e)
                         : err_set(e, RC_NO_MEMORY, "there is no memory left");

    free(xml);
    if (rc != RC_OK) {
        return rc;
    }
    set_child(xmlDocGetRootElement(r->domain.tree), "name", r->name);
    rc = r->copy ? make_another(&r->domain, e) : RC_OK;
    drop_missing(r);
    firmware_strip(r->domain.tree); /* its place is beside the new disks */
    if (rc != RC_OK || domain_renew(&r->domain) != RC_OK || getrandom(&to.chance, sizeof to.chance, 0) < 0) {
        return rc != RC_OK ? rc : err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    adapt_arrival(&r->domain, r->name, &to, &r->said);
    return domain_renew(&r->domain) == RC_OK ? RC_OK : err_set(e, RC_NO_MEMORY, "there is no memory left");
}

/* ---- its disks ---- */

/* Bytes that are no zeros. */
static int measure(const struct placed_disk *image, uint64_t *bytes, struct err *e)
{
    struct disk *d = NULL;
    uint64_t len = 0;
    bool zero;
    int rc = disk_open(&d, image->path, false, e);

    for (uint64_t at = 0; rc == RC_OK && at < disk_size(d); at += len) {
        rc = disk_extent(d, at, &len, &zero, e);
        *bytes += zero ? 0 : len;
    }
    (void)disk_close(d, NULL);
    return rc;
}

/* A volume that is full stops the VMs that write there. */
static int check_room(const struct restore *r, struct err *e)
{
    uint64_t bytes = VOLUME_RESERVE, left;
    struct statvfs fs;
    int rc = RC_OK;

    for (unsigned i = 0; i < r->images && rc == RC_OK; i++) {
        rc = measure(&r->image[i], &bytes, e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    if (!volume_is_mounted(r->volume) || statvfs(r->volume, &fs) < 0) {
        return err_set(e, RC_NOT_FOUND, "the volume '%s' is not mounted on this host", r->volume);
    }
    left = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (left < bytes) {
        (void)err_set(e, RC_REFUSED, "the disks need %" PRIu64 " MiB, and '%s' has %" PRIu64 " MiB free",
                      MIB(bytes) + 1, r->volume, MIB(left));
        err_hint(e, "make room there, or choose another one with --volume");
        return RC_REFUSED;
    }
    return RC_OK;
}

static int make_folder(const char *file, struct err *e)
{
    char folder[STORE_PATH];
    int rc;

    (void)snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(file, '/') - file), file);
    rc = files_mkdirs(folder, STORE_FOLDER_MODE, e);
    return rc == RC_OK ? files_sync_folder(folder, e) : rc;
}

static int copy_disk(struct restore *r, const struct domain_disk *k, struct err *e)
{
    const struct placed_disk *image = find_image(r, k->target);
    const char *const args[] = {"qemu-img", "convert", "-p",        "-W",    "-f", "qcow2",
                                "-O",       k->format, image->path, k->file, NULL};
    int rc = make_folder(k->file, e), fd;

    if (rc != RC_OK) {
        return rc;
    }
    fd = open(k->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot make '%s': %s", k->file, strerror(errno));
    }
    (void)close(fd);
    (void)json_object_array_add(r->files, json_object_new_string(k->file));
    if (!r->quiet) {
        (void)fprintf(stderr, "%s: %s comes to '%s'\n", r->name, k->target, k->file);
    }
    rc = r->quiet || isatty(STDERR_FILENO) != 1 ? program_run(args, e) : program_show(args, e);
    return rc == RC_OK ? image_sync(k->file, e) : rc;
}

static int copy_disks(struct restore *r, struct err *e)
{
    int rc = check_room(r, e);

    for (size_t i = 0; i < r->domain.n_disks && rc == RC_OK; i++) {
        const struct domain_disk *k = &r->domain.disks[i];

        if (k->below == 0 && k->writable && find_image(r, k->target) != NULL) {
            rc = copy_disk(r, k, e);
        }
    }
    return rc;
}

/* ---- the whole ---- */

int backup_read(struct store *s, const char *folder, struct err *e)
{
    bool sealed = access(folder, W_OK) < 0 && errno == EROFS;
    int rc = sealed ? store_look(s, folder, e) : store_open(s, folder, false, e);

    s->each = true; /* what a backup has left to be done may be done here */
    return rc;
}

static int bring(struct restore *r, uint64_t point, struct err *e)
{
    char volume_dir[STORE_PATH];
    int rc = store_images(&r->store, point, r->image, &r->images, &r->xml, e);

    (void)snprintf(volume_dir, sizeof volume_dir, "%s", r->volume);
    if (rc == RC_OK && strrchr(volume_dir, '/') == NULL) {
        rc = err_set(e, RC_BAD_INPUT, "'%s' is no path of a volume", volume_dir);
    }
    rc = rc == RC_OK ? make_definition(r, e) : rc;
    rc = rc == RC_OK ? copy_disks(r, e) : rc;
    if (rc == RC_OK) {
        *strrchr(volume_dir, '/') = '\0';
        rc = store_firmware(r->image, r->images, &r->domain, volume_dir, e);
    }
    return rc;
}

static void drop_files(const struct restore *r)
{
    for (size_t i = 0; i < json_object_array_length(r->files); i++) {
        char path[STORE_PATH];

        (void)snprintf(path, sizeof path, "%s",
                       json_object_get_string(json_object_array_get_idx(r->files, i)));
        (void)unlink(path);
        *strrchr(path, '/') = '\0';
        (void)rmdir(path); /* the VM's folder, if nothing else is there */
    }
}

static struct json_object *read_settings(const char *folder)
{
    struct json_object *settings = NULL;
    struct buf b = BUF_INIT;
    char path[STORE_PATH + 16];

    (void)snprintf(path, sizeof path, "%s/settings.json", folder);
    if (files_read(path, SETTINGS_MAX, &b, NULL) == RC_OK) {
        settings = json_tokener_parse((const char *)b.data);
    }
    buf_fini(&b);
    return settings;
}

static void on_end(int sig)
{
    (void)sig;
}

/* What ends us ends the program that copies, and what it has made is deleted. */
static void outlive_signals(void)
{
    static const int ends[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction act = {.sa_handler = on_end, .sa_flags = SA_RESTART};

    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        (void)sigaction(ends[i], &act, NULL);
    }
}

int backup_restore(struct json_object *request, struct json_object *result, struct err *e)
{
    struct restore *r = calloc(1, sizeof *r);
    int rc = r != NULL ? backup_read(&r->store, message_text(request, "folder"), e)
                       : err_set(e, RC_NO_MEMORY, "there is no memory left");

    if (r != NULL && rc == RC_OK) {
        r->name = message_text(request, "name");
        r->volume = message_text(request, "volume");
        r->copy = message_flag(request, "copy");
        r->quiet = message_flag(request, "quiet");
        r->files = json_object_new_array();
        outlive_signals();
        rc = bring(r, message_number(request, "point"), e);
        if (rc == RC_OK) {
            (void)json_object_object_add(result, "xml", json_object_new_string(r->domain.xml));
            (void)json_object_object_add(result, "settings", read_settings(r->store.folder));
            (void)json_object_object_add(result, "said", json_lines(&r->said));
            (void)json_object_object_add(result, "files", json_object_get(r->files));
        } else {
            drop_files(r);
        }
        json_object_put(r->files);
        domain_fini(&r->domain);
        buf_fini(&r->said);
        store_close(&r->store);
    }
    free(r);
    return rc;
}
