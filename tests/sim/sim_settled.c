/* What must be true in the end (L1, L2): everything settles, and nothing goes round in circles. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/exclusive/exclusive.h"
#include "core/exclusive/exclusive_move.h"
#include "journal/internal.h"
#include "sim_hook.h"
#include "sim_load.h"
#include "sim_sick.h"

#define ENTRIES_MAX 500 /* in a second; in a large cluster a few for each thing that there is */
#define CONVERGE_US                                                                                          \
    (300 * SECOND) /* L1 and L2's bound: the longest job's deadline fits in, and a pause after ten tries */
#define TURN_OVERDUE_US (240 * SECOND) /* as in core/guest/turn.c */

/* The daemons that are there agree; NULL and why. */
static const struct state *agreed(char *why, size_t size)
{
    const struct state *st = NULL;

    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (!member_expected(h) || h->sick == SICK_DISK) {
            continue;
        }
        if (h->sh == NULL || !journal_is_open(h->sh->replica.j)) {
            snprintf(why, size, "%s is not in an open term", h->name);
            return NULL;
        }
        if (st != NULL && st->index != h->sh->replica.st->index) {
            snprintf(why, size, "%s is at entry %llu, not %llu", h->name,
                     (unsigned long long)h->sh->replica.st->index, (unsigned long long)st->index);
            return NULL;
        }
        st = h->sh->replica.st;
    }
    return st;
}

/* N1: a fence that was given to a host whose disk failed just then: whether its agent has begun only it can
 * say. */
static bool waits_for_the_sick(const struct job *j)
{
    return j->orphan && sim.hosts[j->node - 1].sick == SICK_DISK;
}

static bool joins_after_the_sick(const struct state *st, const struct node *n)
{
    for (unsigned i = 0; i < st->jobs; i++) {
        if (n != NULL && n->state == NODE_JOINING && st->job[i].to == n->id &&
            waits_for_the_sick(&st->job[i])) {
            return true;
        }
    }
    return false;
}

/* N8: the level does not rise until that host is resumed, which its failed disk prevents. */
static bool update_holds_sick_host(const struct state *st)
{
    for (int i = 0; i < sim.n; i++) {
        if (st->node[i + 1].update.held && sim.hosts[i].sick == SICK_DISK) {
            return true;
        }
    }
    return false;
}

/* The cluster tries to wake it for 15 minutes, which is longer than the simulator waits. */
static bool broke_asleep(const struct node *n)
{
    return n->id != 0 && n->sleep.state != SLEEP_AWAKE &&
           (sim.hosts[n->id - 1].broken || sim.hosts[n->id - 1].sick == SICK_DISK);
}

/* An operator's start waits for a waking node until its boot is overdue, which also takes too long. */
static bool may_wait_for_broken_sleeper(const struct state *st, const struct op *o)
{
    for (int i = 1; i <= sim.n && o->kind == OP_START && o->by[0] != '\0'; i++) {
        if (st->node[i].sleep.state == SLEEP_WAKING && broke_asleep(&st->node[i])) {
            return true;
        }
    }
    return false;
}

static bool nodes_settled(const struct state *st, char *why, size_t size)
{
    unsigned level = FEATURE_LEVEL;

    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);
        enum node_state want = sim.hosts[i].broken ? NODE_OFFLINE : NODE_ONLINE;

        if ((sim.members & NODE_BIT(i + 1)) == 0) {
            continue;
        }
        if (sim.hosts[i].sick != SICK_NOT || joins_after_the_sick(st, n)) {
            level = n == NULL ? 0 : n->feature_level < level ? n->feature_level : level;
            continue;
        }
        if (n == NULL ? want == NODE_ONLINE
                      : n->state != want || (n->mode != MODE_ACTIVE && !broke_asleep(n))) {
            snprintf(why, size, "%s is %s, %s", sim.hosts[i].name, n ? node_state_key(st, n) : "unknown",
                     n ? node_mode_key(n->mode) : "");
            return false;
        }
        for (unsigned v = 0; v < st->volumes && want == NODE_ONLINE; v++) {
            unsigned number = (unsigned)strtoul(st->volume[v]->name + strlen("vol"), NULL, 10);

            if (number == VOLUME_ALONE || loss_lasts(&sim.hosts[i], number)) {
                continue;
            }
            if ((st->volume[v]->online & NODE_BIT(i + 1)) == 0 || !sim.hosts[i].mounted[number]) {
                snprintf(why, size, "%s is not mounted on %s", st->volume[v]->name, sim.hosts[i].name);
                return false;
            }
        }
        level = n == NULL ? 0 : n->feature_level < level ? n->feature_level : level;
    }
    if (!alone_settled(st, why, size)) {
        return false;
    }
    if (st->level < level && !update_holds_sick_host(st)) {
        snprintf(why, size, "A13: the feature level is %u, and all nodes know %u", st->level, level);
        return false;
    }
    return true;
}

