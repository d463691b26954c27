/* apply.c - the phases of a cluster shutdown, and the checks that keep VMs off its hosts (N11). */
#include "core/shutdown/shutdown.h"

#include <string.h>

#include "common/units.h"
#include "core/alert/alert.h"
#include "core/storage_move/copy.h"
#include "core/vm/images.h"

#define NAMES_SIZE 110 /* two such lists fit into an operation's warning */

const char *shutdown_phase_text(enum shutdown_phase phase)
{
    static const char *const texts[SHUTDOWN_PHASES] = {
        [SHUTDOWN_NONE] = "finished",
        [SHUTDOWN_STOPPING] = "stopping the VMs",
        [SHUTDOWN_POWER_OFF] = "powering off the hosts",
        [SHUTDOWN_AWAITS_HOSTS] = "waiting for the other hosts to boot",
        [SHUTDOWN_STARTING] = "starting the VMs again",
    };

    return texts[phase];
}

void shutdown_enter_phase(struct apply *a, enum shutdown_phase phase)
{
    struct shutdown *sd = &a->s->shutdown;
    bool was_active = shutdown_is_active(a->s);

    sd->phase = phase;
    sd->since = a->index;
    sd->waited = false;
    if (was_active && !shutdown_is_active(a->s)) {
        a->s->disarm = sd->earlier;
    }
    state_touch(a->s, NULL);
}

/* ---- the result ---- */

static bool was_killed(const struct vm *vm, node_set hosts)
{
    (void)hosts;
    return vm->shutdown.killed;
}

static bool may_run_on(const struct vm *vm, node_set hosts)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if ((hosts & NODE_BIT(vm->claim[i].node)) != 0) {
            return true;
        }
    }
    return false;
}

struct names {
    char text[NAMES_SIZE];
    unsigned more; /* those that did not fit */
};

static void add_name(struct names *names, const char *name)
{
    size_t len = strlen(names->text);

    if (names->more > 0 || len + strlen(name) + sizeof ", " > sizeof names->text) {
        names->more++;
    } else {
        text_format(names->text + len, sizeof names->text - len, "%s%s", len > 0 ? ", " : "", name);
    }
}

/* Appends "LABEL: a, b and 3 more" to `out`, unless there are no names. */
static void append_names(const struct names *names, const char *label, char *out, size_t size)
{
    if (names->text[0] != '\0') {
        text_format(out + strlen(out), size - strlen(out), "%s%s: %s", out[0] != '\0' ? "; " : "", label,
                    names->text);
    }
    if (names->more > 0) {
        text_format(out + strlen(out), size - strlen(out), " and %u more", names->more);
    }
}

static void append_vm_names(const struct state *s, bool (*matches)(const struct vm *vm, node_set hosts),
                            node_set hosts, const char *label, char *out, size_t size)
{
    struct names names = {.more = 0};

    for (unsigned i = 0; i < s->vms; i++) {
        if (matches(s->vm[i], hosts)) {
            add_name(&names, s->vm[i]->name);
        }
    }
    append_names(&names, label, out, size);
}

const char *shutdown_describe_unreachable(const struct state *s, node_set hosts, char out[TEXT_SIZE])
{
    struct names names = {.more = 0};

    for (node_set left = hosts; left != 0; left &= left - 1) {
        add_name(&names, s->node[node_set_first(left)].name);
    }
    out[0] = '\0';
    append_names(&names, "these hosts cannot be reached", out, TEXT_SIZE);
    append_vm_names(s, may_run_on, hosts, "they may still run these VMs", out, TEXT_SIZE);
    return out;
}

/* Returns the unreachable hosts that an order to power off names. */
static node_set hosts_missed_by_order(const struct apply *a)
{
    bool is_order = a->e->kind == EV_SHUTDOWN_STEP && a->e->num == SHUTDOWN_POWER_OFF;

    return is_order && a->s->level >= SHUTDOWN_REPORTS_LEVEL ? a->e->index : 0;
}

