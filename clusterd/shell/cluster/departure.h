/*
 * departure.h - an orderly end of this daemon (N2): what was begun is finished, and its last word is
 * committed. VMs that run keep running.
 */
#ifndef CLUSTERD_SHELL_DEPARTURE_H
#define CLUSTERD_SHELL_DEPARTURE_H

#include "shell/vm/inventory.h"

struct departure {
    struct base *base; /* which says whether it leaves, and by when */
    struct replica *replica;
    struct presence *presence;
    struct lease *lease;
    struct driver *driver;
    struct proposals *proposals;
    struct runs *runs;
    struct inventory *inventory;
    uint64_t last_ms; /* no longer is the next ring waited for */
    uint64_t said_ms; /* "leaving" is not said again before; 0: not said */
    bool may_exit;
};

void departure_begin(struct departure *dp);
void departure_consider(struct departure *dp);
uint64_t departure_next_ms(const struct departure *dp);

#endif
