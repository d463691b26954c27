#include "shell/host/volumes.h"

#include <stdio.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/lock_release.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"
#include "shell/run/agent_output.h"

#define CHECK_INTERVAL_MS   60000 /* average interval of the regular check */
#define NOT_MOUNTED         7     /* OCF_NOT_RUNNING */
#define POLL_INTERVAL_MS    10000
#define POLL_TIMEOUT_MS     20000 /* timeout of one poll, which may have to mount the storage */
#define LATENCY_INTERVAL_MS 2000  /* interval of latency measurements */
#define TIMED_STARTS        4     /* number of simultaneous VM starts at which latency checks begin */
#define STAMP_MS            2000  /* liveness stamp interval; agents/host/inspect_storage.c watches longer */

static bool volume_is_online_here(const struct volumes *vs, const struct volume *v)
{
    return v != NULL && !v->removing && (v->online & ~v->busy & NODE_BIT(vs->base->cfg.self)) != 0;
}

static bool volume_has_running_agent(const struct volumes *vs, const struct volume *v,
                                     enum run_purpose purpose)
{
    for (const struct run *r = vs->runs->first; r != NULL; r = r->next) {
        if (r->purpose == purpose && strcmp(r->job.subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if this node has no quorum, and might have VMs that it keeps running. It then goes on
 * checking its volumes, which also writes its liveness stamps (K4, K9). */
static bool keeps_vms_without_quorum(const struct volumes *vs)
{
    return vs->local->st->opt.no_quorum == NO_QUORUM_KEEP && !journal_is_open(vs->local->j) &&
           !vs->base->leaving && local_state_own_node_of_this_boot(vs->local) != NULL;
}

/* ---- notices to hosts that were declared down (K4, agents/volume/down_notice.h) ---- */

static void put_down_notice(const struct volumes *vs, struct params *param)
{
    const struct state *st = vs->local->st;
    char boots[NODES_MAX * sizeof st->node[0].boot + 1] = "";

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && n->state == NODE_OFFLINE && n->declared_down && n->boot[0] != '\0') {
            text_format(boots + strlen(boots), sizeof boots - strlen(boots), " %s", n->boot);
        }
    }
    if (boots[0] != '\0') {
        params_put(param, VOLUME_PARAM(down_notice), "%u %llu%s", vs->base->cfg.self,
                   (unsigned long long)st->index, boots);
    }
}

/* Returns the index that a notice must exceed, or 0 if this node cannot judge notices. It is that of the
 * last stored entry, because a restarted daemon might not have applied its own return yet. */
static uint64_t down_query_index(const struct volumes *vs)
{
    struct journal_status status;

    if (!keeps_vms_without_quorum(vs) || vs->local->rebuild || !journal_is_voter(vs->local->j)) {
        return 0;
    }
    journal_status(vs->local->j, &status);
    return status.last;
}

static void put_down_query(const struct volumes *vs, uint64_t index, struct params *param)
{
    node_set trusted = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(vs->local->st, id);

        trusted |= n != NULL && !n->outcast ? NODE_BIT(id) : 0;
    }
    params_put(param, VOLUME_PARAM(down_query), "%llu %llu %s", (unsigned long long)trusted,
               (unsigned long long)index, vs->base->cfg.boot);
}

bool volumes_show_node_declared_down(const struct volumes *vs)
{
    return vs->down_after != 0 && vs->down_after == down_query_index(vs);
}

/* ---- checks ---- */

/*
 * Runs the monitor action. The `source` parameter (the directory that the volume is mounted from) is
 * omitted, so that a remount of that directory does not count as a failure. The volume's own mount might
 * still work then, and a restart of the volume could not replace that mount while VMs use it.
 */
static int run_volume_monitor_action(struct volumes *vs, struct run *r, const struct volume *v)
{
    struct params param = {0};

    volume_checks_put_params(vs->checks, v, NULL, &param);
    put_down_notice(vs, &param);
    r->down_after = down_query_index(vs);
    if (r->down_after != 0) {
        put_down_query(vs, r->down_after, &param);
    }
    return run_volume_agent(vs->runs, r, v, "monitor", AGENT_LOOK_MS, &param);
}

static void start_volume_check(struct volumes *vs, const struct volume *v)
{
    struct run *r;

    if (!volume_is_online_here(vs, v) || volume_has_running_agent(vs, v, RUN_VOLUME)) {
        return;
    }
    r = run_new(vs->runs, RUN_VOLUME);
    if (r == NULL) {
        return;
    }
    (void)snprintf(r->job.subject, sizeof r->job.subject, "%s", v->name);
    if (run_volume_monitor_action(vs, r, v) != 0) {
        run_free(vs->runs, r);
    }
}

/* ---- waiting for storage ---- */

static bool is_ready_to_check_volumes(const struct volumes *vs)
{
    return !vs->base->leaving && local_state_may_act(vs->local);
}

bool volumes_have_failed_without_quorum(const struct volumes *vs)
{
    return keeps_vms_without_quorum(vs) && vs->failed_ms != 0 &&
           vs->base->now < vs->failed_ms + POLL_INTERVAL_MS + AGENT_LOOK_MS;
}

/* Returns true if this node should poll the volume's storage: the volume failed to start here and awaits a
 * retry, or it holds a witness that cannot be opened. The witness's vote might be needed to elect a
 * coordinator. */
static bool volume_waits_for_storage(const struct volumes *vs, const struct volume *v)
{
    return !vs->base->leaving && !v->removing && !volume_is_exclusive(v) &&
           (witness_waits_for_volume(vs->witness, v) ||
            (is_ready_to_check_volumes(vs) &&
             (v->wait & ~v->online & ~v->busy & NODE_BIT(vs->base->cfg.self)) != 0));
}

static void try_mounting_volume_storage(struct volumes *vs, const struct volume *v)
{
    struct params param = {0};
    struct run *r = volume_has_running_agent(vs, v, RUN_SEEK) ? NULL : run_new(vs->runs, RUN_SEEK);

    if (r == NULL) {
        return;
    }
    (void)snprintf(r->job.subject, sizeof r->job.subject, "%s", v->name);
    params_put(&param, VOLUME_PARAM(source), "%s", v->source);
    if (!volume_is_new(vs->local->st, v)) {
        params_put(&param, VOLUME_PARAM(known), "1");
    }
    volume_checks_put_params(vs->checks, v, NULL, &param);
    if (run_volume_agent(vs->runs, r, v, "mount", POLL_TIMEOUT_MS, &param) != 0) {
        run_free(vs->runs, r);
    }
}

/* Returns the element of vs->missing that holds this hash of a volume name, or NULL. A hash of 0 finds a
 * free one. */
static uint64_t *find_missing_volume_slot(struct volumes *vs, uint64_t volume_name_hash)
{
    for (unsigned i = 0; i < VOLUMES_MISSING_MAX; i++) {
        if (vs->missing[i] == volume_name_hash) {
            return &vs->missing[i];
        }
    }
    return NULL;
}

/* Tells the coordinator that a volume's storage is back, but only if an earlier poll found it missing.
 * Otherwise the volume failed to start for another reason, and a successful poll proves nothing. */
void volumes_on_storage_poll_done(struct volumes *vs, struct run *r, const struct run_result *res)
{
    const struct volume *v = state_volume(vs->local->st, r->job.subject);
    uint64_t *at = v != NULL ? find_missing_volume_slot(vs, name_hash(v->name)) : NULL;
    bool there = res->started && !res->timed_out && res->code == 0;
    struct buf b = BUF_INIT;

    if (v != NULL && res->started && !r->cancelled && !there && at == NULL &&
        (at = find_missing_volume_slot(vs, 0)) != NULL) {
        *at = name_hash(v->name);
    } else if (there && at != NULL) {
        *at = 0;
        buf_u8(&b, SHELL_STORAGE);
        buf_u8(&b, SHELL_MESSAGE_FORMAT);
        buf_str(&b, v->name);
        if (!b.failed) { /* without this message, the cluster's own retry still follows later */
            outbox_send(vs->outbox, b.data, b.len);
        }
        buf_fini(&b);
    }
    run_free(vs->runs, r);
}

/* Returns true if another node has lost the volume. Successful writes from this node show that only that
 * node's path has failed, and not the storage (D8). */
static bool volume_is_lost_on_another_node(const struct volumes *vs, const struct volume *v)
{
    return v->lost != 0 && is_ready_to_check_volumes(vs) && volume_is_online_here(vs, v);
}

static bool needs_frequent_check(const struct volumes *vs, const struct volume *v)
{
    return volume_is_lost_on_another_node(vs, v) ||
           (keeps_vms_without_quorum(vs) && volume_is_online_here(vs, v));
}

static void poll_missing_and_lost_volumes(struct volumes *vs)
{
    for (unsigned i = 0; i < vs->local->st->volumes; i++) {
        const struct volume *v = vs->local->st->volume[i];

        if (volume_waits_for_storage(vs, v)) {
            vs->seek_ms = vs->base->now + POLL_INTERVAL_MS;
            try_mounting_volume_storage(vs, v);
        } else if (needs_frequent_check(vs, v)) {
            vs->seek_ms = vs->base->now + POLL_INTERVAL_MS;
            start_volume_check(vs, v);
        }
    }
}

/* Returns the volume that this node writes to as a sign of life while another node is absent, or NULL. The
 * absent node might be running in another partition, and `quorum force` there sees from these writes that
 * this node is alive (A16). So does `node confirm-down`, if this node is the one without quorum (K4). */
static const struct volume *volume_for_liveness_stamp(const struct volumes *vs)
{
    const struct state *st = vs->local->st;
    const struct volume *v = NULL;

    if (!keeps_vms_without_quorum(vs) && (state_absent(st) == NULL || !is_ready_to_check_volumes(vs))) {
        return NULL;
    }
    for (unsigned i = 0; i < st->volumes && v == NULL; i++) {
        v = strcmp(st->volume[i]->type, "directory") == 0 && volume_is_online_here(vs, st->volume[i])
                ? st->volume[i]
                : NULL;
    }
    return v;
}

/* Returns true if this node has the lowest ID of those where the volume is online. All nodes see the same
 * free space and latency, so only that node reports them. */
static bool this_node_reports_volume_usage(const struct volumes *vs, const struct volume *v)
{
    return (v->online & (NODE_BIT(vs->base->cfg.self) - 1)) == 0;
}

/* Returns true while VMs are booting from the volume, because its latency limits further starts
 * (start_latency_ms). */
static bool needs_latency_check(const struct volumes *vs, const struct volume *v)
{
    const struct state *st = vs->local->st;
    int64_t now_ms;

    if (v->starts < TIMED_STARTS && v->slow == 0) {
        return false;
    }
    now_ms = vs->base->p.clock.wall_ms(vs->base->p.clock.ctx);
    if (st->opt.start_latency_ms == 0 || st->opt.starts_per_volume == 0) {
        return false;
    }
    if (!volume_has_files(v) || now_ms < v->starts_ms || now_ms - v->starts_ms >= 2 * BOOT_MS) {
        return false;
    }
    return this_node_reports_volume_usage(vs, v) && volume_is_online_here(vs, v) &&
           is_ready_to_check_volumes(vs);
}

void volumes_check_if_due(struct volumes *vs)
{
    bool times = vs->base->now >= vs->time_ms;

    for (unsigned i = 0; times && i < vs->local->st->volumes; i++) {
        if (needs_latency_check(vs, vs->local->st->volume[i])) {
            vs->time_ms = vs->base->now + LATENCY_INTERVAL_MS;
            start_volume_check(vs, vs->local->st->volume[i]);
        }
    }
    if (vs->base->now >= vs->stamp_ms && volume_for_liveness_stamp(vs) != NULL) {
        vs->stamp_ms = vs->base->now + STAMP_MS;
        start_volume_check(vs, volume_for_liveness_stamp(vs));
    }
    if (vs->base->leaving) { /* hung storage must not delay the daemon's exit (N2) */
        runs_cancel_by_purpose(vs->runs, RUN_VOLUME);
        runs_cancel_by_purpose(vs->runs, RUN_SEEK);
    }
    if (vs->base->now >= vs->seek_ms) {
        poll_missing_and_lost_volumes(vs);
    }
    if (!is_ready_to_check_volumes(vs) || vs->base->now < vs->look_ms) {
        return;
    }
    /* Randomized, so that the nodes' checks do not all write to the storage simultaneously. */
    vs->look_ms = vs->base->now + CHECK_INTERVAL_MS / 2 +
                  vs->base->p.clock.random(vs->base->p.clock.ctx) % CHECK_INTERVAL_MS;
    for (unsigned i = 0; i < vs->local->st->volumes; i++) {
        start_volume_check(vs, vs->local->st->volume[i]);
    }
}

uint64_t volumes_next_wakeup_ms(const struct volumes *vs)
{
    bool some = false;
    uint64_t next;

    for (unsigned i = 0; i < vs->local->st->volumes && !some; i++) {
        some = volume_waits_for_storage(vs, vs->local->st->volume[i]) ||
               needs_frequent_check(vs, vs->local->st->volume[i]);
    }
    next = is_ready_to_check_volumes(vs) ? vs->look_ms : NEVER;
    for (unsigned i = 0; i < vs->local->st->volumes && vs->time_ms < next; i++) {
        next = needs_latency_check(vs, vs->local->st->volume[i]) ? vs->time_ms : next;
    }
    next = vs->stamp_ms < next && volume_for_liveness_stamp(vs) != NULL ? vs->stamp_ms : next;
    return some && vs->seek_ms < next ? vs->seek_ms : next;
}

void volumes_check_for_vm(struct volumes *vs, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks && is_ready_to_check_volumes(vs); i++) {
        const struct volume *v = vm_volume(vs->local->st, vm->disk[i]);

        if (v != NULL) {
            start_volume_check(vs, v);
            volume_checks_read_nonce_soon(vs->checks, v);
        }
    }
}

