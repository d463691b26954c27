#include "shell/cluster/deadlines.h"

#include "core/upgrade.h"

#include <stdlib.h>

#include "core/decide/decide.h"
#include "core/exclusive/exclusive_move.h"

#define RETRY_RARE_MS  120000
#define RETRY_FRESH_MS (RETRY_RARE_MS + 60000) /* the backoff restarts after this long without a retry */
#define RING_POLL_MS   50
#define WALL_CLOCK_MS  30000 /* how often a scheduled operation checks the wall clock, which may be set */

void deadlines_fini(struct deadlines *dl)
{
    free(dl->watched);
    free(dl->retried);
}

/* ---- backoff for volumes that keep failing ---- */

static struct volume_backoff *find_volume_backoff(const struct deadlines *dl, uint64_t deadline_id)
{
    for (unsigned i = 0; i < dl->retries; i++) {
        if (dl->retried[i].id == deadline_id) {
            return &dl->retried[i];
        }
    }
    return NULL;
}

/* Returns true if the volume of the DL_VOLUME deadline `deadline_id` is gone or being removed. A removal is
 * retried without backoff, because an operator is waiting for it. */
static bool volume_is_being_removed(const struct deadlines *dl, uint64_t deadline_id)
{
    const struct state *s = dl->local->st;

    for (unsigned i = 0; i < s->volumes; i++) {
        if ((name_hash(s->volume[i]->name) ^ deadline_id) <=
            NODES_MAX) { /* id is the name's hash XOR a node ID */
            return s->volume[i]->removing;
        }
    }
    return true;
}

/* Returns true if VMs have migrated ahead of the volume of deadline `deadline_id`, and stay paused until it
 * is mounted. The mount is then retried without backoff (D13). */
static bool volume_has_waiting_vms(const struct deadlines *dl, uint64_t deadline_id)
{
    const struct state *s = dl->local->st;
    struct volume_group g;

    for (unsigned i = 0; i < s->vms; i++) {
        const struct vm *vm = s->vm[i];

        volume_group_collect(s, vm_is_on_placeholders(vm) ? vm_exclusive(s, vm) : NULL, &g);
        for (unsigned k = 0; k < g.volumes; k++) {
            if ((name_hash(g.volume[k]->name) ^ vm->claim[0].node) == deadline_id) {
                return true;
            }
        }
    }
    return false;
}

/* Counts a retry. If memory runs out, the volume is simply retried without backoff. */
static void count_volume_retry(struct deadlines *dl, uint64_t deadline_id)
{
    struct volume_backoff *r = find_volume_backoff(dl, deadline_id), *more;

    for (unsigned i = 0; i < dl->retries && r == NULL; i++) {
        if (dl->base->now > dl->retried[i].at_ms + RETRY_FRESH_MS) { /* reuse an expired entry */
            r = &dl->retried[i];
            *r = (struct volume_backoff){.id = deadline_id};
        }
    }
    if (r == NULL && (more = realloc(dl->retried, (dl->retries + 1) * sizeof *more)) != NULL) {
        dl->retried = more;
        r = &more[dl->retries++];
        *r = (struct volume_backoff){.id = deadline_id};
    }
    if (r != NULL) {
        r->times = dl->base->now > r->at_ms + RETRY_FRESH_MS ? 1 : r->times + 1;
        r->at_ms = dl->base->now;
    }
}

/* Returns the deadline's duration, extended by the backoff for a volume that keeps failing. */
static uint64_t deadline_duration_with_backoff(const struct deadlines *dl, const struct deadline *d)
{
    const struct volume_backoff *r = d->kind == DL_VOLUME ? find_volume_backoff(dl, d->id) : NULL;
    uint64_t ms = d->ms;

    if (d->kind == DL_ENDED) {
        /* The lost node has the same corosync timeouts. */
        return ms + lease_slow_ring_extension_ms(dl->lease);
    }
    if (d->kind == DL_SCHEDULE || d->kind == DL_DEFAULTS) {
        return ms < WALL_CLOCK_MS ? ms : WALL_CLOCK_MS;
    }
    if (r != NULL && volume_has_waiting_vms(dl, d->id)) {
        return ms;
    }
    for (unsigned n = r != NULL && dl->base->now <= r->at_ms + RETRY_FRESH_MS ? r->times : 0;
         n > 0 && ms < RETRY_RARE_MS; n--) {
        ms *= 2;
    }
    return r == NULL || ms < RETRY_RARE_MS ? ms : d->ms > RETRY_RARE_MS ? d->ms : RETRY_RARE_MS;
}

