/* placement.c - one VM: what rules a node out, and which of the others is best (REQ-P1: with its reasons). */
#include "core/age.h"
#include "core/fence/disk_fence.h"
#include "core/exclusive/exclusive.h"
#include "core/guest/guest.h"
#include "core/node/start_test.h"
#include "core/node/zone.h"
#include "core/op/op.h"
#include "core/placement/impl.h"
#include "core/placement/rating.h"
#include "core/vm/images.h"
#include "core/vm/processor.h"
#include "core/vm/readiness.h"
#include "core/rolling/drill.h"
#include "core/volume/volume_identity.h"
#include "core/volume/luns.h"

#include <string.h>

#include "common/units.h"

#define CRASHES_THERE 2 /* of a VM, within its window */
#define HOST_ENDS_MS  600000

/* ---- room ---- */

uint64_t place_free_mib(const struct decide *d, uint32_t node)
{
    return d->used.mib[node] < d->total.mib[node] ? d->total.mib[node] - d->used.mib[node] : 0;
}

uint64_t place_need_mib(const struct state *s, const struct vm *vm)
{
    return vm->memory_mib + s->opt.vm_overhead_mib;
}

/* The node's huge pages that stay idle with the VM there. */
static uint64_t idle_huge_mib(const struct state *s, const struct usage *u, const struct vm *vm,
                              uint32_t node)
{
    bool counted = (place_occupied(vm) & NODE_BIT(node)) != 0;

    if (s->node[node].hugepages_mib == 0) {
        return 0;
    }
    return node_idle_huge_mib(&s->node[node], u->huge_mib[node] + (counted ? 0 : vm_huge_mib(vm)));
}

/* What is free for this VM: what is kept for it there is its own. */
static uint64_t own_free_mib(const struct state *s, const struct usage *u, const struct vm *vm, uint32_t node)
{
    uint64_t total = node_memory_mib(s, &s->node[node]), used = u->mib[node];

    used += (place_occupied(vm) & NODE_BIT(node)) != 0 ? -place_need_mib(s, vm) : u->held.mib[node];
    used += idle_huge_mib(s, u, vm, node);
    return used < total ? total - used : 0;
}

static uint32_t own_free_vcpus(const struct state *s, const struct usage *u, const struct vm *vm,
                               uint32_t node)
{
    uint32_t total = node_vcpus(s, &s->node[node]), used = u->cpus[node];

    used += (place_occupied(vm) & NODE_BIT(node)) != 0 ? -vm->cpus : u->held.cpus[node];
    return total == UINT32_MAX ? total : used < total ? total - used : 0;
}

bool place_within_vm_limit(const struct state *s, uint32_t vms)
{
    return vms <= NODE_VMS_MAX || LEGACY_BELOW(s, 8);
}

static enum place_bar barred(const struct state *s, const struct usage *u, const struct vm *vm, uint32_t node,
                             bool alone, char why[TEXT_SIZE])
{
    const struct node *n = &s->node[node];
    uint64_t need = place_need_mib(s, vm), mib = own_free_mib(s, u, vm, node);
    uint32_t cpus = own_free_vcpus(s, u, vm, node);

    if (place_rules_bar(s, vm, node, alone, why)) {
        return BAR_RULE;
    }
    if (vm_claim(vm, node) != NULL) {
        return BAR_NONE; /* it is there */
    }
    if (mib < need) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE,
                        "not enough memory: the VM needs %s (including %s overhead), but the node has %s "
                        "free (%s in total)",
                        mib_text(need).text, mib_text(s->opt.vm_overhead_mib).text, mib_text(mib).text,
                        mib_text(node_memory_mib(s, n)).text);
        }
        if (why != NULL && idle_huge_mib(s, u, vm, node) > 0) {
            size_t len = strlen(why);

            text_format(why + len, TEXT_SIZE - len, "; another %s is reserved as huge pages",
                        mib_text(idle_huge_mib(s, u, vm, node)).text);
        }
        return BAR_ROOM;
    }
    if (cpus < vm->cpus) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE,
                        "not enough vCPUs: the VM needs %u, but the node has %u free (%u in total: %u CPUs, "
                        "cpu_overcommit_percent=%u)",
                        vm->cpus, cpus, node_vcpus(s, n), n->cpus, s->opt.cpu_overcommit_percent);
        }
        return BAR_ROOM;
    }
    if (!place_within_vm_limit(s, u->vms[node] + ((place_occupied(vm) & NODE_BIT(node)) == 0))) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE, "the node already has %d VMs, which is the limit", NODE_VMS_MAX);
        }
        return BAR_ROOM;
    }
    return BAR_NONE;
}

