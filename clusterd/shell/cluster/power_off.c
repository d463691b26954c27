#include "shell/cluster/power_off.h"

#include <string.h>
#include <sys/param.h>

#include "core/shutdown/shutdown.h"

#define ORDER_DELAY_MS 1500   /* the other hosts and waiting clients learn of the order meanwhile */
#define ALONE_MS       5000   /* in addition to corosync's time: enough to elect another coordinator */
#define BEHIND_MS      2000   /* a host whose state is outdated for this long does not follow the journal */
#define CONFIRM_MS     10000  /* for a host to confirm the order, and again for the result of its power-off */
#define SILENT_MS      60000  /* for a host that loses contact while it stops its VMs */
#define OTHERS_MAX_MS  720000 /* for all VMs that hosts stop alone; less than SHUTDOWN_ORDER_MS (L2) */
#define CLIENT_MS      700    /* a client polls more often */
#define RETRY_MS       10000
#define POLL_MS        500
#define PROGRAM_MS     1000000000

static uint64_t alone_ms(const struct power_off *p)
{
    return ALONE_MS + p->base->p.msg.ring_ms(p->base->p.msg.ctx);
}

static bool follows_journal(const struct power_off *p)
{
    return p->current_ms != 0 && p->base->now < p->current_ms + BEHIND_MS;
}

static bool is_later(const struct shutdown_order *o, uint64_t term, uint64_t index)
{
    return o->term != term ? o->term > term : o->index > index;
}

/* Whether the last message knows more than this node's state. */
static bool is_told(const struct power_off *p)
{
    return p->told.node != 0 && is_later(&p->told, p->local->st->term, p->local->st->index);
}

/* At level 10, other nodes may run a version that neither sends nor understands the messages. */
static bool uses_messages(const struct power_off *p)
{
    return p->local->st->level >= SHUTDOWN_REPORTS_LEVEL || p->told.node != 0;
}

/* ---- the order ---- */

/* N11: a host that has rebooted stays on, even before the cluster knows of its new boot. */
static bool order_covers_this_boot(const struct power_off *p, const struct shutdown_order *o)
{
    const struct shell_config *cfg = &p->base->cfg;

    return strcmp(o->boot, cfg->boot) == 0 && (o->userspace == 0 || cfg->userspace <= o->userspace);
}

/* How long the daemon was down, which only the wall clock can tell. */
static int64_t guess_age_of_state_ms(const struct power_off *p)
{
    return MAX(p->base->p.clock.wall_ms(p->base->p.clock.ctx) - p->local->st->time_ms, 0);
}

static struct shutdown_order newest_order(const struct power_off *p)
{
    struct shutdown_order o = is_told(p) ? p->told : shutdown_order_of_state(p->local->st, p->base->cfg.self);
    bool is_fresh = is_told(p) || p->current_ms != 0 || p->own.order.op != 0;

    /* A daemon that was down for long may have missed the end of the shutdown. */
    if (o.op != 0 &&
        (!order_covers_this_boot(p, &o) || (!is_fresh && guess_age_of_state_ms(p) >= SHUTDOWN_ORDER_MS))) {
        o.op = 0;
    }
    return o;
}

/* The hosts' wall clocks may differ, so the deadline counts from the moment when this host learns of it. */
static void shorten_deadline(struct power_off *p, int64_t stop_in_ms, uint32_t reserve_ms)
{
    struct host_shutdown *own = &p->own;
    uint64_t stop_ms = p->base->now + (uint64_t)MAX(stop_in_ms, 1);

    own->stop_ms = own->stop_ms != 0 ? MIN(own->stop_ms, stop_ms) : stop_ms;
    own->deadline_ms = own->stop_ms + reserve_ms / 4; /* to record the last kills */
}

/* A restarted daemon has to guess, until the cluster tells it how much time is left. */
static void follow_deadline(struct power_off *p)
{
    struct host_shutdown *own = &p->own;
    bool guesses = !is_told(p) && local_state_self(p->local) == NULL;
    int64_t source_ms = is_told(p) ? (int64_t)p->told_ms : p->local->st->shutdown.stop_ms;
    int64_t age_ms = is_told(p) ? (int64_t)(p->base->now - p->told_ms)
                     : guesses  ? guess_age_of_state_ms(p)
                                : 0;

    if (own->order.stop_in_ms == 0) {
        return;
    }
    if (own->is_guessed && !guesses) {
        own->stop_ms = 0;
    }
    if (own->stop_ms == 0 || source_ms != own->source_ms) {
        own->source_ms = source_ms;
        own->is_guessed = guesses && (own->stop_ms == 0 || own->is_guessed);
        shorten_deadline(p, own->order.stop_in_ms - age_ms, own->order.reserve_ms);
    }
}

