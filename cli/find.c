/* find.c - the command that the first words of the line name. */
#include "cli.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

const char *find_word_of(const struct command_group *g, const struct command *command)
{
    return g->name ? command->name + strlen(g->name) + 1 : command->name;
}

/* The words of pcs, crm, virsh and qm. Their spelling misleads: "move" is two letters from "remove". */
static const struct {
    const char *theirs, *ours;
} synonyms[] = {
    {"move", "migrate"},    {"move", "drain"},        {"relocate", "migrate"}, {"evacuate", "drain"},
    {"standby", "drain"},   {"maintenance", "drain"}, {"online", "resume"},    {"create", "add"},
    {"define", "add"},      {"delete", "remove"},     {"del", "remove"},       {"rm", "remove"},
    {"undefine", "remove"}, {"shutdown", "stop"},     {"destroy", "stop"},     {"ls", "list"},
    {"status", "list"},     {"info", "show"},         {"resource", "vm"},      {"stonith", "fence"},
    {"constraint", "rule"}, {"property", "option"},
};

static const char *meant(const char *word, const char *const *known, unsigned n)
{
    bool is_synonym = false;

    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++) {
        for (unsigned k = 0; k < n && strcasecmp(word, synonyms[i].theirs) == 0; k++) {
            if (strcmp(known[k], synonyms[i].ours) == 0 || strcasecmp(known[k], word) == 0) {
                return known[k];
            }
            is_synonym = true;
        }
    }
    return is_synonym ? NULL : nearest(word, known, n);
}

static int unknown(struct cli *c, const char *group, const char *word, const char *const *known, unsigned n)
{
    const char *near = meant(word, known, n);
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
