/* decide.c - a round of the coordinator's decisions: who is looked at, and in which order. */
#include "core/alert/alert.h"
#include "core/defaults.h"
#include "core/guest/hook.h"
#include "core/storage_move/copy.h"
#include "core/decide/decide.h"
#include "core/exclusive/exclusive.h"
#include "core/fence/disk_fence.h"
#include "core/guest/mtu.h"
#include "core/volume/lost_path.h"
#include "core/op/disk_change.h"
#include "core/node/start_test.h"
#include "core/op/op.h"
#include "core/op/stop_order.h"
#include "core/placement/impl.h"
#include "core/rolling/rolling.h"
#include "core/room/room.h"
#include "core/site/site.h"
#include "core/vm/last_run.h"
#include "core/vm/power.h"
#include "core/vm/start_queue.h"
#include "core/volume/lock_test.h"
#include "core/shutdown/shutdown.h"
#include "core/upgrade.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void decisions_fini(struct decisions *d)
{
    for (unsigned i = 0; i < d->n; i++) {
        event_fini(&d->e[i]);
    }
    free(d->e);
    memset(d, 0, sizeof *d);
}

void decide_init(struct decide *d, const struct state *s, const struct world *w, struct decisions *out)
{
    memset(d, 0, sizeof *d);
    d->s = s;
    d->w = w;
    d->out = out;
    d->used = s->used;
    d->live_closed = live_migration_excluded_nodes(s);
    d->to_update = rolling_pending_nodes(s);
    d->room_op = room_running_op(s);
    d->mtus_differ = mtus_differ(s);
    d->placed = malloc((s->vms + 1) * sizeof(struct vm *));
    if (d->placed == NULL) {
        d->rc = RC_NO_MEMORY;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = &s->node[id];

        d->no_uplink |= n->id != 0 && n->uplinks.lost[0] != '\0' ? NODE_BIT(id) : 0;
        d->failing_start_test |= start_test_has_failed(s, n) ? NODE_BIT(id) : 0;
        if (n->id != 0 && n->state == NODE_UNCLEAN && decide_unheard(d, id) == NULL) {
            d->fencing |= NODE_BIT(id);
        }
        d->releasing = n->locks.holds_starts ? id : d->releasing;
        if (n->id != 0 && n->mode == MODE_ACTIVE && decide_ready(d, id) && core_ailment(w, id) == NULL) {
            d->open |= NODE_BIT(id);
            d->unsteady |= n->unsteady ? NODE_BIT(id) : (w->slow_disk | w->starved | w->full) & NODE_BIT(id);
            d->total.mib[id] = node_memory_mib(s, n);
            d->total.cpus[id] = node_vcpus(s, n);
        }
    }
    for (unsigned i = 0; i < s->fences && !d->has_keys; i++) {
        d->has_keys = fence_has_keys(s, s->fence[i]);
    }
    order_count_booting_vms_per_volume(s);
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];
        const struct op *o = j->kind == JOB_START ? NULL : state_op(s, j->op); /* that is no move */

        if (job_row(j->kind)->needs == NEEDS_NOWHERE) {
            const struct vm *vm = state_vm(s, j->subject);

            d->starts[j->node]++;
            d->alone |= vm != NULL && vm->nodes_lost_in_start > 0 ? NODE_BIT(j->node) : 0;
        }
        if (o != NULL && (op_row(o->kind)->moves || j->kind == JOB_MIGRATE)) {
            d->leaving[o->kind == OP_STORAGE ? j->node : o->from]++;
            d->arriving[o->kind == OP_STORAGE ? j->to : o->to]++;
        }
    }
    drain_update_forecasts(d);
    stop_order_plan_round(d);
}

void decide_fini(struct decide *d)
{
    room_search_end(d);
    place_forget(d);
}

struct event *decide_emit(struct decide *d, enum event_kind kind, const char *why, ...)
{
    struct event *e;
    va_list ap;

    /* A13: an older node could not read it. */
    if (d->out == NULL || d->rc != 0 || (event_level(kind) > d->s->level && !event_raises_level(kind))) {
        return NULL;
    }
    if (d->out->n == d->out->cap) {
        unsigned cap = d->out->cap ? 2 * d->out->cap : 16;

        e = realloc(d->out->e, cap * sizeof *e);
        if (e == NULL) {
            d->rc = RC_NO_MEMORY;
            return NULL;
        }
        d->out->e = e;
        d->out->cap = cap;
    }
    e = &d->out->e[d->out->n++];
    event_init(e, kind);
    e->origin = d->w->self;
    va_start(ap, why);
    (void)vsnprintf(e->why, sizeof e->why, why, ap);
    va_end(ap);
    return e;
}