static void begin_following(struct power_off *p, uint64_t op)
{
    uint64_t now = p->base->now;

    if (p->own.stopper != NULL) {
        run_cancel(p->runs, p->own.stopper);
    }
    p->own =
        (struct host_shutdown){.report = {.op = op, .stage = HOST_WAITS}, .known_ms = now, .contact_ms = now};
    p->own.earliest_ms =
        p->current_ms != 0 || is_told(p) ? 0 : now + alone_ms(p); /* it may have been cancelled */
}

static void follow_order(struct power_off *p)
{
    struct host_shutdown *own = &p->own;
    uint64_t now = p->base->now;
    struct shutdown_order o;

    if (local_state_is_current(p->local)) {
        p->current_ms = now;
        if (p->told.op == 0 && now >= p->told_ms + BEHIND_MS) {
            p->told.node = 0; /* it would outrank the entries of a cluster that is created later */
        }
    }
    o = newest_order(p);
    if (o.op != own->order.op) {
        begin_following(p, o.op);
    }
    own->order = o;
    if (o.op == 0) {
        return;
    }
    follow_deadline(p);
    own->ordered_ms = own->ordered_ms == 0 && o.powers_off ? now : own->ordered_ms;
    own->contact_ms = local_state_has_coordinator(p->local) ? now : MAX(own->contact_ms, p->told_ms);
}

bool power_off_on_order(struct power_off *p, struct rd *r)
{
    struct shutdown_order o;

    if (!shutdown_order_read(r, &o)) {
        return false;
    }
    if (o.node == p->base->cfg.self && (p->told.node == 0 || !is_later(&p->told, o.term, o.index))) {
        p->told = o;
        p->told_ms = p->base->now;
    }
    return true;
}

void power_off_on_event_applied(struct power_off *p, const struct event *e, const struct applied *a)
{
    if (e->kind == EV_CMD_SHUTDOWN && a->op != 0 && e->origin == p->base->cfg.self) {
        p->asked_op = a->op;
    }
}

/* ---- the other hosts ---- */

bool power_off_on_report(struct power_off *p, uint32_t from, struct rd *r)
{
    struct shutdown_report report;

    if (!shutdown_report_read(r, &report) || from < 1 || from > NODES_MAX) {
        return false;
    }
    p->peer[from].report = report;
    p->peer[from].heard_ms = p->base->now;
    return true;
}

/* A host that still reports a finished shutdown must learn of its end. */
static bool needs_order(const struct power_off *p, const struct shutdown_order *o)
{
    const struct shutdown_report *r = &p->peer[o->node].report;
    bool reports = r->op != 0 && p->base->now < p->peer[o->node].heard_ms + BEHIND_MS;

    return reports ? r->index < p->local->st->shutdown.since || r->op != o->op : o->op != 0;
}

static void send_orders(struct power_off *p)
{
    for (node_set left = p->presence->group & ~NODE_BIT(p->base->cfg.self); left != 0; left &= left - 1) {
        struct shutdown_order o = shutdown_order_of_state(p->local->st, node_set_first(left));

        if (!needs_order(p, &o)) {
            continue;
        }
        if (o.stop_in_ms != 0 && p->own.stop_ms != 0) { /* time has passed since the last entry */
            o.stop_in_ms = (uint32_t)MIN(o.stop_in_ms, MAX(p->own.stop_ms, p->base->now + 1) - p->base->now);
        }
        shutdown_order_send(p->outbox, &o);
    }
}

static void send_messages_if_due(struct power_off *p)
{
    if (p->base->now < p->send_ms || !uses_messages(p)) {
        return;
    }
    p->send_ms = p->base->now + POLL_MS;
    if (p->own.order.op != 0) {
        p->own.report.index = follows_journal(p) ? p->local->st->index : 0;
        shutdown_report_send(p->outbox, &p->own.report);
    }
    if (local_state_is_coordinator(p->local) && local_state_is_current(p->local)) {
        send_orders(p);
    }
}

static bool is_in_contact(const struct power_off *p, uint32_t node)
{
    return (p->presence->group & NODE_BIT(node)) != 0;
}

static bool may_be_stopping_vms(const struct power_off *p, uint32_t node)
{
    enum host_stage stage = power_off_report_of(p, node)->stage;

    if (stage == HOST_STOPS_VMS) {
        return p->base->now < p->peer[node].heard_ms + SILENT_MS;
    }
    return stage < HOST_STOPS_VMS && is_in_contact(p, node) && p->base->now < p->own.ordered_ms + CONFIRM_MS;
}

