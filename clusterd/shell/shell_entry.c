/*
 * shell_entry.c - the shell's entry points: corosync events, agent results, witness I/O, timers and
 * operator commands.
 */
#include "shell/shell.h"
#include "shell/run/agent_output.h"
#include "shell/shell_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- corosync ---- */

void shell_view(struct shell *sh, node_set present, node_set ring, bool quorate, uint64_t view)
{
    struct journal_event ev = {.type = JOURNAL_EV_VIEW};
    uint32_t nodes[NODES_MAX];

    if (!shell_begin_entry_point(sh)) {
        return;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (present & NODE_BIT(id)) {
            nodes[ev.view.n++] = id;
        }
    }
    ev.view.nodes = nodes;
    ev.view.quorate = quorate;
    ev.view.counter = view;
    if (ring != sh->presence.ring) {
        outbox_reset_tracking(&sh->outbox);
    }
    presence_on_membership(&sh->presence, present, ring, quorate);
    sh->members.seen = 0;
    decider_wake(&sh->decider);
    driver_feed(&sh->driver, &ev, NULL);
    shell_run_pending_work(sh);
}

/* Dispatches a shell message by type. Returns false if it is malformed. */
static bool dispatch_shell_message(struct shell *sh, uint32_t from, uint8_t type, struct rd *r)
{
    const uint8_t *event;
    uint64_t op, remaining, total;
    char volume[NAME_SIZE];
    uint32_t n;
    size_t len;

    switch (type) {
    case SHELL_PROPOSE:
        n = rd_u32(r); /* the coordinator that it is addressed to */
        event = rd_blob(r, &len);
        if (rd_done(r) && n == sh->base.cfg.self) {
            intake_accept_proposal(&sh->intake, from, event, len);
        }
        return rd_done(r);
    case SHELL_PROGRESS:
        op = rd_u64(r);
        n = rd_u32(r);
        if (!rd_done(r) || n > 1000000) {
            return false;
        }
        progress_record_fraction(&sh->progress, op, n / 1e6, false);
        return true;
    case SHELL_BYTES:
        op = rd_u64(r);
        remaining = rd_u64(r);
        total = rd_u64(r);
        if (!rd_done(r) || remaining > total) {
            return false;
        }
        if (from != sh->base.cfg.self) { /* this node recorded its own progress before sending */
            progress_record_bytes(&sh->progress, op, remaining, total, false);
        }
        return true;
    case SHELL_PASS:
        op = rd_u64(r);
        total = rd_u64(r);
        n = rd_u32(r);
        if (!rd_done(r)) {
            return false;
        }
        if (from != sh->base.cfg.self) {
            progress_record_migration_pass(&sh->progress, op, total, n, false);
        }
        return true;
    case SHELL_OBSERVE:
    case SHELL_AILS:
        n = type == SHELL_OBSERVE ? 1u << AIL_OBSERVING : rd_u8(r);
        if (rd_done(r)) {
            presence_note_unhealthy(&sh->presence, from, n);
        }
        return rd_done(r);
    case SHELL_STORAGE:
        rd_str(r, volume, sizeof volume);
        if (rd_done(r)) {
            deadlines_retry_volume_now(&sh->deadlines, from, volume);
        }
        return rd_done(r);
    case SHELL_PULSE:
        return pulse_on_message(&sh->pulse, from, r);
    case SHELL_WITNESS:
        return witness_on_report(&sh->witness, from, r);
    case SHELL_ASK:
        return remote_on_request(&sh->remote, from, r);
    case SHELL_TELL:
        return remote_on_reply(&sh->remote, from, r);
    case SHELL_LOAD:
        sh->decider.dirty = true; /* new load figures might change a queued migration's target */
        return load_on_message(&sh->load, from, r);
    case SHELL_DETAILS:
        return details_on_message(&sh->details, r);
    case SHELL_SHUTDOWN_ORDER:
        return power_off_on_order(&sh->power_off, r);
    case SHELL_SHUTDOWN_REPORT:
        return power_off_on_report(&sh->power_off, from, r);
    case SHELL_DIGEST:
        return digest_on_message(&sh->digest, from, r);
    default:
        return false;
    }
}

