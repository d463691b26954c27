/* decide.c - the coordinator's part of a cluster shutdown and of the cold start after it (N11). */
#include "core/shutdown/shutdown.h"

#include "core/rolling/drill.h"
#include "core/vm/condition.h"
#include "core/vm/images.h"

/* ---- VMs ---- */

static bool is_being_rescued(const struct state *s, const struct vm *vm)
{
    return vm->shutdown.rescue != 0 && state_job(s, vm->shutdown.rescue) != NULL;
}

/* L2: no further attempt would stop the VM. Its host shuts it down before it powers off. */
static bool is_left_to_its_host(const struct state *s, const struct vm *vm)
{
    if (vm->op != 0 || is_being_rescued(s, vm)) {
        return false;
    }
    return vm->shutdown.stops >= SHUTDOWN_STOPS ||
           (vm->shutdown.rescue != 0 && vm_holds_last_copy_of_image(s, vm, NULL));
}

static bool is_in_known_state(const struct decide *d, const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].obs != OBS_UNKNOWN && decide_ready(d, vm->claim[0].node);
}

bool shutdown_will_stop_vm(const struct decide *d, const struct vm *vm)
{
    if (vm->claims == 0 || is_left_to_its_host(d->s, vm)) {
        return false;
    }
    if (!d->s->shutdown.waited) {
        return vm_unheard(d, vm) == 0 && !vm_state_stays_unresolved(vm);
    }
    if (vm->op != 0) {
        return shutdown_owns_op(d->s, state_op(d->s, vm->op)) && is_in_known_state(d, vm);
    }
    return is_in_known_state(d, vm) && !vm->claim[0].half && vm->copy == NULL && vm->abroad == ABROAD_NO &&
           vm->claim[0].placeholders == PLACEHOLDERS_NONE;
}

bool shutdown_ends_launch(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (!shutdown_is_active(d->s) || o == NULL || vm->claims != 0 || vm->open_save.job != 0 ||
        (!op_row(o->kind)->starts && !op_row(o->kind)->moves)) {
        return false;
    }
    decide_op_end(d, o, OPS_CANCELLED, "the cluster is shutting down, so the VM starts afterwards");
    return true;
}

static void rescue_disks(struct decide *d, const struct vm *vm)
{
    struct event *e = decide_emit(d, EV_JOB,
                                  "a disk image was deleted or replaced, so its data is copied to a new file "
                                  "before the VM stops (D11)");

    if (e != NULL) {
        e->num = JOB_RESCUE_DISKS;
        e->node = vm->claim[0].node;
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
}

static void begin_stop(struct decide *d, const struct vm *vm)
{
    const struct shutdown *sd = &d->s->shutdown;
    bool kills = sd->late || vm_is_frozen(vm) || vm == drill_canary(d->s);
    bool saves = vm->shutdown.saves && !kills && vm->wanted == WANT_RUNNING && vm->saved.tag == 0;
    struct event *e = decide_emit_begin(d, vm, saves ? OP_SAVE : OP_STOP, sd->op, vm->claim[0].node, 0,
                                        sd->late ? "the deadline of the cluster shutdown has come"
                                                 : "the cluster is shutting down");

    if (e != NULL && kills) {
        e->flags = EVF_FORCE;
    }
}

static void decide_stop(struct decide *d, const struct vm *vm)
{
    if (is_being_rescued(d->s, vm)) {
        decide_note(d, "the cluster is shutting down; the VM stops once its deleted disks are rescued (D11)");
    } else if (d->s->shutdown.phase != SHUTDOWN_STOPPING || is_left_to_its_host(d->s, vm)) {
        decide_note(d, "the cluster is shutting down; the VM's host stops it before powering off");
    } else if (vm_holds_last_copy_of_image(d->s, vm, NULL)) {
        rescue_disks(d, vm);
    } else if (vm->stops_after[STOPS_WITH_HOST] != NULL && !d->s->shutdown.late) {
        decide_note(d,
                    "the cluster is shutting down; this VM stops after VM '%s', which depends on it "
                    "(start_after)",
                    vm->stops_after[STOPS_WITH_HOST]->name);
    } else {
        begin_stop(d, vm);
    }
}

bool shutdown_decide_vm(struct decide *d, const struct vm *vm)
{
    if (shutdown_is_active(d->s) && vm->claims != 0) {
        decide_stop(d, vm);
        return true;
    }
    if (!shutdown_holds_starts(d->s) || vm->claims != 0) {
        return false;
    }
    if (vm->wanted == WANT_RUNNING) {
        decide_note(d, shutdown_is_active(d->s)
                           ? "the cluster is shutting down; the VM starts when the hosts have booted again"
                           : "the cluster has just started, and waits up to a minute for the other hosts");
    }
    return true;
}

/* ---- hosts ---- */

node_set shutdown_unreachable_hosts(const struct state *s, const struct world *w)
{
    node_set hosts = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        hosts |= s->node[id].id != 0 && node_holds_vms(s, id) ? NODE_BIT(id) : 0;
    }
    return hosts & ~w->present & ~NODE_BIT(w->self);
}

