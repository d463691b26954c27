# A small cluster's life while the nth allocation, SQLite call, write, fsync … fails (faults.c), and while one
# host's files are damaged (damage.c).
noinst_PROGRAMS += tests/faults/faults tests/faults/damage
life_sources = \
	tests/faults/fault.c tests/faults/fault.h \
	tests/faults/life.c tests/faults/life.h \
	tests/faults/world.c tests/faults/world.h
life_cflags = $(AM_CFLAGS) $(JSON_CFLAGS) $(SQLITE_CFLAGS)
life_ldflags = \
	-Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=reallocarray,--wrap=strdup,--wrap=strndup \
	-Wl,--wrap=sqlite3_step,--wrap=sqlite3_exec,--wrap=sqlite3_wal_checkpoint_v2,--wrap=sqlite3_blob_read \
	-Wl,--wrap=sqlite3_open_v2,--wrap=sqlite3_prepare_v2,--wrap=sqlite3_prepare_v3 \
	-Wl,--wrap=sqlite3_blob_open,--wrap=sqlite3_column_blob
life_ldadd = libservice.a libjson.a libcommands.a libdomain.a libadapters.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) \
	$(SQLITE_LIBS) $(JSON_LIBS) $(XML_LIBS)
tests_faults_faults_SOURCES = tests/faults/faults.c $(life_sources)
tests_faults_faults_CFLAGS = $(life_cflags)
tests_faults_faults_LDFLAGS = $(life_ldflags)
tests_faults_faults_LDADD = $(life_ldadd)
tests_faults_damage_SOURCES = tests/faults/damage.c $(life_sources)
tests_faults_damage_CFLAGS = $(life_cflags)
tests_faults_damage_LDFLAGS = $(life_ldflags)
tests_faults_damage_LDADD = $(life_ldadd)
TESTS += tests/faults/check
EXTRA_DIST += tests/faults/check tests/faults/long
