/*
 * The rules between the journal's word and the world, looked at from both sides: an effect follows a
 * committed decision, once (C2), for a node that has said what it runs (C3); an answer follows the commit
 * (S4); a live migration does not end its source (S6); a fence is for this loss, and for nobody who is back
 * (N1).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "journal/internal.h"
#include "sim_effect.h"
#include "sim_sick.h"

void effect_init(void)
{
    sim.effects = calloc(1, sizeof *sim.effects);
}

void effect_fini(void)
{
    free(sim.effects->started);
    free(sim.effects->said);
    free(sim.effects->committed);
    free(sim.effects->answered);
    free(sim.effects->expired);
    free(sim.effects->over);
    free(sim.effects);
}

/* Room for [at] in an array of n, with zeros in what is new. */
static void *room(void *v, size_t *n, size_t at, size_t size)
{
    size_t more = 2 * at + 64;

    if (at < *n) {
        return v;
    }
    v = realloc(v, more * size);
    memset((char *)v + *n * size, 0, (more - *n) * size);
    *n = more;
    return v;
}

/* A lone survivor may begin a job of its forced term in the very call that elects it: member_elected() has
 * not forgotten yet what those given up had under that number. */
static bool just_forced(uint64_t term)
{
    return term > sim.top_term + JOURNAL_FORCE_STEP / 2;
}

/* ------------------------------------------------------------------------------------------------ the
 * journal */

static struct started *started_job(uint64_t job)
{
    struct effects *r = sim.effects;

    for (size_t i = r->n_started; i-- > 0;) {
        if (r->started[i].job == job) {
            return &r->started[i];
        }
    }
    return NULL;
}

void effect_rejected(uint64_t index)
{
    struct effects *r = sim.effects;

    r->said = room(r->said, &r->n_said, (size_t)index, sizeof *r->said);
    r->said[index].rejected = sim.now + 1;
}

/* C7: a lock is not the VM's failure, so whoever decides has to hear of it. */
static void check_conflict(const struct event *e, uint64_t index)
{
    const struct started *s = e->kind == EV_JOB_RESULT ? started_job(e->id) : NULL;

    if (s != NULL && s->locked && event_get(e, "conflict") == NULL) {
        fail("C7: job %llu has met an image lock, and its result does not say so", (unsigned long long)e->id);
    }
    if (s != NULL && s->locked && e->num != 0) {
        sim.effects->locked = index;
    }
}

/* N3: the answer to one who confirms that a node is down. */
static void note_power(const struct event *e, uint64_t index)
{
    struct started *s = e->kind == EV_JOB_RESULT ? started_job(e->id) : NULL;

    if (s != NULL && s->confirms != 0 && !sim.effects->said[index].rejected) {
        s->said = e->num == 0 || e->num == 2 ? (int)e->num : -1;
    }
}

static void note_arrival(const struct event *e, uint64_t index)
{
    struct started *s = e->kind == EV_JOB_RESULT ? started_job(e->id) : NULL;

    if (s != NULL && s->to != 0 && e->num == 0 && e->obs == OBS_ABSENT &&
        !sim.effects->said[index].rejected) {
        s->arrived = true;
    }
}

/* What is waited for is over once: that the time of an earlier loss, pause or term is over ends nothing now.
 */
static void check_over(const struct event *e, const struct journal_entry *entry)
{
    struct effects *r = sim.effects;
    bool once = e->num == DL_GRACE || e->num == DL_ARM || e->num == DL_VM;

    if (e->kind != EV_DEADLINE || r->said[entry->index].rejected) {
        return;
    }
    if (strcmp(e->why, ANOTHER_TIME) == 0) {
        fail("L2: entry %llu ends the time '%s' of %llu, for which nobody waits",
             (unsigned long long)entry->index, deadline_key((enum deadline_kind)e->num),
             (unsigned long long)e->id);
    }
    if (e->num == DL_STARTUP && e->id != entry->term) {
        fail("N2: entry %llu ends the time of a cold start in another term",
             (unsigned long long)entry->index);
    }
    for (size_t i = 0; once && i < r->n_over; i++) {
        if (r->over[i].kind == e->num && r->over[i].id == e->id && r->over[i].n == e->index) {
            fail("L2: the time '%s' of %llu is over a second time", deadline_key((enum deadline_kind)e->num),
                 (unsigned long long)e->id);
        }
    }
    if (once) {
        r->over = room(r->over, &r->cap_over, r->n_over, sizeof *r->over);
        r->over[r->n_over++] = (struct over){e->num, e->id, e->index};
    }
}

