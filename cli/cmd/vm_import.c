/* vm_import.c - `vm import`: makes a new VM from another hypervisor's export or disk image. */
#include <ctype.h>
#include <string.h>

#include "cli.h"
#include "output/output.h"
#include "request/client.h"
#include "vm/import_devices.h"
#include "vm/import_reader.h"

struct import {
    struct cli *c;
    struct import_reader reader;
    struct json_object *foreign; /* owned */
    struct new_disks disks;
    struct import_devices devices;
};

static void import_fini(struct import *im)
{
    import_reader_fini(&im->reader);
    new_disks_fini(&im->disks);
    json_object_put(im->foreign);
}

static int fail(const struct import *im, const struct err *err)
{
    return cli_fail(im->c, err, "cannot import '%s'", im->c->arg[0]);
}

/* Runs a step whose result is the foreign VM. */
static int read_foreign_vm(struct import *im, struct json_object *request)
{
    struct json_object *result = NULL;
    struct err err = ERR_INIT;

    if (import_reader_call(&im->reader, im->c, request, &result, &err) != 0) {
        return fail(im, &err);
    }
    json_object_put(im->foreign);
    im->foreign = result;
    return 0;
}

/* "Mail Server (prod)" becomes "Mail-Server-prod". */
static void derive_name(const char *display_name, char out[NAME_SIZE])
{
    bool needs_separator = false;
    size_t len = 0;

    for (const char *p = display_name; *p != '\0' && len + needs_separator + 1 < NAME_SIZE; p++) {
        if (!isalnum((unsigned char)*p) && (len == 0 || strchr("._", *p) == NULL)) {
            needs_separator = len > 0;
            continue;
        }
        if (needs_separator) {
            out[len++] = '-';
        }
        out[len++] = *p;
        needs_separator = false;
    }
    out[len] = '\0';
}

static int begin_vm(struct import *im)
{
    const char *name = cli_value(im->c, "name");
    char derived[NAME_SIZE];

    derive_name(out_text(im->foreign, "name"), derived);
    if (name == NULL && !name_valid(derived)) {
        return cli_refuse(im->c, RC_USAGE, "add --name NAME", "'%s' cannot be the name of a VM",
                          out_text(im->foreign, "name"));
    }
    return new_vm_begin(&im->disks, im->c, name != NULL ? name : derived, cli_value(im->c, "storage"), NULL);
}

static int convert_to_virtio(struct import *im)
{
    struct json_object *request = client_args("step", "virtio", NULL);
    int rc;

    put_bool(request, "windows", import_devices_is_windows(im->c, im->foreign));
    put_bool(request, "force", cli_flag(im->c, "virt-v2v"));
    put_bool(request, "dry_run", cli_flag(im->c, "dry-run"));
    rc = read_foreign_vm(im, request);
    return rc != 0 ? rc : import_devices_choose(&im->devices, &im->disks, im->foreign);
}

/* The checksums are verified during the copy, so that they cost no time. */
static int copy_disks(struct import *im)
{
    struct json_object *disks = get_json(im->foreign, "disks");
    AUTO_JSON struct json_object *result = NULL;
    bool verifies = !cli_flag(im->c, "dry-run");
    struct err err = ERR_INIT;
    int rc;

    for (size_t i = 0; i < out_length(disks); i++) {
        struct json_object *o = json_object_array_get_idx(disks, i);
        const struct new_disk disk = {.kind = get_text(o, "source") != NULL ? "image" : "empty",
                                      .target = im->devices.spec.drive[i].target,
                                      .source = get_text(o, "source"),
                                      .format = get_text(o, "format"),
                                      .size = (uint64_t)out_int(o, "size")};

        (void)new_disks_add(&im->disks, &disk);
    }
    if (verifies && import_reader_send(&im->reader, client_args("step", "verify", NULL), &err) != 0) {
        return fail(im, &err);
    }
    rc = new_disks_create(&im->disks);
    if (rc == 0 && verifies && import_reader_receive(&im->reader, im->c, &result, &err) != 0) {
        return fail(im, &err);
    }
    return rc;
}

static int add_vm(struct import *im)
{
    CLEANUP(domain_fini) struct domain d = {.tree = NULL};
    int rc = new_vm_define(&im->disks, &im->devices.spec, &d);

    if (rc == 0 && vmware_place_devices(&d, &im->devices.spec, im->devices.place) != 0) {
        return cli_refuse(im->c, RC_NO_MEMORY, NULL, "out of memory");
    }
    return rc != 0 ? rc : new_vm_add_defined(&im->disks, &d);
}

static int run_import(struct cli *c)
{
    CLEANUP(import_fini) struct import im = {.c = c, .disks = NEW_DISKS_INIT};
    int rc;

    if (cli_flag(c, "bus") && import_devices_wants_virtio(c)) {
        return cli_refuse(c, RC_USAGE, NULL, "--bus cannot be combined with --virtio or --virt-v2v");
    }
    rc = read_foreign_vm(&im, client_args("step", "open", "file", c->arg[0], NULL));
    rc = rc != 0 ? rc : begin_vm(&im);
    /* Mistakes in the options show before a long conversion. */
    rc = rc != 0 ? rc : import_devices_choose(&im.devices, &im.disks, im.foreign);
    if (rc == 0 && import_devices_wants_virtio(c)) {
        rc = convert_to_virtio(&im);
    }
    if (rc != 0) {
        return rc;
    }
    import_devices_print(&im.devices, &im.disks, im.foreign);
    rc = copy_disks(&im);
    return rc != 0 ? rc : add_vm(&im);
}

const struct cli_handler cmd_vm_import[] = {
    {"vm import", run_import},
    {NULL, NULL},
};
