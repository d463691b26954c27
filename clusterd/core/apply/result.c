/* result.c - what came of a job, or that nothing was heard of it in time. */
#include "core/apply/result.h"

#include "core/alert/alert.h"
#include "core/fence/health.h"
#include "core/fence/lock_release.h"
#include "core/guest/crash.h"
#include "core/node/failure.h"
#include "core/op/create.h"
#include "core/storage_move/copy.h"
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/vm/condition.h"
#include "core/vm/disk_owner.h"
#include "core/vm/images.h"
#include "core/vm/lock_wait.h"
#include "core/vm/open_save.h"
#include "core/vm/resume.h"
#include "core/volume/lost_path.h"
#include "core/network/network.h"
#include "core/op/disk_change.h"
#include "core/op/op.h"
#include "core/op/stop_wait.h"
#include "core/rolling/drill.h"
#include "core/vm/processor.h"
#include "core/vm/last_run.h"

#include <string.h>

#define LOCK_CONFLICTS_MAX 10 /* C7: with the pauses between them, six minutes */

static void op_avoid_node_of_failed_job(const struct state *s, struct op *o, const struct job *j)
{
    if (!LEGACY_BELOW(s, 10) && j->kind == JOB_STOP && op_row(o->kind)->restarts) {
        return; /* a failed stop does not show that the VM cannot start there */
    }
    o->tried |= NODE_BIT(j->kind == JOB_MIGRATE ? j->to : j->node);
    /* L2: where it has failed no place is kept for it; two such VMs would bar each other's. */
    o->to = !LEGACY_BELOW(s, 2) && op_row(o->kind)->starts && o->to == j->node ? 0 : o->to;
}

/* An operation that brings a VM up tries one node after the other: for the VM that is one try. */
static void op_failed_try(const struct state *s, struct vm *vm, struct op *o, const struct job *j,
                          const char *why)
{
    bool its = o != NULL && o->id == j->op;

    text_copy(vm->error, sizeof vm->error, why);
    resume_count_failure(s, vm, j);
    vm->tries += LEGACY_BELOW(s, 2) || !its || !job_row(j->kind)->brings_up || o->tries == 0;
    if (its) {
        o->tries++;
        op_avoid_node_of_failed_job(s, o, j);
        if (j->kind != JOB_ASK && (o->error[0] == '\0' || j->kind != JOB_STOP || o->kind == OP_STOP)) {
            text_copy(o->error, sizeof o->error, why); /* clearing up after a failure is not its reason */
        }
    }
}

bool result_says_no(const struct event *e, const char *key)
{
    const char *value = event_get(e, key);

    return value != NULL && strcmp(value, "no") == 0;
}

/* C5: libvirt's success says where the VM is at both ends. */
static void result_migrate(struct apply *a, struct vm *vm, const struct job *j)
{
    struct claim *to = vm_claim(vm, j->to), *from = vm_claim(vm, j->node);
    const struct node *n = state_node(a->s, j->to);
    const bool explains_failure = !LEGACY_BELOW(a->s, 2) && a->e->num != 0;

    routes_apply_migration_result(a, j);
    if (event_get(a->e, "network") != NULL) { /* another one than was decided on */
        network_record_on_op(a->s, j->op, event_get(a->e, "network"));
    }
    if (a->e->num == 0 && a->e->obs == OBS_ABSENT) {
        if (to != NULL && n != NULL && n->state != NODE_OFFLINE) {
            to->obs = (j->flags & EVF_PAUSED) != 0 ? OBS_PAUSED : OBS_RUNNING;
            to->from = 0;
            to->half = false;
            to->arrived = LEGACY_BELOW(a->s, 2) ? 0 : a->index;
            processor_record_vm_host_cpu(a->s, vm, to);
        }
        vm->owner = j->to;
    } else if (explains_failure && result_says_no(a->e, "begun") && to != NULL && from != NULL &&
               to->index == j->id) {
        from->half = false;
        to->from = 0;
        claim_seen(a, vm, to,
                   OBS_ABSENT); /* C1: nothing went there, and the claim was entered for this alone */
    } else if (explains_failure && result_says_no(a->e, "switched") && from != NULL) {
        from->half = false; /* the target's half never ran; whether it is gone has yet to be seen */
    }
    if (explains_failure && LEGACY_BELOW(a->s, 10) && a->e->obs == OBS_ABSENT &&
        event_get(a->e, "ended") != NULL) {
        (void)vm_shut_down(vm, j->op); /* a move is no reason for a guest to shut down */
    }
}

