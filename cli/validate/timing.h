/*
 * timing.h - lists the timeouts involved in a failover, each with the bound that it must satisfy.
 *
 * The values come from the hosts' facts and from clusterd. Only timing_print_timeout_table() does I/O.
 */
#ifndef CLI_TIMING_H
#define CLI_TIMING_H

#include "judge.h"

#define TIMES_MAX 256 /* enough rows for 64 nodes, each with a watchdog and one or two fence devices */

struct time_row {
    enum verdict verdict;
    char name[80]; /* the test's ID */
    char title[112], value[32];
    char set[96];    /* where the value is configured, such as a file's path or "cluster option" */
    char bound[128]; /* the limit that the value must satisfy, such as "more than …" */
    char why[160], remedy[200];
};

struct times {
    struct time_row row[TIMES_MAX];
    unsigned n;
};

void timing_collect_timeouts(const struct inspection *in, struct times *t);
/* Returns a cluster option's value from the reply to `option list`, or 0 if it is missing. */
int64_t timing_get_option_value(struct json_object *options, const char *key);
/* Estimates how long the fence device needs to power a host off, from the duration of the status queries
 * in its test. Returns 0 if it was not tested. */
int64_t timing_estimate_fencing_ms(struct json_object *fence);
/* Prints the rows as a table. */
void timing_print_timeout_table(const struct times *t);

#endif
