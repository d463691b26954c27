/*
 * apply/job.c - jobs: what a node is told to do.
 *
 * This is the wall behind which S1 and S7 hold: whatever a coordinator proposes, a launch with a foreign
 * claim or a second life of a saved state is rejected here, by every node alike.
 */
#include "core/alert/alert.h"
#include "core/fence/lock_release.h"
#include "core/guest/hook.h"
#include "core/op/create.h"
#include "core/storage_move/copy.h"
#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive_move.h"
#include "core/guest/boot.h"
#include "core/guest/guest.h"
#include "core/vm/images.h"
#include "core/vm/open_save.h"
#include "core/vm/power.h"
#include "core/network/network.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/op/storage_firmware.h"
#include "core/vm/processor.h"
#include "core/rolling/drill.h"
#include "core/site/site.h"
#include "core/volume/volume_identity.h"
#include "core/vm/template.h"
#include "core/vm/xml_facts.h"
#include "common/memory_time.h"
#include "core/shutdown/shutdown.h"

#include <string.h>
#include <sys/param.h>

#define QUICK_JOB_MS   30000u /* resume, reset, probe, mounts: seconds at most */
#define FORCED_STOP_MS 90000u
#define MOUNT_MS       120000u
#define LOSS_MIB_S     50                        /* of memory that a slow network moves in a second */
#define COPY_MS        (UINT32_C(10) * 86400000) /* disks: as long as it goes on; agents take no more than 10^9 */

#define ALLOWANCE_MIN_MS 10000 /* the timeouts already leave this much */
#define ALLOWANCE_MAX_MS 86400000

/* A short time for the guest must not cut off the kill on a busy host. */
static uint32_t shortest_stop_ms(const struct vm *vm, bool forced)
{
    uint64_t guest_ms = vm->set.stop_timeout_ms - stop_force_ms(vm->set.stop_timeout_ms);

    return forced ? FORCED_STOP_MS : (uint32_t)(guest_ms + stop_force_ms(STOP_TIMEOUT_DEFAULT_MS));
}

static uint32_t job_timeout_ms(const struct state *s, enum job_time time, const struct vm *vm, bool forced)
{
    switch (time) {
    case TIME_START:
        return vm->set.start_timeout_ms;
    case TIME_STOP:
        return MAX(vm->set.stop_timeout_ms, s->level >= STOP_WAIT_LEVEL ? shortest_stop_ms(vm, forced) : 0);
    case TIME_MOVE:
        return vm->set.migrate_timeout_ms;
    case TIME_COPY:
        return COPY_MS;
    case TIME_MOUNT:
        return MOUNT_MS;
    case TIME_FENCE:
        return s->opt.fence_timeout_ms;
    case TIME_UPDATE:
        return rolling_table[s->rolling.step].job_ms;
    case TIME_SHORT:
        break;
    }
    return QUICK_JOB_MS;
}

/* Returns the time that a job gets on top of its timeout, because the VM's memory is large. */
static uint32_t large_vm_allowance_ms(const struct state *s, enum job_kind kind, const struct vm *vm)
{
    uint64_t ms = vm != NULL && !LEGACY_BELOW(s, 10) ? memory_slowest_ms(vm->memory_mib) : 0;
    bool applies = kind == JOB_STOP || kind == JOB_RESUME; /* they free the memory, or delete a saved state */

    if (ms < ALLOWANCE_MIN_MS) {
        return 0;
    }
    if (kind == JOB_START) { /* a timeout that an operator has chosen stays as it is */
        applies = vm->set.start_timeout_ms == START_TIMEOUT_DEFAULT_MS && xml_preallocates_memory(vm->xml);
    }
    return applies ? (uint32_t)(ms < ALLOWANCE_MAX_MS ? ms : ALLOWANCE_MAX_MS) : 0;
}

/* A host that goes down waits for none of its VMs longer than that. */
static uint32_t bounded_ms(const struct state *s, uint32_t node, uint32_t ms)
{
    const struct op *o = state_op(s, s->node[node].op);

    return o != NULL && o->phase != DRAIN_HOST_STAYS && ms > HOST_DOWN_MS ? HOST_DOWN_MS : ms;
}