static void result_save(struct apply *a, struct vm *vm, const struct job *j)
{
    /* Its success says that QEMU has ended (C4), also where what it left could not be looked at. */
    if (a->e->num == 0 && (a->e->obs == OBS_ABSENT || a->e->obs == OBS_UNKNOWN)) {
        vm_record_saved_state(vm, j->kind == JOB_SAVE ? j->id : vm->open_save.job);
    }
}

/* C6: what stands there is the saved state, whole: its agent has compared the two. */
static void result_restore(const struct apply *a, struct vm *vm, const struct job *j)
{
    bool there = a->e->num == 0 && a->e->obs == OBS_PAUSED;

    if (there && claim_may_be_received(a->s, vm, j->node)) { /* so it was saved */
        vm_record_saved_state(vm, vm->claim[0].index);
    }
    if (there && claim_is_received(vm, j->node)) {
        vm->claim[0].half = false;
    }
}

/* It has started, or runs on. Where a move has failed before that, it has not got any further: the tries go
 * on being counted, for a drain ends with them (L2). */
static void result_runs(const struct state *s, struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);
    bool failed = !LEGACY_BELOW(s, 2) && o != NULL && o->tries > 0 && op_row(o->kind)->moves;

    vm->tries = failed ? vm->tries : 0;
    vm->conflicts = 0;
    vm->error[0] = '\0';
}

/*
 * C7: the lock of a host that was fenced may outlive it on a file server for a while. The launch is tried
 * again, to a bound; it is neither the VM's failure nor this node's, any other would meet the same lock.
 */
static bool is_lock_conflict(const struct apply *a, const struct vm *vm, const struct job *j)
{
    if (vm->last_run.lost && vm_lock_is_on_new_disk(a->s, vm)) {
        return false; /* D16: the VM falls back instead of waiting */
    }
    return !LEGACY_BELOW(a->s, 2) && event_get(a->e, "conflict") != NULL &&
           vm->conflicts < LOCK_CONFLICTS_MAX && job_row(j->kind)->brings_up;
}

/*
 * QEMU has paused it again at its next write: its volume is full, or has failed. That is neither the VM's
 * failure nor this node's, and goes on for as long as it likes: the operation ends, and the cluster tries
 * again after a pause that grows.
 */
static bool is_io_error(const struct apply *a, const struct job *j)
{
    const char *conflict = event_get(a->e, "conflict");

    return !LEGACY_BELOW(a->s, 2) && j->kind == JOB_RESUME && conflict != NULL &&
           strcmp(conflict, "io-error") == 0;
}

/* Whether the guest has shut down during the job, which did not ask for that. */
static bool guest_shut_down_during_job(const struct apply *a, const struct job *j)
{
    if (LEGACY_BELOW(a->s, 10) || j->kind == JOB_STOP || j->kind == JOB_PROBE) {
        return false;
    }
    return a->e->obs == OBS_ABSENT && event_get(a->e, "ended") != NULL;
}

