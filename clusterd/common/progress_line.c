#include "common/progress_line.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "common/clock.h"

#define TERMINAL_MS 500
#define LOG_MS      10000
#define ERASE       "\r\033[K"

void progress_line_show(struct progress_line *line, const char *fmt, ...)
{
    char text[512];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    line->shown_ms = monotonic_ms();
    line->drawn = isatty(STDERR_FILENO) == 1;
    (void)fflush(stdout);
    (void)fprintf(stderr, line->drawn ? ERASE "%s" : "%s\n", text);
}

bool progress_line_is_due(struct progress_line *line)
{
    int64_t now_ms = monotonic_ms();

    if (line->shown_ms == 0) {
        line->shown_ms = now_ms;
    }
    if (now_ms - line->shown_ms < TERMINAL_MS) {
        return false;
    }
    return now_ms - line->shown_ms >= LOG_MS || isatty(STDERR_FILENO) == 1;
}

void progress_line_erase(struct progress_line *line)
{
    if (line->drawn) {
        (void)fputs(ERASE, stderr);
    }
    line->drawn = false;
}
