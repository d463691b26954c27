#include "shell/consensus/driver.h"

#include <stdlib.h>

/* ---- applying ---- */

static void apply_event(struct driver *d, const struct event *e, const struct journal_entry *entry)
{
    struct applied a;
    struct history_row row;
    const char *wrong;

    trail_begin_history_row(d->trail, e, &row);
    core_apply(d->local->st, e, entry->term, entry->index, &a);
    if (a.rc == RC_NO_MEMORY) {
        /* Only this node failed to apply the entry, so continuing would make its state diverge (S5). The
         * restarted daemon replays the journal. */
        base_fail_fatally(d->base, "out of memory");
        return;
    }
    cluster_clock_on_event_applied(&d->clock, d->local, e);
    trail_write_history_row(d->trail, e, entry, &a, &row);
    wrong = a.broken != NULL ? a.broken : core_check_touched(d->local->st);
    if (wrong != NULL && d->broken == NULL) {
        d->broken = wrong;
        base_log(d->base, LOG_L_ERROR,
                 "alarm: the cluster state is inconsistent after applying entry %llu of the cluster database "
                 "(journal): %s",
                 (unsigned long long)entry->index, wrong);
    }
    d->local->listener.applied(d->local->listener.ctx, e, &a);
}

/* Returns the feature level that a node needs to apply this entry (A13). */
static unsigned required_feature_level(const struct event *e)
{
    return event_raises_level(e->kind) && e->num > event_level(e->kind) ? (unsigned)e->num
                                                                        : event_level(e->kind);
}

/* Applies a term's OPEN entry. Its payload is the coordinator's node ID and session, followed by an
 * encoded EV_OPEN event (driver.open_data). */
static void apply_term_opening_entry(struct driver *d, const struct journal_entry *entry)
{
    struct event e;
    struct err err = ERR_INIT;
    struct rd r;
    uint32_t node;
    uint64_t session;

    rd_init(&r, entry->payload, entry->len);
    node = rd_u32(&r);
    session = rd_u64(&r);
    if (event_decode(&e, r.p, rd_left(&r), &err) == 0 && e.kind != EV_OPEN) {
        err_set(&err, RC_CORRUPT,
                "the entry should record the start of election term %llu, but contains a different event",
                (unsigned long long)entry->term);
        event_fini(&e);
    }
    if (err.rc != 0) {
        base_fail_on_unreadable_journal(d->base, "journal entry", entry->index, &err);
        return;
    }
    e.origin = node;
    e.session = session;
    e.num = entry->term;
    e.time_ms = d->local->st->time_ms; /* OPEN has no timestamp, so keep the previous entry's */
    d->local->opened = entry->index;
    apply_event(d, &e, entry);
    event_fini(&e);
}

static void apply_data_entry(struct driver *d, const struct journal_entry *entry)
{
    struct event e;
    struct err err = ERR_INIT;

    if (event_decode(&e, entry->payload, entry->len, &err) == 0 &&
        required_feature_level(&e) > d->base->cfg.feature_level) {
        base_refuse_newer_feature_level(d->base, required_feature_level(&e), &err);
    }
    if (err.rc == 0) {
        apply_event(d, &e, entry);
    } else {
        /* Skipping the entry would make this node's state diverge (S5). */
        base_fail_on_unreadable_journal(d->base, "journal entry", entry->index, &err);
    }
    event_fini(&e);
}

