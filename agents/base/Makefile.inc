libagents_a_SOURCES += \
	agents/base/bounded.c agents/base/bounded.h \
	agents/base/ending.c agents/base/ending.h \
	agents/base/files.c agents/base/files.h \
	agents/base/guest_agent.c agents/base/guest_agent.h \
	agents/base/job.c agents/base/job.h \
	agents/base/lock.c agents/base/lock.h \
	agents/base/ocf.c agents/base/ocf.h \
	agents/base/pace.c agents/base/pace.h \
	agents/base/paths.c agents/base/paths.h \
	agents/base/program.c agents/base/program.h \
	agents/base/qemu.c agents/base/qemu.h \
	agents/base/reason.c agents/base/reason.h \
	agents/base/virt.c agents/base/virt.h
