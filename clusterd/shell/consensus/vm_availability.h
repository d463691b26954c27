/* vm_availability.h - judges from the cluster state whether a VM serves, and how old its copies are. */
#ifndef CLUSTERD_SHELL_VM_AVAILABILITY_H
#define CLUSTERD_SHELL_VM_AVAILABILITY_H

#include "core/state.h"
#include "ports/availability.h"

struct vm_verdict {
    enum availability_state state;
    enum downtime_cause cause;
    const struct claim *claim; /* where the VM runs or ran; may be NULL */
    const char *detail;        /* may be NULL */
    int64_t detection_ms;      /* such a failure is reported this long after its beginning, at the earliest */
};

/* A VM that is starting or booting gets a planned cause, because the state does not say what stopped it. The
 * record then continues the outage in progress, whatever its cause. */
struct vm_verdict vm_availability_judge(const struct state *s, const struct vm *vm);
/* The time of the VM's newest recovery point in any directory, or 0. */
int64_t vm_availability_backup_time(const struct vm *vm);
/* The journal has only a replica's health, so this is an upper limit unless the replica is behind. */
struct copy_age vm_availability_replica_age(const struct state *s, const struct vm *vm);

#endif
