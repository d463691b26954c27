/* find.c - finds the command that the first words of the command line name. */
#include "cli.h"

#include <stdio.h>
#include <string.h>

#include "request/names.h"

const char *find_word_of(const struct command_group *g, const struct command *command)
{
    return g->name ? command->name + strlen(g->name) + 1 : command->name;
}

bool find_begins_with_word(const char *name, const char *word)
{
    size_t len = strcspn(name, " ");

    return strlen(word) == len && strncmp(name, word, len) == 0;
}

const char *find_first_word_of(const struct command_group *g, const struct command *m,
                               char out[COMMAND_WORD_SIZE])
{
    const char *name = find_word_of(g, m);

    (void)snprintf(out, COMMAND_WORD_SIZE, "%.*s", (int)strcspn(name, " "), name);
    return m != g->commands && find_begins_with_word(find_word_of(g, m - 1), out) ? NULL : out;
}

/* Commands that users of Pacemaker's tools pcs and crm might type, each with its clusterctl equivalent. */
static const struct {
    const char *theirs, *ours;
} phrases[] = {
    {"cluster status", "status"},  {"config show", "config export"}, {"fence confirm", "node confirm-down"},
    {"fence fence", "node fence"}, {"vm ban", "rule add owners"},
};

#define WORDS_MAX 64

/* Fills `known` with the subcommands of a command group such as `vm`, or with the first words of all
 * commands if `group` is NULL. Returns their number. */
static unsigned list_command_words(const char *group, const char *known[WORDS_MAX])
{
    static char words[WORDS_MAX][COMMAND_WORD_SIZE];
    unsigned n = 0;

    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        bool inside = group != NULL && g->name != NULL ? strcmp(group, g->name) == 0 : group == g->name;

        if (group == NULL && g->name != NULL && n < WORDS_MAX) {
            known[n++] = g->name;
        }
        for (const struct command *m = g->commands; inside && m->name != NULL && n < WORDS_MAX; m++) {
            known[n] = find_first_word_of(g, m, words[n]);
            n += known[n] != NULL;
        }
    }
    return n;
}

static const char *find_command_synonym(const char *group, const char *word)
{
    const char *known[WORDS_MAX];

    return names_find_known_synonym(word, known, list_command_words(group, known));
}

/* Returns the command to suggest for the unknown `unknown_word`, or "" if nothing is similar. `group` is the
 * command group typed before it, such as "vm", or NULL. `group_and_word` is both together. */
static struct cli_text suggest_command(const char *group, const char *unknown_word,
                                       const char *group_and_word)
{
    static const char *const implied[] = {"vm", "node"}; /* command groups to try, because users of virsh or
                                                            Proxmox's qm type `start` for `vm start` */
    const char *known[WORDS_MAX], *near = find_command_synonym(group, unknown_word);

    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++) {
        near = strcmp(phrases[i].theirs, group_and_word) == 0 ? phrases[i].ours : near;
    }
    for (size_t i = 0; near == NULL && group == NULL && i < sizeof implied / sizeof *implied; i++) {
        if (find_command_synonym(implied[i], unknown_word) != NULL) {
            return cli_format("%s %s", implied[i], find_command_synonym(implied[i], unknown_word));
        }
    }
    if (near == NULL && !names_is_synonym_or_opposite(unknown_word)) {
        near = nearest(unknown_word, known, list_command_words(group, known));
    }
    return cli_format("%s", near != NULL ? near : "");
}

static int refuse_unknown_command(struct cli *c, const char *group, const char *word)
{
    struct cli_text prefix = cli_format("%s%s", group != NULL ? group : "", group != NULL ? " " : "");
    struct cli_text typed = cli_format("%s%s", prefix.text, word),
                    near = suggest_command(group, word, typed.text);
    struct cli_text hint = near.text[0] != '\0'
                               ? cli_format("did you mean '%s'?", near.text)
                               : cli_format("list the commands: clusterctl %s--help", prefix.text);

    return cli_refuse(c, RC_USAGE, hint.text, "unknown command '%s'", typed.text);
}

/* Whether the word is a complete command. A group's name can be one: `quorum` and `quorum force` are both
 * commands. */
static bool is_top_level_command(const char *word)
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

/* Finds a command of three words, such as `vm disk add`. `first` is the first one with word[1] in its name.
 */
static unsigned find_third_word(struct cli *c, const struct command_group *g, const struct command *first,
                                char **word, unsigned n, bool help, int *rc)
{
    struct cli_text hint = cli_format("list the subcommands: clusterctl %s %s --help", word[0], word[1]);
    const char *known[WORDS_MAX], *near;
    unsigned count = 0;

    for (const struct command *m = first;
         m->name != NULL && find_begins_with_word(find_word_of(g, m), word[1]); m++) {
        known[count] = strrchr(m->name, ' ') + 1;
        if (n > 2 && strcmp(known[count], word[2]) == 0) {
            c->command = m;
            return 3;
        }
        count++;
    }
    if (n > 2 ? line_is_help(word[2]) : help) {
        help_subcommands(first, count);
        *rc = 0;
    } else if (n < 3 || word[2][0] == '-') {
        *rc = cli_refuse(c, RC_USAGE, hint.text, "'%s %s' requires a subcommand", word[0], word[1]);
    } else {
        near = names_find_known_synonym(word[2], known, count);
        near = near != NULL || names_is_synonym_or_opposite(word[2]) ? near : nearest(word[2], known, count);
        *rc = cli_refuse(c, RC_USAGE, near != NULL ? cli_format("did you mean '%s'?", near).text : hint.text,
                         "unknown command '%s %s %s'", word[0], word[1], word[2]);
    }
    return 0;
}

unsigned find_command(struct cli *c, char **word, unsigned n, bool help, int *rc)
{
    *rc = RC_USAGE;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        unsigned words = g->name ? 2 : 1;

        if (g->name != NULL && (strcmp(g->name, word[0]) != 0 ||
                                ((n < 2 || word[1][0] == '-') && is_top_level_command(word[0])))) {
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
            if (!find_begins_with_word(find_word_of(g, m), word[words - 1])) {
                continue;
            }
            if (strchr(find_word_of(g, m), ' ') != NULL) {
                return find_third_word(c, g, m, word, n, help, rc);
            }
            c->command = m;
            return words;
        }
        if (g->name != NULL) {
            *rc = refuse_unknown_command(c, g->name, word[1]);
            return 0;
        }
    }
    *rc = refuse_unknown_command(c, NULL, word[0]);
    return 0;
}
