/* serve_site.c - handles the `site` and `replica` requests, including those from the replication service. */
#include "service/handler.h"

#include <stdio.h>
#include <string.h>

#include "core/volume/default_volume.h"
#include "core/exclusive/exclusive.h"
#include "core/vm/images.h"
#include "common/clock.h"
#include "core/site/site.h"
#include "core/vm/rename.h"
#include "core/volume/storage_driver.h"
#include "service/backup.h"
#include "service/view_impl.h"
#include "core/volume/volume_identity.h"

/* ---- sites ---- */

/* Adds the addresses at which another site reaches this cluster: each node's first corosync address. */
static void add_node_addresses_to_json(const struct view *v, struct json_object *o)
{
    struct json_object *list = json_object_new_array();

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(v->s, id);

        if (n != NULL && n->address[0] != '\0') {
            append_json(list, json_object_new_string_len(n->address, (int)strcspn(n->address, ",")));
        }
    }
    view_put(o, "addresses", list);
}

static int handle_site_list(struct call *c, struct json_object **result)
{
    struct json_object *here = json_object_new_object();

    *result = answer_wrap("sites", view_sites(&c->view));
    view_put_text(here, "name", c->view.cluster);
    view_put_int(here, "port", c->ctx->replica_port);
    add_node_addresses_to_json(&c->view, here);
    view_put(*result, "here", here);
    return 0;
}

/* Adds the request's argument `arg_name` to the event under the key `event_key`. That key must begin with
 * "param.", which keeps the value out of the log. */
static int add_secret_arg_to_event(struct call *c, const char *arg_name, const char *event_key)
{
    return arg_text(c, arg_name) == NULL ? 0 : event_put(&c->event, event_key, arg_text(c, arg_name));
}

/* Chooses the volume for a site's replicas: the site's current volume, or else the default volume. */
static int add_default_replica_volume_to_event(struct call *c)
{
    const struct site *site = state_site(c->view.s, c->event.subject);
    const char *name = site != NULL && site->volume[0] != '\0' ? site->volume : default_volume(c->view.s, 0);

    if (name == NULL) {
        (void)err_set(c->err, RC_USAGE, "no volume was given for the replicas");
        err_hint(c->err, "add --volume VOLUME, or set the option default_volume");
        return RC_USAGE;
    }
    return event_put(&c->event, "volume", name) != 0 ? err_set(c->err, RC_NO_MEMORY, "out of memory") : 0;
}

/* Chooses the directory volume that accompanies an LVM or Ceph volume. Returns NULL if there is none. */
static const struct volume *default_index_volume(const struct state *s, const struct site *site,
                                                 const struct volume *disks)
{
    const struct site *other = site_storing_replicas_on_lvm(s, site);

    if (site != NULL && site->volume[0] != '\0') { /* where the site's existing replicas are */
        return site_directory_volume(s, site);
    }
    if (other != NULL && storage_has_capabilities(disks, STORAGE_ACTIVATE)) {
        return site_directory_volume(s, other);
    }
    return first_directory_volume(s);
}

/* D6: a file lock on the index volume keeps two nodes from changing the volume group at the same time. */
static int check_locks_are_verified(struct call *c, const struct volume *v)
{
    node_set nodes = v->online & view_nodes_online(c->view.s);

    /* `config apply`, which names the peer, may have just added the volume, so only a failure counts. */
    if (arg_text(c, "peer") != NULL && (nodes & v->unproven) == 0) {
        return 0;
    }
    if (nodes == 0 || volume_locks_verified(v, nodes)) {
        return 0;
    }
    (void)err_set(c->err, RC_REFUSED,
                  "replicas on LVM need working file locks, but those of volume '%s' are not verified (D6)",
                  v->name);
    err_hint(c->err,
             "wait until the locks are verified (clusterctl volume show %s), or choose another directory "
             "volume with --index-volume",
             v->name);
    return RC_REFUSED;
}

