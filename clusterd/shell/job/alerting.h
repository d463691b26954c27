/*
 * alerting.h - runs the job that delivers a notification through an alert's program (core/alert/alert.h).
 *
 * The program gets environment variables: CLUSTERD_*, and CRM_alert_* for Pacemaker's alert agents. The
 * runner also passes the CLUSTERD_* values as a JSON object (adapters/runner/alert_input.h).
 */
#ifndef CLUSTERD_SHELL_ALERTING_H
#define CLUSTERD_SHELL_ALERTING_H

#include "shell/job/job.h"

/* Starts the alert's program. Returns 0, or an error code for job_why_not_started(). */
int alerting_start_alert_program(struct jobs *js, struct run *r);
/* Starts the program for a notice that is not in the journal. r->job gives the timeout. Returns likewise. */
int alerting_run_program(struct runs *rs, struct run *r, const struct alert *al, const struct notice *n);
void alerting_on_program_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Cancels the program if it delays this daemon's shutdown. Another node then delivers the notification. */
void alerting_cancel_if_exiting(struct jobs *js, struct run *r);

#endif