void decide_note(struct decide *d, const char *fmt, ...)
{
    va_list ap;

    if (d->out != NULL && !d->noting) {
        return; /* nobody reads it */
    }
    va_start(ap, fmt);
    (void)vsnprintf(d->note, sizeof d->note, fmt, ap);
    va_end(ap);
}

void decide_op_end(struct decide *d, const struct op *o, enum op_state st, const char *why)
{
    struct event *e = decide_emit(d, EV_OP_END, "%s", why);
    char text[TEXT_SIZE];

    if (e != NULL) {
        e->id = o->id;
        e->num = st;
        if (event_set_text(e, st == OPS_DONE ? drain_say_part(d->s, o, why, text) : why) != 0) {
            d->rc = RC_NO_MEMORY;
        }
    }
}

static const char *why_cancelled(const struct decide *d, const struct op *o)
{
    const struct op *drain = op_row(o->kind)->moves ? decide_node_op(d, o->to, OP_DRAIN) : NULL;

    if (shutdown_is_active(d->s)) {
        return "the cluster is shutting down";
    }
    if (drain != NULL && drain->phase != DRAIN_HOST_STAYS && o->to != o->from) {
        return "the target host is shutting down";
    }
    return "cancelled by the operator";
}

void decide_op_failed(struct decide *d, const struct op *o, const char *otherwise)
{
    if (o->cancel) {
        decide_op_end(d, o, OPS_CANCELLED, why_cancelled(d, o));
    } else {
        decide_op_end(d, o, OPS_FAILED, o->error[0] != '\0' ? o->error : otherwise);
    }
}

bool op_is_spent(const struct op *o)
{
    return o->cancel || o->tries >= op_row(o->kind)->tries;
}

void decide_vm_op(struct decide *d, const struct vm *vm, const struct op *o)
{
    if (failback_fails_blocked_migration(d, vm, o) || hook_decide_refusal(d, vm, o)) {
        return;
    }
    if (op_row(o->kind)->driver->next_of_vm != NULL) {
        op_row(o->kind)->driver->next_of_vm(d, vm, o);
    }
}

bool decide_ready(const struct decide *d, uint32_t node)
{
    const struct node *n = state_node(d->s, node);

    return n != NULL && n->state == NODE_ONLINE && n->inventory_term == d->s->term &&
           (d->w->present & ~d->w->unstored & NODE_BIT(node)) != 0 && !node_is_leaving(d->s, n);
}

const char *decide_node_name(const struct decide *d, uint32_t node)
{
    const struct node *n = state_node(d->s, node);

    return n != NULL ? n->name : "none";
}

const struct op *decide_node_op(const struct decide *d, uint32_t node, enum op_kind kind)
{
    const struct node *n = state_node(d->s, node);
    const struct op *o = d->assumed != NULL && d->assumed->node == node ? d->assumed
                         : n != NULL                                    ? state_op(d->s, n->op)
                                                                        : NULL;

    return o != NULL && o->kind == kind && o->state < OPS_DONE ? o : NULL;
}

bool decide_paused(struct decide *d)
{
    const struct disarm *p = &d->s->disarm;

    if (p->index == 0) {
        return false;
    }
    if (shutdown_is_active(d->s)) {
        decide_note(d, "high availability is paused, because the cluster is shutting down (N11)");
        return true;
    }
    decide_note(d, "high availability was paused by %s %s (N4); to resume it, run: clusterctl arm",
                p->by[0] ? p->by : "root", p->ms ? "for a limited time" : "until further notice");
    return true;
}

/* ---- decisions about one VM ---- */

/* The next step of such a VM depends on its volume and on the volume's other VMs, and theirs on it. */
static bool migrates_with_exclusive_volume(const struct state *s, const struct vm *vm)
{
    const struct op *o = state_op(s, vm->op);

    return o != NULL && op_row(o->kind)->moves && vm_exclusive(s, vm) != NULL;
}