/* If the replicas are to be stored on LVM or Ceph, completes the event with their index volume. */
static int add_index_volume_to_event(struct call *c)
{
    const struct state *s = c->view.s;
    const struct volume *disks = state_volume(s, event_get(&c->event, "volume")), *index;
    const char *given = arg_text(c, "index_volume");

    if (disks == NULL || volume_has_files(disks) || !storage_has_capabilities(disks, STORAGE_CREATE)) {
        return 0;
    }
    index = given != NULL ? state_volume(s, given)
                          : default_index_volume(s, state_site(s, c->event.subject), disks);
    if (index == NULL) {
        return given != NULL ? refuse_unknown(c, "volume", given) : 0;
    }
    if (given == NULL && event_put(&c->event, "index_volume", index->name) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return storage_has_capabilities(disks, STORAGE_ACTIVATE) && volume_has_files(index)
               ? check_locks_are_verified(c, index)
               : 0;
}

static int handle_site_accept(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    rc = rc != 0 ? rc : fill_fields(c, &site_type);
    rc = rc != 0 || arg_text(c, "volume") != NULL ? rc : add_default_replica_volume_to_event(c);
    rc = rc != 0 ? rc : add_index_volume_to_event(c);
    rc = rc != 0 ? rc : fill_word(c, "peer");
    return rc != 0 ? rc : add_secret_arg_to_event(c, "hash", "param.hash");
}

static int handle_site_add(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    rc = rc != 0 ? rc : fill_fields(c, &site_type);
    rc = rc != 0 ? rc : fill_word(c, "peer");
    return rc != 0 ? rc : add_secret_arg_to_event(c, "secret", "param.secret");
}

/* ---- replicas ---- */

static int handle_replica_list(struct call *c, struct json_object **result)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < c->view.s->vms; i++) {
        if (c->view.s->vm[i]->replica != NULL) {
            append_json(list, view_replica(&c->view, c->view.s->vm[i]));
        }
    }
    *result = answer_wrap("replicas", list);
    return 0;
}

static int handle_replica_show(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm(c->view.s, arg_text(c, "vm"));

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    if (vm->replica == NULL) {
        (void)err_set(c->err, RC_NOT_FOUND, "VM '%s' has no replica", vm->name);
        err_hint(c->err, "to create a replica: clusterctl replica add %s --to SITE", vm->name);
        return RC_NOT_FOUND;
    }
    *result = view_replica(&c->view, vm);
    return 0;
}

static int add_replica_settings_to_event(struct call *c)
{
    static const char *const numbers[] = {"every_ms", "points", "limit", "begin_ms"};
    static const char *const texts[] = {"hours", "address"}; /* "" clears the setting */
    int rc = 0;

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0] && rc == 0; i++) {
        rc = fill_number(c, numbers[i]);
    }
    for (size_t i = 0; i < sizeof texts / sizeof texts[0] && rc == 0; i++) {
        rc = fill_word(c, texts[i]);
    }
    return rc;
}

static int handle_replica_add(struct call *c, struct json_object **result)
{
    char disks[TARGETS_SIZE] = "";
    int rc = fill_subject(c, result);

    rc = rc != 0 ? rc : fill_word(c, "site");
    if (rc == 0 && arg_text(c, "disks") != NULL) {
        (void)snprintf(disks, sizeof disks, "%s", arg_text(c, "disks"));
        for (char *at = disks; *at != '\0'; at++) {
            *at = *at == ',' ? ' ' : *at;
        }
        rc = event_put(&c->event, "disks", disks);
    }
    return rc != 0 ? rc : add_replica_settings_to_event(c);
}

static int handle_replica_set(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    return rc != 0 ? rc : add_replica_settings_to_event(c);
}

static int handle_replica_sync(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    return event_put(&c->event, "sync", "1");
}

static int handle_replica_pause_or_resume(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    return event_put(&c->event, "paused", strcmp(c->command->name, "replica pause") == 0 ? "1" : "0");
}

static int handle_replica_remove(struct call *c, struct json_object **result)
{
    c->event.flags = arg_flag(c, "force") ? EVF_FORCE : 0;
    return fill_subject(c, result);
}

/* ---- requests from the replication service (agents/replica/protocol/work.h) ---- */

