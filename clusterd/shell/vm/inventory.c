#include "shell/vm/inventory.h"

#include <stdio.h>
#include <string.h>

#include "core/state_edit.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"
#include "shell/vm/left_report.h"

#define MIN_INTERVAL_MS 100  /* minimum interval of requested inventories */
#define BUSY_DELAY_MS   1000 /* delay of an inventory while VM jobs run; their results report most changes */
#define BUSY_VM_MS      10 /* … or this long for each VM on the node, because each inventory reads them all */
#define HANGS_MS        2000 /* an inventory that takes this long is blocked in libvirt */
#define PAUSE_MIN_MS    1000
#define PAUSE_MAX_MS    10000

/* ---- taking an inventory ---- */

static bool job_involves_this_node(const struct inventory *inv, const struct job *j)
{
    return job_row(j->kind)->subject == OF_VM &&
           (j->node == inv->base->cfg.self || j->to == inv->base->cfg.self);
}

/* Returns true if any VM job runs on this node or targets it. */
static bool has_vm_jobs(const struct inventory *inv)
{
    for (unsigned i = 0; i < inv->local->st->jobs; i++) {
        if (job_involves_this_node(inv, &inv->local->st->job[i])) {
            return true;
        }
    }
    return false;
}

/* Returns true if this node has not reported its VMs in this term. The coordinator decides nothing about
 * them until then (C3). */
static bool has_not_reported_vms_this_term(const struct inventory *inv)
{
    const struct node *n = local_state_self(inv->local);

    return n != NULL && (n->state == NODE_JOINING || n->state == NODE_ONLINE) &&
           n->inventory_term != inv->local->st->term;
}

/* Schedules another inventory after a growing delay, or resets the delay if `retry_needed` is false. */
static void schedule_or_reset_inventory_retry(struct inventory *inv, bool retry_needed)
{
    uint32_t pause = inv->pause_ms ? inv->pause_ms + PAUSE_MIN_MS : PAUSE_MIN_MS;

    inv->pause_ms = !retry_needed ? 0 : pause < PAUSE_MAX_MS ? pause : PAUSE_MAX_MS;
    inv->due_ms = retry_needed ? inv->base->now + inv->pause_ms : 0;
}

void inventory_request_refresh(struct inventory *inv, bool immediately)
{
    if (immediately || !inv->again) {
        inv->asked_ms = immediately ? 0 : inv->base->now;
    }
    inv->again = true;
}

/* Returns the live migration that takes the VM from or to this node, or NULL. */
static const struct job *find_local_migration(const struct inventory *inv, const struct vm *vm)
{
    const struct job *j = vm->job != 0 ? state_job(inv->local->st, vm->job) : NULL;

    return j != NULL && j->kind == JOB_MIGRATE && job_involves_this_node(inv, j) ? j : NULL;
}

void inventory_on_vm_change(struct inventory *inv, const struct vm_change *change)
{
    const uint32_t self = inv->base->cfg.self;
    const struct vm *vm = local_state_is_current(inv->local) ? state_vm(inv->local->st, change->name) : NULL;
    const struct job *j = vm != NULL ? find_local_migration(inv, vm) : NULL;

    if (vm != NULL && change->is_gone && ((vm_claim_set(vm) | vm->unseen) & NODE_BIT(self)) == 0) {
        return; /* a job has reported that */
    }
    /* An inventory proves nothing about a migrating VM (C1). But its source must record a changed definition
     * now, because the migration can take half an hour. */
    if (j != NULL && (j->to == self || !change->definition)) {
        noted_set_vm_value(&inv->migrating, vm->uuid, j->id);
        return;
    }
    inventory_request_refresh(inv, false);
}

