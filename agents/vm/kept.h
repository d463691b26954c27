/*
 * kept.h - the file beside a VM's disks that has what libvirt knew of its snapshots and checkpoints.
 *
 * Their data are in the VM's images. libvirt's description of them, without which it finds none, ends with
 * each life of a transient domain; snapshots.h gives it back.
 */
#ifndef CLUSTERD_AGENTS_KEPT_H
#define CLUSTERD_AGENTS_KEPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/err.h"

#define KEPT_FILE_MAX (64u << 20) /* bytes; a description has some KiB */
#define KEPT_MAX      4096

enum kept_kind { KEPT_SNAPSHOT, KEPT_CHECKPOINT, KEPT_KINDS };

struct kept_item {
    enum kept_kind kind;
    bool current; /* the snapshot that the next one will be based on */
    bool refused; /* libvirt did not take it back: it is not there, and not forgotten either */
    char *name;   /* owned */
    char *xml;    /* owned; libvirt's own text, as it takes it back */
};

/* Parents stand before their children. */
struct kept {
    struct kept_item *item; /* owned */
    size_t n;
};

void kept_init(struct kept *k);
void kept_fini(struct kept *k);
/* Adds one (copied) at the end, with no flag. NULL: out of memory, or more than KEPT_MAX. */
struct kept_item *kept_add(struct kept *k, enum kept_kind kind, const char *name, const char *xml);
/* The one of that name, or NULL. */
struct kept_item *kept_find(const struct kept *k, enum kept_kind kind, const char *name);
void kept_remove(struct kept *k, struct kept_item *item);

void kept_format(const struct kept *k, struct buf *out);
/* Whatever the bytes are, the result is a valid list, or empty with RC_CORRUPT or RC_NO_MEMORY. */
int kept_parse(const void *data, size_t len, struct kept *k, struct err *e);

#endif
