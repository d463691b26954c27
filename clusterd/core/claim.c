/* claim.c - where a VM may exist: what evidence of it does to its claims (C1). */
#include "core/fence/disk_fence.h"
#include "core/vm/processor.h"

#include <string.h>

static void claim_drop(struct vm *vm, uint32_t node)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node == node) {
            memmove(&vm->claim[i], &vm->claim[i + 1], (vm->claims - i - 1) * sizeof vm->claim[0]);
            vm->claims--;
            vm->unclear_looks = 0;
            memset(&vm->claim[vm->claims], 0, sizeof vm->claim[0]);
            if (vm->claims == 0) {
                guest_forget(vm);
                copy_gone(vm);
            }
            return;
        }
    }
}

/*
 * C1, C5: no migration comes from this node any more: it has said what became of the VM and nothing is in
 * flight there, or all that ran there is gone. What was seen at the other end before that counts no more.
 */
static void source_ended(struct apply *a, struct vm *vm, uint32_t source, bool runs)
{
    for (unsigned i = vm->claims; i-- > 0;) {
        struct claim *c = &vm->claim[i];
        struct node *n = state_node(a->s, c->node);

        if (c->from != source) {
            continue;
        }
        c->from = 0;
        c->obs = OBS_UNKNOWN;
        vm->changed = a->index;
        if (n == NULL || n->state != NODE_OFFLINE) {
            /* N1: the VM may have reached a boot of the target that the journal does not know yet. */
            c->arrived = !runs && a->s->level >= 7 ? a->index : c->arrived;
            continue; /* its next word, or the end of its loss, decides */
        }
        if (runs) {
            claim_drop(vm, c->node); /* it was down meanwhile, and the VM has stayed where it was */
        } else {
            node_lose_again(a, n); /* it may have booted and taken the VM */
        }
    }
}

bool claim_is_received(const struct vm *vm, uint32_t node)
{
    const struct claim *c = &vm->claim[0];

    return vm->claims == 1 && c->node == node && c->half && c->index == vm->saved.tag && vm_is_saved(vm);
}

bool claim_may_be_received(const struct state *s, const struct vm *vm, uint32_t node)
{
    const struct claim *c = &vm->claim[0];

    return s->level >= QUICK_WARM_LEVEL && vm->claims == 1 && c->node == node && c->half && !c->halted &&
           c->from == 0 && vm->saved.tag == 0 && vm->saved.path[0] != '\0' && !vm_is_cut_off(s, vm, node);
}

bool claim_saved_from(const struct vm *vm, uint32_t node, uint64_t save)
{
    for (unsigned i = 0; i < vm->claims; i++) {
        if (vm->claim[i].node != node && vm->claim[i].index != save) {
            return false;
        }
    }
    return vm_claim(vm, node) != NULL;
}

/*
 * S7: what was saved is spent once the VM runs again, whoever saw it first: the result of the resume may be
 * lost with its daemon, and a later inventory or probe tells. A state that was not consumed is no better
 * then: the disks are being written.
 */
void claim_seen(struct apply *a, struct vm *vm, struct claim *c, enum obs_state obs)
{
    uint32_t node = c->node;
    /* D7: what lives on where its disks were taken away may have gone on elsewhere: it is only ended. */
    bool dead = (obs == OBS_RUNNING || obs == OBS_PAUSED) && vm_is_cut_off(a->s, vm, node);

    /* D13: somebody has resumed it on placeholders, so its memory no longer matches its disks. */
    dead = dead || (obs == OBS_RUNNING && c->placeholders == PLACEHOLDERS_OPEN);
    /* D13: only the resume job can tell whether it runs on its real images, so that job is repeated. */
    obs = dead || (obs == OBS_RUNNING && c->placeholders == PLACEHOLDERS_REPLACING) ? OBS_PAUSED : obs;
    c->obs = obs;
    c->half = c->half || dead;
    if (obs != OBS_UNKNOWN && vm->unclear_looks != 0) {
        vm->unclear_looks = 0;
        vm->wait = false; /* for this it waited */
    }
    if (obs == OBS_RUNNING) {
        vm->nodes_lost_in_start = 0;
        memset(&vm->saved, 0, sizeof vm->saved);
        c->half = false; /* whatever it was, now it is the VM */
        vm->suspended = vm->told_down = false;
        c->ran = true;
        c->halted = false;
        c->stale_resumes = 0;
    }
    processor_claim_seen(a->s, vm, c);
    if (obs != OBS_UNKNOWN) {
        c->arrived = 0;
    }
    for (unsigned i = 0; obs == OBS_INCOMING && c->from == 0 && i < vm->claims; i++) {
        vm->claim[i].half =
            vm->claim[i].half && &vm->claim[i] == c; /* it never ran here: the source may go on */
    }
    if (obs == OBS_ABSENT && c->from == 0) {
        claim_drop(vm, node);
        vm->ended = vm->claims == 0 && vm->wanted == WANT_RUNNING;
    }
    if (obs != OBS_UNKNOWN) {
        source_ended(a, vm, node, obs == OBS_RUNNING);
    }
    if (vm->op == 0 && vm->wanted == WANT_RUNNING && vm->claims == 1 && vm->claim[0].obs == OBS_RUNNING) {
        vm->owner = vm->claim[0].node; /* L2: else a drain of another node waits for it */
    }
}

/*
 * L1: what it was lost with is no failure of its own, whatever has failed before: moves, looks, starts. And
 * it had not been given up, or it would not have been there, though its restart_limit may be lower since.
 */
static void begin_anew(const struct state *s, struct vm *vm)
{
    if (s->level < 2) {
        return;
    }
    vm->tries = vm->conflicts = 0;
    vm->wait = false;
    vm->restarts = vm->restarts < vm->set.restart_limit ? vm->restarts : vm->set.restart_limit;
}

/* The node's word about the VM is not needed any more. True: a migration has brought it there since. */
static bool lose_claim(struct apply *a, struct vm *vm, uint32_t node, uint64_t since)
{
    struct claim *c = vm_claim(vm, node);
    bool brought;

    vm->unseen &= ~NODE_BIT(node);
    copy_node_down(vm, node);
    if (c == NULL) {
        return false;
    }
    brought = c->arrived > since;
    vm->changed = a->index;
    claim_seen(a, vm, c, c->from != 0 || brought ? OBS_UNKNOWN : OBS_ABSENT);
    begin_anew(a->s, vm);
    return brought;
}

bool node_drop_claims(struct apply *a, uint32_t node, uint64_t since)
{
    bool doubt = false;

    for (unsigned i = 0; i < a->s->vms; i++) {
        doubt = lose_claim(a, a->s->vm[i], node, since) || doubt;
    }
    return doubt;
}

void node_drop_cut_off(struct apply *a, uint32_t node, uint64_t since)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        if (vm_is_cut_off(a->s, a->s->vm[i], node)) {
            (void)lose_claim(a, a->s->vm[i], node, since);
        }
    }
    state_touch(a->s, NULL);
}

void node_doubt_claims(struct apply *a, uint32_t node)
{
    for (unsigned i = 0; i < a->s->vms; i++) {
        struct claim *c = vm_claim(a->s->vm[i], node);

        if (c != NULL) {
            c->obs = OBS_UNKNOWN;
        }
    }
}
