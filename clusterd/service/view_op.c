/* view_op.c - builds the JSON documents for operations. */
#include "common/clock.h"
#include "core/op/disk_change.h"
#include "core/op/stop_wait.h"
#include "service/view_impl.h"

#include <stdio.h>
#include <string.h>

#include "core/op/storage_firmware.h"
#include "core/state_edit.h"
#include "shell/base/progress.h"

/* Returns the fraction of VMs that have left the volume being drained. */
static double volume_drain_progress(const struct state *s, const struct op *op)
{
    const struct volume *vol = state_volume(s, op->subject);
    unsigned done = 0, left = 0;

    for (unsigned i = 0; i < s->ops; i++) {
        done += s->op[i].parent == op->id && s->op[i].kind == OP_STORAGE && s->op[i].state == OPS_DONE;
    }
    for (unsigned i = 0; i < s->vms && vol != NULL; i++) {
        left += view_is_on_volume(s, s->vm[i], vol);
    }
    return done + left > 0 ? (double)done / (done + left) : 0;
}

static struct json_object *operation_progress(const struct view *v, const struct op *op)
{
    double p = op->state == OPS_DONE ? 1.0 : -1.0;

    if (op->state == OPS_RUNNING && op->kind == OP_VOLUME_DRAIN) {
        p = volume_drain_progress(v->s, op);
    } else if (op->state == OPS_RUNNING && op->id == v->s->rolling.op && v->s->rolling.hosts != 0) {
        p = (double)__builtin_popcountll(v->s->rolling.done & v->s->rolling.hosts) /
            __builtin_popcountll(v->s->rolling.hosts);
    } else if (op->state == OPS_RUNNING && v->shell != NULL) {
        p = shell_progress(v->shell, op->id);
    }
    if (op->state == OPS_QUEUED) {
        p = 0.0;
    }
    /* Formats two decimals explicitly, because json-c would print seventeen digits. */
    if (p >= 0) {
        char text[16];

        (void)snprintf(text, sizeof text, "%.2f", p > 1 ? 1.0 : p);
        return json_object_new_double_s(p > 1 ? 1.0 : p, text);
    }
    return NULL;
}

/* Adds the bytes copied, the rate and the expected end. The values are null until an agent reports them. */
static void put_copy_progress(const struct view *v, const struct op *op, struct json_object *o)
{
    uint64_t remaining = 0, total = 0, rate = 0;
    bool known = op->state == OPS_RUNNING && op->id != v->s->rolling.op && v->shell != NULL &&
                 shell_progress_bytes(v->shell, op->id, &remaining, &total, &rate);

    view_put(o, "done_bytes", known ? json_object_new_uint64(total - remaining) : NULL);
    view_put(o, "total_bytes", known ? json_object_new_uint64(total) : NULL);
    view_put(o, "bytes_per_s", known && rate != 0 ? json_object_new_uint64(rate) : NULL);
    view_put_time(o, "expected_end",
                  known && rate != 0 ? (realtime_ms() / 1000 + (int64_t)(remaining / rate)) * 1000 : 0);
}

/* Adds a migration's current pass over the VM's memory (the iteration number), its dirty page rate, and
 * the steps taken to make it converge. */
static void put_migration_details(const struct view *v, const struct op *op, struct json_object *o)
{
    const struct progress_live *live = v->shell != NULL ? shell_progress_live(v->shell, op->id) : NULL;
    bool runs = live != NULL && op->state == OPS_RUNNING && live->pass != 0;
    struct json_object *steps = json_object_new_array();

    if (op->kind == OP_STORAGE) {
        append_text(steps, op->why);
    }
    for (unsigned i = 0; live != NULL && i < live->steps; i++) {
        append_text(steps, live->step[i]);
    }
    view_put(o, "pass", runs ? json_object_new_uint64(live->pass) : NULL);
    view_put(o, "dirty_bytes_per_s", runs ? json_object_new_uint64(live->dirty) : NULL);
    view_put(o, "steps", steps);
}

/* A failure that has ended the operation is its error instead. */
static void put_hook_warning(const struct op *op, struct json_object *o)
{
    char text[sizeof op->hook_failure + sizeof op->warning + 2];

    if (op->hook == OP_HOOK_DONE && op->hook_failure[0] != '\0') {
        text_format(text, sizeof text, "%s%s%s", op->hook_failure, op->warning[0] != '\0' ? "; " : "",
                    op->warning);
        json_object_object_del(o, "warning");
        view_put_text(o, "warning", text);
    }
}

