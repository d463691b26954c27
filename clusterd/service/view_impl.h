/*
 * view_impl.h - shared by the files that make the documents. view.c calls view_object.c, view_op.c and
 * view_problem.c; all use view_put.c.
 */
#ifndef CLUSTERD_SERVICE_VIEW_IMPL_H
#define CLUSTERD_SERVICE_VIEW_IMPL_H

#include "common/units.h"
#include "core/explain/explain.h"
#include "core/explain/incident.h"
#include "service/problem_list.h"
#include "service/view.h"

#define VM_PROBLEMS_MAX 50 /* then they are counted: the reasons of thousands take long, and say the same */

/* view_put.c: members of an object; all but view_put() want keys that outlive it. Texts are made clean UTF-8;
 * an empty text, 0 as an id or time, is null.
 */
void view_put(struct json_object *o, const char *key, struct json_object *value);
void view_put_int(struct json_object *o, const char *key, uint64_t value);
void view_put_bool(struct json_object *o, const char *key, bool value);
void view_put_text(struct json_object *o, const char *key, const char *value);
void view_put_id(struct json_object *o, const char *key, uint64_t id);
void view_put_time(struct json_object *o, const char *key, int64_t ms);
/* Adds the IN_JSON fields of an object in the order of its table, except those that `o` has already. */
void view_put_fields(const struct view *v, struct json_object *o, const struct object_type *type,
                     const void *object);
struct json_object *view_text(const char *text, size_t len);
/* Returns "a,b" as an array, or NULL for "". */
struct json_object *view_name_list(const char *list);
struct json_object *view_node_name(const struct view *v, uint32_t id);
struct json_object *view_node_names(const struct view *v, node_set set);
/* The nodes that are there, and lack it. */
node_set volume_missing(const struct state *s, const struct volume *vol);
/* "node1, node2" of a set. Returns out. */
const char *view_names_text(const struct view *v, node_set set, char *out, size_t size);
/* Writes a text such as "33 medium, 23 low". Returns out. */
const char *view_count_by_priority(const unsigned count[PRIO_HIGH + 1], char out[TEXT_SIZE]);

/* A disk of the VM lies there. */
bool view_is_on_volume(const struct state *s, const struct vm *vm, const struct volume *vol);
unsigned view_vms_on(const struct state *s, uint32_t node);
/* The nodes that a volume should be on: those whose daemon takes part now. */
node_set view_nodes_online(const struct state *s);

/* view.c: the status with these VMs, which it takes over. */
struct json_object *view_status_of(const struct view *v, struct json_object *vms);

/* The votes that count for this node. Without quorum, the witness is reachable but may have voted elsewhere.
 */
unsigned view_present_votes(const struct view *v, const struct journal_status *j);
/* Returns false if the member is absent, or its daemon or disk keeps it from storing entries. */
bool view_member_can_vote(const struct view *v, const struct journal_peer_status *p);
/* Returns how many of the present votes can be lost without loss of quorum. */
unsigned view_spare_votes(const struct view *v, const struct journal_status *j);

/* view_problem.c: all that is wrong, grouped by cause. The caller frees the list. */
struct problems *view_problems(const struct view *v);

/* serve_explain.c: the text of `explain`, for `node show` and `vm show`. */
struct json_object *view_explain_node(const struct view *v, const struct node *n);
struct json_object *view_explain_vm(const struct view *v, const struct vm *vm);

/* view_problem_node.c */
void view_node_problems(const struct view *v, struct problems *list);
/* Says whether and when an isolated node is fenced. */
void view_describe_isolation(const struct view *v, const struct node *n, char out[TEXT_SIZE]);
/* A blocker for each of these nodes that has not joined since a cold start. */
void view_explain_awaited(const struct view *v, node_set nodes, const struct explanation *e);

/* view_stall.c: operations without progress, as problems and as their number; and of a cancelled operation,
 * what it still waits for. */
void view_stall_problems(const struct view *v, struct problems *list);
unsigned view_stalls(const struct view *v);
void view_put_cancelling(const struct view *v, const struct op *op, struct json_object *o);

/* view_update.c: how far a rolling update is, and with `full` its drains and migrations. */
void view_update(const struct view *v, const struct op *op, struct json_object *o, bool full);
void view_update_problem(const struct view *v, struct problems *list);
/* view_drill.c: the results of the current or last drill. */
struct json_object *view_drill(const struct view *v, const struct op *op);

/* view_shutdown.c: adds to a cluster shutdown's operation what the hosts have reported. */
void view_shutdown(const struct view *v, const struct op *op, struct json_object *o);
/* The same for a host whose state may lack the operation. */
struct json_object *view_shutdown_of_host(const struct view *v);
void view_shutdown_problems(const struct view *v, struct problems *list);

/* view_alert.c */
void view_alert_problems(const struct view *v, struct problems *list);
void view_token_problems(const struct view *v, struct problems *list); /* view_token.c */
/* view_site.c */
void view_replica_problems(const struct view *v, struct problems *list);

