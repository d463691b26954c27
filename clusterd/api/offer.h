/*
 * offer.h - which commands and arguments of the command table the API offers.
 *
 * Nothing that names a host's file, or makes a host run the caller's program, is offered to any level.
 */
#ifndef CLUSTERD_API_OFFER_H
#define CLUSTERD_API_OFFER_H

#include "commands/commands.h"

/* NULL unless the command is offered. */
const struct command *offer_find_command(const char *name);
bool offer_has_argument(const struct command *command, const struct command_arg *a);
/* Whether the caller sends the content of this argument's file. */
bool offer_takes_content(const struct command_arg *a);
/* Whether a KEY=VALUE argument may have this key. */
bool offer_has_key(const char *key);
/* Whether the value of this member or key may contain '/', because it is never used as a path. */
bool offer_allows_slash(const char *name);

#endif
