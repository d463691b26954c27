#include "shell/job/job_params.h"

#include <stdio.h>
#include <string.h>

#include "common/memory_time.h"
#include "common/cleanup.h"
#include "common/net_disk.h"
#include "core/vm/processor.h"
#include "core/storage_move/copy.h"
#include "core/exclusive/exclusive_move.h"
#include "core/fence/disk_fence.h"
#include "core/guest/guest.h"
#include "core/vm/images.h"
#include "core/network/network.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/volume/default_volume.h"
#include "core/volume/storage_driver.h"
#include "core/volume/volume_identity.h"
#include "shell/host/route_tests.h"

#define CANARY_UUID "c1a57e4d-ca4a-4400-8000-000000000001"
#define WAYS_SIZE   (NETWORKS_KEPT * (NAME_SIZE + SUBNET_ADDRESS + 16))

/* A call of the VirtualMachine agent that is being prepared. */
struct vm_call {
    struct jobs *js;
    const struct state *st;
    struct run *r;
    const struct vm *vm;
    struct params param;
    struct run_spec spec;
};

static bool job_has_flag(const struct vm_call *c, uint32_t flag)
{
    return (c->r->job.flags & flag) != 0;
}

/* ---- cluster options ---- */

/* Passes a cluster option to the agent. `option_offset` is its position in struct options. */
static void put_cluster_option_param(struct vm_call *c, const char *name, size_t option_offset)
{
    char text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = option_rows(&n);

    for (unsigned i = 0; i < n; i++) {
        if (rows[i].offset == option_offset) {
            option_text(&rows[i], &c->st->opt, text, sizeof text);
            params_put(&c->param, name, "%s", text);
        }
    }
}

static void put_cluster_options_for_job(struct vm_call *c)
{
#define X(job_kind, option, name)                                                                            \
    if (c->r->job.kind == (job_kind)) {                                                                      \
        put_cluster_option_param(c, VM_PARAM(name), offsetof(struct options, option));                       \
    }
    OPTION_PARAMS(X)
#undef X
}

/* ---- start, stop, save, restore ---- */

/* Passes the checksum of the VM's host-local files, so that the agent can check that they are unchanged
 * (D1). */
static void put_host_files_checksum(struct vm_call *c)
{
    params_put(&c->param, VM_PARAM(files), "%llu",
               (unsigned long long)(c->vm->files != NULL ? c->vm->files[c->js->base->cfg.self] : 0));
}

/* Returns true if any locks that the node still has on the VM's disks are stale, because it is known to be
 * off or was cut off from those disks (C7). A node that merely left cleanly does not count, because it
 * might still be powered on. */
static bool node_locks_are_stale(const struct state *s, const struct vm *vm, const struct node *n)
{
    return n->state == NODE_OFFLINE
               ? n->fenced || n->error[0] != '\0'
               : n->state == NODE_UNCLEAN && vm_is_disk_fenced(s, vm, n->id); /* disk fencing (D7) */
}

/* Lists the nodes whose locks the agent is allowed to ignore, because a file server can keep a lost host's
 * locks for a while. */
static void put_nodes_with_stale_locks(struct vm_call *c)
{
    char names[NODES_MAX * NAME_SIZE] = "";
    size_t len = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(c->st, id);

        if (n != NULL && node_locks_are_stale(c->st, c->vm, n)) {
            len += (size_t)snprintf(names + len, sizeof names - len, "%s%s", len > 0 ? " " : "", n->name);
        }
    }
    if (len > 0) {
        params_put(&c->param, VM_PARAM(nodes_off), "%s", names);
    }
}

static void put_start_params(struct vm_call *c)
{
    put_host_files_checksum(c);
    if (c->vm->cpu_model[0] != '\0') {
        char flags[CPU_FLAGS_SIZE];

        cluster_cpu_flags(c->st, flags);
        params_put(&c->param, VM_PARAM(cpu_model), "%s", c->vm->cpu_model);
        params_put(&c->param, VM_PARAM(cpu_flags), "%s", flags);
    }
    put_nodes_with_stale_locks(c);
    if (c->vm->saved.path[0] != '\0') {
        /* The agent deletes the file with the saved memory, which is obsolete once the VM runs. */
        params_put(&c->param, VM_PARAM(state_file), "%s", c->vm->saved.path);
    }
}

