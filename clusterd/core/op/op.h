/*
 * op.h - the interface of operations.
 *
 * Each kind of operation has a file in this directory that exports one driver, named by its row in
 * core/kinds.h. Shared code is in vm.c (checks of VM commands), launch.c (starting a VM) and migrate.c
 * (choosing a target).
 */
#ifndef CLUSTERD_CORE_OP_OP_H
#define CLUSTERD_CORE_OP_OP_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

enum power { POWER_UNKNOWN, POWER_ON, POWER_OFF };

#define RESUME_QUIET 1 /* op->phase of a failback that runs only during quiet_hours */

/* The callbacks of one kind of operation. Those that it does not need are NULL. */
struct op_driver {
    /* ---- run on every node when an event is applied (apply.h); an int result is 0, or the rejection's
     * code ---- */

    /* The command that begins the operation; several kinds may share one. begin() validates and applies
     * it. */
    enum event_kind command;
    int (*begin)(struct apply *a);
    /* Checks specific to this kind of operation, for a command that can begin several kinds. */
    int (*check)(struct apply *a, const struct vm *vm);
    /* Begins an operation that the cluster has decided on (EV_OP_BEGIN). If this is NULL, the generic code
     * for VM operations is used. */
    int (*decided)(struct apply *a);
    /* Called when a scheduled operation has become OPS_RUNNING. `missed` is why it should not run, or
     * NULL. */
    void (*due)(struct apply *a, struct op *o, const char *missed);
    /* Called when an operator cancels the operation. Unless this callback refuses or finishes the
     * operation, the generic cancellation code runs next. */
    int (*cancel)(struct apply *a, struct op *o);
    /* Called if the operation did not reach its goal. `cancelled` is true if an operator cancelled it.
     * Sets the VM's desired state to the actual one, so that the cluster does not retry automatically. */
    void (*undone)(struct vm *vm, bool cancelled);
    /* Called after the operation has finished, with any outcome. */
    void (*ended)(struct apply *a, const struct op *o);
    /* Receives a fence device's answer about the power of node j->to. For POWER_UNKNOWN, `why` is the
     * error. */
    void (*power)(struct apply *a, struct op *o, const struct job *j, enum power said, const char *why);

    /* ---- run on the coordinator (decide.h): emit the next step, or finish the operation ---- */

    void (*next)(struct decide *d, const struct op *o);
    /* Used instead of next() for a VM's operation. It is normally called only once the VM is known to
     * exist on at most one node, in a known state. */
    void (*next_of_vm)(struct decide *d, const struct vm *vm, const struct op *o);
};

#define X(kind, number, driver, ...) extern const struct op_driver driver;
OP_LIST(X)
#undef X

/* Whether the operation was cancelled, or has used up the attempts that its row in kinds.h allows (L2). */
bool op_is_spent(const struct op *o);

/* ---- vm.c: checks shared by VM commands ---- */

/* Returns the VM that the command names. If it does not exist, rejects the command and returns NULL. */
struct vm *require_vm(struct apply *a);
int check_vm_not_busy(struct apply *a, const struct vm *vm);
/* apply/vm.c: the checks of `vm remove` for a VM without an operation, and the removal, which frees vm. */
int check_vm_can_be_removed(struct apply *a, const struct vm *vm);
/* Makes placement ignore the nodes on which operations for a VM with this name have failed. */
void vm_clear_failed_nodes(struct state *s, const struct vm *vm);
void vm_remove_from_cluster(struct state *s, struct vm *vm);
#define STUCK         "live migration is not possible%s: %.250s"
#define WHY_STUCK(vm) (vm)->stuck_live ? " until the VM is restarted" : "", vm_stuck_live(vm)
/* These reject the command, with a reason, if the node accepts no VMs now, or cannot take this VM. */
int check_node_accepts_vms(struct apply *a, uint32_t node);
int check_vm_target_node(struct apply *a, const struct vm *vm, uint32_t node);
/* Rejects placing the VM on a node that has not mounted its exclusive volume v (D5). */
int refuse_vm_bound_to_exclusive_volume(struct apply *a, const struct vm *vm, const struct volume *v);
/* Whether the VM might exist on another node, host or site. It could then not be started again, so it is
 * not shut down (L1). */