/* Why it counts as failed; NULL: it does not. L2: an agent may say for ever that it did its work. */
static const char *vm_failure(const struct apply *a, const struct vm *vm, const struct job *j)
{
    enum obs_state obs = a->e->obs;

    if (j->kind == JOB_RESTORE && obs == OBS_ABSENT && vm->saved.tag == 0) {
        return NULL; /* S7: it was not saved after all, and has crashed */
    }
    /* The operation sees whether the VM is saved, and can still try to save it. But a paused VM must resume
     * first: its QEMU may have inactive disks, and would then crash in another save. */
    if (j->kind == JOB_FINISH_SAVE && obs != OBS_PAUSED) {
        return NULL;
    }
    if (a->e->num != 0 && guest_shut_down_during_job(a, j)) {
        return "the guest OS shut down";
    }
    if (a->e->num != 0) {
        return a->e->text ? a->e->text : NO_REASON(a->s);
    }
    if (j->kind == JOB_RESUME && (j->flags & EVF_PAUSED) != 0) {
        return obs == OBS_PAUSED || obs == OBS_RUNNING
                   ? NULL
                   : WORDING(a->s,
                             "the cluster could not confirm that the VM is paused or running on the node",
                             "whether the VM is there cannot be seen");
    }
    if ((j->kind == JOB_RESUME && obs != OBS_RUNNING) || (j->kind == JOB_START && obs == OBS_ABSENT)) {
        return WORDING(a->s, "the resource agent reported success, but the VM is not running",
                       "the agent did its work, yet the VM does not run");
    }
    if (j->kind == JOB_TAKE_OVER && vm->abroad == ABROAD_COMES) {
        return WORDING(a->s,
                       "the migration was reported as successful, but without confirmation that the VM has "
                       "left the host outside the cluster",
                       "the agent did its work, yet has not said whether the VM has left its host");
    }
    if (j->kind == JOB_STOP && obs == OBS_UNKNOWN && vm->unclear_looks != 0) {
        return WORDING(
            a->s,
            "the resource agent reported success, but the cluster could not confirm that the VM has stopped",
            "the agent did its work, yet whether the VM is gone cannot be seen");
    }
    return NULL;
}

/* S7: the saved state is damaged or does not match the disks, so a start tries no other node. A quick
 * migration does, because it can still return to the node that has saved the VM. */
static bool fail_start_if_saved_state_is_refused(struct apply *a, struct vm *vm, const struct job *j)
{
    const char *why = j->kind == JOB_RESTORE && !LEGACY_BELOW(a->s, 10) ? event_get(a->e, "refused") : NULL;
    struct op *o = state_op(a->s, vm->op);

    if (why == NULL || o == NULL || o->kind != OP_START || !vm_is_saved(vm) || vm->claims != 0) {
        return false;
    }
    text_copy(vm->saved.refusal, sizeof vm->saved.refusal, why);
    text_format(vm->error, sizeof vm->error, "the saved state cannot be restored: %s", why);
    op_finish(a, o, OPS_FAILED, vm->error);
    return true;
}

static void vm_job_failed(struct apply *a, struct vm *vm, const struct job *j, const char *why)
{
    struct op *o = state_op(a->s, vm->op);
    bool io_error = is_io_error(a, j);
    char text[TEXT_SIZE];

    if (fail_start_if_saved_state_is_refused(a, vm, j)) {
        return;
    }
    if (j->kind == JOB_MIGRATE && !LEGACY_BELOW(a->s, 2)) {
        text_format(text, sizeof text, "migrate from node '%s' to node '%s': %s", a->s->node[j->node].name,
                    a->s->node[j->to].name, why);
    } else {
        text_format(text, sizeof text, "%s on node '%s': %s", job_error_name(a->s, j),
                    a->s->node[j->node].name, why);
    }
    if (j->kind == JOB_MIGRATE && fallback_try_quick_migration(a, vm, j, text)) {
        return;
    }
    if (io_error && o != NULL &&
        (o->id == j->op || LEGACY_BELOW(a->s, 3))) { /* else that one has taken its place */
        op_finish(a, o, OPS_FAILED, text);
    }
    if (io_error || is_lock_conflict(a, vm, j)) {
        vm->conflicts++;
        vm->wait = true;
        text_copy(vm->error, sizeof vm->error, text);
    } else {
        vm->wait = j->kind == JOB_STOP || vm->abroad != ABROAD_NO; /* not in a busy loop */
        op_failed_try(a->s, vm, state_op(a->s, vm->op), j, text);
    }
    if (io_error) {
        loss_record_failed_resume(a, vm, j->node);
    }
}

