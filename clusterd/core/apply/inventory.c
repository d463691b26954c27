/* inventory.c - applies inventories, in which a node reports the state of its VMs (C3). */
#include "core/fence/disk_fence.h"
#include "core/op/stop_wait.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/site/site.h"
#include "core/vm/open_save.h"
#include "core/vm/pending_definition.h"
#include "core/vm/power.h"

#include <string.h>

bool vm_shut_down(struct vm *vm, uint64_t op)
{
    if (vm->wanted == WANT_RUNNING && vm->op == op &&
        (pending_definition_end_install(vm) || stop_wait_expects_power_off(vm))) {
        return true;
    }
    if (vm->wanted != WANT_RUNNING || vm->op != op || vm->set.on_guest_shutdown != 0) {
        return false;
    }
    vm->wanted = WANT_STOPPED; /* respect a shutdown from inside the guest */
    return true;
}

bool vm_shut_down_between_jobs(const struct state *s, struct vm *vm, uint32_t node, uint64_t op)
{
    const struct op *o = state_op(s, vm->op);
    bool requested = o != NULL && (o->kind == OP_STOP || op_row(o->kind)->restarts);

    /* The target of a failed migration may report the end of an earlier run there. */
    if (LEGACY_BELOW(s, 10) || requested || node != vm->owner) {
        return vm_shut_down(vm, op);
    }
    vm_forget_incomplete_save(vm);
    return vm_shut_down(vm, vm->op);
}

void vm_count_restart(struct apply *a, struct vm *vm)
{
    int64_t gone = a->e->time_ms - vm->restart_since_ms; /* time since the restart window began */

    if (gone > (int64_t)vm->set.restart_window_ms ||
        (gone < 0 && !LEGACY_BELOW(a->s, 2))) { /* the clock was set back, so the window's age is unknown */
        vm->restart_since_ms = a->e->time_ms;
        vm->restarts = 0;
    }
    vm->restarts++;
}

/*
 * Handles a VM that stopped unexpectedly although it should be running, and counts the restart. The
 * restart is not counted if the node might have stopped its VMs because it lost quorum (S2). That is the
 * case if the inventory is the node's first of the term, or has EVF_FORCE.
 */
static void handle_unexpected_vm_stop(struct apply *a, const struct node *n, struct vm *vm,
                                      const char *reported_state)
{
    if (vm->wanted != WANT_RUNNING) {
        stop_wait_clear(vm);
        return;
    }
    if ((strcmp(reported_state, "shutdown") == 0 &&
         vm_shut_down_between_jobs(a->s, vm, n->id, vm_move_waits(a->s, vm))) ||
        vm->op != 0 || stop_wait_expects_power_off(vm)) {
        return;
    }
    tally_record_vm_outage_start(a, vm);
    if (!LEGACY_BELOW(a->s, 2)) { /* the VM did start, so reset the earlier failures */
        vm->tries = vm->conflicts = 0;
        vm->wait = false;
    }
    if (!LEGACY_BELOW(a->s, 2) && (n->inventory_term != a->s->term || (a->e->flags & EVF_FORCE) != 0)) {
        text_copy(vm->error, sizeof vm->error, ENDED_UNHEARD(a->s));
        return;
    }
    vm_count_restart(a, vm);
    text_copy(vm->error, sizeof vm->error,
              a->e->kind == EV_VM_ENDED && a->e->text != NULL
                  ? a->e->text
                  : WORDING(a->s, "the VM's QEMU process exited unexpectedly", "its QEMU ended by itself"));
}

/*
 * Whether a paused VM was seen running on this node only. Any other paused VM might be a leftover of a
 * migration (C5), or a saved state that is being restored (S7).
 */
static bool was_running_only_here(const struct apply *a, const struct vm *vm, const struct claim *c)
{
    if (LEGACY_BELOW(a->s, 3) || vm->claims != 1) {
        return false;
    }
    if (!c->ran || c->half || c->from != 0) {
        return false;
    }
    /* D13: a VM that migrated ahead of its exclusive volume waits paused, with placeholder files for its
     * images. To libvirt it looks like a suspended one. */
    if (c->placeholders != PLACEHOLDERS_NONE) {
        return false;
    }
    if (c->obs != OBS_RUNNING && (c->obs != OBS_UNKNOWN || c->arrived != 0)) {
        return false;
    }
    if (vm->saved.tag != 0) {
        return false;
    }
    return vm->copy == NULL || !vm->copy->unsettled;
}

