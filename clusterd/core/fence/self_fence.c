/*
 * self_fence.c - self-fencing by watchdog (W1 to W4).
 *
 * Each node announces its self-fencing time: the longest time that its watchdog takes to reset it. The
 * node measures that duration on its own clock, so the coordinator adds a margin before it restarts a lost
 * node's VMs.
 */
#include "core/fence/lock_release.h"
#include "core/node/failure.h"
#include "core/op/op.h"

#include <stdio.h>

#include "common/units.h"

#define PROMISE_MAX_MS 7200000
#define MARGIN_MS      1000 /* watchdogs count in whole seconds */
#define MARGIN_PERCENT 1    /* for clock drift, which is far smaller than this */

static uint32_t clock_drift_margin_ms(const struct node *n)
{
    return MARGIN_MS + n->armed_ms / 100 * MARGIN_PERCENT;
}

uint32_t core_takeover_ms(const struct state *s, const struct node *n)
{
    (void)s;
    return n->armed_ms == 0 ? 0 : n->armed_ms + clock_drift_margin_ms(n);
}

void core_takeover_parts(const struct state *s, const struct node *n, char *out, size_t size)
{
    (void)s;
    (void)snprintf(out, size, "%s for the node to stop its VMs, %s watchdog timeout, %s for clock drift",
                   duration_text(n->armed_ms - n->watchdog_ms).text, duration_text(n->watchdog_ms).text,
                   duration_text(clock_drift_margin_ms(n)).text);
}

/* Like core_takeover_parts(), but in the wording that the state has below level 7. */
static void format_self_fence_time_in_old_wording(const struct node *n, char *out, size_t size)
{
    /* released wording; LEGACY, of 0.1.0 */
    (void)snprintf(
        out, size,
        "%.1f s in which it has ended its VMs, %.1f s of its watchdog, %.1f s for clocks that differ",
        (n->armed_ms - n->watchdog_ms) / 1e3, n->watchdog_ms / 1e3, clock_drift_margin_ms(n) / 1e3);
}

void core_deadline_why(const struct state *s, enum deadline_kind kind, uint64_t id, char why[TEXT_SIZE])
{
    const struct node *n = kind == DL_SELF_FENCE ? state_node(s, (uint32_t)id) : NULL;
    char parts[TEXT_SIZE / 2];

    why[0] = '\0';
    if (n != NULL) {
        core_takeover_parts(s, n, parts, sizeof parts);
        text_format(why, TEXT_SIZE, "node '%s' was lost %s ago, so its watchdog has reset it by now: %s (W2)",
                    n->name, duration_text(core_takeover_ms(s, n)).text, parts);
    } else if (kind == DL_STARTUP) {
        text_format(why, TEXT_SIZE,
                    "the missing nodes did not join within %s (startup_grace_ms) of the cluster start (L1)",
                    duration_text(s->opt.startup_grace_ms).text);
    } else if (kind == DL_LOSS) {
        text_format(why, TEXT_SIZE,
                    "a node has had no access to a volume for %s (storage_loss_ms), so its VMs are "
                    "moved off that node unless they have storage_loss=wait (D8)",
                    duration_text(s->opt.storage_loss_ms).text);
    }
}

void node_disarm(struct apply *a, struct node *n)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if (n == NULL || n->id == id) {
            a->s->node[id].armed_ms = a->s->node[id].watchdog_ms = 0;
        }
    }
}

int apply_node_armed(struct apply *a)
{
    const struct event *e = a->e;
    struct node *n = state_node(a->s, e->node);

    if (n == NULL || e->origin != e->node || e->num > PROMISE_MAX_MS || e->index > e->num) {
        return reject(a, RC_BAD_INPUT, "node %u sent an invalid watchdog report", e->node);
    }
    if (n->state != NODE_ONLINE && n->state != NODE_JOINING) {
        return reject(a, RC_REFUSED, "node '%s' is lost, so its watchdog cannot be armed", n->name);
    }
    if (a->s->disarm.index != 0 && e->num != 0) {
        return reject(a, RC_REFUSED, "watchdogs cannot be armed while high availability is paused (N4)");
    }
    n->armed_ms = (uint32_t)e->num;
    n->watchdog_ms = (uint32_t)e->index;
    return 0;
}

int deadline_self_fence(struct apply *a)
{
    struct node *n = state_node(a->s, (uint32_t)a->e->id);
    char parts[TEXT_SIZE / 2];

    if (n == NULL || n->state != NODE_UNCLEAN || n->loss != a->e->index || n->armed_ms == 0) {
        return reject(a, RC_REFUSED,
                      "the expired watchdog timer is ignored, because it was started for an earlier failure "
                      "of the node");
    }
    if (!LEGACY_BELOW(a->s, 7)) {
        core_takeover_parts(a->s, n, parts, sizeof parts);
    } else {
        format_self_fence_time_in_old_wording(n, parts, sizeof parts);
    }
    lock_release_begin(a, n);
    node_down(a, n, false);
    failure_record(a, n, OFF_BY_WATCHDOG);
    op_end_of_node(a, n->id, OP_FENCE, OPS_DONE, NULL);
    if (n->state == NODE_OFFLINE) {
        text_format(
            n->error, sizeof n->error,
            WORDING(a->s, "the node was reset by its watchdog (%s)", "its watchdog has reset it (%s)"),
            parts);
    }
    return 0;
}
