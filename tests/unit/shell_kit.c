#include "tests/unit/shell_kit.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int kit_send(void *ctx, const void *data, size_t len)
{
    if (((struct kit *)ctx)->busy) {
        return RC_BUSY;
    }
    buf_blob(&((struct kit *)ctx)->sent, data, len);
    return 0;
}

static uint32_t kit_ring_ms(void *ctx)
{
    return ((struct kit *)ctx)->ring_ms;
}

static int fail_fsync_once(struct kit *k, bool *failed, struct err *err)
{
    if (!k->fsync_fails) {
        return 0;
    }
    k->fsync_fails = false;
    *failed = true;
    return err_set(err, RC_IO, "fsync failed");
}

static int kit_persist(void *ctx, const struct journal *j, const struct journal_persist *p, bool *failed,
                       struct err *err)
{
    struct kit *k = ctx;

    (void)j, (void)p;
    k->writes++;
    if (fail_fsync_once(k, failed, err) != 0) {
        return RC_IO;
    }
    k->now += k->disk_full ? k->disk_ms : 0;
    return k->disk_full ? err_set(err, RC_IO, "No space left on device") : 0;
}

static int kit_snapshot(void *ctx, const struct journal_snapshot *s, const uint8_t *blob, bool *failed,
                        struct err *err)
{
    (void)s, (void)blob;
    return fail_fsync_once(ctx, failed, err);
}

static int kit_snapshot_read(void *ctx, uint64_t index, uint64_t offset, void *out, size_t len)
{
    (void)ctx, (void)index, (void)offset, (void)out, (void)len;
    return RC_NOT_FOUND;
}

static int kit_load(void *ctx, struct journal_load *out, struct err *err)
{
    memset(out, 0, sizeof *out);
    if (((struct kit *)ctx)->disk_gone) {
        ((struct kit *)ctx)->now += ((struct kit *)ctx)->disk_ms;
        return err_set(err, RC_IO, "Read-only file system");
    }
    if (((struct kit *)ctx)->reload != NULL) {
        *out = *((struct kit *)ctx)->reload;
        ((struct kit *)ctx)->reload = NULL;
        return 0;
    }
    out->lost = ((struct kit *)ctx)->set_asides > 0;
    out->fresh.incarnation = 11;
    out->fresh.cluster.lo = 12;
    return 0;
}

static int kit_set_aside(void *ctx, const char *why, struct err *err)
{
    (void)why;
    if (((struct kit *)ctx)->disk_gone) {
        ((struct kit *)ctx)->now += ((struct kit *)ctx)->disk_ms;
        return err_set(err, RC_IO, "Read-only file system");
    }
    ((struct kit *)ctx)->set_asides++;
    return 0;
}

static int kit_history_add(void *ctx, const struct history_row *row)
{
    struct kit *k = ctx;

    k->rows++;
    k->quorum_outages += strcmp(row->kind, event_key(EV_QUORUM_OUTAGE)) == 0;
    return 0;
}

static bool kit_history_trim(void *ctx, uint32_t days, uint32_t mib, int64_t now)
{
    struct kit *k = ctx;

    (void)now;
    k->trim_days = days;
    k->trim_mib = mib;
    return k->trim_more;
}

static const char *kit_history_error(void *ctx)
{
    return ((struct kit *)ctx)->trail_error;
}

static int kit_run(void *ctx, const struct run_spec *spec)
{
    struct kit *k = ctx;
    struct kit_run *r = k->run;

    while (r < k->run + k->runs && !r->over) { /* a place that is free again */
        r++;
    }
    if (r == k->run + KIT_RUNS_MAX) {
        return RC_BUSY;
    }
    k->runs += r == k->run + k->runs;
    event_fini(&r->param);
    memset(r, 0, sizeof *r);
    r->id = spec->id;
    r->timeout_ms = spec->timeout_ms;
    r->goes_on = spec->goes_on;
    r->urgent = spec->urgent;
    r->bars_node = spec->bars_node;
    snprintf(r->request, sizeof r->request, "%s", spec->request != NULL ? spec->request : "");
    snprintf(r->serial, sizeof r->serial, "%s", spec->serial != NULL ? spec->serial : "");
    snprintf(r->images, sizeof r->images, "%s", spec->images != NULL ? spec->images : "");
    snprintf(r->agent, sizeof r->agent, "%s", spec->agent);
    snprintf(r->action, sizeof r->action, "%s", spec->action);
    for (unsigned i = 0; i < spec->params; i++) {
        event_put(&r->param, spec->param[i].key, spec->param[i].value);
    }
    return 0;
}

static void kit_cancel(void *ctx, uint64_t id)
{
    struct kit *k = ctx;

    for (unsigned i = 0; i < k->runs; i++) {
        k->run[i].cancelled |= k->run[i].id == id;
    }
}

