/* line.c - parses the command line's options and arguments according to the command table. */
#include "cli.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/xmlstring.h>

#include "request/names.h"
#include "request/value.h"

bool line_is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

static const struct command_arg *find_option(const struct command *command, const char *name, size_t len)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL && strlen(a->option) == len && memcmp(a->option, name, len) == 0) {
            return a;
        }
    }
    return NULL;
}

static int report_usage_error(struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static int report_usage_error(struct cli *c, const char *fmt, ...)
{
    char hint[COMMAND_LINE_SIZE + 7] = "clusterctl --help", msg[400];
    va_list ap;

    if (c->command != NULL) {
        (void)snprintf(hint, sizeof hint, "usage: ");
        help_usage(c->command, hint + 7, sizeof hint - 7);
    }
    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap);
    va_end(ap);
    return cli_refuse(c, RC_USAGE, hint, "%s", msg);
}

const char *cli_value(const struct cli *c, const char *name)
{
    const struct command_arg *a = cli_option(c, name);
    const char *value = a != NULL ? c->value[command_arg_index(c->command, a)] : NULL;

    return value == NULL && a != NULL ? a->dflt : value;
}

const char *cli_nth_value(const struct cli *c, const char *name, unsigned n)
{
    for (unsigned i = 0; i < c->given_count; i++) {
        if (strcmp(c->given[i].name, name) == 0 && n-- == 0) {
            return c->given[i].value;
        }
    }
    return NULL;
}

const struct command_arg *cli_option(const struct cli *c, const char *name)
{
    return find_option(c->command, name, strlen(name));
}

int64_t cli_number(const struct cli *c, const char *name)
{
    EACH_ARG(c->command, a)
    {
        const char *own = a->option != NULL ? a->option : a->word;

        if (own != NULL && strcmp(own, name) == 0) {
            const unsigned i = command_arg_index(c->command, a);
            int64_t number = c->number[i];

            if (c->value[i] == NULL && a->dflt != NULL) {
                (void)value_read_number(a, a->dflt, &number);
            }
            return number;
        }
    }
    return 0;
}

void cli_set_default(struct cli *c, const char *name, const char *value)
{
    const struct command_arg *a = cli_option(c, name);

    if (a != NULL && value != NULL && !cli_flag(c, name)) {
        const unsigned i = command_arg_index(c->command, a);

        c->value[i] = strdup(value);
        (void)value_read_number(a, value, &c->number[i]);
    }
}

static int set_global_option(struct cli *c, struct line *l, const char *name, const char *value)
{
    if (strcmp(name, "json") == 0) {
        c->json = true;
    } else if (strcmp(name, "xml") == 0) {
        c->xml = true;
    } else if (strcmp(name, "no-wait") == 0) {
        c->no_wait = true;
    } else if (strcmp(name, "yes") == 0) {
        c->yes = true;
    } else if (strcmp(name, "help") == 0) {
        l->help = true;
    } else if (strcmp(name, "version") == 0) {
        l->version = true;
    } else {
        return value_parse_timeout(c, value);
    }
    return 0;
}

static unsigned collect_option_names(const struct command *command, const char **names_out,
                                     unsigned names_so_far)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            names_out[names_so_far++] = a->option;
        }
    }
    return names_so_far;
}

/* `dashes` is "-" or "--", as the user typed it. */
static int refuse_unknown_option(struct cli *c, const char *dashes, const char *name)
{
    const char *known[COMMAND_ARGS_MAX + 8], *near;
    unsigned n = c->command != NULL ? collect_option_names(c->command, known, 0) : 0;

    n = collect_option_names(&command_globals, known, n);
    near = names_find_known_synonym(name, known, n);
    if (near == NULL && dashes[1] != '\0') {
        near = nearest(name, known, n);
    }
    if (near == NULL) {
        return report_usage_error(c, "unknown option %s%s", dashes, name);
    }
    return cli_refuse(c, RC_USAGE, cli_format("did you mean --%s?", near).text, "unknown option %s%s", dashes,
                      name);
}

