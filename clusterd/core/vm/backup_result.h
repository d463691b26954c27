/*
 * backup_result.h - the directories that VMs were backed up to, and the last result in each.
 *
 * A VM has a result for each of its last BACKUP_RESULTS_KEPT directories. A directory that holds recovery
 * points stays known to the cluster when its result is displaced, or its VM is removed.
 */
#ifndef CLUSTERD_CORE_VM_BACKUP_RESULT_H
#define CLUSTERD_CORE_VM_BACKUP_RESULT_H

#include "core/state.h"

#define BACKUP_RESULTS_LEVEL 11

struct apply;

/* Copies the VM's results, the latest first, and returns their number. Below BACKUP_RESULTS_LEVEL, only those
 * of backup_to and of the last request are known. */
unsigned backup_results_get(const struct state *s, const struct vm *vm,
                            struct backup_result out[BACKUP_RESULTS_KEPT]);
/* Whether the paths are equal, apart from trailing slashes. */
bool backup_is_same_directory(const char *a, const char *b);

/* Records how a backup has ended. For OPS_DONE, the event describes the recovery point. `directory` may be
 * NULL or empty if it is not known. Returns 0, or rejects the event. */
int backup_result_record(struct apply *a, struct vm *vm, const char *directory, enum op_state state,
                         const char *error);
/* Stores the results that are known below BACKUP_RESULTS_LEVEL, before the level rises. Returns false if
 * memory runs out. */
bool backup_results_adopt(struct state *s, unsigned new_level);
/* Must be called before the VM is removed. */
void backup_results_keep_directories(struct state *s, const struct vm *vm);

#endif
