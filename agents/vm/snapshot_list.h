/*
 * snapshot_list.h - the format of the file on a VM's volume that holds libvirt's snapshot and checkpoint
 * metadata.
 *
 * The snapshot data is in the VM's images. libvirt needs the metadata to find it, but discards the
 * metadata when a transient domain stops. snapshots.h restores it from this file.
 */
#ifndef CLUSTERD_AGENTS_SNAPSHOT_LIST_H
#define CLUSTERD_AGENTS_SNAPSHOT_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/err.h"

#define SNAPSHOT_FILE_MAX (64u << 20) /* bytes; one item takes a few KiB */
#define SNAPSHOT_LIST_MAX 4096

enum snapshot_kind { KIND_SNAPSHOT, KIND_CHECKPOINT, SNAPSHOT_KINDS };

struct snapshot_list_item {
    enum snapshot_kind kind;
    bool current; /* libvirt's current snapshot */
    bool refused; /* libvirt rejected it; kept for a later retry */
    bool in_ceph; /* stored in the RBD images instead (rbd_snapshots.h); never serialized */
    char *name;   /* owned */
    char *xml;    /* owned; libvirt's XML, as used to redefine the item */
};

/* A list of snapshots and checkpoints, with parents before their children. */
struct snapshot_list {
    struct snapshot_list_item *item; /* owned */
    size_t n;
};

void snapshot_list_init(struct snapshot_list *k);
void snapshot_list_fini(struct snapshot_list *k);
/* Appends an item with copies of name and xml, and no flags. Returns NULL if out of memory, or if the list
 * has SNAPSHOT_LIST_MAX items. */
struct snapshot_list_item *snapshot_list_add(struct snapshot_list *k, enum snapshot_kind kind,
                                             const char *name, const char *xml);
/* Returns the item with this kind and name, or NULL. */
struct snapshot_list_item *snapshot_list_find(const struct snapshot_list *k, enum snapshot_kind kind,
                                              const char *name);
void snapshot_list_remove(struct snapshot_list *k, struct snapshot_list_item *item);

void snapshot_list_serialize(const struct snapshot_list *k, struct buf *out);
/* Parses arbitrary bytes. On RC_OK, k is a valid list; on RC_CORRUPT or RC_NO_MEMORY, it is empty. */
int snapshot_list_parse(const void *data, size_t len, struct snapshot_list *k, struct err *e);

#endif
