#include "clone.h"

#include <libxml/tree.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "clone_links.h"
#include "cloud_init.h"
#include "common/clock.h"
#include "common/image_list.h"
#include "domain/clone.h"
#include "domain/encryption.h"
#include "domain/firmware.h"
#include "domain/size.h"
#include "domain/xml_edit.h"
#include "domain/xml_read.h"
#include "hardware.h"
#include "new_vm.h"
#include "output/output.h"
#include "request/client.h"
#include "request/advice.h"

#define IDLE_MS 10000
#define POLL_MS 100

struct clone {
    struct cli *c;
    const char *original;
    struct json_object *vm;  /* owned; the original, as `vm show` describes it */
    struct domain old, copy; /* the definitions */
    struct new_disks disks;
    struct hardware wanted;
    bool runs, is_linked;
    char mac[MAC_SIZE];          /* of the interface that gets --address, or "" */
    struct spec_drive new_drive; /* for cloud-init; its target is "" if none is added */
};

static int fail(const struct clone *k, const struct err *err)
{
    return cli_fail(k->c, err, "cannot clone VM '%s'", k->original);
}

static bool has_own_image(const struct domain_disk *disk)
{
    return disk->below == 0 && disk->writable && disk->source[0] != '\0';
}

/* ---- the original ---- */

static int check_state_of_original(const struct clone *k, struct err *err)
{
    const char *state = out_text(k->vm, "state");

    if (!out_is_null(k->vm, "saved_state")) {
        (void)err_set(err, RC_REFUSED,
                      "the VM is saved, and its disks are consistent only with its saved memory");
        err_hint(err, "start the VM first: clusterctl vm start %s", k->original);
    } else if (!out_is_null(k->vm, "operation") || !out_is_null(k->vm, "abroad") ||
               (k->runs ? strcmp(state, "running") != 0 && strcmp(state, "paused") != 0
                        : strcmp(out_text(k->vm, "wanted"), "running") == 0)) {
        (void)err_set(err, RC_BUSY, "the VM is busy, or is neither running nor stopped");
        err_hint(err, "see what it is waiting for: clusterctl explain vm %s", k->original);
    } else if (k->is_linked && !out_bool(k->vm, "template")) {
        (void)err_set(err, RC_REFUSED,
                      "--linked needs a template, because the original's disks must never change");
        err_hint(err, "leave out --linked, or stop the VM and run: clusterctl vm set %s template=yes",
                 k->original);
    }
    return err->rc;
}

/* The address disk of a replica failover would give the clone the original's cloud-init identity. */
static int load_without_address_disk(const char *xml, struct domain *d, struct err *err)
{
    int rc = domain_load(xml, strlen(xml), "the definition", d, err);
    const struct domain_disk *disk = rc == 0 ? spec_find_address_disk(d) : NULL;

    if (disk == NULL) {
        return rc;
    }
    xml_remove_element(disk->node);
    return domain_renew(d) == 0 ? 0 : err_set(err, RC_NO_MEMORY, "out of memory");
}

static int load_original(struct clone *k)
{
    struct json_object *args = client_args("vm", k->original, NULL);
    struct err err = ERR_INIT;
    const char *xml;

    put_bool(args, "xml", true);
    if (client_call(k->c, "vm show", args, &k->vm, &err) != 0) {
        return fail(k, &err);
    }
    k->runs = !out_is_null(k->vm, "node");
    if (k->runs) {
        advice_print_pending_changes(k->c, k->vm, "the clone");
    }
    xml = get_text(k->vm, k->runs || out_is_null(k->vm, "next_xml") ? "xml" : "next_xml");
    if (check_state_of_original(k, &err) != 0 || load_without_address_disk(xml, &k->old, &err) != 0 ||
        load_without_address_disk(xml, &k->copy, &err) != 0) {
        return fail(k, &err);
    }
    for (size_t i = 0; i < k->old.n_disks; i++) {
        if (has_own_image(&k->old.disks[i]) && clone_check_disk(&k->old.disks[i], &err) != 0) {
            err_hint(&err, "remove that drive from the VM first: clusterctl vm edit %s", k->original);
            return fail(k, &err);
        }
    }
    return 0;
}

/* Gets a number that changes when the stopped VM is started or changed. A VM that was just added counts as
 * stopped only after all nodes have reported that they do not run it (C1). */
