/* find.c - the command that the first words of the line name. */
#include "cli.h"

#include <stdio.h>
#include <string.h>

const char *find_word_of(const struct command_group *g, const struct command *command)
{
    return g->name ? command->name + strlen(g->name) + 1 : command->name;
}

static int unknown(struct cli *c, const char *group, const char *word, const char *const *known, unsigned n)
{
    const char *near = nearest(word, known, n);
    char hint[160];

    if (near != NULL) {
        (void)snprintf(hint, sizeof hint, "did you mean '%s'?", near);
    } else {
        (void)snprintf(hint, sizeof hint, "list the commands: clusterctl %s%s--help", group ? group : "",
                       group ? " " : "");
    }
    return cli_refuse(c, RC_USAGE, hint, "unknown command '%s%s%s'", group ? group : "", group ? " " : "",
                      word);
}

static int unknown_word(struct cli *c, const struct command_group *group, const char *word)
{
    const char *known[64];
    unsigned n = 0;

    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        if (group == NULL && g->name != NULL) {
            known[n++] = g->name;
        }
        for (const struct command *m = g->commands; m->name != NULL && n < 63; m++) {
            if (group == g || (group == NULL && g->name == NULL)) {
                known[n++] = find_word_of(g, m);
            }
        }
    }
    return unknown(c, group ? group->name : NULL, word, known, n);
}

/* `quorum` is a command, and `quorum force` another. */
static bool is_command_itself(const char *word)
{
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; g->name == NULL && m->name != NULL; m++) {
            if (strcmp(m->name, word) == 0) {
                return true;
            }
        }
    }
    return false;
}

unsigned find_command(struct cli *c, char **word, unsigned n, bool help, int *rc)
{
    *rc = RC_USAGE;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        unsigned words = g->name ? 2 : 1;

        if (g->name != NULL &&
            (strcmp(g->name, word[0]) != 0 || ((n < 2 || word[1][0] == '-') && is_command_itself(word[0])))) {
            continue;
        }
        if (g->name != NULL && (n > 1 ? line_is_help(word[1]) : help)) {
            help_group(g);
            *rc = 0;
            return 0;
        }
        if (n < words) {
            char hint[96];

            (void)snprintf(hint, sizeof hint, "list the subcommands: clusterctl %s --help", g->name);
            *rc = cli_refuse(c, RC_USAGE, hint, "'%s' requires a subcommand", g->name);
            return 0;
        }
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            if (strcmp(find_word_of(g, m), word[words - 1]) == 0) {
                c->command = m;
                return words;
            }
        }
        if (g->name != NULL) {
            *rc = unknown_word(c, g, word[1]);
            return 0;
        }
    }
    *rc = unknown_word(c, NULL, word[0]);
    return 0;
}
