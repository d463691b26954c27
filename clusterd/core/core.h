/*
 * core.h - the decisions: facts in, decisions out, each with its why. Pure: no I/O, clock, globals, logging.
 *
 *   core_apply    folds one committed event into the state
 *   core_decide   looks at the state and at who is there, and answers with events to be proposed
 *   core_deadlines  says which times the state waits for; the shell measures them and proposes EV_DEADLINE
 *   core_explain_*  says in words what decide sees
 */
#ifndef CLUSTERD_CORE_CORE_H
#define CLUSTERD_CORE_CORE_H

#include "core/state.h"

/* What an event did. */
struct applied {
    int rc; /* 0; RC_REFUSED, RC_NOT_FOUND, RC_USAGE …: rejected, the state is unchanged but for index/time */
    struct err err;     /* why it was rejected */
    bool duplicate;     /* seen before (same session and seq); changed nothing */
    uint64_t op;        /* operation that the command began, or 0 */
    const char *broken; /* a state moved as no rule allows (transition.h): NULL, or what is wrong */
    bool alarm;         /* worth an operator's attention: err.msg says what, though rc may be 0 */
    bool routine;       /* a periodic check that found nothing: it is left out of the audit trail */
};

/* Folds e, the entry at (term, index), into s. Total and deterministic: what cannot be is rejected with a
 * reason. index must be s->index + 1 or greater. Never partially applied; but after RC_NO_MEMORY, which the
 * other nodes did not meet, the state is not to be used any more. */
void core_apply(struct state *s, const struct event *e, uint64_t term, uint64_t index, struct applied *out);

#define LIBVIRT_SLOW_MS 120000

/* What the coordinator sees now and no entry says: sets of nodes. */
struct loads;
struct world {
    const struct loads *loads; /* borrowed (load.h); NULL: nothing is measured */
    uint32_t self;
    unsigned level;     /* the highest feature level that this build knows (A13) */
    node_set present;   /* their clusterd is in the group and speaks */
    node_set connected; /* their clusterd is in the group, even if it hangs or only observes */
    node_set ring;      /* their corosync is in the ring */
    /* They are there and cannot do their part, which may last: core_ailment(). */
    node_set stopped;   /* node.stopped, and their corosync is there, or was a moment ago */
    node_set observing; /* their clusterd does nothing (A15); not present */
    node_set unstored;  /* it cannot write its journal, so it learns of nothing */
    node_set slow_disk; /* their system disk is slow or hung (A18); only `unstored` makes that an ailment */
    node_set silent;    /* `connected`, but their clusterd has sent nothing for some seconds */
    node_set blind;     /* their libvirt does not answer */
    node_set slow;      /* `blind` for less than LIBVIRT_SLOW_MS: queued migrations wait for them */
    node_set late;    /* what they run is not known in this term, after a long time (lost: after a moment) */
    node_set barred;  /* a fence agent may still act against them, after a long time (node_barred_by()) */
    node_set starved; /* programs cannot start there, or take far too long; they are a last resort for VMs */
    node_set full;    /* a file system that libvirt needs is full; they are a last resort too */
    node_set coming;  /* their clusterd is absent since all had lost quorum, and may just be a little late */
    node_set beating; /* out of the ring, and their heartbeat on the witness moves: cut off, and alive (N3) */
    node_set fading;  /* out of the ring so briefly that it is not known yet whether they are `beating` */
    node_set impaired; /* `beating`, but they have lost an uplink or volume, or are stopping VMs (K9) */
    /* Isolated and healthy until their heartbeat on the witness stopped, less than restart_grace_ms ago (K8).
     * `lapse_index` is the last entry that was applied before a node became `lapsed`. */
    node_set lapsed;
    uint64_t lapse_index;
    node_set
        straggling;     /* not steadily back since an outage of the whole cluster, for rejoin_grace_ms (K8) */
    node_set witnessed; /* they write to the witness, and could get its vote */
    node_set members;   /* of the journal, those expected and not come yet included (A9, A13) */
    node_set unborn;    /* of them, those that have never come, and the cluster began without */
    bool witness;       /* … and the disk witness is one of them, or may be (A12) */
    bool quiet;         /* it is one of the quiet_hours */
};

/*
 * What keeps a node that is there from doing its part, in words (static storage); NULL: nothing. A node that
 * ails is given no VMs, no operation waits for its word, and it is not fenced for it (but see N6).
 */
const char *core_ailment(const struct world *w, uint32_t node);

struct decisions {
    struct event *e; /* owned */
    unsigned n, cap;
};
void decisions_fini(struct decisions *d);

/* Appends to out what should be proposed now; nothing when there is nothing to do. Level-triggered: call it
 * again only after all that it proposed has been applied. The caller may propose only the first decisions;
 * the next call then makes the others again. Returns 0 or RC_NO_MEMORY. */
