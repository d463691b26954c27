/*
 * start_test.h - the results of the nodes' start tests (shell/host/start_tests.h).
 *
 * A node reports the profiles (common/start_profile.h) that it cannot start. Like the findings of
 * vm/readiness.h, a failure counts in forecasts, but only makes the node a last resort in a real failover.
 */
#ifndef CLUSTERD_CORE_START_TEST_H
#define CLUSTERD_CORE_START_TEST_H

#include "core/apply/apply.h"

#define START_PROFILE_FORMAT "%08x " /* of each item in node_start_test.failed */

/* Returns the VM's profile. The first call for a definition is slow, because it scans the XML. */
uint32_t vm_start_profile(const struct vm *vm);
bool vm_start_profile_is_cached(const struct vm *vm);

bool start_test_has_failed(const struct state *s, const struct node *n);
bool start_test_profile_has_failed(const struct node *n, uint32_t profile);
/* Returns those of `nodes` that have failed the test of the VM's profile. */
node_set start_test_failed_nodes(const struct state *s, const struct vm *vm, node_set nodes);

int apply_node_start_test(struct apply *a);
void start_test_describe_event(const struct event *e, const char *node, char *out, size_t size);

#endif