static int wait_until_idle(const struct clone *k, int64_t *off_since, struct err *err)
{
    for (int64_t until = monotonic_ms() + IDLE_MS; monotonic_ms() < until; client_pause(k->c, POLL_MS)) {
        AUTO_JSON struct json_object *state = NULL;
        int rc = client_call(k->c, "replica scratch", client_args("vm", k->original, NULL), &state, err);

        *off_since = out_int(state, "off_since");
        if (rc != 0 || *off_since != 0) {
            return rc;
        }
    }
    (void)err_set(err, RC_BUSY, "the cluster cannot confirm that the VM is stopped and idle");
    err_hint(err, "for details: clusterctl explain vm %s", k->original);
    return RC_BUSY;
}

/* Tells the helper program how to read the original, and how to notice that a stopped one has started. */
static int describe_original(struct clone *k)
{
    struct json_object *source = client_args("name", k->original, "uuid", out_text(k->vm, "uuid"), NULL);
    struct err err = ERR_INIT;
    int64_t off_since = 0;

    put_text(source, "freeze", get_text(out_get(k->vm, "settings"), "freeze"));
    put_text(source, "accept_shortcomings", get_text(out_get(k->vm, "settings"), "accept_shortcomings"));
    put_json(k->disks.request, "source_vm", source);
    if (k->runs && strcmp(out_text(k->vm, "node"), out_text(k->disks.place, "node_name")) != 0) {
        (void)err_set(&err, RC_REFUSED, "the VM runs on node '%s'", out_text(k->vm, "node"));
        err_hint(&err, "run the command on that node with a volume that it has, or stop the VM first");
        return fail(k, &err);
    }
    if (k->runs) {
        return 0;
    }
    if (wait_until_idle(k, &off_since, &err) != 0) {
        return fail(k, &err);
    }
    put_int(source, "off_since", off_since);
    put_text(source, "definition", k->old.xml);
    return 0;
}

/* ---- the new disks ---- */

/* Whether qemu-img can read all disks without libvirt's help, and without writing to them. */
static bool has_only_image_files(const struct domain *d)
{
    bool is_copied = false;

    for (size_t i = 0; i < d->n_disks; i++) {
        const struct domain_disk *disk = &d->disks[i];

        is_copied = disk->below == 0 ? has_own_image(disk) : is_copied;
        if (is_copied && (disk->file[0] == '\0' || encryption_covers_disk(disk) ||
                          xml_child(disk->source_node, "slices", true) != NULL)) {
            return false;
        }
    }
    return true;
}

static int check_can_link(const struct clone *k, const struct domain_disk *disk)
{
    const char *home = out_text(k->disks.place, "home");
    struct err err = ERR_INIT;

    if (encryption_covers_disk(disk)) {
        (void)encryption_refuse_plain_copy(disk, "a linked clone", &err);
    } else if (!has_only_image_files(&k->old) ||
               (strcmp(disk->format, "qcow2") != 0 && strcmp(disk->format, "raw") != 0 &&
                disk->format[0] != '\0')) {
        (void)err_set(&err, RC_REFUSED, "--linked needs a template whose disks are qcow2 or raw files");
    } else if (!out_is_null(k->disks.place, "storage") || !g_str_has_prefix(disk->file, home) ||
               disk->file[strlen(home)] != '/') {
        (void)err_set(&err, RC_REFUSED,
                      "a linked clone must be on the volume of all of its template's disks");
    } else {
        return 0;
    }
    err_hint(&err, "leave out --linked to make a full copy");
    return fail(k, &err);
}

static int add_disks(struct clone *k)
{
    bool is_direct = !k->runs && has_only_image_files(&k->old);
    uint64_t size = k->wanted.disk_bytes;

    for (const struct domain_disk *disk = k->old.disks; disk < k->old.disks + k->old.n_disks; disk++) {
        struct json_object *o;

        if (!has_own_image(disk)) {
            continue;
        }
        if (k->is_linked && check_can_link(k, disk) != 0) {
            return RC_REFUSED;
        }
        o = new_disks_add(&k->disks,
                          &(struct disk_request){.kind = k->is_linked ? "linked"
                                                         : is_direct  ? "image"
                                                                      : "stream",
                                                 .target = disk->target,
                                                 .source = disk->file,
                                                 .format = disk->format[0] != '\0' ? disk->format : "raw",
                                                 .size = size});
        put_bool(o, "of_vm", true);
        size = 0; /* --disk applies to the first one */
    }
    return 0;
}