static void apply_entries_up_to(struct driver *d, uint64_t index)
{
    unsigned level;

    if (d->local->rebuild) {
        (void)local_state_replace(d->local, state_new(), 0);
    }
    level = d->local->st->level;
    while (!d->base->failed && d->local->applied < index) {
        const struct journal_entry *entry = journal_entry_at(d->local->j, d->local->applied + 1);

        if (entry == NULL) {
            base_fail_fatally(
                d->base,
                "committed entry %llu is missing from this node's copy of the cluster database (journal)",
                (unsigned long long)d->local->applied + 1);
            return;
        }
        if (entry->kind == JOURNAL_OPEN) {
            apply_term_opening_entry(d, entry);
        } else if (entry->kind == JOURNAL_DATA) {
            apply_data_entry(d, entry);
        } else {
            d->local->listener.changed(d->local->listener.ctx, false); /* the members have changed */
        }
        d->local->applied++;
    }
    if (!d->base->failed && d->local->st->level > level) {
        /* A13: from now on, nobody has to replay this node's entries of the earlier levels. */
        persist_take_snapshot(d->persist, true);
    }
}

/* ---- actions ---- */

static void on_role_change(struct driver *d, const struct journal_action *a, bool coordinator_known)
{
    bool new_term = coordinator_known && a->role.term != d->local->term;

    d->local->term = new_term ? a->role.term : d->local->term;
    d->local->coordinator = coordinator_known ? a->role.node : 0;
    d->local->listener.changed(d->local->listener.ctx, new_term);
    if (a->type == JOURNAL_SEARCHING) {
        base_log(d->base, LOG_L_INFO, "no coordinator: %s", a->text);
        return;
    }
    base_log(d->base, LOG_L_INFO, "%s node %u, term %llu%s%s",
             a->type == JOURNAL_COORDINATOR ? "elected coordinator:"
             : a->type == JOURNAL_OPENED    ? "coordinator is active:"
             : a->type == JOURNAL_RESIGNED  ? "coordinator resigned:"
                                            : "following coordinator",
             a->role.node, (unsigned long long)a->role.term, a->text[0] ? ": " : "", a->text);
}

/* Handles this node's joining a cluster. If it is a different cluster than before, forgets which jobs were
 * started, because job IDs are valid only within one cluster. */
static void on_cluster_joined(struct driver *d, const struct journal_action *a)
{
    struct journal_status *status = malloc(sizeof *status);

    if (status == NULL) {
        base_fail_fatally(d->base, "out of memory");
        return;
    }
    journal_status(d->local->j, status);
    if (status->cluster.lo != d->cluster.lo || status->cluster.hi != d->cluster.hi) {
        d->cluster = status->cluster;
        d->local->job_mark = 0;
        d->local->replayed = d->local->term = 0; /* so are entry indexes and terms */
    } else if (journal_members(d->local->j)->forced > d->persist->forced_term && d->local->job_mark > 0) {
        /* A forced quorum discarded committed entries, so job IDs were reused (A16). This daemon cannot
         * tell which jobs it has already started, but a new daemon has started none (C2). */
        base_fail_fatally(d->base, "quorum was forced on other nodes while this node was absent; clusterd is "
                                   "exiting, because it must restart to rejoin the cluster");
    }
    free(status);
    base_log(d->base, LOG_L_NOTICE, "this node is now a member of the cluster%s%s", a->text[0] ? ": " : "",
             a->text);
}

/* Stops corosync too if the journal is set aside because an operator removed this node. */
static void leave_corosync_if_removed(struct driver *d)
{
    if (local_state_self_is_removed(d->local) && d->base->p.member.ctx != NULL) {
        d->base->p.member.leave(d->base->p.member.ctx);
    }
}

