/* owner.h - the part of the command table that the role level own may use (table_role.c). */
#ifndef CLUSTERD_COMMANDS_OWNER_H
#define CLUSTERD_COMMANDS_OWNER_H

#include "commands/commands.h"

/* Whether an owner may use the command at all if `a` is NULL, or else with this argument. */
bool command_allows_owner(const struct command *command, const struct command_arg *a);
/* The same for a key of `vm set`. */
bool setting_allows_owner(const char *key);

#endif
