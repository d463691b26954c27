/*
 * boot.h - follows a VM from its start or reset until it is ready: until its application check has passed or,
 * without a check, until it runs and its guest agent answers, if it ever has.
 */
#ifndef CLUSTERD_CORE_GUEST_BOOT_H
#define CLUSTERD_CORE_GUEST_BOOT_H

#include "core/apply/apply.h"

#define READY_LEVEL 11

bool vm_is_ready(const struct state *s, const struct vm *vm);
/* Whether start_after and outages need not wait for the VM any longer. This is vm_is_ready(), but ignores a
 * check that has never passed, because it may be mistyped. */
bool vm_counts_as_ready(const struct state *s, const struct vm *vm);
/* Whether vm_counts_as_ready() depends on the VM's check. */
bool boot_check_is_awaited(const struct vm *vm);
bool boot_check_has_passed(const struct vm *vm);
/* Whether a passing check must be reported although the state of the check is already "passed". */
bool boot_needs_check_report(const struct state *s, const struct vm *vm);
/* Returns what a running VM needs to become ready, such as "its guest agent responds" (a static string).
 * Returns NULL if it needs nothing. `awaited_only` ignores a check that has never passed. */
const char *boot_describe_condition(const struct vm *vm, bool awaited_only);

enum boot_basis { BOOT_NOT_OBSERVABLE, BOOT_NOT_MEASURED, BOOT_MEASURED, BOOT_MEASURED_AFTER_CRASH };

struct boot_estimate {
    enum boot_basis basis; /* a boot can be observed with a check or a guest agent */
    uint32_t ms;           /* from the start until the VM is ready; 0 unless it is measured */
};

struct boot_estimate boot_estimate_after_crash(const struct vm *vm);

void boot_record_start(const struct apply *a, struct vm *vm);
void boot_record_reset(const struct apply *a, struct vm *vm);
void boot_record_passed_check(const struct apply *a, struct vm *vm);
void boot_record_first_agent_reply(struct vm *vm);
void boot_record_node_loss(const struct apply *a, struct vm *vm);
/* Ends the boot if the VM has become ready. */
void boot_record_progress(const struct apply *a, struct vm *vm);
/* The VM has lost its last claim. A saved VM continues where it was. */
void boot_record_exit(struct vm *vm);

#endif
