#include "common/backup_schedule.h"

#include <string.h>

#include "common/time_of_day.h"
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

/* If the text starts with this word and a space, skips both. */
static bool skip_word(const char **at, const char *word)
{
    size_t len = strcspn(*at, " ");

    if (len != strlen(word) || (*at)[len] != ' ' || !equals_in_lower_case(*at, word, len)) {
        return false;
    }
    *at += len + strspn(*at + len, " ");
    return true;
}

static bool parse_weekday(const char **at, int *weekday)
{
    size_t len = strcspn(*at, " ,-");
    static const char *const days[] = {"sunday",   "monday", "tuesday", "wednesday",
                                       "thursday", "friday", "saturday"};

    for (*weekday = 0; *weekday < 7; ++*weekday) {
        if (len >= 3 && len <= strlen(days[*weekday]) && equals_in_lower_case(*at, days[*weekday], len)) {
            *at += len;
            return true;
        }
    }
    return false;
}

/* Skips the character, and any spaces after it. */
static bool skip_separator(const char **at, char separator)
{
    if (**at != separator) {
        return false;
    }
    *at += 1 + strspn(*at + 1, " ");
    return true;
}

/* Parses "sun " or "mon-wed,fri ". */
static bool parse_weekdays(const char **at, unsigned *weekdays)
{
    *weekdays = 0;
    do {
        int day, last;

        if (!parse_weekday(at, &day)) {
            return false;
        }
        last = day;
        if (skip_separator(at, '-') && !parse_weekday(at, &last)) {
            return false;
        }
        for (; day != last; day = (day + 1) % 7) {
            *weekdays |= 1u << day;
        }
        *weekdays |= 1u << last;
    } while (skip_separator(at, ','));
    return skip_separator(at, ' ');
}

/* Parses "2:00" or "02:00". */
static bool parse_time_of_day(const char *text, int *minute)
{
    unsigned parsed = 0;
    const char *rest = time_of_day_parse(text, &parsed);

    *minute = (int)parsed;
    return rest != NULL && *rest == '\0' && parsed < DAY_MINUTES;
}

bool backup_schedule_parse(const char *text, struct backup_schedule *out)
{
    *out = (struct backup_schedule){.period_ms = DAY_MS, .minute = -1, .weekdays = 0x7f};
    if (skip_word(&text, "daily")) {
        return parse_time_of_day(text, &out->minute);
    }
    if (skip_word(&text, "weekly")) {
        out->period_ms = 7 * DAY_MS;
        return parse_weekdays(&text, &out->weekdays) && parse_time_of_day(text, &out->minute);
    }
    return skip_word(&text, "every") && duration_parse(text, &out->period_ms) &&
           out->period_ms >= MINUTE_MS && out->period_ms <= 365 * DAY_MS;
}
