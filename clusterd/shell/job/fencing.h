/*
 * fencing.h - runs the jobs that power a node off or query its power state. Only the devices' status
 * reports prove that a node is off (S3).
 */
#ifndef CLUSTERD_SHELL_FENCING_H
#define CLUSTERD_SHELL_FENCING_H

#include "shell/job/job.h"

/* Runs the fence agent of r->device with the action "off" or "status". Returns 0, or an error code for
 * job_why_not_started(). */
int fencing_run_agent_action(struct jobs *js, struct run *r, const char *action);
/*
 * Starts fencing with r->device. A disk fencing device is first asked whether this node's own key is
 * registered (D7). Disks that lost all keys, for example in a power failure, report every node as "off"
 * but let all nodes write.
 */
int fencing_start_power_off(struct jobs *js, struct run *r);
void fencing_on_own_key_check_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Cancels the fence agent if its target has rejoined or is known to be down, or if this daemon is about to
 * exit. */
void fencing_cancel_if_obsolete(struct jobs *js, struct run *r);
/* Returns true if a status query reported that the node is off. */
bool fencing_reports_off(const struct run_result *res);
const char *fencing_status_error(const struct run_result *res);
/* Finishes the fence job as failed. */
void fencing_finish_job_as_failed(struct jobs *js, struct run *r, const char *why);
void fencing_on_status_query_done(struct jobs *js, struct run *r, const struct run_result *res);

#endif
