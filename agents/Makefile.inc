# OCF agents, and what they share (also linked by their unit tests).
ocfdir = $(ocfrootdir)/resource.d/clusterd
ocf_PROGRAMS = agents/VirtualMachine agents/SharedVolume

# libvirt looks for hooks when it starts.
hooksdir = $(sysconfdir)/libvirt/hooks/qemu.d
dist_hooks_SCRIPTS = agents/qemu.d/clusterd
dist_pkglibexec_SCRIPTS = agents/drbd-fence-peer

noinst_LIBRARIES += libagents.a
libagents_a_SOURCES = \
	agents/base/bounded.c agents/base/bounded.h \
	agents/vm/cause.c agents/vm/cause.h \
	agents/disk/carriers.c agents/disk/carriers.h \
	agents/disk/image_set.c agents/disk/image_set.h \
	agents/volume/ceph.c agents/volume/ceph.h \
	agents/disk/chain.c agents/disk/chain.h \
	agents/move/channel.c agents/move/channel.h \
	agents/vm/io_error.c agents/vm/io_error.h \
	agents/move/converge.c agents/move/converge.h \
	agents/disk/copy_data.c agents/disk/copy_data.h \
	agents/vm/cpu.c agents/vm/cpu.h \
	agents/vm/device.c agents/vm/device.h \
	agents/volume/disk_id.c agents/volume/disk_id.h \
	agents/disk/disk_keeper.c agents/disk/disk_keeper.h \
	agents/disk/disk_lock.c agents/disk/disk_lock.h \
	agents/disk/disk_mark.c agents/disk/disk_mark.h \
	agents/volume/drbd.c agents/volume/drbd.h \
	agents/base/ending.c agents/base/ending.h \
	agents/base/files.c agents/base/files.h \
	agents/move/growing.c agents/move/growing.h \
	agents/base/guest_agent.c agents/base/guest_agent.h \
	agents/disk/image.c agents/disk/image.h \
	agents/volume/imagelock.c agents/volume/imagelock.h \
	agents/volume/volume_id.c agents/volume/volume_id.h \
	agents/volume/arrivals.c agents/volume/arrivals.h \
	agents/vm/inventory.c agents/vm/inventory.h \
	agents/base/job.c agents/base/job.h \
	agents/vm/kernlog.c agents/vm/kernlog.h \
	agents/vm/kept.c agents/vm/kept.h \
	agents/base/lock.c agents/base/lock.h \
	agents/volume/luns.c agents/volume/luns.h \
	agents/volume/lvm.c agents/volume/lvm.h \
	agents/volume/lvm_make.c agents/volume/lvm_make.h \
	agents/volume/mounts.c agents/volume/mounts.h \
	agents/volume/netmount.c agents/volume/netmount.h \
	agents/base/ocf.c agents/base/ocf.h \
	agents/vm/owner.c agents/vm/owner.h \
	agents/base/pace.c agents/base/pace.h \
	agents/base/paths.c agents/base/paths.h \
	agents/vm/places.c agents/vm/places.h \
	agents/base/program.c agents/base/program.h \
	agents/disk/qcow2.c agents/disk/qcow2.h \
	agents/base/qemu.c agents/base/qemu.h \
	agents/base/reason.c agents/base/reason.h \
	agents/external/remote.c agents/external/remote.h agents/external/remote_check.c \
	agents/external/remote_pool.c agents/external/remote_pool.h \
	agents/volume/server.c agents/volume/server.h \
	agents/volume/shared.c agents/volume/shared.h \
	agents/disk/state.c agents/disk/state.h \
	agents/vm/tpm.c agents/vm/tpm.h \
	agents/base/virt.c agents/base/virt.h \
	agents/volume/volume.c agents/volume/volume.h
libagents_a_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(XXHASH_CFLAGS) -pthread