/* Handles a message for the shell, as opposed to the journal. Malformed messages are counted and dropped. */
static void handle_shell_message(struct shell *sh, uint32_t from, const void *data, size_t len)
{
    struct rd r;
    uint8_t type, format;

    rd_init(&r, data, len);
    type = rd_u8(&r);
    format = rd_u8(&r);
    if (!r.bad && format > SHELL_MESSAGE_FORMAT) {
        if (!sh->newer_said) {
            base_log(&sh->base, LOG_L_ERROR,
                     "alarm: cannot read messages from node %u because it runs a newer clusterd; upgrade "
                     "this node to the same version",
                     from);
        }
        sh->newer_said = true;
    } else if (r.bad || format != SHELL_MESSAGE_FORMAT || !dispatch_shell_message(sh, from, type, &r)) {
        sh->dropped++;
    }
}

size_t shell_observe_message(uint8_t out[8])
{
    out[0] = SHELL_OBSERVE;
    out[1] = SHELL_MESSAGE_FORMAT;
    return 2;
}

size_t shell_observer_pulse(uint8_t out[SHELL_OBSERVER_PULSE], uint64_t session, uint64_t now_ms)
{
    struct buf b = BUF_INIT;
    size_t len;

    pulse_write_header(&b, session, now_ms, false, 0);
    len = b.failed || b.len > SHELL_OBSERVER_PULSE ? 0 : b.len;
    if (len != 0) {
        memcpy(out, b.data, len);
    }
    buf_fini(&b);
    return len;
}

uint64_t shell_observer_answer(uint32_t self, uint64_t session, const void *data, size_t len)
{
    struct rd r;

    rd_init(&r, data, len);
    return rd_u8(&r) == SHELL_PULSE && rd_u8(&r) == SHELL_MESSAGE_FORMAT
               ? pulse_parse_coordinator_answer(&r, self, session)
               : 0;
}

void shell_message(struct shell *sh, uint32_t from, const void *data, size_t len)
{
    struct journal_event ev = {.type = JOURNAL_EV_MESSAGE, .more = true};

    if (!shell_begin_entry_point(sh)) {
        return;
    }
    presence_note_message(&sh->presence, from);
    if (from == sh->base.cfg.self) {
        ev.delay_ms = outbox_note_delivered(&sh->outbox, data, len);
    }
    if (journal_message_peek(data, len)) {
        ev.message.from = from;
        ev.message.data = data;
        ev.message.len = len;
        driver_feed(&sh->driver, &ev, NULL);
    } else {
        handle_shell_message(sh, from, data, len);
    }
    /* Update the lease after every message, not just in the main loop, because the next message might end
     * the term (S2). */
    self_stop_enforce_lease(&sh->self_stop);
    if (sh->persist.answers > 0) { /* pending disk results must be handled before the next message */
        shell_run_pending_work(sh);
    } else {
        sh->driver.unsettled = true;
        sh->busy = false;
    }
}

/* ---- programs ---- */

/* Handles a finished inventory. Without quorum, it first determines which VMs self-fencing must stop (S2).
 * It is then reported to the cluster, if that is possible. */
static void handle_inventory_result(struct shell *sh, const struct run_result *res)
{
    struct listing found = {0};
    int rc = inventory_parse_agent_result(&sh->inventory, res, &found);

    if (!local_state_is_current(&sh->replica)) { /* in case libvirt's directory cannot be watched */
        switches_request_check(&sh->switches);
    }
    outage_record_inventory(&sh->outage, rc == 0 ? &found : NULL);
    self_stop_on_inventory(&sh->self_stop, rc == 0 ? &found : NULL);
    inventory_report_to_cluster(&sh->inventory, &found);
    listing_fini(&found);
}

