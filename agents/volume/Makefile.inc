libagents_a_SOURCES += \
	agents/volume/disk_id.c agents/volume/disk_id.h \
	agents/volume/drbd.c agents/volume/drbd.h \
	agents/volume/imagelock.c agents/volume/imagelock.h \
	agents/volume/lvm.c agents/volume/lvm.h \
	agents/volume/mounts.c agents/volume/mounts.h \
	agents/volume/server.c agents/volume/server.h \
	agents/volume/volume.c agents/volume/volume.h \
	agents/volume/volume_id.c agents/volume/volume_id.h

agents_SharedVolume_SOURCES += \
	agents/volume/device_volume.c agents/volume/device_volume.h \
	agents/volume/exclusive_volume.c agents/volume/exclusive_volume.h \
	agents/volume/lock_proof.c agents/volume/lock_proof.h \
	agents/volume/network_volume.c agents/volume/network_volume.h \
	agents/volume/volume_verify.c agents/volume/volume_verify.h
