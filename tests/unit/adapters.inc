# Unit tests of the adapters.
noinst_LIBRARIES += libstorekit.a
libstorekit_a_SOURCES = tests/unit/store_kit.c tests/unit/store_kit.h
libstorekit_a_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS)
store_tests_ldadd = libstorekit.a libadapters.a libcommon.a $(CMOCKA_LIBS) $(SQLITE_LIBS)
check_PROGRAMS += tests/unit/test_store
tests_unit_test_store_SOURCES = tests/unit/test_store.c
tests_unit_test_store_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS)
tests_unit_test_store_LDADD = $(store_tests_ldadd)
check_PROGRAMS += tests/unit/test_store_damage
tests_unit_test_store_damage_SOURCES = tests/unit/test_store_damage.c
tests_unit_test_store_damage_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS)
tests_unit_test_store_damage_LDADD = $(store_tests_ldadd)
check_PROGRAMS += tests/unit/test_store_io
tests_unit_test_store_io_SOURCES = tests/unit/test_store_io.c
tests_unit_test_store_io_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS)
tests_unit_test_store_io_LDADD = $(store_tests_ldadd)
check_PROGRAMS += tests/unit/test_store_worker
tests_unit_test_store_worker_SOURCES = tests/unit/test_store_worker.c
tests_unit_test_store_worker_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_store_worker_LDADD = $(store_tests_ldadd) $(GLIB_LIBS)
check_PROGRAMS += tests/unit/test_log
tests_unit_test_log_SOURCES = tests/unit/test_log.c
tests_unit_test_log_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_log_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS)
check_PROGRAMS += tests/unit/test_history
tests_unit_test_history_SOURCES = tests/unit/test_history.c
tests_unit_test_history_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(SQLITE_CFLAGS)
tests_unit_test_history_LDADD = $(store_tests_ldadd)
check_PROGRAMS += tests/unit/test_resident
tests_unit_test_resident_SOURCES = tests/unit/test_resident.c agents/base/resident.c
tests_unit_test_resident_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_resident_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)

check_PROGRAMS += tests/unit/test_standby
tests_unit_test_standby_SOURCES = tests/unit/test_standby.c
tests_unit_test_standby_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_standby_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)
EXTRA_tests_unit_test_standby_DEPENDENCIES = agents/fence-keeper$(EXEEXT)

check_PROGRAMS += tests/unit/test_consoles
tests_unit_test_consoles_SOURCES = tests/unit/test_consoles.c
tests_unit_test_consoles_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_consoles_LDADD = libadapters.a libdomain.a libjson.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) \
	$(JSON_LIBS) $(XML_LIBS)
EXTRA_tests_unit_test_consoles_DEPENDENCIES = agents/console/console$(EXEEXT)
check_PROGRAMS += tests/unit/test_runner
tests_unit_test_runner_SOURCES = tests/unit/test_runner.c
tests_unit_test_runner_LDFLAGS = -Wl,--wrap=posix_spawn,--wrap=posix_spawn_file_actions_adddup2 \
	-Wl,--wrap=posix_spawn_file_actions_addclosefrom_np,--wrap=posix_spawn_file_actions_addchdir_np \
	-Wl,--wrap=pipe2,--wrap=memfd_create,--wrap=write,--wrap=flock
tests_unit_test_runner_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_runner_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)
check_PROGRAMS += tests/unit/test_ipc
tests_unit_test_ipc_SOURCES = tests/unit/test_ipc.c
tests_unit_test_ipc_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) $(QB_CFLAGS)
tests_unit_test_ipc_LDADD = libservice.a libjson.a libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) $(JSON_LIBS)
check_PROGRAMS += tests/unit/test_directory
tests_unit_test_directory_SOURCES = tests/unit/test_directory.c
tests_unit_test_directory_LDFLAGS = -Wl,--wrap=getgrnam_r,--wrap=getpwuid_r
tests_unit_test_directory_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_directory_LDADD = libservice.a $(CMOCKA_LIBS) $(GLIB_LIBS)
check_PROGRAMS += tests/unit/test_members
tests_unit_test_members_SOURCES = tests/unit/test_members.c
tests_unit_test_members_LDFLAGS = -Wl,--wrap=votequorum_initialize,--wrap=votequorum_getinfo \
	-Wl,--wrap=votequorum_setexpected,--wrap=votequorum_finalize \
	-Wl,--wrap=program_start,--wrap=program_free,--wrap=g_timeout_add,--wrap=g_thread_try_new
tests_unit_test_members_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) $(VOTEQUORUM_CFLAGS)
tests_unit_test_members_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) \
	$(VOTEQUORUM_LIBS) $(COROSYNC_LIBS)
