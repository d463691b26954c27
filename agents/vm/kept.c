#include "vm/kept.h"

#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "common/rc.h"

#define MAGIC   "clusterd-snapshots 1\n" /* readable, for anyone who inspects the file */
#define CURRENT 1u
#define REFUSED 2u

void kept_init(struct kept *k)
{
    memset(k, 0, sizeof *k);
}

static void drop(struct kept_item *item)
{
    free(item->name);
    free(item->xml);
}

void kept_fini(struct kept *k)
{
    for (size_t i = 0; i < k->n; i++) {
        drop(&k->item[i]);
    }
    free(k->item);
    kept_init(k);
}

/* Appends an item. Takes ownership of name and xml, even on failure. */
static struct kept_item *add(struct kept *k, enum kept_kind kind, char *name, char *xml)
{
    struct kept_item item = {.kind = kind, .name = name, .xml = xml}, *more = k->item;

    if (k->n % 64 == 0 && k->n < KEPT_MAX) {
        more = realloc(k->item, (k->n + 64) * sizeof *more);
        k->item = more ? more : k->item;
    }
    if (!name || !xml || !more || k->n == KEPT_MAX) {
        drop(&item);
        return NULL;
    }
    k->item[k->n] = item;
    return &k->item[k->n++];
}

struct kept_item *kept_add(struct kept *k, enum kept_kind kind, const char *name, const char *xml)
{
    return add(k, kind, strdup(name), strdup(xml));
}

struct kept_item *kept_find(const struct kept *k, enum kept_kind kind, const char *name)
{
    for (size_t i = 0; i < k->n; i++) {
        if (k->item[i].kind == kind && strcmp(k->item[i].name, name) == 0) {
            return &k->item[i];
        }
    }
    return NULL;
}

void kept_remove(struct kept *k, struct kept_item *item)
{
    size_t at = (size_t)(item - k->item);

    drop(item);
    memmove(item, item + 1, (k->n - at - 1) * sizeof *item);
    k->n--;
}

/* The file starts with a hash of the rest, so that a torn write or an edit is detected. */
void kept_format(const struct kept *k, struct buf *out)
{
    static const size_t head = sizeof MAGIC - 1 + 32;
    const struct hash none = {0, 0};
    char hex[33];

    buf_reset(out);
    buf_raw(out, MAGIC "00000000000000000000000000000000", head);
    buf_u32(out, (uint32_t)k->n);
    for (size_t i = 0; i < k->n; i++) {
        const struct kept_item *item = &k->item[i];

        buf_u8(out, (uint8_t)item->kind);
        buf_u8(out, (uint8_t)((item->current ? CURRENT : 0) | (item->refused ? REFUSED : 0)));
        buf_str(out, item->name);
        buf_str(out, item->xml);
    }
    if (!out->failed) {
        hash_hex(hash_bytes(none, out->data + head, out->len - head), hex);
        memcpy(out->data + head - 32, hex, 32);
    }
}

static bool take_item(struct rd *r, struct kept *k)
{
    unsigned kind = rd_u8(r), flags = rd_u8(r);
    char *name = rd_strdup(r, KEPT_FILE_MAX), *xml = rd_strdup(r, KEPT_FILE_MAX);
    struct kept_item *item = add(k, (enum kept_kind)kind, name, xml);

    if (!item) {
        return false;
    }
    item->current = (flags & CURRENT) != 0;
    item->refused = (flags & REFUSED) != 0;
    return kind < KEPT_KINDS && flags <= (CURRENT | REFUSED);
}

int kept_parse(const void *data, size_t len, struct kept *k, struct err *e)
{
    static const size_t head = sizeof MAGIC - 1 + 32;
    const char *text = data;
    const struct hash none = {0, 0};
    bool good = len > head && memcmp(text, MAGIC, sizeof MAGIC - 1) == 0;
    char hex[33];
    struct rd r;

    kept_init(k);
    if (good) {
        hash_hex(hash_bytes(none, text + head, len - head), hex);
        good = memcmp(text + head - 32, hex, 32) == 0;
    }
    if (good) {
        rd_init(&r, text + head, len - head);
        for (uint32_t n = rd_u32(&r); good && n > 0; n--) {
            good = take_item(&r, k);
        }
        good = good && rd_done(&r);
    }
    if (!good) {
        kept_fini(k);
        return err_set(e, RC_CORRUPT, "the file is damaged or has an unsupported version");
    }
    return RC_OK;
}
