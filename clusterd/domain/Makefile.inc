# Parses and checks libvirt's domain XML, and tracks changes to it.
noinst_LIBRARIES += libdomain.a
libdomain_a_SOURCES = \
	clusterd/domain/arrival.c \
	clusterd/domain/adapt.c clusterd/domain/adapt.h \
	clusterd/domain/adapt_values.c \
	clusterd/domain/addresses.c clusterd/domain/addresses.h \
	clusterd/domain/address_width.c clusterd/domain/address_width.h \
	clusterd/domain/admit.c clusterd/domain/admit.h clusterd/domain/admit_impl.h \
	clusterd/domain/admit_devices.c \
	clusterd/domain/admit_disks.c \
	clusterd/domain/agent.c \
	clusterd/domain/blockers.c clusterd/domain/blockers.h \
	clusterd/domain/canary.c clusterd/domain/canary.h \
	clusterd/domain/change.c clusterd/domain/change.h \
	clusterd/domain/clone.c clusterd/domain/clone.h \
	clusterd/domain/consoles.c clusterd/domain/consoles.h \
	clusterd/domain/domain.h \
	clusterd/domain/encryption.c clusterd/domain/encryption.h \
	clusterd/domain/features.c clusterd/domain/features.h \
	clusterd/domain/firmware.c clusterd/domain/firmware.h \
	clusterd/domain/follow.c clusterd/domain/follow.h clusterd/domain/follow_impl.h \
	clusterd/domain/follow_match.c \
	clusterd/domain/follow_report.c \
	clusterd/domain/follow_rules.c \
	clusterd/domain/follow_settings.c \
	clusterd/domain/follow_firmware.c \
	clusterd/domain/follow_disks.c \
	clusterd/domain/follow_size.c \
	clusterd/domain/generation_id.c clusterd/domain/generation_id.h \
	clusterd/domain/mac.c clusterd/domain/mac.h \
	clusterd/domain/machine.c clusterd/domain/machine.h \
	clusterd/domain/needs.c clusterd/domain/needs.h \
	clusterd/domain/number_set.c clusterd/domain/number_set.h \
	clusterd/domain/nic.c clusterd/domain/nic.h \
	clusterd/domain/per_host.c clusterd/domain/per_host.h \
	clusterd/domain/qemu_disks.c clusterd/domain/qemu_disks.h \
	clusterd/domain/read.c \
	clusterd/domain/rename.c clusterd/domain/rename.h \
	clusterd/domain/rename_disks.c \
	clusterd/domain/snapshot.c clusterd/domain/snapshot.h \
	clusterd/domain/restart.c clusterd/domain/restart.h \
	clusterd/domain/restore.c clusterd/domain/restore.h \
	clusterd/domain/size.c clusterd/domain/size.h \
	clusterd/domain/slice.c clusterd/domain/slice.h \
	clusterd/domain/spec.c clusterd/domain/spec.h \
	clusterd/domain/vmware_devices.c clusterd/domain/vmware_devices.h \
	clusterd/domain/warn.c clusterd/domain/warn.h \
	clusterd/domain/xml_edit.c clusterd/domain/xml_edit.h \
	clusterd/domain/xml_read.c clusterd/domain/xml_read.h clusterd/domain/xpath.h
libdomain_a_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS)