static bool is_about_to_power_off(const struct power_off *p, uint32_t node)
{
    return power_off_report_of(p, node)->stage == HOST_READY && is_in_contact(p, node);
}

static bool powers_off_first(const struct power_off *p, uint32_t node)
{
    return is_about_to_power_off(p, node) && !power_off_report_of(p, node)->has_client;
}

static bool any_other_host(const struct power_off *p, bool (*holds)(const struct power_off *, uint32_t))
{
    node_set others = uses_messages(p) ? p->own.order.hosts & ~NODE_BIT(p->base->cfg.self) : 0;

    for (; others != 0; others &= others - 1) {
        if (holds(p, node_set_first(others))) {
            return true;
        }
    }
    return false;
}

/* N11: returns true once the order is given, and no host needs this one any more. */
static bool is_turn_of_this_host(struct power_off *p)
{
    struct host_shutdown *own = &p->own;
    uint64_t now = p->base->now;

    if (own->cleared_ms == 0) {
        bool waits = own->report.stage < HOST_READY || any_other_host(p, may_be_stopping_vms);

        if (now < own->ordered_ms + (waits ? OTHERS_MAX_MS : ORDER_DELAY_MS)) {
            return false;
        }
        own->cleared_ms = now;
    }
    if (own->report.has_client && now < own->cleared_ms + CONFIRM_MS && any_other_host(p, powers_off_first)) {
        own->awaited_ms = now;
        return false;
    }
    return now >= own->awaited_ms + CLIENT_MS; /* the client prints the others' failures meanwhile */
}

static bool has_all_results(const struct power_off *p)
{
    return p->own.result_ms != 0 &&
           (p->base->now >= p->own.result_ms + CLIENT_MS || !any_other_host(p, is_about_to_power_off));
}

/* ---- this host ---- */

static void enter_stage(struct power_off *p, enum host_stage stage)
{
    p->send_ms = stage != p->own.report.stage ? 0 : p->send_ms;
    p->own.report.stage = stage;
}

static bool may_have_vms(const struct power_off *p)
{
    return is_told(p) || !follows_journal(p) || node_holds_vms(p->local->st, p->base->cfg.self);
}

/* Returns the run, or NULL. */
static struct run *start_program(struct power_off *p, const char *action)
{
    char request[32];
    struct run_spec spec = {
        .agent = "host", .action = action, .request = request, .urgent = true, .timeout_ms = PROGRAM_MS};
    struct params none = {0};
    struct run *r = run_new(p->runs, RUN_POWER_OFF);
    uint64_t now = p->base->now, stop_ms = p->own.stop_ms;

    text_format(request, sizeof request, "%llu\n",
                (unsigned long long)(stop_ms == 0 ? 0 : MAX(stop_ms, now + 1) - now));
    if (r != NULL && run_program(p->runs, r, &spec, &none) != 0) {
        run_free(p->runs, r);
        return NULL;
    }
    return r;
}

/* The cluster cannot stop the VMs of a host that does not follow the journal. The host waits for the order to
 * power off, because the shutdown can be cancelled until then, but it keeps half of the time for its VMs. */
static bool must_stop_vms_before_order(const struct power_off *p)
{
    const struct host_shutdown *own = &p->own;
    uint64_t behind_since_ms = p->current_ms != 0 ? p->current_ms : own->known_ms;

    return own->stop_ms != 0 && p->base->now >= (own->known_ms + own->stop_ms) / 2 &&
           p->told_ms >= behind_since_ms + alone_ms(p);
}

static void stop_vms_if_due(struct power_off *p)
{
    struct host_shutdown *own = &p->own;

    if (own->report.stage != HOST_WAITS || (own->ordered_ms == 0 && !must_stop_vms_before_order(p))) {
        return;
    }
    if (may_have_vms(p)) {
        base_log(p->base, LOG_L_WARNING, "cluster shutdown: stopping the VMs that remain on this host");
        own->stopper = start_program(p, "prepare-shut-down");
    }
    enter_stage(p, own->stopper != NULL ? HOST_STOPS_VMS : HOST_READY);
}

/* Returns why the host must power off now, or NULL. */
static const char *why_due(struct power_off *p)
{
    const struct host_shutdown *own = &p->own;
    uint64_t now = p->base->now;

    if (own->ordered_ms != 0 && is_turn_of_this_host(p)) {
        return "the cluster has ordered it";
    }
    if (own->deadline_ms != 0 && now >= own->deadline_ms) {
        return "the deadline has come";
    }
    return own->ordered_ms == 0 && now >= own->contact_ms + alone_ms(p) ? "this node has lost quorum" : NULL;
}

