# OCF agents, and what they share (also linked by their unit tests).
ocfdir = $(ocfrootdir)/resource.d/clusterd
ocf_PROGRAMS = agents/VirtualMachine agents/SharedVolume

# libvirt looks for hooks when it starts.
hooksdir = $(sysconfdir)/libvirt/hooks/qemu.d
dist_hooks_SCRIPTS = agents/qemu.d/clusterd
dist_pkglibexec_SCRIPTS = agents/drbd-fence-peer

noinst_LIBRARIES += libagents.a
libagents_a_SOURCES = \
	agents/bounded.c agents/bounded.h \
	agents/cause.c agents/cause.h \
	agents/carriers.c agents/carriers.h \
	agents/image_set.c agents/image_set.h \
	agents/ceph.c agents/ceph.h \
	agents/chain.c agents/chain.h \
	agents/channel.c agents/channel.h \
	agents/io_error.c agents/io_error.h \
	agents/converge.c agents/converge.h \
	agents/copy_data.c agents/copy_data.h \
	agents/cpu.c agents/cpu.h \
	agents/device.c agents/device.h \
	agents/disk_id.c agents/disk_id.h \
	agents/disk_keeper.c agents/disk_keeper.h \
	agents/disk_lock.c agents/disk_lock.h \
	agents/disk_mark.c agents/disk_mark.h \
	agents/drbd.c agents/drbd.h \
	agents/ending.c agents/ending.h \
	agents/files.c agents/files.h \
	agents/growing.c agents/growing.h \
	agents/guest_agent.c agents/guest_agent.h \
	agents/image.c agents/image.h \
	agents/imagelock.c agents/imagelock.h \
	agents/volume_id.c agents/volume_id.h \
	agents/arrivals.c agents/arrivals.h \
	agents/inventory.c agents/inventory.h \
	agents/job.c agents/job.h \
	agents/kernlog.c agents/kernlog.h \
	agents/kept.c agents/kept.h \
	agents/lock.c agents/lock.h \
	agents/luns.c agents/luns.h \
	agents/lvm.c agents/lvm.h \
	agents/lvm_make.c agents/lvm_make.h \
	agents/mounts.c agents/mounts.h \
	agents/netmount.c agents/netmount.h \
	agents/ocf.c agents/ocf.h \
	agents/owner.c agents/owner.h \
	agents/pace.c agents/pace.h \
	agents/paths.c agents/paths.h \
	agents/places.c agents/places.h \
	agents/program.c agents/program.h \
	agents/qcow2.c agents/qcow2.h \
	agents/qemu.c agents/qemu.h \
	agents/reason.c agents/reason.h \
	agents/remote.c agents/remote.h agents/remote_check.c \
	agents/remote_pool.c agents/remote_pool.h \
	agents/server.c agents/server.h \
	agents/shared.c agents/shared.h \
	agents/state.c agents/state.h \
	agents/tpm.c agents/tpm.h \
	agents/virt.c agents/virt.h \
	agents/volume.c agents/volume.h
libagents_a_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(XXHASH_CFLAGS) -pthread

