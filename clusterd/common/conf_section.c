#include "common/conf_section.h"

#include "common/rc.h"

#include <stdio.h>
#include <string.h>

static bool is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static const char *skip_blanks(const char *s, const char *end)
{
    while (s < end && is_blank(*s)) {
        s++;
    }
    return s;
}

const char *section_line_end(const char *line)
{
    const char *newline = strchr(line, '\n');

    return newline != NULL ? newline + 1 : line + strlen(line);
}

bool section_is_opened_by_line(const char *line, const char *end, const char *section_name)
{
    size_t len = section_name != NULL ? strlen(section_name) : 0;

    line = skip_blanks(line, end);
    if (section_name == NULL) {
        return line < end && *line != '#' && memchr(line, '{', (size_t)(end - line)) != NULL;
    }
    if ((size_t)(end - line) < len || memcmp(line, section_name, len) != 0) {
        return false;
    }
    line = skip_blanks(line + len, end);
    return line < end && *line == '{';
}

bool section_is_closed_by_line(const char *line, const char *end)
{
    line = skip_blanks(line, end);
    return line < end && *line == '}';
}

bool section_parse_key_value(const char *line, const char *end, const char *key, char *out, size_t size)
{
    size_t len = strlen(key);

    line = skip_blanks(line, end);
    if ((size_t)(end - line) <= len || memcmp(line, key, len) != 0 || line[len] != ':') {
        return false;
    }
    line = skip_blanks(line + len + 1, end);
    while (end > line && is_blank(end[-1])) {
        end--;
    }
    (void)snprintf(out, size, "%.*s", (int)(end - line), line);
    return true;
}

int section_edit_each_line(const char *text, section_line_fn *edit_line, void *ctx, const struct buf *out,
                           struct err *err)
{
    unsigned depth = 0;
    bool balanced = true;

    while (*text != '\0' && balanced) {
        const char *next = section_line_end(text);
        bool closes = section_is_closed_by_line(text, next);

        balanced = !closes || depth != 0;
        if (balanced) {
            edit_line(ctx, text, next, depth);
            depth = closes ? depth - 1 : depth + section_is_opened_by_line(text, next, NULL);
        }
        text = next;
    }
    if (out->failed) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    return balanced && depth == 0 ? 0 : err_set(err, RC_BAD_INPUT, "the file has unbalanced braces");
}
