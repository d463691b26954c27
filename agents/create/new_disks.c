#include "create/new_disks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/call.h"
#include "common/json_access.h"
#include "common/new_disks.h"
#include "common/rc.h"
#include "common/units.h"
#include "create/pending.h"
#include "create/progress.h"
#include "disk/luks.h"
#include "move/target.h"
#include "volume/lvm.h"
#include "volume/volume.h"

struct creation {
    struct json_object *request, *place;
    const char *id, *vm, *uuid;
    const char *home;    /* the path of the volume for files */
    const char *storage; /* the LVM volume group or Ceph pool; NULL if the disks are files */
    struct new_disk disk[NEW_DISKS_MAX];
    unsigned disks;
};

/* ---- planning ---- */

/* A device's name has the form that lets a later storage migration delete it. */
static int choose_path(const struct creation *c, struct new_disk *d, struct err *e)
{
    const char *given = get_text(d->request, "path");
    int length;

    if (d->is_device) {
        length = snprintf(d->path, sizeof d->path, "%s/vm-%.16s-%s-%s.m%lld-%lu", c->storage, c->vm,
                          d->target, c->uuid, (long long)time(NULL), strtoul(c->id, NULL, 16));
    } else if (given != NULL) {
        length = snprintf(d->path, sizeof d->path, "%s", given);
    } else if (d->kind == NEW_FILE || d->kind == NEW_CLOUD_INIT) {
        length = snprintf(d->path, sizeof d->path, "%s/%s/%s-%s.iso", c->home, c->vm,
                          d->kind == NEW_FILE ? d->target : "cloud-init", c->id);
    } else {
        length =
            snprintf(d->path, sizeof d->path, "%s/%s/%s-%s.%s", c->home, c->vm, d->target, c->id, d->format);
    }
    if (length >= (int)sizeof d->path) {
        return err_set(e, RC_REFUSED, "the path for disk %s would be too long; choose a shorter name",
                       d->target);
    }
    if (!d->is_device && (strncmp(d->path, c->home, strlen(c->home)) != 0 || access(d->path, F_OK) == 0)) {
        return err_set(e, RC_REFUSED, "'%s' exists already, or is on another volume (D3)", d->path);
    }
    return RC_OK;
}

static int plan(struct creation *c, struct json_object *request, struct err *e)
{
    struct json_object *place = get_json(request, "place"), *disks = get_json(request, "disks");
    int rc = RC_OK;

    c->request = request;
    c->place = place;
    c->id = get_text(request, "id");
    c->vm = get_text(request, "vm");
    c->uuid = get_text(request, "uuid");
    c->home = get_text(place, "home");
    c->storage = get_text(place, "storage");
    if (c->id == NULL || c->vm == NULL || c->uuid == NULL || c->home == NULL) {
        return err_set(e, RC_USAGE, "the request is incomplete");
    }
    if (list_length(disks) > NEW_DISKS_MAX) {
        return err_set(e, RC_REFUSED, "a VM can have at most %d disks", NEW_DISKS_MAX);
    }
    if (!volume_is_mounted(c->home)) {
        return err_set(e, RC_NOT_FOUND, "volume '%s' is not mounted on this host", c->home);
    }
    pending_set_storage_access(place);
    while (rc == RC_OK && c->disks < list_length(disks)) {
        struct new_disk *d = &c->disk[c->disks];
        struct json_object *o = json_object_array_get_idx(disks, c->disks++);

        /* A read-only disk, such as a restored cloud-init image, is always a file. */
        rc = new_disk_init(d, o, c->storage != NULL && !get_bool(o, "read_only"), e);
        if (get_bool(d->request, "raw")) {
            d->format = "raw";
        }
        if (get_text(o, "secret") != NULL && strcmp(d->format, "raw") == 0) {
            d->size += LUKS_HEADER_BYTES;
            d->data = d->size; /* even zeros are encrypted */
        }
        rc = rc == RC_OK ? choose_path(c, d, e) : rc;
    }
    return rc;
}

