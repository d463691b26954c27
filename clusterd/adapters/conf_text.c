#include "adapters/conf_text.h"

#include "common/rc.h"

#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

#define FILE_MAX (16u << 20)

/* ---- characters ---- */

/* Reads a character and moves past it. A byte that is not UTF-8 is interpreted as Windows-1252. */
static gunichar next_char(char **at)
{
    static const gunichar quotes[] = {0x2018, 0x2019, 0x201c, 0x201d};
    gunichar c = g_utf8_get_char_validated(*at, -1);

    if (g_unichar_validate(c)) {
        *at = g_utf8_next_char(*at);
        return c;
    }
    c = (unsigned char)*(*at)++;
    return c >= 0x91 && c <= 0x94 ? quotes[c - 0x91] : c == 0x84 ? 0x201e : c;
}

static gunichar peek_char(char *at)
{
    return next_char(&at);
}

/* Whether `c` is white space, including non-breaking spaces and invisible characters such as the byte
 * order mark. */
static bool is_blank(gunichar c)
{
    return g_unichar_isspace(c) || c == '\v' || g_unichar_type(c) == G_UNICODE_FORMAT;
}

/* Returns the ASCII equivalent of a quote character, or 0 for other characters. Editors may mix
 * typographic and ASCII quotes in one pair. */
static char ascii_quote_equivalent(gunichar c)
{
    if (c == '"' || (c >= 0x201c && c <= 0x201f) || c == 0xab || c == 0xbb) {
        return '"';
    }
    return c == '\'' || c == '`' || (c >= 0x2018 && c <= 0x201b) ? '\'' : '\0';
}

static char *trim_whitespace(char *text)
{
    char *start = NULL, *end = text;

    for (char *at = text; *at != '\0';) {
        char *here = at;

        if (!is_blank(next_char(&at))) {
            start = start != NULL ? start : here;
            end = at;
        }
    }
    *end = '\0';
    return start != NULL ? start : text;
}

/* Rejects control characters and, outside quotes, unusual white space. The error gives the code point,
 * because the operator cannot see the character. */
static int reject_invisible_characters(char *text, bool quoted, struct err *err)
{
    for (char *at = text; *at != '\0';) {
        char *here = at;
        gunichar c = next_char(&at);
        bool stray_byte = c >= 0x80 && at - here == 1 && c != 0xa0;

        if (c != ' ' && c != '\t' && !stray_byte && (g_unichar_iscntrl(c) || (!quoted && is_blank(c)))) {
            return err_set(err, RC_BAD_INPUT, "remove the invisible character U+%04X after '%.*s'", c,
                           (int)MIN(here - text, 100), text);
        }
    }
    return 0;
}

/* ---- one line ---- */

static int parse_quoted_value(char *text, struct conf_line *line, struct err *err)
{
    char kind = ascii_quote_equivalent(next_char(&text)), *at = text, *end;

    do {
        end = at;
        if (*at == '\0') {
            return err_set(err, RC_BAD_INPUT, "the value of '%.100s' has no closing quote", line->key);
        }
    } while (ascii_quote_equivalent(next_char(&at)) != kind);
    *end = '\0';
    at = trim_whitespace(at);
    if (*at != '\0' && *at != '#' && *at != ';') {
        return err_set(err, RC_BAD_INPUT,
                       "unexpected text after the closing quote of '%.100s'; begin a comment with '#'",
                       line->key);
    }
    line->value = text;
    return reject_invisible_characters(text, true, err);
}

/* Detects syntax from other file formats, which would otherwise become part of a path or URI. Returns a
 * description of the problem, or NULL. */
