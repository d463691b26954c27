/* serve_new_disks.c - handles the requests of commands that create disks, and of the cleanup after them. */
#include "service/handler.h"

#include <string.h>

#include "common/disk_set.h"
#include "common/new_disks.h"
#include "core/site/site.h"
#include "core/vm/new_disks.h"
#include "core/vm/processor.h"
#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"
#include "domain/features.h"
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

static const struct volume *find_preferred_volume(const struct call *c)
{
    const struct state *s = c->view.s;
    const char *vm = arg_text(c, "near"), *disk = arg_text(c, "near_disk");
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

/* Returns NULL with c->err set. */
static const struct volume *choose_volume(struct call *c)
{
    const struct state *s = c->view.s;
    const char *name = arg_text(c, "volume");
    const struct volume *v = name == NULL ? find_preferred_volume(c) : NULL;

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
                 "locks are verified automatically, but never on GlusterFS; to check: "
                 "clusterctl volume show %s",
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
    v = choose_volume(c);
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

/* Such a node is about to be rebooted. A drained node that has never run VMs only votes. */
static node_set find_nodes_in_maintenance(const struct state *s)
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        nodes |= n != NULL && n->mode != MODE_ACTIVE && n->has_run_vms ? NODE_BIT(id) : 0;
    }
    return nodes;
}

/* Prefers this node. If no node is suitable, the worker here explains why. */
static uint32_t choose_worker_node(const struct call *c, const struct volume *v)
{
    const struct state *s = c->view.s;
    const char *near = arg_text(c, "near");
    const struct vm *original = near != NULL && arg_flag(c, "copies") ? state_vm(s, near) : NULL;
    node_set nodes;

    if (v == NULL || arg_flag(c, "here")) {
        return c->view.world.self;
    }
    nodes = view_nodes_online(s) & volume_verified_nodes(v) & ~find_nodes_in_maintenance(s);
    if (!volume_has_files(v) && first_directory_volume(s) != NULL) {
        nodes &= volume_verified_nodes(first_directory_volume(s));
    }
    if (original != NULL) {
        nodes &= find_nodes_that_can_read(s, original);
    }
    return nodes == 0 || (nodes & NODE_BIT(c->view.world.self)) != 0 ? c->view.world.self
                                                                     : node_set_first(nodes);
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

static int handle_creation_plan(struct call *c, struct json_object **result)
{
    const struct volume *v;
    uint32_t node;

    if (!c->view.quorate || state_node(c->view.s, c->view.world.self) == NULL) {
        return refuse_without_quorum(c);
    }
    if (check_workers_can_run(c) != 0) {
        return c->err->rc;
    }
    v = choose_volume(c);
    node = choose_worker_node(c, v);
    *result = answer_wrap("node", json_object_new_string(c->view.s->node[node].name));
    put_bool(*result, "local", node == c->view.world.self);
    put_text(*result, "volume", v != NULL ? v->name : NULL);
    return 0;
}

static int handle_creation_exchange(struct call *c, struct json_object **result)
{
    (void)result;
    if (check_workers_can_run(c) != 0) {
        return c->err->rc;
    }
    put_int(c->args, "uid", c->ctx->uid);
    shell_ask(c->ctx->shell, c->request, arg_node(c, "node")->id, "creation",
              json_object_to_json_string_ext(c->args, JSON_C_TO_STRING_PLAIN), EXCHANGE_MS);
    return REQUEST_DEFERRED;
}

static int handle_creation_begin(struct call *c, struct json_object **result)
{
    const struct node *n = arg_node(c, "node");
    int rc = fill_word(c, "command");

    (void)result;
    if ((find_nodes_in_maintenance(c->view.s) & NODE_BIT(n->id)) != 0) {
        (void)err_set(c->err, RC_REFUSED, "only node '%s' can do the work, but it is %s", n->name,
                      node_mode_key(n->mode));
        err_hint(c->err,
                 "run the command on an active node that can read the source, or first run: "
                 "clusterctl node resume %s",
                 n->name);
        return RC_REFUSED;
    }
    text_copy(c->event.subject, sizeof c->event.subject, arg_text(c, "vm"));
    c->event.node = n->id;
    return rc != 0 ? rc : fill_word(c, "order");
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
    {"creation name", EV_CMD_CREATE, fill_subject},
    {.name = NULL},
};
