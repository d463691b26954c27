/* field.c - encodes and decodes single fields of the cluster state. */
#include "core/codec/codec.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

void serialize_u64(struct codec *c, uint64_t *v)
{
    if (c->w != NULL) {
        buf_u64(c->w, *v);
    } else {
        *v = rd_u64(c->r);
    }
}

void serialize_i64(struct codec *c, int64_t *v)
{
    uint64_t u = (uint64_t)*v;

    serialize_u64(c, &u);
    *v = (int64_t)u;
}

void serialize_u32(struct codec *c, uint32_t *v)
{
    if (c->w != NULL) {
        buf_u32(c->w, *v);
    } else {
        *v = rd_u32(c->r);
    }
}

void serialize_bool(struct codec *c, bool *v)
{
    if (c->w != NULL) {
        buf_u8(c->w, *v);
    } else {
        unsigned u = rd_u8(c->r);
        c->r->bad |= u > 1;
        *v = u == 1;
    }
}

unsigned serialize_bounded_uint(struct codec *c, unsigned v, unsigned exclusive_limit)
{
    if (c->w != NULL) {
        buf_u32(c->w, v);
        return v;
    }
    v = rd_u32(c->r);
    if (v >= exclusive_limit) {
        c->r->bad = true;
        return 0;
    }
    return v;
}

void serialize_string(struct codec *c, char *s, size_t size)
{
    if (c->w != NULL) {
        buf_str(c->w, s);
    } else {
        memset(s, 0, size);
        rd_str(c->r, s, size);
    }
}

void serialize_heap_string(struct codec *c, char **s, size_t max)
{
    if (c->w != NULL) {
        buf_str(c->w, *s);
    } else {
        *s = rd_strdup(c->r, max);
    }
}

void serialize_node_id(struct codec *c, uint32_t *id)
{
    *id = serialize_bounded_uint(c, *id, NODES_MAX + 1);
}

void serialize_u32_since_level(struct codec *c, uint32_t *v, unsigned level)
{
    if (c->level >= level) {
        serialize_u32(c, v);
    }
}

void *codec_alloc_array(struct codec *c, size_t n, size_t size)
{
    void *p = calloc(n ? n : 1, size);

    if (p == NULL) {
        c->r->bad = true;
    }
    return p;
}

static void serialize_field(struct codec *c, const struct field *f, void *object)
{
    void *at = (char *)object + f->offset;

    switch (f->storage) {
    case STORED_NOT:
        if (f->codec != NULL) {
            f->codec(c, object);
        }
        break;
    case STORED_BOOL:
        serialize_bool(c, at);
        break;
    case STORED_32:
        if (f->range != 0) {
            *(uint32_t *)at = serialize_bounded_uint(c, *(uint32_t *)at, f->range);
        } else {
            serialize_u32(c, at);
        }
        break;
    case STORED_64:
        serialize_u64(c, at);
        break;
    case STORED_TEXT:
        serialize_string(c, at, f->size);
        break;
    }
}

/* Fast path of serialize_field() for encoding a number, a flag or an empty string. It matters because most
 * fields are of these types, and each state digest encodes all fields. Returns false for any other field,
 * or if the buffer has to grow. */
static bool encode_field_fast(struct buf *b, const struct field *f, const void *object)
{
    const void *at = (const char *)object + f->offset;
    uint64_t value = 0;
    size_t size = sizeof(uint32_t);

    if (b->failed || b->cap - b->len < sizeof value) {
        return false;
    }
    if (f->storage == STORED_64) {
        value = *(const uint64_t *)at;
        size = sizeof value;
    } else if (f->storage == STORED_32) {
        value = *(const uint32_t *)at;
    } else if (f->storage == STORED_BOOL) {
        value = *(const bool *)at;
        size = 1;
    } else if (f->storage != STORED_TEXT || *(const char *)at != '\0') {
        return false;
    }
    value = htole64(value);
    memcpy(b->data + b->len, &value, sizeof value);
    b->len += size;
    return true;
}

void c_fields(struct codec *c, const struct object_type *type, void *object)
{
    const struct field *end = type->field + type->fields;
    const unsigned level = c->level;
    struct buf *b = c->w;

    for (const struct field *f = type->field; f < end; f++) {
        if (f->level <= level && (b == NULL || !encode_field_fast(b, f, object))) {
            serialize_field(c, f, object);
        }
    }
}
