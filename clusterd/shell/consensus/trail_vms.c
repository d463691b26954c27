#include "shell/consensus/trail_vms.h"

#include <string.h>

#include "core/guest/boot.h"
#include "core/op/stop_wait.h"
#include "core/shutdown/shutdown.h"
#include "core/state_edit.h"
#include "shell/consensus/trail_fields.h"

/* What the state says about a VM. */
struct vm_facts {
    char name[NAME_SIZE];
    uint32_t node; /* where it has run since its last start; 0: it is off, or still starting */
    uint64_t op;
    bool should_run;
    bool boots;            /* start_after and outages wait for it */
    bool awaits_power_off; /* the cluster expects its guest to power off */
    bool installs;         /* its guest's next shutdown ends an installation, and the VM starts again */
    uint64_t index;        /* the last entry that has touched it */
    enum downtime_cause down_cause; /* if that entry has taken it down unplanned */
};

/* An entry that has just been applied. */
struct entry {
    const struct state *s;
    const struct event *e;
    const struct history_row *row;
    bool was_unreachable;
    GArray *changes;
    bool has_vm_down;
    enum downtime_cause cause; /* of the VM that is being compared */
};

static struct vm_facts get_facts(const struct state *s, const struct vm *vm)
{
    struct vm_facts facts = {.op = vm->op,
                             .should_run = vm->wanted == WANT_RUNNING,
                             .boots = vm->check.boot.in_progress && !vm_counts_as_ready(s, vm),
                             .awaits_power_off = stop_wait_expects_power_off(vm),
                             .installs = vm->next != NULL && vm->next->after != AFTER_NOTHING};

    memcpy(facts.name, vm->name, sizeof facts.name);
    for (unsigned i = 0; i < vm->claims; i++) {
        const struct claim *c = &vm->claim[i];

        if (c->obs == OBS_RUNNING || (c->ran && c->node == vm->owner && facts.node == 0)) {
            facts.node = c->node;
        }
    }
    return facts;
}

static struct vm_facts *remember(struct trail_vms *t, const struct vm *vm, const struct vm_facts *facts)
{
    struct vm_facts *copy = g_new(struct vm_facts, 1);

    *copy = *facts;
    g_hash_table_insert(t->known, g_strdup(vm->uuid), copy);
    return copy;
}

void trail_vms_reset(struct trail_vms *t)
{
    g_clear_pointer(&t->known, g_hash_table_unref);
}

void trail_vms_begin_entry(struct trail_vms *t, const struct state *s, const struct event *e)
{
    const struct node *n = state_node(s, e->node);

    t->was_unreachable = n != NULL && (e->kind == EV_INVENTORY || e->kind == EV_VM_ENDED) &&
                         (n->inventory_term != s->term || (e->flags & EVF_FORCE) != 0);
    if (t->known != NULL) {
        return;
    }
    t->known = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm_facts facts = get_facts(s, s->vm[i]);

        (void)remember(t, s->vm[i], &facts);
    }
}

/* ---- why a VM is down ---- */

static bool node_has_failed(const struct entry *entry, uint32_t node)
{
    const struct node *n = &entry->s->node[node];

    return n->failure.index == entry->s->index || n->state == NODE_UNCLEAN ||
           (n->state == NODE_OFFLINE && n->failure.lasts);
}

/* Whether the operation takes the VM down on purpose, and not because the VM has failed. */
static bool op_plans_stop(const struct op *o, const struct vm *vm)
{
    if (o->kind == OP_LIVE) {
        return vm->claims > 0; /* it is paused on the target */
    }
    if (o->state == OPS_QUEUED || o->kind == OP_START || (o->flags & EVF_CHECK) != 0) {
        return false;
    }
    return o->kind != OP_STOP || !o->recovery;
}

static bool stop_is_planned(const struct entry *entry, const struct vm *vm, const struct vm_facts *before,
                            const struct vm_facts *now)
{
    const struct op *o = state_op(entry->s, before->op);
    const bool ended_by_itself = vm->end.node == entry->e->node && vm->end.time_ms == entry->e->time_ms;

    if (!now->should_run || before->awaits_power_off || (before->installs && !now->installs) ||
        shutdown_holds_starts(entry->s)) {
        return true;
    }
    if (o == NULL || !op_plans_stop(o, vm)) {
        return false;
    }
    return !ended_by_itself || o->kind == OP_STOP || op_row(o->kind)->restarts;
}

/* Whether a migration or a restart has just failed, and has left its VM down. */
static bool op_has_left_vm_down(const struct entry *entry, const struct vm_facts *before,
                                const struct vm_facts *now)
{
    const struct op *o = before->op != now->op ? state_op(entry->s, before->op) : NULL;

    return o != NULL && o->state == OPS_FAILED && (op_row(o->kind)->moves || op_row(o->kind)->restarts) &&
           now->node == 0 && now->should_run && !shutdown_holds_starts(entry->s);
}

static const char *describe_stop(const struct entry *entry, const struct vm_facts *before)
{
    const struct op *o = state_op(entry->s, before->op);

    if (o != NULL && o->kind == OP_STOP) {
        return o->why;
    }
    if (o != NULL && o->error[0] != '\0') {
        return o->error;
    }
    return entry->e->kind == EV_VM_ENDED || entry->e->kind == EV_JOB_RESULT ? entry->e->text : NULL;
}

