/* compare.h - compares a value across hosts, and lists which hosts have which value. */
#ifndef CLI_COMPARE_H
#define CLI_COMPARE_H

#include "judge.h"

#include <stddef.h>

/*
 * Writes each distinct value of a text member in a topic's facts, with the hosts that have it: "6.1.0-28
 * (node1, node2), 6.1.0-18 (node3)". If all hosts agree, writes only the value. Skips hosts whose value is
 * missing or empty. Returns the number of distinct values.
 */
unsigned compare_fact_across_hosts(const struct inspection *in, const char *topic, const char *key, char *out,
                                   size_t size);
/* Like compare_fact_across_hosts(), for any text that get_value() returns for a host. get_value() returns
 * NULL to skip the host; its result must stay valid for the next two calls. */
unsigned compare_value_across_hosts(const struct inspection *in,
                                    const char *(*get_value)(const struct inspected *host,
                                                             const void *context),
                                    const void *context, char *out, size_t size);

#endif
