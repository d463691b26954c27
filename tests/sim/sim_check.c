/* What must be true after every step. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/volume/volume_identity.h"
#include "journal/internal.h"
#include "sim.h"
#include "sim_hook.h"
#include "sim_lease.h"
#include "sim_pending.h"
#include "sim_power.h"
#include "sim_room.h"
#include "sim_shutdown.h"

void check_init(void)
{
    sim.truth = NULL;
    sim.n_truth = 0;
    raft_init();
    effect_init();
    power_init();
}

void check_fini(void)
{
    free(sim.truth);
    raft_fini();
    effect_fini();
}

static struct truth *truth_at(uint64_t index)
{
    if (index >= sim.n_truth) {
        size_t n = (size_t)index + 256;

        sim.truth = realloc(sim.truth, n * sizeof *sim.truth);
        memset(sim.truth + sim.n_truth, 0, (n - sim.n_truth) * sizeof *sim.truth);
        sim.n_truth = n;
    }
    return &sim.truth[index];
}

/* Raft's state machine safety: an index is committed once, by everybody alike. */
static void check_entries(struct host *h)
{
    for (uint64_t i = h->checked + 1; i <= h->sh->replica.applied; i++) {
        const struct journal_entry *e = journal_entry_at(h->sh->replica.j, i);
        struct truth *t = truth_at(i);

        if (e == NULL) {
            if (t->term == 0) {
                effect_unseen();
            }
            continue; /* within its snapshot */
        }
        if (t->term == 0) {
            t->term = e->term;
            t->by_term = h->sh->replica.term;
            t->chain = e->chain;
            sim.stats.applied++;
            effect_entry(e, h->sh->replica.st);
        } else if (t->term != e->term || !hash_eq(t->chain, e->chain)) {
            fail("state machine safety: %s has applied another entry %llu", h->name, (unsigned long long)i);
        }
    }
    h->checked = h->sh->replica.applied;
}

bool check_committed(uint64_t index, const struct hash *chain)
{
    return truth_at(index)->term != 0 && hash_eq(truth_at(index)->chain, *chain);
}

uint64_t check_term(uint64_t index)
{
    return truth_at(index)->term;
}

/* S5. The digest is the dearest of the checks: of every fourth index (what differs once goes on to differ),
 * and of the last. */
void check_digest(struct host *h)
{
    const struct state *st = h->sh->replica.st;
    struct truth *t;
    struct hash digest;

    if (st->index == h->digested || st->index == 0 || (st->index % 4 != 0 && sim.phase != PHASE_DONE)) {
        return;
    }
    h->digested = st->index;
    t = truth_at(st->index);
    digest = state_digest(st);
    if (t->digest_term == 0) {
        t->digest_term = st->term;
        t->digest = digest;
    } else if (sim.flipped) { /* A14: which of them is right is for them to find out; check_same_state() */
        return;
    } else if (t->digest_term != st->term || !hash_eq(t->digest, digest)) {
        fail("S5: the state of %s after entry %llu is another one", h->name, (unsigned long long)st->index);
    }
}

/* S3: a VM whose host was lost runs elsewhere only after a fence, an operator's word, or the host's return.
 */
void check_started(int vm, int host)
{
    const struct vm_world *w = &sim.vm[vm];
    node_set lost = w->lost & ~NODE_BIT(host + 1);

    if (lost != 0 && !w->lied) {
        fail("S3: %s runs on %s though nobody knows yet that %s is off", w->name, sim.hosts[host].name,
             sim.hosts[__builtin_ctzll(lost)].name);
    }
}

