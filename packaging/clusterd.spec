# For Fedora, and for RHEL and its kin with the high availability repository:
#   make dist && rpmbuild -ta clusterd-*.tar.xz
Name:           clusterd
Version:        0.1.0
Release:        1%{?dist}
Summary:        Failover cluster manager for virtual machines
License:        LicenseRef-Not-Stated
Source0:        %{name}-%{version}.tar.xz
ExclusiveArch:  x86_64

BuildRequires:  gcc
BuildRequires:  make
BuildRequires:  pkgconfig(cmocka)
BuildRequires:  pkgconfig(glib-2.0) >= 2.66
BuildRequires:  pkgconfig(gnutls)
BuildRequires:  pkgconfig(json-c)
BuildRequires:  pkgconfig(libcmap)
BuildRequires:  pkgconfig(libcorosync_common)
BuildRequires:  pkgconfig(libcpg)
BuildRequires:  pkgconfig(libqb) >= 2.0
BuildRequires:  pkgconfig(libquorum) >= 3.1
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libvirt) >= 7.0
BuildRequires:  pkgconfig(libvotequorum)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(libxslt)
BuildRequires:  pkgconfig(libxxhash) >= 0.8
BuildRequires:  pkgconfig(pacemaker-fencing)
BuildRequires:  bzip2-devel
BuildRequires:  pkgconfig(sqlite3) >= 3.34
BuildRequires:  systemd-rpm-macros

Requires:       corosync >= 3.1
Requires:       libvirt-client
Requires:       libvirt-daemon-kvm
Requires:       openssh-clients
Requires:       qemu-img
Requires:       qemu-kvm
Recommends:     edk2-ovmf
Recommends:     fence-agents-all
Recommends:     nfs-utils
Recommends:     openssh-server
Recommends:     swtpm-tools
%{?systemd_requires}

%description
clusterd provides high availability for KVM virtual machines. It places VMs on
the nodes of a cluster and live-migrates them for host maintenance. When a host
fails, clusterd fences it and restarts its VMs on other nodes. It works with
corosync, libvirt, QEMU and any storage that all hosts can mount.

%prep
%autosetup

%build
%configure --with-systemdsystemunitdir=%{_unitdir}
# Without the test programs: "make check" in the sources is what tests clusterd; it takes many minutes.
%make_build noinst_PROGRAMS=

%install
%make_install noinst_PROGRAMS=

%post
%sysusers_create clusterd.conf
%systemd_post clusterd.service clusterd-drain.service clusterd-replica.service clusterd-metrics.path

%preun
%systemd_preun clusterd.service clusterd-drain.service clusterd-replica.service clusterd-metrics.path

# A restart ends no VMs. clusterd-drain has nothing to restart: it only waits for the host's end.
%postun
%systemd_postun_with_restart clusterd.service clusterd-replica.service
[ $1 -gt 0 ] || rm -f /var/lib/prometheus/node-exporter/clusterd.prom

%files
%doc README.md docs
%dir %{_sysconfdir}/ufw
%dir %{_sysconfdir}/ufw/applications.d
%config(noreplace) %{_sysconfdir}/ufw/applications.d/clusterd
%{_sysconfdir}/libvirt/hooks/qemu.d/clusterd
%{_sbindir}/clusterctl
%{_sbindir}/clusterd
%{_libexecdir}/clusterd/
%{_prefix}/lib/firewalld/services/clusterd.xml
%{_prefix}/lib/ocf/resource.d/clusterd/
%{_sysusersdir}/clusterd.conf
%{_unitdir}/clusterd.service
%{_unitdir}/clusterd-certificate.service
%{_unitdir}/clusterd-drain.service
%{_unitdir}/clusterd-metrics.path
%{_unitdir}/clusterd-metrics.service
%{_unitdir}/clusterd-metrics.timer
%{_unitdir}/clusterd-mounted.service
%{_unitdir}/clusterd-replica.service
%{_datadir}/bash-completion/completions/clusterctl
%{_datadir}/clusterd/
%{_mandir}/man8/clusterctl.8*
%{_mandir}/man8/clusterd.8*

%changelog
* Mon Dec 21 2026 clusterd maintainers <maintainers@users.noreply.clusterd.example> - 0.1.0-1
- Initial release
