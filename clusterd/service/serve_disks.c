/* serve_disks.c - requests that change a VM's disk images (D15): snapshots, a resize, and `vm remove
 * --disks`. */
#include "service/handler.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/net_disk.h"
#include "core/op/disk_change.h"
#include "core/state_edit.h"
#include "core/vm/images.h"
#include "core/volume/storage_driver.h"
#include "domain/snapshot.h"
#include "domain/spec.h"
#include "service/plan.h"
#include "service/view_impl.h"

#define LIST_MS 20000

/* What a request does with the VM's images. */
struct selection {
    struct call *c;
    const struct vm *vm;
    struct domain d;
    struct domain pending;    /* empty if the VM has no pending changes */
    struct json_object *kept; /* owned; the images that `vm remove --disks` keeps: {"path", "why"} */
};

static void selection_fini(struct selection *s)
{
    domain_fini(&s->d);
    domain_fini(&s->pending);
    json_object_put(s->kept);
}

/* ---- the disks that change ---- */

static int refuse_for_pending_change(struct selection *s, const char *target, const char *change)
{
    (void)err_set(s->c->err, RC_REFUSED, "a pending change %s disk %s", change, target);
    err_hint(s->c->err,
             "stop and start the VM first, or drop its pending changes: clusterctl vm edit %s --discard",
             s->vm->name);
    return RC_REFUSED;
}

/* A resize would enlarge the wrong image, and a snapshot could not be reverted after the next start. */
static int check_disk_stays(struct selection *s, const struct domain_disk *disk)
{
    const struct vm *vm = s->vm;

    if (!vm_next_counts(vm) || disks_have(vm->next->disk, vm->next->disks, disk->source)) {
        return 0;
    }
    return refuse_for_pending_change(s, disk->target,
                                     domain_disk(&s->pending, disk->target) != NULL ? "replaces" : "removes");
}

static int select_disk(struct selection *s, const struct domain_disk *disk)
{
    if (!disks_have(s->vm->disk, s->vm->disks, disk->source) ||
        vm_volume(s->c->view.s, disk->source) == NULL) {
        return err_set(s->c->err, RC_REFUSED, "disk %s is not on a cluster volume", disk->target);
    }
    return event_put(&s->c->event, "disk", disk->source);
}

/* Only a new snapshot needs all disks to hold snapshots: others may have been attached since. */
static int select_disks_for_snapshot(struct selection *s, enum disk_action action)
{
    int rc = action == SNAPSHOT_ADD ? snapshot_check_domain(&s->d, s->c->err) : 0;

    for (size_t i = 0; i < s->d.n_disks && rc == 0; i++) {
        const struct domain_disk *disk = &s->d.disks[i];

        if (action == SNAPSHOT_ADD && disk_is_writable_image(disk) && check_disk_stays(s, disk) != 0) {
            return RC_REFUSED;
        }
        if (disk_takes_qcow2_snapshots(disk) || disk_takes_rbd_snapshots(disk)) {
            rc = select_disk(s, disk);
        }
    }
    return rc;
}

static int select_disk_for_resize(struct selection *s)
{
    const char *target = arg_text(s->c, "name");
    const struct domain_disk *disk = disk_find_resizable(&s->d, target, s->c->err);

    if (domain_disk(&s->d, target) == NULL && domain_disk(&s->pending, target) != NULL) {
        return refuse_for_pending_change(s, target, "has yet to add");
    }
    if (disk == NULL || check_disk_stays(s, disk) != 0) {
        return s->c->err->rc;
    }
    if (arg_number(s->c, "bytes", 0) == 0) {
        return err_set(s->c->err, RC_USAGE, "the size must be greater than 0");
    }
    return select_disk(s, disk);
}

/* The image with an appliance's properties, unless another medium has replaced it. */
static bool is_ovf_environment(const struct domain *d, const struct domain_disk *disk)
{
    return disk == spec_find_by_serial(d, SPEC_OVF_ENVIRONMENT_SERIAL) &&
           strstr(disk->source, "/cloud-init-") != NULL;
}

