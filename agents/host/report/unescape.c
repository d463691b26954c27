#include "host/report/unescape.h"

#include <glib.h>
#include <string.h>

/* An escape sequence. It is never shorter than the bytes that it stands for. */
struct sequence {
    size_t len; /* 0: there is none */
    char bytes[8];
};

static struct sequence byte_sequence(size_t len, unsigned value)
{
    return (struct sequence){.len = value > 0 && value <= 0xff ? len : 0, .bytes = {(char)value}};
}

static struct sequence character_sequence(size_t len, gunichar c)
{
    struct sequence s = {.len = c > 0 && g_unichar_validate(c) ? len : 0};

    if (s.len > 0) {
        (void)g_unichar_to_utf8(c, s.bytes);
    }
    return s;
}

/* The value of exactly n digits, or 0. */
static unsigned read_digits(const char *text, size_t n, int base)
{
    unsigned value = 0;

    for (size_t i = 0; i < n; i++) {
        int digit = g_ascii_xdigit_value(text[i]);

        if (digit < 0 || digit >= base) {
            return 0;
        }
        value = value * (unsigned)base + (unsigned)digit;
    }
    return value;
}

static struct sequence read_url_escape(const char *text)
{
    return byte_sequence(3, read_digits(text + 1, 2, 16));
}

static struct sequence read_xml_escape(const char *text)
{
    static const char *const entities[] = {"&&amp;", "<&lt;", ">&gt;", "\"&quot;", "'&apos;"};
    size_t start, digits;

    for (size_t i = 0; i < G_N_ELEMENTS(entities); i++) {
        if (g_str_has_prefix(text, entities[i] + 1)) {
            return byte_sequence(strlen(entities[i] + 1), (unsigned char)entities[i][0]);
        }
    }
    if (text[1] != '#') {
        return (struct sequence){0};
    }
    start = text[2] == 'x' ? 3 : 2;
    digits = strspn(text + start, "0123456789abcdefABCDEF");
    return digits > 7 || text[start + digits] != ';'
               ? (struct sequence){0}
               : character_sequence(start + digits + 1,
                                    read_digits(text + start, digits, start == 3 ? 16 : 10));
}

/* JSON writes a character above U+FFFF as two UTF-16 units. */
static struct sequence read_utf16_escape(const char *text)
{
    unsigned high = read_digits(text + 2, 4, 16), low;

    if (high < 0xd800 || high > 0xdbff || strncmp(text + 6, "\\u", 2) != 0) {
        return character_sequence(6, high);
    }
    low = read_digits(text + 8, 4, 16);
    return character_sequence(
        12, low >= 0xdc00 && low <= 0xdfff ? 0x10000 + ((high - 0xd800) << 10U) + low - 0xdc00 : 0);
}

static struct sequence read_backslash_escape(const char *text)
{
    switch (text[1]) {
    case 'u':
        return read_utf16_escape(text);
    case 'x':
        return byte_sequence(4, read_digits(text + 2, 2, 16));
    case 'n':
        return byte_sequence(2, '\n');
    case 't':
        return byte_sequence(2, '\t');
    default:
        return g_ascii_ispunct(text[1]) || text[1] == ' ' ? byte_sequence(2, (unsigned char)text[1])
                                                          : byte_sequence(4, read_digits(text + 1, 3, 8));
    }
}

static struct sequence read_shell_escape(const char *text)
{
    return byte_sequence(strncmp(text, "'\\''", 4) == 0 ? 4 : strncmp(text, "'\"'\"'", 5) == 0 ? 5 : 0, '\'');
}

static struct sequence read_qemu_escape(const char *text)
{
    return byte_sequence(text[1] == ',' ? 2 : 0, ',');
}

static const struct {
    char first;
    struct sequence (*read)(const char *text);
} escapings[ESCAPINGS] = {
    [ESCAPING_URL] = {'%', read_url_escape},
    [ESCAPING_XML] = {'&', read_xml_escape},
    [ESCAPING_BACKSLASH] = {'\\', read_backslash_escape},
    [ESCAPING_SHELL] = {'\'', read_shell_escape},
    [ESCAPING_QEMU] = {',', read_qemu_escape},
};

struct unescaped unescaped_from_text(const char *text)
{
    struct unescaped u = {.text = g_strdup(text), .len = strlen(text)};

    u.origin = g_new(size_t, u.len + 1);
    for (size_t i = 0; i <= u.len; i++) {
        u.origin[i] = i;
    }
    return u;
}

void unescaped_fini(struct unescaped *u)
{
    g_free(u->text);
    g_free(u->origin);
}

bool unescape(const struct unescaped *in, enum escaping kind, struct unescaped *out)
{
    const char first = escapings[kind].first, *found = strchr(in->text, first);

    while (found != NULL && escapings[kind].read(found).len == 0) {
        found = strchr(found + 1, first);
    }
    if (found == NULL) {
        return false;
    }
    *out = (struct unescaped){.text = g_malloc0(in->len + 1), .origin = g_new(size_t, in->len + 1)};
    for (size_t at = 0; at < in->len;) {
        struct sequence s =
            in->text[at] == first ? escapings[kind].read(in->text + at) : (struct sequence){0};

        s = s.len > 0 ? s : byte_sequence(1, (unsigned char)in->text[at]);
        for (const char *byte = s.bytes; *byte != '\0'; byte++) {
            out->origin[out->len] = in->origin[at];
            out->text[out->len++] = *byte;
        }
        at += s.len;
    }
    out->origin[out->len] = in->origin[in->len];
    return true;
}
