#include "import/warm.h"

#include <string.h>

#include "base/files.h"
#include "common/clock.h"
#include "common/name.h"
#include "common/rc.h"
#include "common/units.h"
#include "common/warm_import.h"
#include "import/describe.h"
#include "import/layer.h"
#include "import/vmx.h"

#define SECTOR          512
#define RECORD_MAX      (1024 * 1024)
#define PASSES_MAX      4
#define SHORT_PASS_MS   30000
#define SNAPSHOT_LAYERS 28 /* with more layers than this, no further snapshot is taken */

static struct {
    char volume[PATH_MAX], path[PATH_MAX];
    struct json_object *record; /* NULL until the import has begun */
    struct esxi host;
    struct package source; /* only its description and sizes */
    struct chain chain[FOREIGN_DISKS_MAX];
} w;

/* ---- the record ---- */

static int store_record(struct err *e)
{
    const char *text = json_object_to_json_string_ext(w.record, JSON_C_TO_STRING_PRETTY);

    return files_replace(w.path, text, strlen(text), 0600, e);
}

static int store_flag(const char *key, struct err *e)
{
    put_bool(w.record, key, true);
    return store_record(e);
}

static bool is_valid_record(struct json_object *record)
{
    struct json_object *disks = get_json(record, "disks");

    for (size_t i = 0; i < list_length(disks); i++) {
        const char *path = get_text(json_object_array_get_idx(disks, i), "path");

        if (path == NULL || strncmp(path, w.volume, strlen(w.volume)) != 0 || path[strlen(w.volume)] != '/' ||
            strstr(path, "/../") != NULL ||
            get_typed(json_object_array_get_idx(disks, i), "layers", json_type_array) == NULL) {
            return false;
        }
    }
    return list_length(disks) > 0 && get_text(record, "host") != NULL && get_text(record, "vmx") != NULL &&
           get_text(record, "uuid") != NULL && get_text(record, "snapshot") != NULL;
}

static int load_record(struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc;

    files_look_anew(w.path);
    rc = files_read(w.path, RECORD_MAX, &text, e);
    if (rc != RC_OK) {
        return rc == RC_NOT_FOUND ? RC_OK : rc;
    }
    w.record = json_tokener_parse((const char *)text.data);
    if (!is_valid_record(w.record)) {
        (void)err_set(e, RC_CORRUPT, "the record '%s' is damaged", w.path);
        err_hint(e, "delete it, the VM's directory on that volume, and the snapshots on the ESXi host");
        return RC_CORRUPT;
    }
    (void)snprintf(w.host.vmx, sizeof w.host.vmx, "%s", get_text(w.record, "vmx"));
    return RC_OK;
}

int warm_lock(struct json_object *request, struct json_object **result, struct err *e)
{
    const char *volume = get_text(request, "directory"), *name = get_text(request, "name");
    char directory[PATH_MAX];
    int rc;

    if (volume == NULL || name == NULL || !name_valid(name) ||
        snprintf(w.path, sizeof w.path, WARM_IMPORT_RECORD, volume, name) >= (int)sizeof w.path) {
        return err_set(e, RC_USAGE, "the request has no valid directory or name");
    }
    (void)snprintf(w.volume, sizeof w.volume, "%s", volume);
    (void)snprintf(directory, sizeof directory, WARM_IMPORT_DIRECTORY, volume);
    /* H1: one node could otherwise register the source again while another adds the VM. */
    rc = lock_take(directory, name, 0, e);
    if (rc == RC_BUSY) {
        return err_set(e, RC_BUSY, "another command is working on this import");
    }
    (void)setenv("TMPDIR", directory, 1); /* snapshots can be too large for /var/tmp */
    rc = rc < 0 ? rc : load_record(e);
    if (rc == RC_OK) {
        *result = json_object_new_object();
        put_json(*result, "record", json_object_get(w.record));
    }
    return rc;
}

int warm_store(struct json_object *request, struct json_object **result, struct err *e)
{
    (void)result;
    w.record = w.record != NULL ? w.record : json_object_new_object();
    JSON_EACH(get_json(request, "set"), it)
    {
        put_json(w.record, json_object_iter_peek_name(&it),
                 json_object_get(json_object_iter_peek_value(&it)));
    }
    return is_valid_record(w.record) ? store_record(e)
                                     : err_set(e, RC_USAGE, "the record would be incomplete");
}

