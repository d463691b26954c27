/*
 * bridges.h - watches whether this host has the bridges and libvirt networks that VMs use (REQ-L10).
 *
 * A cheap check by name detects within seconds when one appears or disappears. places.h then checks the
 * affected VMs and reports the result to the cluster.
 */
#ifndef CLUSTERD_SHELL_BRIDGES_H
#define CLUSTERD_SHELL_BRIDGES_H

#include "shell/base/local_state.h"

struct bridges {
    uint64_t look_ms;
    char (*missing)[NAME_SIZE]; /* owned; sorted names of missing networks, such as "bridge:br0" */
    unsigned missings;
};

void bridges_schedule_first_check(struct bridges *b, uint64_t now);
void bridges_fini(struct bridges *b);
/* When a check is due, calls `on_vm_network_change` for each VM whose network has appeared or disappeared
 * since the last check. */
void bridges_detect_changes(struct bridges *b, const struct base *base, const struct state *st,
                            void (*on_vm_network_change)(void *arg, const struct vm *vm), void *arg);
/* Calls cb once for each network that any VM uses, in order of name. */
void bridges_for_each_vm_network(const struct state *st, void (*cb)(void *arg, const char *name), void *arg);
uint64_t bridges_next_wakeup_ms(const struct bridges *b, const struct base *base);

#endif