static void put_stop_params(struct vm_call *c)
{
    uint32_t ms = c->vm->set.stop_timeout_ms;

    if (c->r->job.timeout_ms > ms) { /* the additional time is for QEMU's exit, not for the guest */
        params_put(&c->param, VM_PARAM(grace_ms), "%u", ms - (uint32_t)stop_force_ms(ms));
    }
    if (job_has_flag(c, EVF_FORCE)) {
        params_put(&c->param, VM_PARAM(force), "1");
    }
    if (job_has_flag(c, EVF_PATIENT)) {
        params_put(&c->param, VM_PARAM(spare_writing), "1");
    }
}

/* If the VM moves to another site with its memory, its last writes must arrive there before its QEMU exits
 * (H1). */
static void put_last_replica_cycle_param(struct vm_call *c)
{
    if (vm_is_failing_over(c->vm)) {
        params_put(&c->param, VM_PARAM(last_cycle), "%s/.clusterd/replica/%s",
                   vm_replication_scratch_dir(c->st, c->vm, c->js->base->cfg.self), c->vm->uuid);
    }
}

static void put_save_params(struct vm_call *c)
{
    params_put(&c->param, VM_PARAM(state_file), "%s", c->vm->saved.path);
    params_put(&c->param, VM_PARAM(tag), "%llu", (unsigned long long)c->r->job.id);
    params_put(&c->param, VM_PARAM(warm), "%d",
               job_has_flag(c, EVF_WARM) || vm_is_failing_over_live(c->st, c->vm));
    if (job_has_flag(c, EVF_WARM) && c->st->opt.quick_method == QUICK_COLD) {
        params_put(&c->param, VM_PARAM(pause_first), "1");
    }
    if (job_has_flag(c, EVF_WARM) && c->st->level >= HANDOVER_LEVEL) {
        params_put(&c->param, VM_PARAM(needs_target), "1");
    }
    params_put(&c->param, VM_PARAM(again), "%d", c->r->save_taken_over);
    put_last_replica_cycle_param(c);
}

/* Leaves out the parameter `warm`, so that the agent never resumes the VM. */
static void put_finish_save_params(struct vm_call *c)
{
    params_put(&c->param, VM_PARAM(state_file), "%s", c->vm->saved.path);
    params_put(&c->param, VM_PARAM(tag), "%llu", (unsigned long long)c->vm->open_save.job);
    params_put(&c->param, VM_PARAM(again), "1");
}

/* Returns the tag of the saved state to restore, which is the ID of the job that saved it (S7). If the
 * save's result never arrived, that ID is taken from this node's claim, which the save job created. */
static uint64_t saved_state_tag(const struct jobs *js, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, js->base->cfg.self);

    return vm->saved.tag != 0 || c == NULL ? vm->saved.tag : c->index;
}

/* Passes the VM's CPU features, so that the agent checks them again (REQ-L9). libvirt does not check the
 * CPU of a host-passthrough guest on its new host, and that host's last report might be from before a
 * reboot. */
static void put_cpu_features(struct params *param, const struct state *s, const struct vm *vm)
{
    const struct processor *cpu = vm->has_host_cpu ? processor_find(s, vm->processor) : NULL;
    size_t len = cpu != NULL ? strnlen(cpu->features, EVENT_VALUE_MAX) : 0;

    while (len > 0 && cpu->features[len] != '\0' && cpu->features[len] != ' ') {
        len--; /* a list that is too long for a parameter is cut between words */
    }
    if (len > 0) {
        params_put(param, VM_PARAM(cpu_features), "%.*s", (int)len, cpu->features);
    }
}

static void put_restore_params(struct vm_call *c)
{
    put_cpu_features(&c->param, c->st, c->vm);
    put_nodes_with_stale_locks(c);
    params_put(&c->param, VM_PARAM(state_file), "%s", c->vm->saved.path);
    params_put(&c->param, VM_PARAM(tag), "%llu", (unsigned long long)saved_state_tag(c->js, c->vm));
    params_put(&c->param, VM_PARAM(warm), "%d", job_has_flag(c, EVF_WARM));
}

