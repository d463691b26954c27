#include "timestamp.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/units.h"

/* Parses a relative time: "now", "2h", "-2h", "2 hours ago" or "in 2 hours". */
static bool parse_relative_time(const char *text, time_t now, enum tense default_tense, int64_t *ms)
{
    size_t len = strlen(text);
    char duration[64];
    int64_t span = 0;

    if (len > 4 && strcasecmp(text + len - 4, " ago") == 0) {
        default_tense = TENSE_PAST;
        len -= 4;
    } else if (strncasecmp(text, "in ", 3) == 0) {
        default_tense = TENSE_FUTURE;
        text += 3;
        len -= 3;
    } else if (*text == '-' || *text == '+') {
        /* "+" keeps the tense: "--since +2h" is 2 hours ago. */
        default_tense = *text == '-' ? TENSE_PAST : default_tense;
        text++;
        len--;
    }
    (void)snprintf(duration, sizeof duration, "%.*s", (int)(len % sizeof duration), text);
    if (len >= sizeof duration || (strcasecmp(duration, "now") != 0 && !duration_parse(duration, &span))) {
        return false;
    }
    *ms = (int64_t)now * 1000 + default_tense * span;
    *ms = *ms < 0 ? 0 : *ms;
    return true;
}

/* Parses a day into *tm, which holds today's date on entry. Returns the rest of the text, or NULL if it
 * does not begin with a day. */
static const char *parse_date(const char *text, struct tm *tm)
{
    static const char *const days[] = {"yesterday", "today", "tomorrow"};
    struct tm date = {0}, normalized;
    const char *rest;

    for (int i = 0; i < 3; i++) {
        if (strncasecmp(text, days[i], strlen(days[i])) == 0) {
            tm->tm_mday += i - 1;
            return text + strlen(days[i]);
        }
    }
    rest = strptime(text, "%Y-%m-%d", &date);
    normalized = date;
    (void)timegm(&normalized);
    if (rest == NULL || normalized.tm_mday != date.tm_mday) { /* strptime() accepts February 30 */
        return NULL;
    }
    *tm = date;
    return rest;
}

/* Parses "Sat" or "Saturday", and advances *tm to that weekday unless it is today. Returns the rest of the
 * text, or NULL. */
static const char *parse_weekday(const char *text, struct tm *tm)
{
    struct tm day = {0};
    const char *rest = strptime(text, "%a", &day);

    if (rest != NULL) {
        tm->tm_mday += (day.tm_wday - tm->tm_wday + 7) % 7;
    }
    return rest;
}

/* Parses "14:00", "14:00:30" or "14:00:30.250", ignoring the fraction. Returns the rest of the text, or
 * NULL. */
static const char *parse_time_of_day(const char *text, struct tm *tm)
{
    text = strptime(text, "%H:%M", tm);
    if (text != NULL && *text == ':') {
        text = strptime(text, ":%S", tm);
    }
    return text != NULL && *text == '.' ? text + 1 + strspn(text + 1, "0123456789") : text;
}

/* Converts a time in `zone`, such as "" (local), "Z", "UTC" or "+01:00". The result is negative if the
 * zone is invalid, or the time is before 1970. */
static time_t zoned_time_to_epoch(struct tm tm, const char *zone)
{
    struct tm offset = {0};
    const char *rest;

    zone += strspn(zone, " ");
    if (*zone == '\0') {
        tm.tm_isdst = -1;
        return mktime(&tm);
    }
    rest = strcasecmp(zone, "UTC") == 0 ? "" : strptime(zone, "%z", &offset);
    return rest != NULL && *rest == '\0' ? timegm(&tm) - offset.tm_gmtoff : -1;
}

bool timestamp_parse(const char *text, time_t now, enum tense default_tense, int64_t *ms)
{
    const char *after_day, *zone;
    int repeats_days; /* 1 for a bare time of day, 7 for a weekday, 0 if the text has a date */
    struct tm tm;
    time_t t;

    if (parse_relative_time(text, now, default_tense, ms)) {
        return true;
    }
    if (localtime_r(&now, &tm) == NULL) {
        return false;
    }
    tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
    after_day = parse_weekday(text, &tm);
    repeats_days = after_day != NULL ? 7 : 0;
    after_day = after_day != NULL ? after_day : parse_date(text, &tm);
    repeats_days = after_day == NULL ? 1 : repeats_days;
    if (after_day == NULL) {
        zone = parse_time_of_day(text, &tm);
    } else if ((*after_day == 'T' || *after_day == ' ') && strchr(after_day, ':') != NULL) {
        zone = parse_time_of_day(after_day + 1, &tm);
    } else {
        zone = *after_day == '-' ? NULL : after_day; /* do not read the -08 of "2026-01-31-08" as a zone */
    }
    t = zone != NULL ? zoned_time_to_epoch(tm, zone) : -1;
    if (t >= 0 &&
        repeats_days != 0) { /* no date given: find the nearest match in the direction of `default_tense` */
        for (tm.tm_mday -= default_tense * repeats_days;
             t = zoned_time_to_epoch(tm, zone), default_tense == TENSE_PAST ? t > now : t <= now;) {
            tm.tm_mday += default_tense * repeats_days;
        }
    }
    *ms = (int64_t)t * 1000;
    return t >= 0;
}

int timestamp_last_millisecond(const char *text)
{
    const char *colon = strchr(text, ':'), *dot = colon != NULL ? strchr(colon, '.') : NULL;
    size_t digits = dot != NULL ? strspn(dot + 1, "0123456789") : 0;
    int ms = 0;

    for (size_t i = 1; i <= 3; i++) {
        ms = ms * 10 + (i <= digits ? dot[i] - '0' : 9);
    }
    return ms;
}

static long utc_offset(time_t t)
{
    struct tm tm = {0};

    (void)localtime_r(&t, &tm);
    return tm.tm_gmtoff;
}

static bool is_local_time_ambiguous(time_t t)
{
    long set_back = utc_offset(t - 86400) - utc_offset(t + 86400);

    return set_back > 0 && utc_offset(t - set_back) != utc_offset(t + set_back);
}

struct timestamp_text timestamp_format(int64_t ms, bool with_milliseconds)
{
    struct timestamp_text out = {"?"};
    time_t t = (time_t)(ms / 1000);
    struct tm tm;
    size_t len;

    if (localtime_r(&t, &tm) == NULL) {
        return out;
    }
    len = strftime(out.text, sizeof out.text, "%Y-%m-%d %H:%M:%S", &tm);
    if (with_milliseconds) {
        len += (size_t)snprintf(out.text + len, sizeof out.text - len, ".%03d", (int)(ms % 1000));
    }
    if (is_local_time_ambiguous(t)) {
        (void)strftime(out.text + len, sizeof out.text - len, " %z", &tm);
    }
    return out;
}
