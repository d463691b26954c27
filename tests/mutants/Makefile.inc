# Shows that the tests find deliberate bugs; README.md in this folder.
EXTRA_DIST += tests/mutants/README.md tests/mutants/check tests/mutants/list tests/mutants/mutant.h tests/mutants/weave.py
EXTRA_DIST += tests/mutants/seeds
TESTS += tests/mutants/weave.py
.PHONY: check-mutants
check-mutants:
	$(srcdir)/tests/mutants/check --copy mutants $(MUTANTS_FLAGS)
