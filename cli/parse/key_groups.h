/* key_groups.h - the order in which people see the cluster options: everyday options first, then tuning. */
#ifndef CLI_KEY_GROUPS_H
#define CLI_KEY_GROUPS_H

#include "cli.h"

/* Returns the everyday option at this position, or NULL after the last one. */
const struct option_row *everyday_option(unsigned position);
/* False for a tuning option, and for a key that only a newer daemon knows. */
bool option_is_everyday(const char *key);

struct key_printer {
    const char *title, *everyday_title, *tuning_title; /* before the VM settings, or each group of options */
    void (*print_key)(const struct option_row *row);
};

/* Prints the options or VM settings that the command takes as KEY=VALUE, if any. */
void key_groups_print(const struct command *command, const struct key_printer *printer);

#endif