int core_decide(struct state *s, const struct world *w, struct decisions *out);
/* The same without what core_decide remembers of the last time (in s, derived): it looks only at what facts
 * have touched since, at what it left unsettled, and at all when the term, the options, the nodes or w are
 * others. Whenever that yields nothing, this yields nothing. */
int core_decide_all(const struct state *s, const struct world *w, struct decisions *out);
/* Returns true if `e`, which was applied last, leaves the last round's decisions valid. That holds for a
 * node's report that concerns only running VMs, such as the result of a successful start. */
bool core_report_keeps_decisions(const struct state *s, const struct event *e);

/* What an executor may take beyond a job's own time, which the deadline of its end allows for (DL_JOB). */
/* REQ-F4: for so long VMs are moved from a host that goes down, and so long at most does each move or stop
 * take: three of these fit into the 30 minutes after which systemd ends the host by force. */
#define HOST_DOWN_MS  480000
#define AGENT_END_MS  5000  /* from an agent's time-out until it is given up: SIGTERM, SIGKILL, a last wait */
#define AGENT_LOOK_MS 20000 /* one look at what there is: an inventory */

enum deadline_kind {
    DL_GRACE = 1,  /* id = node, n = loss: N2's restart_grace_ms */
    DL_FENCE,      /* id = node, n = tries: pause after a failed fence */
    DL_VM,         /* id = hash of the VM's name, n = vm->changed: pause before its next try */
    DL_VOLUME,     /* id = hash of the name ^ node, n = 0 */
    DL_JOB,        /* id = job, n = 0: its executor has not reported in time (L2) */
    DL_STARTUP,    /* id = term, n = startup_grace_ms: counts from the term's beginning */
    DL_ARM,        /* id = disarm.index, n = 0: N4's pause is over */
    DL_DRAIN,      /* id = drain, n = 0: its host goes down, and nothing more is moved from there (REQ-F4) */
    DL_COPY,       /* id = hash of the VM's name, n = copy->tries: pause before the next one */
    DL_ALERT,      /* id = hash of the alert's name, n = tries: pause before its next one */
    DL_OUTAGE,     /* id = node, n = loss: its time to rejoin before it is fenced is over */
    DL_STEADY,     /* id = node, n = time of its last loss: it takes VMs again */
    DL_ORDER,      /* id = op, n = 0: a start does not wait any longer for other VMs (L2) */
    DL_BOOT,       /* id = hash of the volume's name, n = starts_since: the next VMs may start from it */
    DL_SELF_FENCE, /* id = node, n = loss: its watchdog has reset it by then (W2) */
    DL_ENDED,      /* id = node, n = loss: it has ended its VMs by itself by then (S2), says D7 */
    DL_KEY,        /* id = hash of the fence device's name ^ node, n = 0: pause before it registers its key */
    DL_LOSS,       /* id = hash of a volume or VM ^ node, n = the loss: the node misses it for long (D8) */
    DL_LIBVIRT,    /* id = node, n = the hang and libvirt_fence_ms: the node may be fenced now (N6) */
    DL_WAKE,       /* id = op, n = tries: pause before a sleeping node is powered on again (N7) */
    DL_SCHEDULE,   /* id = op, n = tries: its scheduled time may have come (REQ-F12) */
    DL_ROLLING,    /* id = op, n = rolling.timer: a step of the update has waited long enough */
    DL_TURN,       /* id = hash of the VM's name: a guest cluster member has rested, or is overdue (G1) */
    DL_RELEASE_HOLD,  /* id = node, n = loss: VMs no longer wait for the release of its locks (C8) */
    DL_RELEASE_RETRY, /* id = node, n = tries: pause before the next attempt at that release */
    DL_SHUTDOWN,      /* id = 0 for the deadline of a cluster shutdown, or 1 for a wait; n = shutdown.since */
    DL_DEFAULTS,      /* id = n = 0: announced defaults may be due (K1); its entry only advances the clock */
    DL_REBOOT,        /* id = hash of the VM's name, n = node: the VM no longer waits for that host (L3) */
    DL_HOOK           /* id = hash of the VM's name, n = hook.since: a step of its hook is overdue (G5) */
};
struct deadline {
    enum deadline_kind kind;
    uint64_t id, n;
    uint32_t ms; /* from the moment when the coordinator first saw it in its term (W2: no absolute times) */
};
const char *deadline_key(enum deadline_kind k); /* grace, fence, vm, …; static storage */
/* Calls cb for each time that the state waits for, in a fixed order. */
void core_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx);

/* W2: so long after a node was lost its VMs may start elsewhere without a fence, for its watchdog has reset
 * it by then. 0: it has no such watchdog, or promises nothing now. */
