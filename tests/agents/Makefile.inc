# The agents without libvirt: parts and parsers. With it, in a lab: tests/agents/run.
check_PROGRAMS += tests/agents/test_inventory
tests_agents_test_inventory_SOURCES = tests/agents/test_inventory.c tests/agents/folder.c tests/agents/folder.h
tests_agents_test_inventory_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS)
tests_agents_test_inventory_LDFLAGS = -Wl,--wrap=virDomainGetState
tests_agents_test_inventory_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_console_relay
tests_agents_test_console_relay_SOURCES = tests/agents/test_console_relay.c agents/console/relay.c tests/replica/line_kit.c
tests_agents_test_console_relay_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GNUTLS_CFLAGS) -pthread
tests_agents_test_console_relay_LDADD = libpki.a libjson.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(GNUTLS_LIBS)

check_PROGRAMS += tests/agents/test_qemu
tests_agents_test_qemu_SOURCES = tests/agents/test_qemu.c tests/agents/folder.c tests/agents/folder.h
tests_agents_test_qemu_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS)
tests_agents_test_qemu_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_files
tests_agents_test_files_SOURCES = tests/agents/test_files.c tests/agents/folder.c tests/agents/folder.h
tests_agents_test_files_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS)
tests_agents_test_files_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_down_notice
tests_agents_test_down_notice_SOURCES = tests/agents/test_down_notice.c tests/agents/folder.c tests/agents/folder.h
tests_agents_test_down_notice_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_down_notice_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_release
tests_agents_test_release_SOURCES = tests/agents/test_release.c tests/agents/folder.c tests/agents/folder.h
tests_agents_test_release_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_release_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_causes
tests_agents_test_causes_SOURCES = tests/agents/test_causes.c
tests_agents_test_causes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_causes_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_mirror
tests_agents_test_mirror_SOURCES = tests/agents/test_mirror.c tests/agents/shell.h
tests_agents_test_mirror_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_mirror_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_lvm_make
tests_agents_test_lvm_make_SOURCES = tests/agents/test_lvm_make.c tests/agents/shell.h
tests_agents_test_lvm_make_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_lvm_make_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_converge
tests_agents_test_converge_SOURCES = tests/agents/test_converge.c
tests_agents_test_converge_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_converge_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_large_vm
tests_agents_test_large_vm_SOURCES = tests/agents/test_large_vm.c
tests_agents_test_large_vm_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_large_vm_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_save_pace
tests_agents_test_save_pace_SOURCES = tests/agents/test_save_pace.c
tests_agents_test_save_pace_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_save_pace_LDADD = libagents.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_channel
tests_agents_test_channel_SOURCES = tests/agents/test_channel.c
tests_agents_test_channel_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(VIRT_CFLAGS)
tests_agents_test_channel_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

agent_fuzzers = tests/agents/fuzz_state tests/agents/fuzz_kept tests/agents/fuzz_qemu tests/agents/fuzz_drbd \
	tests/agents/fuzz_growing tests/agents/fuzz_volume_id tests/agents/fuzz_rbd_lock tests/agents/fuzz_qcow2 \
	tests/agents/fuzz_guest_info
noinst_PROGRAMS += $(agent_fuzzers)
EXTRA_DIST += tests/agents/run tests/agents/one tests/agents/corpus tests/agents/hosts.py \
	tests/agents/t_contract.py \
	tests/agents/t_copy.py \
	tests/agents/t_firmware.py \
	tests/agents/t_hand_over.py \
	tests/agents/t_marks.py \
	tests/agents/t_migrate.py \
	tests/agents/t_mirror.py \
	tests/agents/t_run.py \
	tests/agents/t_save.py \
	tests/agents/t_take_over.py \
	tests/agents/t_volumes.py \
	tests/agents/t_warm.py
