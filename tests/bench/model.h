/* model.h - a cluster that consists of the core alone, for benchmarks. Any failure exits with status 2. */
#ifndef TESTS_BENCH_MODEL_H
#define TESTS_BENCH_MODEL_H

#include "core/core.h"

extern struct state *s;
extern struct world w;
extern uint64_t term;
extern unsigned host_cpus, host_mib;
extern double applying; /* seconds spent in core_apply() */
extern uint64_t applied_facts;
extern bool checks; /* each entry is checked, as in the daemon */

/* Processor time. After measure_clock(), since_s() leaves out the cost of reading the clock. */
double now_s(void);
double since_s(double before);
void measure_clock(void);

struct event make(enum event_kind kind, const char *subject);
/* These apply the event, and release it. */
int put(struct event *e);
void fact(struct event *e, uint32_t node);

void inventory(uint32_t node);
void node_up(uint32_t id);
void result(const struct job *j, enum obs_state obs);
void option(const char *key, const char *value);
/* Applies the decisions and returns their number. */
unsigned take(struct decisions *d);
/* Decides and applies until nothing is left. Returns the seconds spent deciding. */
double settle(unsigned *decided);
void jobs_end(enum obs_state obs);
/* A new state with online nodes, four volumes and fence devices. */
void build_nodes(uint32_t nodes);

#endif
