/* sim_sick.h - one sick host, alone or with one crash, costs at most those hosts (L4). */
#ifndef TESTS_SIM_SIM_SICK_H
#define TESTS_SIM_SIM_SICK_H

#include "sim.h"

/* ---- sim_sick.c ---- */

void sick_init(void);
/* Whether --sick accepts the pattern. */
bool sick_pattern_matches_a_part(const char *pattern);
/* Called when the cluster has settled. Returns false if this seed has no sick host, or has had it. */
bool sick_begins(void);
bool sick_has_begun(void);
void sick_look(void);
/* Called for each agent that a daemon launches. */
void sick_check_agent(const struct agent *a);

/* How much longer an fsync takes that the host begins now. */
uint64_t sick_fsync_us(const struct host *h);
/* Called for each message of `len` bytes that is sent. Returns whether the ring can deliver no more. */
bool sick_blocks_ring(const struct ring *r, size_t len);
bool sick_stalls_migration(const struct host *source, const struct host *target);

/* ---- sim_clock.c: a clock step shortens no deadline ---- */

void clock_init(void);
/* Chooses a command with a deadline, or none, and prepares the cluster for it. */
void clock_prepare(struct host *asked);
void clock_send_command(struct host *asked);
void clock_step(struct host *h);
/* `st` is the newest state. */
void clock_check_state(const struct state *st);
void clock_check_event(const struct event *e);

#endif
