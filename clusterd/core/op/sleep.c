/*
 * sleep.c - powers a node off to save energy, and wakes it again (N7). load/power.c decides when.
 *
 * The node's state (enum node_sleep) passes through these steps:
 * - SLEEP_EMPTYING: a drain with EVF_SLEEP has begun.
 * - SLEEP_OFF: the drained node has got the job to shut its host down, and leaves cleanly (N2).
 * - SLEEP_WAKING: an OP_WAKE operation powers the host on until the node joins.
 * - SLEEP_AWAKE: the node is back.
 *
 * An operator can also use OP_WAKE to power on any other offline node, which stays SLEEP_AWAKE.
 */
#include "core/load/load.h"
#include "core/op/op.h"
#include "core/rolling/drill.h"

#include <string.h>

#define SLEEP_REFUSAL_LEVEL 11

#define WAKE_PAUSE_MS 15000  /* between power-on attempts, which a host ignores while shutting down */
#define WAKE_PAUSED   1u     /* in op->phase: waiting for WAKE_PAUSE_MS */
#define WAKE_SENT     2u     /* in op->phase: a power-on job has succeeded */
#define WAKE_OFFLINE  4u     /* in op->phase: the node was fenced or shut down, and is not asleep */
#define OVERDUE_MS    300000 /* a host that takes longer to join is no longer counted on */

bool fence_switches_outlets(const struct fence_device *f)
{
    static const char *const agents[] = {
        "fence_apc",       "fence_apc_snmp", "fence_cdu",     "fence_cyberpower_ssh", "fence_eaton_snmp",
        "fence_eaton_ssh", "fence_emerson",  "fence_eps",     "fence_epsr2",          "fence_ipdu",
        "fence_lindypdu",  "fence_netio",    "fence_raritan", "fence_raritan_px3",    "fence_tripplite_snmp",
        "fence_wti"};

    for (size_t i = 0; i < sizeof agents / sizeof agents[0]; i++) {
        if (strcmp(f->agent, agents[i]) == 0) {
            return true;
        }
    }
    return false;
}

bool sleep_can_wake(const struct state *s, const struct node *n)
{
    const struct fence_device *f;

    for (uint32_t i = 0; (f = fence_device_after(s, n->id, i)) != NULL; i++) {
        if (LEGACY_BELOW(s, 8) || !fence_switches_outlets(f)) {
            return true;
        }
    }
    return n->sleep.mac[0] != '\0';
}

bool sleep_wake_is_in_doubt(const struct state *s, const struct node *n)
{
    const struct op *o = n->sleep.state == SLEEP_WAKING ? state_op(s, n->op) : NULL;

    return o != NULL && (o->error[0] != '\0' || o->tries >= OVERDUE_MS / WAKE_PAUSE_MS);
}

const char *sleep_describe_node(const struct state *s, const struct node *n)
{
    static const char *const texts[SLEEP_STATES] = {[SLEEP_EMPTYING] = "is going to sleep to save power",
                                                    [SLEEP_OFF] = "is asleep to save power",
                                                    [SLEEP_WAKING] = "is being woken",
                                                    [SLEEP_FAILED] = "could not be woken"};

    return sleep_wake_is_in_doubt(s, n) ? "could not be woken so far" : texts[n->sleep.state];
}

bool sleep_quorum_would_survive_failures(const struct state *s, node_set assumed_running,
                                         node_set assumed_off)
{
    unsigned all = 0, running = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];
        bool runs = n->state == NODE_ONLINE && n->sleep.state == SLEEP_AWAKE;

        all += n->id != 0;
        running += n->id != 0 && (runs || (assumed_running & NODE_BIT(id)) != 0) &&
                   (assumed_off & NODE_BIT(id)) == 0;
    }
    return running >= all / 2 + 1 + (s->opt.spare_nodes > 1 ? s->opt.spare_nodes : 1);
}

static void set_sleep_state(const struct apply *a, struct node *n, enum node_sleep state)
{
    n->sleep.state = state;
    n->sleep.changed_ms = a->e->time_ms;
    state_touch(a->s, NULL);
}

static void return_to_service(const struct apply *a, struct node *n)
{
    set_sleep_state(a, n, SLEEP_AWAKE);
    n->mode = MODE_ACTIVE;
    n->until_boot = false;
}

static bool is_mac_address(const char *text)
{
    for (unsigned i = 0; i < MAC_SIZE - 1; i++) {
        if (text[i] == '\0' || strchr(i % 3 == 2 ? ":" : "0123456789abcdefABCDEF", text[i]) == NULL) {
            return false;
        }
    }
    return text[MAC_SIZE - 1] == '\0';
}

