EXTRA_DIST += tests/.clang-tidy tests/lint tests/lint.old tests/dialect.old tests/on tests/packages tests/prepare tests/quickstart tests/run tests/documents tests/example tests/includes tests/levels tests/protocol
EXTRA_DIST += tests/long tests/record tests/release tests/results.md
EXTRA_DIST += tests/nfs/cases.sh tests/nfs/guest.sh tests/nfs/machine.sh tests/nfs/run \
	tests/drbd/guest.sh tests/drbd/run tests/reservations/guest.sh tests/reservations/run \
	tests/guest-luns/guest.sh tests/guest-luns/run \
	tests/luns/guest.sh tests/luns/run tests/vlan/guest.sh tests/vlan/run
EXTRA_DIST += tests/changed tests/dialect tests/tarball tests/hints.py tests/hints.txt tests/requirements.md
TESTS += tests/dialect tests/documents tests/example tests/hints.py tests/includes tests/levels tests/protocol

include tests/availability/Makefile.inc
include tests/bench/Makefile.inc
include tests/unit/Makefile.inc
include tests/scenarios/Makefile.inc
include tests/sim/Makefile.inc
include tests/mutants/Makefile.inc
include tests/lab/Makefile.inc
include tests/runner/Makefile.inc
include tests/hosts/Makefile.inc
include tests/agents/Makefile.inc
include tests/replica/Makefile.inc
include tests/cli/Makefile.inc
include tests/schema/Makefile.inc
include tests/api/Makefile.inc
include tests/cockpit/Makefile.inc
include tests/compat/Makefile.inc
include tests/fuzz/Makefile.inc
include tests/models/Makefile.inc
include tests/monitoring/Makefile.inc
include tests/faults/Makefile.inc