/* A copy takes as long as it takes, and how far it is on a host whose disk has failed only that could say. */
static bool copies_on_the_sick(const struct job *j)
{
    return job_row(j->kind)->time == TIME_COPY && sim.hosts[j->node - 1].sick == SICK_DISK;
}

/* D3: an agent may still be at work on its files, on a host that cannot say whether it is. */
static bool copied_on_a_sick_host(const struct vm *vm)
{
    return vm->copy != NULL && vm->copy->agent_on != 0 && sim.hosts[vm->copy->agent_on - 1].sick != SICK_NOT;
}

/* D5: an old file is on an exclusive volume, and only a sick host could delete it. */
static bool mounted_on_a_sick_host(const struct state *st, const struct vm *vm)
{
    for (unsigned i = 0; vm->copy != NULL && i < vm->copy->files; i++) {
        const struct volume *v = vm_volume(st, vm->copy->file[i].from);

        if (v != NULL && v->held != 0 && sim.hosts[node_set_first(v->held) - 1].sick != SICK_NOT) {
            return true;
        }
    }
    return false;
}

/* Leftover files stay until a healthy node can delete them. */
static bool has_healthy_node(const struct state *st)
{
    for (int k = 0; k < sim.n; k++) {
        if (sim.hosts[k].sick == SICK_NOT && state_node(st, (uint32_t)k + 1) != NULL) {
            return true;
        }
    }
    return false;
}

/* It may exist on a host that cannot say so, and which nobody may fence for that (S3), or that cannot join.
 */
static bool on_a_sick_host(const struct state *st, const struct vm *vm)
{
    for (int k = 0; k < sim.n; k++) {
        if ((sim.hosts[k].sick != SICK_NOT || joins_after_the_sick(st, state_node(st, (uint32_t)k + 1))) &&
            ((vm_claim_set(vm) | vm->unseen) & NODE_BIT(k + 1)) != 0) {
            return true;
        }
    }
    return false;
}

/* D5, D13: it has migrated ahead of its exclusive volume, which a sick host may have mounted and cannot
 * release. Only an operator may fence that host. */
static bool awaits_volume_of_the_sick(const struct state *st, const struct vm *vm)
{
    const struct volume *v = vm_is_on_placeholders(vm) ? vm_exclusive(st, vm) : NULL;

    for (int k = 0; v != NULL && k < sim.n; k++) {
        if (sim.hosts[k].sick != SICK_NOT && (v->held & NODE_BIT(k + 1)) != 0 &&
            (sim.hosts[k].sick == SICK_DISK || st->node[k + 1].state == NODE_JOINING ||
             st->node[k + 1].inventory_term != st->term ||
             exclusive_find_vm_using_volume(st, v, (uint32_t)k + 1) != NULL)) {
            return true;
        }
    }
    return false;
}

/* C7: an operator has started it by hand on a host that cannot report it, and its image lock refuses each
 * start. */
static bool is_locked_by_a_sick_host(const struct vm *vm)
{
    for (int i = 0; i < sim.vms; i++) {
        for (int k = 0; k < sim.n && strcmp(sim.vm[i].name, vm->name) == 0; k++) {
            if (sim.hosts[k].sick != SICK_NOT && (sim.vm[i].by_hand & NODE_BIT(k + 1)) != 0 &&
                sim.vm[i].q[k] == Q_RUNNING && world_locks_hold(images_volume(&sim.vm[i]), k, k) &&
                vm->wanted == WANT_RUNNING) {
                return true;
            }
        }
    }
    return false;
}