enum place_bar place_barred(const struct state *s, const struct usage *u, const struct vm *vm, uint32_t node,
                            char why[TEXT_SIZE])
{
    return barred(s, u, vm, node, false, why);
}

/* L1: a VM is ended to start elsewhere only where there is room beside those that are being ended for that
 * already: one of them if there is not, else NULL. Nobody else waits for them: they still run. */
static const struct vm *ended_for_it(const struct decide *d, const struct vm *vm, uint32_t node)
{
    const struct vm *last = NULL;
    struct usage u = d->used;

    for (unsigned i = 0; i < d->s->ops; i++) {
        const struct op *o = &d->s->op[i];
        const struct vm *ended =
            o->kind == OP_STOP && o->to == node && o->state < OPS_DONE ? state_vm(d->s, o->subject) : NULL;

        if (ended != NULL) {
            u.mib[node] += place_need_mib(d->s, ended);
            u.huge_mib[node] += ended->reserved_huge_mib;
            u.cpus[node] += ended->cpus;
            last = ended;
        }
    }
    return last != NULL && barred(d->s, &u, vm, node, true, NULL) == BAR_ROOM ? last : NULL;
}

/* ---- one VM ---- */

/* C6: where it goes on from its saved state; its disks may all be elsewhere, for block devices hold no files.
 */
static const struct volume *volume_saved_on(const struct state *s, const struct vm *vm)
{
    return vm_is_saved(vm) ? vm_volume(s, vm->saved.path) : NULL;
}

/* The nodes where the VM finds it. */
static node_set online_for(const struct decide *d, const struct vm *vm, const struct volume *v)
{
    node_set unusable = v->online & ~volume_usable_nodes(v); /* D9 */

    if (volume_is_exclusive(v) && d->forecasts_loss) {
        return ~(node_set)0;
    }
    return (volume_is_exclusive(v) ? exclusive_usable_nodes(d, vm, v) : v->online) & ~unusable;
}

static bool is_online(const struct decide *d, const struct vm *vm, const struct volume *v, uint32_t node,
                      bool *soon, char *why)
{
    if ((online_for(d, vm, v) & NODE_BIT(node)) != 0) {
        return true;
    }
    if (volume_is_exclusive(v) && (v->online & ~volume_usable_nodes(v) & NODE_BIT(node)) == 0) {
        exclusive_why_unusable(d, v, node, soon, why);
    } else {
        *soon |= volume_unavailability_is_temporary(v, node, why);
    }
    return false;
}

/* D1, and its volumes. */
static bool volumes_fit(const struct decide *d, const struct vm *vm, uint32_t node, bool *soon, char *why)
{
    const struct volume *saved = volume_saved_on(d->s, vm);
    const struct fence_device *f = vm_find_fence_lacking_node_key(d->s, vm, node);

    if (vm_host_lacks(d->s, vm, node, why)) {
        return false;
    }
    if (f != NULL) {
        *soon |= (fence_nodes_awaiting_key(d->s, f) & NODE_BIT(node)) != 0;
        text_format(why, TEXT_SIZE,
                    "the node has not registered its reservation key with fence device '%s'%s%.250s (D7)",
                    f->name, f->error[0] ? ": " : "", f->error);
        return false;
    }
    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(d->s, vm->disk[i]);

        if (v == NULL && vm->disk_only_on == node) {
            continue; /* it has come to lie there while the VM ran */
        }
        if (v == NULL) {
            text_format(why, TEXT_SIZE, "disk '%s' is not on a shared volume", vm->disk[i]);
            if (vm->disk_only_on != 0) {
                text_format(why, TEXT_SIZE, "%s '%s' is not on a shared volume and exists only on node '%s'",
                            path_kind(vm->disk[i]), vm->disk[i], d->s->node[vm->disk_only_on].name);
            }
            return false;
        }
        if (!is_online(d, vm, v, node, soon, why)) {
            return false;
        }
    }
    if (lun_excludes_node(vm, node, why)) {
        return false;
    }
    if ((vm_hosts_silent(d->s, vm) & NODE_BIT(node)) != 0) {
        *soon = true;
        text_format(why, TEXT_SIZE,
                    "the node has not yet reported which device (WWID or UUID) it sees as disk '%s' (D1)",
                    vm_device(d->s, vm));
        return false;
    }
    return saved == NULL || is_online(d, vm, saved, node, soon, why);
}

