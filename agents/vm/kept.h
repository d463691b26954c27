/*
 * kept.h - the format of the file on a VM's volume that holds libvirt's snapshot and checkpoint metadata.
 *
 * The snapshot data is in the VM's images. libvirt needs the metadata to find it, but discards the
 * metadata when a transient domain stops. snapshots.h restores it from this file.
 */
#ifndef CLUSTERD_AGENTS_KEPT_H
#define CLUSTERD_AGENTS_KEPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/err.h"

#define KEPT_FILE_MAX (64u << 20) /* bytes; one item takes a few KiB */
#define KEPT_MAX      4096

enum kept_kind { KEPT_SNAPSHOT, KEPT_CHECKPOINT, KEPT_KINDS };

struct kept_item {
    enum kept_kind kind;
    bool current; /* libvirt's current snapshot */
    bool refused; /* libvirt rejected it; kept for a later retry */
    char *name;   /* owned */
    char *xml;    /* owned; libvirt's XML, as used to redefine the item */
};

/* A list of snapshots and checkpoints, with parents before their children. */
struct kept {
    struct kept_item *item; /* owned */
    size_t n;
};

void kept_init(struct kept *k);
void kept_fini(struct kept *k);
/* Appends an item with copies of name and xml, and no flags. Returns NULL if out of memory, or if the list
 * has KEPT_MAX items. */
struct kept_item *kept_add(struct kept *k, enum kept_kind kind, const char *name, const char *xml);
/* Returns the item with this kind and name, or NULL. */
struct kept_item *kept_find(const struct kept *k, enum kept_kind kind, const char *name);
void kept_remove(struct kept *k, struct kept_item *item);

void kept_format(const struct kept *k, struct buf *out);
/* Parses arbitrary bytes. On RC_OK, k is a valid list; on RC_CORRUPT or RC_NO_MEMORY, it is empty. */
int kept_parse(const void *data, size_t len, struct kept *k, struct err *e);

#endif
