#include "disk/declared_encoding.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WESTERN "windows-1252"

void declared_encoding_find(const char *text, const char *key, char out[DECLARED_ENCODING_SIZE])
{
    const char *setting = strcasestr(text, key);

    if (setting == NULL || sscanf(setting + strlen(key), "%*[ \t=\"]%31[A-Za-z0-9_-]", out) != 1) {
        out[0] = '\0';
    }
}

static const char *name_for_iconv(const char *declared)
{
    static const struct {
        const char *declared, *actual;
    } names[] = {{"", WESTERN},
                 {"UTF-8", WESTERN},
                 {"ISO-8859-1", WESTERN},
                 {"Shift_JIS", "CP932"},
                 {"windows-936-2000", "GBK"},
                 {"windows-949-2000", "CP949"},
                 {"windows-949", "CP949"},
                 {"windows-950", "BIG5"}};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcasecmp(declared, names[i].declared) == 0) {
            return names[i].actual;
        }
    }
    return declared;
}

/* An editor may have saved the file as UTF-8 without updating the declaration. Text in a single-byte encoding
 * is hardly ever valid UTF-8 by chance. An East Asian character often is, but would have three bytes in real
 * UTF-8. */
static bool is_really_utf8(const char *encoding, const char *text)
{
    bool has_long_sequence = false;

    for (const char *p = text; *p != '\0'; p++) {
        has_long_sequence = has_long_sequence || (unsigned char)*p >= 0xe0;
    }
    return g_utf8_validate(text, -1, NULL) && (has_long_sequence || strcasestr(encoding, "-125") != NULL ||
                                               strcasestr(encoding, "8859") != NULL);
}

char *declared_encoding_decode(const char *declared, const char *text, size_t *len)
{
    const char *encoding = name_for_iconv(declared);
    bool is_wide =
        strncasecmp(encoding, "UTF-", 4) == 0; /* then the declaration itself would be unreadable */
    char *decoded = NULL;
    gssize size = (gssize)*len;

    if (!is_wide && !is_really_utf8(encoding, text)) {
        decoded = g_convert(text, size, "UTF-8", encoding, NULL, len, NULL);
    }
    return decoded != NULL ? decoded : g_convert(text, size, "UTF-8", "UTF-8", NULL, len, NULL);
}
