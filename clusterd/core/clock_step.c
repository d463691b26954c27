#include "core/clock_step.h"

#include <stdckdint.h>

#include "common/units.h"

#define STEP_MAX_MS (INT64_C(1) << 50)

static bool is_valid_step(int64_t ms)
{
    return ms > -STEP_MAX_MS && ms < STEP_MAX_MS;
}

/* 0 means that the time is not set. */
static void shift(int64_t *time_ms, int64_t step_ms)
{
    int64_t moved;

    if (*time_ms != 0 && !ckd_add(&moved, *time_ms, step_ms)) {
        *time_ms = moved != 0 ? moved : 1;
    }
}

static void shift_node(struct node *n, int64_t ms)
{
    for (unsigned i = 0; i < LOSSES_KEPT; i++) {
        shift(&n->lost_ms[i], ms);
    }
    shift(&n->uplinks.since_ms, ms);
    shift(&n->sleep.changed_ms, ms);
    shift(&n->balance.ended_ms, ms);
    shift(&n->balance.failed_ms, ms);
}

static void shift_vm(struct vm *vm, int64_t ms)
{
    shift(&vm->restart_since_ms, ms);
    shift(&vm->check.since_ms, ms);
    shift(&vm->check.boot.started_ms, ms);
    shift(&vm->hook.refused_ms, ms);
    shift(&vm->moved_ms, ms);
    shift(&vm->down_ms, ms);
    shift(&vm->failure.time_ms, ms);
    shift(&vm->end.time_ms, ms);
    shift(&vm->stop.time_ms, ms); /* it is compared with end.time_ms */
    if (vm->replica != NULL) {
        shift(&vm->replica->new_name_ms, ms);
    }
    for (unsigned i = 0; i < BACKUP_ORIGINS; i++) {
        if (vm->backup.op[i] != NULL && vm->backup.op[i]->state == OPS_RUNNING) {
            shift(&vm->backup.op[i]->started_ms, ms);
        }
    }
    shift(&vm->backup.began_ms, ms);
}

static void shift_op(struct op *o, int64_t ms)
{
    if (o->state < OPS_DONE && !op_is_scheduled(o)) {
        shift(&o->started_ms, ms);
        shift(&o->job_ms, ms);
        shift(&o->by_ms, ms);
    }
}

static void shift_cluster(struct state *s, int64_t ms)
{
    shift(&s->shutdown.stop_ms, ms);
    shift(&s->shutdown.off_ms, ms);
    shift(&s->shutdown.earlier.since_ms, ms);
    shift(&s->disarm.since_ms, ms);
    for (unsigned i = 0; i < OUTAGES_MAX; i++) {
        shift(&s->outage[i].since_ms, ms);
        shift(&s->outage[i].last_ms, ms);
    }
    shift(&s->opened_ms, ms);
    if (s->rolling.op != 0) {
        shift(&s->rolling.began_ms, ms);
        shift(&s->rolling.install_ms, ms);
        shift(&s->rolling.drill.began_ms, ms);
        shift(&s->rolling.drill.event_ms, ms);
    }
}

int apply_clock_step(struct apply *a)
{
    struct state *s = a->s;
    int64_t ms = (int64_t)a->e->num;

    if (!is_valid_step(ms)) {
        return reject(a, RC_BAD_INPUT, "the step of the clock is out of range");
    }
    shift_cluster(s, ms);
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        shift_node(&s->node[id], ms);
    }
    for (unsigned i = 0; i < s->vms; i++) {
        shift_vm(s->vm[i], ms);
    }
    for (unsigned i = 0; i < s->ops; i++) {
        shift_op(&s->op[i], ms);
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        shift(&s->volume[i]->starts_ms, ms);
    }
    return 0;
}

void clock_step_describe(const struct event *e, char *out, size_t size)
{
    int64_t ms = is_valid_step((int64_t)e->num) ? (int64_t)e->num : 0;

    text_format(out, size,
                "the cluster's clock has jumped %s by %s; running deadlines keep their remaining time",
                ms < 0 ? "back" : "forward", duration_text(ms < 0 ? -ms : ms).text);
}
