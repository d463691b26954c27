#ifndef CLUSTERD_CORE_DEFAULT_VOLUME_H
#define CLUSTERD_CORE_DEFAULT_VOLUME_H

#include "core/apply/apply.h"

/* Returns the node's default volume, or else the cluster's, or NULL. Node 0 selects the cluster's. */
const char *default_volume(const struct state *s, uint32_t node);
/* The same for a command that can only create files: replaces an LVM or Ceph volume with
 * first_directory_volume(), if there is one. */
const char *default_volume_for_files(const struct state *s, uint32_t node);
/* Whether the cluster can create disks on the volume, as far as is known yet. */
bool volume_can_create_disks(const struct volume *v);
/* Validates a change of the setting from `old_name` to `new_name`. Returns 0, or rejects the command. */
int default_volume_check_new_value(struct apply *a, const char *old_name, const char *new_name);
/* Applies `node set NODE default_volume=VALUE`. */
int default_volume_set(struct apply *a, struct node *n, const char *value);
/* Clears every setting that names this volume, because the volume is removed. */
void default_volume_clear_references(struct state *s, const char *name);
/* Returns the volume that stores the saved state and firmware state of a VM without files, or NULL. */
const struct volume *first_directory_volume(const struct state *s);
/* D6: replication and `vm create` change an LVM volume group without jobs, so every change to the group takes
 * a file lock on this volume. NULL: only jobs can change the group. */
const struct volume *lvm_lock_volume(const struct state *s, const struct volume *group);

#endif
