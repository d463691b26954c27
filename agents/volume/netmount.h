/*
 * netmount.h - storage that this host mounts over the network: what /etc/fstab has at a path, and what NFS
 * says of it.
 */
#ifndef CLUSTERD_AGENTS_NETMOUNT_H
#define CLUSTERD_AGENTS_NETMOUNT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

/* A file system that is reached over the network, and that several hosts may write to at once. */
bool netmount_is(const char *type);
/*
 * Mounts what /etc/fstab has at path or above it: a boot gives up after a while where the server boots later
 * than this host. RC_OK: it has, or there is nothing to be done: it is mounted, or not for us to mount
 * (noauto, automount), or still tried by the boot itself (bg). It may hang for as long as MOUNT_S says, and a
 * little longer.
 */
int netmount_try(const char *path, struct err *e);
/* The line of an fstab that has to be mounted for path; false: there is none. nfs: it is of that kind. */
bool netmount_due(const char *fstab, const char *path, char *point, size_t size, bool *nfs);
/* For how many seconds the NFS server of what lies at path keeps the locks of a client that has died; 0: it
 * is no NFS 4, or not known. The storage is not touched. */
long netmount_lease(const char *path);

#endif
