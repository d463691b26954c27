#include "shell/job/fence_probe.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"
#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/health.h"
#include "core/fence/verify.h"
#include "shell/job/fencing.h"

/* Delay before the first query of a new device. `fence add` tests the device itself, and some devices allow
 * only one login at a time. */
#define FIRST_MS      1000
#define AFTER_BOOT_MS 10000 /* delay after a node has joined, which leaves the CPU to starting VMs */
#define PAUSE_MS      2000  /* delay between the first and the second query of an unverified device */
#define PAUSE_MAX_MS  60000 /* PAUSE_MS doubles with each query, up to this limit */
#define RETRY_SHARE   30    /* a failed query is repeated after this fraction of the interval */

#define UNCLEAR_MS 3600000 /* first delay if a device is either unreachable or rejects the login */

#define NO_ANSWER 1 /* in EV_FENCE_SEEN */

/* What the cluster knows about a device for one node. This decides how often it is queried. */
enum standing { NOT_QUERIED, UNVERIFIED, STEADY, FAILED_ONCE, FAILING, MAYBE_REJECTED, REJECTED };

struct target {
    enum standing standing;
    unsigned rounds; /* queries that were due since the standing has changed */
    uint64_t due_ms;
};

struct fence_schedule {
    struct fence_schedule *next;
    char name[NAME_SIZE];
    uint64_t added; /* copies of the device's fields, to notice changes */
    uint32_t query_turn;
    node_set todo; /* nodes whose power state this node has yet to query, one at a time */
    struct target target[NODES_MAX + 1];
};

/* ---- when a query is due ---- */

static enum standing standing_of(const struct state *s, const struct fence_device *f, uint32_t node,
                                 node_set running)
{
    node_set bit = NODE_BIT(node);

    /* A reservation device is verified when the node registers its key (D7). */
    if ((running & bit) == 0 || fence_is_message(f->agent) ||
        (fence_has_keys(s, f) && (f->keyed & bit) == 0)) {
        return NOT_QUERIED;
    }
    if ((f->rejected & f->failing & bit) != 0) {
        return fence_error_might_be_outage(f->query_error) ? MAYBE_REJECTED : REJECTED;
    }
    if ((f->rejected & bit) != 0) {
        return FAILED_ONCE;
    }
    if ((f->verified & bit) == 0 && !fence_has_keys(s, f)) {
        return UNVERIFIED;
    }
    if ((f->failing & bit) != 0) {
        return FAILING;
    }
    return (f->failed_once & bit) != 0 ? FAILED_ONCE : STEADY;
}

static bool might_lock_account(enum standing standing)
{
    return standing == MAYBE_REJECTED || standing == REJECTED;
}

static uint64_t retry_ms(const struct state *s)
{
    return MAX(s->opt.fence_query_interval_ms / RETRY_SHARE, FIRST_MS);
}

/* Returns the time between two queries. */
static uint64_t pause_ms(const struct state *s, const struct target *t)
{
    switch (t->standing) {
    case UNVERIFIED:
        return MIN((uint64_t)(PAUSE_MS / 2) << MIN(t->rounds, 8), PAUSE_MAX_MS);
    case FAILED_ONCE:
        return retry_ms(s);
    case FAILING: /* after a short outage, such as a switch reboot, the problem clears soon */
        return MIN(retry_ms(s) << MIN(t->rounds, 8), s->opt.fence_query_interval_ms);
    case STEADY:
        return s->opt.fence_query_interval_ms;
    case MAYBE_REJECTED:
        return MIN((uint64_t)UNCLEAR_MS << MIN(t->rounds, 8), DAY_MS);
    case REJECTED:
    case NOT_QUERIED:
    default:
        return DAY_MS; /* more rejected logins might lock the account */
    }
}

/* Returns the time until the first query after the standing has changed. */
static uint64_t first_pause_ms(const struct state *s, const struct target *t, enum standing before)
{
    if (t->standing == UNVERIFIED) {
        return 0;
    }
    return t->standing == STEADY && before == NOT_QUERIED ? AFTER_BOOT_MS : pause_ms(s, t);
}

static void set_due(struct fence_schedule *p, uint32_t node, uint64_t due_ms)
{
    p->target[node].due_ms = due_ms;
    p->todo &= ~NODE_BIT(node);
}

