/*
 * cluster.c - a cluster of three hosts (and a fourth that may come) in one process, for tests of the command
 * line. `cluster DIR [new]`; new: host 3 is absent and nothing was created yet.
 *
 * Real are the shell, the journal, the core, the stores (SQLite, in DIR/node1 …), the commands and the IPC,
 * which clusterctl reaches at node1. Made up are the network between the hosts (always in order, no loss but
 * by command) and the agents: they do what they are asked, after a while. Lines on standard input drive it:
 *
 *   cut N       node N is cut off from the others          heal      and joined again
 *   fail ACTION REASON…   the next agent with that action fails so
 *   broken ACTION REASON…   every agent with that action fails so from now on
 *   stays VM    its migrations fail from now on; "stays -": no more
 *   slow MS     agents take that long (50)                 garbage   the next agent prints garbage
 *   start N     host N comes, or boots again               off N     host N has no power any more
 *   alone N     host N begins anew, with a node list that has nobody else
 *   votes N     corosync.conf has expected_votes: N for whoever comes from now on; 0: has not
 *   posing N M  host N comes under the name of host M
 *   leave N     host N is shut down in order               talk N    clusterctl reaches node N from now on
 *   left TEXT   so much of its next definition the next running VM cannot have yet
 *   end VM CAUSE TEXT…    that has ended the VM, which the cluster did not order
 *   suspend VM  somebody suspends it with virsh
 *   room BYTES  so much is free on each volume, of 1000000000
 *   needs N WORDS  what VMs take from host N from now on, as the agent says it; '|' ends a line
 *   offers N WORDS  host N's features (domain/features.h) from now on; it reports them immediately
 *   lacks N     host N finds no new volume's storage; 0: all do
 *   late N      host N's volume agents do not finish; 0: they do again
 *   unknown REQUEST…   the daemon does not know this request, like an older one
 *   die  at the next request, before it is answered
 *   quit
 *
 * Each is answered by a line "ok". Prints "ready" once the cluster is.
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
#include "adapters/store.h"
#include "common/ipc.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "domain/machine.h"
#include "shell/shell_impl.h"

#define HOSTS           3 /* configured */
#define HOSTS_MAX       4
#define MIGRATION_STEPS 4
#define COPY_BYTES      104857600u /* of each VM whose disks move */

struct host {
    uint32_t id;
    struct shell *sh;
    struct store *store;
    struct store_port port;
    guint tick;
    unsigned boots;
    bool unwritten, cut, off, leaves;
};

/* A VM as libvirt would know it. */
struct guest {
    uint32_t node; /* 0: nowhere */
    bool paused, suspended;
    uint32_t ended_on; /* 0: by an agent's order */
    char cause[32], why[256];
    char machine[OFFER_SIZE]; /* of its last start */
};

struct message {
    uint32_t from;
    GBytes *data;
};

struct agent {
    struct host *host;
    uint64_t id;
    char name[64], action[32], uuid[40];
    uint32_t target;
    bool arrives_paused, fence, exclusive;
    int step;
    char *xml, *paths; /* owned: the VM's definition; its files that move, FROM and TO in turns */
};

static struct host hosts[HOSTS_MAX + 1];
static const char *dir;
static GHashTable *guests; /* uuid -> struct guest */
static GMainLoop *loop;
static struct ipc *ipc;
static struct request_ctx ctx;
static char vm_agent[4096]; /* what a transcript puts there */
static unsigned slow_ms = 50;
static unsigned room = 400000000; /* bytes free on each volume */
static uint32_t lacks;            /* no storage for new volumes */
static uint32_t late;             /* its volume agents do not finish */
static char fail_action[32], fail_reason[256], left[256];
static bool keeps_failing;
static char stays[NAME_SIZE]; /* the VM whose migrations fail */
static char unknown[64];      /* the request that is refused */
static char needs[HOSTS_MAX + 1][400];
static char offers[HOSTS_MAX + 1][400];
static bool garbage, ready, fresh, dies;
static uint32_t mounts;           /* the node that has mounted what only one may (D5) */
static uint32_t talks = 1;        /* clusterctl reaches it */
static unsigned expected = HOSTS; /* votes, by corosync's word */
static unsigned configured_votes; /* corosync.conf's expected_votes; 0: it has none */

