/*
 * value.h - reads the values on the command line according to their types in commands/table*.c.
 */
#ifndef CLI_VALUE_H
#define CLI_VALUE_H

#include "cli.h"

/* Whether the option's value is a comma-separated list. */
bool value_is_list(const struct command_arg *a);
/* Rewrites a value in place to the spelling that clusterd expects. Returns false if it is not one of the
 * argument's choices. */
bool value_normalize(const struct command_arg *a, char *text);
/* Whether the argument is a whole number, duration, time, rate or size. */
bool value_is_number(const struct command_arg *a);
/* Parses such a value, and ignores other types. Like the next two, returns 0 or the code of the printed
 * error. */
int value_parse_number(struct cli *c, const struct command_arg *a, const char *text, int64_t *number);
/* Sets c->timeout_ms. */
int value_parse_timeout(struct cli *c, const char *text);
/* Refuses a KEY=VALUE that clusterd might misunderstand. */
int value_check_setting(struct cli *c, const char *key, const char *value);
/* Like value_parse_number(), for a value that an earlier command has accepted. Prints nothing. */
bool value_read_number(const struct command_arg *a, const char *text, int64_t *number);
/* Prints the given numbers, durations, rates and sizes as they were understood: "web1: iops 2000". */
void value_print_options(const struct cli *c, const char *subject);
/* Adds a cluster option or VM setting to `settings_out`, spelled as clusterd stores it: "Stop-Timeout-MS" and
 * "2min" become "stop_timeout_ms" and "120000". Invalid keys and values are passed on for clusterd to
 * refuse. */
void value_put_setting(const struct command *command, struct json_object *settings_out, char *key,
                       const char *value);

#endif
