# The availability record and its report.
availability_kit = tests/availability/kit.c tests/availability/kit.h
availability_cppflags = $(AM_CPPFLAGS) -I$(top_srcdir)/cli
availability_cflags = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(SQLITE_CFLAGS)
availability_ldadd = libcli.a libservice.a libjson.a libcommands.a libdomain.a libadapters.a libcore.a libcommon.a \
	$(JSON_LIBS) $(QB_LIBS) $(XML_LIBS) $(SQLITE_LIBS)

check_PROGRAMS += tests/availability/test_record
tests_availability_test_record_SOURCES = tests/availability/test_record.c $(availability_kit)
tests_availability_test_record_CPPFLAGS = $(availability_cppflags)
tests_availability_test_record_CFLAGS = $(availability_cflags)
tests_availability_test_record_LDADD = $(availability_ldadd) $(CMOCKA_LIBS)

noinst_PROGRAMS += tests/availability/tell tests/availability/year
tests_availability_tell_SOURCES = tests/availability/tell.c $(availability_kit)
tests_availability_tell_CPPFLAGS = $(availability_cppflags)
tests_availability_tell_CFLAGS = $(availability_cflags)
tests_availability_tell_LDADD = $(availability_ldadd)
tests_availability_year_SOURCES = tests/availability/year.c $(availability_kit)
tests_availability_year_CPPFLAGS = $(availability_cppflags)
tests_availability_year_CFLAGS = $(availability_cflags)
tests_availability_year_LDADD = $(availability_ldadd)

TESTS += tests/availability/run
EXTRA_DIST += tests/availability/run tests/availability/bench $(srcdir)/tests/availability/*.in \
	$(srcdir)/tests/availability/*.out