/* The operation, or a part of it. */
static bool op_waits_for_the_sick(const struct state *st, const struct op *o)
{
    const struct vm *vm = state_vm(st, o->subject);

    if (vm != NULL && (copied_on_a_sick_host(vm) || (o->kind == OP_START && is_locked_by_a_sick_host(vm)))) {
        return true;
    }
    if (o->kind == OP_REPLACE) { /* it ends with its creation */
        const struct op *creation = state_op(st, o->parent);

        return creation != NULL && creation->state < OPS_DONE && op_waits_for_the_sick(st, creation);
    }
    if (o->kind == OP_ARRIVE && !has_healthy_node(st)) { /* H1: no node can ask the external host */
        return true;
    }
    for (unsigned i = 0; i < st->ops; i++) { /* a volume that is drained waits for each VM on it */
        const struct op *part = &st->op[i];

        vm = (part->id == o->id || part->parent == o->id) && part->state < OPS_DONE
                 ? state_vm(st, part->subject)
                 : NULL;
        if (vm != NULL && on_a_sick_host(st, vm)) {
            return true;
        }
    }
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct op *part = state_op(st, st->job[i].op);

        if (copies_on_the_sick(&st->job[i]) && part != NULL && (part->id == o->id || part->parent == o->id)) {
            return true;
        }
    }
    return false;
}

/* L2. */
static bool nothing_left(const struct state *st, char *why, size_t size)
{
    for (unsigned i = 0; i < st->ops; i++) {
        if (st->op[i].state < OPS_DONE && !op_waits_for_the_sick(st, &st->op[i]) &&
            !may_wait_for_broken_sleeper(st, &st->op[i]) &&
            !(st->op[i].kind == OP_WAKE && broke_asleep(&st->node[st->op[i].node]))) {
            snprintf(why, size, "L2: operation %llu (%s %s) is %s", (unsigned long long)st->op[i].id,
                     op_row(st->op[i].kind)->word, st->op[i].subject, op_state_key(st->op[i].state));
            return false;
        }
    }
    if (st->disarm.index != 0) {
        snprintf(why, size, "N4: high availability is still paused, for %u ms", st->disarm.ms);
        return false;
    }
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];

        if (!waits_for_the_sick(j) && !copies_on_the_sick(j)) {
            snprintf(why, size, "L2: job %llu (%s %s on node %u) is in flight", (unsigned long long)j->id,
                     job_row(j->kind)->word, j->subject, j->node);
            return false;
        }
    }
    return true;
}

/* The cluster has given it up, or cannot do what is wanted, and the VM itself is the reason. */
static bool its_own_fault(const struct vm *vm, const struct vm_world *w)
{
    bool saved = vm->saved.tag != 0 && !vm->saved.consumed;

    if (vm->claims != 0 && w->fails == ACT_STOP) { /* nor does what a migration has left end */
        return true;
    }
    if (vm->replica != NULL && vm->replica->taken_over) {
        return true; /* H2: it is not this site's any more */
    }
    if (vm->reverting[0] != '\0' && vm->claims == 0) {
        return true; /* D15: it waits for an operator to repeat the revert */
    }
    return vm->wanted == WANT_RUNNING &&
           (w->fails == ACT_START || w->fails == ACT_RESTORE || w->fails == ACT_RESUME ||
            (vm->set.priority == PRIO_NONE && !saved) ||
            vm->nodes_lost_in_start >= 2 || /* a node that was only cut off looks the same */
            (vm->restarts > vm->set.restart_limit && w->crashes > vm->set.restart_limit));
}

