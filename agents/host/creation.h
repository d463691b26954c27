/* creation.h - starts the worker of a creation, and exchanges its files with clusterctl (common/creation.h).
 */
#ifndef CLUSTERD_HOST_CREATION_H
#define CLUSTERD_HOST_CREATION_H

#include <json-c/json.h>

#include "common/err.h"

/*
 * The request has "id", "uid" (of the client, set by clusterd) and "step":
 *
 *   order    stores "data" at "offset" of the order
 *   try      starts a worker without an operation, which can only run commands that change nothing
 *   poll     takes the offsets "stdout" and "stderr", and returns the next piece of each, "question",
 *            "result", "running" and "interrupted"
 *   answer   stores "data" as the answer to the question
 *   remove   deletes the files
 *   deliver  stores "order", which clusterd has built, unless it has been delivered before
 */
int creation_exchange(struct json_object *request, struct json_object *result, struct err *e);
/* JOB_CREATE. Reads "ID OPERATION" from standard input, and returns the worker's exit status. */
int creation_run_job(void);

#endif
