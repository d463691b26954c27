/*
 * A foolish coordinator. core_apply is the wall, whatever a coordinator decides; but core_decide decides
 * nothing that the wall forbids, so that a hole in it would never show. In some seeds entries are therefore
 * decided by nobody: what was decided once is decided again, and what nobody has thought about is begun.
 * All that the checks say of S1 to S8 holds all the same.
 */
#include <stdio.h>
#include <string.h>

#include "core/exclusive/exclusive_move.h"
#include "journal/internal.h"
#include "sim.h"

#define BACK 300 /* entries within which an old decision is looked for */

/* An old decision comes again, one of any kind; but not that a node is lost, which only the membership tells,
 * and no end of what runs well. */
static bool once_more(const struct host *h, struct event *e)
{
    static const enum event_kind kinds[] = {EV_DEADLINE, EV_JOB,    EV_OP_BEGIN,     EV_OP_END,   EV_CONSUME,
                                            EV_VOID,     EV_ASSIGN, EV_NODE_DRAINED, EV_NODE_DOWN};
    enum event_kind kind = kinds[draw(sizeof kinds / sizeof kinds[0])];
    uint64_t last = h->sh->replica.applied, first = last - draw(last < BACK ? last : BACK);

    for (uint64_t i = first; i > 0 && i + BACK > last; i--) {
        const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, i);

        if (entry == NULL) {
            break;
        }
        if (entry->kind != JOURNAL_DATA || event_decode(e, entry->payload, entry->len, NULL) != 0) {
            continue;
        }
        if (e->kind == kind && (kind != EV_JOB || (e->num != JOB_STOP && e->num != JOB_RESET))) {
            return true;
        }
        event_fini(e);
    }
    return false;
}

/* A job for a VM, wherever it is and whatever is known of it; gladly where it has one already. */
static bool at_random(const struct host *h, struct event *e)
{
    static const enum job_kind kinds[] = {JOB_START, JOB_RESTORE, JOB_RESUME, JOB_MIGRATE};
    const struct state *st = h->sh->replica.st;
    const struct vm *vm = st->vms > 0 ? st->vm[draw(st->vms)] : NULL;

    for (int i = 0; vm != NULL && i < 3 && vm->job == 0; i++) {
        vm = st->vm[draw(st->vms)];
    }
    if (vm == NULL) {
        return false;
    }
    event_init(e, chance(800) ? EV_JOB : EV_CONSUME);
    snprintf(e->subject, sizeof e->subject, "%s", vm->name);
    snprintf(e->why, sizeof e->why, "nobody knows why");
    e->num = e->kind == EV_JOB ? kinds[draw(4)] : 0;
    e->id = vm->op;
    e->node = vm->claims > 0 && chance(500) ? vm->claim[draw(vm->claims)].node
                                            : (uint32_t)between(1, (uint64_t)sim.n);
    e->to = e->num == JOB_MIGRATE ? (uint32_t)between(1, (uint64_t)sim.n) : 0;
    e->flags = e->num == JOB_MIGRATE && chance(500) ? EVF_PAUSED : 0;
    e->flags |= e->num == JOB_MIGRATE && sim.alone && chance(500) ? EVF_VOLUME : 0;
    return true;
}

/* D5, D13: an exclusive volume is mounted or unmounted anywhere, or a VM on placeholders is resumed or saved.
 */
static bool with_exclusive(const struct host *h, struct event *e)
{
    const struct state *st = h->sh->replica.st;

    event_init(e, EV_JOB);
    snprintf(e->why, sizeof e->why, "nobody knows why");
    for (unsigned i = 0; i < st->vms; i++) {
        if (vm_is_on_placeholders(st->vm[i]) && chance(700)) {
            snprintf(e->subject, sizeof e->subject, "%s", st->vm[i]->name);
            e->num = chance(500) ? JOB_SAVE : JOB_RESUME;
            e->node = st->vm[i]->claim[0].node;
            e->id = st->vm[i]->op;
            return true;
        }
    }
    snprintf(e->subject, sizeof e->subject, "vol%d", VOLUME_ALONE);
    e->num = chance(500) ? JOB_VOLUME_START : JOB_VOLUME_STOP;
    e->node = (uint32_t)between(1, (uint64_t)sim.n);
    return true;
}

struct waited {
    struct deadline d;
    uint64_t n;
};

static void one_of(void *ctx, const struct deadline *d)
{
    struct waited *w = ctx;

    w->d = draw(++w->n) == 0 ? *d : w->d;
}

