libagents_a_SOURCES += \
	agents/external/remote.c agents/external/remote.h \
	agents/external/remote_pool.c agents/external/remote_pool.h

agents_VirtualMachine_SOURCES += \
	agents/external/arrival.c agents/external/arrival.h \
	agents/external/hand_over.c agents/external/hand_over.h \
	agents/external/take_over.c \
	agents/external/target_host.c
EXTRA_DIST += agents/external/README.md
