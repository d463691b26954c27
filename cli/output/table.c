/* table.c - prints tables with aligned columns, and provides terminal colours. */
#include "output/output.h"

#include <glib.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct table {
    unsigned columns, cells, cap;
    char **cell;
};

struct table *table_new(unsigned columns)
{
    struct table *t = calloc(1, sizeof *t);

    if (t == NULL) {
        abort();
    }
    t->columns = columns;
    return t;
}

void table_cell(struct table *t, const char *fmt, ...)
{
    va_list ap;
    char *text = NULL;

    if (t->cells == t->cap) {
        t->cap = t->cap ? 2 * t->cap : 64;
        t->cell = g_renew(char *, t->cell, t->cap);
    }
    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0) {
        abort();
    }
    va_end(ap);
    t->cell[t->cells++] = text;
}

/* Returns the display width of a text, counting one column per UTF-8 character. */
static unsigned display_width(const char *text)
{
    unsigned n = 0;

    for (; *text != '\0'; text++) {
        n += ((unsigned char)*text & 0xc0) != 0x80;
    }
    return n;
}

static void print_row(const struct table *t, unsigned row, const unsigned *column_widths, unsigned indent)
{
    const char *const *cell = (const char *const *)t->cell + row * t->columns;
    unsigned last = t->columns;

    while (last > 0 && cell[last - 1][0] == '\0') {
        last--; /* avoid trailing spaces */
    }
    printf("%*s%s", (int)indent, "", row == 0 ? colour(COLOUR_BOLD) : "");
    for (unsigned i = 0; i < last; i++) {
        bool state = strcmp(t->cell[i], "STATE") == 0 || strcmp(t->cell[i], "MODE") == 0;
        enum colour shade = row > 0 && state ? state_colour(cell[i]) : COLOUR_NONE;

        printf("%s%s%s", shade ? colour(shade) : "", cell[i], shade ? colour(COLOUR_NONE) : "");
        if (i + 1 < last) {
            printf("%*s", (int)(column_widths[i] - display_width(cell[i]) + 2), "");
        }
    }
    printf("%s\n", row == 0 ? colour(COLOUR_NONE) : "");
}

void table_print(struct table *t, unsigned indent)
{
    unsigned *wide = calloc(t->columns, sizeof *wide);

    if (wide == NULL) {
        abort();
    }
    for (unsigned i = 0; i < t->cells; i++) {
        unsigned w = display_width(t->cell[i]);

        if (w > wide[i % t->columns]) {
            wide[i % t->columns] = w;
        }
    }
    for (unsigned row = 0; row < t->cells / t->columns; row++) {
        print_row(t, row, wide, indent);
    }
    for (unsigned i = 0; i < t->cells; i++) {
        free(t->cell[i]);
    }
    g_free(t->cell);
    free(wide);
    free(t);
}

const char *colour(enum colour c)
{
    static const char *const escapes[] = {"\033[0m", "\033[1m", "\033[31m", "\033[32m", "\033[33m"};
    const char *term = getenv("TERM");

    if (!isatty(STDOUT_FILENO) || getenv("NO_COLOR") != NULL || term == NULL || strcmp(term, "dumb") == 0) {
        return "";
    }
    return escapes[c];
}

enum colour state_colour(const char *state)
{
    static const struct {
        const char *state;
        enum colour colour;
    } shades[] = {
        {"online", COLOUR_GREEN},          {"running", COLOUR_GREEN},    {"done", COLOUR_GREEN},
        {"unclean", COLOUR_RED},           {"fencing", COLOUR_RED},      {"failed", COLOUR_RED},
        {"unknown", COLOUR_RED},           {"offline", COLOUR_RED},      {"partial", COLOUR_RED},
        {"timed-out", COLOUR_RED},         {"daemon-lost", COLOUR_RED},  {"joining", COLOUR_YELLOW},
        {"awaited", COLOUR_YELLOW},        {"starting", COLOUR_YELLOW},  {"stopping", COLOUR_YELLOW},
        {"saving", COLOUR_YELLOW},         {"restoring", COLOUR_YELLOW}, {"migrating", COLOUR_YELLOW},
        {"draining", COLOUR_YELLOW},       {"drained", COLOUR_YELLOW},   {"paused", COLOUR_YELLOW},
        {"daemon-stopped", COLOUR_YELLOW}, {"queued", COLOUR_YELLOW},    {"suspended", COLOUR_YELLOW},
        {"sleeping", COLOUR_YELLOW},
    };
    const size_t length = strcspn(state, " "); /* a remark may follow */

    for (size_t i = 0; i < sizeof shades / sizeof shades[0]; i++) {
        if (strlen(shades[i].state) == length && strncmp(shades[i].state, state, length) == 0) {
            return shades[i].colour;
        }
    }
    return COLOUR_NONE;
}