/* The switchover of a live migration or disk copy is too short to be worth a request to the guest agent. */
static bool pause_was_brief(const struct vm *vm, const struct op *o)
{
    if (o == NULL || (o->flags & EVF_LOSS) != 0 || vm_is_halted(vm) || vm->saved.consumed) {
        return false;
    }
    if (o->kind == OP_STORAGE) {
        return vm->copy == NULL || !vm->copy->quick;
    }
    return o->kind == OP_LIVE || o->kind == OP_ARRIVE;
}

static void put_resume_params(struct vm_call *c)
{
    const struct op *o = state_op(c->st, c->r->job.op);

    c->spec.urgent = true; /* the guest is paused until this job runs */
    if (o != NULL && o->kind == OP_STORAGE) {
        params_put(&c->param, VM_PARAM(disks_moved), "1");
    }
    if (!pause_was_brief(c->vm, o)) {
        params_put(&c->param, VM_PARAM(set_clock), "1");
    }
    if (c->vm->saved.consumed) {
        /* The agent deletes the file with the saved memory, which is obsolete once the VM runs. */
        params_put(&c->param, VM_PARAM(state_file), "%s", c->vm->saved.path);
        if (job_has_flag(c, EVF_PAUSED)) {
            params_put(&c->param, VM_PARAM(stay_paused), "1");
        }
    }
}

/* ---- live migration ---- */

/* Passes the method that an operator chose for this migration, or else the cluster's option. */
static void put_migration_method(struct vm_call *c)
{
    const struct op *o = state_op(c->st, c->r->job.op);

    if (o != NULL && o->kind == OP_LIVE && o->method[0] != '\0') {
        params_put(&c->param, VM_PARAM(migrate_method), "%s", o->method);
    } else {
        put_cluster_option_param(c, VM_PARAM(migrate_method), offsetof(struct options, migration_method));
    }
}

/* Lists the networks that the migration is allowed to use, with their bandwidth shares. Returns false if
 * the list is empty or is the same as the one last sent to the agent. */
static bool list_migration_networks_if_changed(const struct state *st, struct run *r, char out[WAYS_SIZE])
{
    const struct job *current = state_job(st, r->job.id); /* r->job may have an old network */
    struct hash now;

    network_format_candidates(st, current != NULL ? current : &r->job, out, WAYS_SIZE);
    now = hash_bytes((struct hash){0, 0}, out, strlen(out));
    if (out[0] == '\0' || memcmp(&now, &r->ways, sizeof now) == 0) {
        return false;
    }
    r->ways = now;
    return true;
}

static void put_migration_networks(struct vm_call *c)
{
    unsigned own = network_op_bandwidth_limit_mib(c->st, &c->r->job);
    char ways[WAYS_SIZE];

    if (list_migration_networks_if_changed(c->st, c->r, ways)) {
        params_put(&c->param, VM_PARAM(migration_networks), "%s", ways);
    }
    if (own != 0) {
        params_put(&c->param, VM_PARAM(migrate_bandwidth), "%u", own);
    }
    c->spec.is_told = true;
}

void jobs_update_migration_bandwidth(struct jobs *js)
{
    const struct runner_port *runner = &js->base->p.run;
    char ways[WAYS_SIZE];

    for (struct run *r = js->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_JOB && r->job.kind == JOB_MIGRATE && !r->cancelled && runner->tell != NULL &&
            state_job(js->local->st, r->job.id) != NULL &&
            list_migration_networks_if_changed(js->local->st, r, ways)) {
            runner->tell(runner->ctx, r->id, ways);
        }
    }
}

/* Passes the exclusive volumes that move with the VM (D13). */
static void put_exclusive_volumes(struct vm_call *c)
{
    CLEANUP(buf_fini) struct buf volumes = BUF_INIT;
    struct volume_group g;
    char line[OCF_AGENTS_SIZE + 2 * PATH_SIZE];

    volume_group_collect(c->st, vm_exclusive(c->st, c->vm), &g);
    for (unsigned i = 0; i < g.volumes; i++) {
        const char *at = g.volume[i]->agents;

        text_format(line, sizeof line, "%s\n%s\n", g.volume[i]->path, g.volume[i]->source);
        buf_raw(&volumes, line, strlen(line));
        while (ocf_agents_read_next_line(&at, line, sizeof line)) {
            if (ocf_agents_line_is_agent_name(line)) {
                buf_raw(&volumes, line, strlen(line));
                buf_u8(&volumes, ' ');
            }
        }
        buf_u8(&volumes, '\n');
    }
    buf_u8(&volumes, 0);
    c->param.failed = c->param.failed || volumes.failed;
    params_put(&c->param, VM_PARAM(exclusive_volumes), "%s", image_list_text(&volumes));
}

