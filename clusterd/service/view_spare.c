/* view_spare.c - reports how many nodes can fail, and which VMs could not restart on another node. */
#include "service/view_impl.h"
#include "service/view_fence.h"
#include "service/view_forecast.h"
#include "service/view_host_storage.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "core/placement/impl.h"
#include "core/room/room.h"
#include "core/vm/images.h"
#include "core/vm/readiness.h"
#include "core/volume/host_storage.h"

/* Formats the names of the first few VMs that no node could take after one node loss too many, such as
 * "web1, web2, …". */
static const char *unplaced_vm_names(const struct spare *sp, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (unsigned i = 0; i < sp->without && i < SPARE_NAMED && len < size; i++) {
        len += (size_t)snprintf(out + len, size - len, "%s%s", i ? ", " : "", sp->vm[i]->name);
    }
    if (sp->without > SPARE_NAMED && len < size) {
        (void)snprintf(out + len, size - len, ", …");
    }
    return out;
}

/* Describes which VMs could not restart if one more node failed than the cluster has capacity for. The
 * text is empty if none are known. */
static void describe_unplaced_vms(const struct view *v, const struct spare *sp, char *out, size_t size)
{
    char vms[SPARE_NAMED * (NAME_SIZE + 2) + 8], nodes[400];

    out[0] = '\0';
    if (sp->without > 0) {
        (void)snprintf(out, size, "losing %s would leave %u VM%s with no node to run on: %s",
                       view_names_text(v, sp->lost, nodes, sizeof nodes), sp->without,
                       sp->without == 1 ? "" : "s", unplaced_vm_names(sp, vms, sizeof vms));
    }
}

/* Counts the loss of one node from the forecasts of its VMs. */
static void count_vm_after_takeover(void *ctx, const struct vm_forecast *f)
{
    struct spare *sp = ctx;

    sp->vms++;
    if (f->candidate != 0 || (sp->lost & ~NODE_BIT(f->from)) != 0) {
        return;
    }
    if (sp->without < SPARE_NAMED) {
        sp->vm[sp->without] = f->vm;
    }
    sp->without++;
    sp->lost = NODE_BIT(f->from);
    sp->nodes = 0;
}

static bool compute_spare(const struct view *v, bool by_priority, struct spare *sp)
{
    if (view_takeover_side(v) != 0) { /* the next loss changes the nodes that accept VMs */
        *sp = (struct spare){.nodes = 1};
        return view_forecast_each_crash(v, count_vm_after_takeover, sp) && sp->vms > 0;
    }
    return v->quorate &&
           core_spare_if(v->s, &v->world, &(struct spare_case){.by_priority = by_priority}, sp) == 0 &&
           sp->vms > 0;
}

bool view_spare(const struct view *v, struct spare *sp)
{
    return compute_spare(v, false, sp);
}

unsigned view_spare_nodes(const struct view *v, const struct spare *sp)
{
    uint32_t storage = storage_tolerated_losses(v->s);

    if (view_nodes_with_unprotected_vms(v) != 0) {
        return 0;
    }
    return sp->nodes < storage ? sp->nodes : storage;
}

/* Returns how many nodes can fail without loss of quorum, or UINT_MAX if the view has no journal. */
static unsigned tolerated_node_losses(const struct view *v, const struct journal_status *j)
{
    unsigned spare;

    if (v->journal == NULL || j == NULL) {
        return UINT_MAX;
    }
    spare = view_spare_votes(v, j);
    return spare == 0 && (view_half_goes_on(v) || view_takeover_side(v) != 0) ? 1 : spare;
}

static void append_quorum_caveat(unsigned tolerated_losses, char *text, size_t size)
{
    text_append(text, size, "; however, the cluster loses quorum if it loses %u node%s", tolerated_losses + 1,
                tolerated_losses == 0 ? "" : "s");
}

