# What connects the shell with the world. Linked by the daemon and by the unit tests.
noinst_LIBRARIES += libadapters.a
libadapters_a_SOURCES = \
	clusterd/adapters/addresses.c clusterd/adapters/addresses.h \
	clusterd/adapters/child.c clusterd/adapters/child.h \
	clusterd/adapters/conf.c clusterd/adapters/conf.h \
	clusterd/adapters/conf_text.c clusterd/adapters/conf_text.h \
	clusterd/adapters/crashes.c clusterd/adapters/crashes.h \
	clusterd/adapters/corosync.c clusterd/adapters/corosync.h clusterd/adapters/corosync_info.c \
	clusterd/adapters/db.c clusterd/adapters/db.h \
	clusterd/adapters/device_section.c clusterd/adapters/device_section.h \
	clusterd/adapters/floating.c clusterd/adapters/floating.h \
	clusterd/adapters/history.c clusterd/adapters/history.h clusterd/adapters/history_read.c \
	clusterd/adapters/host.c clusterd/adapters/host.h \
	clusterd/adapters/log.c clusterd/adapters/log.h \
	clusterd/adapters/mark.c clusterd/adapters/mark.h \
	clusterd/adapters/members.c clusterd/adapters/members.h \
	clusterd/adapters/neighbors.c clusterd/adapters/neighbors.h \
	clusterd/common/netlink.c clusterd/common/netlink.h \
	clusterd/adapters/nodelist.c clusterd/adapters/nodelist.h \
	clusterd/adapters/program.c clusterd/adapters/program.h \
	clusterd/adapters/quorum_device.c clusterd/adapters/quorum_device.h \
	clusterd/adapters/rows.c clusterd/adapters/rows.h \
	clusterd/adapters/run_secrets.c clusterd/adapters/run_secrets.h \
	clusterd/adapters/runner.c clusterd/adapters/runner.h \
	clusterd/adapters/section.c clusterd/adapters/section.h \
	clusterd/adapters/standby.c clusterd/adapters/standby.h \
	clusterd/adapters/store.c clusterd/adapters/store.h clusterd/adapters/store_history.c \
	clusterd/adapters/store_impl.h clusterd/adapters/store_read.c \
	clusterd/adapters/telling.c clusterd/adapters/telling.h \
	clusterd/adapters/ticker.c clusterd/adapters/ticker.h \
	clusterd/adapters/userspace.c \
	clusterd/adapters/watch.c clusterd/adapters/watch.h \
	clusterd/adapters/witness_disk.c clusterd/adapters/witness_disk.h \
	clusterd/adapters/watchdog.c clusterd/adapters/watchdog.h
libadapters_a_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(QB_CFLAGS) $(SQLITE_CFLAGS) \
	$(CPG_CFLAGS) $(QUORUM_CFLAGS) $(CMAP_CFLAGS) $(VOTEQUORUM_CFLAGS)
libadapters_a_CPPFLAGS = $(AM_CPPFLAGS) $(clusterd_paths)
clusterd_paths = -DCLUSTERD_STATE_DIR='"$(localstatedir)/lib/clusterd"' -DCLUSTERD_RUN_DIR='"$(runstatedir)/clusterd"' \
	-DCLUSTERD_CONF_FILE='"$(sysconfdir)/clusterd/clusterd.conf"' -DCLUSTERD_OCF_ROOT='"$(ocfrootdir)"' \
	-DCLUSTERD_AGENT_DIR='"$(ocfrootdir)/resource.d/clusterd"' -DCLUSTERD_HOST_PROGRAM='"$(pkglibexecdir)/host"' \
	-DCLUSTERD_MAIL_PROGRAM='"$(pkglibexecdir)/mail"' -DCLUSTERD_WITNESS_PROGRAM='"$(pkglibexecdir)/witness"' \
	-DCLUSTERD_KEEPER_PROGRAM='"$(pkglibexecdir)/fence-keeper"'

sbin_PROGRAMS += clusterd/clusterd
clusterd_clusterd_SOURCES = clusterd/main.c clusterd/observer.c clusterd/observer.h clusterd/replay.c clusterd/replay.h
clusterd_clusterd_CPPFLAGS = $(AM_CPPFLAGS) $(clusterd_paths)
clusterd_clusterd_CFLAGS = $(AM_CFLAGS) $(GLIB_CFLAGS) $(JSON_CFLAGS) $(SYSTEMD_CFLAGS)
clusterd_clusterd_LDADD = libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a \
	$(GLIB_LIBS) $(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS) $(VOTEQUORUM_LIBS) $(COROSYNC_LIBS) $(SQLITE_LIBS) \
	$(SYSTEMD_LIBS) $(JSON_LIBS) $(XML_LIBS)

pkglibexec_PROGRAMS += clusterd/witness
clusterd_witness_SOURCES = clusterd/witness.c
clusterd_witness_LDADD = libcommon.a

dist_man_MANS += clusterd/clusterd.8
pkglibexec_SCRIPTS = clusterd/drain-on-shutdown
systemdsystemunit_DATA = clusterd/clusterd.service clusterd/clusterd-mounted.service clusterd/clusterd-drain.service \
	clusterd/clusterd-certificate.service clusterd/clusterd-replica.service \
	clusterd/clusterd-metrics.service clusterd/clusterd-metrics.timer clusterd/clusterd-metrics.path
EXTRA_DIST += $(systemdsystemunit_DATA:=.in) clusterd/drain-on-shutdown
CLEANFILES += $(systemdsystemunit_DATA)
$(systemdsystemunit_DATA): %: %.in Makefile
	$(AM_V_GEN)$(MKDIR_P) clusterd && \
		sed 's|@sbindir[@]|$(sbindir)|; s|@pkglibexecdir[@]|$(pkglibexecdir)|; s|@ocfrootdir[@]|$(ocfrootdir)|; s|@localstatedir[@]|$(localstatedir)|' $(srcdir)/$@.in >$@
