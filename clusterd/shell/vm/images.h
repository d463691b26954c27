/*
 * images.h - records the image files of this host's VMs, and detects when one is deleted or replaced (D10,
 * D11).
 *
 * The agent examines a single VM when it arrives or libvirt changes it. In between, one periodic run of
 * the agent compares the files of all local VMs with their records.
 */
#ifndef CLUSTERD_SHELL_IMAGES_H
#define CLUSTERD_SHELL_IMAGES_H

#include "shell/vm/follow.h"
#include "shell/host/probe.h"

struct image_watch {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    const struct follow *follow;
    /* The value of hash_of_reasons_to_recheck_images() when each VM was last examined. */
    struct noted examined;
    uint64_t look_ms;  /* when to look for VMs that are due */
    uint64_t watch_ms; /* when to compare all image files with their records; NEVER without VMs */
};

extern const struct probe images_probe;

/* Call when any agent exits, before its job's result is reported. If a job's agent printed a list of the
 * VM's image files, proposes that list. */
void images_on_agent_done(struct image_watch *im, const struct run *r, const struct run_result *res);
/* Adds the parameter that tells the agent how recent its cached data about other VMs' disks must be. The
 * agent reads those disks again if it last did so before journal entry `min_journal_index` (D10). */
void images_put_cache_validity_param(const struct local_state *r, uint64_t min_journal_index,
                                     struct params *param);

#endif