/* L1, and what is known is true. */
static bool vm_settled(const struct state *st, int i, char *why, size_t size)
{
    struct vm *vm = state_vm(st, sim.vm[i].name);
    unsigned runs = 0;

    if (vm == NULL || on_a_sick_host(st, vm)) {
        return true;
    }
    for (int k = 0; k < sim.n; k++) {
        enum q q = sim.vm[i].q[k];
        const struct claim *c = vm_claim(vm, (uint32_t)k + 1);
        enum obs_state obs = q == Q_RUNNING    ? OBS_RUNNING
                             : q == Q_PAUSED   ? OBS_PAUSED
                             : q == Q_INCOMING ? OBS_INCOMING
                                               : OBS_ABSENT;

        if (c == NULL && sim.hosts[k].sick == SICK_LIBVIRT) {
            continue; /* started by hand before that host was added, and nothing there can tell */
        }
        runs += q == Q_RUNNING;
        if (q == Q_RUNNING && !images_same(&sim.vm[i], images_defined(vm->xml), sim.vm[i].image[k])) {
            snprintf(why, size, "%s has other images than its definition names", vm->name);
            return false;
        }
        if ((c != NULL ? c->obs : OBS_ABSENT) != obs) {
            snprintf(why, size, "%s is %s on %s, and known as %s", vm->name, q_name(q), sim.hosts[k].name,
                     c ? obs_key(c->obs) : "absent");
            return false;
        }
    }
    if (!sim.forced && !sim.vm[i].lied && !copied_on_a_sick_host(vm) && !mounted_on_a_sick_host(st, vm) &&
        has_healthy_node(st) && !images_tidy(&sim.vm[i], why, size)) {
        return false;
    }
    if (sim.vm[i].lied && runs != 1) {
        /* Its saved state may not fit the disks any more that both its QEMUs have written; or both still run,
         * and which of them is to end only an operator can say. */
        return true;
    }
    if (sim.forced && vm->wanted == WANT_RUNNING && runs == 0 &&
        strstr(vm->error, "its disk is not there") != NULL) {
        return true; /* A16: its disks had moved, and only those who were given up knew where to */
    }
    if (awaits_volume_of_the_sick(st, vm) || is_locked_by_a_sick_host(vm)) {
        return true;
    }
    if (vm->suspended && vm->wanted == WANT_RUNNING && vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED) {
        return true; /* by hand: it stays so */
    }
    if ((vm->wanted == WANT_RUNNING) != (runs == 1) && !its_own_fault(vm, &sim.vm[i]) &&
        (vm->wanted != WANT_RUNNING || !place_excused(st, vm))) {
        snprintf(why, size, "L1: %s is wanted %s, and %s: %s", vm->name, vm_wanted_key(vm->wanted),
                 runs ? "runs" : "does not run", vm->error);
        return false;
    }
    return true;
}

bool check_same_state(char *why, size_t size)
{
    const struct host *first = NULL;

    for (int i = 0; i < sim.n && sim.flipped; i++) {
        const struct host *h = &sim.hosts[i];

        if (h->broken || h->sh == NULL) {
            continue;
        }
        if (first != NULL && !hash_eq(state_digest(first->sh->replica.st), state_digest(h->sh->replica.st))) {
            snprintf(why, size, "A14: the states of %s and %s differ", first->name, h->name);
            return false;
        }
        first = h;
    }
    return true;
}

bool check_converged(char *why, size_t size)
{
    const struct state *st = agreed(why, size);

    if (st == NULL || !member_settled(why, size) || !nodes_settled(st, why, size) ||
        !nothing_left(st, why, size) || !loss_settled(why, size) || !load_settled(st, why, size) ||
        !hook_settled(st, why, size)) {
        return false;
    }
    for (int i = 0; i < sim.vms; i++) {
        if (!vm_settled(st, i, why, size)) {
            return false;
        }
    }
    if (!check_same_state(why, size)) {
        return false;
    }
    if (st->index < sim.newest_index) { /* before they had settled, the rest may not have heard of it yet */
        fail("S4: entry %llu was applied once, and is gone", (unsigned long long)sim.newest_index);
    }
    return true;
}

/* Nothing may go round in circles: a decision that changes nothing is taken again at once. */
static void check_quiet(void)
{
    uint64_t things = 30 * (uint64_t)sim.n + 10 * (uint64_t)sim.vms;

    if (sim.now >= sim.quiet_at + SECOND) {
        if (sim.newest_index > sim.quiet_index + (things > ENTRIES_MAX ? things : ENTRIES_MAX)) {
            fail("a busy loop: %llu entries within a second",
                 (unsigned long long)(sim.newest_index - sim.quiet_index));
        }
        sim.quiet_at = sim.now;
        sim.quiet_index = sim.newest_index;
    }
}