static void put_remedy_of_refusal(const struct op *op, struct json_object *o)
{
    char hint[TEXT_SIZE];

    if (op->kind == OP_STOP || op->kind == OP_SAVE) {
        text_format(hint, sizeof hint,
                    "repair the guest, or let its hook fail: clusterctl vm set %s on_hook_failed=continue",
                    op->subject);
    } else {
        text_copy(hint, sizeof hint, "repair the guest, or repeat the command with --force");
    }
    view_put_text(o, "remedy", hint);
}

static void put_operation_results(const struct op *op, struct json_object *o)
{
#define X(key, job, ops, since, size)                                                                        \
    if ((OP_BIT(op->kind) & (ops)) != 0) {                                                                   \
        view_put_text(o, #key, op->key);                                                                     \
    }
    OPERATION_RESULTS(X)
#undef X
    if (op->kind == OP_DISK_CHANGE) {
        view_put_text(o, "action", disk_action_key(op->change.action));
        view_put_text(o, "name", op->change.name);
    }
}

/* Returns the name of the operation's subject if it is of the given kind, otherwise NULL. */
static const char *subject_name_if_kind_matches(const struct op *op, enum subject subject_kind)
{
    return op_row(op->kind)->subject == subject_kind ? op->subject : NULL;
}

/* Lists the child operations of a drain or resume. */
static struct json_object *list_child_operations(const struct view *v, const struct op *op)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->ops; i++) {
        if (v->s->op[i].parent == op->id) {
            append_json(list, view_operation(v, &v->s->op[i], false));
        }
    }
    return list;
}

struct json_object *view_guess(const struct state *s, node_set drained)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((drained & NODE_BIT(id)) != 0 && s->node[id].pace.line_kib_s == 0) {
            const struct node *other = state_measured(s, id);
            char text[TEXT_SIZE], as[NAME_SIZE + 32] = "a 1 Gbit/s network link";

            if (other->id != id) {
                (void)snprintf(as, sizeof as, "the speed measured on node '%s'", other->name);
            }
            (void)snprintf(text, sizeof text,
                           "no migration from node '%s' has been measured yet, so the estimate assumes %s; "
                           "it also assumes that each VM uses all of its memory",
                           s->node[id].name, as);
            return json_object_new_string(text);
        }
    }
    return NULL;
}

/* Returns the forecast duration. For a drain, that is the time until its last VM has left. */
static uint32_t forecast_duration_ms(const struct state *s, const struct op *op)
{
    uint32_t ms = op->ends_ms;

    for (unsigned i = 0; i < s->ops && op->kind == OP_DRAIN; i++) {
        ms = s->op[i].parent == op->id && s->op[i].ends_ms > ms ? s->op[i].ends_ms : ms;
    }
    return ms;
}

/* Adds the forecast and the measured duration and downtime. Unknown values are null. */
static void put_duration_and_downtime(const struct view *v, const struct op *op, struct json_object *o)
{
    uint32_t ends_ms = forecast_duration_ms(v->s, op);
    bool foreseen = op->ends_ms != 0, ended = op->ended_ms != 0;

    view_put(o, "ends_ms", ends_ms != 0 ? json_object_new_int64(ends_ms) : NULL);
    view_put(o, "still_ms", foreseen ? json_object_new_int64(op->still_ms) : NULL);
    view_put(o, "took_ms",
             ended && ends_ms != 0 ? json_object_new_int64(op->ended_ms - op->started_ms) : NULL);
    view_put(o, "stood_still_ms", ended && op->stood_ms != 0 ? json_object_new_int64(op->stood_ms) : NULL);
    if (op->kind == OP_DRAIN) {
        view_put_time(o, "due", op->by_ms);
        view_put(o, "guess", op->state < OPS_DONE ? view_guess(v->s, NODE_BIT(op->node)) : NULL);
    }
}

/* Notes the stopped VMs that a finished drain has left assigned to its node. */
static void put_stopped_vms_left_by_drain(const struct state *s, const struct op *op, struct json_object *o)
{
    const struct node *n = state_node(s, op->node);
    const char *first = NULL;
    char text[TEXT_SIZE], more[32] = "";
    unsigned count = 0;

    if (op->state != OPS_DONE || n == NULL || n->mode != MODE_DRAINED) {
        return;
    }
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->owner == n->id && s->vm[i]->claims == 0 && count++ == 0) {
            first = s->vm[i]->name;
        }
    }
    if (count > 1) {
        text_format(more, sizeof more, " and %u more", count - 1);
    }
    if (first != NULL) {
        text_format(text, sizeof text, "no other node could take stopped VM '%s'%s", first, more);
        view_put_text(o, "summary", text);
    }
}

