/*
 * sim_known.c - the newest committed state against the world: a node is lost, fenced, confirmed to be down or
 * online again for a reason, and what is proven is true (N1 to N3, A15, C5).
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/apply/apply.h"
#include "journal/internal.h"
#include "sim_effect.h"

/* Where a disk is slow, a daemon looks at the time before it, and we after it. */
#define LATE_US (60 * MS)

/* The operator's word was wrong, and nothing could tell: neither is it in the membership nor does the order
 * wait for its BMC. */
static bool nothing_tells(const struct host *t)
{
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (h->sh != NULL && journal_is_coordinator(h->sh->replica.j) &&
            (h->net.members & NODE_BIT(t->id + 1)) != 0 && sim.now - h->net.told_at > SECOND) {
            return false;
        }
    }
    return true;
}

static unsigned devices_of(const struct state *st, uint32_t node)
{
    unsigned n = 0;

    for (unsigned i = 0; i < st->fences; i++) {
        n += (st->fence[i]->nodes & NODE_BIT(node)) != 0 && strcmp(st->fence[i]->agent, "fence_scsi") != 0;
    }
    return n;
}

static void count_devices(const struct state *st, uint32_t node)
{
    unsigned now = devices_of(st, node), *known = &sim.effects->node[node].devices;
    uint64_t *more_at = &sim.effects->node[node].more_at;

    if (now <= *known || (*more_at != 0 && sim.now > *more_at + SECOND)) {
        *known = now;
        *more_at = 0;
    } else if (*more_at == 0) {
        *more_at = sim.now;
    }
}

/* How many devices were asked after the power for this operation; all, where the journal does not tell. */
static unsigned asked_for(const struct host *h, uint64_t op)
{
    unsigned n = 0;

    for (uint64_t i = op; i <= h->sh->replica.applied; i++) {
        const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, i);
        struct event e;

        if (entry == NULL) {
            return UINT_MAX;
        }
        if (entry->kind == JOURNAL_DATA && event_decode(&e, entry->payload, entry->len, NULL) == 0) {
            n += e.kind == EV_JOB && e.num == JOB_FENCE_STATUS && e.id == op;
            event_fini(&e);
        }
    }
    return n;
}

/* The same device was asked again for that operation, and has answered. */
static bool asked_again(size_t which)
{
    const struct started *v = sim.effects->started;

    for (size_t i = which + 1; i < sim.effects->n_started; i++) {
        if (v[i].confirms == v[which].confirms && v[i].said != -2 &&
            strcmp(v[i].device, v[which].device) == 0) {
            return true;
        }
    }
    return false;
}

/* One device said that the node is on, and there is no level whose devices all said that it is off. */
static bool is_refuted(uint64_t op)
{
    const struct effects *r = sim.effects;
    bool on = false, off = false;

    for (size_t i = 0; i < r->n_started; i++) {
        bool all = r->started[i].confirms == op && r->started[i].said == 2;

        on = on || (r->started[i].confirms == op && r->started[i].said == 0);
        for (size_t k = 0; k < r->n_started && all; k++) {
            all = r->started[k].confirms != op || r->started[k].level != r->started[i].level ||
                  r->started[k].said == 2 || r->started[k].said == -2 || asked_again(k);
        }
        off = off || all;
    }
    return on && !off;
}

/* N3: the word counts for nothing once something has said that the node lives, and what could say so is
 * asked. */
static void check_confirmed(const struct host *h, const struct node *n)
{
    const struct state *st = h->sh->replica.st;
    unsigned now = devices_of(st, n->id), before = sim.effects->node[n->id].devices;

    for (unsigned i = 0; i < st->ops; i++) {
        const struct op *o = &st->op[i];

        if (o->kind != OP_CONFIRM || o->node != n->id || o->state != OPS_DONE ||
            o->id <= sim.effects->node[n->id].loss) {
            continue; /* not of this loss */
        }
        if ((o->flags & EVF_FORCE) == 0 && asked_for(h, o->id) < (now < before ? now : before)) {
            fail("N3: %s counts as down by operation %llu, and not all that cut its power were asked",
                 n->name, (unsigned long long)o->id);
        }
        if ((o->flags & EVF_FORCE) == 0 && is_refuted(o->id)) {
            fail("N3: %s counts as down by operation %llu, to which its BMC said that it is on", n->name,
                 (unsigned long long)o->id);
        }
    }
}