static void put_migrate_params(struct vm_call *c)
{
    const struct shell_config *cfg = &c->js->base->cfg;
    const struct job *j = &c->r->job;
    const struct claim *own = vm_claim(c->vm, j->node);

    put_host_files_checksum(c);
    route_put_params(c->js->runs, j->to, &c->param);
    put_cpu_features(&c->param, c->st, c->vm);
    put_migration_method(c);
    params_put(&c->param, VM_PARAM(migrate_stop_max_ms), "%u", c->vm->set.migrate_downtime_ms);
    params_put(&c->param, VM_PARAM(migrate_line_kib_s), "%u",
               pace_recent_peak_bandwidth_kib_s(&c->st->node[cfg->self].pace));
    /* C5: if the setting is newer than the job, the cluster does not expect the target to run first. */
    params_put(&c->param, VM_PARAM(migrate_post_copy), "%d",
               c->vm->set.post_copy != 0 && own != NULL && own->half);
    if (vm_guests_rule(c->vm) != NULL && !job_has_flag(c, EVF_LOSS)) {
        params_put(&c->param, VM_PARAM(heartbeat_ms), "%u", vm_guests_rule(c->vm)->heartbeat_ms);
    }
    if (job_has_flag(c, EVF_PAUSED)) {
        params_put(&c->param, VM_PARAM(migrate_paused), "1");
    }
    if (vm_storage_is_same_on_both_nodes(c->st, c->vm, j->node, j->to) || !job_has_flag(c, EVF_PAUSED) ||
        job_has_flag(c, EVF_LOSS | EVF_VOLUME)) {
        /* Disable libvirt's check that the disks are on shared storage, because it recognizes only a few
         * file systems. clusterd has its own proof: both nodes have read the same nonce (D9), or each has
         * seen the other's image locks (C5). After a storage loss, the alternative would be a cold start
         * on the same disk anyway (D8). */
        params_put(&c->param, VM_PARAM(migrate_unsafe), "1");
    }
    if (job_has_flag(c, EVF_VOLUME)) {
        put_exclusive_volumes(c);
    }
    put_migration_networks(c);
}

/* ---- external hosts ---- */

static void put_unencrypted(struct vm_call *c)
{
    if (external_op_is_unencrypted(state_op(c->st, c->r->job.op))) {
        params_put(&c->param, VM_PARAM(unencrypted), "1");
    }
}

static void put_import_from_external_host_params(struct vm_call *c)
{
    params_put(&c->param, VM_PARAM(remote_uri), "%s", c->vm->abroad_uri);
    params_put(&c->param, VM_PARAM(limit), "%llu", (unsigned long long)c->vm->abroad_limit);
    put_unencrypted(c);
    params_put(&c->param, VM_PARAM(off), "%d", c->vm->wanted == WANT_STOPPED);
    params_put(&c->param, VM_PARAM(stays), "%d", job_has_flag(c, EVF_STAYS));
    params_put(&c->param, VM_PARAM(tag), "%llu", (unsigned long long)c->vm->op);
}

/* Passes the details of the external host that the VM moves to (H1). The volumes' sources are included,
 * because that host may see a volume under its source path. */
