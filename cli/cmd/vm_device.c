/* vm_device.c - `vm disk add|attach|remove` and `vm media insert|eject`. */
#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/net_disk.h"
#include "domain/snapshot.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "device_edit.h"
#include "vm/creation.h"
#include "vm/disk_change.h"
#include "vm/disk_images.h"
#include "vm/image_file.h"
#include "vm/new_vm.h"

/* A file on one host's own disk would keep the VM from migrating and from restarting elsewhere. */
static int find_file_on_volume(struct cli *c, const char *given, char path[PATH_MAX])
{
    AUTO_JSON struct json_object *answer = NULL;
    int rc = query_get(c, "volume list", NULL, &answer, "list the volumes");
    int error = realpath(given, path) != NULL ? 0 : errno;
    struct stat st;

    if (error != 0) {
        (void)snprintf(path, PATH_MAX, "%s", given);
    }
    /* Only the VM's node may be able to see an exclusive volume. */
    if (rc != 0 || images_map_path_to_volume(out_get(answer, "volumes"), "exclusive", path)) {
        return rc;
    }
    if (error != 0 || stat(path, &st) < 0 || !S_ISREG(st.st_mode)) {
        return cli_refuse(c, RC_BAD_INPUT, NULL, "cannot use '%s': %s", given,
                          error != 0 ? strerror(error) : "it is not a regular file");
    }
    return images_map_path_to_volume(out_get(answer, "volumes"), "directory", path)
               ? 0
               : cli_refuse(c, RC_REFUSED,
                            "copy the file to a volume; to list their paths: clusterctl volume list",
                            "'%s' is not on a cluster volume, so other nodes cannot read it", given);
}

/* ---- disks ---- */

/* A drive whose removal is pending still has its name in the running VM. */
static void choose_target(const struct device_edit *e, struct spec_drive *drive)
{
    CLEANUP(domain_fini) struct domain running = {.tree = NULL};
    const char *xml = get_text(e->vm, "xml");
    unsigned index = 0;

    if (xml != NULL) {
        (void)domain_load(xml, strlen(xml), "the VM's definition", &running, NULL);
    }
    do {
        spec_format_target(drive->bus, index++, drive->target);
    } while ((domain_disk(&e->d, drive->target) != NULL || domain_disk(&running, drive->target) != NULL) &&
             index <= 2 * DOMAIN_DISKS_MAX);
}

int vm_disk_add_check(struct cli *c)
{
    const char *image = cli_value(c, "image");

    if (image == NULL && (c->args < 2 || cli_flag(c, "checksum") || cli_flag(c, "ignore-snapshots"))) {
        return cli_refuse(c, RC_USAGE, "for example: clusterctl vm disk add web1 50G", "%s",
                          c->args < 2 ? "missing argument: 'vm disk add' needs SIZE or --image"
                                      : "--checksum and --ignore-snapshots need --image");
    }
    if (creation_image_is_template(image)) {
        return cli_refuse(c, RC_NOT_FOUND, NULL, "there is no image file '%s'", image);
    }
    return creation_check_source(c, "use");
}

static int plan_new_disk(struct new_disks *disks, struct import_reader *reader, const char *target)
{
    struct cli *c = disks->c;
    const char *location = cli_value(c, "image");
    uint64_t size = c->args > 1 ? (uint64_t)cli_number(c, "SIZE") : 0;
    AUTO_JSON struct json_object *image = NULL;
    int rc;

    if (location == NULL) {
        (void)new_disks_add(disks, &(struct disk_request){.kind = "empty", .target = target, .size = size});
        return 0;
    }
    if (image_file_is_iso(location)) {
        return cli_refuse(c, RC_BAD_INPUT, "put it in a CD drive: clusterctl vm media insert VM FILE",
                          "'%s' is an ISO image, not a disk image", location);
    }
    rc = image_file_open(reader, c, location, &image);
    if (rc == 0) {
        image_file_add_copy(disks, image, target, size);
    }
    return rc;
}

static int add_disk(struct device_edit *e)
{
    struct cli *c = e->c;
    CLEANUP(import_reader_fini) struct import_reader reader = {.pid = 0};
    CLEANUP(new_disks_fini) struct new_disks disks = NEW_DISKS_INIT;
    struct spec_drive drive = {.bus = cli_flag(c, "bus") ? cli_value(c, "bus") : spec_choose_bus(&e->d)};
    struct err err = ERR_INIT;
    int rc;

    choose_target(e, &drive);
    rc = new_disks_init(&disks, c, c->arg[0], out_text(e->vm, "uuid"), cli_value(c, "storage"), c->arg[0]);
    if (rc != 0) {
        return rc;
    }
    rc = plan_new_disk(&disks, &reader, drive.target);
    if (rc != 0) {
        return rc;
    }
    rc = new_disks_create(&disks);
    if (rc != 0) {
        return rc;
    }
    (void)new_disks_describe(&disks, &drive);
    return spec_attach_drive(e->draft, &drive, &err) == 0 ? device_edit_apply(e) : device_edit_fail(e, &err);
}