/* Requests the inventory that inventory_on_vm_change() has postponed, unless the VM has left. */
static void request_inventory_after_migrations(struct inventory *inv)
{
    for (unsigned i = inv->migrating.vms; i-- > 0;) {
        const struct vm *vm = state_vm_by_uuid(inv->local->st, inv->migrating.vm[i].uuid);

        if (vm != NULL && vm->job == inv->migrating.vm[i].value) {
            continue;
        }
        if (vm != NULL && vm_claim(vm, inv->base->cfg.self) != NULL) {
            inventory_request_refresh(inv, false);
        }
        inv->migrating.vm[i] = inv->migrating.vm[--inv->migrating.vms];
    }
}

/* Requests an inventory, because a new VM cannot start until each node has reported whether it runs there
 * (C1). While many VMs are being added, the inventory waits for the last of them. */
static void request_inventory_for_new_vm(struct inventory *inv, bool immediately)
{
    if (local_state_bulk_add_end_ms(inv->local) != 0) {
        inv->deferred = true;
    } else {
        inventory_request_refresh(inv, immediately);
    }
}

void inventory_start(struct inventory *inv)
{
    struct run_spec spec = {.agent = "VirtualMachine", .action = "inventory", .timeout_ms = AGENT_LOOK_MS};
    struct run *r = run_new(inv->runs, RUN_INVENTORY);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    inv->runs->inventory = true;
    inv->runs->touches = 0;
    inv->again = inv->deferred = false;
    inv->index = inv->local->applied;
    inv->term = inv->local->st->term;
    inv->last_ms = inv->base->now;
    params_put(&param, VM_PARAM(detail), "1");
    params_put(&param, VM_PARAM(conditions), "1");
    if (inv->local->st->level >= LEFT_IMAGES_LEVEL) {
        params_put(&param, VM_PARAM(unmarked), "1");
    }
    if (lease_is_expired(inv->lease)) { /* self-fencing cannot wait for a hung libvirt (S2) */
        uint32_t least = local_state_last_known(inv->local)->opt.no_quorum_timeout_ms / 10;
        uint32_t past = lease_overdue_ms(inv->lease);

        spec.timeout_ms = past > least ? past : least;
        params_put(&param, VM_PARAM(marks), "1");
    }
    if (inv->base->cfg.libvirt_run_dir != NULL) {
        params_put(&param, VM_PARAM(libvirt_run_dir), "%s", inv->base->cfg.libvirt_run_dir);
    }
    if (inventory_has_unseen_vms(inv)) {
        params_put(&param, VM_PARAM(definitions), "1");
    }
    if (inv->ended[0] != '\0') {
        params_put(&param, VM_PARAM(ended), "%s", inv->ended);
    }
    if (run_agent(inv->runs, r, &spec, &param) != 0) {
        run_free(inv->runs, r);
        inv->runs->inventory = false;
        schedule_or_reset_inventory_retry(inv, true);
    }
}

static uint64_t busy_delay_ms(const struct inventory *inv)
{
    unsigned vms;

    (void)state_on(inv->local->st, inv->base->cfg.self, &vms);
    return vms > BUSY_DELAY_MS / BUSY_VM_MS ? (uint64_t)vms * BUSY_VM_MS : BUSY_DELAY_MS;
}

/* Returns when the next inventory is due: immediately for a term's first, soon after a request, after the
 * retry delay if the last one was inconclusive, and otherwise at the regular interval. */
static uint64_t next_inventory_due_ms(const struct inventory *inv)
{
    /* A shutdown is shorter than the regular interval. */
    uint64_t regular =
        inv->last_ms + (inv->base->leaving ? PAUSE_MIN_MS : inv->local->st->opt.monitor_interval_ms);
    uint64_t deferred = inv->deferred ? local_state_bulk_add_end_ms(inv->local) : NEVER;

    regular = deferred < regular ? deferred : regular;
    if (inv->again) {
        uint64_t asked = inv->asked_ms + (inv->asked_ms && has_vm_jobs(inv) ? busy_delay_ms(inv) : 0);
        uint64_t at = inv->last_ms + MIN_INTERVAL_MS > asked ? inv->last_ms + MIN_INTERVAL_MS : asked;

        return at < regular ? at : regular;
    }
    if (inv->pause_ms > 0) {
        return inv->due_ms < regular ? inv->due_ms : regular;
    }
    return has_not_reported_vms_this_term(inv) ? 0 : regular;
}

