/*
 * warm.h - a VM's memory is written to its volume while the guest runs, and read at the target at the same
 * time (restore.c): the guest stands still only for the rest.
 *
 * libvirt does that as a snapshot of the memory that ends the VM. For this it wants a definition of its own,
 * which the VM has for no longer than that: with it anybody could start the VM here (S1).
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
    const char *file; /* what is written, and is not there yet */
    uint64_t most;    /* a file that gets larger is not worth it: the guest stands still from then on */
    long until;       /* ocf_now_ms() */
    /*
     * libvirt returns 200 ms after it has signalled QEMU. If the target is loading the memory, this is called
     * as soon as QEMU has exited and the file is complete. It runs in another thread and must not call
     * libvirt; warm_save() waits for it.
     */
    void (*saved)(void);
    /* What came of it: */
    char why[512];
    bool complete; /* QEMU has exited and the file has all memory, even if libvirtd died afterwards */
    long stopped;  /* ocf_now_ms() when the guest did; 0: not known */
    bool summed;   /* … and these are known */
    uint64_t bytes;
    struct hash sum;
};

/* Whether a VM can be saved so, and its target can have it open meanwhile. RC_OK, or RC_REFUSED with the
 * reason. */
int warm_check(const struct domain *live, struct err *e);
/*
 * JOB_DONE: its QEMU has ended, and the file has all of its memory. Else the VM is here as before; it may
 * stand paused.
 */
enum job_end warm_save(virDomainPtr dom, const struct domain *live, struct warm *w);
/*
 * To the target, in the file that `told` names: a save begins (GROWING_ON), before warm_save(); its state is
 * st and has its name (GROWING_WHOLE); or there is none to be read meanwhile, and it ends what it has
 * (GROWING_GIVEN_UP).
 */
void warm_tell(const char *told, enum growing_is is, const struct state *st);

#endif
