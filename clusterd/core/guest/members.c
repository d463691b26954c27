/*
 * members.c - spreads the members of a guest cluster across nodes, and keeps their pauses shorter than
 * their heartbeat (G1).
 */
#include "common/units.h"
#include "core/exclusive/exclusive.h"
#include "core/guest/guest.h"
#include "core/op/move_time.h"
#include "core/load/optimize.h"
#include "core/placement/impl.h"

/* Downtime that a migration adds to QEMU's own limit: SWITCH_MS, and PAUSED_ARRIVAL_MS on top if the VM
 * arrives paused and is resumed afterwards. docs/guest-clusters.md quotes these figures. */
#define SWITCH_MS         100
#define PAUSED_ARRIVAL_MS 400

#define RETRY_MS 600000 /* delay before retrying a failed move of a member to another node */

const struct rule *vm_guests_rule(const struct vm *vm)
{
    for (unsigned i = 0; i < vm->rules; i++) {
        if (vm->rule[i]->kind == RULE_GUESTS) {
            return vm->rule[i];
        }
    }
    return NULL;
}

/* ---- placement ---- */

/* Returns the nodes whose entry in `count_by_node` is at most `max_count`. */
static node_set nodes_with_count_at_most(const unsigned count_by_node[NODES_MAX + 1], unsigned max_count)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        set |= count_by_node[id] <= max_count ? NODE_BIT(id) : 0;
    }
    return set;
}

/* Counts the other members of the VM's guest cluster on each node. Returns false if the VM is not a
 * member. */
static bool count_other_members(const struct vm *vm, unsigned count[NODES_MAX + 1])
{
    const struct rule *r = vm_guests_rule(vm);

    for (uint32_t id = 0; r != NULL && id <= NODES_MAX; id++) {
        count[id] = 0;
    }
    for (unsigned i = 0; r != NULL && i < r->vms; i++) {
        const struct vm *other = r->vm[i];
        node_set on = other == vm ? 0 : place_occupied(other);

        if (other->claims > 0 && (on & (on - 1)) != 0) {
            on &= ~NODE_BIT(other->claim[0].node); /* a migrating member counts only on its target */
        }
        for (; on != 0; on &= on - 1) {
            count[node_set_first(on)]++;
        }
    }
    return r != NULL;
}

node_set member_least_crowded_nodes(const struct vm *vm, node_set nodes)
{
    unsigned count[NODES_MAX + 1], least = RULE_VMS_MAX;

    if (!count_other_members(vm, count)) {
        return nodes;
    }
    for (node_set left = nodes; left != 0; left &= left - 1) {
        least = count[node_set_first(left)] < least ? count[node_set_first(left)] : least;
    }
    return nodes & nodes_with_count_at_most(count, least);
}

node_set member_nodes_with_no_more_members_than(const struct vm *vm, uint32_t node)
{
    unsigned count[NODES_MAX + 1];

    return count_other_members(vm, count) ? nodes_with_count_at_most(count, count[node]) : ~(node_set)0;
}

static bool move_member_to_less_crowded_node(struct decide *d, const struct rule *r, const struct vm *vm)
{
    uint32_t from = vm->claim[0].node, to;
    unsigned count[NODES_MAX + 1];
    struct place p = {.need_room = true};
    char why[TEXT_SIZE], text[TEXT_SIZE];
    bool soon = false;

    if (!count_other_members(vm, count) || count[from] == 0 || !decide_ready(d, from)) {
        return false;
    }
    p.avoid =
        ~nodes_with_count_at_most(count, count[from] - 1) | d->unsteady | vm_nodes_without_uplink(d, vm);
    to = (d->open & ~p.avoid) != 0 ? place_choose(d, vm, &p, &soon, why) : 0;
    if (to == 0) {
        return false;
    }
    text_format(text, sizeof text, "%u members of the guest cluster (rule %llu) run on node '%s'; %.200s",
                count[from] + 1, (unsigned long long)r->id, decide_node_name(d, from), why);
    place_take(d, vm, to);
    (void)decide_emit_begin(d, vm, OP_LIVE, 0, from, to, text);
    return true;
}

static bool members_are_idle(const struct rule *r)
{
    for (unsigned i = 0; i < r->vms; i++) {
        if (r->vm[i]->op != 0 || r->vm[i]->turn.index != 0) {
            return false;
        }
    }
    return true;
}

void members_spread_across_nodes(struct decide *d)
{
    for (unsigned i = 0; i < d->s->rules; i++) {
        const struct rule *r = d->s->rule[i];
        bool done = r->kind != RULE_GUESTS || !members_are_idle(r);

        for (unsigned k = 0; k < r->vms && !done; k++) {
            const struct vm *vm = r->vm[k];

            done = optimize_may_rebalance_vm(d, vm) &&
                   !(vm->error[0] != '\0' && optimize_time_is_recent(d, vm->moved_ms, RETRY_MS)) &&
                   move_member_to_less_crowded_node(d, r, vm);
        }
    }
}

/* ---- pauses ---- */