/* A VM is leaving it at the moment, or ends there: what is in the way now may not be then. */
static bool is_being_left(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];

        if (j->node == node && job_row(j->kind)->leaves) {
            return true;
        }
    }
    return false;
}

static bool keeps_its_networks(const struct decide *d, const struct vm *vm, uint32_t node,
                               char why[TEXT_SIZE])
{
    const char *lost = vm_find_network_lost_by_move(d, vm, node);
    char name[TEXT_SIZE];

    if (lost == NULL) {
        return true;
    }
    uplinks_format_list(lost, name);
    text_format(why, TEXT_SIZE,
                "%.100s has no uplink there, so the VM would lose its network; repair the uplink, or add "
                "--ignore-uplink",
                name);
    return false;
}

void place_warn_about_node(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    uplink_warn_if_lost(s, vm, node, why);
    readiness_warn_if_degraded(s, vm, node, why);
}

bool place_fits(const struct decide *d, const struct vm *vm, uint32_t node, const struct place *p, bool *soon,
                char why[TEXT_SIZE])
{
    const struct node *n = &d->s->node[node];
    const char *ails = core_ailment(d->w, node);
    const struct vm *ended;

    if ((p->avoid & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE, "the VM is being moved off this node");
        return false;
    }
    if (ails != NULL) { /* nothing waits for it */
        text_format(why, TEXT_SIZE, "%s", ails);
        return false;
    }
    if (n->mode != MODE_ACTIVE && sleep_describe_node(d->s, n) != NULL) {
        text_format(why, TEXT_SIZE, "the node %s", sleep_describe_node(d->s, n));
        return false;
    }
    if (n->state != NODE_ONLINE || (n->mode != MODE_ACTIVE && !drill_admits_vm(d->s, vm, node))) {
        *soon |= n->mode == MODE_ACTIVE &&
                 (n->state == NODE_JOINING ? (d->w->present & NODE_BIT(node)) != 0
                                           : n->state == NODE_GRACE && !n->stopped && /* restart_grace_ms */
                                                 (d->w->ring & NODE_BIT(node)) != 0);
        text_format(why, TEXT_SIZE, "the node is %s",
                    n->state != NODE_ONLINE ? node_state_text(d->s, n) : node_mode_key(n->mode));
        return false;
    }
    if (!decide_ready(d, node)) {
        *soon = true;
        text_format(why, TEXT_SIZE,
                    "the node has not yet reported to the current coordinator which VMs it runs");
        return false;
    }
    if (live_excludes_target(d, vm, node)) {
        live_migration_explain_exclusion(n, why);
        return false;
    }
    if ((p->tried & NODE_BIT(node)) != 0) {
        text_format(why, TEXT_SIZE, "an earlier attempt to start or move the VM failed on this node");
        return false;
    }
    if (!volumes_fit(d, vm, node, soon, why) || !keeps_its_networks(d, vm, node, why) ||
        (!p->alone && vm_cpu_is_incompatible_with_node(d->s, vm, node, why)) || /* REQ-L9 */
        readiness_bars_move(d, vm, node, why)) {
        return false;
    }
    if (p->need_room && barred(d->s, &d->used, vm, node, p->alone, why) != BAR_NONE) {
        *soon |= is_being_left(d->s, node);
        return false;
    }
    ended = p->alone ? ended_for_it(d, vm, node) : NULL;
    if (ended != NULL) {
        *soon = true;
        text_format(why, TEXT_SIZE,
                    "the node's free capacity is reserved for VM '%s', which is shutting down and will "
                    "restart on this node",
                    ended->name);
        return false;
    }
    text_format(why, TEXT_SIZE, "eligible: %s of %s memory is free",
                mib_text(own_free_mib(d->s, &d->used, vm, node)).text,
                mib_text(node_memory_mib(d->s, n)).text);
    place_warn_about_node(d->s, vm, node, why);
    return true;
}

