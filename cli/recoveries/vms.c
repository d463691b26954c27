/* vms.c - follows each VM from the row that shows it down until it is ready. */
#include "recoveries/impl.h"

#include "core/options.h"
#include "output/output.h"

#include <stdio.h>
#include <string.h>

/* Sets `p` to each entry. A VM is down in several recoveries if a node is lost while it starts the VM. */
#define EACH_PENDING(vm) for (struct recovered *p = vms_pending(vm); p != NULL; p = p->earlier)

struct recovered *vms_pending(const struct known_vm *vm)
{
    return vm->last != NULL && vm->last->state != RECOVERED_UP && vm->last->closed == CLOSED_NOT ? vm->last
                                                                                                 : NULL;
}

static struct recovered *add_entry(struct recovery *v, GPtrArray *list, struct known_vm *vm, const char *node)
{
    struct recovered *p = g_new(struct recovered, 1);

    *p = (struct recovered){.recovery = v, .earlier = vms_pending(vm)};
    (void)g_strlcpy(p->vm, vm->name, sizeof p->vm);
    (void)g_strlcpy(p->from, node, sizeof p->from);
    g_ptr_array_add(list, p);
    return vm->last = p;
}

struct recovered *vms_add(struct recovery *v, struct known_vm *vm, const char *previous_node)
{
    return vm->last != NULL && vm->last->recovery == v ? vm->last : add_entry(v, v->vms, vm, previous_node);
}

void vms_close(struct known_vm *vm, enum recovered_closed how)
{
    static const char *const reasons[] = {
        [CLOSED_STOPPED] = "an operator stopped the VM",
        [CLOSED_REMOVED] = "the VM was removed from the cluster",
        [CLOSED_UNKNOWN] = "the outcome is missing from this node's audit trail",
    };

    EACH_PENDING(vm)
    {
        p->state = RECOVERED_FAILED;
        p->closed = how;
        p->recovery->incomplete = p->recovery->incomplete || how == CLOSED_UNKNOWN;
        (void)g_strlcpy(p->error, reasons[how], sizeof p->error);
    }
}

/* ---- going down ---- */

void vms_add_interrupted_starts(struct recoveries *r, struct recovery *v)
{
    struct known_vm *vm;
    GHashTableIter each;

    g_hash_table_iter_init(&each, r->vms);
    while (g_hash_table_iter_next(&each, NULL, (void **)&vm)) {
        if (strcmp(vm->starts_on, v->node) != 0) {
            continue;
        }
        EACH_PENDING(vm)
        {
            p->state = RECOVERED_WAITING;
            (void)snprintf(p->error, sizeof p->error,
                           "node '%s' was also lost while the VM was starting on it", v->node);
        }
        vm->starts_on[0] = '\0';
        (void)vms_add(v, vm, v->node);
    }
}

struct recovery *vms_add_crash(struct recoveries *r, const struct row *e, const char *why)
{
    struct recovery *v = recoveries_add(r, e->node, e);

    (void)g_strlcpy(v->vm, e->vm, sizeof v->vm);
    recovery_copy_reason(v->why, why);
    v->confirmed_ms = e->ms;
    v->how = HOW_ENDED;
    return v;
}

/* Returns the loss that has taken the row's VM down, or NULL if it began in rows that were skipped. */
static struct recovery *find_or_add_node_failure(struct recoveries *r, const struct row *e)
{
    const struct known_node *n = recoveries_known_node(r, e->node);
    struct recovery *v = n->loss;

    if (v != NULL && (v->confirmed_index == e->index || (v->how != HOW_ENDED && v->back_ms == 0))) {
        return v;
    }
    if (n->up_ms == e->ms && (!n->was_lost || v != NULL)) {
        return nodes_add_undetected_loss(r, e);
    }
    if (r->cut && r->gap_ms == 0) {
        return NULL;
    }
    v = nodes_find_or_add_unseen_stop(r, e, CAUSE_IS_MISSING);
    v->incomplete = true;
    return v;
}

static void record_down_with_node(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    struct recovery *v = find_or_add_node_failure(r, e);

    if (v != NULL) {
        (void)vms_add(v, vm, e->node);
    }
    if (row_has_field(e, "stopped")) {
        vms_close(vm, CLOSED_STOPPED);
    }
}

static void record_displacement(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    const char *room_for = row_field(e, "room_for", "");
    const struct recovered *served = vms_pending(recoveries_known_vm(r, room_for));
    struct recovery *v = r->all->len > 0 ? r->all->pdata[r->all->len - 1] : NULL;
    struct recovered *p;

    if (served != NULL) {
        v = served->recovery;
    } else if (v == NULL || strcmp(v->room_for, room_for) != 0 || e->ms - v->lost_ms >= LATE_MS) {
        v = recoveries_add(r, e->node, e);
        (void)g_strlcpy(v->room_for, room_for, sizeof v->room_for);
        (void)snprintf(v->why, sizeof v->why, "VM '%s' is more important, and had no node to run on",
                       room_for);
        v->confirmed_ms = e->ms;
        v->how = HOW_ENDED;
    }
    p = add_entry(v, v->displaced, vm, e->node);
    (void)g_strlcpy(p->displaced_by, room_for, sizeof p->displaced_by);
    p->displaced_ms = e->ms;
}

