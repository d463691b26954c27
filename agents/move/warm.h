/*
 * warm.h - a warm (live) save: writes a VM's memory to its volume while the guest runs. The target reads
 * the file at the same time (restore.c), so the guest is paused only for the last changes.
 *
 * libvirt does this as a live memory snapshot that stops the VM, which requires a persistent definition.
 * The VM is defined only for the duration of the save, because a definition would let anyone start the VM
 * on this host (S1).
 */
#ifndef CLUSTERD_AGENTS_WARM_H
#define CLUSTERD_AGENTS_WARM_H

#include <libvirt/libvirt.h>
#include <stdbool.h>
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
    long until;      /* deadline, in ocf_now_ms() time */
    /*
     * If the target is loading the memory, this is called as soon as QEMU has exited and the file is
     * complete. That saves time, because libvirt's call does not return until 200 ms after it has
     * signalled QEMU. The callback runs in another thread and must not call libvirt;
     * warm_save_running_vm_memory() waits for it.
     */
    void (*saved)(void);
    /* Results. */
    char why[512];
    bool complete; /* QEMU has exited and the file has all memory, even if libvirtd died afterwards */
    long stopped;  /* ocf_now_ms() when the guest paused; 0: unknown */
    bool summed;   /* `bytes` and `sum` hold the file's size and checksum */
    uint64_t bytes;
    struct hash sum;
};

/* Checks that the VM can be saved live while the target loads it. Returns RC_OK, or RC_REFUSED with the
 * reason. */
int warm_check_live_save_possible(const struct domain *live, struct err *e);
/*
 * Runs the save. On JOB_DONE, QEMU has exited and the file holds all memory. Otherwise, unless w->complete
 * is set, the VM normally still exists, possibly paused.
 */
enum job_end warm_save_running_vm_memory(virDomainPtr dom, const struct domain *live, struct warm *w);
/*
 * Writes the save's status for the target to the progress file `progress_path`:
 * - GROWING_ON: the save begins; call this before warm_save_running_vm_memory();
 * - GROWING_WHOLE: the state st is complete and has its final name;
 * - GROWING_GIVEN_UP: there is no live save, and the target must discard what it has loaded.
 */
void warm_write_save_status(const char *progress_path, enum growing_status status, const struct state *st);

#endif