static void rearm(struct host *h);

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

static gboolean tell_views(gpointer unused)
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

/* ---- agents ---- */

static const char *param(const struct run_spec *spec, const char *key)
{
    for (unsigned i = 0; i < spec->params; i++) {
        if (strcmp(spec->param[i].key, key) == 0) {
            return spec->param[i].value;
        }
    }
    return "";
}

static struct guest *guest_of(const char *uuid)
{
    struct guest *g = g_hash_table_lookup(guests, uuid);

    if (g == NULL) {
        g = g_new0(struct guest, 1);
        (void)g_hash_table_insert(guests, g_strdup(uuid), g);
    }
    return g;
}

static void inventory(const struct agent *a, GString *out)
{
    GHashTableIter it;
    gpointer uuid, value;
    unsigned n = 0;

    g_string_append(out, "libvirt: ok\n");
    g_hash_table_iter_init(&it, guests);
    while (g_hash_table_iter_next(&it, &uuid, &value)) {
        const struct guest *g = value;

        if (g->node == a->host->id) {
            g_string_append_printf(out, "vm %s %s x pid=7 lock=free\n", (const char *)uuid,
                                   g->suspended ? "suspended"
                                   : g->paused  ? "paused"
                                                : "running");
            n++;
        } else if (g->node == 0 && g->ended_on == a->host->id) {
            g_string_append_printf(out, "vm %s absent x pid=0 lock=free cause=%s why=%s\n",
                                   (const char *)uuid, g->cause, g->why);
            n++;
        }
    }
    g_string_append_printf(out, "end %u\n", n);
}

static bool moves_disks(const struct agent *a)
{
    return strcmp(a->action, "mirror") == 0 || strcmp(a->action, "copy") == 0;
}

static bool moves_firmware(const struct agent *a)
{
    return strcmp(a->action, "migrate_to") == 0 || strcmp(a->action, "copy") == 0;
}

static void replace(char **text, const char *from, const char *to)
{
    char **part = g_strsplit(*text, from, -1);

    g_free(*text);
    *text = g_strjoinv(to, part);
    g_strfreev(part);
}

/* The definition that the VM has from now on, as the agents tell it. */
static void say_definition(const struct agent *a, GString *out)
{
    const struct vm *vm = state_vm_by_uuid(shell_state(a->host->sh), a->uuid);
    char **path = g_strsplit(a->paths != NULL ? a->paths : "", "\n", -1), *xml = g_strdup(a->xml);

    for (unsigned i = 0; vm != NULL && i < vm->disks; i++) {
        const char *disk = vm->disk[i];
        char inside[PATH_SIZE];

        for (unsigned k = 0; path[k] != NULL && path[k + 1] != NULL; k += 2) {
            if (moves_disks(a) && strcmp(path[k], disk) == 0) {
                disk = path[k + 1];
            } else if (moves_firmware(a) && g_str_has_prefix(vm->disk[i], path[k])) {
                (void)g_snprintf(inside, sizeof inside, "%s%s", path[k + 1], vm->disk[i] + strlen(path[k]));
                disk = inside;
            }
        }
        replace(&xml, vm->disk[i], disk);
        g_string_append_printf(out, "image: %s\n", disk);
    }
    if (vm != NULL) {
        g_string_append_printf(out, "memory_mib: %u\ncpus: %u\n", (unsigned)vm->memory_mib, vm->cpus);
        for (unsigned i = 0; i < vm->networks; i++) {
            g_string_append_printf(out, "network: %s\n", vm->network[i]);
        }
    }
    g_string_append(out, "xml: ");
    for (const char *c = xml; *c != '\0'; c++) {
        g_string_append_printf(out, *c == '\n' || *c == '%' ? "%%%02x" : "%c", *c);
    }
    g_string_append_printf(out, "\ndisks: %zu bytes\nsettled: yes\n", strlen(xml));
    g_free(xml);
    g_strfreev(path);
}

