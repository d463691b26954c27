#include "adapters/corosync/corosync.h"

#include "adapters/log.h"
#include "common/rc.h"

#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <glib-unix.h>
#include <glib.h>
#include <inttypes.h>
#include <string.h>

#define QUEUE_MAX          256 /* messages that flow control holds back */
#define QUEUE_RETRY_MS     2
#define FLYING_MAX         100 /* of our own messages that have not come back */
#define DISPATCH_MAX       64  /* events in one loop turn */
#define RECONNECT_FIRST_MS 250
#define RECONNECT_MAX_MS   4000
#define RING_NONE          UINT64_MAX
#define RELOAD_KEY         "config.reload_in_progress"
#define TIMES_PREFIX       "runtime.config.totem."
#define TOKEN_KEY          TIMES_PREFIX "token"
#define CONSENSUS_KEY      TIMES_PREFIX "consensus"

struct corosync {
    struct corosync_config c;
    cpg_handle_t cpg;
    quorum_handle_t quorum;
    cmap_handle_t cmap;
    bool have_cpg, have_quorum, have_cmap, connected;
    guint cpg_source, quorum_source, cmap_source, reconnect, retry;
    unsigned reconnect_ms;
    bool lost; /* a call said that the connection is gone: end it from the loop */
    /* the view */
    node_set present, ring;
    struct cpg_ring_id ring_id;
    bool ring_known;
    struct quorum_ring_id quorum_ring_id;
    bool quorum_known, quorate;
    bool joined;  /* cpg has said who is in the group */
    bool changed; /* since the shell was told */
    uint64_t view;
    uint32_t token_ms, consensus_ms;
    GQueue queue;    /* of GBytes */
    unsigned flying; /* messages of ours that have not come back yet */
};

/* ---- views ---- */

static node_set bit_of(uint32_t id)
{
    if (id < 1 || id > NODES_MAX) {
        log_warning("ignoring node ID %u: it is outside the supported range of 1 to %d", id, NODES_MAX);
        return 0;
    }
    return NODE_BIT(id);
}

static bool same_ring(const struct corosync *cs)
{
    return cs->ring_known && cs->quorum_known && cs->ring_id.nodeid == cs->quorum_ring_id.nodeid &&
           cs->ring_id.seq == cs->quorum_ring_id.seq;
}

/* The token's time grows with the list of nodes, and corosync takes a new one without a restart. It tells us:
 * to ask one that hangs would be to hang as well (S2). Sources: corosync.conf(5): a token that is lost for
 * `token` ms, then `consensus` ms until all agree on a new ring; cmap_keys(7). */
static void on_time(cmap_handle_t h, cmap_track_handle_t track, int32_t event, const char *key,
                    struct cmap_notify_value now, struct cmap_notify_value before, void *ctx)
{
    struct corosync *cs = ctx;
    uint32_t *ms = strcmp(key, TOKEN_KEY) == 0       ? &cs->token_ms
                   : strcmp(key, CONSENSUS_KEY) == 0 ? &cs->consensus_ms
                                                     : NULL;

    (void)h;
    (void)track;
    (void)event;
    (void)before;
    if (ms && now.type == CMAP_VALUETYPE_UINT32 && now.len == sizeof *ms) {
        memcpy(ms, now.data, sizeof *ms);
    }
}

static void on_reload(cmap_handle_t h, cmap_track_handle_t track, int32_t event, const char *key,
                      struct cmap_notify_value now, struct cmap_notify_value before, void *ctx)
{
    struct corosync *cs = ctx;

    (void)h;
    (void)track;
    (void)event;
    (void)key;
    (void)before;
    if (cs->c.reloaded && now.type == CMAP_VALUETYPE_UINT8 && now.len == 1 &&
        *(const uint8_t *)now.data == 0) {
        cs->c.reloaded(cs->c.ctx);
    }
}

static uint32_t corosync_ring_ms(void *ctx)
{
    const struct corosync *cs = ctx;

    return cs->token_ms != 0 ? cs->token_ms + cs->consensus_ms : cs->c.ring_ms;
}