/* C1, S1, S8: a QEMU exists only where the newest committed state says that one may. */
void check_qemu(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];
    int running = 0, open = 0;

    w->stray &= w->q[host] == Q_NONE ? ~NODE_BIT(host + 1) : ~w->claims;
    if (w->q[host] != Q_NONE && ((w->claims | w->stray | w->by_hand) & NODE_BIT(host + 1)) == 0 && !w->lied) {
        fail("C1: %s is %s on %s, which has no claim", w->name, q_name(w->q[host]), sim.hosts[host].name);
    }
    for (int i = 0; i < sim.n; i++) {
        running += w->q[i] == Q_RUNNING;
        open += w->q[i] == Q_RUNNING || (w->q[i] == Q_PAUSED && w->restored[i] != 0);
    }
    if (running > 0 && w->out.q == Q_RUNNING && !w->lied) {
        fail("S1: %s runs on %s and at the other host", w->name, sim.hosts[host].name);
    }
    if (running > 0 && w->at_site && !w->lied && !sim.forced) {
        fail("H2: %s runs on %s, and the other site has taken it over", w->name, sim.hosts[host].name);
    }
    if (running > 1 && w->lied) {
        sim.stats.s1_by_lie++;
    } else if (open > 1 && running == 1 && !w->lied) {
        fail("S8: the image of %s is opened for writing by %d QEMUs", w->name, open);
    } else if (running > 1) {
        fail("S1: %s runs on %d hosts", w->name, running);
    }
}

/* A13: no level that some host's build has never known, but one that the cluster began without and has not
 * seen; and nobody goes on with one that his own does not. */
static void check_level(const struct host *h)
{
    unsigned level = h->sh->replica.st->level;

    for (int i = 0; i < sim.n; i++) {
        /* Removed just before, or not come yet. */
        bool out = state_node(h->sh->replica.st, (uint32_t)i + 1) == NULL &&
                   (sim.creates || (sim.seen & NODE_BIT(i + 1)) != 0);

        out = out || (sim.missed_upgrade & NODE_BIT(i + 1)) != 0;

        if (level > sim.hosts[i].known && !sim.hosts[i].was_out && !out) {
            fail("A13: the feature level is %u, and no build of %s ever knew more than %u", level,
                 sim.hosts[i].name, sim.hosts[i].known);
        }
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(h->sh->replica.st, id);

        if (n != NULL && (n->state == NODE_ONLINE || n->state == NODE_JOINING) && n->feature_level < level &&
            (sim.missed_upgrade & NODE_BIT(id)) == 0) {
            fail("A13: %s takes part with feature level %u, and the cluster has %u", n->name,
                 n->feature_level, level);
        }
    }
    if (level > h->sh->base.cfg.feature_level) { /* of the daemon that runs, whatever is installed by now */
        fail("A13: the daemon of %s knows feature level %u, and it goes on with %u", h->name,
             h->sh->base.cfg.feature_level, level);
    }
}

/* A13: what an older build cannot read follows the entry that says so. */
void check_outdated(const struct host *h)
{
    const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, h->sh->replica.applied);
    struct event e;

    if (entry == NULL || entry->kind != JOURNAL_DATA ||
        event_decode(&e, entry->payload, entry->len, NULL) != 0) {
        return;
    }
    if (event_level(e.kind) > h->sh->base.cfg.feature_level && !event_raises_level(e.kind) &&
        e.kind != EV_QUORUM_FORCED) {
        fail("A13: %s meets entry %llu, %s, before the feature level has risen", h->name,
             (unsigned long long)entry->index, event_key(e.kind));
    }
    event_fini(&e);
}

/* N4: what nobody ordered since high availability was paused is not begun; but what the cluster has saved
 * itself to move it comes up again. */
static void check_paused(const struct state *st, uint64_t before)
{
    for (uint32_t id = 1;
         id <= NODES_MAX && st->disarm.index == st->index && !sim.paused && st->shutdown.op != st->index;
         id++) {
        if (state_node(st, id) != NULL && state_node(st, id)->state == NODE_UNCLEAN) {
            fail("N4: high availability is paused although node%u is unclean", id);
        }
    }
    for (unsigned i = 0; st->disarm.index != 0 && i < st->jobs; i++) {
        const struct op *o = state_op(st, st->job[i].op);
        bool ordered = false;

        for (unsigned k = 0; k < st->ops; k++) {
            ordered |= st->op[k].kind == OP_FENCE && st->op[k].node == st->job[i].to;
        }
        if (st->job[i].kind == JOB_FENCE && st->job[i].id > st->disarm.index && !ordered) {
            fail("N4: node%u is fenced while high availability is paused", st->job[i].to);
        }
        if (st->job[i].kind == JOB_START && st->job[i].id > st->disarm.index && o != NULL && o->recovery) {
            fail("N4: %s is started by itself while high availability is paused", st->job[i].subject);
        }
    }
    for (unsigned i = 0; st->disarm.index != 0 && i < st->ops; i++) {
        const struct vm *vm = state_vm(st, st->op[i].subject);

        if (st->op[i].recovery && st->op[i].kind == OP_START && st->op[i].id > st->disarm.index &&
            st->op[i].id > before && vm->saved.tag == 0 && !vm_is_halted(vm) &&
            strstr(st->op[i].why, "(W5)") == NULL) {
            fail("N4: %s is recovered while high availability is paused", st->op[i].subject);
        }
    }
    sim.paused = st->disarm.index != 0;
    shutdown_check_jobs(st);
    room_check_displaced_vms(st, before);
    hook_check_ops(st);
}

