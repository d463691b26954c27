agents_VirtualMachine_SOURCES += \
	agents/change/change.c agents/change/change.h \
	agents/change/qcow2_tool.c \
	agents/change/resize.c \
	agents/change/snapshot.c \
	agents/change/snapshot_driver.c agents/change/snapshot_driver.h \
	agents/change/snapshot_tree.c agents/change/snapshot_tree.h