bool vm_might_exist_elsewhere(const struct vm *vm);
/* Begins an operation on the VM. Returns NULL after a rejection. */
struct op *vm_begin_op(struct apply *a, struct vm *vm, enum op_kind kind);
/* Clears the VM's earlier failures, so that they do not count against a new operation. */
void vm_reset_failures(struct vm *vm);
/* Sets the desired state to running. */
void vm_set_wanted_running(struct vm *vm);

/* start.c: begins a start operation on node `to` (0: any node). */
int vm_begin_start_op(struct apply *a, struct vm *vm, uint32_t to);
/* Whether the operation is a start that may use only the node that the operator named. That ends if the node
 * goes down during the start, because the VM then fails over like any other. */
bool start_has_named_node(const struct op *o);
void start_handle_lost_node(const struct state *s, const struct vm *vm);

/* save.c: marks the VM as suspended by an operator, if a job's result shows that it was paused through
 * libvirt during a live migration to another site. */
void save_record_operator_suspend(const struct apply *a, struct vm *vm, enum obs_state observed_state);

/* ---- leave.c and arrive.c: the encryption of a migration with an external host ---- */

#define UNENCRYPTED_LEVEL 11

/* Records in the new operation that its command has --unencrypted. */
void external_record_unencrypted(const struct apply *a, struct op *o);
bool external_op_is_unencrypted(const struct op *o); /* `o` may be NULL */
/* Records in the operation, which may be NULL, how its job sends the data. */
void external_record_encryption(const struct apply *a, struct op *o);

/* ---- arrive.c: migration from an external host (H1) ---- */

/* Begins to fetch a VM that was added with `from_uri`. */
int vm_begin_import(struct apply *a, struct vm *vm);
/* Handles `vm remove` while it is unknown where an incoming VM is: the operator confirms that the external
 * host keeps it. Returns true in that case; the VM is then removed once no copy is left in the cluster. */
bool vm_abandon_import(struct apply *a, struct vm *vm);
/* These check that JOB_TAKE_OVER may begin, and apply its result. */
int check_vm_import_job(struct apply *a, const struct vm *vm);
void apply_vm_import_result(struct apply *a, struct vm *vm);

/* ---- leave.c: migration to an external host (H1) ---- */

/* For JOB_HAND_OVER, JOB_ASK and JOB_RELEASE: these check that the job may begin, record its start, and
 * apply its result. */
int check_external_job(struct apply *a, const struct vm *vm);
void external_record_job_start(struct apply *a, struct vm *vm, enum job_kind kind);
void external_apply_job_result(struct apply *a, struct vm *vm, const struct job *j);
/* Schedules the deletion of the old files that the job's result lists under the key "behind" (D3). */
void external_schedule_old_file_deletion(struct apply *a, struct vm *vm);
/* Records that the deletion of the VM's old files was attempted (D3). */
void external_record_files_deleted(struct apply *a, struct vm *vm);
/* Handles `vm remove` for a VM that might be on the external host: cancels its operation, and leaves the
 * VM to that host. */
void external_cancel_op_for_removed_vm(struct apply *a, struct vm *vm);
/* If the VM has no operation and might be on an external host, queries that host again and returns true.
 * Returns false for any other VM. */
bool decide_external_host_query(struct decide *d, const struct vm *vm);

/* ---- launch.c: starting or restoring a VM ---- */

/*
 * Whether the VM can start on the node now, given the limits on simultaneous starts and its start_after
 * setting. If a node crashed during the VM's last start, the VM starts alone, so that another crash can be
 * attributed to it (L1).
 */
bool decide_may_start(const struct decide *d, const struct vm *vm, uint32_t node);
/* Starts or restores the VM on the node if decide_may_start() allows it. Reserves the VM's capacity there
 * in any case. */
