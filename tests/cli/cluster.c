/*
 * cluster.c - a cluster of three hosts (and a fourth that may come) in one process, for tests of the command
 * line. `cluster DIR [new]`; new: host 3 is absent and nothing was created yet.
 *
 * Real are the shell, the journal, the core, the stores (SQLite, in DIR/node1 …), the commands and the IPC,
 * which clusterctl reaches at node1. Made up are the network between the hosts (always in order, no loss but
 * by command) and the agents (cluster_agents.c). It prints "ready" once the cluster is; then the orders in
 * cluster_orders.c drive it.
 */
#include <glib.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "service/request.h"
#include "service/ipc.h"
#include "common/ipc.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "tests/cli/cluster.h"

struct message {
    uint32_t from;
    GBytes *data;
};

struct host hosts[HOSTS_MAX + 1];
GHashTable *guests;
static const char *dir;
static struct ipc *ipc;
static struct request_ctx ctx;
static char vm_agent[4096]; /* what a transcript puts there */
static bool ready, fresh;
static uint32_t talks = 1;        /* clusterctl reaches it */
static unsigned expected = HOSTS; /* votes, by corosync's word */

/* ---- the network ---- */

static bool reaches(const struct host *a, const struct host *b)
{
    return a->sh != NULL && b->sh != NULL && !a->off && !b->off && a->cut == b->cut && (!a->cut || a == b);
}

static gboolean deliver(gpointer data)
{
    struct message *m = data;
    gsize len;
    const void *bytes = g_bytes_get_data(m->data, &len);

    for (int i = 1; i <= HOSTS_MAX; i++) {
        if (reaches(&hosts[m->from], &hosts[i])) {
            shell_message(hosts[i].sh, m->from, bytes, len);
            rearm(&hosts[i]);
        }
    }
    g_bytes_unref(m->data);
    g_free(m);
    return G_SOURCE_REMOVE;
}

static int send_message(void *self, const void *data, size_t len)
{
    struct host *h = self;
    struct message *m = g_new0(struct message, 1);

    m->from = h->id;
    m->data = g_bytes_new(data, len);
    (void)g_idle_add_full(G_PRIORITY_DEFAULT, deliver, m, NULL);
    return 0;
}

static uint32_t ring_ms(void *self)
{
    (void)self;
    return 1;
}

gboolean tell_views(gpointer unused)
{
    static uint64_t view;

    (void)unused;
    view++;
    for (int i = 1; i <= HOSTS_MAX; i++) {
        node_set set = 0;
        unsigned n = 0;

        for (int k = 1; k <= HOSTS_MAX; k++) {
            if (reaches(&hosts[i], &hosts[k])) {
                set |= NODE_BIT(k);
                n++;
            }
        }
        if (hosts[i].sh != NULL && !hosts[i].off) {
            shell_view(hosts[i].sh, set, set, n > expected / 2, view);
            rearm(&hosts[i]);
        }
    }
    return G_SOURCE_REMOVE;
}

/* ---- unused parts of the agents' port ---- */

static void cancel_agent(void *self, uint64_t id)
{
    (void)self;
    (void)id;
}

static bool no_orphans(void *self)
{
    (void)self;
    return false;
}

static void no_one_waits(void *self, const char *agent, unsigned count)
{
    (void)self;
    (void)agent;
    (void)count;
}

/* ---- clock, log, clients ---- */