bool inventory_has_unseen_vms(const struct inventory *inv)
{
    unsigned n;
    struct vm *const *here = state_on(inv->local->st, inv->base->cfg.self, &n);

    for (unsigned i = 0; i < n; i++) {
        if ((here[i]->unseen & NODE_BIT(inv->base->cfg.self)) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if only an inventory can show that a disk copy agent on this node has exited (D3). */
static bool copy_agent_exit_is_unreported(const struct inventory *inv, const struct vm *vm)
{
    return vm->copy != NULL && vm->copy->agent_on == inv->base->cfg.self && vm->job == 0;
}

/* Returns true if the cluster refuses this node's departure until its next inventory (N2). */
static bool departure_needs_inventory(const struct inventory *inv)
{
    for (unsigned i = 0; i < inv->local->st->vms; i++) {
        if (copy_agent_exit_is_unreported(inv, inv->local->st->vm[i])) {
            return true;
        }
    }
    return inventory_has_unseen_vms(inv);
}

static bool may_start_inventory(const struct inventory *inv)
{
    if (inv->runs->inventory || inv->runs->awaits_vlans ||
        (inv->base->leaving && !departure_needs_inventory(inv))) {
        return false;
    }
    if (!local_state_may_act(inv->local)) {
        return false;
    }
    return !proposal_waits(inv->proposals, EV_INVENTORY) && !proposal_waits(inv->proposals, EV_VM_ENDED) &&
           !proposal_waits(inv->proposals, EV_NODE_UP);
}

/* During this daemon's shutdown, cancels the checks of definitions and disks, and a hung inventory, if this
 * node has no VMs (N2). The exit waits for all programs, so a hung libvirt or volume would delay it until
 * the host powers off and counts as lost. */
static void cancel_vm_checks_for_daemon_exit(struct inventory *inv)
{
    if (node_holds_vms(inv->local->st, inv->base->cfg.self) || departure_needs_inventory(inv) ||
        lease_is_expired(inv->lease)) {
        return;
    }
    runs_cancel_by_purpose(inv->runs, RUN_FOLLOW);
    runs_cancel_by_purpose(inv->runs, RUN_SWITCHES);
    if (inv->runs->inventory && inv->base->now >= inv->last_ms + HANGS_MS) {
        runs_cancel_by_purpose(inv->runs, RUN_INVENTORY);
    }
}

void inventory_start_if_due(struct inventory *inv)
{
    if (inv->base->leaving) {
        cancel_vm_checks_for_daemon_exit(inv);
    }
    if (may_start_inventory(inv) && inv->base->now >= next_inventory_due_ms(inv)) {
        inventory_start(inv);
    }
}

uint64_t inventory_next_wakeup_ms(const struct inventory *inv)
{
    return may_start_inventory(inv) ? next_inventory_due_ms(inv) : NEVER;
}

/* ---- reporting ---- */

/* Returns true if a job or agent is working on the VM here, or is moving it here. The inventory then
 * proves nothing about the VM. */
static bool vm_is_being_worked_on(const struct inventory *inv, const struct vm *vm)
{
    const struct job *j = vm->job != 0 ? state_job(inv->local->st, vm->job) : NULL;

    return (j != NULL && job_involves_this_node(inv, j)) || runs_might_have_changed_vm(inv->runs, vm->uuid);
}

/* Returns true if the VM's QEMU has exited, but its last writes might still be only in this host's page
 * cache (C4). */
static bool has_unflushed_writes(const struct inventory *inv, const struct listing *list, const struct vm *vm)
{
    return listing_obs(list, vm->uuid) == OBS_ABSENT && writes_are_unflushed(inv->writes, vm);
}

/* Returns the state to report for the VM. It is unknown if the VM changed or an agent worked on it during
 * the inventory (C3). */
static enum obs_state vm_state_to_report(const struct inventory *inv, const struct listing *list,
                                         const struct vm *vm)
{
    if (vm->changed > inv->index || vm_is_being_worked_on(inv, vm) || has_unflushed_writes(inv, list, vm)) {
        return OBS_UNKNOWN;
    }
    if (listing_obs(list, vm->uuid) == OBS_ABSENT && left_report_is_due(inv->local, list, vm)) { /* D19 */
        return OBS_UNKNOWN;
    }
    return listing_obs(list, vm->uuid);
}

/* Flushes a stopped VM's cached writes. If the VM exists here again, an earlier flush no longer counts. */
static void flush_writes_if_vm_stopped(struct inventory *inv, const struct listing *list, const struct vm *vm)
{
    if (listing_obs(list, vm->uuid) != OBS_ABSENT) {
        writes_forget_flush_of_vm(inv->writes, vm->uuid);
    } else if (has_unflushed_writes(inv, list, vm) && !vm_is_being_worked_on(inv, vm)) {
        writes_start_flush_if_vm_has_no_agent(inv->writes, vm);
    }
}

/* Returns true if the VM has stopped unexpectedly and the agent must be asked why. */
static bool stop_cause_is_needed(const struct inventory *inv, const struct listing *list, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, inv->base->cfg.self);

    return c != NULL && c->obs != OBS_ABSENT && vm_state_to_report(inv, list, vm) == OBS_ABSENT;
}

/* Stores in inv->ended the VMs for which the next inventory must ask why they stopped. Returns false if
 * this inventory has already asked about all of them. */
static bool request_stop_causes(struct inventory *inv, const struct listing *list)
{
    char all[sizeof inv->ended] = "";
    size_t len = 0;
    bool new = false;
    unsigned n;
    struct vm *const *here = state_on(inv->local->st, inv->base->cfg.self, &n);

    for (unsigned i = 0; i < n; i++) {
        const struct vm *vm = here[i];

        /* VMs that do not fit in the list are omitted. The cause mainly serves to recognize a guest's own
         * shutdown, and so many guests do not shut down simultaneously. */
        if (len + sizeof vm->uuid + sizeof vm->name < sizeof all && stop_cause_is_needed(inv, list, vm)) {
            new = new || strstr(inv->ended, vm->uuid) == NULL;
            len += (size_t)snprintf(all + len, sizeof all - len, "%s %s ", vm->uuid, vm->name);
        }
    }
    memcpy(inv->ended, all, sizeof all);
    return new;
}

/* Reports why a VM has stopped. Returns false if the cause is unknown; the inventory then reports the VM
 * as absent. */
static bool report_stop_cause(struct inventory *inv, const struct listing *list, const struct vm *vm)
{
    const struct listed_vm *end = listing_find_stopped_vm(list, vm->uuid);
    char why[TEXT_SIZE];
    bool for_quorum;
    struct event e;

    /* The agent names no cause if this node ordered the stop. */
    for_quorum = end == NULL && !listing_vm_was_shut_down(list, vm->uuid) &&
                 outage_take_stop_reason(inv->outage, vm->uuid, why);
    if (end == NULL && !for_quorum) {
        return false;
    }
    event_init(&e, EV_VM_ENDED);
    e.node = inv->base->cfg.self;
    e.index = inv->index;
    e.flags = inv->ends_vms || for_quorum ? EVF_FORCE : 0;
    snprintf(e.subject, sizeof e.subject, "%s", vm->name);
    base_add_event_field(inv->base, &e, "cause", "%s", for_quorum ? "no-quorum" : end->cause);
    if (event_set_text(&e, for_quorum ? why : end->why) != 0 || propose_event(inv->proposals, &e, 0) != 0) {
        base_fail_fatally(inv->base, "cannot report to the cluster that VM '%s' has stopped", vm->name);
    }
    event_fini(&e);
    return true;
}

/*
 * Takes over a cluster VM that was started without clusterd, or that libvirt could start by autostart or
 * from its own definition (C3, S1). Every inventory checks this, so a failure is retried.
 */
static void adopt_from_libvirt(struct inventory *inv, const struct vm *vm)
{
    struct run *r = run_new(inv->runs, RUN_ADOPT);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    base_log(inv->base, LOG_L_NOTICE,
             "taking over VM '%s' from libvirt on this host: removing its persistent libvirt definition and "
             "autostart",
             vm->name);
    if (run_vm_agent(inv->runs, r, vm, "adopt", AGENT_LOOK_MS, &param) != 0) {
        run_free(inv->runs, r);
    }
}

static const char *reported_vm_state_name(const struct listing *list, const struct vm *vm, enum obs_state obs)
{
    if (obs == OBS_PAUSED && listing_vm_is_suspended(list, vm->uuid)) {
        return "suspended";
    }
    return obs == OBS_PAUSED && listing_vm_paused_for_no_quorum(list, vm->uuid) ? "halted" : obs_key(obs);
}

/* Returns true if neither the state nor libvirt has the VM on this node, as for most VMs in a large
 * cluster. */
static bool vm_is_unrelated_to_this_node(const struct inventory *inv, const struct listing *list,
                                         const struct vm *vm)
{
    return ((vm_claim_set(vm) | vm->unseen) & NODE_BIT(inv->base->cfg.self)) == 0 && vm->copy == NULL &&
           !listing_has_vm(list, vm->uuid);
}

/* Adds the VMs that are not absent to e. Sets *differs if the state disagrees with the inventory, and
 * *open if some VM's state is unknown. */
static int collect_vm_states(struct inventory *inv, const struct listing *list, struct event *e,
                             bool *differs_from_state, bool *any_unknown)
{
    for (unsigned i = 0; i < inv->local->st->vms; i++) {
        const struct vm *vm = inv->local->st->vm[i];
        const struct claim *c = vm_claim(vm, inv->base->cfg.self);
        bool waits, copies = copy_agent_exit_is_unreported(inv, vm);
        enum obs_state obs;
        int rc = 0;

        if (vm_is_unrelated_to_this_node(inv, list, vm)) {
            *any_unknown = *any_unknown || vm->changed > inv->index || vm_is_being_worked_on(inv, vm);
            continue;
        }
        obs = vm_state_to_report(inv, list, vm);
        waits = obs != OBS_UNKNOWN && (vm->unseen & NODE_BIT(inv->base->cfg.self)) != 0 &&
                firmware_copy_is_pending(inv->firmware, vm);
        flush_writes_if_vm_stopped(inv, list, vm);
        if (left_report_is_due(inv->local, list, vm)) {
            left_report_propose(inv->proposals, list, vm);
        }
        obs = waits ? OBS_UNKNOWN : obs;
        if (obs == OBS_ABSENT && c != NULL && c->obs != OBS_ABSENT && report_stop_cause(inv, list, vm) &&
            (vm->unseen & NODE_BIT(inv->base->cfg.self)) == 0) {
            continue;
        }
        if (obs != OBS_ABSENT && (obs != OBS_UNKNOWN || c != NULL || waits || copies ||
                                  listing_obs(list, vm->uuid) != OBS_ABSENT)) {
            rc = event_put(e, vm->uuid, reported_vm_state_name(list, vm, obs));
        } else if (obs == OBS_ABSENT && c != NULL && listing_vm_was_shut_down(list, vm->uuid)) {
            rc = event_put(e, vm->uuid, "shutdown");
        } else if (obs == OBS_ABSENT && c != NULL && listing_vm_was_sent(list, vm->uuid)) {
            rc = event_put(e, vm->uuid, "sent");
        }
        if (rc != 0) {
            return rc;
        }
        if ((obs == OBS_RUNNING && c == NULL) ||
            (obs != OBS_UNKNOWN &&
             (listing_vm_has_autostart(list, vm->uuid) || listing_vm_is_defined(list, vm->uuid)))) {
            adopt_from_libvirt(inv, vm);
        }
        if (vm->changed > inv->index && (vm->unseen & NODE_BIT(inv->base->cfg.self)) != 0) {
            /* The VM changed meanwhile, and its start waits for this report (C1). */
            request_inventory_for_new_vm(inv, true);
        } else if (obs == OBS_UNKNOWN || vm->job != 0) { /* during a job, the core ignores reports (C1) */
            *any_unknown = true;
        } else if (copies || /* a disk copy agent that outlived its job has exited (D3) */
                   obs != (c != NULL ? c->obs : OBS_ABSENT) ||
                   (vm->unseen & NODE_BIT(inv->base->cfg.self)) != 0 ||
                   (c != NULL && c->arrived != 0)) { /* a migration here needs confirming (L1) */
            *differs_from_state = true;
        }
    }
    return 0;
}

/* Reports VMs that have frozen, fallen asleep or recovered. Unlike a VM's state, this is also reported
 * during a job, which a freeze would hold up. */
static void report_changed_conditions(struct inventory *inv, const struct listing *list)
{
    unsigned n;
    struct vm *const *here = state_on(inv->local->st, inv->base->cfg.self, &n);

    stalls_update(&inv->stalls, list, inv->base->now);
    if (proposal_waits(inv->proposals, EV_VM_CONDITION)) {
        return;
    }
    for (unsigned i = 0; i < n; i++) {
        const struct vm *vm = here[i];
        const struct event e = {.kind = EV_VM_CONDITION,
                                .index = inv->index,
                                .num = stalls_condition_of_vm(&inv->stalls, list, vm, inv->base->now)};

        if (e.num == vm->condition || vm->claims == 0 || vm->claim[0].node != inv->base->cfg.self ||
            listing_obs(list, vm->uuid) == OBS_ABSENT) {
            continue;
        }
        if (propose_event_about_subject(inv->proposals, vm->name, &e, NULL) != 0) {
            base_fail_fatally(inv->base, "cannot report the condition of VM '%s' to the cluster", vm->name);
        }
    }
}

static void propose_inventory(struct inventory *inv, const struct listing *list)
{
    struct event e;
    bool differs = false, open = false;

    if (!local_state_may_act(inv->local) || inv->term != inv->local->st->term) {
        schedule_or_reset_inventory_retry(inv, false);
        return;
    }
    if (inv->base->p.run.fence_orphans(inv->base->p.run.ctx)) {
        schedule_or_reset_inventory_retry(inv, true);
        return;
    }
    if (request_stop_causes(inv, list)) {
        inventory_start(inv);
        return;
    }
    event_init(&e, EV_INVENTORY);
    e.node = inv->base->cfg.self;
    e.index = inv->index;
    e.num = inv->term;
    e.flags = EVF_COMPLETE | (inv->ends_vms ? EVF_FORCE : 0);
    if (collect_vm_states(inv, list, &e, &differs, &open) != 0) {
        base_log(inv->base, LOG_L_ERROR,
                 "the list of VMs on this host is too large to report to the cluster");
    } else if (has_not_reported_vms_this_term(inv) || differs) {
        propose_event(inv->proposals, &e, 0);
    }
    inv->ends_vms = inv->ends_vms && open;
    event_fini(&e);
    report_changed_conditions(inv, list);
    follow_compare_changed_vms(inv->follow, list);
    schedule_or_reset_inventory_retry(inv, open);
}

/*
 * Reports that a fence agent left over from an earlier daemon on this node has exited, because its target
 * cannot rejoin until then (N1). This must work even if libvirt never responds, so the report is an
 * EV_INVENTORY without EVF_COMPLETE, which says nothing about VMs.
 */
static void report_leftover_fence_agent_exit(struct inventory *inv)
{
    const struct state *st = inv->local->st;
    bool waited_for = false;
    struct event e;

    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];

        waited_for = waited_for ||
                     (j->node == inv->base->cfg.self && j->orphan && j->session != inv->base->cfg.session);
    }
    if (!waited_for || !local_state_may_act(inv->local) ||
        inv->base->p.run.fence_orphans(inv->base->p.run.ctx)) {
        return;
    }
    event_init(&e, EV_INVENTORY);
    e.node = inv->base->cfg.self;
    e.index = inv->index;
    e.num = inv->term;
    propose_event(inv->proposals, &e, 0);
    event_fini(&e);
}

