/* explain_vm.c - explains why a VM is on its node, what blocks it, and which nodes could take it. */
#include "core/explain/explain.h"
#include "core/guest/boot.h"
#include "core/guest/guest.h"

#include "core/guest/hook.h"
#include "core/vm/images.h"
#include "core/op/op.h"
#include "core/vm/processor.h"
#include "core/site/site.h"
#include "core/vm/last_run.h"
#include "core/room/room.h"

#include <stdio.h>
#include <string.h>

#define RECENT_FAILURE_MS 600000 /* a failure older than this is not held against a node */

/* Only a restore shows whether the file and the disks are unchanged (S7). */
static const char *saved_state_condition(const struct vm *vm)
{
    if (vm->saved.consumed) {
        return "already used";
    }
    return vm_saved_state_is_refused(vm) ? "cannot be restored" : "not restored yet";
}

static bool is_unreachable(const struct explanation *e, const struct node *n)
{
    return (e->viewpoint.unreachable & NODE_BIT(n->id)) != 0;
}

static void explain_claims(const struct explanation *e, const struct decide *d, const struct vm *vm)
{
    char gives[TEXT_SIZE];

    for (unsigned i = 0; i < vm->claims; i++) {
        const struct node *n = state_node(d->s, vm->claim[i].node);

        explain_line(e, "  recorded state on node '%s' (%s): %s", n ? n->name : "?",
                     n == NULL              ? "?"
                     : is_unreachable(e, n) ? "unreachable"
                                            : node_state_key(d->s, n),
                     obs_key(vm->claim[i].obs));
    }
    if (vm->claims == 0) {
        explain_line(e, e->viewpoint.lacks_quorum ? "  the VM was not active on any node when quorum was lost"
                                                  : "  the VM is not active on any node");
    }
    if (vm_cpu_model_changes_on_restart(d->s, vm, gives)) {
        explain_line(e, "  %s", gives);
    }
    if (vm->saved.tag != 0) {
        explain_line(e, "  saved state (%s): %s", saved_state_condition(vm), vm->saved.path);
    }
}

static void explain_op(const struct explanation *e, const struct decide *d, const struct vm *vm)
{
    const struct op *o = vm->op ? state_op(d->s, vm->op) : NULL;

    if (o != NULL) {
        explain_line(e, "operation %llu: %s, %s%s%s%s%s", (unsigned long long)o->id, op_row(o->kind)->word,
                     op_state_key(o->state), o->by[0] ? ", requested by " : "", o->by,
                     o->why[0] ? "; reason: " : "", o->why);
    }
    if (o != NULL && o->network[0] != '\0') {
        explain_line(e, "migration network: '%s'", o->network);
    }
}

/* Describes changes to the VM that take effect only after a restart. */
static void explain_pending_changes(const struct explanation *e, const struct vm *vm)
{
    if (vm->next != NULL) {
        explain_line(e, "pending changes, which take effect at the next cold start: %s", vm->next->left);
    }
    if (vm->pending.unconfirmed) {
        explain_line(e, "an automatic restart does not apply these changes, because they are not confirmed");
    }
    if (vm->pending.failure[0] != '\0') {
        explain_line(e, "the last automatic restart could not apply these changes: %s", vm->pending.failure);
    }
    if (vm->last_run.definition != NULL) {
        explain_line(e, "changes since the VM last ran: %s; to undo them: clusterctl vm edit %s --discard",
                     vm->last_run.definition->left, vm->name);
    }
    if (last_run_why_dropped(vm) != NULL && vm->wanted == WANT_RUNNING) {
        explain_line(e, "the VM cannot fall back to its previous definition, because %s",
                     last_run_why_dropped(vm));
    }
    if (vm->unstored[0] != '\0') {
        explain_line(e, "changes that are not stored: %s", vm->unstored);
    }
    if (vm->restart[0] != '\0') {
        explain_line(e, "restart needed: %s%s", vm->restart,
                     vm->stuck_live ? "; live migration is not possible until the VM is restarted" : "");
    }
}

/* Lists the VM's placement rules. A violated rule is only reported: the cluster moves no VM to fix it. */
static void explain_rules(const struct explanation *e, const struct decide *d, const struct vm *vm)
{
    uint32_t where = vm_where(d->s, vm);
    char why[TEXT_SIZE];

    for (unsigned i = 0; i < vm->rules; i++) {
        core_describe_rule(d->s, vm->rule[i], why, sizeof why);
        explain_line(e, "rule %llu: %s", (unsigned long long)vm->rule[i]->id, why);
    }
    if (where != 0 && vm->claims == 1 && place_barred(d->s, &d->used, vm, where, why) == BAR_RULE) {
        explain_line(e, "rule violated: %s; the VM is not moved automatically to fix this", why);
    }
}

