/*
 * alerting.h - a job that tells people of a notice, by an alert's program (core/alert/alert.h).
 *
 * What the program is told are variables of its environment: CLUSTERD_…, and CRM_alert_… as Pacemaker's alert
 * agents know them. The runner makes a JSON object of the former, which it can read
 * (adapters/runner/telling.h).
 */
#ifndef CLUSTERD_SHELL_ALERTING_H
#define CLUSTERD_SHELL_ALERTING_H

#include "shell/job/job.h"

/* 0, or why it could not be started. */
int alerting_run(struct jobs *js, struct run *r);
void alerting_done(struct jobs *js, struct run *r, const struct run_result *res);
/* Ends it when this daemon leaves: another node tells it. */
void alerting_cancel(struct jobs *js, struct run *r);

#endif