/* An administrator has suspended the VM if no cluster operation can have paused it. */
static bool is_suspended_by_admin(const struct apply *a, const struct vm *vm, const struct claim *c)
{
    return was_running_only_here(a, vm, c) && (vm->op == vm_move_waits(a->s, vm) ||
                                               (!LEGACY_BELOW(a->s, 7) && vm_is_failing_over_live(a->s, vm)));
}

void record_suspension_found_by_job(const struct apply *a, struct vm *vm, const struct job *j)
{
    if (job_reports_suspension(a->s, j->kind) && event_get(a->e, "suspended") != NULL &&
        was_running_only_here(a, vm, &vm->claim[0])) {
        vm->suspended = true;
    }
}

/* Whether the node reports that it paused the VM because it lost quorum (W5). */
static bool was_paused_by_quorum_loss(const char *reported_state)
{
    return strcmp(reported_state, "halted") == 0;
}

/* Converts a VM's state in an inventory to enum obs_state. Two more words count as paused: "suspended" by
 * an administrator, and "halted" because quorum was lost. */
static enum obs_state parse_reported_state(const char *reported_state)
{
    return strcmp(reported_state, "suspended") == 0 || was_paused_by_quorum_loss(reported_state)
               ? OBS_PAUSED
               : obs_from_key(reported_state);
}

static void update_claim_from_inventory(struct apply *a, struct node *n, struct vm *vm, struct claim *c,
                                        const char *reported_state)
{
    enum obs_state obs;
    bool ran = c->obs == OBS_RUNNING,
         outdated = !LEGACY_BELOW(a->s, 6) && a->e->kind == EV_INVENTORY && c->ran;

    if (reported_state == NULL) {
        if ((a->e->flags & EVF_COMPLETE) == 0) {
            return;
        }
        reported_state = "absent";
    }
    if (!LEGACY_BELOW(a->s, 8) &&
        strcmp(reported_state, "sent") == 0) { /* absent after a complete migration */
        (void)claim_record_arrival(a->s, vm, n->id, 0);
        reported_state = "absent";
    }
    obs = strcmp(reported_state, "shutdown") == 0 ? OBS_ABSENT : parse_reported_state(reported_state);
    obs = loss_adjust_observation(a->s, vm, n->id, obs);
    vm->suspended =
        vm->suspended || (strcmp(reported_state, "suspended") == 0 && is_suspended_by_admin(a, vm, c));
    c->halted = obs == OBS_UNKNOWN ? c->halted : was_paused_by_quorum_loss(reported_state);
    claim_seen(a, vm, c, obs); /* valid evidence: the node's own report, and no job is running (C1) */
    if (obs == OBS_ABSENT) {
        vm->changed = a->index;
        if (outdated && vm->claims == 0) {
            memset(&vm->end, 0, sizeof vm->end); /* the recorded cause belongs to an earlier stop */
        }
        if (ran) {
            handle_unexpected_vm_stop(a, n, vm, reported_state);
        } else if (!LEGACY_BELOW(a->s, 2) && strcmp(reported_state, "shutdown") == 0) {
            /* The guest shut itself down before the cluster had seen it running. */
            (void)vm_shut_down_between_jobs(a->s, vm, n->id, vm_move_waits(a->s, vm));
        }
    } else if (obs == OBS_RUNNING) {
        /* Keep the count of failed attempts on a draining node, because the drain needs it to limit its
         * attempts (L2). */
        if (LEGACY_BELOW(a->s, 2) || n->mode != MODE_DRAINING) {
            vm->tries = vm->conflicts = 0;
            vm->error[0] = '\0';
        }
    }
}

/* Raises an alarm for a VM found on a node without a claim. Raises none if fencing has blocked the node's
 * disk access: such a leftover copy is expected, and the cluster just stops it (D7). */
static void raise_unexpected_vm_alarm(struct apply *a, const struct node *n, const struct vm *vm,
                                      const char *reported_state)
{
    if (vm_is_disk_fenced(a->s, vm, n->id)) {
        return;
    }
    if (n->declared_down && vm->owner != 0) {
        alarm_raise(a,
                    "VM '%s' was found on node '%s', although the cluster believed that the node had been "
                    "powered off; this stale copy will be stopped (K4)",
                    vm->name, n->name);
    } else if (was_paused_by_quorum_loss(reported_state) && vm->owner != 0) {
        alarm_raise(a,
                    "VM '%s' was found paused on node '%s', although the cluster believed that the node had "
                    "been powered off; this stale copy will be stopped",
                    vm->name, n->name);
    } else {
        alarm_raise(a, "VM '%s' was found %s on node '%s', where the cluster did not start it", vm->name,
                    obs_key(parse_reported_state(reported_state)), n->name);
    }
}

