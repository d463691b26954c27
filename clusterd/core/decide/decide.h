/*
 * decide.h - shared by the files that decide: decide.c (a round), decide/node.c (nodes), decide/fence.c
 * (their fences), decide/volume.c (volumes and their locks), mobility.c (a VM), placement.c (which node),
 * explain.c (the same in words), and the operations (op/op.h).
 */
#ifndef CLUSTERD_CORE_DECIDE_H
#define CLUSTERD_CORE_DECIDE_H

#include "core/core.h"
#include "core/placement/placement.h"
#include "core/state_edit.h"

#define NODES_LOST_MAX 2 /* nodes that a VM may take down with it, before it is left to an operator */
#define DRAIN_TRIES    3 /* failed tries after which a drain names the VM as blocked */
/* Looks in a row that told nothing of a VM (they take seconds, then a minute each) … */
#define UNCLEAR_LOOKS_STOP 3  /* … after which it is stopped, or let go, without that word */
#define UNCLEAR_LOOKS_MAX  10 /* … after which nothing waits for it */

/* Why a node was chosen. */
enum place_ground {
    GROUND_ASKED,
    GROUND_WAS,
    GROUND_PREFERRED,
    GROUND_ROOM,
    GROUND_NOT_OVERLOADED,
    GROUND_START_QUEUE,
    GROUND_LOAD,
    GROUND_ELSEWHERE,
    GROUND_HOST,
    GROUND_UPDATED,
    GROUND_GUESTS,
    GROUND_ZONE,
    GROUND_CHECK,
    GROUND_UPLINK,
    GROUND_CAN_START,
    GROUND_NOT_DEGRADED,
    GROUND_ASIDE,
};

struct choice {
    uint32_t node; /* 0: none */
    enum place_ground ground;
    uint64_t free_mib;    /* what was free there then */
    unsigned possible;    /* of so many nodes */
    uint32_t cpu_percent; /* its expected load with the VM, where that has decided */
};

/* What each node is expected to have, with this round's placements (placement/rating.c). */
struct expected {
    bool complete;                 /* otherwise it has only this round's changes */
    int64_t cpu[NODES_MAX + 1];    /* its VMs' demand (load.h) */
    int32_t starts[NODES_MAX + 1]; /* queued starts */
};

/* VMs that are placed in this round, as one: one VM, or those that rules keep together. */
struct unit {
    struct vm **vm; /* borrowed from decide.member */
    unsigned vms;
    uint32_t priority, cpus;
    uint32_t dependents_depth; /* the highest of its VMs that are down */
    uint64_t mib, huge_mib;
    int64_t demand; /* of CPU time (load.h) */
    int32_t starts; /* how many of its VMs need a start */
    node_set nodes; /* possible ones, but for room and for other units */
    node_set preferred;
    uint32_t asked;
    bool ruled;    /* other units can be in its way by a rule */
    bool together; /* a rule keeps it together with others */
    bool split;    /* it is placed without them if need be */
    bool down;     /* it does not run, or will not for long */
    bool locked;   /* is being moved aside for */
    bool left_out; /* no place could be made */
    bool deferred; /* it fits only into capacity that is held for the VMs of decide.fencing */
    struct choice choice;
    /* L3: where room may be made for it, and the priority below which VMs may be displaced for that. */
    node_set room_nodes;
    uint32_t displaces_below;
};
#define UNIT_NONE UINT32_MAX /* vm->unit: to be placed, and in no unit yet */

/* One round of deciding. The counters include what this round has decided already. */
struct decide {
    const struct state *s;
    bool forecasts_loss; /* the node of each running VM counts as failed, so its exclusive volumes can move */
    const struct world *w;
    struct decisions *out;           /* NULL: only explain */
    bool all;                        /* looks at all, not only at what has changed */
    struct start_queue *start_queue; /* the state's, or NULL if the round does not use it */
    bool nodes_wait;                 /* an event about a VM can make a node's or volume's next step due */
    bool replans;                /* VMs are placed in this round, including those that found no node before */
    bool noting;                 /* decide_note() is wanted though it does not only explain */
    const struct op *assumed;    /* a drain that decide_node_op() reports although it has not begun */
    node_set open;               /* nodes that can take VMs: active, ready */
    node_set live_closed;        /* nodes that no VM moves live from, or to */
    node_set to_update;          /* nodes that a rolling update will drain */
    node_set no_uplink;          /* nodes where a network of VMs has no uplink */
    bool mtus_differ;            /* between the nodes (guest/mtu.h) */
    bool may_degrade;            /* a search for room has found no other way to restart a VM */
    node_set failing_start_test; /* nodes that cannot start some profile (node/start_test.h) */
    node_set fencing;            /* lost nodes that will soon be fenced, or reset by their watchdog */
    uint32_t releasing;          /* C8: starts wait for the release of this node's locks; 0: none */
    bool has_keys;               /* some fence device uses reservation keys (D7) */
    node_set unsteady;           /* of them, those that do only where no other can */
    struct usage used, total;    /* the allocated and the available resources */
    uint32_t starts[NODES_MAX + 1]; /* starts in flight */
    node_set alone; /* one that is started alone is, or is the next one (decide_may_start()) */
    uint32_t leaving[NODES_MAX + 1], arriving[NODES_MAX + 1]; /* migrations in flight, from and to */
    char note[TEXT_SIZE]; /* why the object at hand waits; empty when it does not */
    int rc;               /* RC_NO_MEMORY once that has happened */