bool shutdown_decide_absent_node(struct decide *d, const struct node *n)
{
    const struct shutdown *sd = &d->s->shutdown;
    struct event *e;

    if ((sd->phase != SHUTDOWN_POWER_OFF && sd->phase != SHUTDOWN_AWAITS_HOSTS) ||
        (sd->hosts & ~d->w->present & NODE_BIT(n->id)) == 0 ||
        (n->state != NODE_ONLINE && n->state != NODE_JOINING) || !shutdown_node_is_empty(d->s, n)) {
        return false;
    }
    e = decide_emit(d, EV_SHUTDOWN_HOST_OFF,
                    "node '%s' had no VMs when the cluster shut down, so it needs no fencing (N11)", n->name);
    if (e != NULL) {
        e->node = n->id;
        e->id = n->session;
    }
    return true;
}

static bool is_joining(const struct decide *d, uint32_t node)
{
    const struct node *n = state_node(d->s, node);

    return n != NULL && n->state == NODE_JOINING && (d->w->present & NODE_BIT(node)) != 0;
}

static node_set nodes_where(const struct decide *d, bool (*holds)(const struct decide *, uint32_t))
{
    node_set nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        nodes |= holds(d, id) ? NODE_BIT(id) : 0;
    }
    return nodes;
}

/* A node that has rebooted leaves `hosts` with its announcement, so until then it counts as not rebooted.
 * If its libvirt hangs, it never gets beyond joining. */
static bool hosts_have_rebooted(const struct decide *d)
{
    const struct shutdown *sd = &d->s->shutdown;
    node_set ready = nodes_where(d, decide_ready) & ~sd->hosts;
    node_set rebooted = ready | (nodes_where(d, is_joining) & ~sd->hosts);

    return ready != 0 && ((d->w->present & sd->hosts) == 0 ||
                          2 * __builtin_popcountll(rebooted) > __builtin_popcountll(sd->members | rebooted));
}

/* ---- phases ---- */

static struct event *emit_step(struct decide *d, enum shutdown_phase phase, const char *why)
{
    struct event *e = decide_emit(d, EV_SHUTDOWN_STEP, "%s", why);

    if (e != NULL) {
        e->id = d->s->shutdown.op;
        e->num = phase;
    }
    return e;
}

/* A host that cannot write its journal learns of no job. It gets the order to power off as a message, and the
 * other hosts then wait for its VMs (shell/cluster/power_off.h). */
static bool awaits_order_by_message(const struct decide *d, uint32_t node)
{
    return d->s->level >= SHUTDOWN_REPORTS_LEVEL && (d->w->unstored & d->w->present & NODE_BIT(node)) != 0;
}

/* Whether the hosts must stay on for this VM, because they may serve its storage. */
static bool waits_for_vm(const struct decide *d, const struct vm *vm)
{
    if (shutdown_will_stop_vm(d, vm) || (vm->claims == 0 && shutdown_owns_op(d->s, state_op(d->s, vm->op)))) {
        return true;
    }
    if (d->s->shutdown.waited || (vm->claims == 1 && awaits_order_by_message(d, vm->claim[0].node))) {
        return false;
    }
    return vm->op != 0 || (vm->claims != 0 && shutdown_node_acts_alone(d->s, vm->claim[0].node));
}