/* Like view_spare_nodes(), the figures count no more losses than fencing and the storage tolerate. */
static void put_spare_by_priority(const struct view *v, const struct spare *sp, unsigned tolerated_losses,
                                  struct json_object *o)
{
    static const char *const plans[] = {[OPTIMIZE_OFF] = "",
                                        [OPTIMIZE_ASK] = " (after `clusterctl make-room`)",
                                        [OPTIMIZE_AUTO] = " (by making room)"};
    struct json_object *figures = json_object_new_object();
    char text[TEXT_SIZE] = "";
    bool differs = false, exceeds_quorum = false;

    for (enum priority p = PRIO_HIGH; p > PRIO_NONE; p--) {
        unsigned nodes = view_spare_nodes(v, &(struct spare){.nodes = sp->nodes_by_priority[p]});
        bool has_vms = (sp->priorities & 1U << p) != 0;
        size_t len = strlen(text);

        view_put(figures, priority_key(p), has_vms ? json_object_new_int((int)nodes) : NULL);
        if (has_vms) {
            text_format(text + len, sizeof text - len, "%s%s: any %u node%s", len > 0 ? ", " : "",
                        priority_key(p), nodes, nodes == 1 ? "" : "s");
            differs = differs || nodes != view_spare_nodes(v, sp);
            exceeds_quorum = exceeds_quorum || nodes > tolerated_losses;
        }
    }
    text_append(text, sizeof text, "%s", plans[room_mode(v->s)]);
    if (exceeds_quorum) {
        append_quorum_caveat(tolerated_losses, text, sizeof text);
    }
    view_put(o, "spare_nodes_by_priority", figures);
    view_put_text(o, "room_by_priority", differs ? text : NULL);
}

/* Names what would prevent a restart, however much capacity there is. */
static void append_recovery_caveat(const struct view *v, char *text, size_t size)
{
    const node_set failing = view_nodes_with_unprotected_vms(v);
    node_set unfenced = 0;
    char names[150];

    for (node_set left = view_nodes_online(v->s) & ~failing; left != 0; left &= left - 1) {
        const struct node *n = &v->s->node[node_set_first(left)];

        unfenced |=
            !incident_node_can_be_fenced(v->s, n) && view_vms_on(v->s, n->id) > 0 ? NODE_BIT(n->id) : 0;
    }
    view_fence_caveat(v, text + strlen(text), size - strlen(text));
    if (v->s->disarm.index != 0) {
        text_append(text, size, "; no VM restarts while high availability is paused");
    } else if (unfenced != 0) {
        text_append(text, size, "; %s cannot be fenced, so a restart needs an operator",
                    view_names_text(v, unfenced, names, sizeof names));
    }
}

static void describe_spare(const struct view *v, const struct spare *sp, unsigned tolerated_losses,
                           char *text, size_t size)
{
    char without[900];

    describe_unplaced_vms(v, sp, without, sizeof without);
    if (sp->nodes == 0) {
        text_format(text, size, "not enough to fail over the VMs of a lost node%s%s", without[0] ? ": " : "",
                    without);
        view_fence_caveat(v, text + strlen(text), size - strlen(text));
        return;
    }
    text_format(text, size, "enough to restart all VMs after the loss of any %u node%s", sp->nodes,
                sp->nodes == 1 ? "" : "s");
    if (sp->nodes > tolerated_losses) {
        append_quorum_caveat(tolerated_losses, text, size);
    }
    text_append(text, size, "%s%s", without[0] ? "; " : "", without);
    view_storage_caveat(v, tolerated_losses > 0 ? MIN(tolerated_losses, sp->nodes) : sp->nodes,
                        text + strlen(text), size - strlen(text));
    append_recovery_caveat(v, text, size);
}

void view_put_spare(const struct view *v, const struct journal_status *j, struct json_object *o)
{
    const unsigned tolerated_losses = tolerated_node_losses(v, j);
    struct spare sp = {.vms = 0};
    const bool known = compute_spare(v, true, &sp);
    char text[1600] = "";

    if (known) {
        describe_spare(v, &sp, tolerated_losses, text, sizeof text);
    }
    view_put(o, "spare_nodes", known ? json_object_new_int((int)view_spare_nodes(v, &sp)) : NULL);
    view_put_text(o, "room", text);
    put_spare_by_priority(v, &sp, tolerated_losses, o);
}

