/* deadline.c - the times that the state waits for, and what follows when they are over (N2, L2). */
#include "common/backoff.h"
#include "core/alert/alert.h"
#include "core/defaults.h"
#include "core/fence/disk_fence.h"
#include "core/fence/lock_release.h"
#include "core/fence/policy.h"
#include "core/guest/guest.h"
#include "core/guest/hook.h"
#include "core/node/hung_libvirt.h"
#include "core/node/losses.h"
#include "core/op/stop_order.h"
#include "core/volume/lost_path.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"
#include "core/room/room.h"
#include "core/shutdown/shutdown.h"

#include <string.h>

#define REPORT_MS       5000 /* a result's way into the journal: repeated, and through a change of coordinators */
#define TRIES_OFTEN     10 /* of a VM, within six minutes; the others … */
#define TRIES_RARE_MS   600000
#define VOLUME_PAUSE_MS 10000  /* before a volume that has failed is started again */
#define KEY_PAUSE_MS    10000  /* before a node tries again to register its key */
#define COPY_PAUSE_MS   600000 /* at most, before files that could not be deleted are tried again */

const char *deadline_key(enum deadline_kind k)
{
    static const char *const keys[] = {[DL_GRACE] = "grace",
                                       [DL_FENCE] = "fence",
                                       [DL_VM] = "vm",
                                       [DL_VOLUME] = "volume",
                                       [DL_JOB] = "job",
                                       [DL_STARTUP] = "startup",
                                       [DL_ARM] = "arm",
                                       [DL_DRAIN] = "drain",
                                       [DL_COPY] = "copy",
                                       [DL_ALERT] = "alert",
                                       [DL_OUTAGE] = "outage",
                                       [DL_STEADY] = "steady",
                                       [DL_ORDER] = "order",
                                       [DL_BOOT] = "boot",
                                       [DL_SELF_FENCE] = "self-fence",
                                       [DL_ENDED] = "ended",
                                       [DL_KEY] = "key",
                                       [DL_LOSS] = "loss",
                                       [DL_LIBVIRT] = "libvirt",
                                       [DL_WAKE] = "wake",
                                       [DL_SCHEDULE] = "schedule",
                                       [DL_ROLLING] = "update",
                                       [DL_TURN] = "guest-cluster",
                                       [DL_RELEASE_HOLD] = "hold",
                                       [DL_RELEASE_RETRY] = "release",
                                       [DL_SHUTDOWN] = "shutdown",
                                       [DL_DEFAULTS] = "defaults",
                                       [DL_REBOOT] = "reboot",
                                       [DL_HOOK] = "hook"};

    return (unsigned)k < sizeof keys / sizeof keys[0] && keys[k] != NULL ? keys[k] : "unknown";
}

/* The pause before a VM's next try, or the next look at it where it could not be seen. Tries never end: what
 * is in their way, say its storage, may be mended. */
static uint32_t vm_pause_ms(const struct vm *vm)
{
    if (vm->unclear_looks == 0 && vm->tries > TRIES_OFTEN) {
        return TRIES_RARE_MS;
    }
    return backoff_ms(2000, vm->unclear_looks != 0 ? vm->unclear_looks : vm->tries + vm->conflicts, 60000);
}

/* The agents that a fence runs after its first: `status` after `off`; and for each further device these two,
 * and a look at one of those before it. Where keys are registered, a look at this node's own. */
static uint32_t fence_more(const struct state *s, const struct job *j)
{
    const struct fence_device *f = state_fence(s, j->subject);
    uint32_t more = 1 + (f != NULL && fence_has_keys(s, f));

    while (f != NULL && (f = state_fence_next(s, j->to, f->level, f->name)) != NULL) {
        more += 3 + fence_has_keys(s, f);
    }
    return more;
}

/*
 * How long the coordinator waits for a job's end: the agent's time, its end, what its executor looks at
 * afterwards, and the report. What it waited in the executor's queue is not in it: nobody should wait twice
 * as long for a node that is silent. A result after that is refused, and the VM looked at (C1).
 */
