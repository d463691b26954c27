#include "shell/consensus/barrier.h"

#include <string.h>
#include <sys/param.h>

#include "core/vm/power.h"

#define GAP_MS    250 /* between two barriers, so that polling clients cannot flood the journal */
#define EXPIRY_MS 10000

static int check_vm_is_off(const struct state *s, const char *name, struct err *err)
{
    const struct vm *vm = state_vm(s, name);
    char why[TEXT_SIZE];

    if (vm == NULL) {
        return err_set(err, RC_NOT_FOUND, "VM '%s' does not exist", name);
    }
    return vm_is_off(s, vm, why) ? 0 : err_set(err, RC_REFUSED, "%s", why);
}

int barrier_ask_if_vm_is_off(struct barrier *b, uint64_t request, const char *vm, struct err *err)
{
    struct power_question *q = &b->question[b->questions];

    if (check_vm_is_off(b->local->st, vm, err) != 0) {
        return err->rc;
    }
    if (b->questions == BARRIER_QUESTIONS_MAX) {
        return err_set(err, RC_BUSY, "this node is busy: %u requests are already queued", b->questions);
    }
    *q = (struct power_question){
        .request = request, .seq = b->proposals->seq + 1, .expiry_ms = b->base->now + EXPIRY_MS};
    text_copy(q->vm, sizeof q->vm, vm);
    b->questions++;
    return 0;
}

static bool is_confirmed(const struct barrier *b, const struct power_question *q)
{
    const struct node *self = local_state_self(b->local);

    return self != NULL && self->seq >= q->seq && !b->digest->disputed;
}

/* Returns false if the question must go on waiting. */
static bool answer_question(struct barrier *b, const struct power_question *q)
{
    struct err err = ERR_INIT;

    if (is_confirmed(b, q)) {
        (void)check_vm_is_off(b->local->st, q->vm, &err);
    } else if (b->base->now >= q->expiry_ms) {
        (void)err_set(&err, RC_TIMED_OUT,
                      "a majority of the nodes did not confirm within %d s that VM '%s' is off (G4)",
                      EXPIRY_MS / 1000, q->vm);
        err_hint(&err, "to see which votes are missing, run: clusterctl quorum");
    } else {
        return false;
    }
    b->base->p.client.answer(b->base->p.client.ctx, q->request, err.rc, err.rc != 0 ? &err : NULL, 0);
    return true;
}

static bool needs_barrier(const struct barrier *b)
{
    return b->questions != 0 && b->question[b->questions - 1].seq > b->proposals->seq &&
           !proposal_waits(b->proposals, EV_BARRIER);
}

void barrier_advance(struct barrier *b)
{
    unsigned answered = 0;

    while (answered < b->questions && answer_question(b, &b->question[answered])) {
        answered++;
    }
    b->questions -= answered;
    memmove(b->question, b->question + answered, b->questions * sizeof b->question[0]);
    if (needs_barrier(b) && b->base->now >= b->next_ms) {
        (void)propose_event_about_subject(b->proposals, "", &(struct event){.kind = EV_BARRIER}, NULL);
        b->next_ms = b->base->now + GAP_MS;
    }
}

uint64_t barrier_next_wakeup_ms(const struct barrier *b)
{
    uint64_t expiry_ms = b->questions != 0 ? b->question[0].expiry_ms : NEVER;

    return needs_barrier(b) ? MIN(expiry_ms, b->next_ms) : expiry_ms;
}