/* The VM's owner has shut it down from inside. */
static void note_shut_down(const struct event *e, uint64_t index)
{
    bool probe = e->kind == EV_JOB_RESULT && event_get(e, "ended") != NULL && e->obs == OBS_ABSENT;

    for (int i = 0; i < sim.vms && !sim.effects->said[index].rejected; i++) {
        const char *how = e->kind == EV_INVENTORY ? event_get(e, sim.vm[i].uuid)
                          : e->kind == EV_VM_ENDED && strcmp(e->subject, sim.vm[i].name) == 0
                              ? event_get(e, "cause")
                              : NULL;

        if ((how != NULL && strcmp(how, "shutdown") == 0) ||
            (probe && strcmp(e->subject, sim.vm[i].name) == 0)) {
            sim.effects->shut[i] = index;
            sim.effects->shut_by[i] = e->origin;
        }
    }
}

/* N6: it was asked for, and no other node is down by a fence or has the same trouble. */
static void check_libvirt_fence(const struct state *st, uint32_t node)
{
    sim.stats.libvirt_fences++;
    if (st->opt.libvirt_fence_ms == 0 || st->node[node].libvirt.health != LIBVIRT_HUNG) {
        fail("N6: node%u is fenced for its libvirtd without cause", node);
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(st, id);

        if (n != NULL && id != node &&
            (n->state == NODE_OFFLINE ? n->fenced
                                      : n->state != NODE_ONLINE || n->libvirt.health != LIBVIRT_OK)) {
            fail("N6: node%u is fenced for its libvirtd while %s is failing too", node, n->name);
        }
    }
}

void effect_entry(const struct journal_entry *entry, const struct state *st)
{
    struct effects *r = sim.effects;
    const char *request;
    struct event e;

    if (entry->kind != JOURNAL_DATA || event_decode(&e, entry->payload, entry->len, NULL) != 0) {
        return;
    }
    r->said = room(r->said, &r->n_said, (size_t)entry->index, sizeof *r->said);
    r->said[entry->index].word = WORD_NONE;
    r->said[entry->index].node = e.node;
    r->said[entry->index].term = entry->term;
    r->said[entry->index].order = e.kind == EV_CMD_NODE_FENCE;
    if (e.kind == EV_NODE_UP && e.node <= NODES_MAX && r->node[e.node].session != e.session) {
        r->node[e.node].session = e.session;
        r->said[entry->index].word = WORD_UP;
    } else if (e.kind == EV_INVENTORY && (e.flags & EVF_COMPLETE) != 0 && e.num == entry->term) {
        r->said[entry->index].word = WORD_INVENTORY;
    }
    if (e.kind == EV_UPGRADE && !r->said[entry->index].rejected) {
        sim.missed_upgrade |= ~e.id;
    }
    if (e.kind == EV_OP_BEGIN && e.num == OP_FENCE && !r->said[entry->index].rejected) {
        event_get(&e, "cause") != NULL ? check_libvirt_fence(st, e.node) : loss_fences(st, e.node);
    }
    check_conflict(&e, entry->index);
    note_power(&e, entry->index);
    note_arrival(&e, entry->index);
    check_over(&e, entry);
    clock_check_event(&e);
    note_shut_down(&e, entry->index);
    request = strchr(e.by, '#');
    if (request != NULL) {
        size_t number = (size_t)strtoull(request + 1, NULL, 10);

        r->committed = room(r->committed, &r->n_committed, number, sizeof *r->committed);
        r->committed[number] = !r->said[entry->index].rejected;
        if (number < r->n_expired && r->expired[number] != 0 && entry->term > r->expired[number]) {
            fail("S4: command %llu was answered as too late, and was taken after that",
                 (unsigned long long)number);
        }
    }
    event_fini(&e);
}

/* C3: in this term, since it came, and before the decision. */
static bool has_said(uint32_t node, uint64_t index, uint64_t term)
{
    const struct effects *r = sim.effects;

    for (uint64_t i = index; i-- > 1 && i < r->n_said;) {
        const struct said *s = &r->said[i];

        if (s->term != 0 && s->term < term) {
            return false;
        }
        if (s->node == node && s->word != WORD_NONE) {
            return s->word == WORD_INVENTORY;
        }
    }
    return false;
}