/* Names a drained node if it could take one of the VMs that lack a node. */
static void suggest_more_capacity(const struct view *v, const struct spare *sp, char hint[TEXT_SIZE])
{
    struct decide d;
    uint32_t node;

    decide_init(&d, v->s, &v->world, NULL);
    node = sp->without == 0 ? node_set_first(explain_resumable_nodes(&d)) : 0;
    for (unsigned i = 0; i < sp->without && i < SPARE_NAMED && node == 0; i++) {
        node = explain_drained_node_for_failover(&d, sp->vm[i]);
    }
    decide_fini(&d);
    if (node != 0) {
        text_format(hint, TEXT_SIZE, "use the capacity of drained node '%s': clusterctl node resume %s",
                    v->s->node[node].name, v->s->node[node].name);
        return;
    }
    text_copy(hint, TEXT_SIZE,
              "bring a node back, stop or shrink VMs, or add a node; as a last resort, exclude a VM from "
              "failover: clusterctl vm set VM priority=none");
}

void view_spare_problem(const struct view *v, struct problems *list)
{
    char without[900], hint[TEXT_SIZE];
    struct spare sp;

    if (v->s->opt.spare_nodes == 0 || !view_spare(v, &sp) ||
        view_spare_nodes(v, &sp) >= v->s->opt.spare_nodes) {
        return;
    }
    if (sp.nodes >= v->s->opt.spare_nodes && view_nodes_with_unprotected_vms(v) != 0) {
        view_fence_caveat(v, without, sizeof without);
        view_put_problem(list, PROBLEM_LOW_FAILOVER_CAPACITY, v->cluster,
                         "repair the failing fence devices; to see them: clusterctl fence list",
                         "the option spare_nodes is %u%s", v->s->opt.spare_nodes, without);
        return;
    }
    if (sp.nodes >= v->s->opt.spare_nodes) {
        view_storage_caveat(v, v->s->opt.spare_nodes, without, sizeof without);
        view_put_problem(list, PROBLEM_LOW_FAILOVER_CAPACITY, v->cluster,
                         "repair the storage, or give it more copies", "the option spare_nodes is %u%s",
                         v->s->opt.spare_nodes, without);
        return;
    }
    describe_unplaced_vms(v, &sp, without, sizeof without);
    suggest_more_capacity(v, &sp, hint);
    view_put_problem(
        list, PROBLEM_LOW_FAILOVER_CAPACITY, v->cluster, hint,
        "the cluster has enough capacity to lose %u node%s, but the option spare_nodes requires %u%s%s",
        sp.nodes, sp.nodes == 1 ? "" : "s", v->s->opt.spare_nodes, without[0] ? ": " : "", without);
}

void view_spare_zone_problem(const struct view *v, struct problems *list)
{
    char without[900], hint[TEXT_SIZE];
    struct spare sp;

    if (v->s->opt.spare_zones == 0 || !v->quorate ||
        core_spare_if(v->s, &v->world, &(struct spare_case){.by_zone = true}, &sp) != 0 || sp.without == 0) {
        return;
    }
    describe_unplaced_vms(v, &sp, without, sizeof without);
    suggest_more_capacity(v, &sp, hint);
    view_put_problem(list, PROBLEM_LOW_FAILOVER_CAPACITY, v->cluster, hint,
                     "the option spare_zones requires enough capacity to lose zone '%s', but %s",
                     v->s->node[node_set_first(sp.lost)].zone, without);
}

static bool any_vm_waits_for_node(const struct state *s)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (s->vm[i]->claims == 0 && s->vm[i]->op == 0 && vm_comes_back(s->vm[i])) {
            return true;
        }
    }
    return false;
}

