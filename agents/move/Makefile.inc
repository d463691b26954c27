libagents_a_SOURCES += \
	agents/move/channel.c agents/move/channel.h \
	agents/move/converge.c agents/move/converge.h \
	agents/move/growing.c agents/move/growing.h

agents_VirtualMachine_SOURCES += \
	agents/move/copy.c \
	agents/move/copy_disk.c agents/move/copy_disk.h \
	agents/move/copy_files.c agents/move/copy_files.h \
	agents/move/copy_state.c agents/move/copy_state.h \
	agents/move/copying.c agents/move/copying.h \
	agents/move/delete.c \
	agents/move/lanes.c agents/move/lanes.h \
	agents/move/last_cycle.c agents/move/last_cycle.h \
	agents/move/make_disks.c \
	agents/move/media.c \
	agents/move/migrate.c \
	agents/move/mirror.c agents/move/mirror.h \
	agents/move/mirror_disks.c \
	agents/move/mirror_files.c \
	agents/move/mirror_watch.c \
	agents/move/post_copy.c agents/move/post_copy.h \
	agents/move/reach.c agents/move/reach.h \
	agents/move/receive.c agents/move/receive.h \
	agents/move/restore.c \
	agents/move/save.c \
	agents/move/save_files.c agents/move/save_files.h \
	agents/move/share.c agents/move/share.h \
	agents/move/steer.c agents/move/steer.h \
	agents/move/transport.c agents/move/transport.h \
	agents/move/warm.c agents/move/warm.h
