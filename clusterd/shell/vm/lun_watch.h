/*
 * lun_watch.h - runs `host luns` for the block devices of all VMs, and reports changes (core/volume/luns.h).
 *
 * A full round checks every VM once a minute. Quick rounds in between check only the VMs in doubt.
 */
#ifndef CLUSTERD_SHELL_LUN_WATCH_H
#define CLUSTERD_SHELL_LUN_WATCH_H

#include "shell/vm/places.h"

/* A round takes the VMs by name, in as many batches as it needs. */
struct lun_round {
    uint64_t due_ms, began_ms;
    char after[NAME_SIZE]; /* the last VM of the previous batch; empty between rounds */
};

struct lun_watch {
    struct proposals *proposals;
    struct runs *runs;
    struct places *places;
    struct lun_round full, quick;
    bool was_quick; /* the last batch */
};

extern const struct probe lun_watch_probe;

#endif