static void result_probe(struct apply *a, struct vm *vm, enum obs_state seen, bool late)
{
    if (!LEGACY_BELOW(a->s, 2) && !late && a->e->obs == OBS_ABSENT && event_get(a->e, "ended") != NULL) {
        (void)vm_shut_down_between_jobs(a->s, vm, a->e->node, 0);
    }
    vm->wait = seen == OBS_UNKNOWN; /* look again, but not in a busy loop */
    vm->unclear_looks += vm->wait && !LEGACY_BELOW(a->s, 2);
    if (vm->wait && !LEGACY_BELOW(a->s, 8)) {
        text_copy(vm->unclear_why, sizeof vm->unclear_why, a->e->text != NULL ? a->e->text : "");
    }
}

/* It had ended before, or while the job was at work, and not by that. Or the cluster has ended it now, and
 * what has ended it before explains nothing any more. */
static void result_end(struct apply *a, struct vm *vm, const struct job *j)
{
    const char *cause = !LEGACY_BELOW(a->s, 3) && a->e->obs == OBS_ABSENT ? event_get(a->e, "cause") : NULL;

    if (cause != NULL) {
        vm_note_end(a, vm, cause, event_get(a->e, "why"));
    } else if (vm->claims == 0 && (j->kind == JOB_STOP || j->kind == JOB_SAVE ||
                                   (j->kind == JOB_FINISH_SAVE && a->e->num == 0))) {
        memset(&vm->end, 0, sizeof vm->end);
    }
}

/* What the agent has left on its node. D8: a QEMU that has sent its memory elsewhere has no write in flight.
 */
static enum obs_state left_there(const struct apply *a, const struct vm *vm, const struct job *j)
{
    return j->kind == JOB_MIGRATE && a->e->num == 0 ? a->e->obs
                                                    : loss_adjust_observation(a->s, vm, j->node, a->e->obs);
}

/* Returns why the stop job has forced the VM off although its operation asked for a shutdown, or NULL. */
static const char *why_killed(const struct apply *a, const struct op *o, const struct job *j)
{
    bool shuts_down = (o->kind == OP_STOP && (o->flags & EVF_FORCE) == 0) || op_row(o->kind)->restarts;

    if (LEGACY_BELOW(a->s, 10) || j->kind != JOB_STOP || !shuts_down || o->warning[0] != '\0') {
        return NULL;
    }
    if ((j->flags & EVF_FORCE) != 0 && o->kind == OP_STOP && o->tries > 0) {
        return "the VM was forced off, because the attempt to shut it down had failed";
    }
    return event_get(a->e, "killed");
}

