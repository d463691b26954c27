/* capture_read.c - reads what a capture offers through QEMU's socket. */
#include "replica/capture_impl.h"

#include <libnbd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>

#include "common/rc.h"
#include "volume/volume.h"

#define ASK_MAX  0xffff0000u /* of an NBD question, in whole blocks */
#define READ_MAX (1u << 20)
#define LOOK_MS  50
#define EXTENTS  4096

struct extent {
    uint64_t offset, len;
    uint32_t flags;
};

struct reading {
    struct capture *c;
    capture_take *take;
    void *ctx;
    struct nbd_handle *nbd;
    const char *disk;
    uint64_t size;
    uint64_t done; /* so far it is read */
    uint8_t *data; /* READ_MAX bytes */
    struct extent extent[EXTENTS];
    size_t extents;
    long looked_ms;
};

static int fail(const struct reading *r, struct err *e)
{
    return err_set(e, RC_FAILED, "cannot read disk %s from QEMU: %s", r->disk, nbd_get_error());
}

static int connect_disk(struct reading *r, const struct mark_disk *d, struct err *e)
{
    char name[64], mark[80], context[120] = LIBNBD_CONTEXT_BASE_ALLOCATION;

    r->disk = d->name;
    r->size = d->size;
    (void)snprintf(name, sizeof name, CAPTURE_PREFIX "%s", d->name);
    if (r->c->since > 0) {
        mark_name(mark, r->c->since, d);
        (void)snprintf(context, sizeof context, "qemu:dirty-bitmap:%s", mark);
    }
    r->nbd = nbd_create();
    if (r->nbd == NULL || nbd_set_export_name(r->nbd, name) < 0 ||
        nbd_add_meta_context(r->nbd, context) < 0 || nbd_connect_unix(r->nbd, r->c->socket) < 0) {
        return fail(r, e);
    }
    /* Without it everything would pass for clean. */
    return nbd_can_meta_context(r->nbd, context) == 1
               ? RC_OK
               : err_set(e, RC_FAILED, "QEMU does not tell what has changed on disk %s", d->name);
}

static int heard(void *arg, const char *context, uint64_t offset, uint32_t *entries, size_t n, int *error)
{
    struct reading *r = arg;

    (void)context;
    (void)error;
    for (size_t i = 0; i + 1 < n && r->extents < EXTENTS; i += 2) {
        r->extent[r->extents++] = (struct extent){offset, entries[i], entries[i + 1]};
        offset += entries[i];
    }
    return 0;
}

/* Whoever wants to move the VM, and whoever writes to the volume, comes first. */
static int look_around(struct reading *r, struct err *e)
{
    struct timespec now;
    struct statvfs fs;
    long ms;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    ms = now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (ms - r->looked_ms < LOOK_MS) {
        return RC_OK;
    }
    r->looked_ms = ms;
    if (r->c->moment && statvfs(r->c->folder, &fs) == 0 &&
        (uint64_t)fs.f_bavail * fs.f_frsize < VOLUME_RESERVE) {
        (void)err_set(e, RC_IO, "the volume of '%s' is full", r->c->folder);
        err_hint(e, "make room there: the next cycle has all changes");
        return RC_IO;
    }
    return capture_check_moves(r->c, e);
}

/* A piece that is not taken is where another capture goes on. */
static int give(const struct reading *r, unsigned disk, uint64_t at, const void *data, uint64_t len,
                struct err *e)
{
    int rc;

    r->c->disk = disk;
    r->c->offset = at;
    rc = r->take(r->ctx, disk, at, data, len, e);
    r->c->offset += rc == RC_OK ? len : 0;
    return rc;
}

static int read_data(struct reading *r, unsigned disk, uint64_t at, uint64_t end, struct err *e)
{
    int rc = RC_OK;

    while (at < end && rc == RC_OK) {
        size_t n = end - at < READ_MAX ? (size_t)(end - at) : READ_MAX;

        if (nbd_pread(r->nbd, r->data, n, at, 0) < 0) {
            return fail(r, e);
        }
        for (size_t i = 0; i < n && rc == RC_OK; i += DELTA_BLOCK) {
            rc = give(r, disk, at + i, r->data + i, n - i < DELTA_BLOCK ? n - i : DELTA_BLOCK, e);
        }
        at += n;
        rc = rc == RC_OK ? look_around(r, e) : rc;
    }
    return rc;
}

static int give_zeros(const struct reading *r, unsigned disk, uint64_t at, uint64_t end, struct err *e)
{
    int rc = RC_OK;

    while (at < end && rc == RC_OK) {
        uint64_t next = (at / CAPTURE_ZEROS + 1) * CAPTURE_ZEROS;

        next = next < end ? next : end;
        rc = give(r, disk, at, NULL, next - at, e);
        at = next;
    }
    return rc;
}

/* [r->done, end) by whole blocks, of which one is empty only if all of it is. */
static int read_part(struct reading *r, unsigned disk, uint64_t end, bool zeros, struct err *e)
{
    uint64_t from = r->done, over = end % DELTA_BLOCK;

    if (end < r->size && over > 0) {
        end += zeros ? -over : DELTA_BLOCK - over;
    }
    end = end < r->size ? end : r->size;
    if (end <= from) {
        return RC_OK;
    }
    r->done = end;
    return zeros ? give_zeros(r, disk, from, end, e) : read_data(r, disk, from, end, e);
}

static int read_extent(struct reading *r, unsigned disk, const struct extent *x, struct err *e)
{
    uint64_t end = x->offset + x->len;

    if (r->c->since == 0) {
        return read_part(r, disk, end, (x->flags & LIBNBD_STATE_ZERO) != 0, e);
    }
    if ((x->flags & 1) == 0) { /* else it was written */
        r->done = end;
        return RC_OK;
    }
    return read_part(r, disk, end, false, e);
}

static int read_disk(struct reading *r, unsigned disk, struct err *e)
{
    int rc = RC_OK;

    r->done = disk == r->c->disk ? r->c->offset : 0;
    for (uint64_t at = r->done; at < r->size && rc == RC_OK;) {
        uint64_t ask = r->size - at < ASK_MAX ? r->size - at : ASK_MAX;
        nbd_extent_callback hear = {.callback = heard, .user_data = r};

        r->extents = 0;
        if (nbd_block_status(r->nbd, ask, at, hear, 0) < 0 || r->extents == 0) {
            return fail(r, e);
        }
        for (size_t i = 0; i < r->extents && rc == RC_OK; i++) {
            rc = read_extent(r, disk, &r->extent[i], e);
            at = r->extent[i].offset + r->extent[i].len;
        }
    }
    return rc;
}

int capture_read(struct capture *c, capture_take *take, void *ctx, struct err *e)
{
    struct reading *r = calloc(1, sizeof *r);
    int rc = RC_OK;

    if (r == NULL || (r->data = malloc(READ_MAX)) == NULL) {
        free(r);
        return err_set(e, RC_NO_MEMORY, "there is no memory left");
    }
    r->c = c;
    r->take = take;
    r->ctx = ctx;
    for (unsigned i = c->disk; i < c->disks->disks && rc == RC_OK; i++) {
        rc = connect_disk(r, &c->disks->disk[i], e);
        rc = rc == RC_OK ? read_disk(r, i, e) : rc;
        if (r->nbd != NULL) {
            (void)nbd_shutdown(r->nbd, 0); /* else QEMU's log has a line of each */
        }
        nbd_close(r->nbd);
    }
    free(r->data);
    free(r);
    return rc;
}
