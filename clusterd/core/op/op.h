/*
 * op.h - what operations do. Each kind has a file here, which exports one driver; its row in core/kinds.h
 * names it. What several share: vm.c (checks of commands about a VM), launch.c (bringing a VM up), migrate.c
 * (where it moves to).
 */
#ifndef CLUSTERD_CORE_OP_OP_H
#define CLUSTERD_CORE_OP_OP_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

enum power { POWER_UNKNOWN, POWER_ON, POWER_OFF };

#define RESUME_QUIET 1 /* op->phase of a resume: it goes on for as long as the hours are quiet */

/* What a kind does not need is NULL. */
struct op_driver {
    /* ---- applied, on every node alike (apply.h); an int is 0, or the event was rejected ---- */

    /* The command with which an operator begins it (several kinds may share one): refused, or it begins. */
    enum event_kind command;
    int (*begin)(struct apply *a);
    /* Where kinds share a command: what this one is refused for besides. */
    int (*check)(struct apply *a, const struct vm *vm);
    /* The cluster begins it by itself (EV_OP_BEGIN). NULL: as any operation of a VM. */
    int (*decided)(struct apply *a);
    /* It was scheduled, and has just become OPS_RUNNING. missed: why it should not run; or NULL. */
    void (*due)(struct apply *a, struct op *o, const char *missed);
    /* An operator cancels it. When it has not ended then, it ends as any other does. */
    int (*cancel)(struct apply *a, struct op *o);
    /* It has not brought its VM where that was to be (cancelled: an operator wanted that): the VM is wanted
     * as it is now, or the cluster would begin it anew by itself. */
    void (*undone)(struct vm *vm, bool cancelled);
    /* What follows its end, whichever that is. */
    void (*ended)(struct apply *a, const struct op *o);
    /* The fence device that it has asked about the power of j->to has answered, or why it has not. */
    void (*power)(struct apply *a, struct op *o, const struct job *j, enum power said, const char *why);

    /* ---- decided, by the coordinator (decide.h): the one next step, or the end ---- */

    void (*next)(struct decide *d, const struct op *o);
    void (*next_of_vm)(struct decide *d, const struct vm *vm, const struct op *o); /* its claims are clear */
};

#define X(kind, number, driver, ...) extern const struct op_driver driver;
OP_LIST(X)
#undef X

/* An operator cancelled it, or its tries are used up (L2): its row has how many. */
bool op_is_spent(const struct op *o);

/* ---- vm.c: what commands about a VM check alike ---- */

/* The VM that the command names; NULL: rejected, there is none. */
struct vm *the_vm(struct apply *a);
int vm_not_busy(struct apply *a, const struct vm *vm);
#define STUCK         "live migration is not possible%s: %.250s"
#define WHY_STUCK(vm) (vm)->stuck_live ? " until the VM is restarted" : "", vm_stuck_live(vm)
/* Does the node take any VM now? May this one be put there? They say why not. */
int check_takes_vms(struct apply *a, uint32_t node);
int check_target(struct apply *a, const struct vm *vm, uint32_t node);
/* D5: refuses to bring it elsewhere than its volume, which one node mounts. */
int refuse_alone(struct apply *a, const struct vm *vm, const struct volume *v);
/* Begins an operation of the VM. NULL: rejected. */
struct op *vm_begin(struct apply *a, struct vm *vm, enum op_kind kind);
/* What has failed before does not count for what an operator begins now. */
void vm_begins_anew(struct vm *vm);
/* Sets the desired state to running. */
void vm_should_run(struct vm *vm);

/* start.c: begins a start, on that node if it can be (0: any). */
int vm_start(struct apply *a, struct vm *vm, uint32_t to);

/* save.c: records an operator's pause that a job has found during a live migration to another site. */
void save_note_suspended(const struct apply *a, struct vm *vm, enum obs_state seen);

/* ---- arrive.c: a VM comes from a host outside of the cluster (H1) ---- */

/* It was added with `from_uri`: begins to bring it. */
int vm_arrive(struct apply *a, struct vm *vm);
/* An operator removes it while nobody knows where it is: his word that the other host keeps it. True: so it
 * goes out of the cluster once nothing of it is left here. */