/* The VM belongs to its node's loss, if the other nodes have recorded one. */
static void record_down_while_unreachable(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    struct recovery *v = recoveries_known_node(r, e->node)->loss;
    const bool was_in_it = vm->last != NULL && vm->last->recovery == v;
    const char *detail = row_field(e, "detail", NULL);

    if (v != NULL && v->how == HOW_RETURNED && vm->up_ms <= v->lost_ms && !was_in_it &&
        e->ms - v->back_ms < LATE_MS) {
        recovery_copy_reason(vms_add(v, vm, e->node)->error, detail != NULL ? detail : "");
    } else if (detail != NULL) {
        (void)vms_add(vms_add_crash(r, e, detail), vm, e->node);
    } else {
        (void)vms_add(nodes_find_or_add_unseen_stop(r, e, STOPPED_WHILE_UNREACHABLE), vm, e->node);
    }
}

static void record_down(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    const char *cause = row_field(e, "cause", "");

    if (strcmp(cause, "node") == 0) {
        record_down_with_node(r, e, vm);
    } else if (strcmp(cause, "displaced") == 0) {
        record_displacement(r, e, vm);
    } else if (vms_pending(vm) != NULL) {
        return; /* it was down already */
    } else if (strcmp(cause, "unreachable") == 0) {
        record_down_while_unreachable(r, e, vm);
    } else {
        (void)vms_add(vms_add_crash(r, e, row_field(e, "detail", "the VM stopped unexpectedly")), vm,
                      e->node);
    }
}

/* ---- coming up ---- */

static void record_decision(const struct row *e, struct recovered *p)
{
    p->op = e->op;
    p->state = RECOVERED_STARTING;
    if (p->decided_ms == 0) {
        p->decided_ms = e->ms;
        p->decided_index = e->index;
    }
}

static void record_start_begin(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    if (vms_pending(vm) == NULL) {
        old_vms_add_started(r, e);
    }
    EACH_PENDING(vm)
    {
        record_decision(e, p);
        recovery_copy_reason(p->place, e->why);
    }
}

/* Finds the dependency that held the start back longest. */
static void record_wait_for_dependencies(struct recoveries *r, const struct row *e, struct recovered *p)
{
    const bool timed_out = row_has_field(e, "wait_timed_out");
    const char *at = row_field(e, "start_after", "");
    char name[NAME_SIZE];

    while (list_next(&at, name)) {
        const struct known_vm *first = recoveries_known_vm(r, name);
        const bool is_late = timed_out && (first->boots || vms_pending(first) != NULL);
        const int64_t ms = is_late ? e->ms : first->settled_ms;

        if (ms > MAX(p->decided_ms, p->released_ms)) {
            (void)g_strlcpy(p->waited_for, name, sizeof p->waited_for);
            p->dependency = first->last != NULL && first->last->recovery == p->recovery ? first->last : NULL;
            p->released_ms = ms;
        }
    }
    /* A dependency that was not ready before the failure has no rows. */
    p->released_ms = timed_out ? e->ms : p->released_ms;
    p->wait_timed_out = timed_out;
}

static void record_start_job(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    (void)g_strlcpy(vm->starts_on, e->node, sizeof vm->starts_on);
    EACH_PENDING(vm)
    {
        record_decision(e, p);
        if (p->starts++ == 0) {
            record_wait_for_dependencies(r, e, p);
        }
        p->started_ms = p->started_ms ? p->started_ms : e->ms;
        (void)g_strlcpy(p->to, e->node, sizeof p->to);
        if (!row_has_field(e, "same_reason")) { /* otherwise keep the reason why the node was chosen */
            recovery_copy_reason(p->place, e->why);
        }
    }
}

/* The row names no node if it is the end of the start operation. */
static void record_running(const struct row *e, struct known_vm *vm)
{
    vm->up_ms = vm->settled_ms = e->ms;
    vm->ended_ms = 0;
    vm->starts_on[0] = '\0';
    EACH_PENDING(vm)
    {
        if (e->node[0] != '\0') {
            (void)g_strlcpy(p->to, e->node, sizeof p->to);
        }
        p->up_ms = e->ms;
        p->state = RECOVERED_UP;
    }
}

static void record_job_result(const struct row *e, struct known_vm *vm)
{
    vm->starts_on[0] = '\0';
    if (row_has_field(e, "running")) {
        record_running(e, vm);
        return;
    }
    vm->settled_ms = row_has_field(e, "failed") ? e->ms : vm->settled_ms;
    EACH_PENDING(vm)
    {
        if (row_has_field(e, "failed")) {
            p->state = RECOVERED_FAILED; /* a later start attempt overwrites this state */
            (void)snprintf(p->error, sizeof p->error, "node '%s': %.300s", e->node,
                           row_field(e, "detail", "no reason given"));
        }
    }
}