/* Returns true if the inventory lists a paused VM, which may have had an I/O error. */
static bool lists_paused_vm(const struct event *inventory)
{
    for (unsigned i = 0; i < inventory->kvs; i++) {
        if (strcmp(inventory->kv[i].value, obs_key(OBS_PAUSED)) == 0) {
            return true;
        }
    }
    return false;
}

void volumes_on_event_applied(struct volumes *vs, const struct event *e, const struct applied *a)
{
    if (a->rc != 0) {
        return;
    }
    if ((e->kind == EV_VOLUME_SEEN && e->num != 0) || (e->kind == EV_DEADLINE && e->num == DL_LOSS)) {
        vs->seek_ms = 0;
    } else if (e->kind == EV_INVENTORY && e->node == vs->base->cfg.self && lists_paused_vm(e)) {
        vs->look_ms = 0;
    }
}

static bool measurement_differs_notably(uint64_t reported, uint64_t measured, uint64_t min_difference)
{
    uint64_t by = reported > measured ? reported - measured : measured - reported;

    return by > reported / 16 && by > min_difference;
}

/* Returns true if the free space has changed enough to report. Smaller changes count when the volume is
 * nearly full. */
static bool free_space_differs(uint64_t reported_free, uint64_t measured_free, uint64_t volume_size)
{
    uint64_t low = volume_low_bytes(volume_size);

    return (measured_free < low && reported_free >= low) ||
           measurement_differs_notably(reported_free, measured_free,
                                       measured_free < low || reported_free < low ? low / 64
                                                                                  : volume_size / 1024);
}