static void put_external_host_params(struct vm_call *c)
{
    const struct vm_away *w = c->vm->away;
    char sources[4096];
    size_t len = 0;

    if (w == NULL) {
        return;
    }
    sources[0] = '\0';
    for (unsigned i = 0; i < c->st->volumes && len < sizeof sources; i++) {
        const struct volume *v = c->st->volume[i];

        if (strpbrk(v->source, " =") == NULL &&
            len + strlen(v->name) + strlen(v->source) + 2 < sizeof sources) {
            len += (size_t)snprintf(sources + len, sizeof sources - len, "%s%s=%s", len > 0 ? " " : "",
                                    v->name, v->source);
        }
    }
    params_put(&c->param, VM_PARAM(remote_uri), "%s", c->vm->abroad_uri);
    params_put(&c->param, VM_PARAM(remote_host), "%s", w->host);
    params_put(&c->param, VM_PARAM(remote_pool), "%s", w->pool);
    params_put(&c->param, VM_PARAM(networks), "%s", w->networks);
    params_put(&c->param, VM_PARAM(limit), "%llu", (unsigned long long)w->limit);
    params_put(&c->param, VM_PARAM(tag), "%llu", (unsigned long long)w->tag);
    params_put(&c->param, VM_PARAM(sources), "%s", sources);
    params_put(&c->param, VM_PARAM(check), "%d", w->check);
    params_put(&c->param, VM_PARAM(keep), "%d", w->keep);
    put_unencrypted(c);
    params_put(&c->param, VM_PARAM(force), "%d", job_has_flag(c, EVF_FORCE));
}

/* ---- disks ---- */

/* Returns the change that a JOB_CHANGE_DISKS makes, or NULL for any other job. */
static const struct disk_change *find_disk_change(const struct state *st, const struct job *j)
{
    const struct op *o = j->kind == JOB_CHANGE_DISKS ? state_op(st, j->op) : NULL;

    return o != NULL ? &o->change : NULL;
}

static bool job_involves_volume(const void *call, const struct volume *v)
{
    const struct vm_call *c = call;
    const struct disk_change *change = find_disk_change(c->st, &c->r->job);

    return change != NULL ? disk_change_involves_volume(c->st, c->vm, change, v)
                          : copy_involves_volume(c->vm->copy, v);
}

/* D6: other programs change volume groups without jobs, so a job must also take a file lock. */
static void put_lvm_lock_param(struct vm_call *c)
{
    for (unsigned i = 0; i < c->st->volumes; i++) {
        const struct volume *v = c->st->volume[i];
        const struct volume *lock =
            storage_has_capabilities(v, STORAGE_ACTIVATE) ? lvm_lock_volume(c->st, v) : NULL;

        if (lock != NULL && job_involves_volume(c, v)) {
            params_put(&c->param, VM_PARAM(lvm_lock_volume), "%s", lock->path);
            return;
        }
    }
}

/* Passes what the agent needs to access the block devices and network disks of the VM's storage migration. */
static void put_target_disk_access_params(struct vm_call *c)
{
    char checked[TARGETS_MAX * 22];
    size_t len = 0;

    put_lvm_lock_param(c);
    run_put_volume_secrets(&c->param, c->st, job_involves_volume, c);
    for (unsigned i = 0; i < c->vm->targets; i++) {
        len += (size_t)snprintf(checked + len, sizeof checked - len, "%s%llu", i > 0 ? " " : "",
                                (unsigned long long)c->vm->target[i].id);
    }
    if (len > 0) {
        params_put(&c->param, VM_PARAM(checked), "%s", checked);
    }
}

static void put_disk_delete_params(struct vm_call *c)
{
    put_target_disk_access_params(c);
    if (c->vm->abroad == ABROAD_GONE) { /* VM moved to an external host (H1): delete its disks (D3) */
        params_put(&c->param, VM_PARAM(gone), "1");
    }
}

static void put_disk_copy_params(struct vm_call *c)
{
    put_target_disk_access_params(c);
    if (c->vm->copy != NULL) {
        params_put(&c->param, VM_PARAM(limit), "%llu",
                   (unsigned long long)copy_bandwidth_limit(c->st, c->vm->copy));
        params_put(&c->param, VM_PARAM(quick), "%d", c->vm->copy->quick);
        params_put(&c->param, VM_PARAM(reuse), "%d", c->vm->copy->reuse);
    }
}

