/* view_object.c - builds the JSON documents for nodes, VMs, volumes, fence devices and rules. */
#include "common/secret.h"
#include "core/node/failure.h"
#include "core/volume/default_volume.h"
#include "core/vm/processor.h"
#include "service/view_fence.h"
#include "service/backup.h"
#include "core/vm/condition.h"
#include "service/view_impl.h"
#include "service/view_load.h"
#include "service/view_state.h"
#include "core/volume/volume_identity.h"
#include "core/vm/template.h"
#include "core/volume/lock_test.h"

#include <string.h>

/* ---- nodes ---- */

static void put_node_details(const struct view *v, const struct node *n, struct json_object *o)
{
    struct json_object *vms = json_object_new_array(), *fences = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        if (vm_claim(v->s->vm[i], n->id) != NULL || v->s->vm[i]->owner == n->id) {
            append_text(vms, v->s->vm[i]->name);
        }
    }
    for (unsigned i = 0; i < v->s->fences; i++) {
        if ((v->s->fence[i]->nodes & NODE_BIT(n->id)) != 0) {
            append_text(fences, v->s->fence[i]->name);
        }
    }
    view_put(o, "vm_names", vms);
    view_put(o, "fences", fences);
    view_put_fields(v, o, &node_type, n);
    view_put(o, "takeover_ms", n->armed_ms != 0 ? json_object_new_int64(core_takeover_ms(v->s, n)) : NULL);
    view_put_int(o, "fence_tries", n->fence_tries);
    view_put_bool(o, "unsteady", n->unsteady);
    view_put_bool(o, "declared_off", failure_has_stopped_host(n));
    view_put_text(o, "migration", n->no_live ? "off" : "auto");
    view_put_recent_and_long_term_load(o, view_node_load_series(v, n), true);
    view_put(o, "why", view_explain_node(v, n));
}

struct json_object *view_node(const struct view *v, const struct node *n, bool full)
{
    struct json_object *o = json_object_new_object();

    view_put_text(o, "name", n->name);
    view_put_int(o, "id", n->id);
    view_put_state(o, view_node_state(v, n));
    view_put_text(o, "mode", node_mode_key(n->mode));
    view_put_text(o, "zone", n->zone);
    view_put_text(o, "power", view_node_power_state_name(n));
    view_put_int(o, "memory_mib", node_memory_mib(v->s, n));
    view_put_int(o, "memory_used_mib", node_memory_used_mib(v->s, n->id));
    view_put_int(o, "cpus", n->cpus);
    view_put_int(o, "cpus_used", node_vcpus_used(v->s, n->id));
    view_put_int(o, "vms", view_vms_on(v->s, n->id));
    view_put_id(o, "operation", n->op);
    view_put_text(o, "error", n->error);
    view_put_time(o, "drill_passed", n->drill.passed_ms);
    view_put_time(o, "last_failure", n->failure.time_ms);
    view_put_text(o, "off_by", failure_key(n->failure.by));
    if (full) {
        put_node_details(v, n, o);
    }
    return o;
}

struct json_object *view_nodes(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (state_node(v->s, id) != NULL) {
            append_json(list, view_node(v, state_node(v->s, id), false));
        }
    }
    return list;
}

/* ---- VMs ---- */

static struct json_object *settings_to_json(const struct option_row *rows, unsigned n, const void *settings)
{
    struct json_object *o = json_object_new_object();
    char text[OPTION_TEXT_SIZE];

    for (unsigned i = 0; i < n; i++) {
        option_text(&rows[i], settings, text, sizeof text);
        view_put_text(o, rows[i].key, text);
    }
    return o;
}

static struct json_object *vm_claims_to_json(const struct view *v, const struct vm *vm)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < vm->claims; i++) {
        struct json_object *o = json_object_new_object();

        view_put(o, "node", view_node_name(v, vm->claim[i].node));
        view_put_text(o, "observed", obs_key(vm->claim[i].obs));
        append_json(list, o);
    }
    return list;
}

static struct json_object *strings_to_json_array(const char *first_string, size_t stride, unsigned n)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < n; i++) {
        append_text(list, first_string + i * stride);
    }
    return list;
}

