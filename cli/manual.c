/* manual.c - the section COMMANDS of the manual page, out of the table of commands. */
#include "cli.h"
#include "core/options.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Text for troff: dashes and backslashes escaped, no line begins with a dot or quote. */
static void man_text(const char *text)
{
    bool start = true;

    for (; *text != '\0'; text++) {
        if (start && (*text == '.' || *text == '\'')) {
            printf("\\&");
        }
        if (*text == '-') {
            printf("\\-");
        } else if (*text == '\\') {
            printf("\\e");
        } else if (strncmp(text, "…", strlen("…")) == 0) {
            printf("...");
            text += strlen("…") - 1;
        } else {
            putchar(*text);
        }
        start = *text == '\n';
    }
}

static void man_line(const char *text)
{
    man_text(text);
    printf("\n");
}

static void man_details(const char *text)
{
    while (text != NULL && *text != '\0') {
        char line[1024];
        size_t n = strcspn(text, "\n");

        (void)snprintf(line, sizeof line, "%.*s", (int)n, text);
        if (n > 0) {
            man_line(line);
        } else {
            printf(".IP\n");
        }
        text += n + (text[n] == '\n');
    }
}

static void man_option(const struct command_arg *o)
{
    printf(".RS\n.TP\n\\fB\\-\\-");
    man_text(o->option);
    printf("\\fR");
    if (o->value != NULL) {
        printf(" \\fI");
        man_text(o->choices && !o->many ? o->choices : o->value);
        printf("\\fR");
    }
    printf("\n");
    man_line(o->help);
    printf(".RE\n");
}

static void man_options(const struct command *command)
{
    EACH_ARG(command, a)
    {
        if (a->option != NULL) {
            man_option(a);
        }
    }
}

static void man_keys(const struct command *m)
{
    unsigned n;
    const struct option_row *rows = help_keys(m, &n);
    char text[256];

    for (unsigned i = 0; rows != NULL && i < n; i++) {
        help_key(&rows[i], text, sizeof text);
        printf(".RS\n.TP\n\\fB");
        man_text(rows[i].key);
        printf("\\fR\n");
        man_line(text);
        printf(".RE\n");
    }
}

static void man_command(const struct command *m)
{
    char usage[512];

    help_usage(m, usage, sizeof usage);
    printf(".TP\n.B ");
    man_line(usage + strlen("clusterctl "));
    printf("%c", toupper((unsigned char)m->summary[0]));
    man_line(m->summary + 1);
    if (m->details != NULL) {
        printf(".IP\n");
        man_details(m->details);
    }
    man_keys(m);
    man_options(m);
}

void manual_print(void)
{
    printf(".SS options of all commands\n");
    man_options(&command_globals);
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        printf(".SS ");
        man_line(g->summary);
        for (const struct command *m = g->commands; m->name != NULL; m++) {
            man_command(m);
        }
    }
}
