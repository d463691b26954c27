/* storage_gate.c - makes an update or a drill wait until the storage can spare its host (N10). */
#include "core/rolling/rolling.h"
#include "core/volume/host_storage.h"

static bool is_current_host(const struct state *s, const struct node *n)
{
    return n != NULL && s->rolling.node == n->id && !s->rolling.ignores_storage &&
           rolling_running_op(s) != NULL;
}

static bool step_has_question(const struct rolling *u, const struct node *n)
{
    switch (u->step) {
    case ROLLING_PREPARE: /* the drain follows */
        return u->outcome != STEP_OPEN && !rolling_skips_host(u, n);
    case ROLLING_INSTALL:
    case DRILL_INSPECT:
    case ROLLING_VERIFY:
        return u->outcome == STEP_OPEN;
    case ROLLING_REBOOT:
        return u->outcome == STEP_OPEN && n->booted <= u->step_index;
    case DRILL_SHUTDOWN:
    case DRILL_CRASH:
        return u->jobs == 0;
    default:
        return false;
    }
}

bool storage_gate_asks(const struct state *s, const struct node *n)
{
    return is_current_host(s, n) && (n->storage.report.serves & SERVES_CHECKED) != 0 &&
           n->state == NODE_ONLINE && step_has_question(&s->rolling, n) && !op_has_job(s, s->rolling.op);
}

bool storage_gate_wants_noout(const struct state *s, const struct node *n)
{
    uint32_t step = s->rolling.step;

    return is_current_host(s, n) &&
           ((step >= ROLLING_RECORD && step <= ROLLING_VERIFY) || step >= DRILL_SHUTDOWN);
}

bool storage_gate_is_closed(const struct state *s, char why[TEXT_SIZE])
{
    const struct rolling *u = &s->rolling;
    const struct node *n = state_node(s, u->node);
    bool is_back = u->step == ROLLING_VERIFY;
    const char *cause;

    if (!storage_gate_asks(s, n)) {
        return false;
    }
    if (n->storage.checked < u->timer) { /* an answer from before this step is worthless */
        text_format(why, TEXT_SIZE, "node '%s' has not checked its storage yet", n->name);
        return true;
    }
    cause = n->storage.report.finding[is_back ? STORAGE_OUTDATED : STORAGE_NEEDS_HOST];
    if (cause[0] != '\0') {
        text_format(why, TEXT_SIZE,
                    is_back ? "the storage on node '%s' has not recovered: %s"
                            : "the storage cannot spare node '%s': %s",
                    n->name, cause);
        return true;
    }
    text_format(why, TEXT_SIZE, "node '%s' has not set Ceph's flag noout yet", n->name);
    return !is_back && n->storage.report.noout == NOOUT_UNSET && storage_gate_wants_noout(s, n);
}