/* It is not waited for any more. */
static void leaves(struct host *t, const struct node *n)
{
    if (n->fenced && t->on && t->off_at < sim.effects->node[n->id].lost_at && sim.stats.fences_lied == 0) {
        fail("N1: %s counts as fenced, and was not switched off since it was lost", t->name);
    }
    if (dog_took(t, n)) {
        return;
    }
    if (!n->fenced && (!t->on || nothing_tells(t))) {
        world_returned(t);
        if (t->on) {
            world_lied(t);
        }
    }
}

/* The entry that declares the node lost is older than that moment, however long its commit took. */
static bool was_decided_before(uint64_t moment, const struct node *n)
{
    uint64_t stored_at = raft_stored_at(check_term(n->loss), n->loss);

    return stored_at != 0 && stored_at < moment;
}

/* A15: it is there, and says that it does nothing: that is no reason to fence it. */
static void check_observer(const struct state *st, const struct host *t, const struct node *n)
{
    /* Its report takes one message to arrive, and a decision made just before that takes two to commit. */
    uint64_t known_at = t->observing_since + 2 * SECOND + 3 * net_delay_us(t->observing_since);

    if (!t->observing || sim.now < known_at || n->state != NODE_UNCLEAN ||
        sim.effects->node[n->id].state == NODE_UNCLEAN || n->fence_wanted) {
        return;
    }
    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        if (h->sh != NULL && journal_is_coordinator(h->sh->replica.j) && h->sh->replica.term == st->term &&
            h->sh->presence.peer[n->id].said_ms[AIL_OBSERVING] != 0 &&
            host_clock_ms(h) < h->sh->presence.peer[n->id].said_ms[AIL_OBSERVING] + 2500 &&
            (h->net.members & NODE_BIT(n->id)) != 0 && host_clock_ms(h) > h->sh->replica.j->lead_ms + 1000 &&
            sim.now > h->net.told_at + 2 * SECOND && !was_decided_before(h->net.told_at, n)) {
            fail("A15: %s only observes, and counts as lost", t->name);
        }
    }
}

/* The state knows this very boot of its host. */
static bool is_known(const struct state *st, int host)
{
    const struct node *n = state_node(st, (uint32_t)host + 1);

    return n != NULL && sim.hosts[host].on && strcmp(n->boot, sim.hosts[host].boot) == 0;
}

/* C5: what is proven of the locks between two nodes is true, for as long as neither has booted anew. */
static void check_proofs(const struct state *st)
{
    node_set known = 0;

    for (int i = 0; i < sim.n; i++) {
        known |= is_known(st, i) ? NODE_BIT(i + 1) : 0;
    }
    for (unsigned v = 0; v < st->volumes; v++) {
        const struct volume *volume = st->volume[v];
        unsigned number = (unsigned)strtoul(volume->name + strlen("vol"), NULL, 10);

        for (node_set as = known; as != 0; as &= as - 1) {
            int a = __builtin_ctzll(as);

            for (node_set bs = volume->proven[a + 1] & known; bs != 0; bs &= bs - 1) {
                int b = __builtin_ctzll(bs);

                if (!world_locks_hold(number, a, b)) {
                    fail("C5: image locks of %s count as proven between %s and %s, and do not hold",
                         volume->name, sim.hosts[a].name, sim.hosts[b].name);
                }
            }
        }
    }
}

