# The adapters, which connect the shell to the system. Linked by the daemon and by the unit tests.
noinst_LIBRARIES += libadapters.a
libadapters_a_SOURCES = \
	clusterd/common/hugepages.c clusterd/common/hugepages.h \
	clusterd/adapters/api_server.c clusterd/adapters/api_server.h \
	clusterd/adapters/conf.c clusterd/adapters/conf.h \
	clusterd/adapters/conf_text.c clusterd/adapters/conf_text.h \
	clusterd/adapters/consoles.c clusterd/adapters/consoles.h \
	clusterd/adapters/corosync/conf_file.c clusterd/adapters/corosync/conf_file.h \
	clusterd/adapters/corosync/corosync.c clusterd/adapters/corosync/corosync.h \
	clusterd/adapters/corosync/corosync_info.c \
	clusterd/adapters/corosync/device_section.c clusterd/adapters/corosync/device_section.h \
	clusterd/adapters/corosync/last_info.c clusterd/adapters/corosync/last_info.h \
	clusterd/adapters/corosync/members.c clusterd/adapters/corosync/members.h \
	clusterd/adapters/corosync/nodelist.c clusterd/adapters/corosync/nodelist.h \
	clusterd/adapters/corosync/packet_limit.c clusterd/adapters/corosync/packet_limit.h \
	clusterd/adapters/corosync/packet_watch.c clusterd/adapters/corosync/packet_watch.h \
	clusterd/common/packet_path.c clusterd/ports/packets.h \
	clusterd/adapters/corosync/quorum_device.c clusterd/adapters/corosync/quorum_device.h \
	clusterd/adapters/corosync/recheck.c clusterd/adapters/corosync/recheck.h \
	clusterd/adapters/crashes.c clusterd/adapters/crashes.h \
	clusterd/adapters/host.c clusterd/adapters/host.h \
	clusterd/adapters/log.c clusterd/adapters/log.h \
	clusterd/adapters/log_writer.c clusterd/adapters/log_writer.h \
	clusterd/adapters/net/addresses.c clusterd/adapters/net/addresses.h \
	clusterd/adapters/net/wiring.c clusterd/common/wiring.h \
	clusterd/adapters/net/floating.c clusterd/adapters/net/floating.h \
	clusterd/adapters/net/neighbors.c clusterd/adapters/net/neighbors.h \
	clusterd/adapters/runner/child.c clusterd/adapters/runner/child.h \
	clusterd/adapters/runner/name_check.c clusterd/adapters/runner/name_check.h \
	clusterd/adapters/runner/program.c clusterd/adapters/runner/program.h \
	clusterd/adapters/runner/resident.c clusterd/adapters/runner/resident.h \
	clusterd/common/resident_protocol.h \
	clusterd/adapters/runner/run_secrets.c clusterd/adapters/runner/run_secrets.h \
	clusterd/adapters/runner/runner.c clusterd/adapters/runner/runner.h \
	clusterd/adapters/runner/standby.c clusterd/adapters/runner/standby.h \
	clusterd/adapters/runner/alert_input.c clusterd/adapters/runner/alert_input.h \
	clusterd/adapters/slow_call.c clusterd/adapters/slow_call.h \
	clusterd/adapters/store/availability.c clusterd/adapters/store/availability.h \
	clusterd/adapters/store/availability_impl.h \
	clusterd/adapters/store/availability_read.c \
	clusterd/adapters/store/availability_spans.c \
	clusterd/adapters/store/db.c clusterd/adapters/store/db.h \
	clusterd/adapters/store/history.c clusterd/adapters/store/history.h \
	clusterd/adapters/store/history_gaps.c \
	clusterd/adapters/store/history_impl.h \
	clusterd/adapters/store/history_read.c \
	clusterd/adapters/store/history_since.c \
	clusterd/adapters/store/mark.c clusterd/adapters/store/mark.h \
	clusterd/adapters/store/rows.c clusterd/adapters/store/rows.h \
	clusterd/adapters/store/store.c clusterd/adapters/store/store.h \
	clusterd/adapters/store/store_history.c \
	clusterd/adapters/store/store_impl.h \
	clusterd/adapters/store/store_read.c \
	clusterd/adapters/store/worker.c clusterd/adapters/store/worker.h \
	clusterd/adapters/store/worker_availability.c \
	clusterd/adapters/store/worker_history.c \
	clusterd/adapters/store/worker_impl.h \
	clusterd/adapters/ticker.c clusterd/adapters/ticker.h \
	clusterd/adapters/userspace.c \
	clusterd/adapters/guest_events.c clusterd/adapters/guest_events.h \
	clusterd/adapters/watch.c clusterd/adapters/watch.h \
	clusterd/adapters/contact_file.c clusterd/adapters/contact_file.h \
	clusterd/adapters/watchdog.c clusterd/adapters/watchdog.h \
	clusterd/adapters/witness_disk.c clusterd/adapters/witness_disk.h \
	clusterd/common/carrier.c clusterd/common/carrier.h \
	clusterd/common/mount_table.c \
	clusterd/common/route.c clusterd/common/route.h \
	clusterd/common/netlink.c clusterd/common/netlink.h
