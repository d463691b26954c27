/*
 * parameters.h - the parameters of a fence device or an alert, from the command line and from files.
 */
#ifndef CLI_PARAMETERS_H
#define CLI_PARAMETERS_H

#include "cli.h"

/* Collects the KEY=VALUE arguments that follow the fence device's or alert's name, and each --from-file
 * KEY=FILE, in the object *pairs (owned by the caller). Returns 0, or the code of the printed error. */
int parameters_read(struct cli *c, struct json_object **pairs);
/* Sets pairs[key] to the only line of a file. The path "-" is standard input, with a prompt on a terminal.
 * Errors never quote the value, which might be a secret. */
int parameters_read_value(struct cli *c, const char *key, const char *path, struct json_object *pairs);

#endif
