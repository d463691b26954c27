/*
 * images.h - records the image files of this host's VMs, and detects when one is deleted or replaced (D10,
 * D11).
 *
 * The agent examines a single VM when it arrives or libvirt changes it, usually in the run that compares it
 * with its definition (follow.h). In between, one periodic run of the agent compares the files of all local
 * VMs with their records.
 */
#ifndef CLUSTERD_SHELL_IMAGES_H
#define CLUSTERD_SHELL_IMAGES_H

#include "shell/vm/follow.h"
#include "shell/vm/other_disks.h"
#include "shell/host/probe.h"

struct image_watch {
    struct base *base;
    struct local_state *local;
    struct proposals *proposals;
    struct runs *runs;
    const struct follow *follow;
    const struct other_disks *other_disks;
    /* The value of hash_of_reasons_to_recheck_images() when each VM was last examined. */
    struct noted examined;
    uint64_t look_ms;     /* when to look for VMs that are due */
    uint64_t watch_ms;    /* when to compare all image files with their records; NEVER without VMs */
    uint64_t watch_index; /* the last applied entry when that was last done */
};

extern const struct probe images_probe;

/* Call when any agent exits, before its job's result is reported. If a job's agent printed a list of the
 * VM's image files, proposes that list. */
void images_on_agent_done(struct image_watch *im, const struct run *r, const struct run_result *res);
/* Makes a comparison examine the VM's images too, if the VM has settled on this node. `list` must live until
 * the run has been started. Call images_on_comparison_done() with its result. */
void images_add_check_to_comparison(struct image_watch *im, struct run *r, const struct vm *vm,
                                    struct run_spec *spec, struct buf *list, struct params *param);
void images_on_comparison_done(struct image_watch *im, const struct run *r, const struct run_result *res);
/* Examines the local VMs that write to this image again, because it is the backing file of another disk. */
void images_recheck_writers(struct image_watch *im, const char *path);

#endif