/* A14: what flipped in one node has come to others as a snapshot, and no majority agrees any more: nothing is
 * decided until an operator has looked. That is where such a run ends. */
static bool no_majority(void)
{
    struct hash digest[HOSTS_MAX];
    char why[512];
    int hosts = 0, most = 0;

    if (!sim.flipped || sim.n0 < 3 || agreed(why, sizeof why) == NULL) { /* two: the operator looks */
        return false;
    }
    for (int i = 0; i < sim.n; i++) {
        if (member_expected(&sim.hosts[i])) {
            digest[hosts++] = state_digest(sim.hosts[i].sh->replica.st);
        }
    }
    for (int i = 0; i < hosts; i++) {
        int same = 0;

        for (int k = 0; k < hosts; k++) {
            same += hash_eq(digest[i], digest[k]);
        }
        most = same > most ? same : most;
    }
    return 2 * most <= sim.n;
}

static bool guest_turn_is_open(void)
{
    char why[512];
    const struct state *st = agreed(why, sizeof why);

    for (unsigned i = 0; st != NULL && i < st->vms; i++) {
        if (st->vm[i]->turn.index != 0) {
            return true;
        }
    }
    return false;
}

/* G1: a member of a guest cluster may begin to migrate late, and the others then wait until it is overdue.
 * The work that has waited, such as the rest of a rolling update, still needs its time afterwards. */
static uint64_t converge_limit_us(void)
{
    if (sim.now > sim.healed_at + CONVERGE_US && guest_turn_is_open()) {
        sim.turn_delayed_settling = true;
    }
    return CONVERGE_US + (sim.turn_delayed_settling ? TURN_OVERDUE_US : 0);
}

/* All has settled, and the seed may go on with a planned reboot, a lost volume or a sick host. */
static bool last_phase_begins(void)
{
    char why[512];

    if (sim.loss_last || sick_has_begun()) {
        return false;
    }
    return (options.sick == NULL && (reboot_begins() || loss_begins(agreed(why, sizeof why)))) ||
           sick_begins();
}

void check_look(void)
{
    char why[512];

    for (int i = 0; i < sim.n; i++) {
        check_ended(&sim.hosts[i]);
    }
    check_quiet();
    if (sim.phase == PHASE_REBOOT) {
        reboot_look();
    }
    if (sim.phase != PHASE_LIVENESS) {
        return;
    }
    if (check_converged(why, sizeof why) || no_majority()) {
        if (last_phase_begins()) {
            return;
        }
        sim.stats.converged_ms = (sim.now - sim.healed_at) / MS;
        sim.phase = PHASE_DONE;
        for (int i = 0; i < sim.n; i++) {
            if (member_expected(&sim.hosts[i]) && sim.hosts[i].sick != SICK_DISK) {
                check_digest(&sim.hosts[i]);
            }
        }
    } else if (sim.now > sim.healed_at + converge_limit_us()) {
        fail("not settled %llu s after the last fault: %s",
             (unsigned long long)(converge_limit_us() / SECOND), why);
    }
}

void check_explain(void)
{
    struct buf b = BUF_INIT;
    struct world w;

    for (int i = 0; i < sim.n; i++) {
        if (sim.hosts[i].sh == NULL || !journal_is_coordinator(sim.hosts[i].sh->replica.j)) {
            continue;
        }
        shell_world(sim.hosts[i].sh, &w);
        for (int v = 0; v < sim.vms; v++) {
            core_explain_vm(sim.hosts[i].sh->replica.st, &w, sim.vm[v].name, &b);
        }
        for (int k = 0; k < sim.n; k++) {
            core_explain_node(sim.hosts[i].sh->replica.st, &w, sim.hosts[k].name, &b);
        }
        printf("as %s sees it:\n%.*s", sim.hosts[i].name, (int)b.len, (const char *)b.data);
        buf_reset(&b);
    }
    buf_fini(&b);
}
