#include "move/warm.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file_io.h"
#include "common/memory_time.h"
#include "common/rc.h"
#include "common/units.h"
#include "domain/firmware.h"
#include "domain/xpath.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/qmp.h"
#include "base/virt.h"
#include "move/growing.h"
#include "move/memory_stream.h"
#include "move/restore_pipe.h"
#include "move/save_limit.h"
#include "move/save_pace.h"
#include "move/save_watch.h"

#define POLL_MS        10
#define ACCEPT_POLL_MS 2 /* the guest is paused */

#define PAUSED_BACKLOG   (96u << 20)
#define SLOW_MIB_S       32
#define UNLIMITED_MIB_S  ((unsigned long)(INT64_MAX >> 20)) /* libvirt's maximum */
#define SLOW_MAX_MS      3000  /* how long the save is slowed until the target's QEMU reads */
#define TARGET_IDLE_MS   3000  /* a target that loads nothing for this long no longer slows the save */
#define TARGET_SILENT_MS 30000 /* its agent writes twice a second, but the storage can be slow */

static struct {
    virDomainPtr dom, beside; /* the domain, on one connection per thread (virt_beside()) */
    struct warm *w;
    int file;
    atomic_bool ended;
    int told, replies; /* the progress file; the second descriptor stays open */
    struct growing g;
    struct save_watch watch;
    atomic_bool failed;  /* reporting progress to the target failed */
    atomic_long stopped; /* monotonic_ms() when the guest paused; 0: it runs */

    /* For the thread that sets the speed. */
    struct growing reply; /* the target's last one */
    long replied_at, target_active_at;
    long patience_ms;   /* for a target that loads nothing; its QEMU may allocate all memory first */
    struct err refusal; /* why the target cannot take the VM */
    atomic_bool refused;
    unsigned pass; /* QEMU's pass over the memory; 0 before the first */
    bool suspended;
    unsigned downtime_ms;
    long began, copying_since;
    unsigned long speed; /* the current limit in MiB/s */
    struct save_pace pace;
} t = {.told = -1, .replies = -1};

/* QEMU aborts if it saves this controller while the completion of a request is still queued. A guest that was
 * paused beforehand has none. */
static bool has_pvscsi(const struct domain *live)
{
    AUTO_XPATH xmlXPathObject *found =
        xpath_evaluate(live->tree, "boolean(/domain/devices/controller[@model='vmpvscsi'])");

    return found == NULL || found->boolval != 0;
}

int warm_check_live_save_possible(const struct domain *live, struct err *e)
{
    if (t.told < 0) {
        return err_set(
            e, RC_REFUSED,
            "the VM must be paused while its memory is saved, because direct I/O to its volume failed");
    }
    if (firmware_find_emulated_tpm(live) != NULL) {
        return err_set(e, RC_REFUSED,
                       "the VM must be paused while its memory is saved, because only one host at a time can "
                       "open its TPM");
    }
    for (size_t i = 0; i < live->n_disks; i++) {
        if (live->disks[i].writable && strcmp(live->disks[i].type, "file") != 0) {
            return err_set(
                e, RC_REFUSED,
                "the VM must be paused while its memory is saved, because disk %s is not an image file",
                live->disks[i].target);
        }
    }
    return RC_OK;
}

/* ---- reporting progress to the target ---- */

static void write_save_progress(enum growing_status status)
{
    struct err e = ERR_INIT;

    t.g.is = status;
    t.g.beat++;
    if (growing_write_progress(t.told, &t.g, &e) != RC_OK) {
        t.failed = true;
    }
}

static int on_lifecycle_event(virConnectPtr conn, virDomainPtr dom, int event, int detail, void *arg)
{
    (void)conn;
    (void)dom;
    (void)detail;
    (void)arg;
    if (event == VIR_DOMAIN_EVENT_SUSPENDED || event == VIR_DOMAIN_EVENT_RESUMED) {
        t.stopped = event == VIR_DOMAIN_EVENT_SUSPENDED ? monotonic_ms() : 0;
    }
    return 0;
}

