#include "adapters/corosync/members.h"

#include "adapters/corosync/device_section.h"
#include "adapters/log.h"
#include "adapters/corosync/nodelist.h"
#include "adapters/runner/program.h"
#include "adapters/corosync/quorum_device.h"
#include "adapters/slow_call.h"
#include "common/rc.h"
#include "core/state.h"

#include <corosync/votequorum.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

/* A reload makes every corosync of the ring read its own file, when all have written theirs: the coordinator
 * asks, and whoever still sees an old list later asks again. */
#define LEAD_MS   500
#define FOLLOW_MS 2500
#define TURN_MS   500   /* between two nodes: if all asked at once, n corosyncs would each reload n times */
#define AGAIN_MS  10000 /* the file could not be written, or a tool not be started */
#define WRITE_MS  50    /* the file is still being written */
#define TRIES_MAX 20

/* corosync's own tools: it may stop for a DNS server's time-out when it reads its file, and we must not (S2).
 */
#define CMAPCTL "/usr/sbin/corosync-cmapctl"
#define CFGTOOL "/usr/sbin/corosync-cfgtool"

struct members {
    char path[PATH_MAX];
    uint32_t self;
    char name[NODES_MAX + 1][NAME_SIZE], address[NODES_MAX + 1][ADDRESS_SIZE];
    node_set wanted;
    bool witness;            /* corosync is to count one */
    bool has_device_votes;   /* corosync expects them although there is no witness; on_looked() checks why */
    struct slow_call *write; /* of the file, with a struct file_update; NULL: none */
    bool write_failed;
    unsigned tries;
    bool removed;
    bool all;          /* every node has written the members into its file */
    bool lead, unread; /* this node is the coordinator; its file is newer than what corosync has read */
    guint timer;
    struct program *tool; /* that runs; NULL: none */
    struct quorum_device *device;
};

static gboolean on_timer(gpointer ctx);

static void unschedule(struct members *m)
{
    if (m->timer) {
        (void)g_source_remove(m->timer);
    }
    m->timer = 0;
}

static void schedule(struct members *m, guint ms)
{
    unschedule(m);
    m->timer = g_timeout_add(ms, on_timer, m);
}

static guint follow_ms(const struct members *m)
{
    return FOLLOW_MS + TURN_MS * (guint)__builtin_popcountll(m->wanted & (NODE_BIT(m->self) - 1));
}

/* ---- the tools ---- */

/* argument NULL: none. */
static void tool_start(struct members *m, const char *path, const char *argument,
                       void (*end)(void *ctx, const struct run_result *res, bool gone))
{
    struct program_spec spec;
    struct err err = ERR_INIT;

    program_spec_init(&spec);
    spec.path = g_strdup(path);
    spec.action = g_strdup(argument);
    m->tool = program_start(&spec, NULL, end, m, &err);
    program_spec_fini(&spec);
    if (!m->tool) {
        log_error("%s", err.msg);
        schedule(m, AGAIN_MS);
    }
}

static void tool_ended(struct members *m)
{
    program_free(m->tool);
    m->tool = NULL;
}

static void on_reloaded(void *ctx, const struct run_result *res, bool gone)
{
    struct members *m = ctx;

    (void)gone;
    if (res->code == 0) {
        log_notice("requested that corosync reload its nodelist");
    } else {
        log_error("cannot reload the corosync configuration: %s", res->reason);
        m->unread = true;
    }
    tool_ended(m);
    schedule(m, follow_ms(m));
}

/* "nodelist.node.0.nodeid (u32) = 1": the ids that corosync works with now. */
static node_set listed(const char *text)
{
    node_set set = 0;

    for (; text != NULL && *text != '\0'; text = strchr(text, '\n'), text += text != NULL) {
        unsigned position, id;

        if (sscanf(text, "nodelist.node.%u.nodeid (u32) = %u", &position, &id) == 2 && id >= 1 &&
            id <= NODES_MAX) {
            set |= NODE_BIT(id);
        }
    }
    return set;
}

/* Its quorum device is the witness. */
static bool has_witness(const char *text)
{
    return text != NULL && strstr(text, "quorum.device.model (str) = " QUORUM_DEVICE "\n") != NULL;
}

/* In a reload, a removed node announces the witness's vote from its outdated file. corosync then expects that
 * vote until the next reload, so the last node of two would never regain quorum (A12). */
