#include "host/report/part.h"

#include <glib.h>
#include <stdarg.h>
#include <string.h>
#include <zlib.h>

#include "host/report/log.h"

#define UNPACKED_MAX (256 << 20)

void part_add_item(struct part *p, struct json_object *name_or_time, struct json_object *content)
{
    struct json_object *item = json_object_new_array_ext(2);

    append_json(item, name_or_time);
    append_json(item, content);
    append_json(p->items, item);
}

void part_add_note(struct part *p, const char *fmt, ...)
{
    char text[1024];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    append_text(p->notes, text);
}

/* A long log entry is cut only after it is masked, so that no piece of a secret remains. */
static void mask_item(const struct mask *mask, struct json_object *item)
{
    struct json_object *content = json_object_array_get_idx(item, 1);
    bool is_log_entry = json_object_is_type(json_object_array_get_idx(item, 0), json_type_int);

    mask_json(mask, content);
    if (is_log_entry && json_object_get_string_len(content) > LOG_ENTRY_MAX) {
        g_autofree char *start = g_utf8_make_valid(json_object_get_string(content), LOG_ENTRY_MAX);
        g_autofree char *cut = g_strconcat(start, " [cut]", NULL);

        (void)json_object_set_string(content, cut);
    }
}

/* Returns the length of the data. */
static size_t put_compressed(struct part *p, struct json_object *result)
{
    AUTO_JSON struct json_object *whole = json_object_new_object();
    unsigned char *packed;
    g_autofree char *data = NULL;
    const char *text;
    size_t len = 0;
    uLongf packed_len;

    put_json(whole, "items", json_object_get(p->items));
    put_json(whole, "notes", json_object_get(p->notes));
    text = json_object_to_json_string_length(whole, JSON_C_TO_STRING_PLAIN, &len);
    packed_len = compressBound(len);
    packed = g_malloc(packed_len);
    if (text == NULL || compress(packed, &packed_len, (const Bytef *)text, len) != Z_OK) {
        abort(); /* out of memory */
    }
    data = g_base64_encode(packed, packed_len);
    g_free(packed);
    put_text(result, "data", data);
    put_int(result, "bytes", (int64_t)len);
    put_int(result, "items", (int64_t)list_length(p->items));
    return strlen(data);
}

void part_pack(struct part *p, size_t data_max, struct json_object *result)
{
    size_t all = list_length(p->items), n = all, len;

    for (size_t i = 0; i < all; i++) {
        mask_item(p->known.mask, json_object_array_get_idx(p->items, i));
    }
    mask_json(p->known.mask, p->notes);
    while ((len = put_compressed(p, result)) > data_max && n > 0) {
        size_t kept = n * data_max / len * 9 / 10;

        kept = MIN(MAX(kept, n / 2), n - 1); /* the items may differ greatly in size */
        if (n == all) {
            part_add_note(p, "the first entries or files are left out, because of the size limit");
        }
        (void)json_object_array_del_idx(p->items, 0, n - kept);
        n = kept;
    }
}

struct json_object *part_unpack(struct json_object *packed)
{
    int64_t bytes = json_object_get_int64(get_json(packed, "bytes"));
    g_autofree unsigned char *data = NULL;
    struct json_object *part;
    char *text;
    uLongf len = (uLongf)bytes;
    gsize data_len = 0;

    if (get_typed(packed, "data", json_type_string) == NULL || bytes <= 0 || bytes > UNPACKED_MAX) {
        return NULL;
    }
    data = g_base64_decode(get_text(packed, "data"), &data_len);
    text = g_malloc0(len + 1);
    part = uncompress((Bytef *)text, &len, data, data_len) == Z_OK ? json_tokener_parse(text) : NULL;
    g_free(text);
    return part;
}
