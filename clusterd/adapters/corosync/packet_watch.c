#include "adapters/corosync/packet_watch.h"

#include "adapters/corosync/conf_file.h"
#include "adapters/corosync/packet_limit.h"
#include "adapters/log.h"
#include "common/cleanup.h"
#include "common/clock.h"

#include <corosync/cmap.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

#define TICK_MS      1000
#define ROUND_MS     20000
#define SOON_MS      3000   /* until the next round, while corosync's packets are not limited yet */
#define UNLIMITED_MS 10000  /* how long corosync may take to apply a limit */
#define APPLY_US     400000 /* knet applies a size within 200 ms */
#define LINKS_MAX    8      /* corosync.conf(5) */

struct target {
    struct packet_link link;
    unsigned node, number; /* of a corosync link */
    long probed_ms;
};

/* Shared by the main loop and the thread, which each hold a reference. */
struct packet_watch {
    struct packet_watch_config c;
    GMutex mutex;
    bool stopped;
    GArray *networks; /* of struct target */
    struct packet_problems problems;
};

/* The thread's own state. */
struct watcher {
    struct packet_watch *shared;
    char *conf_path;
    cmap_handle_t config, stats;
    bool connected;
    GArray *targets; /* of struct target */
    struct packet_facts facts;
    uint64_t retransmits;
    long round_ms, limited_ms;
    bool is_lowered; /* a link needs smaller packets, and corosync.conf does not say so yet */
    bool file_failed;
    struct packet_problems reported;
};

static GArray *new_targets(void)
{
    return g_array_new(FALSE, TRUE, sizeof(struct target));
}

static struct target *target_at(GArray *targets, unsigned i)
{
    return &g_array_index(targets, struct target, i);
}

static void clear_shared(void *shared)
{
    struct packet_watch *w = shared;

    g_array_unref(w->networks);
    g_mutex_clear(&w->mutex);
}

static void release_shared(void *shared)
{
    g_atomic_rc_box_release_full(shared, clear_shared);
}

/* ---- in the main loop ---- */

static void list_network_targets(const struct state *s, uint32_t self, GArray *targets)
{
    for (unsigned i = 0; i < s->networks; i++) {
        const struct network *net = s->network[i];

        for (uint32_t id = 1; id <= NODES_MAX && (net->up & NODE_BIT(self)) != 0; id++) {
            struct target t = {0};

            if (id != self && (net->up & NODE_BIT(id)) != 0 && s->node[id].state == NODE_ONLINE) {
                (void)g_strlcpy(t.link.node, s->node[id].name, sizeof t.link.node);
                (void)g_strlcpy(t.link.address, net->address[id], sizeof t.link.address);
                (void)g_strlcpy(t.link.network, net->name, sizeof t.link.network);
                g_array_append_val(targets, t);
            }
        }
    }
}

static gboolean exchange_with_daemon(void *shared)
{
    struct packet_watch *w = shared;
    const struct state *s = w->stopped ? NULL : w->c.state(w->c.ctx);
    struct packet_problems problems;

    g_mutex_lock(&w->mutex);
    problems = w->problems;
    g_array_set_size(w->networks, 0);
    if (s != NULL) {
        list_network_targets(s, w->c.self, w->networks);
    }
    g_mutex_unlock(&w->mutex);
    if (!w->stopped) {
        w->c.report(w->c.ctx, &problems);
    }
    return G_SOURCE_REMOVE;
}

static gboolean write_notice(void *text)
{
    log_notice("%s", (const char *)text);
    return G_SOURCE_REMOVE;
}

/* For the thread, because only the main loop may log. Takes ownership of `text`. */
static void post_notice(char *text)
{
    (void)g_idle_add_full(G_PRIORITY_DEFAULT, write_notice, text, g_free);
}

/* ---- reading from corosync ---- */

static uint32_t get_number(cmap_handle_t h, const char *key)
{
    uint32_t value = 0;

    (void)cmap_get_uint32(h, key, &value);
    return value;
}

/* Returns the value, which the caller frees, or NULL. */
static char *get_node_text(const struct watcher *w, const char *prefix, unsigned index, const char *name)
{
    g_autofree char *key = g_strdup_printf("%s.%u.%s", prefix, index, name);
    char *text = NULL;

    return cmap_get_string(w->config, key, &text) == CS_OK ? text : NULL;
}