/* Opens a connection for the thread that sets the speed, and subscribes to the guest's pause. */
static void watch_for_pause(void)
{
    (void)virt_run_events();
    t.beside = virt_beside(t.dom);
    (void)virConnectDomainEventRegisterAny(
        virDomainGetConnect(t.beside), t.beside, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
        VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_lifecycle_event), NULL, NULL);
}

static void *run_save_progress_thread(void *unused)
{
    while (!t.ended) {
        bool advanced = save_watch_advance(&t.watch, t.stopped != 0);

        if (!t.failed && t.watch.failed) {
            t.failed = true;
            write_save_progress(GROWING_GIVEN_UP);
        } else if (!t.failed) {
            t.g.bytes = t.watch.bytes;
            t.g.sum = growing_checksum_value(t.watch.sum);
            write_save_progress(GROWING_ON);
        }
        if (!advanced) {
            ocf_sleep_ms(t.stopped != 0 ? ACCEPT_POLL_MS : POLL_MS);
        }
    }
    return unused;
}

/* ---- the target's replies ---- */

/* Updates t.reply. Fails if the target has refused the state, or its agent is not running. */
static int read_target_reply(struct err *e)
{
    struct growing reply;
    char reason[400];

    if (growing_read_reply(t.replies, ocf_get("tag"), &reply)) {
        if (reply.bytes != t.reply.bytes || reply.bytes + GROWING_HELD + GROWING_BLOCK >= t.watch.stored) {
            t.target_active_at = monotonic_ms();
        }
        t.replied_at = reply.beat != t.reply.beat ? monotonic_ms() : t.replied_at;
        t.reply = reply;
    }
    if (t.reply.is == GROWING_GIVEN_UP) {
        growing_read_refusal(t.replies, reason, sizeof reason);
        return err_set(e, RC_REFUSED, "the target node cannot load its state: %s", reason);
    }
    if (t.reply.is == GROWING_ON && monotonic_ms() - t.replied_at > TARGET_SILENT_MS) {
        return err_set(e, RC_UNREACHABLE, "the target node has not replied for %s",
                       duration_text(TARGET_SILENT_MS).text);
    }
    return RC_OK;
}

static int await_target(bool (*is_ready)(void), struct err *e)
{
    long until = monotonic_ms() + t.patience_ms;
    uint64_t loaded = t.reply.bytes;

    while (read_target_reply(e) == RC_OK) {
        if (is_ready()) {
            return RC_OK;
        }
        if (bounded_cancelled()) {
            return err_set(e, RC_FAILED, "the operation was cancelled");
        }
        if (t.reply.bytes != loaded) {
            loaded = t.reply.bytes;
            until = monotonic_ms() + t.patience_ms;
        }
        if (monotonic_ms() > MIN(until, t.w->until)) {
            return err_set(e, RC_TIMED_OUT, "the target node has not loaded its state in time");
        }
        ocf_sleep_ms(ACCEPT_POLL_MS);
    }
    return e->rc;
}

static bool target_has_replied(void)
{
    return t.reply.beat != 0;
}

/* The target can tell only after more than its pipe holds. */
static bool target_qemu_reads(void)
{
    return t.reply.bytes != 0 || t.g.bytes < (uint64_t)4 * RESTORE_PIPE_SIZE;
}

static bool target_has_accepted(void)
{
    return t.reply.is == GROWING_WHOLE;
}

int warm_await_acceptance(struct err *e)
{
    return await_target(target_has_accepted, e);
}

/* ---- the speed ---- */

/* libvirt's own call would make the pause look like an operator's. */
static bool pause_guest(virDomainPtr dom)
{
    return qmp_call_domain(dom, "stop", NULL, NULL, NULL) == RC_OK;
}

static void read_pass(void)
{
    virTypedParameterPtr params = NULL;
    unsigned long long pass = t.pass;
    int n = 0;

    if (memory_stream_driver.get_statistics(t.beside, &params, &n) == 0) {
        (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_ITERATION, &pass);
    }
    virTypedParamsFree(params, n);
    t.pass = (unsigned)pass;
}