/* Handles a cluster VM found on a node that has no claim. Records a claim, so that the VM is not started
 * anywhere else. */
static void claim_unexpected_vm(struct apply *a, struct node *n, struct vm *vm, const char *reported_state)
{
    enum obs_state obs = parse_reported_state(reported_state);
    struct claim *c;
    bool taken;

    if (vm->claims == CLAIMS_MAX) {
        alarm_raise(a,
                    "another copy of VM '%s' was found on node '%s'; the cluster cannot track it, because it "
                    "already tracks the maximum number of copies of this VM",
                    vm->name, n->name);
        return;
    }
    raise_unexpected_vm_alarm(a, n, vm, reported_state);
    taken = vm->owner == 0 && (obs == OBS_RUNNING || (obs == OBS_PAUSED && !LEGACY_BELOW(a->s, 2)));
    if (taken) {
        vm->suspended = vm->claims == 0 && strcmp(reported_state, "suspended") == 0;
        /* Adopt a VM that ran before it was added, even if a full disk paused it (REQ-F7). */
        vm->owner = n->id;
        vm_set_wanted_running(vm);
        vm->found = !LEGACY_BELOW(a->s, 3);
    }
    if (!LEGACY_BELOW(a->s, 3) && obs == OBS_RUNNING) {
        vm->error[0] = '\0'; /* the VM left its old node, but did not fail */
    }
    a->s->room++; /* place waiting VMs again: this node now has less capacity */
    a->s->look_all = true;
    c = &vm->claim[vm->claims++];
    c->node = n->id;
    c->index = a->index;
    c->halted = was_paused_by_quorum_loss(reported_state);
    /* C5, W5: mark a paused copy as never to be resumed. The VM might have run elsewhere since the copy
     * was paused, for example by a failed migration. */
    c->half =
        !taken && (c->halted || (obs == OBS_PAUSED && vm->abroad == ABROAD_NO && !LEGACY_BELOW(a->s, 7)));
    c->superseded = n->declared_down && !taken && vm->owner != 0;
    claim_seen(a, vm, c, obs);
    vm->changed = a->index;
}

/* Fast path: whether the inventory only confirms that the VM runs on this node, as it does for most VMs. */
static bool report_only_confirms_vm_is_running(const struct node *n, const struct vm *vm,
                                               const char *reported_state)
{
    const struct claim *c = &vm->claim[0];

    if (reported_state == NULL || obs_from_key(reported_state) != OBS_RUNNING) {
        return false;
    }
    if (vm->claims != 1 || c->node != n->id || c->obs != OBS_RUNNING) {
        return false;
    }
    if (c->from != 0 || c->arrived != 0) {
        return false;
    }
    if ((vm->unseen & NODE_BIT(n->id)) != 0 || vm->owner != n->id) {
        return false;
    }
    if (vm->tries != 0 || vm->error[0] != '\0') {
        return false;
    }
    return vm->saved.tag == 0 && vm->saved.path[0] == '\0';
}

/* Applies an inventory's report on one VM. `reported_state` is NULL if the inventory does not list the VM. */
static void update_vm_from_inventory(struct apply *a, struct node *n, struct vm *vm,
                                     const char *reported_state)
{
    const struct event *e = a->e;
    struct claim *c = vm_claim(vm, n->id);

    vm->inventoried = a->index;
    /* An inventory taken before the VM's last change is outdated. While a job runs, only the job's result
     * counts as evidence (C1). */
    if (vm->job != 0 || e->index < vm->changed || report_only_confirms_vm_is_running(n, vm, reported_state)) {
        return;
    }
    state_touch(a->s, vm);
    if ((e->flags & EVF_COMPLETE) != 0 &&
        (reported_state == NULL || parse_reported_state(reported_state) != OBS_UNKNOWN)) {
        vm->unseen &= ~NODE_BIT(n->id);
    }
    if (c != NULL) {
        update_claim_from_inventory(a, n, vm, c, reported_state);
    } else if (reported_state != NULL && parse_reported_state(reported_state) > OBS_ABSENT) {
        claim_unexpected_vm(a, n, vm, reported_state);
    }
}