void view_room_problem(const struct view *v, struct problems *list)
{
    char plan[TEXT_SIZE];
    const struct room_step *step;
    bool displaces = false;
    struct decide d;
    unsigned steps;

    if (!v->quorate || room_mode(v->s) != OPTIMIZE_ASK || !any_vm_waits_for_node(v->s)) {
        return;
    }
    room_propose(&d, v->s, &v->world);
    step = room_steps(&d, &steps);
    for (unsigned i = 0; i < steps; i++) {
        displaces |= step[i].action == ROOM_DISPLACE;
    }
    if (displaces) { /* other plans need no approval */
        room_describe_plan(&d, plan);
        view_put_problem(list, PROBLEM_ROOM_CAN_BE_MADE, v->cluster,
                         "to see the plan and carry it out: clusterctl make-room",
                         "VMs are down for lack of capacity, but %s", plan);
    }
    decide_fini(&d);
}

/* ---- single VMs ---- */

/* The first VMs that would stay down. They are collected, because the forecast's callback must not ask about
 * placement. */
struct restart_problems {
    const struct state *s;
    struct vm_forecast first[VM_PROBLEMS_MAX];
    char why[VM_PROBLEMS_MAX][TEXT_SIZE];
    unsigned count;
};

/* Whether volume-lost, vm-holds-last-copy or vm-tied-to-host already gives the cause. */
static bool has_more_specific_problem(const struct state *s, const struct vm_forecast *f)
{
    node_set hosts;

    for (unsigned i = 0; i < s->volumes; i++) {
        if (view_volume_is_unreachable(s, s->volume[i]) && view_is_on_volume(s, f->vm, s->volume[i])) {
            return true;
        }
    }
    return vm_holds_last_copy_of_image(s, f->vm, NULL) ||
           (vm_is_tied(s, f->vm, &hosts, NULL) && (hosts & ~NODE_BIT(f->from)) == 0);
}

/* An obstacle of the whole node, such as a lack of fencing, has its own problem. */
static void collect_vm_that_would_stay_down(void *ctx, const struct vm_forecast *f)
{
    struct restart_problems *p = ctx;

    if (f->candidate != 0 || (f->no_other_node && p->count >= VM_PROBLEMS_MAX) ||
        has_more_specific_problem(p->s, f)) {
        return;
    }
    if (p->count < VM_PROBLEMS_MAX) {
        text_copy(p->why[p->count], TEXT_SIZE, f->why);
        p->first[p->count] = *f;
        p->first[p->count].why = p->why[p->count];
    }
    p->count++;
}

/* Whether another node could restart the VM if it had more free capacity. */
static bool lacks_only_capacity(const struct decide *d, const struct vm_forecast *f)
{
    return (place_restart_nodes(d, f->vm) & ~place_kept_apart(f->vm) & ~NODE_BIT(f->from)) != 0;
}

static void report_vm_that_would_stay_down(const struct decide *d, const struct vm_forecast *f,
                                           struct problems *list)
{
    const struct node *drained = state_node(d->s, explain_drained_node_for_failover(d, f->vm));
    char hint[TEXT_SIZE];

    if (drained != NULL) {
        explain_suggest_resume(drained, hint);
    } else if (lacks_only_capacity(d, f)) {
        text_format(
            hint, sizeof hint,
            "free capacity on another node: migrate, shrink or stop VMs; or add a node. To see whether "
            "room could be made after the failure: clusterctl explain node %s --if-lost",
            d->s->node[f->from].name);
    } else {
        text_format(hint, sizeof hint, "fix the cause; for details: clusterctl explain vm %s", f->vm->name);
    }
    view_put_problem(list, PROBLEM_VM_CANNOT_FAIL_OVER, f->vm->name, hint,
                     "VM '%s' would stay down if node '%s' failed: %s", f->vm->name, d->s->node[f->from].name,
                     f->why)
        ->follows_absence = lacks_only_capacity(d, f);
}