static void append_other_work_on_node(const struct view *v, const struct op *drain, struct json_object *list)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < v->s->ops && drain->state == OPS_RUNNING; i++) {
        const struct op *other = &v->s->op[i];

        if (drain_waits_for_op(v->s, drain->node, other, why)) {
            struct json_object *o = json_object_new_object();

            view_put_text(o, "vm", other->subject[0] != '\0' ? other->subject : "new VM");
            view_put_text(o, "why", why);
            append_json(list, o);
        }
    }
}

/* Lists the VMs that block a drain, with the reasons. */
static struct json_object *list_vms_blocking_drain(const struct view *v, const struct op *op,
                                                   struct waits *waits)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms && op->state < OPS_DONE; i++) {
        const struct vm *vm = v->s->vm[i];
        struct json_object *o;
        const char *why;

        if (vm->owner != op->node || vm->op != 0 || vm->job != 0) {
            continue;
        }
        why = core_waits_of(waits, vm);
        if (why[0] != '\0') {
            o = json_object_new_object();
            view_put_text(o, "vm", vm->name);
            view_put_text(o, "why", why);
            append_json(list, o);
        }
    }
    append_other_work_on_node(v, op, list);
    return list;
}

/* Lists hints on how to unblock the VMs that a drain cannot move. */
static struct json_object *list_drain_unblocking_hints(const struct view *v, const struct op *op,
                                                       struct waits *waits)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms && op->state != OPS_DONE; i++) {
        const struct vm *vm = v->s->vm[i];
        const char *hint = vm_claim(vm, op->node) != NULL ? core_remedy_of(waits, vm) : "";

        if (hint[0] != '\0') {
            struct json_object *o = json_object_new_object();

            view_put_text(o, "vm", vm->name);
            view_put_text(o, "hint", hint);
            append_json(list, o);
        }
    }
    return list;
}

/* Explains why a VM still uses the volume after its storage migration has succeeded. Usually a backing
 * file stayed behind, because other VMs share it as a template. */
static void explain_file_left_on_drained_volume(const struct vm *vm, const struct volume *vol,
                                                char out[TEXT_SIZE])
{
    (void)snprintf(out, TEXT_SIZE, "some of the VM's files could not be moved");
    for (unsigned i = 0; vol != NULL && i < vm->disks; i++) {
        if (path_is_below(vm->disk[i], vol->path)) {
            (void)snprintf(out, TEXT_SIZE, "'%s' was not moved, because other VMs may also use it",
                           vm->disk[i]);
            return;
        }
    }
}

/* Explains why a VM has not left a volume that is being drained. Uses the result of the VM's last storage
 * migration in this drain or, if there is none, the VM's last error. */
static void explain_why_vm_stays_on_drained_volume(const struct state *s, const struct vm *vm,
                                                   const struct op *drain, char out[TEXT_SIZE])
{
    for (unsigned i = s->ops; i > 0; i--) {
        const struct op *o = &s->op[i - 1];

        if (o->parent == drain->id && strcmp(o->subject, vm->name) == 0) {
            if (o->error[0] != '\0') {
                (void)snprintf(out, TEXT_SIZE, "%s", o->error);
            } else if ((o->phase & STORAGE_PARTIAL) != 0 && vm->error[0] != '\0') {
                (void)snprintf(out, TEXT_SIZE, "%s", vm->error);
            } else {
                explain_file_left_on_drained_volume(vm, state_volume(s, drain->subject), out);
            }
            return;
        }
    }
    (void)snprintf(out, TEXT_SIZE, "%s",
                   vm->error[0] != '\0' ? vm->error : "the VM's disks could not be moved");
}

/* Lists the VMs that a volume drain has left behind, with the reasons. */
static struct json_object *list_vms_blocking_volume_drain(const struct view *v, const struct op *op)
{
    struct json_object *list = json_object_new_array();

    for (unsigned i = 0; i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];

        if (vm->stays == op->id) {
            struct json_object *o = json_object_new_object();
            char why[TEXT_SIZE];

            explain_why_vm_stays_on_drained_volume(v->s, vm, op, why);
            view_put_text(o, "vm", vm->name);
            view_put_text(o, "why", why);
            append_json(list, o);
        }
    }
    return list;
}

static void put_vms_blocking_drain_and_hints(const struct view *v, const struct op *op, struct json_object *o)
{
    struct waits *waits = op->state != OPS_DONE ? core_waits_new(v->s, &v->world) : NULL;

    view_put(o, "blocked", list_vms_blocking_drain(v, op, waits));
    view_put(o, "remedies", list_drain_unblocking_hints(v, op, waits));
    core_waits_free(waits);
}

