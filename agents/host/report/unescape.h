/* unescape.h - removes one layer of escaping from a text, and remembers where each byte came from. */
#ifndef CLUSTERD_AGENTS_HOST_REPORT_UNESCAPE_H
#define CLUSTERD_AGENTS_HOST_REPORT_UNESCAPE_H

#include <stddef.h>

enum escaping { ESCAPING_URL, ESCAPING_XML, ESCAPING_BACKSLASH, ESCAPING_SHELL, ESCAPING_QEMU, ESCAPINGS };

struct unescaped {
    char *text; /* owned; ends with its only NUL */
    size_t len;
    size_t *origin; /* owned; for each byte and the NUL, its offset in the original text */
};

struct unescaped unescaped_from_text(const char *text);
void unescaped_fini(struct unescaped *u);
/* Returns false, and leaves *out alone, if the text has no escape sequence of this kind. */
bool unescape(const struct unescaped *in, enum escaping kind, struct unescaped *out);

#endif
