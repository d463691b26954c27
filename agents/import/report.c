#include "import/report.h"

#include <stdarg.h>

#include "common/clock.h"
#include "common/rc.h"

#define PROGRESS_INTERVAL_MS 5000

static int64_t last_line;

static void print_line(const char *key, struct json_object *value)
{
    AUTO_JSON struct json_object *line = json_object_new_object();

    put_json(line, key, value);
    (void)puts(json_object_to_json_string_ext(line, JSON_C_TO_STRING_NOSLASHESCAPE));
    (void)fflush(stdout);
    last_line = monotonic_ms();
}

void report_progress(const char *format, ...)
{
    char text[512];
    va_list ap;

    last_line = last_line != 0 ? last_line : monotonic_ms();
    if (monotonic_ms() - last_line < PROGRESS_INTERVAL_MS) {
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
