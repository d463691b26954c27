/* commands.c - begins and joins a cluster shutdown, and refuses other commands meanwhile. */
#include "core/shutdown/shutdown.h"

#include "common/units.h"

#define CANCELLED_WHY "the cluster is shutting down"

/* ---- other work ---- */

/* Starts, stops and short changes finish first. Cancelling a start or stop would change the VM's desired
 * state. */
static void end_other_op(struct apply *a, struct op *o)
{
    const uint64_t finished_now = OP_BIT(OP_DRAIN) | OP_BIT(OP_RESUME) | OP_BIT(OP_TOGETHER) |
                                  OP_BIT(OP_WAKE) | OP_BIT(OP_VOLUME_DRAIN) | OP_BIT(OP_MAKE_ROOM);
    const uint64_t cancelled = OP_BIT(OP_LIVE) | OP_BIT(OP_QUICK) | OP_BIT(OP_STORAGE) | OP_BIT(OP_LEAVE) |
                               OP_BIT(OP_ARRIVE) | OP_BIT(OP_CREATE) | OP_BIT(OP_ROLLING) | OP_BIT(OP_DRILL);

    if ((finished_now & OP_BIT(o->kind)) != 0) {
        op_finish(a, o, OPS_CANCELLED, CANCELLED_WHY); /* nothing is undone: a drained node stays drained */
    } else if ((cancelled & OP_BIT(o->kind)) != 0) {
        op_cancel_if_possible(a, o, CANCELLED_WHY);
    }
}

static void end_other_work(struct apply *a)
{
    for (unsigned i = 0; i < a->s->ops; i++) {
        if (a->s->op[i].state < OPS_DONE && !op_is_scheduled(&a->s->op[i])) {
            end_other_op(a, &a->s->op[i]);
        }
    }
}

/* ---- the command ---- */

/* W3: this entry is the commit that lets the nodes stop their watchdogs. A lost node does not learn of it, so
 * its watchdog still proves that its VMs are gone (W2). */
static void pause_high_availability(struct apply *a)
{
    struct state *s = a->s;

    s->shutdown.earlier = s->disarm;
    s->disarm = (struct disarm){.index = a->index, .since_ms = a->e->time_ms};
    text_copy(s->disarm.by, sizeof s->disarm.by, a->e->by);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && s->node[id].state != NODE_UNCLEAN) {
            node_disarm(a, &s->node[id]);
        }
    }
}

static void mark_vms_for_restart(struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];
        bool runs = vm->wanted == WANT_RUNNING && (vm->claims != 0 || vm->op != 0 || vm->shutdown.restarts);

        vm->shutdown = (struct vm_shutdown){.restarts = runs};
    }
}

static int start_shutdown(struct apply *a)
{
    struct state *s = a->s;
    struct op *o = op_new(a, OP_SHUTDOWN, "");

    if (o == NULL) {
        return a->out->rc;
    }
    op_become(a, o, OPS_RUNNING);
    s->shutdown = (struct shutdown){.op = o->id, .save = (a->e->flags & EVF_SAVE) != 0};
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (s->node[id].id != 0 && s->node[id].state != NODE_OFFLINE) {
            s->shutdown.hosts |= NODE_BIT(id);
        }
    }
    s->shutdown.members = s->shutdown.hosts;
    shutdown_enter_phase(a, SHUTDOWN_STOPPING);
    pause_high_availability(a);
    mark_vms_for_restart(s);
    end_other_work(a);
    return 0;
}

static void shorten_deadline(struct apply *a, uint64_t by_ms)
{
    struct shutdown *sd = &a->s->shutdown;
    int64_t off_ms = a->e->time_ms + (int64_t)by_ms, stop_ms = off_ms - (int64_t)shutdown_reserve_ms(by_ms);

    if (by_ms == 0 || (sd->off_ms != 0 && sd->off_ms <= off_ms)) {
        return;
    }
    sd->stop_ms = sd->off_ms != 0 && sd->stop_ms < stop_ms ? sd->stop_ms : stop_ms;
    sd->off_ms = off_ms;
    sd->since = a->index;
    shutdown_limit_running_jobs(a->s);
}

static int begin_or_join_shutdown(struct apply *a)
{
    uint64_t by_ms = event_get_u64(a->e, "by_ms", 0);

    if (by_ms != 0 && (by_ms < SHUTDOWN_BY_MIN_MS || by_ms > SHUTDOWN_BY_MAX_MS)) {
        return reject(a, RC_USAGE, "the deadline (--by) must be between %s and %s",
                      duration_text(SHUTDOWN_BY_MIN_MS).text, duration_text(SHUTDOWN_BY_MAX_MS).text);
    }
    if (!shutdown_is_active(a->s) && start_shutdown(a) != 0) {
        return a->out->rc;
    }
    a->out->op = a->s->shutdown.op;
    a->s->shutdown.hosts |= NODE_BIT(a->e->origin); /* it may have rebooted since the first command */
    if (a->s->shutdown.phase == SHUTDOWN_STOPPING) {
        shorten_deadline(a, by_ms);
        shutdown_plan_saves(a->s);
    }
    return 0;
}

const struct op_driver op_shutdown = {
    .command = EV_CMD_SHUTDOWN, .begin = begin_or_join_shutdown, .ended = shutdown_handle_end};

/* ---- other commands ---- */

static bool is_allowed_during_shutdown(enum event_kind kind)
{
    static const bool allowed[EV_COUNT] = {
        [EV_CMD_SHUTDOWN] = true,    [EV_CMD_OP_CANCEL] = true,     [EV_CMD_VM_STOP] = true,
        [EV_CMD_VM_SET] = true,      [EV_CMD_OPTION_SET] = true,    [EV_CMD_NODE_CONFIRM_DOWN] = true,
        [EV_CMD_NODE_FENCE] = true,  [EV_CMD_BACKUP_REPORT] = true, [EV_CMD_REPLICA_REPORT] = true,
        [EV_CMD_SITE_REPORT] = true, [EV_CMD_BACKUP_HOOK] = true,
    };

    return allowed[kind];
}

bool shutdown_intercepts_command(struct apply *a)
{
    const struct shutdown *sd = &a->s->shutdown;
    const struct event *e = a->e;
    bool cancels = e->kind == EV_CMD_OP_CANCEL && e->id == sd->op;

    if (!shutdown_is_active(a->s)) {
        return false;
    }
    if (e->kind == EV_CMD_NODE_DRAIN && event_get(e, "until") != NULL) {
        a->out->op = sd->op; /* a host that was told to power off waits for its VMs' turn */
        return true;
    }
    if (sd->phase == SHUTDOWN_POWER_OFF && (cancels || !is_allowed_during_shutdown(e->kind))) {
        (void)reject(a, RC_REFUSED,
                     "the cluster is shutting down, and the hosts have been ordered to power off (N11)");
        advise(a, "the VMs start automatically when the hosts boot again");
        return true;
    }
    if (!is_allowed_during_shutdown(e->kind)) {
        (void)reject(a, RC_REFUSED, CANCELLED_WHY);
        advise(a, "to keep the cluster running: clusterctl ops cancel %llu", (unsigned long long)sd->op);
        return true;
    }
    return false;
}
