# The shell, which feeds events through the journal to the core, and carries out the core's decisions.
noinst_LIBRARIES += libshell.a
libshell_a_SOURCES = \
	clusterd/ports/address.h \
	clusterd/ports/availability.h \
	clusterd/ports/console.h \
	clusterd/ports/network.h \
	clusterd/ports/ports.h \
	clusterd/shell/base/base.c clusterd/shell/base/base.h \
	clusterd/shell/base/local_state.c clusterd/shell/base/local_state.h \
	clusterd/shell/base/outbox.c clusterd/shell/base/outbox.h \
	clusterd/shell/base/presence.c clusterd/shell/base/presence.h \
	clusterd/shell/base/progress.c clusterd/shell/base/progress.h \
	clusterd/shell/base/settings.h \
	clusterd/shell/cluster/arbiter.c clusterd/shell/cluster/arbiter.h \
	clusterd/shell/cluster/deadlines.c clusterd/shell/cluster/deadlines.h \
	clusterd/shell/cluster/decider.c clusterd/shell/cluster/decider.h \
	clusterd/shell/cluster/departure.c clusterd/shell/cluster/departure.h \
	clusterd/shell/cluster/members.c clusterd/shell/cluster/members.h \
	clusterd/shell/cluster/members_order.c \
	clusterd/shell/cluster/power_off.c clusterd/shell/cluster/power_off.h \
	clusterd/shell/cluster/quorum_alert.c clusterd/shell/cluster/quorum_alert.h \
	clusterd/shell/cluster/survivor.c clusterd/shell/cluster/survivor.h \
	clusterd/shell/cluster/witness_pulse.c clusterd/shell/cluster/witness_pulse.h \
	clusterd/shell/cluster/self_stop.c clusterd/shell/cluster/self_stop.h \
	clusterd/shell/cluster/watchdog.c clusterd/shell/cluster/watchdog.h \
	clusterd/shell/cluster/shutdown_messages.c clusterd/shell/cluster/shutdown_messages.h \
	clusterd/shell/consensus/cluster_clock.c clusterd/shell/consensus/cluster_clock.h \
	clusterd/shell/consensus/counts.c clusterd/shell/consensus/counts.h \
	clusterd/shell/consensus/digest.c clusterd/shell/consensus/digest.h \
	clusterd/shell/consensus/driver.c clusterd/shell/consensus/driver.h \
	clusterd/shell/consensus/intake.c clusterd/shell/consensus/intake.h \
	clusterd/shell/consensus/lease.c clusterd/shell/consensus/lease.h \
	clusterd/shell/consensus/persist.c clusterd/shell/consensus/persist.h \
	clusterd/shell/consensus/proposals.c clusterd/shell/consensus/proposals.h \
	clusterd/shell/consensus/barrier.c clusterd/shell/consensus/barrier.h \
	clusterd/shell/consensus/pulse.c clusterd/shell/consensus/pulse.h \
	clusterd/shell/consensus/quiet.c clusterd/shell/consensus/quiet.h \
	clusterd/shell/consensus/snapshot_codec.c clusterd/shell/consensus/snapshot_codec.h \
	clusterd/shell/consensus/status.c clusterd/shell/consensus/status.h \
	clusterd/shell/consensus/trail.c clusterd/shell/consensus/trail.h \
	clusterd/shell/consensus/trail_availability.c clusterd/shell/consensus/trail_availability.h \
	clusterd/shell/consensus/vm_availability.c clusterd/shell/consensus/vm_availability.h \
	clusterd/shell/consensus/trail_fields.c clusterd/shell/consensus/trail_fields.h \
	clusterd/shell/consensus/trail_vms.c clusterd/shell/consensus/trail_vms.h \
	clusterd/shell/consensus/witness.c clusterd/shell/consensus/witness.h \
	clusterd/shell/host/address.c clusterd/shell/host/address.h \
	clusterd/shell/host/bridges.c clusterd/shell/host/bridges.h \
	clusterd/shell/host/route_tests.c clusterd/shell/host/route_tests.h \
	clusterd/shell/host/certificates.c clusterd/shell/host/certificates.h \
	clusterd/shell/host/guest_luns.c clusterd/shell/host/guest_luns.h \
	clusterd/shell/host/load.c clusterd/shell/host/load.h \
	clusterd/shell/host/load_counters.c clusterd/shell/host/load_counters.h \
	clusterd/shell/host/networks.c clusterd/shell/host/networks.h \
	clusterd/shell/host/probe.c clusterd/shell/host/probe.h \
	clusterd/shell/host/processors.c clusterd/shell/host/processors.h \
	clusterd/shell/host/start_tests.c clusterd/shell/host/start_tests.h \
	clusterd/shell/host/storage_watch.c clusterd/shell/host/storage_watch.h \
	clusterd/shell/host/vlans.c clusterd/shell/host/vlans.h \
	clusterd/shell/host/uplinks.c clusterd/shell/host/uplinks.h \
	clusterd/shell/host/volume_check.c clusterd/shell/host/volume_check.h \
	clusterd/shell/host/volumes.c clusterd/shell/host/volumes.h \
	clusterd/shell/job/alerting.c clusterd/shell/job/alerting.h \
	clusterd/shell/job/cancel.c clusterd/shell/job/cancel.h \
	clusterd/shell/job/fence_prestart.c clusterd/shell/job/fence_prestart.h \
	clusterd/shell/job/fence_probe.c clusterd/shell/job/fence_probe.h \
	clusterd/shell/job/key_paths.c clusterd/shell/job/key_paths.h \
	clusterd/shell/job/drill_step.c clusterd/shell/job/drill_step.h \
	clusterd/shell/job/fencing.c clusterd/shell/job/fencing.h \
	clusterd/shell/job/job.c clusterd/shell/job/job.h \
	clusterd/shell/job/job_params.c clusterd/shell/job/job_params.h \
	clusterd/shell/job/job_result.c clusterd/shell/job/job_result.h \
	clusterd/shell/job/jobs.c clusterd/shell/job/jobs.h \
	clusterd/shell/job/release_locks.c clusterd/shell/job/release_locks.h \
	clusterd/shell/run/agent_output.c clusterd/shell/run/agent_output.h \
	clusterd/shell/run/params.c clusterd/shell/run/params.h \
	clusterd/shell/run/remote.c clusterd/shell/run/remote.h \
	clusterd/shell/run/runs.c clusterd/shell/run/runs.h \
	clusterd/shell/shell.c clusterd/shell/shell.h \
	clusterd/shell/shell_entry.c \
	clusterd/shell/shell_impl.h \
	clusterd/shell/shell_query.c \
	clusterd/shell/vm/app_checks.c clusterd/shell/vm/app_checks.h \
	clusterd/shell/vm/details.c clusterd/shell/vm/details.h \
	clusterd/shell/vm/firmware.c clusterd/shell/vm/firmware.h \
	clusterd/shell/vm/follow.c clusterd/shell/vm/follow.h \
	clusterd/shell/vm/guests.c clusterd/shell/vm/guests.h \
	clusterd/shell/vm/hooks.c clusterd/shell/vm/hooks.h \
	clusterd/shell/vm/images.c clusterd/shell/vm/images.h \
	clusterd/shell/vm/rescue.c clusterd/shell/vm/rescue.h \
	clusterd/shell/vm/inventory.c clusterd/shell/vm/inventory.h \
	clusterd/shell/vm/libvirt_watch.c clusterd/shell/vm/libvirt_watch.h \
	clusterd/shell/vm/listing.c clusterd/shell/vm/listing.h \
	clusterd/shell/vm/left_report.c clusterd/shell/vm/left_report.h \
	clusterd/shell/vm/switches.c clusterd/shell/vm/switches.h \
	clusterd/shell/vm/sizes.c clusterd/shell/vm/sizes.h \
	clusterd/shell/vm/lock_watch.c clusterd/shell/vm/lock_watch.h \
	clusterd/shell/vm/lun_watch.c clusterd/shell/vm/lun_watch.h \
	clusterd/shell/vm/noted.c clusterd/shell/vm/noted.h \
	clusterd/shell/vm/guest_failures.c clusterd/shell/vm/guest_failures.h \
	clusterd/shell/vm/stalls.c clusterd/shell/vm/stalls.h \
	clusterd/shell/vm/other_disks.c clusterd/shell/vm/other_disks.h clusterd/shell/vm/outage.c clusterd/shell/vm/outage.h \
	clusterd/shell/vm/places.c clusterd/shell/vm/places.h \
	clusterd/shell/vm/writes.c clusterd/shell/vm/writes.h