bool vm_stays_abroad(struct apply *a, struct vm *vm);
/* JOB_TAKE_OVER: may it begin? And what its agent has found. */
int check_take_over(struct apply *a, const struct vm *vm);
void result_take_over(struct apply *a, struct vm *vm);

/* ---- leave.c: a VM goes to a host outside of the cluster (H1) ---- */

/* JOB_HAND_OVER, JOB_ASK, JOB_RELEASE: may it begin? It has been decided. And what came of it. */
int check_away(struct apply *a, const struct vm *vm);
void away_begins(struct apply *a, struct vm *vm, enum job_kind kind);
void away_result(struct apply *a, struct vm *vm, const struct job *j);
/* D3: the files that the job's result lists as "behind" are to be deleted. */
void away_note_waste(struct apply *a, struct vm *vm);
/* D3: its old files were tried to be deleted. */
void away_has_deleted(struct apply *a, struct vm *vm);
/* An operator removes a VM that may be there, so its operation ends: his word that it is that host's. */
void away_is_theirs(struct apply *a, struct vm *vm);
/* Without an operation: that host may have it, and is asked again. False: it has not. */
bool decide_away(struct decide *d, const struct vm *vm);

/* ---- launch.c: bringing a VM up, cold or from its saved state ---- */

/*
 * A start is free for it there. L1: one during whose last start a node went down is started alone, so that it
 * is known which one it was if that happens again.
 */
bool decide_may_start(const struct decide *d, const struct vm *vm, uint32_t node);
/* Starts or restores it there when a start is free; its place is taken in any case. */
void decide_launch(struct decide *d, const struct vm *vm, uint32_t node, const char *why);
/* It is down, and nothing can start it now: no operation waits for it to run (L2). */
bool starts_nowhere(const struct decide *d, const struct vm *vm);
/* The next step towards running, for every operation after which the VM runs. */
void bring_up(struct decide *d, const struct vm *vm, const struct op *o);

/* ---- order.c: who starts before whom, and how many at a time ---- */

/* The VM's start_after is to be that list: 0, or rejected. */
int order_check(struct apply *a, const char *vm, const char *list);
/* It is about to be started cold: its volumes count it. */
void order_started(struct apply *a, const struct vm *vm);
/* L1: that start has brought up nothing: it takes no other VM's turn. */
void order_unstarted(struct apply *a, const struct vm *vm, const struct job *j);
/* DL_ORDER, DL_BOOT */
int deadline_order(struct apply *a);
int deadline_boot(struct apply *a);
/* The first VM that this one waits for before it starts; NULL: none. d: NULL where only the state is known.
 */
