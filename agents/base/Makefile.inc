libagents_a_SOURCES += \
	agents/base/bounded.c agents/base/bounded.h \
	agents/base/captures.c agents/base/captures.h \
	agents/base/files.c agents/base/files.h \
	agents/base/freeze.c agents/base/freeze.h \
	agents/base/job.c agents/base/job.h \
	agents/base/meter.c agents/base/meter.h \
	agents/base/ocf.c agents/base/ocf.h \
	agents/base/resident.c agents/base/resident.h \
	agents/base/pause.c agents/base/pause.h \
	agents/base/program.c agents/base/program.h \
	agents/base/qemu.c agents/base/qemu.h \
	agents/base/qmp.c agents/base/qmp.h \
	agents/base/virt.c agents/base/virt.h