/* The entries that are still missing may end the shutdown. An order shows that they do not. */
static bool is_catching_up(const struct power_off *p)
{
    return local_state_has_coordinator(p->local) && p->local->applied < journal_heard_commit(p->local->j) &&
           (p->told.node == 0 || p->base->now >= p->told_ms + BEHIND_MS);
}

static void record_failure(struct power_off *p, const char *why)
{
    const struct event e = {.kind = EV_POWER_OFF_FAILED, .id = p->own.order.op};

    base_log(p->base, LOG_L_ERROR, "cluster shutdown: cannot power this host off, and will try again: %s",
             why);
    if (p->own.report.stage != HOST_FAILED && p->local->st->level >= SHUTDOWN_REPORTS_LEVEL) {
        (void)propose_event_about_subject(p->proposals, "", &e, why);
    }
    text_copy(p->own.report.error, sizeof p->own.report.error, why);
    enter_stage(p, HOST_FAILED);
    p->own.result_ms = p->own.result_ms != 0 ? p->own.result_ms : p->base->now;
    p->own.earliest_ms = p->base->now + RETRY_MS;
}

static void act_if_due(struct power_off *p)
{
    struct host_shutdown *own = &p->own;
    const char *why;

    if (own->order.op == 0 || p->base->now < own->earliest_ms || p->base->leaving || is_catching_up(p)) {
        return;
    }
    stop_vms_if_due(p);
    why = why_due(p);
    if (why == NULL) {
        return;
    }
    base_log(p->base, LOG_L_WARNING,
             "cluster shutdown: stopping any remaining VMs and powering off, because %s", why);
    if (own->report.stage == HOST_WAITS) {
        enter_stage(p, may_have_vms(p) ? HOST_STOPS_VMS : HOST_READY);
    }
    own->earliest_ms = NEVER;
    own->switcher = start_program(p, "shut-down");
    if (own->switcher == NULL) {
        record_failure(p, "the program 'host' could not be started");
    }
}

void power_off_if_due(struct power_off *p)
{
    follow_order(p);
    p->own.report.has_client = p->asked_op == p->own.order.op;
    act_if_due(p);
    p->own.has_ended = p->own.has_ended || has_all_results(p);
    send_messages_if_due(p);
}

void power_off_on_program_done(struct power_off *p, struct run *r, const struct run_result *res)
{
    struct host_shutdown *own = &p->own;

    for (const char *line = res->started ? res->output : NULL; line != NULL && *line != '\0';) {
        int len = (int)strcspn(line, "\n");

        base_log(p->base, LOG_L_WARNING, "cluster shutdown: %.*s", len, line);
        line += len + (line[len] == '\n');
    }
    if (r == own->stopper) {
        own->stopper = NULL;
        enter_stage(p, MAX(own->report.stage, HOST_READY));
    } else if (r == own->switcher && res->started && !res->timed_out && res->code == 0) {
        own->switcher = NULL;
        own->result_ms = p->base->now;
        enter_stage(p, HOST_GOES_OFF);
    } else if (r == own->switcher) {
        own->switcher = NULL;
        record_failure(p, res->reason);
    }
    run_free(p->runs, r);
}

uint64_t power_off_next_wakeup_ms(const struct power_off *p)
{
    bool sends_orders = local_state_is_coordinator(p->local) && p->local->st->shutdown.phase != SHUTDOWN_NONE;

    return p->own.order.op != 0 || sends_orders ? p->base->now + POLL_MS / 2 : NEVER;
}

bool power_off_delays_exit(const struct power_off *p)
{
    const struct host_shutdown *own = &p->own;

    if (p->base->now + LEAVE_MS * 3 / 4 >= p->base->leave_ms) {
        return false;
    }
    if (own->switcher != NULL) {
        return true;
    }
    /* A host that does not follow the journal refuses the command, but its client may still be waiting. */
    return (own->report.has_client || is_told(p)) && own->report.stage == HOST_GOES_OFF &&
           p->base->now < own->result_ms + UINT64_C(3) * CLIENT_MS;
}

bool power_off_knows_watchdog_is_disarmed(const struct power_off *p)
{
    return is_told(p) && p->own.ordered_ms != 0 && p->own.order.disarmed &&
           !proposal_waits(p->proposals, EV_NODE_ARMED);
}
