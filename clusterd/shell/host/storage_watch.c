#include "shell/host/storage_watch.h"

#include <string.h>

#include "core/rolling/rolling.h"
#include "core/volume/host_storage.h"
#include "shell/run/agent_output.h"

#define ASKED_MS   5000 /* the interval while an update or drill waits for the answer */
#define SERVER_MS  30000
#define OTHER_MS   60000
#define TIMEOUT_MS 90000

/* A change of one of these makes a check due immediately. */
enum circumstance { USES_CEPH = 1, IN_UPDATE = 2, SETS_NOOUT = 4, CLEARS_NOOUT = 8, IS_DEGRADED = 16 };

static bool uses_ceph(const struct state *s, uint32_t node)
{
    for (unsigned i = 0; i < s->volumes; i++) {
        const struct volume *v = s->volume[i];

        if (strncmp(v->source, "rbd:", 4) == 0 || strncmp(v->client[node], "ceph ", 5) == 0) {
            return true;
        }
    }
    return false;
}

static unsigned read_circumstances(const struct state *s, const struct node *self)
{
    unsigned bits = uses_ceph(s, self->id) ? USES_CEPH : 0;

    if (s->rolling.node == self->id && rolling_running_op(s) != NULL) {
        bits |= IN_UPDATE;
    }
    if (self->storage.report.serves != 0 && storage_first_reporter(s, STORAGE_DEGRADED) != NULL) {
        bits |= IS_DEGRADED; /* another host's fault changes whether the storage can lose this one */
    }
    if (self->storage.owns_noout) { /* N10: any other flag belongs to an administrator */
        bits |= storage_gate_wants_noout(s, self) ? SETS_NOOUT : CLEARS_NOOUT;
    }
    return bits;
}

static uint64_t storage_watch_next_ms(const void *module)
{
    const struct storage_watch *w = module;
    const struct state *s = w->runs->local->st;
    const struct node *self = local_state_self(w->runs->local);

    if (proposal_waits(w->proposals, EV_NODE_STORAGE)) {
        return NEVER;
    }
    if (w->circumstances != read_circumstances(s, self) ||
        (storage_gate_asks(s, self) && w->index < s->rolling.timer)) {
        return w->runs->base->now;
    }
    return w->due_ms;
}

/* The request is described in agents/host/storage.h. */
static void check_if_due(void *module)
{
    struct storage_watch *w = module;
    const struct state *s = w->runs->local->st;
    const struct node *self = local_state_self(w->runs->local);
    char request[PATH_SIZE + 64];
    struct run_spec spec = {
        .agent = "host", .action = "storage", .request = request, .timeout_ms = TIMEOUT_MS};
    struct params none = {0};
    const char *noout = "keep";
    struct run *r;

    if (w->runs->base->now < storage_watch_next_ms(w) || (r = run_new(w->runs, RUN_STORAGE)) == NULL) {
        return;
    }
    w->due_ms = w->runs->base->now + ASKED_MS;
    w->index = r->index;
    w->circumstances = read_circumstances(s, self);
    if (self->storage.owns_noout) {
        noout = (w->circumstances & SETS_NOOUT) != 0 ? "set" : "clear";
    }
    text_format(request, sizeof request, "%u %d %s %s\n",
                self->update.changed ? self->storage.report.serves : 0, (w->circumstances & USES_CEPH) != 0,
                noout, s->witness.index != 0 ? s->witness.path : "");
    if (run_program(w->runs, r, &spec, &none) != 0) {
        run_free(w->runs, r);
    }
}

/* N10: a check that has failed or hung means no. The host still serves what it has served before. */
static int put_failed_check(const struct state *s, const struct node *self, bool is_ceph_client,
                            const struct run_result *res, struct event *e)
{
    const char *why = res->timed_out ? "the storage check has timed out"
                                     : "the storage check has failed; see: journalctl -u clusterd";
    const struct host_storage *known = &self->storage.report;

    if (output_copy(res->output, TO_STORAGE, s->level, e) != 0) {
        return RC_NO_MEMORY;
    }
    if (event_get(e, "serves") == NULL &&
        (event_putf(e, "serves", "%u", known->serves) != 0 || event_put(e, "servers", known->servers) != 0)) {
        return RC_NO_MEMORY;
    }
    if (event_get_u64(e, "serves", 0) == 0) {
        return is_ceph_client ? event_put(e, "unknown_health", why) : 0;
    }
    if (event_put(e, "unknown_health", why) != 0 || event_put(e, "needed", why) != 0) {
        return RC_NO_MEMORY;
    }
    return event_put(e, "outdated", why);
}

static void report_result(struct storage_watch *w, const struct node *self, const struct run_result *res)
{
    const struct state *s = w->runs->local->st;
    bool failed = !res->started || res->timed_out || res->code != 0, is_asked = storage_gate_asks(s, self);
    struct host_storage report = {0};
    struct event e;
    int rc;

    if (failed) {
        base_log(w->runs->base, LOG_L_WARNING, "cannot check this host's storage: %s",
                 res->timed_out ? "timed out" : res->reason);
    }
    event_init(&e, EV_NODE_STORAGE);
    e.node = self->id;
    e.index = w->index;
    rc = failed ? put_failed_check(s, self, (w->circumstances & USES_CEPH) != 0, res, &e)
                : output_copy(res->output, TO_STORAGE, s->level, &e);
    if (rc == 0 && storage_read_report(&e, &report) &&
        (storage_report_is_news(s, self, &report) ||
         (is_asked && self->storage.checked < s->rolling.timer))) {
        (void)propose_event(w->proposals, &e, 0); /* after a failure, the next check reports it again */
    }
    event_fini(&e);
    w->due_ms = w->runs->base->now + (is_asked ? ASKED_MS : report.serves != 0 ? SERVER_MS : OTHER_MS);
}

static void on_check_done(void *module, struct run *r, const struct run_result *res)
{
    struct storage_watch *w = module;
    const struct node *self = local_state_self(w->runs->local);

    if (self != NULL && !r->cancelled) {
        report_result(w, self, res);
    }
    run_free(w->runs, r);
}

const struct probe storage_watch_probe = {
    .purpose = RUN_STORAGE,
    .one_at_a_time = true,
    .consider = check_if_due,
    .next_ms = storage_watch_next_ms,
    .done = on_check_done,
};
