#include "core/decide/rejections.h"

#include "common/rc.h"
#include "common/units.h"
#include "core/state_edit.h"

/* A step can lose a race with another event, so a few rejections are normal. */
#define STUCK_COUNT 5
#define STUCK_MS    30000
#define FORGET_MS   60000 /* longer than the coordinator's longest pause before it repeats a decision */

/* Returns the VM operation of which the decision is a step, or 0. */
static uint64_t op_of_step(const struct state *s, const struct event *e)
{
    bool is_vm_job = e->kind == EV_JOB && job_row(e->num)->subject == OF_VM;
    bool is_step = is_vm_job || e->kind == EV_ASSIGN || e->kind == EV_CONSUME || e->kind == EV_VOID;
    const struct vm *vm = is_step ? state_vm(s, e->subject) : NULL;

    return vm != NULL ? vm->op : 0;
}

static bool is_in_use(const struct rejected_op *entry, uint64_t now_ms)
{
    return entry->op != 0 && now_ms < entry->last_ms + FORGET_MS;
}

static bool is_stuck(const struct rejected_op *entry)
{
    return entry->count >= STUCK_COUNT && entry->last_ms >= entry->first_ms + STUCK_MS;
}

static struct rejected_op *find_entry(struct rejections *r, uint64_t op, uint64_t now_ms)
{
    for (unsigned i = 0; i < REJECTED_OPS_MAX && op != 0; i++) {
        if (r->ops[i].op == op && is_in_use(&r->ops[i], now_ms)) {
            return &r->ops[i];
        }
    }
    return NULL;
}

static struct rejected_op *add_entry(struct rejections *r, uint64_t op, uint64_t now_ms)
{
    for (unsigned i = 0; i < REJECTED_OPS_MAX && op != 0; i++) {
        if (!is_in_use(&r->ops[i], now_ms)) {
            r->ops[i] = (struct rejected_op){.op = op, .first_ms = now_ms};
            return &r->ops[i];
        }
    }
    return NULL;
}

bool rejections_record(struct rejections *r, const struct state *s, const struct event *e,
                       const struct applied *result, uint64_t now_ms)
{
    uint64_t op = op_of_step(s, e);
    struct rejected_op *entry = find_entry(r, op, now_ms);

    if (result->rc == 0) {
        if (entry != NULL) {
            entry->op = 0;
        }
        return false;
    }
    entry = entry != NULL ? entry : add_entry(r, op, now_ms);
    if (entry == NULL) {
        return false;
    }
    entry->count++;
    entry->last_ms = now_ms;
    text_copy(entry->reason, sizeof entry->reason, result->err.msg);
    return is_stuck(entry);
}

static int replace_with_failure(struct event *e, const struct rejected_op *entry)
{
    event_fini(e);
    event_init(e, EV_OP_END);
    e->id = entry->op;
    e->num = OPS_FAILED;
    text_format(e->why, sizeof e->why, "its next step was rejected for %s: %s",
                duration_text((int64_t)(entry->last_ms - entry->first_ms)).text, entry->reason);
    return event_set_text(e, e->why) == 0 ? 0 : RC_NO_MEMORY;
}

int rejections_fail_stuck_ops(struct rejections *r, const struct state *s, uint64_t now_ms,
                              struct decisions *decisions)
{
    for (unsigned i = 0; i < decisions->n; i++) {
        struct rejected_op *entry = find_entry(r, op_of_step(s, &decisions->e[i]), now_ms);

        if (entry == NULL || !is_stuck(entry)) {
            continue;
        }
        if (replace_with_failure(&decisions->e[i], entry) != 0) {
            return RC_NO_MEMORY;
        }
        entry->op = 0;
    }
    return 0;
}
