# Facts -> journal -> core -> effects.
noinst_LIBRARIES += libshell.a
libshell_a_SOURCES = \
	clusterd/shell/address.c clusterd/shell/address.h \
	clusterd/shell/agent_output.c clusterd/shell/agent_output.h \
	clusterd/shell/alerting.c clusterd/shell/alerting.h \
	clusterd/shell/arbiter.c clusterd/shell/arbiter.h \
	clusterd/shell/base.c clusterd/shell/base.h \
	clusterd/shell/bridges.c clusterd/shell/bridges.h \
	clusterd/shell/cancel.c clusterd/shell/cancel.h \
	clusterd/shell/certificates.c clusterd/shell/certificates.h \
	clusterd/shell/counts.c clusterd/shell/counts.h \
	clusterd/shell/deadlines.c clusterd/shell/deadlines.h \
	clusterd/shell/decider.c clusterd/shell/decider.h \
	clusterd/shell/departure.c clusterd/shell/departure.h \
	clusterd/shell/digest.c clusterd/shell/digest.h \
	clusterd/shell/driver.c clusterd/shell/driver.h \
	clusterd/shell/fence_prestart.c clusterd/shell/fence_prestart.h \
	clusterd/shell/fence_probe.c clusterd/shell/fence_probe.h \
	clusterd/shell/fencing.c clusterd/shell/fencing.h \
	clusterd/shell/firmware.c clusterd/shell/firmware.h \
	clusterd/shell/follow.c clusterd/shell/follow.h \
	clusterd/shell/app_checks.c clusterd/shell/app_checks.h \
	clusterd/shell/uplinks.c clusterd/shell/uplinks.h \
	clusterd/shell/guests.c clusterd/shell/guests.h \
	clusterd/shell/images.c clusterd/shell/images.h \
	clusterd/shell/intake.c clusterd/shell/intake.h \
	clusterd/shell/inventory.c clusterd/shell/inventory.h \
	clusterd/shell/job.c clusterd/shell/job.h \
	clusterd/shell/job_params.c clusterd/shell/job_params.h \
	clusterd/shell/job_result.c clusterd/shell/job_result.h \
	clusterd/shell/jobs.c clusterd/shell/jobs.h \
	clusterd/shell/load.c clusterd/shell/load.h \
	clusterd/shell/load_counters.c clusterd/shell/load_counters.h \
	clusterd/shell/lease.c clusterd/shell/lease.h \
	clusterd/shell/libvirt_watch.c clusterd/shell/libvirt_watch.h \
	clusterd/shell/listing.c clusterd/shell/listing.h \
	clusterd/shell/local_state.c clusterd/shell/local_state.h \
	clusterd/shell/members.c clusterd/shell/members.h \
	clusterd/shell/members_order.c \
	clusterd/shell/networks.c clusterd/shell/networks.h \
	clusterd/shell/noted.c clusterd/shell/noted.h \
	clusterd/shell/outbox.c clusterd/shell/outbox.h \
	clusterd/shell/params.c clusterd/shell/params.h \
	clusterd/shell/persist.c clusterd/shell/persist.h \
	clusterd/shell/places.c clusterd/shell/places.h \
	clusterd/shell/presence.c clusterd/shell/presence.h \
	clusterd/shell/probe.c clusterd/shell/probe.h \
	clusterd/shell/processors.c clusterd/shell/processors.h \
	clusterd/shell/progress.c clusterd/shell/progress.h \
	clusterd/shell/proposals.c clusterd/shell/proposals.h \
	clusterd/shell/pulse.c clusterd/shell/pulse.h \
	clusterd/shell/remote.c clusterd/shell/remote.h \
	clusterd/shell/runs.c clusterd/shell/runs.h \
	clusterd/shell/self_stop.c clusterd/shell/self_stop.h \
	clusterd/shell/settings.h \
	clusterd/shell/shell.c clusterd/shell/shell.h \
	clusterd/shell/shell_entry.c \
	clusterd/shell/shell_impl.h \
	clusterd/shell/shell_query.c \
	clusterd/shell/status.c clusterd/shell/status.h \
	clusterd/shell/trail.c clusterd/shell/trail.h \
	clusterd/shell/volume_check.c clusterd/shell/volume_check.h \
	clusterd/shell/volumes.c clusterd/shell/volumes.h \
	clusterd/shell/watchdog.c clusterd/shell/watchdog.h \
	clusterd/shell/witness.c clusterd/shell/witness.h \
	clusterd/shell/writes.c clusterd/shell/writes.h \
	clusterd/ports/address.h clusterd/ports/network.h clusterd/ports/ports.h
