libagents_a_SOURCES += \
	agents/move/channel.c agents/move/channel.h \
	agents/move/converge.c agents/move/converge.h \
	agents/move/disk_size.c agents/move/disk_size.h \
	agents/move/growing.c agents/move/growing.h \
	agents/move/memory_stream.c agents/move/memory_stream.h \
	agents/move/method.c agents/move/method.h \
	agents/move/precopy.c agents/move/precopy.h \
	agents/move/save_pace.c agents/move/save_pace.h \
	agents/move/save_watch.c agents/move/save_watch.h \
	agents/move/target.c agents/move/target.h \
	agents/move/target_drivers.c \
	agents/move/tls_handshake.c agents/move/tls_handshake.h \
	agents/move/memory_data.c agents/move/memory_data.h \
	agents/move/transport.c agents/move/transport.h

agents_VirtualMachine_SOURCES += \
	agents/move/block_node.c agents/move/block_node.h \
	agents/move/copy.c \
	agents/move/make_disks.c \
	agents/move/canary.c \
	agents/move/copying.c agents/move/copying.h \
	agents/move/delete.c \
	agents/move/lanes.c agents/move/lanes.h \
	agents/move/last_cycle.c agents/move/last_cycle.h \
	clusterd/common/packet_path.c clusterd/common/packet_path.h \
	agents/move/live_switch.c agents/move/live_switch.h \
	agents/move/media.c agents/move/media.h \
	agents/move/migrate.c \
	agents/move/mirror.c agents/move/mirror.h \
	agents/move/mirror_backing.c \
	agents/move/mirror_bitmap.c \
	agents/move/mirror_disks.c \
	agents/move/mirror_exact.c \
	agents/move/mirror_undo.c \
	agents/move/mirror_watch.c \
	agents/move/pin_image.c agents/move/pin_image.h \
	agents/move/placeholder.h \
	agents/move/placeholder_create.c \
	agents/move/placeholder_plan.c \
	agents/move/receive.c agents/move/receive.h \
	agents/move/relocate.c agents/move/relocate.h \
	agents/move/rescue.c agents/move/rescue.h agents/move/rescue_job.c \
	agents/move/restore.c \
	agents/move/restore_pipe.c agents/move/restore_pipe.h \
	agents/move/reuse.c agents/move/reuse.h \
	agents/move/rom_check.c agents/move/rom_check.h \
	agents/move/route.c agents/move/route.h \
	agents/move/save.c agents/move/save.h \
	agents/move/save_files.c agents/move/save_files.h \
	agents/move/save_limit.c agents/move/save_limit.h \
	agents/move/save_recovery.c \
	agents/move/save_state.c \
	agents/move/tls_rekey.c agents/move/tls_rekey.h \
	agents/move/steer.c agents/move/steer.h \
	agents/move/warm.c agents/move/warm.h
