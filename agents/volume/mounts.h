/*
 * mounts.h - the mounts of this host and their users. Queries read /proc only, because a mounted file system
 * may hang.
 */
#ifndef CLUSTERD_AGENTS_MOUNTS_H
#define CLUSTERD_AGENTS_MOUNTS_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/err.h"

/*
 * Writes path as mountinfo shows it: the folder that it lies in may be reached by a symbolic link. Its last
 * part is not looked at, for what is mounted there may hang. Unchanged when that folder is not there, or out
 * too small.
 */
void mounts_resolve(const char *path, char *out, size_t size);
/* Whether something is mounted at that very path, as mounts_resolve() writes it: 1, 0, or RC_IO. */
int mounts_at(const char *path);
/*
 * Names the processes that have a file, folder or mapping below path, as "NAME (PID), …"; how many there are.
 * They are those of this mount namespace's paths.
 */
size_t mounts_users(const char *path, char *out, size_t size);
/* The same, without the processes for which skip() is true. */
size_t mounts_users_except(const char *path, bool (*skip)(pid_t pid, void *arg), void *arg, char *out,
                           size_t size);

/* ---- network file systems: /etc/fstab and NFS leases ---- */

/* A file system that is reached over the network, and that several hosts may write to at once. */
bool netmount_is(const char *type);

struct netmount {
    char point[PATH_MAX];
    bool is_nfs;
    bool is_ours; /* clusterd mounts it: it has none of the options noauto, bg and x-systemd.automount */
};

/* Finds the innermost entry of an fstab at or above `path`. Returns false unless it needs the network. */
bool netmount_find(const char *fstab, const char *path, struct netmount *out);
/*
 * These two follow the links in `path`, so they can hang with the storage.
 *
 * netmount_check() fails if /etc/fstab has a network file system for `path` that is not mounted. Files that
 * are written there would be lost to the other hosts, and FUSE refuses to mount over them.
 *
 * netmount_try() mounts that file system if it is ours, because a boot gives up if the server boots later.
 * Call netmount_check() afterwards: some mount helpers, such as ceph-fuse's, report success after a failure.
 */
int netmount_check(const char *path, struct err *e);
int netmount_try(const char *path, struct err *e);
/* Like netmount_check(), for local file systems too. */
int mounts_check_fstab(const char *path, struct err *e);
/* For how many seconds the NFS server of what lies at path keeps the locks of a client that has died; 0: it
 * is no NFS 4, or not known. The storage is not touched. */
long netmount_lease(const char *path);

#endif
