/*
 * migrate.c - applies `vm migrate`: chooses the method (live.c, quick.c, restart.c, move.c) and the target
 * node.
 */
#include "core/exclusive/exclusive_move.h"
#include "core/guest/guest.h"
#include "core/op/op.h"
#include "core/load/optimize.h"

#include <string.h>

enum migration_mode migrate_requested_mode(const struct event *e)
{
    const char *mode = event_get(e, "mode");

    return mode == NULL ? MIG_AUTO : strcmp(mode, "quick") == 0 ? MIG_QUICK : MIG_LIVE;
}

static struct migrate_method make_migration_method(enum op_kind kind, const char *reason, const char *detail)
{
    return (struct migrate_method){kind, reason, detail};
}

struct migrate_method migrate_choose_method(const struct state *s, const struct vm *vm,
                                            enum migration_mode mode, uint32_t to)
{
    const struct node *closed =
        vm->claims != 0 ? live_migration_find_disabled_node(s, vm->claim[0].node, to) : NULL;

    if (vm->claims == 0) {
        return make_migration_method(OP_MOVE, "the VM is stopped", "");
    }
    if (vm->fixed[0] != '\0' && !LEGACY_BELOW(s, 7)) {
        return make_migration_method(OP_RESTART, "the VM cannot be live-migrated or saved: ", vm->fixed);
    }
    if (vm_stuck_live(vm) != NULL) {
        return make_migration_method(OP_QUICK, "live migration is not possible: ", vm_stuck_live(vm));
    }
    if (vm->suspended) {
        return make_migration_method(OP_QUICK, "the VM is suspended", "");
    }
    if (mode == MIG_QUICK || (mode == MIG_AUTO && vm->set.migration == MIG_QUICK)) {
        return make_migration_method(
            OP_QUICK, mode == MIG_QUICK ? "--quick was given" : "the VM has migration=quick", "");
    }
    if (exclusive_prevents_live_migration(s, vm, mode, NULL)) {
        return make_migration_method(OP_QUICK, "not all VMs on its exclusive volume can be live-migrated",
                                     "");
    }
    if (closed != NULL) {
        return make_migration_method(OP_QUICK, "live migration is disabled on ", closed->name);
    }
    return make_migration_method(
        OP_LIVE, mode == MIG_LIVE ? "--live was given" : "nothing prevents live migration", "");
}

enum op_kind migrate_op_kind(const struct state *s, const struct vm *vm, enum migration_mode mode,
                             uint32_t to)
{
    return migrate_choose_method(s, vm, mode, to).kind;
}

/* Whether the VM can be moved by shutting it down and starting it on the target. This works only for a
 * single running VM. VMs that must move together, or that use an exclusive volume, need a drain with
 * --blocked shutdown. */
static bool may_migrate_by_restart(const struct apply *a, const struct vm *vm)
{
    return !LEGACY_BELOW(a->s, 7) && migrate_requested_mode(a->e) == MIG_AUTO &&
           vm->claim[0].obs == OBS_RUNNING && vm_exclusive(a->s, vm) == NULL &&
           !together_vm_needs_group_move(a->s, state_vm(a->s, a->e->subject), a->e->to);
}

static int choose_and_check_migration_kind(struct apply *a, const struct vm *vm, enum op_kind *kind)
{
    bool off = vm->claims == 0, live = migrate_requested_mode(a->e) == MIG_LIVE;
    const struct node *closed;

    if (vm->fixed[0] != '\0' && !off && !may_migrate_by_restart(a, vm)) {
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated or saved: %s", vm->name, vm->fixed);
        advise(a, "stop the VM, then start it on the target node: clusterctl vm start %s --node NODE",
               vm->name);
        return RC_REFUSED;
    }
    if (vm->set.migration == MIG_NONE && !off) {
        (void)reject(a, RC_REFUSED, "migration of VM '%s' is disabled while it is running (migration=none)",
                     vm->name);
        advise(a, "allow migration: clusterctl vm set %s migration=auto", vm->name);
        return RC_REFUSED;
    }
    if (!off && (vm->claims != 1 || (vm->claim[0].obs != OBS_RUNNING && vm->claim[0].obs != OBS_PAUSED))) {
        return reject(a, RC_REFUSED, "VM '%s' is %s and cannot be migrated now", vm->name,
                      vm_state_text(a->s, vm));
    }
    if (live && (off || vm->claim[0].obs != OBS_RUNNING)) {
        (void)reject(a, RC_REFUSED, "VM '%s' is %s; only a running VM can be live-migrated", vm->name,
                     vm_state_text(a->s, vm));
        advise(a, "repeat the command without --live");
        return RC_REFUSED;
    }
    if (live && vm_stuck_live(vm) != NULL) {
        (void)reject(a, RC_REFUSED, "VM '%s': " STUCK, vm->name, WHY_STUCK(vm));
        advise(a, vm_moves_saved(a->s, vm)
                      ? "repeat the command without --live to use quick migration (save and restore)"
                      : "stop the VM, and then start it on the target node");
        return RC_REFUSED;
    }
    *kind = migrate_op_kind(a->s, vm, migrate_requested_mode(a->e), a->e->to);
    closed = live && *kind == OP_QUICK ? live_migration_find_disabled_node(a->s, vm->claim[0].node, a->e->to)
                                       : NULL;
    if (closed != NULL) {
        (void)reject(a, RC_REFUSED,
                     "VM '%s' cannot be live-migrated, because live migration is disabled on node '%s'",
                     vm->name, closed->name);
        advise(a, "%senable live migration: clusterctl node set %s migration=auto",
               vm_moves_saved(a->s, vm) ? "omit --live to use quick migration (save and restore), or " : "",
               closed->name);
        return RC_REFUSED;
    }
    closed =
        *kind == OP_LIVE ? live_migration_find_node_without_tls(a->s, vm->claim[0].node, a->e->to) : NULL;
    if (closed != NULL) { /* TLS is required, so do not silently use another method */
        (void)reject(a, RC_REFUSED, "VM '%s' cannot be live-migrated over TLS: node '%s': %.300s", vm->name,
                     closed->name, closed->certificate);
        advise(a, "%sallow other transports: clusterctl option set migration_transport=auto",
               vm_moves_saved(a->s, vm) ? "use --quick for quick migration (save and restore), or " : "");
        return RC_REFUSED;
    }
    return *kind == OP_QUICK ? op_row(OP_QUICK)->driver->check(a, vm) : 0;
}

