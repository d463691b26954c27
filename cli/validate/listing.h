/* listing.h - builds a short list for a message, such as "a, b, c and 4 more". */
#ifndef CLI_LISTING_H
#define CLI_LISTING_H

#include <stddef.h>

struct listing {
    char text[512];
    unsigned n, more; /* number of items in the text, and number of items left out */
};

#define LISTING_INIT                                                                                         \
    {                                                                                                        \
        "", 0, 0                                                                                             \
    }

/* Adds an item, unless the text already contains it. */
void listing_add(struct listing *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Completes the text and returns it. Do not add items afterwards. */
const char *listing_text(struct listing *l);

#endif
