/* time_of_day.h - parses the times of day in schedules. */
#ifndef CLUSTERD_COMMON_TIME_OF_DAY_H
#define CLUSTERD_COMMON_TIME_OF_DAY_H

#define DAY_MINUTES 1440

/* Parses "2:00" or "02:00", up to "24:00", into the minute of the day. Returns the rest of the text, or NULL.
 */
const char *time_of_day_parse(const char *text, unsigned *minute);
/* Whether any time in the text has an hour of one digit. LEGACY: 1.0.0 rejected that in a range. */
bool time_of_day_has_short_hour(const char *text);

#endif