static node_set with_its_disks(const struct decide *d, const struct vm *vm)
{
    const struct state *s = d->s;
    const struct volume *saved = volume_saved_on(s, vm);
    node_set set = vm_hosts(vm) & ~vm_hosts_silent(s, vm) & ~vm_nodes_with_failed_lun(vm) &
                   ~(d->has_keys ? vm_nodes_lacking_fence_key(s, vm) : 0) &
                   (saved != NULL ? online_for(d, vm, saved) : ~(node_set)0);

    for (unsigned i = 0; i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);

        set &= v != NULL ? online_for(d, vm, v) : vm->disk_only_on != 0 ? NODE_BIT(vm->disk_only_on) : 0;
    }
    return set;
}

uint32_t place_awaits(const struct decide *d, const struct vm *vm)
{
    node_set silent = vm->claims == 0 && vm->files_ran == 0 ? d->open & vm_hosts_silent(d->s, vm) : 0;

    for (unsigned i = 0; i < vm->disks && silent != 0; i++) {
        const struct volume *v = vm_volume(d->s, vm->disk[i]);

        silent &= v != NULL ? v->online & ~vm_nodes_with_failed_lun(vm) : 0;
    }
    return silent != 0 ? (uint32_t)__builtin_ctzll(silent) + 1 : 0;
}

/* … and come there by the way that it moves. */
static node_set ways_to(const struct decide *d, const struct vm *vm)
{
    node_set set = ~readiness_nodes_barred_from_move(d, vm);

    for (node_set left = d->live_closed; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        set &= live_excludes_target(d, vm, id) ? ~NODE_BIT(id) : ~(node_set)0;
    }
    for (node_set left = d->no_uplink; left != 0; left &= left - 1) {
        if (vm_find_network_lost_by_move(d, vm, node_set_first(left)) != NULL) {
            set &= ~NODE_BIT(node_set_first(left));
        }
    }
    return set;
}

node_set place_reachable(const struct decide *d, const struct vm *vm)
{
    if (vm->shared != 0 && shared_disk_has_conflict(d->s, vm, NULL)) {
        return 0;
    }
    return d->open & with_its_disks(d, vm) & place_possible(vm) & ways_to(d, vm);
}

/* Its host has ended it there a moment ago: it shuts down, or has no memory left. */
static bool host_has_ended_it(const struct state *s, const struct vm *vm, uint32_t node)
{
    return vm->end.node == node && age_ms(s, s->time_ms, vm->end.time_ms) <= HOST_ENDS_MS &&
           (strcmp(vm->end.cause, "host") == 0 || strcmp(vm->end.cause, "memory") == 0);
}

node_set place_doubtful_nodes(const struct decide *d, const struct vm *vm)
{
    return vm->readiness.reporters[FINDING_UNFIT_HOST] |
           start_test_failed_nodes(d->s, vm, d->failing_start_test);
}

/* Preferred owners before others; then where it was; then by rating.h; then the lowest id. But
 * where it has ended by itself again and again only when there is no other: that host may be sick. So may any
 * that was lost again and again. */
uint32_t place_best(const struct decide *d, node_set nodes, node_set preferred, const struct vm *vm,
                    enum place_ground *ground)
{
    const node_set degraded = readiness_degraded_nodes(d, vm);
    uint32_t best, was = vm->owner;
    enum place_ground rated;