/* Makes the save finish even if the guest dirties memory faster than the storage writes it: raises the
 * downtime limit, and finally pauses the guest. */
static void force_save_to_converge(uint64_t written)
{
    unsigned downtime_ms = save_pace_choose_downtime(&t.pace, t.pass, written);
    /* The first pass always makes progress, and a pause would not shorten it. */
    bool late = t.pass > 1 && monotonic_ms() > t.began + (t.w->until - t.began) / 4;

    if (!t.suspended && (written > t.w->most || late)) {
        t.suspended = pause_guest(t.beside);
    } else if (downtime_ms != t.downtime_ms &&
               virDomainMigrateSetMaxDowntime(t.beside, downtime_ms, 0) == 0) {
        t.downtime_ms = downtime_ms;
    }
}

/* Returns how much of the file the guest's pause would no longer have to wait for. */
static uint64_t consumed_bytes(void)
{
    bool target_counts = t.reply.bytes != 0 && monotonic_ms() - t.target_active_at < TARGET_IDLE_MS;

    return target_counts ? MIN(t.watch.stored, t.reply.bytes + GROWING_HELD) : t.watch.stored;
}

static unsigned long choose_speed(uint64_t written)
{
    unsigned long speed;

    if (t.failed) {
        return UNLIMITED_MIB_S;
    }
    if (t.stopped != 0) { /* the progress would otherwise wait behind all the unwritten memory */
        return written > t.watch.stored + PAUSED_BACKLOG ? SLOW_MIB_S : UNLIMITED_MIB_S;
    }
    t.copying_since = t.copying_since != 0 ? t.copying_since : monotonic_ms();
    speed = save_pace_choose_speed(&t.pace, monotonic_ms(), written, consumed_bytes());
    /* A small VM would be saved before the target has started QEMU, and would stay paused until it has. */
    return t.reply.bytes != 0 || monotonic_ms() - t.copying_since > SLOW_MAX_MS ? speed
                                                                                : MIN(speed, SLOW_MIB_S);
}

static void set_speed(unsigned long speed)
{
    if (speed != t.speed && virDomainMigrateSetMaxSpeed(t.beside, speed, 0) == 0) {
        t.speed = speed;
    }
}

/* A thread of its own, because the progress thread waits for the storage. */
static void *run_speed_thread(void *unused)
{
    while (!t.ended) {
        uint64_t written = save_watch_written(&t.watch);

        if (read_target_reply(&t.refusal) != RC_OK && t.w->needs_target) {
            t.refused = true;
            break;
        }
        set_speed(choose_speed(written));
        if (t.stopped == 0) {
            read_pass();
            force_save_to_converge(written);
        }
        ocf_sleep_ms(t.stopped != 0 ? POLL_MS : SAVE_PACE_MS);
    }
    return unused;
}

/* ---- QEMU's stream ---- */

static int append_to_file(const void *data, size_t len, struct err *e)
{
    return file_write_all(t.file, data, len)
               ? RC_OK
               : err_set(e, RC_IO, "cannot write '%s': %s", t.w->file, strerror(errno));
}