/* Returns true if a successful volume check has found something that the state does not have yet. Every
 * node reports the LUNs that it sees for the volume (D7), but only one reports free space and latency. */
static bool has_changes_to_report(const struct volumes *vs, const struct volume *v, const struct event *e)
{
    uint64_t size = event_get_u64(e, "size_bytes", v->size_bytes);

    if (volume_luns_differ(v, vs->base->cfg.self, volume_reported_luns(vs->local->st, e))) {
        return true;
    }
    if (v->lost != 0 && (v->written & NODE_BIT(vs->base->cfg.self)) == 0) {
        return true; /* proves that the storage is still writable (D8) */
    }
    if (volume_client_differs(v, vs->base->cfg.self, event_get(e, "storage_client"))) {
        return true;
    }
    if (identity_report_adds_nonce_flag_or_id(v, e)) {
        return true;
    }
    return this_node_reports_volume_usage(vs, v) &&
           ((event_get(e, "latency_ms") != NULL &&
             order_latency_changes_start_limit(vs->local->st, v, event_get_u64(e, "latency_ms", 0))) ||
            measurement_differs_notably(v->size_bytes, size, size / 1024) ||
            free_space_differs(v->free_bytes, event_get_u64(e, "free_bytes", v->free_bytes), size));
}

/* Reports the result of a check. `failure_reason` describes the failure, or is NULL if the volume works. */
static void report_volume_state(struct volumes *vs, struct run *r, const char *failure_reason)
{
    struct event *e = &r->result;

    e->kind = EV_VOLUME_SEEN;
    e->node = vs->base->cfg.self;
    e->num = failure_reason != NULL;
    (void)snprintf(e->subject, sizeof e->subject, "%s", r->job.subject);
    if ((failure_reason != NULL && event_set_text(e, failure_reason) != 0) ||
        propose_event(vs->proposals, e, 0) != 0) {
        base_fail_fatally(vs->base, "cannot report the status of volume '%s' to the cluster", r->job.subject);
    }
}