/* C5: a VM arrives running only where the image locks of all its disks hold between the two nodes. */
static void check_live(const struct state *st)
{
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];
        const struct vm *vm = j->kind == JOB_MIGRATE && (j->flags & EVF_PAUSED) == 0 &&
                                      j->id > sim.effects->index && is_known(st, (int)j->node - 1) &&
                                      is_known(st, (int)j->to - 1)
                                  ? state_vm(st, j->subject)
                                  : NULL;

        for (unsigned d = 0; vm != NULL && d < vm->disks; d++) {
            const struct volume *v = vm_volume(st, vm->disk[d]);

            if (v != NULL && !world_locks_hold((unsigned)strtoul(v->name + strlen("vol"), NULL, 10),
                                               (int)j->node - 1, (int)j->to - 1)) {
                fail("C5: %s is to arrive running at node%u, and image locks of %s do not hold", vm->name,
                     j->to, v->name);
            }
        }
    }
}

/* An operator has ordered it to be fenced since the last look, even if that has ended already: its only
 * device was removed at once. */
static bool is_ordered(const struct state *st, uint32_t node)
{
    bool ordered = state_node(st, node)->fence_wanted;

    for (unsigned i = 0; i < st->ops; i++) {
        const struct op *o = &st->op[i];

        ordered = ordered || (o->kind == OP_FENCE && o->node == node && o->id > sim.effects->index);
    }
    return ordered;
}

/* N2: a node whose corosync is there gets its time to come back, whoever it is that takes it for lost. Its
 * coordinator's own word only: others may have seen another ring. So has an entry from before this ring,
 * which may be committed late. */
static void check_grace(const struct host *h, const struct node *n)
{
    const struct journal_entry *lost = journal_entry_at(h->sh->replica.j, n->loss);
    enum node_state was = sim.effects->node[n->id].state;
    uint64_t since = sim.now + h->stall_us - sim.effects->node[n->id].grace_at;
    uint64_t grace = h->sh->replica.st->opt.restart_grace_ms * MS - 2 * MS; /* in whole ms of two clocks */

    if (n->state != NODE_UNCLEAN || is_ordered(h->sh->replica.st, n->id) || n->outcast ||
        !journal_is_coordinator(h->sh->replica.j) || lost == NULL || lost->term != h->sh->replica.term ||
        n->loss <= h->net.told_index || (h->net.members & NODE_BIT(n->id)) == 0 ||
        sim.effects->now - h->net.told_at < 3 * SECOND) {
        return;
    }
    if (was == NODE_ONLINE || was == NODE_JOINING ||
        (was == NODE_GRACE && sim.effects->node[n->id].stopped) || (was == NODE_GRACE && since < grace)) {
        fail("N2: %s is unclean, though its corosync is there, and its time to come back is not over",
             n->name);
    }
}

/* All who belong have said in that term what they run: the cold start was over, though its last word came
 * with the next term, and no state between the two was seen. */
static bool all_spoke(uint64_t term)
{
    const struct effects *r = sim.effects;
    node_set spoke = 0;

    for (size_t i = 0; i < r->n_said; i++) {
        const struct said *s = &r->said[i];

        spoke |= s->word == WORD_INVENTORY && s->term == term && !s->rejected ? NODE_BIT(s->node) : 0;
    }
    return (sim.members & ~spoke) == 0;
}

/* It had said something since the last cold start, before that entry. */
static bool had_come(uint32_t node, uint64_t entry)
{
    const struct effects *r = sim.effects;

    for (uint64_t i = entry;
         i-- > 1 && i < r->n_said && (r->said[i].term == 0 || r->said[i].term >= r->cold_term);) {
        if (r->said[i].node == node && r->said[i].word != WORD_NONE) {
            return true;
        }
    }
    return false;
}

/* C5: it was confirmed to be off, but a migration may have brought it a VM since, so it is fenced. */
static bool may_have_received(const struct state *st, const struct node *n)
{
    for (unsigned i = 0; i < st->vms && !sim.hosts[n->id - 1].on; i++) {
        const struct claim *c = vm_claim(st->vm[i], n->id);

        if (c != NULL && c->arrived != 0) {
            return true;
        }
    }
    return false;
}