static void tell_view(struct corosync *cs)
{
    bool quorate = same_ring(cs) && cs->quorate;

    if (!cs->changed || (cs->connected && !cs->joined)) {
        return;
    }
    cs->changed = false;
    cs->view++;
    log_info("membership change %" PRIu64 ": clusterd runs on node mask %#" PRIx64
             ", corosync on node mask %#" PRIx64 ", ring ID %x.%" PRIx64 ", %s",
             cs->view, cs->present, cs->ring, cs->ring_id.nodeid, cs->ring_id.seq,
             quorate         ? "quorate"
             : same_ring(cs) ? "not quorate"
                             : "quorum not known yet");
    cs->c.view(cs->c.ctx, cs->present, cs->ring, quorate, cs->view);
}

static void on_confchg(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *member,
                       size_t members, const struct cpg_address *left, size_t lefts,
                       const struct cpg_address *joined, size_t joineds)
{
    struct corosync *cs = NULL;

    (void)group;
    (void)left;
    (void)lefts;
    (void)joined;
    (void)joineds;
    if (cpg_context_get(h, (void **)&cs) != CS_OK || !cs) {
        return;
    }
    cs->present = 0;
    for (size_t i = 0; i < members; i++) {
        cs->present |= bit_of(member[i].nodeid);
    }
    cs->joined = true;
    cs->changed = true;
}

static void on_totem(cpg_handle_t h, struct cpg_ring_id ring, uint32_t members, const uint32_t *member)
{
    struct corosync *cs = NULL;

    if (cpg_context_get(h, (void **)&cs) != CS_OK || !cs) {
        return;
    }
    cs->ring_id = ring;
    cs->ring_known = true;
    cs->flying = 0; /* it lives */
    cs->ring = 0;
    for (uint32_t i = 0; i < members; i++) {
        cs->ring |= bit_of(member[i]);
    }
    cs->changed = true;
}

static void on_deliver(cpg_handle_t h, const struct cpg_name *group, uint32_t from, uint32_t pid, void *data,
                       size_t len)
{
    struct corosync *cs = NULL;

    (void)group;
    (void)pid;
    if (cpg_context_get(h, (void **)&cs) != CS_OK || !cs) {
        return;
    }
    cs->flying -= from == cs->c.self && cs->flying > 0;
    tell_view(cs); /* the view before what was said in it */
    if (bit_of(from)) {
        cs->c.message(cs->c.ctx, from, data, len);
    }
}

static void on_quorum(quorum_handle_t h, uint32_t quorate, struct quorum_ring_id ring, uint32_t members,
                      const uint32_t *member)
{
    const void *ctx = NULL;
    struct corosync *cs;

    (void)members;
    (void)member;
    if (quorum_context_get(h, &ctx) != CS_OK || !ctx) {
        return;
    }
    cs = (struct corosync *)(uintptr_t)ctx;
    cs->quorum_ring_id = ring;
    cs->quorum_known = true;
    cs->quorate = quorate != 0;
    cs->changed = true;
}

static void on_nodelist(quorum_handle_t h, struct quorum_ring_id ring, uint32_t members,
                        const uint32_t *member, uint32_t joineds, const uint32_t *joined, uint32_t lefts,
                        const uint32_t *left)
{
    (void)h; /* totem's own change says the same, in cpg's order */
    (void)ring;
    (void)members;
    (void)member;
    (void)joineds;
    (void)joined;
    (void)lefts;
    (void)left;
}

/* ---- sending ---- */

static void drop_queue(struct corosync *cs)
{
    g_queue_clear_full(&cs->queue, (GDestroyNotify)g_bytes_unref);
    if (cs->retry) {
        (void)g_source_remove(cs->retry);
        cs->retry = 0;
    }
}

static void connection_lost(struct corosync *cs, const char *where, cs_error_t code);

/*
 * S2: libqb tells corosync of each message by a byte through a socket, and tries without end where that is
 * full (qb_ipcc_sendv(), 2.0.6): some 270 messages after corosync has hung, this thread would hang as well.
 * All that we send comes back to us, so corosync is given no more while much of it is missing.
 */