static bool has_work_left(const struct decide *d)
{
    for (unsigned i = 0; i < d->s->vms; i++) {
        if (waits_for_vm(d, d->s->vm[i])) {
            return true;
        }
    }
    for (unsigned i = 0; i < d->s->jobs && !d->s->shutdown.waited; i++) {
        if (shutdown_waits_for_job(d->s, &d->s->job[i]) && !awaits_order_by_message(d, d->s->job[i].node)) {
            return true;
        }
    }
    return false;
}

static bool any_vm_may_run(const struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->claims != 0) {
            return true;
        }
    }
    return false;
}

static void emit_order(struct decide *d)
{
    node_set unreachable = shutdown_unreachable_hosts(d->s, d->w);
    char text[TEXT_SIZE];
    struct event *e =
        emit_step(d, SHUTDOWN_POWER_OFF,
                  unreachable != 0       ? shutdown_describe_unreachable(d->s, unreachable, text)
                  : any_vm_may_run(d->s) ? "the cluster cannot stop the remaining VMs, so their hosts do that"
                                         : "all VMs have stopped");

    if (e != NULL && d->s->level >= SHUTDOWN_REPORTS_LEVEL) {
        e->index = unreachable;
    }
}

static bool is_stuck_joining(const struct decide *d, uint32_t node)
{
    return is_joining(d, node) && (d->w->unstored & NODE_BIT(node)) == 0 && decide_unheard(d, node) != NULL;
}

/* Only a host that has not rebooted shows that the shutdown is still the present. The order also waits for
 * this round's other decisions, such as the alert or the unmount of an exclusive volume (D5). */
static void decide_power_off(struct decide *d)
{
    const struct shutdown *sd = &d->s->shutdown;
    node_set running = nodes_where(d, decide_ready) | (sd->waited ? nodes_where(d, is_stuck_joining) : 0);

    if ((running & sd->hosts) == 0 || has_work_left(d) || (d->out->n > 0 && !sd->waited)) {
        return;
    }
    emit_order(d);
}

static bool any_vm_awaits_restart(const struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        if (vm->shutdown.restarts && vm->wanted == WANT_RUNNING &&
            (vm->op != 0 || vm->claims != 1 || vm->claim[0].obs == OBS_UNKNOWN)) {
            return true;
        }
    }
    return false;
}

void shutdown_decide_phase(struct decide *d)
{
    const struct shutdown *sd = &d->s->shutdown;

    if (sd->phase == SHUTDOWN_NONE) {
        return;
    }
    if (shutdown_is_active(d->s) && hosts_have_rebooted(d)) {
        emit_step(d, SHUTDOWN_AWAITS_HOSTS, "the hosts that have quorum have booted since the shutdown");
    } else if (sd->phase == SHUTDOWN_STOPPING) {
        decide_power_off(d);
    } else if (sd->phase == SHUTDOWN_POWER_OFF && sd->waited) {
        emit_step(d, SHUTDOWN_AWAITS_HOSTS, "the hosts have not powered off within 15 minutes (L2)");
    } else if (sd->phase == SHUTDOWN_AWAITS_HOSTS && (sd->members & ~nodes_where(d, decide_ready)) == 0) {
        emit_step(d, SHUTDOWN_STARTING, "all hosts are back");
    } else if (sd->phase == SHUTDOWN_AWAITS_HOSTS && sd->waited) {
        emit_step(d, SHUTDOWN_STARTING, "the other hosts have not come back in time");
    } else if (sd->phase == SHUTDOWN_STARTING && (sd->waited || !any_vm_awaits_restart(d->s))) {
        emit_step(d, SHUTDOWN_NONE,
                  sd->waited ? "some VMs have not started within startup_grace_ms"
                             : "the VMs are running again");
    }
}