/* D8: a QEMU that hangs in the kernel copies its memory and then never ends: it has the time for the one. */
static uint32_t loss_move_ms(const struct state *s, const struct vm *vm, uint32_t ms)
{
    const struct op *o = vm != NULL ? state_op(s, vm->op) : NULL;
    uint64_t most = vm != NULL ? 60000 + 1000 * vm->memory_mib / LOSS_MIB_S : 0;

    return o != NULL && o->kind == OP_LIVE && (o->flags & EVF_LOSS) != 0 && ms > most ? (uint32_t)most : ms;
}

/* C3: an executor is a node whose inventory of this term is known. */
static int check_executor(struct apply *a, uint32_t id)
{
    const struct node *n = state_node(a->s, id);

    if (n == NULL || n->state != NODE_ONLINE || n->inventory_term != a->s->term) {
        return reject(a, RC_REFUSED, "node %u is not online, or has not yet reported which VMs it runs", id);
    }
    if (node_is_leaving(a->s, n)) {
        return reject(a, RC_REFUSED, "node '%s' is being removed", n->name);
    }
    return 0;
}

/* What is placed against a rule, or where there is no room, was decided before another fact was known. */
static int check_place(struct apply *a, const struct vm *vm, uint32_t node)
{
    const struct fence_device *f = vm_find_fence_lacking_node_key(a->s, vm, node);
    char why[TEXT_SIZE];

    if (f != NULL) {
        return reject(a, RC_REFUSED,
                      "node '%s' has not registered its reservation key with fence device '%s' (D7)",
                      a->s->node[node].name, f->name);
    }
    if (!LEGACY_BELOW(a->s, 2) && a->s->node[node].mode == MODE_DRAINED && !drill_admits_vm(a->s, vm, node)) {
        return reject(a, RC_REFUSED, "node '%s' is drained", a->s->node[node].name);
    }
    if (!LEGACY_BELOW(a->s, 7) && together_child_op_must_not_start(a->s, vm, state_op(a->s, vm->op))) {
        return reject(a, RC_REFUSED,
                      "cannot migrate VM '%s': another VM in its 'together' rule could not be migrated",
                      vm->name);
    }
    if (!LEGACY_BELOW(a->s, 2) && place_barred(a->s, &a->s->used, vm, node, why) != BAR_NONE) {
        return reject(a, RC_REFUSED, "VM '%s' cannot be placed on node '%s': %s", vm->name,
                      a->s->node[node].name, why);
    }
    if ((vm_hosts_silent(a->s, vm) & NODE_BIT(node)) != 0) {
        return reject(
            a, RC_REFUSED,
            "node '%s' has not yet reported which device (WWID or UUID) it sees as disk '%.200s' (D1)",
            a->s->node[node].name, vm_device(a->s, vm));
    }
    if (check_vm_volumes_mounted(a, vm, node) != 0 || check_volumes_verified(a, vm, node) != 0) {
        return a->out->rc;
    }
    return check_has_disks(a, vm, node);
}

static bool saved_usable(const struct vm *vm)
{
    return vm_is_saved(vm);
}

static int reject_unseen(struct apply *a, const struct vm *vm)
{
    return reject(a, RC_REFUSED,
                  "VM '%s' may already be running on a node that has not yet reported which VMs it runs (C1)",
                  vm->name);
}

/* S1: the VM exists on this node and on no other. C5, S6: memory that may be older than its disks is never
 * given another life, nor is what an agent says of it to make it whole again. */
static int check_only_here(struct apply *a, const struct vm *vm, const struct job_row *row)
{
    const struct claim *c = &vm->claim[0];

    if (vm->claims != 1 || c->node != a->e->node) {
        return reject(a, RC_REFUSED,
                      "VM '%s' cannot be %s, because the cluster cannot confirm that it is on node %u and on "
                      "no other node (S1)",
                      vm->name, row->past, a->e->node);
    }
    if (row->needs == NEEDS_PAUSED_HERE && c->obs != OBS_PAUSED) {
        return reject(a, RC_REFUSED,
                      "VM '%s' cannot be resumed, because its node has not reported it as paused (C5)",
                      vm->name);
    }
    if (c->half && c->obs == OBS_PAUSED) {
        return reject(
            a, RC_REFUSED,
            "the memory of paused VM '%s' may be older than its disks, so running it could corrupt data (C5)",
            vm->name);
    }
    return 0;
}

