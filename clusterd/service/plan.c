#include "service/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rc.h"
#include "core/exclusive/exclusive.h"
#include "core/explain/explain.h"
#include "core/guest/hook.h"
#include "core/op/op.h"
#include "core/vm/blocker.h"
#include "core/volume/volume_identity.h"
#include "service/plan_limits.h"

/* Limit on simulated decision passes; a drain creates its migrations in one, and chooses their targets in the
 * next. */
#define ROUNDS_MAX 8

int plan_init(struct plan *p, const struct view *v, struct err *err)
{
    struct buf b = BUF_INIT;

    memset(p, 0, sizeof *p);
    p->world = v->world;
    state_encode(v->s, &b);
    if (!b.failed) {
        p->s = state_decode(b.data, b.len, err);
    }
    buf_fini(&b);
    if (p->s == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    p->first_index = p->s->index + 1;
    p->s->shows_all = true; /* include migrations that would be queued */
    for (unsigned i = 0; i < p->s->volumes;
         i++) { /* assume that all nodes have verified that image locks work (C5) */
        for (uint32_t id = 1; id <= NODES_MAX; id++) {
            p->s->volume[i]->proven[id] = ~(node_set)0;
        }
    }
    p->rows = json_object_new_array();
    return 0;
}

void plan_fini(struct plan *p)
{
    state_free(p->s);
    json_object_put(p->rows);
}

void plan_mount_volumes(struct plan *p)
{
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < p->s->volumes; i++) {
        struct volume *v = p->s->volume[i];
        node_set coming = 0;

        for (uint32_t id = 1; id <= NODES_MAX && !volume_is_exclusive(v) && !v->removing; id++) {
            if (state_node(p->s, id) != NULL && volume_unavailability_is_temporary(v, id, why)) {
                coming |= NODE_BIT(id);
            }
        }
        v->online |= coming;
        v->id.unverified &= ~coming;
    }
}

static struct json_object *node_name_json_or_null(const struct state *s, uint32_t id)
{
    const struct node *n = state_node(s, id);

    return n ? json_object_new_string(n->name) : NULL;
}

/* Adds the forecast for the VM's migration. The values are null unless the migration is part of a drain. */
static void add_migration_forecast_to_row(const struct plan *p, const char *vm_name, struct json_object *row)
{
    const struct vm *vm = state_vm(p->s, vm_name);
    const struct op *o = vm != NULL ? state_op(p->s, vm->op) : NULL,
                    *drain = o ? state_op(p->s, o->parent) : NULL;
    bool known = o != NULL && o->ends_ms != 0;

    put_json(row, "ends_ms", known ? json_object_new_int64(o->ends_ms) : NULL);
    put_json(row, "still_ms", known ? json_object_new_int64(o->still_ms) : NULL);
    put_bool(row, "late",
             known && drain != NULL && drain->by_ms != 0 && drain->started_ms + o->ends_ms > drain->by_ms);
}

/* Adds a VM's row to the dry run's result. `move_kind` is the kind of move, or NULL if the VM cannot move.
 * `hint` tells the operator how to unblock it, and may be NULL. */
static void add_vm_row_with_hint(struct plan *p, const char *vm, uint32_t source_node, uint32_t target_node,
                                 const char *move_kind, const char *why, const char *hint)
{
    struct json_object *row = json_object_new_object();

    put_text(row, "vm", vm);
    put_json(row, "from", node_name_json_or_null(p->s, source_node));
    put_json(row, "to", node_name_json_or_null(p->s, target_node));
    put_json(row, "how", move_kind ? json_object_new_string(move_kind) : NULL);
    put_text(row, "why", why);
    put_bool(row, "refused", move_kind == NULL);
    put_json(row, "hint", hint != NULL ? json_object_new_string(hint) : NULL);
    add_migration_forecast_to_row(p, vm, row);
    append_json(p->rows, row);
}

static void add_vm_row(struct plan *p, const char *vm, uint32_t source_node, uint32_t target_node,
                       const char *move_kind, const char *why)
{
    add_vm_row_with_hint(p, vm, source_node, target_node, move_kind, why, NULL);
}

static bool plan_has_row_for_vm(const struct plan *p, const char *vm)
{
    for (size_t i = 0; i < json_object_array_length(p->rows); i++) {
        struct json_object *name = NULL;

        (void)json_object_object_get_ex(json_object_array_get_idx(p->rows, i), "vm", &name);
        if (strcmp(json_object_get_string(name), vm) == 0) {
            return true;
        }
    }
    return false;
}