static void disconnect(struct watcher *w)
{
    if (w->connected) {
        (void)cmap_finalize(w->stats);
        (void)cmap_finalize(w->config);
    }
    w->connected = false;
}

/* A running corosync keeps its transport and its netmtu, whatever a reload does to the keys. */
static bool connect_to_corosync(struct watcher *w)
{
    AUTO_FREE char *transport = NULL;

    if (cmap_initialize(&w->config) != CS_OK) {
        return false;
    }
    if (cmap_initialize_map(&w->stats, CMAP_MAP_STATS) != CS_OK) {
        (void)cmap_finalize(w->config);
        return false;
    }
    (void)cmap_get_string(w->config, "totem.transport", &transport);
    w->facts = (struct packet_facts){.knet = transport == NULL || strcmp(transport, "knet") == 0,
                                     .netmtu = get_number(w->config, "totem.netmtu")};
    w->retransmits = UINT64_MAX;
    w->round_ms = 0;
    w->limited_ms = monotonic_ms();
    w->connected = true;
    return true;
}

/* Takes the address of a host name from corosync, which has resolved it: "r(0) ip(10.0.0.1) r(1) …". */
static bool find_link_address(const struct watcher *w, unsigned position, struct target *t)
{
    g_autofree char *key = g_strdup_printf("ring%u_addr", t->number);
    g_autofree char *mark = g_strdup_printf("r(%u) ip(", t->number);
    AUTO_FREE char *configured = get_node_text(w, "nodelist.node", position, key);
    AUTO_FREE char *resolved = NULL;
    const char *address = configured;

    if (configured != NULL && !g_hostname_is_ip_address(configured)) {
        resolved = get_node_text(w, "runtime.members", t->node, "ip");
        address = resolved != NULL ? strstr(resolved, mark) : NULL;
        address = address != NULL ? address + strlen(mark) : configured;
    }
    if (address != NULL) {
        (void)snprintf(t->link.address, sizeof t->link.address, "%.*s", (int)strcspn(address, ")"), address);
    }
    return address != NULL;
}

static void list_corosync_targets(const struct watcher *w, GArray *targets)
{
    for (unsigned position = 0; position < NODES_MAX; position++) {
        g_autofree char *key = g_strdup_printf("nodelist.node.%u.nodeid", position);
        AUTO_FREE char *name = get_node_text(w, "nodelist.node", position, "name");
        struct target t = {.node = get_number(w->config, key)};

        if (t.node == 0) {
            return;
        }
        (void)snprintf(t.link.node, sizeof t.link.node, "node %u", t.node);
        if (name != NULL) {
            (void)g_strlcpy(t.link.node, name, sizeof t.link.node);
        }
        for (; t.number < LINKS_MAX && t.node != w->shared->c.self; t.number++) {
            if (find_link_address(w, position, &t)) {
                g_array_append_val(targets, t);
            }
        }
    }
}

static void read_knet_link(const struct watcher *w, struct target *t)
{
    g_autofree char *state = g_strdup_printf("stats.knet.node%u.link%u.connected", t->node, t->number);
    g_autofree char *mtu = g_strdup_printf("stats.knet.node%u.link%u.mtu", t->node, t->number);
    uint8_t connected = 0;

    if (w->facts.knet && t->node != 0) {
        (void)cmap_get_uint8(w->stats, state, &connected);
        t->link.connected = connected != 0;
        t->link.knet_data = get_number(w->stats, mtu);
    }
}

static void read_knet_links(const struct watcher *w)
{
    for (unsigned i = 0; i < w->targets->len; i++) {
        read_knet_link(w, target_at(w->targets, i));
    }
}

/* ---- the targets ---- */

static struct target *find_target(GArray *targets, const char *address)
{
    for (unsigned i = 0; i < targets->len; i++) {
        if (strcmp(target_at(targets, i)->link.address, address) == 0) {
            return target_at(targets, i);
        }
    }
    return NULL;
}

