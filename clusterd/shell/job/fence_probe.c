#include "shell/job/fence_probe.h"

#include <stdlib.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/fence/fence.h"
#include "core/fence/verify.h"
#include "shell/job/fencing.h"

/* Delay before the first query of a new device. `fence add` tests the device itself, and some devices allow
 * only one login at a time. */
#define FIRST_MS     1000
#define PAUSE_MS     2000  /* delay between the first and the second round of queries */
#define PAUSE_MAX_MS 60000 /* PAUSE_MS doubles with each round, up to this limit */

static bool is_ready_to_query_devices(const struct jobs *js)
{
    return js->local->st->level >= FENCE_VERIFY_LEVEL && !js->base->leaving && js->presence->quorate &&
           journal_is_open(js->local->j) && local_state_self(js->local) != NULL;
}

/* Returns true if a fence, confirmation or test job needs the device. Such a job must not queue behind a
 * hung query. */
static bool job_needs_device(const struct state *s, const struct fence_device *f)
{
    for (unsigned i = 0; i < s->jobs; i++) {
        const struct job *j = &s->job[i];

        if ((j->kind == JOB_FENCE && !j->orphan && (f->nodes & NODE_BIT(j->to)) != 0) ||
            (j->kind == JOB_FENCE_STATUS && strcmp(j->subject, f->name) == 0)) {
            return true;
        }
    }
    return false;
}

/* Returns the running nodes for which the device has not yet reported power ON, and so is not verified.
 * Returns none for disk fencing, where a node's key is verified when it is registered (D7). */
static node_set unverified_nodes(const struct jobs *js, const struct fence_device *f)
{
    const struct state *s = js->local->st;
    node_set open = f != NULL ? f->nodes & ~f->verified & js->presence->group : 0;

    return open == 0 || fence_has_keys(s, f) || fence_is_message(f->agent)
               ? 0
               : open & fence_nodes_known_running(s);
}

/* Returns the node that queries the device about `target` in this round. It avoids the target, because
 * many hosts cannot reach their own BMC. */
static uint32_t querying_node(const struct jobs *js, const struct fence_device *f, uint32_t target,
                              unsigned round)
{
    node_set able = fence_nodes_known_running(js->local->st) & js->presence->group & ~NODE_BIT(target);

    if (able == 0) {
        return target;
    }
    round = (round + (unsigned)__builtin_ctzll(f->nodes)) % (unsigned)__builtin_popcountll(able);
    for (; round > 0; round--) {
        able &= able - 1;
    }
    return (uint32_t)__builtin_ctzll(able) + 1;
}

