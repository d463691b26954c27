/* manual.c - generates the COMMANDS section of the manual page from the command table. */
#include "cli.h"
#include "core/options.h"
#include "key_groups.h"

#include <ctype.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

/* Prints text escaped for troff. An empty line starts a new paragraph. */
static void print_troff_escaped_text(const char *text)
{
    bool start = true;

    for (; *text != '\0'; text++) {
        if (start && *text == '.') {
            printf("\\&");
        } else if (start && *text == '\n') {
            printf(".IP");
        }
        if (*text == '-') {
            printf("\\-");
        } else if (*text == '\'') {
            printf("\\(aq");
        } else if (*text == '`') {
            printf("\\(ga");
        } else if (*text == '\\') {
            printf("\\e");
        } else if (g_str_has_prefix(text, "…")) {
            printf("...");
            text += strlen("…") - 1;
        } else {
            putchar(*text);
        }
        start = *text == '\n';
    }
}

static void print_troff_escaped_line(const char *text)
{
    print_troff_escaped_text(text);
    printf("\n");
}

static void print_man_option(const struct command_arg *o)
{
    printf(".RS\n.TP\n\\fB\\-\\-");
    print_troff_escaped_text(o->option);
    printf("\\fR");
    if (o->value != NULL) {
        printf(" \\fI");
        print_troff_escaped_text(o->choices && !o->many ? o->choices : o->value);
        printf("\\fR");
    }
    printf("\n");
    print_troff_escaped_line(o->help);
    printf(".RE\n");
}

static void print_man_options(const struct command *command)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            print_man_option(a);
        }
    }
}

static void print_man_key(const struct option_row *row)
{
    char text[COMMAND_LINE_SIZE];

    help_key(row, text, sizeof text);
    printf(".RS\n.TP\n\\fB");
    print_troff_escaped_text(row->key);
    printf("\\fR\n");
    print_troff_escaped_line(text);
    printf(".RE\n");
}

static const struct key_printer key_printer = {
    .title = "",
    .everyday_title = ".IP\n.I Everyday options:\n",
    .tuning_title = ".IP\n.I Tuning options, whose defaults suit most clusters:\n",
    .print_key = print_man_key,
};

static void print_man_command(const struct command *m)
{
    char usage[COMMAND_LINE_SIZE], level[COMMAND_LINE_SIZE];

    help_usage(m, usage, sizeof usage);
    printf(".TP\n.B ");
    print_troff_escaped_line(usage + strlen("clusterctl "));
    printf("%c", toupper((unsigned char)m->summary[0]));
    print_troff_escaped_text(m->summary + 1);
    printf(".\n");
    if (m->details != NULL) {
        printf(".IP\n");
        print_troff_escaped_line(m->details);
    }
    help_level(m, level, sizeof level);
    printf(".IP\n");
    print_troff_escaped_line(level);
    key_groups_print(m, &key_printer);
    print_man_options(m);
}

void manual_print(void)
{
    printf(".SS Options for all commands\n");
    print_man_options(&command_globals);
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        if (g->topic != NULL) {
            printf(".SS ");
            print_troff_escaped_line(g->topic);
        }
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            print_man_command(m);
        }
    }
}