static void renew_targets(struct watcher *w)
{
    g_autoptr(GArray) old = w->targets;

    w->targets = new_targets();
    list_corosync_targets(w, w->targets);
    g_mutex_lock(&w->shared->mutex);
    for (unsigned i = 0; i < w->shared->networks->len; i++) {
        const struct target *t = target_at(w->shared->networks, i);

        if (find_target(w->targets, t->link.address) == NULL) {
            g_array_append_vals(w->targets, t, 1);
        }
    }
    g_mutex_unlock(&w->shared->mutex);
    for (unsigned i = 0; i < w->targets->len; i++) {
        struct target *t = target_at(w->targets, i);
        const struct target *was = find_target(old, t->link.address);

        if (was != NULL) {
            t->link.path = was->link.path;
            t->link.answers_pings = was->link.answers_pings;
            t->probed_ms = was->probed_ms;
        }
    }
    read_knet_links(w);
}

/* Returns the target that has waited longest. During a stall, only corosync's working links matter. */
static struct target *next_due_target(const struct watcher *w, long tick_ms)
{
    struct target *next = NULL;

    for (unsigned i = 0; i < w->targets->len; i++) {
        struct target *t = target_at(w->targets, i);
        bool is_urgent = w->facts.stalled_s > 0 && t->node != 0 && (t->link.connected || !w->facts.knet);
        bool is_due = t->probed_ms < (is_urgent ? tick_ms : w->round_ms);

        if (is_due && (next == NULL || t->probed_ms < next->probed_ms)) {
            next = t;
        }
    }
    return next;
}

static void probe_due_targets(const struct watcher *w)
{
    long tick_ms = monotonic_ms();
    struct target *t;

    while (monotonic_ms() < tick_ms + TICK_MS && (t = next_due_target(w, tick_ms)) != NULL) {
        t->link.path = packet_path_probe(t->link.address);
        t->link.answers_pings |= t->link.path.largest != 0;
        t->probed_ms = monotonic_ms();
    }
}

/* ---- acting ---- */

/* Returns true if it has changed the size. */
static bool limit_running_corosync(struct watcher *w)
{
    unsigned size = packet_limit_choose(&w->facts);

    if (size == w->facts.knet_mtu || cmap_set_uint32(w->config, "totem.knet_mtu", size) != CS_OK) {
        return false;
    }
    post_notice(
        g_strdup_printf("limited corosync's packets to %u bytes (knet_mtu), because a link that drops "
                        "larger ones would block all nodes",
                        size));
    w->is_lowered = w->is_lowered || size < PACKET_SAFE || packet_limit_is_set(&w->facts);
    w->facts.knet_mtu = size;
    w->facts.stalled_s = 0;
    g_usleep(APPLY_US);
    w->round_ms = 0; /* the next round verifies the size */
    return true;
}

/* corosync serves no cmap client while it synchronizes a new ring, and sends full packets then. So a host
 * must already start with a size that passes. */
static void store_limit(struct watcher *w)
{
    const struct packet_setting setting = {w->facts.knet_mtu,
                                           w->is_lowered ? w->facts.knet_mtu : PACKET_ETHERNET};
    struct err err = ERR_INIT;
    bool changed;
    int rc = conf_file_edit(w->conf_path, packet_limit_edit_conf, &setting, &changed, &err);

    if (rc == 0 && changed) {
        post_notice(g_strdup_printf("set 'knet_mtu: %u' in '%s'", w->facts.knet_mtu, w->conf_path));
    } else if (rc != 0 && !w->file_failed) {
        post_notice(g_strdup_printf(
            "cannot store knet_mtu in corosync.conf, so clusterd sets it after each reload: %s", err.msg));
    }
    w->file_failed = rc != 0;
    w->is_lowered = w->is_lowered && w->file_failed;
}

static void log_change(const struct err *before, const struct err *now)
{
    if (now->rc != 0 && strcmp(before->msg, now->msg) != 0) {
        post_notice(g_strdup_printf("%s; %s", now->msg, now->hint));
    }
}

static void publish(struct watcher *w, const struct packet_problems *p)
{
    log_change(&w->reported.lost, &p->lost);
    log_change(&w->reported.unlimited, &p->unlimited);
    w->reported = *p;
    g_mutex_lock(&w->shared->mutex);
    w->shared->problems = *p;
    g_mutex_unlock(&w->shared->mutex);
    (void)g_idle_add_full(G_PRIORITY_DEFAULT, exchange_with_daemon, g_atomic_rc_box_acquire(w->shared),
                          release_shared);
}

