/*
 * commands.h - each command of clusterctl and each request that clusterd takes, described once (table.c).
 *
 * From its row come the command's parsing, usage, help, completion and section of the manual page (cli/),
 * and the check of the request that arrives at the daemon (service/request_check.c).
 *
 * To add a command, say `volume grow VOLUME --by MIB`:
 *
 * 1. Its row in table.c, among those of its group:
 *
 *        {.name = "volume grow",
 *         .summary = "make a volume larger",
 *         .arg = {{.word = "VOLUME", .type = ARG_VOLUME, .key = "volume", .needed = ALWAYS},
 *                 {.option = "by", .value = "MIB", .type = ARG_NUMBER, .key = "mib", .needed = ALWAYS,
 *                  .help = "by so much"}}},
 *
 * 2. What clusterctl does: a function in cli/cmd/volume.c, and a line in the list at that file's end. It
 *    sends the request "volume grow" with the members "volume" and "mib", and prints what comes back.
 * 3. What clusterd does: a function in clusterd/service/serve_volume.c, and a line in the list at that
 *    file's end. A query is answered from the state; what changes something becomes an event for the core
 *    (EV_CMD_… in core/event.h).
 * 4. `make`, then `tests/cli/man --update` in the build's folder: the manual page has it too.
 *
 * tests/cli/test_table fails, with the name, while a row lacks a handler or a handler its row.
 *
 * Clients and daemons of different versions talk to each other. What a request may contain stays: its name,
 * its members, their choices. New members are not needed, and a client sends one only where it is used, for
 * an older daemon refuses what it does not know.
 */
#ifndef CLUSTERD_COMMANDS_COMMANDS_H
#define CLUSTERD_COMMANDS_COMMANDS_H

#include <stdbool.h>

#define COMMAND_ARGS_MAX 20 /* one less, for the last is empty */

/* What an argument is: how a request has it, and what the command line completes it with. */
enum arg_type {
    ARG_FLAG,     /* true or false; an option without a value */
    ARG_WORD,     /* one of `choices` */
    ARG_NUMBER,   /* whole, up to 2^53; as a number or as digits */
    ARG_DURATION, /* "1h30m"; a number of ms in the request */
    ARG_RATE, /* "100M", "1.5GiB/s" (common/rate.h); a number of bytes a second in the request, 0: no limit */
    ARG_TIME, /* "2026-01-31 14:00"; a number of ms since 1970 in the request */
    ARG_TEXT, /* up to EVENT_VALUE_MAX bytes, without control characters */
    ARG_TEXTS, /* a list of such texts, in the order given */
    ARG_PATH,  /* such a text */
    ARG_FILE,  /* a file; the request has what is in it, up to EVENT_TEXT_MAX bytes */
    ARG_NAME,  /* for something new */
    ARG_VM,    /* the name of one, as the next five */
    ARG_VOLUME,
    ARG_FENCE,
    ARG_ALERT,
    ARG_SITE,
    ARG_NETWORK,
    ARG_VMS,      /* a list of at least one */
    ARG_NODE,     /* the name of a node that the cluster has */
    ARG_NODES,    /* a list of at least one */
    ARG_ANY_NODE, /* a text: also a node that was removed, or has never come */
    ARG_MEMBERS,  /* a list of at least one, also of those in corosync's list that have never come */
    ARG_OP,       /* the number of an operation */
    ARG_RULE,     /* the number of a rule */
    ARG_PAIRS,    /* KEY=VALUE: an object of texts */
    ARG_OPTIONS,  /* such pairs: options of the cluster */
    ARG_SETTINGS, /* such pairs: settings of a VM */
};

/* Where an argument has to be given. */
enum arg_needed { ON_LINE = 1, IN_REQUEST = 2, ALWAYS = ON_LINE | IN_REQUEST };

/* An argument of the command line (`word` or `option`), of the request (`key`), or of both. */
struct command_arg {
    const char *word;   /* one after the command's name, as its usage shows it; "": shown by the one before */
    const char *option; /* "node" of --node */
    const char *value;  /* what the option's value is called: "NODE"; NULL for a flag */
    const char *key;    /* its name in the request; NULL: the client's own */
    enum arg_type type;
    const char *choices; /* "a|b" */
    const char *dflt;    /* of an option: what the client takes, and sends, when it is not given */
    const char *help;    /* of an option */
    bool many;       /* the last word may be repeated; so may an option, its values are joined by commas */
    bool among;      /* an option: its value stands among the words as well, whose order counts */
    unsigned needed; /* enum arg_needed */
    bool secret;     /* of the request: what it asks for is for root alone */
};

struct command {
    const char *name;    /* "vm start" */
    const char *summary; /* one line */
    const char *details; /* paragraphs; may be NULL */
    bool local;          /* clusterctl makes it of other requests; there is none of this name */
    bool look;           /* members of the group IPC_LOOKERS may ask for it, too: it changes nothing */
    struct command_arg arg[COMMAND_ARGS_MAX];
};

struct command_group {
    const char *name; /* the first word of its commands; NULL: they have one word */
    const char *summary;
    const struct command *commands; /* ends with a NULL name */
};

extern const struct command_group command_groups[]; /* in the order of the help; ends with NULL commands */
/* Requests that clusterctl makes for other commands: rows without a summary; ends with a NULL name. */
extern const struct command command_requests[];
extern const struct command_arg command_global_options[]; /* of all commands; ends with a NULL option */

/* Each argument of a list, from its first on: EACH_ARG(command->arg, a) { … } */
#define EACH_ARG(first, a)                                                                                   \
    for (const struct command_arg *a = (first); a->word != NULL || a->option != NULL || a->key != NULL; a++)

/* NULL when there is none. */
const struct command *command_find(const char *name);
/* The argument that a request calls `key`. */
const struct command_arg *command_key(const struct command *command, const char *key);
/* What the i-th word after the command's name is, from 0. */
const struct command_arg *command_word(const struct command *command, unsigned i);
/* Whether a word is one of the argument's choices; of one that may be repeated, each in "a,b". */
bool command_choice(const struct command_arg *a, const char *value);

#endif