agents_VirtualMachine_SOURCES = agents/VirtualMachine.c \
	agents/vm/clock.c agents/vm/clock.h \
	agents/vm/processors.c \
	agents/vm/adopt.c \
	agents/external/arrival.c agents/external/arrival.h agents/external/arrival_xml.c \
	agents/move/copy.c \
	agents/move/copy_disk.c agents/move/copy_disk.h \
	agents/move/copy_files.c agents/move/copy_files.h \
	agents/move/copy_state.c agents/move/copy_state.h \
	agents/move/copying.c agents/move/copying.h \
	agents/move/post_copy.c agents/move/post_copy.h \
	agents/move/delete.c \
	agents/external/discard.c \
	agents/vm/dump.c \
	agents/vm/firmware.c agents/vm/firmware.h \
	agents/vm/firmware_folder.c agents/vm/firmware_folder.h \
	agents/vm/firmware_move.c agents/vm/firmware_move.h \
	agents/vm/follow.c \
	agents/vm/guests.c \
	agents/external/hand_over.c agents/external/hand_over.h agents/external/hand_over_files.c \
	agents/move/last_cycle.c agents/move/last_cycle.h \
	agents/vm/lock_disks.c \
	agents/vm/look.c \
	agents/move/make_disks.c \
	agents/move/media.c \
	agents/move/lanes.c agents/move/lanes.h agents/move/migrate.c \
	agents/move/mirror.c agents/move/mirror.h \
	agents/move/mirror_disks.c \
	agents/move/mirror_files.c \
	agents/move/mirror_watch.c \
	agents/vm/images.c agents/vm/images.h \
	agents/vm/needs.c \
	agents/vm/rbd_lock.c agents/vm/rbd_lock.h \
	agents/move/reach.c agents/move/reach.h \
	agents/move/receive.c agents/move/receive.h \
	agents/external/release.c \
	agents/move/restore.c \
	agents/vm/run.c \
	agents/move/save.c agents/move/save_files.c agents/move/save_files.h \
	agents/vm/secrets.c agents/vm/secrets.h \
	agents/move/share.c agents/move/share.h \
	agents/vm/virtual_networks.c agents/vm/virtual_networks.h \
	agents/vm/snapshots.c agents/vm/snapshots.h \
	agents/vm/snapshots_moved.c \
	agents/move/steer.c agents/move/steer.h \
	agents/vm/sync.c \
	agents/external/take_over.c \
	agents/move/transport.c agents/move/transport.h \
	agents/vm/update.c \
	agents/move/warm.c agents/move/warm.h \
	agents/vm/validate.c \
	agents/vm/vm.c agents/vm/vm.h
agents_VirtualMachine_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) -pthread
agents_VirtualMachine_LDADD = libagents.a libdomain.a libcommon.a $(JSON_LIBS) $(XML_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XXHASH_LIBS)

agents_SharedVolume_SOURCES = agents/SharedVolume.c \
	agents/volume/lock_proof.c agents/volume/lock_proof.h \
	agents/volume/volume_verify.c agents/volume/volume_verify.h \
	agents/volume/device_volume.c agents/volume/device_volume.h \
	agents/volume/network_volume.c agents/volume/network_volume.h \
	agents/volume/exclusive_volume.c agents/volume/exclusive_volume.h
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
agents_host_host_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_OCF_DIR='"$(ocfdir)"' -I$(top_builddir)
agents_host_host_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(CMAP_CFLAGS) $(XML_CFLAGS) $(VIRT_CFLAGS) $(GNUTLS_CFLAGS) $(FENCING_CFLAGS)
agents_host_host_LDADD = libagents.a libjson.a libdomain.a libpki.a libcommon.a $(JSON_LIBS) $(CMAP_LIBS) $(XML_LIBS) $(VIRT_LIBS) $(XXHASH_LIBS) $(GNUTLS_LIBS) $(FENCING_LIBS)

# The program of alerts that are mails.
pkglibexec_PROGRAMS += agents/mail
agents_mail_SOURCES = agents/mail.c

# Keeps fence agents waiting until a fence is committed.
pkglibexec_PROGRAMS += agents/fence-keeper
agents_fence_keeper_SOURCES = agents/fence_keeper.c

include agents/replica/Makefile.inc
