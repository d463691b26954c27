/*
 * complete.c - shell completion: offers words from the command table and the names of the cluster's
 * objects.
 */
#include "cli.h"
#include "core/options.h"
#include "request/names.h"
#include "output/output.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

static void print_completion_if_prefix_matches(const char *word, const char *typed_prefix,
                                               const char *leading_dashes)
{
    char full[128];

    (void)snprintf(full, sizeof full, "%s%s", leading_dashes, word);
    if (g_str_has_prefix(full, typed_prefix)) {
        printf("%s\n", full);
    }
}

static void complete_names_of_type(struct cli *c, enum arg_type type, const char *prefix)
{
    struct err err = ERR_INIT; /* ignored: a failure just yields no candidates */
    AUTO_JSON struct json_object *names = names_fetch_existing(c, type, &err);
    unsigned n = 0;
    const struct option_row *rows = type == ARG_OPTIONS    ? option_rows(&n)
                                    : type == ARG_SETTINGS ? vm_setting_rows(&n)
                                                           : NULL;

    for (unsigned i = 0; i < n; i++) {
        print_completion_if_prefix_matches(rows[i].key, prefix, "");
    }
    for (size_t i = 0; i < out_length(names); i++) {
        print_completion_if_prefix_matches(text_at(names, i), prefix, "");
    }
}

static void complete_choices(const char *pipe_separated_choices, const char *prefix)
{
    char word[32];

    for (const char *p = pipe_separated_choices; p != NULL; p = strchr(p, '|')) {
        p += *p == '|';
        (void)snprintf(word, sizeof word, "%.*s", (int)strcspn(p, "|"), p);
        print_completion_if_prefix_matches(word, prefix, "");
    }
}

static void complete_options(const struct command *command, const char *prefix)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            print_completion_if_prefix_matches(a->option, prefix, "--");
        }
    }
}

/* Returns the option that `word` names if that option takes a value, or NULL. */
static const struct command_arg *find_option_taking_value(const struct command *m, const char *word)
{
    EACH_ARG(m, a)
    {
        if (a->option != NULL && a->value != NULL && strncmp(word, "--", 2) == 0 &&
            strcmp(word + 2, a->option) == 0) {
            return a;
        }
    }
    return NULL;
}

static void complete_command_arguments(struct cli *c, const struct command *m, char **words, unsigned n)
{
    const char *prefix = words[n - 1];
    const struct command_arg *a = n > 1 ? find_option_taking_value(m, words[n - 2]) : NULL;
    unsigned args = 0;

    for (unsigned i = 0; i + 1 < n; i++) {
        args += strncmp(words[i], "--", 2) != 0;
    }
    if (a == NULL && strncmp(prefix, "--", 2) == 0) {
        complete_options(m, prefix);
        complete_options(&command_globals, prefix);
        return;
    }
    a = a != NULL ? a : command_word(m, args);
    if (a != NULL) {
        a->choices ? complete_choices(a->choices, prefix) : complete_names_of_type(c, a->type, prefix);
    }
}

/* `word` holds the n words after the group's name. */
static void complete_command(struct cli *c, const struct command_group *g, const struct command *m,
                             char **word, unsigned n)
{
    const char *second = strchr(find_word_of(g, m), ' ');
    char first[COMMAND_WORD_SIZE];

    if (n == 1 && find_first_word_of(g, m, first) != NULL) {
        print_completion_if_prefix_matches(first, word[0], "");
    }
    if (n == 1 || !find_begins_with_word(find_word_of(g, m), word[0])) {
        return;
    }
    if (second == NULL) {
        complete_command_arguments(c, m, word + 1, n - 1);
    } else if (n == 2) {
        print_completion_if_prefix_matches(second + 1, word[1], "");
    } else if (strcmp(second + 1, word[1]) == 0) {
        complete_command_arguments(c, m, word + 2, n - 2);
    }
}

int complete_line(struct cli *c, char **word, unsigned n)
{
    while (n > 1 && strncmp(word[0], "--", 2) == 0) {
        word++;
        n--;
    }
    for (const struct command_group *g = command_groups; n > 0 && g->commands != NULL; g++) {
        unsigned words = g->name ? 2 : 1;

        if (n == 1 && g->name != NULL) {
            print_completion_if_prefix_matches(g->name, word[0], "");
        } else if (n > 1 && g->name != NULL && strcmp(g->name, word[0]) != 0) {
            continue;
        }
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            if (n >= words) {
                complete_command(c, g, m, word + words - 1, n - words + 1);
            }
        }
    }
    return 0;
}
