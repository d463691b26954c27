#include "import/report.h"

#include <stdarg.h>
#include <time.h>

#include "common/rc.h"

#define PROGRESS_INTERVAL_S 5

static time_t last_line;

static time_t now(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec;
}

static void print_line(const char *key, struct json_object *value)
{
    AUTO_JSON struct json_object *line = json_object_new_object();

    put_json(line, key, value);
    (void)puts(json_object_to_json_string_ext(line, JSON_C_TO_STRING_NOSLASHESCAPE));
    (void)fflush(stdout);
    last_line = now();
}

void report_progress(const char *format, ...)
{
    char text[512];
    va_list ap;

    last_line = last_line != 0 ? last_line : now();
    if (now() - last_line < PROGRESS_INTERVAL_S) {
        return;
    }
    va_start(ap, format);
    (void)vsnprintf(text, sizeof text, format, ap);
    va_end(ap);
    print_line("progress", json_object_new_string(text));
}

void report_result(struct json_object *result)
{
    print_line("result", result);
}

void report_error(const struct err *e)
{
    struct json_object *error = json_object_new_object();

    put_text(error, "code", rc_key(e->rc));
    put_text(error, "message", e->msg);
    put_text(error, "hint", e->hint);
    print_line("error", error);
}