/* Returns true if any VM is replicated to `site`. That site is then allowed to request a failover (H1). */
static bool replicates_to_site(const struct state *s, const struct site *site)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm_replica *r = s->vm[i]->replica;

        if (r != NULL && !r->taken_over && strcmp(r->site, site->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns false if booting a replica for a test could take capacity that other VMs need: a node is lost or
 * draining, or a VM is waiting to start. Waiting VMs of the lowest priority are ignored, because they are
 * themselves test copies or are not urgent. */
static bool capacity_is_free_for_replica_test(const struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && (n->state == NODE_UNCLEAN || n->state == NODE_GRACE || n->mode == MODE_DRAINING)) {
            return false;
        }
    }
    for (unsigned i = 0; i < s->ops; i++) {
        const struct op *o = &s->op[i];
        const struct vm *vm = o->kind == OP_START && o->state == OPS_QUEUED ? state_vm(s, o->subject) : NULL;

        if (vm != NULL && vm->set.priority != PRIO_NONE) {
            return false;
        }
    }
    return true;
}

static node_set nodes_with_replica_storage(const struct state *s, const struct site *site)
{
    const struct volume *disks = state_volume(s, site->volume), *files = site_directory_volume(s, site);

    if (disks == NULL || files == NULL || files->removing) {
        return 0;
    }
    return volume_verified_nodes(disks) & volume_verified_nodes(files);
}

/* Returns true if this node should run the boot tests of the site's replicas. Of the online nodes that
 * have their storage, only the one with the lowest ID does, so that tests run one at a time. */
static bool should_test_replicas(const struct view *v, const struct site *site)
{
    node_set earlier =
        nodes_with_replica_storage(v->s, site) & view_nodes_online(v->s) & (NODE_BIT(v->world.self) - 1);

    return site->prove && v->quorate && earlier == 0 && capacity_is_free_for_replica_test(v->s);
}

/* The coordinator polls a site for failover requests (H1). So does a node that keeps its VMs without
 * quorum, so that the site does not take it for dead (K4). */
static bool polls_for_failover_requests(const struct view *v)
{
    return v->quorate ? v->s->coordinator == v->world.self : v->s->opt.no_quorum == NO_QUORUM_KEEP;
}

static void add_site_to_replication_work_list(const struct view *v, const struct site *site,
                                              struct json_object *list)
{
    struct json_object *o = json_object_new_object();
    const struct volume *disks = state_volume(v->s, site->volume), *vol = site_directory_volume(v->s, site);
    bool here = (nodes_with_replica_storage(v->s, site) & NODE_BIT(v->world.self)) != 0;

    view_put(o, "name", json_object_new_string(site->name));
    view_put(o, "addresses", json_object_new_string(site->addresses));
    view_put(o, "peer", json_object_new_string(site->peer));
    view_put(o, "secret", json_object_new_string(site->secret));
    view_put(o, "secret_hash", json_object_new_string(site->secret_hash));
    view_put(o, "folder", json_object_new_string(here ? vol->path : ""));
    if (here && disks != vol) {
        view_put_text(o, "storage", disks->source);
        view_put_text(o, "storage_secret", disks->secret);
    }
    view_put_int(o, "share", site->share);
    view_put_bool(o, "hears", polls_for_failover_requests(v) && replicates_to_site(v->s, site));
    view_put_bool(o, "prove", here && should_test_replicas(v, site));
    view_put_bool(o, "moves", here && site->moves);
    append_json(list, o);
}

/* Returns true if the VM is saved and moving to another site, so its saved memory is sent too (H1). */
static bool failover_includes_saved_memory(const struct vm *vm)
{
    return vm_is_failing_over(vm) && vm_is_saved(vm);
}

/* Returns true if the VM is off on all nodes, and nothing is about to start it or change its files. */
static bool is_off_and_idle(const struct vm *vm)
{
    if (vm->claims != 0 || vm->job != 0 || vm->op != 0 || vm->unseen != 0) {
        return false;
    }
    if (vm->saved.tag != 0 && !failover_includes_saved_memory(vm)) {
        return false;
    }
    return vm->copy == NULL && vm->abroad == ABROAD_NO && vm->wanted != WANT_RUNNING &&
           vm->reverting[0] == '\0';
}

