# Backups, restores and clones. They read and store disks with the code of libreplica.a.

noinst_LIBRARIES += libbackup.a
libbackup_a_SOURCES = \
	agents/backup/backup.c agents/backup/backup.h \
	agents/backup/clone.c agents/backup/clone.h \
	agents/backup/history.c agents/backup/history.h \
	agents/backup/list.c \
	agents/backup/new_copy.c agents/backup/new_copy.h \
	agents/backup/hook.c agents/backup/hook.h \
	agents/backup/report.c agents/backup/report.h \
	agents/backup/restore.c \
	agents/backup/retention.c agents/backup/retention.h \
	agents/backup/runner.c agents/backup/runner.h \
	agents/backup/verify.c agents/backup/verify.h
libbackup_a_CPPFLAGS = $(AM_CPPFLAGS) -DCLUSTERD_DISKS_PROGRAM='"$(pkglibexecdir)/disks"'
libbackup_a_CFLAGS = $(libreplica_a_CFLAGS) $(QB_CFLAGS)

# The helper that backs up, restores and creates disks for clusterctl and the replication service.
pkglibexec_PROGRAMS += agents/backup/disks
agents_backup_disks_SOURCES = agents/backup/disks.c
agents_backup_disks_CFLAGS = $(libbackup_a_CFLAGS)
agents_backup_disks_LDADD = libbackup.a libreplica.a libagents.a libdomain.a libpki.a libjson.a libcommon.a $(replica_libs)