static int remove_record(bool with_disks, struct err *e)
{
    struct json_object *disks = with_disks ? get_json(w.record, "disks") : NULL;

    for (size_t i = 0; i < list_length(disks); i++) {
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%s", get_text(json_object_array_get_idx(disks, i), "path"));
        if (unlink(path) != 0 && errno != ENOENT) {
            return err_set(e, RC_IO, "cannot delete '%s': %s", path, strerror(errno));
        }
        *strrchr(path, '/') = '\0';
        (void)rmdir(path);
    }
    return unlink(w.path) == 0 ? files_sync_folder(w.path, e)
                               : err_set(e, RC_IO, "cannot delete '%s': %s", w.path, strerror(errno));
}

int warm_remove(struct json_object *request, struct json_object **result, struct err *e)
{
    (void)result;
    return remove_record(get_bool(request, "disks"), e);
}

/* ---- reading the source ---- */

static struct json_object *recorded_disk(unsigned i)
{
    return json_object_array_get_idx(get_json(w.record, "disks"), i);
}

/* Our copy is valid only while each layer that it has data from is still in its place, and unchanged. */
static bool copy_matches_chain(unsigned disk)
{
    struct json_object *layers = get_json(recorded_disk(disk), "layers");
    const struct chain *chain = &w.chain[disk];

    for (size_t i = 0; i < list_length(layers); i++) {
        struct json_object *layer = json_object_array_get_idx(layers, i);
        const char *name = get_text(layer, "name");

        if (i >= chain->layers || name == NULL || strcmp(name, chain->layer[i].extent.name) != 0 ||
            json_object_get_int64(get_json(layer, "id")) != chain->layer[i].id) {
            return false;
        }
    }
    return json_object_get_uint64(get_json(recorded_disk(disk), "size")) == w.source.size[disk];
}

static int check_copy_matches_source(struct err *e)
{
    bool matches = list_length(get_json(w.record, "disks")) == w.source.vm.disks;

    for (unsigned i = 0; matches && i < w.source.vm.disks; i++) {
        matches = copy_matches_chain(i);
    }
    if (matches) {
        return RC_OK;
    }
    (void)err_set(e, RC_REFUSED,
                  "the copy is outdated, because the VM's disks or snapshots have changed on the ESXi host");
    err_hint(
        e, "cancel the import with --cancel, and begin again; suspend backups that use snapshots meanwhile");
    return RC_REFUSED;
}

static int read_source(struct err *e)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    const char *slash = strrchr(w.host.vmx, '/');
    int rc = esxi_read_file(&w.host, slash != NULL ? slash + 1 : "", &text, e);

    rc = rc != RC_OK ? rc : vmx_parse((const char *)text.data, text.len, &w.source.vm, e);
    for (unsigned i = 0; rc == RC_OK && i < w.source.vm.disks; i++) {
        rc = layer_read_chain(&w.host, w.source.vm.disk[i].file, &w.chain[i], e);
        w.source.size[i] = w.chain[i].layer[0].extent.sectors * SECTOR;
    }
    return rc == RC_OK && w.record != NULL ? check_copy_matches_source(e) : rc;
}

static void use_connection(struct json_object *request)
{
    json_object_put(w.host.ssh);
    w.host.ssh = json_object_get(get_json(request, "ssh"));
}

static struct json_object *describe_source(void)
{
    struct json_object *description;

    for (unsigned i = 0; i < w.source.vm.disks; i++) {
        if (w.source.vm.disk[i].independent) {
            foreign_note(&w.source.vm,
                         "warning: snapshots exclude the independent disk '%s', so all its %s are copied "
                         "during the downtime",
                         printable(w.source.vm.disk[i].file).text, size_text(w.source.size[i]).text);
        }
    }
    w.source.format = "esxi";
    description = describe_package(&w.source);
    put_text(description, "vmx", w.host.vmx);
    return description;
}

