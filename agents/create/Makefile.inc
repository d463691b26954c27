# New disks for VMs. The program `disks` runs this code for clusterctl.
libagents_a_SOURCES += \
	agents/create/cloud_init.c agents/create/cloud_init.h \
	agents/create/new_disk.c \
	agents/create/new_disks.c agents/create/new_disks.h \
	agents/create/pending.c agents/create/pending.h \
	agents/create/progress.c agents/create/progress.h
