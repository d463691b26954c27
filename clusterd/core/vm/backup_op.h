/*
 * backup_op.h - the records by which backups are listed, awaited and cancelled like operations.
 *
 * They are not in the table of operations, because a VM has one operation at a time, and a backup must delay
 * none.
 */
#ifndef CLUSTERD_CORE_VM_BACKUP_OP_H
#define CLUSTERD_CORE_VM_BACKUP_OP_H

#include "core/state.h"

struct apply;

/* Records a queued backup. Returns 0, or rejects the event. */
int backup_op_begin(struct apply *a, struct vm *vm, enum backup_origin origin, const char *directory);
/* Does nothing if `o` is NULL or has finished. */
void backup_op_finish(const struct apply *a, struct backup_op *o, enum op_state state, const char *error);
/* Returns the unfinished backup that a `backup report` other than "running" is about, or NULL. */
struct backup_op *backup_op_of_report(const struct event *e, const struct vm *vm);
/* Applies an accepted `backup report` with this state. Returns 0, or rejects the event. */
int backup_op_apply_report(struct apply *a, struct vm *vm, const char *state);

/* Returns the backup with this ID and sets *vm, or returns NULL. */
const struct backup_op *backup_op_find(const struct state *s, uint64_t id, const struct vm **vm);
/* Returns a queued or running backup of the VM, a manual one if there are several, or NULL. */
const struct backup_op *backup_op_unfinished(const struct state *s, const struct vm *vm);
/* Unlike o->state, this allows for a node that is lost, and so reports nothing. */
enum op_state backup_op_state(const struct state *s, const struct vm *vm, const struct backup_op *o);

#endif
