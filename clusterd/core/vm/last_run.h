/*
 * last_run.h - a pending change never keeps a VM down (D16).
 *
 * The pending definition becomes current as soon as the VM is off. The definition that the VM last ran with
 * is kept for as long as it is safe to return to. If an automatic restart cannot use the new definition, it
 * falls back: the old definition becomes current, and the new one is pending again. If that start fails too,
 * the next attempt begins with the new definition.
 */
#ifndef CLUSTERD_CORE_LAST_RUN_H
#define CLUSTERD_CORE_LAST_RUN_H

#include "core/state.h"

struct apply;
struct decide;

/* Returns the pending definition of a running VM if an automatic restart would depend on it. Returns NULL if
 * the restart can use the current definition, at least as a fallback. */
const struct vm_next *vm_restart_definition(const struct vm *vm);
/* Whether the VM is off, and an automatic restart is allowed to use the definition that it last ran with. */
bool vm_may_fall_back(const struct state *s, const struct vm *vm);
/* Whether the definition that the VM last ran with has a disk that other VMs can now take. */
bool last_run_has_released_disk(const struct vm *vm);
/* Returns why the VM cannot return to the definition that it last ran with, or NULL. */
const char *last_run_why_dropped(const struct vm *vm);

/* ---- for definition.c ---- */

/* Updates vm->pending after an entry has changed the VM. */
void last_run_settle(const struct state *s, struct vm *vm);
/* Drops the definitions that have a disk which the entry gave to another VM, or whose volume is gone. */
void last_run_check_released_disks(struct state *s);
/* Whether the pending definition must stay pending although the VM is off. */
bool last_run_stays_current(const struct state *s, const struct vm *vm);
/* Keeps a copy of the current definition, which vm->next is about to replace. */
void last_run_keep(const struct state *s, struct vm *vm);
/* Adds vm->next, an edit of a VM that is off, to the changes that the VM has not run with. */
void last_run_add_edit(struct vm *vm);

/* ---- events ---- */

void last_run_record_job_result(const struct apply *a, struct vm *vm, const struct job *j);
int apply_vm_fallback(struct apply *a);
int cmd_vm_discard(struct apply *a);

/* last_run_decide.c: call after place_plan(). Returns true if a VM falls back. The plan is then outdated, and
 * no VM may be placed by it. */
bool decide_definition_fallbacks(struct decide *d);

#endif