static int apply_event_to_state_copy(struct plan *p, struct event *e, struct applied *out)
{
    const struct node *self = state_node(p->s, p->world.self);

    if (event_who(e->kind) == 'C' && self != NULL) { /* make the command look like this node's next request */
        e->origin = self->id;
        e->session = self->session;
        e->seq = self->seq + 1;
    }
    e->time_ms = p->s->time_ms;
    core_apply(p->s, e, p->s->term, p->s->index + 1, out);
    return out->rc;
}

int plan_command(struct plan *p, struct event *e, struct err *err)
{
    struct applied out;

    if (e->kind == EV_CMD_VM_MIGRATE) {
        p->migrates = true;
        p->mode = migrate_requested_mode(e);
        /* Mark it as an operator's command, so that its --to is binding. */
        text_copy(e->by, sizeof e->by, "dry run");
        if (event_put(e, "restart", "yes") != 0) {
            return err_set(err, RC_NO_MEMORY, "out of memory");
        }
    }
    if (apply_event_to_state_copy(p, e, &out) != 0) {
        *err = out.err;
    }
    return out.rc;
}

void plan_refused(struct plan *p, const char *vm, const char *why)
{
    add_vm_row(p, vm, 0, 0, NULL, why);
}

/* A dry run calls no hook, so it can only say that one would run. */
static const char *hook_remark(const struct state *s, const struct vm *vm, const struct event *job)
{
    const struct op *o = state_op(s, vm->op);

    if (!hook_precedes_job(s, vm, o, job_kind_of(job->num))) {
        return "";
    }
    return hook_may_refuse(s, vm, o) ? "; the VM's hook runs first, and may refuse"
                                     : "; the VM's hook runs first";
}

/* Adds a VM's row for e, the decision that starts its migration. e->why always explains the choice of
 * target, but explains the migration method only in a drain. For `vm migrate`, this function adds the
 * reason for the method. */
static void add_migration_row(struct plan *p, const struct vm *vm, const struct event *e, enum op_kind kind)
{
    const struct op *o = state_op(p->s, vm->op);
    struct migrate_method m = migrate_choose_method(p->s, vm, p->mode, e->to);
    bool explains = p->migrates && o != NULL && o->id >= p->first_index && m.kind == kind;
    const char *fallback = explains ? fallback_find_enabling_setting(p->s, vm, o, false) : NULL;
    struct plan_limits limits = plan_limits_of_migration(p->s, vm, e, kind);
    char why[4 * TEXT_SIZE], otherwise[TEXT_SIZE] = "";

    if (fallback != NULL) {
        text_format(otherwise, sizeof otherwise, "; if it fails, quick migration is used (%s)", fallback);
    }
    if (kind == OP_LIVE && (p->s->node[e->node].routes.closed & NODE_BIT(e->to)) != 0) {
        text_copy(limits.warning, sizeof limits.warning,
                  "; the migration is expected to fail, because the nodes have no encrypted connection");
        text_copy(limits.hint, sizeof limits.hint, "see the cause: clusterctl status");
    }
    if (explains) {
        text_format(why, sizeof why, "%s%s%s; %s%s", m.reason, m.detail, otherwise, e->why, limits.warning);
    } else {
        text_format(why, sizeof why, "%s%s", e->why, limits.warning);
    }
    text_append(why, sizeof why, "%s", hook_remark(p->s, vm, e));
    add_vm_row_with_hint(p, vm->name, e->node, e->to, op_row(kind)->word, why,
                         limits.hint[0] != '\0' ? limits.hint : NULL);
}

/* Adds a row if the decision moves or stops a VM, or ends its migration unsuccessfully. */
static void add_decision_row(struct plan *p, const struct event *e)
{
    const struct op *ended = e->kind == EV_OP_END ? state_op(p->s, e->id) : NULL;
    const struct vm *vm =
        state_vm(p->s, ended != NULL && op_row(ended->kind)->moves ? ended->subject : e->subject);

    if (vm == NULL || plan_has_row_for_vm(p, vm->name)) {
        return;
    }
    if (e->kind == EV_JOB && e->num == JOB_MIGRATE) {
        add_migration_row(p, vm, e, OP_LIVE);
    } else if (e->kind == EV_JOB && e->num == JOB_SAVE && e->to != 0) {
        add_migration_row(p, vm, e, OP_QUICK);
    } else if (e->kind == EV_JOB && e->num == JOB_STOP && e->to != 0) {
        add_migration_row(p, vm, e, OP_RESTART);
    } else if (e->kind == EV_JOB && e->num == JOB_STOP && e->node == vm->owner) {
        char why[2 * TEXT_SIZE];

        text_format(why, sizeof why, "%s%s", e->why, hook_remark(p->s, vm, e));
        add_vm_row(p, vm->name, e->node, 0, "stop", why);
    } else if (e->kind == EV_ASSIGN) {
        add_vm_row(p, vm->name, vm->owner, e->to, "move", e->why);
    } else if (ended != NULL && e->num != OPS_DONE) {
        char hint[TEXT_SIZE];

        vm_suggest_ending_disk_job(p->s, vm, hint);
        add_vm_row_with_hint(p, ended->subject, ended->from, 0, NULL, e->text ? e->text : e->why,
                             hint[0] != '\0' ? hint : NULL);
    }
}

