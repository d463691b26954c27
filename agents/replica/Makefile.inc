# Replication to another site: the library behind the program `replica`, which its unit tests also link.

noinst_LIBRARIES += libreplica.a
libreplica_a_SOURCES = \
	agents/replica/delta/cipher.c agents/replica/delta/cipher.h \
	agents/replica/delta/delta.c agents/replica/delta/delta.h \
	agents/replica/delta/delta_format.h \
	agents/replica/delta/disk.c agents/replica/delta/disk.h \
	agents/replica/failover/address.c agents/replica/failover/address.h \
	agents/replica/failover/boot_test.c agents/replica/failover/boot_test.h \
	agents/replica/failover/compatibility.c agents/replica/failover/compatibility.h \
	agents/replica/failover/switchover.c agents/replica/failover/switchover.h \
	agents/replica/protocol/actions.c agents/replica/protocol/actions.h \
	agents/replica/protocol/failover_request.c agents/replica/protocol/failover_request.h \
	agents/replica/protocol/message.c agents/replica/protocol/message.h \
	agents/replica/protocol/notes.c agents/replica/protocol/notes.h \
	agents/replica/protocol/wire.c agents/replica/protocol/wire.h \
	agents/replica/protocol/work.c agents/replica/protocol/work.h \
	agents/replica/receive.c agents/replica/receive.h \
	agents/replica/send/capture.c agents/replica/send/capture.h \
	agents/replica/send/cycle.c agents/replica/send/cycle.h \
	agents/replica/send/cycle_bulk.c agents/replica/send/cycle_impl.h \
	agents/replica/send/cycle_point.c agents/replica/send/cycle_send.c \
	agents/replica/send/cycle_cipher.c agents/replica/send/cycle_space.c \
	agents/replica/send/fleece.c agents/replica/send/fleece.h \
	agents/replica/send/marks.c agents/replica/send/marks.h \
	agents/replica/send/schedule.c agents/replica/send/schedule.h \
	agents/replica/send/send.c agents/replica/send/send.h \
	agents/replica/send/source.c agents/replica/send/source.h \
	agents/replica/send/source_disks.c agents/replica/send/source_disks.h \
	agents/replica/send/spool.c agents/replica/send/spool.h \
	agents/replica/send/tasks.c agents/replica/send/tasks.h \
	agents/replica/store/definition.c agents/replica/store/definition.h \
	agents/replica/store/firmware_disks.c agents/replica/store/firmware_disks.h \
	agents/replica/store/store.c agents/replica/store/store.h \
	agents/replica/store/store_apply.c \
	agents/replica/store/store_bulk.c agents/replica/store/store_bulk.h \
	agents/replica/store/store_copy.c agents/replica/store/store_index.c \
	agents/replica/store/store_move.c agents/replica/store/store_seed.c \
	agents/replica/store/store_cipher.c agents/replica/store/store_device.c \
	agents/replica/store/store_impl.h \
	agents/replica/store/store_sums.c agents/replica/store/store_sums.h \
	agents/replica/store/store_switchover.c \
	agents/replica/store/store_take.c
libreplica_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_CTL_PROGRAM='"$(sbindir)/clusterctl"'
libreplica_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(XML_CFLAGS) $(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(NBD_CFLAGS) -pthread
# A program that links libreplica.a needs these libraries, after libagents.a, libdomain.a, libpki.a and libcommon.a.
replica_libs = $(JSON_LIBS) $(GNUTLS_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XML_LIBS) $(XXHASH_LIBS) $(ZSTD_LIBS) $(ZLIB_LIBS) $(NBD_LIBS) $(QB_LIBS)

# The helper through which `clusterctl replica` accesses the replicas on this host's volumes.
pkglibexec_PROGRAMS += agents/replica/replicas
agents_replica_replicas_SOURCES = agents/replica/replicas.c
agents_replica_replicas_CFLAGS = $(libreplica_a_CFLAGS)
agents_replica_replicas_LDADD = libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)

# The replication service, which runs on each node alongside clusterd. It also runs the backups.
pkglibexec_PROGRAMS += agents/replica/replica
agents_replica_replica_SOURCES = agents/replica/replica.c
agents_replica_replica_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(QB_CFLAGS) -pthread
agents_replica_replica_LDADD = libbackup.a libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)
EXTRA_DIST += agents/replica/README.md agents/replica/file-formats.md