agents_VirtualMachine_SOURCES = agents/VirtualMachine.c \
	agents/clock.c agents/clock.h \
	agents/processors.c \
	agents/adopt.c \
	agents/arrival.c agents/arrival.h agents/arrival_xml.c \
	agents/copy.c \
	agents/copy_disk.c agents/copy_disk.h \
	agents/copy_files.c agents/copy_files.h \
	agents/copy_state.c agents/copy_state.h \
	agents/copying.c agents/copying.h \
	agents/post_copy.c agents/post_copy.h \
	agents/delete.c \
	agents/discard.c \
	agents/dump.c \
	agents/firmware.c agents/firmware.h \
	agents/firmware_folder.c agents/firmware_folder.h \
	agents/firmware_move.c agents/firmware_move.h \
	agents/follow.c \
	agents/guests.c \
	agents/hand_over.c agents/hand_over.h agents/hand_over_files.c \
	agents/last_cycle.c agents/last_cycle.h \
	agents/lock_disks.c \
	agents/look.c \
	agents/make_disks.c \
	agents/media.c \
	agents/lanes.c agents/lanes.h agents/migrate.c \
	agents/mirror.c agents/mirror.h \
	agents/mirror_disks.c \
	agents/mirror_files.c \
	agents/mirror_watch.c \
	agents/images.c agents/images.h \
	agents/needs.c \
	agents/rbd_lock.c agents/rbd_lock.h \
	agents/reach.c agents/reach.h \
	agents/receive.c agents/receive.h \
	agents/release.c \
	agents/restore.c \
	agents/run.c \
	agents/save.c agents/save_files.c agents/save_files.h \
	agents/secrets.c agents/secrets.h \
	agents/share.c agents/share.h \
	agents/virtual_networks.c agents/virtual_networks.h \
	agents/snapshots.c agents/snapshots.h \
	agents/snapshots_moved.c \
	agents/steer.c agents/steer.h \
	agents/sync.c \
	agents/take_over.c \
	agents/transport.c agents/transport.h \
	agents/update.c \
	agents/warm.c agents/warm.h \
	agents/validate.c \
	agents/vm.c agents/vm.h
agents_VirtualMachine_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) -pthread
agents_VirtualMachine_LDADD = libagents.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XXHASH_LIBS)

agents_SharedVolume_SOURCES = agents/SharedVolume.c \
	agents/lock_proof.c agents/lock_proof.h \
	agents/volume_verify.c agents/volume_verify.h \
	agents/device_volume.c agents/device_volume.h \
	agents/network_volume.c agents/network_volume.h \
	agents/exclusive_volume.c agents/exclusive_volume.h
agents_SharedVolume_LDADD = libagents.a libcommon.a

# What hosts say of themselves, and have done to them, before they are a cluster and after.
pkglibexec_PROGRAMS += agents/host/host
agents_host_host_SOURCES = \
	agents/host/host.c agents/host/host.h \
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
	agents/host/inspect.c \
	agents/host/inspect_certificates.c \
	agents/host/inspect_clocks.c \
	agents/host/inspect_libvirt.c \
	agents/host/inspect_memory.c \
	agents/host/inspect_names.c \
	agents/host/inspect_network.c \
	agents/host/inspect_offers.c \
	agents/host/inspect_pacemaker.c \
	agents/host/inspect_processors.c \
	agents/host/inspect_membership.c \
	agents/host/inspect_system.c \
	agents/host/inspect_volumes.c \
	agents/host/inspect_timing.c \
	agents/host/inspect_watchdog.c \
	agents/host/inspect_witness.c \
	agents/host/ocf_agents.c \
	agents/host/network.h agents/host/network_firewalls.c agents/host/network_links.c \
	agents/host/probe.c agents/host/probe.h \
	agents/host/probe_address.c \
	agents/host/probe_listen.c \
	agents/host/probe_names.c \
	agents/host/probe_ping.c \
	agents/host/probe_ports.c \
	agents/host/issue.c \
	agents/host/kvm.c agents/host/kvm.h \
	agents/host/life.c \
	agents/host/renew.c \
	agents/host/read.c agents/host/read.h \
	agents/host/site_key.c
agents_host_host_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_OCF_DIR='"$(ocfdir)"' -I$(top_srcdir)/agents -I$(top_builddir)
agents_host_host_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(CMAP_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(GNUTLS_CFLAGS) $(FENCING_CFLAGS)
agents_host_host_LDADD = libagents.a libjson.a libdomain.a libpki.a libcommon.a $(JSON_LIBS) $(CMAP_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS) $(GNUTLS_LIBS) $(FENCING_LIBS)

# The program of alerts that are mails.
pkglibexec_PROGRAMS += agents/mail
agents_mail_SOURCES = agents/mail.c

# Keeps fence agents waiting until a fence is committed.
pkglibexec_PROGRAMS += agents/fence-keeper
agents_fence_keeper_SOURCES = agents/fence_keeper.c

include agents/replica/Makefile.inc
