/*
 * sizes.h - measures the disks and counts the snapshots of the VMs that count against quotas (core/quota.h),
 * one VM at a time, and only after a change.
 */
#ifndef CLUSTERD_SHELL_SIZES_H
#define CLUSTERD_SHELL_SIZES_H

#include "shell/host/probe.h"

struct sizes {
    struct proposals *proposals;
    struct runs *runs;
    char vm[NAME_SIZE]; /* the last one of the current round; empty: no round is in progress */
    uint64_t disks;     /* its quota_hash_disks() */
    bool needs_round;   /* since the last one began */
    uint64_t round_ms;  /* when the next one may begin */
};

extern const struct probe sizes_probe;

#endif
