/* storage_report.c - collects the findings of `host storage`. */
#include "host/storage.h"

#include <stdarg.h>
#include <stdio.h>

void storage_note(struct host_storage *report, enum storage_finding finding, const char *fmt, ...)
{
    char *text = report->finding[finding];
    va_list ap;

    if (text[0] != '\0') {
        return;
    }
    va_start(ap, fmt);
    (void)vsnprintf(text, STORAGE_TEXT_SIZE, fmt, ap);
    va_end(ap);
    for (; *text != '\0'; text++) { /* a line break would begin another result */
        if ((unsigned char)*text < ' ') {
            *text = ' ';
        }
    }
}

void storage_note_no_answer(struct host_storage *report, const char *why)
{
    storage_note(report, STORAGE_UNKNOWN, "%s", why);
    storage_note(report, STORAGE_NEEDS_HOST, "%s", why);
    storage_note(report, STORAGE_OUTDATED, "%s", why);
    storage_limit_tolerance(report, TOLERANCE_UNKNOWN);
}

void storage_limit_tolerance(struct host_storage *report, uint32_t tolerance)
{
    if (report->tolerance == 0 || tolerance == 0) {
        report->tolerance = 0;
    } else if (report->tolerance == TOLERANCE_UNKNOWN || tolerance == TOLERANCE_UNKNOWN) {
        report->tolerance = TOLERANCE_UNKNOWN;
    } else if (tolerance < report->tolerance) {
        report->tolerance = tolerance;
    }
}