struct event *decide_emit_job(struct decide *d, const struct vm *vm, enum job_kind kind, uint32_t node,
                              const char *why)
{
    const struct op *o = state_op(d->s, vm->op);
    char text[TEXT_SIZE];
    struct event *e;

    /* H1, H2, L2: the job would be rejected until the site answers, and that answer is refused while the VM
     * has an operation. */
    if (o != NULL && job_row(kind)->brings_up && vm_waits_for_site(vm, text)) {
        decide_op_failed(d, o, text);
        return NULL;
    }
    /* H1, L1, L2: the VM cannot be resumed before that host has answered, which is not asked while the VM has
     * another operation. A migration would pause or save the VM. */
    if (o != NULL && vm->abroad == ABROAD_GOES &&
        (kind == JOB_RESUME || (op_row(o->kind)->moves && (kind == JOB_MIGRATE || kind == JOB_SAVE)))) {
        text_format(text, sizeof text,
                    "the VM cannot be %s until external host '%s' confirms that the VM did not arrive "
                    "there (H1)",
                    kind == JOB_RESUME ? "resumed" : "migrated", vm->abroad_uri);
        decide_op_failed(d, o, text);
        return NULL;
    }
    if (o != NULL && kind == JOB_START && vm->abroad != ABROAD_NO) { /* H1, L2: it would be rejected */
        text_format(text, sizeof text, "the VM may be running on external host '%s' (H1)", vm->abroad_uri);
        decide_op_failed(d, o, text);
        return NULL;
    }
    if (o != NULL && kind == JOB_START && vm->reverting[0] != '\0') { /* D15, L2: it would be rejected */
        char hint[TEXT_SIZE];

        disk_change_describe_open_revert(vm, text, hint);
        decide_op_failed(d, o, text);
        return NULL;
    }
    if (hook_delays_job(d, vm, kind)) {
        return NULL;
    }
    d->nodes_wait |= migrates_with_exclusive_volume(d->s, vm);
    e = job_row(kind)->since <= d->s->level ? decide_emit(d, EV_JOB, "%s", why) : NULL;
    if (e != NULL) {
        e->num = kind;
        e->node = node;
        e->id = vm->op;
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
    return e;
}

struct event *decide_emit_begin(struct decide *d, const struct vm *vm, enum op_kind kind, uint64_t parent,
                                uint32_t from, uint32_t to, const char *why)
{
    bool known = op_row(kind)->since <= d->s->level;
    struct event *e = known ? decide_emit(d, EV_OP_BEGIN, "%s", why) : NULL;

    if (e != NULL) {
        e->num = kind;
        e->id = parent;
        e->node = from;
        e->to = to;
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
    return e;
}

void decide_emit_vm(struct decide *d, const struct vm *vm, enum event_kind kind, const char *why)
{
    struct event *e = decide_emit(d, kind, "%s", why);

    if (e != NULL) {
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
}

void decide_emit_assign(struct decide *d, const struct vm *vm, uint32_t to, uint64_t op, const char *why)
{
    struct event *e = decide_emit(d, EV_ASSIGN, "%s", why);

    if (e != NULL) {
        e->to = to;
        e->id = op;
        text_copy(e->subject, sizeof e->subject, vm->name);
    }
}

/* ---- the cluster itself, and operations that are no VM's ---- */

static void decide_ops(struct decide *d)
{
    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];

        if (o->state < OPS_DONE && !op_is_scheduled(o) && op_row(o->kind)->driver->next != NULL) {
            op_row(o->kind)->driver->next(d, o);
        }
    }
}

/* ---- a round ---- */

/* Nothing but a fact about this VM, its node, or the operation of one can make it need anything. */
static bool is_settled(const struct decide *d, const struct vm *vm)
{
    const struct node *n = state_node(d->s, vm->claims ? vm->claim[0].node : vm->owner);
    const struct node *home = state_node(d->s, vm->home);

    if (vm->job != 0) {
        return true; /* its end is such a fact */
    }
    if (vm->op != 0 || vm->open_save.job != 0 || vm->abroad != ABROAD_NO || copy_cleanup_is_due(d->s, vm) ||
        (n != NULL && n->op != 0) || (home != NULL && home->op != 0)) {
        return false;
    }
    if (vm->claims == 0) {
        return vm->wanted != WANT_RUNNING && !power_off_is_unfinished(vm);
    }
    return !shutdown_is_active(d->s) && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING &&
           vm->wanted == WANT_RUNNING && !guest_is_reset(vm) && decide_ready(d, vm->claim[0].node) &&
           vm_find_volume_lost_on_node(d->s, vm, vm->claim[0].node) == NULL;
}

bool decide_stuck(const struct decide *d, const struct vm *vm)
{
    /* A drain or a failback asks anew what could become of each. */
    return !d->all && d->s->node_ops == 0 && vm->stuck == d->s->room &&
           (vm->queued == 0 ? !d->replans : start_lacks_slot(d, vm));
}

/* Looks at one VM, and remembers when nothing can be done before there is room or a start is free. */
static void look_at(struct decide *d, struct vm *vm)
{
    unsigned before = d->out->n;

    if (vm->unit == 0 && decide_stuck(d, vm)) {
        return;
    }
    decide_vm(d, vm);
    vm->stuck = 0;
    if (d->out->n == before && d->rc == 0 && !migrates_with_exclusive_volume(d->s, vm) &&
        (vm->unit != 0 ? vm->plan == 0 : vm->queued != 0)) {
        vm->stuck = d->s->room;
    }
    /* Almost any fact can change the capacity that is held during fencing, or a plan that has not begun. */
    if (place_is_deferred(d, vm) || vm->room_planned_on != 0) {
        vm->stuck = 0;
    }
    vm->planned = vm->plan != 0;
}

/* A9: every corosync.conf goes on naming who was removed until all who may have an old one are here. */
static void decide_lists(struct decide *d)
{
    if (d->s->lingering == 0 || state_absent(d->s) != NULL ||
        (d->w->members & ~(d->w->present & d->w->ring)) != 0) {
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        struct event *e = (d->s->lingering & NODE_BIT(id)) != 0
                              ? decide_emit(d, EV_NODE_FORGOTTEN,
                                            "all remaining nodes are online, so the removed node can be "
                                            "dropped from corosync.conf (A9)")
                              : NULL;

        if (e != NULL) {
            e->node = id;
        }
    }
}

/* A12: where it is stays known for as long as its vote may be needed. */
static void decide_witness(struct decide *d)
{
    if (d->s->witness.removing && !d->w->witness) {
        (void)decide_emit(d, EV_WITNESS_REMOVED, "the witness no longer has a vote (A12)");
    }
}

static void look_at_nodes(struct decide *d)
{
    upgrade_decide_level(d);
    decide_lists(d);
    decide_witness(d);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (d->s->node[id].id != 0) {
            decide_node(d, &d->s->node[id]);
            failback_decide_deferred_start(d, &d->s->node[id]);
        }
    }
    for (unsigned i = 0; i < d->s->volumes; i++) {
        decide_volume(d, d->s->volume[i]);
        lock_test_decide(d, d->s->volume[i]);
    }
}

