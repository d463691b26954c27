#include "shell/cluster/self_stop.h"

#include <string.h>

#include "common/units.h"
#include "core/timing.h"
#include "shell/run/agent_output.h"

#define UUID_LEN 36
/* Agent timeout in % of no_quorum_timeout_ms; it kills near FORCE_PERCENT. */
#define SHUTDOWN_END_PERCENT 95
#define LATE_PERCENT         300 /* % of the timeout until which a killed agent's request might still run */

static uint32_t agent_timeout_ms(const struct self_stop *s, unsigned no_quorum_timeout_percent,
                                 uint32_t min_ms)
{
    uint64_t end = lease_time_at_timeout_percent(s->lease, no_quorum_timeout_percent);
    uint32_t past = lease_overdue_ms(s->lease);

    min_ms = past > min_ms ? past : min_ms;
    return end > s->base->now + min_ms ? (uint32_t)(end - s->base->now) : min_ms;
}

/* ---- policy (W5) ---- */

enum no_quorum self_stop_policy(const struct self_stop *s)
{
    enum no_quorum way = (enum no_quorum)local_state_last_known(s->local)->opt.no_quorum;

    if (way == NO_QUORUM_KEEP &&
        (lease_is_relied_on(s->lease) || volumes_show_node_declared_down(s->volumes))) {
        return NO_QUORUM_STOP;
    }
    return way == NO_QUORUM_RESET && !s->lease->pulse->bound ? NO_QUORUM_STOP : way;
}

bool self_stop_keeps_vms(const struct self_stop *s)
{
    if (self_stop_policy(s) == NO_QUORUM_KEEP) {
        return true;
    }
    return local_state_last_known(s->local)->opt.no_quorum == NO_QUORUM_KEEP && !s->begun &&
           lease_is_renewed_by_heartbeats(s->lease) &&
           s->lease->base->now < lease_time_at_timeout_percent(s->lease, 50);
}

/* K4: a node that was declared down does not wait for its lease, because its VMs might be restarting. */
static bool is_policy_due(const struct self_stop *s)
{
    return lease_is_expired(s->lease) || volumes_show_node_declared_down(s->volumes);
}

bool self_stop_is_stopping_vms(const struct self_stop *s)
{
    return s->begun;
}

/* Returns true if paused VMs are allowed to stay paused instead of being killed. */
static bool vms_are_allowed_to_stay_paused(const struct self_stop *s)
{
    return self_stop_policy(s) == NO_QUORUM_PAUSE && !(s->forced && lease_is_relied_on(s->lease));
}

/* ---- remembering paused VMs, because libvirt may hang later ---- */