static int create_file(const struct domain *live, struct err *e)
{
    CLEANUP(buf_fini) struct buf head = BUF_INIT;

    t.file = open(t.w->file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (t.file < 0) {
        return err_set(e, RC_IO, "cannot create '%s': %s", t.w->file, strerror(errno));
    }
    if (memory_stream_build_header(t.dom, live, &head, e) != RC_OK) {
        return e->rc;
    }
    return append_to_file(head.data, head.len, e);
}

static int copy_pipe_to_file(int pipe, struct err *e)
{
    static uint8_t chunk[GROWING_CHUNK];

    while (!t.refused) {
        ssize_t n = read(pipe, chunk, sizeof chunk);

        if (n == 0) {
            return memory_stream_check_complete(t.dom, e);
        }
        if (n < 0 && errno != EINTR) {
            return err_set(e, RC_IO, "cannot read the memory from QEMU: %s", strerror(errno));
        }
        if (n > 0 && append_to_file(chunk, (size_t)n, e) != RC_OK) {
            return RC_IO;
        }
    }
    *e = t.refusal;
    return e->rc;
}

/* Closing the pipe early makes QEMU cancel the stream. */
static int stream_memory_to_file(void *error)
{
    AUTO_CLOSE int pipe = memory_stream_begin(t.dom, false, error);

    return pipe >= 0 && copy_pipe_to_file(pipe, error) == RC_OK ? 0 : -1;
}

static enum job_end run_stream_with_threads(struct err *e)
{
    enum job_end end = JOB_FAILED;
    pthread_t teller, pacer;
    bool told = pthread_create(&teller, NULL, run_save_progress_thread, NULL) == 0;
    bool paced = pthread_create(&pacer, NULL, run_speed_thread, NULL) == 0;

    (void)err_set(e, RC_NO_MEMORY, "cannot start a thread");
    if (told && paced) {
        end = save_limit_run(t.dom, &memory_stream_driver, stream_memory_to_file, e, t.w->until);
    }
    t.ended = true;
    if (told) {
        (void)pthread_join(teller, NULL);
    }
    if (paced) {
        (void)pthread_join(pacer, NULL);
    }
    /* Until the target gets the end of the file, the guest can still resume without the cluster (S8). */
    if (end == JOB_DONE && t.w->needs_target && await_target(target_qemu_reads, e) != RC_OK) {
        return JOB_FAILED;
    }
    return end;
}

static enum job_end save_memory(const struct domain *live, struct err *e)
{
    if (create_file(live, e) != RC_OK) {
        return JOB_FAILED;
    }
    watch_for_pause();
    if (t.w->needs_target && await_target(target_has_replied, e) != RC_OK) {
        return JOB_FAILED;
    }
    (void)virDomainMigrateSetMaxDowntime(t.dom, t.downtime_ms, 0);
    set_speed(SLOW_MIB_S);
    if (!t.w->pause_first && has_pvscsi(live)) {
        ocf_say("cold: the VM must be paused while its memory is saved, because it has a pvscsi controller");
        t.w->pause_first = true;
    }
    if (t.w->pause_first) {
        t.stopped = monotonic_ms();
        if (!pause_guest(t.dom)) {
            (void)err_set(e, RC_FAILED, "QEMU did not pause the guest");
            return JOB_FAILED;
        }
    }
    return run_stream_with_threads(e);
}

enum job_end warm_save_running_vm_memory(virDomainPtr dom, const struct domain *live, struct warm *w)
{
    struct err e = ERR_INIT;
    enum job_end end;

    t.dom = t.beside = dom;
    t.w = w;
    t.began = t.replied_at = monotonic_ms();
    t.patience_ms = TARGET_SILENT_MS + (long)memory_slowest_ms(virDomainGetMaxMemory(dom) / 1024);
    t.downtime_ms = SAVE_PACE_FIRST_DOWNTIME_MS;
    t.replies = fcntl(t.told, F_DUPFD_CLOEXEC, 0);
    save_watch_init(&t.watch, w->file);
    end = save_memory(live, &e);
    (void)snprintf(w->why, sizeof w->why, "%s", e.msg);
    w->stopped = t.stopped;
    if (end == JOB_DONE) {
        w->summed = save_watch_finish(&t.watch, &w->bytes, &w->sum);
    } else {
        memory_stream_cancel(dom);
    }
    set_speed(UNLIMITED_MIB_S);
    cleanup_close(&t.file);
    save_watch_fini(&t.watch);
    return end;
}

void warm_write_save_status(const char *progress_path, enum growing_status status, const struct state *st)
{
    struct err e = ERR_INIT;

    (void)snprintf(t.g.tag, sizeof t.g.tag, "%s", ocf_get("tag"));
    if (st != NULL) {
        t.g.bytes = st->bytes;
        t.g.sum = st->checksum;
    }
    t.told = t.told < 0 ? growing_create_progress_file(progress_path, &e) : t.told;
    if (t.told >= 0) {
        write_save_progress(status);
    }
    if (t.told >= 0 && status != GROWING_ON) {
        (void)close(t.told);
        t.told = -1;
    }
}