/* Its start is queued, or has begun and may have to be repeated; or it is down during a migration or reboot.
 */
static bool is_starting(const struct state *s, const struct vm *vm)
{
    const struct op *o = vm->queued == 0 && vm->op != 0 ? state_op(s, vm->op) : NULL;

    return vm->queued != 0 ||
           (o != NULL && (o->kind == OP_START ||
                          ((op_row(o->kind)->moves || op_row(o->kind)->restarts) && vm->claims == 0)));
}

static bool has_rank(const struct state *s, const struct vm *vm, unsigned rank)
{
    return vm->unit == 0 && order_priority(vm) == rank / 2 && start_rank(s, vm) == rank;
}

static void look_at_starting(struct decide *d, struct vm *const *vm, unsigned n, unsigned rank)
{
    start_queue_decide(d, rank);
    for (unsigned i = 0; i < n; i++) {
        if (has_rank(d->s, vm[i], rank) && is_starting(d->s, vm[i])) {
            look_at(d, vm[i]);
        }
    }
}

static unsigned unit_rank(const struct decide *d, const struct unit *u)
{
    return 2 * u->priority + start_rank(d->s, u->vm[0]) % 2;
}

/* vm: those to look at, by name. Returns false if it stopped early, because other decisions go first. */
static bool look_at_vms(struct decide *d, struct vm *const *vm, unsigned n)
{
    unsigned seen = START_RANKS; /* starts of this rank and above have been looked at */
    struct place where;

    for (unsigned i = 0; i < n && !d->replans; i++) {
        d->replans = vm[i]->planned || (!decide_stuck(d, vm[i]) && decide_needs_place(d, vm[i], &where));
    }
    if (place_plan(d, vm, n) || decide_definition_fallbacks(d)) {
        return false;
    }
    room_plan_round(d, false);
    for (unsigned i = 0; i < d->units; i++) {
        /* REQ-F6: a VM that is placed now must not take the start slot of one with a higher rank. */
        while (d->unit[i].down && seen > unit_rank(d, &d->unit[i]) + 1) {
            look_at_starting(d, vm, n, --seen);
        }
        for (unsigned k = 0; k < d->unit[i].vms; k++) {
            look_at(d, d->unit[i].vm[k]);
        }
    }
    for (unsigned rank = START_RANKS; rank-- > 0;) { /* REQ-F6 */
        if (rank < seen) {
            start_queue_decide(d, rank);
        }
        for (unsigned i = 0; i < n; i++) {
            if (has_rank(d->s, vm[i], rank) && (rank < seen || !is_starting(d->s, vm[i]))) {
                look_at(d, vm[i]);
            }
        }
    }
    room_decide_begin(d);
    if (d->s->node_ops > 0) {
        decide_ops(d);
    }
    return true;
}

