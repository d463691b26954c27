/* advice.h - warns of what a new fence device, volume or network needs from the hosts. */
#ifndef CLI_REQUEST_ADVICE_H
#define CLI_REQUEST_ADVICE_H

#include "cli.h"

/* Prints the advice for a request, such as "volume add" with its arguments. Most commands have none. */
void advice_print(const struct cli *c, const char *command, struct json_object *args);

#endif