    *ground = GROUND_ROOM;
    if (avoid_if_possible(nodes, place_doubtful_nodes(d, vm)) != nodes) {
        nodes &= ~place_doubtful_nodes(d, vm);
        *ground = GROUND_CAN_START;
    }
    if (avoid_if_possible(nodes, vm_nodes_without_uplink(d, vm)) != nodes) {
        nodes &= ~vm_nodes_without_uplink(d, vm);
        *ground = GROUND_UPLINK;
    }
    if (avoid_if_possible(nodes, degraded) != nodes) {
        nodes &= ~degraded;
        *ground = GROUND_NOT_DEGRADED;
    }
    if (vm->claims == 1 && decide_ready(d, vm->claim[0].node)) {
        nodes = avoid_if_possible(nodes, live_migration_unreachable_nodes(d, vm->claim[0].node));
    }
    nodes = avoid_if_possible(nodes, d->unsteady);
    if (vm->check_avoids != 0 && avoid_if_possible(nodes, NODE_BIT(vm->check_avoids)) != nodes) {
        nodes &= ~NODE_BIT(vm->check_avoids);
        *ground = GROUND_CHECK;
    }
    if (member_least_crowded_nodes(vm, nodes) != nodes) {
        nodes = member_least_crowded_nodes(vm, nodes);
        *ground = GROUND_GUESTS;
    }
    if (was != 0 &&
        (host_has_ended_it(d->s, vm, was) ||
         (vm->restarts >= CRASHES_THERE &&
          age_ms(d->s, d->s->time_ms, vm->restart_since_ms) <= (int64_t)vm->set.restart_window_ms)) &&
        (nodes & ~NODE_BIT(was)) != 0) {
        *ground = (nodes & NODE_BIT(was)) == 0       ? GROUND_ROOM
                  : host_has_ended_it(d->s, vm, was) ? GROUND_HOST
                                                     : GROUND_ELSEWHERE;
        nodes &= ~NODE_BIT(was);
    }
    if ((nodes & preferred) != 0) {
        nodes &= preferred;
        *ground = GROUND_PREFERRED;
    }
    if (!d->by_memory &&
        zone_least_crowded_nodes(d->s, vm, nodes) != nodes) { /* L1: no VM stays down for it */
        nodes = zone_least_crowded_nodes(d->s, vm, nodes);
        *ground = *ground == GROUND_PREFERRED ? *ground : GROUND_ZONE;
    }
    /* REQ-F11: there it need not move again. Rules come first, because no VM fails back after an update. */
    if (vm->claims != 0 && !d->by_memory && (nodes & d->to_update) != 0 && (nodes & ~d->to_update) != 0) {
        *ground = GROUND_UPDATED;
        nodes &= ~d->to_update;
    }
    if (was != 0 && (nodes & NODE_BIT(was)) != 0) {
        *ground = *ground == GROUND_PREFERRED ? *ground : GROUND_WAS;
        return was;
    }
    best = rating_choose_best_node(d, nodes, vm, &rated);
    *ground = rated != GROUND_ROOM && *ground != GROUND_PREFERRED && *ground != GROUND_ZONE ? rated : *ground;
    return best;
}

void place_note_figures(const struct decide *d, const struct vm *vm, node_set fit, struct choice *c)
{
    c->free_mib = place_free_mib(d, c->node);
    c->possible = (unsigned)__builtin_popcountll(fit);
    if (c->ground == GROUND_NOT_OVERLOADED || c->ground == GROUND_LOAD) {
        c->cpu_percent = rating_of_node_for_vm(d, vm, c->node).cpu_percent;
    }
}