/* If libvirt is unreachable, the agent fails but still lists the QEMU processes, which self-fencing needs
 * (S2). */
static int parse_inventory_output(const struct run_result *res, struct listing *list, struct err *err)
{
    static const char dead[] = "libvirt: unreachable\n";

    if (!res->started || res->timed_out ||
        (res->code != 0 && strncmp(res->output, dead, sizeof dead - 1) != 0)) {
        return RC_FAILED;
    }
    return listing_parse(res->output, list, err);
}

int inventory_parse_agent_result(struct inventory *inv, const struct run_result *res, struct listing *found)
{
    struct err err = ERR_INIT;
    int rc = parse_inventory_output(res, found, &err);
    const bool had_failed = inv->failed;

    inv->runs->inventory = false;
    if (rc != 0 || res->code != 0) {
        base_log(inv->base, LOG_L_WARNING, "VM inventory failed: %s", err.msg[0] ? err.msg : res->reason);
    }
    /* While libvirt restarts, its VMs are unknown, not absent. */
    inv->failed = rc != 0 || !found->reachable;
    if (inv->failed && !had_failed) { /* starts fail until an inventory succeeds, so retry soon */
        schedule_or_reset_inventory_retry(inv, false);
    }
    inv->libvirt_needs_restart = !inv->failed && found->needs_restart;
    return rc;
}