static bool kit_orphans(void *ctx)
{
    const struct kit *k = ctx;

    return k->fence_orphans;
}

static void kit_prepare(void *ctx, const char *agent, unsigned count)
{
    struct kit *k = ctx;

    snprintf(k->ready, sizeof k->ready, "%s", agent != NULL ? agent : "");
    k->readies = agent != NULL ? count : 0;
}

static uint64_t kit_now_ms(void *ctx)
{
    return ((struct kit *)ctx)->now;
}

static int64_t kit_wall_ms(void *ctx)
{
    return (int64_t)((struct kit *)ctx)->now + ((struct kit *)ctx)->wall_offset_ms;
}

static uint64_t kit_random(void *ctx)
{
    (void)ctx;
    return 4; /* chosen by fair dice roll: xkcd.com/221 */
}

static void kit_answer(void *ctx, uint64_t request, int rc, const struct err *err, uint64_t op)
{
    struct kit *k = ctx;

    (void)request;
    k->answer_rc = rc;
    k->answer_op = op;
    if (err != NULL) {
        k->answer_err = *err;
    }
}

static void kit_told(void *ctx, uint64_t request, const char *text)
{
    struct kit *k = ctx;

    (void)request;
    free(k->told);
    k->told = strdup(text);
}

static void kit_log(void *ctx, enum log_level level, const char *text)
{
    struct kit *k = ctx;

    if (level == LOG_L_ERROR) {
        snprintf(k->alarm, sizeof k->alarm, "%s", text);
        k->alarms++;
    }
    if (k->verbose) {
        printf("%d %s\n", (int)level, text);
    }
}

static bool kit_members(void *ctx, const struct member_node *node, unsigned nodes, bool witness, bool all,
                        bool lead)
{
    struct kit *k = ctx;

    (void)witness;
    (void)lead;
    k->listed = 0;
    k->unread = k->unread || !all;
    for (unsigned i = 0; i < nodes; i++) {
        k->listed |= NODE_BIT(node[i].id);
        snprintf(k->address, sizeof k->address, "%s", node[i].address);
    }
    return true;
}

static void kit_leave(void *ctx)
{
    ((struct kit *)ctx)->leaves++;
}

static void kit_expect(void *ctx, unsigned votes)
{
    ((struct kit *)ctx)->expects = votes;
}

int kit_start_as(struct kit *k, unsigned level, struct journal_load *load, struct err *err)
{
    struct shell_config c = {.self = 1,
                             .feature_level = level,
                             .name = "node1",
                             .cluster = "c",
                             .boot = "b",
                             .session = 7,
                             .memory_mib = 4096,
                             .cpus = 1,
                             .configured = {1},
                             .configureds = 1,
                             .election_ms = 500,
                             .heartbeat_ms = 90,
                             .commit_ms = 1900,
                             .hypervisor = "test:///",
                             .migration_uri = "test://%s/",
                             .agent_lock_dir = "/l"};
    struct ports p = {.msg = {k, kit_send, kit_ring_ms},
                      .store = {.ctx = k,
                                .persist = kit_persist,
                                .snapshot = kit_snapshot,
                                .snapshot_read = kit_snapshot_read,
                                .load = kit_load,
                                .set_aside = kit_set_aside,
                                .history_add = kit_history_add,
                                .history_trim = kit_history_trim,
                                .history_error = kit_history_error},
                      .run = {.ctx = k,
                              .run = kit_run,
                              .cancel = kit_cancel,
                              .fence_orphans = kit_orphans,
                              .prepare = kit_prepare},
                      .clock = {.ctx = k, .now_ms = kit_now_ms, .wall_ms = kit_wall_ms, .random = kit_random},
                      .client = {k, kit_answer, kit_log, kit_told},
                      .member = {.ctx = k, .members = kit_members, .leave = kit_leave, .expect = kit_expect}};
    struct journal_load nothing;

    memset(k, 0, sizeof *k);
    k->now = 1000;
    kit_load(k, &nothing, NULL);
    k->sh = shell_new(&c, &p, load != NULL ? load : &nothing, err);
    if (k->sh == NULL) {
        return err != NULL ? err->rc : RC_FAILED;
    }
    shell_view(k->sh, 1, 1, true, 1);
    return 0;
}

void kit_start(struct kit *k)
{
    if (kit_start_as(k, 0, NULL, NULL) != 0) {
        abort();
    }
}

void kit_open(struct kit *k)
{
    kit_start(k);
    kit_settle(k);
}

void kit_settle(struct kit *k)
{
    kit_pass(k, 1500);
    kit_end(k, kit_find(k, "inventory"), 0, "libvirt: ok\nend 0\n");
    kit_pass(k, 100);
}

void kit_use_no_quorum_stop(struct kit *k)
{
    k->sh->replica.st->opt.no_quorum = NO_QUORUM_STOP;
}