static bool counts_removed_device(const struct members *m, const char *text)
{
    return m->has_device_votes && (text == nullptr || strstr(text, "quorum.device.model ") == nullptr);
}

/* A daemon that starts without quorum does not know the members yet. */
static bool matches_cluster(const struct members *m, node_set now, const char *text)
{
    return now != 0 && (m->wanted == 0 || now == m->wanted) && has_witness(text) == m->witness &&
           !counts_removed_device(m, text);
}

static void on_looked(void *ctx, const struct run_result *res, bool gone)
{
    struct members *m = ctx;
    node_set now = res->code == 0 ? listed(res->output) : 0;
    bool same = matches_cluster(m, now, res->output);

    (void)gone;
    tool_ended(m);
    m->has_device_votes = false;
    if (same && !m->unread) {
        return;
    }
    if (m->tries++ >= TRIES_MAX) {
        log_error("corosync's nodelist or quorum device does not match the cluster's members; check '%s' on "
                  "all nodes",
                  m->path);
    } else if (now == 0) {
        schedule(m, FOLLOW_MS); /* corosync is not there */
    } else {
        tool_start(m, CFGTOOL, "-R", on_reloaded);
        m->unread = m->unread && !m->tool;
    }
}

static void on_stopped(void *ctx, const struct run_result *res, bool gone)
{
    struct members *m = ctx;

    (void)gone;
    if (res->code != 0) {
        log_error("cannot stop corosync: %s; stop and disable it manually: systemctl disable --now corosync",
                  res->reason);
    }
    tool_ended(m);
}

/* ---- the file ---- */

struct file_update {
    char path[PATH_MAX];
    char name[NODES_MAX + 1][NAME_SIZE], address[NODES_MAX + 1][ADDRESS_SIZE];
    node_set wanted;
    bool witness;
    bool changed;
    struct err err;
};

static void update_file(void *ctx)
{
    struct file_update *u = ctx;
    struct member_node node[NODES_MAX];
    unsigned nodes = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((u->wanted & NODE_BIT(id)) != 0) {
            node[nodes++] = (struct member_node){id, u->name[id], u->address[id]};
        }
    }
    u->err.rc = nodelist_update(u->path, node, nodes, u->witness, &u->changed, &u->err);
}

static void start_write(struct members *m)
{
    g_autofree struct file_update *u = g_new0(struct file_update, 1);

    memcpy(u->path, m->path, sizeof u->path);
    memcpy(u->name, m->name, sizeof u->name);
    memcpy(u->address, m->address, sizeof u->address);
    u->wanted = m->wanted;
    u->witness = m->witness;
    m->write = slow_call_start(update_file, u, sizeof *u);
}

static bool is_still_wanted(const struct members *m, const struct file_update *u)
{
    return u->wanted == m->wanted && u->witness == m->witness &&
           memcmp(u->name, m->name, sizeof u->name) == 0 &&
           memcmp(u->address, m->address, sizeof u->address) == 0;
}

/* Returns true once the file has the wanted list. A thread writes it, so it takes more than one call. */
static bool write_list(struct members *m)
{
    const struct file_update *u;
    bool is_outdated, is_written;

    if (!m->write) {
        start_write(m);
        return false;
    }
    u = slow_call_wait(m->write, 0);
    if (!u) {
        return false;
    }
    if (u->err.rc != 0) {
        log_error("%s", u->err.msg);
    } else if (u->changed) {
        m->unread = m->unread || m->lead; /* the ids may be the same, and an address another one */
        log_notice("updated '%s' with the current cluster members%s", m->path,
                   u->witness ? " and the witness as quorum device" : "");
    }
    m->write_failed = u->err.rc != 0;
    is_outdated = !is_still_wanted(m, u);
    is_written = u->err.rc == 0 && !is_outdated;
    slow_call_free(g_steal_pointer(&m->write));
    if (is_outdated) {
        start_write(m);
    }
    return is_written;
}

/* Leaves a successful result for the next call of on_members(), which would otherwise write again. */
static bool is_write_unfinished(const struct members *m)
{
    const struct file_update *u = m->write ? slow_call_wait(m->write, 0) : nullptr;

    return m->write ? !u || u->err.rc != 0 || !is_still_wanted(m, u) : m->write_failed;
}

