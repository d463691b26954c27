/* serve_node.c - handles the `node` requests. */
#include "service/handler.h"
#include "core/node/failure.h"
#include "core/guest/guest.h"
#include "core/node/zone.h"
#include "core/op/op.h"
#include "service/view_host_storage.h"

#include <stdio.h>
#include <string.h>

#include "adapters/corosync/nodelist.h"
#include "core/shutdown/shutdown.h"
#include "service/view_impl.h"

#define URI_SIZE 512
#define HOST_MS  24000 /* timeout for a `host` agent action; slightly shorter than clusterctl's own */

static int handle_node_list(struct call *c, struct json_object **result)
{
    node_set origins = 0;

    for (unsigned i = 0; i < c->view.s->vms; i++) {
        const struct vm *vm = c->view.s->vm[i];

        origins |= vm->home != 0 ? NODE_BIT(vm->home) : 0;
        origins |= vm->lost_from != 0 && vm->lost_from != vm->owner ? NODE_BIT(vm->lost_from) : 0;
    }
    *result = answer_wrap("nodes", view_nodes(&c->view));
    view_put(*result, "failback_nodes", view_node_names(&c->view, origins));
    view_put(*result, "self", view_node_name(&c->view, c->view.world.self));
    view_put(*result, "coordinator",
             c->view.quorate ? view_node_name(&c->view, c->view.s->coordinator) : NULL);
    return 0;
}

static int handle_node_show(struct call *c, struct json_object **result)
{
    *result = view_node(&c->view, arg_node(c, "node"), true);
    return 0;
}

static int handle_node_set(struct call *c, struct json_object **result)
{
    (void)result;
    c->event.node = arg_node(c, "node")->id;
    return fill_pairs(c, "set", "");
}

int fill_by(struct call *c)
{
    uint64_t ms = arg_number(c, "by_ms", 0);

    return ms == 0 ? 0 : event_putf(&c->event, "by_ms", "%llu", (unsigned long long)ms);
}

void fill_ignore_uplink(struct call *c)
{
    if (arg_flag(c, "ignore_uplink")) {
        c->event.flags |= EVF_IGNORE_UPLINK;
    }
}

static int fill_after_crash(struct call *c)
{
    if (!arg_flag(c, "after_crash")) {
        return 0;
    }
    if (arg_get(c, "failback") == NULL || strcmp(arg_text(c, "failback"), "no") == 0) {
        return err_set(c->err, RC_USAGE, "--after-crash requires --failback now or --failback later");
    }
    c->event.flags |= EVF_AFTER_CRASH;
    return 0;
}

/* A host that is shutting down first waits to learn whether others are too (core/op/drain.c). */
static int fill_end_at_boot(struct call *c)
{
    const char *blocked = arg_text(c, "blocked");
    bool goes_down = arg_get(c, "until") != NULL && blocked != NULL && strcmp(blocked, "shutdown") == 0;
    int rc = fill_word(c, "until");

    if (rc != 0 || !goes_down) {
        return rc;
    }
    return event_put(&c->event, "await_others", "yes");
}

static int handle_drain_resume_or_fence_command(struct call *c, struct json_object **result)
{
    int rc;

    (void)result;
    c->event.node = arg_node(c, "node")->id;
    c->event.flags |= arg_flag(c, "force") ? EVF_FORCE : 0;
    fill_ignore_uplink(c);
    if (fill_after_crash(c) != 0) {
        return c->err->rc;
    }
    if (c->event.kind == EV_CMD_NODE_DRAIN) {
        c->adapted = view_storage_drain_warnings(&c->view, NODE_BIT(c->event.node));
    }
    if (arg_nodes(c, "with") != 0 &&
        event_putf(&c->event, "with", "%llu", (unsigned long long)arg_nodes(c, "with")) != 0) {
        return RC_NO_MEMORY;
    }
    if ((rc = fill_by(c)) != 0 || (rc = fill_word(c, "mode")) != 0 || (rc = fill_word(c, "blocked")) != 0) {
        return rc;
    }
    if (arg_get(c, "until_ms") != NULL && arg_get(c, "at_ms") == NULL) {
        rc = event_put(&c->event, "at_ms", "0"); /* as soon as possible */
    }
    rc = rc != 0 ? rc : fill_number(c, "until_ms");
    rc = rc != 0 ? rc : fill_end_at_boot(c);
    rc = rc != 0 ? rc : fill_start_time(c);
    return rc != 0 ? rc : fill_word(c, "failback");
}