/* For a VM on the only active node. Reports a drained node that could restart it, and then returns true. */
static bool report_needed_drained_node(const struct decide *d, const struct vm_forecast *f,
                                       struct problems *list)
{
    const struct node *drained = state_node(d->s, explain_drained_node_for_failover(d, f->vm));
    char hint[TEXT_SIZE];

    if (drained == NULL) {
        return false;
    }
    text_format(hint, sizeof hint, "after the maintenance: clusterctl node resume %s", drained->name);
    view_put_problem(list, PROBLEM_DRAINED_NODE_NEEDED, drained->name, hint,
                     "node '%s' is drained, so no node could restart the VMs of node '%s'", drained->name,
                     d->s->node[f->from].name);
    return true;
}

static void report_collected_vms(const struct view *v, const struct restart_problems *p,
                                 struct problems *list)
{
    bool named_drained_node = false;
    struct decide d;

    decide_init(&d, v->s, &v->world, NULL);
    d.forecasts_loss = true;
    for (unsigned i = 0; i < p->count && i < VM_PROBLEMS_MAX; i++) {
        if (!p->first[i].no_other_node) {
            report_vm_that_would_stay_down(&d, &p->first[i], list);
        } else if (!named_drained_node) {
            named_drained_node = report_needed_drained_node(&d, &p->first[i], list);
        }
    }
    decide_fini(&d);
    if (p->count > VM_PROBLEMS_MAX) {
        view_put_problem(list, PROBLEM_MORE_VM_PROBLEMS, v->cluster,
                         "to list those of one node: clusterctl explain node NODE --if-lost",
                         "%u more VMs would stay down if their node failed", p->count - VM_PROBLEMS_MAX)
            ->follows_absence = true;
    }
}

static void report_missing_media(const struct view *v, struct problems *list)
{
    size_t most = problems_count(list) + VM_PROBLEMS_MAX;
    char hint[TEXT_SIZE];

    for (unsigned i = 0; i < v->s->vms && problems_count(list) < most; i++) {
        const struct vm *vm = v->s->vm[i];
        const char *finding = readiness_finding(v->s, vm, FINDING_EMPTY_DRIVE);

        if (finding != NULL) {
            text_format(hint, sizeof hint, "put the file back, or eject it: clusterctl vm media eject %s",
                        vm->name);
            view_put_problem(list, PROBLEM_MEDIUM_MISSING, vm->name, hint,
                             "VM '%s' will have an empty drive at its next start: %s", vm->name, finding);
        }
    }
}

static void report_degraded_nodes(const struct view *v, struct problems *list)
{
    size_t most = problems_count(list) + VM_PROBLEMS_MAX;

    for (unsigned i = 0; i < v->s->vms && problems_count(list) < most; i++) {
        const struct vm *vm = v->s->vm[i];
        const node_set own = vm->readiness.reporters[FINDING_DEGRADED] & vm_claim_set(vm);
        const node_set nodes =
            own != 0 ? own : vm->readiness.reporters[FINDING_DEGRADED] & place_possible(vm);
        char names[TEXT_SIZE];

        if (nodes == 0 || readiness_finding(v->s, vm, FINDING_DEGRADED) == NULL) {
            continue;
        }
        (void)view_names_text(v, nodes, names, sizeof names);
        view_put_problem(list, PROBLEM_VM_DEGRADED, vm->name,
                         own != 0 ? "fix the cause on that host, or migrate the VM to another node"
                                  : "fix the cause; until then, the VM goes there only as a last resort",
                         "VM '%s' %s degraded on %s: %s", vm->name, own != 0 ? "is" : "would be", names,
                         vm->readiness.finding[FINDING_DEGRADED]);
    }
}

void view_restart_problems(const struct view *v, struct problems *list)
{
    struct restart_problems p = {.s = v->s};

    if (view_forecast_each_crash(v, collect_vm_that_would_stay_down, &p) && p.count > 0) {
        report_collected_vms(v, &p, list);
    }
    report_missing_media(v, list);
    report_degraded_nodes(v, list);
}
