/*
 * ending.h - what is left of a VM that is gone: the log that libvirt kept of it.
 *
 * libvirt forgets a transient domain with its QEMU. cause.h says why it has ended.
 */
#ifndef CLUSTERD_AGENTS_ENDING_H
#define CLUSTERD_AGENTS_ENDING_H

#include <stdbool.h>
#include <time.h>

#include "base/qemu.h"

#define ENDING_TAIL 65536 /* from a life's end to its beginning, where all of QEMU's arguments stand */

/* The last lines of the log of a domain and when it was written last, in seconds. False when there is none.
 */
bool ending_tail(const char *name, char *out, size_t size, time_t *when);
/* When the life began whose end the log tells, in seconds; 0 when it does not say. */
time_t ending_life_began(const char *log);
/* The UUID of the life whose end the log tells, in lower case; false when it does not say. */
bool ending_uuid(const char *log, char uuid[QEMU_UUID_SIZE]);
/*
 * The UUID of the last life on this host of the domain of that name: by what libvirt keeps of it while it
 * knows it, else by its logs, of which the newest need not go back to the life's beginning. They are looked
 * for under root, that of its QEMU.
 */
bool ending_whose(const char *root, const char *name, char uuid[QEMU_UUID_SIZE]);
/* Whether the life whose end the log tells ended for that reason by libvirt's word: "saved", "migrated". */
bool ending_reason_is(const char *log, const char *reason);
/* The same for the last life on this host of the domain of that name, if its log was written since then. */
bool ending_was(const char *name, const char *reason, time_t since);
/*
 * Whether the last agent's note on the VM, of the time noted, is of a stop that explains its end: in the life
 * that began then, and not long ago. One that was called off, as S2's when the quorum is back, does not
 * explain that the guest's owner shuts it down another day.
 */
bool ending_was_ordered(const char *note, time_t noted, time_t began, time_t ended);
/* When this host has booted: a VM that no agent of ours was at work on has lived since then, if at all. */
time_t ending_boot_time(void);

#endif