/* Stores an option's value. With `append`, adds it to the option's earlier values, separated by a comma. */
static int store_option_value(struct cli *c, const struct command_arg *o, const char *value, bool append)
{
    char **stored = &c->value[command_arg_index(c->command, o)], *text;
    const char *before = append && *stored != NULL ? *stored : "";
    bool comma = append && *stored != NULL && (*before == '\0' || before[strlen(before) - 1] != ',');

    if (asprintf(&text, "%s%s%s", before, comma ? "," : "", value) < 0) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    free(*stored);
    *stored = text;
    return 0;
}

static bool record_given_option(struct cli *c, const char *name, const char *value)
{
    struct given_option *grown = reallocarray(c->given, c->given_count + 1, sizeof *grown);

    if (grown == NULL) {
        return false;
    }
    c->given = grown;
    c->given[c->given_count++] = (struct given_option){name, value};
    return true;
}

void line_fini(struct cli *c)
{
    json_object_put(STEAL(c->files));
    free(STEAL(c->given));
    c->given_count = 0;
    for (unsigned i = 0; i < COMMAND_ARGS_MAX; i++) {
        free(c->value[i]);
        c->value[i] = NULL;
    }
}

static unsigned count_required_arguments(const struct command *command)
{
    unsigned needed = 0;

    EACH_ARG(command, a)
    {
        needed += a->word != NULL && (a->needed & ON_LINE) != 0;
    }
    return needed;
}

/* Whether the next word continues an option's list, because the shell splits `--nodes node2, node3` after
 * the comma. */
static bool word_continues_option_list(const struct cli *c, const struct command_arg *o,
                                       const char *value_so_far, const char *next_word)
{
    return value_is_list(o) && c->args >= count_required_arguments(c->command) && *value_so_far != '\0' &&
           value_so_far[strlen(value_so_far) - 1] == ',' && *next_word != '-' &&
           (strchr(next_word, '=') != NULL) == (o->type == ARG_PAIRS);
}

static int parse_option_value(struct cli *c, const struct command_arg *o, const char *value, char **words,
                              unsigned n, unsigned *words_consumed)
{
    int rc = store_option_value(c, o, value, o->many);
    char **stored = &c->value[command_arg_index(c->command, o)];

    for (;
         rc == 0 && *words_consumed < n && word_continues_option_list(c, o, *stored, words[*words_consumed]);
         ++*words_consumed) {
        rc = store_option_value(c, o, words[*words_consumed], true);
    }
    if (rc == 0 && !value_normalize(o, *stored)) {
        return report_usage_error(c, "invalid value '%s' for --%s; valid values: %s", *stored, o->option,
                                  o->choices);
    }
    return rc;
}

/* Reads the option at word[0], and sets *used to the number of words consumed. Before the command is known
 * (c->command is NULL), only global options are accepted. */
static int read_option(struct cli *c, struct line *l, char **words, unsigned n, unsigned *words_consumed)
{
    const char *name = words[0] + 2, *value = strchr(name, '=');
    size_t len = value ? (size_t)(value - name) : strlen(name);
    const struct command_arg *o = c->command != NULL ? find_option(c->command, name, len) : NULL;
    bool global = o == NULL;

    if (global) {
        o = find_option(&command_globals, name, len);
    }
    if (o == NULL) {
        char bare[64];

        (void)snprintf(bare, sizeof bare, "%.*s", (int)(len < 63 ? len : 63), name);
        return refuse_unknown_option(c, "--", bare);
    }
    *words_consumed = 1;
    if (o->value == NULL && value != NULL) {
        return report_usage_error(c, "option --%s does not take a value", o->option);
    }
    if (o->value != NULL && value == NULL) {
        if (n < 2) {
            return report_usage_error(c, "option --%s needs a value: %s", o->option, o->value);
        }
        value = words[1];
        *words_consumed = 2;
    } else {
        value = value ? value + 1 : "";
    }
    if (!record_given_option(c, o->option, value)) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    return global ? set_global_option(c, l, o->option, value)
                  : parse_option_value(c, o, value, words, n, words_consumed);
}

int line_begin(struct cli *c, struct line *l, char **word, unsigned n)
{
    unsigned i = 0;

    while (i < n && strncmp(word[i], "--", 2) == 0) {
        unsigned used = 1;
        int rc = read_option(c, l, word + i, n - i, &used);

        if (rc != 0) {
            return rc;
        }
        i += used;
    }
    if (i == n || l->version) {
        return 0;
    }
    l->v = word + i;
    l->n = n - i;
    if (strcmp(l->v[0], "help") == 0 && l->n > 1) {
        l->v++;
        l->n--;
        l->help = true;
    }
    return 0;
}