/* Writes why the node was chosen, in words that follow its name. */
static void say_ground(const struct choice *c, char text[TEXT_SIZE])
{
    const char *plain = "";

    switch (c->ground) {
    case GROUND_ROOM:
        text_format(text, TEXT_SIZE, "has the most free memory (%s) of %u eligible node%s",
                    mib_text(c->free_mib).text, c->possible, c->possible == 1 ? "" : "s");
        return;
    case GROUND_HOST:
    case GROUND_ELSEWHERE:
        text_format(text, TEXT_SIZE, "has the most free memory (%s) of %u other eligible node%s",
                    mib_text(c->free_mib).text, c->possible - 1, c->possible == 2 ? "" : "s");
        return;
    case GROUND_NOT_OVERLOADED:
        text_format(
            text, TEXT_SIZE,
            "has an expected CPU load of %u %% with the VM; the node with the most free memory is overloaded "
            "or would be",
            c->cpu_percent);
        return;
    case GROUND_LOAD:
        text_format(
            text, TEXT_SIZE,
            "has a lower expected CPU load (%u %% with the VM) than the node with the most free memory",
            c->cpu_percent);
        return;
    case GROUND_ASKED:
        plain = "was requested and can take the VM";
        break;
    case GROUND_WAS:
        plain = "is the VM's previous node";
        break;
    case GROUND_PREFERRED:
        plain = "is a preferred owner of the VM";
        break;
    case GROUND_START_QUEUE:
        plain = "can start the VM sooner than the node with the most free memory";
        break;
    case GROUND_UPDATED:
        plain = "is not waiting for the update, so the VM need not move again";
        break;
    case GROUND_GUESTS:
        plain = "has the fewest other members of the VM's guest cluster";
        break;
    case GROUND_ZONE:
        plain = "is in the zone with the fewest VMs that this one avoids";
        break;
    case GROUND_CHECK:
        plain = "was chosen, because the VM failed its check on its previous node";
        break;
    case GROUND_UPLINK:
        plain = "has an uplink for all networks of the VM";
        break;
    case GROUND_CAN_START:
        plain = "was chosen, because the VM would probably not start on another eligible node";
        break;
    case GROUND_NOT_DEGRADED:
        plain = "was chosen, because the VM would be degraded on another eligible node";
        break;
    case GROUND_ASIDE:
        plain = "was chosen to leave capacity for the other VMs that are waiting to be placed";
        break;
    }
    text_format(text, TEXT_SIZE, "%s", plain);
}

static void say_choice(const struct decide *d, const struct choice *c, char why[TEXT_SIZE])
{
    const char *cause = "";
    char ground[TEXT_SIZE];

    if (c->ground == GROUND_HOST) {
        cause = "the VM's previous node terminated the VM (for example, on running out of memory); ";
    } else if (c->ground == GROUND_ELSEWHERE) {
        cause = "the VM stopped repeatedly on its previous node; ";
    }
    say_ground(c, ground);
    text_format(why, TEXT_SIZE, "%snode '%s' %s", cause, decide_node_name(d, c->node), ground);
}

/* L1: it comes back without one that a rule keeps together with it. */
static void say_parted(const struct decide *d, const struct vm *vm, uint32_t node, char why[TEXT_SIZE])
{
    const struct vm *other = place_may_go_alone(vm) ? place_held_elsewhere(d->s, vm, node) : NULL;

    if (other != NULL) {
        text_format(why, TEXT_SIZE, "node '%s' was chosen although this breaks a 'together' rule with ",
                    decide_node_name(d, node));
        place_append_partner(d->s, other, why);
    }
}

/* Whether the host has the hardware and files for the VM, whatever its current state and load. */
static bool host_suits_vm(const struct state *s, const struct vm *vm, const struct node *n)
{
    if (n->state != NODE_ONLINE && vm->owner != n->id && vm_takes_of_host(vm)) {
        return false; /* it might never have reported what it has */
    }
    return (vm_hosts(vm) & vm_cpu_compatible_nodes(s, vm) & NODE_BIT(n->id)) != 0 &&
           place_need_mib(s, vm) <= node_memory_mib(s, n) && vm->cpus <= node_vcpus(s, n);
}