/* The guest agent's first response is the end of the guest's boot. */
static void record_guest_agent_response(const struct row *e, const struct known_vm *vm)
{
    for (struct recovered *p = vm->last; p != NULL; p = p->earlier) {
        if (p->state == RECOVERED_UP && p->guest_ms == 0 && e->ms - p->up_ms < LATE_MS) {
            p->guest_ms = e->ms;
        }
    }
}

/* Sets `p` to each entry that the VM's current run has brought up. */
#define EACH_OF_THIS_RUN(vm)                                                                                 \
    for (struct recovered *p = (vm)->last; p != NULL && p->up_ms == (vm)->up_ms; p = p->earlier)

static void record_boot(const struct row *e, struct known_vm *vm)
{
    vm->boots = row_has_field(e, "boots");
    EACH_OF_THIS_RUN(vm)
    {
        p->boots = vm->boots;
    }
}

static void record_ready(const struct row *e, struct known_vm *vm)
{
    vm->boots = false;
    vm->settled_ms = e->ms;
    EACH_OF_THIS_RUN(vm)
    {
        p->ready_ms = p->boots && p->ready_ms == 0 ? e->ms : p->ready_ms;
    }
}

/* ---- rows ---- */

/* Only a stopped VM can be renamed. Its last recovery follows it to the new name. */
static void record_rename(struct known_vm *former, struct known_vm *vm)
{
    for (struct recovered *p = former->last; p != NULL; p = p->earlier) {
        if (p->former_name[0] == '\0') {
            (void)g_strlcpy(p->former_name, p->vm, sizeof p->former_name);
        }
        (void)g_strlcpy(p->vm, vm->name, sizeof p->vm);
    }
    vm->last = g_steal_pointer(&former->last);
}

static void record_change(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    const char *change = row_field(e, "change", "");

    if (row_has_field(e, "former_name")) {
        record_rename(recoveries_known_vm(r, row_field(e, "former_name", "")), vm);
    } else if (strcmp(change, "down") == 0) {
        record_down(r, e, vm);
    } else if (strcmp(change, "running") == 0) {
        record_running(e, vm);
        record_boot(e, vm);
    } else if (strcmp(change, "ready") == 0) {
        record_ready(e, vm);
    } else if (strcmp(change, "stopped") == 0) {
        vms_close(vm, CLOSED_STOPPED);
    } else if (strcmp(change, "removed") == 0) {
        vms_close(vm, CLOSED_REMOVED);
    }
}

/* LEGACY: later releases follow these rows by a vm-change. */
static void record_untracked_row(struct recoveries *r, const struct row *e, struct known_vm *vm)
{
    if (strcmp(e->kind, "op-end") == 0 && row_has_field(e, "running") && vms_pending(vm) != NULL &&
        vm->last->op == e->op) {
        record_running(e, vm);
    } else if (strcmp(e->kind, "vm-ended") == 0) {
        old_vms_record_unexpected_stop(r, e);
    } else if (strcmp(e->kind, "vm-stop") == 0) {
        vms_close(vm, CLOSED_STOPPED);
    } else if (strcmp(e->kind, "vm-remove") == 0) {
        vms_close(vm, CLOSED_REMOVED);
    }
}

void vms_record_row(struct recoveries *r, const struct row *e)
{
    struct known_vm *vm = recoveries_known_vm(r, e->vm);

    if (strcmp(e->kind, "vm-change") == 0) {
        record_change(r, e, vm);
    } else if (strcmp(e->kind, "op-begin") == 0 && row_has_action(e, "start")) {
        record_start_begin(r, e, vm);
    } else if (strcmp(e->kind, "job") == 0 && row_has_action(e, "start")) {
        record_start_job(r, e, vm);
    } else if (strcmp(e->kind, "job-result") == 0) {
        record_job_result(e, vm);
    } else if (strcmp(e->kind, "vm-guest") == 0 && row_has_field(e, "answers")) {
        record_guest_agent_response(e, vm);
    } else if (!e->tracks_vms) {
        record_untracked_row(r, e, vm);
    }
}

void recoveries_add_waiting_vm(struct recoveries *r, struct json_object *listed, const char *wait_reason)
{
    struct known_vm *vm = recoveries_known_vm(r, out_text(listed, "name"));
    const char *owner = out_text(listed, "owner");
    struct recovery *loss = recoveries_known_node(r, owner)->loss;

    if (vms_pending(vm) == NULL && loss != NULL && loss->how != HOW_ENDED && loss->back_ms == 0 &&
        strcmp(out_text(listed, "state"), "unknown") == 0) {
        (void)vms_add(loss, vm, owner);
    } else if (vms_pending(vm) == NULL) {
        old_vms_add_waiting(r, vm, owner);
    }
    EACH_PENDING(vm)
    {
        p->state = p->state == RECOVERED_FAILED ? p->state : RECOVERED_WAITING;
        p->never_restarts = strcmp(out_text(listed, "priority"), "none") == 0;
        if (wait_reason[0] != '\0') {
            recovery_copy_reason(p->error, wait_reason);
        }
    }
}