static const char *describe_unsupported_syntax(char *value)
{
    gunichar last = 0;
    bool words = false;

    for (char *at = value; *at != '\0';) {
        bool after_blank = last == 0 || is_blank(last);

        words = words || is_blank(last);
        if ((after_blank && *at == ';') ||
            (is_blank(last) && (g_str_has_prefix(at, "//") || g_str_has_prefix(at, "/*")))) {
            return "contains a comment that does not begin with '#'";
        }
        if (*at == '=' && (words || last == 0)) {
            return "contains another '=', but each setting needs its own line";
        }
        last = next_char(&at);
    }
    if (ascii_quote_equivalent(last) != '\0') {
        return "has a closing quote, but no opening quote";
    }
    return last == ';' || last == ',' || last == '\\' ? "has a trailing ';', ',' or '\\'" : NULL;
}

static int parse_unquoted_value(char *text, struct conf_line *line, struct err *err)
{
    char *hash = text + strcspn(text, "#"), *value;
    bool word_follows = *hash != '\0' && hash[1] != '\0' && !is_blank(peek_char(hash + 1));
    const char *why;

    *hash = '\0';
    value = trim_whitespace(text);
    line->value = value;
    line->cut = word_follows && *value != '\0' && value + strlen(value) == hash;
    if (reject_invisible_characters(value, false, err) != 0) {
        return err->rc;
    }
    why = describe_unsupported_syntax(value);
    if (why != NULL) {
        (void)err_set(err, RC_BAD_INPUT, "the value '%.100s' of '%.100s' %s", value, line->key, why);
        err_hint(err, "correct the line; if the value is intended, put it in quotes");
    }
    return err->rc;
}

/* Leaves line->key NULL if the line has no setting. */
static int parse_setting_line(char *text, struct conf_line *line, struct err *err)
{
    char *key, *value;
    bool has_value;

    text = trim_whitespace(text);
    if (*text == '\0' || *text == '#' || *text == ';') {
        return 0;
    }
    value = text + strcspn(text, "=#");
    has_value = *value == '=';
    *value = '\0';
    key = trim_whitespace(text);
    if (reject_invisible_characters(key, false, err) != 0) {
        return err->rc;
    }
    if (*key == '[') {
        return err_set(err, RC_BAD_INPUT,
                       "remove the section header '%.100s': this file has no sections, and all its settings "
                       "apply to this host",
                       key);
    }
    if (!has_value || *key == '\0') {
        return err_set(err, RC_BAD_INPUT, "cannot parse '%.100s': expected key = value",
                       has_value ? "=" : key);
    }
    for (char *at = key; *at != '\0'; at++) {
        *at = *at == '-' ? '_' : g_ascii_tolower(*at);
    }
    line->key = key;
    value = trim_whitespace(value + 1);
    return ascii_quote_equivalent(peek_char(value)) != '\0' ? parse_quoted_value(value, line, err)
                                                            : parse_unquoted_value(value, line, err);
}

/* ---- the file ---- */

/* The length of the line ending at this position; 0 if there is none. */
static size_t line_ending_length(const char *at)
{
    static const char *const endings[] = {"\r\r\n",   "\r\n",         "\n",          "\r",
                                          "\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"};

    for (size_t i = 0; i < G_N_ELEMENTS(endings); i++) {
        if (*at == endings[i][0] && strncmp(at, endings[i], strlen(endings[i])) == 0) {
            return strlen(endings[i]);
        }
    }
    return 0;
}

/* Detects UTF-16 or UTF-32 from the byte order mark, or from the zero bytes of an initial ASCII character.
 * Returns NULL for any other encoding. */
static const char *detect_utf16_or_utf32(const GString *text)
{
    const unsigned char *b = (const unsigned char *)text->str;
    bool little, big;

    if (text->len < 2) {
        return NULL;
    }
    if (text->len >= 4 && b[0] == 0 && b[1] == 0 && b[3] != 0) {
        return "UTF-32BE";
    }
    little = (b[0] == 0xff && b[1] == 0xfe) || (b[0] != 0 && b[1] == 0 && text->len >= 4 && b[3] == 0);
    big = (b[0] == 0xfe && b[1] == 0xff) || (b[0] == 0 && b[1] != 0 && text->len >= 4 && b[2] == 0);
    if (little) {
        return text->len >= 4 && b[2] == 0 && b[3] == 0 ? "UTF-32LE" : "UTF-16LE";
    }
    return big ? "UTF-16BE" : NULL;
}