const struct vm *order_waits_for(const struct state *s, const struct decide *d, const struct vm *vm);
/* For so long no more VMs start from the volume; 0: some may. */
uint32_t order_full_ms(const struct state *s, const struct volume *v);
#define BOOT_MS 20000 /* a guest reads most from its disks while it boots */
/* How many VMs may start from the volume within BOOT_MS; 0: any number. */
uint32_t order_most_starts(const struct state *s, const struct volume *v);
/* What v->slow becomes after a write that took so long. */
uint32_t order_slow_after(const struct state *s, const struct volume *v, uint64_t latency_ms);
/* A round begins: what each volume bears already. */
void order_count(const struct state *s);
/* Whether it may start now; that it does; and what it waits for, as a note. */
bool order_lets(const struct decide *d, const struct vm *vm);
void order_take(const struct decide *d, const struct vm *vm);
bool order_say(struct decide *d, const struct vm *vm);
/* It starts all the same, for one that it starts after does not come: why names that, too. */
void order_say_without(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* These VMs are looked at in a round: what they start after is as important as they are, until its end. */
void order_lift(const struct state *s, struct vm *const *vm, unsigned n);
void order_lift_end(const struct state *s, struct vm *const *vm, unsigned n);
/* Its priority for a start; why it is more than its own is added to the reason. */
uint32_t order_priority(const struct vm *vm);
void order_say_ahead(const struct vm *vm, char why[TEXT_SIZE]);
/* Its host goes down: a VM that starts after it, and is shut down there before it; NULL: none. */
const struct vm *order_stops_first(const struct decide *d, const struct vm *vm, const struct op *drain);

/* ---- migrate.c: where a VM moves to ---- */

/* EV_CMD_VM_MIGRATE */
int migrate_begin(struct apply *a);
/* May the VM move as that command says, wherever to, and how? What the operation keeps of it. */
int migrate_check(struct apply *a, const struct vm *vm, enum op_kind *kind);
void migrate_take_way(const struct apply *a, struct op *o);
/* How `vm migrate` moves a VM (to: 0 for any node). The reason is static text, or the VM's own. */
struct migrate_method {
    enum op_kind kind;
    const char *reason;
    const char *detail; /* follows the reason */
};
struct migrate_method migrate_method(const struct state *s, const struct vm *vm, enum migration_mode mode,
                                     uint32_t to);
enum migration_mode migrate_mode_asked(const struct event *e);
/* The kind alone. */
enum op_kind migrate_way(const struct state *s, const struct vm *vm, enum migration_mode mode, uint32_t to);
/* The cluster itself began the operation, and chose where to. */
bool op_own_choice(const struct op *o);
/* A move to there or not at all: an operator said where to, or it goes home. */
bool op_to_there_only(const struct state *s, const struct op *o);
/* The target of a move, or 0 with the operation ended or a note. */
uint32_t move_target(struct decide *d, const struct vm *vm, const struct op *o, uint32_t from,
                     char why[TEXT_SIZE]);

/* ---- together.c: VMs that rules keep together move as one ---- */

/* To move it (to: 0: anywhere) is to move others as well. That begins, or it is part of what has begun. */
bool together_moves(const struct state *s, struct vm *vm, uint32_t to);
int together_begin(struct apply *a, struct vm *vm);
/* The move that is under way of all that rules keep together with the VM; NULL: there is none. */
struct op *together_of(const struct state *s, const struct vm *vm);
/* The VMs of that move, the named one first. */
unsigned together_vms(const struct state *s, const struct op *o, struct vm *out[RULE_VMS_MAX]);
/* The VM belongs to such a move that includes exclusive volumes. */
bool together_takes_volume(const struct state *s, const struct vm *vm);
/* The target of this operation is unusable: if it is a part of such a move, that is not tried again. */
void together_give_up(const struct state *s, const struct op *part);
/* The operation is a part of such a move: the others follow, wherever they are now. */
bool op_is_together(const struct state *s, const struct op *o);
/* Another one stays, or has failed, and the VM has not left yet: it waits until all of them try again. */
bool together_waits(const struct state *s, const struct vm *vm, const struct op *part);
void together_part_begins(struct op *o, struct op *part);
void together_part_ends(struct apply *a, const struct op *part, enum op_state st, const char *error);

/* quick.c: the guest runs on while its memory is written, at least towards some node. */
bool quick_runs_on(const struct decide *d, const struct vm *vm);
/* fallback.c: the setting or option by which this live migration would continue as a quick migration after a
 * failure; NULL: it would not. busy: the guest changes its memory too fast. */
const char *fallback_cause(const struct state *s, const struct vm *vm, const struct op *o, bool busy);
/* The job has failed, for this reason. True: its operation continues as a quick migration. */
bool fallback_to_quick(struct apply *a, const struct vm *vm, const struct job *j, const char *why);

/* move.c: a VM that is off leaves a node, for its own move (o) or a drain (op). */
void decide_assign(struct decide *d, const struct vm *vm, const struct op *o, uint32_t avoid, uint32_t prefer,
                   uint64_t op);

/* ---- schedule.c: operations that wait for a time ---- */

/* Schedules a new operation that is no VM's, if the command's at_ms is in the future. Returns whether. */
bool schedule_op(struct apply *a, struct op *o);
void schedule_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_schedule(struct apply *a);
void schedule_forget_node(struct apply *a, uint32_t node);

/* ---- drain.c ---- */

/* The running operation o drains the node from now on. */
void drain_start(struct apply *a, struct node *n, const struct op *o, bool until_boot);

/* ---- drain_vm.c: how one VM leaves a node that is being drained ---- */

/* How it moves by its own settings, if it can be saved. OP_NONE: not while it runs. */
enum op_kind vm_own_way(const struct decide *d, const struct vm *vm);
/* The same in this drain, whether or not another node can take it. */
enum op_kind drain_way(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Its first attempts are live migrations: that is its way, or it cannot be saved. */
bool drain_moves_live(const struct decide *d, const struct vm *vm, const struct op *drain);
/* How a VM is to leave its node in a drain, and how it would if the drain had time; OP_NONE: it may not move.
 */
enum op_kind drain_usual_kind(const struct decide *d, const struct vm *vm, const struct op *drain);
enum op_kind drain_kind(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Where this drain has failed to put it; none when no other node could take it. */
node_set drain_tried(const struct decide *d, const struct vm *vm, const struct op *drain);
/* L2: it is down though this drain has not ended it, and starts nowhere: only its owner changes, as that of a
 * VM that is off. What the drain itself has ended has to run again first (L1). */
bool drain_gives_up(const struct decide *d, const struct vm *vm, const struct op *drain);
/* The drain may shut it down, to start elsewhere or because its host goes down. */
bool drain_may_shut_down(const struct decide *d, const struct vm *vm, const struct op *drain);
/* L1: blocked=shutdown ends it in one place to start it in another, not to leave it off. */
bool would_stay_off(const struct decide *d, const struct vm *vm);
/* How a running VM leaves its node now, and where to. With OP_NONE, `why` has the obstacle, and *soon says
 * that it may go away by itself. */
enum op_kind drain_next(const struct decide *d, const struct vm *vm, const struct op *drain, uint32_t *to,
                        bool *soon, char why[TEXT_SIZE]);
/* The VM's own next step in a drain; the same where a node cannot tell whether it exists there. */
void drain_vm(struct decide *d, const struct vm *vm, const struct op *drain);
void drain_torn(struct decide *d, const struct vm *vm);
/* It keeps its node from being drained and will not leave it by itself; note says why. */
bool drain_blocked(struct decide *d, const struct vm *vm, const struct op *drain);
/* A half of it that a migration has left does not end, whatever is tried, or what there is of it cannot be
 * seen: nothing waits for that (L2). */
bool half_stays(const struct vm *vm);

/* ---- drain_time.c: when they will have left ---- */

/* A round begins: vm->leaves of all VMs on nodes that are being drained. */
void drain_look_ahead(struct decide *d);
/* The VM's operation that serves the drain begins with what is foreseen. begins may be NULL. */
void drain_say_when(struct decide *d, const struct vm *vm, const struct op *drain, struct event *begins);
/* "; the drain took 12 s (deadline: 20 s, estimate: 14 s); …"; empty where nothing was. */
void drain_say_outcome(const struct state *s, const struct op *drain, char out[TEXT_SIZE]);
/* It waits for its turn in a drain that has a time, and would be late by now: it ends, to go another way. */
bool drain_goes_otherwise(struct decide *d, const struct vm *vm, const struct op *o);

/* The live migration ends early enough for it to go by way of the storage instead, in a drain that has a
 * time. */
void drain_bounds(struct decide *d, const struct vm *vm, const struct op *o, struct event *job);

/* ---- slots.c: how many moves at once ---- */

/* From a node, and to it. */
uint32_t moves_at_once(const struct state *s, uint32_t node);
/* Takes a place among the moves of both; false: there is none, and note says so. */
bool move_slot(struct decide *d, uint32_t from, uint32_t to);

/* ---- live_off.c: live migration is switched off for a node ---- */

int cmd_node_set(struct apply *a);
/* The first of both for which it is; NULL: none. */
const struct node *live_is_off(const struct state *s, uint32_t from, uint32_t to);
/* The first of both that has no certificate, and needs one for it; NULL: none. */
const struct node *live_lacks_tls(const struct state *s, uint32_t from, uint32_t to);
/* All nodes of either kind, and why one is of them. */
node_set live_closed(const struct state *s);
void live_off_say(const struct node *n, char why[TEXT_SIZE]);
/* No VM can leave the node live: it is switched off there, or at all others. */
bool live_leads_nowhere(const struct decide *d, uint32_t from);
/* The VM moves live, and does not come to that node so. */
bool live_goes_not_to(const struct decide *d, const struct vm *vm, uint32_t node);

/* ---- drain_remedy.c ---- */

/* What would let it leave its node, which is being drained, or was and could not be emptied. Empty: it can,
 * or nothing is known that would. */
void drain_remedy(const struct decide *d, const struct vm *vm, char out[TEXT_SIZE]);

/* ---- resume.c ---- */

/* The node accepts VMs again. keep_homes: the VMs that were drained from it may still fail back. */
void resume_node(const struct apply *a, struct node *n, bool keep_homes);
/* A failback leaves it where it is: it runs, and may not move then. */
bool stays_from_home(const struct decide *d, const struct vm *vm);
/* failback=later: in the quiet hours the VMs of that node go home. */
void failback_decide(struct decide *d, const struct node *n);
/* The VM's own next step in a failback. */
void go_home(struct decide *d, const struct vm *vm, const struct op *resume);

/* ---- sleep.c: power saving (N7) ---- */

/* The node has a fence device or an address for Wake-on-LAN. */
bool sleep_can_wake(const struct state *s, const struct node *n);
/* The running nodes, with and without these, keep quorum if spare_nodes of them fail, and at least one. */
bool sleep_keeps_quorum(const struct state *s, node_set with, node_set without);
/* A drain with EVF_SLEEP begins, or has ended. */
int sleep_begin(struct apply *a);
void sleep_drain_ended(struct apply *a, struct node *n, const struct op *drain);
/* Powers the node off once it is drained. */
void sleep_decide(struct decide *d, const struct node *n);
/* JOB_POWER_OFF, JOB_POWER_ON, JOB_WAKE_ON_LAN. failure: NULL if the job has succeeded. */
bool job_is_of_sleep(enum job_kind kind);
int sleep_apply_job(struct apply *a, enum job_kind kind);
void sleep_job_ended(struct apply *a, const struct job *j, const char *failure);
void sleep_node_up(struct apply *a, struct node *n, bool new_boot);
void sleep_deadlines(const struct state *s, const struct node *n,
                     void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_wake(struct apply *a);
/* `node set NODE wake=VALUE` */
int sleep_set_wake(struct apply *a, struct node *n, const char *value);

/* ---- volume_drain.c ---- */

/* A file of the VM lies there, or will at its next start. */
bool vm_is_on(const struct vm *vm, const struct volume *v);
/* L2: a part of a drain was refused just now, and would be again: its VM stays, with that reason. 0, or
 * rejected. */
int volume_drain_refused(struct apply *a);
/* A part has ended like that: what is still there of its VM stays. */
void volume_drain_part_ends(const struct state *s, struct vm *vm, const struct op *part, enum op_state st);

/* ---- storage.c: the files of a VM that move (struct vm_copy) ---- */

/* The driver's. */
void storage_next(struct decide *d, const struct vm *vm, const struct op *o);
/* D2: which files its QEMU has is found out first, or waited for. */
bool storage_settles(struct decide *d, const struct vm *vm);
/* What a move has left is done: old files are deleted, the firmware's follow one that is off. */
bool storage_clears_up(struct decide *d, const struct vm *vm);
/* A node that has all volumes of the files in vm->copy; 0: none. */
uint32_t copy_node(const struct decide *d, const struct vm *vm, bool deletes);

/* ---- volume_remove.c ---- */

/* It is to go, and this node could not unmount it: one try of the operation that removes it. */
void volume_stays_mounted(struct apply *a, const struct volume *v, uint32_t node);
/* It is not removed after all, and so its operation ends. */
void volume_keep(struct apply *a, struct volume *v, const char *why);
/* Volumes that are to go are gone when they are mounted nowhere and nobody is at work on them. */
void volumes_remove(struct apply *a);

/* ---- member.c: what adding and removing a node share (A9) ---- */

/* The node that the command names takes its free place in the state, busy with the operation that this
 * begins. NULL: rejected, and the place is free as before. */
struct node *member_take_place(struct apply *a, enum op_kind kind);
/* The operation of that kind that is at work on the node (NULL: no node), or NULL. */
struct op *member_op(struct apply *a, const struct node *n, enum op_kind kind);
/* No possible owner left would mean any (RULE_OWNERS). */
int member_check_rules(struct apply *a, const struct node *n);
/* Its id may be another node's one day: nothing may name it any more. */
void member_forget(struct apply *a, struct node *n);
/* The operation's node, once the journal has it as a member, or has it no more; else NULL. */
const struct node *member_changed(struct decide *d, const struct op *o, bool member);

#endif
