#include "core/fence/lock_release.h"

#include <string.h>

/* Starts wait this long for the first attempt. An open() that meets the dead host's delegation sleeps in the
 * kernel, and would notice the release up to 15 s late. */
#define HOLD_STARTS_MS 3000
#define PAUSE_MAX_MS   30000
#define ALIVE_TRIES    3 /* they span 3 s, by which time a dead host's last heartbeat is old */

static void finish(struct node *n, enum release_state state, const char *why)
{
    n->locks.state = state;
    n->locks.wait = n->locks.holds_starts = false;
    text_copy(n->locks.why, sizeof n->locks.why, why);
}

void lock_release_begin(struct apply *a, struct node *n)
{
    struct lock_forecast forecast;

    lock_release_forecast(a->s, n, &forecast);
    memset(&n->locks, 0, sizeof n->locks);
    if (forecast.released + forecast.kept == 0) {
        return;
    }
    if (n->outcast) { /* A16: it may have booted since its identity was recorded */
        finish(n, RELEASE_SKIPPED, "quorum was forced");
    } else if (forecast.released == 0) {
        finish(n, RELEASE_SKIPPED, forecast.why);
    } else {
        n->locks.state = RELEASE_DUE;
        n->locks.loss = n->loss;
        n->locks.holds_starts = true;
    }
}

static void cancel(struct node *n, const char *why)
{
    if (n->locks.state == RELEASE_DUE) {
        finish(n, RELEASE_SKIPPED, why);
    }
}

void lock_release_on_node_state(struct node *n, enum node_state next)
{
    if (next == NODE_UNCLEAN) {
        memset(&n->locks, 0, sizeof n->locks);
    } else if (next != NODE_OFFLINE) {
        cancel(n, "the node returned first");
    }
}

void lock_release_cancel_all(struct state *s)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        cancel(&s->node[id], "quorum was forced");
    }
}

/* ---- the job ---- */

static bool is_due(const struct node *n, uint64_t loss)
{
    return n != NULL && n->locks.state == RELEASE_DUE && n->locks.loss == loss;
}

bool lock_release_job_is_current(const struct state *s, const struct job *j)
{
    return is_due(state_node(s, j->to), j->loss);
}

bool lock_release_may_act(const struct state *s, uint32_t node, uint32_t executor)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_RELEASE_LOCKS && s->job[i].to == node && s->job[i].node == executor) {
            return true;
        }
    }
    return false;
}

static bool attempt_runs(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        if (s->job[i].kind == JOB_RELEASE_LOCKS && s->job[i].to == node && !s->job[i].orphan) {
            return true;
        }
    }
    return false;
}

int lock_release_apply_job_start(struct apply *a)
{
    if (!is_due(state_node(a->s, a->e->to), a->e->index) || attempt_runs(a->s, a->e->to)) {
        return reject(a, RC_REFUSED, "no release of the storage locks of node %u is due (C8)", a->e->to);
    }
    return state_add_job(a->s, a->index, JOB_RELEASE_LOCKS) != NULL
               ? 0
               : reject(a, RC_NO_MEMORY, "out of memory");
}

static void record_failed_attempt(struct node *n, uint64_t code, const char *why)
{
    n->locks.tries++;
    if (code == RELEASE_EXIT_REFUSED || (code == RELEASE_EXIT_ALIVE && n->locks.tries >= ALIVE_TRIES)) {
        finish(n, RELEASE_FAILED, why);
        return;
    }
    n->locks.wait = true;
    text_copy(n->locks.why, sizeof n->locks.why, why);
}

void lock_release_apply_job_result(struct apply *a, const struct job *j)
{
    struct node *n = &a->s->node[j->to];

    if (!lock_release_job_is_current(a->s, j)) {
        node_try_online(a, n); /* it may have returned while the agent ran */
    } else if (a->e->num == 0) {
        finish(n, RELEASE_DONE, "");
    } else {
        record_failed_attempt(n, a->e->num, a->e->text != NULL ? a->e->text : NO_REASON(a->s));
    }
}

/* ---- timers ---- */

void lock_release_list_deadlines(const struct node *n, void (*cb)(void *ctx, const struct deadline *d),
                                 void *ctx)
{
    if (n->locks.holds_starts) {
        cb(ctx, &(struct deadline){DL_RELEASE_HOLD, n->id, n->locks.loss, HOLD_STARTS_MS});
    }
    if (n->locks.wait) {
        cb(ctx, &(struct deadline){DL_RELEASE_RETRY, n->id, n->locks.tries,
                                   n->locks.tries <= 5 ? 500u << n->locks.tries : PAUSE_MAX_MS});
    }
}

int apply_lock_release_timeout(struct apply *a, struct node *n)
{
    if (n != NULL && a->e->num == DL_RELEASE_HOLD && is_due(n, a->e->index)) {
        n->locks.holds_starts = false;
    } else if (n != NULL && a->e->num == DL_RELEASE_RETRY && n->locks.wait && n->locks.tries == a->e->index) {
        n->locks.wait = false;
    } else {
        return reject(a, RC_REFUSED,
                      "the timer is obsolete, because the release of the node's locks has finished");
    }
    return 0;
}

/* ---- deciding ---- */

/* The coordinator tries first. Then the nodes take turns, because one might not reach the server. */
static uint32_t choose_executor(const struct decide *d, uint32_t attempt)
{
    uint32_t ready[NODES_MAX], count = 0;

    for (uint32_t i = 0; i < NODES_MAX; i++) {
        uint32_t id = (d->w->self + NODES_MAX - 1 + i) % NODES_MAX + 1;

        if (decide_ready(d, id)) {
            ready[count++] = id;
        }
    }
    return count != 0 ? ready[attempt % count] : 0;
}

void decide_lock_release(struct decide *d, const struct node *n)
{
    uint32_t executor;
    struct event *e;

    if (n->locks.state != RELEASE_DUE || n->locks.wait || attempt_runs(d->s, n->id)) {
        return;
    }
    executor = choose_executor(d, n->locks.tries);
    if (executor == 0) {
        return;
    }
    e = decide_emit(
        d, EV_JOB, "node '%s' is fenced, but its locks would remain until their lease expires (C8)", n->name);
    if (e != NULL) {
        e->num = JOB_RELEASE_LOCKS;
        e->node = executor;
        e->to = n->id;
        e->index = n->locks.loss;
        text_copy(e->subject, sizeof e->subject, n->name);
    }
}

const char *lock_release_describe(const struct node *n, char out[TEXT_SIZE])
{
    static const char *const outcomes[RELEASE_STATES] = {
        [RELEASE_NONE] = "",
        [RELEASE_DUE] = "its storage locks are not released yet",
        [RELEASE_DONE] = "its storage locks were released",
        [RELEASE_FAILED] = "its storage locks could not be released",
        [RELEASE_SKIPPED] = "its storage locks were not released",
    };

    if (n->locks.state == RELEASE_DONE && n->locks.delayed_vm) {
        text_copy(out, TEXT_SIZE,
                  "the server accepted the release of its storage locks, but a lock remained");
    } else {
        text_format(out, TEXT_SIZE, "%s%s%s", outcomes[n->locks.state], n->locks.why[0] != '\0' ? ": " : "",
                    n->locks.why);
    }
    return out;
}