static uint32_t job_deadline_ms(const struct state *s, const struct job *j)
{
    uint32_t ms = j->timeout_ms + AGENT_END_MS + REPORT_MS;

    if (j->kind == JOB_FENCE) {
        ms += fence_more(s, j) * (j->timeout_ms + AGENT_END_MS);
    } else if (job_row(j->kind)->subject == OF_VM && j->kind != JOB_PROBE) {
        ms += AGENT_LOOK_MS + AGENT_END_MS;
    }
    return ms;
}

/*
 * Storage that is away for hours is away from all nodes: were each to try every ten seconds, that alone would
 * keep a large cluster busy. So the first does, and the others more seldom; once it is there, all follow.
 */
static void volume_deadlines(const struct volume *v, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx)
{
    uint32_t ms = 0;

    for (uint32_t id = 1; id <= NODES_MAX && v->wait != 0; id++) {
        if ((v->wait & NODE_BIT(id)) != 0) {
            ms += VOLUME_PAUSE_MS;
            cb(ctx, &(struct deadline){DL_VOLUME, name_hash(v->name) ^ id, 0, ms});
        }
    }
}

/* D7 */
static void disk_fence_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                                 void *ctx)
{
    node_set waits = 0;

    for (unsigned i = 0; i < s->fences; i++) {
        waits |= s->fence[i]->wait;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && disk_fence_timer_runs(s, n)) {
            cb(ctx, &(struct deadline){DL_ENDED, id, n->loss, node_max_stop_ms(s, n) + ENDED_MARGIN_MS});
        }
        for (unsigned i = 0; i < s->fences && (waits & NODE_BIT(id)) != 0; i++) {
            if ((s->fence[i]->wait & NODE_BIT(id)) != 0) {
                cb(ctx, &(struct deadline){DL_KEY, name_hash(s->fence[i]->name) ^ id, 0, KEY_PAUSE_MS});
            }
        }
    }
}

static void vm_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    unsigned n;
    struct vm *const *timed = state_subset(s, VMS_TIMED, &n);

    for (unsigned i = 0; i < n; i++) {
        const struct vm *vm = timed[i];

        if (vm->wait) {
            cb(ctx, &(struct deadline){DL_VM, name_hash(vm->name), vm->changed, vm_pause_ms(vm)});
        }
        if (vm->copy != NULL && vm->copy->wait) {
            cb(ctx, &(struct deadline){DL_COPY, name_hash(vm->name), vm->copy->tries,
                                       backoff_ms(2000, vm->copy->tries, COPY_PAUSE_MS)});
        }
        turn_list_deadlines(vm, cb, ctx);
        hook_list_deadlines(vm, cb, ctx);
        loss_list_lun_deadline(s, vm, cb, ctx);
        room_list_deadlines(vm, cb, ctx);
        if (vm->op != 0 && (order_find_awaited_dependency(s, NULL, vm) != NULL ||
                            stop_order_holds_op(state_op(s, vm->op)))) {
            cb(ctx, &(struct deadline){DL_ORDER, vm->op, 0, s->opt.start_after_timeout_ms});
        }
    }
}

/* L1: whoever waits at night may shorten the option: then another time is waited for. */
static uint64_t startup_n(const struct state *s)
{
    return LEGACY_BELOW(s, 6) ? 0 : s->opt.startup_grace_ms;
}

