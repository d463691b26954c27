/*
 * warm.h - a warm (live) save: writes a VM's memory to its volume while the guest runs. The target reads
 * the file at the same time (receive.c), so the guest is paused only for the last changes.
 *
 * The source's QEMU stays paused afterwards (memory_stream.h). It is stopped only when the target's QEMU has
 * accepted the state, and can otherwise continue (C6).
 */
#ifndef CLUSTERD_AGENTS_WARM_H
#define CLUSTERD_AGENTS_WARM_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "common/err.h"
#include "common/hash.h"
#include "domain/domain.h"
#include "move/growing.h"
#include "base/job.h"

struct warm {
    const char *file; /* the memory file; must not exist yet */
    bool
        pause_first; /* the guest is paused for the whole save, but the target still reads at the same time */
    uint64_t most;   /* pause the guest once the file exceeds this size */
    long until;      /* deadline, in monotonic_ms() time */
    bool needs_target; /* the save fails unless the target loads it */
    /* Results. */
    char why[512];
    long stopped; /* monotonic_ms() when the guest paused; 0: unknown */
    bool summed;  /* `bytes` and `sum` hold the file's size and checksum */
    uint64_t bytes;
    struct hash sum;
};

/* Checks that the target's QEMU can exist beside the VM's. Returns RC_OK, or RC_REFUSED with the reason. Call
 * this after warm_write_save_status(). */
int warm_check_live_save_possible(const struct domain *live, struct err *e);
/*
 * Runs the save. On JOB_DONE, the file holds all memory, and the VM is paused with its disks closed.
 * Otherwise the VM runs or can be resumed.
 */
enum job_end warm_save_running_vm_memory(virDomainPtr dom, const struct domain *live, struct warm *w);
/* After GROWING_WHOLE, waits until the target's QEMU has loaded the whole state. */
int warm_await_acceptance(struct err *e);
/*
 * Writes the save's status for the target to the progress file `progress_path`:
 * - GROWING_ON: the save begins; call this before warm_save_running_vm_memory();
 * - GROWING_WHOLE: the state st is complete and has its final name;
 * - GROWING_GIVEN_UP: there is no live save, and the target must discard what it has loaded.
 */
void warm_write_save_status(const char *progress_path, enum growing_status status, const struct state *st);

#endif
