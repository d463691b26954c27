/* decide.c - decides which node mounts an exclusive volume, and when to unmount it (D5). */
#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive_move.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/rolling/rolling.h"
#include "core/shutdown/shutdown.h"
#include "core/vm/readiness.h"

#include <string.h>

/* ---- choosing a node for all of the volume's VMs ---- */

static bool vm_on_volume_should_run(const struct vm *vm, const struct volume *v)
{
    return vm_uses_volume(vm, v) && vm->wanted == WANT_RUNNING;
}

/* Returns how many of the volume's VMs fit on the node together. Counts only VMs that should be running;
 * *total_vms receives their total. */
static unsigned count_fitting_vms(const struct decide *d, const struct volume *v, uint32_t node,
                                  unsigned *total_vms)
{
    uint64_t mib = place_free_mib(d, node), huge_mib = d->used.huge_mib[node];
    uint32_t cpus = d->total.cpus[node] > d->used.cpus[node] ? d->total.cpus[node] - d->used.cpus[node] : 0;
    unsigned n = 0;

    *total_vms = 0;
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        bool has_place = (place_occupied(vm) & NODE_BIT(node)) != 0;
        uint64_t idle = node_idle_huge_mib(&d->s->node[node], huge_mib + vm->reserved_huge_mib);

        if (!vm_on_volume_should_run(vm, v)) {
            continue;
        }
        (*total_vms)++;
        if ((place_possible(vm) & vm_hosts(vm) & NODE_BIT(node)) == 0 ||
            (!has_place && (place_need_mib(d->s, vm) + idle > mib || vm->cpus > cpus))) {
            continue;
        }
        mib -= has_place ? 0 : place_need_mib(d->s, vm);
        huge_mib += has_place ? 0 : vm->reserved_huge_mib;
        cpus -= has_place ? 0 : vm->cpus;
        n++;
    }
    return n;
}

/* Leaves out, if possible, the nodes where a VM of the volume might not start or would be degraded. */
static node_set avoid_last_resorts(const struct decide *d, const struct volume *v, node_set nodes)
{
    node_set doubtful = 0, degraded = 0;

    for (unsigned i = 0; i < d->s->vms; i++) {
        if (vm_on_volume_should_run(d->s->vm[i], v)) {
            doubtful |= place_doubtful_nodes(d, d->s->vm[i]);
            degraded |= readiness_degraded_nodes(d, d->s->vm[i]);
        }
    }
    return avoid_if_possible(avoid_if_possible(nodes, doubtful), degraded);
}

/* Returns the node that can run the most of the volume's VMs, with free memory breaking ties, or 0 if `nodes`
 * is empty. Avoids nodes that were lost repeatedly, where the volume failed, or where a VM might not start.
 * *total_vms receives the number of VMs that should run, and *fitting_vms the number that fit on that node.
 */
static uint32_t choose_best_node_for_volume(const struct decide *d, const struct volume *v, node_set nodes,
                                            unsigned *fitting_vms, unsigned *total_vms)
{
    uint32_t best = 0;

    *fitting_vms = *total_vms = 0;
    nodes = avoid_if_possible(nodes, v->failed);
    nodes = avoid_last_resorts(d, v, nodes);
    nodes = avoid_if_possible(nodes, d->unsteady);
    for (node_set left = nodes; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
        unsigned n = count_fitting_vms(d, v, id, total_vms);

        if (best == 0 || n > *fitting_vms ||
            (n == *fitting_vms && place_free_mib(d, id) > place_free_mib(d, best))) {
            best = id;
            *fitting_vms = n;
        }
    }
    return best;
}

/* ---- moving the volume and its VMs off a draining node ---- */

/* Whether the VM does not block the drain: it is off or already leaving, or can be saved or shut down. */
static bool vm_can_leave_drained_node(const struct state *s, const struct vm *vm, const struct op *drain)
{
    const struct op *o = state_op(s, vm->op);

    if (vm->claims == 0 || (o != NULL && o->parent == drain->id)) {
        return true;
    }
    return vm->tries < DRAIN_TRIES &&
           ((strcmp(drain->blocked, "shutdown") == 0 &&
             (!rolling_owns_drain(s, drain) || rolling_may_stop_vm(s, vm))) ||
            (vm->fixed[0] == '\0' && vm->set.migration != MIG_NONE && vm_moves_saved(s, vm)));
}

/* Returns the draining node that the volume can leave with all its VMs, or 0. If a VM cannot leave,
 * *blocking_vm is set to that VM; `blocking_vm` may be NULL. */