/* Returns false if the VM is on an exclusive volume that is not mounted on this node, or is about to be
 * unmounted. The replication service then closes the VM's disks (D5). */
static bool disks_are_accessible(const struct view *v, const struct vm *vm)
{
    return vm_exclusive(v->s, vm) == NULL ||
           (vm_nodes_with_volumes_online(v->s, vm) & NODE_BIT(v->world.self)) != 0;
}

/* Without quorum the VM does not count as off, because another node might have started it. */
uint64_t vm_readable_while_off_since(const struct view *v, const struct vm *vm)
{
    return v->quorate && is_off_and_idle(vm) && disks_are_accessible(v, vm) ? vm->changed : 0;
}

/* Returns true while this node's agent saves the VM and waits for the last changes to reach the other site
 * (H1; agents/move/last_cycle.h). */
static bool is_being_saved_for_site_failover(const struct view *v, const struct vm *vm)
{
    const struct job *j = state_job(v->s, vm->job);

    return vm_is_failing_over(vm) && j != NULL && j->kind == JOB_SAVE && j->node == v->world.self;
}

static void add_vm_to_replication_work_list(const struct view *v, const struct vm *vm,
                                            struct json_object *list)
{
    const struct vm_replica *r = vm->replica;
    const struct claim *claim = vm_claim(vm, v->world.self);
    struct json_object *o;

    if (r->taken_over) {
        return;
    }
    o = json_object_new_object();
    view_put(o, "name", json_object_new_string(vm->name));
    view_put(o, "uuid", json_object_new_string(vm->uuid));
    view_put(o, "site", json_object_new_string(r->site));
    view_put_bool(o, "running",
                  vm->claims == 1 && claim != NULL && claim->obs == OBS_RUNNING && vm->job == 0);
    view_put_bool(o, "suspended",
                  vm->claims == 1 && claim != NULL && claim->obs == OBS_PAUSED && vm->job == 0);
    view_put_bool(o, "off", is_off_and_idle(vm) && disks_are_accessible(v, vm));
    view_put_bool(o, "leaving", is_being_saved_for_site_failover(v, vm));
    view_put(o, "memory", json_object_new_string(failover_includes_saved_memory(vm) ? vm->saved.path : ""));
    view_put(o, "error", json_object_new_string(vm_is_failing_over(vm) ? vm->error : ""));
    view_put_int(o, "memory_tag", failover_includes_saved_memory(vm) ? vm->saved.tag : 0);
    view_put_bool(o, "no_freeze", vm->set.freeze == FREEZE_NO);
    view_put_bool(o, "freeze_windows", vm->set.freeze == FREEZE_YES);
    view_put_text(o, "shortcomings", r->shortcomings);
    view_put_text(o, "accepted", vm->set.accept_shortcomings);
    view_put_bool(o, "paused", r->paused);
    view_put_int(o, "sync", r->sync);
    view_put_int(o, "asked", r->asked);
    view_put_int(o, "wish", vm_is_failing_over(vm) ? r->wish : 0);
    view_put_bool(o, "ran", r->ran);
    view_put_bool(o, "busy", vm->op != 0);
    view_put_int(o, "changed", vm->changed);
    view_put_text(o, "priority", priority_key((enum priority)vm->set.priority));
    view_put_int(o, "every_ms", r->every_ms);
    view_put_int(o, "points", r->points);
    view_put_int(o, "limit", r->limit);
    view_put(o, "hours", json_object_new_string(r->hours));
    view_put(o, "address", json_object_new_string(r->address));
    /* Once the first copy has begun, a clock that is set back must not pause the replication. */
    view_put_int(o, "begin_ms", r->health == REPLICA_NEW ? (uint64_t)r->begin_ms : 0);
    view_put_int(o, "proven_ms", (uint64_t)r->proven_ms);
    view_put(o, "disks", json_object_new_string(r->disks));
    view_put_text(o, "known_as", rename_name_for_replica(vm, realtime_ms()));
    view_put_bool(o, "acknowledged", r->new_name_acknowledged);
    view_put(o, "folder", json_object_new_string(vm_replication_scratch_dir(v->s, vm, v->world.self)));
    append_json(list, o);
}