static int decide_only_level(const struct state *s, const struct world *w, struct decisions *out)
{
    struct decide d;

    decide_init(&d, s, w, out);
    upgrade_decide_level(&d);
    decide_fini(&d);
    return d.rc;
}

int core_decide_all(const struct state *s, const struct world *w, struct decisions *out)
{
    struct decide d;

    if (state_awaits_upgrade(s)) {
        return decide_only_level(s, w, out);
    }
    decide_init(&d, s, w, out);
    d.all = true;
    look_at_nodes(&d);
    (void)look_at_vms(&d, s->vm, s->vms);
    decide_new_defaults(&d);
    decide_alert_jobs(&d);
    shutdown_decide_phase(&d);
    decide_fini(&d);
    return d.rc;
}

/* Padding that differs makes a look too many, never one too few. */
static bool looks_anew(const struct state *s, const struct world *w)
{
    static_assert(sizeof *w <= sizeof s->looked, "size");
    return s->look_all || s->looked_term != s->term || memcmp(s->looked, w, sizeof *w) != 0;
}

/* What is settled has not to be looked at again before a fact touches it. */
static void look_less(struct state *s, const struct decide *d)
{
    unsigned n = d->all ? s->vms : s->looks, kept = 0;

    if (d->all) {
        s->looks = 0;
        start_queue_clear(s);
        for (unsigned i = 0; i < n; i++) {
            s->vm[i]->looked_at = false;
            state_look_at(s, s->vm[i], !is_settled(d, s->vm[i]));
        }
        return;
    }
    for (unsigned i = 0; i < n; i++) {
        s->look[i]->looked_at = !is_settled(d, s->look[i]);
        if (s->look[i]->looked_at) {
            s->look[kept++] = s->look[i];
        }
    }
    s->looks = kept;
}

/* The members of a `together` rule are placed as one, and a drain or a failback can affect any start. */
static bool waits_only_for_slot(const struct decide *d, const struct vm *vm)
{
    return vm->queued != 0 && vm->unit == 0 && vm->stuck == d->s->room && d->s->node_ops == 0 &&
           !place_has_rule(vm, RULE_TOGETHER) && start_lacks_slot(d, vm);
}

static void move_waiting_starts_to_queue(struct state *s, const struct decide *d)
{
    unsigned kept = 0;

    for (unsigned i = 0; i < s->looks; i++) {
        struct vm *vm = s->look[i];

        vm->looked_at = !waits_only_for_slot(d, vm) || !start_queue_add(s, vm);
        if (vm->looked_at) {
            s->look[kept++] = vm;
        }
    }
    s->looks = kept;
}

int core_decide(struct state *s, const struct world *w, struct decisions *out)
{
    unsigned before = out->n;
    struct decide d;

    if (state_awaits_upgrade(s)) {
        return decide_only_level(s, w, out);
    }
    decide_init(&d, s, w, out);
    d.all = looks_anew(s, w);
    if (d.all) {
        s->look_all = false;
        s->looked_term = s->term;
        memcpy(s->looked, w, sizeof *w);
    }
    look_less(s, &d);
    if (d.all || s->look_nodes) {
        look_at_nodes(&d);
        d.nodes_wait |= out->n > before; /* what was decided may come to nothing */
    }
    d.start_queue = s->start_queue;
    if (look_at_vms(&d, s->look, s->looks)) {
        move_waiting_starts_to_queue(s, &d);
    }
    s->look_nodes = d.nodes_wait;
    decide_outage_end(&d);
    decide_new_defaults(&d);
    decide_alert_jobs(&d);
    shutdown_decide_phase(&d);
    decide_fini(&d);
    s->look_all = s->look_all || d.rc != 0;
    return d.rc;
}

bool core_report_keeps_decisions(const struct state *s, const struct event *e)
{
    if (event_who(e->kind) != 'F' || s->touched_all || s->look_all || s->node_ops > 0) {
        return false;
    }
    for (unsigned i = 0; i < s->touches; i++) {
        const struct vm *vm = s->touched[i];
        const struct op *o = state_op(s, vm->op);

        if (vm->claims != 1 || vm->claim[0].obs != OBS_RUNNING || vm->wanted != WANT_RUNNING ||
            (o != NULL && o->kind != OP_START)) {
            return false;
        }
    }
    return true;
}