static void put_disk_change_params(struct vm_call *c)
{
    const struct disk_change *change = find_disk_change(c->st, &c->r->job);

    if (change == NULL) {
        return;
    }
    put_target_disk_access_params(c);
    params_put(&c->param, VM_PARAM(change), "%s", disk_action_key(change->action));
    params_put(&c->param, VM_PARAM(change_name), "%s", change->name);
    params_put(&c->param, VM_PARAM(description), "%s", change->description);
    if (c->vm->set.freeze == FREEZE_NO) {
        params_put(&c->param, VM_PARAM(freeze), "0");
    } else if (c->vm->set.freeze == FREEZE_YES) {
        params_put(&c->param, VM_PARAM(freeze_windows), "1");
    }
    params_put(&c->param, VM_PARAM(size), "%s%llu", change->relative ? "+" : "",
               (unsigned long long)change->bytes);
    if (change->action == DISKS_DELETE) {
        c->spec.action = job_row(JOB_DELETE)->action;
    }
}

static void append_line(struct buf *b, const char *text)
{
    buf_raw(b, text, strlen(text));
    buf_u8(b, '\n');
}

/* Lists the files that are deleted together with the VM. Returns false for any other job. */
static bool list_files_of_removed_vm(const struct disk_change *change, const struct vm *vm, struct buf *b)
{
    if (change == NULL || change->action != DISKS_DELETE) {
        return false;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        if (disk_change_has_disk(change, i)) {
            append_line(b, vm->disk[i]);
        }
    }
    if (vm->saved.path[0] != '\0') { /* a discarded saved state */
        append_line(b, vm->saved.path);
    }
    buf_u8(b, 0);
    return true;
}

/* Lists the files that the job moves or deletes, one path per line. Returns false if the job has no such
 * files. */
static bool list_files_to_move_or_delete(const struct state *st, const struct run *r, const struct vm *vm,
                                         struct buf *b)
{
    if (vm->copy == NULL ||
        ((r->job.flags & EVF_FOLLOWS) == 0 && r->job.kind != JOB_MIRROR && r->job.kind != JOB_SETTLE &&
         r->job.kind != JOB_COPY && r->job.kind != JOB_DELETE && r->job.kind != JOB_MAKE_DISKS &&
         r->job.kind != JOB_RESUME)) {
        return false;
    }
    if (r->job.kind == JOB_DELETE) {
        (void)copy_list_deletable(st, vm, b);
    } else {
        copy_list_path_pairs_for_job(vm->copy, r->job.kind, b);
    }
    buf_u8(b, 0);
    return true;
}

static void append_disk_user(void *ctx, const char *path, const char *user)
{
    buf_raw(ctx, path, strlen(path));
    buf_u8(ctx, '\t');
    buf_raw(ctx, user, strlen(user));
    buf_u8(ctx, '\n');
}

/* Lists the disks and files that the job must not overwrite (D3, D12). Returns false if the job copies
 * nothing. */
static bool list_disks_in_use_and_their_users(const struct state *st, const struct run *r,
                                              const struct vm *vm, struct buf *b)
{
    bool copies = r->job.kind == JOB_MAKE_DISKS || r->job.kind == JOB_MIRROR || r->job.kind == JOB_COPY;

    if (!copies || vm->copy == NULL) {
        return false;
    }
    copy_for_each_disk_user(st, vm, append_disk_user, b);
    buf_u8(b, 0);
    return true;
}

/* Such a disk gets the checks of a start. */
static bool update_adds_disk(const struct vm *vm, const struct job *job)
{
    for (unsigned i = 0; job->kind == JOB_UPDATE && vm->next != NULL && i < vm->next->disks; i++) {
        if (vm_disk_is_only_pending(vm, vm->next->disk[i])) {
            return true;
        }
    }
    return false;
}

/* Lists the images that the agent checks before a start, a stop, a migration or a change to a stopped VM's
 * disks (D10, D11). Returns false if no check applies. */
static bool list_images_to_check(const struct jobs *js, struct run *r, const struct vm *vm, struct buf *b,
                                 struct params *param)
{
    const struct state *st = js->local->st;
    const struct op *o = state_op(st, r->job.op);
    uint32_t self = js->base->cfg.self;
    bool starts = r->job.kind == JOB_START ||
                  (r->job.kind == JOB_RESTORE && o != NULL && o->kind == OP_START) ||
                  disk_change_job_is_offline(vm, &r->job) || update_adds_disk(vm, &r->job);
    bool confirmed =
        o != NULL && (o->kind == OP_START || o->kind == OP_DISK_CHANGE) && (o->phase & START_CONFIRMED) != 0;
    bool asked = o != NULL && !o->recovery && o->parent == 0;
    bool ends_qemu = images_job_ends_qemu(vm, r->job.kind, self) &&
                     (vm_nodes_with_volumes_online(st, vm) & NODE_BIT(self)) != 0;