static void disk_action(const struct agent *a, GString *out)
{
    struct guest *g = guest_of(a->uuid);

    if (strcmp(a->action, "delete") != 0) {
        say_definition(a, out);
    }
    if (moves_disks(a)) {
        g_string_append_printf(out, "copied: bytes=%u ms=1000\n", COPY_BYTES);
    }
    g->paused = g->paused || strcmp(a->action, "mirror") == 0;
    g_string_append_printf(out, "state: %s\n",
                           g->node != a->host->id ? "absent"
                           : g->paused            ? "paused"
                                                  : "running");
}

/* `start` resolves a machine type alias as libvirt does; `needs` compares the VM with the host's offers. */
static void feature_action(const struct agent *a, GString *out)
{
    const char *offered = offers[a->host->id];
    struct guest *g;
    char text[TEXT_SIZE];
    struct domain d;

    if (offered[0] == '\0' || domain_load(a->xml, strlen(a->xml), "the VM", &d, NULL) != 0) {
        return;
    }
    g = guest_of(a->uuid);
    if (strcmp(a->action, "start") == 0) {
        machine_of(d.tree, g->machine);
        if (machine_is_alias(g->machine)) {
            (void)machine_newest(&d, machine_alias(g->machine), &offered, 1, g->machine);
        }
    } else if (strcmp(a->action, "needs") == 0 && g->node != a->host->id &&
               features_missing(&d, offered, text, sizeof text)) {
        g_string_append_printf(out, "feature: yes\nlacks: %s\n", text);
    }
    domain_fini(&d);
}

static void say_offers(const struct agent *a, GString *out)
{
    GHashTableIter it;
    gpointer uuid, value;

    g_string_append_printf(out, "offers: %s\nend: yes\n", offers[a->host->id]);
    g_hash_table_iter_init(&it, guests);
    while (g_hash_table_iter_next(&it, &uuid, &value)) {
        const struct guest *g = value;

        if (g->node == a->host->id) {
            g_string_append_printf(out, "machine: %s %s\n", (const char *)uuid, g->machine);
        }
    }
}

static void vm_action(const struct agent *a, GString *out)
{
    struct guest *g = guest_of(a->uuid);

    feature_action(a, out);
    g->suspended = false;
    g->ended_on = 0;
    if (strcmp(a->action, "stop") == 0 || strcmp(a->action, "save") == 0) {
        g->node = 0;
    } else if (strcmp(a->action, "migrate_to") == 0) {
        g->node = a->target;
        g->paused = a->arrives_paused;
        if (a->paths != NULL && a->paths[0] != '\0') {
            say_definition(a, out);
        }
    } else if (strcmp(a->action, "update") == 0) {
        g_string_append_printf(out, left[0] != '\0' ? "left: %s\n" : "%s", left);
        left[0] = '\0';
    } else if (strcmp(a->action, "reset") != 0 && strcmp(a->action, "adopt") != 0 &&
               strcmp(a->action, "firmware") != 0) {
        g->node = a->host->id;
        g->paused = strcmp(a->action, "restore") == 0 || a->arrives_paused;
    }
    g_string_append_printf(out, "state: %s\n",
                           g->node != a->host->id ? "absent"
                           : g->paused            ? "paused"
                                                  : "running");
}

static int fence_action(const struct agent *a)
{
    struct host *t = &hosts[a->target];

    if (strcmp(a->action, "status") == 0) {
        return t->off ? 2 : 0;
    }
    t->off = true;
    (void)g_idle_add(tell_views, NULL);
    return 0;
}

/* D5: its monitor finds it where it was started. */
static int exclusive_action(const struct agent *a)
{
    if (strcmp(a->action, "monitor") == 0) {
        return mounts == a->host->id ? 0 : VOLUME_ABSENT;
    }
    mounts = strcmp(a->action, "start") == 0 ? a->host->id : 0;
    return 0;
}