int sleep_set_wake_method(struct apply *a, struct node *n, const char *value)
{
    const char *mac = strcmp(value, "fence") == 0 ? "" : value;

    if (LEGACY_BELOW(a->s, 7)) {
        a->out->rc = refuse_level(&a->out->err, "wake", 7, a->s->level);
        return a->out->rc;
    }
    if (mac == value && !is_mac_address(mac)) {
        return reject(a, RC_USAGE, "wake must be 'fence' or a MAC address such as 52:54:00:12:34:56");
    }
    n->sleep.verified = n->sleep.verified && strcmp(n->sleep.mac, mac) == 0;
    text_copy(n->sleep.mac, sizeof n->sleep.mac, mac);
    return 0;
}

/* ---- going to sleep ---- */

int sleep_begin_node_drain(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    struct op *o;

    if (n == NULL) {
        return a->out->rc;
    }
    if (a->s->opt.power_saving == OPTIMIZE_OFF) {
        (void)reject(a, RC_REFUSED, "power saving is turned off");
        advise(a, "turn it on: clusterctl option set power_saving=ask");
        return RC_REFUSED;
    }
    if (a->s->level >= SLEEP_REFUSAL_LEVEL && rolling_running_op(a->s) != NULL) {
        (void)reject(a, RC_REFUSED, "a %s is running, and needs all nodes", rolling_title(a->s));
        advise(a, "wait for the operation, or cancel it: clusterctl ops cancel %llu",
               (unsigned long long)a->s->rolling.op);
        return RC_REFUSED;
    }
    if (n->state != NODE_ONLINE || n->mode != MODE_ACTIVE || n->op != 0) {
        return reject(a, RC_REFUSED, "node '%s' must be online and active, with no operation in progress",
                      n->name);
    }
    if (!sleep_can_wake(a->s, n)) {
        (void)reject(a, RC_REFUSED, "node '%s' could not be woken, because %s", n->name,
                     fence_device_after(a->s, n->id, 0) == NULL
                         ? "it has no power fence device"
                         : "its fence devices only switch outlets, which stay on after a shutdown");
        advise(a, "add its BMC as a fence device, or use Wake-on-LAN: clusterctl node set %s wake=MAC",
               n->name);
        return RC_REFUSED;
    }
    o = op_begin_node(a, n, OP_DRAIN);
    if (o == NULL) {
        return a->out->rc;
    }
    o->mode = MIG_LIVE;
    text_copy(o->blocked, sizeof o->blocked, "wait");
    n->op = o->id;
    n->mode = MODE_DRAINING;
    n->until_boot = true;
    n->home_later = false;
    set_sleep_state(a, n, SLEEP_EMPTYING);
    return 0;
}

void sleep_handle_drain_end(struct apply *a, struct node *n, const struct op *drain)
{
    for (unsigned i = 0; i < a->s->vms; i++) { /* no VM fails back after power saving */
        a->s->vm[i]->home = a->s->vm[i]->home == n->id ? 0 : a->s->vm[i]->home;
    }
    if (drain->state != OPS_DONE) {
        return_to_service(a, n);
    }
}

static bool node_can_be_powered_off(const struct state *s, const struct node *n)
{
    return n->sleep.state == SLEEP_EMPTYING && n->mode == MODE_DRAINED && n->op == 0 &&
           !node_holds_vms(s, n->id) && !node_holds_mounts(s, n->id) &&
           sleep_quorum_would_survive_failures(s, 0, NODE_BIT(n->id));
}

void sleep_decide_power_off(struct decide *d, const struct node *n)
{
    struct event *e;

    if (n->sleep.state != SLEEP_EMPTYING) {
        return;
    }
    d->nodes_wait = true;
    e = node_can_be_powered_off(d->s, n) && decide_ready(d, n->id) && d->s->disarm.index == 0
            ? decide_emit(d, EV_JOB, "the node is empty, and the other nodes can do without it (N7)")
            : NULL;
    if (e != NULL) {
        e->num = JOB_POWER_OFF;
        e->node = e->to = n->id;
        text_copy(e->subject, sizeof e->subject, n->name);
    }
}

bool is_power_saving_job(enum job_kind kind)
{
    return kind == JOB_POWER_OFF || kind == JOB_POWER_ON || kind == JOB_WAKE_ON_LAN;
}

