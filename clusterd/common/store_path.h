/* store_path.h - recognizes the images of backups and replicas by their paths. */
#ifndef CLUSTERD_COMMON_STORE_PATH_H
#define CLUSTERD_COMMON_STORE_PATH_H

#include <stdbool.h>

/*
 * Whether the VM with this UUID would damage a backup or a replica by writing to the image (D18). Such an
 * image is NAME-UUID/DISK.NUMBER.qcow2 (agents/replica/file-formats.md). The exception is the VM's own
 * replica, because the VM runs in that directory after a failover.
 */
bool store_path_is_forbidden(const char *path, const char *vm_uuid);

#endif
