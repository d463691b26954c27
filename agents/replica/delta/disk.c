#include "replica/delta/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libnbd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "disk/image.h"
#include "disk/qemu_img.h"

#define ZERO_MAX        (1ull << 30)
#define DEPTH_QUERY_MAX (16u << 20) /* QEMU also maps this much for the other context */
#define WRITEBACK_BYTES (16u << 20)
#define SOCKET_BYTES    (2 << 20)  /* so that a write needs few context switches */
#define BEHIND_MAX      (2u << 20) /* what the socket takes without waiting */
#define DEPTH_CONTEXT   "qemu:allocation-depth"

struct disk {
    struct nbd_handle *nbd;
    char *path;
    uint64_t size;
    bool write;
    int file;        /* the image, if it is a file that is written; otherwise -1 */
    uint64_t cached; /* bytes written since writeback was last started */
    int64_t cookie;  /* of the unfinished disk_begin_write(), or 0 */
    uint8_t *behind; /* its data; BEHIND_MAX bytes */
    struct {
        int64_t cookie; /* of the unfinished disk_read_ahead(), or 0 */
        uint64_t offset;
        uint32_t len;
        uint8_t *data; /* DISK_AHEAD_MAX bytes */
    } ahead;
    /* the last extent that qemu-nbd reported */
    uint64_t from, to;
    bool zero;
    uint64_t depth_to; /* from `from` to here, the data is in one image of the backing chain: */
    uint32_t depth;    /* 1 for the top image, or 0 for none */
};

static const char *format_of(const char *image)
{
    return image != NULL && strncmp(image, "json:", strlen("json:")) == 0 ? "raw" : "qcow2";
}

static int fail_nbd(const struct disk *d, const char *failed_verb, struct err *e)
{
    int why = nbd_get_errno();

    if (why == ENOSPC) {
        (void)err_set(e, RC_IO, "cannot write '%s': the volume is full", d->path);
        err_hint(e,
                 "free some space on that volume; replication then continues, and no disk changes are lost");
        return RC_IO;
    }
    return err_set(e, RC_IO, "cannot %s '%s': %s", failed_verb, d->path, nbd_get_error());
}

/*
 * A shell command that runs qemu-nbd only if its parent is still this process, whose pid is passed as $0.
 * qemu-nbd must die with this process: if this process died before connecting, qemu-nbd would wait forever
 * and hold the lock on the images. `setpriv --pdeathsig` ensures that, and this test covers the case that
 * this process died before setpriv took effect.
 */
#define EXEC_IF_PARENT_ALIVE "[ \"$PPID\" = \"$0\" ] && exec \"$@\""

/* qemu-nbd allocates a buffer for each request. Faulting in new pages each time costs a third of its CPU
 * time. */
#define KEEP_BUFFERS "export MALLOC_MMAP_THRESHOLD_=8388608 MALLOC_TRIM_THRESHOLD_=16777216; "

/* `object` is the value of the option --object, or NULL. */
static int start_qemu_nbd(struct disk *d, const char *name, const char *format, const char *object,
                          struct err *e)
{
    static const char script[] = KEEP_BUFFERS EXEC_IF_PARENT_ALIVE;
    char us[16];
    const char *const args[] = {"setpriv",
                                "--pdeathsig",
                                "KILL",
                                "sh",
                                "-c",
                                script,
                                us,
                                "qemu-nbd",
                                "-f",
                                format,
                                "--allocation-depth",
                                d->write ? "--discard=unmap" : "--read-only",
                                name,
                                object != NULL ? "--object" : NULL,
                                object,
                                NULL};
    int64_t size;

    (void)snprintf(us, sizeof us, "%d", (int)getpid());

    d->nbd = nbd_create();
    if (d->nbd == NULL || nbd_add_meta_context(d->nbd, LIBNBD_CONTEXT_BASE_ALLOCATION) < 0 ||
        nbd_add_meta_context(d->nbd, DEPTH_CONTEXT) < 0 ||
        nbd_connect_systemd_socket_activation(d->nbd, (char **)(uintptr_t)args) < 0) {
        (void)fail_nbd(d, "open", e);
        err_hint(e,
                 "check that qemu-nbd is installed (package qemu-utils), and inspect the image: qemu-img "
                 "info --backing-chain %s",
                 d->path);
        return RC_IO;
    }
    (void)setsockopt(nbd_aio_get_fd(d->nbd), SOL_SOCKET, SO_SNDBUFFORCE, &(int){SOCKET_BYTES}, sizeof(int));
    size = nbd_get_size(d->nbd);
    d->size = size > 0 ? (uint64_t)size : 0;
    return size > 0 ? RC_OK : fail_nbd(d, "get the size of", e);
}