static void explain_boot(const struct explanation *e, const struct state *s, const struct vm *vm)
{
    const char *condition = boot_describe_condition(vm, false);

    if (condition == NULL || vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING || vm->op != 0 ||
        vm_is_ready(s, vm)) {
        return;
    }
    explain_line(e, "the VM is not ready until %s%s", condition,
                 vm_counts_as_ready(s, vm) ? "; no VM waits for that, because the check has never passed"
                                           : "");
}

static void explain_hook(const struct explanation *e, const struct vm *vm)
{
    if (vm->set.hook[0] != '\0') {
        explain_line(e, "hook '%s': if it fails, planned work %s", vm->set.hook,
                     vm->set.on_hook_failed == HOOK_REFUSE ? "is refused" : "continues");
    }
    if (hook_owes_after(vm)) {
        explain_line(e, "the hook has yet to run 'after %s'", hook_work_key(vm->hook.work));
    }
    if (vm->hook.failure[0] != '\0') {
        explain_line(e, "%s", vm->hook.failure);
    }
}

static void explain_guest_cluster(const struct explanation *e, const struct decide *d, const struct vm *vm)
{
    const char *lost = vm->claims == 1 ? vm_find_network_without_uplink(d->s, vm, vm->claim[0].node) : NULL;
    char name[TEXT_SIZE];

    if (vm->claims == 1 && (d->open & NODE_BIT(vm->claim[0].node)) != 0 &&
        (member_least_crowded_nodes(vm, d->open) & NODE_BIT(vm->claim[0].node)) == 0) {
        explain_line(e, "the VM shares its node with another member of its guest cluster");
    }
    if (vm->claims != 0 && member_live_migration_obstacle(d->s, vm) != NULL) {
        explain_line(e, "cannot be live-migrated: %s", member_live_migration_obstacle(d->s, vm));
    }
    if (vm->set.check[0] != '\0') {
        explain_line(e, "application check '%s': %s%s%s", vm->set.check,
                     vm->check.state != CHECK_UNKNOWN ? app_check_state_name(vm) : "no result",
                     vm->check.answer[0] != '\0' ? ": " : "", vm->check.answer);
    }
    explain_boot(e, d->s, vm);
    if (vm->check.state == CHECK_FAILED && app_check_why_no_action(d->s, vm) != NULL) {
        explain_line(e, "the failed check causes no action: %s", app_check_why_no_action(d->s, vm));
    }
    if (lost != NULL) {
        uplinks_format_list(lost, name);
        explain_line(e, "%s has no uplink on the VM's node; %s", name,
                     !vm_moves_on_network_loss(d->s, vm)
                         ? "the VM stays there (network_loss=wait)"
                         : "the VM is live-migrated if another node can take it");
    }
}

/* Describes the host resources that the VM depends on, and why it cannot be live-migrated or saved.
 * explain_node_suitability() shows which nodes have those resources. */
static void explain_host_dependencies(const struct explanation *e, const struct vm *vm)
{
    if (vm->tied[0] != '\0') {
        explain_line(e, "the VM can run only on nodes that have this host resource: %s", vm->tied);
    }
    if (vm->fixed[0] != '\0') {
        explain_line(e, "cannot be live-migrated or saved: %s", vm->fixed);
    }
    if (vm->disk_job[0] != '\0') {
        char job[TEXT_SIZE];

        disk_job_describe(vm->disk_job, job, sizeof job);
        explain_line(e, "cannot be live-migrated or saved while %s", job);
    }
}

/* ---- a verdict for each node ---- */

/* Whether the operation's only failure on this node was to move the VM away, which does not make the node
 * unsuitable. Returns false once the operation has saved the VM, because the node may then have failed to
 * restore it. */
static bool op_only_failed_to_leave_node(const struct vm *vm, const struct op *o, uint32_t node)
{
    return op_row(o->kind)->moves && o->from == node && vm->saved.tag < o->id;
}

/* Returns the recent or running operation that failed to start the VM on this node or to migrate it there.
 * Returns NULL if there is none, or if a later operation has used the node or is using it now. */