/* S7: what is saved and not consumed is discarded by an operator's explicit word only, or when the VM runs
 * without it. many: so many entries were applied at once that what was restored may have been consumed by one
 * of them, and discarded by the next. */
static void check_saved(const struct state *st, const struct vm *vm, struct vm_world *w, bool many)
{
    const struct job *j = vm != NULL && vm->job != 0 ? state_job(st, vm->job) : NULL;
    bool excused = w->lied || w->at_site || w->saved == 0 || (many && w->unpacked == w->saved);

    if (j != NULL && j->kind == JOB_START && vm->saved.tag != 0) {
        fail("S7: %s is to start cold beside what job %llu saved", w->name,
             (unsigned long long)vm->saved.tag);
    }
    for (unsigned i = 0; vm != NULL && i < vm->claims; i++) {
        excused |= vm->claim[i].obs == OBS_RUNNING;
    }
    for (unsigned i = 0; i < st->ops && !excused; i++) {
        const struct op *o = &st->op[i];

        excused = o->kind == OP_STOP && (o->flags & EVF_FORCE) != 0 && o->id > w->saved &&
                  strcmp(o->subject, w->name) == 0;
    }
    if (!excused && (vm == NULL || vm->saved.tag != w->saved)) {
        fail("S7: what job %llu saved of %s is discarded, and nobody said so", (unsigned long long)w->saved,
             w->name);
    }
    if (!excused && vm != NULL && vm->saved.consumed && w->unpacked != w->saved) {
        fail("S7: what job %llu saved of %s counts as consumed, and nobody has restored it",
             (unsigned long long)w->saved, w->name);
    }
    w->saved = vm != NULL && !vm->saved.consumed ? vm->saved.tag : 0;
}

/* S7: what nobody waits for any more would be thrown away, and the VM's memory with it. */
void check_save(const struct agent *a)
{
    const struct host *h = &sim.hosts[a->host];

    if (h->session == a->session && h->sh != NULL && !h->daemon_paused && !a->cancelled &&
        local_state_is_current(&h->sh->replica) && state_job(h->sh->replica.st, a->job) == NULL) {
        fail("S7: %s saves %s for job %llu, which is over", h->name, sim.vm[a->vm].name,
             (unsigned long long)a->job);
    }
}

/* REQ-F7: what was started by hand is taken over, unless its node counted as off when it was added, or does
 * by an operator's wrong word. */
static void note_by_hand(const struct state *st, struct vm_world *w, node_set claims, bool added)
{
    w->in_unmount = (w->in_unmount | (w->by_hand & claims)) & alone_unmounting(st);
    w->by_hand &= ~claims;
    for (node_set left = w->by_hand; left != 0; left &= left - 1) {
        const struct node *n = state_node(st, (uint32_t)__builtin_ctzll(left) + 1);

        w->lied |=
            (n == NULL || n->state == NODE_OFFLINE) && (added || sim.hosts[__builtin_ctzll(left)].belied);
    }
}

static bool is_being_sent(int vm, int host)
{
    for (const struct agent *a = sim.agents; a != NULL; a = a->next) {
        if (a->act == ACT_MIGRATE && a->vm == vm && a->target == host && !a->acted) {
            return true;
        }
    }
    return false;
}