/* `name` is the image `path` with its options for qemu-nbd. */
static int open_image(struct disk **out, const char *path, const char *name, const char *format,
                      const char *object, bool writable, struct err *e)
{
    struct disk *d = calloc(1, sizeof *d);
    struct stat st;
    int rc;

    *out = NULL;
    if (d == NULL || (d->path = strdup(path)) == NULL) {
        free(d);
        (void)err_set(e, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    d->write = writable;
    d->file = writable && stat(path, &st) == 0 && S_ISREG(st.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    rc = start_qemu_nbd(d, name, format, object, e);
    if (rc != RC_OK) {
        d->write = false;
        (void)disk_close(d, NULL);
        return rc;
    }
    *out = d;
    return RC_OK;
}

int disk_open(struct disk **out, const char *path, bool writable, struct err *e)
{
    return disk_open_as(out, path, format_of(path), writable, e);
}

int disk_open_as(struct disk **out, const char *path, const char *format, bool writable, struct err *e)
{
    return open_image(out, path, path, format, NULL, writable, e);
}

/* qemu-img creates only files, so the header is made in memory and then copied. */
static int write_luks_header(const char *image, const struct passphrase *p, struct err *e)
{
    static uint8_t header[LUKS_HEADER_BYTES + 1];
    AUTO_CLOSE int fd = memfd_create("luks-header", MFD_CLOEXEC);
    struct disk *d = NULL;
    char path[64];

    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)getpid(), fd);
    if (luks_create_image(path, "raw", 0, p, e) != RC_OK) {
        return e->rc;
    }
    if (pread(fd, header, sizeof header, 0) != LUKS_HEADER_BYTES) {
        return err_set(e, RC_FAILED, "qemu-img has created a LUKS header of an unexpected size");
    }
    if (disk_open_as(&d, image, "raw", true, e) != RC_OK ||
        disk_write(d, 0, header, LUKS_HEADER_BYTES, e) != RC_OK) {
        (void)disk_close(d, NULL);
        return e->rc;
    }
    return disk_close(d, e);
}

int disk_create_encrypted(struct disk **out, const char *image, const char *format, uint64_t size,
                          const struct passphrase *p, struct err *e)
{
    AUTO_FREE char *name = luks_build_qemu_filename(image, format, true);
    bool is_raw = strcmp(format, "raw") == 0;
    int rc;

    *out = NULL;
    if (name == NULL) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    rc = is_raw ? write_luks_header(image, p, e) : luks_create_image(image, format, size, p, e);
    return rc != RC_OK ? rc : open_image(out, image, name, is_raw ? "luks" : format, p->object, true, e);
}

/* Otherwise the storage would be idle until the sync. */
static void start_writeback_if_due(struct disk *d, uint32_t len)
{
    d->cached += len;
    if (d->file >= 0 && d->cached >= WRITEBACK_BYTES) {
        (void)sync_file_range(d->file, 0, 0, SYNC_FILE_RANGE_WRITE);
        d->cached = 0;
    }
}

int disk_write(struct disk *d, uint64_t offset, const void *data, uint32_t len, struct err *e)
{
    start_writeback_if_due(d, len);
    return nbd_pwrite(d->nbd, data, len, offset, 0) == 0 ? RC_OK : fail_nbd(d, "write", e);
}

int disk_await_command(struct nbd_handle *nbd, int64_t cookie)
{
    int completed;

    while ((completed = nbd_aio_command_completed(nbd, (uint64_t)cookie)) == 0) {
        if (nbd_poll(nbd, -1) < 0) {
            return -1;
        }
    }
    return completed < 0 ? -1 : 0;
}

static int finish_write(struct disk *d, struct err *e)
{
    int64_t cookie = d->cookie;

    d->cookie = 0;
    return cookie == 0 || disk_await_command(d->nbd, cookie) == 0 ? RC_OK : fail_nbd(d, "write", e);
}

int disk_begin_write(struct disk *d, uint64_t offset, const void *data, uint32_t len, struct err *e)
{
    int64_t cookie;
    int rc = finish_write(d, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (len > BEHIND_MAX || (d->behind == NULL && (d->behind = malloc(BEHIND_MAX)) == NULL)) {
        return disk_write(d, offset, data, len, e);
    }
    start_writeback_if_due(d, len);
    cookie = nbd_aio_pwrite(d->nbd, memcpy(d->behind, data, len), len, offset, NBD_NULL_COMPLETION, 0);
    if (cookie < 0) {
        return fail_nbd(d, "write", e);
    }
    d->cookie = cookie;
    return RC_OK;
}

int disk_write_zeros(struct disk *d, uint64_t offset, uint64_t len, struct err *e)
{
    while (len > 0) {
        uint64_t n = len < ZERO_MAX ? len : ZERO_MAX;

        if (nbd_zero(d->nbd, n, offset, 0) < 0) {
            return fail_nbd(d, "write zeros to", e);
        }
        offset += n;
        len -= n;
    }
    return RC_OK;
}

void disk_read_ahead(struct disk *d, uint64_t offset, uint32_t len)
{
    int64_t cookie;

    if (d->write || d->ahead.cookie != 0 || len > DISK_AHEAD_MAX || offset + len > d->size ||
        (d->ahead.data == NULL && (d->ahead.data = malloc(DISK_AHEAD_MAX)) == NULL)) {
        return;
    }
    cookie = nbd_aio_pread(d->nbd, d->ahead.data, len, offset, NBD_NULL_COMPLETION, 0);
    d->ahead.cookie = cookie > 0 ? cookie : 0;
    d->ahead.offset = offset;
    d->ahead.len = len;
}

/* Ends the read ahead. Returns true if it has delivered this range. */
static bool has_read_ahead(struct disk *d, uint64_t offset, uint32_t len)
{
    int64_t cookie = d->ahead.cookie;

    d->ahead.cookie = 0;
    return cookie != 0 && disk_await_command(d->nbd, cookie) == 0 && d->ahead.offset == offset &&
           len <= d->ahead.len;
}

int disk_read(struct disk *d, uint64_t offset, void *data, uint32_t len, struct err *e)
{
    if (has_read_ahead(d, offset, len)) {
        memcpy(data, d->ahead.data, len);
        return RC_OK;
    }
    return nbd_pread(d->nbd, data, len, offset, 0) == 0 ? RC_OK : fail_nbd(d, "read", e);
}

uint64_t disk_size(const struct disk *d)
{
    return d->size;
}

/* libnbd's callback for a block status reply. Keeps only the first extent, because the next query starts
 * where it ends. */
static int on_block_status(void *arg, const char *context, uint64_t offset, uint32_t *entries, size_t n,
                           int *error)
{
    struct disk *d = arg;

    (void)error;
    if (n >= 2 && strcmp(context, DEPTH_CONTEXT) == 0) {
        d->depth_to = offset + entries[0];
        d->depth = entries[1];
    } else if (n >= 2) {
        d->from = offset;
        d->to = offset + entries[0];
        d->zero = (entries[1] & LIBNBD_STATE_ZERO) != 0;
    }
    return 0;
}

static int query_block_status(struct disk *d, uint64_t offset, uint64_t max_len, struct err *e)
{
    const nbd_extent_callback callback = {.callback = on_block_status, .user_data = d};
    uint64_t len = d->size - offset < max_len ? d->size - offset : max_len;

    d->from = d->to = d->depth_to = offset;
    if (nbd_block_status(d->nbd, len, offset, callback, LIBNBD_CMD_FLAG_REQ_ONE) < 0) {
        return fail_nbd(d, "get the allocation map of", e);
    }
    return d->to > offset ? RC_OK
                          : err_set(e, RC_IO, "qemu-nbd returned no allocation map for '%s'", d->path);
}

int disk_query_extent(struct disk *d, uint64_t offset, uint64_t *len, bool *reads_as_zeros, struct err *e)
{
    int rc = offset < d->from || offset >= d->to ? query_block_status(d, offset, ZERO_MAX, e) : RC_OK;

    *len = d->to - offset;
    *reads_as_zeros = d->zero;
    return rc;
}

bool disk_is_inherited(struct disk *d, uint64_t offset, uint32_t len)
{
    if ((offset < d->from || offset >= d->depth_to) &&
        query_block_status(d, offset, DEPTH_QUERY_MAX, NULL) != RC_OK) {
        return false;
    }
    return d->depth > 1 && offset + len <= d->depth_to;
}

bool disk_is_connected(struct disk *d)
{
    return nbd_aio_is_ready(d->nbd) == 1 && nbd_get_errno() != ESHUTDOWN;
}

int disk_sync(struct disk *d, struct err *e)
{
    int rc = finish_write(d, e);

    if (rc != RC_OK) {
        return rc;
    }
    if (nbd_flush(d->nbd, 0) < 0) {
        return fail_nbd(d, "sync", e);
    }
    /* QEMU skips the sync if it has written nothing, but a killed process may have. */
    if (d->file >= 0 && fdatasync(d->file) < 0) {
        return err_set(e, RC_IO, "cannot sync '%s': %s", d->path, strerror(errno));
    }
    return RC_OK;
}

int disk_close(struct disk *d, struct err *e)
{
    int rc = RC_OK;

    if (d == NULL) {
        return RC_OK;
    }
    if (d->write) {
        rc = disk_sync(d, e);
    }
    if (d->file >= 0) {
        (void)close(d->file);
    }
    if (d->nbd != NULL) {
        (void)has_read_ahead(d, 0, 0); /* qemu-nbd would complain that nobody reads its reply */
        (void)nbd_shutdown(d->nbd, 0);
        nbd_close(d->nbd);
    }
    free(d->behind);
    free(d->ahead.data);
    free(d->path);
    free(d);
    return rc;
}

/* ---- whole images ---- */

#define CLUSTER_BITS  16 /* 64 KiB, like DELTA_BLOCK, so writes need no read-modify-write */
#define REFCOUNT_BITS 16

/* Syncs the file explicitly, so that durability does not depend on qemu-img's cache mode. */
int image_sync(const char *path, struct err *e)
{
    AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

    return fd >= 0 && fsync(fd) == 0 ? RC_OK
                                     : err_set(e, RC_IO, "cannot sync '%s': %s", path, strerror(errno));
}

int image_create(const char *path, uint64_t size, const char *backing_file, struct err *e)
{
    struct qcow2 like = {
        .size = size, .version = 3, .cluster_bits = CLUSTER_BITS, .refcount_bits = REFCOUNT_BITS};
    int fd, rc;

    (void)unlink(path); /* an interrupted attempt might have left the file */
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", path, strerror(errno));
    }
    (void)close(fd);
    rc = qcow2_create_image(path, &like, backing_file, format_of(backing_file), e);
    return rc == RC_OK ? image_sync(path, e) : rc;
}

int image_resize(const char *path, uint64_t size, struct err *e)
{
    int rc = qemu_img_resize(path, "qcow2", size, true, e);

    return rc == RC_OK ? image_sync(path, e) : rc;
}

int image_commit_to_backing_file(const char *path, struct err *e)
{
    return program_run((const char *const[]){"qemu-img", "commit", "-q", "-d", "-f", "qcow2", path, NULL}, e);
}

int image_rebase(const char *path, const char *new_backing_file, struct err *e)
{
    int rc =
        program_run((const char *const[]){"qemu-img", "rebase", "-q", "-u", "-f", "qcow2", "-F",
                                          format_of(new_backing_file), "-b", new_backing_file, path, NULL},
                    e);

    return rc == RC_OK ? image_sync(path, e) : rc;
}

int image_absorb_backing_files(const char *path, const char *bottom_image, struct err *e)
{
    const char *const args[] = {"qemu-img", "rebase",     "-q", "-f", "qcow2", "-F", format_of(bottom_image),
                                "-b",       bottom_image, path, NULL};
    int rc = program_run(args, e);

    return rc == RC_OK ? image_sync(path, e) : rc;
}
