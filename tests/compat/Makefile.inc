# What the releases in README.md offered and stored keeps working.
TESTS += tests/compat/store tests/compat/command-line
EXTRA_DIST += tests/compat/store tests/compat/level1.tar.xz tests/compat/level2.tar.xz tests/compat/level6.tar.xz \
	tests/compat/level7.tar.xz tests/compat/level8.tar.xz tests/compat/level9.tar.xz tests/compat/level10.tar.xz \
	tests/compat/make-store tests/compat/desk.py \
	tests/compat/command-line tests/compat/output_keys.py tests/compat/sandbox.py tests/compat/mock \
	tests/compat/c52f9d1 tests/compat/4088aa94 tests/compat/3d94991f tests/compat/be71953e tests/compat/27472658 \
	tests/compat/c5e12064
noinst_PROGRAMS += tests/compat/replay tests/compat/interrupt
tests_compat_replay_SOURCES = tests/compat/replay.c tests/compat/journal_file.c tests/compat/journal_file.h
tests_compat_replay_LDADD = libcore.a libcommon.a
tests_compat_interrupt_SOURCES = tests/compat/interrupt.c tests/compat/journal_file.c \
	tests/scenarios/rig.c tests/scenarios/nodes.c tests/scenarios/jobs.c tests/scenarios/rows.c tests/scenarios/shown.c
tests_compat_interrupt_LDADD = $(tests_scenarios_scenario_LDADD)
TESTS += tests/compat/digests tests/compat/upgrades
EXTRA_DIST += tests/compat/README.md tests/compat/digests tests/compat/upgrades tests/compat/record.c \
	tests/compat/digests6.tar.xz tests/compat/digests7.tar.xz tests/compat/digests8.tar.xz tests/compat/digests9.tar.xz \
	tests/compat/digests10.tar.xz