static void run_journal_action(struct driver *d, const struct journal_action *a)
{
    switch (a->type) {
    case JOURNAL_SEND:
        outbox_send_unless_in_flight(d->outbox, a->send.data, a->send.len);
        break;
    case JOURNAL_PERSIST:
        persist_write_journal(d->persist, &a->persist);
        break;
    case JOURNAL_COMMIT:
        apply_entries_up_to(d, a->commit.index);
        break;
    case JOURNAL_COORDINATOR:
    case JOURNAL_OPENED:
    case JOURNAL_FOLLOWING:
        on_role_change(d, a, true);
        break;
    case JOURNAL_RESIGNED:
    case JOURNAL_SEARCHING:
        on_role_change(d, a, false);
        break;
    case JOURNAL_CREATED:
        on_cluster_joined(d, a);
        break;
    case JOURNAL_TAKE_SNAPSHOT:
        persist_take_snapshot(d->persist, false);
        break;
    case JOURNAL_READ_SNAPSHOT:
        persist_queue_snapshot_part(d->persist, a->read.index, a->read.offset, a->read.len);
        break;
    case JOURNAL_WITNESS_IO:
        witness_start_io(d->witness, a);
        break;
    case JOURNAL_RELOAD:
        base_log(d->base, LOG_L_WARNING, "reloading the journal from disk: %s", a->text);
        persist_schedule_reload(d->persist, a->reload.delay_ms);
        break;
    case JOURNAL_SET_ASIDE:
        leave_corosync_if_removed(d);
        persist_move_journal_aside(d->persist, a->text);
        break;
    case JOURNAL_ALARM:
        base_log(d->base, LOG_L_ERROR, "alarm: %s", a->text);
        break;
    }
}

/* ---- events ---- */

int driver_feed(struct driver *d, struct journal_event *ev, struct journal_actions *out)
{
    struct journal_actions actions;
    int rc;

    if (out == NULL) {
        out = &actions;
    }
    ev->now_ms = d->base->now;
    if ((ev->type == JOURNAL_EV_TICK || ev->type == JOURNAL_EV_MESSAGE) && ev->now_ms > d->journal_ms &&
        ev->now_ms - d->journal_ms > ev->delay_ms) {
        ev->delay_ms = ev->now_ms - d->journal_ms; /* this daemon was busy or did not get the CPU */
    }
    rc = journal_step(d->local->j, ev, out);
    d->unsettled = d->unsettled || (ev->more && rc != RC_BUSY); /* a refused proposal leaves no work */
    if (rc == RC_NO_MEMORY) {
        base_fail_fatally(d->base, "out of memory");
        return rc;
    }
    for (size_t i = 0; i < out->n && !d->base->failed; i++) {
        run_journal_action(d, &out->v[i]);
    }
    d->journal_ms = out->deadline_ms;
    return rc;
}

void driver_run_journal_timers(struct driver *d, uint32_t quiet_ms)
{
    struct journal_event tick = {.type = JOURNAL_EV_TICK, .tick.quiet_ms = quiet_ms};

    if (d->unsettled || d->base->now >= d->journal_ms || quiet_ms != d->quiet_ms) {
        d->unsettled = false;
        d->quiet_ms = quiet_ms;
        tick.tick.ring_ms = d->base->p.msg.ring_ms(d->base->p.msg.ctx);
        driver_feed(d, &tick, NULL);
    }
}

void driver_deliver_io_results(struct driver *d)
{
    for (unsigned i = 0; i < d->persist->answers && !d->base->failed; i++) {
        struct journal_event ev = d->persist->answer[i]; /* a copy, because the array may be reallocated */

        base_update_time(d->base); /* disk I/O may have taken long */
        driver_feed(d, &ev, NULL);
        persist_io_result_fini(&ev);
        d->persist->answer[i].type = JOURNAL_EV_TICK;
        if (ev.type == JOURNAL_EV_START) {
            witness_on_journal_reload(d->witness);
        }
        persist_reload_journal_if_due(d->persist);
    }
    d->persist->answers = 0;
    if (d->witness->news.type != 0 && !d->base->failed) {
        struct journal_event ev = d->witness->news; /* a copy, because the journal may start the next I/O */

        d->witness->news.type = 0;
        driver_feed(d, &ev, NULL);
    }
}

bool driver_has_pending_work(const struct driver *d)
{
    return d->persist->answers > 0 || d->witness->news.type != 0 || d->unsettled;
}

