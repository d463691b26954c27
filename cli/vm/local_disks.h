/*
 * local_disks.h - `vm add --from NODE VM --storage VOLUME`: moves the VM's host-local disks to a volume,
 * before the VM is added to the cluster.
 */
#ifndef CLI_LOCAL_DISKS_H
#define CLI_LOCAL_DISKS_H

#include "cli.h"

/* Whether the command line asks to move local disks. */
bool local_disks_move_is_requested(const struct cli *c);
/*
 * Moves the VM's host-local disks to the volume given by --storage. *xml is the VM's domain XML, owned by
 * the caller; it is replaced if disks have moved. Returns 0, or the code of the printed error. Even after
 * an error, the VM is still defined in libvirt, with the disks that it currently uses.
 */
int local_disks_move_to_volume(struct cli *c, char **xml, size_t *len);
/* After `vm add --from NODE` was refused: if the VM has local disks, prints the command that moves them. */
void local_disks_print_move_hint(struct cli *c, const char *xml, size_t len);

#endif
