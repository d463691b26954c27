include tests/unit/journal.inc
include tests/unit/adapters.inc
EXTRA_DIST += tests/unit/shell_command.h
noinst_LIBRARIES += libshellkit.a
libshellkit_a_SOURCES = tests/unit/shell_kit.c tests/unit/shell_kit.h tests/unit/shell_peer.c tests/unit/shell_peer.h \
	tests/unit/shell_vm.c
libshellkit_a_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)

check_PROGRAMS += tests/unit/test_common
tests_unit_test_common_SOURCES = tests/unit/test_common.c cli/request/timestamp.c
tests_unit_test_common_CPPFLAGS = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
tests_unit_test_common_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_common_LDADD = libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_incident
tests_unit_test_incident_SOURCES = tests/unit/test_incident.c
tests_unit_test_incident_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_incident_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_forecast
tests_unit_test_forecast_SOURCES = tests/unit/test_forecast.c
tests_unit_test_forecast_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_forecast_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_backup_schedule
tests_unit_test_backup_schedule_SOURCES = tests/unit/test_backup_schedule.c
tests_unit_test_backup_schedule_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_backup_schedule_LDADD = libservice.a libshell.a $(tests_cli_test_command_LDADD) $(ZSTD_LIBS)

check_PROGRAMS += tests/unit/test_secret
tests_unit_test_secret_SOURCES = tests/unit/test_secret.c
tests_unit_test_secret_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_secret_LDADD = libservice.a libcommon.a $(CMOCKA_LIBS) $(JSON_LIBS)

check_PROGRAMS += tests/unit/test_net_disk
tests_unit_test_net_disk_SOURCES = tests/unit/test_net_disk.c
tests_unit_test_net_disk_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_net_disk_LDADD = libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_guest_address
tests_unit_test_guest_address_SOURCES = tests/unit/test_guest_address.c
tests_unit_test_guest_address_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_guest_address_LDADD = libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_process
tests_unit_test_process_SOURCES = tests/unit/test_process.c
tests_unit_test_process_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_process_LDADD = libjson.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_subnet
tests_unit_test_subnet_SOURCES = tests/unit/test_subnet.c
tests_unit_test_subnet_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_subnet_LDADD = libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_clone
tests_unit_test_clone_SOURCES = tests/unit/test_clone.c
tests_unit_test_clone_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_clone_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_device_addresses
tests_unit_test_device_addresses_SOURCES = tests/unit/test_device_addresses.c
tests_unit_test_device_addresses_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_device_addresses_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_follow
tests_unit_test_follow_SOURCES = tests/unit/test_follow.c
tests_unit_test_follow_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) -DDUMPS='"$(abs_top_srcdir)/tests/unit/follow"'
tests_unit_test_follow_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)
EXTRA_DIST += tests/unit/follow

check_PROGRAMS += tests/unit/test_domain
tests_unit_test_domain_SOURCES = tests/unit/test_domain.c
tests_unit_test_domain_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_domain_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)
check_PROGRAMS += tests/unit/test_adapt
tests_unit_test_adapt_SOURCES = tests/unit/test_adapt.c
tests_unit_test_adapt_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_test_adapt_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_change
tests_unit_test_change_SOURCES = tests/unit/test_change.c
tests_unit_test_change_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_test_change_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_admit
tests_unit_test_admit_SOURCES = tests/unit/test_admit.c
tests_unit_test_admit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_admit_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_canary
tests_unit_test_canary_SOURCES = tests/unit/test_canary.c
tests_unit_test_canary_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_canary_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_needs
tests_unit_test_needs_SOURCES = tests/unit/test_needs.c
tests_unit_test_needs_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_needs_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_features
tests_unit_test_features_SOURCES = tests/unit/test_features.c
tests_unit_test_features_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_features_LDADD = libdomain.a libcommon.a $(CMOCKA_LIBS) $(XML_LIBS)

