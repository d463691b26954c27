/*
 * timing.h - all times by which a cluster loses a node and goes on, each with what it must be more or less
 * than: pure, from what the hosts and clusterd have said.
 */
#ifndef CLI_TIMING_H
#define CLI_TIMING_H

#include "judge.h"

#define TIMES_MAX 256 /* 64 nodes have a watchdog and one or two fence devices each */

struct time_row {
    enum verdict verdict;
    char name[80]; /* the test's id */
    char title[112], value[32];
    char set[96];    /* where */
    char bound[128]; /* "more than …" */
    char why[160], remedy[200];
};

struct times {
    struct time_row row[TIMES_MAX];
    unsigned n;
};

void timing_look(const struct inspection *in, struct times *t);
/* A cluster option's value in the answer of `option list`; 0 if it is missing. */
int64_t timing_option(struct json_object *options, const char *key);
/* Estimates a power-off from the device's status query; 0 if it was not queried. */
int64_t timing_fence_ms(struct json_object *fence);
/* As a table, for people. */
void timing_print(const struct times *t);

#endif
