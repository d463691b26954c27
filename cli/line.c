/* line.c - reads the options and arguments of the command line against the table. */
#include "cli.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

static int usage(struct cli *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
static int usage(struct cli *c, const char *fmt, ...)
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
    const struct command_arg *a = find_option(c->command, name, strlen(name));
    const char *value = a != NULL ? c->value[command_arg_index(c->command, a)] : NULL;

    return value == NULL && a != NULL ? a->dflt : value;
}

static int set_global(struct cli *c, struct line *l, const char *name, const char *value)
{
    char *end = NULL;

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
        double s = strtod(value, &end);

        if (*end != '\0' || end == value || !(s >= 0) || s > 1e6) {
            return usage(c, "option --%s needs a number of seconds, not '%s'", name, value);
        }
        c->timeout_ms = (long)(s * 1000);
    }
    return 0;
}

static unsigned add_options(const struct command *command, const char **known, unsigned n)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            known[n++] = a->option;
        }
    }
    return n;
}

static int unknown_option(struct cli *c, const char *name)
{
    const char *known[COMMAND_ARGS_MAX + 8];
    unsigned n = c->command != NULL ? add_options(c->command, known, 0) : 0;
    const char *near;
    char hint[400];

    n = add_options(&command_globals, known, n);
    near = nearest(name, known, n);
    if (near == NULL) {
        return usage(c, "unknown option --%s", name);
    }
    (void)snprintf(hint, sizeof hint, "did you mean --%s?", near);
    return cli_refuse(c, RC_USAGE, hint, "unknown option --%s", name);
}

/* The last one counts; those of an option that may be repeated are "a,b,c". */
static int set_value(struct cli *c, const struct command_arg *o, const char *value)
{
    size_t i = command_arg_index(c->command, o), size;
    char *joined;

    if (!o->many || c->value[i] == NULL) {
        c->value[i] = value;
        return 0;
    }
    size = strlen(c->value[i]) + strlen(value) + 2;
    joined = malloc(size);
    if (joined == NULL) {
        return cli_refuse(c, RC_NO_MEMORY, NULL, "out of memory");
    }
    (void)snprintf(joined, size, "%s,%s", c->value[i], value);
    free(c->joined[i]);
    c->value[i] = c->joined[i] = joined;
    return 0;
}

void line_fini(struct cli *c)
{
    for (unsigned i = 0; i < COMMAND_ARGS_MAX; i++) {
        free(c->joined[i]);
        c->joined[i] = NULL;
    }
}

/* One option at word[0]; *used says how many words it took. Options of the command are read only in the
 * second pass, when it is known; the first one (c->command NULL) reads the global ones and leaves the others.
 */
static int read_option(struct cli *c, struct line *l, char **word, unsigned n, unsigned *used)
{
    const char *name = word[0] + 2, *value = strchr(name, '=');
    size_t len = value ? (size_t)(value - name) : strlen(name);
    const struct command_arg *o = c->command != NULL ? find_option(c->command, name, len) : NULL;
    bool global = o == NULL;

    if (global) {
        o = find_option(&command_globals, name, len);
    }
    if (o == NULL) {
        char bare[64];

        (void)snprintf(bare, sizeof bare, "%.*s", (int)(len < 63 ? len : 63), name);
        return unknown_option(c, bare);
    }
    *used = 1;
    if (o->value == NULL && value != NULL) {
        return usage(c, "option --%s does not take a value", o->option);
    }
    if (o->value != NULL && value == NULL) {
        if (n < 2) {
            return usage(c, "option --%s needs a value: %s", o->option, o->value);
        }
        value = word[1];
        *used = 2;
    } else {
        value = value ? value + 1 : "";
    }
    if (o->choices != NULL && !command_choice(o, value)) {
        return usage(c, "invalid value '%s' for --%s; valid values: %s", value, o->option, o->choices);
    }
    if (global) {
        return set_global(c, l, o->option, value);
    }
    return set_value(c, o, value);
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

/* The value of an option that stands among the words as well; NULL: of another one. used: words of the
 * option. */
static char *among_words(const struct cli *c, char **word, unsigned used)
{
    const char *name = word[0] + 2;
    const struct command_arg *o =
        c->command != NULL ? find_option(c->command, name, strcspn(name, "=")) : NULL;

    return o == NULL || !o->among ? NULL : used == 2 ? word[1] : strchr(word[0], '=') + 1;
}

int line_rest(struct cli *c, struct line *l, unsigned from)
{
    unsigned kept = 0, i = from;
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
            value = rc == 0 ? among_words(c, l->v + i, used) : NULL;
            if (value != NULL) {
                l->v[kept++] = value;
            }
        } else if (!only_arguments && l->v[i][0] == '-' && l->v[i][1] != '\0') {
            rc = usage(c, "unknown option %s", l->v[i]);
        } else {
            l->v[kept++] = l->v[i];
        }
        if (rc != 0) {
            return rc;
        }
        i += used;
    }
    c->arg = l->v;
    c->args = kept;
    return 0;
}

int line_check(struct cli *c)
{
    unsigned needed = 0;

    if (c->json && c->xml) {
        return usage(c, "--json and --xml cannot be used together");
    }
    EACH_ARG(c->command, a)
    {
        needed += a->word != NULL && (a->needed & ON_LINE) != 0;
    }
    if (c->args < needed) {
        char words[COMMAND_LINE_SIZE];

        help_words(c->command, words, sizeof words);
        return usage(c, "missing argument: '%s' needs %s", c->command->name, words);
    }
    for (unsigned i = 0; i < c->args; i++) {
        if (command_word(c->command, i) == NULL) {
            return usage(c, "unexpected argument '%s' for '%s'", c->arg[i], c->command->name);
        }
    }
    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && (a->needed & ON_LINE) != 0 &&
            c->value[command_arg_index(c->command, a)] == NULL) {
            return usage(c, "missing option: '%s' needs --%s", c->command->name, a->option);
        }
    }
    return 0;
}