static uint64_t now_ms(void *unused)
{
    struct timespec t;

    (void)unused;
    (void)clock_gettime(CLOCK_BOOTTIME, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

static int64_t wall_ms(void *unused)
{
    (void)unused;
    return g_get_real_time() / 1000;
}

static uint64_t random_u64(void *unused)
{
    (void)unused;
    return ((uint64_t)g_random_int() << 32 | g_random_int()) | 1;
}

static void answer(void *self, uint64_t request, int rc, const struct err *err, uint64_t op)
{
    const struct host *h = self;
    struct json_object *o;

    if (h->id == talks) {
        o = request_answer(&ctx, request, rc, err, op);
        ipc_answer(ipc, request, json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
        json_object_put(o);
    }
}

static void told(void *self, uint64_t request, const char *text)
{
    (void)self;
    ipc_answer(ipc, request, text);
}

static bool list(void *self, const struct member_node *node, unsigned nodes, bool witness, bool all,
                 bool lead)
{
    (void)witness;
    (void)node;
    (void)nodes;
    (void)all;
    (void)lead;
    return !((const struct host *)self)->unwritten;
}

static void no_leave(void *self)
{
    (void)self;
}

static void expect(void *self, unsigned votes)
{
    (void)self;
    expected = votes;
    (void)g_idle_add(tell_views, NULL);
}

static void write_log(void *self, enum log_level level, const char *text)
{
    const struct host *h = self;

    if (getenv("CLUSTER_LOG") != NULL || level == LOG_L_ERROR) {
        (void)fprintf(stderr, "node%u: %s\n", h->id, text);
    }
}

static void handle(void *unused, const char *data, size_t len, uint64_t request, bool looks)
{
    struct err err = ERR_INIT;
    struct json_object *o = request_parse(data, len, &err), *reply = NULL;

    (void)unused;
    ctx.looks = looks;
    if (script.dies) {
        _exit(0);
    }
    if (o == NULL) {
        reply = request_error(err.rc, &err);
    } else if (script.unknown[0] != '\0' && g_strcmp0(get_text(o, "command"), script.unknown) == 0) {
        reply = request_error(RC_USAGE, NULL);
    } else {
        (void)request_handle(&ctx, o, request, &reply);
    }
    if (reply != NULL) {
        ipc_answer(ipc, request, json_object_to_json_string_ext(reply, JSON_C_TO_STRING_PLAIN));
    }
    json_object_put(reply);
    json_object_put(o);
    rearm(&hosts[talks]);
}

/* ---- hosts ---- */

static gboolean on_tick(gpointer data)
{
    struct host *h = data;

    h->tick = 0;
    if (!h->off) {
        shell_tick(h->sh);
    }
    rearm(h);
    return G_SOURCE_REMOVE;
}

void rearm(struct host *h)
{
    uint64_t next = shell_next_ms(h->sh), now = now_ms(NULL);

    if (h->leaves && !h->off && shell_may_exit(h->sh)) {
        h->off = true; /* its daemon ends, and the host is switched off */
        (void)g_idle_add(tell_views, NULL);
    }

    if (h->tick != 0) {
        (void)g_source_remove(h->tick);
    }
    h->tick =
        h->off || next == UINT64_MAX ? 0 : g_timeout_add(next > now ? (guint)(next - now) : 0, on_tick, h);
}

bool host_start(struct host *h, uint32_t id, uint32_t name, bool alone)
{
    struct shell_config c = {.self = id,
                             .memory_mib = 4096,
                             .cpus = 4,
                             .configureds = alone ? 1 : HOSTS,
                             .hypervisor = "test:///",
                             .migration_uri = "test://%s/",
                             .volume_dir = "/var/lib/clusterd/volumes",
                             .agent_lock_dir = "/nonexistent"};
    char path[4096];
    struct ports p;
    struct journal_load load;
    struct err err = ERR_INIT;

    shell_free(h->sh); /* of its boot before */
    store_free(h->store);
    h->sh = NULL;
    h->off = h->leaves = false;
    h->id = id;
    (void)snprintf(c.name, sizeof c.name, "node%u", name);
    (void)snprintf(c.cluster, sizeof c.cluster, "desk");
    (void)snprintf(c.boot, sizeof c.boot, "boot-%u-%u", id, ++h->boots);
    c.session = random_u64(NULL);
    if (script.configured_votes != 0) {
        (void)err_set(&c.odd_quorum, RC_REFUSED, "corosync.conf sets 'quorum.expected_votes: %u'",
                      script.configured_votes);
        err_hint(&c.odd_quorum, "take it out of corosync.conf");
    }
    for (uint32_t i = 0; i < HOSTS; i++) {
        c.configured[i] = alone ? id : i + 1;
    }
    (void)snprintf(path, sizeof path, "%s/node%u", dir, id);
    (void)mkdir(path, 0700);
    h->store = store_new(path, NULL, NULL, NULL);
    store_port(h->store, &h->port);
    p = (struct ports){.msg = {h, send_message, ring_ms},
                       .store = h->port,
                       .run = {.ctx = h,
                               .run = begin_agent,
                               .cancel = cancel_agent,
                               .fence_orphans = no_orphans,
                               .prepare = no_one_waits},
                       .clock = {.ctx = h, .now_ms = now_ms, .wall_ms = wall_ms, .random = random_u64},
                       .client = {h, answer, write_log, told},
                       .member = {.ctx = h, .members = list, .leave = no_leave, .expect = expect}};
    if (h->port.load(h->port.ctx, &load, &err) == 0) {
        h->sh = shell_new(&c, &p, &load, &err);
    }
    if (h->sh == NULL) {
        (void)fprintf(stderr, "node%u: %s\n", id, err.msg);
    }
    return h->sh != NULL;
}

void talk_to(uint32_t node)
{
    talks = node;
    ctx.shell = hosts[talks].sh;
    ctx.store = &hosts[talks].port;
}

/* ---- the main loop ---- */

static gboolean look_ready(gpointer unused)
{
    const struct state *s = shell_state(hosts[1].sh);
    unsigned online = 0;
    char why[TEXT_SIZE];

    (void)unused;
    for (uint32_t id = 1; id <= HOSTS; id++) {
        online += state_node(s, id) != NULL && state_node(s, id)->state == NODE_ONLINE;
    }
    if ((fresh || (online == HOSTS && shell_quorate(hosts[1].sh, why, sizeof why))) && !ready) {
        ready = true;
        printf("ready\n");
        (void)fflush(stdout);
    }
    return ready ? G_SOURCE_REMOVE : G_SOURCE_CONTINUE;
}

static gboolean flush_stores(gpointer unused)
{
    (void)unused;
    for (int i = 1; i <= HOSTS_MAX; i++) {
        if (hosts[i].store != NULL) {
            store_flush(hosts[i].store);
        }
    }
    return G_SOURCE_CONTINUE;
}

int main(int argc, char **argv)
{
    const struct group *lookers = getgrnam(IPC_LOOKERS);
    const struct ipc_config config = {
        .name = IPC_NAME, .lookers = lookers ? lookers->gr_gid : 0, .handle = handle};
    struct err err = ERR_INIT;
    GMainLoop *loop;
    GIOChannel *in;
    bool ok = argc == 2 || argc == 3;

    guests = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    loop = g_main_loop_new(NULL, FALSE);
    dir = ok ? argv[1] : NULL;
    fresh = argc == 3;
    for (uint32_t i = 1; ok && i <= (fresh ? HOSTS - 1 : HOSTS); i++) {
        ok = host_start(&hosts[i], i, i, false);
    }
    if (!ok) {
        return 1;
    }
    (void)snprintf(vm_agent, sizeof vm_agent, "%s/VirtualMachine", argv[1]);
    ctx = (struct request_ctx){.shell = hosts[1].sh,
                               .store = &hosts[1].port,
                               .volume_dir = "/var/lib/clusterd/volumes",
                               .by = "root@node1",
                               .vm_agent = vm_agent,
                               .hypervisor = "test:///",
                               .migration_uri = "test://%s/"};
    ipc = ipc_new(&config, &err);
    if (ipc == NULL) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    in = g_io_channel_unix_new(STDIN_FILENO);
    (void)g_io_add_watch(in, (GIOCondition)(G_IO_IN | G_IO_HUP), on_input, loop);
    (void)g_timeout_add(fresh ? 300 : 20, look_ready, NULL); /* all have said what they have by then */
    (void)g_timeout_add(200, flush_stores, NULL);
    (void)tell_views(NULL);
    g_main_loop_run(loop);
    g_io_channel_unref(in);
    ipc_free(ipc);
    for (int i = 1; i <= HOSTS_MAX; i++) {
        shell_free(hosts[i].sh);
        store_free(hosts[i].store);
    }
    g_main_loop_unref(loop);
    g_hash_table_destroy(guests);
    return 0;
}
