/* vm_import.c - `vm import`: makes a new VM from another hypervisor's export or disk image. */
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "common/cleanup.h"
#include "parameters.h"
#include "request/client.h"
#include "vm/creation.h"
#include "vm/import_warm.h"

static int convert_to_virtio(struct vm_import *im)
{
    struct json_object *request = client_args("step", "virtio", NULL);
    int rc;

    put_bool(request, "windows", import_devices_is_windows(im->c, im->foreign));
    put_bool(request, "force", cli_flag(im->c, "virt-v2v"));
    put_bool(request, "dry_run", cli_flag(im->c, "dry-run"));
    rc = import_run_step(im, request, &im->foreign);
    return rc != 0 ? rc : import_devices_choose(&im->devices, &im->disks, im->foreign);
}

/* The checksums are verified during the copy, so that they cost no time. */
static int copy_disks(struct vm_import *im)
{
    AUTO_JSON struct json_object *result = NULL;
    bool verifies = !cli_flag(im->c, "dry-run");
    struct err err = ERR_INIT;
    int rc;

    if (verifies && import_reader_send(&im->reader, client_args("step", "verify", NULL), &err) != 0) {
        return import_fail(im, &err);
    }
    import_request_disks(im);
    rc = new_disks_create(&im->disks);
    if (rc == 0 && verifies && import_reader_receive(&im->reader, im->c, &result, &err) != 0) {
        return import_fail(im, &err);
    }
    return rc;
}

/* Appends "KEY=VALUE" for each --property and --from-file. Errors never quote a value. */
static int list_properties(struct cli *c, struct json_object *list)
{
    AUTO_JSON struct json_object *from_files = NULL;
    int rc = parameters_read(c, &from_files);
    const char *given;

    if (rc != 0) {
        return rc;
    }
    for (unsigned i = 0; (given = cli_nth_value(c, "property", i)) != NULL; i++) {
        if (strchr(given, '=') == NULL) {
            return cli_refuse(c, RC_USAGE, NULL, "--property needs KEY=VALUE");
        }
        append_text(list, given);
    }
    JSON_EACH(from_files, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        AUTO_FREE char *pair = NULL;

        if (asprintf(&pair, "%s=%s", key, get_text(from_files, key)) < 0) {
            abort();
        }
        append_text(list, pair);
    }
    return 0;
}

static void put_choices(struct cli *c, struct json_object *request)
{
    if (cli_flag(c, "property") || cli_flag(c, "from-file")) { /* vm_import_check() has read the files */
        (void)list_properties(c, put_list(request, "properties"));
    }
    put_text(request, "vm", cli_value(c, "vm"));
    put_text(request, "configuration", cli_value(c, "configuration"));
    put_text(request, "boot_disk", cli_value(c, "boot-disk"));
}

/* Finds the mistakes that do not depend on the source, before a long download. */
static int check_name_and_volume(struct cli *c)
{
    CLEANUP(new_disks_fini) struct new_disks unused = NEW_DISKS_INIT;

    if (!cli_flag(c, "name")) {
        return 0;
    }
    return new_vm_begin(&unused, c, cli_value(c, "name"), cli_value(c, "storage"), NULL);
}

static int import_file(struct vm_import *im, const char *file)
{
    char name[NAME_SIZE];
    struct json_object *request = import_reader_build_open(im->c, "open", file);
    int rc;

    put_choices(im->c, request);
    rc = import_run_step(im, request, &im->foreign);
    rc = rc != 0 ? rc : import_choose_name(im, name);
    rc = rc != 0 ? rc : new_vm_begin(&im->disks, im->c, name, cli_value(im->c, "storage"), NULL);
    /* Mistakes in the options show before a long conversion. */
    rc = rc != 0 ? rc : import_devices_choose(&im->devices, &im->disks, im->foreign);
    if (rc == 0 && import_devices_wants_virtio(im->c)) {
        rc = convert_to_virtio(im);
    }
    if (rc != 0) {
        return rc;
    }
    import_devices_print(&im->devices, &im->disks, im->foreign);
    import_keep_uuid(im);
    rc = copy_disks(im);
    return rc != 0 ? rc : import_add_vm(im);
}

static int check_options(struct cli *c)
{
    bool continues = cli_flag(c, "finish") || cli_flag(c, "cancel");

    if (c->args + cli_flag(c, "from") + cli_flag(c, "finish") + cli_flag(c, "cancel") != 1) {
        return cli_refuse(c, RC_USAGE, "for example: clusterctl vm import erp1.ova",
                          "give one of FILE, --from, --finish and --cancel");
    }
    if (cli_flag(c, "from") != cli_flag(c, "warm")) {
        return cli_refuse(c, RC_USAGE, "for example: clusterctl vm import --from ssh://esx1/erp1 --warm",
                          "--from and --warm must be given together");
    }
    if (continues && (cli_flag(c, "name") || cli_flag(c, "storage"))) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--name and --storage cannot be changed after an import has begun");
    }
    if (c->args == 0 && (cli_flag(c, "checksum") || cli_flag(c, "vm") || cli_flag(c, "configuration") ||
                         cli_flag(c, "property") || cli_flag(c, "from-file"))) {
        return cli_refuse(c, RC_USAGE, NULL,
                          "--checksum, --vm, --configuration and properties do not apply to a warm import");
    }
    if (import_devices_wants_virtio(c) && (cli_flag(c, "bus") || c->args == 0)) {
        return cli_refuse(c, RC_USAGE, "if the guest has the drivers, use only --bus virtio",
                          "--virtio and --virt-v2v cannot be combined with --bus or a warm import");
    }
    return 0;
}

int vm_import_check(struct cli *c)
{
    AUTO_JSON struct json_object *unused = json_object_new_array();
    int rc = check_options(c);

    if (rc == 0) {
        rc = creation_check_source(c, "import");
    }
    return rc != 0 ? rc : list_properties(c, unused);
}

static int run_import(struct cli *c)
{
    static const struct {
        const char *option;
        int (*run)(struct vm_import *im, const char *value);
    } warm[] = {{"from", import_warm_copy}, {"finish", import_warm_finish}, {"cancel", import_warm_cancel}};
    CLEANUP(import_fini) struct vm_import im = {.c = c, .disks = NEW_DISKS_INIT};
    int rc;

    for (size_t i = 0; i < sizeof warm / sizeof *warm; i++) {
        im.source = cli_value(c, warm[i].option);
        if (im.source != NULL) {
            return warm[i].run(&im, im.source);
        }
    }
    im.source = c->arg[0];
    rc = check_name_and_volume(c);
    if (rc != 0) {
        return rc;
    }
    return import_file(&im, im.source);
}

const struct cli_handler cmd_vm_import[] = {
    {"vm import", run_import},
    {NULL, NULL},
};
