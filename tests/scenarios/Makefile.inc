noinst_PROGRAMS += tests/scenarios/scenario
tests_scenarios_scenario_SOURCES = tests/scenarios/scenario.c tests/scenarios/rig.c tests/scenarios/rig.h \
	tests/scenarios/nodes.c tests/scenarios/jobs.c tests/scenarios/load.c \
	tests/scenarios/rows.c tests/scenarios/rows.h tests/scenarios/shown.c tests/scenarios/shown.h
tests_scenarios_scenario_LDADD = libshell.a libcore.a libcommon.a $(ZSTD_LIBS)
TESTS += tests/scenarios/run tests/scenarios/coverage
# A pattern, not a list: a scenario is its two files and nothing else.
EXTRA_DIST += tests/scenarios/README.md tests/scenarios/run tests/scenarios/coverage tests/scenarios/unshown \
	$(srcdir)/tests/scenarios/*.in $(srcdir)/tests/scenarios/*.out
