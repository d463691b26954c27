/* help.c - generates help and usage texts from the command table. */
#include "cli.h"
#include "commands/owner.h"
#include "core/options.h"
#include "key_groups.h"

#include <assert.h>
#include <ctype.h>
#include <glib.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define COLUMNS         79
#define INDENT          26 /* column of the descriptions */
#define OVERVIEW_INDENT 15

static const char *const exit_codes[] = {
    "0 success",
    "1 operation failed",
    "2 usage error",
    "3 not found",
    "4 refused",
    "5 no quorum",
    "6 clusterd unreachable",
    "7 permission denied",
    "8 timed out, the operation continues",
};

/* Appends formatted text to `out`, and asserts that it fits. That is safe, because all help texts come
 * from static tables, and the test tests/cli/man prints every one. */
static void append_format(char *out, size_t size, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
static void append_format(char *out, size_t size, const char *fmt, ...)
{
    size_t len = strlen(out);
    va_list ap;
    int n;

    va_start(ap, fmt);
    n = vsnprintf(out + len, size - len, fmt, ap);
    va_end(ap);
    assert(n >= 0 && (size_t)n < size - len);
}

void help_words(const struct command *m, char *out, size_t size)
{
    out[0] = '\0';
    EACH_ARG(m, a)
    {
        if (a->word != NULL && a->word[0] != '\0') {
            append_format(out, size, "%s%s", out[0] != '\0' ? " " : "", a->word);
        }
    }
}

void help_usage(const struct command *m, char *out, size_t size)
{
    char words[COMMAND_LINE_SIZE];

    help_words(m, words, sizeof words);
    out[0] = '\0';
    append_format(out, size, "clusterctl %s%s%s", m->name, words[0] != '\0' ? " " : "", words);
    EACH_ARG(m, a)
    {
        const char *value = a->choices && !a->many ? a->choices : a->value;
        bool needed = (a->needed & ON_LINE) != 0;
        char shown[64];

        if (a->option == NULL) {
            continue;
        }
        (void)snprintf(shown, sizeof shown, "--%s", a->option);
        if (strstr(words, shown) == NULL) { /* skip an option that is already shown, as in "VM…|--all" */
            append_format(out, size, " %s%s%s%s%s", needed ? "" : "[", shown, value ? " " : "",
                          value ? value : "", needed ? "" : "]");
        }
    }
}

static bool option_needs_higher_level(const struct command *m, const struct command_arg *a)
{
    return !access_level_includes(m->level, a->level);
}

static bool option_needs_root(const struct command *m, const struct command_arg *a)
{
    (void)m;
    return a->root;
}

static bool option_excludes_owner(const struct command *m, const struct command_arg *a)
{
    return !command_allows_owner(m, a);
}

/* Appends, for example, "; admin for --force, --keep". */
static void append_options_needing(const struct command *m, const char *what,
                                   bool (*needs)(const struct command *m, const struct command_arg *a),
                                   char *out, size_t size)
{
    const char *separator = what;

    EACH_ARG(m, a)
    {
        if (a->option != NULL && needs(m, a)) {
            append_format(out, size, "%s --%s", separator, a->option);
            separator = ",";
        }
    }
}

void help_level(const struct command *m, char *out, size_t size)
{
    out[0] = '\0';
    append_format(out, size, "Level: %s%s", access_level_word(m->level), m->root ? ", as root" : "");
    append_options_needing(m, "; admin for", option_needs_higher_level, out, size);
    append_options_needing(m, "; root for", option_needs_root, out, size);
    append_format(out, size, ".");
    if (command_allows_owner(m, NULL)) {
        append_format(out, size, " Also own");
        append_options_needing(m, ", without", option_excludes_owner, out, size);
        append_format(out, size, ".");
    }
}

/* Prints the first paragraph of `text`, word-wrapped. The cursor is at `current_column`, and further lines
 * begin at `indent`. Each line but the last ends with `continuation_suffix`. Returns a pointer to the
 * paragraph's end in `text`. */
static const char *print_wrapped(const char *text, size_t indent, size_t current_column,
                                 const char *continuation_suffix)
{
    for (bool first = true; *text != '\0' && *text != '\n'; first = false) {
        size_t word = strcspn(text, " \n"), shown = (size_t)g_utf8_strlen(text, (gssize)word);

        if (!first && current_column + 1 + shown + strlen(continuation_suffix) > COLUMNS) {
            printf("%s\n%*s", continuation_suffix, (int)indent, "");
            current_column = indent;
        } else if (!first) {
            printf(" ");
            current_column++;
        }
        printf("%.*s", (int)word, text);
        current_column += shown;
        text += word + (text[word] == ' ');
    }
    printf("\n");
    return text;
}

static void print_help_entry(const char *label, const char *description, size_t indent)
{
    size_t column = 2 + (size_t)g_utf8_strlen(label, -1);

    printf("  %s", label);
    if (column >= indent) {
        printf("\n");
        column = 0;
    }
    printf("%*s", (int)(indent - column), "");
    (void)print_wrapped(description, indent, indent, "");
}

static void print_option_help(const struct command_arg *a, size_t indent)
{
    char what[COMMAND_LINE_SIZE] = "";

    append_format(what, sizeof what, "--%s", a->option);
    if (a->value != NULL) {
        append_format(what, sizeof what, " %s", a->choices && !a->many ? a->choices : a->value);
    }
    print_help_entry(what, a->help, indent);
}

const struct option_row *help_keys(const struct command *m, unsigned *n)
{
    *n = 0;
    EACH_ARG(m, a)
    {
        if (a->word != NULL && a->type == ARG_SETTINGS) {
            return vm_setting_rows(n);
        }
        if (a->word != NULL && a->type == ARG_OPTIONS) {
            return option_rows(n);
        }
    }
    return NULL;
}

void help_key(const struct option_row *row, char *out, size_t size)
{
    union {
        struct options options;
        struct vm_settings settings;
    } at_default;
    char text[OPTION_TEXT_SIZE];

    out[0] = '\0';
    append_format(out, size, "%s", row->help);
    if (row->list || row->hours || row->address || row->validate != NULL || row->volume) {
        return;
    }
    memcpy((char *)&at_default + row->offset, &row->dflt, sizeof row->dflt);
    option_text(row, &at_default, text, sizeof text);
    if (row->choices != NULL) {
        append_format(out, size, " (%s; default: %s)", row->choices, text);
    } else {
        append_format(out, size, " (%u to %u; default: %s)", row->min, row->max, text);
    }
}

static void print_key(const struct option_row *row)
{
    char text[COMMAND_LINE_SIZE];

    help_key(row, text, sizeof text);
    print_help_entry(row->key, text, INDENT);
}

static const struct key_printer key_printer = {
    .title = "\nkeys:\n",
    .everyday_title = "\neveryday keys:\n",
    .tuning_title = "\ntuning keys:\n",
    .print_key = print_key,
};

static void print_options(const char *title, const struct command *command, size_t indent)
{
    bool any = false;

    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            printf("%s", any ? "" : title);
            any = true;
            print_option_help(a, indent);
        }
    }
}

