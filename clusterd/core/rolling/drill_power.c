/*
 * drill_power.c - tests that a host's power devices, and no others, follow its shutdown from inside (N9).
 *
 * A round of queries asks each power device about each of its nodes, first about the drilled host. One round
 * before the shutdown must report ON everywhere. One after it must report OFF for the host, and then ON for
 * all others. Only the answers advance enum power_test; no decision does.
 */
#include "core/fence/disk_fence.h"
#include "core/fence/verify.h"
#include "core/rolling/steps.h"

#include <string.h>

#include "common/units.h"

#define QUERY_PAUSE_MS 5000
#define BOOT_PAUSE_MS  15000
#define QUERY_TRIES    3

struct power_query {
    const struct fence_device *device; /* NULL: the round is complete */
    uint32_t node;
};

static struct power_query query_number(const struct state *s, uint32_t number)
{
    node_set host = NODE_BIT(s->rolling.node);

    for (unsigned i = 0; i < 2 * s->fences; i++) {
        bool about_host = i < s->fences;
        const struct fence_device *f = s->fence[about_host ? i : i - s->fences];
        node_set nodes = fence_blocks_disks(s, f) ? 0 : f->nodes & (about_host ? host : ~host);

        for (; nodes != 0; nodes &= nodes - 1) {
            if (state_node(s, node_set_first(nodes)) != NULL && number-- == 0) {
                return (struct power_query){f, node_set_first(nodes)};
            }
        }
    }
    return (struct power_query){NULL, 0};
}

static bool is_boot_step(const struct rolling *u)
{
    return u->step == DRILL_BOOT || u->step == DRILL_POWER_ON;
}

uint32_t drill_step_timer_ms(const struct rolling *u, uint32_t otherwise_ms)
{
    if (u->drill.pausing) {
        return is_boot_step(u) ? BOOT_PAUSE_MS : QUERY_PAUSE_MS;
    }
    return u->step == DRILL_SHUTDOWN && u->jobs > 0 ? u->boot_ms : otherwise_ms;
}

static void begin_pause(const struct apply *a)
{
    a->s->rolling.drill.pausing = true;
    rolling_restart_step_timer(a);
}

/* ---- the answers ---- */

static void complete_round(const struct apply *a, struct node *host)
{
    struct rolling *u = &a->s->rolling;

    if (u->step == DRILL_POWER_ON_CHECK) {
        u->drill.power = POWER_ALL_ON;
        u->outcome = STEP_DONE;
    } else if (u->error[0] != '\0') { /* one of its own devices is still ON */
        u->drill.answers = 0;
        u->outcome = (u->drill.pauses + 1) * (uint64_t)QUERY_PAUSE_MS >= rolling_patience_ms(u) ? STEP_FAILED
                                                                                                : STEP_OPEN;
        begin_pause(a);
    } else if (u->drill.power == POWER_SHUT_DOWN && host->state == NODE_OFFLINE) {
        u->drill.power = POWER_FOLLOWS;
        u->outcome = STEP_DONE;
        host->drill.devices_in_doubt = false;
    }
}

/* A BMC that shares the host's network port can vanish for minutes after a power change. The number of pauses
 * ends the wait even if the clock is set back. */
static bool device_might_return(const struct apply *a, const struct op *o)
{
    const struct rolling *u = &a->s->rolling;

    return !LEGACY_BELOW(a->s, 9) && a->e->time_ms - u->drill.event_ms < rolling_patience_ms(u) &&
           o->tries <= rolling_patience_ms(u) / QUERY_PAUSE_MS;
}

static void handle_unanswered_query(const struct apply *a, struct op *o, struct power_query q,
                                    const char *why)
{
    struct rolling *u = &a->s->rolling;

    if (o->tries == 0 && !LEGACY_BELOW(a->s, 9)) {
        u->drill.event_ms = a->e->time_ms;
    }
    if (++o->tries < QUERY_TRIES || device_might_return(a, o)) {
        begin_pause(a);
        return;
    }
    u->outcome = STEP_FAILED;
    text_format(u->error, sizeof u->error, "cannot query fence device '%s' about node '%s': %.200s",
                q.device->name, a->s->node[q.node].name, why);
}

static void handle_unexpected_off(struct apply *a, const struct job *j, struct power_query q)
{
    struct rolling *u = &a->s->rolling;
    const char *name = a->s->node[q.node].name;

    u->outcome = STEP_FAILED;
    if (u->step == DRILL_POWER_ON_CHECK) {
        text_format(u->error, sizeof u->error,
                    "fence device '%s' reports OFF for running node '%s', so it controls another machine",
                    q.device->name, name);
    } else {
        text_format(u->error, sizeof u->error,
                    "fence device '%s' of node '%s' changed to OFF when node '%s' shut down, so it is wired "
                    "to the wrong host",
                    q.device->name, name, a->s->node[u->node].name);
    }
    fence_record_status(a, state_fence(a->s, q.device->name), q.node, j->id, false); /* N5 */
    fence_note(a, q.device->name, u->error);
}

