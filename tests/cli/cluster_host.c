/* cluster_host.c - starts a host of the test cluster, and provides the ports of its shell. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#include "common/rc.h"
#include "tests/cli/cluster.h"

struct host hosts[HOSTS_MAX + 1];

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
    return g_get_real_time() / 1000 + script.later_ms;
}

static uint64_t random_u64(void *unused)
{
    (void)unused;
    return ((uint64_t)g_random_int() << 32 | g_random_int()) | 1;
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

static void write_log(void *self, enum log_level level, const char *text)
{
    const struct host *h = self;

    if (getenv("CLUSTER_LOG") != NULL || level == LOG_L_ERROR) {
        (void)fprintf(stderr, "node%u: %s\n", h->id, text);
    }
}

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
    c.feature_level = script.is_old ? DEFAULTS_LEVEL - 1 : FEATURE_LEVEL;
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