/* Prints a command group's part of the main help. A group with a name, such as `vm`, gets one entry that
 * lists its subcommands. In a group without a name, each command gets its own entry. */
static void print_group_overview(const struct command_group *g)
{
    char label[COMMAND_LINE_SIZE] = "", text[COMMAND_LINE_SIZE] = "";

    if (g->name == NULL) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            print_help_entry(m->name, m->summary, OVERVIEW_INDENT);
        }
        return;
    }
    append_format(label, sizeof label, "%s …", g->name);
    append_format(text, sizeof text, "%s:", g->summary);
    for (const struct command *m = g->commands; m->name != NULL; m++) {
        char word[COMMAND_WORD_SIZE];

        if (find_first_word_of(g, m, word) != NULL) {
            append_format(text, sizeof text, "%s %s", m == g->commands ? "" : ",", word);
        }
    }
    print_help_entry(label, text, OVERVIEW_INDENT);
}

void help_main(void)
{
    printf("usage: clusterctl [OPTION…] COMMAND …\n");
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        if (g->topic != NULL) {
            printf("\n%s:\n", g->topic);
        }
        print_group_overview(g);
    }
    print_options("\nOptions for all commands:\n", &command_globals, OVERVIEW_INDENT);
    printf("\nHelp for a group or command: clusterctl vm --help, clusterctl vm start --help\n");
}

static void print_commands(const struct command_group *g)
{
    for (const struct command *m = g->commands; m->name != NULL; m++) {
        print_help_entry(m->name, m->summary, INDENT);
    }
}

void help_group(const struct command_group *g)
{
    printf("%s: %s\n\n", g->name, g->summary);
    print_commands(g);
    printf("\nShow the help for a command: clusterctl %s COMMAND --help\n", g->name);
}

void help_subcommands(const struct command *first, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        print_help_entry(first[i].name, first[i].summary, INDENT);
    }
    printf("\nShow the help for a command: clusterctl %.*s COMMAND --help\n",
           (int)(strrchr(first->name, ' ') - first->name), first->name);
}

/* Prints a command's long description. A paragraph that begins with "clusterctl " is an example: it is
 * indented, and wrapped with backslashes so that it can be pasted into a shell. */
static void print_command_details(const char *text)
{
    while (text != NULL && *text != '\0') {
        bool example = g_str_has_prefix(text, "clusterctl ");

        printf("\n%s", example ? "  " : "");
        text = example ? print_wrapped(text, 6, 2, " \\") : print_wrapped(text, 0, 0, "");
        text += strspn(text, "\n");
    }
}

/* Lists the subcommands of a command that is also the name of a command group, such as `quorum`. */
static void print_subcommands(const struct command *m)
{
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        if (g->name != NULL && strcmp(g->name, m->name) == 0) {
            printf("\nsubcommands:\n");
            print_commands(g);
        }
    }
}

void help_command(const struct command *m)
{
    char line[COMMAND_LINE_SIZE];

    help_usage(m, line, sizeof line);
    printf("usage: ");
    (void)print_wrapped(line, 7 + 4, 7, "");
    printf("\n%c%s.\n", toupper((unsigned char)m->summary[0]), m->summary + 1);
    print_command_details(m->details);
    help_level(m, line, sizeof line);
    print_command_details(line);
    print_subcommands(m);
    key_groups_print(m, &key_printer);
    print_options("\noptions:\n", m, INDENT);
    printf("\nexit status:");
    for (size_t i = 0, col = 13; i < sizeof exit_codes / sizeof exit_codes[0]; i++) {
        col += strlen(exit_codes[i]) + 2;
        if (col > 80) {
            printf("\n            ");
            col = 13 + strlen(exit_codes[i]) + 2;
        }
        printf(" ");
        printf("%s%s", exit_codes[i], i + 1 < sizeof exit_codes / sizeof exit_codes[0] ? ";" : "\n");
    }
}
