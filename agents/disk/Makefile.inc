libagents_a_SOURCES += \
	agents/disk/copy_data.c agents/disk/copy_data.h \
	agents/disk/disk_keeper.c agents/disk/disk_keeper.h \
	agents/disk/disk_lock.c agents/disk/disk_lock.h \
	agents/disk/image.c agents/disk/image.h \
	agents/disk/backing_cache.c agents/disk/backing_cache.h \
	agents/disk/image_length.c agents/disk/image_length.h \
	agents/disk/image_neighbours.c agents/disk/image_neighbours.h \
	agents/disk/image_set.c agents/disk/image_set.h \
	agents/disk/luks.c agents/disk/luks.h \
	agents/disk/untrusted_files.c agents/disk/untrusted_files.h \
	agents/disk/untrusted_image.c agents/disk/untrusted_image.h \
	agents/disk/declared_encoding.c agents/disk/declared_encoding.h \
	agents/disk/vmdk_descriptor.c agents/disk/vmdk_descriptor.h \
	agents/disk/qcow2_walk.c agents/disk/qcow2_walk.h \
	agents/disk/qemu_img.c agents/disk/qemu_img.h \
	agents/disk/rbd_image.c agents/disk/rbd_image.h \
	agents/disk/state.c agents/disk/state.h
