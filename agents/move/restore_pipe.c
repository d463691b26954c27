#include "move/restore_pipe.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "common/units.h"
#include "base/bounded.h"
#include "base/ocf.h"
#include "move/growing.h"
#include "vm/action.h"
#include "vm/vm.h"

#define POLL_MS  10
#define WAIT_MS  100
#define STALL_MS 60000 /* timeout for QEMU to read more from the pipe */

enum restore_state { RESTORE_NOT_BEGUN, RESTORE_RUNNING, RESTORE_DONE, RESTORE_FAILED };

static struct {
    char path[PATH_MAX];
    int out, watch;    /* the FIFO; inotify on it */
    virConnectPtr own; /* for the feeding thread, because calls that share a connection can hang */
    struct buf head;   /* libvirt's save header, as far as it was passed */
    size_t head_size;
    _Atomic uint64_t written; /* bytes after the header */
    _Atomic enum restore_state state;
    char why[512]; /* with RESTORE_FAILED */
    int (*feed)(struct err *e);
    atomic_bool fed; /* the feeding thread has set the three members below */
    int feed_rc;
    struct err feed_error;
    bool feed_failed_first;
} r = {.out = -1, .watch = -1};

static void close_pipe(void)
{
    cleanup_close(&r.out);
    r.out = -1;
}

/* Opens and closes the FIFO, which gives a reader an end of file. */
static void release_reader(void)
{
    int fd = open(r.path, O_RDWR | O_NONBLOCK | O_CLOEXEC);

    cleanup_close(&fd);
}

/* Creates the FIFO and opens it before libvirt does, because opening a FIFO for reading blocks until it has
 * a writer. Closing r.out then signals end of file. */
