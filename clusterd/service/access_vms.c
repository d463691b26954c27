/* access_vms.c - refuses an operator's request that would affect a VM outside the operator's roles. */
#include "service/access.h"

#include <string.h>

#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "service/backup.h"
#include "service/plan.h"

/* ---- VMs that could move because of another ---- */

static int require_members_of_guest_cluster(struct call *c, const struct vm *vm)
{
    const struct rule *r = vm_guests_rule(vm);
    char detail[TEXT_SIZE];
    int rc = 0;

    text_format(detail, sizeof detail, ", which is in a guest cluster with VM '%s' and could move too",
                vm->name);
    for (unsigned i = 0; r != NULL && i < r->vms && rc == 0; i++) {
        rc = access_require(c, ACCESS_OPERATE, r->vm[i]->name, detail);
    }
    return rc;
}

/* Whoever chooses a VM's node must be allowed to move all VMs that are tied to it. Their present nodes and
 * states do not matter, because these can change before the command takes effect. */
static int require_tied_vms(struct call *c, const char *name)
{
    struct vm *vm = state_vm(c->view.s, name), *tied[RULE_VMS_MAX];
    unsigned n = vm != NULL ? exclusive_list_vms_moving_with(c->view.s, vm, tied) : 0;
    char detail[TEXT_SIZE];
    int rc = 0;

    text_format(detail, sizeof detail,
                ", which shares a 'together' rule or an exclusive volume with VM '%s' and could move too",
                name);
    for (unsigned i = 0; i < n && rc == 0; i++) {
        rc = access_require(c, ACCESS_OPERATE, tied[i]->name, detail);
        rc = rc != 0 ? rc : require_members_of_guest_cluster(c, tied[i]);
    }
    if (rc == 0 && n == RULE_VMS_MAX) { /* the list may be incomplete */
        rc = access_require(c, ACCESS_OPERATE, ACCESS_ALL_VMS, ", and too many VMs could move with this one");
    }
    return rc;
}

/* ---- operations that give way to a start ---- */

/* Whether the cluster has queued this operation for a VM outside the client's roles. */
static bool is_queued_for_other_vm(const struct call *c, const struct op *o)
{
    return o != NULL && o->state == OPS_QUEUED && op_is_automatic(o) && op_row(o->kind)->subject == OF_VM &&
           !access_allows(c, ACCESS_OPERATE, o->subject) && !owner_has_vm(c, o->subject);
}

static bool any_is_queued_for_other_vm(const struct call *c)
{
    for (unsigned i = 0; i < c->view.s->ops; i++) {
        if (is_queued_for_other_vm(c, &c->view.s->op[i])) {
            return true;
        }
    }
    return false;
}

