/*
 * routes.h - the nodes to which a node cannot live-migrate, because it reaches their libvirt by no route that
 * the option migration_transport allows.
 *
 * A node learns this from its periodic test (shell/host/route_tests.h), or from a refused migration. Only
 * the test reopens a route.
 */
#ifndef CLUSTERD_CORE_ROUTES_H
#define CLUSTERD_CORE_ROUTES_H

#include "core/event.h"

#define ROUTES_LEVEL 11

struct apply;
struct job;

struct routes {
    uint64_t closed;     /* a node_set */
    char why[TEXT_SIZE]; /* of the first node in `closed`; empty: not reported yet */
};

/* Applies an EV_NODE_ROUTE. */
int routes_apply_test_result(struct apply *a);
/* Closes the route if the migration job has failed for lack of one. */
void routes_apply_migration_result(struct apply *a, const struct job *j);

#endif
