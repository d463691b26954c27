/* new_disks.h - decides whether the disks of an interrupted command can be deleted (D14). */
#ifndef CLUSTERD_CORE_NEW_DISKS_H
#define CLUSTERD_CORE_NEW_DISKS_H

#include "core/state.h"

/* The node on which a command began to create disks. */
struct disk_creator {
    uint32_t node;
    const char *boot;
    uint64_t index; /* of the node's state at that time, when it was online in this boot */
};

/* Whether a VM has the disk in any role, or the VM with this UUID had it when it was removed. */
bool new_disk_is_used(const struct state *s, const char *vm_uuid, const char *path);
/* Whether the creator can no longer write the disks or give them to a VM. On the creator's own host, the
 * caller must know that its processes have exited. */
bool new_disks_creator_has_ended(const struct state *s, const struct disk_creator *creator, uint32_t self);

#endif
