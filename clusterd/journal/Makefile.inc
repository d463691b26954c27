# The replicated journal. It does no I/O, and depends only on libcommon's buf and hash.
noinst_LIBRARIES += libjournal.a
libjournal_a_SOURCES = \
	clusterd/journal/journal.h clusterd/journal/internal.h \
	clusterd/journal/arbiter.c clusterd/journal/journal.c clusterd/journal/election.c \
	clusterd/journal/force.c clusterd/journal/load.c clusterd/journal/log.c \
	clusterd/journal/message.c clusterd/journal/quiet.c \
	clusterd/journal/replication.c clusterd/journal/snapshot.c \
	clusterd/journal/slow_disk.c \
	clusterd/journal/status.c clusterd/journal/store.c clusterd/journal/timing.c clusterd/journal/voters.c \
	clusterd/journal/witness.c clusterd/journal/witness.h \
	clusterd/journal/witness_attempt.c clusterd/journal/witness_copy.c clusterd/journal/witness_disk.c \
	clusterd/journal/witness_health.c clusterd/journal/witness_poll.c clusterd/journal/witness_read.c \
	clusterd/journal/witness_judge.c clusterd/journal/witness_take.c clusterd/journal/witness_timing.c
