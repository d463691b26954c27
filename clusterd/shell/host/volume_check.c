#include "shell/host/volume_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/storage_move/copy.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"
#include "shell/run/agent_output.h"

/* The interval at which a new nonce is written to each volume. It is short because, after an outage of all
 * nodes, a copy of the storage made since the last nonce could be mistaken for the volume. */
#define RENEW_MS      15000
#define RENEW_EACH_MS 2000 /* the interval is at least this times the number of volumes */
#define RETRY_MS      5000 /* delay before a failed nonce read is repeated */
#define ANNOUNCE_MS   2000 /* delay before a new nonce is announced again if it was not applied */
#define VERIFY_MS     10000

void volume_checks_fini(struct volume_checks *vc)
{
    free(vc->check);
}

/* ---- agent parameters ---- */

static void put_cluster_id(struct volume_checks *vc, const char *param_name, struct params *param)
{
    struct journal_status status;

    journal_status(vc->local->j, &status);
    params_put(param, param_name, "%016llx%016llx", (unsigned long long)status.cluster.hi,
               (unsigned long long)status.cluster.lo);
}

void volume_checks_put_params(struct volume_checks *vc, const struct volume *v, const struct job *job,
                              struct params *param)
{
    bool accepted = job != NULL && identity_job_may_adopt_storage(v, job);

    put_cluster_id(vc, VOLUME_PARAM(cluster_id), param);
    params_put(param, VOLUME_PARAM(cluster), "%s", vc->base->cfg.cluster);
    if (accepted) {
        params_put(param, VOLUME_PARAM(owner), "take");
        return;
    }
    params_put(param, VOLUME_PARAM(nonce), "%llu", (unsigned long long)v->id.current);
    params_put(param, VOLUME_PARAM(storage_id), "%s", v->id.storage);
    /* Make incoming migrations wait. An arriving VM would otherwise open its disks before this node has
     * verified the new mount (D9). */
    if (volume_has_vm_migrating_to_node(vc->local->st, v, vc->base->cfg.self)) {
        params_put(param, VOLUME_PARAM(hold_arrivals), "1");
    }
    if (v->removing) {
        params_put(param, VOLUME_PARAM(owner), "release");
    } else if (volume_is_new(vc->local->st, v)) {
        params_put(param, VOLUME_PARAM(owner), "check");
    }
}

void volume_checks_put_vm_params(struct volume_checks *vc, const struct vm *vm, enum job_kind kind,
                                 struct params *param)
{
    static const bool uses_disks[JOB_KINDS] = {
        [JOB_START] = true,       [JOB_RESTORE] = true,     [JOB_RESUME] = true, [JOB_SAVE] = true,
        [JOB_MIGRATE] = true,     [JOB_MIRROR] = true,      [JOB_COPY] = true,   [JOB_HAND_OVER] = true,
        [JOB_FINISH_SAVE] = true, [JOB_CHANGE_DISKS] = true};
    const struct state *st = vc->local->st;
    char list[EVENT_VALUE_MAX];
    size_t len = 0;

    for (unsigned i = 0; i < st->volumes && uses_disks[kind] && len + NAME_SIZE + 24 < sizeof list; i++) {
        const struct volume *v = st->volume[i];
        bool used =
            vm_uses_volume(vm, v) || (job_row(kind)->time == TIME_COPY && copy_involves_volume(vm->copy, v));

        /* Skip a volume that this node has lost: a read would hang, and the VM is still allowed to move to
         * another node (D8). */
        if (v->id.current != 0 && used && (v->lost & NODE_BIT(vc->base->cfg.self)) == 0) {
            len += (size_t)snprintf(list + len, sizeof list - len, "%s%s=%llu", len > 0 ? " " : "", v->name,
                                    (unsigned long long)v->id.current);
        }
    }
    if (len > 0) {
        put_cluster_id(vc, VM_PARAM(cluster_id), param);
        params_put(param, VM_PARAM(nonces), "%s", list);
    }
}

/* ---- reading and writing ---- */

static struct volume_check *find_volume_check(const struct volume_checks *vc, const char *name)
{
    for (unsigned i = 0; i < vc->checks; i++) {
        if (strcmp(vc->check[i].name, name) == 0) {
            return &vc->check[i];
        }
    }
    return NULL;
}

