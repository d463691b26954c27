/*
 * corosync_double.h - corosync's libraries cpg, quorum and cmap without a corosync, linked in their place:
 * this is node 1, the others are there as far as the test says so, and what is sent comes back.
 */
#ifndef TESTS_UNIT_COROSYNC_DOUBLE_H
#define TESTS_UNIT_COROSYNC_DOUBLE_H

#include <stdint.h>

/* As in corosync's cmap; NULL takes the key out. At first it has those of node1, alone at 10.0.0.1. */
void corosync_double_set(const char *key, const char *value);
/* A new ring with the nodes 1 to `nodes`, clusterd on all of them; with a word about its quorum or, as yet,
 * without. Whoever joins is told the newest. At first node1 is alone, and has quorum. */
void corosync_double_ring(uint64_t seq, unsigned nodes, bool quorum_told);
/* A message of that node, behind what was told before. */
void corosync_double_say(uint32_t from, const char *text);
/* corosync ends, or is there again. */
void corosync_double_runs(bool runs);

#endif