static int describe_disk(const struct new_disk *d, struct json_object *list, struct err *e)
{
    xmlNode *described = target_build_disk_xml(d->path, (struct slice){0, 0}, e);
    xmlBuffer *text = xmlBufferCreate();
    struct json_object *o = json_object_new_object();
    int rc;

    if (described != NULL && get_text(d->request, "secret") != NULL) {
        encryption_set_secret(described, get_text(d->request, "secret"));
    }
    rc = described == NULL ? e->rc
         : text == NULL || xmlNodeDump(text, NULL, described, 0, 0) < 0
             ? err_set(e, RC_NO_MEMORY, "out of memory")
             : RC_OK;
    put_text(o, "target", d->target);
    put_text(o, "path", d->path);
    put_text(o, "format", d->format);
    put_int(o, "size", (int64_t)d->size);
    put_text(o, "source_xml", rc == RC_OK ? (const char *)xmlBufferContent(text) : NULL);
    append_json(list, o);
    xmlBufferFree(text);
    xmlFreeNode(described);
    return rc;
}

static int describe_disks(const struct creation *c, struct json_object *result, struct err *e)
{
    struct json_object *list = json_object_new_array();
    int rc = RC_OK;

    put_json(result, "disks", list);
    for (unsigned i = 0; i < c->disks && rc == RC_OK; i++) {
        rc = describe_disk(&c->disk[i], list, e);
    }
    return rc;
}

/* ---- conditions ---- */

/* A full volume pauses all VMs that write to it. */
static int check_space_for_files(const struct creation *c, uint64_t bytes, struct err *e)
{
    unsigned long long available = 0;
    int rc = volume_check_space(c->home, bytes, &available);

    if (rc == RC_IO) {
        return err_set(e, rc, "cannot get the free space of '%s': %s", c->home, strerror(errno));
    }
    if (rc != RC_OK && bytes == 0) {
        (void)err_set(e, rc, "'%s' is nearly full", c->home);
    } else if (rc != RC_OK) {
        (void)err_set(
            e, rc, "the disks need %s, but '%s' has only %s free, including %s reserved for running VMs",
            size_text(bytes).text, c->home, size_text(available).text, size_text(VOLUME_RESERVE).text);
    }
    if (rc != RC_OK) {
        err_hint(e, "free some space on that volume, or choose another one with --storage VOLUME");
    }
    return rc;
}

static int check_space(const struct creation *c, struct json_object *result, struct err *e)
{
    uint64_t in_files = 0, device_sizes = 0, device_data = 0;
    const char *device = NULL;
    int rc;

    for (unsigned i = 0; i < c->disks; i++) {
        const struct new_disk *d = &c->disk[i];

        device = d->is_device ? d->path : device;
        device_sizes += d->is_device ? d->size : 0;
        *(d->is_device ? &device_data : &in_files) += d->data;
    }
    put_int(
        result, "bytes",
        (int64_t)(in_files + (device != NULL && lvm_is_volume_path(device) ? device_sizes : device_data)));
    rc = check_space_for_files(c, in_files, e);
    return rc == RC_OK && device != NULL
               ? target_find_driver_for_disk(device)->check_space(device, device_sizes, device_data, e)
               : rc;
}

static int ask_clusterd(const char *command, const char *key, const char *value, struct json_object **answer,
                        struct err *e)
{
    struct json_object *args = json_object_new_object();
    struct client *client = NULL;
    int rc;

    put_text(args, key, value);
    rc = call_clusterd(&client, command, args, answer, e);
    call_free_client(client);
    return rc;
}

/* A copy of a stopped VM is consistent only if nothing has started the VM or changed its disks meanwhile. */
static int check_source_stayed_off(const struct creation *c, struct err *e)
{
    struct json_object *source = get_json(c->request, "source_vm");
    AUTO_JSON struct json_object *answer = NULL;
    int rc;

    if (get_json(source, "off_since") == NULL) {
        return RC_OK;
    }
    rc = ask_clusterd("replica scratch", "vm", get_text(source, "name"), &answer, e);
    if (rc == RC_OK && json_object_equal(get_json(answer, "off_since"), get_json(source, "off_since")) == 0) {
        rc = err_set(e, RC_REFUSED,
                     "VM '%s' was started or changed during the copy, or this node has no quorum",
                     get_text(source, "name"));
        err_hint(e, "repeat the command");
    }
    return rc;
}

/* Stops the work before it fills the volume, or keeps an exclusive volume from moving (D5). */
static int watch_conditions(void *creation, struct err *e)
{
    const struct creation *c = creation;
    AUTO_JSON struct json_object *place = NULL;
    int rc = check_space_for_files(c, 0, e);

    if (rc == RC_OK) {
        rc = ask_clusterd("disks target", "volume", get_text(c->place, "volume"), &place, e);
    }
    rc = rc == RC_OK ? check_source_stayed_off(c, e) : rc;
    return rc == RC_REFUSED || rc == RC_NOT_FOUND ? rc : RC_OK; /* clusterd may be restarting */
}