int sleep_apply_job_start(struct apply *a, enum job_kind kind)
{
    struct node *n = state_node(a->s, kind == JOB_POWER_OFF ? a->e->node : a->e->to);
    struct op *o = state_op(a->s, a->e->id);

    /* The cluster might have come to need the node since the job was decided (N7). */
    if (n == NULL || (kind == JOB_POWER_OFF && !node_can_be_powered_off(a->s, n))) {
        return reject(a, RC_REFUSED,
                      "the node is not powered off, because it is in use or needed for quorum (N7)");
    }
    if (state_add_job(a->s, a->index, kind) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    if (kind == JOB_POWER_OFF) {
        set_sleep_state(a, n, SLEEP_OFF);
    } else if (o != NULL && o->kind == OP_WAKE) {
        o->phase |= WAKE_PAUSED;
    }
    return 0;
}

/* A device that found the power already on has woken nothing. That is expected after a successful attempt,
 * and means nothing before each of the node's devices has had its turn. */
static void handle_power_already_on(struct apply *a, struct op *o, const struct job *j)
{
    if ((o->phase & WAKE_SENT) != 0) {
        o->error[0] = '\0';
    } else if (o->error[0] == '\0' && fence_device_after(a->s, o->node, o->tries + 1) == NULL) {
        text_format(
            o->error, sizeof o->error,
            "fence device '%s' reports that the power is already on: the host is still shutting down, "
            "or the device only switches its outlet",
            j->subject);
    }
}

void sleep_handle_job_end(struct apply *a, const struct job *j, const char *failure)
{
    struct op *o = state_op(a->s, j->op);
    struct node *n = state_node(a->s, j->node);

    /* The host might be shutting down even though the power-off job failed, so the node stays drained
     * until it is woken (N7). */
    if (j->kind == JOB_POWER_OFF && failure != NULL && n != NULL) {
        n->sleep.verified = false;
        text_format(n->error, sizeof n->error, "cannot shut the host down to save power: %.300s", failure);
    }
    if (o != NULL && o == drill_running_op(a->s)) {
        drill_handle_power_on_result(a, failure);
    }
    if (j->kind == JOB_POWER_OFF || o == NULL || o->kind != OP_WAKE || o->state >= OPS_DONE) {
        return;
    }
    if (failure == NULL && !LEGACY_BELOW(a->s, 8) && event_get(a->e, "already_on") != NULL) {
        handle_power_already_on(a, o, j);
    } else {
        o->phase |= failure == NULL ? WAKE_SENT : 0;
        text_copy(o->error, sizeof o->error, failure != NULL ? failure : "");
    }
}

/* ---- waking ---- */

static bool is_power_on_of_offline_node(const struct op *o)
{
    return o != NULL && o->kind == OP_WAKE && (o->phase & WAKE_OFFLINE) != 0;
}

static int begin_power_on_of_offline_node(struct apply *a, struct node *n)
{
    struct op *o;

    if (fence_device_after(a->s, n->id, 0) == NULL && n->sleep.mac[0] == '\0') {
        (void)reject(a, RC_REFUSED, "node '%s' has no power fence device", n->name);
        advise(a, "power the host on manually, or use Wake-on-LAN: clusterctl node set %s wake=MAC", n->name);
        return RC_REFUSED;
    }
    o = op_begin_node(a, n, OP_WAKE);
    if (o == NULL) {
        return a->out->rc;
    }
    o->phase = WAKE_OFFLINE;
    n->op = o->id;
    state_touch(a->s, NULL);
    return 0;
}

static int begin_node_wake(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    struct op *o, *drain;

    if (n == NULL) {
        return a->out->rc;
    }
    /* S3: not an unclean node, whose fencing must first confirm that it is off. */
    if (!LEGACY_BELOW(a->s, 9) && a->e->kind == EV_CMD_NODE_WAKE && n->state == NODE_OFFLINE &&
        n->sleep.state == SLEEP_AWAKE && n->op == 0) {
        return begin_power_on_of_offline_node(a, n);
    }
    if (n->sleep.state != SLEEP_EMPTYING &&
        ((n->sleep.state != SLEEP_OFF && n->sleep.state != SLEEP_FAILED) || n->op != 0)) {
        return reject(a, RC_REFUSED, "node '%s' is not asleep, or is already being woken", n->name);
    }
    o = op_begin_node(a, n, OP_WAKE);
    if (o == NULL) {
        return a->out->rc;
    }
    if (n->sleep.state != SLEEP_EMPTYING) {
        n->op = o->id;
        set_sleep_state(a, n, SLEEP_WAKING);
        return 0;
    }
    drain = state_op(a->s, n->op);
    if (drain != NULL && drain->kind == OP_DRAIN) {
        op_finish(a, drain, OPS_CANCELLED, "the node is needed again");
    }
    return_to_service(a, n);
    op_finish(a, o, OPS_DONE, NULL);
    return 0;
}

void sleep_handle_node_up(struct apply *a, struct node *n, bool new_boot)
{
    const struct op *o = state_op(a->s, n->op);

    if (is_power_on_of_offline_node(o)) {
        op_end_of_node(a, n->id, OP_WAKE, OPS_DONE, NULL);
        return;
    }
    /* Without a new boot ID, only clusterd has restarted, and the host might still be shutting down (N7). */
    if (n->sleep.state == SLEEP_AWAKE || !new_boot) {
        return;
    }
    if (o != NULL && o->kind == OP_WAKE && (o->phase & WAKE_SENT) != 0) {
        n->sleep.verified = true;
    } else if (o != NULL && o->kind == OP_WAKE && o->error[0] != '\0' && !LEGACY_BELOW(a->s, 8)) {
        n->sleep.verified = false; /* somebody else has powered the host on */
    }
    op_end_of_node(a, n->id, OP_WAKE, OPS_DONE, NULL);
    set_sleep_state(a, n, SLEEP_AWAKE); /* its drain lasts only until this boot, so it ends too */
}

/* Handles a wake-up that failed or was cancelled. If it failed and the node is not offline, the host never
 * shut down, so the node is made active again. */
static void handle_node_wake_end(struct apply *a, const struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (n == NULL || o->state == OPS_DONE || n->sleep.state != SLEEP_WAKING) {
        return;
    }
    if (o->state == OPS_CANCELLED) {
        set_sleep_state(a, n, SLEEP_OFF);
        return;
    }
    n->sleep.verified = false;
    if (n->state == NODE_OFFLINE) {
        set_sleep_state(a, n, SLEEP_FAILED);
        text_copy(n->error, sizeof n->error, o->error);
    } else {
        return_to_service(a, n);
    }
}

void sleep_list_wake_deadlines(const struct state *s, const struct node *n,
                               void (*cb)(void *ctx, const struct deadline *d), void *ctx)
{
    const struct op *o = n->id != 0 && n->op != 0 ? state_op(s, n->op) : NULL;

    if (o != NULL && (n->sleep.state == SLEEP_WAKING || is_power_on_of_offline_node(o))) {
        cb(ctx, &(struct deadline){DL_WAKE, o->id, o->tries, WAKE_PAUSE_MS});
    }
}

int apply_wake_retry_timeout(struct apply *a)
{
    struct op *o = state_op(a->s, a->e->id);

    if (o == NULL || o->kind != OP_WAKE || o->state >= OPS_DONE || o->tries != a->e->index) {
        return reject(a, RC_REFUSED, "the timer is obsolete, because its operation no longer waits for it");
    }
    o->tries++;
    o->phase &= ~WAKE_PAUSED;
    return 0;
}

/* Schedules a power-on job. The attempts cycle through the fence devices, because a host with two power
 * supplies needs each of them. */
static void emit_power_on_job(struct decide *d, const struct op *o, const struct node *n)
{
    /* Fencing may have cut the power that Wake-on-LAN needs, so its fence devices are tried first. */
    bool by_lan = n->sleep.mac[0] != '\0' &&
                  !(is_power_on_of_offline_node(o) && fence_device_after(d->s, n->id, o->tries) != NULL);
    const struct fence_device *f = NULL;
    uint32_t devices = 0, executor = d->w->self;
    struct event *e;

    while (!by_lan && fence_device_after(d->s, n->id, devices) != NULL) {
        devices++;
    }
    if (devices > 0) {
        f = fence_device_after(d->s, n->id, o->tries % devices);
        executor = fence_executor(d, f, n->id, o->tries / devices);
    }
    e = (by_lan || f != NULL) && decide_ready(d, executor)
            ? decide_emit(d, EV_JOB, "the node is being woken, and has not joined yet (attempt %u)",
                          o->tries + 1)
            : NULL;
    if (e != NULL) {
        e->num = by_lan ? JOB_WAKE_ON_LAN : JOB_POWER_ON;
        e->node = executor;
        e->to = n->id;
        e->id = o->id;
        text_copy(e->subject, sizeof e->subject, by_lan ? n->sleep.mac : f->name);
    }
}

static void decide_node_wake_step(struct decide *d, const struct op *o)
{
    const struct node *n = state_node(d->s, o->node);
    char why[TEXT_SIZE];

    if (n == NULL ||
        (is_power_on_of_offline_node(o) ? n->state != NODE_OFFLINE : n->sleep.state != SLEEP_WAKING)) {
        decide_op_end(d, o, OPS_FAILED, "the node was lost");
    } else if (op_is_spent(o)) {
        text_format(why, sizeof why, "the node %s within %u minutes%s%.250s",
                    n->state == NODE_OFFLINE ? "did not join" : "did not shut down",
                    op_row(OP_WAKE)->tries * WAKE_PAUSE_MS / 60000, o->error[0] != '\0' ? ": " : "",
                    o->error);
        decide_op_end(d, o, OPS_FAILED, why);
    } else if (n->state == NODE_OFFLINE && (o->phase & WAKE_PAUSED) == 0 && !op_has_job(d->s, o->id)) {
        emit_power_on_job(d, o, n);
    }
}

const struct op_driver op_wake = {.command = EV_CMD_NODE_WAKE,
                                  .begin = begin_node_wake,
                                  .decided = begin_node_wake,
                                  .ended = handle_node_wake_end,
                                  .next = decide_node_wake_step};