static void choose_drive_for_cloud_init(struct clone *k)
{
    bool is_windows =
        xml_child(xml_child(xmlDocGetRootElement(k->old.tree), "features", true), "hyperv", true) != NULL;
    unsigned index = 0;

    k->new_drive = spec_cloud_init_drive(is_windows ? SPEC_WINDOWS : SPEC_LINUX);
    do {
        spec_format_target(k->new_drive.bus, index++, k->new_drive.target);
    } while (domain_disk(&k->old, k->new_drive.target) != NULL);
}

/* With a new instance ID, cloud-init gives the guest its own host name and SSH host keys. */
static int add_cloud_init_image(struct clone *k)
{
    for (size_t i = 0; i < k->old.n_disks; i++) {
        const struct domain_disk *disk = &k->old.disks[i];

        if (cloud_init_is_drive(disk)) {
            return cloud_init_add_image(&k->disks, disk->target, disk, k->mac);
        }
    }
    if (!cloud_init_is_requested(k->c)) {
        return 0;
    }
    choose_drive_for_cloud_init(k);
    return cloud_init_add_image(&k->disks, k->new_drive.target, NULL, k->mac);
}

/* A VM that has never started has no such file yet. */
static void add_firmware_file(struct clone *k, const char *name, const char *from, const char *to)
{
    if (access(from, F_OK) == 0) {
        put_text(
            new_disks_add(&k->disks, &(struct disk_request){.kind = "file", .target = name, .source = from}),
            "path", to);
    }
}

/* The guest needs its boot entries, and any disk key that its TPM holds. */
static void add_firmware_state(struct clone *k)
{
    const struct domain_device *tpm = firmware_find_emulated_tpm(&k->old);
    char from[FIRMWARE_PATH_SIZE];

    add_firmware_file(k, "uefi", firmware_variables_path(&k->old), firmware_variables_path(&k->copy));
    if (tpm != NULL && firmware_tpm_state_path(&k->old, from)) {
        const char *file = firmware_is_tpm2(tpm) ? "tpm2-00.permall" : "tpm-00.permall";

        add_firmware_file(k, "tpm", cli_format("%s/%s", from, file).text,
                          cli_format("%s/%s", firmware_find_emulated_tpm(&k->copy)->source, file).text);
    }
}

/* ---- the new definition ---- */

static int prepare_interface_for_address(struct clone *k)
{
    xmlNode *nic =
        xml_child(xml_child(xmlDocGetRootElement(k->copy.tree), "devices", true), "interface", true);
    int rc = cloud_init_choose_mac(k->c, nic != NULL, k->mac);

    if (k->mac[0] != '\0') {
        (void)spec_add_element(nic, "mac", "address", k->mac, NULL);
    }
    return rc;
}

static int adapt_definition(struct clone *k, const char *name)
{
    char network[NEW_VM_NETWORK_SIZE];
    struct err err = ERR_INIT;
    int rc = clone_set_identity(&k->copy, name, k->disks.uuid);

    if (rc == 0 && cli_flag(k->c, "network")) {
        rc = new_vm_choose_network(&k->disks, cli_value(k->c, "network"), network);
        if (rc != 0) {
            return rc;
        }
        rc = clone_set_network(&k->copy, network);
    }
    if (rc == 0 && k->wanted.memory_mib != 0) {
        rc = domain_set_memory(&k->copy, k->wanted.memory_mib, &err);
        rc = rc != 0 ? rc : domain_renew(&k->copy);
    }
    if (rc == 0 && k->wanted.cpus != 0) {
        rc = domain_set_cpus(&k->copy, k->wanted.cpus, &err);
        rc = rc != 0 ? rc : domain_renew(&k->copy);
    }
    if (rc != 0 && err.rc == 0) {
        (void)err_set(&err, rc, "out of memory");
    }
    if (rc != 0) {
        return fail(k, &err);
    }
    for (unsigned i = 0; i < k->copy.n_devices; i++) {
        const struct domain_device *dev = &k->copy.devices[i];

        if (strcmp(dev->kind, "interface") == 0 &&
            new_vm_check_network(k->c, cli_format("%s:%s", dev->type, dev->source).text) != 0) {
            return RC_REFUSED;
        }
    }
    if (!out_bool(k->vm, "template")) { /* a template never runs, and is made to be copied */
        clone_disconnect_interfaces(k->c, &k->old, &k->copy, cli_flag(k->c, "address"));
    }
    rc = prepare_interface_for_address(k);
    return rc != 0 ? rc : new_vm_place_firmware(&k->disks, &k->copy);
}