void deadlines_retry_volume_now(struct deadlines *dl, uint32_t node, const char *volume)
{
    for (unsigned i = 0; i < dl->watches; i++) {
        if (dl->watched[i].kind == DL_VOLUME && dl->watched[i].id == (name_hash(volume) ^ node)) {
            dl->watched[i].due_ms = dl->base->now;
        }
    }
}

/* ---- all deadlines ---- */

static int compare_deadline_timers(const void *a, const void *b)
{
    const struct deadline_timer *x = a, *y = b;

    if (x->kind != y->kind) {
        return x->kind < y->kind ? -1 : 1;
    }
    if (x->id != y->id) {
        return x->id < y->id ? -1 : 1;
    }
    return x->n < y->n ? -1 : x->n > y->n;
}

struct collected {
    const struct deadlines *dl;
    struct deadline_timer *v;
    unsigned n, cap;
    bool failed;
};

static void add_timer_for_deadline(void *timer_list, const struct deadline *d)
{
    struct collected *c = timer_list;
    uint64_t from;

    if ((d->kind == DL_ARM || d->kind == DL_STEADY || d->kind == DL_SCHEDULE || d->kind == DL_SHUTDOWN) &&
        c->dl->local->st->index == c->dl->local->opened) {
        return; /* these depend on the state's wall clock time, which an OPEN entry does not update */
    }
    if (c->n == c->cap) {
        unsigned cap = c->cap ? 2 * c->cap : 16;
        struct deadline_timer *more = realloc(c->v, cap * sizeof *more);

        if (more == NULL) {
            c->failed = true;
            return;
        }
        c->v = more;
        c->cap = cap;
    }
    /* The startup grace period counts from the term's start, even if startup_grace_ms is changed later. It
     * is measured on the local clock, because the hosts' wall clocks differ. */
    from = d->kind == DL_STARTUP ? c->dl->term_ms : c->dl->base->now;
    c->v[c->n++] = (struct deadline_timer){
        .kind = d->kind, .id = d->id, .n = d->n, .due_ms = from + deadline_duration_with_backoff(c->dl, d)};
}

/*
 * Returns true if a timer that this daemon started in an earlier term keeps running. Otherwise repeated
 * elections, as on a stalling witness, would postpone a failover forever.
 *
 * W2: voters answer a lost node again only after its return is committed, which ends that loss and its timer.
 * Only a forced quorum or a new journal can undo such a commit. DL_ENDED restarts, because a corosync ring
 * without a coordinator renews a disk-fenced node's lease.
 */
static bool timer_survives_election(const struct deadlines *dl, enum deadline_kind kind)
{
    if (dl->forced != journal_members(dl->local->j)->forced || dl->renewals != dl->local->renewals) {
        return false;
    }
    /* K8: after a network outage, an absent node gets its whole grace period again. */
    return kind == DL_SELF_FENCE || (kind == DL_OUTAGE && dl->presence->changed_ms < dl->led_ms);
}

/* A volume's retry delay grows with the number of nodes that wait ahead of this one, up to ten minutes. It
 * must shrink again when they stop waiting. Other timers keep their expiry time. */
static void continue_timer(struct deadline_timer *timer, const struct deadline_timer *old)
{
    if (timer->kind != DL_VOLUME || old->due_ms < timer->due_ms) {
        timer->due_ms = old->due_ms;
    }
    timer->expired_ms = old->expired_ms;
    timer->put_off = old->put_off;
}

/* Rebuilds the timers from the state. A timer that was already started in this term keeps running. */
static void rebuild_timers(struct deadlines *dl)
{
    struct collected c = {dl, NULL, 0, 0, false};
    bool same_term = dl->term == dl->local->term;

    dl->term_ms = same_term ? dl->term_ms : dl->base->now;
    core_deadlines(dl->local->st, add_timer_for_deadline, &c);
    if (c.failed) {
        free(c.v);
        base_fail_fatally(dl->base, "out of memory");
        return;
    }
    if (c.n > 0) {
        qsort(c.v, c.n, sizeof *c.v, compare_deadline_timers);
    }
    for (unsigned i = 0; i < c.n && dl->watches > 0; i++) {
        const struct deadline_timer *old =
            bsearch(&c.v[i], dl->watched, dl->watches, sizeof *old, compare_deadline_timers);

        if (old != NULL && (same_term || timer_survives_election(dl, old->kind))) {
            continue_timer(&c.v[i], old);
        }
    }
    free(dl->watched);
    dl->watched = c.v;
    dl->watches = c.n;
    dl->term = dl->local->term;
    dl->index = dl->local->applied;
    dl->forced = journal_members(dl->local->j)->forced;
    dl->renewals = dl->local->renewals;
}

