# Replicas at another site: what the program `replica` is made of, for its unit tests as well.

noinst_LIBRARIES += libreplica.a
libreplica_a_SOURCES = \
	agents/replica/address.c agents/replica/address.h \
	agents/replica/boot_test.c agents/replica/boot_test.h \
	agents/replica/capture.c agents/replica/capture.h \
	agents/replica/clock.h \
	agents/replica/compatibility.c agents/replica/compatibility.h \
	agents/replica/cycle.c agents/replica/cycle.h \
	agents/replica/cycle_impl.h \
	agents/replica/definition.c agents/replica/definition.h \
	agents/replica/delta.c agents/replica/delta.h \
	agents/replica/delta_format.h \
	agents/replica/disk.c agents/replica/disk.h \
	agents/replica/failover_request.c agents/replica/failover_request.h \
	agents/replica/firmware_disks.c agents/replica/firmware_disks.h \
	agents/replica/marks.c agents/replica/marks.h \
	agents/replica/message.c agents/replica/message.h \
	agents/replica/notes.c agents/replica/notes.h \
	agents/replica/receive.c agents/replica/receive.h \
	agents/replica/schedule.c agents/replica/schedule.h \
	agents/replica/send.c agents/replica/send.h \
	agents/replica/source.c agents/replica/source.h \
	agents/replica/spool.c agents/replica/spool.h \
	agents/replica/store.c agents/replica/store.h \
	agents/replica/store_apply.c \
	agents/replica/store_copy.c \
	agents/replica/store_impl.h \
	agents/replica/store_switchover.c \
	agents/replica/store_take.c \
	agents/replica/switchover.c agents/replica/switchover.h \
	agents/replica/tasks.c agents/replica/tasks.h \
	agents/replica/wire.c agents/replica/wire.h \
	agents/replica/work.c agents/replica/work.h
libreplica_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_CTL_PROGRAM='"$(sbindir)/clusterctl"'
libreplica_a_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(XML_CFLAGS) $(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(NBD_CFLAGS) -pthread
# Whoever links libreplica.a needs these, and libagents.a, libdomain.a, libpki.a and libcommon.a before them.
replica_libs = $(JSON_LIBS) $(GNUTLS_LIBS) $(VIRT_LIBS) -lvirt-qemu $(XML_LIBS) $(XXHASH_LIBS) $(ZSTD_LIBS) $(NBD_LIBS) $(QB_LIBS)

# What `clusterctl replica` asks about the volumes of its host.
pkglibexec_PROGRAMS += agents/replica/replicas
agents_replica_replicas_SOURCES = \
	agents/replica/backup.c agents/replica/backup.h \
	agents/replica/replicas.c
agents_replica_replicas_CFLAGS = $(libreplica_a_CFLAGS)
agents_replica_replicas_LDADD = libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)

# The replicator: one on each node, beside clusterd.
pkglibexec_PROGRAMS += agents/replica/replica
agents_replica_replica_SOURCES = agents/replica/replica.c
agents_replica_replica_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(GNUTLS_CFLAGS) $(VIRT_CFLAGS) $(QB_CFLAGS) -pthread
agents_replica_replica_LDADD = libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)
EXTRA_DIST += agents/replica/README.md agents/replica/file-formats.md
