/*
 * host_storage.h - storage that the nodes serve themselves, and the health of Ceph (N10).
 *
 * Each node checks its storage periodically, and reports changes as EV_NODE_STORAGE. Planned work asks its
 * question by waiting for a report whose check began later. Fencing and failover never read these reports.
 */
#ifndef CLUSTERD_CORE_HOST_STORAGE_H
#define CLUSTERD_CORE_HOST_STORAGE_H

#include "core/apply/apply.h"

/* ---- host_storage.c ---- */

/* Returns false if the event has a value that is out of range. */
bool storage_read_report(const struct event *e, struct host_storage *out);
/* Whether applying the report would change more than the time of the node's last report. */
bool storage_report_is_news(const struct state *s, const struct node *n, const struct host_storage *report);
int apply_node_storage(struct apply *a);
void storage_describe_report(const struct event *e, const char *node, char *out, size_t size);

/* Returns the first online node that has reported this finding, or NULL. */
const struct node *storage_first_reporter(const struct state *s, enum storage_finding finding);
/* Returns a bit for each finding about the storage's health that an online node has reported. */
unsigned storage_health(const struct state *s);
/* Returns a sentence such as "the storage is degraded" for one of those findings. */
const char *storage_health_text(enum storage_finding finding);
/* How many nodes can fail before I/O stops, or TOLERANCE_UNLIMITED. Ignores the nodes that cannot tell. */
uint32_t storage_tolerated_losses(const struct state *s);
/* Returns the online nodes that serve storage and have reported this tolerance. */
node_set storage_nodes_with_tolerance(const struct state *s, uint32_t tolerance);

/* ---- rolling/storage_gate.c ---- */

/* Whether the current step of the update or drill depends on this node's next report. */
bool storage_gate_asks(const struct state *s, const struct node *n);
/* Whether that step must wait. Writes the reason to `why`. */
bool storage_gate_is_closed(const struct state *s, char why[TEXT_SIZE]);
/* Whether the update or drill may have the host down now, so that Ceph should not rebuild its copies. */
bool storage_gate_wants_noout(const struct state *s, const struct node *n);

#endif