static struct json_object *unexpected_stop_to_json(const struct view *v, const struct vm_end *end)
{
    struct json_object *o = json_object_new_object();

    view_put_time(o, "time", end->time_ms);
    view_put(o, "node", view_node_name(v, end->node));
    view_put_text(o, "cause", end->cause);
    view_put_text(o, "text", end->text);
    return o;
}

/* Adds the VM's status fields that were introduced with feature level 3, such as a needed restart, the
 * guest's state and the last unexpected stop. */
static void put_vm_health_and_restart_status(const struct view *v, const struct vm *vm, struct json_object *o)
{
    char why[TEXT_SIZE], gives[TEXT_SIZE];
    node_set to;
    bool tied = vm_is_tied(v->s, vm, &to, why);

    view_put_text(o, "start_after", vm->set.start_after);
    view_put_text(o, "restart_needed", vm->restart);
    view_put_text(o, "restart_gives", vm_cpu_model_changes_on_restart(v->s, vm, gives) ? gives : NULL);
    view_put_bool(o, "taking_over", vm->found);
    view_put_bool(o, "suspended", vm->suspended);
    if (vm->condition != CONDITION_NORMAL) {
        view_put_text(o, "condition", condition_key(vm));
        view_put_time(o, "condition_since", vm->condition_ms);
    }
    view_put_text(o, "guest", guest_key(vm));
    view_put_time(o, "guest_since", vm->guest_ms);
    if (vm->set.check[0] != '\0') {
        view_put(o, "check", view_app_check(v, vm));
    }
    if (vm->set.hook[0] != '\0' || vm->hook.step != HOOK_IDLE) {
        view_put(o, "hook", view_hook(vm));
    }
    view_put(o, "ended", vm->end.time_ms != 0 ? unexpected_stop_to_json(v, &vm->end) : NULL);
    view_put_text(o, "next", vm->next != NULL ? vm->next->left : NULL);
    view_put(o, "tied_to", tied ? view_node_names(v, to) : NULL);
    view_put_text(o, "tied_why", tied ? why : NULL);
}

/* Lists the VM's files that are being moved or await deletion after a move. Returns NULL if there are
 * none. */
static struct json_object *moving_files_to_json(const struct vm_copy *c)
{
    static const char *const keys[] = {
        [COPIED_NOT] = "copying", [COPIED] = "copied", [COPIED_LATER] = "later", [COPIED_WASTE] = "copied"};
    struct json_object *list = c != NULL ? json_object_new_array() : NULL;

    for (unsigned i = 0; c != NULL && i < c->files; i++) {
        struct json_object *o = json_object_new_object();

        view_put_text(o, "from", c->file[i].from);
        view_put_text(o, "to", c->file[i].to);
        view_put_text(o, "state", keys[c->file[i].is]);
        append_json(list, o);
    }
    return list;
}

static struct json_object *linked_clones_to_json(const struct state *s, const struct vm *vm)
{
    struct json_object *names = json_object_new_array();

    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_is_linked_clone_of(s->vm[i], vm)) {
            append_text(names, s->vm[i]->name);
        }
    }
    return names;
}

