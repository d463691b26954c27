/*
 * jsim_pair.h - runs with two nodes and a disk witness (A12), in which only chosen faults happen. All of
 * jsim's checks apply to them.
 */
#ifndef TESTS_SIM_JSIM_PAIR_H
#define TESTS_SIM_JSIM_PAIR_H

#include "tests/sim/jsim.h"

#define DETECTION_MS 2200 /* for corosync to exclude a crashed host */

/* jsim_pair.c */
/* Begins a run, and continues it until the witness has a vote. */
void pair_begin(uint64_t seed, uint32_t snapshot_entries);
void pair_run(uint64_t ms);
struct node *pair_other(const struct node *n);
bool pair_leads(const struct node *n);
/* Waits until both nodes count three votes, and returns the coordinator. */
struct node *pair_await_three_votes(void);
void pair_propose(struct node *n, size_t len);
/* The coordinator proposes entries of `len` bytes, one every `gap_ms`. */
void pair_work(unsigned entries, size_t len, uint64_t gap_ms);
void pair_crash(struct node *n, uint64_t detection_ms);
void pair_boot(struct node *n);
bool pair_is_split(void);
void pair_set_split(bool split);
/* The node must have an open term within the limit, and then commit in that term. */
void pair_expect_takeover(struct node *n, uint64_t limit_ms);
/* Whether `clusterctl quorum` on any node would call the loss of this node survivable. */
bool pair_loss_is_called_survivable(const struct node *lost);
/* Crashes the node. If that was called survivable, the other must continue, with the storage as it is. */
void pair_check_forecast(struct node *lost);

/* jsim_pair_storage.c */
/* Plays one lasting fault of the storage, chosen at random. */
void pair_play_any_storage_fault(void);

#endif