void kit_close(struct kit *k)
{
    for (unsigned i = 0; i < k->runs; i++) {
        event_fini(&k->run[i].param);
    }
    shell_free(k->sh);
    buf_fini(&k->sent);
    free(k->told);
}

static void deliver(struct kit *k)
{
    struct buf sent = k->sent;
    struct rd r;
    size_t len;
    const uint8_t *p;

    buf_init(&k->sent);
    for (rd_init(&r, sent.data, sent.len);
         !k->silent && rd_left(&r) > 0 && (p = rd_blob(&r, &len)) != NULL;) {
        shell_message(k->sh, 1, p, len);
    }
    buf_fini(&sent);
    shell_tick(k->sh);
}

/* What VMs take from this host; of its processors and certificates there is nothing new. */
static void tell_needs(struct kit *k)
{
    const struct run_result res = {.started = true, .output = k->needs != NULL ? k->needs : "needs: 1\n"};
    const struct run_result nothing = {.started = true, .output = ""};

    for (unsigned i = 0; i < k->runs; i++) {
        if (!k->run[i].over && strcmp(k->run[i].action, "needs") == 0) {
            k->run[i].over = true;
            shell_run_done(k->sh, k->run[i].id, &res);
        } else if (!k->run[i].over && strcmp(k->run[i].action, "processors") == 0 && k->processors != NULL) {
            k->run[i].over = true;
            shell_run_done(k->sh, k->run[i].id,
                           &(struct run_result){.started = true, .output = k->processors});
        } else if (!k->run[i].over &&
                   (strcmp(k->run[i].action, "processors") == 0 || strcmp(k->run[i].action, "images") == 0 ||
                    (strcmp(k->run[i].action, "load") == 0 && !k->holds_load) ||
                    strcmp(k->run[i].action, "guest-luns") == 0 ||
                    strcmp(k->run[i].action, "certificates") == 0 ||
                    strcmp(k->run[i].action, "storage") == 0)) {
            k->run[i].over = true;
            shell_run_done(k->sh, k->run[i].id, &nothing);
        }
    }
}

void kit_pass(struct kit *k, unsigned ms)
{
    for (unsigned i = 0; i < ms; i += 50) {
        k->now += 50;
        tell_needs(k);
        shell_tick(k->sh);
        deliver(k);
    }
}

struct kit_run *kit_find(struct kit *k, const char *action)
{
    struct kit_run *oldest = NULL;

    for (unsigned i = 0; i < k->runs; i++) {
        struct kit_run *r = &k->run[i];

        if (!r->over && strcmp(r->action, action) == 0 && (oldest == NULL || r->id < oldest->id)) {
            oldest = r;
        }
    }
    return oldest;
}

void kit_end(struct kit *k, struct kit_run *r, int code, const char *output)
{
    struct run_result res = {.started = true, .code = code, .output = output};

    if (r == NULL) {
        return;
    }
    r->over = true;
    snprintf(res.reason, sizeof res.reason, "%s", code ? "it failed" : "");
    shell_run_done(k->sh, r->id, &res);
    kit_pass(k, 100);
}

int kit_command(struct kit *k, enum event_kind kind, const char *subject, const char *text, ...)
{
    struct event e;
    const char *key;
    va_list ap;

    event_init(&e, kind);
    snprintf(e.subject, sizeof e.subject, "%s", subject);
    if (text != NULL) {
        event_set_text(&e, text);
    }
    va_start(ap, text);
    while ((key = va_arg(ap, const char *)) != NULL) {
        event_put(&e, key, va_arg(ap, const char *));
    }
    va_end(ap);
    k->answer_rc = 1;
    memset(&k->answer_err, 0, sizeof k->answer_err);
    shell_command(k->sh, 1, &e);
    kit_pass(k, 100);
    return k->answer_rc;
}

struct journal_load kit_stored(unsigned n, unsigned level)
{
    struct journal_load l = {.cluster = {12, 0}, .incarnation = 11, .promise = {.term = 1}};
    struct state *st = state_new();
    struct buf b = BUF_INIT;

    st->level = level;
    st->index = st->term = 1;
    state_encode(st, &b);
    state_free(st);
    l.snapshot = (struct journal_snapshot){.index = 1, .term = 1, .size = b.len, .members = {.n = n}};
    for (unsigned i = 0; i < n; i++) {
        l.snapshot.members.v[i] = (struct journal_member){i + 1, 11 + i, 1, JOURNAL_NODE, false};
    }
    l.prev.index = l.prev.term = 1;
    l.mark = (struct journal_mark){.incarnation = 11, .cluster = l.cluster, .term = 1, .index = 1};
    l.fresh.incarnation = l.fresh.cluster.lo = 99;
    l.blob = b.data; /* owned by it */
    return l;
}
