/*
 * fencing.h - a job that switches a node off, or asks whether its power is off. Only the status of its
 * devices proves that (S3).
 */
#ifndef CLUSTERD_SHELL_FENCING_H
#define CLUSTERD_SHELL_FENCING_H

#include "shell/job/job.h"

/* By r->device: "off" or "status". 0, or why it could not be started (job_why_not_started()). */
int fencing_run(struct jobs *js, struct run *r, const char *action);
/*
 * Switches off. D7: one that takes the right to write away is asked first whether it knows this node's key.
 * Disks that lost all keys, say in a power cut, call everybody "off" and let everybody write.
 */
int fencing_off(struct jobs *js, struct run *r);
void fencing_own_key_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Ends it when the loss is over for which it was begun, or this daemon leaves. */
void fencing_cancel(struct jobs *js, struct run *r);
/* The status says that the node is off. */
bool fencing_says_off(const struct run_result *res);
const char *fencing_why_unread(const struct run_result *res);
/* It has not switched the node off. */
void fencing_failed(struct jobs *js, struct run *r, const char *why);
void fencing_status_done(struct jobs *js, struct run *r, const struct run_result *res);

#endif