/* The contents never choose the format, because a guest can write a qcow2 header into its raw disk. */
static int choose_format(struct cli *c, const char *path, bool is_file, const char **format)
{
    const char *suffix = strrchr(c->arg[1], '.');
    int rc;

    *format = cli_value(c, "format");
    if (*format == NULL && (!is_file || (suffix != NULL && strcmp(suffix, ".raw") == 0))) {
        *format = "raw";
    } else if (*format == NULL && suffix != NULL && strcmp(suffix, ".qcow2") == 0) {
        *format = "qcow2";
    }
    rc = image_file_check_format(c, path, *format);
    if (rc != 0) {
        return rc;
    }
    return *format != NULL ? 0
                           : cli_refuse(c, RC_USAGE, "add --format qcow2 or --format raw",
                                        "the name '%s' does not tell the image's format", c->arg[1]);
}

/* Returns another disk of the VM in the same Ceph pool, or NULL. */
static const struct domain_disk *find_disk_in_same_pool(const struct domain *d, const char *image)
{
    char pool[NET_DISK_SIZE], other[NET_DISK_SIZE];

    for (size_t i = 0; i < d->n_disks && net_disk_derive_volume_source(image, pool); i++) {
        if (g_str_has_prefix(d->disks[i].source, "rbd:") &&
            net_disk_derive_volume_source(d->disks[i].source, other) && strcmp(pool, other) == 0) {
            return &d->disks[i];
        }
    }
    return NULL;
}

/* Writes the `source_xml` of struct spec_drive. A Ceph image gets the monitors and the login of another. */
static int describe_source(struct device_edit *e, const char *image, xmlBuffer *out)
{
    const struct domain_disk *like = find_disk_in_same_pool(&e->d, image);
    const xmlNode *login = like != NULL ? xml_child(like->node, "auth", true) : NULL;
    xmlNode *disk, *source;

    if (image[0] != '/' && like == NULL) {
        return cli_refuse(
            e->c, RC_REFUSED, cli_format("add it in the XML: clusterctl vm edit %s", e->c->arg[0]).text,
            "cannot tell how to reach '%s', because the VM has no other disk in that Ceph pool", image);
    }
    disk = xmlNewDocNode(e->d.tree, NULL, (const xmlChar *)"disk", NULL);
    (void)xmlSetProp(disk, (const xmlChar *)"type", (const xmlChar *)(like != NULL ? "network" : "block"));
    if (like == NULL) {
        (void)spec_add_element(disk, "source", "dev", image, NULL);
    } else {
        source = xmlAddChild(disk, xmlDocCopyNode(like->source_node, e->d.tree, 1));
        xml_remove_first_child_named(source, "slices");
        (void)xmlSetProp(source, (const xmlChar *)"name", (const xmlChar *)(image + strlen("rbd:")));
        (void)xmlAddChild(source, xmlDocCopyNode((xmlNode *)(uintptr_t)login, e->d.tree, 1));
    }
    (void)xmlNodeDump(out, e->d.tree, disk, 0, 0);
    xmlFreeNode(disk);
    return 0;
}

static int attach_disk(struct device_edit *e)
{
    struct cli *c = e->c;
    const bool is_file = !disk_is_device_or_network(c->arg[1]);
    struct spec_drive drive = {.bus = cli_flag(c, "bus") ? cli_value(c, "bus") : spec_choose_bus(&e->d)};
    xmlBuffer *source = xmlBufferCreate();
    struct err err = ERR_INIT;
    char path[PATH_MAX];
    int rc = is_file ? find_file_on_volume(c, c->arg[1], path) : describe_source(e, c->arg[1], source);

    if (rc == 0) {
        rc = choose_format(c, is_file ? path : c->arg[1], is_file, &drive.format);
    }
    for (size_t i = 0; i < e->d.n_disks && rc == 0; i++) {
        if (strcmp(e->d.disks[i].source, is_file ? path : c->arg[1]) == 0) {
            rc = cli_refuse(c, RC_REFUSED, NULL, "VM '%s' already uses this image, for disk %s", c->arg[0],
                            e->d.disks[i].target);
        }
    }
    if (rc == 0) {
        drive.file = is_file ? path : NULL;
        drive.source_xml = is_file ? NULL : (const char *)xmlBufferContent(source);
        choose_target(e, &drive);
        rc =
            spec_attach_drive(e->draft, &drive, &err) == 0 ? device_edit_apply(e) : device_edit_fail(e, &err);
    }
    xmlBufferFree(source);
    return rc;
}

static void warn_about_snapshots(struct cli *c, const struct domain_disk *disk)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct err err = ERR_INIT;

    if ((disk_takes_qcow2_snapshots(disk) || disk_takes_rbd_snapshots(disk)) &&
        client_call(c, "vm snapshot list", client_args("vm", c->arg[0], NULL), &answer, &err) == 0 &&
        out_length(out_get(answer, "snapshots")) > 0) {
        cli_warn(c, "%s: warning: reverting to one of the VM's snapshots will not bring disk %s back",
                 c->arg[0], disk->target);
    }
}

