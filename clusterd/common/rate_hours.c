#include "common/rate_hours.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/rate.h"
#include "common/time_of_day.h"

struct hours {
    unsigned from, to; /* minutes of the day; the range may cross midnight */
    const char *rate;  /* the text after the '=' */
};

/* Parses "22:00-06:00". Returns the rest of the text, or NULL. */
static const char *parse_range(const char *text, unsigned *from, unsigned *to)
{
    text = time_of_day_parse(text, from);
    if (text == NULL || *text != '-') {
        return NULL;
    }
    text = time_of_day_parse(text + 1, to);
    return text != NULL && *from != *to ? text : NULL;
}

/* Parses the time range at the start of "22:00-06:00=RATE". */
static bool parse_time_range(const char *text, struct hours *h)
{
    text = parse_range(text, &h->from, &h->to);
    if (text == NULL || *text != '=') {
        return false;
    }
    h->rate = text + 1;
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
        len += (size_t)snprintf(out + len, sizeof out - len, "%s%02u:%02u-%02u:%02u=%" PRIu64,
                                len > 0 ? "," : "", h.from / 60, h.from % 60, h.to / 60, h.to % 60, one);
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
    text = parse_range(text, from_minute, to_minute);
    return text != NULL && *text == '\0';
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