static bool cannot_leave(const struct agent *a)
{
    const struct vm *vm = state_vm(shell_state(a->host->sh), stays);

    return strcmp(a->action, "migrate_to") == 0 && vm != NULL && strcmp(vm->uuid, a->uuid) == 0;
}

static void act(struct agent *a, struct run_result *r, GString *out)
{
    r->started = true;
    if (strcmp(fail_action, a->action) == 0) {
        r->code = 1;
        (void)snprintf(r->reason, sizeof r->reason, "%s", fail_reason);
        fail_action[0] = keeps_failing ? fail_action[0] : '\0';
    } else if (cannot_leave(a)) {
        r->code = 1;
        (void)snprintf(r->reason, sizeof r->reason, "there is no way for it");
    } else if (lacks == a->host->id && strcmp(a->name, "SharedVolume") == 0 &&
               strcmp(a->action, "start") == 0) {
        r->code = 5;
        (void)snprintf(r->reason, sizeof r->reason, "its storage is not there");
    } else if (strcmp(a->action, "processors") == 0 && offers[a->host->id][0] != '\0') {
        say_offers(a, out);
    } else if (strcmp(a->action, "certificates") == 0 || strcmp(a->action, "processors") == 0 ||
               strcmp(a->action, "images") == 0) {
        g_string_append(out, "trouble: \n"); /* nothing new */
    } else if (garbage && strcmp(a->action, "inventory") != 0) {
        r->code = 1;
        (void)snprintf(r->reason, sizeof r->reason, "\x1b[31m\xff\xfe <garbage> \x01");
        garbage = false;
    } else if (strcmp(a->name, "host") == 0) {
        g_string_append_printf(out,
                               "{\"rc\": 0, \"result\": {\"name\": \"node%u\", \"more\": \"%01000000u\"}}\n",
                               a->host->id, 0);
    } else if (a->fence) {
        r->code = fence_action(a);
        g_string_append(out, r->code == 2 ? "Status: OFF\n" : "");
    } else if (strcmp(a->name, "SharedVolume") == 0) {
        r->code = a->exclusive ? exclusive_action(a) : 0;
        g_string_append_printf(out, "size_bytes: 1000000000\nfree_bytes: %u\n", room);
    } else if (strcmp(a->action, "inventory") == 0) {
        inventory(a, out);
    } else if (strcmp(a->action, "needs") == 0) {
        feature_action(a, out);
        g_string_append_printf(out, "%s\nneeds: 1\n", needs[a->host->id]);
    } else if (moves_disks(a) || strcmp(a->action, "settle") == 0 || strcmp(a->action, "delete") == 0) {
        disk_action(a, out);
    } else {
        vm_action(a, out);
    }
}

/* What copies tells how far it is. */
static gboolean agent_step(gpointer data)
{
    struct agent *a = data;
    struct run_result r = {0};
    GString *out;

    if (late == a->host->id && strcmp(a->name, "SharedVolume") == 0) {
        return G_SOURCE_CONTINUE;
    }
    if ((strcmp(a->action, "migrate_to") == 0 || moves_disks(a)) && ++a->step < MIGRATION_STEPS &&
        !a->host->off) {
        char line[100];

        (void)snprintf(line, sizeof line,
                       moves_disks(a) ? "progress: %.2f remaining=%u total=%u" : "progress: %.2f",
                       (double)a->step / MIGRATION_STEPS,
                       COPY_BYTES / MIGRATION_STEPS * (unsigned)(MIGRATION_STEPS - a->step), COPY_BYTES);
        shell_run_line(a->host->sh, a->id, line);
        rearm(a->host);
        return G_SOURCE_CONTINUE;
    }
    out = g_string_new(NULL);
    if (!a->host->off) {
        act(a, &r, out);
        r.output = out->str;
        shell_run_done(a->host->sh, a->id, &r);
        rearm(a->host);
    }
    (void)g_string_free(out, TRUE);
    g_free(a->xml);
    g_free(a->paths);
    g_free(a);
    return G_SOURCE_REMOVE;
}

