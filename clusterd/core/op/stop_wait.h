/*
 * stop_wait.h - waits for a guest that was asked to shut down and is still writing, as during an update.
 *
 * The wait consists of rounds. Each is an ordinary stop job with EVF_PATIENT, whose agent forces the VM off
 * only if it finds the guest idle. So no job takes longer than stop_timeout_ms, and a deadline that comes up
 * applies from the next round. After the last round the operation fails, and the VM keeps running.
 */
#ifndef CLUSTERD_CORE_OP_STOP_WAIT_H
#define CLUSTERD_CORE_OP_STOP_WAIT_H

#include "core/op/op.h"

/* Of this wait, of a forced stop that replaces a shutdown, and of a forced stop's own timeout. */
#define STOP_WAIT_LEVEL 11

/* ---- deciding ---- */

/* Whether the operation leaves the VM running while its guest writes. */
bool stop_wait_applies(const struct state *s, const struct vm *vm, const struct op *o);
/* Emits and returns the job that asks the guest to shut down. Returns NULL if it has failed the operation
 * instead, because the wait is over, or if memory has run out. */
struct event *stop_wait_decide_shutdown(struct decide *d, const struct vm *vm, const struct op *o,
                                        uint32_t node, const char *why);
/* Whether the guest has outlasted a wait. Only an operator or a deadline stops it then. */
bool stop_wait_is_over(const struct vm *vm);
/* Whether the VM should be stopped, and runs only for that reason. */
bool stop_wait_left_vm_running(const struct vm *vm);
/* Whether the operation is waiting for a writing guest. If so, `out` says that. */
bool stop_wait_describe(const struct state *s, const struct vm *vm, const struct op *o, char out[TEXT_SIZE]);

/* ---- applying ---- */

void stop_wait_record_job(struct vm *vm, const struct job *j);
/* Returns true if the job has only ended a round, which is not a failure. */
bool stop_wait_record_job_result(const struct apply *a, struct vm *vm, const struct job *j);
/* Whether the guest may still power off because it was asked to. That does not change its desired state. */
bool stop_wait_expects_power_off(const struct vm *vm);
void stop_wait_clear(struct vm *vm);

#endif