void decide_launch_on_node(struct decide *d, const struct vm *vm, uint32_t node, const char *why);
/* Whether the VM is down and cannot be started now, so that no operation should wait for it (L2). */
bool vm_cannot_start_now(const struct decide *d, const struct vm *vm);
/* Decides the next step towards a running VM, for every operation that leaves the VM running. */
void decide_step_to_get_vm_running(struct decide *d, const struct vm *vm, const struct op *o);

/* ---- vm/order.c: start order (start_after) and start limits per volume ---- */

/* Validates `list` as the VM's new start_after setting. Returns 0, or rejects the command. */
int order_check_start_after_list(struct apply *a, const char *vm_name, const char *list);
/* Whether `vm` starts after `other`, directly or not. All calls for one entry must name the same `other`. */
bool order_depends_on(const struct apply *a, const struct vm *vm, const struct vm *other);
/* Counts a cold start of the VM against the start limits of its volumes. */
void order_count_start(struct apply *a, const struct vm *vm);
/* Reverses order_count_start() for a start that left no QEMU running, so that it delays no other VM (L1). */
void order_uncount_start(struct apply *a, const struct vm *vm, const struct job *j);
/* These apply the timers DL_ORDER (a start or stop has waited long enough because of start_after) and
 * DL_BOOT (a volume's time window for counting starts has ended). */
int deadline_expire_start_after_wait(struct apply *a);
int deadline_renew_volume_start_window(struct apply *a);
/* Whether a VM that starts after `first` would wait for it now, provided that a node can take `first`. */
bool order_awaits_dependency(const struct state *s, const struct vm *first);
/* Returns the first VM that this VM must wait for before it starts, or NULL. d is NULL outside a round of
 * decisions. */
const struct vm *order_find_awaited_dependency(const struct state *s, const struct decide *d,
                                               const struct vm *vm);
/* Returns the time until the volume's start limit allows another VM start, or 0 if it allows one now. */
uint32_t order_volume_start_delay_ms(const struct state *s, const struct volume *v);
/* The time window for start limits. A booting guest is assumed to keep its disks busy for this long. */
#define BOOT_MS 20000
/* Returns how many VMs are allowed to start from the volume within BOOT_MS, or 0 if there is no limit. */
uint32_t order_volume_start_limit(const struct state *s, const struct volume *v);
/* Whether a write with this latency lowers or raises that limit, and must therefore be recorded. */
bool order_latency_changes_start_limit(const struct state *s, const struct volume *v, uint64_t latency_ms);
void order_apply_latency(struct apply *a, struct volume *v, uint32_t latency_ms);
/* Counts the VMs that are booting from each volume, at the start of a round of decisions. */
void order_count_booting_vms_per_volume(const struct state *s);
/* These two use that count. The first one applies only while starts_per_volume is set. */
bool order_volume_is_at_start_limit(const struct state *s, const struct volume *v);
const struct volume *order_find_volume_at_start_limit(const struct state *s, const struct vm *vm);
/* order_allows_start() says whether start_after and the volumes' start limits allow the VM to start now.
 * order_reserve_start_on_volumes() counts its start against those limits. order_note_why_start_waits()
 * records what the VM waits for, and returns whether it waits. */