static void dispatch_agent_result(struct shell *sh, struct run *r, const struct run_result *res)
{
    if (r->uuid[0] != '\0' && res->started) {
        /* Report definition changes before the job's result, because that result might let the VM start
         * again. */
        r->told = follow_report_definition_changes(&sh->follow, r, res->output) == 0 || r->told;
    }
    if (r->purpose == RUN_JOB && res->started) {
        other_disks_on_agent_done(&sh->other_disks, r, res->output);
    }
    images_on_agent_done(&sh->images, r, res);
    switch (r->purpose) {
    case RUN_JOB:
    case RUN_OFF:
    case RUN_OWN_KEY:
    case RUN_PATH_REPAIR:
    case RUN_LOOK:
    case RUN_STATUS:
    case RUN_LAST_SYNC:
        jobs_on_agent_done(&sh->jobs, r, res);
        break;
    case RUN_FENCE_PROBE:
        fence_probe_on_agent_done(&sh->fence_probe, r, res);
        break;
    case RUN_ARBITER:
        arbiter_on_fence_agent_done(&sh->arbiter, r, res);
        break;
    case RUN_INVENTORY:
        run_free(&sh->runs, r);
        handle_inventory_result(sh, res);
        break;
    case RUN_RECEIVE:
        jobs_on_memory_preload_done(&sh->jobs, r, res);
        break;
    case RUN_ADOPT:
        inventory_on_vm_adoption_done(&sh->inventory, r, res);
        break;
    case RUN_FOLLOW:
        follow_on_comparison_done(&sh->follow, r, res);
        break;
    case RUN_SWITCHES:
        switches_on_agent_done(&sh->switches, r, res);
        break;
    case RUN_FIRMWARE:
        firmware_on_copy_done(&sh->firmware, r, res);
        /* The VM's first start may be waiting for this inventory. */
        inventory_request_refresh(&sh->inventory, true);
        break;
    case RUN_SYNC:
        if (writes_handle_flush_result(&sh->writes, r, res)) {
            inventory_request_refresh(&sh->inventory, true);
        }
        run_free(&sh->runs, r);
        break;
    case RUN_VOLUME:
        if (res->started && !res->timed_out && res->code == 0) {
            app_checks_mark_volume_healthy(&sh->app_checks, r->job.subject);
        }
        volumes_on_monitor_done(&sh->volumes, r, res);
        break;
    case RUN_VERIFY:
        volume_checks_on_agent_done(&sh->volume_checks, r, res);
        break;
    case RUN_SEEK:
        volumes_on_storage_poll_done(&sh->volumes, r, res);
        break;
    case RUN_PLACES:
    case RUN_IMAGES:
    case RUN_RESCUE:
    case RUN_GUESTS:
    case RUN_APP_CHECKS:
    case RUN_HOOK:
    case RUN_CERTIFICATES:
    case RUN_ROUTE_TEST:
    case RUN_STORAGE:
    case RUN_PATH_CHECK:
    case RUN_LUNS:
    case RUN_GUEST_LUNS:
    case RUN_LIBVIRT:
    case RUN_PROCESSORS:
    case RUN_START_TEST:
    case RUN_LOAD:
    case RUN_DETAILS:
    case RUN_VLANS:
    case RUN_SIZE:
    case RUN_LOCK_WATCH:
        shell_dispatch_probe_result(sh, r, res);
        break;
    case RUN_HOST:
        remote_on_program_done(&sh->remote, r, res);
        break;
    case RUN_POWER_OFF:
        power_off_on_program_done(&sh->power_off, r, res);
        break;
    case RUN_QUORUM_ALERT:
        quorum_alert_on_program_done(&sh->quorum_alert, r, res);
        break;
    case RUN_SELF_STOP:
        self_stop_on_agent_done(&sh->self_stop, r, res);
        break;
    }
}

void shell_run_done(struct shell *sh, uint64_t id, const struct run_result *res)
{
    struct run *r;

    if (!shell_begin_entry_point(sh)) {
        return;
    }
    r = run_find(&sh->runs, id);
    if (r != NULL) {
        dispatch_agent_result(sh, r, res);
    }
    shell_run_pending_work(sh);
}