/* ---- creating ---- */

static struct json_object *build_record(const struct creation *c, const struct new_disks_stream *stream)
{
    static const char *const of_node[] = {"node", "boot", "index"};
    struct json_object *o = json_object_new_object(), *files = json_object_new_array(),
                       *devices = json_object_new_array();

    put_text(o, "id", c->id);
    put_text(o, "uuid", c->uuid);
    for (size_t i = 0; i < sizeof of_node / sizeof *of_node; i++) {
        put_json(o, of_node[i], json_object_get(get_json(c->place, of_node[i])));
    }
    for (unsigned i = 0; i < c->disks; i++) {
        const struct new_disk *d = &c->disk[i];

        append_text(d->is_device ? devices : files, d->is_device ? d->path : d->path + strlen(c->home) + 1);
    }
    put_json(o, "files", files);
    put_json(o, "devices", devices);
    if (stream != NULL) {
        put_text(o, "reads_vm", stream->vm_uuid);
        put_text(o, "scratch", stream->scratch);
        for (size_t i = 0; i < list_length(stream->files); i++) {
            append_text(files, text_at(stream->files, i) + strlen(c->home) + 1);
        }
    }
    return o;
}

static int make_disks(struct creation *c, const struct new_disks_stream *stream, struct json_object *result,
                      struct err *e)
{
    int rc = RC_OK;

    for (unsigned i = 0; i < c->disks && rc == RC_OK; i++) { /* first, because they need no space */
        rc = c->disk[i].may_reflink ? new_disk_try_reflink(&c->disk[i], e) : RC_OK;
    }
    rc = rc == RC_OK ? check_space(c, result, e) : rc;
    for (unsigned i = 0; i < c->disks && rc == RC_OK; i++) {
        rc = new_disk_allocate(&c->disk[i], c->uuid, e);
    }
    for (unsigned i = c->disks; i-- > 0 && rc == RC_OK;) { /* the small files come last, and fail sooner */
        rc = new_disk_fill(&c->disk[i], e);
    }
    rc = rc == RC_OK && stream != NULL ? stream->write(stream->ctx, c->disk, c->disks, e) : rc;
    for (unsigned i = 0; i < c->disks && rc == RC_OK; i++) {
        rc = new_disk_sync(&c->disk[i], e);
    }
    rc = rc == RC_OK ? check_source_stayed_off(c, e) : rc;
    progress_end_step();
    return progress_check(e) != RC_OK ? e->rc : rc;
}

static void release_disks(struct creation *c)
{
    for (unsigned i = 0; i < c->disks; i++) {
        new_disk_fini(&c->disk[i]);
    }
}

static int record_and_make_disks(struct creation *c, const struct new_disks_stream *stream,
                                 struct json_object *result, struct err *e)
{
    AUTO_JSON struct json_object *record = build_record(c, stream);
    int rc =
        pending_is_valid(record) ? pending_lock(c->id, e) : err_set(e, RC_USAGE, "the request is not valid");

    (void)umask(022); /* QEMU's user must be able to enter the new directories */
    progress_init(c->vm, get_bool(c->request, "quiet"), watch_conditions, c);
    rc = rc == RC_OK ? pending_write(c->home, record, e) : rc;
    if (rc != RC_OK) {
        return rc;
    }
    rc = make_disks(c, stream, result, e);
    release_disks(c);
    if (rc != RC_OK) { /* if this fails, the record stays for a later attempt */
        (void)pending_delete_disks(c->home, record, &(struct err)ERR_INIT);
    }
    return rc;
}

int new_disks_run_request(struct json_object *request, const struct new_disks_stream *stream,
                          struct json_object *result, struct err *e)
{
    struct creation *c = calloc(1, sizeof *c);
    int rc;

    if (c == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = plan(c, request, e);
    rc = rc == RC_OK ? describe_disks(c, result, e) : rc;
    if (rc == RC_OK) {
        rc = get_bool(request, "dry_run") ? check_space(c, result, e)
                                          : record_and_make_disks(c, stream, result, e);
    }
    release_disks(c);
    free(c);
    return rc;
}
