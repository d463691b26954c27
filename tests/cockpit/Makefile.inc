EXTRA_DIST += tests/cockpit
