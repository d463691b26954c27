/*
 * images.h - records the image files of the VMs on this host, and notices when one is deleted or replaced
 * (D10, D11).
 *
 * The agent examines one VM when it has arrived or libvirt has changed it. In between, one run of the agent
 * compares the files of all VMs here with their records.
 */
#ifndef CLUSTERD_SHELL_IMAGES_H
#define CLUSTERD_SHELL_IMAGES_H

#include "shell/vm/follow.h"
#include "shell/host/probe.h"

struct image_watch {
    struct base *base;
    struct replica *replica;
    struct proposals *proposals;
    struct runs *runs;
    const struct follow *follow;
    struct noted examined; /* the situation in which each VM was last examined */
    uint64_t look_ms;      /* when to find the VMs that are due */
    uint64_t watch_ms;     /* when to compare all files with their records; NEVER: no VM is here */
};

extern const struct probe images_probe;

/* Any agent has ended: proposes the record that it has printed, before the result of its job. */
void images_told(struct image_watch *im, const struct run *r, const struct run_result *res);
/* D10: tells the agent to read other VMs' disks unless it has done so since that journal entry. */
void images_put_time(const struct replica *r, uint64_t since, struct params *param);

#endif