void core_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && n->state == NODE_GRACE && !n->stopped && !node_is_isolated(n)) {
            cb(ctx, &(struct deadline){DL_GRACE, id, n->loss, s->opt.restart_grace_ms});
        }
        if (n->id != 0 && n->state == NODE_UNCLEAN && n->armed_ms != 0) {
            cb(ctx, &(struct deadline){DL_SELF_FENCE, id, n->loss, core_takeover_ms(s, n)});
        }
        if (n->id != 0 && n->fence_wait) {
            cb(ctx,
               &(struct deadline){DL_FENCE, id, n->fence_tries, backoff_ms(1000, n->fence_tries, 30000)});
        }
        losses_list_deadlines(s, n, cb, ctx);
        libvirt_list_hang_deadlines(s, n, cb, ctx);
        sleep_list_wake_deadlines(s, n, cb, ctx);
        lock_release_list_deadlines(n, cb, ctx);
    }
    disk_fence_deadlines(s, cb, ctx);
    vm_deadlines(s, cb, ctx);
    schedule_list_deadlines(s, cb, ctx);
    rolling_list_deadlines(s, cb, ctx);
    shutdown_list_deadlines(s, cb, ctx);
    defaults_list_deadlines(s, cb, ctx);
    for (unsigned i = 0; i < s->volumes; i++) {
        uint32_t ms = order_volume_start_delay_ms(s, s->volume[i]);

        volume_deadlines(s->volume[i], cb, ctx);
        loss_for_each_deadline(s, s->volume[i], cb, ctx);
        if (ms != 0) {
            cb(ctx,
               &(struct deadline){DL_BOOT, name_hash(s->volume[i]->name), s->volume[i]->starts_since, ms});
        }
    }
    for (unsigned i = 0; i < s->jobs; i++) {
        if (!s->job[i].orphan) {
            cb(ctx, &(struct deadline){DL_JOB, s->job[i].id, 0, job_deadline_ms(s, &s->job[i])});
        }
    }
    for (unsigned i = 0; i < s->alerts; i++) {
        if (s->alert[i]->wait) {
            uint32_t tries = s->alert[i]->tries;
            uint32_t ms = tries == 0 ? s->opt.mail_interval_ms : backoff_ms(2000, tries, ALERT_PAUSE_MS);

            cb(ctx, &(struct deadline){DL_ALERT, name_hash(s->alert[i]->name), tries, ms});
        }
    }
    if (s->startup) {
        cb(ctx, &(struct deadline){DL_STARTUP, s->term, startup_n(s), s->opt.startup_grace_ms});
    }
    for (unsigned i = 0; i < s->ops && s->node_ops > 0; i++) {
        if (s->op[i].kind == OP_DRAIN && s->op[i].phase == DRAIN_HOST_DOWN && s->op[i].state < OPS_DONE) {
            cb(ctx, &(struct deadline){DL_DRAIN, s->op[i].id, 0, HOST_DOWN_MS});
        }
    }
    if (s->disarm.index != 0 && s->disarm.ms != 0) {
        int64_t gone = s->time_ms - s->disarm.since_ms; /* so that a new coordinator does not begin anew */
        uint32_t left = gone <= 0 ? s->disarm.ms : gone >= s->disarm.ms ? 1 : s->disarm.ms - (uint32_t)gone;

        cb(ctx, &(struct deadline){DL_ARM, s->disarm.index, 0, left});
    }
}

/* ---- they are over ---- */

static int deadline_vm(struct apply *a)
{
    unsigned n;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &n);

    for (unsigned i = 0; i < n; i++) {
        struct vm *vm = timed[i];

        if (vm->changed == a->e->index && name_hash(vm->name) == a->e->id && vm->wait) {
            state_touch(a->s, vm);
            vm->wait = false;
            return 0;
        }
    }
    return reject(a, RC_REFUSED,
                  "the scheduled retry is not needed, because the VM is no longer waiting for it");
}

static int deadline_copy(struct apply *a)
{
    unsigned n;
    struct vm *const *timed = state_subset(a->s, VMS_TIMED, &n);

    for (unsigned i = 0; i < n; i++) {
        struct vm *vm = timed[i];

        if (vm->copy != NULL && vm->copy->wait && vm->copy->tries == a->e->index &&
            name_hash(vm->name) == a->e->id) {
            state_touch(a->s, vm);
            vm->copy->wait = false;
            return 0;
        }
    }
    return reject(
        a, RC_REFUSED,
        "the retry timer is obsolete, because the VM's storage migration is no longer waiting for a retry");
}

static int deadline_volume(struct apply *a)
{
    for (unsigned i = 0; i < a->s->volumes; i++) {
        struct volume *v = a->s->volume[i];

        for (uint32_t n = 1; n <= NODES_MAX; n++) {
            if ((v->wait & NODE_BIT(n)) != 0 && (name_hash(v->name) ^ n) == a->e->id) {
                v->wait &= ~NODE_BIT(n);
                return 0;
            }
        }
    }
    return reject(a, RC_REFUSED,
                  "the retry timer is obsolete, because the volume is no longer waiting for a retry");
}

