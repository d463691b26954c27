/* store_path.h - recognizes the images of backups and replicas by their paths. */
#ifndef CLUSTERD_COMMON_STORE_PATH_H
#define CLUSTERD_COMMON_STORE_PATH_H

/*
 * Whether the VM with this UUID would damage a backup or a replica by writing to the image (D18). Such an
 * image is NAME-UUID/DISK.NUMBER.qcow2, or the logical volume or RBD image vm-NAME-DISK-UUID.mTIME-NUMBER
 * (agents/replica/file-formats.md). A VM's own devices end in a much larger NUMBER, or have no TIME. The
 * exception is the VM's own replica, because the VM runs from it after a failover.
 */
bool store_path_is_forbidden(const char *path, const char *vm_uuid);

#endif
