/*
 * apply.h - shared by the files that fold events into the state. Each apply_* function checks all that can
 * make it fail before it changes anything.
 */
#ifndef CLUSTERD_CORE_APPLY_H
#define CLUSTERD_CORE_APPLY_H

#include "core/core.h"
#include "core/objects/field.h"
#include "core/placement/placement.h"
#include "core/state_edit.h"

struct apply {
    struct state *s;
    const struct event *e;
    uint64_t index;
    struct applied *out;
};

/* Rejects the event; returns rc. */
int reject(struct apply *a, int rc, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void advise(struct apply *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void alarm_raise(struct apply *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* apply.c */
/* The state is of that level from here on (A13). */
int level_raise(struct apply *a, unsigned level);

/* apply/node.c */
int apply_node_up(struct apply *a);
int apply_node_lost(struct apply *a);
int apply_node_left(struct apply *a);
int apply_node_stopped(struct apply *a);
/* The node is known to be down (fenced, or confirmed): nothing of it runs (C1, S3). */
void node_down(struct apply *a, struct node *n, bool fenced);
/* The node is lost from now on, which is a loss of its own: its jobs end, what it runs is not known. */
void node_lose(struct apply *a, struct node *n, enum node_state st);
/* S3: it was proven off, or said to be, and that is not enough any more: it is to be proven once more. */
void node_lose_again(struct apply *a, struct node *n);
/*
 * N1: the fence agents that the node's daemons other than this one left behind have ended: it has booted, or
 * it says something of what runs there, which it does only then. Its own, begun before it was lost for a
 * while, end with their results.
 */
void node_drop_orphans(struct apply *a, uint32_t node, uint64_t session);
/*
 * All nodes have come, so nobody has to be waited for any more. One that has not spoken since has not: it may
 * be online only in what the state says of the time before the power was lost.
 */
void startup_try_end(struct state *s);
/* Another node is there, or comes. */
bool node_has_others(const struct state *s, uint32_t node);
/* joining -> online once its inventory of this term is there and no fence agent acts against it (N1). */
void node_try_online(struct apply *a, struct node *n);

/* Ends what was in flight for VMs on a node whose daemon or host is gone; the claims stay. */
void node_drop_jobs(struct apply *a, uint32_t node, bool orphan_fences);

/* apply/inventory.c */
int apply_inventory(struct apply *a);
/* For a job that found its VM paused: marks the VM as suspended, if an administrator has paused it. */
void record_suspension_found_by_job(const struct apply *a, struct vm *vm, const struct job *j);
int apply_vm_ended(struct apply *a);
/* The event's node tells why a VM has ended there, which the cluster did not order. */
void vm_note_end(struct apply *a, struct vm *vm, const char *cause, const char *text);
/* Its guest has shut itself down, while no operation but that one (0: none) was at work on it: from now on it
 * is wanted stopped, if its owner's word counts. Returns whether. */
bool vm_shut_down(struct vm *vm, uint64_t op);
/* Calls vm_shut_down() for a guest that has shut down on `node` between two jobs. `op` is the only operation
 * during which that counts below level 10 (LEGACY). */
bool vm_shut_down_between_jobs(const struct state *s, struct vm *vm, uint32_t node, uint64_t op);

/* It ended by itself, or hangs: that counts for its restart_limit, within the window. */
void vm_count_restart(struct apply *a, struct vm *vm);

/* apply/guest.c */
int apply_vm_guest(struct apply *a);
/* What was known of its guest counts no more; the same for all that may run on a node that is lost. */
void guest_forget(struct vm *vm);
void guests_lost(struct apply *a, uint32_t node);
/* The cluster resets it. 0, or rejected: it is not to, as far as anybody knows now. */
int guest_reset(struct apply *a, struct vm *vm);

/* self_fence.c */
int apply_node_armed(struct apply *a);
int deadline_self_fence(struct apply *a);
/* W3: that is committed now: this node (NULL: each) may stop petting its watchdog, and nobody relies on it.
 */
void node_disarm(struct apply *a, struct node *n);

/* apply/witness.c */
int cmd_witness_add(struct apply *a);
int cmd_witness_remove(struct apply *a);
int apply_witness_removed(struct apply *a);

/* claim.c */
/* C1: committed evidence of what there is of a VM where it has a claim. Absence takes the claim away, unless
 * a migration may still bring the VM there: then it stays until its source is known to have ended. Claims
 * move: pointers to them are stale afterwards. */
void claim_seen(struct apply *a, struct vm *vm, struct claim *c, enum obs_state obs);
/* C5: records that a live migration whose job has no result has brought all of the VM's memory to the
 * target, so that the VM may resume there. `job` is that job's ID, or 0 for any. Returns false if no such
 * migration from `source` is open. */
bool claim_record_arrival(const struct state *s, struct vm *vm, uint32_t source, uint64_t job);
/*
 * C6: the VM is saved, and all that may exist of it is what has read its memory meanwhile, on that node: it
 * has never run, and `restore` there makes it the saved state, or ends it.
 */
bool claim_is_received(const struct vm *vm, uint32_t node);
/*
 * S7: the same, but nobody has said whether the VM is saved: its source is gone, or has only said that it has
 * the VM no more. Since that save began it was not seen to run, and it does not run on before the state's
 * name is away. So `restore` there can tell: with all of its memory it goes on, else it has crashed.
 */
bool claim_may_be_received(const struct state *s, const struct vm *vm, uint32_t node);
/* Nothing of the VM was anywhere but on that node, and where that very save was read. */
bool claim_saved_from(const struct vm *vm, uint32_t node, uint64_t save);
/*
 * C1: all that ran under the node's old boot, or before it was cut off, is gone. Not so what a live migration
 * may have brought to the boot that is there now: one whose agent reaches the node late (claim.from), or one
 * whose success was committed `since`, and the node has not said yet what it has. Returns whether there is
 * such a one.
 */
bool node_drop_claims(struct apply *a, uint32_t node, uint64_t since);
/* C1: a failed migration may have reached the node after its reboot, and left a paused QEMU there. Makes
 * these claims outlast the new boot ID, until the node's inventory. */
void node_keep_claims_of_failed_migrations(struct apply *a, uint32_t node);
/* D7: the same for those alone that cannot write to any of their files from there. */
void node_drop_cut_off(struct apply *a, uint32_t node, uint64_t since);
/* What is known of VMs on a node is not known any more; the claims stay. */
void node_doubt_claims(struct apply *a, uint32_t node);

/* apply/copy.c */
/* The VM has another definition: which of its files have moved follows from that. */
void copy_follow(struct vm *vm);
/* The definition in a->e is the VM's now. If it comes from an offline copy, the VM's other files follow. */
void copy_committed(struct apply *a, struct vm *vm);
/* No operation is at work on them any more: what needs nothing is forgotten. */
void copy_tidy(const struct state *s, struct vm *vm);
/* D12: no JOB_DELETE follows a failed copy to a named target, so this tidies once nothing writes there. */
void copy_release_targets(const struct state *s, struct vm *vm);
/* It exists nowhere: no QEMU has other files than its definition. */
void copy_gone(struct vm *vm);
/* No agent of that node deletes anything any more. */
void copy_node_down(struct vm *vm, uint32_t node);
/* a->e is the complete inventory of n: of each VM that it does not call unknown, no agent is left there. */
void copy_heard(struct apply *a, const struct node *n);
/* A job of the VM is in flight from now on. */
void copy_begins(struct apply *a, struct vm *vm, enum job_kind kind);
/* One has ended. False: it was about none of these files. */
bool copy_result(struct apply *a, struct vm *vm, const struct job *j);

/* copy_target.c (D12) */
/* An operator may name that existing disk of the volume as a target for the VM. */
int check_named_target(struct apply *a, const struct vm *vm, const struct volume *v, const char *path);
/* No VM but `vm`, which may be NULL, is being copied to that disk. */
int check_not_a_target(struct apply *a, const struct vm *vm, const char *path);
/* Records the targets that the result of JOB_MAKE_DISKS reports as empty. */
void copy_remember_targets(struct apply *a, struct vm *vm);

/* copy_group.c */
/* The cluster can create disks on the volume. */
int check_takes_disks(struct apply *a, const struct volume *v);
/* D6: no other node changes an LVM group that this job changes, and the logical volumes are there that it
 * copies to. */
int check_groups(struct apply *a, const struct vm *vm);

/* apply/job.c */
int apply_job(struct apply *a);
/* Where its memory is saved: beside its first disk. */
void vm_saved_path(const struct state *s, const struct vm *vm, char out[PATH_SIZE]);
/* L2: what has no place for its memory can be neither saved nor moved by quick migration. */
int check_savable(struct apply *a, const struct vm *vm);

/* apply/result.c */
int apply_job_result(struct apply *a);
/* apply/pace.c: what a job of the VM that has ended shows of how fast it moves. */
void pace_learn(struct apply *a, struct vm *vm, const struct job *j);
/* The node has been fenced. */
void pace_learn_fence(struct apply *a, struct node *n);
int apply_job_overdue(struct apply *a);
#define JOB_SILENT(s)                                                                                        \
    WORDING(s, "timed out waiting for the node to report the result of the action",                          \
            "the node did not report the end of the agent in time")
#define NO_REASON(s)                                                                                         \
    WORDING(s, "the agent failed without an error message", "the agent failed without saying why")
/* S2: as a rule its node had no quorum, and has ended it; cli/recoveries/recoveries.c reads that. */
#define ENDED_UNHEARD(s)      WORDING(s, ENDED_UNHEARD_CURRENT, ENDED_UNHEARD_OLD)
#define ENDED_UNHEARD_CURRENT "the VM had stopped by the time its node was reachable again"
/* released wording; LEGACY, of 0.1.0 */
#define ENDED_UNHEARD_OLD "it had ended when its node was heard again"

/* deadline.c */
int apply_deadline(struct apply *a);

/* apply/op.c */
int apply_op_begin(struct apply *a);
int apply_op_end(struct apply *a);
int cmd_op_cancel(struct apply *a);
/* Cancels the operation as `ops cancel` would. If that is refused, the operation goes on. */
void op_cancel_if_possible(struct apply *a, struct op *o, const char *why);
void op_finish(struct apply *a, struct op *o, enum op_state st, const char *error);
/* What has not begun of a drain or failback does not begin any more. */
void op_cancel_parts(struct apply *a, uint64_t parent, const char *why);
/* The operation of that kind on the node, if one has not ended yet, ends like this. */
void op_end_of_node(struct apply *a, uint32_t node, enum op_kind kind, enum op_state st, const char *error);
/* Begins one. NULL: rejected. */
struct op *op_new(struct apply *a, enum op_kind kind, const char *subject);
/* The same of a node, which runs at once. */
struct op *op_begin_node(struct apply *a, const struct node *n, enum op_kind kind);
/* REQ-F5: the node that resume brings a VM back to which a drain takes from this one. */
uint32_t home_of(const struct state *s, const struct vm *vm, uint32_t node);

/* op/: facts of one kind of operation */
int apply_node_drained(struct apply *a);
/* REQ-F4: the host of a drained node goes down, and no time is left to move anything from there. */
int deadline_drain(struct apply *a);
int apply_node_confirmed(struct apply *a);
int apply_node_added(struct apply *a);
int apply_node_removed(struct apply *a);
/* Refuses to put the VM on a node that cannot have all its disks: what lies there under that path is
 * another's. */
int check_has_disks(struct apply *a, const struct vm *vm, uint32_t node);
/* Adds the hint for a file of the VM that is on no shared volume. */
void advise_sharing(struct apply *a, const struct vm *vm, const char *path);

/* apply/command.c */
int apply_command(struct apply *a);
/* The node; NULL: rejected, there is none. */
struct node *the_node(struct apply *a, uint32_t id);

/* apply/vm.c */
int cmd_vm_add(struct apply *a);
int cmd_vm_remove(struct apply *a);
int cmd_vm_set(struct apply *a);
/* op/leave.c */
int cmd_vm_reclaim(struct apply *a);
/* The settings among a command's pairs, besides those of a definition. 0, or rejected. */
int settings_take(struct apply *a, struct vm_settings *set);
void settings_put(const struct apply *a, struct vm *vm, const struct vm_settings *set);
int apply_consume(struct apply *a);
int apply_void(struct apply *a);
int apply_assign(struct apply *a);

/* definition.c */
/* What vm-add and vm-edit say of a definition is all there, and within its bounds. */
bool definition_is_whole(const struct event *e);
bool definition_has_key(const char *key); /* a pair that belongs to it */
/* Owned by the caller; NULL: rejected. */
struct vm_next *definition_read(struct apply *a);
/* Refuses disks that are on no volume. */
int definition_check(struct apply *a, const struct vm_next *d);
/* From now on it is the VM's, which takes it over. */
void definition_take(struct vm *vm, struct vm_next *d);
/* The same for a VM that is off, whose pending definition is dropped. */
void definition_replace(const struct state *s, struct vm *vm, struct vm_next *d);
/* Drops the nodes' reports of missing host resources, which were about the VM's previous definition. */
void definition_forget_missing_resources(const struct state *s, struct vm *vm);
/* When an entry has been applied: a VM of which nothing is left gets its next definition. */
void definitions_settle(struct apply *a);
/* The running VM has got what it can of its next definition; left: the rest, NULL: nothing. */
void definition_left(struct vm *vm, const char *left);
/* Fails an update whose agent has refused a new disk, and drops the change unless others are pending with it.
 */
void definition_handle_refused_update(struct apply *a, struct vm *vm, const struct job *j);
int cmd_vm_edit(struct apply *a);
int apply_vm_disks(struct apply *a);

/* placement/host.c */
int apply_vm_host(struct apply *a);
/* Takes the pairs lacks="NODE WHY" of a vm-add. */
int vm_host_added(struct apply *a, struct vm *vm);
/* Discards these nodes' reports of missing features. */
void vm_host_doubt(struct vm *vm, node_set nodes);
/* Whether every active node that may own the VM has reported that it lacks something. */
bool vm_host_nowhere(const struct state *s, const struct vm *vm);
/* D1: it is started there: from now on only nodes with the same files will do. */
void vm_host_starts(struct vm *vm, uint32_t node);
/* Its definition has changed: what it ran on before says nothing. */
void vm_host_renew(struct vm *vm);
/* D1: … nor does what the nodes have said, for it has other disks: they look anew. */
void vm_host_unknown(struct vm *vm);
/* The node is removed. */
void vm_host_forget(struct vm *vm, uint32_t node);

/* apply/volume.c */
int cmd_volume_add(struct apply *a);
int cmd_volume_set(struct apply *a);
/* Records on which node the error occurred that was just stored in v->error. */
void volume_set_error_node(const struct state *s, struct volume *v, uint32_t node);
/* Refuses a volume without files where some are to be made. */
int check_has_files(struct apply *a, const struct volume *v);
/* D5: refuses one that a single node mounts, where all nodes are to find it. */
int check_shared(struct apply *a, const struct volume *v);
int apply_volume_seen(struct apply *a);
/* It was mounted once, and where a start fails since, what has died may still be: that is to be unmounted. */
bool volume_may_linger(const struct state *s, const struct volume *v);
/* What came of a job for it, or that nothing was heard of that in time. */
void volume_result(struct apply *a, const struct job *j);
void volume_job_overdue(struct apply *a, const struct job *j);
/* Whether the volume is there, and whether its locks hold, is to be seen anew on this node. */
void volume_forget(struct volume *v, uint32_t node);

/* apply/fence.c */
int cmd_fence_add(struct apply *a);
int cmd_fence_remove(struct apply *a);
/* The device was tried, and did not work for this reason; "": it did. */
void fence_note(struct apply *a, const char *device, const char *error);
/* "1,2,3" -> a set; 0 when it is not a list of node ids. */
node_set nodes_parse(const char *text);

/* apply/rule.c */
int cmd_rule_add(struct apply *a);
int cmd_rule_remove(struct apply *a);

/* apply/member.c */
int apply_node_address(struct apply *a);
int apply_node_lists(struct apply *a);
int apply_node_forgotten(struct apply *a);
/* Addresses as corosync takes them, one for each link, separated by commas. */
bool address_ok(const char *text);
int apply_quorum_forced(struct apply *a);
int apply_node_given_up(struct apply *a);

uint64_t name_hash(const char *name);

/* A13: how a stored error names the job that failed. */
static inline const char *job_error_name(const struct state *s, const struct job *j)
{
    return WORDING(s, job_noun(j->kind), job_row(j->kind)->word);
}

/* The only ways to change these states: along the rows of transition.h. */
void node_become(struct apply *a, struct node *n, enum node_state st);
void op_become(struct apply *a, struct op *o, enum op_state st);

#endif