/*
 * Returns the node ID that the operator chose, or else the lowest free ID. Prefers an ID that was never
 * used, because corosync rejects the whole node list if an ID that it still knows has a new address ("it
 * must be deleted and recreated").
 */
static uint32_t choose_new_node_id(const struct call *c)
{
    uint32_t free = 0, fresh = 0;

    for (uint32_t id = NODES_MAX; id > 0; id--) {
        if (state_node(c->view.s, id) == NULL && (c->view.world.members & NODE_BIT(id)) == 0) {
            free = id;
            fresh = (c->view.s->former & NODE_BIT(id)) == 0 ? id : fresh;
        }
    }
    return (uint32_t)arg_number(c, "id", fresh != 0 ? fresh : free);
}

/* Checks that corosync will accept the addresses. Every node writes them to its corosync.conf, so invalid
 * addresses would keep corosync from starting on all nodes. */
static int check_corosync_addresses(struct call *c)
{
    const char *addresses = arg_text(c, "address"), *wrong = nodelist_refuses(addresses, "");

    if (wrong != NULL) {
        (void)err_set(c->err, RC_BAD_INPUT, "corosync cannot use the address '%s': %s", addresses, wrong);
        err_hint(c->err, "give one IP address for each corosync link, separated by commas");
        return RC_BAD_INPUT;
    }
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(c->view.s, id);

        wrong = n != NULL && id != c->event.node ? nodelist_refuses(addresses, n->address) : NULL;
        if (wrong != NULL) {
            (void)err_set(c->err, RC_BAD_INPUT, "corosync cannot use the address '%s': %s", addresses, wrong);
            err_hint(c->err, "for comparison, node '%s' uses '%s'", n->name, n->address);
            return RC_BAD_INPUT;
        }
    }
    return 0;
}

/* Refuses to add a node while some host could not update its corosync.conf, even if the state shows that
 * host as online (A9). */
static int check_hosts_can_update_corosync_conf(struct call *c)
{
    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(c->view.s, id);

        if (n == NULL && id != c->event.node &&
            (c->view.world.ring & ~c->view.world.members & NODE_BIT(id)) != 0) {
            (void)err_set(c->err, RC_REFUSED,
                          "cannot add a node while removed node %u still runs corosync, because the cluster "
                          "can no longer update corosync.conf on that host",
                          id);
            err_hint(c->err, "run on the removed node: systemctl disable --now corosync");
            return RC_REFUSED;
        }
        if (n == NULL && (c->view.world.members & NODE_BIT(id)) != 0) {
            (void)err_set(
                c->err, RC_REFUSED,
                "node %u has been in corosync.conf since the cluster was created, but has never joined", id);
            err_hint(c->err, "start that node first, or remove it: clusterctl node remove %u", id);
            return RC_REFUSED;
        }
        if (n == NULL || n->state != NODE_ONLINE) {
            continue;
        }
        if ((c->view.world.unstored & NODE_BIT(id)) != 0) {
            (void)err_set(c->err, RC_REFUSED,
                          "node '%s' cannot write its journal or update its corosync.conf", n->name);
            err_hint(c->err, "free space on that host's disk, or repair the disk; for details, run there: "
                             "journalctl -u clusterd");
            return RC_REFUSED;
        }
        if ((c->view.world.present & NODE_BIT(id)) == 0) {
            (void)err_set(
                c->err, RC_BUSY,
                "node '%s' is unreachable, so its corosync.conf cannot be updated with the new node",
                n->name);
            err_hint(c->err,
                     "try again when the node has rejoined or has been declared lost; to check: clusterctl "
                     "node show %s",
                     n->name);
            return RC_BUSY;
        }
    }
    return 0;
}

