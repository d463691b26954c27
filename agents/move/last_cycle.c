#include "move/last_cycle.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/buf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/rc.h"
#include "base/bounded.h"
#include "base/files.h"
#include "base/ocf.h"
#include "base/virt.h"

#define STATS_FILE     "state.json"
#define STATS_FILE_MAX 65536
#define CYCLE_POLL_MS  50
#define SHORT_MS       2000  /* a cycle this short is an acceptable downtime */
#define CYCLES_MAX     8     /* stop waiting for a short cycle after this many cycles */
#define PAUSE_MAX_MS   60000 /* the longest pause of a VM while its last changes are sent */

struct cycle_stats {
    uint64_t done, last_ms, still;
};

static uint64_t json_number_or_zero(struct json_object *o, const char *key)
{
    struct json_object *n = NULL;

    return json_object_is_type(o, json_type_object) && json_object_object_get_ex(o, key, &n)
               ? json_object_get_uint64(n)
               : 0;
}

/* Reads the replication service's cycle statistics (docs/dev/data-formats.md). */
static void read_cycle_stats(const char *replication_dir, struct cycle_stats *figures)
{
    AUTO_JSON struct json_object *o = NULL;
    CLEANUP(buf_fini) struct buf b = BUF_INIT;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.4000s/" STATS_FILE, replication_dir);
    if (files_read(path, STATS_FILE_MAX, &b, NULL) == RC_OK) {
        o = json_tokener_parse((const char *)b.data);
    }
    *figures = (struct cycle_stats){json_number_or_zero(o, "cycles_done"), json_number_or_zero(o, "last_ms"),
                                    json_number_or_zero(o, LAST_CYCLE_STILL)};
}

static bool should_keep_waiting(long deadline_ms)
{
    return !bounded_cancelled() && monotonic_ms() < deadline_ms;
}

int last_cycle_await_replica_catch_up(const char *replication_dir, long deadline_ms, struct err *e)
{
    struct cycle_stats first, figures;

    read_cycle_stats(replication_dir, &first);
    figures = first;
    while (should_keep_waiting(deadline_ms) && (figures.done == first.done || figures.last_ms > SHORT_MS) &&
           figures.done < first.done + CYCLES_MAX) {
        ocf_sleep_ms(CYCLE_POLL_MS);
        read_cycle_stats(replication_dir, &figures);
    }
    return figures.done > first.done
               ? RC_OK
               : err_set(e, RC_TIMED_OUT, "timed out waiting for the replica to catch up");
}

static int await_last_replication_cycle(const char *replication_dir, uint64_t save_id, long deadline_ms,
                                        struct err *e)
{
    struct cycle_stats figures;

    for (read_cycle_stats(replication_dir, &figures);
         figures.still != save_id && should_keep_waiting(deadline_ms);
         read_cycle_stats(replication_dir, &figures)) {
        ocf_sleep_ms(CYCLE_POLL_MS);
    }
    return figures.still == save_id
               ? RC_OK
               : err_set(e, RC_TIMED_OUT,
                         "the VM's last writes did not reach the other site within %d s, "
                         "because the VM writes faster than the network link can transfer",
                         PAUSE_MAX_MS / 1000);
}

static int pause_for_last_cycle(virDomainPtr dom, struct err *e)
{
    /* Record the pause first, so that the VM is resumed even if this process dies (W5). */
    if (virt_state(dom) == VIRT_RUNNING && (!virt_note_halt(dom, true) || virDomainSuspend(dom) < 0)) {
        return err_set(e, RC_FAILED, "cannot pause the VM: %s", virt_why());
    }
    return RC_OK;
}

/* Resumes the VM if pause_for_last_cycle() paused it, unless the action was cancelled. */
static void resume_vm_after_failed_cycle(virDomainPtr dom)
{
    if (virt_is_halted(dom) && !bounded_cancelled()) {
        (void)virDomainResume(dom);
        (void)virt_note_halt(dom, false);
    }
}

int last_cycle_write_request_file(const char *replication_dir, const char *save_id, struct err *e)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.4000s/" LAST_CYCLE_STILL, replication_dir);
    return files_replace(path, save_id, strlen(save_id), 0600, e);
}

int last_cycle_pause_vm_and_replicate(virDomainPtr dom, const char *replication_dir, const char *save_id,
                                      struct err *e)
{
    long now = monotonic_ms(), third = ocf_left_ms() / 3;
    int rc = last_cycle_await_replica_catch_up(replication_dir, now + third, e);

    if (rc != RC_OK) {
        return rc;
    }
    rc = last_cycle_write_request_file(replication_dir, save_id, e);
    rc = rc == RC_OK ? pause_for_last_cycle(dom, e) : rc;
    now = monotonic_ms();
    rc = rc == RC_OK ? await_last_replication_cycle(replication_dir, strtoull(save_id, NULL, 10),
                                                    now + (third < PAUSE_MAX_MS ? third : PAUSE_MAX_MS), e)
                     : rc;
    if (rc != RC_OK) {
        resume_vm_after_failed_cycle(dom);
    }
    return rc;
}

int last_cycle_request_and_await(const char *replication_dir, const char *save_id, struct err *e)
{
    int rc = last_cycle_write_request_file(replication_dir, save_id, e);

    return rc == RC_OK ? await_last_replication_cycle(replication_dir, strtoull(save_id, NULL, 10),
                                                      monotonic_ms() + PAUSE_MAX_MS, e)
                       : rc;
}
