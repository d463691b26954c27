/* source_disks.h - compares the disks that a backup reads with those that the VM has. */
#ifndef CLUSTERD_REPLICA_SOURCE_DISKS_H
#define CLUSTERD_REPLICA_SOURCE_DISKS_H

#include "common/shortcomings.h"
#include "replica/send/source.h"

/* Adds to `list` each omitted disk, and whether the history `folder` is on a file system of the VM's. */
int source_disks_add_shortcomings(const struct source *s, const char *folder, char list[SHORTCOMINGS_SIZE],
                                  struct err *e);
/* Whether one of the disks has been unplugged since the running VM was opened. */
bool source_disks_were_unplugged(const struct source *s);

#endif