tests_agents_fuzz_state_SOURCES = tests/agents/fuzz_state.c
tests_agents_fuzz_state_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_state_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_state_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libcommon.a $(XML_LIBS) $(XXHASH_LIBS)
tests_agents_fuzz_growing_SOURCES = tests/agents/fuzz_growing.c
tests_agents_fuzz_growing_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_growing_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_growing_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libcommon.a $(XML_LIBS) $(XXHASH_LIBS)
tests_agents_fuzz_qcow2_SOURCES = tests/agents/fuzz_qcow2.c
tests_agents_fuzz_qcow2_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_qcow2_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_qcow2_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a
tests_agents_fuzz_volume_id_SOURCES = tests/agents/fuzz_volume_id.c
tests_agents_fuzz_volume_id_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_volume_id_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_volume_id_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a
tests_agents_fuzz_kept_SOURCES = tests/agents/fuzz_kept.c
tests_agents_fuzz_kept_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_kept_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_kept_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a
tests_agents_fuzz_qemu_SOURCES = tests/agents/fuzz_qemu.c
tests_agents_fuzz_qemu_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_qemu_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_qemu_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a $(XML_LIBS) $(XXHASH_LIBS)
tests_agents_fuzz_guest_info_SOURCES = tests/agents/fuzz_guest_info.c
tests_agents_fuzz_guest_info_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_guest_info_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_guest_info_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS)
tests_agents_fuzz_drbd_SOURCES = tests/agents/fuzz_drbd.c
tests_agents_fuzz_drbd_CFLAGS = $(AM_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_drbd_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_drbd_LDADD = $(FUZZ_MAIN) libagents.a libcommon.a
tests_agents_fuzz_rbd_lock_SOURCES = tests/agents/fuzz_rbd_lock.c agents/vm/rbd_lock.c
tests_agents_fuzz_rbd_lock_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(FUZZ_FLAGS)
tests_agents_fuzz_rbd_lock_LDFLAGS = $(FUZZ_FLAGS)
tests_agents_fuzz_rbd_lock_LDADD = $(FUZZ_MAIN) libagents.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/agents/test_rbd_lock
tests_agents_test_rbd_lock_SOURCES = tests/agents/test_rbd_lock.c tests/agents/shell.h agents/vm/rbd_lock.c
tests_agents_test_rbd_lock_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
tests_agents_test_rbd_lock_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/agents/test_imagelock
tests_agents_test_imagelock_SOURCES = tests/agents/test_imagelock.c
tests_agents_test_imagelock_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_imagelock_LDFLAGS = -Wl,--wrap=fcntl
tests_agents_test_imagelock_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_guest_agent
tests_agents_test_guest_agent_SOURCES = tests/agents/test_guest_agent.c agents/vm/app_answer.c
tests_agents_test_guest_agent_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(VIRT_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_guest_agent_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS) $(VIRT_LIBS) $(JSON_LIBS)

TESTS += tests/agents/drbd tests/agents/fence-passwords tests/agents/processors tests/agents/sources
EXTRA_DIST += tests/agents/drbd tests/agents/fence-passwords tests/agents/processors tests/agents/sources

check_PROGRAMS += tests/agents/test_drill
tests_agents_test_drill_SOURCES = tests/agents/test_drill.c tests/agents/folder.c tests/agents/folder.h \
	agents/host/drill_canary.c agents/host/drill_guest.c agents/host/drill_host.c agents/host/storage_servers.c
tests_agents_test_drill_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_drill_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

host_storage_sources = tests/agents/ceph_replay.h agents/host/storage_ceph.c agents/host/storage_drbd.c \
	agents/host/storage_report.c
check_PROGRAMS += tests/agents/test_host_storage
tests_agents_test_host_storage_SOURCES = tests/agents/test_host_storage.c tests/agents/folder.c tests/agents/folder.h \
	agents/host/storage_servers.c $(host_storage_sources)
tests_agents_test_host_storage_CPPFLAGS = $(AM_CPPFLAGS) -DRECORDINGS='"$(srcdir)/tests/fuzz/corpus/host_storage"'
tests_agents_test_host_storage_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_host_storage_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_host_storage
tests_fuzz_fuzz_host_storage_SOURCES = tests/fuzz/fuzz_host_storage.c $(host_storage_sources)
tests_fuzz_fuzz_host_storage_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_host_storage_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_host_storage_LDADD = $(FUZZ_MAIN) libcommon.a $(JSON_LIBS)

check_PROGRAMS += tests/agents/test_guest_luns
tests_agents_test_guest_luns_SOURCES = tests/agents/test_guest_luns.c agents/host/guest_luns_text.c
tests_agents_test_guest_luns_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_guest_luns_LDADD = $(CMOCKA_LIBS)

noinst_PROGRAMS += tests/fuzz/fuzz_guest_luns
tests_fuzz_fuzz_guest_luns_SOURCES = tests/fuzz/fuzz_guest_luns.c agents/host/guest_luns_text.c
tests_fuzz_fuzz_guest_luns_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(FUZZ_FLAGS)
tests_fuzz_fuzz_guest_luns_LDFLAGS = $(FUZZ_FLAGS)
tests_fuzz_fuzz_guest_luns_LDADD = $(FUZZ_MAIN)

check_PROGRAMS += tests/agents/test_reboot
tests_agents_test_reboot_SOURCES = tests/agents/test_reboot.c agents/host/update_reboot.c
tests_agents_test_reboot_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_reboot_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_update_verify
tests_agents_test_update_verify_SOURCES = tests/agents/test_update_verify.c agents/host/update_verify.c
tests_agents_test_update_verify_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_CTL_PROGRAM='"clusterctl"'
tests_agents_test_update_verify_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_agents_test_update_verify_LDADD = libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS)

