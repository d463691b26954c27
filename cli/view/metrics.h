/*
 * metrics.h - the text format that Prometheus reads.
 */
#ifndef CLI_METRICS_H
#define CLI_METRICS_H

#include <json-c/json.h>
#include <stdio.h>

/* Families of samples as clusterd answers them: each with `name`, `type`, `help`, and `samples` with `labels`
 * and `value`. */
void metrics_write(FILE *out, struct json_object *families);

#endif