void drill_handle_power_status(struct apply *a, struct op *o, const struct job *j, enum power said,
                               const char *why)
{
    struct rolling *u = &a->s->rolling;
    struct node *host = state_node(a->s, u->node);
    struct power_query q =
        host != NULL ? query_number(a->s, u->drill.answers) : (struct power_query){NULL, 0};
    bool should_be_off = u->step == DRILL_POWER_OFF_CHECK && q.node == u->node;

    if ((u->step != DRILL_POWER_ON_CHECK && u->step != DRILL_POWER_OFF_CHECK) || u->outcome != STEP_OPEN ||
        u->abort[0] != '\0' || j->id < u->timer || q.device == NULL || q.node != j->to ||
        strcmp(q.device->name, j->subject) != 0) {
        return;
    }
    if (said == POWER_UNKNOWN) {
        handle_unanswered_query(a, o, q, why);
        return;
    }
    if (said == POWER_OFF && !should_be_off) {
        handle_unexpected_off(a, j, q);
        return;
    }
    if (u->drill.answers == 0) {
        text_copy(u->error, sizeof u->error, "");
    }
    if (said == POWER_ON && should_be_off) {
        text_format(
            u->error, sizeof u->error,
            "fence device '%s' still reports ON, so it controls another machine, or the host hangs in "
            "its shutdown",
            q.device->name);
    }
    o->tries = 0;
    u->drill.was_off = u->drill.was_off || said == POWER_OFF;
    rolling_restart_step_timer(a);
    if (query_number(a->s, ++u->drill.answers).device == NULL) {
        complete_round(a, host);
    }
}

void drill_handle_fence_device_change(struct state *s)
{
    struct rolling *u = &s->rolling;

    if (drill_running_op(s) != NULL && u->node != 0 && u->abort[0] == '\0') {
        text_format(u->abort, sizeof u->abort, "the fence devices were changed during the drill");
    }
}

void drill_handle_power_on_result(const struct apply *a, const char *failure)
{
    text_copy(a->s->rolling.error, sizeof a->s->rolling.error, failure);
    begin_pause(a);
}

/* ---- the decisions ---- */

bool drill_decide_power_queries(const struct step_context *t)
{
    struct power_query q = query_number(t->d->s, t->u->drill.answers);

    if (t->u->outcome == STEP_DONE) {
        return true;
    }
    if (t->u->step == DRILL_POWER_OFF_CHECK && t->n->state != NODE_OFFLINE) {
        step_fail(t, "node '%s' has rejoined instead of staying off after its shutdown", t->n->name);
    } else if (t->u->expired || q.device == NULL) {
        step_wait_or_time_out(t, "no node can query the fence devices");
    } else if (!t->u->drill.pausing) {
        fence_ask_status(t->d, t->o, q.device, q.node);
    }
    return false;
}

/* The attempts cycle through the host's devices, and then through the nodes that can run their agents. */
static void emit_power_on(const struct step_context *t)
{
    uint32_t devices = count_power_fences(t->d->s, t->n->id), attempt = t->u->drill.pauses;
    const struct fence_device *f =
        devices != 0 ? fence_device_after(t->d->s, t->n->id, attempt % devices) : NULL;
    uint32_t executor = f != NULL ? fence_executor(t->d, f, t->n->id, attempt / devices) : 0;
    struct event *e;

    if (!decide_ready(t->d, executor)) {
        step_wait_or_time_out(t, "no node can power the host on");
        return;
    }
    e = decide_emit(t->d, EV_JOB, "the drill needs the host again (attempt %u)", attempt + 1);
    if (e != NULL) {
        e->num = JOB_POWER_ON;
        e->node = executor;
        e->to = t->n->id;
        e->id = t->o->id;
        text_copy(e->subject, sizeof e->subject, f->name);
    }
}

bool drill_decide_boot(const struct step_context *t)
{
    char why[TEXT_SIZE];

    if (t->n->state != NODE_OFFLINE) {
        if (!rolling_node_is_unready_or_lacks_volume(t->d, t->n, why)) {
            return true;
        }
        step_wait_or_time_out(t, why);
    } else if (t->u->drill.pauses * (uint64_t)BOOT_PAUSE_MS >= t->u->boot_ms) {
        step_fail(t, "node '%s' did not join within %s after it was powered on%s%.250s", t->n->name,
                  duration_text(t->u->boot_ms).text, t->u->error[0] != '\0' ? ": " : "", t->u->error);
    } else if (!t->u->drill.pausing) {
        emit_power_on(t);
    }
    return false;
}