/* Reports to all nodes a step that the agent took to make a live migration converge. */
static void report_migration_step(struct shell *sh, const struct run *r, const char *text)
{
    const struct event e = {.kind = EV_VM_STEP, .id = r->job.op};

    if (propose_event_about_subject(&sh->proposals, r->job.subject, &e, text) != 0) {
        base_log(&sh->base, LOG_L_WARNING, "VM '%s': %s", r->job.subject, text);
    }
}

/* Parses a progress line: "0.42 remaining=BYTES total=BYTES dirty=BYTES pass=N", where the fields after
 * the fraction are optional, or "step: TEXT" for a live migration. */
static void handle_agent_progress_line(struct shell *sh, const struct run *r, const char *text)
{
    static const char step[] = "step: ";
    uint64_t op = r->job.op, remaining, total, dirty;
    uint32_t pass;
    int n;
    char *end;
    double fraction = strtod(text, &end);

    if (strncmp(text, step, sizeof step - 1) == 0) {
        report_migration_step(sh, r, text + sizeof step - 1);
        return;
    }
    if (end == text || !(fraction >= 0 && fraction <= 1)) {
        return;
    }
    progress_record_fraction(&sh->progress, op, fraction, true);
    n = sscanf(end, " remaining=%" SCNu64 " total=%" SCNu64 " dirty=%" SCNu64 " pass=%" SCNu32, &remaining,
               &total, &dirty, &pass);
    if (n >= 2 && total != 0 && remaining <= total) {
        progress_record_bytes(&sh->progress, op, remaining, total, true);
    }
    if (n == 4) {
        progress_record_migration_pass(&sh->progress, op, dirty, pass, true);
    }
}

void shell_run_line(struct shell *sh, uint64_t id, const char *line)
{
    size_t len = strlen(line);
    const char *progress = line_value_for_key(line, &len, RESULT_progress);
    struct run *r;

    if (progress == NULL || !shell_begin_entry_point(sh)) {
        return;
    }
    r = run_find(&sh->runs, id);
    if (r != NULL && r->job.op != 0) {
        handle_agent_progress_line(sh, r, progress);
    }
    shell_run_pending_work(sh);
}

void shell_look(struct shell *sh)
{
    if (shell_begin_entry_point(sh)) {
        switches_request_check(&sh->switches);
        inventory_request_refresh(&sh->inventory, false);
        shell_run_pending_work(sh);
    }
}

void shell_look_at_vm(struct shell *sh, const struct vm_change *change)
{
    if (!shell_begin_entry_point(sh)) {
        return;
    }
    if (change->disks) {
        switches_request_check(&sh->switches);
    }
    inventory_on_vm_change(&sh->inventory, change);
    shell_run_pending_work(sh);
}

void shell_guest_failed(struct shell *sh, const char *line)
{
    if (shell_begin_entry_point(sh)) {
        guest_failures_add_line(&sh->guest_failures, line);
        app_checks_handle_reboot_line(&sh->app_checks, line);
        shell_run_pending_work(sh);
    }
}

/* ---- the store ---- */

void shell_store_done(struct shell *sh, const struct store_result *r)
{
    if (shell_begin_entry_point(sh)) {
        persist_on_store_result(&sh->persist, r);
        driver_deliver_io_results(&sh->driver); /* the journal must know the result before any reload */
        shell_run_pending_work(sh);
    }
}

/* ---- the witness ---- */

void shell_witness_opened(struct shell *sh, uint64_t size, const struct err *err)
{
    if (shell_begin_entry_point(sh)) {
        witness_on_open_result(&sh->witness, size, err);
        shell_run_pending_work(sh);
    }
}

void shell_witness_done(struct shell *sh, const uint8_t *data, const struct err *err)
{
    if (shell_begin_entry_point(sh)) {
        witness_on_io_done(&sh->witness, data, err);
        shell_run_pending_work(sh);
    }
}

/* ---- time ---- */

void shell_tick(struct shell *sh)
{
    if (shell_begin_entry_point(sh)) {
        shell_run_pending_work(sh);
    }
}

/* ---- commands ---- */