static int append_event(struct driver *d, const struct event *e, uint64_t *index)
{
    struct journal_event ev = {.type = JOURNAL_EV_PROPOSE, .more = true};
    struct journal_actions out;
    struct buf b = BUF_INIT;
    int rc;

    event_encode(e, &b);
    if (b.failed) {
        buf_fini(&b);
        return RC_NO_MEMORY;
    }
    ev.propose.payload = b.data;
    ev.propose.len = b.len;
    rc = driver_feed(d, &ev, &out);
    *index = out.index;
    buf_fini(&b);
    return rc;
}

static int accept_clock_reading(struct driver *d, const struct clock_reading *r, uint64_t *index)
{
    const struct event step = {.kind = EV_CLOCK_STEP,
                               .origin = d->base->cfg.self,
                               .session = d->base->cfg.session,
                               .time_ms = r->wall_ms,
                               .num = (uint64_t)r->step_ms};
    uint64_t at = *index;
    int rc = r->step_ms != 0 ? append_event(d, &step, &at) : 0;

    if (rc == 0) {
        cluster_clock_accept(&d->clock, d->local, r);
        *index = at;
    }
    return rc;
}

void driver_record_clock_step(struct driver *d, uint64_t *index)
{
    struct clock_reading r = cluster_clock_read(&d->clock, d->local);

    (void)accept_clock_reading(d, &r, index);
}

int driver_propose_event(struct driver *d, const struct event *e, uint64_t *index)
{
    struct clock_reading r = cluster_clock_read(&d->clock, d->local);
    struct event stamped = *e;
    int rc;

    *index = 0;
    rc = accept_clock_reading(d, &r, index);
    stamped.time_ms = r.wall_ms;
    return rc != 0 ? rc : append_event(d, &stamped, index);
}

void driver_resign_as_coordinator(struct driver *d)
{
    struct journal_event resign = {.type = JOURNAL_EV_RESIGN};

    if (journal_is_coordinator(d->local->j)) {
        driver_feed(d, &resign, NULL);
    }
}

void driver_discard_journal(struct driver *d, const char *why)
{
    struct journal_event discard = {.type = JOURNAL_EV_DISCARD};

    driver_resign_as_coordinator(d);
    /* A14: a disk error can delay the next two steps. The old journal must not vote or commit meanwhile. */
    driver_feed(d, &discard, NULL);
    lease_remember_members(d->persist->lease);
    persist_move_journal_aside(d->persist, why);
    persist_reload_journal_if_due(d->persist);
}

int driver_init(struct driver *d, struct err *err)
{
    struct journal_config c = {.node = d->base->cfg.self, .session = d->base->cfg.session};
    struct event open;
    int rc;

    event_init(&open, EV_OPEN);
    rc = event_put(&open, "boot", d->base->cfg.boot);
    event_encode(&open, &d->open_data);
    event_fini(&open);
    if (rc != 0 || d->open_data.failed) { /* no node could ever decode a truncated entry */
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    c.election_ms = d->base->cfg.election_ms;
    c.heartbeat_ms = d->base->cfg.heartbeat_ms;
    c.commit_ms = d->base->cfg.commit_ms;
    c.snapshot_entries = c.tail_entries = d->base->cfg.snapshot_entries;
    c.seed = d->base->p.clock.random(d->base->p.clock.ctx);
    c.odd_quorum = d->base->cfg.odd_quorum.rc != 0 ? d->base->cfg.odd_quorum.msg : NULL;
    c.n_configured = d->base->cfg.configureds;
    for (unsigned i = 0; i < d->base->cfg.configureds; i++) {
        c.configured[i] = d->base->cfg.configured[i];
    }
    c.open_data = d->open_data.data;
    c.open_len = d->open_data.len;
    d->local->j = journal_new(&c);
    if (d->local->j == NULL) {
        return err_set(err, RC_NO_MEMORY, "cannot initialize the journal");
    }
    return 0;
}

void driver_fini(struct driver *d)
{
    buf_fini(&d->open_data);
}
