/*
 * lock_wait.h - a VM whose start was refused by a lock on one of its disks (C7).
 *
 * The pauses between its starts grow to ten minutes. Meanwhile the node that met the lock tests it every two
 * seconds (shell/vm/lock_watch.h), and its report ends the pause.
 */
#ifndef CLUSTERD_CORE_LOCK_WAIT_H
#define CLUSTERD_CORE_LOCK_WAIT_H

#include "core/apply/apply.h"

/* The VM may have been running on this node, which is now off or has rebooted. */
void lock_wait_record_lost_node(const struct state *s, struct vm *vm, uint32_t node);
void lock_wait_record_job_result(struct apply *a, struct vm *vm, const struct job *j);
bool vm_waits_for_lock(const struct vm *vm);
/* Whether the locked disk is one that the VM has never run with (last_run.h). The lock is then not its own.
 */
bool vm_lock_is_on_new_disk(const struct state *s, const struct vm *vm);
bool vm_lock_is_watched_by(const struct vm *vm, uint32_t node);
int apply_vm_unlocked(struct apply *a);
/* The lost node that presumably holds the lock, because servers do not name the holder. NULL: none. */
const struct node *vm_lock_holder(const struct state *s, const struct vm *vm);

#endif
