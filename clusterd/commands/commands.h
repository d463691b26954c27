/*
 * commands.h - each command of clusterctl and each request that clusterd takes, described once (table.h).
 *
 * From its row come the command's parsing, usage, help, completion and section of the manual page (cli/),
 * and the check of the request that arrives at the daemon (service/request_check.c).
 *
 * To add a command, say `volume grow VOLUME --by MIB`:
 *
 * 1. Its row in table_storage.c, among those of its group:
 *
 *        {.name = "volume grow",
 *         .summary = "make a volume larger",
 *         .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
 *                 {.option = "by", .value = "MIB", .type = ARG_NUMBER, .key = "mib", .needed = ALWAYS,
 *                  .help = "by so much"}}},
 *
 *    The command and each argument are for admins unless they have a `.level` (service/access.h).
 *
 * 2. What clusterctl does: a function in cli/cmd/volume.c, and a line in the list at that file's end. It
 *    sends the request "volume grow" with the members "volume" and "mib", and prints what comes back.
 * 3. What clusterd does: a function in clusterd/service/serve_volume.c, and a line in the list at that
 *    file's end. A query is answered from the state; what changes something becomes an event for the core
 *    (EV_CMD_… in core/event.h).
 * 4. `make`, then `tests/cli/man --update` in the build's folder: the manual page has it too.
 *
 * The arguments that set the fields of an object, such as those of `network add`, are in the table of its
 * type (core/objects/field.h). An entry {.fields = &network_type} stands for them.
 *
 * tests/cli/test_table fails, with the name, while a row lacks a handler or a handler its row.
 *
 * Clients and daemons of different versions talk to each other. What a request may contain stays: its name,
 * its members, their choices. New members are not needed, and a client sends one only where it is used, for
 * an older daemon refuses what it does not know.
 */
#ifndef CLUSTERD_COMMANDS_COMMANDS_H
#define CLUSTERD_COMMANDS_COMMANDS_H

#include "core/objects/argument.h"

#include <stddef.h>

#define COMMAND_ARGS_MAX  28   /* one less, for the last is empty */
#define COMMAND_LINE_SIZE 1024 /* a usage line, or the help of one KEY=VALUE */

struct command {
    const char *name;    /* "vm start" */
    const char *summary; /* one line */
    const char *details; /* paragraphs, or NULL; one that begins with "clusterctl " is an example */
    bool local;          /* clusterctl makes it of other requests; there is none of this name */
    bool root;           /* clusterctl does work on this host that requires root */
    enum access_level level;
    struct command_arg arg[COMMAND_ARGS_MAX];
};

struct command_group {
    const char *topic;   /* a heading in the help, for this group and those that follow without one */
    const char *name;    /* the first word of its commands; NULL: they have one word */
    const char *summary; /* only with a name */
    const struct command *commands; /* ends with a NULL name */
};

extern const struct command_group command_groups[]; /* in the order of the help; ends with NULL commands */
/* Requests that clusterctl makes for other commands: rows without a summary; ends with a NULL name. */
extern const struct command command_requests[];
extern const struct command command_globals; /* its arguments are the options of all commands */

/* The argument after `a`, including those from a field table; the first one if `a` is NULL. NULL at the end.
 */
const struct command_arg *command_arg_next(const struct command *command, const struct command_arg *a);
/* The position of one of the command's arguments: below COMMAND_ARGS_MAX. */
unsigned command_arg_index(const struct command *command, const struct command_arg *a);

#define EACH_ARG(command, a)                                                                                 \
    for (const struct command_arg *a = command_arg_next(command, NULL); a != NULL;                           \
         a = command_arg_next(command, a))

/* NULL when there is none. */
const struct command *command_find(const char *name);
/* The argument that a request calls `key`. */
const struct command_arg *command_key(const struct command *command, const char *key);
/* What the i-th word after the command's name is, from 0. */
const struct command_arg *command_word(const struct command *command, unsigned i);
/* Whether a word is one of the argument's choices; of one that may be repeated, each in "a,b". */
bool command_choice(const struct command_arg *a, const char *value);

/* "view", "operate" or "admin". */
const char *access_level_word(enum access_level level);
/* Whether a user with the level `held` may do what requires the level `needed`. */
bool access_level_includes(enum access_level held, enum access_level needed);

#endif
