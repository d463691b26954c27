libagents_a_SOURCES += \
	clusterd/common/hugepages.c \
	agents/vm/cause.c agents/vm/cause.h \
	agents/vm/clock.c agents/vm/clock.h \
	agents/vm/cpu.c agents/vm/cpu.h \
	agents/vm/cpu_cluster.c agents/vm/cpu_cluster.h \
	agents/vm/guest_info.c agents/vm/guest_info.h \
	agents/vm/missing_media.c agents/vm/missing_media.h \
	agents/vm/offers.c agents/vm/offers.h \
	agents/vm/host_checks.c agents/vm/host_checks.h agents/vm/host_query.h \
	agents/vm/check_domains.c agents/vm/check_libvirt.c agents/vm/check_system.c \
	agents/vm/host_dependencies.c agents/vm/host_dependencies.h \
	agents/vm/definition_verdict.c agents/vm/definition_verdict.h \
	agents/vm/disk_defaults.c agents/vm/disk_defaults.h \
	agents/vm/hotplug_disk.c agents/vm/hotplug_disk.h \
	agents/vm/image_marks.c agents/vm/image_marks.h \
	agents/vm/image_watch.c agents/vm/image_watch.h \
	agents/vm/open_images.c agents/vm/open_images.h \
	agents/vm/installer_key.c agents/vm/installer_key.h \
	agents/vm/inventory.c agents/vm/inventory.h \
	agents/vm/left_images.c agents/vm/left_images.h \
	agents/vm/stall.c agents/vm/stall.h \
	agents/vm/rbd_snapshots.c agents/vm/rbd_snapshots.h \
	agents/vm/snapshot_file.c agents/vm/snapshot_file.h \
	agents/vm/snapshot_list.c agents/vm/snapshot_list.h \
	agents/vm/tpm.c agents/vm/tpm.h

agents_VirtualMachine_SOURCES += \
	agents/vm/action.c agents/vm/action.h \
	agents/vm/adopt.c \
	agents/vm/balloon.c agents/vm/balloon.h \
	agents/vm/blockers.c agents/vm/blockers.h \
	agents/vm/start.c agents/vm/start.h \
	agents/vm/start_forecast.c agents/vm/start_forecast.h \
	agents/vm/start_test.c \
	agents/vm/stop.c \
	agents/vm/storage_probe.c agents/vm/storage_probe.h \
	agents/vm/definition.h \
	agents/vm/definition_compare.c \
	agents/vm/definition_rename.c \
	agents/vm/definition_report.c \
	agents/vm/failed_guest.c agents/vm/failed_guest.h \
	agents/vm/firmware.c agents/vm/firmware.h \
	agents/vm/firmware_dir.c agents/vm/firmware_dir.h \
	agents/vm/firmware_kept.c agents/vm/firmware_kept.h \
	agents/vm/app_answer.c agents/vm/app_answer.h agents/vm/app_checks.c \
	agents/vm/guest_exec.c agents/vm/guest_exec.h agents/vm/hook.c \
	agents/vm/guest_writes.c agents/vm/guest_writes.h \
	agents/vm/guests.c \
	agents/vm/load.c \
	agents/vm/images.c agents/vm/images.h \
	agents/vm/lifecycle.c \
	agents/vm/lock_disks.c \
	agents/vm/monitor.c \
	agents/vm/orphans.c agents/vm/orphans.h \
	agents/vm/ownership.c agents/vm/ownership.h \
	agents/vm/reopen.c agents/vm/reopen.h \
	agents/vm/preflight.c \
	agents/vm/processors.c \
	agents/vm/rbd_lock.c agents/vm/rbd_lock.h \
	agents/vm/snapshots.c agents/vm/snapshots.h \
	agents/vm/switches.c agents/vm/switches.h \
	agents/vm/unmarked.c agents/vm/unmarked.h \
	agents/vm/update.c \
	agents/vm/vm.c agents/vm/vm.h

# Preloaded into swtpm, which has no sanitizers.
pkglibexec_PROGRAMS += agents/vm/tpm-sync.so
agents_vm_tpm_sync_so_SOURCES = agents/vm/tpm_sync.c
agents_vm_tpm_sync_so_CFLAGS = $(AM_CFLAGS) -fPIC -fno-sanitize=all
agents_vm_tpm_sync_so_LINK = $(CC) $(CFLAGS) $(LDFLAGS:-no-pie=) -fno-sanitize=all -shared -o $@

EXTRA_DIST += agents/vm/README.md
