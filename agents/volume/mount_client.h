/* mount_client.h - finds the identity under which a file server knows this host (common/storage_client.h). */
#ifndef CLUSTERD_AGENTS_MOUNT_CLIENT_H
#define CLUSTERD_AGENTS_MOUNT_CLIENT_H

#include "common/storage_client.h"

/* Returns false if the file system at `path` is not known to keep a crashed host's locks. May hang on CephFS.
 */
bool mount_client_describe(const char *path, char out[STORAGE_CLIENT_SIZE]);
/* Does not touch the storage. */
bool mount_is_cephfs(const char *path);

#endif
