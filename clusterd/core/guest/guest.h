/*
 * guest.h - support for the software inside VMs (REQ-F10): guest clusters and their shared disks,
 * application checks, and networks that fail on one host.
 */
#ifndef CLUSTERD_CORE_GUEST_GUEST_H
#define CLUSTERD_CORE_GUEST_GUEST_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* ---- members.c: where the members of a guest cluster run, and the limit on their pauses ---- */

#define HEARTBEAT_MS     1000 /* default heartbeat interval of a guest cluster (a `guests` rule) */
#define HEARTBEAT_MIN_MS 200
#define HEARTBEAT_MAX_MS 600000

/* Returns the VM's `guests` rule, or NULL. */
const struct rule *vm_guests_rule(const struct vm *vm);
/* Returns the subset of `nodes` that hosts the fewest other members of the VM's guest cluster. */
node_set member_least_crowded_nodes(const struct vm *vm, node_set nodes);
/* Returns the nodes that host no more other members of the VM's guest cluster than `node` does. */
node_set member_nodes_with_no_more_members_than(const struct vm *vm, uint32_t node);
/* For each guest cluster that has several members on one node, begins migrating one of them if another
 * node has fewer. */
void members_spread_across_nodes(struct decide *d);

/* Returns the downtime limit that QEMU gets for the live migration of a member. */
uint32_t member_max_downtime_ms(const struct rule *r);
/* Whether the VM is known to arrive paused after any live migration (C5). */
bool vm_must_arrive_paused(const struct state *s, const struct vm *vm);
/* Returns why any live migration would make the VM miss a heartbeat (a static string), or NULL. */
const char *member_live_migration_obstacle(const struct state *s, const struct vm *vm);
/* For a migration in which the VM arrives paused and is resumed afterwards: returns true if that pause
 * would exceed its guest cluster's heartbeat. `why` then receives the reason and the remedy. */
bool member_paused_arrival_misses_heartbeat(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* Whether the VM is a running member of a guest cluster, and so would miss heartbeats if it were saved. */
bool member_must_not_pause(const struct vm *vm);
/* These reject a command that would pause a member for too long. `what` names the action in the error
 * message, such as "saved". */
int member_check_live_migration(struct apply *a, const struct vm *vm);
int member_check_pause_allowed(struct apply *a, const struct vm *vm, const char *action_word);

/* ---- turn.c: one member at a time migrates or is reset (G1) ---- */

/* Makes the other members wait, because the VM is about to be migrated or reset. */
void member_take_turn(const struct apply *a, struct vm *vm);
/* Returns the member that the VM must wait for before it is reset, or NULL. */
const struct vm *turn_find_member_delaying_reset(const struct vm *vm);
/* Returns true if the VM's migration is allowed to begin. Otherwise records what it waits for, or fails
 * its operation. */
bool turn_allows_migration(struct decide *d, const struct vm *vm, const struct op *o);
/* Whether the VM's node still has to report that the guest agent responds again. */
bool turn_awaits_guest_agent_reply(const struct vm *vm);
void turn_list_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int apply_member_turn_timeout(struct apply *a);

/* ---- shared_disk.c: disks that several running VMs may use (the exception to S8) ---- */

/* Reads which disks of the definition d are <shareable/>, and which use SCSI reservations, into the bit
 * masks d->shared and d->reserved. The event lists them under the keys "shared" and "reserved", preceded
 * by `key_prefix`. */
void shared_disks_parse(const struct event *e, const char *key_prefix, struct vm_next *definition);
bool vm_shares_disk(const struct vm *vm, const char *path);
/* Whether the VM shares the disk now, or will after a pending edit. */
bool vm_shares_or_will_share_disk(const struct vm *vm, const char *path);
/* Whether a VM outside this VM's guest cluster might be running on one of its shared disks. `why` may be
 * NULL. */
bool shared_disk_has_conflict(const struct state *s, const struct vm *vm, char *why);
/* Whether the rule requires these two of its VMs to be on different nodes at all times (G2). */
bool rule_separates(const struct rule *r, const struct vm *vm, const struct vm *other);
/* These reject commands that would let unrelated VMs run on one disk, or use one LUN for both guest
 * reservations and fencing. */
int shared_disk_check_vm_start(struct apply *a, const struct vm *vm);
int shared_disk_check_vm_definition(struct apply *a, const struct vm *vm,
                                    const struct vm_next *new_definition);
int shared_disk_check_rule_removal(struct apply *a, const struct rule *r);
int shared_disk_check_fence_device(struct apply *a, const struct fence_device *f);

/* ---- app_check.c: application checks (G3) ---- */

int apply_app_check_result(struct apply *a);
const char *app_check_state_name(const struct vm *vm); /* "passed", "failed" or "" */
/* Whether the VM's check has passed since the VM started on, or migrated to, its current node. */
bool app_check_passed_on_current_node(const struct vm *vm);
/* Returns a fault of the VM's node that explains a failed check (a static string), or NULL. */
const char *app_check_find_host_fault(const struct state *s, const struct vm *vm);
/* Returns why a failed check causes no action (a static string), or NULL if on_check_failed applies. */
const char *app_check_why_no_action(const struct state *s, const struct vm *vm);
void app_checks_decide_recovery(struct decide *d);
/* Validates and records the start of a reset or shutdown that is caused by a failed application check
 * (EV_OP_BEGIN with EVF_CHECK). Returns 0, or rejects the event. */
int app_check_begin_recovery(struct apply *a, struct vm *vm);

/* ---- uplink.c: a VM's network has no connection on one node ---- */

int apply_node_uplinks(struct apply *a);
int apply_node_stp(struct apply *a);
/* Returns the first of the VM's networks whose bridge on the node delays a new port because of STP, or NULL.
 */
const char *vm_find_network_with_stp_delay(const struct state *s, const struct vm *vm, uint32_t node);
/* Whether the running VM's move is forced, or necessary because its host shuts down or has lost its storage.
 */
bool vm_move_is_last_resort(const struct decide *d, const struct vm *vm);
/* Returns a network that rules out moving the running VM to the node, because it works where the VM is and
 * has no uplink there. Returns NULL if there is none, or if the move is forced or a last resort. */
const char *vm_find_network_lost_by_move(const struct decide *d, const struct vm *vm, uint32_t to);
/* The same for a live migration in progress, whose target may have lost an uplink since it began. */
bool migration_job_takes_vm_off_network(const struct state *s, const struct vm *vm, const struct job *j);
/* Appends a warning to the reason for choosing the node, if a network of the VM has no uplink there. */
void uplink_warn_if_lost(const struct state *s, const struct vm *vm, uint32_t node, char why[TEXT_SIZE]);
/* Formats a newline-separated list of networks for display, such as "bridge 'br0', network 'lan'". */
void uplinks_format_list(const char *list, char out[TEXT_SIZE]);
/* Whether the node has reported that the VM network has no working physical link. `network` has the form
 * "network:NAME" or "bridge:NAME". */
bool uplink_is_lost(const struct node *n, const char *network);
/* Returns the first of the VM's networks that has no uplink on the node, or NULL. */
const char *vm_find_network_without_uplink(const struct state *s, const struct vm *vm, uint32_t node);
/* Returns the nodes where one of the VM's networks has no uplink. */
node_set vm_nodes_without_uplink(const struct decide *d, const struct vm *vm);
bool vm_moves_on_network_loss(const struct state *s, const struct vm *vm);
void uplinks_decide_migrations(struct decide *d);

#endif
