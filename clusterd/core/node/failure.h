/*
 * failure.h - records how a failed node was declared off, so that `status`, `explain`, the audit trail, the
 * alerts and the metrics say the same. The record affects no decision about a VM.
 */
#ifndef CLUSTERD_CORE_NODE_FAILURE_H
#define CLUSTERD_CORE_NODE_FAILURE_H

#include "core/apply/apply.h"

#define POWER_QUERY_LEVEL 11             /* of `node confirm-down --query` */
#define BY_FORCED_QUORUM  "quorum force" /* as the user of an OP_CONFIRM */

/* Call this after the node's VMs were released. */
void failure_record(struct apply *a, struct node *n, enum off_by by);
/* Whether the node was declared off after a failure, and has not returned. */
bool failure_lasts(const struct node *n);
/* Whether it was also powered off or reset then. A node that has only lost its disks keeps running. */
bool failure_has_stopped_host(const struct node *n);
/* "power", "watchdog" and so on; NULL for OFF_BY_NOTHING. */
const char *failure_key(enum off_by by);
/* Completes a sentence about one node or several, such as "was fenced by its watchdog". */
const char *failure_phrase(enum off_by by, bool plural);

#endif
