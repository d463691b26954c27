/*
 * parameters.h - the parameters of a fence device or an alert, from the command line and from files.
 */
#ifndef CLI_PARAMETERS_H
#define CLI_PARAMETERS_H

#include "cli.h"

/* Collects the KEY=VALUE arguments that follow the fence device's or alert's name, and each --from-file
 * KEY=FILE, in the object *pairs (owned by the caller). Returns 0, or the code of the printed error. */
int parameters_read(struct cli *c, struct json_object **pairs);

#endif