static void begin_device_query_round(const struct jobs *js, struct fence_pending *p,
                                     const struct fence_device *f)
{
    uint64_t pause = (uint64_t)PAUSE_MS << (p->rounds < 8 ? p->rounds : 8);
    bool idle = p->todo == 0; /* finish the last round, or one hanging query would starve the rest */

    for (uint32_t id = 1; id <= NODES_MAX && idle; id++) {
        if ((p->missing & NODE_BIT(id)) != 0 && querying_node(js, f, id, p->rounds) == js->base->cfg.self) {
            p->todo |= NODE_BIT(id);
        }
    }
    p->rounds++;
    p->next_ms = js->base->now + (pause < PAUSE_MAX_MS ? pause : PAUSE_MAX_MS);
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

static void query_next_node_power_state(struct jobs *js, struct fence_pending *p)
{
    struct run *r = run_new(js->runs, RUN_FENCE_PROBE);

    if (r == NULL) {
        return;
    }
    r->job.to = (uint32_t)__builtin_ctzll(p->todo) + 1;
    r->job.timeout_ms = js->local->st->opt.fence_timeout_ms;
    r->index = js->local->applied;
    text_copy(r->device, sizeof r->device, p->name);
    p->todo &= p->todo - 1;
    if (fencing_run_agent_action(js, r, "status") != 0) {
        run_free(js->runs, r); /* the next round tries again */
    }
}

/* Finds or creates the device's query schedule. If memory runs out, calls base_fail_fatally() and returns
 * NULL. */
static struct fence_pending *find_or_create_probe_schedule(struct fence_probe *fp,
                                                           const struct fence_device *f)
{
    struct fence_pending *p = fp->first;

    while (p != NULL && strcmp(p->name, f->name) != 0) {
        p = p->next;
    }
    if (p == NULL) {
        p = calloc(1, sizeof *p);
        if (p == NULL) {
            base_fail_fatally(fp->jobs->base, "out of memory");
            return NULL;
        }
        text_copy(p->name, sizeof p->name, f->name);
        p->next = fp->first;
        fp->first = p;
    }
    return p;
}

static void query_device_if_due(struct fence_probe *fp, const struct fence_device *f)
{
    struct jobs *js = fp->jobs;
    node_set missing = unverified_nodes(js, f);
    struct fence_pending *p = missing != 0 ? find_or_create_probe_schedule(fp, f) : NULL;

    if (p == NULL) {
        return;
    }
    if (p->added != f->added || (missing & ~p->missing) != 0) {
        p->next_ms = js->base->now + (p->added != f->added ? FIRST_MS : 0);
        p->added = f->added;
        p->rounds = 0;
    }
    p->missing = missing;
    p->todo &= missing;
    if (js->base->now >= p->next_ms) {
        begin_device_query_round(js, p, f);
    }
    if (p->todo != 0 && !job_needs_device(js->local->st, f) && !query_is_running(js, f->name)) {
        query_next_node_power_state(js, p);
    }
}

/* Frees the query schedules of devices that have no unverified nodes left, or every schedule if `free_all` is
 * true. */
static void free_unneeded_probe_schedules(struct fence_probe *fp, bool free_all)
{
    for (struct fence_pending **at = &fp->first; *at != NULL;) {
        struct fence_pending *p = *at;

        if (free_all || unverified_nodes(fp->jobs, state_fence(fp->jobs->local->st, p->name)) == 0) {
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

void fence_probe_query_due_devices(struct fence_probe *fp)
{
    struct jobs *js = fp->jobs;
    const struct state *s = js->local->st;
    bool may = is_ready_to_query_devices(js);

    cancel_unneeded_queries(js, !may);
    free_unneeded_probe_schedules(fp, !may);
    for (unsigned i = 0; i < s->fences && may; i++) {
        if ((s->fence[i]->said_off & NODE_BIT(js->base->cfg.self)) != 0 &&
            !proposal_waits(js->proposals, EV_FENCE_REFUTED)) {
            report_device_wrongly_shows_self_off(js, s->fence[i]);
        }
        query_device_if_due(fp, s->fence[i]);
    }
}

uint64_t fence_probe_next_wakeup_ms(const struct fence_probe *fp)
{
    uint64_t next = NEVER;

    for (const struct fence_pending *p = fp->first; p != NULL; p = p->next) {
        next = p->next_ms < next ? p->next_ms : next;
    }
    return next;
}

static bool power_answer_changes_cluster_state(const struct fence_device *f, uint32_t node, uint64_t answer)
{
    if (answer == FENCE_SAYS_OFF) {
        return ((f->said_off | f->refuted | f->cut) & NODE_BIT(node)) == 0;
    }
    return answer == FENCE_SAYS_ON || f->error[0] == '\0';
}

void fence_probe_on_agent_done(struct fence_probe *fp, struct run *r, const struct run_result *res)
{
    struct jobs *js = fp->jobs;
    const struct fence_device *f = state_fence(js->local->st, r->device);
    bool ended = res->started && !res->timed_out;
    struct event e;

    event_init(&e, EV_FENCE_SEEN);
    e.node = js->base->cfg.self;
    e.to = r->job.to;
    e.index = r->index;
    e.num = ended && res->code == 0 ? FENCE_SAYS_ON : ended && fencing_reports_off(res) ? FENCE_SAYS_OFF : 1;
    text_copy(e.subject, sizeof e.subject, r->device);
    if (!r->cancelled && (unverified_nodes(js, f) & NODE_BIT(e.to)) != 0 &&
        power_answer_changes_cluster_state(f, e.to, e.num) &&
        ((e.num == 1 && event_set_text(&e, fencing_status_error(res)) != 0) ||
         propose_event(js->proposals, &e, 0) != 0)) {
        base_fail_fatally(js->base, "cannot report the status of fence device '%s' to the cluster",
                          r->device);
    }
    event_fini(&e);
    run_free(js->runs, r);
}

void fence_probe_fini(struct fence_probe *fp)
{
    free_unneeded_probe_schedules(fp, true);
}
