#include "domain/number_set.h"

#include <stdlib.h>
#include <string.h>

static bool read_number(const char **at, unsigned long *n)
{
    char *end;

    *at += strspn(*at, " ");
    if (**at < '0' || **at > '9') {
        return false;
    }
    *n = strtoul(*at, &end, 10);
    *at = end + strspn(end, " ");
    return *n < NUMBER_SET_MAX;
}

bool number_set_parse(const char *text, struct number_set *set)
{
    memset(set, 0, sizeof *set);
    do {
        unsigned long first, last;
        bool excluded;

        text += strspn(text, " ");
        excluded = *text == '^';
        text += excluded;
        if (!read_number(&text, &first)) {
            return false;
        }
        last = first;
        if (*text == '-') {
            text++;
            if (!read_number(&text, &last) || last < first) {
                return false;
            }
        }
        memset(&set->has[first], !excluded, last - first + 1);
    } while (*text++ == ',');
    return text[-1] == '\0';
}
