EXTRA_DIST += debian packaging/deb tests/packaging/build tests/packaging/run
TESTS += tests/packaging/preinst
EXTRA_DIST += tests/packaging/preinst

# Firewall service definitions with the ports that must be open between the hosts.
ufwdir = $(sysconfdir)/ufw/applications.d
dist_ufw_DATA = packaging/ufw/clusterd
firewallddir = $(prefix)/lib/firewalld/services
dist_firewalld_DATA = packaging/firewalld/clusterd.xml

# Restarts corosync when it dies.
corosyncdropindir = $(systemdsystemunitdir)/corosync.service.d
dist_corosyncdropin_DATA = packaging/zz-clusterd.conf
TESTS += tests/packaging/drop-in
EXTRA_DIST += tests/packaging/drop-in

# For monitoring: docs/monitoring.md.
prometheusdir = $(pkgdatadir)/prometheus
dist_prometheus_DATA = packaging/prometheus/clusterd.rules.yml
grafanadir = $(pkgdatadir)/grafana
dist_grafana_DATA = packaging/grafana/clusterd.json

# The group whose members have read-only access to the cluster, and the API's user.
sysusersdir = $(prefix)/lib/sysusers.d
dist_sysusers_DATA = packaging/sysusers.d/clusterd.conf

include packaging/ansible/Makefile.inc

# noVNC's library and its licence, for the Cockpit page.
if NOVNC
novncdir = $(cockpitdir)/novnc
install-data-local:
	(cd '$(NOVNC_DIR)' && find -L core vendor -name '*.js') | while read -r file; do \
		$(MKDIR_P) "$(DESTDIR)$(novncdir)/$${file%/*}" && \
		$(INSTALL_DATA) '$(NOVNC_DIR)'/"$$file" "$(DESTDIR)$(novncdir)/$$file" || exit; done
	$(INSTALL_DATA) '$(NOVNC_LICENSE)' '$(DESTDIR)$(novncdir)/LICENSE.txt'
uninstall-local:
	rm -rf '$(DESTDIR)$(novncdir)'
endif

# Builds clusterd_*.deb in the directory where make runs.
.PHONY: deb
deb: distdir
	$(AM_V_at)NOVNC_DIR='$(NOVNC_DIR)' $(srcdir)/packaging/deb '$(distdir)'
CLEANFILES += clusterd_*.deb clusterd_*.buildinfo clusterd_*.changes