static void put_vm_show_details(const struct view *v, const struct vm *vm, struct json_object *o)
{
    struct json_object *backup = view_backup(v, vm);
    const struct option_row *rows;
    unsigned n;

    view_put_text(o, "uuid", vm->uuid);
    view_put(o, "disks", strings_to_json_array((const char *)vm->disk, sizeof vm->disk[0], vm->disks));
    view_put(o, "networks",
             strings_to_json_array((const char *)vm->network, sizeof vm->network[0], vm->networks));
    rows = vm_setting_rows(&n);
    view_put(o, "settings", settings_to_json(rows, n, &vm->set));
    if (vm_is_template(vm)) {
        view_put(o, "linked_clones", linked_clones_to_json(v->s, vm));
    }
    view_put(o, "ready_after_ms",
             vm->check.boot.took_ms != 0 ? json_object_new_int64(vm->check.boot.took_ms) : NULL);
    view_put(o, "home", view_node_name(v, vm->home));
    view_put(o, "claims", vm_claims_to_json(v, vm));
    view_put_text(o, "saved_state", vm->saved.tag ? vm->saved.path : NULL);
    if (vm->saved.tag == 0 && vm->saved.path[0] != '\0' && vm->claims == 0) {
        view_put_text(o, "discarded_state", vm->saved.path);
    }
    view_put(o, "moving_files", moving_files_to_json(vm->copy));
    view_put_text(o, "abroad", vm->abroad != ABROAD_NO ? vm->abroad_uri : NULL);
    view_put_text(o, "abroad_why", vm->abroad_text);
    view_put(o, "replica", view_replica(v, vm));
    if (backup != NULL) {
        view_put(o, "backup", backup);
    }
    view_put_recent_and_long_term_load(o, view_vm_load_series(v, vm), false);
    view_put_fields(v, o, &vm_type, vm);
}

struct json_object *view_vm(const struct view *v, const struct vm *vm, bool full)
{
    const struct shown_state state = view_vm_state(v, vm);
    struct json_object *o = json_object_new_object();

    view_put_text(o, "name", vm->name);
    view_put_state(o, state);
    view_put_bool(o, "ready", view_vm_is_ready(v, vm, state));
    view_put(o, "node", view_node_name(v, vm_where(v->s, vm)));
    view_put(o, "owner", view_node_name(v, vm->owner));
    view_put_text(o, "wanted", vm_wanted_key(vm->wanted));
    view_put_text(o, "priority", priority_key((enum priority)vm->set.priority));
    view_put_int(o, "memory_mib", vm->memory_mib);
    view_put_int(o, "cpus", vm->cpus);
    view_put_id(o, "operation", vm->op);
    view_put_text(o, "error", vm->error);
    if (vm_is_template(vm)) {
        view_put_bool(o, "template", true);
    }
    if (vm->set.tags[0] != '\0') {
        view_put(o, "tags", view_name_list(vm->set.tags));
    }
    put_vm_health_and_restart_status(v, vm, o);
    if (full) {
        put_vm_show_details(v, vm, o);
    }
    return o;
}

struct json_object *view_vms(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        append_json(list, view_vm(v, v->s->vm[i], false));
    }
    return list;
}

/* ---- volumes ---- */

/* `all` are the nodes that should have it. */
static const char *volume_state_name(const struct volume *vol, node_set all)
{
    node_set online = volume_verified_nodes(vol);

    if (vol->removing) {
        return "removing";
    }
    if (((online & all) == all && all != 0) || (volume_is_exclusive(vol) && online != 0)) {
        return "online";
    }
    return (online & all) != 0 ? "partial" : "offline";
}

node_set volume_missing(const struct state *s, const struct volume *vol)
{
    return volume_is_exclusive(vol) ? 0 : view_nodes_online(s) & ~volume_verified_nodes(vol);
}

bool volume_locks_verified(const struct volume *vol, node_set online)
{
    if (online == 0) {
        return false;
    }
    for (uint32_t a = 1; a <= NODES_MAX; a++) {
        if ((online & NODE_BIT(a)) != 0 &&
            (vol->proven[a] & online & ~NODE_BIT(a)) != (online & ~NODE_BIT(a))) {
            return false;
        }
    }
    return true;
}

/* Lists the agents that mount an exclusive volume, with one string per name or parameter (D5). */
static struct json_object *volume_agents_to_json(const struct view *v, const struct volume *vol)
{
    struct json_object *list = json_object_new_array();
    const char *at = vol->agents;
    char line[OCF_AGENTS_SIZE];

    while (ocf_agents_read_next_line(&at, line, sizeof line)) {
        if (v->read_only) {
            secret_mask_agent_line(line, sizeof line);
        }
        append_text(list, line);
    }
    return list;
}

