/*
 * lock_test.h - tests whether QEMU's image locks on a volume work between two nodes (C5).
 *
 * In one round, one node holds a test lock. Each other node must be refused that lock, and must get it after
 * its release. A pair of nodes is verified after one such round in each direction.
 *
 * The work grows with the square of the number of nodes. So a large cluster runs one round at first, and
 * then tests a pair when a migration needs it. It tests all pairs only if it has block devices or network
 * disks, because their locks are files that every node uses (C7, D6).
 */
#ifndef CLUSTERD_CORE_LOCK_TEST_H
#define CLUSTERD_CORE_LOCK_TEST_H

#include "core/apply/apply.h"
#include "core/decide/decide.h"

/* Whether the volume is online on too many nodes to test all pairs before the first migration. */
bool lock_test_is_large(const struct volume *v);
/* Whether the locks have passed a test and failed none, and further pairs are tested only for migrations. */
bool lock_test_is_on_demand(const struct state *s, const struct volume *v);

/* Emits the next job of the volume's background test. */
void lock_test_decide(struct decide *d, const struct volume *v);
/* Returns true, with a note, if the VM's migration should wait for the test of these two nodes. In a large
 * cluster, it also starts that test. */
bool lock_test_delays_migration(struct decide *d, const struct vm *vm, uint32_t from, uint32_t to);
/* Whether all disks of the VM are on volumes on which its node has not failed a test. */
bool lock_test_is_expected_to_pass(const struct state *s, const struct vm *vm);

void lock_test_apply_result(struct apply *a, struct volume *v, const struct job *j);

#endif