static const struct op *recent_failure_on_node(const struct state *s, const struct vm *vm, uint32_t node)
{
    for (unsigned i = s->ops; i-- > 0;) {
        const struct op *o = &s->op[i];
        bool moves = op_row(o->kind)->moves;

        if (op_row(o->kind)->subject != OF_VM || strcmp(o->subject, vm->name) != 0) {
            continue;
        }
        if (o->state >= OPS_DONE && s->time_ms - o->ended_ms > RECENT_FAILURE_MS) {
            return NULL;
        }
        if ((moves || o->kind == OP_START) && (o->tried & NODE_BIT(node)) != 0 &&
            !op_only_failed_to_leave_node(vm, o, node)) {
            return o;
        }
        if ((o->state <= OPS_DONE && o->to == node) || (o->state == OPS_DONE && moves && o->from == node)) {
            return NULL;
        }
    }
    return NULL;
}

/* Describes the operation's failure on node n. An operation stores only its last error, so for an earlier
 * failure the text points to `clusterctl events`. The text for a failed migration also names the source
 * node, because either node may be at fault. */
static void describe_op_failure_on_node(const struct state *s, const struct node *n, const struct op *o,
                                        char *out, size_t size)
{
    const struct node *from = state_node(s, o->from);
    char where[NAME_SIZE + 16], between[2 * NAME_SIZE + 32];
    const char *why;

    (void)snprintf(where, sizeof where, "node '%s': ", n->name);
    (void)snprintf(between, sizeof between, "from node '%s' to %s", from != NULL ? from->name : "", where);
    why = strstr(o->error, between);
    if (why != NULL && from != NULL) {
        text_format(out, size, "migration from node '%s' to this node failed recently: %s", from->name,
                    why + strlen(between));
        return;
    }
    why = strstr(o->error, where);
    if (why != NULL) {
        text_format(out, size, "the VM recently failed to start on or migrate to this node: %s",
                    why + strlen(where));
    } else {
        text_format(out, size,
                    "the VM recently failed to start on or migrate to this node (clusterctl events --vm %s)",
                    o->subject);
    }
}

static void add_reason(struct verdict_reasons *r, const char *text)
{
    if (r->n < VERDICT_REASONS_MAX) {
        text_copy(r->text[r->n++], sizeof r->text[0], text);
    }
}

/* Returns the verdict for a node that the VM is not on, and adds the reasons to r. */
static enum node_verdict judge_node_as_destination_for_vm(const struct decide *d, const struct vm *vm,
                                                          const struct node *n, struct verdict_reasons *r)
{
    const struct place p = {.need_room = true};
    const struct op *failed = recent_failure_on_node(d->s, vm, n->id);
    char why[sizeof r->text[0]];
    bool soon = false;

    if (!place_fits(d, vm, n->id, &p, &soon, why)) {
        add_reason(r, why);
        /* place_fits() reports only the first obstacle, so also check the rules and the capacity. */
        if (n->state == NODE_ONLINE && place_barred(d->s, &d->used, vm, n->id, why) != BAR_NONE &&
            strcmp(why, r->text[0]) != 0) {
            add_reason(r, why);
        }
        return VERDICT_EXCLUDED;
    }
    if (failed != NULL) {
        describe_op_failure_on_node(d->s, n, failed, why, sizeof why);
    }
    add_reason(r, why);
    if (n->unsteady) {
        add_reason(r, "used only as a last resort, because the node was lost repeatedly");
    }
    return failed != NULL ? VERDICT_FAILED : VERDICT_POSSIBLE;
}

static enum node_verdict judge_node_for_vm(const struct decide *d, const struct vm *vm, const struct node *n,
                                           struct verdict_reasons *r)
{
    const struct claim *c = vm_claim(vm, n->id);

    if (c == NULL || vm_where(d->s, vm) != n->id) {
        return judge_node_as_destination_for_vm(d, vm, n, r);
    }
    if (c->obs == OBS_UNKNOWN || n->state != NODE_ONLINE || node_may_come(d->s, n)) {
        add_reason(r, "the VM may be on this node, but the cluster cannot confirm that now");
        return VERDICT_UNCONFIRMED;
    }
    add_reason(r, "the VM is on this node");
    return VERDICT_CURRENT;
}

