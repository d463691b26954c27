#include "adapters/conf_text.h"

#include "common/cleanup.h"
#include "common/file_io.h"
#include "common/rc.h"

#include <errno.h>
#include <fcntl.h>
#include <glib.h>
#include <string.h>

#define FILE_MAX (16u << 20)
#define BLANKS   " \t"

/* ---- characters; debian/clusterd.preinst makes the same checks, and tests/packaging/preinst compares them
 * ---- */

/* These checks include comments, in which an editor would show a setting that is not read. */
static int check_whole_line(const char *text, size_t length, struct err *err)
{
    static const char *const other_endings[] = {"\r", "\u2028", "\u2029", "\xc2\x85"};

    if (strlen(text) != length) {
        (void)err_set(err, RC_BAD_INPUT,
                      "the line contains a NUL byte, so the file is UTF-16, UTF-32 or damaged");
        err_hint(err, "save the file as UTF-8, and check its settings");
        return RC_BAD_INPUT;
    }
    for (size_t i = 0; i < G_N_ELEMENTS(other_endings); i++) {
        if (strstr(text, other_endings[i]) != NULL) {
            (void)err_set(err, RC_BAD_INPUT, "the line ending U+%04X is neither LF nor CRLF",
                          g_utf8_get_char(other_endings[i]));
            err_hint(err, "save the file with LF or CRLF line endings");
            return RC_BAD_INPUT;
        }
    }
    return 0;
}

/* Refuses characters that would silently become part of a path or URI. `text` has no comment. */
static int check_setting_characters(char *text, struct err *err)
{
    if (!g_utf8_validate(text, -1, NULL)) {
        (void)err_set(err, RC_BAD_INPUT, "the line is not valid UTF-8");
        err_hint(err, "save the file as UTF-8, and check its settings");
        return RC_BAD_INPUT;
    }
    for (unsigned column = 1; *text != '\0'; text = g_utf8_next_char(text), column++) {
        gunichar c = g_utf8_get_char(text);

        if (c == '`' || c == 0xab || c == 0xbb || (c >= 0x2018 && c <= 0x201f)) {
            (void)err_set(err, RC_BAD_INPUT, "column %u has the typographic quote U+%04X", column, c);
            err_hint(err, "replace it with \" or '");
            return RC_BAD_INPUT;
        }
        if (c != ' ' && c != '\t' &&
            (g_unichar_iscntrl(c) || g_unichar_isspace(c) || g_unichar_type(c) == G_UNICODE_FORMAT)) {
            (void)err_set(err, RC_BAD_INPUT, "column %u has the invisible character U+%04X", column, c);
            err_hint(err, "remove it, or replace it with a plain space");
            return RC_BAD_INPUT;
        }
    }
    return 0;
}

/* ---- one line ---- */

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* Returns the start of the line's comment, or the end of the line. */
static char *find_comment(char *text)
{
    char *value = text + strcspn(text, "=#"), *closing = NULL;

    if (text[strspn(text, BLANKS)] == ';') {
        return text;
    }
    if (*value == '=') {
        value += 1 + strspn(value + 1, BLANKS);
        closing = is_quote(*value) ? strchr(value + 1, *value) : NULL;
    }
    return closing != NULL ? closing + strcspn(closing, "#;") : text + strcspn(text, "#");
}

static int parse_quoted_value(char *value, struct conf_line *line, struct err *err)
{
    char *closing = strchr(value + 1, *value);

    if (closing == NULL) {
        return err_set(err, RC_BAD_INPUT, "the value of '%.100s' has no closing quote", line->key);
    }
    if (closing[1] != '\0') {
        return err_set(err, RC_BAD_INPUT,
                       "unexpected text after the closing quote of '%.100s'; begin a comment with '#'",
                       line->key);
    }
    *closing = '\0';
    line->value = value + 1;
    line->cut = false;
    return 0;
}

/* Detects syntax from other file formats, which would otherwise become part of a path or URI. Returns a
 * description of the problem, or NULL. */