static void report_problems(struct watcher *w, bool always)
{
    struct packet_problems p;

    packet_limit_find_problems(&w->facts, &p);
    if (p.unlimited.rc == 0) {
        w->limited_ms = monotonic_ms();
    } else if (w->facts.knet && monotonic_ms() < w->limited_ms + UNLIMITED_MS) {
        p.unlimited = (struct err)ERR_INIT;
    }
    if (always || strcmp(p.lost.msg, w->reported.lost.msg) != 0 ||
        strcmp(p.unlimited.msg, w->reported.unlimited.msg) != 0) {
        publish(w, &p);
    }
}

/* ---- the thread ---- */

static void begin_round(struct watcher *w)
{
    AUTO_FREE char *text = conf_file_read(w->conf_path, NULL);

    w->round_ms = monotonic_ms();
    w->facts.waived = text != NULL && strstr(text, PACKET_LIMIT_WAIVER) != NULL;
    renew_targets(w);
}

static void judge_and_act(struct watcher *w, bool can_limit, bool is_new_round)
{
    g_autofree struct packet_link *links = g_new(struct packet_link, w->targets->len + 1);
    bool has_changed;

    for (unsigned i = 0; i < w->targets->len; i++) {
        links[i] = target_at(w->targets, i)->link;
    }
    w->facts.link = links;
    w->facts.links = w->targets->len;
    has_changed = can_limit && limit_running_corosync(w);
    if (!has_changed) { /* otherwise knet's figures are outdated */
        report_problems(w, is_new_round);
    }
    if (can_limit && (is_new_round || has_changed) && packet_limit_is_set(&w->facts)) {
        store_limit(w);
    }
    w->facts.link = NULL;
}

static void tick(struct watcher *w)
{
    uint64_t retransmits = 0;
    bool can_limit, is_new_round;

    if (cmap_get_uint64(w->stats, "stats.srp.mcast_retx", &retransmits) != CS_OK) {
        disconnect(w);
        publish(w, &(struct packet_problems){0});
        return;
    }
    w->facts.stalled_s = retransmits > w->retransmits ? w->facts.stalled_s + 1 : 0;
    w->retransmits = retransmits;
    can_limit = w->facts.knet && /* corosync has this key since 3.1.7 */
                cmap_get_uint32(w->config, "runtime.config.totem.knet_mtu", &w->facts.knet_mtu) == CS_OK;
    is_new_round = w->round_ms == 0 ||
                   monotonic_ms() >= w->round_ms + (can_limit && w->facts.knet_mtu == 0 ? SOON_MS : ROUND_MS);
    if (is_new_round) {
        begin_round(w);
    } else if (w->facts.stalled_s > 0) {
        read_knet_links(w);
    }
    probe_due_targets(w);
    judge_and_act(w, can_limit, is_new_round);
}

static bool is_stopped(struct packet_watch *shared)
{
    bool stopped;

    g_mutex_lock(&shared->mutex);
    stopped = shared->stopped;
    g_mutex_unlock(&shared->mutex);
    return stopped;
}

static gpointer run_thread(gpointer watcher)
{
    struct watcher *w = watcher;

    while (!is_stopped(w->shared)) {
        long next_ms = monotonic_ms() + TICK_MS;

        if (w->connected || connect_to_corosync(w)) {
            tick(w);
        }
        g_usleep((gulong)MAX(next_ms - monotonic_ms(), 1) * 1000);
    }
    disconnect(w);
    release_shared(w->shared);
    g_array_unref(w->targets);
    g_free(w->conf_path);
    g_free(w);
    return NULL;
}

struct packet_watch *packet_watch_new(const struct packet_watch_config *c)
{
    struct packet_watch *shared = g_atomic_rc_box_new0(struct packet_watch);
    struct watcher *w = g_new0(struct watcher, 1);

    shared->c = *c;
    shared->networks = new_targets();
    g_mutex_init(&shared->mutex);
    w->shared = g_atomic_rc_box_acquire(shared);
    w->conf_path = g_strdup(c->conf_path);
    w->targets = new_targets();
    g_thread_unref(g_thread_new("packets", run_thread, w));
    return shared;
}

/* Does not wait for the thread, which may be blocked by corosync. */
void packet_watch_free(struct packet_watch *w)
{
    if (w == NULL) {
        return;
    }
    g_mutex_lock(&w->mutex);
    w->stopped = true;
    g_mutex_unlock(&w->mutex);
    release_shared(w);
}
