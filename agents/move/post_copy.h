/*
 * post_copy.h - a live migration after its switch to post-copy (C5).
 *
 * The VM runs on the target and fetches the rest of its memory from the source. If the link fails, both QEMUs
 * keep their part and wait, so the migration can be resumed for as long as both exist.
 */
#ifndef CLUSTERD_AGENTS_POST_COPY_H
#define CLUSTERD_AGENTS_POST_COPY_H

#include "move/steer.h"

#define POST_COPY_STALL_MS 300000 /* without a byte; the guest is frozen meanwhile */

/* For struct job_watch, whose arg is a struct steer: no memory has been sent for POST_COPY_STALL_MS, … */
bool post_copy_stalled(void *steer);
/* … and the migration is then paused, because libvirt does not abort one in post-copy. */
void post_copy_pause(void *steer);

/* The flag that resumes a migration. */
unsigned post_copy_resume_flag(void);

/* Whether a libvirt of this version (as virConnectGetLibVersion() reports it) can resume one: since 8.5, but
 * in 11.2 and 11.3 the attempt crashes the target's daemon. */
static inline bool post_copy_version_resumes(unsigned long version)
{
    return version >= 8005000 && (version < 11002000 || version >= 11004000);
}

/*
 * Call it after the migration has failed. Waits until it is worth resuming towards the libvirt at `uri`.
 * False: it is not, or no longer needs it; `why` then has the reason for giving up, if there is one.
 */
bool post_copy_await(struct steer *s, const char *uri, char *why, size_t size);

#endif
