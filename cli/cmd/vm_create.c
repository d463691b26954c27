/* vm_create.c - `vm create`: makes a new VM from a disk image, a template or an installation medium. */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cli.h"
#include "config/model.h"
#include "output/output.h"
#include "request/client.h"
#include "request/query.h"
#include "vm/choices.h"
#include "vm/clone.h"
#include "vm/cloud_init.h"
#include "vm/creation.h"
#include "vm/disk_images.h"
#include "vm/hardware.h"
#include "vm/image_file.h"
#include "vm/new_vm.h"

#define GIB (UINT64_C(1) << 30)

/* Windows has no virtio drivers of its own. */
static const struct profile {
    enum spec_firmware firmware;
    const char *disk_bus, *nic_model;
    struct hardware defaults; /* the disk size applies to an empty disk */
} profiles[] = {
    [SPEC_LINUX] = {SPEC_BIOS, "virtio", "virtio", {20 * GIB, 2048, 2}},
    [SPEC_WINDOWS] = {SPEC_SECURE_BOOT, "sata", "e1000e", {64 * GIB, 4096, 2}},
    [SPEC_OTHER] = {SPEC_BIOS, "sata", "e1000", {20 * GIB, 2048, 2}},
};

struct creation {
    struct new_disks disks;
    struct import_reader reader; /* holds the files that it has downloaded or unpacked */
    struct domain_spec spec;
    const struct profile *profile;
    struct hardware wanted;
    char network[NEW_VM_NETWORK_SIZE], mac[MAC_SIZE], iso[PATH_MAX];
};

static enum spec_firmware choose_firmware(const struct creation *v, struct json_object *image)
{
    const struct cli *c = v->disks.c;
    const enum spec_firmware usual = v->profile->firmware;
    const enum spec_firmware needed = spec_parse_firmware(get_text(image, "firmware"), usual);

    if (cli_flag(c, "firmware") || (needed == SPEC_BIOS) == (usual == SPEC_BIOS)) {
        return spec_parse_firmware(cli_value(c, "firmware"), usual);
    }
    cli_warn(c, "%s: the image boots with %s; to override that, use --firmware", c->arg[0],
             needed == SPEC_BIOS ? "BIOS" : "UEFI");
    return needed;
}

/* `image` is as in agents/import/describe.h, or NULL. */
static void describe_machine(struct creation *v, struct json_object *image)
{
    const struct cli *c = v->disks.c;
    const char *detected = get_text(image, "guest");

    v->spec.os = spec_parse_os(cli_flag(c, "os") ? cli_value(c, "os") : detected, SPEC_LINUX);
    if (!cli_flag(c, "os") && v->spec.os != SPEC_LINUX) {
        cli_warn(c, "%s: using --os %s, because of the image's contents", c->arg[0], detected);
    }
    v->profile = &profiles[v->spec.os];
    v->spec.firmware = choose_firmware(v, image);
    v->spec.has_tpm = v->spec.os == SPEC_WINDOWS && v->spec.firmware != SPEC_BIOS;
    v->spec.memory_mib = v->wanted.memory_mib != 0 ? v->wanted.memory_mib : v->profile->defaults.memory_mib;
    v->spec.cpus = v->wanted.cpus != 0 ? v->wanted.cpus : v->profile->defaults.cpus;
    if (v->network[0] != '\0') {
        v->spec.nic[v->spec.nics++] = (struct spec_nic){
            .network = v->network, .model = v->profile->nic_model, .mac = v->mac[0] != '\0' ? v->mac : NULL};
    }
}

/* ---- the image or medium ---- */

static int add_disk_from_image(struct creation *v, const char *location)
{
    struct spec_drive *drive;
    AUTO_JSON struct json_object *image = NULL;
    int rc;

    if (image_file_is_iso(location)) {
        return cli_refuse(v->disks.c, RC_BAD_INPUT, "to install from it, use --iso instead of --image",
                          "'%s' is an ISO image, not a disk image", location);
    }
    rc = image_file_open(&v->reader, v->disks.c, location, &image);
    if (rc != 0) {
        return rc;
    }
    describe_machine(v, image);
    drive = spec_add_drive(&v->spec, v->profile->disk_bus, false);
    drive->boot_order = 1;
    image_file_add_copy(&v->disks, image, drive->target, v->wanted.disk_bytes);
    return 0;
}

/* The firmware skips the empty disk, so the VM boots from the medium until a system is installed. */
static int add_empty_disk_and_medium(struct creation *v, const char *location)
{
    struct cli *c = v->disks.c;
    struct spec_drive *disk = spec_add_drive(&v->spec, v->profile->disk_bus, false);
    struct spec_drive *medium = spec_add_drive(&v->spec, "sata", true);
    uint64_t size = v->wanted.disk_bytes != 0 ? v->wanted.disk_bytes : v->profile->defaults.disk_bytes;
    AUTO_JSON struct json_object *volumes = NULL;
    AUTO_JSON struct json_object *opened = NULL;
    int rc = image_file_call_reader(&v->reader, c, location, import_reader_build_open(c, "medium", location),
                                    &opened);

    if (rc != 0) {
        return rc;
    }
    (void)snprintf(v->iso, sizeof v->iso, "%s", out_text(opened, "path"));
    if (!image_file_is_iso(v->iso)) {
        return cli_refuse(c, RC_BAD_INPUT, "for a disk image, use --image instead of --iso",
                          "'%s' is not an ISO image", import_reader_display_name(location).text);
    }
    rc = query_get(c, "volume list", NULL, &volumes, "list the volumes");
    disk->boot_order = 1;
    medium->boot_order = 2;
    if (v->spec.os == SPEC_WINDOWS && v->spec.firmware != SPEC_BIOS) {
        medium->serial = SPEC_INSTALLER_SERIAL;
        cli_warn(c,
                 "%s: the first start answers the installer's \"Press any key\"; at a later start, press one "
                 "yourself: clusterctl vm screen %s",
                 c->arg[0], c->arg[0]);
    }
    (void)new_disks_add(&v->disks,
                        &(struct disk_request){.kind = "empty", .target = disk->target, .size = size});
    if (images_map_path_to_volume(out_get(volumes, "volumes"), "directory", v->iso)) {
        medium->file = v->iso;
    } else {
        (void)new_disks_add(
            &v->disks, &(struct disk_request){.kind = "file", .target = medium->target, .source = v->iso});
    }
    return rc;
}