static enum node_verdict judge_node_without_quorum(const struct explanation *e, const struct vm *vm,
                                                   const struct node *n, struct verdict_reasons *r)
{
    if (is_unreachable(e, n) && vm_claim(vm, n->id) != NULL) {
        add_reason(r, "the VM was on this node, which is unreachable");
        return VERDICT_UNCONFIRMED;
    }
    if (vm_claim(vm, n->id) != NULL) {
        add_reason(r, "the VM was on this node when quorum was lost");
        return VERDICT_CURRENT;
    }
    add_reason(r, is_unreachable(e, n) ? "the node is unreachable"
                                       : "no VM starts or moves there without quorum");
    return VERDICT_EXCLUDED;
}

const char *node_verdict_key(enum node_verdict verdict)
{
    static const char *const keys[] = {[VERDICT_CURRENT] = "current",
                                       [VERDICT_UNCONFIRMED] = "unconfirmed",
                                       [VERDICT_POSSIBLE] = "possible",
                                       [VERDICT_FAILED] = "failed",
                                       [VERDICT_EXCLUDED] = "excluded"};

    return keys[verdict];
}

static void explain_node_suitability(const struct explanation *e, const struct decide *d, const struct vm *vm,
                                     const struct node *n)
{
    struct verdict_reasons r = {.n = 0};
    enum node_verdict verdict =
        e->viewpoint.lacks_quorum ? judge_node_without_quorum(e, vm, n, &r) : judge_node_for_vm(d, vm, n, &r);

    explain_line(e, "  %s: %s%s%s%s", n->name, verdict == VERDICT_EXCLUDED ? "excluded: " : "", r.text[0],
                 r.n > 1 ? "; " : "", r.text[1]);
    if (e->listener != NULL) {
        e->listener->verdict(e->ctx, n, verdict, &r);
    }
}

/* ---- blockers ---- */

/* Reports that the VM cannot start because it might be on an external host (H1). */
static void explain_external_host(const struct explanation *e, const struct vm *vm)
{
    char reason[2 * TEXT_SIZE], hint[TEXT_SIZE];

    if (vm->abroad != ABROAD_GOES && vm->abroad != ABROAD_GONE) {
        return;
    }
    text_format(reason, sizeof reason, "the VM may be on external host '%s': %s", vm->abroad_uri,
                vm->abroad_text);
    text_format(hint, sizeof hint,
                "if that host outside the cluster stays unreachable, log in to it and look for the VM. If it "
                "is not running there: clusterctl vm reclaim %s. To leave it there: clusterctl vm remove %s",
                vm->name, vm->name);
    explain_blocker(e, "", reason, hint);
}

/* Describes the VM's replica, and any failover that prevents a start (H1, H2). */
static void explain_replica(const struct explanation *e, const struct vm *vm)
{
    const struct vm_replica *r = vm->replica;
    char reason[TEXT_SIZE], hint[TEXT_SIZE];

    if (r != NULL && r->taken_over) {
        text_format(reason, sizeof reason, "the VM has failed over to site '%s' (H2)", r->site);
        text_format(
            hint, sizeof hint,
            "if you are sure that the VM is not running at the replica site: clusterctl %s --force %s",
            vm->claims == 0 ? "vm start" : "replica remove", vm->name);
        explain_blocker(e, "", reason, hint);
    } else if (r != NULL && vm_is_failing_over(vm)) {
        text_format(reason, sizeof reason,
                    "the VM is failing over to site '%s' and cannot start here unless that site cancels the "
                    "failover (H1)",
                    r->site);
        text_format(hint, sizeof hint,
                    "if the replica site stays unreachable, and you are sure that it will never start the "
                    "VM: clusterctl vm start --force %s",
                    vm->name);
        explain_blocker(e, "", reason, hint);
    } else if (r != NULL) {
        explain_line(e, "replicated to site '%s': %s%s%s", r->site,
                     r->paused ? "paused" : replica_health_name(r->health), r->text[0] != '\0' ? ": " : "",
                     r->text);
    }
}

/* Writes a hint if the VM might be on a node that is not ready. Keeps an existing hint. */
static void format_unready_node_hint(const struct decide *d, const struct vm *vm, char hint[TEXT_SIZE])
{
    for (unsigned i = 0; i < vm->claims && hint[0] == '\0'; i++) {
        const struct node *n = state_node(d->s, vm->claim[i].node);

        if (n != NULL && !decide_ready(d, n->id) && !explain_confirm_hint(d, n, hint)) {
            text_format(hint, TEXT_SIZE, "to see why the VM's node is not ready: clusterctl explain node %s",
                        n->name);
        }
    }
}

