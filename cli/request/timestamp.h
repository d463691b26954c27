/* timestamp.h - parses times given on the command line. */
#ifndef CLI_TIMESTAMP_H
#define CLI_TIMESTAMP_H

#include <stdint.h>
#include <time.h>

/* Whether a bare duration or time of day refers to the past or the future. */
enum tense { TENSE_PAST = -1, TENSE_FUTURE = 1 };

/*
 * Parses "2h", "2 hours ago", "08:00", "now", "yesterday", "today 08:00", "Sat 22:00", "2026-01-31",
 * "2026-01-31 14:00" or "2026-01-31T14:00:00+01:00" into milliseconds since 1970. Without a zone the time
 * is local, and a day without a time means 00:00. Returns false if the text is not a time, or the date
 * does not exist.
 */
bool timestamp_parse(const char *text, time_t now, enum tense default_tense, int64_t *ms);
/* timestamp_parse() ignores fractions of a second. Returns the last millisecond that the text includes in its
 * second: 999 for "14:00:30", 299 for "14:00:30.2", and 250 for "14:00:30.250". */
int timestamp_last_millisecond(const char *text);

struct timestamp_text {
    char text[64];
};
/* Formats a local time so that it can be typed back. An hour that occurs twice gets its zone. */
struct timestamp_text timestamp_format(int64_t ms, bool with_milliseconds);

#endif