void shutdown_handle_vm_op_end(const struct state *s, struct vm *vm, const struct op *o)
{
    bool stops = o->kind == OP_STOP && o->state == OPS_DONE && o->job_ms != 0;

    if (shutdown_is_active(s) && o->state == OPS_CANCELLED) {
        vm->error[0] = '\0'; /* the VM has not failed */
    }
    if (!shutdown_owns_op(s, o)) {
        vm->shutdown.restarts = vm->shutdown.restarts && vm->wanted == WANT_RUNNING &&
                                (shutdown_is_active(s) || o->kind != OP_START || o->state != OPS_DONE);
        return;
    }
    /* A save that has only discovered a deleted image is repeated after the rescue (D11). */
    vm->shutdown.saves =
        vm->shutdown.saves && vm->shutdown.rescue == 0 && vm_holds_last_copy_of_image(s, vm, NULL);
    vm->shutdown.stops += o->kind == OP_STOP;
    vm->shutdown.killed = stops && (o->warning[0] != '\0' || (o->flags & EVF_FORCE) != 0);
}

void shutdown_handle_end(struct apply *a, const struct op *o)
{
    struct op *own = state_op(a->s, o->id);

    append_vm_names(a->s, was_killed, 0, "these VMs were killed", own->warning, sizeof own->warning);
    if (a->s->shutdown.phase == SHUTDOWN_POWER_OFF) {
        append_vm_names(a->s, may_run_on, ~hosts_missed_by_order(a), "these VMs are left to their hosts",
                        own->warning, sizeof own->warning);
    } else if (a->s->shutdown.phase == SHUTDOWN_STOPPING) {
        shutdown_enter_phase(a, SHUTDOWN_STARTING);
    }
}

/* ---- steps ---- */

static bool step_is_possible(const struct shutdown *sd, uint64_t next)
{
    if (next == SHUTDOWN_AWAITS_HOSTS && sd->phase == SHUTDOWN_STOPPING) {
        return true; /* the power failed before the order was committed */
    }
    return sd->phase != SHUTDOWN_NONE && next == (sd->phase + 1) % SHUTDOWN_PHASES;
}

/* The order also covers the hosts that have rebooted during the shutdown, and are present in this term. */
static void order_power_off(struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        if (n->id != 0 && (n->state == NODE_ONLINE || n->state == NODE_JOINING)) {
            s->shutdown.hosts |= NODE_BIT(id);
        }
    }
    s->shutdown.members |= s->shutdown.hosts;
}

static void forget_shutdown(struct state *s)
{
    s->shutdown = (struct shutdown){.phase = SHUTDOWN_NONE};
    for (unsigned i = 0; i < s->vms; i++) {
        struct vm *vm = s->vm[i];
        bool runs = vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING && vm->op == 0;

        vm->shutdown = (struct vm_shutdown){.restarts = vm->shutdown.restarts && !runs};
    }
}

int apply_shutdown_step(struct apply *a)
{
    const struct event *e = a->e;
    struct op *o = state_op(a->s, a->s->shutdown.op);

    if (e->id != a->s->shutdown.op || !step_is_possible(&a->s->shutdown, e->num)) {
        return reject(a, RC_REFUSED, "the cluster shutdown was cancelled, or has already passed this step");
    }
    shutdown_enter_phase(a, (enum shutdown_phase)e->num);
    if (e->num == SHUTDOWN_POWER_OFF) {
        order_power_off(a->s);
    }
    if (o != NULL && o->state < OPS_DONE && hosts_missed_by_order(a) != 0) {
        char why[TEXT_SIZE];

        op_finish(a, o, OPS_FAILED, shutdown_describe_unreachable(a->s, hosts_missed_by_order(a), why));
    } else if (o != NULL && o->state < OPS_DONE) {
        op_finish(a, o, e->num == SHUTDOWN_POWER_OFF ? OPS_DONE : OPS_FAILED,
                  "the hosts lost quorum or power before all VMs were recorded as stopped");
    }
    if (e->num == SHUTDOWN_NONE) {
        forget_shutdown(a->s);
    }
    return 0;
}

bool shutdown_node_is_empty(const struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm_claim(vm, n->id) != NULL || (vm->unseen & NODE_BIT(n->id)) != 0) {
            return false;
        }
    }
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].node == n->id && s->job[i].kind != JOB_ALERT && shutdown_waits_for_job(s, &s->job[i])) {
            return false;
        }
    }
    return copy_find_vm_with_agent_on(s, n->id) == NULL && !node_holds_mounts(s, n->id);
}

