#include "base/job.h"

#include <pthread.h>
#include <stdio.h>
#include <time.h>

#include "base/bounded.h"
#include "base/ocf.h"
#include "base/virt.h"
#include "common/clock.h"

#define LOOK_MS 100
#define SAY_MS  500
#define FREE_MS 3000 /* an abort that has not helped by then will not */

#define PREPARING_CHECK_MS 2000
#define SCAN_REPORTED_MS   1000 /* a shorter scan of empty memory counts as part of the transfer */

struct job {
    int (*call)(void *);
    void *arg;
    pthread_mutex_t mutex;
    pthread_cond_t ended;
    bool done;
    int rc;
};

static void *work(void *arg)
{
    struct job *j = arg;
    int rc = j->call(j->arg);

    (void)pthread_mutex_lock(&j->mutex);
    j->rc = rc;
    j->done = true;
    (void)pthread_cond_signal(&j->ended);
    (void)pthread_mutex_unlock(&j->mutex);
    return NULL;
}

/* Waits a moment for the call's end; it wakes at once when it comes. */
static bool ended_soon(struct job *j)
{
    struct timespec t;
    bool done;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    t.tv_nsec += LOOK_MS * 1000000L;
    t.tv_sec += t.tv_nsec / 1000000000L;
    t.tv_nsec %= 1000000000L;
    (void)pthread_mutex_lock(&j->mutex);
    if (!j->done) {
        (void)pthread_cond_timedwait(&j->ended, &j->mutex, &t);
    }
    done = j->done;
    (void)pthread_mutex_unlock(&j->mutex);
    return done;
}

static int get_libvirt_statistics(virDomainPtr dom, virTypedParameterPtr *params, int *n)
{
    int type;

    return virDomainGetJobStats(dom, &type, params, n, 0);
}

static void abort_libvirt_migration(virDomainPtr dom)
{
    (void)virt_abort_job(dom, VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT);
}

static void abort_libvirt_save(virDomainPtr dom)
{
    (void)virt_abort_job(dom, VIR_DOMAIN_JOB_OPERATION_SAVE);
}

const struct job_driver job_libvirt_save = {get_libvirt_statistics, abort_libvirt_save};

static const struct job_driver *driver_of(const struct job_watch *w)
{
    static const struct job_driver migration = {get_libvirt_statistics, abort_libvirt_migration};

    return w->driver != NULL ? w->driver : &migration;
}

struct progress {
    double fraction; /* never goes back, though a later pass of a migration has more to do than the end of the
                        one before */
    long said_ms, moved_ms; /* when the last line was printed, and when more bytes had gone than before */
    unsigned long long later, gone;
    long long remaining;
    struct pace pace;
    bool stands; /* whoever watches it says that it will not get on */
};

/* What is there to copy and what is left of it. Disks come first, and only then libvirt counts the memory. */
static void count(virTypedParameterPtr params, int n, struct progress *p, unsigned long long *total,
                  unsigned long long *remaining)
{
    unsigned long long disks = 0, left = 0, gone = 0, processed = 0;

    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL, total);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_REMAINING, remaining);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED, &gone);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DISK_TOTAL, &disks);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DISK_REMAINING, &left);
    (void)virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DISK_PROCESSED, &processed);
    if (*total == 0 && disks > 0) {
        *total = *remaining = p->later;
    }
    *total += disks;
    *remaining += left;
    if (gone + processed > p->gone) {
        p->gone = gone + processed;
        p->moved_ms = monotonic_ms();
    }
}

static void say_progress(virDomainPtr dom, const struct job_watch *w, struct progress *p)
{
    unsigned long long total = 0, remaining = 0;
    virTypedParameterPtr params = NULL;
    int n = 0;
    double fraction;

    if (monotonic_ms() - p->said_ms < SAY_MS || driver_of(w)->get_statistics(dom, &params, &n) < 0) {
        return;
    }
    count(params, n, p, &total, &remaining);
    pace_read(&p->pace, params, n);
    p->stands = w->gets_on != NULL && !w->gets_on(w->arg, &p->pace);
    virTypedParamsFree(params, n);
    if (p->gone == 0 && w->preparing != NULL && monotonic_ms() - p->moved_ms > PREPARING_CHECK_MS &&
        w->preparing(w->arg)) {
        p->moved_ms = monotonic_ms();
    }
    if (!total) {
        return;
    }
    p->said_ms = monotonic_ms();
    p->remaining = (long long)remaining;
    fraction = 1.0 - (double)remaining / (double)total;
    p->fraction = fraction > p->fraction ? fraction : p->fraction;
    if (p->pace.pass > 0) {
        ocf_say("progress: %.2f remaining=%llu total=%llu dirty=%llu pass=%u", p->fraction, remaining, total,
                p->pace.dirty, p->pace.pass);
    } else {
        ocf_say("progress: %.2f remaining=%llu total=%llu", p->fraction, remaining, total);
    }
}