static bool was_seen_paused(const struct buf *paused, const char *uuid)
{
    for (size_t at = 0; at + UUID_LEN <= paused->len; at += UUID_LEN) {
        if (memcmp(paused->data + at, uuid, UUID_LEN) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if `list` shows the VM as paused. If `list` is NULL or cannot tell, returns whether the VM
 * was seen paused earlier. */
static bool is_vm_paused(const struct self_stop *s, const struct listing *list, const char *uuid)
{
    enum obs_state obs = list != NULL && list->reachable ? listing_obs(list, uuid) : OBS_UNKNOWN;

    return obs == OBS_PAUSED || (obs == OBS_UNKNOWN && was_seen_paused(&s->paused, uuid));
}

static void record_paused_vms(struct self_stop *s, const struct listing *list)
{
    struct buf now = BUF_INIT;

    for (unsigned i = 0; i < list->n; i++) {
        if (is_vm_paused(s, list, list->vm[i].uuid)) {
            buf_raw(&now, list->vm[i].uuid, UUID_LEN);
        }
    }
    buf_fini(&s->paused);
    s->paused = now;
}

void self_stop_on_agent_done(struct self_stop *s, struct run *r, const struct run_result *res)
{
    char state[32];

    if (res->started && res->code == 0 && output_find_value(res->output, RESULT_state, state, sizeof state) &&
        strcmp(state, "paused") == 0) {
        buf_raw(&s->paused, r->uuid, UUID_LEN);
    }
    run_free(s->runs, r);
}

/* ---- stopping or pausing a VM ---- */

static void pause_vm(struct self_stop *s, const struct vm *vm)
{
    struct run *r = run_new(s->runs, RUN_SELF_STOP);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    base_log(s->base, LOG_L_WARNING, "no quorum: pausing VM '%s'", vm->name);
    outage_record_action(s->outage, vm, OUTAGE_PAUSED);
    if (run_vm_agent(s->runs, r, vm, "pause", agent_timeout_ms(s, SHUTDOWN_END_PERCENT, 100), &param) != 0) {
        run_free(s->runs, r);
    }
}

static void stop_vm(struct self_stop *s, const struct vm *vm)
{
    struct run *r = run_new(s->runs, RUN_SELF_STOP);
    struct params param = {0};
    uint32_t timeout =
        s->forced ? agent_timeout_ms(s, 100, 1000) : agent_timeout_ms(s, SHUTDOWN_END_PERCENT, 100);

    if (r == NULL) {
        return;
    }
    s->inventory->ends_vms = true;
    r->force = s->forced;
    if (r->force) {
        params_put(&param, VM_PARAM(force), "1");
    }
    base_log(s->base, LOG_L_WARNING, "no quorum: VM '%s' is being %s", vm->name,
             r->force ? "killed" : "shut down");
    outage_record_action(s->outage, vm, r->force ? OUTAGE_KILLED : OUTAGE_SHUT_DOWN);
    if (run_vm_agent(s->runs, r, vm, "stop", timeout, &param) != 0) {
        run_free(s->runs, r);
    }
}

/* Returns true if an agent is already working on the VM. Once this node has begun to kill its VMs, only a
 * forced stop counts. */
static bool agent_is_working_on_vm(const struct self_stop *s, const struct vm *vm)
{
    for (const struct run *r = s->runs->first; r != NULL; r = r->next) {
        if (strcmp(r->uuid, vm->uuid) == 0 && !r->cancelled && (r->force || !s->forced)) {
            return true;
        }
    }
    return false;
}

/* Stops or pauses one VM as the policy requires. Returns false if the VM needs no further attention. */
static bool stop_or_pause_vm(struct self_stop *s, const struct vm *vm, const struct listing *list)
{
    bool comes = list != NULL && listing_obs(list, vm->uuid) == OBS_INCOMING;

    if (vms_are_allowed_to_stay_paused(s) && is_vm_paused(s, list, vm->uuid)) {
        return false;
    }
    if (agent_is_working_on_vm(s, vm)) {
        return true;
    }
    if (self_stop_policy(s) == NO_QUORUM_RESET && !s->forced) {
        s->reset_ms = s->reset_ms != 0 ? s->reset_ms : s->base->now;
    } else if (vms_are_allowed_to_stay_paused(s) && !s->forced && !comes) {
        pause_vm(s, vm);
    } else {
        stop_vm(s, vm); /* includes VMs that could not be paused in time */
    }
    return true;
}

/* Stops VMs that clusterd started but the state does not list, because the journal was lost. Returns true
 * if there are any. */
static bool stop_vms_unknown_to_state(struct self_stop *s, const struct state *st, const struct listing *list,
                                      bool *work_remains)
{
    struct vm vm = {0};
    bool any = false;

    for (unsigned i = 0; i < list->n; i++) {
        const struct listed_vm *v = &list->vm[i];

        if (!v->marked || state_vm_by_uuid(st, v->uuid) != NULL) {
            continue;
        }
        any = true;
        memcpy(vm.uuid, v->uuid, sizeof vm.uuid);
        memcpy(vm.name, v->uuid, sizeof v->uuid);
        *work_remains = stop_or_pause_vm(s, &vm, list) || *work_remains;
    }
    return any;
}

/* Returns true if the VM might exist on this node. If libvirt does not respond, returns false until this
 * node begins to kill its VMs, and then relies on the state's claims and the QEMU processes found. */
static bool vm_may_be_on_this_node(const struct self_stop *s, const struct listing *list, const struct vm *vm)
{
    const struct claim *c = vm_claim(vm, s->base->cfg.self);
    bool seen = list != NULL && listing_obs(list, vm->uuid) != OBS_ABSENT;

    if (list == NULL || !list->reachable) {
        return s->forced && (c != NULL || seen);
    }
    return seen;
}

static bool any_vm_agent_runs(const struct self_stop *s)
{
    for (const struct run *r = s->runs->first; r != NULL; r = r->next) {
        if (r->uuid[0] != '\0') {
            return true;
        }
    }
    return false;
}

void self_stop_on_inventory(struct self_stop *s, const struct listing *list)
{
    const struct state *st = local_state_last_known(s->local);
    uint32_t pause = st->opt.no_quorum_timeout_ms / 40;
    bool told = list != NULL && list->reachable, any = !told, open = !told;

    if (!s->begun || !is_policy_due(s)) { /* after a stall, queued messages are read first */
        return;
    }
    if (told) {
        record_paused_vms(s, list);
    }
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        if (!vm_may_be_on_this_node(s, list, vm)) {
            continue;
        }
        any = true;
        open = stop_or_pause_vm(s, vm, list) || open;
    }
    any = ((told || (list != NULL && s->forced)) && stop_vms_unknown_to_state(s, st, list, &open)) || any;
    /* A node that has mounted an exclusive volume must still be reset by its watchdog, because other nodes
     * mount the volume once that reset is due (W1, D5). */
    s->ended = told && !any && !any_vm_agent_runs(s) && !node_holds_mounts(st, s->base->cfg.self);
    pause = pause < 1000 ? pause : 1000;
    open = open || s->runs->first != NULL ||
           s->base->now < lease_time_at_timeout_percent(s->lease, LATE_PERCENT);
    s->look_ms = s->base->now + (open ? pause : st->opt.monitor_interval_ms);
}

/* Begins the last stage of self-fencing, in which VMs are killed. Cancels running agents, such as a slow
 * shutdown or a start. Without waiting for an inventory, kills the VMs that the state places here and
 * those already asked to shut down. */
static void begin_killing_vms(struct self_stop *s)
{
    s->forced = true;
    for (struct run *r = s->runs->first; r != NULL; r = r->next) {
        if (r->uuid[0] != '\0' || r->purpose == RUN_INVENTORY) {
            s->base->p.run.cancel(s->base->p.run.ctx, r->id);
        }
    }
    self_stop_on_inventory(s, NULL);
    for (struct run *r = s->runs->first; r != NULL; r = r->next) {
        const struct vm *vm = state_vm_by_uuid(local_state_last_known(s->local), r->uuid);
        struct vm unknown = {0};

        memcpy(unknown.uuid, r->uuid, sizeof unknown.uuid);
        memcpy(unknown.name, r->uuid, sizeof r->uuid);
        vm = vm != NULL ? vm : &unknown;
        if (r->purpose == RUN_SELF_STOP && !agent_is_working_on_vm(s, vm)) {
            (void)stop_or_pause_vm(s, vm, NULL);
        }
    }
    s->look_ms = s->base->now;
}

/* Cancels self-fencing after quorum has returned. */
static void cancel_self_stop(struct self_stop *s)
{
    bool by_heartbeats = !journal_is_open(s->local->j) && lease_is_renewed_by_heartbeats(s->lease);

    base_log(s->base, LOG_L_NOTICE, "%s: no more VMs will be stopped or paused",
             by_heartbeats ? "a majority answers this node's heartbeats again" : "quorum is restored");
    s->begun = s->forced = s->ended = false;
    s->reset_ms = 0;
    buf_reset(&s->paused);
    for (struct run *r = s->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_SELF_STOP) {
            run_cancel(s->runs, r);
        }
    }
    inventory_request_refresh(s->inventory, true);
}

static void begin_self_stop(struct self_stop *s, enum no_quorum policy)
{
    static const char *const ways[] = {
        [NO_QUORUM_STOP] = "stopping the VMs on this node",
        [NO_QUORUM_PAUSE] = "pausing the VMs on this node (no_quorum=pause)",
        [NO_QUORUM_RESET] = "the watchdog will reset this host if it runs any VMs (no_quorum=reset)"};

    s->begun = true;
    s->look_ms = s->base->now;
    base_log(s->base, LOG_L_WARNING, "no quorum for %s: %s (no_quorum_timeout_ms=%u)",
             duration_text((int64_t)(s->base->now - lease_last_contact_ms(s->lease))).text, ways[policy],
             local_state_last_known(s->local)->opt.no_quorum_timeout_ms);
}

/* K4: a clean shutdown would write to disks that another copy of the VM might be using. */
static void kill_vms_of_declared_down_node(struct self_stop *s)
{
    base_log(s->base, LOG_L_ERROR,
             "alarm: a shared volume shows that the cluster has declared this node down; killing its VMs, "
             "because they may be restarted on other nodes (K4)");
    s->begun = true;
    begin_killing_vms(s);
}

/* K3: leaves the VMs alone, and only takes inventories for `status` and for the record of the outage. */
static void keep_vms_running(struct self_stop *s)
{
    if (!s->keeping) {
        s->keeping = true;
        s->look_ms = s->base->now;
        base_log(s->base, LOG_L_WARNING,
                 "no quorum for %s: the VMs on this node keep running (no_quorum=keep)",
                 duration_text((int64_t)(s->base->now - lease_last_contact_ms(s->lease))).text);
    }
    if (!s->runs->inventory && s->base->now >= s->look_ms && !s->base->leaving) {
        s->look_ms = s->base->now + local_state_last_known(s->local)->opt.monitor_interval_ms;
        inventory_start(s->inventory);
    }
}

void self_stop_enforce_lease(struct self_stop *s)
{
    enum no_quorum policy;
    bool keeps, declared_down;

    local_state_drop_old_if_caught_up(s->local);
    lease_update_contact_and_grace(s->lease);
    status_log_disk_failure(s->status);
    policy = self_stop_policy(s);
    keeps = policy == NO_QUORUM_KEEP;
    declared_down = volumes_show_node_declared_down(s->volumes);
    if (declared_down && !s->forced) {
        kill_vms_of_declared_down_node(s);
    }
    if (s->begun && !declared_down && (keeps || s->base->now < lease_self_fencing_due_ms(s->lease))) {
        cancel_self_stop(s);
    }
    s->keeping = s->keeping && keeps && lease_is_expired(s->lease);
    if (!is_policy_due(s)) {
        return;
    }
    if (keeps) {
        keep_vms_running(s);
        return;
    }
    if (!s->begun) {
        begin_self_stop(s, policy);
    }
    if (!s->forced && s->base->now >= lease_time_at_timeout_percent(s->lease, FORCE_PERCENT)) {
        begin_killing_vms(s);
    }
    if (!s->runs->inventory && s->base->now >= s->look_ms) {
        inventory_start(s->inventory);
    }
}

uint64_t self_stop_next_wakeup_ms(const struct self_stop *s)
{
    uint64_t next;

    if (!is_policy_due(s)) {
        return lease_end_ms(s->lease);
    }
    next = s->runs->inventory ? NEVER : s->look_ms;
    if (s->keeping) {
        return s->base->leaving ? NEVER : next;
    }
    if (!s->forced && lease_time_at_timeout_percent(s->lease, FORCE_PERCENT) < next) {
        next = lease_time_at_timeout_percent(s->lease, FORCE_PERCENT);
    }
    return next;
}

const char *self_stop_status_text(const struct self_stop *s)
{
    if (!s->begun) {
        return NULL;
    }
    if (s->ended) {
        return "no VMs are running on this node any more";
    }
    if (s->reset_ms != 0) {
        return "the watchdog will reset this host, which kills its VMs (no_quorum=reset)";
    }
    return vms_are_allowed_to_stay_paused(s)
               ? "the VMs on this node are paused until quorum is restored (no_quorum=pause)"
               : "the VMs on this node are being stopped";
}

void self_stop_fini(struct self_stop *s)
{
    buf_fini(&s->paused);
}
