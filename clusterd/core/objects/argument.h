/*
 * argument.h - an argument of a command, as commands/table*.c and the field tables describe it.
 */
#ifndef CLUSTERD_CORE_OBJECTS_ARGUMENT_H
#define CLUSTERD_CORE_OBJECTS_ARGUMENT_H

#include <stdint.h>

struct object_type;

/* The type of an argument. It determines the argument's form in a request, and its shell completion. */
enum arg_type {
    ARG_FLAG,     /* true or false; an option without a value */
    ARG_WORD,     /* one of `choices` */
    ARG_NUMBER,   /* an integer up to 2^53, sent as a JSON number or a string */
    ARG_DURATION, /* such as "1h30m"; sent as milliseconds */
    /* A rate such as "100M" (common/rate.h). It is sent as bytes per second, where 0 means no limit. */
    ARG_RATE,
    ARG_RATE_HOURS, /* a rate that may depend on the time of day (common/rate_hours.h) */
    ARG_SIZE,       /* A size such as "500G". It is sent as bytes, where 0 means no limit. */
    ARG_BYTES,      /* the size of a disk, a file or memory, such as "20G" */
    ARG_FUTURE,     /* like ARG_TIME, but "22:00" and "2h" refer to the future */
    ARG_TIME,       /* such as "2026-01-31 14:00"; sent as milliseconds since 1970 */
    ARG_TEXT,       /* up to EVENT_VALUE_MAX bytes, without control characters */
    ARG_TEXTS,      /* a list of ARG_TEXT, in the order given */
    ARG_PATH,       /* an ARG_TEXT that is a path */
    ARG_FILE,       /* a file; the request holds its content, up to EVENT_TEXT_MAX bytes */
    ARG_NAME,       /* the name of a new object */
    ARG_VM,         /* ARG_VM to ARG_NETWORK each take the name of an existing object. */
    ARG_VOLUME,
    ARG_FENCE,
    ARG_ALERT,
    ARG_SITE,
    ARG_ROLE,
    ARG_TOKEN,
    ARG_NETWORK,
    ARG_VMS,      /* one or more VM names */
    ARG_NODE,     /* the name of a cluster node */
    ARG_NODES,    /* one or more node names */
    ARG_ANY_NODE, /* any node name, even of a node that was removed or never joined */
    ARG_MEMBERS,  /* one or more node names, including configured nodes that never joined */
    ARG_OP,       /* an operation's ID */
    ARG_RULE,     /* a rule's ID */
    ARG_PAIRS,    /* KEY=VALUE pairs; a JSON object of strings in the request */
    ARG_OPTIONS,  /* ARG_PAIRS of cluster options */
    ARG_SETTINGS, /* ARG_PAIRS of VM settings */
};

/* Where an argument is mandatory: on the command line, in the request, or both. */
enum arg_needed { ON_LINE = 1, IN_REQUEST = 2, ALWAYS = ON_LINE | IN_REQUEST };

/* The lowest level of a role that may use a command or an argument. Zero is admin, so a row without a level
 * is denied to everyone else. */
enum access_level { ACCESS_ADMIN, ACCESS_OPERATE, ACCESS_VIEW };

/* One argument of a command. It appears on the command line (if `word` or `option` is set), in the request
 * to the daemon (if `key` is set), or in both. */
struct command_arg {
    /* The name of a positional argument in the usage text. It is "" if the previous argument's name
     * already covers this argument. */
    const char *word;
    const char *option; /* "node" for --node */
    const char *value;  /* placeholder for the option's value, such as "NODE"; NULL for a flag */
    const char *key;    /* The argument's key in the request, or NULL if only the client uses the argument. */
    enum arg_type type;
    const char *choices; /* the allowed words, in the form "a|b" */
    const char *dflt;    /* the value that the client sends if the option is omitted */
    const char *help;    /* the option's help text */
    /* The range that clusterctl allows for an ARG_NUMBER or ARG_BYTES. It has none if `max` is 0. */
    int64_t min, max;
    uint32_t unit; /* ARG_BYTES: the bytes that a number without a unit counts; 0: it needs a unit */
    bool relative; /* ARG_BYTES: it may begin with '+' */
    /* If true, the argument takes several values. The last positional argument may then be repeated. The
     * values of a repeated option are joined with commas. */
    bool many;
    /* If true, the option's value is also added to the positional arguments, in command-line order. */
    bool among;
    unsigned needed;         /* enum arg_needed */
    enum access_level level; /* needed in addition to the command's level */
    bool root;               /* with this option, clusterctl does work on this host that requires root */
    /* If set, this entry is not an argument itself: it stands for all of the command's arguments in this
     * object type's field table (field.h). */
    const struct object_type *fields;
};

#endif