/* ---- changes ---- */

/* Returns the new row, which is valid until the next one is added. `kind` may be NULL. */
static struct history_row *add_change(struct entry *entry, const char *vm, uint32_t node, const char *kind)
{
    struct history_row change = {.time_ms = entry->row->time_ms,
                                 .term = entry->row->term,
                                 .index = entry->row->index,
                                 .kind = HISTORY_KIND_VM_CHANGE};

    text_copy(change.vm, sizeof change.vm, vm);
    text_copy(change.node, sizeof change.node, entry->s->node[node].name);
    trail_put_field(&change, "change", kind);
    g_array_append_val(entry->changes, change);
    return &g_array_index(entry->changes, struct history_row, entry->changes->len - 1);
}

static struct history_row *add_down(struct entry *entry, const struct vm *vm, uint32_t node,
                                    enum downtime_cause cause)
{
    static const char *const keys[DOWNTIME_CAUSES] = {[DOWNTIME_NODE] = "node",
                                                      [DOWNTIME_DISPLACED] = "displaced",
                                                      [DOWNTIME_QUORUM] = "unreachable",
                                                      [DOWNTIME_VM] = "vm"};
    struct history_row *change = add_change(entry, vm->name, node, "down");

    trail_put_field(change, "cause", keys[cause]);
    entry->cause = cause;
    entry->has_vm_down = true;
    return change;
}

static void add_unplanned_stop(struct entry *entry, const struct vm *vm, const struct vm_facts *before,
                               const struct vm_facts *now)
{
    if (node_has_failed(entry, before->node)) {
        trail_put_flag(add_down(entry, vm, before->node, DOWNTIME_NODE), "stopped", !now->should_run);
    } else if (vm->room.displaced_by[0] != '\0') {
        trail_put_field(add_down(entry, vm, before->node, DOWNTIME_DISPLACED), "room_for",
                        vm->room.displaced_by);
    } else if (!stop_is_planned(entry, vm, before, now)) {
        trail_put_field(
            add_down(entry, vm, before->node, entry->was_unreachable ? DOWNTIME_QUORUM : DOWNTIME_VM),
            "detail", describe_stop(entry, before));
    }
}

static void add_change_of_vm(struct entry *entry, const struct vm *vm, const struct vm_facts *before,
                             const struct vm_facts *now)
{
    if (before->node == 0 && now->node != 0) {
        trail_put_flag(add_change(entry, vm->name, now->node, "running"), "boots", now->boots);
    } else if (now->node != 0 && before->boots && !now->boots) {
        (void)add_change(entry, vm->name, now->node, "ready");
    } else if (before->node != 0 && now->node == 0) {
        add_unplanned_stop(entry, vm, before, now);
    } else if (now->node == 0 && before->should_run && !now->should_run) {
        (void)add_change(entry, vm->name, 0, "stopped");
    } else if (op_has_left_vm_down(entry, before, now)) {
        trail_put_field(add_down(entry, vm, vm->owner, DOWNTIME_VM), "detail", describe_stop(entry, before));
    } else if (strcmp(before->name, now->name) != 0) {
        trail_put_field(add_change(entry, vm->name, 0, NULL), "former_name", before->name);
    }
}

static void compare_vm(struct trail_vms *t, struct entry *entry, const struct vm *vm)
{
    const struct vm_facts now = get_facts(entry->s, vm);
    struct vm_facts *before = g_hash_table_lookup(t->known, vm->uuid);

    if (before == NULL) {
        before = remember(t, vm, &now);
    }
    entry->cause = DOWNTIME_NONE;
    add_change_of_vm(entry, vm, before, &now);
    *before = now;
    before->index = entry->s->index;
    before->down_cause = entry->cause;
}

enum downtime_cause trail_vms_get_unplanned_stop(const struct trail_vms *t, const struct state *s,
                                                 const struct vm *vm)
{
    const struct vm_facts *facts = g_hash_table_lookup(t->known, vm->uuid);

    return facts != NULL && facts->index == s->index ? facts->down_cause : DOWNTIME_NONE;
}

static gboolean add_change_if_removed(gpointer uuid, gpointer facts, gpointer ctx)
{
    struct entry *entry = ctx;

    if (state_vm_by_uuid(entry->s, uuid) != NULL) {
        return FALSE;
    }
    (void)add_change(entry, ((const struct vm_facts *)facts)->name, 0, "removed");
    return TRUE;
}

GArray *trail_vms_find_changes(struct trail_vms *t, const struct state *s, const struct event *e,
                               struct history_row *row)
{
    struct entry entry = {
        s, e, row, t->was_unreachable, g_array_new(FALSE, FALSE, sizeof *row), false, DOWNTIME_NONE};
    struct vm *const *touched = s->touched_all ? s->vm : s->touched;
    char count[16];

    for (unsigned i = 0; i < (s->touched_all ? s->vms : s->touches); i++) {
        compare_vm(t, &entry, touched[i]);
    }
    if (g_hash_table_size(t->known) > s->vms) {
        (void)g_hash_table_foreach_remove(t->known, add_change_if_removed, &entry);
    }
    text_format(count, sizeof count, "%u", entry.changes->len);
    trail_put_field(row, "vm_changes", entry.changes->len > 0 ? count : NULL);
    trail_put_flag(row, "vms_down", entry.has_vm_down);
    return entry.changes;
}
