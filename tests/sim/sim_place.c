/* Placement: rules come and go, and the cluster itself never puts a VM where a rule or the memory forbids. */
#include "sim.h"

#include <stdio.h>
#include <string.h>

#include "core/exclusive/exclusive_move.h"
#include "core/placement/placement.h"

/* ---- the operator's rules ---- */

static void put_nodes(struct event *e, const char *key)
{
    uint32_t one = (uint32_t)between(1, (uint64_t)sim.n), other = (uint32_t)between(1, (uint64_t)sim.n);

    if (one == other || chance(300)) {
        event_putf(e, key, "%u", one);
    } else {
        event_putf(e, key, "%u,%u", one, other);
    }
}

/* Each start counts for 20 s (order.c): all VMs are up in time, however few start at once. */
static unsigned starts_per_volume(void)
{
    unsigned n = (unsigned)draw(4);

    return n == 0 ? 0 : n + (unsigned)sim.vms / 10;
}

/* What a node has for VMs, how many may start or move there at once, and how they arrive. */
static void wish_option(struct event *e)
{
    static const unsigned percents[] = {25, 50, 100, 1600};
    static const char *const methods[] = {"warm", "warm", "warm", "cold", "sequential"};

    e->kind = EV_CMD_OPTION_SET;
    switch (draw(7)) {
    case 0:
        event_putf(e, "starts_per_node", "%u", (unsigned)between(1, 4));
        if (chance(500)) {
            event_put(e, "storage_loss", "migrate"); /* refused at level 10 */
        }
        break;
    case 1:
        if (chance(200)) {
            event_put(e, "migrations_per_node", "auto");
        } else {
            event_putf(e, "migrations_per_node", "%u", (unsigned)between(1, 3));
        }
        event_put(e, "quiet_hours", chance(700) ? "00:00-24:00" : "none");
        break;
    case 2:
        event_putf(e, "memory_reserve_mib", "%u", (unsigned)draw(sim.host_memory_mib));
        break;
    case 3:
        event_putf(e, "cpu_overcommit_percent", "%u", percents[draw(4)]);
        break;
    case 5:
        event_putf(e, "starts_per_volume", "%u", starts_per_volume());
        event_putf(e, "start_after_timeout_ms", "%u", (unsigned)between(1000, 60000));
        break;
    case 6:
        event_put(e, "quick_method", methods[draw(5)]);
        break;
    default:
        event_put(e, "live_arrival", chance(500) ? "paused" : "direct");
    }
}

void place_wish(struct event *e, const struct state *st)
{
    static const char *const kinds[] = {"apart", "together", "owners"};
    unsigned kind = (unsigned)draw(3);

    if (chance(300)) {
        wish_option(e);
        return;
    }
    if (st->rules > 0 && chance(300)) {
        e->kind = EV_CMD_RULE_REMOVE;
        e->id = st->rule[draw(st->rules)]->id;
        return;
    }
    e->kind = EV_CMD_RULE_ADD;
    event_put(e, "kind", kinds[kind]);
    for (uint64_t n = kind == 2 ? 1 : between(2, 3); n > 0; n--) {
        event_putf(e, "vm", "%s", sim.vm[draw((uint64_t)sim.vms)].name);
    }
    if (kind == 2) {
        put_nodes(e, chance(700) ? "possible" : "preferred");
    }
}

static bool runs(const struct vm *vm)
{
    return vm->op == 0 && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING;
}

static bool join_mates(struct event *e, const struct state *st)
{
    const struct vm *vm = st->vms > 1 ? st->vm[draw(st->vms)] : NULL;

    for (unsigned i = 0; vm != NULL && runs(vm) && i < st->vms; i++) {
        if (st->vm[i] != vm && runs(st->vm[i]) && st->vm[i]->claim[0].node == vm->claim[0].node) {
            e->kind = EV_CMD_RULE_ADD;
            event_put(e, "kind", "together");
            event_put(e, "vm", vm->name);
            event_put(e, "vm", st->vm[i]->name);
            return true;
        }
    }
    return false;
}

bool place_mates(struct event *e, const struct state *st)
{
    const struct rule *r = st->rules > 0 ? st->rule[draw(st->rules)] : NULL;

    if (r == NULL || r->kind != RULE_TOGETHER) {
        return join_mates(e, st);
    }
    e->kind = EV_CMD_VM_MIGRATE;
    snprintf(e->subject, sizeof e->subject, "%s", r->vm[draw(r->vms)]->name);
    e->to = chance(500) ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
    if (chance(300)) {
        event_put(e, "mode", chance(500) ? "live" : "quick");
    }
    return true;
}

/* ---- what must be true ---- */

