#include "tests/unit/corosync_double.h"

#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <glib.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#define NODES 8

struct event {
    uint64_t seq;    /* of a new ring; 0: a message */
    uint32_t nodes;  /* in that ring */
    uint32_t from;   /* whose message */
    GBytes *message; /* NULL: none */
};

/* What waits for the client on one connection; its descriptor counts them. */
struct line {
    int fd;
    GQueue events;
    void *ctx;
};

static struct line cpg = {.fd = -1}, quorum = {.fd = -1};
static cpg_model_v1_data_t on_cpg;
static quorum_model_v1_data_t on_quorum;
static struct event ring = {.seq = 1, .nodes = 1};
static bool told = true, dead;
static GHashTable *settings;

static void push(struct line *l, struct event e)
{
    if (l->fd >= 0) {
        g_queue_push_tail(&l->events, g_memdup2(&e, sizeof e));
        (void)eventfd_write(l->fd, 1);
    } else if (e.message) {
        g_bytes_unref(e.message);
    }
}

static bool pop(struct line *l, struct event *e)
{
    struct event *first = g_queue_pop_head(&l->events);
    eventfd_t one;

    if (first) {
        *e = *first;
        g_free(first);
        (void)eventfd_read(l->fd, &one);
    }
    return first != NULL;
}

static cs_error_t open_line(struct line *l, void *ctx)
{
    if (dead) {
        return CS_ERR_LIBRARY;
    }
    l->fd = eventfd(0, EFD_SEMAPHORE | EFD_NONBLOCK | EFD_CLOEXEC);
    l->ctx = ctx;
    return CS_OK;
}

static cs_error_t close_line(struct line *l)
{
    struct event e;

    while (pop(l, &e)) {
        g_bytes_unref(e.message);
    }
    (void)close(l->fd);
    l->fd = -1;
    return CS_OK;
}

/* ---- what a test says ---- */

void corosync_double_ring(uint64_t seq, unsigned nodes, bool quorum_told)
{
    ring = (struct event){.seq = seq, .nodes = nodes};
    told = quorum_told;
    push(&cpg, ring);
    if (told) {
        push(&quorum, ring);
    }
}

void corosync_double_say(uint32_t from, const char *text)
{
    push(&cpg, (struct event){.from = from, .message = g_bytes_new(text, strlen(text) + 1)});
}

void corosync_double_runs(bool runs)
{
    dead = !runs;
    if (dead && cpg.fd >= 0) {
        (void)eventfd_write(cpg.fd, 1);
    }
}

/* ---- cpg ---- */

cs_error_t cpg_model_initialize(cpg_handle_t *h, cpg_model_t model, cpg_model_data_t *data, void *ctx)
{
    (void)model;
    *h = 1;
    memcpy(&on_cpg, data, sizeof on_cpg);
    return open_line(&cpg, ctx);
}

cs_error_t cpg_finalize(cpg_handle_t h)
{
    (void)h;
    return close_line(&cpg);
}

cs_error_t cpg_local_get(cpg_handle_t h, unsigned *id)
{
    (void)h;
    *id = 1;
    return CS_OK;
}

cs_error_t cpg_fd_get(cpg_handle_t h, int *fd)
{
    (void)h;
    *fd = cpg.fd;
    return CS_OK;
}

cs_error_t cpg_context_get(cpg_handle_t h, void **ctx)
{
    (void)h;
    *ctx = cpg.ctx;
    return CS_OK;
}

cs_error_t cpg_join(cpg_handle_t h, const struct cpg_name *group)
{
    (void)h;
    (void)group;
    push(&cpg, ring);
    return CS_OK;
}

cs_error_t cpg_mcast_joined(cpg_handle_t h, cpg_guarantee_t guarantee, const struct iovec *v, unsigned n)
{
    (void)h;
    (void)guarantee;
    (void)n; /* clusterd sends its messages in one piece */
    push(&cpg, (struct event){.from = 1, .message = g_bytes_new(v->iov_base, v->iov_len)});
    return CS_OK;
}

cs_error_t cpg_dispatch(cpg_handle_t h, cs_dispatch_flags_t flags)
{
    struct cpg_address member[NODES] = {{0}};
    uint32_t id[NODES];
    struct event e;

    (void)flags;
    if (dead || !pop(&cpg, &e)) {
        return dead ? CS_ERR_LIBRARY : CS_ERR_TRY_AGAIN;
    }
    if (e.message) {
        gsize len;
        void *data = g_bytes_unref_to_data(e.message, &len);

        on_cpg.cpg_deliver_fn(h, NULL, e.from, 1, data, len);
        g_free(data);
        return CS_OK;
    }
    for (uint32_t i = 0; i < e.nodes; i++) {
        member[i].nodeid = id[i] = i + 1;
    }
    on_cpg.cpg_confchg_fn(h, NULL, member, e.nodes, NULL, 0, NULL, 0);
    on_cpg.cpg_totem_confchg_fn(h, (struct cpg_ring_id){1, e.seq}, e.nodes, id);
    return CS_OK;
}

/* ---- quorum ---- */

cs_error_t quorum_model_initialize(quorum_handle_t *h, quorum_model_t model, quorum_model_data_t *data,
                                   uint32_t *type, void *ctx)
{
    (void)model;
    *h = 1;
    *type = QUORUM_SET;
    memcpy(&on_quorum, data, sizeof on_quorum);
    return open_line(&quorum, ctx);
}

cs_error_t quorum_finalize(quorum_handle_t h)
{
    (void)h;
    return close_line(&quorum);
}