/* C6: what it has read there while it was saved becomes the VM. */
static bool takes_received(const struct apply *a, const struct vm *vm)
{
    return a->e->num == JOB_RESTORE && (a->e->flags & EVF_WARM) != 0 &&
           (claim_is_received(vm, a->e->node) || claim_may_be_received(a->s, vm, a->e->node));
}

/*
 * C1: where the VM may exist allows a job of this kind, whatever the coordinator knew when it
 * was decided: its row in core/kinds.h says what it needs.
 */
static int check_claims(struct apply *a, const struct vm *vm, const struct job_row *row)
{
    switch (row->needs) {
    case NEEDS_NOTHING:
    case NEEDS_ANY:
        break;
    case NEEDS_OFF:
    case NEEDS_NOWHERE:
        if (vm->claims != 0 && !takes_received(a, vm)) {
            return reject(a, RC_REFUSED, "VM '%s' may already be running on a node (S1)", vm->name);
        }
        if (vm->unseen != 0) {
            return reject_unseen(a, vm);
        }
        break;
    case NEEDS_NOT_AWAY:
        if ((vm->unseen | (vm_claim_set(vm) & ~NODE_BIT(a->e->node))) != 0) {
            return reject(a, RC_REFUSED, "VM '%s' may already be running on another node (S1)", vm->name);
        }
        break;
    case NEEDS_HERE:
        if (vm_claim(vm, a->e->node) == NULL) {
            return reject(a, RC_REFUSED, "VM '%s' is not on node %u", vm->name, a->e->node);
        }
        break;
    case NEEDS_ONLY_HERE:
    case NEEDS_PAUSED_HERE:
        return check_only_here(a, vm, row);
    }
    return 0;
}

/* ---- what a job of a VM needs besides ---- */

static int check_launch(struct apply *a, const struct vm *vm)
{
    bool restore = a->e->num == JOB_RESTORE;

    if (restore && !saved_usable(vm) && !takes_received(a, vm)) {
        return reject(a, RC_REFUSED, "VM '%s' has no saved state to restore (S7)", vm->name);
    }
    if (!restore && vm->saved.tag != 0) {
        return reject(a, RC_REFUSED, "VM '%s' cannot be cold-started until its saved state is discarded (S7)",
                      vm->name);
    }
    if (disk_change_check_vm_may_start(a, vm) != 0) {
        return a->out->rc;
    }
    return takes_received(a, vm) ? 0 : check_place(a, vm, a->e->node); /* it has its place there */
}

int check_savable(struct apply *a, const struct vm *vm)
{
    const char *local = vm_missing_disk(a->s, vm, 0);

    if (vm->fixed[0] != '\0') {
        return reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
    }
    if (vm_savable(a->s, vm)) {
        return 0;
    }
    if (vm->shared != 0) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' cannot be saved, because other VMs may change its shared disk meanwhile (S7)",
                     vm->name);
        advise(a, "use live migration, or shut the VM down: clusterctl vm stop %s", vm->name);
        return RC_REFUSED;
    }
    if (local != NULL) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' cannot be migrated or saved, because its %s '%.200s' is not on a shared volume",
                     vm->name, path_kind(local), local);
        advise_sharing(a, vm, local);
        return RC_REFUSED;
    }
    if (vm_device(a->s, vm) == NULL) {
        return reject(a, RC_REFUSED,
                      "VM '%s' has no disk on a shared volume, so its saved state has nowhere to be stored",
                      vm->name);
    }
    (void)reject(
        a, RC_REFUSED,
        "VM '%s' cannot be saved, because no volume of type directory exists to store its saved state",
        vm->name);
    advise(a, "add a volume of type directory, or use live migration: clusterctl vm migrate %s --live",
           vm->name);
    return RC_REFUSED;
}