int warm_open(struct json_object *request, struct json_object **result, struct err *e)
{
    const char *name = get_text(request, "vm");
    struct esxi_vm vm;
    int rc = RC_OK;

    use_connection(request);
    if (name != NULL) {
        rc = esxi_find_vm(&w.host, name, &vm, e);
    }
    if (name != NULL && rc == RC_OK) {
        memcpy(w.host.vmx, vm.vmx, sizeof w.host.vmx);
    }
    rc = rc != RC_OK ? rc : read_source(e);
    *result = rc == RC_OK ? describe_source() : NULL;
    return rc;
}

/* ---- passes ---- */

/* The layer is recorded before the image gets any of its data. */
static int copy_layer(unsigned disk, unsigned index, struct err *e)
{
    struct json_object *layers = get_json(recorded_disk(disk), "layers"), *entry;
    const struct layer *layer = &w.chain[disk].layer[index];
    int rc;

    if (index == list_length(layers)) {
        entry = json_object_new_object();
        put_text(entry, "name", layer->extent.name);
        put_int(entry, "id", layer->id);
        append_json(layers, entry);
    }
    entry = json_object_array_get_idx(layers, index);
    if (get_bool(entry, "copied")) {
        return RC_OK;
    }
    rc = store_record(e);
    rc = rc != RC_OK ? rc : layer_copy(&w.host, layer, get_text(recorded_disk(disk), "path"), e);
    if (rc != RC_OK) {
        return rc;
    }
    put_bool(entry, "copied", true);
    return store_record(e);
}

static int copy_layers(bool with_top, struct err *e)
{
    int rc = read_source(e);

    for (unsigned disk = 0; rc == RC_OK && disk < w.source.vm.disks; disk++) {
        for (unsigned i = 0; rc == RC_OK && i + !with_top < w.chain[disk].layers; i++) {
            rc = copy_layer(disk, i, e);
        }
    }
    return rc;
}

static bool may_take_snapshot(void)
{
    for (unsigned i = 0; i < w.source.vm.disks; i++) {
        if (w.chain[i].layers > SNAPSHOT_LAYERS) {
            return false;
        }
    }
    return true;
}

static bool has_copied_data(void)
{
    for (unsigned disk = 0; disk < w.source.vm.disks; disk++) {
        struct json_object *layers = get_json(recorded_disk(disk), "layers");

        if (list_length(layers) > 0 && get_bool(json_object_array_get_idx(layers, 0), "copied")) {
            return true;
        }
    }
    return false;
}

static int test_frozen_layers(struct err *e)
{
    for (unsigned disk = 0; disk < w.source.vm.disks; disk++) {
        struct json_object *layers = get_json(recorded_disk(disk), "layers");

        for (unsigned i = 0; i + 1 < w.chain[disk].layers; i++) {
            if (!get_bool(json_object_array_get_idx(layers, i), "copied") &&
                esxi_test_read(&w.host, w.chain[disk].layer[i].extent.name, e) != RC_OK) {
                err_wrap(e, "cannot read the disks below the snapshot");
                return e->rc;
            }
        }
    }
    return RC_OK;
}

#define COLD_IMPORT                                                                                          \
    "ESXi usually locks all disks of a running VM on VMFS: move the VM to an NFS datastore, or shut it "     \
    "down and repeat the command"

/* A snapshot slows the VM down and grows, so none is left that no copied data depends on. Sets e's hint. */
static void undo_pass(const struct esxi_vm *vm, unsigned new_snapshots, struct err *e)
{
    const char *snapshot = get_text(w.record, "snapshot");
    bool keeps_copy = has_copied_data();
    struct err undo = ERR_INIT;

    if (esxi_remove_snapshots(&w.host, vm, snapshot, keeps_copy ? new_snapshots : UINT_MAX, &undo) != RC_OK) {
        err_hint(e, "the snapshot '%s' remains, so cancel the import with --cancel. " COLD_IMPORT, snapshot);
    } else if (keeps_copy || remove_record(true, &undo) != RC_OK) {
        err_hint(e, "the new snapshot is removed; shut the VM down and use --finish, or cancel the import "
                    "with --cancel");
    } else {
        err_hint(e, "the import is cancelled, and its snapshot is removed. " COLD_IMPORT);
    }
}

