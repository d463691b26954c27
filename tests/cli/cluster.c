/*
 * cluster.c - a cluster of three hosts (and a fourth that may come) in one process, for tests of the command
 * line. `cluster DIR [new|old]`; new: host 3 is absent and nothing was created yet; old: the hosts need an
 * upgrade.
 *
 * Real are the shell, the journal, the core, the stores (SQLite, in DIR/node1 …), the commands and the IPC,
 * which clusterctl reaches at node1. Made up are the network between the hosts (always in order, no loss but
 * by command) and the agents (cluster_agents.c). It prints "ready" once the cluster is; then the orders in
 * cluster_orders.c drive it.
 */
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "service/request.h"
#include "service/identity.h"
#include "service/ipc.h"
#include "common/ipc.h"
#include "common/json_access.h"
#include "common/rc.h"
#include "tests/cli/cluster.h"

GHashTable *guests;
const char *dir;
static struct identity *identity;
static struct ipc *ipc;
static struct request_ctx ctx;
static char vm_agent[4096]; /* what a transcript puts there */
static bool ready, fresh;
static uint32_t talks = 1; /* clusterctl reaches it */

void answer(void *self, uint64_t request, int rc, const struct err *err, uint64_t op)
{
    const struct host *h = self;
    struct json_object *o;

    if (h->id == talks) {
        o = request_answer(&ctx, request, rc, err, op);
        ipc_answer(ipc, request, json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
        json_object_put(o);
    }
}

void told(void *self, uint64_t request, const char *text)
{
    (void)self;
    ipc_answer(ipc, request, text);
}

static int admit(void *unused, const struct ipc_peer *peer)
{
    (void)unused;
    return identity_admit(identity, ctx.shell, peer);
}

static void handle(void *unused, const char *data, size_t len, uint64_t request, const struct ipc_peer *peer)
{
    struct ipc_peer client = *peer;
    struct err err = ERR_INIT;
    struct json_object *o = request_parse(data, len, &err), *reply = NULL;

    (void)unused;
    (void)g_strlcpy(client.login, "root", sizeof client.login); /* whoever runs the tests */
    identity_fill_context(identity, &client, "node1", &ctx);
    ctx.runs_workers = script.runs_workers;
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

static void send_answer(void *unused, uint64_t request, struct json_object *reply)
{
    (void)unused;
    ipc_answer(ipc, request, json_object_to_json_string_ext(reply, JSON_C_TO_STRING_PLAIN));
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
    struct ipc_config config = {.name = IPC_NAME, .admit = admit, .handle = handle};
    struct err err = ERR_INIT;
    GMainLoop *loop;
    GIOChannel *in;
    bool ok = argc == 2 || argc == 3;

    guests = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    loop = g_main_loop_new(NULL, FALSE);
    dir = ok ? argv[1] : NULL;
    fresh = argc == 3 && strcmp(argv[2], "new") == 0;
    script.is_old = argc == 3 && strcmp(argv[2], "old") == 0;
    for (uint32_t i = 1; ok && i <= (fresh ? HOSTS - 1 : HOSTS); i++) {
        ok = host_start(&hosts[i], i, i, false);
    }
    if (!ok) {
        return 1;
    }
    (void)snprintf(vm_agent, sizeof vm_agent, "%s/VirtualMachine", argv[1]);
    ctx = (struct request_ctx){.shell = hosts[1].sh,
                               .answer = send_answer,
                               .store = &hosts[1].port,
                               .volume_dir = "/var/lib/clusterd/volumes",
                               .vm_agent = vm_agent,
                               .hypervisor = "test:///",
                               .migration_uri = "test://%s/"};
    identity = identity_new();
    config.api_user = identity_api_user(identity);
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
    identity_free(identity);
    for (int i = 1; i <= HOSTS_MAX; i++) {
        shell_free(hosts[i].sh);
        store_free(hosts[i].store);
    }
    g_main_loop_unref(loop);
    g_hash_table_destroy(guests);
    return 0;
}
