/*
 * pace.c - updates the speed statistics (op/pace.h) from the results of jobs, such as migrations and
 * saves.
 */
#include "core/apply/apply.h"
#include "core/shutdown/shutdown.h"

/* Counts the other live migrations that are leaving the same node. */
static unsigned count_parallel_migrations(const struct state *s, const struct job *j)
{
    unsigned n = 0;

    for (unsigned i = 0; i < s->jobs; i++) {
        n += s->job[i].kind == JOB_MIGRATE && s->job[i].node == j->node && s->job[i].id != j->id;
    }
    return n;
}

static uint32_t job_duration_ms(const struct apply *a, const struct op *o)
{
    int64_t ms = o != NULL && o->job_ms != 0 ? a->e->time_ms - o->job_ms : 0;

    return ms < 0 ? 0 : ms > INT32_MAX ? INT32_MAX : (uint32_t)ms;
}

/* Records how long it took to fence the lost node. Only a first attempt that was not delayed counts,
 * because only that predicts the duration of a failover. */
void pace_learn_fence(struct apply *a, struct node *n)
{
    int64_t ms = a->e->time_ms - n->lost_ms[0];

    if (!LEGACY_BELOW(a->s, 7) && n->fence_tries == 0 && !n->fence_wanted && n->patience == PATIENCE_NONE &&
        ms > 0 && ms <= a->s->opt.fence_timeout_ms) {
        n->pace.fence_ms = (uint32_t)ms;
    }
}

/* A guest that had to be killed or waited for has needed at least its whole timeout. */
static void learn_stop(const struct apply *a, struct vm *vm, const struct op *o)
{
    bool was_slow =
        event_get(a->e, "killed") != NULL || (vm->stop_wait.op == o->id && vm->stop_wait.rounds > 0);
    uint32_t ms = was_slow ? vm->set.stop_timeout_ms : job_duration_ms(a, o);

    vm->pace.stop_ms = ms != 0 ? ms : 1;
}

void pace_learn(struct apply *a, struct vm *vm, const struct job *j)
{
    struct op *o = state_op(a->s, j->op);
    struct pace *p = &a->s->node[j->node].pace;
    bool limited = o != NULL && o->limit != 0; /* a rate-limited migration does not measure the link */

    if (LEGACY_BELOW(a->s, 6)) {
        return;
    }
    if (a->e->num != 0) {
        if (!limited) {
            pace_record_aborted_migration(a->s, p, event_get(a->e, "tried"),
                                          count_parallel_migrations(a->s, j));
        }
        return;
    }
    if (j->kind == JOB_START && !LEGACY_BELOW(a->s, 7)) {
        vm->pace.start_ms = job_duration_ms(a, o);
    }
    if (j->kind == JOB_STOP && (j->flags & EVF_FORCE) == 0 && o != NULL && !LEGACY_BELOW(a->s, 10)) {
        learn_stop(a, vm, o);
    }
    if (j->kind == JOB_MIGRATE) {
        const char *said = event_get(a->e, "migrated");

        if (!limited) {
            pace_record_migration(a->s, p, &vm->pace, vm->memory_mib, said, job_duration_ms(a, o),
                                  count_parallel_migrations(a->s, j));
        }
        if (o != NULL) {
            o->stood_ms = (uint32_t)pace_parse_number(said, "downtime_ms");
            o->stood_ms += (j->flags & EVF_PAUSED) != 0 ? vm->pace.exit_ms : 0;
        }
        return;
    }
    if (j->kind == JOB_SAVE) {
        pace_record_save(a->s, p, &vm->pace, vm->memory_mib, event_get(a->e, "saved"));
    } else if (j->kind == JOB_RESTORE) {
        pace_record_restore(a->s, p, &vm->pace, vm->memory_mib, event_get(a->e, "restored"));
    } else if (j->kind != JOB_RESUME) {
        return;
    }
    /* In a quick migration, each job's whole duration counts as downtime, unless the save job reports that
     * the guest was paused for less. */
    if (o != NULL && o->kind == OP_QUICK) {
        uint64_t still = j->kind == JOB_SAVE ? pace_parse_number(event_get(a->e, "saved"), "still_ms") : 0;
        uint32_t took = job_duration_ms(a, o);

        o->stood_ms += still != 0 && still < took ? (uint32_t)still : took;
    }
}