static int require_displaced_vms(struct call *c, const struct plan *p)
{
    CLEANUP(decisions_fini) struct decisions d = {NULL, 0, 0};

    if (core_decide(p->s, &p->world, &d) != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    for (unsigned i = 0; i < d.n; i++) {
        bool cancels = d.e[i].kind == EV_OP_END && d.e[i].num == OPS_CANCELLED;
        const struct op *o = cancels ? state_op(p->s, d.e[i].id) : NULL;

        if (is_queued_for_other_vm(c, o)) {
            return access_require(c, ACCESS_OPERATE, o->subject,
                                  ", whose queued restart or migration would lose its place to this start");
        }
    }
    return 0;
}

/* A start can take the capacity that is reserved for a queued migration, or for the recovery of a VM with a
 * lower priority (core/placement/plan.c). Only the coordinator's own code can tell, so it runs on a copy. */
static int try_start_on_copy(struct call *c)
{
    const struct node *to = arg_node(c, "node");
    struct err refusal = ERR_INIT;
    struct event start;
    struct plan p;
    int rc = plan_init(&p, &c->view, c->err);

    if (rc != 0) {
        return rc;
    }
    p.s->shows_all = false;
    event_init(&start, EV_CMD_VM_START);
    text_copy(start.subject, sizeof start.subject, arg_text(c, "vm"));
    text_copy(start.by, sizeof start.by, c->ctx->by);
    start.to = to != NULL ? to->id : 0;
    if (plan_command(&p, &start, &refusal) == 0) { /* otherwise the real command reports the reason */
        rc = require_displaced_vms(c, &p);
    }
    event_fini(&start);
    plan_fini(&p);
    return rc;
}

int access_check_start_displaces_nothing(struct call *c)
{
    return any_is_queued_for_other_vm(c) ? try_start_on_copy(c) : 0;
}

/* ---- the requests ---- */

static int check_start(struct call *c)
{
    int rc = arg_get(c, "node") != NULL ? require_tied_vms(c, arg_text(c, "vm")) : 0;

    return rc != 0 ? rc : access_check_start_displaces_nothing(c);
}

static int check_migration(struct call *c)
{
    return require_tied_vms(c, arg_text(c, "vm"));
}

static int check_batch(struct call *c)
{
    struct json_object *vms = arg_get(c, "vms");
    int rc = 0;

    for (size_t i = 0; arg_flag(c, "place") && i < list_length(vms) && rc == 0; i++) {
        rc = require_tied_vms(c, text_at(vms, i));
    }
    return rc;
}

static int require_own_request(struct call *c, const char *by)
{
    if (access_is_requester(c, by)) {
        return 0;
    }
    return access_require(c, ACCESS_ADMIN, NULL,
                          ", which is required to cancel the work of another user or of the cluster");
}

static int check_backup(struct call *c)
{
    const struct vm *vm = arg_flag(c, "cancel") ? state_vm(c->view.s, arg_text(c, "vm")) : NULL;
    const struct backup_op *op = vm != NULL ? backup_to_cancel(c->view.s, vm->name) : NULL;

    if (vm != NULL && backup_open_request(vm) != NULL) { /* LEGACY: one from 1.0.0 has no operation */
        return require_own_request(c, vm->backup.request->by);
    }
    return op != NULL ? require_own_request(c, op->by) : 0;
}

static int check_cancellation(struct call *c)
{
    const struct op *o = state_op(c->view.s, arg_number(c, "op", 0));
    const struct vm *vm = NULL;
    const struct backup_op *backup = backup_op_find(c->view.s, arg_number(c, "op", 0), &vm);
    int rc;

    if (backup != NULL) {
        rc = require_own_request(c, backup->by);
        return rc != 0 ? rc : access_require(c, ACCESS_OPERATE, vm->name, "");
    }
    if (o == NULL) { /* it might exist by the time that the command takes effect */
        return refuse_unknown_operation(c);
    }
    if (op_row(o->kind)->subject != OF_VM && o->kind != OP_TOGETHER) {
        return access_require(c, ACCESS_ADMIN, NULL, ", which is required to cancel this kind of operation");
    }
    rc = require_own_request(c, o->by);
    rc = rc != 0 ? rc : access_require(c, ACCESS_OPERATE, o->subject, "");
    return rc == 0 && o->kind == OP_TOGETHER ? require_tied_vms(c, o->subject) : rc;
}

/* Checks each VM that the arguments name, and counts them. */
static int require_named_vms(struct call *c, size_t *count)
{
    int rc = 0;

    EACH_ARG(c->command, a)
    {
        struct json_object *value = a->key != NULL ? arg_get(c, a->key) : NULL;
        size_t n = a->type == ARG_VMS ? list_length(value) : a->type == ARG_VM && value != NULL;

        for (size_t i = 0; i < n && rc == 0; i++) {
            rc = access_require(c, ACCESS_OPERATE,
                                a->type == ARG_VMS ? text_at(value, i) : json_object_get_string(value), "");
        }
        *count += n;
    }
    return rc;
}

int access_check_vms(struct call *c)
{
    static const struct {
        const char *command;
        int (*check)(struct call *c);
    } further[] = {
        {"vm start", check_start},   {"vm migrate", check_migration},    {"vm access", check_batch},
        {"vm backup", check_backup}, {"ops cancel", check_cancellation},
    };
    size_t named = 0;

    if (access_allows(c, ACCESS_ADMIN, NULL) || access_needed_level(c, NULL) != ACCESS_OPERATE) {
        return 0;
    }
    if (require_named_vms(c, &named) != 0) {
        return RC_DENIED;
    }
    for (size_t i = 0; i < sizeof further / sizeof *further; i++) {
        if (strcmp(further[i].command, c->command->name) == 0) {
            return further[i].check(c);
        }
    }
    return named > 0 ? 0 : access_require(c, ACCESS_OPERATE, ACCESS_ALL_VMS, "");
}