static bool verify_agent_is_running(const struct volume_checks *vc, const struct volume *v)
{
    for (const struct run *r = vc->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_VERIFY && strcmp(r->job.subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t nonce_renewal_period_ms(const struct volume_checks *vc)
{
    uint64_t ms = (uint64_t)RENEW_EACH_MS * vc->local->st->volumes;

    return ms > RENEW_MS ? ms : RENEW_MS;
}

/* Runs the agent to write (NONCE_WRITTEN) or read (NONCE_READ) a nonce. `nonce_param_name` names the agent
 * parameter that carries the nonce to write or to wait for. `nonce_param_name` is NULL if this node has read
 * that nonce before: the agent then just reads the volume's current nonce. */
static void run_verify_agent(struct volume_checks *vc, const struct volume *v, enum nonce_step step,
                             uint64_t nonce, const char *nonce_param_name)
{
    struct run *r = run_new(vc->runs, RUN_VERIFY);
    struct params param = {0};

    if (r == NULL) {
        return;
    }
    (void)snprintf(r->job.subject, sizeof r->job.subject, "%s", v->name);
    r->result.num = step;
    r->result.index = nonce;
    volume_checks_put_params(vc, v, NULL, &param);
    if (nonce_param_name != NULL) {
        params_put(&param, nonce_param_name, "%llu", (unsigned long long)nonce);
    }
    params_put(&param, VOLUME_PARAM(node_id), "%u", vc->base->cfg.self);
    if (run_volume_agent(vc->runs, r, v, "verify", VERIFY_MS, &param) != 0) {
        const struct run_result res = {.reason = "the SharedVolume agent could not be started"};

        volume_checks_on_agent_done(vc, r, &res);
    }
}

static void propose_nonce_event(struct volume_checks *vc, const struct volume *v, struct event *e)
{
    e->kind = EV_VOLUME_NONCE;
    e->node = vc->base->cfg.self;
    (void)snprintf(e->subject, sizeof e->subject, "%s", v->name);
    if (propose_event(vc->proposals, e, 0) != 0) {
        base_fail_fatally(
            vc->base,
            "cannot report to the cluster whether this node sees the expected storage for volume '%s'",
            v->name);
    }
}

static void schedule_wakeup_by(struct volume_checks *vc, uint64_t ms)
{
    vc->next_ms = ms < vc->next_ms ? ms : vc->next_ms;
}

static void announce_nonce_if_due(struct volume_checks *vc, const struct volume *v, struct volume_check *c)
{
    uint64_t due_ms =
        nonce_new_round_is_due(v) || c->announce_ms > c->renew_ms ? c->announce_ms : c->renew_ms;
    struct event e;

    if (vc->base->now < due_ms) {
        schedule_wakeup_by(vc, due_ms);
        return;
    }
    c->announce_ms = vc->base->now + ANNOUNCE_MS;
    schedule_wakeup_by(vc, c->announce_ms);
    event_init(&e, EV_VOLUME_NONCE);
    e.num = NONCE_ANNOUNCE;
    propose_nonce_event(vc, v, &e);
    event_fini(&e);
}

static void check_volume_nonce(struct volume_checks *vc, const struct volume *v, struct volume_check *c)
{
    uint32_t self = vc->base->cfg.self;
    uint64_t expected = nonce_expected_by_node(v, self);

    if (verify_agent_is_running(vc, v)) {
        return;
    }
    if ((v->id.unknown & NODE_BIT(self)) != 0 && c->read_ms > vc->base->now + RETRY_MS) {
        c->read_ms = vc->base->now + RETRY_MS;
    }
    if (v->id.writer == self && !v->id.written && c->written != v->id.pending) {
        c->written = c->read = v->id.pending;
        c->read_ms = vc->base->now + 2 * nonce_renewal_period_ms(vc);
        run_verify_agent(vc, v, NONCE_WRITTEN, v->id.pending, VOLUME_PARAM(write_nonce));
    } else if (expected > c->read || vc->base->now >= c->read_ms) {
        const char *key = expected > c->read ? VOLUME_PARAM(await_nonce) : NULL;

        c->read = expected;
        c->read_ms = vc->base->now + 2 * nonce_renewal_period_ms(vc);
        run_verify_agent(vc, v, NONCE_READ, expected, key);
    } else if (nonce_choose_writer_node(v) == self) {
        announce_nonce_if_due(vc, v, c);
    }
    schedule_wakeup_by(vc, c->read_ms);
}

static bool needs_nonce_check(const struct volume_checks *vc, const struct volume *v)
{
    return v != NULL && v->id.has_nonce && !v->removing && (v->online & NODE_BIT(vc->base->cfg.self)) != 0;
}

void volume_checks_run_if_due(struct volume_checks *vc)
{
    const struct state *st = vc->local->st;

    vc->next_ms = NEVER;
    if (vc->base->leaving) { /* hung storage must not delay the daemon's exit (N2) */
        runs_cancel_by_purpose(vc->runs, RUN_VERIFY);
    }
    if (vc->base->leaving || !local_state_may_act(vc->local)) {
        return;
    }
    if (vc->checks < st->volumes) {
        struct volume_check *more = realloc(vc->check, st->volumes * sizeof *more);

        if (more == NULL) {
            base_fail_fatally(vc->base, "out of memory");
            return;
        }
        memset(more + vc->checks, 0, (st->volumes - vc->checks) * sizeof *more);
        vc->check = more;
    }
    vc->checks = st->volumes;
    for (unsigned i = 0; i < st->volumes; i++) {
        const struct volume *v = st->volume[i];
        struct volume_check *c = &vc->check[i];

        if (!needs_nonce_check(vc, v)) {
            c->name[0] = '\0';
            continue;
        }
        if (strcmp(c->name, v->name) != 0) {
            *c = (struct volume_check){.read_ms = vc->base->now + nonce_renewal_period_ms(vc)};
            (void)snprintf(c->name, sizeof c->name, "%s", v->name);
        }
        check_volume_nonce(vc, v, c);
    }
}

uint64_t volume_checks_next_wakeup_ms(const struct volume_checks *vc)
{
    return vc->checks > 0 && local_state_may_act(vc->local) ? vc->next_ms : NEVER;
}

/* For each volume of the VM `vm_name`, makes a check due now: the announcement of a new nonce if
 * `renew_nonce` is true, otherwise a read of the current nonce. */
static void expedite_checks_of_vm_volumes(struct volume_checks *vc, const char *vm_name, bool renew_nonce)
{
    const struct state *st = vc->local->st;
    const struct vm *vm = state_vm(st, vm_name);

    for (unsigned i = 0; vm != NULL && i < vm->disks; i++) {
        const struct volume *v = vm_volume(st, vm->disk[i]);
        struct volume_check *c = v != NULL ? find_volume_check(vc, v->name) : NULL;

        if (c != NULL) {
            *(renew_nonce ? &c->renew_ms : &c->read_ms) = 0;
        }
    }
}

void volume_checks_on_event_applied(struct volume_checks *vc, const struct event *e, const struct applied *a)
{
    struct volume_check *c =
        e->kind == EV_VOLUME_NONCE && a->rc == 0 ? find_volume_check(vc, e->subject) : NULL;
    const struct op *o = e->kind == EV_OP_END && a->rc == 0 ? state_op(vc->local->st, e->id) : NULL;

    if (c != NULL && e->num == NONCE_ANNOUNCE) {
        c->renew_ms = vc->base->now + nonce_renewal_period_ms(vc);
    } else if (c != NULL && e->num == NONCE_WRITTEN) {
        c->announce_ms = 0;
    } else if (o != NULL && (o->kind == OP_STOP || o->kind == OP_SAVE)) {
        /* The VM has stopped writing. Renew the nonce, so that a copy of the storage that lacks the VM's
         * last writes fails the check. */
        expedite_checks_of_vm_volumes(vc, o->subject, true);
    } else if (e->kind == EV_JOB && e->num == JOB_MIGRATE && e->to == vc->base->cfg.self && a->rc == 0) {
        /* A VM is migrating to this node. Read its volumes' nonces now, because no agent of the migration
         * runs here to verify them. */
        expedite_checks_of_vm_volumes(vc, e->subject, false);
    }
}

void volume_checks_read_nonce_soon(struct volume_checks *vc, const struct volume *v)
{
    struct volume_check *c = find_volume_check(vc, v->name);

    if (c != NULL) {
        c->read_ms = 0;
    }
}

/* Completes e from the agent's output. Returns true if the result must be reported to the cluster. */
static bool parse_nonce_result_into_event(struct volume_checks *vc, const struct volume *v,
                                          const struct run_result *res, struct event *e)
{
    bool ran = res->started && !res->timed_out && res->code == 0, wrote = e->num == NONCE_WRITTEN;
    char value[32];

    if (ran && output_find_value(res->output, RESULT_remounted, value, sizeof value)) {
        e->num = NONCE_REMOUNTED;
    } else if (ran && output_find_value(res->output, RESULT_full, value, sizeof value)) {
        e->num = NONCE_FULL;
    } else if (ran && output_find_value(res->output, RESULT_nonce, value, sizeof value)) {
        e->id = number_of(value, 0);
        return wrote || nonce_read_changes_state(v, vc->base->cfg.self, e->index, e->id);
    } else {
        e->num = NONCE_UNKNOWN; /* a failed check never counts as different or lost storage (D9) */
        (void)event_set_text(e, res->reason);
        return wrote || (v->id.unknown & NODE_BIT(vc->base->cfg.self)) == 0;
    }
    return true;
}

void volume_checks_on_agent_done(struct volume_checks *vc, struct run *r, const struct run_result *res)
{
    const struct volume *v = state_volume(vc->local->st, r->job.subject);
    struct volume_check *c = find_volume_check(vc, r->job.subject);

    if (needs_nonce_check(vc, v) && c != NULL && !r->cancelled) {
        if (parse_nonce_result_into_event(vc, v, res, &r->result)) {
            propose_nonce_event(vc, v, &r->result);
        }
        if (r->result.num == NONCE_REMOUNTED) { /* recheck, as the report is rejected during a volume job */
            c->read_ms = vc->base->now + RETRY_MS;
        }
    }
    run_free(vc->runs, r);
}