static void add_cloud_init_drive(struct creation *v, const char *user_data)
{
    struct spec_drive wanted = spec_cloud_init_drive(v->spec.os);
    struct spec_drive *drive = spec_add_drive(&v->spec, wanted.bus, wanted.is_cdrom);

    memcpy(wanted.target, drive->target, sizeof wanted.target);
    *drive = wanted;
    cloud_init_add_image_with(&v->disks, drive->target, user_data, v->mac);
}

/* ---- the VM ---- */

static int read_options(struct creation *v)
{
    int rc = new_vm_choose_network(&v->disks, cli_value(v->disks.c, "network"), v->network);

    return rc != 0 ? rc : cloud_init_choose_mac(v->disks.c, v->network[0] != '\0', v->mac);
}

static int create_from_file(struct cli *c)
{
    const char *image = cli_value(c, "image");
    struct creation v = {.disks = NEW_DISKS_INIT, .wanted = hardware_from_options(c)};
    AUTO_JSON struct json_object *login = json_object_new_object();
    int rc = cloud_init_put_user_data(c, login);

    if (rc != 0) {
        return rc;
    }
    rc = new_vm_begin(&v.disks, c, c->arg[0], cli_value(c, "storage"), NULL);
    if (rc == 0) {
        rc = read_options(&v);
    }
    if (rc == 0 && image != NULL) {
        rc = add_disk_from_image(&v, image);
    } else if (rc == 0) {
        describe_machine(&v, NULL);
        rc = add_empty_disk_and_medium(&v, cli_value(c, "iso"));
    }
    if (rc == 0 && (cloud_init_is_requested(c) || (image != NULL && v.spec.os == SPEC_LINUX))) {
        add_cloud_init_drive(&v, get_text(login, "user_data"));
    }
    rc = rc != 0 ? rc : new_vm_create(&v.disks, &v.spec);
    import_reader_fini(&v.reader);
    new_disks_fini(&v.disks);
    return rc;
}

static int create_from_template(struct cli *c, const char *name)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;
    int rc = client_call(c, "vm show", client_args("vm", name, NULL), &vm, &err);

    if (rc == RC_NOT_FOUND) {
        return cli_refuse(c, RC_NOT_FOUND, "list the VMs and templates: clusterctl vm list",
                          "there is no file or template '%s'", name);
    }
    if (rc != 0) {
        return cli_fail(c, &err, "cannot create VM '%s'", c->arg[0]);
    }
    if (!out_bool(vm, "template")) {
        return cli_refuse(c, RC_REFUSED,
                          cli_format("to copy it: clusterctl vm clone %s %s", name, c->arg[0]).text,
                          "VM '%s' is not a template", name);
    }
    return clone_vm(c, name, c->arg[0]);
}

static int check_template_options(struct cli *c)
{
    if (cli_flag(c, "os") || cli_flag(c, "firmware")) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--os and --firmware do not apply to a template, which has its own devices");
    }
    if (cli_flag(c, "checksum")) {
        return cli_refuse(c, RC_USAGE, NULL, "--checksum does not apply to a template");
    }
    return 0;
}

static int check_file_options(struct cli *c)
{
    if (cli_flag(c, "linked")) {
        return cli_refuse(
            c, RC_USAGE,
            "create a VM from the file, then make it a template: clusterctl vm set VM template=yes",
            "--linked needs a template, not a file");
    }
    return creation_check_source(c, "use");
}

int vm_create_check(struct cli *c)
{
    int rc;

    if (cli_flag(c, "list")) {
        return 0;
    }
    if (c->args == 0) {
        return cli_refuse(c, RC_USAGE, "for example: clusterctl vm create web1 --image debian.qcow2",
                          "missing argument: 'vm create' needs NAME");
    }
    if (cli_flag(c, "template") && (cli_flag(c, "image") || cli_flag(c, "iso"))) {
        return cli_refuse(c, RC_USAGE, NULL, "--template cannot be combined with --image or --iso");
    }
    if (!cli_flag(c, "template") && cli_flag(c, "image") == cli_flag(c, "iso")) {
        return cli_refuse(c, RC_USAGE, "for example: clusterctl vm create web1 --image debian.qcow2",
                          "give either --image or --iso");
    }
    rc = cloud_init_check_options(c);
    if (rc != 0) {
        return rc;
    }
    return creation_find_template(c) != NULL ? check_template_options(c) : check_file_options(c);
}

static int run_create(struct cli *c)
{
    const char *template = creation_find_template(c);

    if (cli_flag(c, "list")) {
        return choices_print(c);
    }
    return template != NULL ? create_from_template(c, template) : create_from_file(c);
}

const struct cli_handler cmd_vm_create[] = {
    {"vm create", run_create},
    {NULL, NULL},
};
