/* crash.h - records a guest's watchdog expiries and panics (common/guest_failure.h). */
#ifndef CLUSTERD_CORE_GUEST_CRASH_H
#define CLUSTERD_CORE_GUEST_CRASH_H

#include "common/guest_failure.h"
#include "core/apply/apply.h"

#define GUEST_FAILURE_LEVEL 11

int apply_guest_failure(struct apply *a);
/* A start, stop or reset ends the run of the guest that has failed. */
void guest_failure_record_job_result(const struct apply *a, struct vm *vm, const struct job *j);
/* Whether the guest's watchdog has paused it, and it has not booted since. */
bool guest_failure_needs_reset(const struct vm *vm);
/* Whether such a guest is running again, and so must be reset now. */
bool failed_guest_was_resumed(const struct vm *vm);
/* Whether the EV_GUEST_FAILURE that has just been applied begins a series. Only that one causes an alert. */
bool guest_failure_is_new(const struct event *e, const struct vm *vm);
void guest_failure_describe_event(const struct event *e, const char *node_name, char *out, size_t size);

#endif
