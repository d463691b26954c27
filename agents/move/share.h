/*
 * share.h - what a migration may take of its network: others join it there or end, so clusterd tells that
 * anew while it runs.
 */
#ifndef CLUSTERD_AGENTS_SHARE_H
#define CLUSTERD_AGENTS_SHARE_H

#include <libvirt/libvirt.h>

#include "move/lanes.h"

struct share {
    const struct lanes *lanes; /* of the migration */
    unsigned long mib;         /* a second, as libvirt knows it; 0: as fast as it goes */
};

/* The migration is about to begin, by lanes_now(). What an earlier one has left of a limit counts no more. */
void share_begin(struct share *s, const struct lanes *l, virDomainPtr dom);
/* Passes on what was told since. */
void share_follow(struct share *s, virDomainPtr dom);

#endif