int migrate_check_vm_can_move(struct apply *a, const struct vm *vm, enum op_kind *kind)
{
    if (check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    if ((vm->fixed[0] == '\0' && member_check_live_migration(a, vm) != 0) ||
        exclusive_check_migrate_command(a, vm, migrate_requested_mode(a->e)) != 0 ||
        choose_and_check_migration_kind(a, vm, kind) != 0) {
        return a->out->rc;
    }
    return event_get_u64(a->e, "limit", 0) != 0 && (*kind == OP_QUICK || *kind == OP_RESTART)
               ? reject(a, RC_USAGE, "--limit applies only to live migration, but VM '%s' would %s", vm->name,
                        *kind == OP_QUICK ? "use quick migration (save and restore)"
                                          : "be shut down and started again")
               : 0;
}

void migrate_record_method(const struct apply *a, struct op *o)
{
    o->mode = migrate_requested_mode(a->e);
    text_copy(o->method, sizeof o->method, event_get(a->e, "method") ? event_get(a->e, "method") : "");
}

/* Records in o->why that quick migration is used because the VM cannot migrate live. */
static void record_why_not_live(const struct state *s, const struct vm *vm, struct op *o)
{
    const char *until = WORDING(s, " until the VM is restarted", " before it has been restarted");

    text_format(o->why, sizeof o->why, WORDING(s, STUCK, "it cannot move live%s: %.250s"),
                vm->stuck_live ? until : "", vm_stuck_live(vm));
}

int migrate_begin(struct apply *a)
{
    uint64_t limit = event_get_u64(a->e, "limit", 0);
    struct vm *vm = require_vm(a);
    enum op_kind kind = OP_NONE;
    struct op *o;
    uint32_t from;

    if (vm != NULL && together_running_op(a->s, vm) != NULL) {
        return together_begin_group_migration(a, vm);
    }
    if (vm == NULL || check_vm_not_busy(a, vm) != 0) {
        return a->out->rc;
    }
    from = vm->claims ? vm->claim[0].node : vm->owner;
    if (a->e->to != 0 && a->e->to == from) {
        return reject(a, RC_REFUSED, "VM '%s' is already on node '%s'", vm->name, a->s->node[from].name);
    }
    if (limit != 0 && LEGACY_BELOW(a->s, 6)) {
        a->out->rc = refuse_level(&a->out->err, "limit", 6, a->s->level);
        return a->out->rc;
    }
    if (together_vm_needs_group_move(a->s, vm, a->e->to)) {
        return together_begin_group_migration(a, vm);
    }
    if (migrate_check_vm_can_move(a, vm, &kind) != 0 ||
        (a->e->to != 0 && check_vm_target_node(a, vm, a->e->to) != 0)) {
        return a->out->rc;
    }
    if (kind == OP_RESTART && op_row(kind)->driver->check(a, vm) != 0) {
        return a->out->rc;
    }
    o = vm_begin_op(a, vm, kind);
    if (o == NULL) {
        return a->out->rc;
    }
    o->from = from;
    o->to = a->e->to;
    if (!LEGACY_BELOW(a->s, 6) && kind == OP_LIVE) {
        migrate_record_method(a, o);
    }
    o->limit = limit;
    if (kind == OP_QUICK && vm_stuck_live(vm) != NULL) {
        record_why_not_live(a->s, vm, o);
    }
    balance_record_migration_start(a, o);
    vm_reset_failures(vm);
    vm->home = vm->lost_from = 0; /* a manual migration cancels the failback */
    return 0;
}

/* ---- choosing the target ---- */

bool op_is_automatic(const struct op *o)
{
    return o->by[0] == '\0';
}

bool op_has_fixed_target(const struct state *s, const struct op *o)
{
    const struct op *parent = state_op(s, o->parent);

    return o->to != 0 && (!op_is_automatic(o) || (o->flags & EVF_BALANCE) != 0 ||
                          (parent != NULL && (parent->kind == OP_RESUME || parent->kind == OP_TOGETHER ||
                                              parent->kind == OP_DRILL || parent->kind == OP_MAKE_ROOM)));
}

/* Whether the running VM cannot be moved, or was set to migration=none after the cluster began this
 * migration. */
static bool vm_move_is_forbidden(const struct vm *vm, const struct op *o)
{
    bool confirmed = o->kind == OP_RESTART && !op_is_automatic(o);

    return vm->claims > 0 && !confirmed &&
           (vm->fixed[0] != '\0' ||
            (op_is_automatic(o) && vm->set.migration == MIG_NONE && vm->claim[0].obs == OBS_RUNNING));
}

/* Whether the current round of decisions has ended another VM's migration in the same OP_TOGETHER
 * operation without success. The state does not show that yet. */
static bool sibling_op_failed_this_round(const struct decide *d, const struct op *child_op)
{
    for (unsigned i = 0; d->out != NULL && op_is_part_of_group_migration(d->s, child_op) && i < d->out->n;
         i++) {
        const struct event *e = &d->out->e[i];
        const struct op *ended = e->kind == EV_OP_END && e->num != OPS_DONE ? state_op(d->s, e->id) : NULL;

        if (ended != NULL && ended->parent == child_op->parent) {
            return true;
        }
    }
    return false;
}

/* The migrations ahead in the queue can keep the target's libvirt from answering for a while. Waiting costs
 * nothing as long as the VM runs normally, and no other VM is paused for it. */
static bool waits_for_slow_target(const struct decide *d, const struct vm *vm, const struct op *o)
{
    if (o->state != OPS_QUEUED || o->to == 0 || (o->flags & EVF_LOSS) != 0 ||
        vm_exclusive(d->s, vm) != NULL) {
        return false;
    }
    return (d->w->slow & NODE_BIT(o->to)) != 0 && d->s->node[o->to].libvirt.health != LIBVIRT_HUNG;
}

uint32_t choose_migration_target(struct decide *d, const struct vm *vm, const struct op *o, uint32_t from,
                                 char why[TEXT_SIZE])
{
    const struct place p = {.avoid = NODE_BIT(from), .prefer = o->to, .need_room = true};
    char reason[TEXT_SIZE];
    bool soon = false;
    uint32_t to = 0;

    if (together_child_op_must_not_start(d->s, vm, o) ||
        (vm->claims != 0 && sibling_op_failed_this_round(d, o))) {
        decide_op_end(d, o, OPS_CANCELLED,
                      vm_exclusive(d->s, vm) != NULL
                          ? "another VM that must move with this one could not be migrated"
                          : "another VM in the same 'together' rule could not be migrated");
        return 0;
    }
    if (vm_move_is_forbidden(vm, o)) {
        decide_op_failed(d, o, vm->fixed[0] != '\0' ? vm->fixed : "migration=none");
        return 0;
    }
    if (!op_has_fixed_target(d->s, o)) {
        to = place_of(d, vm, &p, &soon, why);
    } else {
        bool says;

        to = place_fits(d, vm, o->to, &p, &soon, reason) ? o->to : 0;
        /* Whether to include o->why in the explanation. It is included if it names the VM that this VM
         * must move with, or explains a fallback to quick migration. */
        says = to != 0 && (op_is_part_of_group_migration(d->s, o) ||
                           (!op_is_automatic(o) && o->why[0] != '\0' && o->state == OPS_RUNNING));
        text_format(why, TEXT_SIZE, "%.240s%snode '%s': %.250s", says ? o->why : "", says ? "; " : "",
                    decide_node_name(d, o->to), reason);
    }
    if (to == 0 && (soon || waits_for_slow_target(d, vm, o))) {
        decide_note(d, "%s", why);
    } else if (to == 0) {
        decide_op_failed(d, o, why);
    } else if (!turn_allows_migration(d, vm, o) || !take_migration_slot(d, from, to)) {
        to = 0;
    } else {
        place_take(d, vm, to);
        if (to == o->to && op_is_automatic(o) && !op_has_fixed_target(d->s, o)) {
            text_format(why, TEXT_SIZE, "%s", o->why);
        }
    }
    return to;
}