static int check_save(struct apply *a, const struct vm *vm)
{
    const struct event *e = a->e;

    if (vm->saved.tag != 0) {
        return reject(a, RC_REFUSED, "VM '%s' already has a saved state (S7)", vm->name);
    }
    if (check_savable(a, vm) != 0 || (e->flags & EVF_WARM) == 0) {
        return a->out->rc;
    }
    if (LEGACY_BELOW(a->s, 6)) {
        a->out->rc = refuse_level(&a->out->err, "quick_method=warm", 6, a->s->level);
        return a->out->rc;
    }
    if (e->to == e->node || check_executor(a, e->to) != 0) {
        return reject(a, RC_REFUSED, "node %u is not available as the target for VM '%s'", e->to, vm->name);
    }
    return check_place(a, vm, e->to);
}

static int check_migrate(struct apply *a, const struct vm *vm)
{
    const struct event *e = a->e;

    if (vm_stuck_live(vm) != NULL) { /* C4 */
        return reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated%s", vm->name,
                      vm->stuck_live ? " until it is restarted"
                                     : " because it has the setting host_cache=accept");
    }
    if (vm->fixed[0] != '\0') {
        return reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
    }
    if (e->to == e->node || check_executor(a, e->to) != 0) {
        return reject(a, RC_REFUSED, "node %u is not available as the target for VM '%s'", e->to, vm->name);
    }
    if ((e->flags & EVF_PAUSED) == 0 && !vm_locks_proven(a->s, vm, e->node, e->to)) {
        return reject(a, RC_REFUSED,
                      "VM '%s' must stay paused on the target node until the source has stopped, because "
                      "disk image locks have not been shown to work between nodes %u and %u (C5)",
                      vm->name, e->node, e->to);
    }
    return check_place(a, vm, e->to);
}

static int check_resume(struct apply *a, const struct vm *vm)
{
    if (!LEGACY_BELOW(a->s, 2) && vm_is_found_paused(a->s, vm) && vm->unseen != 0) {
        return reject_unseen(a, vm);
    }
    if (saved_usable(vm)) {
        return reject(a, RC_REFUSED,
                      "VM '%s' cannot be resumed yet: the cluster must first record that the saved state was "
                      "restored, so that it is never restored twice (S7)",
                      vm->name);
    }
    return 0;
}

/* A recovery's launch is decided together with its operation, whose number nobody knew then. */
static bool binds_to_recovery(const struct event *e, const struct op *o)
{
    return e->id == 0 && o != NULL && o->kind == OP_START && o->recovery && o->state == OPS_QUEUED;
}

static int check_copy(struct apply *a, const struct vm *vm)
{
    bool waste = a->e->num == JOB_DELETE;
    const struct volume *v = copy_find_unverified_volume(a->s, vm, a->e->node);

    /* D9: the VM would go on from files that only a copy of the volume has. */
    if (!LEGACY_BELOW(a->s, 7) && a->e->num != JOB_SETTLE && v != NULL) {
        return reject(a, RC_REFUSED,
                      "node '%s' has not confirmed that it sees the shared storage of volume '%s' (D9)",
                      a->s->node[a->e->node].name, v->name);
    }
    if (!waste && !copy_vm_block_devices_are_identified(a->s, vm, a->e->node)) {
        return reject(a, RC_REFUSED,
                      "disk '%.200s' on node '%s' may not be the same disk that VM '%s' uses (D1)",
                      vm_device(a->s, vm), a->s->node[a->e->node].name, vm->name);
    }
    return vm->copy == NULL ||
                   (waste && (vm->copy->agent_on != 0 || copy_list_deletable(a->s, vm, NULL) == 0))
               ? reject(a, RC_REFUSED, "VM '%s' has no disk files waiting to be %s", vm->name,
                        waste ? "deleted" : "moved")
               : check_groups(a, vm);
}

/* D2: what goes on with it, or with its files, needs to know which of them it has. */
static int check_settled(struct apply *a, const struct vm *vm)
{
    return vm->copy != NULL && vm->copy->unsettled && a->e->num != JOB_STOP && a->e->num != JOB_PROBE &&
                   a->e->num != JOB_SETTLE
               ? reject(a, RC_REFUSED,
                        "it is not yet known whether VM '%s' uses its old or its new disk files (D2)",
                        vm->name)
               : 0;
}