static uint32_t draining_node_volume_can_leave(const struct decide *d, const struct volume *v,
                                               const struct vm **blocking_vm)
{
    uint32_t from = v->online != 0 ? (uint32_t)__builtin_ctzll(v->online) + 1 : 0;
    const struct op *drain = from != 0 ? decide_node_op(d, from, OP_DRAIN) : NULL;

    if (drain == NULL || drain->phase != DRAIN_HOST_STAYS) {
        return 0;
    }
    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];

        if (vm_uses_volume(vm, v) && !vm_can_leave_drained_node(d->s, vm, drain)) {
            if (blocking_vm != NULL) {
                *blocking_vm = vm;
            }
            return 0;
        }
    }
    return from;
}

/* Returns the node that can take all of the volume's VMs, or 0. Once a node is reserved for one of the
 * VMs, the others go there too. */
static uint32_t choose_drain_target_for_volume(const struct decide *d, const struct volume *v, uint32_t from)
{
    unsigned most, all;
    uint32_t to;

    for (unsigned i = 0; i < d->s->vms; i++) {
        const struct vm *vm = d->s->vm[i];
        node_set place = vm_uses_volume(vm, v) ? place_occupied(vm) & d->open & ~NODE_BIT(from) : 0;

        if (place != 0) {
            return (uint32_t)__builtin_ctzll(place) + 1;
        }
    }
    to = choose_best_node_for_volume(d, v, d->open & ~NODE_BIT(from), &most, &all);
    return most == all ? to : 0;
}

/* v's group is the set of exclusive volumes that must move with it. Returns one that is not yet mounted on
 * the group's destination node, or NULL. *destination_node receives the destination, or 0. */
static const struct volume *find_group_volume_in_transit(const struct decide *d, const struct volume *v,
                                                         uint32_t *destination_node)
{
    struct volume_group g;

    *destination_node = exclusive_destination_node(d, v);
    volume_group_collect(d->s, *destination_node != 0 ? v : NULL, &g);
    return volume_group_find_unmounted(&g, *destination_node);
}

node_set exclusive_usable_nodes(const struct decide *d, const struct vm *vm, const struct volume *v)
{
    uint32_t from = vm->claims == 1 && v->online == NODE_BIT(vm->claim[0].node)
                        ? draining_node_volume_can_leave(d, v, NULL)
                        : 0;
    uint32_t to = from != 0 ? choose_drain_target_for_volume(d, v, from) : 0;
    const struct op *o = vm_current_migration_op(d->s, vm);

    if (from != 0 && (o == NULL || o->parent == d->s->node[from].op)) {
        return to != 0 ? v->online | NODE_BIT(to) : v->online;
    }
    if (vm->claims == 0 && vm->wanted == WANT_RUNNING) { /* a start now would block the volume's move */
        return find_group_volume_in_transit(d, v, &to) != NULL ? 0 : v->online;
    }
    return v->online | exclusive_allowed_target_nodes(d, vm, v);
}

void exclusive_why_unusable(const struct decide *d, const struct volume *v, uint32_t node,
                            bool *may_be_temporary, char why[TEXT_SIZE])
{
    node_set held = v->held & ~v->online;
    uint32_t to;
    const struct volume *moving = find_group_volume_in_transit(d, v, &to);
    uint32_t holder = node_set_first(moving != NULL ? moving->held : v->held);
    /* Whether the node that may have the volume mounted can still report. If not, the obstacle does not
     * count as temporary (L2). */
    bool answers = holder == 0 || decide_unheard(d, holder) == NULL;
    const struct vm *stays = NULL;

    *may_be_temporary |= moving != NULL && answers;
    if (v->online != 0 && moving != NULL) {
        text_format(why, TEXT_SIZE, "exclusive volume '%s' is moving to node '%s' (D5)", moving->name,
                    decide_node_name(d, to));
        return;
    }
    if (v->online != 0) {
        *may_be_temporary |= draining_node_volume_can_leave(d, v, &stays) != 0 && answers;
        text_format(why, TEXT_SIZE, "exclusive volume '%s' is mounted on node '%s'%s%s%s (D5)", v->name,
                    decide_node_name(d, (uint32_t)__builtin_ctzll(v->online) + 1),
                    stays != NULL ? ", and VM '" : "", stays != NULL ? stays->name : "",
                    stays != NULL ? "' cannot leave that node" : "");
        return;
    }
    *may_be_temporary |= (v->failed & NODE_BIT(node)) == 0 && answers;
    if (held != 0) {
        const char *error = volume_error_on(v, NODE_BIT(node_set_first(held)));

        text_format(why, TEXT_SIZE, "exclusive volume '%s' may still be mounted on node '%s'%s%.200s (D5)",
                    v->name, decide_node_name(d, (uint32_t)__builtin_ctzll(held) + 1), error[0] ? ": " : "",
                    error);
    } else {
        text_format(why, TEXT_SIZE, "volume '%s' is not mounted yet%s%.200s", v->name,
                    v->error[0] ? ": " : "", v->error);
    }
}

