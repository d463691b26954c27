#include "move/precopy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qmp.h"
#include "base/virt.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/file_io.h"
#include "common/rc.h"
#include "common/units.h"
#include "move/growing.h"
#include "move/memory_stream.h"
#include "volume/volume.h"

#define PROGRESS_DIR "/run/clusterd/precopy"
#define POLL_MS      10
#define STATUS_MS    50
#define ADJUST_MS    1000
#define STALL_MS     60000
#define DOWNTIME_MS  300        /* QEMU's default */
#define RATE_MIN     (2u << 20) /* bytes per second */
#define PASSES_MAX   3          /* maximum save file size, in multiples of the VM's memory */

/* ---- the progress file, shared with the replication service ---- */

static void progress_path(const char *uuid, char out[PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, PROGRESS_DIR "/%.40s", uuid);
}

static struct precopy_progress *mmap_progress_file(const char *uuid, int extra_open_flags)
{
    char path[PATH_MAX];
    AUTO_CLOSE int fd = -1;
    void *mapped = MAP_FAILED;

    progress_path(uuid, path);
    fd = open(path, O_RDWR | O_CLOEXEC | extra_open_flags, 0600);
    if (fd >= 0 && ftruncate(fd, sizeof(struct precopy_progress)) == 0) {
        mapped = mmap(NULL, sizeof(struct precopy_progress), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    }
    return mapped != MAP_FAILED ? mapped : NULL;
}

struct precopy_progress *precopy_map_progress_file(const char *uuid)
{
    return lock_held(PROGRESS_DIR, uuid) == 1 ? mmap_progress_file(uuid, 0) : NULL;
}

void precopy_unmap_progress_file(struct precopy_progress *progress)
{
    if (progress != NULL) {
        (void)munmap(progress, sizeof *progress);
    }
}

int precopy_create_progress_file(struct precopy *p, struct err *e)
{
    char path[PATH_MAX];
    int rc = files_mkdirs(PROGRESS_DIR, 0700, e);

    if (rc != RC_OK) {
        return rc;
    }
    progress_path(p->live->uuid, path);
    (void)unlink(path);
    p->progress = mmap_progress_file(p->live->uuid, O_CREAT | O_EXCL);
    if (p->progress == NULL) {
        return err_set(e, RC_IO, "cannot create '%s': %s", path, strerror(errno));
    }
    (void)snprintf(p->progress->file, sizeof p->progress->file, "%s", p->file);
    p->progress->tag = p->tag;
    rc = lock_take(PROGRESS_DIR, p->live->uuid, 0, e); /* the lock is held until this process exits */
    return rc < 0 ? rc : RC_OK;
}

/* The progress file is not deleted, because the replication service might read it again before this
 * process exits. */
void precopy_mark_ended(struct precopy *p)
{
    if (p->progress != NULL) {
        p->progress->ended = true;
    }
    precopy_unmap_progress_file(p->progress);
    p->progress = NULL;
}

/* QEMU's own pause at the end of the migration does not count: libvirt reports it with a different pause
 * reason. */
bool precopy_is_paused_by_operator(virDomainPtr dom)
{
    int state, reason;

    return virDomainGetState(dom, &state, &reason, 0) == 0 && virt_is_by_hand(state, reason) &&
           !virt_is_halted(dom);
}

/* ---- copying QEMU's migration stream to the save file ---- */

struct stream {
    struct precopy *p;
    int file, pipe;
    bool closed; /* QEMU has closed the pipe */
    struct growing_sum *sum;
    uint8_t *chunk;
    uint64_t limit;      /* maximum file size */
    uint64_t rate, sent; /* bytes per second to the other site; bytes sent as of adjusted_ms */
    long adjusted_ms, moved_ms;
};

/* Limits QEMU's migration to twice the measured transfer rate to the other site. That lets the rate grow,
 * and keeps QEMU's downtime estimate realistic. */
static int limit_migration_bandwidth(const struct stream *t, struct err *e)
{
    return qmp_call_domain(
        t->p->dom, "migrate-set-parameters",
        qmp_build_object("max-bandwidth:i downtime-limit:i", (int64_t)(2 * t->rate), (int64_t)DOWNTIME_MS),
        NULL, e);
}

static int append_to_save_file(struct stream *t, const uint8_t *data, size_t len, struct err *e)
{
    if (!file_write_all(t->file, data, len)) {
        return err_set(e, RC_IO, "cannot write '%s': %s", t->p->file, strerror(errno));
    }
    growing_checksum_add_data(t->sum, data, len);
    t->p->progress->written += len;
    return RC_OK;
}

static int create_save_file(struct stream *t, struct err *e)
{
    CLEANUP(buf_fini) struct buf head = BUF_INIT;
    int rc = memory_stream_build_header(t->p->dom, t->p->live, &head, e);

    if (rc != RC_OK) {
        return rc;
    }
    t->file = open(t->p->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (t->file < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", t->p->file, strerror(errno));
    }
    return append_to_save_file(t, head.data, head.len, e);
}

static int begin_stream(struct stream *t, struct err *e)
{
    int rc = limit_migration_bandwidth(t, e);

    if (rc != RC_OK) {
        return rc;
    }
    t->pipe = memory_stream_begin(t->p->dom, true, e);
    return t->pipe < 0 ? t->pipe : RC_OK;
}

/* Waits up to POLL_MS for data from QEMU, and appends it to the file. */
static int read_memory_chunk_from_qemu(struct stream *t, struct err *e)
{
    struct pollfd readable = {t->pipe, POLLIN, 0};
    ssize_t n;

    if (poll(&readable, 1, POLL_MS) != 1) {
        return RC_OK;
    }
    n = read(t->pipe, t->chunk, GROWING_CHUNK);
    t->closed = n == 0 || (n < 0 && errno != EINTR);
    return n > 0 ? append_to_save_file(t, t->chunk, (size_t)n, e) : RC_OK;
}

static int check_deadline(const struct stream *t, struct err *e)
{
    if (bounded_cancelled()) {
        return err_set(e, RC_FAILED, "the operation was cancelled");
    }
    return monotonic_ms() < t->p->until
               ? RC_OK
               : err_set(e, RC_TIMED_OUT,
                         "timed out sending the memory; to allow more time: clusterctl vm set %s "
                         "migrate_timeout_ms=MILLISECONDS",
                         t->p->live->name);
}

static int check_transfer_abort_conditions(const struct stream *t, struct err *e)
{
    unsigned long long available = 0;

    if (t->p->progress->cancelled) {
        return err_set(e, RC_REFUSED, "the other site has cancelled the migration");
    }
    if (monotonic_ms() - t->moved_ms > STALL_MS) {
        return err_set(e, RC_TIMED_OUT, "the other site has received no memory for %s",
                       duration_text(STALL_MS).text);
    }
    if (t->p->progress->written > t->limit) {
        return err_set(e, RC_REFUSED,
                       "the guest changes its memory faster than the link can send it (%s/s); retry when the "
                       "guest is less busy, or without --live",
                       size_text(t->rate).text);
    }
    if (volume_check_space(t->p->file, 2 * t->rate, &available) == RC_REFUSED) {
        return err_set(e, RC_IO, "the volume of '%s' is full (%s free)", t->p->file,
                       size_text(available).text);
    }
    return check_deadline(t, e);
}

/* Measures the transfer rate to the other site, fails if the save must be aborted, and adjusts QEMU's
 * speed. The estimated rate falls only gradually, because no memory is sent while a replication cycle
 * sends the disks. */
static int adjust_transfer_rate(struct stream *t, struct err *e)
{
    uint64_t sent = t->p->progress->sent;
    long now = monotonic_ms();
    uint64_t rate = (sent - t->sent) * 1000 / (uint64_t)(now - t->adjusted_ms);
    int rc;

    t->rate = MAX(MAX(rate, t->rate / 4 * 3), RATE_MIN);
    t->moved_ms = sent != t->sent ? now : t->moved_ms;
    t->sent = sent;
    t->adjusted_ms = now;
    rc = check_transfer_abort_conditions(t, e);
    if (rc == RC_OK &&
        fdatasync(t->file) < 0) { /* sync now, so that the final sync, with the guest paused, is short */
        rc = err_set(e, RC_IO, "cannot sync '%s': %s", t->p->file, strerror(errno));
    }
    return rc == RC_OK ? limit_migration_bandwidth(t, e) : rc;
}

/* Gets the migration status, and fails if an operator has paused the VM. The status is read first, so that
 * an operator's pause before the switchover is never missed. */
static int read_migration_status(const struct stream *t, char status[MEMORY_STREAM_STATUS_SIZE],
                                 struct err *e)
{
    int rc = memory_stream_get_status(t->p->dom, status, e);

    return rc == RC_OK && precopy_is_paused_by_operator(t->p->dom)
               ? err_set(e, RC_REFUSED, "an operator paused the VM while its memory was being sent")
               : rc;
}

/* Copies memory to the save file until QEMU has paused the guest. Reading from QEMU is throttled so that
 * at most half a second's worth of data waits to be sent to the other site. */
static int copy_memory_until_guest_paused(struct stream *t, struct err *e)
{
    const struct precopy_progress *progress = t->p->progress;
    char status[MEMORY_STREAM_STATUS_SIZE] = "setup";
    long asked_ms = 0;
    int rc = RC_OK;

    while (rc == RC_OK && strcmp(status, "pre-switchover") != 0) {
        if (t->closed || memory_stream_has_ended(status)) {
            return err_set(e, RC_FAILED,
                           "QEMU has stopped sending the memory; see /var/log/libvirt/qemu/%s.log",
                           t->p->live->name);
        }
        if (progress->written - progress->sent < t->rate / 2) {
            rc = read_memory_chunk_from_qemu(t, e);
        } else {
            ocf_sleep_ms(POLL_MS);
        }
        if (rc == RC_OK && monotonic_ms() - asked_ms >= STATUS_MS) {
            asked_ms = monotonic_ms();
            rc = read_migration_status(t, status, e);
        }
        rc = rc == RC_OK && monotonic_ms() - t->adjusted_ms >= ADJUST_MS ? adjust_transfer_rate(t, e) : rc;
    }
    return rc;
}

/* Replicates the last disk writes and then copies the remaining memory. QEMU closes the disks only after
 * the other site has all their writes (H1). */
static int copy_remaining_memory(struct stream *t, struct err *e)
{
    int rc;

    t->p->stopped = monotonic_ms();
    (void)virt_note_halt(
        t->p->dom,
        true); /* Record the pause as clusterd's own, so that the VM is resumed if this process dies (W5). */
    t->p->progress->paused = true;
    rc = t->p->flush_disks(e);
    rc = rc == RC_OK ? qmp_call_domain(t->p->dom, "migrate-continue",
                                       qmp_build_object("state:s", "pre-switchover"), NULL, e)
                     : rc;
    while (rc == RC_OK && !t->closed) {
        rc = read_memory_chunk_from_qemu(t, e);
        rc = rc == RC_OK ? check_deadline(t, e) : rc;
    }
    rc = rc == RC_OK ? memory_stream_check_complete(t->p->dom, e) : rc;
    if (rc == RC_OK && fsync(t->file) < 0) {
        rc = err_set(e, RC_IO, "cannot sync '%s': %s", t->p->file, strerror(errno));
    }
    return rc == RC_OK ? check_deadline(t, e) : rc;
}

int precopy_run(struct precopy *p, struct err *e)
{
    struct stream t = {.p = p,
                       .file = -1,
                       .pipe = -1,
                       .sum = growing_checksum_new(),
                       .chunk = malloc(GROWING_CHUNK),
                       .limit = PASSES_MAX * 1024ull * virDomainGetMaxMemory(p->dom),
                       .rate = RATE_MIN,
                       .adjusted_ms = monotonic_ms(),
                       .moved_ms = monotonic_ms()};
    int rc = t.sum != NULL && t.chunk != NULL ? create_save_file(&t, e)
                                              : err_set(e, RC_NO_MEMORY, "out of memory");

    rc = rc == RC_OK ? begin_stream(&t, e) : rc;
    rc = rc == RC_OK ? copy_memory_until_guest_paused(&t, e) : rc;
    rc = rc == RC_OK ? copy_remaining_memory(&t, e) : rc;
    if (t.pipe >= 0) {
        (void)close(t.pipe);
    }
    if (t.file >= 0) {
        (void)close(t.file);
    }
    if (rc == RC_OK) {
        p->bytes = p->progress->written;
        p->sum = growing_checksum_value(t.sum);
    } else {
        memory_stream_cancel(p->dom);
    }
    growing_checksum_free(t.sum);
    free(t.chunk);
    return rc;
}
