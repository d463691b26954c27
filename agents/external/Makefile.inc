libagents_a_SOURCES += \
	agents/external/remote.c agents/external/remote.h \
	agents/external/remote_pool.c agents/external/remote_pool.h

agents_VirtualMachine_SOURCES += \
	agents/external/arrival.c agents/external/arrival.h \
	agents/external/data_path.c agents/external/data_path.h \
	agents/external/discard.c agents/external/discard.h \
	agents/external/hand_over.c agents/external/hand_over.h \
	agents/external/remote_volume.c agents/external/remote_volume.h \
	agents/external/share.c agents/external/share.h \
	agents/external/source_host.c agents/external/source_host.h \
	agents/external/ssh_forward.c agents/external/ssh_forward.h \
	agents/external/survey.c \
	agents/external/take_over.c \
	agents/external/target_host.c \
	agents/external/transfer.c agents/external/transfer.h \
	agents/external/transfer_disks.c agents/external/transfer_host.c agents/external/transfer_pool.c
EXTRA_DIST += agents/external/README.md
