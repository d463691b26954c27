/*
 * resume.c - `node resume`: lets a drained node accept VMs again, and optionally fails its VMs back
 * (REQ-F5).
 */
#include "core/node/losses.h"
#include "core/op/op.h"
#include "core/rolling/rolling.h"

#include <string.h>

/* ---- beginning and finishing the operation ---- */

/* Rejects `--failback later` unless quiet_hours is set. */
static int check_deferred_failback_allowed(struct apply *a)
{
    if (LEGACY_BELOW(a->s, 6)) {
        a->out->rc = refuse_level(&a->out->err, "--failback later", 6, a->s->level);
    } else if (a->s->opt.quiet_hours == 0) {
        (void)reject(a, RC_REFUSED, "--failback later needs quiet hours, but none are configured");
        advise(a, "set them, for example: clusterctl option set quiet_hours=22:00-04:00");
    }
    return a->out->rc;
}

void resume_node(const struct apply *a, struct node *n, bool keep_failback_pending)
{
    n->mode = MODE_ACTIVE;
    n->until_boot = false;
    n->update.held = n->update.changed = false;
    n->drill.devices_in_doubt = n->drill.devices_in_doubt && n->state != NODE_ONLINE;
    for (unsigned i = 0; !keep_failback_pending && i < a->s->vms; i++) {
        if (a->s->vm[i]->home == n->id) {
            a->s->vm[i]->home = 0;
        }
    }
}

/* An active node can be resumed only to fail its VMs back, as after a reboot has ended a drain with
 * --until-boot, or to cancel that failback with --failback no. */
static bool active_node_has_failback(const struct apply *a, const struct node *n, bool moves_vms)
{
    bool cancels = !LEGACY_BELOW(a->s, 10) && event_get(a->e, "failback") != NULL;

    if (n->op != 0 || (!moves_vms && !cancels)) {
        return false;
    }
    return failback_has_vms(a->s, n) ||
           (((a->e->flags & EVF_AFTER_CRASH) != 0 || !moves_vms) && failback_has_crashed_vms(a->s, n));
}

static int reject_active_node(struct apply *a, const struct node *n)
{
    (void)reject(a, RC_REFUSED, "node '%s' is already active", n->name);
    if (failback_has_crashed_vms(a->s, n)) {
        advise(a,
               "to return the VMs that its crash moved away: clusterctl node resume %s --failback now "
               "--after-crash",
               n->name);
    }
    return RC_REFUSED;
}

static int begin_node_resume(struct apply *a)
{
    struct node *n = the_node(a, a->e->node);
    const char *failback = event_get(a->e, "failback");
    bool now = failback != NULL && strcmp(failback, "now") == 0;
    bool later = failback != NULL && strcmp(failback, "later") == 0;
    struct op *o = NULL, *old;

    if (n == NULL || rolling_reject_if_node_is_updating(a, n) != 0) {
        return a->out->rc;
    }
    if (n->sleep.state != SLEEP_AWAKE) { /* the host may be about to power off (N7) */
        (void)reject(a, RC_REFUSED, "node '%s' was put to sleep to save power", n->name);
        advise(a, "wake it: clusterctl node wake %s", n->name);
        return RC_REFUSED;
    }
    if (later && check_deferred_failback_allowed(a) != 0) {
        return a->out->rc;
    }
    if (n->unsteady && n->mode == MODE_ACTIVE && !now && !later) {
        losses_clear_node_history(n);
        return 0;
    }
    if (n->mode == MODE_ACTIVE && !active_node_has_failback(a, n, now || later)) {
        return reject_active_node(a, n);
    }
    if (node_is_leaving(a->s, n)) {
        return reject(a, RC_REFUSED, "node '%s' is being removed", n->name);
    }
    if (now && !LEGACY_BELOW(a->s, 2) && (n->state == NODE_OFFLINE || n->state == NODE_UNCLEAN)) {
        (void)reject(a, RC_REFUSED, "VMs cannot fail back to node '%s' yet, because the node is %s", n->name,
                     node_state_text(a->s, n));
        advise(a,
               "try again when the node is online, or resume it without moving VMs back: clusterctl node "
               "resume %s --failback no",
               n->name);
        return RC_REFUSED;
    }
    if (now) {
        o = op_begin_node(a, n, OP_RESUME);
        if (o == NULL) {
            return a->out->rc;
        }
    }
    old = state_op(a->s, n->op);
    if (old != NULL) {
        uint64_t id = o ? o->id : 0;

        op_finish(a, old, OPS_CANCELLED, "the node was resumed");
        o = state_op(a->s, id);
    }
    losses_clear_node_history(n);
    n->op = o ? o->id : 0;
    n->home_later = later;
    /* The operator has dealt with the failed update. */
    a->s->rolling.failed_ms = n->update.held ? 0 : a->s->rolling.failed_ms;
    if ((a->e->flags & EVF_AFTER_CRASH) != 0 || (failback != NULL && !now && !later)) {
        failback_include_crashed_vms(a->s, n); /* --failback no then drops them */
    }
    resume_node(a, n, now || later);
    resume_cancel_scheduled(a, n, "the node was resumed");
    return 0;
}