cs_error_t quorum_fd_get(quorum_handle_t h, int *fd)
{
    (void)h;
    *fd = quorum.fd;
    return CS_OK;
}

cs_error_t quorum_context_get(quorum_handle_t h, const void **ctx)
{
    (void)h;
    *ctx = quorum.ctx;
    return CS_OK;
}

cs_error_t quorum_trackstart(quorum_handle_t h, unsigned flags)
{
    (void)h;
    (void)flags;
    if (told) {
        push(&quorum, ring);
    }
    return CS_OK;
}

cs_error_t quorum_dispatch(quorum_handle_t h, cs_dispatch_flags_t flags)
{
    struct event e;

    (void)flags;
    if (!pop(&quorum, &e)) {
        return CS_ERR_TRY_AGAIN;
    }
    on_quorum.quorum_notify_fn(h, 1, (struct quorum_ring_id){1, e.seq}, 0, NULL);
    return CS_OK;
}

/* ---- cmap ---- */

void corosync_double_set(const char *key, const char *value)
{
    static const char *const first[][2] = {{"totem.cluster_name", "test"},
                                           {"nodelist.local_node_pos", "0"},
                                           {"nodelist.node.0.nodeid", "1"},
                                           {"nodelist.node.0.name", "node1"},
                                           {"nodelist.node.0.ring0_addr", "10.0.0.1"},
                                           {"runtime.config.totem.token", "1000"},
                                           {"runtime.config.totem.consensus", "1200"}};

    if (!settings) {
        settings = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
        for (size_t i = 0; i < G_N_ELEMENTS(first); i++) {
            (void)g_hash_table_insert(settings, g_strdup(first[i][0]), g_strdup(first[i][1]));
        }
    }
    if (value) {
        (void)g_hash_table_insert(settings, g_strdup(key), g_strdup(value));
    } else {
        (void)g_hash_table_remove(settings, key);
    }
}

static const char *get(const char *key)
{
    corosync_double_set("", NULL);
    return g_hash_table_lookup(settings, key);
}

cs_error_t cmap_initialize(cmap_handle_t *h)
{
    *h = 1;
    return dead ? CS_ERR_LIBRARY : CS_OK;
}

/* Without statistics, the daemon leaves the packet size alone. */
cs_error_t cmap_initialize_map(cmap_handle_t *h, cmap_map_t map)
{
    (void)h, (void)map;
    return CS_ERR_NOT_SUPPORTED;
}

cs_error_t cmap_get_uint64(cmap_handle_t h, const char *key, uint64_t *out)
{
    (void)h, (void)key, (void)out;
    return CS_ERR_NOT_EXIST;
}

cs_error_t cmap_set_uint32(cmap_handle_t h, const char *key, uint32_t value)
{
    (void)h, (void)key, (void)value;
    return CS_ERR_ACCESS;
}

cs_error_t cmap_finalize(cmap_handle_t h)
{
    (void)h;
    return CS_OK;
}

cs_error_t cmap_get_uint8(cmap_handle_t h, const char *key, uint8_t *out)
{
    const char *value = get(key);

    (void)h;
    *out = value ? (uint8_t)atoi(value) : 0;
    return value ? CS_OK : CS_ERR_NOT_EXIST;
}

cs_error_t cmap_get_uint32(cmap_handle_t h, const char *key, uint32_t *out)
{
    const char *value = get(key);

    (void)h;
    *out = value ? (uint32_t)atoi(value) : 0;
    return value ? CS_OK : CS_ERR_NOT_EXIST;
}

cs_error_t cmap_get_string(cmap_handle_t h, const char *key, char **out)
{
    const char *value = get(key);

    (void)h;
    *out = value ? strdup(value) : NULL;
    return value ? CS_OK : CS_ERR_NOT_EXIST;
}

static GHashTableIter keys;
static const char *prefix;

cs_error_t cmap_iter_init(cmap_handle_t h, const char *begin, cmap_iter_handle_t *iter)
{
    (void)h;
    (void)get(begin);
    *iter = 1;
    prefix = begin;
    g_hash_table_iter_init(&keys, settings);
    return CS_OK;
}

cs_error_t cmap_iter_next(cmap_handle_t h, cmap_iter_handle_t iter, char key[], size_t *len,
                          cmap_value_types_t *type)
{
    gpointer next;

    (void)h;
    (void)iter;
    (void)len;
    (void)type;
    while (g_hash_table_iter_next(&keys, &next, NULL)) {
        if (g_str_has_prefix(next, prefix)) {
            (void)g_strlcpy(key, next, CMAP_KEYNAME_MAXLEN + 1);
            return CS_OK;
        }
    }
    return CS_ERR_NO_SECTIONS;
}

cs_error_t cmap_iter_finalize(cmap_handle_t h, cmap_iter_handle_t iter)
{
    (void)h;
    (void)iter;
    return CS_OK;
}

cs_error_t cmap_track_add(cmap_handle_t h, const char *key, int32_t what, cmap_notify_fn_t fn, void *ctx,
                          cmap_track_handle_t *track)
{
    (void)h;
    (void)key;
    (void)what;
    (void)fn;
    (void)ctx;
    *track = 1;
    return CS_OK;
}

/* Nothing ever comes there. */
cs_error_t cmap_fd_get(cmap_handle_t h, int *fd)
{
    static int never = -1;

    (void)h;
    never = never < 0 ? eventfd(0, EFD_CLOEXEC) : never;
    *fd = never;
    return CS_OK;
}

cs_error_t cmap_dispatch(cmap_handle_t h, cs_dispatch_flags_t flags)
{
    (void)h;
    (void)flags;
    return CS_OK;
}