/* H1, H2: a host outside of the cluster may run it, or another cluster. */
static int check_abroad(struct apply *a, const struct vm *vm, const struct job_row *row)
{
    if (row->brings_up && vm_may_be_at_site(vm)) {
        return reject(a, RC_REFUSED, "VM '%s' may be running at site '%s' (H2)", vm->name, vm->replica->site);
    }
    return vm->abroad != ABROAD_NO && row->brings_up && a->e->num != JOB_TAKE_OVER
               ? reject(a, RC_REFUSED, "VM '%s' may be running on host '%s' outside the cluster (H1)",
                        vm->name, vm->abroad_uri)
               : 0;
}

static int check_arrival(struct apply *a, const struct vm *vm)
{
    if (check_vm_import_job(a, vm) != 0) {
        return a->out->rc;
    }
    /* Where it may have come already it is asked for, whatever rule or VM has come since. */
    return (a->e->flags & EVF_STAYS) != 0 || (!LEGACY_BELOW(a->s, 5) && vm->claims != 0)
               ? check_has_disks(a, vm, a->e->node)
               : check_place(a, vm, a->e->node);
}

static int check_vm_job(struct apply *a, enum job_kind kind, const struct vm *vm)
{
    static int (*const checks[JOB_KINDS])(struct apply * a, const struct vm *vm) = {
        [JOB_START] = check_launch,
        [JOB_RESTORE] = check_launch,
        [JOB_SAVE] = check_save,
        [JOB_MIGRATE] = check_migrate,
        [JOB_RESUME] = check_resume,
        [JOB_TAKE_OVER] = check_arrival,
        [JOB_MIRROR] = check_copy,
        [JOB_SETTLE] = check_copy,
        [JOB_COPY] = check_copy,
        [JOB_DELETE] = check_copy,
        [JOB_HAND_OVER] = check_external_job,
        [JOB_ASK] = check_external_job,
        [JOB_RELEASE] = check_external_job,
        [JOB_MAKE_DISKS] = check_copy,
        [JOB_FINISH_SAVE] = open_save_check_job,
        [JOB_CHANGE_DISKS] = disk_change_check_job,
    };
    const struct job_row *row = job_row(kind);
    const struct op *o = state_op(a->s, vm->op);
    bool launch = row->needs == NEEDS_NOWHERE;

    if (row->subject != OF_VM) {
        return reject(a, RC_BAD_INPUT, "this kind of action does not apply to a VM");
    }
    if (vm->job != 0) {
        return reject(a, RC_REFUSED, "another action on VM '%s' is already in progress", vm->name);
    }
    if ((vm->op != a->e->id || (launch && (o == NULL || o->kind == OP_STOP || o->kind == OP_SAVE))) &&
        !(launch && binds_to_recovery(a->e, o))) {
        return reject(a, RC_REFUSED, "the operation that requested this task has finished or was replaced");
    }
    if (shutdown_check_job(a, kind) != 0) {
        return a->out->rc;
    }
    if (launch && o->kind == OP_REPLACE) {
        return reject(a, RC_REFUSED, "VM '%s' cannot start while its disks are being replaced (D17)",
                      vm->name);
    }
    if (launch && o->recovery && a->s->disarm.index != 0 &&
        !saved_usable(vm)) { /* decided before the pause was known */
        return reject(a, RC_REFUSED,
                      "VM '%s' will not be started automatically while high availability is paused (N4)",
                      vm->name);
    }
    if (launch && check_claims(a, vm, row) != 0) { /* of several reasons this is the one to tell */
        return a->out->rc;
    }
    if (row->brings_up && template_check_vm_may_start(a, vm) != 0) {
        return a->out->rc;
    }
    if (check_abroad(a, vm, row) != 0 || check_settled(a, vm) != 0 ||
        images_check_job_keeps_last_copy(a, vm, kind) != 0 || placeholders_check_job(a, vm, kind) != 0 ||
        (checks[kind] != NULL && checks[kind](a, vm) != 0) || power_check_job(a, vm, kind) != 0) {
        return a->out->rc;
    }
    return launch ? 0 : check_claims(a, vm, row);
}

static void claim_enter(struct apply *a, struct vm *vm, uint32_t node)
{
    struct claim *c = vm_claim(vm, node);

    if (c == NULL && vm->claims < CLAIMS_MAX) {
        c = &vm->claim[vm->claims++];
        c->node = node;
        c->index = a->index;
    }
    if (c != NULL) {
        c->obs = OBS_UNKNOWN;
    }
}