/* N2: the shutdown stands in for the announcement that a host can no longer commit once quorum is gone. */
int apply_shutdown_host_off(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);

    if (n == NULL || !shutdown_holds_starts(a->s) || n->session != a->e->id ||
        (n->state != NODE_ONLINE && n->state != NODE_JOINING) || !shutdown_node_is_empty(a->s, n)) {
        return reject(a, RC_REFUSED,
                      "node %u has rejoined or is not empty, so it does not count as off (N11)", a->e->node);
    }
    node_down(a, n, false);
    return 0;
}

/* The entry is for the audit trail. It may be committed only when the other hosts have booted again. */
int apply_power_off_failure(struct apply *a)
{
    (void)a;
    return 0;
}

/* ---- operations and jobs ---- */

int shutdown_check_op(struct apply *a, enum op_kind kind)
{
    bool stops = (kind == OP_STOP || kind == OP_SAVE) && a->s->shutdown.phase == SHUTDOWN_STOPPING;

    if (shutdown_is_active(a->s) && !stops) {
        return reject(a, RC_REFUSED, "the cluster is shutting down, so VM '%s' can only be stopped (N11)",
                      a->e->subject);
    }
    return 0;
}

/* While the VMs stop, an interrupted migration may still have to resume or restore its VM (S6). */
int shutdown_check_job(struct apply *a, enum job_kind kind)
{
    const struct job_row *row = job_row(kind);
    bool places_vm = row->brings_up || row->enters != ENTERS_NOTHING;

    if ((shutdown_is_active(a->s) && (kind == JOB_START || kind == JOB_MIGRATE)) ||
        (a->s->shutdown.phase == SHUTDOWN_POWER_OFF && places_vm)) {
        return reject(a, RC_REFUSED, "the cluster is shutting down, so VM '%s' is not started or moved (N11)",
                      a->e->subject);
    }
    return 0;
}

int shutdown_apply_rescue_job(struct apply *a)
{
    struct vm *vm = state_vm(a->s, a->e->subject);

    if (vm == NULL || a->s->shutdown.phase != SHUTDOWN_STOPPING || vm->shutdown.rescue != 0 ||
        !vm_holds_last_copy_of_image(a->s, vm, NULL)) {
        return reject(a, RC_REFUSED, "the disks of VM '%s' no longer need to be rescued", a->e->subject);
    }
    if (state_add_job(a->s, a->index, JOB_RESCUE_DISKS) == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    vm->shutdown.rescue = a->index;
    return 0;
}

/* ---- alerts ---- */

static void announce_shutdown(const struct apply *a, struct notice *n)
{
    const struct shutdown *sd = &a->s->shutdown;

    n->classes = ALERT_QUORUM | ALERT_PROBLEM;
    n->good = false;
    text_format(n->text, sizeof n->text,
                "the cluster is shutting down; all VMs stop, and all hosts power off%s%s",
                sd->off_ms != 0 ? " within " : "",
                sd->off_ms != 0 ? duration_text(sd->off_ms - a->e->time_ms).text : "");
}

/* Hosts leave and return, and VMs start again. */
static bool is_expected(const struct state *s, const struct op *vm_op, const struct notice *n)
{
    if ((n->classes & ALERT_PROBLEM) != 0) {
        return false;
    }
    return shutdown_is_active(s) || (n->classes & ~(ALERT_NODE | ALERT_QUORUM)) == 0 ||
           (vm_op != NULL && vm_op->kind == OP_START && vm_op->recovery);
}

void shutdown_filter_notice(const struct apply *a, const struct op *vm_op, struct notice *n)
{
    const struct shutdown *sd = &a->s->shutdown;

    if (sd->phase == SHUTDOWN_NONE) {
        return;
    }
    if (sd->op == a->index) {
        announce_shutdown(a, n);
    } else if (sd->phase == SHUTDOWN_POWER_OFF || shutdown_owns_op(a->s, vm_op) ||
               is_expected(a->s, vm_op, n)) {
        n->classes = 0;
    }
}
