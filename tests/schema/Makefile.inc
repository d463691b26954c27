TESTS += tests/schema/commands tests/schema/generated
EXTRA_DIST += tests/schema/bin/clusterctl tests/schema/commands tests/schema/conformance.py tests/schema/generated \
	tests/schema/in_lab.txt tests/schema/session.txt tests/schema/wrong_keys.ts tests/cli/simulated_cluster.py
