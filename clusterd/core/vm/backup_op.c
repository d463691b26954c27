#include "core/vm/backup_op.h"

#include <stdlib.h>
#include <string.h>

#include "core/op/op.h"
#include "core/vm/backup.h"
#include "core/vm/backup_result.h"

int backup_op_begin(struct apply *a, struct vm *vm, enum backup_origin origin, const char *directory)
{
    struct backup_op *o;

    if (LEGACY_BELOW(a->s, 9)) {
        return 0;
    }
    o = calloc(1, sizeof *o);
    if (o == NULL) {
        return reject(a, RC_NO_MEMORY, "out of memory");
    }
    o->id = a->index;
    o->started_ms = a->e->time_ms;
    text_copy(o->by, sizeof o->by, origin == BACKUP_SCHEDULED ? "" : a->e->by);
    if (a->s->level >= BACKUP_RESULTS_LEVEL && directory != NULL && strlen(directory) < PATH_SIZE) {
        text_copy(o->directory, sizeof o->directory, directory);
    }
    free(vm->backup.op[origin]);
    vm->backup.op[origin] = o;
    return 0;
}

void backup_op_finish(const struct apply *a, struct backup_op *o, enum op_state state, const char *error)
{
    if (o != NULL && o->state < OPS_DONE) {
        o->state = state;
        o->ended_ms = a->e->time_ms;
        text_copy(o->error, sizeof o->error, error);
    }
}

static enum backup_origin origin_of_report(const struct event *e)
{
    if (event_get(e, "local") != NULL) {
        return BACKUP_LOCAL;
    }
    return e->id != 0 ? BACKUP_REQUESTED : BACKUP_SCHEDULED;
}

static struct backup_op *find_unfinished(const struct event *e, const struct vm *vm)
{
    struct backup_op *o = vm->backup.op[origin_of_report(e)];

    return o != NULL && o->state < OPS_DONE && (e->id == 0 || e->id == o->id) ? o : NULL;
}

struct backup_op *backup_op_of_report(const struct event *e, const struct vm *vm)
{
    struct backup_op *o = find_unfinished(e, vm);

    return o != NULL && (origin_of_report(e) == BACKUP_REQUESTED || e->origin == o->node) ? o : NULL;
}

int backup_op_apply_report(struct apply *a, struct vm *vm, const char *state)
{
    enum backup_origin origin = origin_of_report(a->e);
    bool is_requested = origin == BACKUP_REQUESTED, begins = strcmp(state, "running") == 0;
    uint64_t percent = event_get_u64(a->e, "percent", 0);
    struct backup_op *o;

    if (begins && !is_requested && backup_op_begin(a, vm, origin, event_get(a->e, "dir")) != 0) {
        return a->out->rc;
    }
    o = begins ? find_unfinished(a->e, vm) : backup_op_of_report(a->e, vm);
    if (o == NULL) {
        return 0;
    }
    if (begins) {
        o->state = OPS_RUNNING;
        o->node = a->e->origin;
    } else if (strcmp(state, "progress") == 0) {
        o->percent = percent < 100 ? (uint32_t)percent : 100;
    } else if (strcmp(state, "done") == 0) {
        backup_op_finish(a, o, OPS_DONE, NULL);
    } else if (strcmp(state, "failed") == 0) {
        backup_op_finish(a, o, OPS_FAILED, a->e->text);
    } else if (!is_requested) { /* a requested one continues on the VM's next node */
        backup_op_finish(a, o, OPS_CANCELLED, NULL);
    }
    return 0;
}

const struct backup_op *backup_op_find(const struct state *s, uint64_t id, const struct vm **vm)
{
    for (unsigned i = 0; i < s->vms; i++) {
        for (unsigned origin = 0; origin < BACKUP_ORIGINS; origin++) {
            const struct backup_op *o = s->vm[i]->backup.op[origin];

            if (o != NULL && o->id == id) {
                *vm = s->vm[i];
                return o;
            }
        }
    }
    return NULL;
}

const struct backup_op *backup_op_unfinished(const struct state *s, const struct vm *vm)
{
    static const enum backup_origin order[] = {BACKUP_REQUESTED, BACKUP_LOCAL, BACKUP_SCHEDULED};

    for (unsigned i = 0; i < BACKUP_ORIGINS; i++) {
        const struct backup_op *o = vm->backup.op[order[i]];

        if (o != NULL && backup_op_state(s, vm, o) < OPS_DONE) {
            return o;
        }
    }
    return NULL;
}

enum op_state backup_op_state(const struct state *s, const struct vm *vm, const struct backup_op *o)
{
    if (o->state != OPS_RUNNING) {
        return (enum op_state)o->state;
    }
    if (o == vm->backup.op[BACKUP_LOCAL]) {
        return s->node[o->node].id != 0 && s->node[o->node].state == NODE_ONLINE ? OPS_RUNNING
                                                                                 : OPS_CANCELLED;
    }
    if (o == vm->backup.op[BACKUP_REQUESTED]) {
        return backup_running_on(s, vm) == o->node ? OPS_RUNNING : OPS_QUEUED;
    }
    return backup_running_on(s, vm) == o->node && vm->backup.began_ms == o->started_ms ? OPS_RUNNING
                                                                                       : OPS_CANCELLED;
}