static cs_error_t multicast(struct corosync *cs, const void *data, size_t len)
{
    struct iovec iov = {.iov_base = (void *)(uintptr_t)data, .iov_len = len};
    cs_error_t code =
        cs->flying < FLYING_MAX ? cpg_mcast_joined(cs->cpg, CPG_TYPE_AGREED, &iov, 1) : CS_ERR_TRY_AGAIN;

    cs->flying += code == CS_OK;
    return code;
}

static gboolean on_retry(gpointer ctx)
{
    struct corosync *cs = ctx;

    while (!g_queue_is_empty(&cs->queue)) {
        size_t len;
        const void *data = g_bytes_get_data(g_queue_peek_head(&cs->queue), &len);
        cs_error_t code = multicast(cs, data, len);

        if (code == CS_ERR_TRY_AGAIN) {
            return G_SOURCE_CONTINUE;
        }
        if (code != CS_OK) {
            cs->retry = 0;
            connection_lost(cs, "sending", code);
            return G_SOURCE_REMOVE;
        }
        g_bytes_unref(g_queue_pop_head(&cs->queue));
    }
    cs->retry = 0;
    return G_SOURCE_REMOVE;
}

static int corosync_send(void *ctx, const void *data, size_t len)
{
    struct corosync *cs = ctx;
    cs_error_t code = CS_ERR_TRY_AGAIN;

    if (!cs->connected || cs->lost) {
        return RC_UNREACHABLE;
    }
    if (g_queue_is_empty(&cs->queue)) {
        code = multicast(cs, data, len);
    }
    if (code == CS_OK) {
        return 0;
    }
    if (code != CS_ERR_TRY_AGAIN) {
        connection_lost(cs, "sending", code);
        return RC_UNREACHABLE;
    }
    if (g_queue_get_length(&cs->queue) >= QUEUE_MAX) {
        return RC_BUSY;
    }
    g_queue_push_tail(&cs->queue, g_bytes_new(data, len));
    if (!cs->retry) {
        cs->retry = g_timeout_add(QUEUE_RETRY_MS, on_retry, cs);
    }
    return 0;
}

/* ---- the connection ---- */

static gboolean on_reconnect(gpointer ctx);

static void disconnect(struct corosync *cs)
{
    if (cs->cpg_source) {
        (void)g_source_remove(cs->cpg_source);
    }
    if (cs->quorum_source) {
        (void)g_source_remove(cs->quorum_source);
    }
    if (cs->cmap_source) {
        (void)g_source_remove(cs->cmap_source);
    }
    cs->cpg_source = cs->quorum_source = cs->cmap_source = 0;
    drop_queue(cs);
    if (cs->have_cmap) {
        (void)cmap_finalize(cs->cmap);
    }
    if (cs->have_cpg) {
        (void)cpg_finalize(cs->cpg);
    }
    if (cs->have_quorum) {
        (void)quorum_finalize(cs->quorum);
    }
    cs->have_cpg = cs->have_quorum = cs->have_cmap = cs->connected = cs->lost = false;
    cs->joined = cs->ring_known = cs->quorum_known = cs->quorate = false;
    cs->present = cs->ring = 0;
    cs->ring_id = (struct cpg_ring_id){0};
    cs->flying = 0;
}

static void schedule(struct corosync *cs, unsigned ms)
{
    if (!cs->reconnect) {
        cs->reconnect = g_timeout_add(ms, on_reconnect, cs);
    }
}

/* Only notes it: this may be called from deep within a callback of the library. */
static void connection_lost(struct corosync *cs, const char *where, cs_error_t code)
{
    if (!cs->lost) {
        log_error("lost the connection to corosync (%s: %s)", where, cs_strerror(code));
        cs->lost = true;
        schedule(cs, 0);
    }
}

/* True for answers that say that nothing is wrong. */
static bool dispatched(cs_error_t code)
{
    return code == CS_OK || code == CS_ERR_TRY_AGAIN;
}