    if (!starts && !ends_qemu) {
        return false;
    }
    images_list_recorded_files(vm, b);
    if (starts) {
        other_disks_list(js->other_disks, vm, asked, o != NULL ? o->id : r->job.id, r, b, param);
        params_put(param, VM_PARAM(image_check), "%s",
                   confirmed                   ? "confirmed"
                   : vm->images.record == NULL ? "first"
                                               : "start");
        params_put(param, VM_PARAM(images_sealed), "%d", vm->images.sealed && vm->images.launches == 1);
    } else if (images_job_needs_guard(st, vm, r->job.kind, self)) {
        params_put(param, VM_PARAM(image_check), "guard");
    }
    return starts || vm->images.learned;
}

/* ---- running the agent ---- */

/* For each kind of job, the function that adds the agent parameters specific to it. */
static void put_update_params(struct vm_call *c)
{
    if (c->vm->pending.unconfirmed) {
        params_put(&c->param, VM_PARAM(keep_memory), "1");
    }
}

static void (*const put_by_kind[JOB_KINDS])(struct vm_call *c) = {
    [JOB_START] = put_start_params,
    [JOB_STOP] = put_stop_params,
    [JOB_SAVE] = put_save_params,
    [JOB_FINISH_SAVE] = put_finish_save_params,
    [JOB_RESTORE] = put_restore_params,
    [JOB_RESUME] = put_resume_params,
    [JOB_MIGRATE] = put_migrate_params,
    [JOB_TAKE_OVER] = put_import_from_external_host_params,
    [JOB_HAND_OVER] = put_external_host_params,
    [JOB_ASK] = put_external_host_params,
    [JOB_RELEASE] = put_external_host_params,
    [JOB_DELETE] = put_disk_delete_params,
    [JOB_MIRROR] = put_disk_copy_params,
    [JOB_COPY] = put_disk_copy_params,
    [JOB_MAKE_DISKS] = put_target_disk_access_params,
    [JOB_UPDATE] = put_update_params,
    [JOB_CHANGE_DISKS] = put_disk_change_params,
};

int job_run_vm_agent(struct jobs *js, struct run *r)
{
    const struct vm *vm = state_vm(js->local->st, r->job.subject);
    struct vm_call c = {.js = js,
                        .st = js->local->st,
                        .r = r,
                        .vm = vm,
                        .spec = {.action = job_row(r->job.kind)->action, .timeout_ms = r->job.timeout_ms}};
    CLEANUP(buf_fini) struct buf paths = BUF_INIT;
    CLEANUP(buf_fini) struct buf images = BUF_INIT;
    CLEANUP(buf_fini) struct buf users = BUF_INIT;

    if (vm == NULL) {
        return RC_NOT_FOUND;
    }
    if (r->job.kind == JOB_PROBE) {
        return job_run_vm_state_check(js, r, vm);
    }
    volume_checks_put_vm_params(js->volumes->checks, vm, r->job.kind, &c.param);
    put_cluster_options_for_job(&c);
    if (r->job.kind == JOB_MIRROR || r->job.kind == JOB_SETTLE || r->job.kind == JOB_CHANGE_DISKS) {
        params_put(&c.param, VM_PARAM(image_marks), "1");
    }
    if (put_by_kind[r->job.kind] != NULL) {
        put_by_kind[r->job.kind](&c);
    }
    if (list_files_to_move_or_delete(c.st, r, vm, &paths) ||
        list_files_of_removed_vm(find_disk_change(c.st, &r->job), vm, &paths)) {
        c.spec.paths = (const char *)paths.data;
        params_put(&c.param, VM_PARAM(keep), "%d", vm->copy != NULL && vm->copy->keep);
    }
    if (list_images_to_check(js, r, vm, &images, &c.param)) {
        c.spec.images = image_list_text(&images);
    }
    if (list_disks_in_use_and_their_users(c.st, r, vm, &users)) {
        c.spec.disk_users = (const char *)users.data;
        put_nodes_with_stale_locks(&c);
    }
    if (paths.failed || images.failed || users.failed) {
        params_fini(&c.param);
        return RC_NO_MEMORY;
    }
    return run_vm_agent_with_spec(js->runs, r, vm, &c.spec, &c.param);
}

