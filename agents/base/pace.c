#include "base/pace.h"

#include <pthread.h>
#include <time.h>

#include "base/ocf.h"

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
}

/* ---- the last figures ---- */

static struct {
    pthread_mutex_t mutex;
    pthread_cond_t came;
    bool awaited, done;
    struct pace pace;
} last = {.mutex = PTHREAD_MUTEX_INITIALIZER, .came = PTHREAD_COND_INITIALIZER};

static void on_completed(virConnectPtr conn, virDomainPtr dom, virTypedParameterPtr params, int n, void *arg)
{
    unsigned long long ms;

    (void)conn;
    (void)dom;
    (void)arg;
    (void)pthread_mutex_lock(&last.mutex);
    pace_read(&last.pace, params, n);
    last.pace.stop_ms = number(params, n, VIR_DOMAIN_JOB_DOWNTIME, 0);
    ms = number(params, n, VIR_DOMAIN_JOB_TIME_ELAPSED, 0);
    last.pace.rate =
        ms > 0 ? last.pace.sent * 1000 / ms : 0; /* the mean; it has only that of the last pass */
    last.done = true;
    (void)pthread_cond_signal(&last.came);
    (void)pthread_mutex_unlock(&last.mutex);
}

void pace_await_last(virDomainPtr dom)
{
    last.awaited =
        virConnectDomainEventRegisterAny(virDomainGetConnect(dom), dom, VIR_DOMAIN_EVENT_ID_JOB_COMPLETED,
                                         VIR_DOMAIN_EVENT_CALLBACK(on_completed), NULL, NULL) >= 0;
}

void pace_take_last(struct pace *p, long ms)
{
    struct timespec until;
    int rc = 0;

    if (!last.awaited) {
        return;
    }
    (void)clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += ms / 1000;
    until.tv_nsec += ms % 1000 * 1000000L;
    until.tv_sec += until.tv_nsec / 1000000000L;
    until.tv_nsec %= 1000000000L;
    (void)pthread_mutex_lock(&last.mutex);
    while (!last.done && rc == 0) {
        rc = pthread_cond_timedwait(&last.came, &last.mutex, &until);
    }
    if (last.done) {
        last.pace.dirty_max = p->dirty_max;
        *p = last.pace;
    }
    (void)pthread_mutex_unlock(&last.mutex);
}

void pace_say_tried(const struct pace *p, unsigned long long line, bool packed)
{
    if (p->sent != 0) {
        ocf_say("tried: bytes=%llu dirty_mib_s=%.1f rate_mib_s=%.1f line_mib_s=%.1f packed=%d", p->sent,
                (double)p->dirty_max / MIB, (double)p->rate / MIB, (double)line / MIB, packed);
    }
}

void pace_say_moved(const struct pace *p, long total_ms, unsigned long long line, bool packed)
{
    ocf_say("migrated: total_ms=%ld downtime_ms=%llu bytes=%llu dirty_mib_s=%.1f rate_mib_s=%.1f "
            "line_mib_s=%.1f packed=%d passes=%u",
            total_ms, p->stop_ms, p->sent, (double)p->dirty_max / MIB, (double)p->rate / MIB,
            (double)line / MIB, packed, p->pass);
}