static gboolean on_cpg(gint fd, GIOCondition cond, gpointer ctx)
{
    struct corosync *cs = ctx;
    cs_error_t code = CS_OK;

    (void)fd;
    (void)cond;
    for (int i = 0; i < DISPATCH_MAX && code == CS_OK && !cs->lost; i++) {
        code = cpg_dispatch(cs->cpg, CS_DISPATCH_ONE_NONBLOCKING);
    }
    if (!dispatched(code)) {
        connection_lost(cs, "cpg", code);
        cs->cpg_source = 0;
        return G_SOURCE_REMOVE;
    }
    tell_view(cs);
    return G_SOURCE_CONTINUE;
}

static gboolean on_quorum_ready(gint fd, GIOCondition cond, gpointer ctx)
{
    struct corosync *cs = ctx;
    cs_error_t code = CS_OK;

    (void)fd;
    (void)cond;
    for (int i = 0; i < DISPATCH_MAX && code == CS_OK; i++) {
        code = quorum_dispatch(cs->quorum, CS_DISPATCH_ONE_NONBLOCKING);
    }
    if (!dispatched(code)) {
        connection_lost(cs, "quorum", code);
        cs->quorum_source = 0;
        return G_SOURCE_REMOVE;
    }
    tell_view(cs);
    return G_SOURCE_CONTINUE;
}

static gboolean on_cmap(gint fd, GIOCondition cond, gpointer ctx)
{
    struct corosync *cs = ctx;
    cs_error_t code = cmap_dispatch(cs->cmap, CS_DISPATCH_ALL);

    (void)fd;
    (void)cond;
    if (!dispatched(code)) {
        connection_lost(cs, "cmap", code);
        cs->cmap_source = 0;
        return G_SOURCE_REMOVE;
    }
    return G_SOURCE_CONTINUE;
}

static cs_error_t open_cmap(struct corosync *cs, int *fd)
{
    cmap_track_handle_t track;
    cs_error_t code = cmap_initialize(&cs->cmap);

    cs->have_cmap = code == CS_OK;
    if (code == CS_OK) {
        code = cmap_track_add(cs->cmap, TIMES_PREFIX, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_PREFIX,
                              on_time, cs, &track);
    }
    if (code == CS_OK) {
        code =
            cmap_track_add(cs->cmap, RELOAD_KEY, CMAP_TRACK_ADD | CMAP_TRACK_MODIFY, on_reload, cs, &track);
    }
    if (code == CS_OK) {
        (void)cmap_get_uint32(cs->cmap, TOKEN_KEY, &cs->token_ms);
        (void)cmap_get_uint32(cs->cmap, CONSENSUS_KEY, &cs->consensus_ms);
        code = cmap_fd_get(cs->cmap, fd);
    }
    return code;
}

static cs_error_t open_quorum(struct corosync *cs, int *fd)
{
    quorum_model_v1_data_t model = {
        .model = QUORUM_MODEL_V1, .quorum_notify_fn = on_quorum, .nodelist_notify_fn = on_nodelist};
    uint32_t type = QUORUM_FREE;
    cs_error_t code = quorum_model_initialize(&cs->quorum, QUORUM_MODEL_V1,
                                              (quorum_model_data_t *)(void *)&model, &type, cs);

    cs->have_quorum = code == CS_OK;
    if (code == CS_OK && type != QUORUM_SET) {
        log_error("corosync has no quorum provider; set 'provider: corosync_votequorum' in the 'quorum' "
                  "section of corosync.conf");
        code = CS_ERR_NOT_SUPPORTED;
    }
    if (code == CS_OK) {
        code = quorum_fd_get(cs->quorum, fd);
    }
    return code == CS_OK ? quorum_trackstart(cs->quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) : code;
}

