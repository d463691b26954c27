#include "shell/host/volumes.h"

#include <stdio.h>
#include <string.h>

#include "core/fence/disk_fence.h"
#include "core/op/op.h"
#include "core/volume/volume_identity.h"

#define LOOK_MS      60000 /* average interval of the regular check */
#define NOT_MOUNTED  7     /* OCF_NOT_RUNNING */
#define SEEK_MS      10000
#define SEEK_MOST_MS 20000 /* timeout of one poll, which may have to mount the storage */
#define TIME_MS      2000  /* interval of latency measurements */
#define TIMED_STARTS 4     /* fewer simultaneous starts do not count as a boot storm */
#define STAMP_MS     2000  /* well within the period that agents/host/inspect_storage.c observes */

static bool is_here(const struct volumes *vs, const struct volume *v)
{
    return v != NULL && !v->removing && (v->online & ~v->busy & NODE_BIT(vs->base->cfg.self)) != 0;
}

static bool is_looked_at(const struct volumes *vs, const struct volume *v, enum run_purpose purpose)
{
    for (const struct run *r = vs->runs->first; r != NULL; r = r->next) {
        if (r->purpose == purpose && strcmp(r->job.subject, v->name) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * Runs the monitor action without the `source` parameter. If the source was remounted, the volume's own
 * mount may still work, and VMs using it would keep a restart from replacing it.
 */
static int look(struct volumes *vs, struct run *r, const struct volume *v)
{
    struct params param = {0};

    volume_checks_put(vs->checks, v, NULL, &param);
    return run_volume_agent(vs->runs, r, v, "monitor", AGENT_LOOK_MS, &param);
}

static void begin(struct volumes *vs, const struct volume *v)
{
    struct run *r;

    if (!is_here(vs, v) || is_looked_at(vs, v, RUN_VOLUME) ||
        vs->replica->st->level < event_level(EV_VOLUME_SEEN)) {
        return;
    }
    r = run_new(vs->runs, RUN_VOLUME);
    if (r == NULL) {
        return;
    }
    (void)snprintf(r->job.subject, sizeof r->job.subject, "%s", v->name);
    if (look(vs, r, v) != 0) {
        run_free(vs->runs, r);
    }
}

/* ---- waiting for storage ---- */

static bool may_look(const struct volumes *vs)
{
    return !vs->base->leaving && replica_self(vs->replica) != NULL && replica_is_current(vs->replica);
}

/* Returns true if the volume failed to start here and awaits a retry, or holds a witness that cannot be
 * opened. The witness's vote may be needed to open a term. */
static bool waits(const struct volumes *vs, const struct volume *v)
{
    return !vs->base->leaving && !v->removing && !volume_is_exclusive(v) &&
           (witness_waits_for(vs->witness, v) ||
            (may_look(vs) && (v->wait & ~v->online & ~v->busy & NODE_BIT(vs->base->cfg.self)) != 0));
}

static void seek(struct volumes *vs, const struct volume *v)
{
    struct params param = {0};
    struct run *r = is_looked_at(vs, v, RUN_SEEK) ? NULL : run_new(vs->runs, RUN_SEEK);

    if (r == NULL) {
        return;
    }
    (void)snprintf(r->job.subject, sizeof r->job.subject, "%s", v->name);
    params_put(&param, VOLUME_PARAM(source), "%s", v->source);
    if (v->size_bytes != 0) {
        params_put(&param, VOLUME_PARAM(known), "1");
    }
    volume_checks_put(vs->checks, v, NULL, &param);
    if (run_volume_agent(vs->runs, r, v, "mount", SEEK_MOST_MS, &param) != 0) {
        run_free(vs->runs, r);
    }
}

/* Returns the slot that holds this hash, or NULL. */
static uint64_t *find_missing(struct volumes *vs, uint64_t hash)
{
    for (unsigned i = 0; i < VOLUMES_SOUGHT; i++) {
        if (vs->missing[i] == hash) {
            return &vs->missing[i];
        }
    }
    return NULL;
}

/* Notifies the coordinator only if the storage was seen missing before. Otherwise the start failed for
 * another reason, and a successful mount proves nothing. */
void volumes_sought(struct volumes *vs, struct run *r, const struct run_result *res)
{
    const struct volume *v = state_volume(vs->replica->st, r->job.subject);
    uint64_t *at = v != NULL ? find_missing(vs, name_hash(v->name)) : NULL;
    bool there = res->started && !res->timed_out && res->code == 0;
    struct buf b = BUF_INIT;

    if (v != NULL && res->started && !r->cancelled && !there && at == NULL &&
        (at = find_missing(vs, 0)) != NULL) {
        *at = name_hash(v->name);
    } else if (there && at != NULL) {
        *at = 0;
        buf_u8(&b, SHELL_STORAGE);
        buf_u8(&b, SHELL_MESSAGE_FORMAT);
        buf_str(&b, v->name);
        if (!b.failed) { /* otherwise the cluster's own retry follows later */
            outbox_send(vs->outbox, b.data, b.len);
        }
        buf_fini(&b);
    }
    run_free(vs->runs, r);
}

/* Returns true if another node has lost the volume. Successful writes from this node show that only that
 * node's path has failed, and not the storage (D8). */
static bool is_watched(const struct volumes *vs, const struct volume *v)
{
    return v->lost != 0 && may_look(vs) && is_here(vs, v);
}

static void seek_all(struct volumes *vs)
{
    for (unsigned i = 0; i < vs->replica->st->volumes; i++) {
        const struct volume *v = vs->replica->st->volume[i];

        if (waits(vs, v)) {
            vs->seek_ms = vs->base->now + SEEK_MS;
            seek(vs, v);
        } else if (is_watched(vs, v)) {
            vs->seek_ms = vs->base->now + SEEK_MS;
            begin(vs, v);
        }
    }
}

/* Returns the volume on which to write a liveness stamp while a node is absent, or NULL. The absent node
 * may only be partitioned, and `quorum force` there sees from the stamp that this node is alive (A16). */
static const struct volume *to_stamp(const struct volumes *vs)
{
    const struct state *st = vs->replica->st;
    const struct volume *v = NULL;

    for (unsigned i = 0; i < st->volumes && v == NULL && state_absent(st) != NULL && may_look(vs); i++) {
        v = strcmp(st->volume[i]->type, "directory") == 0 && is_here(vs, st->volume[i]) ? st->volume[i]
                                                                                        : NULL;
    }
    return v;
}

/* Returns true if this is the lowest node that has the volume. All nodes see the same free space and
 * latency, so only that node reports them. */
static bool reports(const struct volumes *vs, const struct volume *v)
{
    return (v->online & (NODE_BIT(vs->base->cfg.self) - 1)) == 0;
}

/* Returns true while VMs are booting from the volume, because its latency limits further starts
 * (start_latency_ms). */
static bool is_timed(const struct volumes *vs, const struct volume *v)
{
    const struct state *st = vs->replica->st;
    int64_t now_ms;

    if (v->starts < TIMED_STARTS && v->slow == 0) {
        return false;
    }
    now_ms = vs->base->p.clock.wall_ms(vs->base->p.clock.ctx);
    if (st->level < 7 || st->opt.start_latency_ms == 0 || st->opt.starts_per_volume == 0) {
        return false;
    }
    if (!volume_has_files(v) || now_ms < v->starts_ms || now_ms - v->starts_ms >= 2 * BOOT_MS) {
        return false;
    }
    return reports(vs, v) && is_here(vs, v) && may_look(vs);
}

void volumes_consider(struct volumes *vs)
{
    bool times = vs->base->now >= vs->time_ms;

    for (unsigned i = 0; times && i < vs->replica->st->volumes; i++) {
        if (is_timed(vs, vs->replica->st->volume[i])) {
            vs->time_ms = vs->base->now + TIME_MS;
            begin(vs, vs->replica->st->volume[i]);
        }
    }
    if (vs->base->now >= vs->stamp_ms && to_stamp(vs) != NULL) {
        vs->stamp_ms = vs->base->now + STAMP_MS;
        begin(vs, to_stamp(vs));
    }
    if (vs->base->leaving) { /* hung storage must not delay the daemon's exit (N2) */
        runs_cancel(vs->runs, RUN_VOLUME);
        runs_cancel(vs->runs, RUN_SEEK);
    }
    if (vs->base->now >= vs->seek_ms) {
        seek_all(vs);
    }
    if (!may_look(vs) || vs->base->now < vs->look_ms) {
        return;
    }
    /* Randomized, so that the nodes' checks do not all write to the storage simultaneously. */
    vs->look_ms = vs->base->now + LOOK_MS / 2 + vs->base->p.clock.random(vs->base->p.clock.ctx) % LOOK_MS;
    for (unsigned i = 0; i < vs->replica->st->volumes; i++) {
        begin(vs, vs->replica->st->volume[i]);
    }
}

uint64_t volumes_next_ms(const struct volumes *vs)
{
    bool some = false;
    uint64_t next;

    for (unsigned i = 0; i < vs->replica->st->volumes && !some; i++) {
        some = waits(vs, vs->replica->st->volume[i]) || is_watched(vs, vs->replica->st->volume[i]);
    }
    next = may_look(vs) ? vs->look_ms : NEVER;
    for (unsigned i = 0; i < vs->replica->st->volumes && vs->time_ms < next; i++) {
        next = is_timed(vs, vs->replica->st->volume[i]) ? vs->time_ms : next;
    }
    next = vs->stamp_ms < next && to_stamp(vs) != NULL ? vs->stamp_ms : next;
    return some && vs->seek_ms < next ? vs->seek_ms : next;
}

void volumes_doubt(struct volumes *vs, const struct vm *vm)
{
    for (unsigned i = 0; i < vm->disks && may_look(vs); i++) {
        const struct volume *v = vm_volume(vs->replica->st, vm->disk[i]);

        if (v != NULL) {
            begin(vs, v);
            volume_checks_doubt(vs->checks, v);
        }
    }
}

/* Returns true if the inventory lists a paused VM, which may have had an I/O error. */
static bool has_paused(const struct event *inventory)
{
    for (unsigned i = 0; i < inventory->kvs; i++) {
        if (strcmp(inventory->kv[i].value, obs_key(OBS_PAUSED)) == 0) {
            return true;
        }
    }
    return false;
}

void volumes_applied(struct volumes *vs, const struct event *e, const struct applied *a)
{
    if (a->rc != 0) {
        return;
    }
    if ((e->kind == EV_VOLUME_SEEN && e->num != 0) || (e->kind == EV_DEADLINE && e->num == DL_LOSS)) {
        vs->seek_ms = 0;
    } else if ((e->kind == EV_INVENTORY && e->node == vs->base->cfg.self && has_paused(e)) ||
               (e->kind == EV_LEVEL && e->num >= IDENTITY_LEVEL)) {
        vs->look_ms = 0;
    }
}

static bool differs(uint64_t known, uint64_t now, uint64_t least)
{
    uint64_t by = known > now ? known - now : now - known;

    return by > known / 16 && by > least;
}

/* Returns true if the free space has changed enough to report. Smaller changes count when the volume is
 * nearly full. */
static bool room_differs(uint64_t known, uint64_t now, uint64_t size)
{
    uint64_t low = volume_low_bytes(size);

    return (now < low && known >= low) ||
           differs(known, now, now < low || known < low ? low / 64 : size / 1024);
}

/* Returns true if a successful check has something to report. Each node reports its own view of the
 * volume's LUNs (D7). */
static bool has_news(const struct volumes *vs, const struct volume *v, const struct event *e)
{
    uint64_t size = event_get_u64(e, "size_bytes", v->size_bytes);

    if (vs->replica->st->level >= 6 && volume_luns_differ(v, vs->base->cfg.self, event_get(e, "luns"))) {
        return true;
    }
    if (v->lost != 0 && (v->written & NODE_BIT(vs->base->cfg.self)) == 0) {
        return true; /* proves that the storage is still writable (D8) */
    }
    if (identity_is_news(v, e)) {
        return true;
    }
    return reports(vs, v) &&
           ((event_get(e, "latency_ms") != NULL &&
             order_slow_after(vs->replica->st, v, event_get_u64(e, "latency_ms", 0)) != v->slow) ||
            differs(v->size_bytes, size, size / 1024) ||
            room_differs(v->free_bytes, event_get_u64(e, "free_bytes", v->free_bytes), size));
}

/* Reports the result of a check. `why` describes the failure, or is NULL if the volume works. */
static void tell(struct volumes *vs, struct run *r, const char *why)
{
    struct event *e = &r->result;

    e->kind = EV_VOLUME_SEEN;
    e->node = vs->base->cfg.self;
    e->num = why != NULL;
    (void)snprintf(e->subject, sizeof e->subject, "%s", r->job.subject);
    if ((why != NULL && event_set_text(e, why) != 0) || propose(vs->proposals, e, 0) != 0) {
        base_fail(vs->base, "cannot report the status of volume '%s' to the cluster", r->job.subject);
    }
}

void volumes_done(struct volumes *vs, struct run *r, const struct run_result *res)
{
    const struct volume *v = state_volume(vs->replica->st, r->job.subject);
    bool works = !res->timed_out && res->code == 0;

    if (is_here(vs, v) && res->started && !r->cancelled) {
        if (!works && !r->monitor_repeated &&
            !(res->timed_out && vs->replica->st->level >= 6)) { /* a timeout is not retried */
            r->monitor_repeated = true;
            if (look(vs, r, v) == 0) {
                return;
            }
        }
        run_keep_output(vs->runs, r, res);
        if (!works) {
            tell(vs, r, res->code == NOT_MOUNTED ? "the volume is no longer mounted" : res->reason);
        } else if (has_news(vs, v, &r->result)) {
            tell(vs, r, NULL);
        }
    }
    run_free(vs->runs, r);
}
