/*
 * departure.h - shuts this daemon down cleanly (N2): finishes running jobs, and commits an announcement
 * that it is leaving. Running VMs keep running.
 */
#ifndef CLUSTERD_SHELL_DEPARTURE_H
#define CLUSTERD_SHELL_DEPARTURE_H

#include "shell/vm/inventory.h"

struct departure {
    struct base *base; /* holds the `leaving` flag and its deadline */
    struct local_state *local;
    struct presence *presence;
    struct lease *lease;
    struct driver *driver;
    struct proposals *proposals;
    struct runs *runs;
    struct inventory *inventory;
    /* The latest time to which waiting for a new corosync ring can postpone the shutdown. */
    uint64_t last_ms;
    uint64_t said_ms; /* earliest time to propose the departure event again; 0 if not proposed yet */
    bool may_exit;
};

void departure_begin(struct departure *dp);
void departure_advance_shutdown(struct departure *dp);
uint64_t departure_next_wakeup_ms(const struct departure *dp);

#endif