static int apply_grace_timeout(struct apply *a, struct node *n)
{
    if (n == NULL || n->state != NODE_GRACE || n->loss != a->e->index) {
        return reject(a, RC_REFUSED,
                      "the timer for the node's grace period is obsolete, because clusterd on the node "
                      "is running again");
    }
    node_become(a, n, NODE_UNCLEAN); /* N2 */
    losses_record_node_loss(a, n);
    return 0;
}

static int apply_fence_retry_timeout(struct apply *a, struct node *n)
{
    if (n == NULL || !n->fence_wait || n->fence_tries != a->e->index) {
        return reject(
            a, RC_REFUSED,
            "the retry timer is obsolete, because fencing of the node is no longer waiting for a retry");
    }
    n->fence_wait = false;
    return 0;
}

static int apply_startup_timeout(struct apply *a)
{
    if (a->e->id != a->s->term) {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because a coordinator was elected after it was set");
    }
    if (!LEGACY_BELOW(a->s, 6) && a->e->index != startup_n(a->s)) {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because startup_grace_ms has changed since the timer was set");
    }
    a->s->startup = false;
    return 0;
}

static int apply_pause_timeout(struct apply *a)
{
    if (a->e->id != a->s->disarm.index) {
        return reject(a, RC_REFUSED,
                      "the timer to end a pause of high availability is obsolete, because that pause was "
                      "already ended or replaced");
    }
    memset(&a->s->disarm, 0, sizeof a->s->disarm);
    return 0;
}

int apply_deadline(struct apply *a)
{
    struct node *n = state_node(a->s, (uint32_t)a->e->id);

    switch ((enum deadline_kind)a->e->num) {
    case DL_GRACE:
        return apply_grace_timeout(a, n);
    case DL_FENCE:
        return apply_fence_retry_timeout(a, n);
    case DL_VM:
        return deadline_vm(a);
    case DL_VOLUME:
        return deadline_volume(a);
    case DL_JOB:
        return apply_job_overdue(a);
    case DL_STARTUP:
        return apply_startup_timeout(a);
    case DL_ARM:
        return apply_pause_timeout(a);
    case DL_DRAIN:
        return deadline_drain(a);
    case DL_COPY:
        return deadline_copy(a);
    case DL_ALERT:
        return apply_alert_retry_timeout(a);
    case DL_OUTAGE:
        return apply_outage_grace_timeout(a, n);
    case DL_STEADY:
        return apply_node_stable_timeout(a, n);
    case DL_ORDER:
        return deadline_expire_start_after_wait(a);
    case DL_BOOT:
        return deadline_renew_volume_start_window(a);
    case DL_SELF_FENCE:
        return deadline_self_fence(a);
    case DL_ENDED:
        return apply_vms_stopped_timeout(a);
    case DL_KEY:
        return apply_key_retry_timeout(a);
    case DL_LOSS:
        return deadline_mark_storage_loss_long(a);
    case DL_LIBVIRT:
        return apply_libvirt_hang_timeout(a, n);
    case DL_WAKE:
        return apply_wake_retry_timeout(a);
    case DL_SCHEDULE:
        return apply_scheduled_op_timeout(a);
    case DL_ROLLING:
        return apply_rolling_step_timeout(a);
    case DL_TURN:
        return apply_member_turn_timeout(a);
    case DL_RELEASE_HOLD:
    case DL_RELEASE_RETRY:
        return apply_lock_release_timeout(a, n);
    case DL_SHUTDOWN:
        return apply_shutdown_timeout(a);
    case DL_HOOK:
        return apply_hook_timeout(a);
    case DL_REBOOT:
        return apply_host_reboot_timeout(a);
    case DL_DEFAULTS: /* it only advances the state's time */
        return a->e->id == 0 ? 0 : reject(a, RC_BAD_INPUT, "unknown kind of timer");
    default:
        return reject(a, RC_BAD_INPUT, "unknown kind of timer");
    }
}
