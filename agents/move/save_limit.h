/* save_limit.h - the time that a save may spend on writing the VM's memory. */
#ifndef CLUSTERD_AGENTS_SAVE_LIMIT_H
#define CLUSTERD_AGENTS_SAVE_LIMIT_H

#include "base/job.h"

/* Returns the deadline for writing the memory, in monotonic_ms() time. The rest of the action's time is kept
 * for QEMU's exit and for syncing the file. */
long save_limit_deadline(virDomainPtr dom);

/* Runs a save like job_run_watched(). Aborts it early if the storage is too slow to finish by
 * `until`, so that the guest is not paused in vain. */
enum job_end save_limit_run(virDomainPtr dom, const struct job_driver *driver, int (*save)(void *), void *arg,
                            long until);

/* Returns the reason for a result of JOB_TIMED_OUT. */
const char *save_limit_why_aborted(void);

#endif