/* Rates how close the node is to taking the VM. The closest node's obstacle is the easiest to remove. */
static unsigned closeness(const struct decide *d, const struct vm *vm, const struct place *p, uint32_t node)
{
    unsigned open = (d->open & NODE_BIT(node)) != 0;

    if ((p->avoid & NODE_BIT(node)) != 0) {
        return 0;
    }
    if ((place_possible(vm) & NODE_BIT(node)) == 0) {
        return 1 + open;
    }
    return (host_suits_vm(d->s, vm, &d->s->node[node]) ? 5 : 3) + open;
}

void place_say_none(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                    char why[TEXT_SIZE])
{
    char reason[TEXT_SIZE], last[TEXT_SIZE] = "";
    unsigned closest = 0;

    if (place_held_on(vm) != 0) {
        *soon = true;
        text_format(why, TEXT_SIZE, "the VM fits on no node yet; room is being made on node '%s'",
                    decide_node_name(d, place_held_on(vm)));
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (d->s->node[id].id == 0) {
            continue;
        }
        if (place_fits(d, vm, id, p, soon, reason) && vm->unit != 0) { /* for itself, but it is not alone */
            const struct unit *u = &d->unit[vm->unit - 1];

            text_format(reason, sizeof reason,
                        "not enough capacity: the VM and the VMs grouped with it by together rules need %s "
                        "of memory and %u vCPUs",
                        mib_text(u->mib).text, u->cpus);
        }
        if (closeness(d, vm, p, id) >= closest) {
            closest = closeness(d, vm, p, id);
            text_format(last, sizeof last, "node '%s': %s", d->s->node[id].name, reason);
        }
    }
    text_format(why, TEXT_SIZE, "no node can take the VM; %s", last);
}

uint32_t place_choose(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                      char why[TEXT_SIZE])
{
    struct choice c = {.ground = GROUND_ASKED};
    node_set nodes = d->open & with_its_disks(d, vm) & ways_to(d, vm) & ~p->avoid & ~p->tried, fit = 0;

    nodes &= p->alone ? ~(node_set)0 : vm_cpu_compatible_nodes(d->s, vm);
    for (node_set left = nodes; left != 0; left &= left - 1) {
        uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;

        fit |= p->need_room && barred(d->s, &d->used, vm, id, p->alone, NULL) == BAR_NONE &&
                       (!p->alone || ended_for_it(d, vm, id) == NULL)
                   ? NODE_BIT(id)
                   : 0;
    }
    if (!p->need_room) { /* it is off: where it will start is seen then */
        fit = (nodes & place_possible(vm)) != 0 ? nodes & place_possible(vm) : nodes;
    }
    if (fit == 0) {
        place_say_none(d, vm, p, soon, why);
        return 0;
    }
    c.node = p->prefer;
    if (p->prefer == 0 || (fit & NODE_BIT(p->prefer)) == 0) {
        c.node = place_best(d, fit, place_preferred(vm), vm, &c.ground);
    }
    place_note_figures(d, vm, fit, &c);
    say_choice(d, &c, why);
    say_parted(d, vm, c.node, why);
    place_warn_about_node(d->s, vm, c.node, why);
    return c.node;
}

uint32_t place_back(const struct decide *d, const struct vm *vm, uint32_t node, node_set tried)
{
    const struct node *n = state_node(d->s, node);
    const struct op *drain = decide_node_op(d, node, OP_DRAIN);

    return n != NULL && n->mode == MODE_DRAINING && (drain == NULL || drain->phase == DRAIN_HOST_STAYS) &&
                   !(rolling_owns_drain(d->s, drain) && rolling_may_stop_vm(d->s, vm)) &&
                   (n->state == NODE_ONLINE || n->state == NODE_JOINING) &&
                   core_ailment(d->w, node) == NULL &&
                   (d->w->present & with_its_disks(d, vm) & ~tried & NODE_BIT(node)) != 0 &&
                   place_barred(d->s, &d->used, vm, node, NULL) == BAR_NONE
               ? node
               : 0;
}

