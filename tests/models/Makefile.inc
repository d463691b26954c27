EXTRA_DIST += tests/models/README.md tests/models/run tests/models/raft.h \
	tests/models/abroad.pml \
	tests/models/amnesia.pml \
	tests/models/arbiter.pml \
	tests/models/claims.pml \
	tests/models/exclusive.pml \
	tests/models/force.pml \
	tests/models/keep.pml \
	tests/models/lease.pml \
	tests/models/members.pml \
	tests/models/memoryless.pml \
	tests/models/migrate.pml \
	tests/models/power.pml \
	tests/models/repair.pml \
	tests/models/slow_disk.pml tests/models/stand_in.pml \
	tests/models/switch.pml tests/models/takeover.pml \
	tests/models/survivor.pml \
	tests/models/voters.pml \
	tests/models/warm.pml \
	tests/models/witness.pml \
	tests/models/witness_copy.pml
