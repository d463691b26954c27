# What hosts say of themselves, and have done to them, before they are a cluster and after.
pkglibexec_PROGRAMS += agents/host/host
agents_host_host_SOURCES = \
	agents/host/apparmor.c agents/host/apparmor.h \
	agents/host/configure.c agents/host/configure.h \
	agents/host/configure_apparmor.c \
	agents/host/configure_corosync.c \
	agents/host/configure_firewall.c \
	agents/host/configure_pki.c agents/host/configure_pki.h \
	agents/host/configure_services.c \
	agents/host/configure_tls.c \
	agents/host/corosync_conf.c agents/host/corosync_conf.h \
	agents/host/fence_agents.c \
	agents/host/host.c agents/host/host.h \
	agents/host/inspect.c \
	agents/host/inspect_certificates.c \
	agents/host/inspect_clocks.c \
	agents/host/inspect_libvirt.c \
	agents/host/inspect_membership.c \
	agents/host/inspect_memory.c \
	agents/host/inspect_names.c \
	agents/host/inspect_network.c \
	agents/host/inspect_offers.c \
	agents/host/inspect_pacemaker.c \
	agents/host/inspect_processors.c \
	agents/host/inspect_system.c \
	agents/host/inspect_timing.c \
	agents/host/inspect_volumes.c \
	agents/host/inspect_watchdog.c \
	agents/host/inspect_witness.c \
	agents/host/issue.c \
	agents/host/kvm.c agents/host/kvm.h \
	agents/host/life.c \
	agents/host/network.h \
	agents/host/network_firewalls.c \
	agents/host/network_links.c \
	agents/host/ocf_agents.c \
	agents/host/probe.c agents/host/probe.h \
	agents/host/probe_address.c \
	agents/host/probe_listen.c \
	agents/host/probe_names.c \
	agents/host/probe_ping.c \
	agents/host/probe_ports.c \
	agents/host/read.c agents/host/read.h \
	agents/host/renew.c \
	agents/host/site_key.c
agents_host_host_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_OCF_DIR='"$(ocfdir)"' -I$(top_builddir)
agents_host_host_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(CMAP_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(GNUTLS_CFLAGS) $(FENCING_CFLAGS)
agents_host_host_LDADD = libagents.a libjson.a libdomain.a libpki.a libcommon.a $(JSON_LIBS) $(CMAP_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS) $(GNUTLS_LIBS) $(FENCING_LIBS)