/* Stores the job's results in its operation. A reboot keeps the warnings of both its stop and its start. */
static void store_op_results(struct apply *a, const struct job *j)
{
    struct op *o = state_op(a->s, j->op);
    const char *killed = o != NULL ? why_killed(a, o, j) : NULL;

    if (killed != NULL) {
        text_copy(o->warning, sizeof o->warning, killed);
    }
    if (o != NULL && j->kind == JOB_START && op_row(o->kind)->restarts && o->warning[0] != '\0' &&
        !LEGACY_BELOW(a->s, 10) && event_get(a->e, "warning") != NULL) {
        size_t len = strlen(o->warning);

        text_format(o->warning + len, sizeof o->warning - len, "; %s", event_get(a->e, "warning"));
        return;
    }

#define X(key, job, ops, since, size)                                                                        \
    if (o != NULL && j->kind == (job) && a->s->level >= (since) && event_get(a->e, #key) != NULL) {          \
        text_copy(o->key, sizeof o->key, event_get(a->e, #key));                                             \
    }
    OPERATION_RESULTS(X)
#undef X
}

/* A stop may have replaced the job's operation (op/stop.c). */
static bool was_replaced(const struct state *s, const struct vm *vm, const struct job *j)
{
    return !LEGACY_BELOW(s, 10) && vm->op != j->op;
}

static void result_vm(struct apply *a, struct vm *vm, const struct job *j)
{
    /* C1: something has changed since this look was decided, say the other end has spoken: it may be older.
     */
    bool late = !LEGACY_BELOW(a->s, 2) && j->kind == JOB_PROBE && vm->changed > j->id;
    enum obs_state seen = left_there(a, vm, j);
    struct claim *c;
    const char *why;

    vm->job = 0;
    vm->changed = a->index;
    store_op_results(a, j);
    lock_wait_record_job_result(a, vm, j);
    last_run_record_job_result(a, vm, j);
    guest_failure_record_job_result(a, vm, j);
    if (a->s->level >= DISK_JOB_LEVEL && (j->kind == JOB_MIGRATE || j->kind == JOB_SAVE)) {
        vm->only_method_failed = event_get(a->e, "method_only") != NULL;
    }
    if (j->kind == JOB_MIGRATE) {
        result_migrate(a, vm, j);
    } else if (j->kind == JOB_SAVE || j->kind == JOB_FINISH_SAVE) {
        result_save(a, vm, j);
    } else if (j->kind == JOB_RESTORE) {
        result_restore(a, vm, j);
    } else if (j->kind == JOB_TAKE_OVER) {
        apply_vm_import_result(a, vm);
    } else if (j->kind == JOB_UPDATE && a->e->num == 0) {
        definition_left(vm, event_get(a->e, "left"));
    } else if (j->kind == JOB_WAKE && a->e->num == 0) {
        condition_forget(vm);
    }
    if (!LEGACY_BELOW(a->s, 8) && !late && event_get(a->e, "sent") != NULL) {
        (void)claim_record_arrival(a->s, vm, j->node, 0);
    }
    open_save_record_job_end(vm, j, seen);
    external_apply_job_result(a, vm, j);
    save_record_operator_suspend(a, vm, late ? OBS_UNKNOWN : seen);
    if (!late && seen == OBS_PAUSED) {
        record_suspension_found_by_job(a, vm, j);
    }
    c = vm_claim(vm, j->node); /* another one may have gone */
    if (c != NULL && j->kind == JOB_RESUME && a->e->num == 0 && seen == OBS_RUNNING) {
        c->placeholders = PLACEHOLDERS_NONE; /* D13: the agent has checked QEMU's images */
    }
    if (c != NULL) {
        claim_seen(a, vm, c, late ? OBS_UNKNOWN : seen); /* C1: the agent has ended; this is what it left */
    }
    result_end(a, vm, j);
    if (guest_shut_down_during_job(a, j)) {
        vm_forget_incomplete_save(vm);
        (void)vm_shut_down(vm, vm->op);
    } else if (j->kind == JOB_MIRROR && a->e->obs == OBS_ABSENT && event_get(a->e, "ended") != NULL) {
        (void)vm_shut_down(vm, j->op);
    }
    if (j->kind == JOB_PROBE) {
        result_probe(a, vm, seen, late);
        return;
    }
    if (a->e->obs == OBS_RUNNING && vm->claims == 1) {
        vm->owner = j->node;
    }
    if (j->kind == JOB_UPDATE && !LEGACY_BELOW(a->s, 10) && event_get(a->e, "refused") != NULL) {
        definition_handle_refused_update(a, vm, j);
        return;
    }
    if (j->kind == JOB_CHANGE_DISKS) {
        disk_change_apply_job_result(a, vm, j);
        return;
    }
    if (copy_result(a, vm, j) || images_handle_job_result(a, vm, j) ||
        resume_handle_crashed_guest(a, vm, j) || stop_wait_record_job_result(a, vm, j)) {
        return;
    }
    why = vm_failure(a, vm, j);
    if (why != NULL) {
        order_uncount_start(a, vm, j);
        vm_job_failed(a, vm, j, why);
    } else if (job_row(j->kind)->completes && state_op(a->s, j->op) != NULL && !was_replaced(a->s, vm, j)) {
        op_finish(a, state_op(a->s, j->op), OPS_DONE, NULL);
    } else if (a->e->obs == OBS_RUNNING && (j->kind == JOB_START || j->kind == JOB_RESUME)) {
        result_runs(a->s, vm);
    } else if (j->kind == JOB_RESUME) { /* it stays suspended, and its file is gone */
        memset(&vm->saved, 0, sizeof vm->saved);
        result_runs(a->s, vm);
    }
}

static void result_fence(struct apply *a, const struct job *j)
{
    struct node *n = state_node(a->s, j->to);
    char text[TEXT_SIZE];
    const char *failure = fence_job_failure_reason(a, j, text); /* N5 */

    a->s->tally.fences[failure == NULL]++;
    if (n == NULL) {
        return;
    }
    if (failure == NULL) {
        fence_record_fencing(a, j->subject, n->id);
    } else if (event_get(a->e, "keys") != NULL) {
        disk_fence_record_keys_lost(a, j->subject);
    }
    if (n->state != NODE_UNCLEAN || n->loss != j->loss) {
        node_try_online(a, n); /* N1: it came back while the agent ran; that loss is over */
        return;
    }
    if (failure == NULL && disk_fence_apply_job_result(a, n, j)) {
        return;
    }
    if (failure == NULL) {
        pace_learn_fence(a, n);
        drill_record_fencing(a, n);
        lock_release_begin(a, n);
        node_down(a, n, true); /* S3, C1: the confirmed fence of that very loss */
        failure_record(a, n, OFF_BY_POWER);
        op_end_of_node(a, n->id, OP_FENCE, OPS_DONE, NULL);
        return;
    }
    n->fence_tries++;
    n->fence_wait = true;
    text_format(n->error, sizeof n->error, "fencing by '%s' from node '%s' failed: %s", j->subject,
                a->s->node[j->node].name, failure);
}

/* An operation has asked a fence device whether a node's power is on. */
static void result_fence_status(struct apply *a, const struct job *j, enum power said, const char *why)
{
    struct op *o = state_op(a->s, j->op);

    if (o != NULL && o->state < OPS_DONE && op_row(o->kind)->driver->power != NULL) {
        op_row(o->kind)->driver->power(a, o, j, said, why);
    }
}

/*
 * S6, S7: its node was out of the ring for a moment, and with it the job went. What became of the VM is
 * looked at, but where its memory is only this result tells. Saved: if nothing has happened to the VM since
 * the loss. All of it at the migration's target: if that is still the claim which was entered for this very
 * job.
 */
static bool late_success(struct apply *a)
{
    const struct event *e = a->e;
    const char *memory = LEGACY_BELOW(a->s, 2) ? NULL : event_get(e, "memory");
    const struct node *n = state_node(a->s, e->node);
    struct vm *vm = state_vm(a->s, e->subject);

    if (memory == NULL || n == NULL || vm == NULL || e->origin != e->node || n->session != e->session) {
        return false;
    }
    if (strcmp(memory, "saved") == 0 && n->loss != 0 && vm->changed == n->loss && e->id < n->loss &&
        claim_saved_from(vm, n->id, e->id) && vm->saved.tag == 0 && vm->saved.path[0] != '\0') {
        vm_record_saved_state(vm, e->id);
        return true;
    }
    return strcmp(memory, "arrived") == 0 && e->id != 0 && claim_record_arrival(a->s, vm, n->id, e->id);
}

int apply_job_result(struct apply *a)
{
    const struct event *e = a->e;
    struct job *j = state_job(a->s, e->id), done;
    struct vm *vm;

    if (j == NULL && late_success(a)) {
        return 0;
    }
    if (j == NULL || j->node != e->node || e->origin != e->node || j->session != e->session) {
        return reject(a, RC_REFUSED,
                      "the result is ignored, because task %llu is no longer in progress on node %u",
                      (unsigned long long)e->id, e->node);
    }
    done = *j;
    state_remove_job(a->s, j);
    vm = state_vm(a->s, done.subject);
    if (done.kind == JOB_FENCE) {
        result_fence(a, &done);
    } else if (done.kind == JOB_CREATE) {
        create_apply_job_result(a, &done);
    } else if (done.kind == JOB_RELEASE_LOCKS) {
        lock_release_apply_job_result(a, &done);
    } else if (done.kind == JOB_FENCE_STATUS) {
        result_fence_status(a, &done,
                            e->num == 0   ? POWER_ON
                            : e->num == 2 ? POWER_OFF
                                          : POWER_UNKNOWN,
                            e->text ? e->text : NO_REASON(a->s));
    } else if (is_power_saving_job(done.kind)) {
        sleep_handle_job_end(a, &done, e->num == 0 ? NULL : e->text ? e->text : NO_REASON(a->s));
    } else if (job_is_of_rolling(done.kind)) {
        rolling_handle_job_end(a, &done, e->num == 0 ? NULL : e->text ? e->text : NO_REASON(a->s));
    } else if (done.kind == JOB_KEY) {
        apply_key_registration_result(a, &done, e->num == 0 ? NULL : e->text ? e->text : NO_REASON(a->s));
    } else if (job_row(done.kind)->subject == OF_VOLUME) {
        volume_result(a, &done);
    } else if (done.kind == JOB_ALERT) {
        alert_apply_job_result(a, &done, e->num == 0 ? NULL : e->text ? e->text : NO_REASON(a->s));
    } else if (vm != NULL && vm->job == done.id) {
        pace_learn(a, vm, &done);
        result_vm(a, vm, &done);
    }
    return 0;
}

/* L2: the executor's own deadline is long past, and it has said nothing. */
int apply_job_overdue(struct apply *a)
{
    struct job *j = state_job(a->s, a->e->id), gone;
    struct vm *vm;

    if (j == NULL) {
        return reject(a, RC_REFUSED, "the job has already finished");
    }
    if (job_row(j->kind)->bars_node) {
        struct node *n = state_node(a->s, j->to);

        j->orphan = true; /* N1: it may still act; its target waits, another try may begin */
        if (j->kind == JOB_FENCE && n != NULL && n->state == NODE_UNCLEAN) {
            n->fence_tries++;
            text_format(n->error, sizeof n->error,
                        WORDING(a->s, "timed out waiting for node '%s' to report the fence agent's result",
                                "node '%s' has not reported the end of the fence agent"),
                        a->s->node[j->node].name);
        }
        return 0;
    }
    gone = *j;
    state_remove_job(a->s, j);
    vm = state_vm(a->s, gone.subject);
    if (gone.kind == JOB_FENCE_STATUS) {
        result_fence_status(a, &gone, POWER_UNKNOWN, JOB_SILENT(a->s));
    } else if (is_power_saving_job(gone.kind)) {
        sleep_handle_job_end(a, &gone, JOB_SILENT(a->s));
    } else if (job_is_of_rolling(gone.kind)) {
        rolling_handle_job_end(a, &gone, JOB_SILENT(a->s));
    } else if (gone.kind == JOB_KEY) {
        apply_key_registration_result(a, &gone, JOB_SILENT(a->s));
    } else if (job_row(gone.kind)->subject == OF_VOLUME) {
        volume_job_overdue(a, &gone);
    } else if (gone.kind == JOB_ALERT) {
        alert_apply_job_result(a, &gone, JOB_SILENT(a->s));
    } else if (vm != NULL && vm->job == gone.id) {
        struct claim *c = vm_claim(vm, gone.node);

        vm->job = 0;
        vm->changed = a->index;
        open_save_record_job_end(vm, &gone, OBS_UNKNOWN);
        if (c != NULL) {
            claim_seen(a, vm, c, OBS_UNKNOWN);
        }
        if (gone.kind == JOB_PROBE && !LEGACY_BELOW(a->s, 2)) {
            vm->unclear_looks++; /* that is no failure of the VM */
        } else if (copy_result(a, vm, &gone)) {
            return 0;
        } else {
            op_failed_try(a->s, vm, state_op(a->s, vm->op), &gone, JOB_SILENT(a->s));
        }
    }
    return 0;
}
