/*
 * bridges.h - whether this host has the bridges and libvirt networks that VMs name (REQ-L10).
 *
 * One that comes or goes is seen within seconds, by a look at its name alone. What that means for a VM is
 * looked at by places.h, which tells the cluster.
 */
#ifndef CLUSTERD_SHELL_BRIDGES_H
#define CLUSTERD_SHELL_BRIDGES_H

#include "shell/base/local_state.h"

struct bridges {
    uint64_t look_ms;
    char (*missing)[NAME_SIZE]; /* owned: those that were not there, sorted; as VMs have them */
    unsigned missings;
};

void bridges_begin(struct bridges *b, uint64_t now);
void bridges_fini(struct bridges *b);
/* Calls changed for each VM that names one that has come or gone since the last look. */
void bridges_look(struct bridges *b, const struct base *base, const struct state *st,
                  void (*changed)(void *arg, const struct vm *vm), void *arg);
/* Calls cb once for each network that a VM names, in the order of their names. */
void bridges_each(const struct state *st, void (*cb)(void *arg, const char *name), void *arg);
uint64_t bridges_next_ms(const struct bridges *b, const struct base *base);

#endif