static int put_new_images_in_definition(struct clone *k)
{
    xmlNode *devices = xml_child(xmlDocGetRootElement(k->copy.tree), "devices", true);
    struct err err = ERR_INIT;
    int rc = 0;

    for (size_t i = 0; i < k->copy.n_disks && rc == 0; i++) {
        struct spec_drive drive = {.bus = NULL};

        (void)snprintf(drive.target, sizeof drive.target, "%s", k->copy.disks[i].target);
        if (k->copy.disks[i].below == 0 && new_disks_describe(&k->disks, &drive)) {
            rc = spec_set_drive_image(k->copy.disks[i].node, &drive, &err);
        }
    }
    if (rc == 0 && new_disks_describe(&k->disks, &k->new_drive)) {
        rc = spec_append_drive(devices, &k->new_drive, &err);
    }
    if (rc == 0 && domain_renew(&k->copy) != 0) {
        rc = err_set(&err, RC_NO_MEMORY, "out of memory");
    }
    return rc != 0 ? fail(k, &err) : 0;
}

/* An application check can name the original's address. */
static void copy_settings(const struct clone *k, struct json_object *set)
{
    JSON_EACH(out_get(k->vm, "settings"), it)
    {
        const char *key = json_object_iter_peek_name(&it);
        struct json_object *value = json_object_iter_peek_value(&it);

        if (value != NULL && get_json(set, key) == NULL && strcmp(key, "template") != 0 &&
            strcmp(key, "check") != 0) {
            put_json(set, key, json_object_get(value));
        }
    }
}

/* D10: from the moment that the clone exists, the cluster protects its backing files. */
static void put_backing_files(const struct clone *k, struct json_object *request)
{
    CLEANUP(buf_fini) struct buf list = BUF_INIT;

    for (size_t i = 0; i < k->old.n_disks; i++) {
        const struct domain_disk *disk = &k->old.disks[i];
        struct image_entry entry = {.kind = IMAGE_BACKING};
        struct stat st;

        if (has_own_image(disk)) {
            (void)snprintf(entry.target, sizeof entry.target, "%s", disk->target);
            (void)snprintf(entry.path, sizeof entry.path, "%s", disk->file);
            entry.inode = stat(disk->file, &st) == 0 ? st.st_ino : 0;
            image_list_add(&list, &entry);
        }
    }
    if (list.failed) {
        abort();
    }
    put_text(request, "images", image_list_text(&list));
    put_text(request, "linked_to", k->original);
}

static int add_clone(struct clone *k)
{
    struct json_object *request = new_vm_build_request(&k->disks, &k->copy);

    copy_settings(k, get_json(request, "set"));
    if (k->is_linked) {
        put_backing_files(k, request);
    }
    return new_vm_add(&k->disks, request);
}

int clone_vm(struct cli *c, const char *original, const char *name)
{
    struct clone k = {.c = c,
                      .original = original,
                      .disks = NEW_DISKS_INIT,
                      .is_linked = cli_flag(c, "linked"),
                      .wanted = hardware_from_options(c)};
    int rc = load_original(&k);

    rc = rc != 0 ? rc : new_vm_begin(&k.disks, c, name, cli_value(c, "storage"), original);
    rc = rc != 0 ? rc : describe_original(&k);
    rc = rc != 0 ? rc : adapt_definition(&k, name);
    rc = rc != 0 ? rc : add_disks(&k);
    rc = rc != 0 ? rc : add_cloud_init_image(&k);
    if (rc == 0) {
        add_firmware_state(&k);
        rc = new_disks_create(&k.disks);
    }
    rc = rc != 0 ? rc : put_new_images_in_definition(&k);
    rc = rc != 0 ? rc : add_clone(&k);
    new_disks_fini(&k.disks);
    domain_fini(&k.old);
    domain_fini(&k.copy);
    json_object_put(k.vm);
    return rc;
}