/* A dry run finishes no job, so these migrations of a plan never get their turn. */
static void add_rows_for_planned_migrations(struct plan *p)
{
    char why[TEXT_SIZE];
    struct decide d;

    decide_init(&d, p->s, &p->world, NULL);
    for (unsigned i = 0; i < p->s->vms && d.room_op != NULL && d.room_op->id >= p->first_index; i++) {
        const struct vm *vm = p->s->vm[i];
        const struct op *drain = decide_node_op(&d, vm->owner, OP_DRAIN);

        if (vm->held_on != 0 && vm->claims != 0) {
            text_format(why, sizeof why, "the drain rearranges other VMs to make room for VM '%s'",
                        vm->room.serves);
            add_vm_row(p, vm->name, vm->owner, vm->held_on,
                       op_row(drain != NULL ? drain_choose_op_kind(&d, vm, drain) : OP_LIVE)->word, why);
        }
    }
    decide_fini(&d);
}

/* Adds a row, with the reason, for each VM that could not leave the drained nodes. */
static void add_rows_for_vms_that_cannot_leave(struct plan *p, node_set drained)
{
    struct waits *waits = core_waits_new(p->s, &p->world);

    for (unsigned i = 0; i < p->s->vms; i++) {
        const struct vm *vm = p->s->vm[i];
        const char *why, *hint;

        if (vm->owner == 0 || (drained & NODE_BIT(vm->owner)) == 0 || plan_has_row_for_vm(p, vm->name)) {
            continue;
        }
        if (explain_vm_follows_its_volume(waits, vm)) { /* a dry run finishes no job, so it never unmounts */
            add_vm_row(p, vm->name, vm->owner, 0, "move",
                       "the VM is stopped, so only its owner node changes; it follows its exclusive volume");
            continue;
        }
        why = core_waits_of(waits, vm);
        hint = core_remedy_of(waits, vm);
        add_vm_row_with_hint(p, vm->name, vm->owner, 0, NULL, why[0] ? why : "the VM cannot leave the node",
                             hint[0] ? hint : NULL);
    }
    core_waits_free(waits);
}

/* Returns the node whose drain this decision aborts, or an empty set. The reasons why its VMs are blocked
 * must be collected before the decision is applied. */
static node_set node_whose_drain_is_aborted(const struct plan *p, const struct event *e)
{
    const struct op *o = e->kind == EV_OP_END && e->num != OPS_DONE ? state_op(p->s, e->id) : NULL;

    return o != NULL && o->kind == OP_DRAIN ? NODE_BIT(o->node) : 0;
}

struct json_object *plan_finish(struct plan *p, node_set drained)
{
    for (unsigned i = 0; i < p->s->vms; i++) {
        vm_assume_disk_job_lasts(p->s->vm[i]);
    }
    for (int round = 0; round < ROUNDS_MAX; round++) {
        struct decisions d = {NULL, 0, 0};
        node_set ended = 0;
        unsigned n;

        (void)core_decide(p->s, &p->world, &d);
        n = d.n;
        for (unsigned i = 0; i < n; i++) {
            ended |= node_whose_drain_is_aborted(p, &d.e[i]);
        }
        if (ended != 0) {
            add_rows_for_vms_that_cannot_leave(p, ended);
        }
        for (unsigned i = 0; i < n; i++) {
            struct applied out;

            add_decision_row(p, &d.e[i]);
            (void)apply_event_to_state_copy(p, &d.e[i], &out);
        }
        decisions_fini(&d);
        if (n == 0) {
            break;
        }
    }
    add_rows_for_planned_migrations(p);
    add_rows_for_vms_that_cannot_leave(p, drained);
    return json_object_get(p->rows);
}