/* Adds what a VM's operation is waiting for. While a job runs, that can only be a writing guest. */
static void put_operation_wait_reason(const struct view *v, const struct op *op, struct json_object *o)
{
    const struct vm *vm = state_vm(v->s, op->subject);
    char text[TEXT_SIZE];
    struct waits *waits;

    if (vm != NULL && vm->op == op->id && stop_wait_describe(v->s, vm, op, text)) {
        view_put_text(o, "waits", text);
        return;
    }
    if (vm == NULL || vm->op != op->id || vm->job != 0) {
        view_put_text(o, "waits", NULL);
        return;
    }
    waits = core_waits_new(v->s, &v->world);
    view_put_text(o, "waits", core_waits_of(waits, vm));
    core_waits_free(waits);
}

static void put_remedy_of_failed_start(const struct view *v, const struct op *op, struct json_object *o)
{
    const struct vm *vm = state_vm(v->s, op->subject);
    char hint[TEXT_SIZE];
    struct decide d;

    if (vm == NULL) {
        return;
    }
    decide_init(&d, v->s, &v->world, NULL);
    explain_suggest_remedy(&d, vm, hint);
    decide_fini(&d);
    if (hint[0] != '\0') {
        view_put_text(o, "remedy", hint);
    }
}

struct json_object *view_operation(const struct view *v, const struct op *op, bool full)
{
    struct json_object *o = json_object_new_object();

    view_put_id(o, "id", op->id);
    view_put_text(o, "kind", op_row(op->kind)->word);
    view_put_text(o, "vm", op->kind == OP_CREATE ? op->subject : subject_name_if_kind_matches(op, OF_VM));
    view_put(o, "from", view_node_name(v, op->from));
    view_put(o, "to", view_node_name(v, op->to));
    view_put_text(o, "state", op_state_key(op->state));
    view_put(o, "progress", operation_progress(v, op));
    view_put_time(o, "started", op->started_ms);
    view_put_time(o, "ended", op->ended_ms);
    view_put_text(o, "error", op->error);
    view_put(o, "node", view_node_name(v, op->node));
    view_put_text(o, "volume", subject_name_if_kind_matches(op, OF_VOLUME));
    view_put_text(o, "fence", subject_name_if_kind_matches(op, OF_FENCE));
    view_put_id(o, "parent", op->parent);
    view_put_text(o, "by", op->by);
    view_put_text(o, "why", op->why);
    put_copy_progress(v, op, o);
    put_duration_and_downtime(v, op, o);
    view_put_cancelling(v, op, o);
    if (op->kind == OP_LIVE || op->kind == OP_QUICK ||
        (op->kind == OP_STORAGE && (op->phase & FIRMWARE_NOTED) != 0)) {
        put_migration_details(v, op, o);
    }
    put_operation_results(op, o);
    put_hook_warning(op, o);
    if (full && subject_name_if_kind_matches(op, OF_VM) != NULL && op->state < OPS_DONE) {
        put_operation_wait_reason(v, op, o);
    } else if (full && subject_name_if_kind_matches(op, OF_VOLUME) != NULL && op->state < OPS_DONE) {
        const struct volume *vol = state_volume(v->s, op->subject);

        view_put_text(o, "waits", vol != NULL && vol->error[0] != '\0' ? vol->error : NULL);
    }
    if (full && (op->kind == OP_DRAIN || op->kind == OP_RESUME || op->kind == OP_VOLUME_DRAIN)) {
        view_put(o, "operations", list_child_operations(v, op));
    }
    if (op->at_ms != 0) {
        view_put_time(o, "scheduled", op->at_ms);
    }
    if (op->until_ms != 0) {
        view_put_time(o, "resumes", op->until_ms);
    }
    if (op->kind == OP_ROLLING || op->kind == OP_DRILL) {
        view_update(v, op, o, full);
    } else if (op->kind == OP_SHUTDOWN) {
        view_shutdown(v, op, o);
    } else if (op->kind == OP_TOGETHER) {
        view_together(v, op, o, full);
    } else if (full && op->kind == OP_DRAIN) {
        put_vms_blocking_drain_and_hints(v, op, o);
        put_stopped_vms_left_by_drain(v->s, op, o);
    } else if (full && op->kind == OP_VOLUME_DRAIN) {
        view_put(o, "blocked", list_vms_blocking_volume_drain(v, op));
    } else if (full && op->kind == OP_RESUME) {
        view_put(o, "blocked", json_object_new_array());
    } else if (full && op->kind == OP_START && op->state == OPS_FAILED) {
        put_remedy_of_failed_start(v, op, o);
    } else if (full && op->hook == OP_HOOK_FAILED && op->state == OPS_FAILED) {
        put_remedy_of_refusal(op, o);
    }
    return o;
}
