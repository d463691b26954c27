/* sim_effect.h - what is remembered of the journal's word: by effects (sim_effect.c), and by the newest
 * committed state (sim_known.c). */
#ifndef TESTS_SIM_EFFECT_H
#define TESTS_SIM_EFFECT_H

#include "sim.h"

/* A time that was over: of which kind, for what (EV_DEADLINE). */
struct over {
    uint64_t kind, id, n;
};

/* A job that a shell has begun; and those that the entries of this very call have still to explain. */
struct started {
    uint64_t job, term;
    uint32_t node, to; /* to: of a migration */
    bool arrived;      /* … which has worked, as all know */
    bool vm;           /* it is about one */
    bool locked;       /* its agent met a lock (C7) */
    uint32_t target;   /* it asks after this node's power, … */
    uint64_t confirms; /* … for this operation (N3); 0: for none */
    uint64_t resets;   /* it resets the VM, for this operation */
    char device[NAME_SIZE];
    uint32_t level; /* of the device that it asks, … */
    int said;       /* … and its answer: 0 on, 2 off, -1: it cannot tell, -2: none has counted */
};

/* What a committed entry says of a node. */
enum word { WORD_NONE, WORD_UP, WORD_INVENTORY };
struct said {
    enum word word;
    uint32_t node;
    uint64_t term;
    uint64_t rejected; /* when, + 1; 0: it was not */
    bool order;        /* by an operator, to fence a node */
};

struct effects {
    struct started *started;
    size_t n_started, cap_started, explained;
    struct said *said; /* by index */
    size_t n_said;
    bool *committed; /* commands, by request; not those that were rejected */
    size_t n_committed;
    uint64_t *answered; /* of this call */
    size_t n_answered, cap_answered;
    uint64_t *expired; /* by request: the highest term there was when its client heard that it is too late */
    size_t n_expired;
    struct over *over;
    size_t n_over, cap_over;
    uint64_t shut[VMS_MAX];    /* the last entry that says that the VM's guest has shut itself down */
    uint32_t shut_by[VMS_MAX]; /* … and on which node */
    uint32_t felled[VMS_MAX];
    bool
        unseen; /* an entry was trimmed in the very call in which it was applied: what it said is not known */
    struct {
        enum node_state state;
        uint64_t loss, lost_at, grace_at, session;
        bool again;       /* … though it was proven off: by a word about a migration to it */
        bool received;    /* it was off when it was lost, but a VM may have migrated to it (C5) */
        unsigned devices; /* that reach it, and did when a decision that is committed now was taken */
        uint64_t more_at; /* there are more since; 0: there are not */
        bool barred;      /* its fence was ordered, or it was given up */
        bool stopped;     /* its daemon was asked to end */
        char boot[40];
    } node[NODES_MAX + 1]; /* as the newest committed state has it */
    uint64_t index;        /* of that state */
    uint64_t locked;       /* the last result that told of an image lock */
    uint64_t last_term;    /* before that of that state */
    uint64_t cold_term;    /* the last one that a coordinator opened which had just booted */
    uint64_t now;
    uint64_t term, cold_at; /* of that state; when a coordinator that had just booted opened one, till all
                               have come; or 0 */
};

#endif
