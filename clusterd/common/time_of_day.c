#include "common/time_of_day.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"

const char *time_of_day_parse(const char *text, unsigned *minute)
{
    size_t len = strspn(text, DIGITS);
    const char *colon = text + len;

    if (len < 1 || len > 2 || *colon != ':' || strspn(colon + 1, DIGITS) != 2 || colon[1] > '5') {
        return NULL;
    }
    *minute = (unsigned)(strtol(text, NULL, 10) * 60 + strtol(colon + 1, NULL, 10));
    return *minute <= DAY_MINUTES ? colon + 3 : NULL;
}

bool time_of_day_has_short_hour(const char *text)
{
    for (const char *colon = strchr(text, ':'); colon != NULL; colon = strchr(colon + 1, ':')) {
        if (colon - text < 2 || strspn(colon - 2, DIGITS) != 2) {
            return true;
        }
    }
    return false;
}