/*
 * C5, S6: until its end is known, a live migration leaves halves whose memory may be older than the disks:
 * the target's, when libvirt has resumed the source; the source's, when the target runs as soon as it has
 * all. From HANDOVER_LEVEL on, that needs post-copy; otherwise the source is killed first.
 */
static void mark_halves(struct apply *a, struct vm *vm)
{
    bool known = !LEGACY_BELOW(a->s, 2);
    bool target_may_run_first = (a->e->flags & (EVF_PAUSED | EVF_WARM)) == 0 &&
                                (a->s->level < HANDOVER_LEVEL || vm->set.post_copy != 0);

    vm_claim(vm, a->e->to)->half = known;
    vm_claim(vm, a->e->node)->half = known && target_may_run_first;
}

/* C1: the VM may exist there from now on, before any agent runs. */
static void enter_claims(struct apply *a, struct vm *vm, enum claim_entry enters)
{
    const struct event *e = a->e;

    if (enters == ENTERS_EXECUTOR) {
        claim_enter(a, vm, e->node);
        vm->owner = e->node;
        vm->guest = GUEST_UNKNOWN;
        vm->check_avoids = 0;
        vm_host_starts(vm, e->node);
        if (e->num == JOB_START) {
            processor_reset_for_vm_start(a->s, vm);
        }
    } else if ((e->flags & EVF_WARM) != 0 && e->num == JOB_SAVE) {
        claim_enter(a, vm, e->to); /* C1: its memory is read there into a QEMU that never runs on its own */
        mark_halves(a, vm);
    } else if (e->num == JOB_FINISH_SAVE) {
        claim_enter(a, vm,
                    vm->open_save.node); /* C1: the agent restores the VM if it cannot store the state */
    } else if (e->num == JOB_CHANGE_DISKS && vm->claims == 0) {
        claim_enter(a, vm, e->node); /* D15: it starts nowhere while this node may write to its disks */
    } else if (enters == ENTERS_TARGET) {
        claim_enter(a, vm, e->to); /* C5: both ends hold claims until the committed end */
        vm_claim(vm, e->to)->from = e->node;
        vm_claim(vm, e->to)->ran = vm_claim(vm, e->node)->ran;
        mark_halves(a, vm);
    }
}

/* Where the VM's memory is saved. */
void vm_saved_path(const struct state *s, const struct vm *vm, char out[PATH_SIZE])
{
    const struct volume *v = vm_home_volume(s, vm);

    text_format(out, PATH_SIZE, "%s/.clusterd/%s.save", v ? v->path : "", vm->uuid);
}

