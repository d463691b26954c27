noinst_PROGRAMS += tests/bench/probe
tests_bench_probe_SOURCES = tests/bench/probe.c
tests_bench_probe_CFLAGS = $(AM_CFLAGS) $(CPG_CFLAGS) $(QB_CFLAGS)
tests_bench_probe_LDADD = $(CPG_LIBS) $(QB_LIBS)
EXTRA_DIST += tests/bench/README.md tests/bench/run tests/bench/balancing.py tests/bench/busy.py tests/bench/cloning.py tests/bench/downtimes.py tests/bench/exclusive_move.py tests/bench/external.py tests/bench/figures.py tests/bench/importing.py tests/bench/large_vm.py tests/bench/mass_join.py tests/bench/pacemaker.py tests/bench/quick.py tests/bench/replicas.py tests/bench/released.py tests/bench/scale.py tests/bench/scale_meter.py tests/bench/scale_status.py tests/bench/storage.py tests/bench/transports.py tests/bench/two_hosts.py tests/bench/volumes.py
EXTRA_DIST += tests/bench/backups.py tests/bench/catch_up.py
noinst_PROGRAMS += tests/bench/core
tests_bench_core_SOURCES = tests/bench/core.c tests/bench/model.c tests/bench/model.h
tests_bench_core_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_bench_core_LDADD = libservice.a libjson.a libshell.a libjournal.a libcore.a libcommon.a $(ZSTD_LIBS) $(JSON_LIBS)
noinst_PROGRAMS += tests/bench/balance
tests_bench_balance_SOURCES = tests/bench/balance.c tests/bench/model.c tests/bench/model.h \
	tests/bench/workload.c tests/bench/workload.h
tests_bench_balance_LDADD = libcore.a libcommon.a -lm
noinst_PROGRAMS += tests/bench/replica
tests_bench_replica_SOURCES = tests/bench/replica.c tests/replica/machine.c tests/replica/machine.h
tests_bench_replica_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(VIRT_CFLAGS)
tests_bench_replica_LDADD = libreplica.a libagents.a libdomain.a libcommon.a $(CMOCKA_LIBS) $(replica_libs)