/* Adapts the time of the next query about the node to the cluster state. */
static void reschedule(const struct jobs *js, struct fence_schedule *p, const struct fence_device *f,
                       uint32_t node, enum standing standing)
{
    const struct state *s = js->local->st;
    struct target *t = &p->target[node];
    enum standing before = t->standing;
    uint64_t now = js->base->now;

    t->standing = standing;
    if (p->added != f->added && !might_lock_account(standing)) {
        t->rounds = 0;
        set_due(p, node, now + FIRST_MS);
    } else if (standing != before) {
        t->rounds = 0;
        set_due(p, node, now + first_pause_ms(s, t, before));
    } else if (p->query_turn != f->query_turn && standing != UNVERIFIED && !might_lock_account(standing)) {
        set_due(p, node, now + retry_ms(s)); /* another node takes over, and begins a new round */
    }
    t->due_ms = MIN(t->due_ms, now + pause_ms(s, t)); /* the interval might have been shortened */
}

/* ---- which node runs it ---- */

/* Returns the node that queries the device about `target`. It avoids the target, because many hosts cannot
 * reach their own BMC. A device with one login is queried by one node, and so about one target at a time. */
static uint32_t querying_node(const struct state *s, const struct fence_device *f, uint32_t target,
                              unsigned round, node_set running)
{
    node_set able = fence_has_keys(s, f) ? running & f->keyed : running;
    node_set avoided = fence_has_one_login(f) ? f->nodes : NODE_BIT(target);

    if ((able & ~avoided) != 0) {
        able &= ~avoided;
    }
    round = (round + f->query_turn + node_set_first(f->nodes) - 1) % (unsigned)__builtin_popcountll(able);
    for (; round > 0; round--) {
        able &= able - 1;
    }
    return node_set_first(able);
}

/* Adds the due queries that this node runs to p->todo. Returns when the next query is due. */
static uint64_t collect_due_queries(const struct jobs *js, struct fence_schedule *p,
                                    const struct fence_device *f, node_set running)
{
    const struct state *s = js->local->st;
    bool idle = p->todo == 0; /* finish the last round, or one hanging query would starve the rest */
    uint64_t next_ms = NEVER;

    for (node_set left = f->nodes; left != 0; left &= left - 1) {
        uint32_t id = node_set_first(left);
        struct target *t = &p->target[id];
        enum standing standing = standing_of(s, f, id, running);

        if (standing == NOT_QUERIED && might_lock_account(t->standing) && (f->rejected & NODE_BIT(id)) != 0) {
            p->todo &= ~NODE_BIT(id);
            continue; /* the node's return does not restart the long delay */
        }
        reschedule(js, p, f, id, standing);
        if (t->standing == NOT_QUERIED) {
            continue;
        }
        if (js->base->now >= t->due_ms) {
            unsigned round = t->standing == UNVERIFIED ? t->rounds : 0;

            if ((idle || t->standing != UNVERIFIED) &&
                querying_node(s, f, id, round, running) == js->base->cfg.self) {
                p->todo |= NODE_BIT(id);
            }
            t->rounds++;
            t->due_ms = js->base->now + pause_ms(s, t);
        }
        next_ms = MIN(next_ms, t->due_ms);
    }
    p->todo &= f->nodes;
    p->added = f->added;
    p->query_turn = f->query_turn;
    return next_ms;
}

/* ---- running queries ---- */

static bool is_ready_to_query_devices(const struct jobs *js)
{
    return !state_awaits_upgrade(js->local->st) && !js->base->leaving && js->presence->quorate &&
           journal_is_open(js->local->j) && local_state_self(js->local) != NULL;
}

/* Returns true if a job needs the device. Such a job must not queue behind a hung query. */
static bool job_needs_device(const struct state *s, const struct fence_device *f)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];
        bool uses_device = job_row(j->kind)->subject == OF_FENCE && strcmp(j->subject, f->name) == 0;

        if (!j->orphan && (uses_device || (j->kind == JOB_FENCE && (f->nodes & NODE_BIT(j->to)) != 0))) {
            return true;
        }
    }
    return false;
}

static bool query_is_running(const struct jobs *js, const char *device)
{
    for (const struct run *r = js->runs->first; r != NULL; r = r->next) {
        if (r->purpose == RUN_FENCE_PROBE && strcmp(r->device, device) == 0) {
            return true;
        }
    }
    return false;
}