static int apply_vm_job(struct apply *a, enum job_kind kind)
{
    const struct event *e = a->e;
    struct vm *vm = state_vm(a->s, e->subject);
    struct op *o;
    struct job *j;

    if (vm == NULL) {
        return reject(a, RC_NOT_FOUND, "VM '%s' does not exist", e->subject);
    }
    if (check_vm_job(a, kind, vm) != 0) {
        return a->out->rc;
    }
    if (kind == JOB_START) {
        order_count_start(a, vm);
        boot_record_start(a, vm);
    }
    j = state_add_job(a->s, a->index, kind);
    if (j == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    enter_claims(a, vm, job_row(kind)->enters);
    placeholders_record_job_start(a, vm, kind);
    if (e->to != 0) { /* it migrates, in any way */
        member_take_turn(a, vm);
    }
    if (kind == JOB_SAVE) {
        vm_saved_path(a->s, vm, vm->saved.path);
    }
    open_save_record_job_start(a, vm, kind);
    hook_record_job_start(a, vm, kind);
    vm->suspended = vm->suspended && kind != JOB_START; /* what it had in memory is gone */
    vm->job = a->index;
    vm->changed = a->index;
    copy_begins(a, vm, kind);
    images_count_vm_launch(a, vm, kind);
    external_record_job_start(a, vm, kind);
    if (kind == JOB_CHANGE_DISKS) {
        disk_change_record_job_start(a, vm);
    }
    o = state_op(a->s, vm->op);
    if (o != NULL) {
        op_become(a, o, OPS_RUNNING);
        o->job_ms = e->time_ms;
        o->phase |= o->kind == OP_STORAGE && kind == JOB_DELETE ? STORAGE_DELETED : 0;
        if (o->kind == OP_STORAGE && (kind == JOB_MIRROR || kind == JOB_COPY)) {
            o->phase &= ~STORAGE_MADE; /* D3: another copy needs new names */
        }
        if (o->kind == OP_STORAGE && storage_firmware_record_job_start(a, vm, o, kind)) {
            return 0;
        }
        if (e->to != 0) {
            o->to = e->to;
        } else if (job_row(kind)->enters == ENTERS_EXECUTOR) {
            o->to = e->node;
        }
    }
    return 0;
}

static int apply_fence_job(struct apply *a, enum job_kind kind)
{
    const struct event *e = a->e;
    const struct fence_device *f = state_fence(a->s, e->subject);
    const struct node *n = state_node(a->s, e->to);

    if (f == NULL || (kind == JOB_FENCE && (n == NULL || (f->nodes & NODE_BIT(e->to)) == 0))) {
        return reject(a, RC_NOT_FOUND, "fence device '%s' is not configured for node %u", e->subject, e->to);
    }
    if (kind == JOB_FENCE && (n->state != NODE_UNCLEAN || n->loss != e->index || e->to == e->node)) {
        return reject(a, RC_REFUSED, "node '%s' no longer needs to be fenced", n->name); /* N1 */
    }
    if (kind == JOB_FENCE && drill_forbids_fencing(a->s, n)) {
        return reject(a, RC_REFUSED, "node '%s' is not fenced: " DRILL_DEVICES_IN_DOUBT " (N9)", n->name);
    }
    if (kind == JOB_FENCE && a->s->disarm.index != 0 && !n->fence_wanted) {
        return reject(a, RC_REFUSED,
                      "node '%s' will not be fenced automatically while high availability is paused (N4)",
                      n->name);
    }
    for (unsigned i = 0; i < a->s->jobs; i++) {
        const struct job *j = &a->s->job[i];

        if (kind == JOB_FENCE && j->kind == JOB_FENCE && j->to == e->to && !j->orphan) {
            return reject(a, RC_REFUSED, "node '%s' is already being fenced", n->name);
        }
    }
    if (kind == JOB_KEY && check_key_registration_job(a, f) != 0) {
        return a->out->rc;
    }
    if (state_add_job(a->s, a->index, kind) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (kind == JOB_FENCE) {
        disk_fence_mark_keys_unregistered(a->s, f, e->to);
    }
    return 0;
}

static int apply_volume_job(struct apply *a)
{
    struct volume *v = state_volume(a->s, a->e->subject);

    if (v == NULL || (v->busy & NODE_BIT(a->e->node)) != 0) {
        return reject(
            a, RC_REFUSED,
            "volume '%s' is not available for this action: it is busy on this node or has been removed",
            a->e->subject);
    }
    if (volume_is_exclusive(v) ? check_exclusive_job(a, v) != 0 : a->e->num == JOB_VOLUME_LOOK) {
        return a->out->rc != 0 ? a->out->rc
                               : reject(a, RC_REFUSED,
                                        "this action applies only to exclusive volumes (mounted on one node "
                                        "at a time), but volume '%s' is shared by all nodes",
                                        v->name);
    }
    if (a->e->num == JOB_LOCK_HOLD && v->holding) {
        return reject(a, RC_REFUSED,
                      "another node is already testing whether disk image locks work on the volume (C5)");
    }
    if (a->e->num == JOB_VOLUME_START && !volume_is_exclusive(v) &&
        volume_find_vm_opening_files(a->s, v, a->e->node) != NULL) {
        return reject(
            a, RC_BUSY,
            "volume '%s' cannot be activated while this node starts a VM on it or copies its disks (D9)",
            v->name);
    }
    if (a->e->num == JOB_LOCK_HOLD && volume_is_tried(a->s, v)) {
        return reject(a, RC_REFUSED,
                      "the previous test of disk image locks between the nodes has not finished (C5)");
    }
    if (state_add_job(a->s, a->index, (enum job_kind)a->e->num) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    v->busy |= NODE_BIT(a->e->node);
    if (volume_is_exclusive(v)) {
        exclusive_record_job_start(v, (enum job_kind)a->e->num, a->e->node);
    }
    if (a->e->num == JOB_LOCK_HOLD) {
        v->prover = a->e->node;
        v->holding = true;
        v->refused = v->granted = 0;
    }
    return 0;
}

/* Its executor need not be ready for a job of this kind. */
static bool unready_may(const struct state *s, const struct event *e, const struct job_row *row)
{
    const struct node *n = state_node(s, e->node);

    if (e->num == JOB_VOLUME_LOOK || e->num == JOB_VOLUME_STOP) { /* neither needs libvirt */
        return n != NULL && (n->state == NODE_ONLINE || n->state == NODE_JOINING) &&
               (e->num == JOB_VOLUME_LOOK || exclusive_may_retry_stop(s, state_volume(s, e->subject), n->id));
    }
    return row->unready && (row->subject == OF_ALERT ? alert_node_is_eligible(s, e->node)
                                                     : node_may_fence(s, e->node, e->to));
}

int apply_job(struct apply *a)
{
    const struct event *e = a->e;
    enum job_kind kind = job_kind_of(e->num);
    const struct job_row *row = job_row(kind);
    struct vm *vm = job_is_of_rolling(kind) || kind == JOB_CREATE ? NULL : state_vm(a->s, e->subject);
    const struct volume *v = row->subject == OF_VOLUME ? state_volume(a->s, e->subject) : NULL;
    enum job_time time = v != NULL && volume_is_exclusive(v) ? TIME_MOUNT : row->time;
    uint64_t within;
    struct job *j;
    int rc;

    if (!unready_may(a->s, e, row) && check_executor(a, e->node) != 0) {
        return a->out->rc;
    }
    if (row->since > a->s->level) {
        a->out->rc = refuse_level(&a->out->err, row->word, row->since, a->s->level);
        return a->out->rc;
    }
    if (is_power_saving_job(kind)) {
        rc = sleep_apply_job_start(a, kind);
    } else if (job_is_of_rolling(kind)) {
        rc = rolling_apply_job_start(a, kind);
    } else if (kind == JOB_CREATE) {
        rc = create_apply_job_start(a);
    } else if (kind == JOB_RESCUE_DISKS) {
        rc = shutdown_apply_rescue_job(a);
    } else if (kind == JOB_RELEASE_LOCKS) {
        rc = lock_release_apply_job_start(a);
    } else if (row->subject == OF_FENCE) {
        rc = apply_fence_job(a, kind);
    } else if (row->subject == OF_VOLUME) {
        rc = apply_volume_job(a);
    } else if (row->subject == OF_ALERT) {
        rc = apply_alert_job_start(a);
    } else {
        rc = apply_vm_job(a, kind);
    }
    if (rc != 0) {
        return rc;
    }
    j = state_job(a->s, a->index);
    j->node = e->node;
    j->session = a->s->node[e->node].session;
    j->to = e->to;
    j->op = row->subject == OF_VM ? vm->op : e->id;
    j->loss = row->bars_node || kind == JOB_ALERT ? e->index : 0;
    j->flags = e->flags;
    j->timeout_ms =
        job_timeout_ms(a->s, time, vm, (e->flags & EVF_FORCE) != 0) + large_vm_allowance_ms(a->s, kind, vm);
    j->timeout_ms = loss_move_ms(a->s, vm, bounded_ms(a->s, e->node, j->timeout_ms));
    within = event_get_u64(e, "within_ms", j->timeout_ms);
    if ((e->flags & EVF_FORCE) == 0) {
        within = MIN(within, shutdown_job_limit_ms(a->s, vm, kind));
    }
    j->timeout_ms = within < j->timeout_ms ? (uint32_t)within : j->timeout_ms;
    text_copy(j->subject, sizeof j->subject, e->subject);
    if (row->subject == OF_VM) {
        stop_wait_record_job(vm, j);
    }
    if (event_get(e, "network") != NULL) {
        text_copy(j->network, sizeof j->network, event_get(e, "network"));
        network_record_on_op(a->s, j->op, j->network);
    }
    return 0;
}