check_PROGRAMS += tests/unit/test_new_disks
tests_unit_test_new_disks_SOURCES = tests/unit/test_new_disks.c
tests_unit_test_new_disks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_new_disks_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_describe
tests_unit_test_describe_SOURCES = tests/unit/test_describe.c
tests_unit_test_describe_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_describe_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_core
tests_unit_test_core_SOURCES = tests/unit/test_core.c
tests_unit_test_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_core_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_kinds
tests_unit_test_kinds_SOURCES = tests/unit/test_kinds.c
tests_unit_test_kinds_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_kinds_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_vm_forecast
tests_unit_test_vm_forecast_SOURCES = tests/unit/test_vm_forecast.c tests/bench/crowded.c tests/bench/model.c
tests_unit_test_vm_forecast_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_vm_forecast_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_room
tests_unit_test_room_SOURCES = tests/unit/test_room.c tests/bench/crowded.c tests/bench/model.c
tests_unit_test_room_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_room_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_placement
tests_unit_test_placement_SOURCES = tests/unit/test_placement.c
tests_unit_test_placement_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_placement_LDADD = libcore.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell
tests_unit_test_shell_SOURCES = tests/unit/test_shell.c
tests_unit_test_shell_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_leave
tests_unit_test_shell_leave_SOURCES = tests/unit/test_shell_leave.c
tests_unit_test_shell_leave_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_leave_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_jobs
tests_unit_test_shell_jobs_SOURCES = tests/unit/test_shell_jobs.c
tests_unit_test_shell_jobs_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_jobs_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_moves
tests_unit_test_shell_moves_SOURCES = tests/unit/test_shell_moves.c
tests_unit_test_shell_moves_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_moves_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_quorum
tests_unit_test_shell_quorum_SOURCES = tests/unit/test_shell_quorum.c
tests_unit_test_shell_quorum_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_quorum_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_barrier
tests_unit_test_shell_barrier_SOURCES = tests/unit/test_shell_barrier.c
tests_unit_test_shell_barrier_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_barrier_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_force
tests_unit_test_shell_force_SOURCES = tests/unit/test_shell_force.c
tests_unit_test_shell_force_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_force_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_nodes
tests_unit_test_shell_nodes_SOURCES = tests/unit/test_shell_nodes.c
tests_unit_test_shell_nodes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_nodes_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_timers
tests_unit_test_shell_timers_SOURCES = tests/unit/test_shell_timers.c
tests_unit_test_shell_timers_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_timers_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_messages
tests_unit_test_shell_messages_SOURCES = tests/unit/test_shell_messages.c
tests_unit_test_shell_messages_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_messages_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_store
tests_unit_test_shell_store_SOURCES = tests/unit/test_shell_store.c
tests_unit_test_shell_store_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_store_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_digest
tests_unit_test_shell_digest_SOURCES = tests/unit/test_shell_digest.c
tests_unit_test_shell_digest_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_digest_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_fencing
tests_unit_test_shell_fencing_SOURCES = tests/unit/test_shell_fencing.c
tests_unit_test_shell_fencing_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_fencing_LDFLAGS = -Wl,--wrap=journal_witness_status
tests_unit_test_shell_fencing_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_fence_queries
tests_unit_test_shell_fence_queries_SOURCES = tests/unit/test_shell_fence_queries.c
tests_unit_test_shell_fence_queries_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_fence_queries_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_witness
tests_unit_test_witness_SOURCES = tests/unit/test_witness.c
tests_unit_test_witness_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_witness_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_remote
tests_unit_test_shell_remote_SOURCES = tests/unit/test_shell_remote.c
tests_unit_test_shell_remote_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_remote_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_images
tests_unit_test_shell_images_SOURCES = tests/unit/test_shell_images.c
tests_unit_test_shell_images_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_images_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_switches
tests_unit_test_shell_switches_SOURCES = tests/unit/test_shell_switches.c
tests_unit_test_shell_switches_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_switches_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_upgrade
tests_unit_test_shell_upgrade_SOURCES = tests/unit/test_shell_upgrade.c
tests_unit_test_shell_upgrade_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_upgrade_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_address
tests_unit_test_address_SOURCES = tests/unit/test_address.c
tests_unit_test_address_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_address_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_decider
tests_unit_test_shell_decider_SOURCES = tests/unit/test_shell_decider.c
tests_unit_test_shell_decider_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_decider_LDFLAGS = -Wl,--wrap=core_apply,--wrap=core_decide
tests_unit_test_shell_decider_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_looks
tests_unit_test_shell_looks_SOURCES = tests/unit/test_shell_looks.c
tests_unit_test_shell_looks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_looks_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_follow
tests_unit_test_shell_follow_SOURCES = tests/unit/test_shell_follow.c
tests_unit_test_shell_follow_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_follow_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_volumes
tests_unit_test_shell_volumes_SOURCES = tests/unit/test_shell_volumes.c
tests_unit_test_shell_volumes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_volumes_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_host_checks
tests_unit_test_shell_host_checks_SOURCES = tests/unit/test_shell_host_checks.c
tests_unit_test_shell_host_checks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_host_checks_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_start_tests
tests_unit_test_shell_start_tests_SOURCES = tests/unit/test_shell_start_tests.c
tests_unit_test_shell_start_tests_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_start_tests_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_app_checks
tests_unit_test_shell_app_checks_SOURCES = tests/unit/test_shell_app_checks.c
tests_unit_test_shell_app_checks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_app_checks_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_pki
tests_unit_test_pki_SOURCES = tests/unit/test_pki.c
tests_unit_test_pki_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GNUTLS_CFLAGS)
tests_unit_test_pki_LDADD = libpki.a libcommon.a $(CMOCKA_LIBS) $(GNUTLS_LIBS)
check_PROGRAMS += tests/unit/test_shell_arbiter
tests_unit_test_shell_arbiter_SOURCES = tests/unit/test_shell_arbiter.c
tests_unit_test_shell_arbiter_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_arbiter_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_shell_power_off
tests_unit_test_shell_power_off_SOURCES = tests/unit/test_shell_power_off.c
tests_unit_test_shell_power_off_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_power_off_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_watchdog
tests_unit_test_shell_watchdog_SOURCES = tests/unit/test_shell_watchdog.c
tests_unit_test_shell_watchdog_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_watchdog_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_locks
tests_unit_test_shell_locks_SOURCES = tests/unit/test_shell_locks.c
tests_unit_test_shell_locks_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_locks_LDFLAGS = -Wl,--wrap=journal_witness_status
tests_unit_test_shell_locks_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_luns
tests_unit_test_shell_luns_SOURCES = tests/unit/test_shell_luns.c
tests_unit_test_shell_luns_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_luns_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_keep
tests_unit_test_shell_keep_SOURCES = tests/unit/test_shell_keep.c
tests_unit_test_shell_keep_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_keep_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_shell_survivor
tests_unit_test_shell_survivor_SOURCES = tests/unit/test_shell_survivor.c
tests_unit_test_shell_survivor_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_shell_survivor_LDADD = libshellkit.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_snapshot_codec
tests_unit_test_snapshot_codec_SOURCES = tests/unit/test_snapshot_codec.c
tests_unit_test_snapshot_codec_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_snapshot_codec_LDADD = libshell.a libcore.a libcommon.a $(ZSTD_LIBS) $(CMOCKA_LIBS)