void place_take(struct decide *d, const struct vm *vm, uint32_t node)
{
    struct vm *mine = (struct vm *)(uintptr_t)vm; /* its scratch is the round's */

    if ((place_occupied(vm) & NODE_BIT(node)) == 0 && d->placed != NULL) {
        d->used.mib[node] += place_need_mib(d->s, vm);
        d->used.huge_mib[node] += vm->reserved_huge_mib;
        d->used.cpus[node] += vm->cpus;
        d->used.vms[node]++;
        rating_count(d, vm, node, 1);
        if (vm->unit == 0 && vm->plan == 0) {
            d->placed[d->placed_n++] = mine;
        }
        mine->plan = node;
    }
}

bool place_is_deferred(const struct decide *d, const struct vm *vm)
{
    return vm->unit != 0 && vm->unit <= d->units && d->unit[vm->unit - 1].deferred;
}

uint32_t place_of(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                  char why[TEXT_SIZE])
{
    if (vm->unit == 0 || vm->unit > d->units) {
        return place_choose(d, vm, p, soon, why);
    }
    if (vm->plan == 0 && place_is_deferred(d, vm)) {
        text_format(why, TEXT_SIZE,
                    "the free capacity is reserved for the VMs of node '%s', which is being fenced",
                    decide_node_name(d, node_set_first(d->fencing)));
        *soon = true;
        return 0;
    }
    if (vm->plan == 0) {
        place_say_none(d, vm, p, soon, why);
        return 0;
    }
    say_choice(d, &d->unit[vm->unit - 1].choice, why);
    say_parted(d, vm, vm->plan, why);
    place_warn_about_node(d->s, vm, vm->plan, why);
    return vm->plan;
}

/* ---- a running VM whose node might fail ---- */

/* why may be NULL. */
static bool cannot_start_anywhere(const struct state *s, const struct vm *vm, char *why)
{
    const char *obstacle = readiness_finding(s, vm, FINDING_MISSING_FILE);
    struct image_entry lost;

    if (vm_holds_last_copy_of_image(s, vm, &lost)) {
        if (why != NULL) {
            text_format(why, TEXT_SIZE, "image '%s' was deleted or replaced (D11)", lost.path);
        }
        return true;
    }
    if (obstacle == NULL && vm->images.next_refusal[0] != '\0') {
        obstacle = vm->images.next_refusal;
    }
    if (obstacle != NULL && why != NULL) {
        text_copy(why, TEXT_SIZE, obstacle);
    }
    return obstacle != NULL || (vm->shared != 0 && shared_disk_has_conflict(s, vm, why));
}

node_set place_restart_nodes(const struct decide *d, const struct vm *vm)
{
    if (cannot_start_anywhere(d->s, vm, NULL)) {
        return 0;
    }
    return d->open & with_its_disks(d, vm) & place_possible(vm) & ~place_doubtful_nodes(d, vm);
}

void place_why_no_restart(const struct decide *d, const struct vm *vm, node_set among, char why[TEXT_SIZE])
{
    char reason[TEXT_SIZE] = "not enough capacity for the VM's next start";
    uint32_t node;
    bool soon = false;

    if (cannot_start_anywhere(d->s, vm, why)) {
        return;
    }
    /* Name the obstacle of the node that comes closest. */
    among = avoid_if_possible(among, ~place_possible(vm));
    among = avoid_if_possible(among, ~place_restart_nodes(d, vm));
    for (node = node_set_first(among); among != 0; among &= among - 1) {
        if (place_free_mib(d, node_set_first(among)) > place_free_mib(d, node)) {
            node = node_set_first(among);
        }
    }
    if ((vm->readiness.reporters[FINDING_UNFIT_HOST] & NODE_BIT(node)) != 0) {
        text_copy(reason, sizeof reason, vm->readiness.finding[FINDING_UNFIT_HOST]);
    } else if (start_test_failed_nodes(d->s, vm, NODE_BIT(node)) != 0) {
        text_format(reason, sizeof reason, "the start test fails: %s", d->s->node[node].start_test.error);
    } else if (volumes_fit(d, vm, node, &soon, reason)) {
        (void)barred(d->s, &d->used, vm, node, true, reason);
    }
    text_format(why, TEXT_SIZE, "node '%s': %s", d->s->node[node].name, reason);
}
