/* move_time.h - estimates how long one VM's migration takes and pauses it, from the figures in pace.h. */
#ifndef CLUSTERD_CORE_MOVE_TIME_H
#define CLUSTERD_CORE_MOVE_TIME_H

#include "core/decide/decide.h"

/* Sets the size, the durations and the downtimes in *estimate, for a VM that leaves the node. */
void move_time_estimate(const struct state *s, const struct vm *vm, uint32_t node, bool saves_while_running,
                        struct leaving_vm *estimate);

/* Returns how long a live migration takes if it has the link to itself. `limit` is in bytes per second, or 0.
 */
uint32_t move_time_live_ms(const struct state *s, const struct vm *vm, uint32_t node, uint64_t limit);

/* Returns how long the longer half of a quick migration takes: the save or the restore. */
uint32_t move_time_save_or_restore_ms(const struct state *s, const struct vm *vm, uint32_t node);

/* Returns how long the VM's old QEMU takes to free its memory and exit, or 0 if that is negligible. A VM that
 * arrives paused waits that long (C4, C5). */
uint32_t move_time_exit_ms(const struct state *s, const struct vm *vm);

#endif
