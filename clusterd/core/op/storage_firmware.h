/*
 * storage_firmware.h - the last part of a running VM's storage migration: its UEFI variables and TPM
 * state.
 *
 * QEMU cannot reopen these files, so the VM needs a new QEMU process (D4). A live migration to another
 * node and back provides one. A save and restore pauses the VM for much longer, so the operator must
 * request it.
 */
#ifndef CLUSTERD_CORE_OP_STORAGE_FIRMWARE_H
#define CLUSTERD_CORE_OP_STORAGE_FIRMWARE_H

#include "core/op/op.h"

/* Bits in op->phase of OP_STORAGE for the steps that have begun. Each step is tried once (L2). */
#define FIRMWARE_SENT     0x100u /* the live migration to another node */
#define FIRMWARE_RETURNED 0x200u /* the live migration back */
#define FIRMWARE_SAVED    0x400u
#define FIRMWARE_COPIED   0x800u  /* the copy while the VM is saved */
#define FIRMWARE_NOTED    0x1000u /* op->why is a note for the operator */

/* Writes a message that says whether the firmware state would now move by live migration, by save and
 * restore, or not at all, and why. */
void storage_firmware_explain_method(const struct decide *d, const struct vm *vm, char why[TEXT_SIZE]);
/* Decides the next step while the VM has a saved state from this operation. Returns false if it has none. */
bool storage_firmware_decide_step_while_saved(struct decide *d, const struct vm *vm, const struct op *o);
/* After the disks have moved, decides the next firmware step or finishes the operation. Returns false if
 * the firmware state needs no step. */
bool storage_firmware_decide_step(struct decide *d, const struct vm *vm, const struct op *o);

/* Records the start of a job of an OP_STORAGE. Returns true once the operation has begun to move the
 * firmware state; the caller must then leave op->to unchanged. */
bool storage_firmware_record_job_start(struct apply *a, struct vm *vm, struct op *o, enum job_kind kind);
void storage_firmware_handle_op_end(struct apply *a, const struct op *o);

#endif