/* Whether the VM is down, and its priority or its failures prevent an automatic restart. */
static bool needs_manual_start(const struct vm *vm)
{
    return vm->claims == 0 && vm->op == 0 && vm->wanted == WANT_RUNNING && vm->abroad == ABROAD_NO &&
           !vm_may_be_at_site(vm) && vm->reverting[0] == '\0' && !vm_comes_back(vm);
}

/* Whether the VM's job or hook is running on a healthy node, so that the VM is waiting but not blocked. */
static bool vm_job_is_progressing(const struct decide *d, const struct vm *vm)
{
    const struct job *j = vm->job != 0 ? state_job(d->s, vm->job) : NULL;

    if (j == NULL && hook_before_is_awaited(d->s, vm)) {
        return hook_guest_is_callable(vm) && decide_ready(d, vm->claim[0].node);
    }
    return j != NULL && decide_ready(d, j->node) && decide_unheard(d, j->node) == NULL;
}

static void explain_what_vm_waits_for(const struct explanation *e, struct decide *d, const struct vm *vm)
{
    char reason[TEXT_SIZE], hint[TEXT_SIZE];

    explain_suggest_remedy(d, vm, hint); /* must precede decide_vm(), which reserves capacity */
    decide_vm(d, vm);
    if (d->note[0] != '\0' && vm_job_is_progressing(d, vm)) {
        explain_line(e, EXPLAIN_WAITS "%s", d->note);
    } else if (d->note[0] != '\0') {
        format_unready_node_hint(d, vm, hint);
        if (hint[0] == '\0' && needs_manual_start(vm)) {
            text_format(hint, sizeof hint, "to start the VM manually: clusterctl vm start %s", vm->name);
        }
        explain_blocker(e, EXPLAIN_WAITS, d->note, hint);
    } else if (vm_saved_state_is_refused(vm)) {
        explain_blocker(e, "the saved state cannot be restored: ", vm->saved.refusal, hint);
    } else if (hint[0] != '\0') {
        if (!last_copy_describe_data_loss_risk(d->s, vm, reason, hint)) {
            text_format(reason, sizeof reason, "the VM cannot leave node '%s', which is being drained",
                        decide_node_name(d, vm_where(d->s, vm)));
        }
        explain_blocker(e, "", reason, hint);
    }
}

void explain_vm(const struct state *s, const struct world *w, const struct vm *vm,
                const struct explanation *e)
{
    char state[NAME_SIZE];
    struct decide d;

    decide_init(&d, s, w, NULL);
    d.all = true;
    explain_line(e, "VM '%s': state %s, desired state %s, owner %s, priority %s", vm->name,
                 explain_vm_state(e, s, vm, state), vm_wanted_key(vm->wanted),
                 decide_node_name(&d, vm->owner), priority_key((enum priority)vm->set.priority));
    explain_claims(e, &d, vm);
    explain_op(e, &d, vm);
    explain_pending_changes(e, vm);
    explain_external_host(e, vm);
    explain_replica(e, vm);
    explain_rules(e, &d, vm);
    explain_guest_cluster(e, &d, vm);
    explain_hook(e, vm);
    explain_host_dependencies(e, vm);
    place_plan(&d, s->vm, s->vms);
    room_plan_round(&d, false);
    if (vm->ahead_of != NULL) {
        explain_line(e, "the VM starts with priority %s, because VM '%s' depends on it (start_after)",
                     priority_key((enum priority)order_priority(vm)), vm->ahead_of->name);
    }
    if (!e->viewpoint.lacks_quorum) {
        explain_what_vm_waits_for(e, &d, vm);
    }
    if (vm->error[0] != '\0') {
        explain_line(e, "last error: %s", vm->error);
    }
    if (vm->home != 0) {
        explain_line(e, "original node: '%s' (a drain moved the VM away)", decide_node_name(&d, vm->home));
    }
    explain_line(e, "nodes:");
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0) {
            explain_node_suitability(e, &d, vm, &s->node[id]);
        }
    }
    decide_fini(&d);
}

int core_explain_vm(const struct state *s, const struct world *w, const char *name, struct buf *out)
{
    const struct vm *vm = state_vm(s, name);

    if (vm == NULL) {
        return RC_NOT_FOUND;
    }
    explain_vm(s, w, vm, &(struct explanation){.text = out});
    return 0;
}
