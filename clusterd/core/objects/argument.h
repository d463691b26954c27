/*
 * argument.h - an argument of a command, as commands/table.c and the field tables describe it.
 */
#ifndef CLUSTERD_CORE_OBJECTS_ARGUMENT_H
#define CLUSTERD_CORE_OBJECTS_ARGUMENT_H

#include <stdbool.h>

struct object_type;

/* What an argument is: how a request has it, and what the command line completes it with. */
enum arg_type {
    ARG_FLAG,     /* true or false; an option without a value */
    ARG_WORD,     /* one of `choices` */
    ARG_NUMBER,   /* whole, up to 2^53; as a number or as digits */
    ARG_DURATION, /* "1h30m"; a number of ms in the request */
    ARG_RATE, /* "100M", "1.5GiB/s" (common/rate.h); a number of bytes a second in the request, 0: no limit */
    ARG_RATE_HOURS, /* a rate that may depend on the time of day (common/rate_hours.h) */
    ARG_SIZE,       /* "500G"; a number of bytes in the request, 0: no limit */
    ARG_FUTURE,     /* like ARG_TIME, but "22:00" and "2h" point forward */
    ARG_TIME,       /* "2026-01-31 14:00"; a number of ms since 1970 in the request */
    ARG_TEXT,       /* up to EVENT_VALUE_MAX bytes, without control characters */
    ARG_TEXTS,      /* a list of such texts, in the order given */
    ARG_PATH,       /* such a text */
    ARG_FILE,       /* a file; the request has what is in it, up to EVENT_TEXT_MAX bytes */
    ARG_NAME,       /* for something new */
    ARG_VM,         /* the name of one, as the next five */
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
    /* Alone in an entry of commands/table.c: the arguments in this type's table stand here (field.h). */
    const struct object_type *fields;
};

#endif