static void explain(const struct host *h, const struct started *s)
{
    uint64_t term = check_term(s->job);

    if (term == 0 && s->job > h->sh->replica.applied) {
        fail("C2: %s carries out job %llu, which is not committed", h->name, (unsigned long long)s->job);
    } else if (s->vm && !sim.effects->unseen &&
               (!has_said(s->node, s->job, term) || (s->to && !has_said(s->to, s->job, term)))) {
        fail("C3: job %llu was decided before node %u or %u had said in its term what it runs",
             (unsigned long long)s->job, s->node, s->to);
    }
}

void effect_step(struct host *h)
{
    struct effects *r = sim.effects;

    for (; r->explained < r->n_started; r->explained++) {
        explain(h, &r->started[r->explained]);
    }
    for (size_t i = 0; i < r->n_answered; i++) {
        if (!r->unseen && (r->answered[i] >= r->n_committed || !r->committed[r->answered[i]])) {
            fail("S4: command %llu is answered as done, and it is not committed, or was rejected",
                 (unsigned long long)r->answered[i]);
        }
    }
    r->n_answered = 0;
}

void effect_cut(uint64_t index, const struct state *newest)
{
    struct effects *r = sim.effects;
    size_t kept = 0;

    for (size_t i = index + 1; i < r->n_said; i++) { /* a lone survivor applies its own in this very call */
        r->said[i] = (struct said){.rejected = r->said[i].rejected > sim.now ? r->said[i].rejected : 0};
    }
    r->n_over = 0;
    memset(r->shut, 0, sizeof r->shut);
    for (size_t i = 0; i < r->n_started; i++) { /* jobs are named by indices, which are used again */
        if (r->started[i].confirms != 0 && (r->started[i].job <= index || just_forced(r->started[i].term))) {
            r->started[kept++] = r->started[i]; /* that confirmation goes on */
        }
    }
    r->n_started = r->explained = kept;
    r->locked = 0;
    for (int i = 0; i < sim.n; i++) {
        const struct node *n = state_node(newest, (uint32_t)i + 1);

        r->node[i + 1].state = n != NULL ? n->state : NODE_OFFLINE;
        r->node[i + 1].loss = n != NULL ? n->loss : 0;
        r->node[i + 1].session = n != NULL ? n->session : 0;
        r->node[i + 1].barred = false;
        r->node[i + 1].stopped = n != NULL && n->stopped;
    }
}

void effect_unseen(void)
{
    sim.effects->unseen = true;
}

void effect_died(void)
{
    sim.effects->explained = sim.effects->n_started;
    sim.effects->n_answered = 0;
}

/* ------------------------------------------------------------------------------------------------- the shell
 */

void effect_answered(uint64_t request)
{
    struct effects *r = sim.effects;

    r->answered = room(r->answered, &r->cap_answered, r->n_answered, sizeof *r->answered);
    r->answered[r->n_answered++] = request;
}

void effect_expired(uint64_t request)
{
    struct effects *r = sim.effects;
    uint64_t top = 0;

    for (int i = 0; i < sim.n; i++) {
        const struct host *h = &sim.hosts[i];

        top = h->sh != NULL && h->sh->replica.j->promise.term > top ? h->sh->replica.j->promise.term : top;
        top = h->disk.promise.term > top ? h->disk.promise.term : top;
    }
    r->expired = room(r->expired, &r->n_expired, (size_t)request, sizeof *r->expired);
    r->expired[request] = top;
}

/* What jobs_start() looks at, looked at once more. */
static void check_begun(const struct host *h, const struct job *j)
{
    const struct shell *sh = h->sh;
    const struct job *now = state_job(sh->replica.st, j->id);
    const char *wrong = NULL;

    if (!sh->presence.quorate) {
        wrong = "A2: its corosync has no quorum";
    } else if (!journal_is_open(sh->replica.j) || sh->replica.applied < journal_heard_commit(sh->replica.j)) {
        wrong = "C2: it is behind the newest mark, or in no open term";
    } else if (!journal_is_coordinator(sh->replica.j) &&
               daemon_clock_ms(h) > journal_heard_ms(sh->replica.j) + sh->replica.j->config.election_ms) {
        wrong = "C2: it has not heard the coordinator lately";
    } else if (j->session != h->session) {
        wrong = "C2: it is another session's";
    } else if (now != NULL && now->orphan) {
        wrong = "N1: it was lost before the fence began";
    } else if (sh->base.leaving) {
        wrong = "N2: it was asked to end";
    } else if (sh->digest.disputed) {
        wrong = "A14: nobody knows whose state is right";
    }
    if (wrong != NULL) {
        fail("%s begins job %llu: %s", h->name, (unsigned long long)j->id, wrong);
    }
}

