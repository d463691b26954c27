/* serve_new_disks.c - handles the requests of commands that create disks, and of the cleanup after them. */
#include "service/handler.h"

#include <glib.h>
#include <inttypes.h>
#include <string.h>

#include "common/creation.h"
#include "common/disk_set.h"
#include "common/new_disks.h"
#include "core/op/create.h"
#include "core/site/site.h"
#include "core/vm/new_disks.h"
#include "core/vm/processor.h"
#include "core/vm/template.h"
#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"
#include "domain/features.h"
#include "service/typed_creation.h"
#include "service/view_impl.h"

#define EXCHANGE_MS 10000

/* ---- where the disks go ---- */

static bool takes_new_disks(const struct volume *v)
{
    return storage_has_capabilities(v, STORAGE_CREATE) && !v->removing;
}

static bool is_usable_here(const struct view *view, const struct volume *v)
{
    return (volume_verified_nodes(v) & NODE_BIT(view->world.self)) != 0;
}

static const struct volume *find_volume_of_first_disk(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; vm != NULL && i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL && takes_new_disks(v) && !path_is_firmware_state(vm->disk[i])) {
            return v;
        }
    }
    return NULL;
}

static const struct volume *find_preferred_volume(const struct call *c, const char *vm)
{
    const struct state *s = c->view.s;
    const char *disk = arg_text(c, "near_disk");
    const struct volume *v = disk != NULL ? vm_volume(s, disk) : NULL;

    if (vm != NULL) {
        return find_volume_of_first_disk(s, state_vm(s, vm));
    }
    return v != NULL && takes_new_disks(v) ? v : NULL;
}

static const struct volume *find_only_volume(struct call *c)
{
    const struct state *s = c->view.s;
    const struct volume *found = NULL;
    unsigned count = 0;

    for (unsigned i = 0; i < s->volumes; i++) {
        found = takes_new_disks(s->volume[i]) ? s->volume[i] : found;
        count += takes_new_disks(s->volume[i]);
    }
    if (count == 0) {
        (void)err_set(c->err, RC_REFUSED, "the cluster has no volume on which it can create disks");
        err_hint(c->err, "add one; to find storage for it: clusterctl volume list --available");
    } else if (count > 1) {
        (void)err_set(c->err, RC_USAGE, "the cluster has several volumes, and none is the default");
        err_hint(c->err,
                 "add --storage VOLUME, or choose a default: clusterctl option set default_volume=VOLUME");
    }
    return count == 1 ? found : NULL;
}

/* Prefers the volume of `near_vm`, which may be NULL. Returns NULL with c->err set. */
static const struct volume *choose_volume(struct call *c, const char *near_vm)
{
    const struct state *s = c->view.s;
    const char *name = arg_text(c, "volume");
    const struct volume *v = name == NULL ? find_preferred_volume(c, near_vm) : NULL;

    name = name != NULL ? name : default_volume(s, c->view.world.self);
    if (v != NULL || name == NULL) {
        return v != NULL ? v : find_only_volume(c);
    }
    v = state_volume(s, name);
    if (v == NULL) {
        (void)refuse_unknown(c, "volume", name);
    }
    return v;
}

static int check_volume(struct call *c, const struct volume *v)
{
    uint32_t elsewhere = node_set_first(volume_verified_nodes(v) & view_nodes_online(c->view.s));

    if (v->removing || v->drains_to[0] != '\0') {
        return err_set(c->err, RC_REFUSED, "volume '%s' is being %s", v->name,
                       v->removing ? "removed" : "drained");
    }
    if (!takes_new_disks(v)) {
        (void)err_set(c->err, RC_REFUSED, "the cluster cannot create disks on volume '%s', which holds %s",
                      v->name, volume_has(v));
        err_hint(c->err, "choose a directory, exclusive, LVM or Ceph volume with --storage VOLUME");
        return RC_REFUSED;
    }
    if (is_usable_here(&c->view, v)) {
        return 0;
    }
    (void)err_set(c->err, RC_REFUSED, "volume '%s' is not available on this node", v->name);
    if (elsewhere != 0) {
        err_hint(c->err, "run the command on node '%s'", c->view.s->node[elsewhere].name);
    } else {
        err_hint(c->err, "for details: clusterctl volume show %s", v->name);
    }
    return RC_REFUSED;
}

