TESTS += tests/runner/check
EXTRA_DIST += tests/runner/check tests/runner/__init__.py tests/runner/build.py tests/runner/catalog.py \
	tests/runner/process.py tests/runner/record.py tests/runner/release.py tests/runner/results.py \
	tests/runner/run.py tests/runner/search.py tests/runner/sources.py
