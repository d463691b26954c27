#include "vm/snapshot_list.h"

#include <stdlib.h>
#include <string.h>

#include "common/hash.h"
#include "common/rc.h"

#define MAGIC   "clusterd-snapshots 1\n" /* plain text, so that a person can identify the file */
#define CURRENT 1u
#define REFUSED 2u

void snapshot_list_init(struct snapshot_list *k)
{
    memset(k, 0, sizeof *k);
}

static void free_snapshot_or_checkpoint(struct snapshot_list_item *item)
{
    free(item->name);
    free(item->xml);
}

void snapshot_list_fini(struct snapshot_list *k)
{
    for (size_t i = 0; i < k->n; i++) {
        free_snapshot_or_checkpoint(&k->item[i]);
    }
    free(k->item);
    snapshot_list_init(k);
}

/* Appends an item. Takes ownership of name and xml, even on failure. */
static struct snapshot_list_item *
append_snapshot_or_checkpoint(struct snapshot_list *k, enum snapshot_kind kind, char *name, char *xml)
{
    struct snapshot_list_item item = {.kind = kind, .name = name, .xml = xml}, *more = k->item;

    if (k->n % 64 == 0 && k->n < SNAPSHOT_LIST_MAX) {
        more = realloc(k->item, (k->n + 64) * sizeof *more);
        k->item = more ? more : k->item;
    }
    if (!name || !xml || !more || k->n == SNAPSHOT_LIST_MAX) {
        free_snapshot_or_checkpoint(&item);
        return NULL;
    }
    k->item[k->n] = item;
    return &k->item[k->n++];
}

struct snapshot_list_item *snapshot_list_add(struct snapshot_list *k, enum snapshot_kind kind,
                                             const char *name, const char *xml)
{
    return append_snapshot_or_checkpoint(k, kind, strdup(name), strdup(xml));
}

struct snapshot_list_item *snapshot_list_find(const struct snapshot_list *k, enum snapshot_kind kind,
                                              const char *name)
{
    for (size_t i = 0; i < k->n; i++) {
        if (k->item[i].kind == kind && strcmp(k->item[i].name, name) == 0) {
            return &k->item[i];
        }
    }
    return NULL;
}

void snapshot_list_remove(struct snapshot_list *k, struct snapshot_list_item *item)
{
    size_t at = (size_t)(item - k->item);

    free_snapshot_or_checkpoint(item);
    memmove(item, item + 1, (k->n - at - 1) * sizeof *item);
    k->n--;
}

/* The file starts with a hash of the rest, so that a torn write or an edit is detected. */
void snapshot_list_serialize(const struct snapshot_list *k, struct buf *out)
{
    static const size_t head = sizeof MAGIC - 1 + 32;
    const struct hash none = {0, 0};
    char hex[33];

    buf_reset(out);
    buf_raw(out, MAGIC "00000000000000000000000000000000", head);
    buf_u32(out, (uint32_t)k->n);
    for (size_t i = 0; i < k->n; i++) {
        const struct snapshot_list_item *item = &k->item[i];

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

static bool parse_snapshot_or_checkpoint(struct rd *r, struct snapshot_list *k)
{
    unsigned kind = rd_u8(r), flags = rd_u8(r);
    char *name = rd_strdup(r, SNAPSHOT_FILE_MAX), *xml = rd_strdup(r, SNAPSHOT_FILE_MAX);
    struct snapshot_list_item *item = append_snapshot_or_checkpoint(k, (enum snapshot_kind)kind, name, xml);

    if (!item) {
        return false;
    }
    item->current = (flags & CURRENT) != 0;
    item->refused = (flags & REFUSED) != 0;
    return kind < SNAPSHOT_KINDS && flags <= (CURRENT | REFUSED);
}

int snapshot_list_parse(const void *data, size_t len, struct snapshot_list *k, struct err *e)
{
    static const size_t head = sizeof MAGIC - 1 + 32;
    const char *text = data;
    const struct hash none = {0, 0};
    bool good = len > head && memcmp(text, MAGIC, sizeof MAGIC - 1) == 0;
    char hex[33];
    struct rd r;

    snapshot_list_init(k);
    if (good) {
        hash_hex(hash_bytes(none, text + head, len - head), hex);
        good = memcmp(text + head - 32, hex, 32) == 0;
    }
    if (good) {
        rd_init(&r, text + head, len - head);
        for (uint32_t n = rd_u32(&r); good && n > 0; n--) {
            good = parse_snapshot_or_checkpoint(&r, k);
        }
        good = good && rd_done(&r);
    }
    if (!good) {
        snapshot_list_fini(k);
        return err_set(e, RC_CORRUPT, "the file is damaged or has an unsupported version");
    }
    return RC_OK;
}
