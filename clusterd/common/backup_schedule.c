#include "common/backup_schedule.h"

#include <string.h>

#include "common/units.h"

#define MINUTE_MS INT64_C(60000)

/* Unlike strncasecmp(), this does not depend on the node's locale. */
static bool equals_in_lower_case(const char *text, const char *word, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if ((text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]) != word[i]) {
            return false;
        }
    }
    return true;
}

/* If the text starts with this word and a space, skips both. The word may be shortened to `min_len`. */
static bool skip_word(const char **at, const char *word, size_t min_len)
{
    size_t len = strcspn(*at, " ");

    if (len < min_len || len > strlen(word) || (*at)[len] != ' ' || !equals_in_lower_case(*at, word, len)) {
        return false;
    }
    *at += len + strspn(*at + len, " ");
    return true;
}

static bool parse_weekday(const char **at, int *weekday)
{
    static const char *const days[] = {"sunday",   "monday", "tuesday", "wednesday",
                                       "thursday", "friday", "saturday"};

    for (*weekday = 0; *weekday < 7; ++*weekday) {
        if (skip_word(at, days[*weekday], 3)) {
            return true;
        }
    }
    return false;
}

/* Parses "2:00" or "02:00". */
static bool parse_time_of_day(const char *text, int *minute)
{
    static const char digits[] = "0123456789";
    size_t len = strspn(text, digits);
    const char *m = text + len + 1;
    int hour;

    if (len < 1 || len > 2 || text[len] != ':' || strspn(m, digits) != 2 || m[2] != '\0' || m[0] > '5') {
        return false;
    }
    hour = len == 1 ? text[0] - '0' : (text[0] - '0') * 10 + text[1] - '0';
    *minute = hour * 60 + (m[0] - '0') * 10 + m[1] - '0';
    return hour < 24;
}

bool backup_schedule_parse(const char *text, struct backup_schedule *out)
{
    *out = (struct backup_schedule){.period_ms = DAY_MS, .minute = -1, .weekday = -1};
    if (skip_word(&text, "daily", 5)) {
        return parse_time_of_day(text, &out->minute);
    }
    if (skip_word(&text, "weekly", 6)) {
        out->period_ms = 7 * DAY_MS;
        return parse_weekday(&text, &out->weekday) && parse_time_of_day(text, &out->minute);
    }
    return skip_word(&text, "every", 5) && duration_parse(text, &out->period_ms) &&
           out->period_ms >= MINUTE_MS && out->period_ms <= 365 * DAY_MS;
}
