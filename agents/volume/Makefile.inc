libagents_a_SOURCES += \
	agents/volume/arrivals.c agents/volume/arrivals.h \
	agents/volume/ceph.c agents/volume/ceph.h \
	agents/volume/disk_id.c agents/volume/disk_id.h \
	agents/volume/drbd.c agents/volume/drbd.h \
	agents/volume/imagelock.c agents/volume/imagelock.h \
	agents/volume/luns.c agents/volume/luns.h \
	agents/volume/lvm.c agents/volume/lvm.h \
	agents/volume/lvm_make.c agents/volume/lvm_make.h \
	agents/volume/mounts.c agents/volume/mounts.h \
	agents/volume/netmount.c agents/volume/netmount.h \
	agents/volume/server.c agents/volume/server.h \
	agents/volume/shared.c agents/volume/shared.h \
	agents/volume/volume.c agents/volume/volume.h \
	agents/volume/volume_id.c agents/volume/volume_id.h

agents_SharedVolume_SOURCES += \
	agents/volume/device_volume.c agents/volume/device_volume.h \
	agents/volume/exclusive_volume.c agents/volume/exclusive_volume.h \
	agents/volume/lock_proof.c agents/volume/lock_proof.h \
	agents/volume/network_volume.c agents/volume/network_volume.h \
	agents/volume/volume_verify.c agents/volume/volume_verify.h