/* Returns the wall clock time that the timer waits for, or 0 if it measures a duration. */
static int64_t scheduled_time_ms(const struct state *s, const struct deadline_timer *w)
{
    const struct op *o = w->kind == DL_SCHEDULE ? state_op(s, w->id) : NULL;

    if (w->kind == DL_DEFAULTS) {
        return s->defaults.due_ms;
    }
    return o != NULL ? o->at_ms : 0;
}

/* Restarts such a timer, and returns true, if the wall clock has not reached its time. */
static bool postpone_until_scheduled_time(const struct deadlines *dl, struct deadline_timer *w)
{
    int64_t at_ms = scheduled_time_ms(dl->local->st, w);
    int64_t left_ms = at_ms != 0 ? at_ms - dl->base->p.clock.wall_ms(dl->base->p.clock.ctx) : 0;

    if (left_ms <= 0) {
        return false;
    }
    w->due_ms = dl->base->now + (uint64_t)(left_ms < WALL_CLOCK_MS ? left_ms : WALL_CLOCK_MS);
    return true;
}

/* Restarts the timer of a grace period, and returns true, until a majority has answered a message that was
 * sent after the period ended. While the ring is stalled, a node cannot say that it is back (N2, A15). */
static bool postpone_until_ring_works(const struct deadlines *dl, struct deadline_timer *w)
{
    if (w->kind != DL_GRACE) {
        return false;
    }
    w->expired_ms = w->expired_ms != 0 ? w->expired_ms : dl->base->now;
    if (journal_heard_ms(dl->local->j) >= w->expired_ms) {
        return false;
    }
    w->due_ms = dl->base->now + RING_POLL_MS;
    return true;
}

static bool deadlines_are_running(const struct deadlines *dl)
{
    return local_state_is_coordinator(dl->local) && !dl->digest->disputed &&
           !state_awaits_upgrade(dl->local->st);
}

/* Returns the nodes whose grace period keeps being extended. Their hosts are not fenced for a crash loop, a
 * full disk, an outdated clusterd (A13), or the daemon restart that fixes them (A15). */
static node_set nodes_spared_from_fencing(const struct state *s, const struct world *w)
{
    return w->observing | w->unstored | (upgrade_outdated_nodes(s) & w->ring);
}

bool deadlines_propose_expired(struct deadlines *dl)
{
    struct world world;
    bool some = false;

    if (!deadlines_are_running(dl)) {
        return false;
    }
    if (dl->term != dl->local->term || dl->index != dl->local->applied) {
        rebuild_timers(dl);
    }
    dl->led_ms = dl->base->now;
    presence_get_cluster_health(dl->presence, &world);
    for (unsigned i = 0; i < dl->watches && !dl->base->failed; i++) {
        struct deadline_timer *w = &dl->watched[i];
        struct event e;
        uint64_t index;

        if (w->kind == DL_GRACE &&
            (nodes_spared_from_fencing(dl->local->st, &world) & NODE_BIT(w->id)) != 0) {
            w->due_ms = dl->base->now + dl->local->st->opt.restart_grace_ms;
            w->expired_ms = 0;
            continue;
        }
        if (!w->put_off && w->due_ms < lease_catch_up_after_hang_end_ms(dl->lease)) {
            /* This daemon hung, so a message that cancels the deadline might still be queued. */
            w->due_ms = lease_catch_up_after_hang_end_ms(dl->lease);
            w->put_off = true; /* only once, or a slow disk could postpone it forever */
        }
        if (dl->base->now < w->due_ms || postpone_until_scheduled_time(dl, w) ||
            postpone_until_ring_works(dl, w)) {
            continue;
        }
        event_init(&e, EV_DEADLINE);
        e.num = w->kind;
        e.id = w->id;
        e.index = w->n;
        core_deadline_why(dl->local->st, w->kind, w->id, e.why);
        e.origin = dl->base->cfg.self;
        e.session = dl->base->cfg.session;
        e.time_ms = dl->base->p.clock.wall_ms(dl->base->p.clock.ctx);
        /* Propose the deadline again later if the state still has it after this proposal. */
        w->due_ms =
            dl->base->now + (driver_propose_event(dl->driver, &e, &index) == 0 ? 1000 : OUTGOING_RETRY_MS);
        event_fini(&e);
        if (w->kind == DL_VOLUME && !volume_is_being_removed(dl, w->id)) {
            count_volume_retry(dl, w->id);
        }
        some = true;
    }
    return some;
}

uint64_t deadlines_next_wakeup_ms(const struct deadlines *dl)
{
    uint64_t next = NEVER;

    for (unsigned i = 0; i < dl->watches && deadlines_are_running(dl); i++) {
        next = dl->watched[i].due_ms < next ? dl->watched[i].due_ms : next;
    }
    return next;
}
