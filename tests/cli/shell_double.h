/*
 * shell_double.h - stands for the shell where only what goes into it counts: the state is made by core_apply,
 * and an event that request.c sends is kept (and applied, and must leave the state whole).
 */
#ifndef TESTS_CLI_SHELL_DOUBLE_H
#define TESTS_CLI_SHELL_DOUBLE_H

#include "service/request.h"

extern struct event double_event; /* the last one that was sent; kind EV_NONE: none */
extern struct applied double_applied;
extern char double_asked[EVENT_TEXT_MAX]; /* the last request to another node */
extern bool double_quorate;
extern uint32_t double_slow_ring_ms; /* as shell_slow_ring_ms() says; 0 after each test */
extern int64_t double_progress_ms;   /* as shell_progress_time() says */

/* Three nodes, a volume, a fence device, VM web1 running on node1; fresh after each call. */
void double_reset(void);
void double_fini(void);
struct state *double_state(void);
/* The context of a client. */
struct request_ctx double_ctx(void);

#endif