/* Begins a postponed failback, because the quiet hours have begun. */
static int begin_deferred_failback(struct apply *a)
{
    struct node *n = state_node(a->s, a->e->node);
    struct op *o;

    if (n == NULL || !n->home_later || n->mode != MODE_ACTIVE || n->op != 0) {
        return reject(a, RC_REFUSED, "node %u has no failback scheduled for the quiet hours", a->e->node);
    }
    o = op_begin_node(a, n, OP_RESUME);
    if (o == NULL) {
        return a->out->rc;
    }
    o->phase = RESUME_QUIET;
    n->op = o->id;
    state_touch(a->s, NULL);
    return 0;
}

/* Below level 10, cancels the pending failback of the VMs that have not returned to the node. The
 * exception is an operation that the cluster itself cancelled, as when the host shuts down: those VMs can
 * still fail back later. */
static void handle_node_resume_end(struct apply *a, const struct op *o)
{
    struct node *n = state_node(a->s, o->node);

    if (o->at_ms != 0) {
        return; /* the end of a maintenance window fails nothing back, and leaves that to the operator */
    }
    if (n != NULL && (o->state != OPS_CANCELLED || o->cancel)) {
        n->home_later = false;
    }
    for (unsigned i = 0; (o->state != OPS_CANCELLED || o->cancel) && i < a->s->vms; i++) {
        if (a->s->vm[i]->home == o->node) {
            failback_give_up_vm(a->s, a->s->vm[i], o);
        }
    }
}

/* ---- the end of a maintenance window (REQ-F12) ---- */

static struct op *find_scheduled_resume(const struct state *s, const struct node *n)
{
    for (unsigned i = 0; i < s->ops && s->scheduled > 0; i++) {
        if (s->op[i].kind == OP_RESUME && s->op[i].node == n->id && op_is_scheduled(&s->op[i])) {
            return &s->op[i];
        }
    }
    return NULL;
}

void resume_cancel_scheduled(struct apply *a, const struct node *n, const char *why)
{
    struct op *o = find_scheduled_resume(a->s, n);

    if (o != NULL) {
        op_finish(a, o, OPS_CANCELLED, why);
    }
}

void resume_schedule_end_of_window(struct apply *a, const struct node *n, const struct op *drain)
{
    const struct op window = *drain;
    bool has_no_end = n->mode != MODE_ACTIVE && !n->until_boot && find_scheduled_resume(a->s, n) == NULL;
    struct op *o;

    resume_cancel_scheduled(a, n, "a later drain has set another end");
    o = op_new(a, OP_RESUME, "");
    if (o == NULL) {
        return;
    }
    a->out->op = window.id;
    o->node = n->id;
    text_copy(o->by, sizeof o->by, window.by);
    schedule_op(a, o, window.until_ms);
    if (has_no_end) {
        op_finish(a, o, OPS_FAILED,
                  "the node was already in maintenance without an end, so it stays drained");
    }
}

/* Resumes the node however late it is, because the window is over in any case. */
static void resume_at_end_of_window(struct apply *a, struct op *o, const char *missed)
{
    struct node *n = state_node(a->s, o->node);
    struct op *other = n != NULL ? state_op(a->s, n->op) : NULL;

    (void)missed;
    if (n == NULL || node_is_leaving(a->s, n)) {
        op_finish(a, o, OPS_FAILED, "the node is being removed");
        return;
    }
    if (n->update.held || n->update.changed || (rolling_pending_nodes(a->s) & NODE_BIT(n->id)) != 0) {
        op_finish(a, o, OPS_FAILED, "an update of the node has not finished, so it stays drained"); /* N8 */
        return;
    }
    if (other != NULL && other->kind == OP_DRAIN &&
        (other->phase != DRAIN_HOST_STAYS || (other->flags & EVF_LOSS) != 0)) {
        n->until_boot = true; /* the host is going down, so its drain must continue */
    } else if (n->mode != MODE_ACTIVE && !n->until_boot) {
        op_end_of_node(a, n->id, OP_DRAIN, OPS_CANCELLED, "the maintenance window has ended");
        resume_node(a, n, true);
    }
    state_touch(a->s, NULL);
    op_finish(a, o, OPS_DONE, NULL);
}

/* ---- the operation's steps ---- */

static void decide_node_resume_step(struct decide *d, const struct op *o)
{
    const struct node *n = state_node(d->s, o->node);

    if (n == NULL || n->state == NODE_UNCLEAN || n->state == NODE_OFFLINE) {
        decide_op_end(d, o, OPS_FAILED, "the node was lost");
        return;
    }
    if (o->phase == RESUME_QUIET && !d->w->quiet) {
        decide_op_end(d, o, OPS_CANCELLED,
                      "the time window for failback (quiet_hours) has ended; the remaining VMs fail back in "
                      "the next window");
        return;
    }
    failback_decide_end(d, o);
}

const struct op_driver op_resume = {.command = EV_CMD_NODE_RESUME,
                                    .begin = begin_node_resume,
                                    .decided = begin_deferred_failback,
                                    .due = resume_at_end_of_window,
                                    .ended = handle_node_resume_end,
                                    .next = decide_node_resume_step};