static int create_pipe(struct err *e)
{
    if (snprintf(r.path, sizeof r.path, "%s/%s.memory", ocf_get("lock_dir"), vm.uuid) >= PATH_MAX) {
        return err_set(e, RC_USAGE, "parameter 'lock_dir' is too long");
    }
    release_reader(); /* a killed agent might have left one blocked */
    (void)unlink(r.path);
    r.out = mkfifo(r.path, 0600) == 0 ? open(r.path, O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1;
    if (r.out < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", r.path, strerror(errno));
    }
    (void)fcntl(r.out, F_SETPIPE_SZ, RESTORE_PIPE_SIZE);
    r.watch = inotify_init1(IN_CLOEXEC);
    if (r.watch < 0 || inotify_add_watch(r.watch, r.path, IN_OPEN) < 0) {
        return err_set(e, RC_IO, "cannot watch '%s' with inotify: %s", r.path, strerror(errno));
    }
    return RC_OK;
}

/* ---- in the feeding thread ---- */

int restore_pipe_check(struct err *e)
{
    if (bounded_cancelled()) {
        return err_set(e, RC_FAILED, "the operation was cancelled");
    }
    if (r.state == RESTORE_FAILED) {
        return err_set(e, RC_FAILED, "%s", r.why);
    }
    return ocf_left_ms() < 0 ? err_set(e, RC_FAILED, "the operation timed out") : RC_OK;
}

bool restore_pipe_is_being_read(void)
{
    return r.written > RESTORE_PIPE_SIZE;
}

static int check_not_stalled(long last_read_ms, struct err *e)
{
    /* Before its first read, QEMU may allocate all of the VM's memory. Only the action's timeout limits that.
     */
    if (restore_pipe_is_being_read() && monotonic_ms() - last_read_ms > STALL_MS) {
        return err_set(e, RC_TIMED_OUT,
                       "the restore stalled: libvirt has not read any of the VM's saved memory for %s",
                       duration_text(STALL_MS).text);
    }
    return restore_pipe_check(e);
}

static int write_pipe(const uint8_t *data, size_t len, struct err *e)
{
    long read_at = monotonic_ms();
    int rc = RC_OK;

    while (len > 0 && rc == RC_OK && r.state != RESTORE_DONE) { /* QEMU need not read its trailer */
        struct pollfd p = {r.out, POLLOUT, 0};
        ssize_t n = poll(&p, 1, WAIT_MS) > 0 ? write(r.out, data, len) : 0;

        if (n > 0) {
            data += n;
            len -= (size_t)n;
            read_at = monotonic_ms();
        }
        rc = check_not_stalled(read_at, e);
    }
    return rc;
}

/* Waits briefly, and returns true if the pipe was opened since the last call. */
static bool poll_pipe_was_opened(void)
{
    struct pollfd p = {r.watch, POLLIN, 0};
    char events[sizeof(struct inotify_event) + NAME_MAX + 1];

    return poll(&p, 1, POLL_MS) > 0 && read(r.watch, events, sizeof events) > 0;
}

/* Lets the main thread call libvirt, and writes the save header each time libvirt opens the pipe: once before
 * libvirt 11.2, twice in later versions. libvirt then creates the domain and passes the open pipe to QEMU. */
static int begin_restore(struct err *e)
{
    long began = monotonic_ms();
    int rc = RC_OK;

    r.state = RESTORE_RUNNING;
    while (rc == RC_OK) {
        bool opened = poll_pipe_was_opened();
        AUTO_DOMAIN virDomainPtr dom = NULL;

        if (virt_find(r.own, vm.uuid, &dom) > 0) {
            break;
        }
        rc = opened ? write_pipe(r.head.data, r.head.len, e) : check_not_stalled(began, e);
    }
    return rc;
}

int restore_pipe_write(const uint8_t *data, size_t len, struct err *e)
{
    int rc = RC_OK;
    size_t n;

    r.head_size = r.head_size == 0 ? growing_save_file_header_size(data, len) : r.head_size;
    if (r.head_size == 0) {
        return err_set(e, RC_CORRUPT, "the saved memory does not start with a libvirt save header");
    }
    n = MIN(len, r.head_size - r.head.len);
    buf_raw(&r.head, data, n);
    if (r.head.failed) {
        return err_set(e, RC_NO_MEMORY, "out of memory");
    }
    if (r.state == RESTORE_NOT_BEGUN && r.head.len == r.head_size) {
        rc = begin_restore(e);
    }
    rc = rc == RC_OK ? write_pipe(data + n, len - n, e) : rc;
    r.written += len - n;
    return rc;
}

/* Waits until QEMU has read everything in the pipe. This is needed because a small saved state can be
 * written to the pipe in full before QEMU starts to read. */
static int await_empty_pipe(struct err *e)
{
    long began = monotonic_ms();
    int unread = 0, rc = RC_OK;

    if (r.state == RESTORE_NOT_BEGUN) {
        return err_set(e, RC_CORRUPT, "the saved memory ends within its header");
    }
    while (rc == RC_OK && r.state == RESTORE_RUNNING && ioctl(r.out, FIONREAD, &unread) == 0 && unread > 0) {
        ocf_sleep_ms(1); /* short, because the guest is paused */
        rc = check_not_stalled(began, e);
    }
    return rc;
}

static void *run_feeding_thread(void *unused)
{
    r.feed_rc = r.feed(&r.feed_error);
    r.feed_rc = r.feed_rc == RC_OK ? await_empty_pipe(&r.feed_error) : r.feed_rc;
    r.feed_failed_first = r.feed_rc != RC_OK && r.state != RESTORE_FAILED;
    close_pipe();
    r.fed = true;
    /* libvirt fails the restore when the pipe ends early, but it might not have opened the pipe yet. */
    while (r.feed_rc != RC_OK && r.state == RESTORE_RUNNING) {
        release_reader();
        ocf_sleep_ms(POLL_MS);
    }
    return unused;
}

/* ---- in the main thread ---- */

static void call_libvirt_when_header_is_ready(virConnectPtr conn, const char *xml)
{
    while (!r.fed && r.state == RESTORE_NOT_BEGUN) {
        ocf_sleep_ms(1);
    }
    if (r.state == RESTORE_NOT_BEGUN) {
        return;
    }
    if (virDomainRestoreFlags(conn, r.path, xml, VIR_DOMAIN_SAVE_PAUSED) == 0) {
        r.state = RESTORE_DONE;
        return;
    }
    (void)snprintf(r.why, sizeof r.why, "%s", virt_why());
    r.state = RESTORE_FAILED;
}

static int feed_and_restore(virConnectPtr conn, const char *xml, struct err *e)
{
    AUTO_DOMAIN virDomainPtr dom = NULL;
    pthread_t feeder;
    int rc;

    if (pthread_create(&feeder, NULL, run_feeding_thread, NULL) != 0) {
        return err_set(e, RC_NO_MEMORY, "cannot start a thread");
    }
    call_libvirt_when_header_is_ready(conn, xml);
    (void)pthread_join(feeder, NULL);
    *e = r.feed_error;
    rc = r.feed_rc != RC_OK ? r.feed_rc : restore_pipe_check(e);
    if (rc != RC_OK && r.state == RESTORE_DONE && virt_find(conn, vm.uuid, &dom) > 0) {
        action_roll_back_launch(dom); /* C5, S7 */
    }
    return rc;
}

int restore_pipe_run(virConnectPtr conn, const char *xml, int (*feed)(struct err *e), bool *refused,
                     struct err *e)
{
    AUTO_FREE char *uri = virConnectGetURI(conn);
    int rc = create_pipe(e);

    r.feed = feed;
    rc = rc == RC_OK ? virt_open(uri, false, &r.own, e)
                     : rc; /* not closed: that would clear libvirt's error */
    rc = rc == RC_OK ? feed_and_restore(conn, xml, e) : rc;
    *refused = r.state == RESTORE_FAILED && !r.feed_failed_first;
    (void)unlink(r.path);
    close_pipe();
    cleanup_close(&r.watch);
    buf_fini(&r.head);
    return rc;
}