/* Returns the value of the option at word[0] if the command table says (flag `among`) that this value also
 * counts as a positional argument, or else NULL. `words_consumed` is the number of words that the option
 * consumed. */
static char *positional_option_value(const struct cli *c, char **words, unsigned words_consumed)
{
    const char *name = words[0] + 2;
    const struct command_arg *o =
        c->command != NULL ? find_option(c->command, name, strcspn(name, "=")) : NULL;

    return o == NULL || !o->among ? NULL : words_consumed == 2 ? words[1] : strchr(words[0], '=') + 1;
}

int line_rest(struct cli *c, struct line *l, unsigned from)
{
    unsigned i = from;
    bool only_arguments = false;

    while (i < l->n) {
        unsigned used = 1;
        int rc = 0;

        if (!only_arguments && strcmp(l->v[i], "--") == 0) {
            only_arguments = true;
        } else if (!only_arguments && line_is_help(l->v[i])) {
            l->help = true;
        } else if (!only_arguments && strncmp(l->v[i], "--", 2) == 0) {
            char *value;

            rc = read_option(c, l, l->v + i, l->n - i, &used);
            value = rc == 0 ? positional_option_value(c, l->v + i, used) : NULL;
            if (value != NULL) {
                l->v[c->args++] = value;
            }
        } else if (!only_arguments && l->v[i][0] == '-' && l->v[i][1] != '\0') {
            rc = refuse_unknown_option(c, "-", l->v[i] + 1);
        } else {
            l->v[c->args++] = l->v[i];
        }
        if (rc != 0) {
            return rc;
        }
        i += used;
    }
    c->arg = l->v;
    return 0;
}

static int check_argument_is_utf8(struct cli *c, const struct command_arg *a, const char *text)
{
    /* The text might be a password, so the error message does not include it. */
    if (a->key != NULL && a->type != ARG_FILE && !xmlCheckUTF8((const xmlChar *)text)) {
        return cli_refuse(c, RC_USAGE, "set your terminal to UTF-8, or convert your script with iconv",
                          "%s%s of '%s' is not valid UTF-8",
                          a->option != NULL ? "the value of --" : "an argument",
                          a->option != NULL ? a->option : "", c->command->name);
    }
    return 0;
}

static int check_positional_argument(struct cli *c, const struct command_arg *a, char *word)
{
    if (a == NULL) {
        return report_usage_error(c, "unexpected argument '%s' for '%s'", word, c->command->name);
    }
    if (!value_normalize(a, word)) {
        return report_usage_error(c, "invalid argument '%s' for '%s'; valid values: %s", word,
                                  c->command->name, a->choices);
    }
    if (check_argument_is_utf8(c, a, word) != 0) {
        return RC_USAGE;
    }
    return value_parse_number(c, a, word, &c->number[command_arg_index(c->command, a)]);
}

static int check_option_presence_and_value(struct cli *c, const struct command_arg *a)
{
    unsigned i = command_arg_index(c->command, a);
    int rc;

    if (c->value[i] == NULL) {
        return (a->needed & ON_LINE) != 0
                   ? report_usage_error(c, "missing option: '%s' needs --%s", c->command->name, a->option)
                   : 0;
    }
    rc = check_argument_is_utf8(c, a, c->value[i]);
    return rc != 0 ? rc : value_parse_number(c, a, c->value[i], &c->number[i]);
}

int line_check(struct cli *c)
{
    int rc = 0;

    if (c->json && c->xml) {
        return report_usage_error(c, "--json and --xml cannot be used together");
    }
    if (c->args < count_required_arguments(c->command)) {
        char words[COMMAND_LINE_SIZE];

        help_words(c->command, words, sizeof words);
        return report_usage_error(c, "missing argument: '%s' needs %s", c->command->name, words);
    }
    for (unsigned i = 0; i < c->args && rc == 0; i++) {
        rc = check_positional_argument(c, command_word(c->command, i), c->arg[i]);
    }
    EACH_ARG(c->command, a)
    {
        rc = rc == 0 && a->option != NULL ? check_option_presence_and_value(c, a) : rc;
    }
    return rc;
}
