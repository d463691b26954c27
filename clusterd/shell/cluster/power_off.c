#include "shell/cluster/power_off.h"

#include <string.h>
#include <sys/param.h>

#include "core/shutdown/shutdown.h"

#define ORDER_DELAY_MS 1500 /* the other hosts and waiting clients learn of the order meanwhile */
#define ALONE_MS       5000 /* in addition to corosync's time: enough to elect another coordinator */
#define RETRY_MS       10000
#define POLL_MS        500
#define PROGRAM_MS     1000000000

static int64_t wall_ms(const struct power_off *p)
{
    return p->base->p.clock.wall_ms(p->base->p.clock.ctx);
}

static uint64_t alone_ms(const struct power_off *p)
{
    return ALONE_MS + p->base->p.msg.ring_ms(p->base->p.msg.ctx);
}

/* N11: a host that has rebooted stays on, even before the cluster knows of its new boot. */
static bool shutdown_covers_this_boot(const struct power_off *p)
{
    const struct state *s = p->local->st;
    const struct shell_config *cfg = &p->base->cfg;
    const struct node *n = &s->node[cfg->self];

    if (!shutdown_is_active(s) || (s->shutdown.hosts & NODE_BIT(cfg->self)) == 0) {
        return false;
    }
    if (strcmp(n->boot, cfg->boot) != 0 || (n->userspace != 0 && cfg->userspace > n->userspace)) {
        return false;
    }
    /* A daemon that was down for long may have missed the end of the shutdown. */
    return p->op != 0 || p->was_current || wall_ms(p) - s->time_ms < SHUTDOWN_ORDER_MS;
}

/* The hosts' wall clocks may differ, so the deadline counts from the moment when its entry is applied. Only a
 * restarted daemon needs its wall clock, to tell how long it was down. */
static void learn_deadline(struct power_off *p)
{
    const struct state *s = p->local->st;
    const struct shutdown *sd = &s->shutdown;
    int64_t now_ms = p->was_current ? s->time_ms : MAX(s->time_ms, wall_ms(p));
    uint64_t stop_ms = p->base->now + (uint64_t)MAX(sd->stop_ms - now_ms, 1);

    p->wall_stop_ms = sd->stop_ms;
    p->stop_ms = p->stop_ms != 0 ? MIN(p->stop_ms, stop_ms) : stop_ms;
    p->deadline_ms = p->stop_ms + (uint64_t)(sd->off_ms - sd->stop_ms) / 4; /* to record the last kills */
}

static void follow_state(struct power_off *p)
{
    const struct shutdown *sd = &p->local->st->shutdown;
    uint64_t op = shutdown_covers_this_boot(p) ? sd->op : 0;

    if (op != p->op) {
        p->op = op;
        p->wall_stop_ms = 0;
        p->stop_ms = p->deadline_ms = p->ordered_ms = 0;
        p->contact_ms = p->base->now;
        p->earliest_ms = p->was_current ? 0 : p->base->now + alone_ms(p); /* it may have been cancelled */
    }
    if (op != 0 && sd->off_ms != 0 && sd->stop_ms != p->wall_stop_ms) {
        learn_deadline(p);
    }
    if (op != 0 && sd->phase == SHUTDOWN_POWER_OFF && p->ordered_ms == 0) {
        p->ordered_ms = p->base->now;
    }
    if (local_state_has_coordinator(p->local)) {
        p->contact_ms = p->base->now;
    }
    p->was_current = p->was_current || local_state_is_current(p->local);
}

/* Returns why the host must power off now, or NULL. */
static const char *why_due(const struct power_off *p)
{
    uint64_t now = p->base->now;

    if (p->op == 0 || now < p->earliest_ms || p->base->leaving) {
        return NULL;
    }
    if (local_state_has_coordinator(p->local) && p->local->applied < journal_heard_commit(p->local->j)) {
        return NULL; /* the entries that are still missing may end the shutdown */
    }
    if (p->ordered_ms != 0 && now >= p->ordered_ms + ORDER_DELAY_MS) {
        return "the cluster has ordered it";
    }
    if (p->deadline_ms != 0 && now >= p->deadline_ms) {
        return "the deadline has come";
    }
    return now >= p->contact_ms + alone_ms(p) ? "this node has lost quorum" : NULL;
}

void power_off_if_due(struct power_off *p)
{
    char request[32];
    struct run_spec spec = {
        .agent = "host", .action = "shut-down", .request = request, .urgent = true, .timeout_ms = PROGRAM_MS};
    struct params none = {0};
    const char *why;
    struct run *r;

    follow_state(p);
    why = why_due(p);
    if (why == NULL || runs_any_with_purpose(p->runs, RUN_POWER_OFF)) {
        return;
    }
    r = run_new(p->runs, RUN_POWER_OFF);
    if (r == NULL) {
        return;
    }
    base_log(p->base, LOG_L_WARNING,
             "cluster shutdown: stopping any remaining VMs and powering off, because %s", why);
    text_format(request, sizeof request, "%llu\n",
                (unsigned long long)(p->stop_ms == 0 ? 0 : MAX(p->stop_ms, p->base->now + 1) - p->base->now));
    p->earliest_ms = NEVER;
    if (run_program(p->runs, r, &spec, &none) != 0) {
        p->earliest_ms = p->base->now + RETRY_MS;
        run_free(p->runs, r);
    }
}

void power_off_on_program_done(struct power_off *p, struct run *r, const struct run_result *res)
{
    for (const char *line = res->started ? res->output : NULL; line != NULL && *line != '\0';) {
        int len = (int)strcspn(line, "\n");

        base_log(p->base, LOG_L_WARNING, "cluster shutdown: %.*s", len, line);
        line += len + (line[len] == '\n');
    }
    if (!res->started || res->timed_out || res->code != 0) {
        base_log(p->base, LOG_L_ERROR, "cluster shutdown: cannot power this host off, and will try again: %s",
                 res->reason);
        p->earliest_ms = p->base->now + RETRY_MS;
    }
    run_free(p->runs, r);
}

uint64_t power_off_next_wakeup_ms(const struct power_off *p)
{
    return p->op != 0 && p->earliest_ms != NEVER ? p->base->now + POLL_MS : NEVER;
}