/* ---- scheduling mounts and unmounts ---- */

static void emit_volume_job(struct decide *d, const struct volume *v, enum job_kind kind, uint32_t node,
                            const char *why)
{
    struct event *e = decide_emit(d, EV_JOB, "%s", why);

    if (e != NULL) {
        e->num = kind;
        e->node = node;
        text_copy(e->subject, sizeof e->subject, v->name);
    }
}

/* Whether the node can report if the volume is mounted. This includes a joining node, which may stay in
 * that state for a long time if its libvirt does not respond. */
static bool can_report_mounts(const struct decide *d, uint32_t node)
{
    const struct node *n = &d->s->node[node];

    return (n->state == NODE_ONLINE || n->state == NODE_JOINING) &&
           (d->w->present & ~d->w->unstored & NODE_BIT(node)) != 0;
}

/* Handles a node that might have the volume mounted, but has not confirmed that the mount works. Repeats
 * an unconfirmed unmount, and unmounts a failed volume immediately. Otherwise checks whether the volume is
 * mounted. */
static void resolve_uncertain_mount(struct decide *d, const struct volume *v, uint32_t node)
{
    node_set bit = NODE_BIT(node);
    bool unsure = (v->unsure & bit) != 0, ready = decide_ready(d, node);
    bool failed = (v->failed & bit) != 0 && ready; /* a node that is not ready can only check the mount */
    bool stop = (unsure || failed) && exclusive_find_vm_using_volume(d->s, v, node) == NULL;

    if ((v->wait & bit) != 0 && (!stop || unsure)) {
        return;
    }
    if (stop && !ready && !exclusive_may_retry_stop(d->s, v, node)) {
        return;
    }
    if (stop) {
        emit_volume_job(
            d, v, JOB_VOLUME_STOP, node,
            "the volume must be confirmed as unmounted on this node before another node can mount it (D5)");
    } else {
        emit_volume_job(d, v, JOB_VOLUME_LOOK, node,
                        "it is unknown whether the volume is mounted on the node (D5)");
    }
}

/* Collects the nodes where a volume of the group failed to mount, and those that might have one mounted. */
static void collect_failed_and_holding_nodes(const struct volume_group *g, node_set *failed, node_set *held)
{
    *failed = *held = 0;
    for (unsigned i = 0; i < g->volumes; i++) {
        *failed |= g->volume[i]->failed & ~g->volume[i]->online;
        *held |= g->volume[i]->held;
    }
}

/* Returns why the volume must leave the node because of its VMs, or NULL. Volumes that share a VM leave
 * together. */
static const char *why_volume_must_leave_node(const struct decide *d, const struct volume *v, uint32_t node)
{
    uint32_t to = exclusive_destination_node(d, v);
    struct volume_group g;
    node_set failed, held;

    volume_group_collect(d->s, v, &g);
    for (unsigned i = 0; i < g.volumes; i++) {
        if (exclusive_find_vm_using_volume(d->s, g.volume[i], node) != NULL) {
            return NULL;
        }
    }
    if (to != 0) {
        return to != node && decide_ready(d, to)
                   ? "the volume's VMs have left the node, so the volume follows them (D5)"
                   : NULL;
    }
    collect_failed_and_holding_nodes(&g, &failed, &held);
    return (failed & NODE_BIT(node)) != 0 && (d->open & ~failed) != 0
               ? "a VM also needs another exclusive volume, which this node cannot mount"
               : NULL;
}

/* D13: such a VM needs the volume before it can resume and shut down. */
static bool has_vm_on_placeholders(const struct state *s, const struct volume *v)
{
    for (unsigned i = 0; i < s->vms; i++) {
        if (vm_is_on_placeholders(s->vm[i]) && vm_uses_volume(s->vm[i], v)) {
            return true;
        }
    }
    return false;
}

/* Returns why the volume must be unmounted on the node, or NULL if it stays. */
static const char *why_volume_must_unmount(const struct decide *d, const struct volume *v, uint32_t node)
{
    const struct op *drain = decide_node_op(d, node, OP_DRAIN);
    bool goes_down = drain != NULL && drain->phase != DRAIN_HOST_STAYS;

    if (exclusive_find_vm_using_volume(d->s, v, node) != NULL) {
        return NULL;
    }
    if (v->removing) {
        return "the volume is being removed";
    }
    if (shutdown_is_active(d->s) && !has_vm_on_placeholders(d->s, v)) {
        return "the cluster is shutting down, and no VM uses the volume any longer";
    }
    if (exclusive_destination_node(d, v) == node) {
        return NULL; /* VMs that migrated here need the volume before they can resume or leave (D13) */
    }
    return d->s->node[node].mode != MODE_ACTIVE && (drain == NULL || goes_down || d->open != 0)
               ? "the node is being drained, and no VM on it uses the volume any longer"
               : why_volume_must_leave_node(d, v, node);
}

