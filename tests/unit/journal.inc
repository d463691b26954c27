# One journal on a bench; each rule of the agreement has its named tests.
noinst_LIBRARIES += libjournalkit.a
libjournalkit_a_SOURCES = tests/unit/journal_kit.c tests/unit/journal_kit.h
libjournalkit_a_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
journal_tests_ldadd = libjournalkit.a libjournal.a libcommon.a $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_journal_election
tests_unit_test_journal_election_SOURCES = tests/unit/test_journal_election.c
tests_unit_test_journal_election_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_election_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_log
tests_unit_test_journal_log_SOURCES = tests/unit/test_journal_log.c
tests_unit_test_journal_log_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_log_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_force
tests_unit_test_journal_force_SOURCES = tests/unit/test_journal_force.c
tests_unit_test_journal_force_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_force_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_members
tests_unit_test_journal_members_SOURCES = tests/unit/test_journal_members.c
tests_unit_test_journal_members_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_members_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_creation
tests_unit_test_journal_creation_SOURCES = tests/unit/test_journal_creation.c
tests_unit_test_journal_creation_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_creation_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_leaves
tests_unit_test_journal_leaves_SOURCES = tests/unit/test_journal_leaves.c
tests_unit_test_journal_leaves_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_leaves_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_slow_disk
tests_unit_test_journal_slow_disk_SOURCES = tests/unit/test_journal_slow_disk.c
tests_unit_test_journal_slow_disk_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_slow_disk_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_quiet
tests_unit_test_journal_quiet_SOURCES = tests/unit/test_journal_quiet.c
tests_unit_test_journal_quiet_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_quiet_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_transfer
tests_unit_test_journal_transfer_SOURCES = tests/unit/test_journal_transfer.c
tests_unit_test_journal_transfer_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_transfer_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_amnesia
tests_unit_test_journal_amnesia_SOURCES = tests/unit/test_journal_amnesia.c
tests_unit_test_journal_amnesia_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_amnesia_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_message
tests_unit_test_journal_message_SOURCES = tests/unit/test_journal_message.c
tests_unit_test_journal_message_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_message_LDADD = $(journal_tests_ldadd)

check_PROGRAMS += tests/unit/test_journal_witness
tests_unit_test_journal_witness_SOURCES = tests/unit/test_journal_witness.c
tests_unit_test_journal_witness_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_witness_LDADD = $(journal_tests_ldadd)

# Every allocation of the journal can be made to fail.
check_PROGRAMS += tests/unit/test_journal_memory
tests_unit_test_journal_memory_SOURCES = tests/unit/test_journal_memory.c
tests_unit_test_journal_memory_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_journal_memory_LDFLAGS = -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
tests_unit_test_journal_memory_LDADD = $(journal_tests_ldadd)

# No clock, no I/O, no globals in the journal and the core.
TESTS += tests/unit/check_pure
EXTRA_DIST += tests/unit/check_pure