    uint64_t off_mib[NODES_MAX + 1]; /* decide_assign(): memory of those that are off and now belong there */

    /* placement.c: the VMs that got a place in this round, and the units in their order. */
    struct vm **placed, **member; /* owned */
    unsigned placed_n;
    struct unit *unit; /* owned */
    unsigned units, steps, steps_max;
    struct expected expected;
    bool by_memory; /* only free memory decides between nodes */
    bool planned;

    enum {
        SPLIT_UNDECIDED,
        SPLIT_FENCES,
        SPLIT_KEEPS
    } split; /* K11: for all isolated nodes, in this round */

    const struct op *room_op; /* the running OP_MAKE_ROOM, or NULL */
    struct room_search *room; /* owned; NULL unless this round has looked for a plan (room/room.h) */
};

/* decide_fini() takes back what the round has written to the VMs. */
void decide_init(struct decide *d, const struct state *s, const struct world *w, struct decisions *out);
void decide_fini(struct decide *d);
/* A new decision, its why formatted; NULL if the round only explains, or is out of memory. */
struct event *decide_emit(struct decide *d, enum event_kind kind, const char *why, ...)
    __attribute__((format(printf, 3, 4)));
/* Ends an operation; why is its error too, unless it is done. */
void decide_op_end(struct decide *d, const struct op *o, enum op_state st, const char *why);
/* Ends one that failed, or was cancelled: with the reason that its last try left, otherwise with this one. */
void decide_op_failed(struct decide *d, const struct op *o, const char *otherwise);
/* op/drain_time.c: a part of a drain is done: why, and how it compares with what was foreseen; why alone
 * where nothing was. */
