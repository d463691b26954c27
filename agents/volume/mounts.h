/*
 * mounts.h - the mounts of this host and their users. Queries read /proc only, because a mounted file system
 * may hang.
 */
#ifndef CLUSTERD_AGENTS_MOUNTS_H
#define CLUSTERD_AGENTS_MOUNTS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/buf.h"
#include "common/err.h"

/*
 * Writes path as mountinfo shows it: the folder that it lies in may be reached by a symbolic link. Its last
 * part is not looked at, for what is mounted there may hang. Unchanged when that folder is not there, or out
 * too small.
 */
void mounts_resolve(const char *path, char *out, size_t size);
/* Appends the text of a mountinfo file and a NUL. RC_OK, RC_IO or RC_NO_MEMORY. */
int mounts_read(const char *mountinfo, struct buf *out);
/* Whether something is mounted at that very path, as mounts_resolve() writes it: 1, 0, or RC_IO. */
int mounts_at(const char *path);
/* The same for the text of a mountinfo file. */
bool mounts_find(const char *mountinfo, const char *path);
struct mount_entry {
    char type[32], options[1024];
};
/* Finds the mount that contains path. Returns false for the root file system. */
bool mounts_find_entry(const char *path, struct mount_entry *out);
/* Undoes the kernel's escapes (\040 for a space) in place. */
void mounts_unescape(char *s);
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