static const char *describe_unsupported_syntax(const char *value)
{
    char last = '\0';
    bool words = false;

    for (const char *at = value; *at != '\0'; last = *at++) {
        bool after_blank = g_ascii_isspace(last);

        words = words || after_blank;
        if (((after_blank || at == value) && *at == ';') ||
            (after_blank && (g_str_has_prefix(at, "//") || g_str_has_prefix(at, "/*")))) {
            return "contains a comment that does not begin with '#'";
        }
        if (*at == '=' && (words || at == value)) {
            return "contains another '=', but each setting needs its own line";
        }
    }
    if (is_quote(last)) {
        return "has a closing quote, but no opening quote";
    }
    return last == ';' || last == ',' || last == '\\' ? "has a trailing ';', ',' or '\\'" : NULL;
}

static int parse_unquoted_value(const char *value, struct conf_line *line, struct err *err)
{
    const char *why = describe_unsupported_syntax(value);

    if (why != NULL) {
        (void)err_set(err, RC_BAD_INPUT, "the value '%.100s' of '%.100s' %s", value, line->key, why);
        err_hint(err, "correct the line; if the value is intended, put it in quotes");
        return RC_BAD_INPUT;
    }
    line->value = value;
    line->cut = line->cut && *value != '\0';
    return 0;
}

/* Leaves line->key NULL if the line has no setting. */
static int parse_setting_line(char *text, struct conf_line *line, struct err *err)
{
    char *comment = find_comment(text), *value;

    line->cut = comment > text && *comment == '#' && !g_ascii_isspace(comment[-1]) && comment[1] != '\0' &&
                !g_ascii_isspace(comment[1]);
    *comment = '\0';
    if (check_setting_characters(text, err) != 0) {
        return RC_BAD_INPUT;
    }
    if (*g_strstrip(text) == '\0') {
        return 0;
    }
    if (*text == '[') {
        return err_set(err, RC_BAD_INPUT,
                       "remove the section header '%.100s': this file has no sections, and all its settings "
                       "apply to this host",
                       text);
    }
    value = strchr(text, '=');
    if (value == NULL || value == text) {
        return err_set(err, RC_BAD_INPUT, "cannot parse '%.100s': expected key = value", text);
    }
    *value++ = '\0';
    for (char *at = g_strchomp(text); *at != '\0'; at++) {
        *at = *at == '-' ? '_' : g_ascii_tolower(*at);
    }
    line->key = text;
    value += strspn(value, BLANKS);
    return is_quote(*value) ? parse_quoted_value(value, line, err) : parse_unquoted_value(value, line, err);
}

/* ---- the file ---- */

static int read_file(const char *path, struct buf *text, struct err *err)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);

    if (fd < 0 || !file_read_bounded(fd, FILE_MAX, text)) {
        return err_set(err, fd < 0 ? RC_BAD_INPUT : RC_IO, "cannot read '%s': %s", path, strerror(errno));
    }
    if (text->len > FILE_MAX) {
        return err_set(err, RC_BAD_INPUT, "cannot read '%s': the file is larger than 16 MiB", path);
    }
    return 0;
}

int conf_text_parse_file(const char *path, conf_line_fn *on_setting, void *ctx, struct err *err)
{
    CLEANUP(buf_fini) struct buf text = BUF_INIT;
    int rc = read_file(path, &text, err);
    char *at = (char *)text.data, *text_end;

    if (rc != 0) {
        return rc;
    }
    text_end = at + text.len;
    at += g_str_has_prefix(at, "\ufeff") ? strlen("\ufeff") : 0;
    for (unsigned number = 1; at < text_end; number++) {
        struct conf_line line = {.number = number};
        struct err one = ERR_INIT;
        char *start = at, *newline = memchr(at, '\n', (size_t)(text_end - at));
        size_t length = (size_t)((newline != NULL ? newline : text_end) - start);

        at += length + 1;
        length -= length > 0 && start[length - 1] == '\r';
        start[length] = '\0';
        if (check_whole_line(start, length, &one) == 0 && parse_setting_line(start, &line, &one) == 0 &&
            line.key != NULL) {
            (void)on_setting(ctx, &line, &one);
        }
        if (rc == 0 && one.rc != 0) {
            rc = err_set(err, one.rc, "%s, line %u: %s", path, number, one.msg);
            err_hint(err, "%s", one.hint);
        }
    }
    return rc;
}
