/*
 * create.h - the operation that makes a new VM or disk (docs/dev/creation.md).
 *
 * Its one job runs once, on the node that holds the command line. The job's worker commits the result with
 * an ordinary command, such as EV_CMD_VM_ADD, whose `id` names the operation. The operation is
 * not the VM's own (vm->op), so it never delays a start or a recovery.
 */
#ifndef CLUSTERD_CORE_OP_CREATE_H
#define CLUSTERD_CORE_OP_CREATE_H

#include "core/op/op.h"

#define CREATIONS_MAX    64 /* unfinished ones in the cluster */
#define CREATE_COMMITTED 1u /* op->phase: a VM has the new disks */

/* Counts the unfinished creations on the node, or for 0 on all nodes. */
unsigned create_count_unfinished(const struct state *s, uint32_t node);
/* Whether an operation or a VM has this creation_key.id, so that a request with it would be a repetition. */
bool create_knows_key(const struct state *s, const char *id);
/* Returns the operation whose worker has sent the command, or NULL after a rejection. */
struct op *require_running_creation(struct apply *a);
int create_apply_job_start(struct apply *a);
void create_apply_job_result(struct apply *a, const struct job *j);
/* Whether this kind of command can give new disks to a VM. */
bool create_is_commit(enum event_kind kind);
/* Applies such a command, unless it comes from a creation that has ended (D14). */
int create_apply_commit(struct apply *a, int (*command)(struct apply *a));

#endif
