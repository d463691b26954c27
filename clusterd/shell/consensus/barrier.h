/*
 * barrier.h - answers whether a VM is off, from a state that a majority has confirmed after the question
 * (G4).
 *
 * This node's state may be outdated, even on a coordinator. So a question waits until the state contains a
 * proposal that this node has made after it: the state then has all entries that were committed before. The
 * proposal is EV_BARRIER, which changes nothing and is not in the audit trail. Waiting questions share one,
 * and a VM that is not off needs none, because that answer is always safe.
 */
#ifndef CLUSTERD_SHELL_BARRIER_H
#define CLUSTERD_SHELL_BARRIER_H

#include "shell/consensus/digest.h"
#include "shell/consensus/proposals.h"

#define BARRIER_QUESTIONS_MAX 256

struct barrier {
    struct base *base;
    struct local_state *local;
    struct digest *digest;
    struct proposals *proposals;
    struct power_question {
        uint64_t request;
        uint64_t seq; /* of this node's first proposal after the question */
        uint64_t expiry_ms;
        char vm[NAME_SIZE];
    } question[BARRIER_QUESTIONS_MAX]; /* the oldest first */
    unsigned questions;
    uint64_t next_ms; /* no EV_BARRIER is proposed before this time */
};

/* Returns 0 if the answer follows by client_port.answer. Either way, 0 as the final result means that the VM
 * is off, and RC_REFUSED that it may run. */
int barrier_ask_if_vm_is_off(struct barrier *b, uint64_t request, const char *vm, struct err *err);
/* Answers the questions that are confirmed or have expired, and proposes a barrier for the others. */
void barrier_advance(struct barrier *b);
uint64_t barrier_next_wakeup_ms(const struct barrier *b);

#endif