/* Converts UTF-16 or UTF-32 text to UTF-8 in place, up to the first invalid character. Returns the name of
 * the encoding if part of the text was invalid, otherwise NULL. */
static const char *convert_utf16_or_utf32_to_utf8(GString *text)
{
    const char *from = detect_utf16_or_utf32(text);
    gsize used = 0, len = 0, all = text->len;
    g_autofree char *utf8 = NULL;

    if (from == NULL) {
        return NULL;
    }
    utf8 = g_convert(text->str, (gssize)all, "UTF-8", from, &used, &len, NULL);
    if (utf8 == NULL) {
        utf8 = g_convert(text->str, (gssize)used, "UTF-8", from, NULL, &len, NULL);
    }
    (void)g_string_append_len(g_string_truncate(text, 0), utf8 != NULL ? utf8 : "",
                              utf8 != NULL ? (gssize)len : 0);
    return used < all ? from : NULL;
}

/* Detects ASCII that `echo >>` appended to a UTF-16 file. After conversion, the appended text could be
 * hidden in a comment on the last line. */
static bool utf16_text_has_appended_ascii(const GString *text)
{
    const char *end = text->str + text->len, *zero = memrchr(text->str, '\0', text->len);

    return detect_utf16_or_utf32(text) != NULL && zero != NULL && end - zero > 4 && end[-1] == '\n';
}

static int read_file(const char *path, GString *text, struct err *err)
{
    FILE *f = fopen(path, "re");
    char block[4096];
    size_t n;
    int rc = 0;

    if (f == NULL) {
        return err_set(err, RC_BAD_INPUT, "cannot read '%s': %s", path, strerror(errno));
    }
    while (text->len <= FILE_MAX && (n = fread(block, 1, sizeof block, f)) > 0) {
        (void)g_string_append_len(text, block, (gssize)n);
    }
    if (ferror(f)) {
        rc = err_set(err, RC_IO, "cannot read '%s': %s", path, strerror(errno));
    } else if (text->len > FILE_MAX) {
        rc = err_set(err, RC_BAD_INPUT, "cannot read '%s': the file is larger than 16 MiB", path);
    }
    (void)fclose(f);
    return rc;
}

int conf_text_parse_file(const char *path, conf_line_fn *on_setting, void *ctx, struct err *err)
{
    g_autoptr(GString) text = g_string_new("");
    int rc = read_file(path, text, err);
    bool appended, last = rc != 0;
    char *at;

    appended = rc == 0 && utf16_text_has_appended_ascii(text);
    appended = (rc == 0 && convert_utf16_or_utf32_to_utf8(text) != NULL) || appended;
    at = text->str;
    for (unsigned number = 1; !last; number++) {
        struct conf_line line = {.number = number};
        struct err one = ERR_INIT;
        char *start = at, *end;

        while (at < text->str + text->len && line_ending_length(at) == 0) {
            at++;
        }
        end = at;
        last = line_ending_length(at) == 0;
        at += line_ending_length(at);
        *end = '\0';
        if (start + strlen(start) != end || (last && appended)) {
            (void)err_set(&one, RC_BAD_INPUT,
                          "the line contains %s, so the file is damaged or mixes encodings",
                          last && appended ? "invalid UTF-16 or UTF-32" : "a NUL byte");
            err_hint(&one, "open the file in an editor, check its settings, and save it as UTF-8");
        } else if (parse_setting_line(start, &line, &one) == 0 && line.key != NULL) {
            (void)on_setting(ctx, &line, &one);
        }
        if (rc == 0 && one.rc != 0) {
            *err = one;
            err_wrap(err, "%s, line %u", path, number);
            rc = one.rc;
        }
    }
    return rc;
}