/* A migration reached a boot of its target that the cluster did not know of, and then failed. The QEMU that
 * it left there is incomplete, or is paused while the source runs. The target's first inventory reports it.
 */
static void note_abandoned(const struct state *st, int vm, node_set dropped)
{
    struct vm_world *w = &sim.vm[vm];
    bool runs = false;

    for (int i = 0; i < sim.n; i++) {
        runs = runs || w->q[i] == Q_RUNNING;
    }
    for (; dropped != 0; dropped &= dropped - 1) {
        uint32_t id = node_set_first(dropped);
        const struct node *n = state_node(st, id);

        if (n != NULL && (n->state == NODE_OFFLINE || n->state == NODE_JOINING) &&
            (w->q[id - 1] == Q_INCOMING || (w->q[id - 1] == Q_PAUSED && runs)) &&
            !is_being_sent(vm, (int)id - 1)) {
            w->stray |= NODE_BIT(id);
        }
    }
}

/* C2: two jobs that are about one VM would not know of each other. */
static void check_jobs(const struct state *st)
{
    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];
        const struct vm *vm = job_row(j->kind)->subject == OF_VM ? state_vm(st, j->subject) : NULL;

        if (vm != NULL && vm->job != j->id) {
            fail("C2: %s has job %llu in flight beside job %llu", vm->name, (unsigned long long)j->id,
                 (unsigned long long)vm->job);
        }
    }
}

static void check_claims(struct host *h)
{
    uint64_t before = sim.newest_index;

    if (h->sh->replica.st->index <= sim.newest_index) {
        return;
    }
    sim.newest_index = h->sh->replica.st->index;
    member_forced(h);
    member_state(h->sh->replica.st);
    effect_state(h);
    san_check_takeovers(h->sh->replica.st);
    place_check(h, before);
    check_paused(h->sh->replica.st, before);
    check_jobs(h->sh->replica.st);
    for (int i = 0; i < sim.vms; i++) {
        const struct vm *vm = state_vm(h->sh->replica.st, sim.vm[i].name);
        node_set claims = vm != NULL ? vm_claim_set(vm) : 0;

        if ((claims & ~sim.members) != 0) {
            fail("C1: %s may run on node%d, which does not belong to the cluster any more", sim.vm[i].name,
                 __builtin_ctzll(claims & ~sim.members) + 1);
        }
        check_saved(h->sh->replica.st, vm, &sim.vm[i], h->sh->replica.st->index > before + 1);
        note_by_hand(h->sh->replica.st, &sim.vm[i], claims, vm != NULL && !sim.vm[i].known);
        if (vm == NULL && sim.vm[i].known) {
            images_left(&sim.vm[i]);
            sim.vm[i].revert_removed = true;
        }
        sim.vm[i].known = vm != NULL;
        sim.vm[i].abroad = vm != NULL ? vm->abroad : ABROAD_NO;
        site_state(&sim.vm[i], vm);
        check_definition(&sim.vm[i], vm);
        pending_check(h->sh->replica.st, &sim.vm[i], vm);
        if (claims != sim.vm[i].claims) {
            note_abandoned(h->sh->replica.st, i, sim.vm[i].claims & ~claims);
            sim.vm[i].claims = claims;
            for (int k = 0; k < sim.n; k++) {
                check_qemu(i, k);
            }
        }
    }
}

void check_cut(uint64_t index, const struct state *newest)
{
    if (index + 1 < sim.n_truth) {
        memset(sim.truth + index + 1, 0, (sim.n_truth - index - 1) * sizeof *sim.truth);
    }
    sim.newest_index = sim.quiet_index = newest->index;
    member_state(newest);
    for (int i = 0; i < sim.vms; i++) {
        struct vm_world *w = &sim.vm[i];
        const struct vm *vm = state_vm(newest, w->name);

        /* A16, H1: its hand-over to the external host is among the lost entries, so no survivor knows of it.
         */
        w->lied = w->lied || (abroad_has(w) && vm != NULL && vm->abroad == ABROAD_NO);
        w->claims = vm != NULL ? vm_claim_set(vm) : 0;
        w->known = vm != NULL;
        w->abroad = vm != NULL ? vm->abroad : ABROAD_NO;
        site_state(w, vm);
        w->saved = vm != NULL && !vm->saved.consumed ? vm->saved.tag : 0;
        for (size_t k = w->n_used; k-- > 0;) { /* tags are indices, and those behind it are used again */
            if (w->used[k] > index) {
                w->used[k] = w->used[--w->n_used];
            }
        }
        for (int k = 0; k < sim.n; k++) { /* its inventory will tell of it */
            w->stray |= w->q[k] != Q_NONE ? NODE_BIT(k + 1) & ~w->claims : 0;
        }
    }
}