const char *drain_say_part(const struct state *s, const struct op *o, const char *why, char out[TEXT_SIZE]);
void decide_note(struct decide *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Ready to carry out jobs: there, its inventory of this term is known (C3), and it learns of them. */
bool decide_ready(const struct decide *d, uint32_t node);
/* N4: nothing is done by itself now; note says so. */
bool decide_paused(struct decide *d);
const char *decide_node_name(const struct decide *d, uint32_t node);
/* The operation of that kind that is at work on the node, say a drain; or NULL. */
const struct op *decide_node_op(const struct decide *d, uint32_t node, enum op_kind kind);
/* decide_emit() for one VM: a job on a node for its operation, if it has one; an operation that begins
 * (parent: the drain or failback that it serves, or 0); its new owner while it is off, for an operation; and
 * what needs its name only. A job that would run a VM which may be at another site fails its operation
 * instead. */
struct event *decide_emit_job(struct decide *d, const struct vm *vm, enum job_kind kind, uint32_t node,
                              const char *why);
struct event *decide_emit_begin(struct decide *d, const struct vm *vm, enum op_kind kind, uint64_t parent,
                                uint32_t from, uint32_t to, const char *why);
void decide_emit_assign(struct decide *d, const struct vm *vm, uint32_t to, uint64_t op, const char *why);
void decide_emit_vm(struct decide *d, const struct vm *vm, enum event_kind kind, const char *why);

uint64_t name_hash(const char *name); /* apply.c */

/* decide.c: nothing could be done for the VM the last time, and nothing was given back since. */
bool decide_stuck(const struct decide *d, const struct vm *vm);

/* mobility.c */
/* The node that alone can say what has to be known of the VM, and may never say it (decide_unheard()); 0:
 * none.
 */
uint32_t vm_unheard(const struct decide *d, const struct vm *vm);
/* Returns the VM's job if its node cannot report the result, or NULL. Nothing may wait for such a job,
 * because a disk copy has no deadline (L2). */
const struct job *vm_unheard_job(const struct decide *d, const struct vm *vm);
/* The error of an operation that fails because of a node that vm_unheard() returned. */
void vm_why_unheard(const struct decide *d, uint32_t node, char why[TEXT_SIZE]);
void decide_vm(struct decide *d, const struct vm *vm);
/* The cluster starts it again by itself when it is gone. */
bool vm_comes_back(const struct vm *vm);

/* The next step of a VM's operation. Its claims are clear. */
void decide_vm_op(struct decide *d, const struct vm *vm, const struct op *o);

/* decide/volume.c: where it is to be mounted. */
void decide_volume(struct decide *d, const struct volume *v);

/* decide/node.c: is it lost, or off? */
void decide_node(struct decide *d, const struct node *n);

/* ---- decide/fence.c ---- */

/* The next try to fence it, if it is lost. */
void decide_fence(struct decide *d, const struct node *n);
/* Why what a node alone could say of a VM may never come: it ails, or is lost and nothing switches it off.
 * NULL: it comes. Static storage. */
const char *decide_unheard(const struct decide *d, uint32_t node);
/* The same, with the command that ends the wait if there is one. Returns `text`, static storage or NULL. */
const char *decide_unheard_text(const struct decide *d, uint32_t node, char text[TEXT_SIZE]);
/* An agent is at work that switches it off. */
bool fence_runs(const struct state *s, uint32_t node);
/* L2: each level of its devices has been tried as often as an operator's fence does. */
bool fence_is_spent(const struct state *s, const struct node *n);
/* The node that runs the device's agent in this round of attempts; 0: none can. */
uint32_t fence_executor(const struct decide *d, const struct fence_device *f, uint32_t target,
                        uint32_t round);
/* A job of the operation is in flight. */
bool op_has_job(const struct state *s, uint64_t op);
/* Some node asks the device whether the power of the target is on, for the operation. */
void fence_ask_status(struct decide *d, const struct op *o, const struct fence_device *f, uint32_t target);
/* The device after so many that reach the node, level by level; NULL: there are no more. */
const struct fence_device *fence_device_after(const struct state *s, uint32_t node, uint32_t count);

/* placement.c */
struct place {
    node_set avoid;  /* not these */
    node_set tried;  /* it failed there in this operation */
    node_set only;   /* none but these; 0: any */
    uint32_t prefer; /* when it fits */
    bool need_room;  /* memory is needed now (not for a VM that is off) */
    bool alone;      /* it is ended to start there, without those that rules keep together with it */
};
/* mobility.c: the VM needs a place now; p says where it may be. */
bool decide_needs_place(const struct decide *d, const struct vm *vm, struct place *p);
/* Places all of these VMs that need it, together; once a round. L1, REQ-F6: moves that have not begun give up
 * their places to VMs that are down and got none, starts that wait for their turn to those of a higher
 * priority, if that helps. True: these decisions go first, all are placed together in the next round. */
bool place_plan(struct decide *d, struct vm *const *vm, unsigned n);
/* Forgets what the round has placed. */
void place_forget(struct decide *d);
/*
 * L1, REQ-L3: no other node can take a VM that is down: the one that is being drained can, for it ran there a
 * moment ago. A drain brings no other VM there, but it must not leave this one down. It may not be ready yet,
 * say in a new term. 0: it cannot.
 */
uint32_t place_back(const struct decide *d, const struct vm *vm, uint32_t node, node_set tried);
/* The VM goes there: its need counts for what is placed later in the round. */
void place_take(struct decide *d, const struct vm *vm, uint32_t node);
/* Nodes that can take VMs now, as far as the VM's disks and possible owners go. */
node_set place_reachable(const struct decide *d, const struct vm *vm);
/* Nodes where the VM's start would probably fail. Forecasts exclude them; real decisions only avoid them. */
node_set place_doubtful_nodes(const struct decide *d, const struct vm *vm);
/* D1: a node that could run the VM, which was never started, once it has said which disk is there; 0: none.
 */
uint32_t place_awaits(const struct decide *d, const struct vm *vm);
/* Can the VM be there? why says so or why not, with the values. *soon: it may become possible by itself. */
bool place_fits(const struct decide *d, const struct vm *vm, uint32_t node, const struct place *p, bool *soon,
                char why[TEXT_SIZE]);
/* The best node, or 0; why explains the choice. *soon as above, for any node. */
uint32_t place_choose(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                      char why[TEXT_SIZE]);
/* Whether the plan lets the VM wait for capacity that is reserved for the nodes being fenced. */
bool place_is_deferred(const struct decide *d, const struct vm *vm);
/* Like place_choose(), but as the plan has it for a VM that is in it. */
uint32_t place_of(const struct decide *d, const struct vm *vm, const struct place *p, bool *soon,
                  char why[TEXT_SIZE]);

#endif