/* Narrows `nodes` to those that suit the exclusive volumes which share a VM with v: nodes where none of
 * them failed, and of these, nodes that may have one mounted. Skips a step that would leave no node. */
static node_set prefer_nodes_of_linked_volumes(const struct decide *d, const struct volume *v, node_set nodes)
{
    struct volume_group g;
    node_set failed, held;

    volume_group_collect(d->s, v, &g);
    collect_failed_and_holding_nodes(&g, &failed, &held);
    nodes &= (nodes & ~failed) != 0 ? ~failed : nodes;
    return (nodes & held) != 0 ? nodes & held : nodes;
}

static void decide_where_to_mount_volume(struct decide *d, const struct volume *v)
{
    node_set nodes = d->open & ~v->wait;
    unsigned most, all;
    char why[TEXT_SIZE];
    uint32_t to = exclusive_destination_node(d, v);

    if (to != 0) {
        if (decide_ready(d, to) && (v->wait & NODE_BIT(to)) == 0 && !node_awaits_key_registration(d->s, to)) {
            emit_volume_job(d, v, JOB_VOLUME_START, to,
                            "no other node has the volume mounted, and its VMs need it on this node (D5)");
        }
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        nodes &= (nodes & NODE_BIT(id)) != 0 && node_awaits_key_registration(d->s, id) ? ~NODE_BIT(id)
                                                                                       : ~(node_set)0;
    }
    to = choose_best_node_for_volume(d, v, prefer_nodes_of_linked_volumes(d, v, nodes), &most, &all);
    if (to != 0) {
        text_format(why, sizeof why,
                    "the volume is not mounted on any node; node '%s' was chosen because it can run %u of "
                    "the volume's %u VMs (D5)",
                    decide_node_name(d, to), most, all);
        emit_volume_job(d, v, JOB_VOLUME_START, to, why);
    }
}

void decide_exclusive_volume_jobs(struct decide *d, const struct volume *v)
{
    for (node_set left = v->held & ~v->busy; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        if (!can_report_mounts(d, id)) {
            continue;
        }
        if ((v->online & NODE_BIT(id)) == 0) {
            resolve_uncertain_mount(d, v, id);
        } else if (decide_ready(d, id) && why_volume_must_unmount(d, v, id) != NULL) {
            emit_volume_job(d, v, JOB_VOLUME_STOP, id, why_volume_must_unmount(d, v, id));
        }
    }
    if (v->held == 0 && v->busy == 0 && !v->removing &&
        (!shutdown_holds_starts(d->s) || has_vm_on_placeholders(d->s, v))) {
        decide_where_to_mount_volume(d, v);
    }
    decide_vms_following_volume(d, v);
}

/* ---- the end of a drain ---- */

/* Writes why the drain must not wait for the volume's unmount on the node (L2), or leaves `failure` alone. */
static void await_unmount(struct decide *d, const struct volume *v, uint32_t node, char failure[TEXT_SIZE])
{
    const struct vm *user = exclusive_find_vm_using_volume(d->s, v, node);
    node_set bit = NODE_BIT(node);
    const char *cause = NULL;

    if ((v->busy & bit) != 0) {
        return;
    }
    if ((v->unsure & v->wait & bit) != 0) {
        cause = volume_error_on(v, bit);
    } else if (decide_unheard(d, node) != NULL) {
        cause = decide_unheard(d, node);
    } else if (user != NULL && user->job == 0 && user->op == 0 && (user->unseen & bit) == 0) {
        cause = user->copy != NULL ? user->copy->error : "";
    } else if (user == NULL && (v->online & bit) != 0 && decide_ready(d, node) &&
               exclusive_destination_node(d, v) != node && why_volume_must_unmount(d, v, node) == NULL) {
        emit_volume_job(d, v, JOB_VOLUME_STOP, node, "the node is being drained, and no VM is left on it");
    }
    if (cause != NULL) {
        text_format(failure, TEXT_SIZE,
                    "exclusive volume '%s' may still be mounted on node '%s'%s%.250s (D5)", v->name,
                    decide_node_name(d, node), cause[0] != '\0' ? ": " : "", cause);
    }
}

bool exclusive_release_drained_node(struct decide *d, uint32_t node, char failure[TEXT_SIZE])
{
    failure[0] = '\0';
    for (unsigned i = 0; i < d->s->volumes; i++) {
        if ((d->s->volume[i]->held & NODE_BIT(node)) != 0) {
            await_unmount(d, d->s->volume[i], node, failure);
        }
    }
    return !node_holds_mounts(d->s, node);
}