static int remove_disk(struct device_edit *e)
{
    struct cli *c = e->c;
    const struct domain_disk *disk = device_edit_find_drive(e, c->arg[1]);
    int rc = disk != NULL ? 0 : RC_NOT_FOUND;

    if (disk != NULL) {
        warn_about_snapshots(c, disk);
    }
    if (disk != NULL && !cli_flag(c, "dry-run")) {
        rc =
            cli_confirm(c, "This detaches %s from VM '%s'; unmount it in the guest first. Its image is kept.",
                        disk->target, c->arg[0]);
    }
    if (disk == NULL || rc != 0) {
        return rc;
    }
    xml_edit_remove(&e->text, disk->node);
    rc = device_edit_apply(e);
    if (rc == 0 && disk->source[0] != '\0' && !cli_flag(c, "dry-run") && !c->json && !c->xml) {
        printf("%s: its image '%s' was kept\n", c->arg[0], out_clean(disk->source));
    }
    return rc;
}

/* ---- media ---- */

static bool is_cd_drive(const struct domain_disk *disk)
{
    return disk->below == 0 && strcmp(disk->device, "cdrom") == 0;
}

/* Finds the drive that --drive names, or else the first CD drive that is empty, or the only one that is not.
 * Sets *drive to NULL if the VM has no CD drive. */
static int choose_cd_drive(const struct device_edit *e, bool wants_empty, const struct domain_disk **drive)
{
    const char *name = cli_value(e->c, "drive");
    struct cli_text names = {""};
    unsigned matches = 0;

    *drive = name != NULL ? device_edit_find_drive(e, name) : NULL;
    if (name != NULL) {
        return *drive == NULL ? RC_NOT_FOUND
               : domain_disk_is_removable(*drive)
                   ? 0
                   : cli_refuse(e->c, RC_REFUSED, NULL, "%s is not a CD or floppy drive", name);
    }
    for (size_t i = 0; i < e->d.n_disks; i++) {
        const struct domain_disk *disk = &e->d.disks[i];

        if (is_cd_drive(disk)) {
            device_append_name(&names, disk->target);
        }
        if (is_cd_drive(disk) && (disk->source[0] == '\0') == wants_empty && matches++ == 0) {
            *drive = disk;
        }
    }
    if (wants_empty ? matches == 0 && names.text[0] != '\0' : matches > 1) {
        return cli_refuse(e->c, RC_USAGE, cli_format("choose a drive with --drive: %s", names.text).text,
                          wants_empty ? "each CD drive of VM '%s' already holds a medium"
                                      : "several CD drives of VM '%s' hold a medium",
                          e->c->arg[0]);
    }
    return 0;
}

/* `file` is NULL to empty the drive. */
static int replace_medium(struct device_edit *e, const struct domain_disk *drive, const char *file)
{
    xmlNode *copy = xmlDocCopyNode(drive->node, e->d.tree, 1);
    struct err err = ERR_INIT;
    int rc = spec_set_drive_image(copy, &(struct spec_drive){.format = "raw", .file = file}, &err);

    if (rc == 0) {
        xml_edit_replace(&e->text, drive->node, copy);
    }
    xmlFreeNode(copy);
    return rc == 0 ? device_edit_apply(e) : device_edit_fail(e, &err);
}

static int insert_medium(struct device_edit *e)
{
    char path[PATH_MAX];
    struct spec_drive added = {
        .bus = spec_choose_cd_bus(&e->d), .is_cdrom = true, .format = "raw", .file = path};
    const struct domain_disk *drive = NULL;
    struct err err = ERR_INIT;
    int rc = find_file_on_volume(e->c, e->c->arg[1], path);

    rc = rc != 0 ? rc : choose_cd_drive(e, true, &drive);
    if (rc != 0 || drive != NULL) {
        return rc != 0 ? rc : replace_medium(e, drive, path);
    }
    choose_target(e, &added);
    return spec_attach_drive(e->draft, &added, &err) == 0 ? device_edit_apply(e) : device_edit_fail(e, &err);
}

static int eject_medium(struct device_edit *e)
{
    const struct domain_disk *drive;
    int rc = choose_cd_drive(e, false, &drive);

    if (rc != 0) {
        return rc;
    }
    if (drive == NULL || drive->source[0] == '\0') {
        return cli_refuse(e->c, RC_NOT_FOUND, NULL, "VM '%s' has no medium to eject", e->c->arg[0]);
    }
    return replace_medium(e, drive, NULL);
}

/* ---- the commands ---- */

static int run_disk_add(struct cli *c)
{
    return device_edit_run(c, add_disk);
}

static int run_disk_attach(struct cli *c)
{
    return device_edit_run(c, attach_disk);
}

static int run_disk_remove(struct cli *c)
{
    return device_edit_run(c, remove_disk);
}

static int run_media_insert(struct cli *c)
{
    return device_edit_run(c, insert_medium);
}

static int run_media_eject(struct cli *c)
{
    return device_edit_run(c, eject_medium);
}

const struct cli_handler cmd_vm_devices[] = {
    {"vm disk add", run_disk_add},       {"vm disk attach", run_disk_attach},
    {"vm disk remove", run_disk_remove}, {"vm media insert", run_media_insert},
    {"vm media eject", run_media_eject}, {NULL, NULL},
};