uint32_t core_takeover_ms(const struct state *s, const struct node *n);
/* "30 s for the node to stop its VMs, 10 s watchdog timeout, 1.4 s for clock drift". */
void core_takeover_parts(const struct state *s, const struct node *n, char *out, size_t size);
/* Why this time is over, for those whose end decides something (a `why`); empty: it speaks for itself. */
void core_deadline_why(const struct state *s, enum deadline_kind kind, uint64_t id, char why[TEXT_SIZE]);

/* Text, several lines, for `clusterctl explain`. RC_NOT_FOUND when there is no such object. */
int core_explain_vm(const struct state *s, const struct world *w, const char *vm, struct buf *out);
int core_explain_node(const struct state *s, const struct world *w, const char *node, struct buf *out);
/*
 * What VMs wait for, in explain's words, when many are asked about: a round of decisions costs as much for
 * one as for all. Between _new and _free nothing else may be asked of the core about this state: the round
 * writes to its VMs. _new returns NULL when there is no memory, which _of says then.
 */
struct waits *core_waits_new(const struct state *s, const struct world *w);
void core_waits_free(struct waits *r);
/* One line, empty when it waits for nothing; valid until the next call. */
const char *core_waits_of(struct waits *r, const struct vm *vm);
/* What would let it leave its node that is being drained, or could not be emptied; else empty. The same. */
const char *core_remedy_of(struct waits *r, const struct vm *vm);

/* How many nodes may be lost so that the others have a place for all VMs that start again by themselves. */
#define SPARE_NAMED 5
struct spare {
    unsigned vms;     /* that would need one; 0: the rest says nothing */
    unsigned nodes;   /* any so many may be lost */
    unsigned without; /* VMs without a place if one more is; 0: that is not known for certain */
    const struct vm *vm[SPARE_NAMED]; /* the first of them */
    node_set lost;                    /* the nodes with which it would be so */
    /* With spare_case.by_priority: `nodes` for the VMs of each priority and above, given that room is made
     * for them (L3). `priorities` has a bit for each priority that one of the VMs has. */
    unsigned nodes_by_priority[PRIO_HIGH + 1], priorities;
    node_set short_zones; /* with spare_case.by_zone: the nodes of each zone whose loss leaves VMs down */
};
/* more: as if that VM were started now, on node `to` (0: any). RC_REFUSED: it has no place itself. Writes to
 * the scratch of VMs, as core_waits_new() does. RC_NO_MEMORY, or 0. */
int core_spare(const struct state *s, const struct world *w, const struct vm *more, uint32_t to,
               struct spare *out);
/* The general form of that question. */
struct spare_case {
    const struct vm *vm; /* it is started on, or migrated to, node `to`; may be NULL */
    uint32_t to;
    node_set without; /* these nodes are emptied and powered off */
    unsigned enough;  /* the search ends at this many nodes; 0: it does not */
    bool by_priority;
    /* Instead of counting nodes, simulate the loss of each zone, or of these nodes together. `without` and
     * `lost` then describe the worst loss, and with `failing`, `vms` and `without` count only those nodes'
     * VMs. */
    bool by_zone;
    node_set failing;
};
int core_spare_if(const struct state *s, const struct world *w, const struct spare_case *what,
                  struct spare *out);
/* Whether the VMs of each zone still fit elsewhere after the change, if they did before. */
bool core_spare_keeps_zones(const struct state *s, const struct world *w, const struct spare_case *change);

/* What would happen to a running VM if its node failed. */
struct restart_forecast {
    struct vm *vm;
    uint32_t from, to;   /* to is 0 if the VM would stay down */
    bool no_other_node;  /* the cause is not the VM's: no other node accepts any VM */
    char why[TEXT_SIZE]; /* it would stay down; empty with no_other_node */
};
/* Calls cb, node by node, for each VM that runs and is restarted automatically. core_spare() uses the same
 * simulation, but without the plans that make room. cb must not ask the core about placement. Returns 0 or
 * RC_NO_MEMORY. */
int core_forecast_restarts(const struct state *s, const struct world *w,
                           void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx);

/* The same for the VMs of these nodes, if they fail together. */
int core_forecast_joint_loss(const struct state *s, const struct world *w, node_set nodes,
                             void (*cb)(void *ctx, const struct restart_forecast *f), void *ctx);

/* "apart a b": a rule in words. */
void core_describe_rule(const struct state *s, const struct rule *r, char *out, size_t size);

/* One line for the log and the audit trail. */
void core_describe(const struct state *s, const struct event *e, char *out, size_t size);

/* Checks S1's claim rule and the state's own consistency; NULL, or what is wrong (static storage). Run by the
 * simulator after each step and by the daemon after each apply. */
const char *core_check(const struct state *s);
/* The same of what the last core_apply touched. */
const char *core_check_touched(const struct state *s);

#endif
