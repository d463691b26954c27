/* impl.h - what the files share that reconstruct recoveries from rows. */
#ifndef CLI_RECOVERIES_IMPL_H
#define CLI_RECOVERIES_IMPL_H

#include "recoveries/recoveries.h"

/* What happens this long after an event is treated as unrelated to it. */
#define LATE_MS 900000

/* A VM's last known state, according to the rows so far. */
struct known_vm {
    char name[NAME_SIZE], starts_on[NAME_SIZE];
    struct recovered *last; /* its entry in its last recovery, or NULL */
    int64_t up_ms;
    bool boots;         /* it runs, but is not ready */
    int64_t settled_ms; /* when it last became ready, or failed to start */
    /* LEGACY: an unexpected stop that is in no recovery yet. */
    int64_t ended_ms;
    char why[RECOVERY_TEXT];
};

struct known_node {
    struct recovery *loss;  /* the last recovery of the whole node since the last gap, or NULL */
    bool was_lost;          /* before it last joined */
    int64_t up_ms, down_ms; /* when it last joined after a boot, and when it was last confirmed off */
    enum recovery_how how;
};

struct recoveries {
    GPtrArray *all;           /* of struct recovery, oldest first; owned */
    GHashTable *vms, *nodes;  /* struct known_vm and struct known_node, by name; owned */
    struct json_object *gaps; /* the events that stand for them */
    bool cut;                 /* the caller has skipped the oldest rows */
    int64_t gap_ms;           /* when the last gap ended, or 0 */
    int64_t shutdown_ms;      /* LEGACY: the last step of a cluster shutdown, or 0 */
};

/* A row of the audit trail. Its strings are never NULL. */
struct row {
    const char *kind, *node, *vm, *why;
    struct json_object *fields; /* see clusterd/shell/consensus/trail_fields.h */
    int64_t ms;
    uint64_t index, op;
    bool tracks_vms; /* vm-change rows say which VMs its entry took down */
};

/* ---- recoveries.c ---- */

const char *row_field(const struct row *e, const char *key, const char *otherwise);
bool row_has_field(const struct row *e, const char *key);
bool row_has_action(const struct row *e, const char *action);
/* Copies a reason without its safety rule numbers. */
void recovery_copy_reason(char out[RECOVERY_TEXT], const char *why);
/* These two create the record if there is none. */
struct known_vm *recoveries_known_vm(struct recoveries *r, const char *name);
struct known_node *recoveries_known_node(struct recoveries *r, const char *name);
/* Adds a recovery that begins with this row. */
struct recovery *recoveries_add(struct recoveries *r, const char *node, const struct row *e);

/* ---- nodes.c ---- */

void nodes_record_row(struct recoveries *r, const struct row *e);
/* Any kind of row can declare nodes off. */
void nodes_record_declared_off(struct recoveries *r, const struct row *e);
void nodes_record_fencing(struct recoveries *r, const struct row *e);
/* Adds a recovery for the row's node, whose failure no other node detected, as after a power outage. */
struct recovery *nodes_add_undetected_loss(struct recoveries *r, const struct row *e);
/* Returns a recovery for VMs whose stop the cluster did not observe, creating it with the reason `why` if
 * needed. VMs of one node that are found stopped at about the same time share a recovery. */
struct recovery *nodes_find_or_add_unseen_stop(struct recoveries *r, const struct row *e, const char *why);

#define STOPPED_WHILE_UNREACHABLE                                                                            \
    "the VMs were no longer running when their node rejoined, probably because it stopped them after "       \
    "losing "                                                                                                \
    "quorum"
#define CAUSE_IS_MISSING "the cause is missing from this node's audit trail; try the command on another node"

/* ---- vms.c ---- */

void vms_record_row(struct recoveries *r, const struct row *e);
/* Returns the VM's entry in the last recovery that it is still down from, or NULL. */
struct recovered *vms_pending(const struct known_vm *vm);
/* Returns the VM's entry in the recovery, and adds it if it is not there. */
struct recovered *vms_add(struct recovery *v, struct known_vm *vm, const char *previous_node);
/* Adds a recovery for a single VM that stopped unexpectedly at the time and on the node of the row. */
struct recovery *vms_add_crash(struct recoveries *r, const struct row *e, const char *why);
/* Adds the VMs that were starting on a lost node to its recovery. */
void vms_add_interrupted_starts(struct recoveries *r, struct recovery *v);
void vms_close(struct known_vm *vm, enum recovered_closed how);

/* ---- steps.c ---- */

/* Returns when the VM was ready, or 0. If nothing waited for its boot, its guest agent's response counts. */
int64_t steps_ready_ms(const struct recovered *p);
/* Adds `chain` and `slowest` to the recovery's JSON object. */
void steps_put_chain_and_slowest(struct json_object *o, const struct recovery *v);

/* ---- old_vms.c: LEGACY ---- */

void old_vms_record_unexpected_stop(struct recoveries *r, const struct row *e);
/* Adds a VM that is being started to the recovery that explains why it was down, if there is one. */
void old_vms_add_started(struct recoveries *r, const struct row *e);
/* The same for a VM that is still down. */
void old_vms_add_waiting(struct recoveries *r, struct known_vm *vm, const char *owner);

#endif
