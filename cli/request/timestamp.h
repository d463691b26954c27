/*
 * timestamp.h - points in time as people type them.
 */
#ifndef CLI_TIMESTAMP_H
#define CLI_TIMESTAMP_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/* Which way a duration or a time of day points from now. */
enum tense { TENSE_PAST = -1, TENSE_FUTURE = 1 };

/*
 * Reads "2h", "2 hours ago", "08:00", "now", "yesterday", "today 08:00", "Sat 22:00", "2026-01-31",
 * "2026-01-31 14:00" or "2026-01-31T14:00:00+01:00" as milliseconds since 1970. Without a zone the time is
 * local, and a day without a time means 00:00. False: the text is not a time, or the date does not exist.
 */
bool timestamp_parse(const char *text, time_t now, enum tense tense, int64_t *ms);

#endif
