#include "common/rate_hours.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/rate.h"

#define DAY 1440 /* minutes */

struct hours {
    unsigned from, to; /* minutes of the day; the range may cross midnight */
    const char *rate;  /* the text after the '=' */
};

static bool parse_minute_of_day(const char *text, char terminator, unsigned *out)
{
    static const char digits[] = "0123456789";
    unsigned d[4];

    for (unsigned i = 0; i < 4; i++) {
        const char *digit = text[i + i / 2] != '\0' ? strchr(digits, text[i + i / 2]) : NULL;

        if (digit == NULL || (i == 2 && text[2] != ':')) {
            return false;
        }
        d[i] = (unsigned)(digit - digits);
    }
    *out = (10 * d[0] + d[1]) * 60 + 10 * d[2] + d[3];
    return text[5] == terminator && d[2] < 6 && *out <= DAY;
}

/* Parses the time range at the start of "22:00-06:00=RATE". */
static bool parse_time_range(const char *text, struct hours *h)
{
    if (!parse_minute_of_day(text, '-', &h->from) || !parse_minute_of_day(text + 6, '=', &h->to) ||
        h->from == h->to) {
        return false;
    }
    h->rate = text + 12;
    return true;
}

bool rate_hours_parse(const char *text, uint64_t *default_rate, char time_ranges[RATE_HOURS_SIZE])
{
    uint64_t general = 0, one;
    char out[RATE_HOURS_SIZE] = "", part[64];
    size_t len = 0;

    for (const char *at = text; at != NULL; at = strchr(at, ','), at = at != NULL ? at + 1 : NULL) {
        size_t n = strcspn(at, ",");
        struct hours h;

        if (n >= sizeof part) {
            return false;
        }
        (void)snprintf(part, sizeof part, "%.*s", (int)n, at);
        if (at == text && rate_parse(part, &general)) {
            continue;
        }
        if (!parse_time_range(part, &h) || !rate_parse(h.rate, &one)) {
            return false;
        }
        len +=
            (size_t)snprintf(out + len, sizeof out - len, "%s%.11s=%" PRIu64, len > 0 ? "," : "", part, one);
        if (len >= sizeof out) {
            return false;
        }
    }
    *default_rate = general;
    memcpy(time_ranges, out, sizeof out);
    return true;
}

bool day_hours_parse(const char *text, unsigned *from_minute, unsigned *to_minute)
{
    return parse_minute_of_day(text, '-', from_minute) && parse_minute_of_day(text + 6, '\0', to_minute) &&
           *from_minute != *to_minute;
}

bool day_hours_contain(unsigned from, unsigned to, unsigned minute)
{
    return from < to ? minute >= from && minute < to : minute >= from || minute < to;
}

uint64_t rate_at_minute_of_day(uint64_t default_rate, const char *time_ranges, unsigned minute)
{
    struct hours h;
    uint64_t one;

    for (const char *at = time_ranges; at != NULL && parse_time_range(at, &h);) {
        if (day_hours_contain(h.from, h.to, minute) && sscanf(h.rate, "%" SCNu64, &one) == 1) {
            return one;
        }
        at = strchr(at, ',');
        at = at != NULL ? at + 1 : NULL;
    }
    return default_rate;
}

void rate_hours_format(uint64_t default_rate, const char *time_ranges, char *out, size_t size)
{
    struct hours h;
    char one[32];
    uint64_t n;

    rate_text(default_rate, out, size);
    for (const char *at = time_ranges;
         at != NULL && parse_time_range(at, &h) && sscanf(h.rate, "%" SCNu64, &n) == 1;) {
        size_t len = strlen(out);

        rate_text(n, one, sizeof one);
        (void)snprintf(out + len, size - len, ", %.11s %s", at, one);
        at = strchr(at, ',');
        at = at != NULL ? at + 1 : NULL;
    }
}