/* Lists the VMs whose saved state depends on the volume's files, if there are any. */
static void put_saved_vms(const struct state *s, const struct volume *vol, struct json_object *o)
{
    AUTO_JSON struct json_object *names = json_object_new_array();

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm_is_saved(vm) && (view_is_on_volume(s, vm, vol) || vm_volume(s, vm->saved.path) == vol)) {
            append_text(names, vm->name);
        }
    }
    if (json_object_array_length(names) > 0) {
        view_put(o, "saved_vms", STEAL(names));
    }
}

struct json_object *view_volume(const struct view *v, const struct volume *vol, bool full)
{
    struct json_object *o = json_object_new_object();
    const node_set nodes = view_nodes_known_online(v);
    const node_set online = volume_verified_nodes(vol) & nodes;

    view_put_text(o, "name", vol->name);
    view_put_text(o, "type", vol->type);
    view_put_text(o, "path", vol->path);
    view_put_text(o, "state", volume_state_name(vol, nodes));
    view_put(o, "owner", view_node_name(v, node_set_first(online)));
    view_put_int(o, "size_bytes", vol->size_bytes);
    view_put_int(o, "free_bytes", vol->free_bytes);
    view_put(o, "nodes", view_node_names(v, online));
    view_put_text(o, "source", vol->source);
    if (vol->secret[0] != '\0') {
        view_put_text(o, "secret", vol->secret);
    }
    view_put_text(o, "error", vol->error);
    view_put_fields(v, o, &volume_type, vol);
    if (volume_is_exclusive(vol)) {
        view_put(o, "agents", volume_agents_to_json(v, vol));
        view_put(o, "may_be_mounted_on", view_node_names(v, vol->held));
    }
    if (default_volume(v->s, v->world.self) != NULL &&
        strcmp(default_volume(v->s, v->world.self), vol->name) == 0) {
        view_put_bool(o, "default", true);
    }
    if (full) {
        struct json_object *vms = json_object_new_array();

        for (unsigned i = 0; i < v->s->vms; i++) {
            if (view_is_on_volume(v->s, v->s->vm[i], vol)) {
                append_text(vms, v->s->vm[i]->name);
            }
        }
        view_put(o, "vm_names", vms);
        view_put_int(o, "copy_rate", vol->copy_rate);
        view_put_text(o, "drains_to", vol->drains_to);
        view_put(o, "missing_on", view_node_names(v, volume_missing(v->s, vol)));
        view_put(o, "different_on", view_node_names(v, vol->id.different));
        put_saved_vms(v->s, vol, o);
        view_put_text(o, "owner_cluster", vol->id.owner);
        view_put_int(o, "nonce", vol->id.current);
        view_put_bool(o, "locks_proven", volume_locks_verified(vol, online));
        if (lock_test_is_on_demand(v->s, vol)) {
            view_put_bool(o, "locks_on_demand", true);
        }
        if (!volume_has_files(vol)) {
            view_put_bool(o, "disk_locks_proven", view_disk_locks_proven(v->s, online));
        }
    }
    return o;
}

struct json_object *view_volumes(const struct view *v)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->volumes; i++) {
        append_json(list, view_volume(v, v->s->volume[i], false));
    }
    return list;
}

/* ---- fence devices and rules ---- */

struct json_object *view_fence(const struct view *v, const struct fence_device *f, bool secrets)
{
    struct json_object *o = json_object_new_object(), *params = json_object_new_object();

    view_put_fields(v, o, &fence_type, f);
    view_put_fence_verification(v, f, o);
    for (unsigned i = 0; i < f->params; i++) {
        const char *value = f->param[i].value;

        view_put(params, f->param[i].key,
                 json_object_new_string(
                     secrets ? value : secret_value_or_mask(SECRET_FENCE, f->param[i].key, value)));
    }
    view_put(o, "parameters", params);
    return o;
}

struct json_object *view_rule(const struct view *v, const struct rule *r)
{
    struct json_object *o = json_object_new_object(), *vms = json_object_new_array();

    for (unsigned i = 0; i < r->vms; i++) {
        append_text(vms, r->vm[i]->name);
    }
    view_put_id(o, "id", r->id);
    view_put_text(o, "kind", rule_kind_key(r->kind));
    view_put(o, "vms", vms);
    view_put_fields(v, o, &rule_type, r);
    return o;
}
