#include "common/xml_scan.h"

#include <string.h>

#define SPACE " \t\r\n"

static bool skip_prefix(struct xml_scan *s, const char *prefix)
{
    bool found = strncmp(s->at, prefix, strlen(prefix)) == 0;

    s->at += found ? strlen(prefix) : 0;
    return found;
}

/* Takes the text up to `end` as the value, and continues behind `end`. */
static void read_until(struct xml_scan *s, const char *end)
{
    const char *found = strstr(s->at, end);

    s->value = s->at;
    s->length = found != NULL ? (size_t)(found - s->at) : strlen(s->at);
    s->at += s->length;
    (void)skip_prefix(s, end);
}

/* Reads a name, and appends it to the path. Returns false if it does not fit. */
static bool read_name(struct xml_scan *s, char separator)
{
    size_t used = strlen(s->path), length = strcspn(s->at, SPACE "=/>");
    bool fits = s->skipped == 0 && used + length + 2 <= sizeof s->path;

    if (fits) {
        s->path[used] = separator;
        memcpy(s->path + used + 1, s->at, length);
        s->path[used + 1 + length] = '\0';
    }
    s->at += length;
    return fits;
}

static void close_element(struct xml_scan *s)
{
    char *slash = strrchr(s->path, '/');

    if (s->skipped > 0) {
        s->skipped--;
    } else if (slash != NULL) {
        *slash = '\0';
    }
}

/* This function and the next return true if they have read an item. */
static bool read_inside_tag(struct xml_scan *s)
{
    bool fits;

    s->at += strspn(s->at, SPACE);
    if (skip_prefix(s, "/")) {
        close_element(s);
        return false;
    }
    if (skip_prefix(s, ">")) {
        s->in_tag = false;
        return false;
    }
    fits = read_name(s, '@');
    s->at += strspn(s->at, SPACE "=");
    if (skip_prefix(s, "'")) {
        read_until(s, "'");
    } else {
        (void)skip_prefix(s, "\"");
        read_until(s, "\"");
    }
    return fits;
}

static bool read_content(struct xml_scan *s)
{
    if (*s->at != '<') {
        s->value = s->at;
        s->length = strcspn(s->at, "<");
        s->at += s->length;
        return s->skipped == 0 && strspn(s->value, SPACE) < s->length;
    }
    if (skip_prefix(s, "<![CDATA[")) {
        read_until(s, "]]>");
        return s->skipped == 0;
    }
    if (skip_prefix(s, "<!--")) {
        read_until(s, "-->");
    } else if (skip_prefix(s, "<?")) {
        read_until(s, "?>");
    } else if (skip_prefix(s, "<!")) {
        read_until(s, ">");
    } else if (skip_prefix(s, "</")) {
        read_until(s, ">");
        close_element(s);
    } else {
        s->value = ++s->at;
        s->length = 0;
        s->in_tag = true;
        s->skipped += !read_name(s, '/');
        return s->skipped == 0;
    }
    return false;
}

bool xml_scan_next(struct xml_scan *scan)
{
    scan->path[strcspn(scan->path, "@")] = '\0';
    while (scan->at != NULL && *scan->at != '\0') {
        if (scan->in_tag ? read_inside_tag(scan) : read_content(scan)) {
            return true;
        }
    }
    return false;
}

bool xml_scan_has(const char *xml, const char *path, const char *value)
{
    for (struct xml_scan s = {.at = xml}; xml_scan_next(&s);) {
        if (strcmp(s.path, path) == 0 &&
            (value == NULL || (s.length == strlen(value) && memcmp(s.value, value, s.length) == 0))) {
            return true;
        }
    }
    return false;
}