static int handle_node_add(struct call *c, struct json_object **result)
{
    int rc;

    (void)fill_subject(c, result);
    c->event.node = choose_new_node_id(c);
    if (c->event.node < 1 || c->event.node > NODES_MAX) {
        return err_set(c->err, RC_USAGE, "the node ID must be from 1 to %d", NODES_MAX);
    }
    rc = check_corosync_addresses(c);
    rc = rc != 0 ? rc : check_hosts_can_update_corosync_conf(c);
    return rc != 0 ? rc : fill_word(c, "address");
}

static int handle_node_remove(struct call *c, struct json_object **result)
{
    const char *text = arg_text(c, "node");

    (void)result;
    c->event.node = arg_member_id(c, text);
    if (c->event.node == 0) {
        return refuse_unknown_node(c, text);
    }
    if (state_node(c->view.s, c->event.node) == NULL) {
        (void)snprintf(c->event.subject, sizeof c->event.subject, "node %u", c->event.node);
    }
    return 0;
}

/* Replaces %s in the template with the node's name. Returns false if there is no %s or the result is too
 * long. */
static bool expand_uri_template(const char *template, const char *node_name, char uri[URI_SIZE])
{
    const char *at = strstr(template, "%s");

    return at != NULL &&
           snprintf(uri, URI_SIZE, "%.*s%s%s", (int)(at - template), template, node_name, at + 2) < URI_SIZE;
}

/* Returns the URI of a node's libvirt, as seen from this host, and the agent that connects to it. Unless a
 * URI is configured, also returns the node's "addresses", from which the agent's `reach` action might find
 * a better URI. */
static int handle_node_libvirt_uri_query(struct call *c, struct json_object **result)
{
    const struct node *n = arg_node(c, "node");
    const struct request_ctx *ctx = c->ctx;
    const char *own = ctx->migration_uri, *template = own[0] != '\0' ? own : "qemu+ssh://%s/system";
    bool here = n == NULL || n->id == c->view.world.self;
    char uri[URI_SIZE];

    if (here) {
        (void)snprintf(uri, sizeof uri, "%s", ctx->hypervisor);
    } else if (!expand_uri_template(template, n->name, uri)) {
        return err_set(c->err, RC_FAILED,
                       "migration_uri '%s' in clusterd.conf is invalid: it lacks the placeholder %%s for the "
                       "node name, or is too long",
                       template);
    }
    *result = answer_wrap("uri", json_object_new_string(uri));
    put_text(*result, "agent", ctx->vm_agent);
    if (!here && own[0] == '\0') {
        put_text(*result, "addresses", n->address);
    }
    return 0;
}

/* Runs the `host` program on a node, for `clusterctl validate`. */
static int handle_run_host_agent_on_node(struct call *c, struct json_object **result)
{
    (void)result;
    shell_ask(c->ctx->shell, c->request, arg_node(c, "node")->id, arg_text(c, "action"),
              arg_text(c, "request"), HOST_MS);
    return REQUEST_DEFERRED;
}

static int handle_node_confirm_down(struct call *c, struct json_object **result)
{
    if (arg_flag(c, "query") && c->view.s->level < POWER_QUERY_LEVEL) {
        return refuse_level(c->err, "--query", POWER_QUERY_LEVEL, c->view.s->level);
    }
    if (arg_flag(c, "query") && event_put(&c->event, "query", "yes") != 0) {
        return err_set(c->err, RC_NO_MEMORY, "out of memory");
    }
    return handle_drain_resume_or_fence_command(c, result);
}

const struct handler node_handlers[] = {
    {"node host", EV_NONE, handle_run_host_agent_on_node},
    {"node libvirt", EV_NONE, handle_node_libvirt_uri_query},
    {"node list", EV_NONE, handle_node_list},
    {"node show", EV_NONE, handle_node_show},
    {"node drain", EV_CMD_NODE_DRAIN, handle_drain_resume_or_fence_command},
    {"node resume", EV_CMD_NODE_RESUME, handle_drain_resume_or_fence_command},
    {"node set", EV_CMD_NODE_SET, handle_node_set},
    {"node add", EV_CMD_NODE_ADD, handle_node_add},
    {"node remove", EV_CMD_NODE_REMOVE, handle_node_remove},
    {"node fence", EV_CMD_NODE_FENCE, handle_drain_resume_or_fence_command},
    {"node confirm-down", EV_CMD_NODE_CONFIRM_DOWN, handle_node_confirm_down},
    {.name = NULL},
};