/* Something is waited for, and the time of another is over: an earlier loss, pause or try of it. */
static bool another_time(const struct host *h, struct event *e)
{
    const struct state *st = h->sh->replica.st;
    struct waited w = {.n = 0};
    bool by_n;

    core_deadlines(st, one_of, &w);
    if (w.n == 0) {
        return false;
    }
    event_init(e, EV_DEADLINE);
    snprintf(e->why, sizeof e->why, ANOTHER_TIME);
    e->num = w.d.kind;
    by_n = w.d.n != 0;
    e->id = by_n ? w.d.id : w.d.id + (UINT64_C(1) << 40);
    e->index = by_n ? w.d.n - 1 : 0;
    return true;
}

/* A fence of somebody, lost or not, for this loss or the one before. */
static bool a_fence(const struct host *h, struct event *e)
{
    const struct state *st = h->sh->replica.st;
    const struct fence_device *f = st->fences > 0 ? st->fence[draw(st->fences)] : NULL;
    const struct node *n = f != NULL ? state_node(st, (uint32_t)__builtin_ctzll(f->nodes) + 1) : NULL;

    if (n == NULL) {
        return false;
    }
    event_init(e, EV_JOB);
    snprintf(e->subject, sizeof e->subject, "%s", f->name);
    snprintf(e->why, sizeof e->why, "nobody knows why");
    e->num = JOB_FENCE;
    e->node = (uint32_t)between(1, (uint64_t)sim.n);
    e->to = n->id;
    e->index = n->loss - (n->loss != 0 && chance(500));
    return true;
}

/* A try of an image lock that belongs to no proof (C5). */
static bool a_try(const struct host *h, struct event *e)
{
    const struct state *st = h->sh->replica.st;
    const struct volume *v = st->volumes > 0 ? st->volume[draw(st->volumes)] : NULL;

    if (v == NULL || v->prover == 0) {
        return false;
    }
    event_init(e, EV_JOB);
    snprintf(e->subject, sizeof e->subject, "%s", v->name);
    snprintf(e->why, sizeof e->why, "nobody knows why");
    e->num = JOB_LOCK_TRY;
    e->node = (uint32_t)between(1, (uint64_t)sim.n);
    e->to = v->prover;
    e->flags = chance(500) ? EVF_HELD : 0;
    return e->node != e->to;
}

static void propose_foolishly(struct host *h, struct event *e)
{
    uint64_t index;

    e->origin = h->sh->base.cfg.self;
    e->session = 0; /* none of those whose outcome the shell waits for */
    trace("%s: a foolish decision: %s %s", h->name, event_key(e->kind), e->subject);
    sim.stats.follies += driver_propose_event(&h->sh->driver, e, &index) == 0;
    event_fini(e);
}

/* A launch belongs to an operation. */
static void begin_foolishly(struct host *h, const struct event *launch)
{
    struct event e;

    event_init(&e, EV_OP_BEGIN);
    snprintf(e.subject, sizeof e.subject, "%s", launch->subject);
    snprintf(e.why, sizeof e.why, "nobody knows why");
    e.num = OP_START;
    propose_foolishly(h, &e);
}

static void decide_foolishly(struct host *h)
{
    struct event e;

    if (!(sim.alone && chance(200) ? with_exclusive(h, &e)
          : chance(500)            ? once_more(h, &e)
          : chance(300)            ? another_time(h, &e)
          : chance(150)            ? a_fence(h, &e)
          : chance(150)            ? a_try(h, &e)
                                   : at_random(h, &e))) {
        return;
    }
    if (e.kind == EV_JOB && e.id == 0 && (e.num == JOB_START || e.num == JOB_RESTORE) && chance(500)) {
        begin_foolishly(h, &e);
    }
    propose_foolishly(h, &e);
}

bool fool_began(const struct host *h, uint64_t job)
{
    const struct journal_entry *entry = journal_entry_at(h->sh->replica.j, job);
    struct event e;
    bool fool;

    if (entry == NULL || event_decode(&e, entry->payload, entry->len, NULL) != 0) {
        return true; /* nobody can say any more */
    }
    fool = e.session == 0;
    event_fini(&e);
    return fool;
}

void fool_decides(struct host *h)
{
    (void)h;
    for (int i = 0; i < sim.n; i++) {
        h = &sim.hosts[i];
        if (h->sh == NULL || h->inside || !local_state_is_coordinator(&h->sh->replica) || !daemon_enter(h)) {
            continue;
        }
        if (shell_begin_entry_point(h->sh)) {
            for (uint64_t n = between(1, 12); n > 0; n--) {
                decide_foolishly(h);
            }
            shell_run_pending_work(h->sh);
        }
        daemon_left(h);
    }
}