static bool is_new_loss(const struct node *n)
{
    return n->state == NODE_UNCLEAN && sim.effects->node[n->id].loss != n->loss;
}

/* For each new loss. The host may have booted by the time that it is fenced. */
static void note_receivers(const struct state *st)
{
    for (uint32_t id = 1; id <= (uint32_t)sim.n; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && is_new_loss(n)) {
            sim.effects->node[id].received = may_have_received(st, n);
        }
    }
}

/* After a cold start, a slow boot is no reason to be fenced: who has not spoken yet gets its time. */
static void check_startup(const struct state *st, const struct node *n)
{
    const struct effects *r = sim.effects;
    enum node_state was = r->node[n->id].state;

    if ((n->state != NODE_GRACE && n->state != NODE_UNCLEAN) || (was != NODE_ONLINE && was != NODE_JOINING) ||
        n->fence_wanted || n->outcast || n->stopped || r->cold_at == 0 || r->unseen ||
        check_term(n->loss) != st->term ||
        sim.effects->now - r->cold_at + LATE_US > st->opt.startup_grace_ms * MS) {
        return;
    }
    if (had_come(n->id, n->loss) || all_spoke(r->last_term) || may_have_received(st, n)) {
        return;
    }
    fail("N2: %s counts as lost, %llu ms after a cold start", n->name,
         (unsigned long long)((sim.effects->now - r->cold_at) / MS));
}

/* N1, A16: who is to be fenced before it takes part again was, or has booted anew. */
static void check_barred(const struct state *st, const struct node *n)
{
    struct effects *r = sim.effects;

    if (n->state == NODE_JOINING && r->node[n->id].barred && strcmp(r->node[n->id].boot, n->boot) == 0 &&
        st->index == r->index + 1 && node_has_others(st, n->id)) {
        fail("N1: %s takes part again with its old boot, and was to be fenced first", n->name);
    }
    r->node[n->id].barred = n->fence_wanted || n->outcast;
    snprintf(r->node[n->id].boot, sizeof r->node[n->id].boot, "%s", n->boot);
}

static void note_term(const struct state *st)
{
    int by = (int)st->coordinator - 1;
    bool all = true; /* who belongs has come */

    if (st->term != sim.effects->term) {
        sim.effects->last_term = sim.effects->term;
        sim.effects->term = st->term;
        /* A term is first seen after a reboot if its coordinator died while opening it. */
        if (by >= 0 && sim.hosts[by].on && !is_known(st, by) &&
            !raft_led_in_earlier_boot(&sim.hosts[by], st->term)) {
            sim.effects->cold_at = sim.now; /* of this call it is not known when: its disk may be slow */
            sim.effects->cold_term = st->term;
        }
    }
    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);

        all = all && (n == NULL || (n->state == NODE_ONLINE && n->inventory_term == st->term));
    }
    sim.effects->cold_at = all ? 0 : sim.effects->cold_at;
}

/* C7: that an image was locked is no failure of the VM: it is counted apart, and tried again. */
static void check_locked(const struct state *st)
{
    for (unsigned i = 0; i < st->vms; i++) {
        if (st->vm[i]->changed == sim.effects->locked && st->vm[i]->conflicts == 0) {
            fail("C7: %s has met an image lock, which counts as its failure", st->vm[i]->name);
        }
    }
}

/* With the last entry a node went down that had come since the cold start. */
static bool comer_fell(const struct state *st)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (st->node[id].id != 0 && st->node[id].state != sim.effects->node[id].state &&
            had_come(id,
                     st->node[id].loss != 0 ? st->node[id].loss : st->index)) { /* 0: it is back already */
            return true;
        }
    }
    return false;
}

