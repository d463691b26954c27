libagents_a_SOURCES += \
	agents/volume/block_paths.c agents/volume/block_paths.h \
	agents/volume/block_sysfs.c agents/volume/block_sysfs.h \
	agents/volume/ceph_blocklist.c agents/volume/ceph_blocklist.h \
	agents/volume/ceph_tool.c agents/volume/ceph_tool.h \
	agents/volume/disk_id.c agents/volume/disk_id.h \
	agents/volume/down_notice.c agents/volume/down_notice.h \
	agents/volume/drbd.c agents/volume/drbd.h \
	agents/volume/imagelock.c agents/volume/imagelock.h \
	agents/volume/lvm.c agents/volume/lvm.h \
	agents/volume/mount_client.c agents/volume/mount_client.h \
	agents/volume/mounts.c agents/volume/mounts.h \
	agents/volume/nfs_release.c agents/volume/nfs_release.h \
	agents/volume/nfs_reply.c agents/volume/nfs_reply.h \
	agents/volume/placeholder_file.c agents/volume/placeholder_file.h \
	agents/volume/server.c agents/volume/server.h \
	agents/volume/volume.c agents/volume/volume.h \
	agents/volume/volume_id.c agents/volume/volume_id.h

agents_SharedVolume_SOURCES += \
	agents/volume/driver.h \
	agents/volume/driver_device.c \
	agents/volume/driver_directory.c \
	agents/volume/driver_exclusive.c \
	agents/volume/driver_network.c \
	agents/volume/filesystem.c \
	agents/volume/release_locks.c \
	agents/volume/volume_verify.c
EXTRA_DIST += agents/volume/README.md