void inventory_report_to_cluster(struct inventory *inv, const struct listing *found)
{
    if (inv->failed) {
        report_leftover_fence_agent_exit(inv);
        schedule_or_reset_inventory_retry(inv, true);
    } else {
        propose_inventory(inv, found);
    }
}

void inventory_on_vm_adoption_done(struct inventory *inv, struct run *r, const struct run_result *res)
{
    if (!res->started || res->code != 0) {
        base_log(inv->base, LOG_L_WARNING, "cannot bring libvirt VM %s under the cluster's control: %s",
                 r->uuid, res->reason);
    }
    run_free(inv->runs, r);
}

/* Returns true if a VM that was already running when added has not been compared with its definition yet.
 * `vm add` waits for that comparison (REQ-F7). */
static bool has_vm_awaiting_xml_comparison(const struct inventory *inv)
{
    unsigned n;
    struct vm *const *here = state_on(inv->local->st, inv->base->cfg.self, &n);

    for (unsigned i = 0; i < n; i++) {
        if (here[i]->found && vm_claim(here[i], inv->base->cfg.self) != NULL) {
            return true;
        }
    }
    return false;
}

void inventory_on_event_applied(struct inventory *inv, const struct event *e, const struct applied *a)
{
    request_inventory_after_migrations(inv);
    if (e->kind == EV_INVENTORY && e->node == inv->base->cfg.self && a->rc == 0 &&
        has_vm_awaiting_xml_comparison(inv)) {
        inventory_request_refresh(inv, true);
    } else if ((e->kind == EV_INVENTORY || e->kind == EV_JOB_RESULT) && a->rc == 0 &&
               inventory_has_unseen_vms(inv)) {
        request_inventory_for_new_vm(inv, false); /* the last report came too early, so another is needed */
    }
    if ((e->kind == EV_CMD_VM_ADD || e->kind == EV_QUORUM_FORCED) && a->rc == 0) {
        request_inventory_for_new_vm(inv, true);
    }
}

void inventory_records_fini(struct inventory *inv)
{
    stalls_fini(&inv->stalls);
    noted_fini(&inv->migrating);
}