static int submit_command(struct shell *sh, uint64_t client_request_id, struct event *e, struct err *err)
{
    char why[JOURNAL_TEXT_MAX];
    int rc;

    if (event_who(e->kind) != 'C' && e->kind != EV_BARRIER) {
        return err_set(err, RC_USAGE, "clusterd does not accept this type of request from a client");
    }
    if (sh->base.leaving) {
        return err_set(err, RC_REFUSED, "clusterd is stopping on this node");
    }
    if (!shell_quorate(sh, why, sizeof why)) {
        err_set(err, RC_NO_QUORUM, "no quorum: %s", why);
        err_hint(err, "to see which votes are missing, run: clusterctl quorum");
        return RC_NO_QUORUM;
    }
    if (sh->digest.disputed) {
        err_set(err, RC_REFUSED, "%s", sh->digest.why);
        err_hint(err, "decide which of the two nodes has the wrong cluster state, then run on that node: "
                      "systemctl restart clusterd");
        return RC_REFUSED;
    }
    if (status_check_upgraded(&sh->status, err) != 0) {
        return err->rc;
    }
    if (event_level(e->kind) > sh->replica.st->level) {
        /* Refuse before proposing, because an older node could not even decode the entry (A13). */
        return refuse_level(err, event_key(e->kind), event_level(e->kind), sh->replica.st->level);
    }
    if (e->kind == EV_BARRIER) {
        return barrier_ask_if_vm_is_off(&sh->barrier, client_request_id, e->subject, err);
    }
    if (e->kind == EV_CMD_WITNESS_ADD && sh->base.cfg.arbiter) {
        err_set(err, RC_REFUSED, "corosync already has a quorum device and supports only one");
        err_hint(err, "remove the 'device' section from corosync.conf on every node, then restart corosync");
        return RC_REFUSED;
    }
    if (sh->proposals.queued >= QUEUE_MAX) {
        return err_set(err, RC_BUSY, "this node is busy: %u requests are already queued",
                       sh->proposals.queued);
    }
    rc = propose_event(&sh->proposals, e, client_request_id);
    if (rc != 0) {
        return err_set(err, rc, "%s", rc == RC_BAD_INPUT ? "the command is too long" : "out of memory");
    }
    return 0;
}

void shell_command(struct shell *sh, uint64_t request, struct event *e)
{
    struct err err = ERR_INIT;
    int rc;

    if (!shell_begin_entry_point(sh)) {
        err_set(&err, RC_FAILED,
                "clusterd on this node stopped after a fatal error; see its log (journalctl -u clusterd)");
        rc = RC_FAILED;
    } else {
        rc = submit_command(sh, request, e, &err);
    }
    event_fini(e);
    if (rc != 0) {
        sh->base.p.client.answer(sh->base.p.client.ctx, request, rc, &err, 0);
    }
    if (!sh->base.failed) {
        shell_run_pending_work(sh);
    }
}

int shell_create(struct shell *sh, struct err *err)
{
    int rc;

    if (!shell_begin_entry_point(sh)) {
        return err_set(
            err, RC_FAILED,
            "clusterd on this node stopped after a fatal error; see its log (journalctl -u clusterd)");
    }
    rc = members_create_cluster(&sh->members, err);
    shell_run_pending_work(sh);
    return rc;
}

int shell_force(struct shell *sh, node_set down, node_set alive, const char *by, struct err *err)
{
    int rc;

    if (!shell_begin_entry_point(sh)) {
        return err_set(
            err, RC_FAILED,
            "clusterd on this node stopped after a fatal error; see its log (journalctl -u clusterd)");
    }
    rc = members_force_quorum(&sh->members, down, alive, by, false, err);
    shell_run_pending_work(sh);
    return rc;
}

void shell_ask(struct shell *sh, uint64_t request, uint32_t node, const char *action, const char *text,
               uint32_t timeout_ms)
{
    if (shell_begin_entry_point(sh)) {
        remote_send_request(&sh->remote, request, node, action, text, timeout_ms);
        shell_run_pending_work(sh);
    }
}

void shell_leave(struct shell *sh)
{
    if (shell_begin_entry_point(sh)) {
        departure_begin(&sh->departure);
        shell_run_pending_work(sh);
    }
}