static gboolean on_timer(gpointer ctx)
{
    struct members *m = ctx;

    m->timer = 0;
    if (m->tool) {
        schedule(m, FOLLOW_MS);
    } else if ((m->removed || is_write_unfinished(m)) && !write_list(m)) {
        schedule(m, m->write ? WRITE_MS : AGAIN_MS);
    } else if (m->removed) {
        tool_start(m, CFGTOOL, "-H", on_stopped);
    } else if (m->all) {
        tool_start(m, CMAPCTL, NULL, on_looked);
    }
    return G_SOURCE_REMOVE;
}

/* ---- the port ---- */

static bool on_members(void *ctx, const struct member_node *node, unsigned nodes, bool witness, bool all,
                       bool lead)
{
    struct members *m = ctx;

    m->wanted = 0;
    for (unsigned i = 0; i < nodes; i++) {
        m->wanted |= NODE_BIT(node[i].id);
        (void)snprintf(m->name[node[i].id], NAME_SIZE, "%s", node[i].name);
        (void)snprintf(m->address[node[i].id], ADDRESS_SIZE, "%s", node[i].address);
    }
    m->witness = witness;
    m->tries = 0;
    m->removed = false;
    /* All have written it, but not all need have read it: one whose clusterd hangs would keep the new node
     * out of each ring, though our corosync knows it since it was started. */
    m->unread = m->unread || (all && !m->all && lead);
    m->all = all;
    m->lead = lead;
    unschedule(m);
    /* Also during a write: the shell calls again only with quorum, which may need this reload (A12). */
    if (all) {
        schedule(m, lead ? LEAD_MS : follow_ms(m));
    }
    return write_list(m);
}

/* A file that does not name its own host keeps corosync from starting. */
static void on_leave(void *ctx)
{
    struct members *m = ctx;

    log_notice("this node was removed from the cluster; stopping corosync and removing this node from '%s'",
               m->path);
    m->wanted &= ~NODE_BIT(m->self);
    m->removed = true;
    schedule(m, 0);
}

static void check_device_votes(struct members *m, const struct votequorum_info *now)
{
    m->has_device_votes = !m->witness && now->qdevice_votes != 0;
    if (m->has_device_votes && !m->timer && !m->tool) {
        schedule(m, LEAD_MS);
    }
}

/* Where it asks for no more than a majority of the votes, it has another reason to say no, such as
 * wait_for_all. */
static void on_expect(void *ctx, unsigned votes)
{
    struct members *m = ctx;
    votequorum_callbacks_t none = {0};
    struct votequorum_info now;
    votequorum_handle_t h;
    cs_error_t code = votequorum_initialize(&h, &none);

    if (code == CS_OK) {
        code = votequorum_getinfo(h, m->self, &now);
        votes = code == CS_OK ? members_expected(votes, now.total_votes, now.quorum) : votes;
        if (code == CS_OK && votes != 0) {
            code = votequorum_setexpected(h, votes);
            check_device_votes(m, &now);
        }
        (void)votequorum_finalize(h);
    }
    if (code != CS_OK) {
        log_error("cannot set corosync's expected votes to %u: %s (A9)", votes, cs_strerror(code));
    } else if (votes != 0) {
        log_notice("set corosync's expected votes to %u to match clusterd's own vote count, which currently "
                   "excludes some nodes in corosync's nodelist (A9)",
                   votes);
    }
}

/* The witness votes for as long as corosync.conf names it. corosync cannot be told to expect fewer votes than
 * its nodes and its device have, and the file is rewritten only with quorum. */
static void on_witness(void *ctx, bool there, bool vote)
{
    const struct members *m = ctx;

    quorum_device_set_vote(m->device, there || m->witness, vote);
}

struct members *members_new(const char *path, uint32_t self)
{
    struct members *m = g_new0(struct members, 1);

    (void)snprintf(m->path, sizeof m->path, "%s", path);
    m->self = self;
    m->all = true;
    m->witness = nodelist_has_witness(path);
    m->device = quorum_device_new();
    return m;
}

void members_free(struct members *m)
{
    if (m != NULL) {
        unschedule(m);
        slow_call_free(g_steal_pointer(&m->write));
        program_free(m->tool);
        quorum_device_free(m->device);
    }
    g_free(m);
}

void members_port(struct members *m, struct member_port *out)
{
    *out = (struct member_port){
        .ctx = m, .members = on_members, .leave = on_leave, .expect = on_expect, .witness = on_witness};
}