/* N2: in a cold start nobody is fenced for a loss of before. L1: nor is a power cut any VM's fault. */
static void check_cold(const struct host *h)
{
    const struct state *st = h->sh->replica.st;
    struct effects *r = sim.effects;
    bool cold;

    cold = r->cold_at != 0 && !r->unseen &&
           sim.effects->now - r->cold_at + LATE_US <= st->opt.startup_grace_ms * MS;

    for (unsigned i = 0; cold && i < st->jobs; i++) {
        const struct job *j = &st->job[i];

        if (j->kind == JOB_FENCE && j->id > r->index && j->loss == st->node[j->to].loss &&
            check_term(j->id) == st->term && !r->said[j->loss].order && !st->node[j->to].fence_wanted &&
            !st->node[j->to].outcast && !had_come(j->to, j->loss) && !r->node[j->to].again &&
            r->node[j->to].state != NODE_OFFLINE && !fool_began(h, j->id) && !r->node[j->to].received) {
            fail("N2: node%u is fenced %llu ms after a cold start", j->to,
                 (unsigned long long)((sim.effects->now - r->cold_at) / MS));
        }
    }
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);
        uint32_t felled = vm != NULL ? vm->nodes_lost_in_start : 0;

        if (cold && felled > r->felled[i] && st->index == r->index + 1 && !comer_fell(st)) {
            fail("L1: %s is blamed for a power cut", vm->name);
        }
        r->felled[i] = felled;
    }
}

/* Whose guest was shut down from inside is not wanted running any more. */
static void check_shut_down(const struct state *st)
{
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(st, sim.vm[i].name);

        /* C1: where it keeps its claim the look was too old to be believed, and comes again. */
        if (vm != NULL && vm_claim(vm, sim.effects->shut_by[i]) == NULL &&
            vm->changed == sim.effects->shut[i] && vm->wanted == WANT_RUNNING && vm->op == 0 &&
            vm->set.on_guest_shutdown == 0) {
            fail("L1: the guest of %s has shut itself down, and is to be started again", vm->name);
        }
    }
}

void effect_state(const struct host *h)
{
    const struct state *st = h->sh->replica.st;

    /* Where one waits for its disk its own time goes on, and what it does then is seen at once. */
    sim.effects->now = sim.now + h->stall_us > sim.effects->now ? sim.now + h->stall_us : sim.effects->now;
    note_term(st);
    check_proofs(st);
    check_live(st);
    check_locked(st);
    check_shut_down(st);
    template_check_state(st);
    note_receivers(st);
    check_cold(h);
    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(st, (uint32_t)i + 1);
        struct host *t = &sim.hosts[i];

        if (n == NULL) {
            sim.effects->node[i + 1].state = NODE_OFFLINE;
            sim.effects->node[i + 1].barred = false;
            continue;
        }
        check_observer(st, t, n);
        if (is_new_loss(n)) {
            sim.effects->node[n->id].lost_at = sim.effects->now;
            /* Unclean before as well: proven off and lost anew, with one entry. */
            sim.effects->node[n->id].again = sim.effects->node[n->id].state == NODE_OFFLINE ||
                                             sim.effects->node[n->id].state == NODE_UNCLEAN;
            if (sim.effects->node[n->id].again && dog_took_again(h, n)) {
                world_returned(t);
            }
            sim.effects->node[n->id].loss = n->loss;
        }
        if (n->state == NODE_GRACE && sim.effects->node[n->id].state != NODE_GRACE) {
            sim.effects->node[n->id].grace_at = sim.now; /* its own, before it waits for its disk, maybe */
        }
        check_grace(h, n);
        check_startup(st, n);
        check_barred(st, n);
        if (n->state == NODE_OFFLINE && sim.effects->node[n->id].state == NODE_UNCLEAN) {
            check_confirmed(h, n);
            leaves(t, n);
        }
        sim.effects->node[n->id].state = n->state;
        sim.effects->node[n->id].stopped = n->stopped;
        count_devices(st, n->id);
    }
    sim.effects->index = st->index;
}