/* Writes why `vm remove --disks` keeps this image. Returns false if it deletes the image. */
static bool find_reason_to_keep(const struct selection *s, const struct domain_disk *disk,
                                char why[TEXT_SIZE])
{
    const struct volume *v = vm_volume(s->c->view.s, disk->source);
    const struct vm *other = disk_change_find_other_user(s->c->view.s, s->vm, disk->source);
    bool is_own_cloud_init = (spec_is_cloud_init_drive(disk) || is_ovf_environment(&s->d, disk)) &&
                             disks_have(s->vm->disk, s->vm->disks, disk->source);

    if (!disk_is_writable_image(disk) && !is_own_cloud_init) {
        text_copy(why, TEXT_SIZE,
                  disk->below > 0                  ? "it is a backing file"
                  : domain_disk_is_removable(disk) ? "it is a removable medium"
                                                   : "the VM does not write to it");
    } else if (other != NULL) {
        text_format(why, TEXT_SIZE, "VM '%s' uses it", other->name);
    } else if (disk->shareable) {
        text_copy(why, TEXT_SIZE, "it is a shareable disk");
    } else if (v == NULL || !disks_have(s->vm->disk, s->vm->disks, disk->source)) {
        text_copy(why, TEXT_SIZE, "it is not on a cluster volume");
    } else if (!volume_has_files(v) && (!storage_has_capabilities(v, STORAGE_CREATE) ||
                                        !disk_name_is_cluster_generated(disk->source))) {
        text_copy(why, TEXT_SIZE, "the cluster did not create this device");
    } else {
        return false;
    }
    return true;
}

static void keep_image(struct selection *s, const char *path, const char *why)
{
    struct json_object *o;

    for (size_t i = 0; i < list_length(s->kept); i++) {
        const char *listed = get_text(json_object_array_get_idx(s->kept, i), "path");

        if (listed != NULL && strcmp(listed, path) == 0) {
            return;
        }
    }
    o = json_object_new_object();
    view_put_text(o, "path", path);
    view_put_text(o, "why", why);
    append_json(s->kept, o);
}

/* A definition need not name its backing files, although they can hold most of the guest's data. */
static void keep_recorded_backing_files(struct selection *s)
{
    struct image_entry entry;

    for (const char *at = s->vm->images.record; image_list_parse_next_entry(&at, &entry);) {
        if (entry.kind == IMAGE_BACKING) {
            keep_image(s, entry.path, "it is a backing file");
        }
    }
}

static int select_disks_to_delete(struct selection *s)
{
    char why[TEXT_SIZE];
    int rc = 0;

    for (size_t i = 0; i < s->d.n_disks && rc == 0; i++) {
        const struct domain_disk *disk = &s->d.disks[i];

        if (disk->source[0] != '\0' && find_reason_to_keep(s, disk, why)) {
            keep_image(s, disk->source, why);
        } else if (disk->source[0] != '\0') {
            rc = select_disk(s, disk);
        }
    }
    keep_recorded_backing_files(s);
    for (size_t i = 0; i < s->pending.n_disks; i++) {
        if (vm_disk_is_only_pending(s->vm, s->pending.disks[i].source)) {
            keep_image(s, s->pending.disks[i].source, "only a pending change adds it");
        }
    }
    return rc;
}

/* ---- the event ---- */