static void query_next_node_power_state(struct jobs *js, struct fence_schedule *p)
{
    struct run *r = run_new(js->runs, RUN_FENCE_PROBE);

    if (r == NULL) {
        return;
    }
    r->job.to = node_set_first(p->todo);
    r->job.timeout_ms = js->local->st->opt.fence_timeout_ms;
    r->index = js->local->applied;
    text_copy(r->device, sizeof r->device, p->name);
    p->todo &= p->todo - 1;
    if (fencing_run_agent_action(js, r, "status") != 0) {
        run_free(js->runs, r); /* the next round tries again */
    }
}

static struct fence_schedule *find_schedule(const struct fence_probe *fp, const char *device)
{
    struct fence_schedule *p = fp->first;

    while (p != NULL && strcmp(p->name, device) != 0) {
        p = p->next;
    }
    return p;
}

/* If memory runs out, calls base_fail_fatally() and returns NULL. */
static struct fence_schedule *find_or_create_schedule(struct fence_probe *fp, const struct fence_device *f)
{
    struct fence_schedule *p = find_schedule(fp, f->name);

    if (p != NULL) {
        return p;
    }
    p = calloc(1, sizeof *p);
    if (p == NULL) {
        base_fail_fatally(fp->jobs->base, "out of memory");
        return NULL;
    }
    text_copy(p->name, sizeof p->name, f->name);
    p->added = f->tested || f->verified != 0 ? f->added : 0; /* only a new device is queried immediately */
    p->query_turn = f->query_turn;
    p->next = fp->first;
    fp->first = p;
    return p;
}

static void query_device_if_due(struct fence_probe *fp, const struct fence_device *f, node_set running)
{
    struct jobs *js = fp->jobs;
    struct fence_schedule *p = find_or_create_schedule(fp, f);
    uint64_t next_ms;

    if (p == NULL) {
        return;
    }
    next_ms = collect_due_queries(js, p, f, running);
    fp->next_ms = MIN(fp->next_ms, next_ms);
    if (p->todo != 0 && !job_needs_device(js->local->st, f) && !query_is_running(js, f->name)) {
        query_next_node_power_state(js, p);
    }
}

/* Frees the schedules of removed devices, or every schedule if `free_all` is true. */
static void free_unneeded_schedules(struct fence_probe *fp, bool free_all)
{
    for (struct fence_schedule **at = &fp->first; *at != NULL;) {
        struct fence_schedule *p = *at;

        if (free_all || state_fence(fp->jobs->local->st, p->name) == NULL) {
            *at = p->next;
            free(p);
        } else {
            at = &p->next;
        }
    }
}

static void cancel_unneeded_queries(struct jobs *js, bool cancel_all)
{
    const struct state *s = js->local->st;

    for (struct run *r = js->runs->first; r != NULL; r = r->next) {
        const struct fence_device *f;

        if (r->purpose != RUN_FENCE_PROBE || r->cancelled) {
            continue;
        }
        f = state_fence(s, r->device);
        if (cancel_all || f == NULL || f->added > r->index || job_needs_device(s, f)) {
            run_cancel(js->runs, r);
        }
    }
}

static void report_device_wrongly_shows_self_off(struct jobs *js, const struct fence_device *f)
{
    struct event e;

    event_init(&e, EV_FENCE_REFUTED);
    e.node = js->base->cfg.self;
    e.index = js->local->applied;
    text_copy(e.subject, sizeof e.subject, f->name);
    if (propose_event(js->proposals, &e, 0) != 0) {
        base_fail_fatally(
            js->base,
            "fence device '%s' shows a wrong power state for this node, but the cluster could not be "
            "notified",
            f->name);
    }
    event_fini(&e);
}

static void update_schedules(struct fence_probe *fp)
{
    struct jobs *js = fp->jobs;
    const struct state *s = js->local->st;
    node_set running = fence_nodes_known_running(s) & js->presence->group;

    fp->next_ms = NEVER;
    fp->applied = js->local->applied;
    fp->group = js->presence->group;
    free_unneeded_schedules(fp, false);
    for (unsigned i = 0; i < s->fences; i++) {
        query_device_if_due(fp, s->fence[i], running);
    }
}