bool order_allows_start(const struct decide *d, const struct vm *vm);
void order_reserve_start_on_volumes(const struct decide *d, const struct vm *vm);
bool order_note_why_start_waits(struct decide *d, const struct vm *vm);
/* Appends a remark to `why` if the VM starts although a VM in its start_after list is not running. */
void order_append_unmet_dependency_note(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* Derives vm->ahead_of and vm->dependents_depth for all VMs. That is due if any VM is outdated. */
void order_inherit_priorities(struct state *s);
bool order_is_outdated(const struct vm *vm);
/* order_priority() returns the VM's priority, which may be inherited. Use it wherever VMs compete;
 * set.priority only says whether a VM restarts. core_apply() must use order_applied_priority() instead.
 * order_append_priority_reason() appends the reason for an inherited priority to `why`. */
#define INHERITED_PRIORITY_LEVEL 11
uint32_t order_priority(const struct vm *vm);
uint32_t order_applied_priority(const struct state *s, const struct vm *vm);
void order_append_priority_reason(const struct vm *vm, char why[TEXT_SIZE]);

/* ---- migrate.c: the method and target of a migration ---- */

/* Applies EV_CMD_VM_MIGRATE. */
int migrate_begin(struct apply *a);
/* migrate_check_vm_can_move() makes the checks of `vm migrate` that do not depend on the target's
 * capacity, and returns the kind of operation in *kind. migrate_record_method() stores the requested mode
 * and method in the operation. */
int migrate_check_vm_can_move(struct apply *a, const struct vm *vm, enum op_kind *kind);
void migrate_record_method(const struct apply *a, struct op *o);
/* How `vm migrate` would move a VM to node `to` (0: any node). The strings are static, or borrowed from
 * the state. */
struct migrate_method {
    enum op_kind kind;
    const char *reason;
    const char *detail; /* appended to the reason */
};
struct migrate_method migrate_choose_method(const struct state *s, const struct vm *vm,
                                            enum migration_mode mode, uint32_t to);
enum migration_mode migrate_requested_mode(const struct event *e);
/* Returns only the kind from migrate_choose_method(). */
enum op_kind migrate_op_kind(const struct state *s, const struct vm *vm, enum migration_mode mode,
                             uint32_t to);
/* Whether the cluster, rather than an operator, began the operation and chose its target. */
bool op_is_automatic(const struct op *o);
/* Whether only o->to is acceptable as the target, as when an operator named it or the VM fails back. */
bool op_has_fixed_target(const struct state *s, const struct op *o);
/* Returns the migration's target if the migration can begin now. Otherwise returns 0, after finishing the
 * operation or recording what it waits for. */
uint32_t choose_migration_target(struct decide *d, const struct vm *vm, const struct op *o, uint32_t from,
                                 char why[TEXT_SIZE]);

/* ---- together.c: VMs that migrate as a group ---- */

/* together_vm_needs_group_move() says whether migrating the VM to `to` (0: any node) requires moving other
 * VMs too. together_begin_group_migration() begins that operation, or joins a running one. */
bool together_vm_needs_group_move(const struct state *s, struct vm *vm, uint32_t to);
int together_begin_group_migration(struct apply *a, struct vm *vm);
/* Returns the unfinished group migration (OP_TOGETHER) that includes the VM, or NULL. */
struct op *together_running_op(const struct state *s, const struct vm *vm);
/* Lists the VMs of a group migration (OP_TOGETHER), beginning with the VM that the command named. Returns
 * their number. */
unsigned together_list_vms(const struct state *s, const struct op *o, struct vm *out[RULE_VMS_MAX]);
/* Whether the VM is in a group migration (OP_TOGETHER) that also moves exclusive volumes. */
bool together_op_moves_volume(const struct state *s, const struct vm *vm);
/* Called when the target of migration `child_op` is unusable. If that migration belongs to a group migration
 * (OP_TOGETHER), all VMs of the group move back without a retry. */
void together_abort_group_migration(const struct state *s, const struct op *child_op);
/* Whether the operation is one VM's migration within a group migration (OP_TOGETHER). */
bool op_is_part_of_group_migration(const struct state *s, const struct op *o);
/* Whether the VM must stay on its source node until the group migration's next attempt, because another VM
 * of the group is not migrating or has failed to. */
bool together_child_op_must_not_start(const struct state *s, const struct vm *vm, const struct op *child_op);
void together_handle_child_op_start(struct op *group_op, struct op *child_op);
void together_handle_child_op_end(struct apply *a, const struct op *child_op, enum op_state st,
                                  const char *error);

/* quick.c: whether the VM could keep running during its save, for at least one target node. */
bool quick_can_save_while_running(const struct decide *d, const struct vm *vm);
/* Whether a target's QEMU is expected to be able to load the VM's state while the source's still exists. */
bool quick_can_overlap(const struct decide *d, const struct vm *vm);
/* fallback.c: returns the setting or option that would turn this live migration into a quick migration
 * after a failure, or NULL. `dirties_too_fast` means that the guest dirties its memory too fast. */
const char *fallback_find_enabling_setting(const struct state *s, const struct vm *vm, const struct op *o,
                                           bool dirties_too_fast);
/* Handles a migration job that failed with the error `error`. Returns true if its operation continues as a
 * quick migration. */
bool fallback_try_quick_migration(struct apply *a, const struct vm *vm, const struct job *j,
                                  const char *error);

/* move.c: assigns a stopped VM to another node. `o` is the VM's OP_MOVE, which fails if no node fits; it
 * is NULL in a drain. `op` is the ID of the operation that the assignment belongs to: that OP_MOVE or the
 * drain. */
void decide_assign(struct decide *d, const struct vm *vm, const struct op *o, uint32_t avoid, uint32_t prefer,
                   uint64_t op);

/* ---- schedule.c: operations that wait for a time ---- */

/* Schedules a new node operation if the command's at_ms is in the future. Returns whether it did. */
bool schedule_op_if_time_given(struct apply *a, struct op *o);
/* Keeps a new node operation queued until the wall clock time at_ms. */
void schedule_op(struct apply *a, struct op *o, int64_t at_ms);
void schedule_list_deadlines(const struct state *s, void (*cb)(void *ctx, const struct deadline *d),
                             void *ctx);
int apply_scheduled_op_timeout(struct apply *a);
void schedule_cancel_for_node(struct apply *a, uint32_t node);

/* ---- drain.c ---- */

/* Puts the node into draining mode on behalf of the running operation o. */
void drain_start(struct apply *a, struct node *n, const struct op *o, bool until_boot);

/* ---- drain_vm.c: how one VM leaves a draining node ---- */

/* Returns how the VM moves according to its own settings, assuming that it can be saved. Returns OP_NONE
 * if it cannot move while it runs. */
enum op_kind vm_preferred_move_kind(const struct decide *d, const struct vm *vm);
/* Like vm_preferred_move_kind(), but also considers whether the drain asks for live or quick migration.
 * Ignores whether any node can take the VM. */
enum op_kind drain_requested_op_kind(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Whether the drain first tries to migrate the VM live, by preference or because it cannot be saved. */
bool drain_moves_live(const struct decide *d, const struct vm *vm, const struct op *drain);
/* These return the operation by which the VM leaves its node, or OP_NONE if it must not move.
 * drain_op_kind_ignoring_deadline() ignores the drain's deadline. */
enum op_kind drain_op_kind_ignoring_deadline(const struct decide *d, const struct vm *vm,
                                             const struct op *drain);
enum op_kind drain_choose_op_kind(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Returns the nodes to which this drain has failed to move the VM, so that they are avoided. Returns the
 * empty set if no other node could take the VM, so that they are tried again. */
node_set drain_failed_targets(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Whether the VM is down for reasons unrelated to this drain, and cannot start on any node. The drain then
 * only reassigns it, like a stopped VM (L2). A VM that the drain itself stopped must run again first (L1). */
bool drain_vm_fails_to_start_anywhere(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Whether the drain is allowed to shut the VM down, to restart it elsewhere or because the host is going
 * down. */
bool drain_may_shut_down(const struct decide *d, const struct vm *vm, const struct op *drain);
/* Whether the VM would not restart automatically after a shutdown. A drain with the option `--blocked
 * shutdown` leaves such a VM running (L1). */
bool vm_would_stay_off_if_stopped(const struct decide *d, const struct vm *vm);
/* Returns how a running VM leaves its node now, and its target in *to. For OP_NONE, `why` has the obstacle,
 * and *obstacle_is_temporary says whether it might be temporary. */
enum op_kind drain_choose_vm_op_and_target(const struct decide *d, const struct vm *vm,
                                           const struct op *drain, uint32_t *to, bool *obstacle_is_temporary,
                                           char why[TEXT_SIZE]);
/* drain_decide_vm_move() decides the VM's next step in a drain. drain_stop_ambiguous_vm() shuts the VM
 * down on a host that is going down, although another node cannot report whether it has a copy. */
void drain_decide_vm_move(struct decide *d, const struct vm *vm, const struct op *drain);
void drain_stop_ambiguous_vm(struct decide *d, const struct vm *vm);
/* Whether the VM blocks the drain until an operator intervenes. If so, d->note says why. */
bool drain_vm_is_blocked(struct decide *d, const struct vm *vm, const struct op *drain);
/* Returns why no kind of migration can move the VM. */
const char *why_vm_cannot_leave_node(const struct decide *d, const struct vm *vm);
/* Whether the operation runs on the node without having a VM there, as a creation or a disk copy does. A
 * drain waits for it. If so, and `why` is not NULL, describes that wait. */
bool drain_waits_for_op(const struct state *s, uint32_t node, const struct op *o, char *why);
/* Whether repeated attempts have failed to determine the VM's state, or to stop a QEMU process that a
 * migration left behind. Operations do not wait for such a VM (L2). */
bool vm_state_stays_unresolved(const struct vm *vm);

/* ---- drain_time.c: drain forecasts ---- */

/* Forecasts how and when each VM will leave its draining node, and stores that in vm->leaves. Called at
 * the start of a round of decisions. */
void drain_update_forecasts(struct decide *d);
/* Adds the VM's forecast to `begin_event`, the event that begins the VM's migration or shutdown in the drain.
 * `begin_event` can be NULL. */
void drain_add_forecast_to_event(struct decide *d, const struct vm *vm, const struct op *drain,
                                 struct event *begin_event);
/* Writes a summary such as "; the drain took 12 s (deadline: 20 s, estimate: 14 s); …", or "" if the drain
 * had no deadline or no forecast. */
void drain_describe_outcome(const struct state *s, const struct op *drain, char out[TEXT_SIZE]);
/* Cancels a queued migration that would miss the drain's deadline, so that a faster method is used.
 * Returns whether it did. */
bool drain_switch_method_for_deadline(struct decide *d, const struct vm *vm, const struct op *migration);

/* In a drain with a deadline, limits the live migration job's time so that a quick migration can still
 * finish in time. */
void drain_limit_migration_time(struct decide *d, const struct vm *vm, const struct op *migration,
                                struct event *job);

/* ---- slots.c: limits on simultaneous migrations ---- */

/* Returns the limit on the node's simultaneous outgoing migrations. Incoming migrations have the same
 * limit. */
uint32_t max_parallel_migrations(const struct state *s, uint32_t node);
/* Counts a new migration against the limits of both nodes (migrations_per_node). Returns false, with the
 * reason in d->note, if either has reached its limit. */
bool take_migration_slot(struct decide *d, uint32_t from, uint32_t to);

/* ---- live_off.c: nodes without live migration ---- */

int cmd_node_set(struct apply *a);
/* Returns the first of the two nodes on which live migration is disabled, or NULL. */
const struct node *live_migration_find_disabled_node(const struct state *s, uint32_t from, uint32_t to);
/* Returns the first of the two nodes that lacks the certificate required by migration_transport=tls, or
 * NULL. */
const struct node *live_migration_find_node_without_tls(const struct state *s, uint32_t from, uint32_t to);
/* Returns the nodes that cannot take part in a live migration, because it is disabled there or because
 * they lack a required TLS certificate. */
node_set live_migration_excluded_nodes(const struct state *s);
/* Writes why the node is in live_migration_excluded_nodes(). */
void live_migration_explain_exclusion(const struct node *n, char why[TEXT_SIZE]);
/* Returns the available nodes to which the node has no route (node/routes.h). */
node_set live_migration_unreachable_nodes(const struct decide *d, uint32_t from);
/* Whether no VM can leave the node by live migration, because this node or all other available nodes are
 * in live_migration_excluded_nodes() or unreachable. */
bool live_migration_has_no_target(const struct decide *d, uint32_t from);
/* Whether the VM would move by live migration, but cannot move to this node because the node is in
 * live_migration_excluded_nodes(). */
bool live_excludes_target(const struct decide *d, const struct vm *vm, uint32_t node);

/* ---- drain_remedy.c ---- */

/* Writes a hint on how to unblock a VM that cannot leave its draining node. Writes "" if the VM can leave,
 * or no remedy is known. */
void drain_suggest_remedy(const struct decide *d, const struct vm *vm, char out[TEXT_SIZE]);
/* Returns the latest operation of this kind that has failed to move the VM in this drain, or NULL. */
const struct op *drain_find_failed_move(const struct decide *d, const struct vm *vm, const struct op *drain,
                                        enum op_kind kind);
bool vm_can_migrate_live_alone(const struct decide *d, const struct vm *vm);

/* ---- resume.c ---- */

/* Lets the node accept VMs again. With keep_homes, the VMs that were drained from it remain eligible for
 * failback. */
void resume_node(const struct apply *a, struct node *n, bool keep_failback_pending);
/* For a drain with --until that is about to start: schedules the node's resume, in place of an earlier one.
 * Invalidates pointers to operations. */
void resume_schedule_end_of_window(struct apply *a, const struct node *n, const struct op *drain);
void resume_cancel_scheduled(struct apply *a, const struct node *n, const char *why);

/* ---- failback.c ---- */

/* Whether any VM has the node as its original node and has not failed back yet. */
bool failback_has_vms(const struct state *s, const struct node *n);
/* Records that the VM went down with the node. */
void failback_record_lost_node(const struct state *s, struct vm *vm, uint32_t node);
/* Whether any VM went down with the node and is now on another. */
bool failback_has_crashed_vms(const struct state *s, const struct node *n);
/* Makes the node the original node of those VMs. */
void failback_include_crashed_vms(struct state *s, const struct node *n);
/* Keeps this failback from trying the VM again (L2). */
void failback_give_up_vm(const struct state *s, struct vm *vm, const struct op *resume);
/* Returns the failback that has yet to move the VM, or NULL. */
const struct op *failback_of_vm(const struct decide *d, const struct vm *vm);
/* Returns why the running VM cannot or should not migrate back, or NULL. */
const char *failback_obstacle(const struct decide *d, const struct vm *vm);
/* Fails the VM's operation if it is a failback's migration that has such an obstacle, and then returns true.
 */
bool failback_fails_blocked_migration(struct decide *d, const struct vm *vm, const struct op *o);
/* Whether an operator has requested a failback to the node, which is running or waits for the quiet hours. */
bool failback_is_pending(const struct state *s, const struct node *n);
/* Whether the operation only reports why its VM cannot fail back. */
bool failback_op_is_refusal(const struct state *s, const struct op *o);
/* Ends the failback once no VM is left to try. It fails if any VM has not returned. */
void failback_decide_end(struct decide *d, const struct op *resume);
/* Begins the node's postponed failback (--failback later) during the quiet hours. */
void failback_decide_deferred_start(struct decide *d, const struct node *n);
/* Decides the VM's next step in a failback. */
void failback_vm(struct decide *d, const struct vm *vm, const struct op *resume);

/* ---- sleep.c: power saving (N7) ---- */

/* Whether the device is a PDU. Its outlet stays on when the host shuts down, so it cannot wake the host. */
bool fence_switches_outlets(const struct fence_device *f);
/* Whether the node has a power fence device or a Wake-on-LAN address. */
bool sleep_can_wake(const struct state *s, const struct node *n);
/* Whether the node is being woken, but its last power-on attempt failed or its boot is overdue. */
bool sleep_wake_is_in_doubt(const struct state *s, const struct node *n);
/* Returns "is asleep to save power" or the like (a static string), or NULL if the node is awake. */
const char *sleep_describe_node(const struct state *s, const struct node *n);
/* Whether the running nodes would keep quorum after spare_nodes failures (at least one). The nodes in
 * `assumed_running` count as running, and those in `assumed_off` do not. */
bool sleep_quorum_would_survive_failures(const struct state *s, node_set assumed_running,
                                         node_set assumed_off);
/* These handle the start and the end of a drain that empties a node to power it off (EVF_SLEEP). */
int sleep_begin_node_drain(struct apply *a);
void sleep_handle_drain_end(struct apply *a, struct node *n, const struct op *drain);
/* Powers the node off once it is drained. */
void sleep_decide_power_off(struct decide *d, const struct node *n);
/* These handle JOB_POWER_OFF, JOB_POWER_ON and JOB_WAKE_ON_LAN. `failure` is NULL if the job has
 * succeeded. */
bool is_power_saving_job(enum job_kind kind);
int sleep_apply_job_start(struct apply *a, enum job_kind kind);
void sleep_handle_job_end(struct apply *a, const struct job *j, const char *failure);
void sleep_handle_node_up(struct apply *a, struct node *n, bool new_boot);
void sleep_list_wake_deadlines(const struct state *s, const struct node *n,
                               void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_wake_retry_timeout(struct apply *a);
/* Applies `node set NODE wake=VALUE`. */
int sleep_set_wake_method(struct apply *a, struct node *n, const char *value);

/* ---- volume_drain.c ---- */

/* Whether the VM's current or pending definition has a file on the volume. */
bool vm_uses_volume(const struct vm *vm, const struct volume *v);
/* Called when a volume drain's request to move a VM's disks is rejected. Stores the reason in vm->error
 * and makes the drain skip the VM, so that it does not retry forever (L2). Returns 0 if it did so, and
 * otherwise the rejection's code. */
int volume_drain_record_vm_refusal(struct apply *a);
/* Called when an operation that a volume drain began for the VM has finished. If the VM still has files on
 * the volume, the drain does not try again to move them. */
void volume_drain_handle_child_op_end(const struct state *s, struct vm *vm, const struct op *child_op,
                                      enum op_state st);

/* ---- storage_next.c: the steps of a storage migration (struct vm_copy) ---- */

/* The op_driver's next_of_vm. */
void storage_decide_migration_step(struct decide *d, const struct vm *vm, const struct op *o);
/* If it is unknown whether the VM's QEMU uses its old or its new disk files, schedules or awaits
 * JOB_SETTLE to find out, and returns true (D2). */
bool storage_decide_disks_in_use_check(struct decide *d, const struct vm *vm);
/* Schedules the cleanup after a storage migration: deleting old files, or copying a stopped VM's firmware
 * state. Returns whether it scheduled a job. */
bool storage_decide_cleanup(struct decide *d, const struct vm *vm);
/* Chooses a node to copy the files in vm->copy or, if `for_deletion` is set, to delete them. The node must
 * have all their volumes. Returns 0 if no node qualifies. */
uint32_t copy_choose_node(const struct decide *d, const struct vm *vm, bool for_deletion);

/* ---- volume_remove.c ---- */

/* If the volume is being removed, counts a failed unmount on this node towards the removal's limit of
 * attempts. */
void volume_record_unmount_failure(struct apply *a, const struct volume *v, uint32_t node);
/* Fails the volume's removal for this reason, and keeps the volume. */
void volume_fail_removal(struct apply *a, struct volume *v, const char *why);
/* Finishes the removal of each volume that is no longer mounted anywhere and has no running job. */
void volumes_finish_removals(struct apply *a);

/* ---- member.c: helpers for adding and removing a node (A9) ---- */

/* Creates the node that the command names, in the unused entry of s->node for its ID, and begins an
 * operation of this kind on it. After a rejection, returns NULL and leaves the entry unused. */
struct node *member_create_node(struct apply *a, enum op_kind kind);
/* Returns the node's unfinished operation if it has this kind, otherwise NULL. n may be NULL. */
struct op *member_find_active_node_op(struct apply *a, const struct node *n, enum op_kind kind);
/* Rejects removing the last node that an 'owners' rule allows for its VM, because the rule's empty set
 * would then mean any node. */
int member_check_removal_against_rules(struct apply *a, const struct node *n);
/* Deletes the node and every reference to it, because its ID may be reused. */
void member_purge_node(struct apply *a, struct node *n);
/* Returns the operation's node once the journal has added it (`being_added` is true) or removed it (false).
 * Returns NULL until then. */
const struct node *member_get_node_once_journal_updated(struct decide *d, const struct op *o,
                                                        bool being_added);

#endif