static int handle_replication_work_query(struct call *c, struct json_object **result)
{
    const struct state *s = c->view.s;
    struct json_object *sites = json_object_new_array(), *vms = json_object_new_array();

    for (unsigned i = 0; i < s->sites; i++) {
        add_site_to_replication_work_list(&c->view, s->site[i], sites);
    }
    for (unsigned i = 0; i < s->vms && view_allows_work(&c->view); i++) {
        if (s->vm[i]->replica != NULL && vm_replicating_node(s, s->vm[i]) == c->view.world.self) {
            add_vm_to_replication_work_list(&c->view, s->vm[i], vms);
        }
    }
    *result = answer_wrap("sites", sites);
    view_put(*result, "vms", vms);
    view_put_text(*result, "cluster", c->view.cluster);
    view_put_int(*result, "port", c->ctx->replica_port);
    view_put_bool(*result, "encrypts", s->level >= SHORTCOMINGS_LEVEL);
    backup_put_work(&c->view, *result);
    return 0;
}

/* Returns the scratch directory for `vm backup`, which runs on this node. */
static int handle_backup_scratch_dir_query(struct call *c, struct json_object **result)
{
    const struct view *v = &c->view;
    const struct vm *vm = state_vm(v->s, arg_text(c, "vm"));
    node_set able;

    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "vm"));
    }
    able = vm_nodes_with_volumes_online(v->s, vm) & view_nodes_online(v->s);
    if (vm->claims == 0 && able != 0 && !disks_are_accessible(v, vm)) {
        (void)err_set(c->err, RC_REFUSED, "not all volumes of VM '%s' are available on this node", vm->name);
        err_hint(c->err, "run the command on node '%s'", v->s->node[__builtin_ctzll(able) + 1].name);
        return RC_REFUSED;
    }
    *result =
        answer_wrap("folder", json_object_new_string(vm_replication_scratch_dir(v->s, vm, v->world.self)));
    view_put_int(*result, "off_since", vm_readable_while_off_since(v, vm));
    view_put_bool(*result, "is_active_here", vm_claim(vm, v->world.self) != NULL);
    backup_put_writer(v, vm, *result);
    return 0;
}

static int handle_site_pairing_request(struct call *c, struct json_object **result)
{
    (void)fill_subject(c, result);
    return fill_word(c, "peer");
}

static int handle_replica_report(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    if (arg_get(c, "known_as") != NULL) {
        return fill_word(c, "known_as");
    }
    if (arg_get(c, "shortcomings") != NULL) {
        return c->view.s->level < SHORTCOMINGS_LEVEL
                   ? refuse_level(c->err, "a report of shortcomings", SHORTCOMINGS_LEVEL, c->view.s->level)
                   : fill_word(c, "shortcomings");
    }
    if ((arg_get(c, "state") != NULL) + (arg_get(c, "taken_over") != NULL) + (arg_get(c, "proven") != NULL) !=
        1) {
        return err_set(c->err, RC_USAGE,
                       "a replica status report must contain exactly one of the arguments 'state', "
                       "'taken_over' and 'proven'");
    }
    if (arg_get(c, "proven") != NULL) {
        return fill_number(c, "proven");
    }
    if (arg_get(c, "taken_over") != NULL) {
        c->event.id = arg_number(c, "asked", 0);
        return event_put(&c->event, "taken_over", arg_flag(c, "taken_over") ? "1" : "0");
    }
    rc = rc != 0 ? rc : fill_word(c, "state");
    return rc != 0 || arg_text(c, "text") == NULL ? rc : event_set_text(&c->event, arg_text(c, "text"));
}

