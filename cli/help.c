/* help.c - help and usage, out of the table of commands. */
#include "cli.h"
#include "core/options.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define INDENT 26 /* of the explanations */

static const char *const exit_codes[] = {
    "0 done",
    "1 the operation failed",
    "2 usage",
    "3 no such object",
    "4 refused",
    "5 no quorum",
    "6 clusterd cannot be reached",
    "7 permission denied",
    "8 timed out, still going on",
};

static void append(char *out, size_t size, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
static void append(char *out, size_t size, const char *fmt, ...)
{
    size_t len = strlen(out);
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(out + len, size - len, fmt, ap);
    va_end(ap);
}

void help_words(const struct command *m, char *out, size_t size)
{
    out[0] = '\0';
    EACH_ARG(m, a)
    {
        if (a->word != NULL && a->word[0] != '\0') {
            append(out, size, "%s%s", out[0] != '\0' ? " " : "", a->word);
        }
    }
}

void help_usage(const struct command *m, char *out, size_t size)
{
    char words[128];

    help_words(m, words, sizeof words);
    out[0] = '\0';
    append(out, size, "clusterctl %s%s%s", m->name, words[0] != '\0' ? " " : "", words);
    EACH_ARG(m, a)
    {
        const char *value = a->choices && !a->many ? a->choices : a->value;
        bool needed = (a->needed & ON_LINE) != 0;
        char shown[64];

        if (a->option == NULL) {
            continue;
        }
        (void)snprintf(shown, sizeof shown, "--%s", a->option);
        if (strstr(words, shown) == NULL) { /* else it stands for an argument: "VM…|--all" */
            append(out, size, " %s%s%s%s%s", needed ? "" : "[", shown, value ? " " : "", value ? value : "",
                   needed ? "" : "]");
        }
    }
}

/* Fills lines up to column 80, from `column` on, later lines indented. */
static void wrap(const char *text, size_t indent, size_t column)
{
    while (*text != '\0') {
        size_t word = strcspn(text, " \n"), shown = 0;

        for (size_t i = 0; i < word; i++) {
            shown += ((unsigned char)text[i] & 0xc0) != 0x80;
        }
        if (column > indent && column + 1 + shown > 79) {
            printf("\n%*s", (int)indent, "");
            column = indent;
        }
        printf("%s%.*s", column > indent ? " " : "", (int)word, text);
        column += shown + (column > indent);
        text += word;
        if (*text == '\n') {
            printf("\n%*s", (int)indent, "");
            column = indent;
            text++;
        }
        text += *text == ' ';
    }
    printf("\n");
}

static void entry(const char *what, const char *text)
{
    int shown = 0;

    for (const char *p = what; *p != '\0'; p++) {
        shown += ((unsigned char)*p & 0xc0) != 0x80;
    }
    printf("  %s%*s", what, shown < INDENT - 3 ? INDENT - 2 - shown : 0, "");
    if (shown >= INDENT - 3) {
        printf("\n%*s", INDENT, "");
    }
    wrap(text, INDENT, INDENT);
}

static void option_entry(const struct command_arg *a)
{
    char what[128];

    (void)snprintf(what, sizeof what, a->value ? "--%s %s" : "--%s", a->option,
                   a->choices && !a->many ? a->choices : a->value);
    entry(what, a->help);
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

    if (row->list || row->hours) {
        (void)snprintf(out, size, "%s", row->help);
        return;
    }
    memcpy((char *)&at_default + row->offset, &row->dflt, sizeof row->dflt);
    option_text(row, &at_default, text, sizeof text);
    if (row->choices != NULL) {
        (void)snprintf(out, size, "%s: %s; default %s", row->help, row->choices, text);
    } else {
        (void)snprintf(out, size, "%s: %u to %u; default %s", row->help, row->min, row->max, text);
    }
}

static void print_keys(const struct command *m)
{
    unsigned n;
    const struct option_row *rows = help_keys(m, &n);
    char text[256];

    if (rows == NULL) {
        return;
    }
    printf("\nkeys:\n");
    for (unsigned i = 0; i < n; i++) {
        help_key(&rows[i], text, sizeof text);
        entry(rows[i].key, text);
    }
}

static void print_options(const char *title, const struct command *command)
{
    bool any = false;

    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            printf("%s", any ? "" : title);
            any = true;
            option_entry(a);
        }
    }
}

void help_main(void)
{
    printf("usage: clusterctl [OPTION…] COMMAND …\n\n");
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            entry(m->name, m->summary);
        }
    }
    print_options("\noptions of all commands:\n", &command_globals);
    printf("\n`clusterctl COMMAND --help` explains a command.\n");
}

void help_group(const struct command_group *g)
{
    printf("%s: %s\n\n", g->name, g->summary);
    for (const struct command *m = g->commands; m->name != NULL; m++) {
        entry(m->name, m->summary);
    }
    printf("\n`clusterctl %s COMMAND --help` explains a command.\n", g->name);
}

void help_command(const struct command *m)
{
    char line[512];

    help_usage(m, line, sizeof line);
    printf("usage: ");
    wrap(line, 7 + 4, 7);
    printf("\n%c%s.\n", toupper((unsigned char)m->summary[0]), m->summary + 1);
    if (m->details != NULL) {
        printf("\n");
        wrap(m->details, 0, 0);
    }
    print_keys(m);
    print_options("\noptions:\n", m);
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