void volumes_on_monitor_done(struct volumes *vs, struct run *r, const struct run_result *res)
{
    const struct volume *v = state_volume(vs->local->st, r->job.subject);
    bool works = !res->timed_out && res->code == 0;
    char value[8];

    if (res->started && works && output_find_value(res->output, RESULT_declared_down, value, sizeof value)) {
        vs->down_after = r->down_after;
    }
    if (volume_is_online_here(vs, v) && res->started && !r->cancelled) {
        if (!works && !r->monitor_repeated && !res->timed_out) { /* a timed-out check is not repeated */
            r->monitor_repeated = true;
            if (run_volume_monitor_action(vs, r, v) == 0) {
                return;
            }
        }
        run_copy_output_to_result_event(vs->runs, r, res);
        /* A report would be outdated by the time it is committed, or would precede the upgrade (A13). */
        if (keeps_vms_without_quorum(vs) || state_awaits_upgrade(vs->local->st)) {
            vs->failed_ms = works ? vs->failed_ms : vs->base->now;
            vs->look_ms = works ? vs->look_ms : 0;
        } else if (!works) {
            report_volume_state(vs, r,
                                res->code == NOT_MOUNTED ? "the volume is no longer mounted" : res->reason);
        } else if (has_changes_to_report(vs, v, &r->result)) {
            report_volume_state(vs, r, NULL);
        }
    }
    run_free(vs->runs, r);
}