/* Checks that the VM can migrate live to another site. vm is NULL at the receiving site. */
static int check_live_migration_to_site(struct call *c, const struct vm *vm)
{
    const struct state *s = c->view.s;

    if (vm != NULL && vm->claims > 0 && (vm->wanted == WANT_PAUSED || vm->claim[0].obs == OBS_PAUSED)) {
        (void)err_set(c->err, RC_REFUSED, "VM '%s' is paused, and only a running VM can be migrated live",
                      vm->name);
        err_hint(c->err, "repeat the command without --live, or without --pre-copy at the other site");
        return RC_REFUSED;
    }
    if (vm == NULL || vm->claims == 0 || vm_savable(s, vm)) {
        return 0;
    }
    (void)err_set(c->err, RC_REFUSED, "the memory of VM '%s' cannot be sent to another site: %s", vm->name,
                  vm->fixed[0] != '\0' ? vm->fixed
                  : vm->shared != 0    ? "the VM shares a disk with other VMs"
                                       : "the VM has no volume that can store the memory meanwhile");
    err_hint(c->err, "to move the VM with a reboot, run at the other site: clusterctl replica failover %s",
             vm->name);
    return RC_REFUSED;
}

static int handle_live_site_migration_check(struct call *c, struct json_object **result)
{
    int rc = check_live_migration_to_site(
        c, arg_text(c, "vm") != NULL ? state_vm(c->view.s, arg_text(c, "vm")) : NULL);

    *result = rc == 0 ? json_object_new_object() : NULL;
    return rc;
}

/* Handles the replica site's request to hand a VM over in a planned failover. The request identifies the
 * VM by its UUID (H1). */
static int handle_planned_failover_request(struct call *c, struct json_object **result)
{
    const struct vm *vm = state_vm_by_uuid(c->view.s, arg_text(c, "uuid"));

    (void)result;
    if (vm == NULL) {
        return refuse_unknown(c, "VM", arg_text(c, "uuid"));
    }
    (void)snprintf(c->event.subject, sizeof c->event.subject, "%s", vm->name);
    (void)snprintf(c->event.why, sizeof c->event.why, "the VM is failing over to site '%s'",
                   arg_text(c, "site"));
    c->event.id = arg_number(c, "wish", 0);
    c->event.flags = arg_flag(c, "memory") ? EVF_SAVE : 0;
    if (arg_flag(c, "memory") && arg_flag(c, "precopy")) {
        c->event.flags |= EVF_WARM;
        if (check_live_migration_to_site(c, vm) != 0) {
            return RC_REFUSED;
        }
    }
    return fill_word(c, "site");
}

static int handle_site_report(struct call *c, struct json_object **result)
{
    int rc = fill_subject(c, result);

    rc = rc != 0 ? rc : fill_number(c, "replicas");
    rc = rc != 0 ? rc : fill_number(c, "unproven");
    rc = rc != 0 ? rc : fill_number(c, "proven");
    return rc != 0 || arg_text(c, "text") == NULL ? rc : event_set_text(&c->event, arg_text(c, "text"));
}

const struct handler site_handlers[] = {
    {"site list", EV_NONE, handle_site_list},
    {"site accept", EV_CMD_SITE_ACCEPT, handle_site_accept},
    {"site add", EV_CMD_SITE_ADD, handle_site_add},
    {"site remove", EV_CMD_SITE_REMOVE, fill_subject},
    {"replica list", EV_NONE, handle_replica_list},
    {"replica show", EV_NONE, handle_replica_show},
    {"replica add", EV_CMD_REPLICA_ADD, handle_replica_add},
    {"replica set", EV_CMD_REPLICA_SET, handle_replica_set},
    {"replica sync", EV_CMD_REPLICA_SET, handle_replica_sync},
    {"replica pause", EV_CMD_REPLICA_SET, handle_replica_pause_or_resume},
    {"replica resume", EV_CMD_REPLICA_SET, handle_replica_pause_or_resume},
    {"replica remove", EV_CMD_REPLICA_REMOVE, handle_replica_remove},
    {"replica work", EV_NONE, handle_replication_work_query},
    {"replica scratch", EV_NONE, handle_backup_scratch_dir_query},
    {"replica live", EV_NONE, handle_live_site_migration_check},
    {"replica pair", EV_CMD_SITE_PAIR, handle_site_pairing_request},
    {"replica report", EV_CMD_REPLICA_REPORT, handle_replica_report},
    {"replica give", EV_CMD_REPLICA_GIVE, handle_planned_failover_request},
    {"site report", EV_CMD_SITE_REPORT, handle_site_report},
    {.name = NULL},
};
