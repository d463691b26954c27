/* metrics.h - writes metrics in Prometheus's text format. */
#ifndef CLI_METRICS_H
#define CLI_METRICS_H

#include <json-c/json.h>
#include <stdio.h>

/* Writes the metric families from clusterd's reply. Each has `name`, `type`, `help` and `samples`; each
 * sample has `labels` and `value`. */
void metrics_write(FILE *out, struct json_object *families);

#endif
