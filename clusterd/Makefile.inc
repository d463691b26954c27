noinst_LIBRARIES += libcommon.a
libcommon_a_SOURCES = \
	clusterd/common/agent_protocol.h \
	clusterd/common/api.h \
	clusterd/common/buf.c clusterd/common/buf.h \
	clusterd/common/cleanup.h \
	clusterd/common/clock.h \
	clusterd/common/state_files.h \
	clusterd/common/app_check.c clusterd/common/app_check.h \
	clusterd/common/backup_schedule.c clusterd/common/backup_schedule.h \
	clusterd/common/cluster_address.c clusterd/common/cluster_address.h \
	clusterd/common/conf_section.c clusterd/common/conf_section.h \
	clusterd/common/disk_set.c clusterd/common/disk_set.h \
	clusterd/common/err.c clusterd/common/err.h \
	clusterd/common/hash.c clusterd/common/hash.h \
	clusterd/common/libvirt_status.c clusterd/common/libvirt_status.h \
	clusterd/common/backoff.h \
	clusterd/common/file_io.h \
	clusterd/common/free_space.h \
	clusterd/common/ipc.h \
	clusterd/common/memory_time.h \
	clusterd/common/shortcomings.c clusterd/common/shortcomings.h \
	clusterd/common/shutdown_time.h \
	clusterd/common/name.c clusterd/common/name.h \
	clusterd/common/net_disk.c clusterd/common/net_disk.h \
	clusterd/common/rate.c clusterd/common/rate.h \
	clusterd/common/units.c clusterd/common/units.h \
	clusterd/common/availability.h clusterd/common/replica_lag.h \
	clusterd/common/rate_hours.c clusterd/common/rate_hours.h \
	clusterd/common/image_list.c clusterd/common/image_list.h \
	clusterd/common/start_profile.c clusterd/common/start_profile.h \
	clusterd/common/xml_scan.c clusterd/common/xml_scan.h \
	clusterd/common/disk_job.c clusterd/common/disk_job.h \
	clusterd/common/canary_xml.h clusterd/common/drill_canary.h \
	clusterd/common/guest_address.c clusterd/common/guest_address.h \
	clusterd/common/ocf_agents.c clusterd/common/ocf_agents.h \
	clusterd/common/secret.c clusterd/common/secret.h \
	clusterd/common/watchdog_driver.h \
	clusterd/common/rc.c clusterd/common/rc.h \
	clusterd/common/creation.c clusterd/common/creation.h \
	clusterd/common/dns_name.c clusterd/common/dns_name.h \
	clusterd/common/storage_client.c clusterd/common/storage_client.h \
	clusterd/common/host_storage.h \
	clusterd/common/store_path.c clusterd/common/store_path.h \
	clusterd/common/subnet.c clusterd/common/subnet.h \
	clusterd/common/time_of_day.c clusterd/common/time_of_day.h \
	clusterd/common/why.c clusterd/common/why.h

# JSON and I/O helpers that the daemon, clusterctl and the agents share. The core must not use them.
noinst_LIBRARIES += libjson.a
libjson_a_SOURCES = \
	clusterd/common/call.c clusterd/common/call.h \
	clusterd/common/console.c clusterd/common/console.h \
	clusterd/common/helper_reply.c clusterd/common/helper_reply.h \
	clusterd/common/process.c clusterd/common/process.h \
	clusterd/common/progress_line.c clusterd/common/progress_line.h \
	clusterd/common/pump.c clusterd/common/pump.h \
	clusterd/common/shortcomings_json.c clusterd/common/shortcomings_json.h \
	clusterd/common/uploads.c clusterd/common/uploads.h \
	clusterd/common/json.c clusterd/common/json.h clusterd/common/json_access.h \
	clusterd/common/new_disks.h \
	clusterd/common/warm_import.h \
	clusterd/common/origin.c clusterd/common/origin.h
libjson_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS)

include clusterd/journal/Makefile.inc
include clusterd/core/Makefile.inc
include clusterd/commands/Makefile.inc
include clusterd/domain/Makefile.inc
include clusterd/pki/Makefile.inc
include clusterd/shell/Makefile.inc
include clusterd/service/Makefile.inc
include clusterd/adapters/Makefile.inc
include clusterd/api/Makefile.inc
