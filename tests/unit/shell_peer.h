/* Simulates other nodes for the shell of shell_kit.h. */
#ifndef CLUSTERD_TESTS_SHELL_PEER_H
#define CLUSTERD_TESTS_SHELL_PEER_H

#include "tests/unit/shell_kit.h"

/* Node `from` proposes e, which is released. */
void tell_as(struct kit *k, uint32_t from, struct event *e, uint64_t seq);
/* Node `from` proposes a typical event of this kind. say_as() also waits for its commit. */
void ask_as(struct kit *k, uint32_t from, enum event_kind kind, uint64_t seq);
void say_as(struct kit *k, uint32_t from, enum event_kind kind, uint64_t seq);
void member_add(struct kit *k, uint32_t node);
/* Starts a cluster of two nodes, and returns node 2, which is online. */
const struct node *two_nodes(struct kit *k);
/* Node 2 sends a heartbeat as the coordinator. */
void node_2_leads(struct kit *k);
/* These add a fence device for node 2. add_device() marks it as verified (N5). */
struct fence_device *add_unverified(struct kit *k);
void add_device(struct kit *k);

#endif