/* S7: the memory of a saved state runs once, and only on the disks that it belongs to. */
void check_resumed(int vm, int host)
{
    struct vm_world *w = &sim.vm[vm];
    uint64_t tag = w->restored[host];

    if (tag == 0) {
        return;
    }
    w->restored[host] = 0;
    if (w->lied) {
        return;
    }
    for (size_t i = 0; i < w->n_used; i++) {
        if (w->used[i] == tag) {
            fail("S7: %s runs a second time from the state that job %llu saved", w->name,
                 (unsigned long long)tag);
        }
    }
    if (w->restored_gen[host] != w->disk_gen) {
        fail("S7: %s runs from a saved state though its disks were written since", w->name);
    }
    w->used = realloc(w->used, (w->n_used + 1) * sizeof *w->used);
    w->used[w->n_used++] = tag;
}

/* C5, S6: what was paused goes on only if nobody has written its disks since, or its memory is older than
 * they. */
void check_memory(int vm, int host, bool was_paused)
{
    const struct vm_world *w = &sim.vm[vm];

    if (was_paused && !w->lied && w->memory_gen[host] != w->disk_gen) {
        fail("S6: %s goes on at %s though its disks were written since it was paused", w->name,
             sim.hosts[host].name);
    }
}

/* Some VM may run twice, and nobody could know. */
static bool anything_lied(void)
{
    bool lied = sim.stats.fences_lied > 0;

    for (int i = 0; i < sim.vms; i++) {
        lied = lied || sim.vm[i].lied;
    }
    return lied;
}

/* What the state itself says of S1 is true where a BMC has lied, and over when it has been mended. */
static void check_core(const struct host *h)
{
    const char *wrong = h->sh->driver.broken ? core_check(h->sh->replica.st) : NULL;

    if (h->sh->driver.broken && (!anything_lied() || (wrong != NULL && strstr(wrong, "(S1)") == NULL))) {
        fail("core_check: %s: %s", h->name, wrong ? wrong : "it was broken before");
    }
}

/* As one has it who gets it in a snapshot. */
static struct state *copied(const struct state *st)
{
    struct buf b = BUF_INIT;
    struct state *copy;

    state_encode(st, &b);
    copy = state_decode(b.data, b.len, NULL);
    buf_fini(&b);
    return copy;
}

/* The core is pure, so the same state and world need only one check. Padding that differs costs one more. */
static bool is_new_view(struct host *h, const struct world *w)
{
    const struct state *st = h->sh->replica.st;
    const uint64_t at[] = {h->session, st->term, st->index};
    const struct hash zero = {0, 0};
    struct hash view = hash_bytes(hash_bytes(zero, at, sizeof at), w, sizeof *w);
    bool same = hash_eq(view, h->view_checked);

    h->view_checked = view;
    return !same;
}

/* A coordinator that sees nothing to do has overlooked nothing: core_decide looks at what has changed alone.
 * Nor would one see anything that has taken the state from it (S5). */
static void check_overlooked(struct host *h)
{
    struct decisions d = {NULL, 0, 0};
    struct state *copy;
    struct world w;
    char text[512];

    if (!local_state_is_coordinator(&h->sh->replica) || !local_state_is_current(&h->sh->replica) ||
        h->sh->decider.dirty || h->sh->replica.applied < h->sh->decider.decided ||
        !journal_members_settled(h->sh->replica.j) || sim.now % 8 != 0 ||
        (sim.flipped && h->id == sim.flip)) { /* A14: no entry has told of what changed there */
        return;
    }
    shell_world(h->sh, &w);
    if (!is_new_view(h, &w)) {
        return;
    }
    if (core_check(h->sh->replica.st) != NULL && !anything_lied() && !sim.flipped) {
        fail("core_check: %s: %s", h->name, core_check(h->sh->replica.st));
    }
    copy = copied(h->sh->replica.st);
    if (core_decide_all(copy, &w, &d) == 0 && d.n > 0) {
        core_describe(copy, &d.e[0], text, sizeof text);
        fail("%s overlooked a decision, or a snapshot of it lacks something: %s", h->name, text);
    }
    state_free(copy);
    decisions_fini(&d);
}

