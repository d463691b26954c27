#include "listing.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define SHOWN_MAX   8
#define SUFFIX_SIZE 24 /* reserved for " and N more" */

/* Whether the text already contains this item. */
static bool has_item(const struct listing *l, const char *item)
{
    size_t n = strlen(item);

    for (const char *at = l->text; (at = strstr(at, item)) != NULL; at += n) {
        if ((at == l->text || at[-1] == ' ') && (at[n] == '\0' || at[n] == ',')) {
            return true;
        }
    }
    return false;
}

void listing_add(struct listing *l, const char *fmt, ...)
{
    size_t len = strlen(l->text);
    char one[160];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(one, sizeof one, fmt, ap);
    va_end(ap);
    if (one[0] == '\0' || has_item(l, one)) {
        return;
    }
    if (l->more > 0 || l->n == SHOWN_MAX || len + strlen(one) + SUFFIX_SIZE > sizeof l->text) {
        l->more++;
    } else {
        (void)snprintf(l->text + len, sizeof l->text - len, "%s%s", l->n++ > 0 ? ", " : "", one);
    }
}

const char *listing_text(struct listing *l)
{
    size_t len = strlen(l->text);

    if (l->more > 0) {
        (void)snprintf(l->text + len, sizeof l->text - len, " and %u more", l->more);
        l->more = 0;
    }
    return l->text;
}