/* The job by whose decision it was put there; JOB_NONE: it was found there. */
static enum job_kind by_decision(struct host *h, uint64_t index)
{
    const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, index);
    struct event e;
    enum job_kind job;

    if (entry == NULL || entry->kind != JOURNAL_DATA ||
        event_decode(&e, entry->payload, entry->len, NULL) != 0) {
        return JOB_NONE;
    }
    job = e.kind == EV_JOB ? (enum job_kind)e.num : JOB_NONE;
    event_fini(&e);
    return job;
}

/* As it stands in the manual; what has come after the claim is left out, and who ended though it
 * was to run may be started apart from the others. */
static bool rule_holds(const struct state *st, const struct rule *r, const struct vm *vm,
                       const struct claim *c, bool started)
{
    if (r->id > c->index || (r->kind == RULE_TOGETHER && started && vm->ended)) {
        return true;
    }
    if (r->kind == RULE_OWNERS) {
        return r->possible == 0 || (r->possible & NODE_BIT(c->node)) != 0;
    }
    for (unsigned i = 0; i < r->vms; i++) {
        const struct vm *other = r->vm[i];
        const struct claim *there = vm_claim(other, c->node);
        const struct op *o = state_op(st, other->op);

        if (other == vm) {
            continue;
        }
        if (r->kind == RULE_APART && there != NULL && there->index < c->index) {
            return false;
        }
        if (r->kind == RULE_TOGETHER && there == NULL && other->claims == 1 &&
            other->claim[0].index < c->index && other->changed < c->index &&
            (o == NULL || (o->kind != OP_STOP && o->to != c->node &&
                           ((o->to != 0 && o->by[0] != '\0') ||
                            (o->state != OPS_QUEUED && (o->tries > 0 || other->job != 0)))))) {
            return false; /* and it is not about to end, or to move as well, to where nobody has said */
        }
    }
    return true;
}

/* All that was claimed there by then has room. */
static bool room_holds(const struct state *st, const struct claim *c)
{
    uint64_t mib = st->opt.memory_reserve_mib, cpus = 0;

    for (unsigned i = 0; i < st->vms; i++) {
        const struct claim *one = vm_claim(st->vm[i], c->node);

        if (one != NULL && one->index <= c->index) {
            mib += st->vm[i]->memory_mib + st->opt.vm_overhead_mib;
            cpus += st->vm[i]->cpus;
        }
    }
    return mib <= sim.host_memory_mib && 100 * cpus <= (uint64_t)HOST_CPUS * st->opt.cpu_overcommit_percent;
}

/* D5: a VM starts only where its exclusive volume is. */
static bool can_mount(const struct state *st, const struct vm *vm, uint32_t node)
{
    const struct volume *v = vm_exclusive(st, vm);

    for (int i = 0; i < sim.n && v != NULL; i++) {
        if (sim.hosts[i].sick == SICK_DISK && (v->held & NODE_BIT(i + 1)) != 0) {
            return false; /* that host may have it mounted, and cannot report otherwise */
        }
    }
    return v == NULL || (v->online & ~NODE_BIT(node)) == 0;
}

/* D13: a live migration with a volume, or a save that a VM on placeholders waits for, needs no free slot. */
static bool skips_limit(const struct state *st, const struct job *j)
{
    struct volume_group g;

    if (j->kind == JOB_MIGRATE) {
        return (j->flags & EVF_VOLUME) != 0;
    }
    volume_group_collect(st, vm_exclusive(st, state_vm(st, j->subject)), &g);
    for (unsigned i = 0; i < st->vms; i++) {
        const struct claim *c = vm_claim(st->vm[i], j->to);

        if (c != NULL && c->placeholders != PLACEHOLDERS_NONE && volume_group_is_used_by_vm(&g, st->vm[i])) {
            return true;
        }
    }
    return false;
}

/* How many start there, move there, and move away, at once, if one of them has just begun to; but for those
 * that a foolish coordinator has begun. */
static void check_limits(struct host *h, uint32_t node, uint64_t before)
{
    const struct state *st = h->sh->replica.st;
    unsigned starts = 0, moves[2] = {0, 0}; /* away, to there */
    unsigned start = 0;                     /* starts in flight when the newest one began */
    unsigned move[2] = {0, 0};              /* the same for moves that need a slot */
    unsigned most = st->opt.migrations_per_node != MOVES_AUTO ? st->opt.migrations_per_node : LANES_AUTO_MAX;

    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];

        if (fool_began(h, j->id)) {
            continue;
        }
        if (j->node == node && (j->kind == JOB_START || j->kind == JOB_RESTORE)) {
            starts++;
            /* The QEMU of a warm restore exists already and its guest is paused, so it never waits. */
            start = j->id > before && (j->flags & EVF_WARM) == 0 ? starts : start;
        } else if ((j->node == node || j->to == node) && j->to != 0 &&
                   (j->kind == JOB_MIGRATE || j->kind == JOB_SAVE)) {
            moves[j->to == node]++;
            if (j->id > before && !skips_limit(st, j)) {
                move[j->to == node] = moves[j->to == node];
            }
        }
    }
    if (start > st->opt.starts_per_node || move[0] > most || move[1] > most) {
        fail("placement: %u VMs start on node %u, %u move away and %u to there, at once", starts, node,
             moves[0], moves[1]);
    }
}