static void put_storage_access(const struct state *s, const struct volume *v, struct json_object *o)
{
    const struct volume *lock = storage_has_capabilities(v, STORAGE_ACTIVATE) ? lvm_lock_volume(s, v) : NULL;

    put_text(o, "storage", v->source);
    put_text(o, "secret", v->secret);
    put_text(o, "lock_volume", lock != NULL ? lock->path : NULL);
}

/* Chooses the volume for the VM's files, and for the record of the creation. Returns NULL with c->err set. */
static const struct volume *choose_home_volume(struct call *c, const struct volume *v)
{
    const struct volume *home = volume_has_files(v) ? v : first_directory_volume(c->view.s);

    if (home == NULL) {
        (void)err_set(c->err, RC_REFUSED,
                      "to create disks on volume '%s', the cluster also needs a directory volume", v->name);
        err_hint(c->err, "add one: clusterctl volume add NAME --source PATH");
        return NULL;
    }
    if (storage_has_capabilities(v, STORAGE_ACTIVATE) &&
        !volume_locks_verified(lvm_lock_volume(c->view.s, v),
                               lvm_lock_volume(c->view.s, v)->online & view_nodes_online(c->view.s))) {
        (void)err_set(c->err, RC_BUSY,
                      "creating logical volumes needs working file locks, but those of volume '%s' are not "
                      "verified (D6)",
                      lvm_lock_volume(c->view.s, v)->name);
        err_hint(c->err,
                 "if a node or the volume has just come online, try again in a few seconds; locks are never "
                 "verified on GlusterFS; to check: clusterctl volume show %s",
                 lvm_lock_volume(c->view.s, v)->name);
        return NULL;
    }
    return home == v || is_usable_here(&c->view, home) || check_volume(c, home) == 0 ? home : NULL;
}

/* ---- defaults for a new VM ---- */

/* Software emulation is the last resort, for a cluster in which no node has reported KVM. */
static const char *choose_domain_type(const struct state *s)
{
    bool has_qemu = false;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const char *offers = node_reported_host_features(s, id);

        if (offers_contain_key_value(offers, "guest", "x86_64/kvm")) {
            return "kvm";
        }
        has_qemu = has_qemu || offers_contain_key_value(offers, "guest", "x86_64/qemu");
    }
    return has_qemu ? "qemu" : "kvm";
}

static bool have_nodes_reported_features(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((view_nodes_online(s) & NODE_BIT(id)) != 0 && node_reported_host_features(s, id)[0] == '\0') {
            return false;
        }
    }
    return true;
}

/* Maps each network, such as "bridge:br0", to the number of VMs that use it. */
static struct json_object *count_vms_by_network(const struct state *s)
{
    struct json_object *counts = json_object_new_object();

    for (unsigned i = 0; i < s->vms; i++) {
        for (unsigned k = 0; k < s->vm[i]->networks; k++) {
            const char *network = s->vm[i]->network[k];

            put_int(counts, network, json_object_get_int64(get_json(counts, network)) + 1);
        }
    }
    return counts;
}

static int handle_disks_target(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct node *self = state_node(s, c->view.world.self);
    const struct volume *v, *home;

    if (!c->view.quorate || self == NULL) {
        return refuse_without_quorum(c);
    }
    if (!shell_is_up_to_date(c->ctx->shell)) {
        return err_set(c->err, RC_BUSY, "this node is still joining the cluster");
    }
    if (state_awaits_upgrade(s)) {
        (void)err_set(c->err, RC_BUSY, "the cluster has not finished its upgrade");
        err_hint(c->err, "to see what it is waiting for: clusterctl status");
        return RC_BUSY;
    }
    v = choose_volume(c, arg_text(c, "near"));
    home = v != NULL && check_volume(c, v) == 0 ? choose_home_volume(c, v) : NULL;
    if (home == NULL) {
        return c->err->rc;
    }
    *result = answer_wrap("volume", json_object_new_string(v->name));
    put_text(*result, "home", home->path);
    if (home != v) {
        put_storage_access(s, v, *result);
    }
    put_bool(*result, "disk_sets", true); /* for the programs of 1.2.0 */
    put_int(*result, "node", self->id);
    put_text(*result, "node_name", self->name);
    put_text(*result, "boot", self->boot);
    put_int(*result, "index", (int64_t)s->index);
    put_text(*result, "domain_type", choose_domain_type(s));
    put_bool(*result, "features_known", have_nodes_reported_features(s));
    put_json(*result, "networks", count_vms_by_network(s));
    return 0;
}