static void job_init(struct job *j, int (*call)(void *), void *arg)
{
    pthread_condattr_t attr;

    j->call = call;
    j->arg = arg;
    j->done = false;
    j->rc = -1;
    (void)pthread_mutex_init(&j->mutex, NULL);
    (void)pthread_condattr_init(&attr);
    (void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&j->ended, &attr);
    (void)pthread_condattr_destroy(&attr);
}

static void job_fini(struct job *j)
{
    (void)pthread_cond_destroy(&j->ended);
    (void)pthread_mutex_destroy(&j->mutex);
}

/* Why it is to end now; JOB_DONE: it is not. */
static enum job_end must_end(const struct job_watch *w, const struct progress *p)
{
    if (bounded_cancelled()) {
        return JOB_CANCELLED;
    }
    if (w->lost != NULL && w->lost(w->arg)) {
        return JOB_FAILED;
    }
    return p->stands || (w->until != 0 && monotonic_ms() >= w->until) ||
                   (w->stalled_ms != 0 && monotonic_ms() - p->moved_ms > w->stalled_ms)
               ? JOB_TIMED_OUT
               : JOB_DONE;
}

enum job_end job_run_watched(virDomainPtr dom, int (*call)(void *), void *arg, const struct job_watch *w,
                             long long *remaining)
{
    struct progress p = {.said_ms = monotonic_ms() - SAY_MS / 2,
                         .moved_ms = monotonic_ms(),
                         .later = w->later,
                         .remaining = -1};
    enum job_end why = JOB_DONE;
    long free_at = 0;
    pthread_t thread;
    struct job j;

    *remaining = -1;
    job_init(&j, call, arg);
    if (pthread_create(&thread, NULL, work, &j) != 0) {
        job_fini(&j);
        return JOB_FAILED;
    }
    while (!ended_soon(&j)) {
        if (why == JOB_DONE) {
            why = must_end(w, &p);
            free_at = monotonic_ms() + (why == JOB_FAILED ? 0 : FREE_MS);
        }
        if (why == JOB_DONE) {
            say_progress(dom, w, &p);
            continue;
        }
        /* First: an abort makes QEMU flush over the dead link, and it answers no command while it waits. */
        if (w->free != NULL && monotonic_ms() >= free_at) {
            w->free(w->arg);
            free_at = monotonic_ms() + FREE_MS;
        }
        driver_of(w)->abort(dom); /* again and again: the call may not have begun its job yet */
    }
    (void)pthread_join(thread, NULL);
    *remaining = p.remaining;
    why = j.rc == 0 ? JOB_DONE : why == JOB_DONE ? JOB_FAILED : why;
    job_fini(&j);
    return why;
}

/* ---- migration statistics ---- */

#define MIB 1048576.0

static unsigned long long number(virTypedParameterPtr params, int n, const char *name,
                                 unsigned long long dflt)
{
    unsigned long long value;

    return virTypedParamsGetULLong(params, n, name, &value) == 1 ? value : dflt;
}

void pace_read(struct pace *p, virTypedParameterPtr params, int n)
{
    unsigned long long dirty = number(params, n, VIR_DOMAIN_JOB_MEMORY_DIRTY_RATE, 0) *
                               number(params, n, VIR_DOMAIN_JOB_MEMORY_PAGE_SIZE, 4096);
    int throttle = 0;

    p->sent = number(params, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED, p->sent);
    p->left = number(params, n, VIR_DOMAIN_JOB_MEMORY_REMAINING, p->left);
    p->total = number(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL, p->total);
    p->rate = number(params, n, VIR_DOMAIN_JOB_MEMORY_BPS, p->rate);
    p->dirty = dirty;
    p->dirty_max = dirty > p->dirty_max ? dirty : p->dirty_max;
    p->pass = (unsigned)number(params, n, VIR_DOMAIN_JOB_MEMORY_ITERATION, p->pass);
    if (virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_AUTO_CONVERGE_THROTTLE, &throttle) == 1) {
        p->throttle = (unsigned)throttle;
    }
    meter_add_sample(&p->meter, &(struct meter_sample){
                                    .ms = number(params, n, VIR_DOMAIN_JOB_TIME_ELAPSED, p->meter.last.ms),
                                    .pass = p->pass,
                                    .sent = p->sent,
                                    .left = p->left,
                                    .total = p->total,
                                    .empty_pages = number(params, n, VIR_DOMAIN_JOB_MEMORY_CONSTANT,
                                                          p->meter.last.empty_pages),
                                    .rate = p->rate});
}

/* ---- the last figures ---- */

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t came;
    bool awaited, done;
    struct pace pace;
    long paused_at;  /* monotonic_ms(); 0: the guest has not been paused */
    long resumed_at; /* likewise, on the target */
} last = {.mutex = PTHREAD_MUTEX_INITIALIZER, .came = PTHREAD_COND_INITIALIZER};