/* A16: where those who are left are heard, nobody rules who was given up. */
static void check_given_up(struct host *h)
{
    if (journal_is_coordinator(h->sh->replica.j) && journal_is_open(h->sh->replica.j)) {
        fail("A16: %s was given up, and leads an open term", h->name);
    }
}

/* A14: while nobody knows whose state is right its coordinator decides nothing, and no time is over. A clock
 * step does not depend on the state, and must precede the next entry of any kind. */
static void check_disputed(struct host *h)
{
    const struct jlog *log = &h->sh->replica.j->log;
    bool disputed = h->disputed && h->sh->digest.disputed && journal_is_coordinator(h->sh->replica.j);
    struct event e;

    for (uint64_t i = h->logged + 1; disputed && i <= jlog_last(log); i++) {
        const struct journal_entry *entry = jlog_at(log, i);

        if (entry == NULL || entry->kind != JOURNAL_DATA ||
            event_decode(&e, entry->payload, entry->len, NULL) != 0) {
            continue;
        }
        if (event_who(e.kind) == 'D' && e.kind != EV_CLOCK_STEP && e.session == h->session) {
            fail("A14: %s decides entry %llu, and nobody knows whose state is right", h->name,
                 (unsigned long long)i);
        }
        event_fini(&e);
    }
    h->disputed = h->sh->digest.disputed;
    h->logged = jlog_last(log);
}

/* D9, L1: a disk copy does not keep a failed volume from being mounted again. */
static void check_copies_yield(const struct host *h)
{
    for (const struct run *r = h->sh->runs.first; r != NULL && !h->sh->driver.unsettled; r = r->next) {
        if (r->purpose == RUN_JOB && !r->cancelled &&
            copy_find_unmounted_job_volume(h->sh->replica.st, &r->job) != NULL) {
            fail("D9: %s continues to copy %s although the volume has failed", h->name, r->job.subject);
        }
    }
}

void check_daemon(struct host *h)
{
    check_disputed(h);
    check_core(h);
    if (h->old_line && !member_joined_anew(h)) {
        check_given_up(h);
        return;
    }
    raft_step(h);
    check_overlooked(h);
    if (h->checked > h->sh->replica.applied) { /* it set its journal aside */
        h->checked = h->digested = 0;
    }
    if (h->checked < h->sh->replica.applied) {
        check_entries(h);
        check_level(h);
        check_digest(h);
        check_claims(h);
    }
    effect_step(h);
    check_heard(h);
    check_called_off(h);
    check_copies_yield(h);
}

/* N2: where it could say "empty, leaving" it has; what it began it has ended. */
void check_leaves(const struct host *h)
{
    const struct shell *sh = h->sh;
    const struct node *n = local_state_self(&sh->replica);
    bool empty = sh->departure.said_ms == 0; /* it may have been refused */

    if (!sh->base.leaving || !journal_is_open(sh->replica.j) || sh->base.now >= sh->base.leave_ms ||
        n == NULL ||
        (n->state != NODE_ONLINE && n->state != NODE_JOINING)) { /* nobody counts on it any more */
        return;
    }
    for (unsigned i = 0; i < sh->replica.st->vms; i++) {
        empty = empty && vm_claim(sh->replica.st->vm[i], n->id) == NULL;
    }
    if (empty || sh->runs.first != NULL || sh->proposals.queue != NULL) {
        fail("N2: the daemon of %s ends %s", h->name,
             empty                    ? "empty, and has not said so"
             : sh->runs.first != NULL ? "though its agents are at work"
                                      : "though what it has to say is not committed");
    }
}
