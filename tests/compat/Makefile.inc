# What the released version (commit c52f9d1) offered and stored works for ever. Both run tests/cli/cluster.
TESTS += tests/compat/store tests/compat/command-line
EXTRA_DIST += tests/compat/store tests/compat/level1.tar.xz tests/compat/level2.tar.xz tests/compat/level6.tar.xz \
	tests/compat/make-store \
	tests/compat/command-line tests/compat/commands tests/compat/commands.json tests/compat/parameters.json \
	tests/compat/small.xml tests/compat/desk.py