static void on_completed(virConnectPtr conn, virDomainPtr dom, virTypedParameterPtr params, int n, void *arg)
{
    (void)conn;
    (void)dom;
    (void)arg;
    (void)pthread_mutex_lock(&last.mutex);
    pace_read(&last.pace, params, n);
    last.pace.stop_ms = number(params, n, VIR_DOMAIN_JOB_DOWNTIME, 0);
    last.done = true;
    (void)pthread_cond_signal(&last.came);
    (void)pthread_mutex_unlock(&last.mutex);
}

static int on_lifecycle_event(virConnectPtr conn, virDomainPtr dom, int event, int detail, void *arg)
{
    (void)conn;
    (void)dom;
    (void)arg;
    if (event == VIR_DOMAIN_EVENT_SUSPENDED) {
        (void)pthread_mutex_lock(&last.mutex);
        last.paused_at = detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED ? monotonic_ms() : 0;
        (void)pthread_mutex_unlock(&last.mutex);
    }
    return 0;
}

/* Returns the mean rate of a completed migration without its scan of empty memory, or 0 if nothing else is
 * left. libvirt reports only the rate of the last moment. */
static unsigned long long mean_rate(const struct meter *m)
{
    uint64_t ms = m->last.ms, sent = m->last.sent;

    if (m->scan_ms >= SCAN_REPORTED_MS) {
        ms -= m->scan_ms;
        sent -= m->scan_sent;
    }
    return ms > 0 ? sent * 1000 / ms : 0;
}

static void take_final_statistics(struct pace *p, long exited_at)
{
    struct pace final = last.pace;
    long exit_ms;

    if (last.paused_at != 0 && last.resumed_at - last.paused_at > (long) final.stop_ms) {
        final.stop_ms = (unsigned long long)(last.resumed_at - last.paused_at);
    }
    exit_ms = exited_at - last.paused_at - (long) final.stop_ms;
    final.meter = p->meter;
    meter_add_sample(&final.meter, &last.pace.meter.last);
    final.rate = mean_rate(&final.meter);
    final.dirty_max = p->dirty_max;
    final.exit_ms = last.paused_at != 0 && exit_ms > 0 ? (unsigned long long)exit_ms : 0;
    *p = final;
}

void pace_await_last(virDomainPtr dom)
{
    (void)virConnectDomainEventRegisterAny(virDomainGetConnect(dom), dom, VIR_DOMAIN_EVENT_ID_LIFECYCLE,
                                           VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_lifecycle_event),
                                           NULL, NULL);
    last.awaited = virConnectDomainEventRegisterAny(
                       virDomainGetConnect(dom), dom, VIR_DOMAIN_EVENT_ID_JOB_COMPLETED,
                       VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))on_completed), NULL, NULL) >= 0;
}

void pace_record_resume(void)
{
    (void)pthread_mutex_lock(&last.mutex);
    last.resumed_at = monotonic_ms();
    (void)pthread_mutex_unlock(&last.mutex);
}

void pace_take_last(struct pace *p, long ms)
{
    long exited_at = monotonic_ms();
    struct timespec until;
    int rc = 0;

    if (!last.awaited) {
        return;
    }
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += ms / 1000;
    until.tv_nsec += ms % 1000 * 1000000L;
    until.tv_sec += until.tv_nsec / 1000000000L;
    until.tv_nsec %= 1000000000L;
    (void)pthread_mutex_lock(&last.mutex);
    while (!last.done && rc == 0) {
        rc = pthread_cond_clockwait(&last.came, &last.mutex, CLOCK_MONOTONIC, &until);
    }
    if (last.done) {
        take_final_statistics(p, exited_at);
    }
    (void)pthread_mutex_unlock(&last.mutex);
}

void pace_say_tried(const struct pace *p, unsigned long long line, bool packed)
{
    if (p->sent != 0 && p->meter.link_ms > p->meter.scan_ms) { /* otherwise the rates are not the link's */
        ocf_say("tried: bytes=%llu dirty_mib_s=%.1f rate_mib_s=%.1f line_mib_s=%.1f packed=%d", p->sent,
                (double)p->dirty_max / MIB, (double)p->rate / MIB, (double)line / MIB, packed);
    }
}

void pace_say_moved(const struct pace *p, long total_ms, unsigned long long line, bool packed)
{
    bool scanned = p->meter.scan_ms >= SCAN_REPORTED_MS;

    ocf_say("migrated: total_ms=%ld downtime_ms=%llu bytes=%llu dirty_mib_s=%.1f rate_mib_s=%.1f "
            "line_mib_s=%.1f packed=%d passes=%u scan_ms=%llu scan_bytes=%llu exit_ms=%llu",
            total_ms, p->stop_ms, p->sent, (double)p->dirty_max / MIB, (double)p->rate / MIB,
            (double)line / MIB, packed, p->pass, scanned ? p->meter.scan_ms : 0ull,
            scanned ? p->meter.scan_sent : 0ull, p->exit_ms);
}