void vm_note_end(struct apply *a, struct vm *vm, const char *cause, const char *text)
{
    vm->end.time_ms = a->e->time_ms;
    vm->end.node = a->e->node;
    text_copy(vm->end.cause, sizeof vm->end.cause, cause);
    text_copy(vm->end.text, sizeof vm->end.text, text);
    for (uint32_t id = 1; id <= NODES_MAX && strcmp(cause, "moved") == 0; id++) {
        const struct node *n = &a->s->node[id];

        if (n->id != 0 && id != a->e->node && n->state != NODE_OFFLINE && vm_claim(vm, id) == NULL) {
            /* The VM was migrated outside the cluster's control, so it might be running on any node (C1). */
            vm->unseen |= NODE_BIT(id);
        }
    }
}

static bool stop_report_is_current(const struct event *e, const struct node *n, const struct vm *vm)
{
    if (e->origin != n->id || (n->state != NODE_JOINING && n->state != NODE_ONLINE)) {
        return false;
    }
    return vm->job == 0 && e->index >= vm->changed;
}

/* Applies a report that a VM has stopped. It acts like an inventory without the VM, but adds the cause
 * (C1). */
int apply_vm_ended(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    struct vm *vm = require_vm(a);
    struct claim *c = vm != NULL ? vm_claim(vm, e->node) : NULL;
    const char *cause = event_get(e, "cause");
    bool wished;

    if (vm == NULL) {
        return a->out->rc;
    }
    if (n == NULL || c == NULL || cause == NULL || !stop_report_is_current(e, n, vm)) {
        return reject(a, RC_REFUSED,
                      "the report that VM '%s' stopped on node %u is ignored, because it does not match the "
                      "current cluster state",
                      vm->name, e->node);
    }
    /* These causes count as a deliberate stop, not a crash: the guest was shut down, or an administrator
     * saved the VM to a file outside the cluster's control, which a restart would invalidate. */
    wished = strcmp(cause, "shutdown") == 0 || strcmp(cause, "saved") == 0;
    update_claim_from_inventory(a, n, vm, c, wished ? "shutdown" : "absent");
    vm_note_end(a, vm, cause, e->text);
    return 0;
}

/* Whether every cluster VM that a complete inventory lists has a claim on the node. */
static bool all_listed_vms_are_claimed(const struct apply *a)
{
    for (unsigned i = 0; i < a->e->kvs; i++) {
        const struct vm *vm = state_vm_by_uuid(a->s, a->e->kv[i].key);

        if (vm != NULL && vm_claim(vm, a->e->node) == NULL) {
            return false;
        }
    }
    return (a->e->flags & EVF_COMPLETE) != 0;
}

int apply_inventory(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);
    struct vm *const *on;
    unsigned count;

    if (n == NULL || e->origin != n->id || (n->state != NODE_JOINING && n->state != NODE_ONLINE)) {
        return reject(a, RC_REFUSED,
                      "the list of VMs that node %u reported is ignored, because the node is not online",
                      e->node);
    }
    for (unsigned i = 0; i < e->kvs; i++) {
        struct vm *vm = state_vm_by_uuid(a->s, e->kv[i].key);

        if (vm != NULL && vm->inventoried != a->index) { /* if a VM is listed twice, the first entry counts */
            update_vm_from_inventory(a, n, vm, e->kv[i].value);
        }
    }
    n->declared_down = n->declared_down && !all_listed_vms_are_claimed(a);
    replicas_clear_possible_failover_mark(a, n);
    power_apply_inventory(a, n);
    on = state_on(a->s, n->id, &count);
    for (unsigned i = 0; i < count; i++) {
        if (on[i]->inventoried != a->index) {
            update_vm_from_inventory(a, n, on[i], NULL);
        }
    }
    if ((e->flags & EVF_COMPLETE) != 0 && e->num == a->s->term) {
        if (n->inventory_term != e->num) {
            state_touch_cluster(a->s);
        }
        copy_heard(a, n);
        n->inventory_term = e->num;
        /* The node is back, so cancel the delay after a failed fence attempt. */
        n->fence_wait = n->fence_wait && !node_has_come(a->s, n);
        node_drop_orphans(a, n->id, n->session);
        node_try_online(a, n);
        if (!LEGACY_BELOW(a->s, 2)) {
            /* Check here too whether all nodes have arrived after a cluster start. After a new election,
             * nodes that joined earlier send only an inventory. */
            startup_try_end(a->s);
        }
    } else if (!LEGACY_BELOW(a->s, 2)) {
        node_drop_orphans(a, n->id, n->session);
    }
    return 0;
}
