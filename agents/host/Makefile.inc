# The program that inspects and configures a host, before and after the host joins a cluster.
pkglibexec_PROGRAMS += agents/host/host
agents_host_host_SOURCES = \
	agents/host/agent_metadata.c \
	agents/host/certificates.c \
	agents/host/check_domain.c \
	agents/host/configure.c agents/host/configure.h \
	agents/host/configure_firewall.c \
	agents/host/configure_pki.c \
	agents/host/corosync_conf.c agents/host/corosync_conf.h \
	agents/host/creation.c agents/host/creation.h \
	agents/host/drill.c agents/host/drill.h \
	agents/host/drill_canary.c \
	agents/host/drill_guest.c \
	agents/host/drill_host.c \
	agents/host/guest_luns.c agents/host/guest_luns.h \
	agents/host/guest_luns_devices.c \
	agents/host/guest_luns_lvm.c \
	agents/host/guest_luns_text.c \
	agents/host/guest_luns_udev.c \
	agents/host/host.c agents/host/host.h \
	agents/host/inspect.c \
	agents/host/inspect_available.c \
	agents/host/inspect_cluster.c \
	agents/host/inspect_exposure.c \
	agents/host/inspect_hypervisor.c \
	agents/host/inspect_network.c \
	clusterd/common/carrier.c \
	clusterd/common/netlink.c \
	clusterd/common/route.c \
	agents/host/inspect_storage.c \
	agents/host/libvirtd.c \
	agents/host/link.c \
	agents/host/link_edit.c agents/host/link_edit.h \
	agents/host/local_stop.c \
	agents/host/paths.c agents/host/paths.h \
	agents/host/luns.c agents/host/luns.h \
	agents/host/power.c \
	agents/host/probe.c agents/host/probe.h \
	agents/host/probe_path.c \
	agents/host/read.c agents/host/read.h \
	agents/host/report/archive.c \
	agents/host/report/collect.c \
	agents/host/report/definition.c agents/host/report/definition.h \
	agents/host/report/knowledge.c agents/host/report/knowledge.h \
	agents/host/report/log.c agents/host/report/log.h \
	agents/host/report/mask.c agents/host/report/mask.h \
	agents/host/report/part.c agents/host/report/part.h \
	agents/host/report/part_logs.c \
	agents/host/report/unescape.c agents/host/report/unescape.h \
	agents/host/scsi_keys.c agents/host/scsi_keys.h \
	agents/host/snapshots.c \
	agents/host/storage.c agents/host/storage.h \
	agents/host/vlan.c agents/host/vlan.h \
	agents/host/storage_ceph.c \
	agents/host/storage_drbd.c \
	agents/host/storage_rados.c \
	agents/host/storage_report.c \
	agents/host/storage_servers.c \
	agents/host/update.c agents/host/update.h \
	agents/host/update_apt.c \
	agents/host/update_list.c \
	agents/host/update_reboot.c \
	agents/host/update_replay.c \
	agents/host/update_task.c \
	agents/host/update_verify.c
agents_host_host_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_OCF_DIR='"$(ocfdir)"' -I$(top_builddir) \
	-DCLUSTERD_STATE_DIR='"$(localstatedir)/lib/clusterd"' -DCLUSTERD_HOST_PROGRAM='"$(pkglibexecdir)/host"' \
	-DCLUSTERD_DRILL_PROGRAM='"$(sysconfdir)/clusterd/drill-host"' \
	-DCLUSTERD_RESCUE_PROGRAM='"$(pkglibexecdir)/rescue-disks"' \
	-DCLUSTERD_CACHE_DIR='"$(localstatedir)/cache/clusterd"' \
	-DCLUSTERD_CTL_PROGRAM='"$(sbindir)/clusterctl"' -DCLUSTERD_DAEMON_PROGRAM='"$(sbindir)/clusterd"'
agents_host_host_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(CMAP_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(GNUTLS_CFLAGS) $(FENCING_CFLAGS) \
	$(GLIB_CFLAGS) $(ZLIB_CFLAGS)
agents_host_host_LDADD = libagents.a libjson.a libdomain.a libpki.a libcommon.a $(JSON_LIBS) $(CMAP_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS) $(GNUTLS_LIBS) $(FENCING_LIBS) \
	$(GLIB_LIBS) $(QB_LIBS) $(ZLIB_LIBS)