void effect_started(const struct host *h, struct agent *a)
{
    struct effects *r = sim.effects;
    const struct run *run = h->sh->runs.first;
    const struct fence_device *f;
    const struct op *o;
    const struct job *j;

    while (run != NULL && run->id != a->id) {
        run = run->next;
    }
    if (run != NULL &&
        run->purpose == RUN_OFF) { /* the next supply of a level (S3) is an effect like the first */
        j = state_job(h->sh->replica.st, run->job.id);
        if (!h->sh->presence.quorate || j == NULL || j->orphan) {
            fail("C2: %s goes on with job %llu, a fence, %s", h->name, (unsigned long long)run->job.id,
                 h->sh->presence.quorate ? "which is over" : "without quorum");
        }
    }
    if (run == NULL || run->purpose != RUN_JOB || a->again) { /* it sees to what was begun */
        return;
    }
    j = &run->job;
    for (size_t i = 0; i < r->n_started; i++) {
        if (r->started[i].job == j->id && !just_forced(h->sh->replica.j->promise.term)) {
            fail("C2: job %llu is carried out twice", (unsigned long long)j->id);
        }
        if (j->kind == JOB_RESET && r->started[i].resets == j->op) {
            fail("C2: operation %llu resets %s twice", (unsigned long long)j->op, j->subject);
        }
    }
    check_begun(h, j);
    a->job = j->id;
    o = state_op(h->sh->replica.st, j->op);
    f = state_fence(h->sh->replica.st, j->subject);
    /* D7 stops a VM on a host without a key, whatever its operation. */
    a->moves = o != NULL && o->kind == OP_LIVE && !(sim.has_san && !sim.hosts[a->host].has_key);
    r->started = room(r->started, &r->cap_started, r->n_started, sizeof *r->started);
    r->started[r->n_started++] = (struct started){.target = j->to,
                                                  .confirms = o != NULL && o->kind == OP_CONFIRM ? o->id : 0,
                                                  .resets = j->kind == JOB_RESET ? j->op : 0,
                                                  .level = f != NULL ? f->level : 0,
                                                  .said = -2,
                                                  .job = j->id,
                                                  .term = h->sh->replica.j->promise.term,
                                                  .node = j->node,
                                                  .to = j->kind == JOB_MIGRATE ? j->to : 0,
                                                  .vm = acts[a->act].changes};
    snprintf(r->started[r->n_started - 1].device, NAME_SIZE, "%s", j->subject);
}

/* --------------------------------------------------------------------------------------------------- the
 * world */

void effect_told(const struct agent *a)
{
    struct started *s = a->job != 0 ? started_job(a->job) : NULL;

    if (s != NULL) {
        s->locked = a->out.len > 1 && strstr((const char *)a->out.data, "conflict: image-lock") != NULL;
    }
}

/* Its last migration has brought it there. */
static bool has_arrived(const struct agent *a)
{
    const struct effects *r = sim.effects;

    for (size_t i = r->n_started; i-- > 0;) {
        const struct started *s = &r->started[i];

        if (s->to != 0 && strcmp(s->device, sim.vm[a->vm].name) == 0) {
            return s->arrived && s->to == (uint32_t)a->host + 1;
        }
    }
    return false;
}

void effect_stops(const struct agent *a)
{
    if (a->moves && sim.vm[a->vm].q[a->host] == Q_RUNNING && !sim.vm[a->vm].lied) {
        fail("S6: %s runs on %s, and is ended there by its live migration", sim.vm[a->vm].name,
             sim.hosts[a->host].name);
    }
    if (a->moves && sim.vm[a->vm].q[a->host] == Q_PAUSED && has_arrived(a) && !sim.vm[a->vm].lied) {
        fail("S6: %s has arrived at %s, paused, and is ended there by its live migration", sim.vm[a->vm].name,
             sim.hosts[a->host].name);
    }
}

void effect_power_off(const struct agent *a)
{
    struct host *t = &sim.hosts[a->target];

    t->off_at = sim.now;
    /* A BMC that does late what an agent asked of it that was ended since: nobody can know. */
    if (t->on && !a->told && (a->job != 0 || !sim.qnetd.there) &&
        sim.effects->node[t->id + 1].state == NODE_ONLINE && sim.stats.fences_lied == 0) {
        fail("N1: %s is switched off, though it is online again", t->name);
    }
}