check_PROGRAMS += tests/unit/test_quorum_device
tests_unit_test_quorum_device_SOURCES = tests/unit/test_quorum_device.c
tests_unit_test_quorum_device_LDFLAGS = -Wl,--wrap=votequorum_initialize,--wrap=votequorum_finalize \
	-Wl,--wrap=votequorum_context_set,--wrap=votequorum_context_get,--wrap=votequorum_trackstart \
	-Wl,--wrap=votequorum_fd_get,--wrap=votequorum_dispatch,--wrap=votequorum_qdevice_register \
	-Wl,--wrap=votequorum_qdevice_unregister,--wrap=votequorum_qdevice_poll
tests_unit_test_quorum_device_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) $(VOTEQUORUM_CFLAGS)
tests_unit_test_quorum_device_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) \
	$(COROSYNC_LIBS)
check_PROGRAMS += tests/unit/test_carrier
tests_unit_test_carrier_SOURCES = tests/unit/test_carrier.c
tests_unit_test_carrier_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_carrier_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)
check_PROGRAMS += tests/unit/test_corosync
tests_unit_test_corosync_SOURCES = tests/unit/test_corosync.c tests/unit/corosync_double.c tests/unit/corosync_double.h
tests_unit_test_corosync_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) $(CPG_CFLAGS) $(QUORUM_CFLAGS) $(CMAP_CFLAGS)
tests_unit_test_corosync_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) $(COROSYNC_LIBS)
check_PROGRAMS += tests/unit/test_daemon
tests_unit_test_daemon_SOURCES = clusterd/main.c clusterd/command_line.c clusterd/dump.c clusterd/observer.c clusterd/replay.c \
	tests/unit/test_daemon.c tests/unit/corosync_double.c tests/unit/corosync_double.h
tests_unit_test_daemon_LDFLAGS = -Wl,--wrap=main,--wrap=shell_new
tests_unit_test_daemon_CPPFLAGS = $(clusterd_clusterd_CPPFLAGS)
tests_unit_test_daemon_CFLAGS = $(clusterd_clusterd_CFLAGS) $(CMOCKA_CFLAGS) $(CPG_CFLAGS) $(QUORUM_CFLAGS) $(CMAP_CFLAGS)
tests_unit_test_daemon_LDADD = libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) \
	$(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS) $(VOTEQUORUM_LIBS) $(COROSYNC_LIBS) $(SQLITE_LIBS) $(SYSTEMD_LIBS) \
	$(JSON_LIBS) $(XML_LIBS)
check_PROGRAMS += tests/unit/test_link_edit
tests_unit_test_link_edit_SOURCES = tests/unit/test_link_edit.c agents/host/link_edit.c
tests_unit_test_link_edit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_link_edit_LDADD = libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_packet_limit
tests_unit_test_packet_limit_SOURCES = tests/unit/test_packet_limit.c
tests_unit_test_packet_limit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_packet_limit_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_nodelist
tests_unit_test_nodelist_SOURCES = tests/unit/test_nodelist.c
tests_unit_test_nodelist_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_nodelist_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS)
check_PROGRAMS += tests/unit/test_conf tests/unit/test_crashes tests/unit/test_host tests/unit/test_watch
tests_unit_test_host_SOURCES = tests/unit/test_host.c
tests_unit_test_host_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_host_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)
tests_unit_test_crashes_SOURCES = tests/unit/test_crashes.c
tests_unit_test_crashes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_crashes_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS)
tests_unit_test_conf_SOURCES = tests/unit/test_conf.c
tests_unit_test_conf_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_conf_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS)
tests_unit_test_watch_SOURCES = tests/unit/test_watch.c
tests_unit_test_watch_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS)
tests_unit_test_watch_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS)
check_PROGRAMS += tests/unit/test_watchdog
tests_unit_test_watchdog_SOURCES = tests/unit/test_watchdog.c
tests_unit_test_watchdog_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_watchdog_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS)
check_PROGRAMS += tests/unit/test_watchdog_drivers
tests_unit_test_watchdog_drivers_SOURCES = tests/unit/test_watchdog_drivers.c
tests_unit_test_watchdog_drivers_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_watchdog_drivers_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ioctl,--wrap=g_file_get_contents
tests_unit_test_watchdog_drivers_LDADD = $(tests_unit_test_watchdog_LDADD)
check_PROGRAMS += tests/unit/test_witness_disk
tests_unit_test_witness_disk_SOURCES = tests/unit/test_witness_disk.c
tests_unit_test_witness_disk_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(GLIB_CFLAGS) \
	-DCLUSTERD_WITNESS_PROGRAM='"$(abs_top_builddir)/clusterd/witness"'
tests_unit_test_witness_disk_LDADD = libadapters.a libcommon.a $(CMOCKA_LIBS) $(GLIB_LIBS) $(QB_LIBS)