/* ---- the operation (docs/dev/creation.md) ---- */

static node_set find_nodes_that_can_read(const struct state *s, const struct vm *vm)
{
    node_set nodes = vm->claims != 0 ? NODE_BIT(vm->claim[0].node) : ~(node_set)0;

    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        if (v != NULL) {
            nodes &= volume_usable_nodes(v);
        }
    }
    return nodes;
}

/* Such a node is about to be rebooted. A drained node that has never run VMs may exist only to vote. */
static bool is_in_maintenance(const struct node *n)
{
    return n->mode != MODE_ACTIVE && n->has_run_vms;
}

/* Prefers active nodes, and among equals this one. If no node is suitable, the worker here explains why.
 * `original` is the VM whose disks are read, or NULL. */
static const struct node *choose_worker_node(const struct call *c, const struct volume *v,
                                             const struct vm *original)
{
    const struct state *s = c->view.s;
    const uint32_t self = c->view.world.self;
    node_set able = v != NULL ? view_nodes_online(s) & volume_verified_nodes(v) : 0, active = 0, idle = 0;

    if (v != NULL && !volume_has_files(v) && first_directory_volume(s) != NULL) {
        able &= volume_verified_nodes(first_directory_volume(s));
    }
    if (original != NULL) {
        able &= find_nodes_that_can_read(s, original);
    }
    for (; able != 0; able &= able - 1) {
        const struct node *n = &s->node[node_set_first(able)];

        active |= n->mode == MODE_ACTIVE ? NODE_BIT(n->id) : 0;
        idle |= !is_in_maintenance(n) ? NODE_BIT(n->id) : 0;
    }
    able = active != 0 ? active : idle;
    return &s->node[able == 0 || (able & NODE_BIT(self)) != 0 ? self : node_set_first(able)];
}

static int check_workers_can_run(struct call *c)
{
    if (!c->ctx->runs_workers) {
        (void)err_set(c->err, RC_DENIED, "it requires root, because this daemon starts no workers");
        err_hint(c->err, "run the command again with sudo");
        return RC_DENIED;
    }
    return 0;
}

/* Such an order can name any file of the host. */
static int check_may_send_command_line(struct call *c)
{
    if (c->token != NULL) {
        return err_set(c->err, RC_DENIED, "a token can create only from templates, and empty disks");
    }
    return check_workers_can_run(c);
}

static int handle_creation_plan(struct call *c, struct json_object **result)
{
    const char *near = arg_text(c, "near");
    const struct vm *original = near != NULL && arg_flag(c, "copies") ? state_vm(c->view.s, near) : NULL;
    const struct node *self = state_node(c->view.s, c->view.world.self), *n;
    const struct volume *v;

    if (!c->view.quorate || self == NULL) {
        return refuse_without_quorum(c);
    }
    if (check_may_send_command_line(c) != 0) {
        return c->err->rc;
    }
    v = choose_volume(c, near);
    n = arg_flag(c, "here") ? self : choose_worker_node(c, v, original);
    *result = answer_wrap("node", json_object_new_string(n->name));
    put_bool(*result, "local", n == self);
    put_text(*result, "volume", v != NULL ? v->name : NULL);
    return 0;
}

