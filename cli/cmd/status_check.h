/*
 * status_check.h - `status --check`, a plugin for Nagios and compatible systems (docs/monitoring.md).
 *
 * A plugin reports every failure, even a usage error, on standard output and in its own format. So main.c
 * runs the command line with its documents collected (struct cli), and status_check_report() prints them.
 */
#ifndef CLI_STATUS_CHECK_H
#define CLI_STATUS_CHECK_H

#include "cli.h"

/* Whether the unparsed command line is `status --check`. It need not be valid. */
bool status_check_is_requested(char *const *word, unsigned n);
/* The command's handler. Ends the process if clusterd does not answer in time. */
int status_check_run(struct cli *c);
/* Prints the summary or the error that was collected, and returns the plugin's exit status. */
int status_check_report(struct json_object *documents);

#endif
