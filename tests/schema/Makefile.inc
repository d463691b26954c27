EXTRA_DIST += tests/schema/bin/clusterctl tests/schema/conformance.py
