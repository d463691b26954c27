/* guest_luns.h - runs `host guest-luns`, which keeps this host's LVM and mdadm away from the VMs' LUNs. */
#ifndef CLUSTERD_SHELL_GUEST_LUNS_H
#define CLUSTERD_SHELL_GUEST_LUNS_H

#include "shell/host/storage_watch.h"

struct guest_luns {
    struct runs *runs;
    struct storage_watch *storage; /* reports the problems */
    uint64_t due_ms;               /* the next run, even if the request is the same */
    uint64_t index, compared_ms;   /* the state that the request was last compared with, and when */
    struct hash request, output;   /* of the last run; zero if it had no disks, or printed nothing */
};

extern const struct probe guest_luns_probe;

#endif
