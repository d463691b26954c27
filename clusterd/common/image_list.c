#include "common/image_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *const kinds[IMAGE_KINDS] = {
    [IMAGE_DISK] = "disk",          [IMAGE_BACKING] = "backing", [IMAGE_LOST] = "lost",
    [IMAGE_OVERLAY] = "overlay",    [IMAGE_KNOWN] = "known",     [IMAGE_OTHER] = "other",
    [IMAGE_SKIP] = "skip",          [IMAGE_VM] = "vm",           [IMAGE_LEFT] = "left",
    [IMAGE_SUCCESSOR] = "successor"};

static int hex_digit_value(char c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/* Decodes a field with %XX escapes into `out`, and leaves *at at the separator that ends it. */
static bool read_percent_encoded_text(const char **at, char *out, size_t size)
{
    size_t n = 0;

    for (; **at != '\0' && strchr(",;\n", **at) == NULL; (*at)++) {
        int c = (unsigned char)**at;

        if (c == '%') {
            if (hex_digit_value((*at)[1]) < 0 || hex_digit_value((*at)[2]) < 0) {
                return false;
            }
            c = hex_digit_value((*at)[1]) * 16 + hex_digit_value((*at)[2]);
            *at += 2;
        }
        if (c == 0 || n + 1 >= size) {
            return false;
        }
        out[n++] = (char)c;
    }
    out[n] = '\0';
    return true;
}

static bool read_comma_terminated_field(const char **at, char *out, size_t size)
{
    return read_percent_encoded_text(at, out, size) && **at == ',' && *(*at)++ == ',';
}

static bool read_number_field(const char **at, uint64_t *out)
{
    char text[24];

    *out = 0;
    if (!read_comma_terminated_field(at, text, sizeof text)) {
        return false;
    }
    for (const char *c = text; *c != '\0'; c++) {
        if (*c < '0' || *c > '9' || *out > (UINT64_MAX - (uint64_t)(*c - '0')) / 10) {
            return false;
        }
        *out = *out * 10 + (uint64_t)(*c - '0');
    }
    return true;
}

bool image_list_parse_next_entry(const char **at, struct image_entry *out)
{
    const char *p = *at;
    unsigned kind = 0;
    char word[16];

    if (p == NULL || !read_comma_terminated_field(&p, word, sizeof word) ||
        !read_comma_terminated_field(&p, out->target, sizeof out->target)) {
        return false;
    }
    if (!read_number_field(&p, &out->inode) || !read_number_field(&p, &out->mtime_ns)) {
        return false;
    }
    if (!read_percent_encoded_text(&p, out->path, sizeof out->path) || *p == ',' || out->path[0] == '\0') {
        return false;
    }
    while (kind < IMAGE_KINDS && strcmp(word, kinds[kind]) != 0) {
        kind++;
    }
    if (kind == IMAGE_KINDS) {
        return false;
    }
    out->kind = (enum image_kind)kind;
    *at = p + strspn(p, ";\n");
    return true;
}

enum image_kind image_list_kind_of(const char *list, const char *path)
{
    struct image_entry entry;

    while (image_list_parse_next_entry(&list, &entry)) {
        if (strcmp(entry.path, path) == 0) {
            return entry.kind;
        }
    }
    return IMAGE_KINDS;
}

bool image_list_is_valid(const char *text)
{
    struct image_entry entry;

    while (image_list_parse_next_entry(&text, &entry)) {
    }
    return text == NULL || *text == '\0';
}

static void append_percent_encoded_text(struct buf *b, const char *text)
{
    while (*text != '\0') {
        size_t plain = 0;
        char code[4];

        for (char c; (c = text[plain]) >= ' ' && c <= '~' && c != ',' && c != ';' && c != '%';) {
            plain++;
        }
        buf_raw(b, text, plain);
        text += plain;
        if (*text != '\0') {
            buf_raw(b, code, (size_t)snprintf(code, sizeof code, "%%%02X", (unsigned char)*text++));
        }
    }
}

static void append_entry(struct buf *b, enum image_kind kind, const char *target, const char *numbers,
                         const char *path)
{
    append_percent_encoded_text(b, kinds[kind]);
    buf_u8(b, ',');
    append_percent_encoded_text(b, target);
    buf_raw(b, numbers, strlen(numbers));
    append_percent_encoded_text(b, path);
    buf_raw(b, ";", 2);
    b->len -= b->failed ? 0 : 1;
}

void image_list_add(struct buf *b, const struct image_entry *entry)
{
    char numbers[48];

    (void)snprintf(numbers, sizeof numbers, ",%" PRIu64 ",%" PRIu64 ",", entry->inode, entry->mtime_ns);
    append_entry(b, entry->kind, entry->target, numbers, entry->path);
}

void image_list_add_path(struct buf *b, enum image_kind kind, const char *path)
{
    char limited[IMAGE_PATH_SIZE];
    size_t len = strnlen(path, sizeof limited - 1);

    memcpy(limited, path, len);
    limited[len] = '\0';
    append_entry(b, kind, "", ",0,0,", limited);
}

const char *image_list_text(const struct buf *b)
{
    return b->len > 0 && !b->failed ? (const char *)b->data : "";
}

bool image_error_needs_confirmation(const char *reason)
{
    size_t len = strlen(reason), rule = strlen(IMAGE_RULE);

    return len > rule && strcmp(reason + len - rule, IMAGE_RULE) == 0;
}