static int handle_creation_exchange(struct call *c, struct json_object **result)
{
    (void)result;
    if (check_may_send_command_line(c) != 0) {
        return c->err->rc;
    }
    put_int(c->args, "uid", c->ctx->uid);
    shell_ask(c->ctx->shell, c->request, arg_node(c, "node")->id, "creation",
              json_object_to_json_string_ext(c->args, JSON_C_TO_STRING_PLAIN), EXCHANGE_MS);
    return REQUEST_DEFERRED;
}

static int fill_worker_node(struct call *c, const struct node *n)
{
    if (is_in_maintenance(n)) {
        (void)err_set(c->err, RC_REFUSED, "only node '%s' can do the work, but it is %s", n->name,
                      node_mode_key(n->mode));
        err_hint(c->err,
                 "run the command on an active node that can read the source, or first run: "
                 "clusterctl node resume %s",
                 n->name);
        return RC_REFUSED;
    }
    c->event.node = n->id;
    return 0;
}

static int handle_creation_begin(struct call *c, struct json_object **result)
{
    int rc = check_may_send_command_line(c);

    (void)result;
    text_copy(c->event.subject, sizeof c->event.subject, arg_text(c, "vm"));
    rc = rc != 0 ? rc : fill_worker_node(c, arg_node(c, "node"));
    rc = rc != 0 ? rc : fill_word(c, "command");
    return rc != 0 ? rc : fill_word(c, "order");
}

static int handle_creation_name(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    return rc != 0 ? rc : fill_number(c, "disk_bytes");
}

/* ---- a creation from typed fields ---- */

/* The template, or the VM that gets a disk. */
static const char *name_of_existing_vm(const struct call *c)
{
    return arg_text(c, arg_flag(c, "add_disk") ? "vm" : "template");
}

static int check_cluster_takes_typed_creation(struct call *c)
{
    if (!c->view.quorate || state_node(c->view.s, c->view.world.self) == NULL) {
        return refuse_without_quorum(c);
    }
    if (c->view.s->level < CREATION_KEY_LEVEL) {
        return refuse_level(c->err, "--idempotency-key", CREATION_KEY_LEVEL, c->view.s->level);
    }
    return check_workers_can_run(c);
}

/* An order that cannot be sent must not begin an operation. */
static int check_order_size(struct call *c, const char *order_id, const struct volume *v)
{
    g_autofree char *delivery = typed_creation_build_delivery(c, order_id, v->name);

    return strlen(delivery) <= EVENT_TEXT_MAX
               ? 0
               : err_set(c->err, RC_BAD_INPUT, "the SSH keys or the user data are too large");
}

/* What the core needs for a role's quotas. `template` is NULL for a disk. */
static int fill_resources(struct call *c, const struct vm *template, const struct volume *v)
{
    int rc = event_put(&c->event, "volume", v->name);

    rc = rc != 0 ? rc : fill_number(c, "disk_bytes");
    if (rc != 0 || template == NULL) {
        return rc;
    }
    rc = event_putf(&c->event, "memory_mib", "%" PRIu64, arg_number(c, "memory_mib", template->memory_mib));
    rc = rc != 0 ? rc : event_putf(&c->event, "cpus", "%" PRIu64, arg_number(c, "cpus", template->cpus));
    rc = rc != 0 ? rc : fill_word(c, "network");
    rc = rc != 0 ? rc : fill_word(c, "tags");
    return rc != 0 ? rc : fill_word(c, "template");
}

static int fill_new_creation(struct call *c)
{
    const struct vm *vm = state_vm(c->view.s, name_of_existing_vm(c));
    const struct vm *template = arg_flag(c, "add_disk") ? NULL : vm;
    g_autofree char *order_id = g_strdup_printf("%0*x", CREATION_ID_LENGTH, g_random_int());
    const struct volume *v;
    int rc;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", name_of_existing_vm(c));
    }
    if (template != NULL && !vm_is_template(template) && !arg_flag(c, "clone")) {
        return err_set(c->err, RC_REFUSED, "VM '%s' is not a template", template->name);
    }
    v = choose_volume(c, vm->name);
    if (v == NULL) {
        return c->err->rc;
    }
    rc = check_order_size(c, order_id, v);
    rc = rc != 0 ? rc : fill_worker_node(c, choose_worker_node(c, v, template));
    rc = rc != 0 ? rc : fill_resources(c, template, v);
    rc = rc != 0 ? rc : event_put(&c->event, "command", typed_creation_command(c));
    return rc != 0 ? rc : event_put(&c->event, "order", order_id);
}

