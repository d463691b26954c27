#include "adapters/witness_disk.h"

#include "adapters/runner/child.h"
#include "common/rc.h"

#include <errno.h>
#include <glib-unix.h>
#include <glib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

struct witness_disk {
    struct witness_disk_config cfg;
    int talk; /* socket to the helper; -1 if there is none */
    guint source;
    uint8_t *data; /* memory shared with the helper */
    bool open;     /* the helper has opened the disk */
};

/* ---- the helper process ---- */

/* Reaps the helper, which may exit long after the disk was closed. */
static gboolean on_helper_exit(gint pidfd, GIOCondition cond, gpointer pid)
{
    (void)cond;
    if (waitpid(GPOINTER_TO_INT(pid), NULL, WNOHANG) == 0) {
        return G_SOURCE_CONTINUE;
    }
    (void)close(pidfd);
    return G_SOURCE_REMOVE;
}

/* Returns 0 or an errno value. */
static int start_disk_io_helper(const char *program, const char *disk_path, bool is_block_device,
                                int socket_fd, int shared_memory_fd)
{
    const char *const argv[] = {program, WITNESS_PROTOCOL, is_block_device ? "device" : "file", disk_path,
                                NULL};
    const char *const env[] = {NULL};
    const struct child_spec spec = {
        .path = program, .argv = argv, .env = env, .fd = {socket_fd, shared_memory_fd, -1, -1}};
    struct child c;
    int rc = child_start(&spec, &c);

    if (rc == 0) {
        (void)g_unix_fd_add(c.pidfd, G_IO_IN, on_helper_exit, GINT_TO_POINTER(c.pid));
    }
    return rc;
}

static void disk_close(void *ctx)
{
    struct witness_disk *d = ctx;

    if (d->source) {
        (void)g_source_remove(d->source);
    }
    if (d->talk >= 0) {
        (void)close(d->talk); /* the helper sees EOF and exits, once any pending I/O returns */
    }
    if (d->data) {
        (void)munmap(d->data, WITNESS_PIECE);
    }
    d->source = 0;
    d->talk = -1;
    d->data = NULL;
    d->open = false;
}

static gboolean on_io_helper_reply(gint fd, GIOCondition cond, gpointer ctx)
{
    struct witness_disk *d = ctx;
    struct witness_reply r;
    ssize_t n = recv(fd, &r, sizeof r, MSG_DONTWAIT);

    (void)cond;
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        return G_SOURCE_CONTINUE;
    }
    if (n != sizeof r) {
        (void)err_set(
            &r.err, RC_FAILED,
            "the witness helper '%s' exited unexpectedly; its version may differ from the running clusterd",
            d->cfg.program);
        err_hint(&r.err, "systemctl restart clusterd");
        d->source = 0;
    }
    if (d->open) {
        d->cfg.done(d->cfg.ctx, d->data, &r.err);
    } else {
        d->open = r.err.rc == 0;
        d->cfg.opened(d->cfg.ctx, r.size, &r.err);
    }
    return n == sizeof r ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* ---- the functions of struct witness_port ---- */

static int disk_open(void *ctx, const char *path, bool is_block_device, struct err *err)
{
    struct witness_disk *d = ctx;
    int talk[2] = {-1, -1}, memory = memfd_create("clusterd-witness", MFD_CLOEXEC), rc = 0;

    disk_close(d);
    if (memory < 0 || ftruncate(memory, WITNESS_PIECE) < 0 ||
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, talk) < 0) {
        rc = errno;
    }
    if (rc == 0) {
        d->data = mmap(NULL, WITNESS_PIECE, PROT_READ | PROT_WRITE, MAP_SHARED, memory, 0);
        rc = d->data == MAP_FAILED
                 ? errno
                 : start_disk_io_helper(d->cfg.program, path, is_block_device, talk[1], memory);
        d->data = d->data == MAP_FAILED ? NULL : d->data;
    }
    d->talk = talk[0];
    if (talk[1] >= 0) {
        (void)close(talk[1]);
    }
    if (memory >= 0) {
        (void)close(memory);
    }
    if (rc) {
        disk_close(d);
        return err_set(err, RC_FAILED, "cannot run '%s': %s", d->cfg.program, strerror(rc));
    }
    d->source = g_unix_fd_add(d->talk, G_IO_IN | G_IO_HUP | G_IO_ERR, on_io_helper_reply, d);
    return 0;
}

static int send_io_request(struct witness_disk *d, uint64_t offset, size_t len, bool write)
{
    struct witness_io_request a = {.offset = offset, .len = (uint32_t)len, .write = write};

    if (!d->open || len > WITNESS_PIECE) {
        return RC_USAGE;
    }
    return send(d->talk, &a, sizeof a, MSG_DONTWAIT | MSG_NOSIGNAL) == sizeof a ? 0 : RC_FAILED;
}

static int start_disk_read(void *ctx, uint64_t offset, size_t len)
{
    return send_io_request(ctx, offset, len, false);
}

static int start_disk_write(void *ctx, uint64_t offset, const void *data, size_t len)
{
    struct witness_disk *d = ctx;

    if (d->open && len <= WITNESS_PIECE) {
        memcpy(d->data, data, len);
    }
    return send_io_request(d, offset, len, true);
}

struct witness_disk *witness_disk_new(const struct witness_disk_config *c)
{
    struct witness_disk *d = g_new0(struct witness_disk, 1);

    d->cfg = *c;
    d->talk = -1;
    return d;
}

void witness_disk_free(struct witness_disk *d)
{
    if (d) {
        disk_close(d);
        g_free(d);
    }
}

void witness_disk_init_port_callbacks(struct witness_disk *d, struct witness_port *port)
{
    *port = (struct witness_port){
        .ctx = d, .open = disk_open, .read = start_disk_read, .write = start_disk_write, .close = disk_close};
}
