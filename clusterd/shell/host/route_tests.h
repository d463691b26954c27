/*
 * route_tests.h - tests whether this node could live-migrate to each other node, so that `status` can name
 * the obstacle before a drain meets it (core/node/routes.h).
 *
 * One route is tested at a time. Each is tested every five minutes, or less often in a large cluster. A
 * closed route is tested at least every minute.
 */
#ifndef CLUSTERD_SHELL_ROUTE_TESTS_H
#define CLUSTERD_SHELL_ROUTE_TESTS_H

#include "shell/host/probe.h"

struct route_tests {
    struct proposals *proposals;
    struct runs *runs;
    /* At the last check: the nodes to test, the closed routes, and the option migration_transport. */
    node_set peers, closed;
    uint32_t transport;
    uint32_t testing;       /* the node that the running agent connects to */
    uint64_t rest_until_ms; /* routes that have worked are not tested before this */
    struct {
        uint64_t due_ms;
        uint32_t failures; /* in a row */
    } to[NODES_MAX + 1];
};

extern const struct probe route_tests_probe;

/* Adds the parameters with which an agent finds its route to the node `to`, except migrate_transport. */
void route_put_params(const struct runs *rs, uint32_t to, struct params *param);

#endif
