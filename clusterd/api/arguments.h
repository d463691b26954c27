/*
 * arguments.h - turns a JSON object into clusterctl's arguments.
 *
 * Options come only from the command table. A caller's text follows "--OPTION=" or "--", so it never becomes
 * an option. Only the members of offer_allows_slash() may contain '/', so it never becomes a path.
 */
#ifndef CLUSTERD_API_ARGUMENTS_H
#define CLUSTERD_API_ARGUMENTS_H

#include <glib.h>

#include "commands/commands.h"
#include "common/json_access.h"

#define ARGUMENTS_VALUES_MAX 256  /* in one list or object */
#define ARGUMENTS_TEXT_MAX   1024 /* bytes of one value */

struct arguments {
    GPtrArray *options, *positionals; /* of owned texts */
    GString *input;                   /* the standard input, or NULL */
};

struct member_name {
    char text[32];
};

/* The argument's name in a request: "dry_run" for --dry-run, and "vm" for VM. */
struct member_name arguments_member_name(const struct command_arg *a);
/* NULL unless the command has an offered argument with this name. */
const struct command_arg *arguments_find(const struct command *command, const char *member);
bool arguments_takes_list(const struct command_arg *a);
bool arguments_takes_pairs(const struct command_arg *a);

/* Call arguments_fini() also after a failure. */
int arguments_build(const struct command *command, struct json_object *members, struct arguments *out,
                    struct err *err);
void arguments_fini(struct arguments *arguments);
/* Reads true or false, also as a text. A missing value is false. */
int arguments_read_flag(const char *member, struct json_object *value, bool *is_set, struct err *err);

#endif