void fence_probe_query_due_devices(struct fence_probe *fp)
{
    struct jobs *js = fp->jobs;
    const struct state *s = js->local->st;
    bool may = is_ready_to_query_devices(js);

    cancel_unneeded_queries(js, !may);
    if (!may) { /* the schedules are kept, or each election would restart them */
        fp->next_ms = NEVER;
        fp->group = 0;
        return;
    }
    for (unsigned i = 0; i < s->fences; i++) {
        if ((s->fence[i]->said_off & NODE_BIT(js->base->cfg.self)) != 0 &&
            !proposal_waits(js->proposals, EV_FENCE_REFUTED)) {
            report_device_wrongly_shows_self_off(js, s->fence[i]);
        }
    }
    if (js->base->now >= fp->next_ms || fp->applied != js->local->applied ||
        fp->group != js->presence->group) {
        update_schedules(fp);
    }
}

uint64_t fence_probe_next_wakeup_ms(const struct fence_probe *fp)
{
    return fp->first != NULL ? fp->next_ms : NEVER;
}

/* ---- results ---- */

static uint64_t answer_of(const struct run_result *res)
{
    if (!res->started || res->timed_out) {
        return NO_ANSWER;
    }
    if (res->code == 0) {
        return FENCE_SAYS_ON;
    }
    return fencing_reports_off(res) ? FENCE_SAYS_OFF : NO_ANSWER;
}

static bool answer_changes_cluster_state(const struct state *s, const struct fence_device *f, uint32_t node,
                                         uint64_t answer, const char *error)
{
    node_set bit = NODE_BIT(node);

    if (answer == FENCE_SAYS_ON) {
        return ((~f->verified | f->failed_once) & bit) != 0 ||
               (!f->tested && (f->nodes & fence_nodes_known_running(s) & ~f->verified) == 0);
    }
    if (answer == FENCE_SAYS_OFF) {
        return fence_has_keys(s, f) || ((~(f->said_off | f->refuted | f->cut) | f->failed_once) & bit) != 0;
    }
    if ((f->rejected & bit) != 0 && fence_error_might_be_outage(f->query_error) &&
        !fence_error_might_be_outage(error)) {
        return true;
    }
    return (f->failing & bit) == 0 ||
           ((f->rejected & bit) != 0) != fence_error_might_be_rejected_login(f, error);
}

static void report_answer(struct jobs *js, const struct run *r, uint64_t answer, const char *error)
{
    struct event e;

    event_init(&e, EV_FENCE_SEEN);
    e.node = js->base->cfg.self;
    e.to = r->job.to;
    e.index = r->index;
    e.num = answer;
    text_copy(e.subject, sizeof e.subject, r->device);
    if ((answer == NO_ANSWER && event_set_text(&e, error) != 0) || propose_event(js->proposals, &e, 0) != 0) {
        base_fail_fatally(js->base, "cannot report the status of fence device '%s' to the cluster",
                          r->device);
    }
    event_fini(&e);
}

/* Postpones the queries that would repeat a rejected login, such as those about a PDU's other outlets. */
static void postpone_same_login(const struct jobs *js, struct fence_schedule *p, node_set nodes)
{
    for (; nodes != 0; nodes &= nodes - 1) {
        uint32_t id = node_set_first(nodes);

        set_due(p, id, js->base->now + pause_ms(js->local->st, &p->target[id]));
    }
}

void fence_probe_on_agent_done(struct fence_probe *fp, struct run *r, const struct run_result *res)
{
    struct jobs *js = fp->jobs;
    const struct state *s = js->local->st;
    const struct fence_device *f = state_fence(s, r->device);
    struct fence_schedule *p = find_schedule(fp, r->device);
    const char *error = fencing_status_error(res);
    uint64_t answer = answer_of(res);
    uint32_t node = r->job.to;

    if (!r->cancelled && f != NULL && p != NULL && p->target[node].standing != NOT_QUERIED) {
        if (answer == NO_ANSWER) {
            postpone_same_login(js, p, fence_nodes_affected_by_error(f, node, error) & ~NODE_BIT(node));
        }
        if (answer_changes_cluster_state(s, f, node, answer, error)) {
            report_answer(js, r, answer, error);
        }
    }
    fp->next_ms = js->base->now; /* the device is free for the next query */
    run_free(js->runs, r);
}

void fence_probe_fini(struct fence_probe *fp)
{
    free_unneeded_schedules(fp, true);
    fp->next_ms = 0;
}
