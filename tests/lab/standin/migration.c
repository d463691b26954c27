/* migration.c - peer-to-peer live migration between stand-in hosts. It takes time, but copies no memory. */
#include <errno.h>

#include "common/cleanup.h"
#include "daemon.h"

#define LINK_MIB_S  65536 /* a small VM moves at once, and 1 TiB in 17 s */
#define DIRTY_SHARE 16    /* the guest changes this fraction of the memory that a pass has copied */
#define STEP_MS     100
#define DOWNTIME_MS 1
#define PAGE_BYTES  4096

static void add_statistic(struct message *m, const char *name, guint64 value)
{
    message_add(m, name);
    message_add_number(m, value);
}

static void add_statistics(struct message *m, const struct domain *d, const struct job *job)
{
    add_statistic(m, VIR_DOMAIN_JOB_OPERATION, (guint64)job->operation);
    add_statistic(m, VIR_DOMAIN_JOB_TIME_ELAPSED, job->elapsed_ms);
    add_statistic(m, VIR_DOMAIN_JOB_DOWNTIME, DOWNTIME_MS);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_TOTAL, d->memory_kib * 1024);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_PROCESSED, job->sent);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_REMAINING, job->remaining);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_BPS, job->rate);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_ITERATION, job->pass);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_PAGE_SIZE, PAGE_BYTES);
    add_statistic(m, VIR_DOMAIN_JOB_MEMORY_DIRTY_RATE,
                  job->pass > 1 ? job->rate / DIRTY_SHARE / PAGE_BYTES : 0);
}

bool migration_statistics(struct request *r)
{
    bool completed = (message_next_number(&r->in) & VIR_DOMAIN_JOB_STATS_COMPLETED) != 0;
    const struct job *job = completed ? &r->domain->completed : &r->domain->job;

    if (!completed && job->operation == VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN) {
        return FAIL(r->error, VIR_ERR_OPERATION_UNSUPPORTED,
                    "Operation not supported: migration statistics are available only on the source host");
    }
    if (job->operation == 0) {
        message_add_number(&r->out, VIR_DOMAIN_JOB_NONE);
        return true;
    }
    message_add_number(&r->out, completed ? VIR_DOMAIN_JOB_COMPLETED : VIR_DOMAIN_JOB_UNBOUNDED);
    add_statistics(&r->out, r->domain, job);
    return true;
}

/* ---- the target ---- */

bool migration_prepare(struct request *r)
{
    r->incoming = domain_start(message_next(&r->in), true, r->error);
    if (r->incoming != NULL) {
        r->incoming->job.operation = VIR_DOMAIN_JOB_OPERATION_MIGRATION_IN;
        wire_set_timeout(r->fd);
    }
    return r->incoming != NULL;
}

bool migration_finish(struct request *r)
{
    struct domain *d = r->domain;

    d->completed = d->job;
    d->completed.elapsed_ms = message_next_number(&r->in);
    if ((message_next_number(&r->in) & VIR_MIGRATE_PAUSED) != 0) {
        domain_pause(d, VIR_DOMAIN_PAUSED_USER);
    } else if (!domain_run(d, VIR_DOMAIN_RUNNING_MIGRATED, r->error)) {
        return false;
    }
    d->job = (struct job){0};
    domain_release(g_steal_pointer(&r->incoming));
    return true;
}

/* ---- the source ---- */

/* Fails with VIR_ERR_RPC if the target does not answer. */
static bool ask_target(int fd, const char *verb, const char *argument, guint64 elapsed_ms, guint64 flags,
                       GError **error)
{
    AUTO_MESSAGE struct message m = {0};
    bool answered;
    int code;

    message_add(&m, verb);
    message_add(&m, argument);
    message_add_number(&m, elapsed_ms);
    message_add_number(&m, flags);
    g_mutex_unlock(&big_lock);
    answered = wire_send(fd, &m) && wire_receive(fd, &m);
    g_mutex_lock(&big_lock);
    if (!answered) {
        return FAIL(error, VIR_ERR_RPC, "operation failed: Lost connection to destination host");
    }
    code = (int)message_next_number(&m);
    return code == VIR_ERR_OK || FAIL(error, code, "%s", message_next(&m));
}

static bool may_continue(const struct domain *d, GError **error)
{
    if (d->state == VIR_DOMAIN_SHUTOFF) {
        return FAIL(error, VIR_ERR_OPERATION_FAILED, "operation failed: domain is not running");
    }
    return !d->job.aborted || FAIL(error, VIR_ERR_OPERATION_ABORTED,
                                   "operation aborted: job 'migration out' canceled by client");
}

static bool copy_pass(struct domain *d, int fd, GError **error)
{
    struct job *job = &d->job;

    while (job->remaining > 0) {
        guint64 bytes, ms;

        job->rate = (d->max_speed_mib != 0 ? MIN(d->max_speed_mib, LINK_MIB_S) : LINK_MIB_S) << 20;
        bytes = MIN(job->remaining, job->rate * STEP_MS / 1000);
        ms = MAX(bytes * 1000 / job->rate, 1);
        g_mutex_unlock(&big_lock);
        g_usleep(ms * 1000);
        g_mutex_lock(&big_lock);
        if (!ask_target(fd, "state", d->uuid, 0, 0, error) || !may_continue(d, error)) {
            return false;
        }
        job->elapsed_ms += ms;
        job->sent += bytes;
        job->remaining -= bytes;
    }
    return true;
}

static bool copy_memory(struct domain *d, int fd, GError **error)
{
    guint64 dirty = d->memory_kib * 1024;

    do {
        d->job.pass++;
        d->job.remaining = dirty;
        if (!copy_pass(d, fd, error)) {
            return false;
        }
        dirty /= DIRTY_SHARE;
    } while (dirty > 0 && dirty * 1000 / d->job.rate > d->max_downtime_ms);
    return true;
}

/* If the target's answer is lost, the source stays paused: the VM may run there. */
static bool switch_over(struct domain *d, int fd, guint64 flags, GError **error)
{
    domain_pause(d, VIR_DOMAIN_PAUSED_MIGRATION);
    domain_unlock_images(d);
    if (ask_target(fd, "finish", d->uuid, d->job.elapsed_ms, flags, error)) {
        domain_end(d, "migrated");
        return true;
    }
    if ((*error)->code != VIR_ERR_RPC && d->state == VIR_DOMAIN_PAUSED) {
        (void)domain_run(d, VIR_DOMAIN_RUNNING_MIGRATION_CANCELED, NULL);
    }
    return false;
}

bool migration_send(struct request *r)
{
    struct domain *d = r->domain;
    const char *uri = message_next(&r->in);
    guint64 flags = message_next_number(&r->in);
    AUTO_CLOSE int fd = -1;
    bool moved;

    if (d->job.operation != 0) {
        return FAIL(r->error, VIR_ERR_OPERATION_TIMEOUT,
                    "Timed out during operation: cannot acquire state change lock");
    }
    d->job.operation = VIR_DOMAIN_JOB_OPERATION_MIGRATION_OUT;
    g_mutex_unlock(&big_lock);
    fd = wire_connect(uri);
    g_mutex_lock(&big_lock);
    moved = (fd >= 0 || FAIL(r->error, VIR_ERR_OPERATION_FAILED,
                             "operation failed: Failed to connect to remote libvirt URI %s", uri)) &&
            ask_target(fd, "prepare", d->xml, 0, 0, r->error) && copy_memory(d, fd, r->error) &&
            switch_over(d, fd, flags, r->error);
    add_statistics(&r->out, d, &d->job);
    d->job = (struct job){0};
    return moved;
}
