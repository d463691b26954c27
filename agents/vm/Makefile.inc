libagents_a_SOURCES += \
	agents/vm/cause.c agents/vm/cause.h \
	agents/vm/cpu.c agents/vm/cpu.h \
	agents/vm/device.c agents/vm/device.h \
	agents/vm/inventory.c agents/vm/inventory.h \
	agents/vm/io_error.c agents/vm/io_error.h \
	agents/vm/kept.c agents/vm/kept.h \
	agents/vm/kernlog.c agents/vm/kernlog.h \
	agents/vm/owner.c agents/vm/owner.h \
	agents/vm/places.c agents/vm/places.h \
	agents/vm/tpm.c agents/vm/tpm.h

agents_VirtualMachine_SOURCES += \
	agents/vm/action.c agents/vm/action.h \
	agents/vm/adopt.c \
	agents/vm/clock.c agents/vm/clock.h \
	agents/vm/dump.c \
	agents/vm/firmware.c agents/vm/firmware.h \
	agents/vm/firmware_folder.c agents/vm/firmware_folder.h \
	agents/vm/firmware_move.c agents/vm/firmware_move.h \
	agents/vm/follow.c \
	agents/vm/guests.c \
	agents/vm/images.c agents/vm/images.h \
	agents/vm/lock_disks.c \
	agents/vm/look.c \
	agents/vm/needs.c \
	agents/vm/processors.c \
	agents/vm/rbd_lock.c agents/vm/rbd_lock.h \
	agents/vm/run.c \
	agents/vm/secrets.c agents/vm/secrets.h \
	agents/vm/snapshots.c agents/vm/snapshots.h \
	agents/vm/snapshots_moved.c \
	agents/vm/sync.c \
	agents/vm/update.c \
	agents/vm/validate.c \
	agents/vm/virtual_networks.c agents/vm/virtual_networks.h \
	agents/vm/vm.c agents/vm/vm.h
