/*
 * rate_hours.h - a rate that is another one at some hours of the day: "10M,22:00-06:00=100M".
 */
#ifndef CLUSTERD_COMMON_RATE_HOURS_H
#define CLUSTERD_COMMON_RATE_HOURS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RATE_HOURS_SIZE 256
#define RATE_HOURS_HELP                                                                                      \
    "use a rate such as 10M, rates by time of day such as 10M,22:00-06:00=100M, or 'none' for no limit"

/*
 * *rate: the one of all other hours, 0 (any) where the text names none. hours: the others as rate_at() reads
 * them, "22:00-06:00=104857600,…", or "". False: it is no such text; neither has changed then.
 */
bool rate_hours_parse(const char *text, uint64_t *rate, char hours[RATE_HOURS_SIZE]);
/* The rate at this minute of the day. The first hours that have it count. */
uint64_t rate_at(uint64_t rate, const char *hours, unsigned minute);
/* Hours alone, "22:00-06:00", as minutes of the day; they may reach over midnight. False: it is no such text.
 */
bool day_hours_parse(const char *text, unsigned *from, unsigned *to);
bool day_hours_have(unsigned from, unsigned to, unsigned minute);
/* "10 MiB/s, 22:00-06:00 100 MiB/s" */
void rate_hours_text(uint64_t rate, const char *hours, char *out, size_t size);

#endif
