# Replicas at another site: what the program `replica` is made of, for its unit tests as well.

noinst_LIBRARIES += libreplica.a
libreplica_a_SOURCES = \
	agents/replica/adapt.c agents/replica/adapt.h \
	agents/replica/address.c agents/replica/address.h \
	agents/replica/capture.c agents/replica/capture.h agents/replica/capture_impl.h \
	agents/replica/capture_read.c \
	agents/replica/come.c agents/replica/come.h \
	agents/replica/cycle.c agents/replica/cycle.h agents/replica/cycle_impl.h \
	agents/replica/copy_firmware.c agents/replica/copy_firmware.h \
	agents/replica/cycle_copy.c \
	agents/replica/backup_space.c \
	agents/replica/delta.h \
	agents/replica/delta_format.c agents/replica/delta_format.h \
	agents/replica/delta_read.c \
	agents/replica/delta_write.c \
	agents/replica/dial.c agents/replica/dial.h \
	agents/replica/disk.c agents/replica/disk.h \
	agents/replica/fat.c agents/replica/fat.h \
	agents/replica/figures.c agents/replica/figures.h \
	agents/replica/fits.c agents/replica/fits.h \
	agents/replica/firmware_disks.c agents/replica/firmware_disks.h \
	agents/replica/fleece.c agents/replica/fleece.h \
	agents/replica/freeze.c agents/replica/freeze.h \
	agents/replica/folder.c agents/replica/folder.h \
	agents/replica/go.c agents/replica/go.h \
	agents/replica/home.c agents/replica/home.h \
	agents/replica/identity.c agents/replica/identity.h \
	agents/replica/marks.c agents/replica/marks.h \
	agents/replica/message.c agents/replica/message.h \
	agents/replica/notes.c agents/replica/notes.h \
	agents/replica/prove.c agents/replica/prove.h \
	agents/replica/qmp.c agents/replica/qmp.h \
	agents/replica/receive.c agents/replica/receive.h \
	agents/replica/rest.c agents/replica/rest.h \
	agents/replica/schedule.c agents/replica/schedule.h \
	agents/replica/send.c agents/replica/send.h \
	agents/replica/sites.c agents/replica/sites.h \
	agents/replica/source.c agents/replica/source.h \
	agents/replica/spool.c agents/replica/spool.h \
	agents/replica/store.c agents/replica/store.h agents/replica/store_impl.h \
	agents/replica/store_apply.c \
	agents/replica/store_copy.c \
	agents/replica/store_doc.c \
	agents/replica/store_firmware.c \
	agents/replica/store_images.c \
	agents/replica/store_memory.c \
	agents/replica/store_move.c \
	agents/replica/store_points.c \
	agents/replica/store_room.c \
	agents/replica/store_seed.c \
	agents/replica/store_sums.c \
	agents/replica/store_switch.c \
	agents/replica/store_take.c \
	agents/replica/store_xml.c \
	agents/replica/switch.c agents/replica/switch.h \
	agents/replica/tasks.c agents/replica/tasks.h \
	agents/replica/wire.c agents/replica/wire.h \
	agents/replica/wish.c agents/replica/wish.h \
	agents/replica/work.c agents/replica/work.h
libreplica_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_CTL_PROGRAM='"$(sbindir)/clusterctl"'
libreplica_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(XML_CFLAGS) $(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(NBD_CFLAGS) -pthread
# Whoever links libreplica.a needs these, and libagents.a, libdomain.a, libpki.a and libcommon.a before them.
replica_libs = $(JSON_LIBS) $(GNUTLS_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XML_LIBS) $(XXHASH_LIBS) $(ZSTD_LIBS) $(NBD_LIBS)

# What `clusterctl replica` asks about the volumes of its host.
pkglibexec_PROGRAMS += agents/replica/replicas
agents_replica_replicas_SOURCES = agents/replica/replicas.c \
	agents/replica/backup.c agents/replica/backup.h \
	agents/replica/backup_restore.c \
	agents/replica/backup_target.c
agents_replica_replicas_CFLAGS = $(libreplica_a_CFLAGS)
agents_replica_replicas_LDADD = libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)

# The replicator: one on each node, beside clusterd.
pkglibexec_PROGRAMS += agents/replica/replica
agents_replica_replica_SOURCES = agents/replica/replica.c
agents_replica_replica_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(QB_CFLAGS) -pthread
agents_replica_replica_LDADD = libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs) $(QB_LIBS)