/* view_outage.c: what a total loss of the cluster network would do, as a list of groups of nodes. */
struct json_object *view_network_outage(const struct view *v, const struct wiring *wiring);
#define KEEP_HINT "to keep them running: clusterctl option set no_quorum=keep"
#define SECOND_LINK_HINT                                                                                     \
    "add a second corosync link, such as a direct cable: clusterctl cluster link add SUBNET"
#define TIMED_STOP_HINT                                                                                      \
    "raise no_quorum_timeout_ms to twice the outage, use a witness on another network, or " SECOND_LINK_HINT
/* view_incident.c */
void view_put_incident_forecasts(struct json_object *o, const struct view *v, const struct wiring *wiring);
const char *view_effect_key(enum incident_effect effect);
struct unit_text view_whole_seconds(uint32_t ms);
struct json_object *view_wiring(const struct view *v, const struct wiring *wiring);
/* view_quorum.c: nodes that do not reach the witness, though it votes: left alone with half of the votes they
 * stop. */
node_set view_far_from_witness(const struct view *v);
/* What a witness would change, and how to have one. Returns the number of voting nodes; 0: it would change
 * nothing, or there is one. */
unsigned view_witness_advice(const struct view *v, char *text, size_t size, char *hint, size_t hint_size);
/* Reports that a member is missing, so that one more failure would cost quorum. */
void view_spare_vote_problem(const struct view *v, struct problems *list);
/* A11: a half of the votes suffices, for corosync-qnetd chooses one. */
bool view_half_goes_on(const struct view *v);
/* view_spare.c: whether it can be said how many nodes may be lost; the same as members of the cluster; and
 * that they are fewer than spare_nodes. */
bool view_spare(const struct view *v, struct spare *sp);
unsigned view_spare_nodes(const struct view *v, const struct spare *sp); /* also limited by the storage */
void view_put_spare(const struct view *v, const struct journal_status *j, struct json_object *o);
void view_room_problem(const struct view *v, struct problems *list);
void view_spare_zone_problem(const struct view *v, struct problems *list);
void view_spare_problem(const struct view *v, struct problems *list);
/* Reports the VMs that could not restart on another node, or only with an empty drive. */
void view_restart_problems(const struct view *v, struct problems *list);

/* view_together.c: of VMs that move together, who they are; and with `full` how far each is. */
void view_together(const struct view *v, const struct op *op, struct json_object *o, bool full);

/* view_disk_locks.c: each pair of these nodes shares a directory volume whose locks are verified (C7). */
bool view_disk_locks_proven(const struct state *s, node_set nodes);

/* view_problem_volume.c */
/* Whether the volume was in use, and now no online node has access to it. */
bool view_volume_is_unreachable(const struct state *s, const struct volume *vol);
/* Whether a VM that has a disk on the volume is paused against its desired state while the volume is full. */
bool view_vm_is_paused_by_full_volume(const struct vm *vm, const struct volume *vol);
void view_vm_problems(const struct view *v, struct problems *problems);
void view_volume_problems(const struct view *v, struct problems *list);
/* If the node's stalled VMs can leave only by fencing, and something prevents that, returns true with the
 * reason. Always writes the hint for a loss of storage on the node. */
bool view_storage_loss_hint(const struct view *v, const struct node *n, bool is_long, char why[TEXT_SIZE],
                            char hint[TEXT_SIZE]);
void view_lun_problems(const struct view *v, struct problems *list);

/* view_problem_rules.c */
struct rule_violation {
    char text[TEXT_SIZE], hint[TEXT_SIZE];
};
/* Returns false if the rule holds, or will hold once the current migrations have finished. Must not be called
 * between core_waits_new() and core_waits_free(). */
bool view_find_rule_violation(const struct state *s, const struct rule *r, struct rule_violation *out);
void view_rule_problems(const struct view *v, struct problems *list);

/* view_problem_images.c */
void view_image_problems(const struct view *v, struct problems *list);
/* D10: it is wanted running, and its images are why it does not. */
bool view_start_is_refused(const struct vm *vm);
/* D11: what its nodes lack is a deleted image, not a file of some hosts. */
bool view_image_is_deleted(const struct vm *vm);

/* view_guest.c */
struct json_object *view_app_check(const struct view *v, const struct vm *vm);
void view_app_check_problem(const struct view *v, const struct vm *vm, struct problems *list);
struct json_object *view_hook(const struct vm *vm);
void view_overdue_hook_problem(const struct vm *vm, struct problems *list);
void view_disk_owner_problems(const struct view *v, struct problems *list);
void view_uplink_problems(const struct view *v, struct problems *list);
/* Returns true if the volume's image locks were verified in both directions between all pairs of these nodes
 * (C5, C7). */
bool volume_locks_verified(const struct volume *vol, node_set online);

#endif