TESTS += tests/agents/processes tests/agents/host
EXTRA_DIST += tests/agents/processes tests/agents/host

check_PROGRAMS += tests/agents/test_served
tests_agents_test_served_SOURCES = tests/agents/test_served.c tests/agents/shell.h
tests_agents_test_served_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_agents_test_served_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_places
tests_agents_test_places_SOURCES = tests/agents/test_places.c
tests_agents_test_places_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_places_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

noinst_PROGRAMS += tests/agents/judge_domain
tests_agents_judge_domain_SOURCES = tests/agents/judge_domain.c agents/vm/start_forecast.c
tests_agents_judge_domain_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS)
tests_agents_judge_domain_LDFLAGS = -Wl,--wrap=virGetLastErrorCode,--wrap=cpu_prevents_start
tests_agents_judge_domain_LDADD = libagents.a libdomain.a libcommon.a $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)
TESTS += tests/agents/domain-schema
EXTRA_DIST += tests/agents/domain-schema tests/agents/domain-schema.txt

check_PROGRAMS += tests/agents/test_cpu
tests_agents_test_cpu_SOURCES = tests/agents/test_cpu.c
tests_agents_test_cpu_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_cpu_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/agents/test_copy
tests_agents_test_copy_SOURCES = tests/agents/test_copy.c tests/agents/shell.h
tests_agents_test_copy_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_agents_test_copy_LDFLAGS = -Wl,--wrap=mounts_at,--wrap=image_read_backing_info
tests_agents_test_copy_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_backing_cache
tests_agents_test_backing_cache_SOURCES = tests/agents/test_backing_cache.c tests/agents/shell.h
tests_agents_test_backing_cache_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_backing_cache_LDADD = $(tests_agents_test_chain_LDADD)

check_PROGRAMS += tests/agents/test_chain
tests_agents_test_chain_SOURCES = tests/agents/test_chain.c tests/agents/shell.h
tests_agents_test_chain_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_chain_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_devices
tests_agents_test_devices_SOURCES = tests/agents/test_devices.c
tests_agents_test_devices_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_devices_LDADD = libagents.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/agents/test_disk_lock
tests_agents_test_disk_lock_SOURCES = tests/agents/test_disk_lock.c tests/agents/shell.h
tests_agents_test_disk_lock_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_disk_lock_LDADD = libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS)

check_PROGRAMS += tests/agents/test_untrusted_image
tests_agents_test_untrusted_image_SOURCES = tests/agents/test_untrusted_image.c tests/agents/folder.c tests/agents/folder.h tests/agents/shell.h
tests_agents_test_untrusted_image_CPPFLAGS = $(AM_CPPFLAGS) -DESXI_DELTA='"$(abs_top_srcdir)/tests/agents/esxi-delta"'
EXTRA_DIST += tests/agents/esxi-delta
tests_agents_test_untrusted_image_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_agents_test_untrusted_image_LDADD = libagents.a libdomain.a libcommon.a $(ZLIB_LIBS) $(ZSTD_LIBS) $(CMOCKA_LIBS) $(JSON_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/agents/test_import
tests_agents_test_import_SOURCES = tests/agents/test_import.c tests/agents/folder.c tests/agents/folder.h tests/agents/shell.h \
	tests/agents/vmdk_stream.h
tests_agents_test_import_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) -DSAMPLES='"$(abs_top_srcdir)/tests/fuzz/corpus"'
tests_agents_test_import_LDADD = $(import_libraries) $(CMOCKA_LIBS)

noinst_PROGRAMS += tests/nfs/save_size
tests_nfs_save_size_SOURCES = tests/nfs/save_size.c
tests_nfs_save_size_LDADD = libagents.a libdomain.a libcommon.a $(XXHASH_LIBS) $(JSON_LIBS) $(XML_LIBS)