static uint32_t node_of(const char *name)
{
    return strncmp(name, "node", 4) == 0 && name[4] >= '1' && name[4] <= '0' + HOSTS_MAX
               ? (uint32_t)(name[4] - '0')
               : 0;
}

static int begin_agent(void *self, const struct run_spec *spec)
{
    struct agent *a = g_new0(struct agent, 1);
    bool quick = strcmp(spec->action, "inventory") == 0 || strcmp(spec->action, "needs") == 0;

    a->host = self;
    a->id = spec->id;
    a->fence = spec->fence;
    a->xml = g_strdup(spec->xml != NULL ? spec->xml : "");
    a->paths = g_strdup(spec->paths);
    (void)snprintf(a->name, sizeof a->name, "%s", spec->agent);
    (void)snprintf(a->action, sizeof a->action, "%s", spec->action);
    (void)snprintf(a->uuid, sizeof a->uuid, "%s", param(spec, "uuid"));
    a->exclusive = strcmp(param(spec, "type"), "exclusive") == 0;
    a->target = node_of(param(spec, spec->fence ? "host" : "CRM_meta_migrate_target"));
    a->arrives_paused =
        strcmp(param(spec, "migrate_paused"), "1") == 0 || strcmp(param(spec, "stay_paused"), "1") == 0;
    (void)g_timeout_add(quick ? 2 : slow_ms, agent_step, a);
    return 0;
}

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
    if (dies) {
        _exit(0);
    }
    if (o == NULL) {
        reply = request_error(err.rc, &err);
    } else if (unknown[0] != '\0' && g_strcmp0(get_text(o, "command"), unknown) == 0) {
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

static void rearm(struct host *h)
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

/* alone: its corosync.conf lists no other. */
static bool host_start(struct host *h, uint32_t id, uint32_t name, bool alone)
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
    if (configured_votes != 0) {
        (void)err_set(&c.odd_quorum, RC_REFUSED, "corosync.conf sets 'quorum.expected_votes: %u'",
                      configured_votes);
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

/* ---- driving ---- */

/* "VM", or "VM CAUSE TEXT": it ends. */
static void by_hand(const char *rest)
{
    char name[64] = "", cause[32] = "", why[256] = "";
    const struct vm *vm;
    struct guest *g;

    (void)sscanf(rest, "%63s %31s %255[^\n]", name, cause, why);
    vm = state_vm(shell_state(hosts[1].sh), name);
    if (vm == NULL) {
        return;
    }
    g = guest_of(vm->uuid);
    g->suspended = g->paused = cause[0] == '\0';
    if (cause[0] != '\0') {
        g->ended_on = g->node;
        g->node = 0;
        (void)snprintf(g->cause, sizeof g->cause, "%s", cause);
        g->why[0] = '\0';
        for (size_t i = 0; why[i] != '\0'; i++) {
            size_t len = strlen(g->why);

            (void)snprintf(g->why + len, sizeof g->why - len, why[i] == ' ' ? "%%20" : "%c", why[i]);
        }
    }
    shell_look(hosts[g->node != 0 ? g->node : g->ended_on].sh);
    rearm(&hosts[g->node != 0 ? g->node : g->ended_on]);
}

static void start(uint32_t id, uint32_t name, bool alone)
{
    if (host_start(&hosts[id], id, name, alone)) {
        (void)tell_views(NULL);
    }
}

static void command(char *line)
{
    char *word = strtok(line, " \n"), *rest = strtok(NULL, "\n");

    if (word == NULL || strcmp(word, "quit") == 0) {
        g_main_loop_quit(loop);
    } else if (strcmp(word, "cut") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].cut = true;
        (void)tell_views(NULL);
    } else if (strcmp(word, "off") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].off = true;
        (void)tell_views(NULL);
    } else if (strcmp(word, "unwritten") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].unwritten = true; /* its corosync.conf: its disk is full */
    } else if (strcmp(word, "start") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].unwritten = false;
        start(node_of(rest), node_of(rest), false);
    } else if (strcmp(word, "alone") == 0 && rest != NULL && node_of(rest) != 0) {
        start(node_of(rest), node_of(rest), true);
    } else if (strcmp(word, "votes") == 0 && rest != NULL) {
        configured_votes = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "posing") == 0 && rest != NULL && strlen(rest) == 11 && node_of(rest) != 0 &&
               node_of(rest + 6) != 0) {
        start(node_of(rest), node_of(rest + 6), false);
    } else if (strcmp(word, "leave") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].leaves = true;
        shell_leave(hosts[node_of(rest)].sh);
        rearm(&hosts[node_of(rest)]);
    } else if (strcmp(word, "join") == 0 && rest != NULL && node_of(rest) != 0) {
        hosts[node_of(rest)].cut = false;
        (void)tell_views(NULL);
    } else if (strcmp(word, "talk") == 0 && rest != NULL && node_of(rest) != 0) {
        talks = node_of(rest);
        ctx.shell = hosts[talks].sh;
        ctx.store = &hosts[talks].port;
    } else if (strcmp(word, "heal") == 0) {
        for (int i = 1; i <= HOSTS_MAX; i++) {
            hosts[i].cut = false;
        }
        (void)tell_views(NULL);
    } else if (strcmp(word, "slow") == 0 && rest != NULL) {
        slow_ms = (unsigned)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "left") == 0 && rest != NULL) {
        (void)snprintf(left, sizeof left, "%s", rest);
    } else if (strcmp(word, "room") == 0 && rest != NULL) {
        room = (unsigned)strtoul(rest, NULL, 10);
    } else if ((strcmp(word, "end") == 0 || strcmp(word, "suspend") == 0) && rest != NULL) {
        by_hand(rest);
    } else if (strcmp(word, "needs") == 0 && rest != NULL && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(needs[rest[0] - '0'], sizeof needs[0], "%s",
                       g_strdelimit(rest + 1 + (rest[1] == ' '), "|", '\n'));
    } else if (strcmp(word, "offers") == 0 && rest != NULL && rest[0] >= '1' && rest[0] <= '0' + HOSTS_MAX) {
        (void)snprintf(offers[rest[0] - '0'], sizeof offers[0], "%s", rest + 1 + (rest[1] == ' '));
        hosts[rest[0] - '0'].sh->processors.whole_ms = 0;
        rearm(&hosts[rest[0] - '0']);
    } else if (strcmp(word, "garbage") == 0) {
        garbage = true;
    } else if (strcmp(word, "die") == 0) {
        dies = true;
    } else if (strcmp(word, "unknown") == 0 && rest != NULL) {
        (void)snprintf(unknown, sizeof unknown, "%s", rest);
    } else if (strcmp(word, "late") == 0 && rest != NULL) {
        late = (uint32_t)strtoul(rest, NULL, 10);
    } else if (strcmp(word, "lacks") == 0 && rest != NULL) {
        lacks = (uint32_t)strtoul(rest, NULL, 10);
    } else if ((strcmp(word, "fail") == 0 || strcmp(word, "broken") == 0) && rest != NULL) {
        keeps_failing = strcmp(word, "broken") == 0;
        (void)sscanf(rest, "%31s %255[^\n]", fail_action, fail_reason);
    } else if (strcmp(word, "stays") == 0 && rest != NULL) {
        (void)snprintf(stays, sizeof stays, "%s", rest);
    }
    printf("ok\n");
    (void)fflush(stdout);
}

static gboolean on_input(GIOChannel *channel, GIOCondition cond, gpointer unused)
{
    (void)cond;
    (void)unused;
    do { /* all that is there, before anybody does anything */
        gchar *line = NULL;

        if (g_io_channel_read_line(channel, &line, NULL, NULL, NULL) != G_IO_STATUS_NORMAL) {
            g_main_loop_quit(loop);
            return G_SOURCE_REMOVE;
        }
        command(line);
        g_free(line);
    } while ((g_io_channel_get_buffer_condition(channel) & G_IO_IN) != 0);
    return G_SOURCE_CONTINUE;
}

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
    (void)g_io_add_watch(in, (GIOCondition)(G_IO_IN | G_IO_HUP), on_input, NULL);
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