/* Whether this host's record of the VM's last stop can concern this job, and not only an earlier run. */
static bool guest_could_have_stopped_during_job(const struct jobs *js, const struct run *r,
                                                const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, js->base->cfg.self);
    enum job_kind kind = r->job.kind;

    if (kind == JOB_PROBE || kind == JOB_MIGRATE || kind == JOB_MIRROR || kind == JOB_SAVE ||
        kind == JOB_RESUME) {
        return true;
    }
    if (c == NULL || kind == JOB_STOP) {
        return false;
    }
    if (kind == JOB_START) {
        return event_get(&r->result, "ran") == NULL && event_get(&r->result, "begun") == NULL;
    }
    return c->ran && vm->owner == c->node;
}

int job_run_vm_state_check(struct jobs *js, struct run *r, const struct vm *vm)
{
    struct params param = {0};

    r->purpose = RUN_LOOK;
    if (guest_could_have_stopped_during_job(js, r, vm)) {
        params_put(&param, VM_PARAM(ended), "%s %s", vm->uuid, vm->name);
        params_put(&param, VM_PARAM(detail), "1");
    } else if (job_reports_suspension(js->local->st, r->job.kind)) {
        params_put(&param, VM_PARAM(detail), "1");
    }
    return run_vm_agent(js->runs, r, vm, "inventory", AGENT_LOOK_MS, &param);
}

int job_run_memory_preload(struct jobs *js, struct run *r, const struct vm *vm)
{
    struct params param = {0};

    params_put(&param, VM_PARAM(state_file), "%s", vm->saved.path);
    params_put(&param, VM_PARAM(tag), "%llu", (unsigned long long)r->job.id);
    put_cpu_features(&param, js->local->st, vm);
    return run_vm_agent(js->runs, r, vm, "receive", r->job.timeout_ms, &param);
}

/* The canary VM migrates over the same route as a real VM. */
int job_run_canary_migration(struct jobs *js, struct run *r)
{
    struct vm_call c = {.js = js, .st = js->local->st, .r = r};

    c.spec =
        (struct run_spec){.agent = "VirtualMachine", .action = "canary", .timeout_ms = r->job.timeout_ms};
    route_put_params(js->runs, r->job.to, &c.param);
    params_put(&c.param, VM_PARAM(uuid), "%s", CANARY_UUID);
    params_put(&c.param, VM_PARAM(again), "%d", r->job.node == c.st->rolling.node);
    put_cluster_option_param(&c, VM_PARAM(migrate_transport), offsetof(struct options, migration_transport));
    return run_agent(js->runs, r, &c.spec, &c.param);
}

int job_run_volume_agent(struct jobs *js, struct run *r)
{
    const struct volume *v = state_volume(js->local->st, r->job.subject);
    struct params param = {0};

    if (v == NULL) {
        return RC_NOT_FOUND;
    }
    params_put(&param, VOLUME_PARAM(source), "%s", v->source);
    if (r->job.kind == JOB_VOLUME_START && !volume_is_new(js->local->st, v)) {
        params_put(&param, VOLUME_PARAM(known), "1"); /* a node has written to the volume before */
    }
    volume_checks_put_params(js->volumes->checks, v, &r->job, &param);
    if (r->job.kind == JOB_LOCK_HOLD || r->job.kind == JOB_LOCK_TRY) {
        params_put(&param, VOLUME_PARAM(proof), "image-%u",
                   r->job.kind == JOB_LOCK_HOLD ? r->job.node : r->job.to);
        params_put(&param, VOLUME_PARAM(hold_ms), "1500");
        params_put(&param, VOLUME_PARAM(want), "%s",
                   r->job.kind == JOB_LOCK_HOLD ? ""
                   : r->job.flags & EVF_HELD    ? "refused"
                                                : "granted");
    }
    return run_volume_agent(js->runs, r, v, job_row(r->job.kind)->action, r->job.timeout_ms, &param);
}
