#include "core/vm/resume.h"

#include <string.h>

#include "core/guest/crash.h"
#include "core/op/op.h"

#define FAILED_RESUMES_MAX 30   /* about five minutes, with the delays between the attempts */
#define IO_ERRORS_MAX      1440 /* a day, at one attempt a minute: repairing storage takes time */

void resume_count_failure(const struct state *s, struct vm *vm, const struct job *j)
{
    struct claim *c = vm_claim(vm, j->node);

    if (!LEGACY_BELOW(s, 8) && j->kind == JOB_RESUME && c != NULL) {
        c->failed_resumes++;
    }
}

void resume_reset_failure_counts(struct vm *vm)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        vm->claim[i].failed_resumes = 0;
    }
}

bool resume_is_abandoned(const struct vm *vm)
{
    return vm->claims == 1 && vm->claim[0].obs == OBS_PAUSED &&
           (vm->claim[0].failed_resumes >= FAILED_RESUMES_MAX || vm->conflicts >= IO_ERRORS_MAX);
}

bool decide_note_if_resume_abandoned(struct decide *d, const struct vm *vm)
{
    if (!resume_is_abandoned(vm)) {
        return false;
    }
    decide_note(d,
                "the VM stays paused after %u failed attempts to resume it; fix the cause, then run: "
                "clusterctl vm start %s; to discard its memory, first run: clusterctl vm stop --force %s; "
                "last error: %s",
                vm->claim[0].failed_resumes + vm->conflicts, vm->name, vm->name, vm->error);
    return true;
}

static bool is_crash(const struct state *s, const char *cause)
{
    return strcmp(cause, "internal-error") == 0 ||
           (s->level >= GUEST_FAILURE_LEVEL && cause_is_watchdog_or_panic(cause));
}

bool resume_handle_crashed_guest(struct apply *a, struct vm *vm, const struct job *j)
{
    const char *cause = event_get(a->e, "cause");
    bool stops_failed_guests = j->kind == JOB_RESUME || j->kind == JOB_SAVE || j->kind == JOB_MIGRATE;
    struct op *o = state_op(a->s, j->op);

    if (LEGACY_BELOW(a->s, 8) || !stops_failed_guests || a->e->obs != OBS_ABSENT || cause == NULL ||
        !is_crash(a->s, cause) || vm->wanted != WANT_RUNNING) {
        return false;
    }
    vm_count_restart(a, vm);
    if (o == NULL || o->id != vm->op || o->kind != OP_START) {
        return false; /* other kinds of operation see the stopped VM in their next step */
    }
    /* Fail the start operation, or it would boot the VM regardless of its priority and restart_limit. */
    op_finish(a, o, OPS_FAILED, vm->end.text);
    tally_record_vm_outage_start(a, vm);
    vm->tries = vm->conflicts = 0;
    vm->wait = false;
    text_copy(vm->error, sizeof vm->error, vm->end.text);
    return true;
}