/* What was drained is empty, and stays so: nothing but what an operator started there by hand is there. */
static void check_drained(struct host *h, const struct vm *vm, const struct claim *c)
{
    if (h->sh->replica.st->node[c->node].mode == MODE_DRAINED && by_decision(h, c->index) &&
        !fool_began(h, c->index)) {
        fail("placement: node %u counts as drained, and %s may be there", c->node, vm->name);
    }
}

/* A9: no rule rests on a node that leaves. */
static void check_owners(const struct state *st)
{
    for (unsigned i = 0; i < st->rules; i++) {
        const struct rule *r = st->rule[i];

        if (r->possible != 0 && (r->possible & ~state_leaving(st)) == 0) {
            fail("A9: rule %llu leaves no owner but who is being removed", (unsigned long long)r->id);
        }
    }
}

/* H1: it does not come there any more. */
static bool only_looks(const struct state *st, const struct claim *c)
{
    const struct job *j = state_job(st, c->index);

    return j != NULL && j->kind == JOB_TAKE_OVER && (j->flags & EVF_STAYS) != 0;
}

void place_check(struct host *h, uint64_t before)
{
    const struct state *st = h->sh->replica.st;

    if (memcmp(&st->opt, &sim.opt, sizeof sim.opt) != 0) {
        sim.opt = st->opt;
        sim.opt_at = sim.now;
        return;
    }
    check_owners(st);
    for (uint32_t id = 1; id <= (uint32_t)sim.n && sim.now > sim.opt_at + 5 * SECOND; id++) {
        check_limits(h, id, before); /* what was decided under others is through by now */
    }
    for (unsigned i = 0; i < st->vms; i++) {
        const struct vm *vm = st->vm[i];

        for (unsigned k = 0; k < vm->claims; k++) {
            const struct claim *c = &vm->claim[k];
            enum job_kind job = c->index > before ? by_decision(h, c->index) : JOB_NONE;

            check_drained(h, vm, c);
            /* An interrupted save is finished where the VM was, as a failed migration leaves it there.
             * A change to the disks of a stopped VM starts no QEMU. */
            if (job == JOB_NONE || job == JOB_FINISH_SAVE || job == JOB_CHANGE_DISKS || only_looks(st, c)) {
                continue;
            }
            sim.stats.placed++;
            sim.stats.placed_by_rule += vm->rules > 0;
            for (unsigned r = 0; r < vm->rules; r++) {
                if (!rule_holds(st, vm->rule[r], vm, c, job != JOB_MIGRATE)) {
                    fail("placement: entry %llu puts %s on node %u against rule %llu",
                         (unsigned long long)c->index, vm->name, c->node,
                         (unsigned long long)vm->rule[r]->id);
                }
            }
            if (!room_holds(st, c)) {
                fail("placement: entry %llu puts %s on node %u, which has no room left",
                     (unsigned long long)c->index, vm->name, c->node);
            }
        }
    }
}

/* L1 asks for enough capacity: there is none for a VM that no node may take, nor for those to go with it. */
bool place_excused(const struct state *st, struct vm *vm)
{
    struct vm *group[RULE_VMS_MAX];
    unsigned n = place_group(vm, group);
    uint64_t need = 0;
    uint32_t cpus = 0;
    bool excused = true;

    for (unsigned i = 0; i < n; i++) {
        need += group[i]->claims == 0 ? group[i]->memory_mib + st->opt.vm_overhead_mib : 0;
        cpus += group[i]->claims == 0 ? group[i]->cpus : 0;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *node = state_node(st, id);
        bool all = node != NULL && node->state == NODE_ONLINE && node->mode == MODE_ACTIVE &&
                   sim.hosts[id - 1].sick == SICK_NOT;

        for (unsigned i = 0; i < n && all; i++) {
            char why[TEXT_SIZE];

            all = group[i]->claims > 0 ||
                  (place_barred(st, &st->used, group[i], id, NULL) == BAR_NONE &&
                   !vm_host_lacks(st, group[i], id, why) && can_mount(st, group[i], id));
        }
        all = all && node_memory_used_mib(st, id) + need <= node_memory_mib(st, node) &&
              (uint64_t)st->used.cpus[id] + cpus <= node_vcpus(st, node);
        excused = excused && !all;
    }
    return excused;
}