static cs_error_t open_cpg(struct corosync *cs, int *fd)
{
    cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
                                 .cpg_deliver_fn = on_deliver,
                                 .cpg_confchg_fn = on_confchg,
                                 .cpg_totem_confchg_fn = on_totem,
                                 .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
    struct cpg_name group = {.length = sizeof COROSYNC_GROUP - 1, .value = COROSYNC_GROUP};
    unsigned int self = 0;
    cs_error_t code = cpg_model_initialize(&cs->cpg, CPG_MODEL_V1, (cpg_model_data_t *)(void *)&model, cs);

    cs->have_cpg = code == CS_OK;
    if (code == CS_OK) {
        code = cpg_local_get(cs->cpg, &self);
    }
    if (code == CS_OK && self != cs->c.self) {
        log_error("corosync now identifies this host as node %u instead of node %u; run: systemctl restart "
                  "clusterd",
                  self, cs->c.self);
        code = CS_ERR_NOT_SUPPORTED;
    }
    if (code == CS_OK) {
        code = cpg_fd_get(cs->cpg, fd);
    }
    return code == CS_OK ? cpg_join(cs->cpg, &group) : code;
}

/* GLib takes a source that may not recurse out of the poll and puts it back, with a wake-up, for each
 * message. Ours cannot recurse: nobody runs the loop from within. */
static guint watch_fd(int fd, GUnixFDSourceFunc fn, struct corosync *cs)
{
    GSource *source = g_unix_fd_source_new(fd, G_IO_IN | G_IO_HUP | G_IO_ERR);
    guint id;

    g_source_set_callback(source, (GSourceFunc)(void (*)(void))fn, cs, NULL);
    g_source_set_can_recurse(source, TRUE);
    id = g_source_attach(source, NULL);
    g_source_unref(source);
    return id;
}

static bool connect_all(struct corosync *cs)
{
    int quorum_fd = -1, cpg_fd = -1, cmap_fd = -1;
    cs_error_t code = open_quorum(cs, &quorum_fd);

    if (code == CS_OK) {
        code = open_cmap(cs, &cmap_fd);
    }
    if (code == CS_OK) {
        code = open_cpg(cs, &cpg_fd);
    }
    if (code != CS_OK) {
        if (cs->reconnect_ms == RECONNECT_FIRST_MS) {
            log_notice("waiting for corosync (%s)", cs_strerror(code));
        }
        disconnect(cs);
        return false;
    }
    cs->quorum_source = watch_fd(quorum_fd, on_quorum_ready, cs);
    cs->cpg_source = watch_fd(cpg_fd, on_cpg, cs);
    cs->cmap_source = watch_fd(cmap_fd, on_cmap, cs);
    cs->connected = true;
    cs->reconnect_ms = RECONNECT_FIRST_MS;
    log_notice("joined corosync process group '%s' as node %u", COROSYNC_GROUP, cs->c.self);
    return true;
}

static gboolean on_reconnect(gpointer ctx)
{
    struct corosync *cs = ctx;

    cs->reconnect = 0;
    if (cs->lost) {
        disconnect(cs);
        cs->changed = true;
        tell_view(cs); /* N2: nobody is there, and there is no quorum */
    }
    if (!cs->c.as_before(cs->c.ctx) || !connect_all(cs)) {
        schedule(cs, cs->reconnect_ms);
        cs->reconnect_ms = cs->reconnect_ms * 2 < RECONNECT_MAX_MS ? cs->reconnect_ms * 2 : RECONNECT_MAX_MS;
    }
    return G_SOURCE_REMOVE;
}

struct corosync *corosync_new(const struct corosync_config *c)
{
    struct corosync *cs = g_new0(struct corosync, 1);

    cs->c = *c;
    cs->reconnect_ms = RECONNECT_FIRST_MS;
    g_queue_init(&cs->queue);
    return cs;
}

void corosync_start(struct corosync *cs)
{
    schedule(cs, 0);
}

void corosync_free(struct corosync *cs)
{
    if (!cs) {
        return;
    }
    if (cs->reconnect) {
        (void)g_source_remove(cs->reconnect);
    }
    disconnect(cs);
    g_free(cs);
}

void corosync_port(struct corosync *cs, struct message_port *out)
{
    *out = (struct message_port){.ctx = cs, .send = corosync_send, .ring_ms = corosync_ring_ms};
}