static int fill_new_snapshot(struct call *c)
{
    const char *name = arg_text(c, "name"), *description = arg_text(c, "description");
    time_t now = time(NULL);
    char generated[32] = "";
    struct tm tm;

    if (name != NULL && (!name_valid(name) || name[strspn(name, "0123456789")] == '\0')) {
        (void)err_set(c->err, RC_USAGE, "'%.100s' is not a valid name for a snapshot", name);
        err_hint(c->err,
                 "a name has 1 to 63 letters, digits, '.', '_' or '-', begins with a letter or digit, "
                 "and is not a number");
        return RC_USAGE;
    }
    if (description != NULL && strlen(description) >= DESCRIPTION_SIZE) {
        return err_set(c->err, RC_USAGE, "the description is longer than %d bytes", DESCRIPTION_SIZE - 1);
    }
    if (localtime_r(&now, &tm) != NULL) {
        (void)strftime(generated, sizeof generated, "%Y%m%d-%H%M%S", &tm);
    }
    if (description != NULL && event_set_text(&c->event, description) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return event_put(&c->event, "name", name != NULL ? name : generated);
}

static int fill_arguments(struct call *c, enum disk_action action)
{
    const char *name = arg_text(c, "name");
    int rc = event_put(&c->event, "action", disk_action_key(action));

    if (action != SNAPSHOT_ADD && action != DISKS_DELETE &&
        (name == NULL || name[0] == '\0' || strlen(name) >= NAME_SIZE)) {
        return err_set(c->err, RC_USAGE, "the name must have 1 to %d bytes", NAME_SIZE - 1);
    }
    if (rc == 0) {
        rc = action == SNAPSHOT_ADD ? fill_new_snapshot(c) : fill_word(c, "name");
    }
    rc = rc != 0 ? rc : fill_number(c, "bytes");
    rc = rc != 0 || !arg_flag(c, "relative") ? rc : event_put(&c->event, "relative", "yes");
    return rc != 0 || !arg_flag(c, "confirm_images") ? rc : event_put(&c->event, "confirm_images", "yes");
}

static int fill_disk_change(struct selection *s, struct call *c, enum disk_action action)
{
    int rc;

    *s = (struct selection){
        .c = c, .vm = state_vm(c->view.s, arg_text(c, "vm")), .kept = json_object_new_array()};
    if (s->vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    c->event.kind = EV_CMD_VM_DISK_CHANGE;
    text_copy(c->event.subject, sizeof c->event.subject, s->vm->name);
    rc = domain_load(s->vm->xml, strlen(s->vm->xml), "the VM's definition", &s->d, c->err);
    if (rc == 0 && vm_next_counts(s->vm)) {
        rc = domain_load(s->vm->next->xml, strlen(s->vm->next->xml), "the VM's pending definition",
                         &s->pending, c->err);
    }
    rc = rc != 0 ? rc : fill_arguments(c, action);
    if (rc != 0) {
        return rc;
    }
    if (action != DISKS_DELETE) {
        return action == DISK_RESIZE ? select_disk_for_resize(s) : select_disks_for_snapshot(s, action);
    }
    rc = select_disks_to_delete(s);
    if (rc == 0 && event_get(&c->event, "disk") == NULL) { /* there is nothing to delete */
        c->event.kind = EV_CMD_VM_REMOVE;
    }
    return rc;
}

/* ---- the requests ---- */

static int fill_event(struct call *c, enum disk_action action)
{
    CLEANUP(selection_fini) struct selection s = {.c = c};

    return fill_disk_change(&s, c, action);
}

static int handle_snapshot_add(struct call *c, struct json_object **result)
{
    (void)result;
    return fill_event(c, SNAPSHOT_ADD);
}

static int handle_snapshot_revert(struct call *c, struct json_object **result)
{
    (void)result;
    return fill_event(c, SNAPSHOT_REVERT);
}

static int handle_snapshot_remove(struct call *c, struct json_object **result)
{
    (void)result;
    return fill_event(c, SNAPSHOT_REMOVE);
}

static int handle_disk_resize(struct call *c, struct json_object **result)
{
    (void)result;
    return fill_event(c, DISK_RESIZE);
}

static int handle_vm_remove(struct call *c, struct json_object **result)
{
    return arg_flag(c, "disks") ? fill_event(c, DISKS_DELETE) : fill_subject(c, result);
}

static struct json_object *describe_selection(const struct selection *s)
{
    const struct event *e = &s->c->event;
    struct json_object *o = json_object_new_object(), *disks = json_object_new_array();

    for (unsigned i = 0; i < e->kvs; i++) {
        if (strcmp(e->kv[i].key, "disk") == 0) {
            append_json(disks, view_text(e->kv[i].value, strlen(e->kv[i].value)));
        }
    }
    view_put_text(o, "vm", s->vm->name);
    view_put_text(o, "action", event_get(e, "action"));
    view_put_text(o, "name", event_get(e, "name"));
    view_put(o, "node", view_node_name(&s->c->view, vm_where(s->c->view.s, s->vm)));
    view_put_text(o, "unfinished_revert", s->vm->reverting);
    view_put(o, "disks", disks);
    view_put(o, "kept", json_object_get(s->kept));
    return o;
}

/* Tries the command on a copy of the state, and lists the images that it would change. */
static int plan_disk_change(struct call *c, enum disk_action action, struct json_object **result)
{
    CLEANUP(selection_fini) struct selection s = {.c = c};
    struct plan p;
    int rc = fill_disk_change(&s, c, action);

    rc = rc != 0 ? rc : plan_init(&p, &c->view, c->err);
    if (rc != 0) {
        return rc;
    }
    rc = plan_command(&p, &c->event, c->err);
    plan_fini(&p);
    *result = rc == 0 ? describe_selection(&s) : NULL;
    return rc;
}

static int handle_disk_change_plan(struct call *c, struct json_object **result)
{
    return plan_disk_change(c, disk_action_from_key(arg_text(c, "action")), result);
}

static int handle_snapshot_plan(struct call *c, struct json_object **result)
{
    return plan_disk_change(c, SNAPSHOT_ADD, result);
}

/* Prefers the VM's own node, which has the latest metadata in its cache. Returns 0 if no node can read it. */
static uint32_t choose_node_to_list_snapshots(const struct view *v, const struct vm *vm)
{
    node_set able = vm_nodes_with_volumes_online(v->s, vm) & view_nodes_online(v->s);
    uint32_t own = vm_where(v->s, vm);

    if (own != 0 && (able & NODE_BIT(own)) != 0) {
        return own;
    }
    return (able & NODE_BIT(v->world.self)) != 0 ? v->world.self : node_set_first(able);
}

static int handle_snapshot_list(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));
    AUTO_JSON struct json_object *request = json_object_new_object();
    uint32_t node = vm != NULL ? choose_node_to_list_snapshots(&c->view, vm) : 0;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (vm->disks == 0) {
        *result = answer_wrap("snapshots", json_object_new_array());
        return 0;
    }
    if (node == 0) {
        (void)err_set(c->err, RC_REFUSED, "no online node has access to all volumes of VM '%s'", vm->name);
        err_hint(c->err, "check the volumes: clusterctl volume list");
        return RC_REFUSED;
    }
    put_text(request, "xml", vm->xml);
    put_text(request, "volume_dir", c->ctx->volume_dir);
    shell_ask(
        c->ctx->shell, c->request, node, "snapshots",
        json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE),
        LIST_MS);
    return REQUEST_DEFERRED;
}

const struct handler disk_handlers[] = {
    {"vm snapshot add", EV_CMD_VM_DISK_CHANGE, handle_snapshot_add},
    {"vm snapshot plan", EV_NONE, handle_snapshot_plan},
    {"vm snapshot list", EV_NONE, handle_snapshot_list},
    {"vm snapshot revert", EV_CMD_VM_DISK_CHANGE, handle_snapshot_revert},
    {"vm snapshot remove", EV_CMD_VM_DISK_CHANGE, handle_snapshot_remove},
    {"vm disk resize", EV_CMD_VM_DISK_CHANGE, handle_disk_resize},
    {"vm disk plan", EV_NONE, handle_disk_change_plan},
    {"vm remove", EV_CMD_VM_REMOVE, handle_vm_remove},
    {.name = NULL},
};
