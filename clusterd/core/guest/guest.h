/*
 * guest.h - what the cluster does for the software inside its VMs (REQ-F10): guest clusters and their shared
 * disks, application checks, and networks that fail on one host.
 */
#ifndef CLUSTERD_CORE_GUEST_GUEST_H
#define CLUSTERD_CORE_GUEST_GUEST_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

#define GUESTS_LEVEL 7

/* ---- members.c: where the members of a guest cluster run, and how long they may pause ---- */

#define HEARTBEAT_MS     1000 /* the default */
#define HEARTBEAT_MIN_MS 200
#define HEARTBEAT_MAX_MS 600000

/* The VM's `guests` rule; NULL: it has none. */
const struct rule *member_rule(const struct vm *vm);
/* Of these nodes, those with the fewest other members. */
node_set member_emptiest(const struct vm *vm, node_set nodes);
/* The nodes that have no more other members than this one. */
node_set member_no_fuller(const struct vm *vm, uint32_t node);
/* Begins a migration for each rule that has several members on a node, if another node has fewer. */
void members_spread(struct decide *d);

/* The longest pause that QEMU may choose. */
uint32_t member_downtime_ms(const struct rule *r);
/* Why the running VM can migrate to no node within its heartbeat (static storage); NULL: it can. */
const char *member_obstacle(const struct state *s, const struct vm *vm);
/* A paused arrival would exceed the VM's heartbeat; `why` then says what would help. */
bool member_pauses_too_long(const struct state *s, const struct vm *vm, char why[TEXT_SIZE]);
/* A save would make the VM miss heartbeats. */
bool member_must_run(const struct vm *vm);
/* These reject a command that would pause a member for too long. what: "saved". */
int member_check_live(struct apply *a, const struct vm *vm);
int member_check_pause(struct apply *a, const struct vm *vm, const char *what);

/* ---- turn.c: one member at a time migrates or is reset (G1) ---- */

/* The VM is about to be migrated or reset, so the other members wait. */
void turn_take(const struct apply *a, struct vm *vm);
/* The member that the VM must wait for before it is reset; NULL: none. */
const struct vm *turn_delays_reset(const struct vm *vm);
/* The VM's migration may begin. Otherwise it has got a note, or its operation has been ended. */
bool turn_lets_migrate(struct decide *d, const struct vm *vm, const struct op *o);
/* Its node has yet to report that the guest agent answers again. */
bool turn_awaits_agent(const struct vm *vm);
void turn_deadlines(const struct vm *vm, void (*cb)(void *ctx, const struct deadline *d), void *ctx);
int deadline_turn(struct apply *a);

/* ---- shared_disk.c: the exception to S8 ---- */

/* Sets d->shared and d->reserved from the event's keys PREFIXshared and PREFIXreserved. */
void shared_read(const struct event *e, const char *prefix, struct vm_next *d);
bool vm_shares(const struct vm *vm, const char *path);
/* Now, or after a pending edit. */
bool vm_will_share(const struct vm *vm, const char *path);
/* Another VM may be running on one of its shared disks, and is not in its guest cluster. why may be NULL. */
bool shared_is_taken(const struct state *s, const struct vm *vm, char *why);
/* G2: the rule keeps these two of its VMs on different nodes at all times. */
bool rule_separates(const struct rule *r, const struct vm *vm, const struct vm *other);
/* Commands that would let unrelated VMs run on one disk, or use a LUN for both reservations and fencing. */
int shared_check_start(struct apply *a, const struct vm *vm);
int shared_check_definition(struct apply *a, const struct vm *vm, const struct vm_next *d);
int shared_check_rule_removal(struct apply *a, const struct rule *r);
int shared_check_fence(struct apply *a, const struct fence_device *f);

/* ---- app_check.c: application checks (G3) ---- */

int apply_vm_check(struct apply *a);
const char *app_check_key(const struct vm *vm); /* "passed", "failed" or "" */
/* Its check has passed since the VM came to its node. */
bool app_check_passed_here(const struct vm *vm);
/* A fault of its node explains a failed check (static storage); NULL: none is known. */
const char *app_check_host_fault(const struct state *s, const struct vm *vm);
/* Why nothing is done about its failed check (static storage); NULL: on_check_failed applies. */
const char *app_check_excuse(const struct state *s, const struct vm *vm);
void app_checks_decide(struct decide *d);
/* EV_OP_BEGIN with EVF_CHECK: 0, or rejected. */
int app_check_begins(struct apply *a, struct vm *vm);

/* ---- uplink.c: a VM's network has no connection on one node ---- */

int apply_node_uplinks(struct apply *a);
/* Such a list for people: "bridge 'br0', network 'lan'". */
void uplinks_text(const char *list, char out[TEXT_SIZE]);
/* network: as in struct vm. */
bool uplink_is_lost(const struct node *n, const char *network);
/* The first of the VM's networks that has no uplink on the node; NULL: all have one. */
const char *vm_lost_network(const struct state *s, const struct vm *vm, uint32_t node);
/* The nodes that have such a network. */
node_set vm_without_uplink(const struct decide *d, const struct vm *vm);
bool vm_follows_network(const struct state *s, const struct vm *vm);
void uplinks_decide(struct decide *d);

#endif