uint32_t member_max_downtime_ms(const struct rule *r)
{
    return r->heartbeat_ms / 3;
}

static uint32_t paused_arrival_overhead_ms(const struct state *s, const struct vm *vm)
{
    return SWITCH_MS + PAUSED_ARRIVAL_MS + move_time_exit_ms(s, vm);
}

static uint32_t paused_arrival_downtime_ms(const struct state *s, const struct vm *vm, const struct rule *r)
{
    return member_max_downtime_ms(r) + paused_arrival_overhead_ms(s, vm);
}

/* Whether every live migration leaves the VM paused on the target, until a separate job resumes it. That
 * is so for a VM with shared disks, block devices or network disks, because the cluster's test of image
 * locking does not cover them (C5). */
static bool is_always_paused_after_migration(const struct state *s, const struct vm *vm)
{
    return vm->shared != 0 || vm_device(s, vm) != NULL;
}

/* Whether the test of a volume's image locks has failed between the VM's node and all others (C5). Below
 * level 8, such a migration was accepted, and then failed. */
static bool has_failed_lock_test(const struct state *s, const struct vm *vm)
{
    for (unsigned i = 0; !LEGACY_BELOW(s, 8) && vm->claims != 0 && i < vm->disks; i++) {
        const struct volume *v = vm_volume(s, vm->disk[i]);
        uint32_t node = vm->claim[0].node;

        if (v == NULL || v->unproven == 0 || v->proven[node] != 0) {
            continue;
        }
        if ((v->unproven & NODE_BIT(node)) != 0 || (v->online & ~v->unproven & ~NODE_BIT(node)) == 0) {
            return true;
        }
    }
    return false;
}

bool vm_must_arrive_paused(const struct state *s, const struct vm *vm)
{
    return s->opt.live_arrival == ARRIVE_PAUSED || is_always_paused_after_migration(s, vm) ||
           has_failed_lock_test(s, vm);
}

const char *member_live_migration_obstacle(const struct state *s, const struct vm *vm)
{
    const struct rule *r = vm_guests_rule(vm);

    if (r != NULL && vm_exclusive(s, vm) != NULL) {
        return "the VM is in a guest cluster, and would stay paused until its exclusive volume has followed";
    }
    if (r != NULL && paused_arrival_downtime_ms(s, vm, r) > r->heartbeat_ms && vm_must_arrive_paused(s, vm)) {
        return "the VM must arrive paused (C5), and would miss a heartbeat of its guest cluster";
    }
    return NULL;
}

bool member_paused_arrival_misses_heartbeat(const struct state *s, const struct vm *vm, char why[TEXT_SIZE])
{
    const struct rule *r = vm_guests_rule(vm);

    if (r == NULL || paused_arrival_downtime_ms(s, vm, r) <= r->heartbeat_ms) {
        return false;
    }
    text_format(why, TEXT_SIZE,
                "the VM must arrive paused (C5), and the predicted pause of %s exceeds the heartbeat of its "
                "guest cluster (%s, rule %llu); %sraise the guests' timeout and --heartbeat to at least %s, "
                "or stop the VM and start it on the other node",
                duration_text(paused_arrival_downtime_ms(s, vm, r)).text, duration_text(r->heartbeat_ms).text,
                (unsigned long long)r->id,
                is_always_paused_after_migration(s, vm) ? ""
                : s->opt.live_arrival == ARRIVE_PAUSED  ? "set the option live_arrival=direct, or "
                                                        : "use a volume with working image locks, or ",
                duration_text((int64_t)paused_arrival_overhead_ms(s, vm) * 3 / 2).text);
    return true;
}

bool member_must_not_pause(const struct vm *vm)
{
    return vm_guests_rule(vm) != NULL && vm->claims != 0 && vm->claim[0].obs != OBS_PAUSED;
}

int member_check_live_migration(struct apply *a, const struct vm *vm)
{
    const char *obstacle = member_live_migration_obstacle(a->s, vm);
    char why[TEXT_SIZE];

    if (obstacle == NULL || vm->claims == 0) {
        return 0;
    }
    (void)reject(a, RC_REFUSED, "cannot live-migrate VM '%s': %s", vm->name,
                 vm_exclusive(a->s, vm) == NULL && member_paused_arrival_misses_heartbeat(a->s, vm, why)
                     ? why
                     : obstacle);
    advise(a, "stop the member in order (clusterctl vm stop %s), then: clusterctl vm start %s --node NODE",
           vm->name, vm->name);
    return RC_REFUSED;
}

int member_check_pause_allowed(struct apply *a, const struct vm *vm, const char *action_word)
{
    if (!member_must_not_pause(vm)) {
        return 0;
    }
    (void)reject(a, RC_REFUSED,
                 "VM '%s' cannot be %s, because it would miss heartbeats of its guest cluster (rule %llu)",
                 vm->name, action_word, (unsigned long long)vm_guests_rule(vm)->id);
    advise(a, "use live migration, or stop the member in order: clusterctl vm stop %s", vm->name);
    return RC_REFUSED;
}