libadapters_a_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(QB_CFLAGS) $(SQLITE_CFLAGS) \
	$(CPG_CFLAGS) $(QUORUM_CFLAGS) $(CMAP_CFLAGS) $(VOTEQUORUM_CFLAGS)
libadapters_a_CPPFLAGS = $(AM_CPPFLAGS) $(clusterd_paths) $(fence_env)
clusterd_paths = -DCLUSTERD_STATE_DIR='"$(localstatedir)/lib/clusterd"' -DCLUSTERD_RUN_DIR='"$(runstatedir)/clusterd"' \
	-DCLUSTERD_CONF_FILE='"$(sysconfdir)/clusterd/clusterd.conf"' -DCLUSTERD_OCF_ROOT='"$(ocfrootdir)"' \
	-DCLUSTERD_AGENT_DIR='"$(ocfrootdir)/resource.d/clusterd"' -DCLUSTERD_HOST_PROGRAM='"$(pkglibexecdir)/host"' \
	-DCLUSTERD_MAIL_PROGRAM='"$(pkglibexecdir)/mail"' -DCLUSTERD_WITNESS_PROGRAM='"$(pkglibexecdir)/witness"' \
	-DCLUSTERD_GUEST_EVENTS_PROGRAM='"$(pkglibexecdir)/guest-events"' \
	-DCLUSTERD_KEEPER_PROGRAM='"$(pkglibexecdir)/fence-keeper"'

sbin_PROGRAMS += clusterd/clusterd
clusterd_clusterd_SOURCES = clusterd/main.c clusterd/command_line.c clusterd/command_line.h \
	clusterd/dump.c clusterd/dump.h \
	clusterd/observer.c clusterd/observer.h clusterd/replay.c clusterd/replay.h
clusterd_clusterd_CPPFLAGS = $(AM_CPPFLAGS) $(clusterd_paths) -DCLUSTERD_CONSOLE_PROGRAM='"$(pkglibexecdir)/console"' \
	-DCLUSTERD_WEBHOOK_PROGRAM='"$(pkglibexecdir)/webhook"' -DCLUSTERD_API_PROGRAM='"$(pkglibexecdir)/clusterd-api"'
clusterd_clusterd_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS) $(SYSTEMD_CFLAGS)
clusterd_clusterd_LDADD = libservice.a libcommands.a libdomain.a libadapters.a libjson.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) \
	$(GLIB_LIBS) $(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS) $(VOTEQUORUM_LIBS) $(COROSYNC_LIBS) $(SQLITE_LIBS) \
	$(SYSTEMD_LIBS) $(JSON_LIBS) $(XML_LIBS)

pkglibexec_PROGRAMS += clusterd/witness
clusterd_witness_SOURCES = clusterd/witness.c
clusterd_witness_LDADD = libcommon.a

dist_man_MANS += clusterd/clusterd.8
pkglibexec_SCRIPTS = clusterd/drain-on-shutdown clusterd/rescue-disks
systemdsystemunit_DATA = clusterd/clusterd.service clusterd/clusterd-mounted.service clusterd/clusterd-drain.service \
	clusterd/clusterd-certificate.service clusterd/clusterd-corosync.service clusterd/clusterd-replica.service \
	clusterd/clusterd-drain-early.service \
	clusterd/clusterd-metrics.service clusterd/clusterd-metrics.timer clusterd/clusterd-metrics.path
EXTRA_DIST += $(systemdsystemunit_DATA:=.in) clusterd/drain-on-shutdown clusterd/rescue-disks
CLEANFILES += $(systemdsystemunit_DATA)
$(systemdsystemunit_DATA): %: %.in Makefile
	$(AM_V_GEN)$(MKDIR_P) clusterd && \
		sed 's|@sbindir[@]|$(sbindir)|; s|@pkglibexecdir[@]|$(pkglibexecdir)|; s|@ocfrootdir[@]|$(ocfrootdir)|; s|@localstatedir[@]|$(localstatedir)|' $(srcdir)/$@.in >$@