static int make_pass(const struct esxi_vm *vm, struct err *e)
{
    bool takes_snapshot = may_take_snapshot();
    int rc = takes_snapshot ? esxi_create_snapshot(&w.host, vm, get_text(w.record, "snapshot"), e) : RC_OK;

    if (rc == RC_OK) {
        rc = read_source(e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    rc = test_frozen_layers(e);
    if (rc != RC_OK) {
        undo_pass(vm, takes_snapshot, e);
        return rc;
    }
    return copy_layers(false, e);
}

int warm_copy(struct json_object *request, struct json_object **result, struct err *e)
{
    int64_t took_ms = INT64_MAX;
    struct esxi_vm vm;
    int rc = esxi_find_vm(&w.host, NULL, &vm, e);

    (void)request;
    for (unsigned i = 0; rc == RC_OK && i < PASSES_MAX && took_ms > SHORT_PASS_MS; i++) {
        int64_t began = monotonic_ms();

        rc = make_pass(&vm, e);
        took_ms = monotonic_ms() - began;
    }
    if (rc == RC_OK) {
        *result = json_object_new_object();
        put_int(*result, "last_pass_ms", took_ms);
    }
    return rc;
}

/* ---- the end ---- */

static int shut_down_source(const struct esxi_vm *vm, struct err *e)
{
    bool runs = false;
    int rc = esxi_is_running(&w.host, vm, &runs, e);

    if (rc != RC_OK || !runs) {
        return rc;
    }
    rc = make_pass(vm, e); /* keeps the downtime short */
    rc = rc != RC_OK ? rc : store_flag("was_running", e);
    return rc != RC_OK ? rc : esxi_shut_down(&w.host, vm, e);
}

static int take_over_source(const struct esxi_vm *vm, struct err *e)
{
    bool runs = false;
    int rc = shut_down_source(vm, e);

    rc = rc != RC_OK ? rc : copy_layers(true, e);
    rc = rc != RC_OK ? rc : esxi_is_running(&w.host, vm, &runs, e);
    if (rc == RC_OK && runs) {
        return err_set(e, RC_REFUSED, "the VM was powered on again on the ESXi host during the last copy");
    }
    rc = rc != RC_OK ? rc : store_flag("unregistering", e);
    return rc != RC_OK ? rc : esxi_unregister(&w.host, vm, e);
}

static int check_copy_is_complete(struct err *e)
{
    for (unsigned i = 0; i < w.source.vm.disks; i++) {
        struct json_object *layers = get_json(recorded_disk(i), "layers");

        if (list_length(layers) != w.chain[i].layers ||
            !get_bool(json_object_array_get_idx(layers, list_length(layers) - 1), "copied")) {
            (void)err_set(e, RC_REFUSED,
                          "the VM has a new snapshot, so it may be in use on another ESXi host");
            err_hint(e, "register it on the original host again, then repeat the command");
            return RC_REFUSED;
        }
    }
    return RC_OK;
}

int warm_finish(struct json_object *request, struct json_object **result, struct err *e)
{
    struct esxi_vm vm;
    int rc = esxi_find_vm(&w.host, NULL, &vm, e);

    (void)request;
    /* H1: a VM that is missing although we have not unregistered it may run on another ESXi host. */
    if (rc == RC_NOT_FOUND && get_bool(w.record, "unregistering")) {
        rc = RC_OK;
    } else if (rc == RC_OK) {
        rc = take_over_source(&vm, e);
    }
    /* Nothing can write to the disks any more. Their IDs show whether something did after our copy. */
    rc = rc != RC_OK ? rc : read_source(e);
    rc = rc != RC_OK ? rc : check_copy_is_complete(e);
    if (rc == RC_OK) {
        *result = json_object_new_object();
        put_bool(*result, "was_running", get_bool(w.record, "was_running"));
    }
    return rc;
}

int warm_restore_source(struct json_object *request, struct json_object **result, struct err *e)
{
    struct esxi_vm vm;
    int rc;

    (void)result;
    use_connection(request);
    rc = esxi_find_vm(&w.host, NULL, &vm, e);
    if (rc == RC_NOT_FOUND && get_bool(w.record, "unregistering")) {
        rc = esxi_register(&w.host, &vm, e);
    }
    if (rc == RC_OK) {
        put_bool(w.record, "unregistering", false);
        rc = store_record(e);
    }
    if (rc != RC_OK) {
        return rc;
    }
    return esxi_remove_snapshots(&w.host, &vm, get_text(w.record, "snapshot"), UINT_MAX, e);
}
