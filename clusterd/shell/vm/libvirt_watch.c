#include "shell/vm/libvirt_watch.h"

#include <string.h>

#include "common/units.h"
#include "core/state_edit.h"
#include "shell/run/agent_output.h"

#define CHECK_TIMEOUT_MS 120000 /* one check's timeout, including the wait for a restarted libvirtd */

static void report_libvirt_health(struct libvirt_watch *w, enum libvirt_health health, const char *text)
{
    const struct event e = {.kind = EV_NODE_LIBVIRT, .num = health};

    if (propose_event_about_subject(w->proposals, "", &e, text) != 0) {
        base_fail_fatally(w->base, "cannot report the status of libvirtd to the cluster");
    }
}

static bool job_needs_libvirtd_until_it_ends(enum job_kind kind)
{
    const struct job_row *row = job_row(kind);
    bool transfers = (row->time == TIME_MOVE || row->time == TIME_COPY) && row->needs != NEEDS_OFF &&
                     row->needs != NEEDS_ANY;

    return transfers || kind == JOB_START;
}

/* Returns a start, migration or copy job that involves this node, or NULL. Restarting libvirtd would abort
 * it, and can crash a VM in post-copy. If libvirtd hangs, the job times out anyway. */
static const struct job *find_job_needing_libvirtd(const struct libvirt_watch *w)
{
    const struct state *st = w->local->st;

    for (unsigned i = 0; i < st->jobs; i++) {
        const struct job *j = &st->job[i];

        if ((j->node == w->base->cfg.self || j->to == w->base->cfg.self) &&
            job_needs_libvirtd_until_it_ends(j->kind)) {
            return j;
        }
    }
    return NULL;
}

static void start_libvirtd_health_check(struct libvirt_watch *w)
{
    struct run_spec spec = {.agent = "host", .request = "", .urgent = true, .timeout_ms = CHECK_TIMEOUT_MS};
    const struct job *j = find_job_needing_libvirtd(w);
    struct run *r = run_new(w->runs, RUN_LIBVIRT);
    struct params none = {0};

    w->held[0] = '\0';
    if (w->local->st->disarm.index != 0) {
        text_format(w->held, sizeof w->held, "high availability is paused");
    } else if (j != NULL) {
        text_format(w->held, sizeof w->held, "the %s task of VM '%s' is in progress", job_noun(j->kind),
                    j->subject);
    }
    w->may_restart = w->held[0] == '\0' && w->base->now >= w->restart_ms;
    w->check_ms = w->base->now + w->local->st->opt.monitor_interval_ms;
    spec.action = !w->may_restart                       ? "check-libvirtd"
                  : w->inventory->libvirt_needs_restart ? "reset-libvirtd"
                                                        : "restart-libvirtd";
    if (r != NULL && run_program(w->runs, r, &spec, &none) != 0) {
        run_free(w->runs, r);
    }
}

static void libvirt_watch_check_if_due(void *module)
{
    struct libvirt_watch *w = module;

    if (!w->inventory->failed && !w->inventory->libvirt_needs_restart) {
        w->check_ms = 0;
        if (local_state_self(w->local)->libvirt.health != LIBVIRT_OK &&
            !proposal_waits(w->proposals, EV_NODE_LIBVIRT)) {
            report_libvirt_health(w, LIBVIRT_OK, NULL);
        }
    } else if (w->check_ms == 0) { /* wait first: libvirtd might just be restarting for an upgrade */
        w->check_ms = w->base->now + w->local->st->opt.monitor_interval_ms;
    } else if (w->base->now >= w->check_ms) {
        start_libvirtd_health_check(w);
    }
}

static uint64_t libvirt_watch_next_wakeup_ms(const void *module)
{
    const struct libvirt_watch *w = module;

    return w->check_ms != 0 ? w->check_ms : NEVER;
}

/* Converts the `host` program's verdict (agents/host/host.h) into the health to report. `text` holds the
 * program's explanation, and may be replaced. */
static enum libvirt_health health_from_verdict(const struct libvirt_watch *w, const char *verdict,
                                               char text[TEXT_SIZE])
{
    if (strcmp(verdict, "ok") == 0 || strcmp(verdict, "restarted") == 0) {
        return LIBVIRT_OK;
    }
    if (strcmp(verdict, "hung") == 0 && w->held[0] != '\0') {
        text_format(text, TEXT_SIZE, "libvirtd is hung, but is not restarted while %.200s", w->held);
        return LIBVIRT_LEFT_ALONE;
    }
    if (strcmp(verdict, "hung") == 0 && !w->restarted) { /* no fencing before a libvirtd restart (N6) */
        text_format(text, TEXT_SIZE,
                    "libvirtd is hung; an attempt to restart it gave no result and is repeated");
        return LIBVIRT_LEFT_ALONE;
    }
    if (strcmp(verdict, "hung") == 0) {
        text_format(text, TEXT_SIZE, "libvirtd is hung again, less than %s after it was restarted",
                    duration_text(LIBVIRT_RESTART_PAUSE_MS).text);
        return LIBVIRT_HUNG;
    }
    return strcmp(verdict, "failed") == 0 ? LIBVIRT_HUNG : LIBVIRT_LEFT_ALONE;
}

static void libvirt_watch_on_agent_done(void *module, struct run *r, const struct run_result *res)
{
    struct libvirt_watch *w = module;
    const struct node *self = local_state_self(w->local);
    char verdict[16] = "", text[TEXT_SIZE] = "";
    bool answered = res->started && !res->timed_out && res->code == 0 &&
                    output_find_value(res->output, RESULT_libvirtd, verdict, sizeof verdict);
    bool restarted = strcmp(verdict, "restarted") == 0 || strcmp(verdict, "failed") == 0;
    enum libvirt_health health;

    if (answered) {
        (void)output_find_value(res->output, RESULT_trouble, text, sizeof text);
    } else {
        text_format(text, sizeof text, "the check of libvirtd failed: %.300s",
                    res->timed_out ? "timed out" : res->reason);
    }
    if (restarted || (w->may_restart && res->started && !answered)) {
        w->restart_ms = w->base->now + LIBVIRT_RESTART_PAUSE_MS;
        w->restarted = restarted;
    }
    if (restarted) {
        base_log(w->base, LOG_L_WARNING, "%s", text);
        inventory_request_refresh(w->inventory, true);
    }
    health = health_from_verdict(w, verdict, text);
    /* Only a change is reported. While libvirtd stays hung, the reported text is not replaced, because it
     * says why the restart failed. */
    if (self != NULL && !r->cancelled &&
        (restarted || health != self->libvirt.health ||
         (health == LIBVIRT_LEFT_ALONE && strcmp(text, self->libvirt.text) != 0))) {
        report_libvirt_health(w, health, text[0] != '\0' ? text : NULL);
    }
    w->check_ms = w->base->now + w->local->st->opt.monitor_interval_ms;
    run_free(w->runs, r);
}

const struct probe libvirt_watch_probe = {
    .purpose = RUN_LIBVIRT,
    .one_at_a_time = true,
    .consider = libvirt_watch_check_if_due,
    .next_ms = libvirt_watch_next_wakeup_ms,
    .done = libvirt_watch_on_agent_done,
};
