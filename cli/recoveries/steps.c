/* steps.c - finds the chain of steps that has determined a recovery's duration, and the slowest of them. */
#include "recoveries/impl.h"

#include <string.h>

#define HINT_MIN_MS 1000 /* a recovery step shorter than this gets no hint on how to speed it up */
#define SLOT_MS     1000 /* a queued start follows the one whose slot it takes within this time */

/* If detecting a lost node took at least this long, corosync's token timeout was not the cause. Either the
 * cluster waited for the node's grace period (restart_grace_ms), for example after a loss of quorum, or
 * the node's clusterd hung. */
#define GRACE_PERIOD_MS 15000

enum part { DETECT, CONFIRM, PLACE, ORDER, TURN, START, GUEST, APPLICATION, PARTS };

struct step {
    const struct recovered *vm;
    enum part part;
    int64_t ms;
};

int64_t steps_ready_ms(const struct recovered *p)
{
    return p->boots ? p->ready_ms : MAX(p->up_ms, p->guest_ms);
}

/* ---- advice ---- */

static const char *advise_on_confirmation(const struct recovery *v)
{
    if (v->error[0] != '\0') {
        return "repair the node's fence device, then test it: clusterctl fence test NAME";
    }
    if (v->how == HOW_OPERATOR) {
        return "add a fence device, so that a lost node is powered off automatically: clusterctl fence "
               "add NAME --agent AGENT --nodes NODE KEY=VALUE…";
    }
    if (v->how == HOW_FENCED && v->fences > 0 && strcmp(v->off_by, "watchdog") != 0 &&
        v->confirmed_ms - v->fence_ms > v->fence_ms - v->lost_ms) {
        return "if the fence agent supports it, set power_wait=0 on the fence device; the wait is "
               "unnecessary, because the agent checks the power state";
    }
    return NULL;
}

/* The audit trail does not say which limit has held a start back, but the other starts show it. */
static const char *advise_on_queue(const struct recovered *queued)
{
    const GPtrArray *vms = queued->recovery->vms;
    bool follows_others = false;

    for (guint i = 0; i < vms->len; i++) {
        const struct recovered *other = vms->pdata[i];

        if (other == queued || other->up_ms == 0 || other->up_ms > queued->started_ms) {
            continue;
        }
        if (strcmp(other->to, queued->to) == 0 && queued->started_ms - other->up_ms < SLOT_MS) {
            return "allow more simultaneous VM starts per node: clusterctl option set starts_per_node=N";
        }
        follows_others = true;
    }
    return follows_others ? "if the storage can sustain it, allow more VM starts from one volume: clusterctl "
                            "option set starts_per_volume=N"
                          : NULL;
}

/* Returns NULL if there is no obvious way to shorten the step. */
static const char *advise_on_step(const struct step *step)
{
    const struct recovery *v = step->vm->recovery;

    switch (step->part) {
    case DETECT:
        return v->lost_ms - v->heard_ms >= GRACE_PERIOD_MS
                   ? NULL
                   : "lower the token timeout in corosync.conf, if the network is reliable enough; check the "
                     "limits: clusterctl validate --timing";
    case CONFIRM:
        return advise_on_confirmation(v);
    case ORDER:
        return "find out why the VM that it starts after (start_after) was late: clusterctl events --vm VM";
    case TURN:
        return advise_on_queue(step->vm);
    case START:
        return step->vm->starts > 1 ? "find out why the VM's first start failed: clusterctl events --vm VM"
                                    : NULL;
    case GUEST:
        return "find out what delays the boot: run systemd-analyze blame in the guest";
    case APPLICATION:
        return "the guest had booted, so look in the application's log; more frequent checkpoints shorten a "
               "database's recovery after a crash";
    case PLACE:
    case PARTS:
        break;
    }
    return NULL;
}

/* ---- the chain ---- */

/* For a VM that is still booting, returns how far it has come. */
static int64_t end_ms(const struct recovered *p)
{
    return steps_ready_ms(p) != 0 ? steps_ready_ms(p) : MAX(p->up_ms, p->guest_ms);
}

static const struct recovered *find_last_vm(const struct recovery *v)
{
    const struct recovered *last = NULL;

    for (guint i = 0; i < v->vms->len; i++) {
        const struct recovered *p = v->vms->pdata[i];

        if (p->up_ms != 0 && (last == NULL || end_ms(p) > end_ms(last))) {
            last = p;
        }
    }
    return last;
}

/* Returns the VM whose steps explain this VM's wait, or NULL. It has started earlier, so chains end. */
static const struct recovered *previous_in_chain(const struct recovered *p)
{
    const struct recovered *first = p->dependency;

    return first != NULL && !p->wait_timed_out && first->up_ms != 0 && first->started_ms != 0 &&
                   first->started_ms < p->started_ms
               ? first
               : NULL;
}

static void keep_slowest_step(struct step *slowest, const struct recovered *p)
{
    const struct recovery *v = p->recovery;
    const int64_t times[PARTS + 1] = {[DETECT] = v->heard_ms != 0 ? v->heard_ms : v->lost_ms,
                                      [CONFIRM] = v->lost_ms,
                                      [PLACE] = v->confirmed_ms,
                                      [ORDER] = p->decided_ms,
                                      [TURN] = MAX(p->decided_ms, p->released_ms),
                                      [START] = p->started_ms,
                                      [GUEST] = p->up_ms,
                                      [APPLICATION] =
                                          p->guest_ms != 0 ? MIN(p->guest_ms, end_ms(p)) : end_ms(p),
                                      [PARTS] = end_ms(p)};

    for (enum part part = previous_in_chain(p) != NULL ? TURN : DETECT; part < PARTS; part++) {
        if (times[part + 1] - times[part] > slowest->ms) {
            *slowest = (struct step){p, part, times[part + 1] - times[part]};
        }
    }
}

static struct json_object *find_slowest_step(const struct recovered *last)
{
    static const char *const parts[PARTS] = {"detect", "confirm", "place", "order",
                                             "turn",   "start",   "guest", "application"};
    struct step slowest = {last, CONFIRM, 0};
    struct json_object *o = json_object_new_object();
    const char *hint;

    for (const struct recovered *p = last; p != NULL; p = previous_in_chain(p)) {
        keep_slowest_step(&slowest, p);
    }
    hint = slowest.ms >= HINT_MIN_MS ? advise_on_step(&slowest) : NULL;
    /* NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): the part is below PARTS */
    put_text(o, "part", parts[slowest.part]);
    put_int(o, "ms", slowest.ms);
    put_json(o, "vm", slowest.part > CONFIRM ? json_object_new_string(slowest.vm->vm) : NULL);
    put_json(o, "hint", hint != NULL ? json_object_new_string(hint) : NULL);
    return o;
}

static void append_chain(struct json_object *names, const struct recovered *p)
{
    if (p != NULL) {
        append_chain(names, previous_in_chain(p));
        append_text(names, p->vm);
    }
}

void steps_put_chain_and_slowest(struct json_object *o, const struct recovery *v)
{
    const struct recovered *last = find_last_vm(v);

    append_chain(put_list(o, "chain"), last);
    put_json(o, "slowest", last != NULL && last->started_ms != 0 ? find_slowest_step(last) : NULL);
}