/* Only core_apply() can tell a repetition for sure. One that is known here needs no template or node. */
static int handle_creation_request(struct call *c, struct json_object **result)
{
    const struct creation_key key = typed_creation_key(c);
    int rc = check_cluster_takes_typed_creation(c);

    rc = rc != 0 ? rc : typed_creation_check(c);
    rc = rc != 0 ? rc : fill_subject(c, result);
    rc = rc != 0 ? rc : event_put(&c->event, "key", key.id);
    rc = rc != 0 ? rc : event_put(&c->event, "digest", key.digest);
    return rc != 0 || create_knows_key(c->view.s, key.id) ? rc : fill_new_creation(c);
}

/* The digest proves that the cluster has admitted exactly these fields, and for this caller. */
static int handle_creation_order(struct call *c, struct json_object **result)
{
    const struct op *o = state_op(c->view.s, arg_number(c, "op", 0));
    g_autofree char *delivery = NULL;
    const struct volume *v;

    (void)result;
    if (o == NULL || strcmp(o->creation_key.digest, typed_creation_key(c).digest) != 0) {
        return refuse_unknown_operation(c);
    }
    if (o->state >= OPS_DONE || o->phase == CREATE_COMMITTED) {
        return 0;
    }
    v = choose_volume(c, name_of_existing_vm(c));
    if (v == NULL) {
        return c->err->rc;
    }
    delivery = typed_creation_build_delivery(c, o->order, v->name);
    shell_ask(c->ctx->shell, c->request, o->node, "creation", delivery, EXCHANGE_MS);
    return REQUEST_DEFERRED;
}

/* ---- the cleanup (agents/create/pending.h) ---- */

static int handle_disks_volumes(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    struct json_object *paths = json_object_new_array();

    for (unsigned i = 0; i < s->volumes && !state_awaits_upgrade(s); i++) {
        if (volume_has_files(s->volume[i]) && is_usable_here(&c->view, s->volume[i])) {
            append_text(paths, s->volume[i]->path);
        }
    }
    *result = answer_wrap("volumes", paths);
    return 0;
}

/* D14. The caller has made sure that no process on this host is working on the disks. */
static int handle_disks_pending(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    const struct disk_creator creator = {(uint32_t)arg_number(c, "node", 0), arg_text(c, "boot"),
                                         arg_number(c, "index", 0)};
    struct json_object *disks = arg_get(c, "disks");
    const struct volume *v = list_length(disks) > 0 ? vm_volume(s, text_at(disks, 0)) : NULL;
    bool used = false;

    for (size_t i = 0; i < list_length(disks) && !used; i++) {
        used = new_disk_is_used(s, arg_text(c, "uuid"), text_at(disks, i));
    }
    *result = answer_wrap("used", json_object_new_boolean(used));
    put_bool(*result, "abandoned",
             !used && view_allows_work(&c->view) && v != NULL && is_usable_here(&c->view, v) &&
                 shell_knows_creator_has_ended(c->ctx->shell, &creator));
    if (v != NULL && !volume_has_files(v)) {
        put_storage_access(s, v, *result);
    }
    return 0;
}

const struct handler new_disks_handlers[] = {
    {"disks target", EV_NONE, handle_disks_target},
    {"disks volumes", EV_NONE, handle_disks_volumes},
    {"disks pending", EV_NONE, handle_disks_pending},
    {"creation plan", EV_NONE, handle_creation_plan},
    {"creation exchange", EV_NONE, handle_creation_exchange},
    {"creation begin", EV_CMD_CREATE, handle_creation_begin},
    {"creation name", EV_CMD_CREATE, handle_creation_name},
    {"creation request", EV_CMD_CREATE, handle_creation_request},
    {"creation order", EV_NONE, handle_creation_order},
    {.name = NULL},
};
