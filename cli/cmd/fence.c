/* fence.c - fence devices: how a lost node is switched off. */
#include "cli.h"
#include "request/advice.h"
#include "request/client.h"
#include "fence_agent.h"
#include "fence_cipher.h"
#include "output/output.h"
#include "parameters.h"
#include "request/query.h"
#include "request/wait.h"
#include "vm/reservations.h"

#include "common/cleanup.h"
#include "common/clock.h"
#include "core/fence/fence.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SLOW_MS   5000 /* a device that takes longer for its power state is worth a word */
#define FENCE_DIR "/usr/sbin"

static const char *parameters(struct json_object *pairs, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    JSON_EACH(pairs, it)
    {
        len += (size_t)snprintf(out + len, size - len, "%s%s=%s", len ? " " : "",
                                json_object_iter_peek_name(&it),
                                json_object_get_string(json_object_iter_peek_value(&it)));
        if (len >= size) {
            break;
        }
    }
    return out_clean(out);
}

static void print_list(struct json_object *document)
{
    struct json_object *list = out_get(document, "fences");
    struct table *t = table_new(6);
    char text[512];

    table_cell(t, "FENCE DEVICE");
    table_cell(t, "AGENT");
    table_cell(t, "NODES");
    table_cell(t, "LEVEL");
    table_cell(t, "VERIFIED FOR");
    table_cell(t, "PARAMETERS");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        table_cell(t, "%s", out_text(o, "name"));
        table_cell(t, "%s", out_text(o, "agent"));
        table_cell(t, "%s", out_join(out_get(o, "nodes")));
        table_cell(t, "%" PRId64, out_int(o, "level"));
        table_cell(t, "%s", out_length(out_get(o, "verified")) > 0 ? out_join(out_get(o, "verified")) : "-");
        table_cell(t, "%s", parameters(out_get(o, "parameters"), text, sizeof text));
    }
    table_print(t, 0);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (!out_is_null(o, "failing")) {
            printf("%s is failing for %s: %s\n", out_text(o, "name"), out_join(out_get(o, "failing")),
                   out_text(o, "error"));
        }
    }
}

static int run_list(struct cli *c)
{
    return query_print(c, "fence list", NULL, NULL, print_list, "list the fence devices");
}

/* By what the agent says of itself on this host. 0, or the printed error's code. */
static int check(struct cli *c, struct json_object *pairs)
{
    const char *name = cli_value(c, "agent");
    struct err err = ERR_INIT;
    struct errs wrong = {0}, odd = {0};
    AUTO_JSON struct json_object *agent = fence_agent_describe(name, &err);
    int rc = 0;

    if (agent != NULL) {
        fence_agent_check_parameters(agent, pairs, &wrong, &odd);
        for (unsigned i = 0; i < odd.n && wrong.n == 0; i++) {
            const struct err *e = &odd.v[i];

            cli_note(c, "%s%s%s%s", e->msg, e->hint[0] ? " (" : "", e->hint, e->hint[0] ? ")" : "");
        }
    } else if (err.rc == RC_NOT_FOUND) { /* the nodes may have it */
        (void)fence_agent_suggest_similar_name(name, &err);
        cli_note(c, "%s, so the agent's parameters were not checked (%s)", err.msg, err.hint);
    }
    if (wrong.n > 0) {
        rc = cli_fail_errs(c, &wrong, "cannot add fence device '%.64s'", c->arg[0]);
    }
    return rc;
}

/* D7: what its word will prove when a node is lost. */
static void tell_reach(struct cli *c, struct json_object *pairs)
{
    enum fence_kind kind = fence_kind(cli_value(c, "agent"));
    const char *devices = out_text(pairs, "devices");
    size_t name_len;

    if (kind == FENCE_KEYS) {
        cli_note(c,
                 "%s does not power off a failed node; it only revokes the node's write access to the disks "
                 "listed in 'devices'. After no_quorum_timeout_ms, VMs stored entirely on these disks are "
                 "restarted elsewhere. To have other VMs restarted too, add a power fence device with a "
                 "different --level",
                 c->arg[0]);
    } else if (kind == FENCE_FABRIC) {
        cli_note(c,
                 "%s only blocks a failed node's disk access, and clusterd cannot check for which disks. "
                 "With only this device, VMs never restart elsewhere. Add a power fence device with a "
                 "different --level",
                 c->arg[0]);
    }
    for (size_t len; kind == FENCE_KEYS && *devices != '\0'; devices += len + (devices[len] == ',')) {
        len = strcspn(devices, ",");
        if (fence_disk_name(devices, len, &name_len) == NULL) {
            cli_note(c,
                     "the path '%.*s' may refer to a different disk on each host. VMs on this disk are "
                     "therefore not restarted elsewhere if a failed node only loses its disk access. Use the "
                     "disk's /dev/disk/by-id/wwn-0x… path instead (ls -l /dev/disk/by-id)",
                     (int)len, devices);
        }
    }
}

/* Returns the device that the command names, as `fence list` has it, or NULL. The caller owns it. */
static struct json_object *read_device(struct cli *c)
{
    AUTO_JSON struct json_object *result = NULL;
    struct json_object *list;

    (void)client_call(c, "fence list", NULL, &result, NULL);
    list = out_get(result, "fences");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *device = json_object_array_get_idx(list, i);

        if (strcmp(out_text(device, "name"), c->arg[0]) == 0) {
            return json_object_get(device);
        }
    }
    return NULL;
}

/* Whether the node might still run VMs, but is out of contact. */
static bool node_is_missing(struct json_object *node)
{
    const char *state = out_text(node, "state");

    return strcmp(state, "online") != 0 && strcmp(state, "joining") != 0 && strcmp(state, "offline") != 0;
}

/* N5: new settings cannot be verified for a lost node. `old` is the device that was replaced. */
static void warn_of_unfenceable_nodes(struct cli *c, struct json_object *old)
{
    AUTO_JSON struct json_object *device = read_device(c), *result = NULL;
    struct json_object *nodes;

    (void)client_call(c, "node list", NULL, &result, NULL);
    nodes = out_get(result, "nodes");
    for (size_t i = 0; i < out_length(nodes) && device != NULL; i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        const char *name = out_text(node, "name");

        if (node_is_missing(node) && list_has(out_get(old, "verified"), name) &&
            !list_has(out_get(device, "verified"), name)) {
            cli_warn(c,
                     "warning: %s can no longer fence the lost node '%s', because new settings are verified "
                     "only while their node is online (N5). If no other device or watchdog fences the node, "
                     "power its host off, then run: clusterctl node confirm-down %s",
                     c->arg[0], name, name);
        }
    }
}

static void advise_on_rejected_login(struct cli *c)
{
    cli_note(
        c,
        "%s: check the user name, password and privilege level before you try again, because more failed "
        "logins might lock the BMC's account",
        c->arg[0]);
}

/* Returns true if it has found an IPMI cipher suite that works. */
static bool search_cipher(struct cli *c, struct json_object *pairs, const char *node)
{
    char program[sizeof FENCE_DIR + NAME_SIZE];
    const char *cipher = NULL;
    enum cipher_finding finding;

    (void)snprintf(program, sizeof program, FENCE_DIR "/%s", cli_value(c, "agent"));
    if (access(program, X_OK) != 0) {
        cli_note(c, "%s: cannot try other ciphers, because '%s' is not installed on this host", c->arg[0],
                 program);
        return false;
    }
    cli_note(c, "%s: trying other IPMI ciphers from this host", c->arg[0]);
    finding = fence_cipher_search(program, pairs, node, &cipher);
    if (finding == CIPHER_WORKS) {
        cli_note(c, "%s: the BMC answers with cipher %s; repeat the command with --replace and cipher=%s",
                 c->arg[0], cipher, cipher);
    } else if (finding == CIPHER_LOGIN_REJECTED) {
        cli_note(c, "%s: the BMC accepts cipher %s, but rejected the login", c->arg[0], cipher);
        advise_on_rejected_login(c);
    } else {
        cli_note(c, "%s: no other cipher helps", c->arg[0]);
    }
    return finding == CIPHER_WORKS;
}

/* Logs in again only with --find-cipher. Returns true if that has found the cause. */
static bool explain_ipmi_error(struct cli *c, struct json_object *pairs, const char *error)
{
    AUTO_JSON struct json_object *device = read_device(c);
    struct json_object *nodes = out_get(device, out_is_null(device, "failing") ? "nodes" : "failing");

    if (strstr(error, FENCE_LOGIN_REJECTED) != NULL) {
        advise_on_rejected_login(c);
        return false;
    }
    if (out_length(nodes) == 0 ||
        !fence_cipher_might_help(cli_value(c, "agent"), pairs, text_at(nodes, 0), error)) {
        return false;
    }
    if (cli_flag(c, "find-cipher")) {
        return search_cipher(c, pairs, text_at(nodes, 0));
    }
    if (strstr(error, FENCE_CIPHER_REFUSED) == NULL) {
        cli_note(c, "%s: check the password, the address, and that IPMI over LAN is enabled", c->arg[0]);
    }
    cli_note(c, "%s: to try other IPMI ciphers, repeat the command with --replace and --find-cipher",
             c->arg[0]);
    return false;
}

static void explain_failed_test(struct cli *c, struct json_object *pairs, struct json_object *tests)
{
    if (out_length(tests) > 0 &&
        explain_ipmi_error(c, pairs, out_text(json_object_array_get_idx(tests, 0), "error"))) {
        return;
    }
    cli_note(c,
             "%s was added but cannot fence yet. Correct its parameters (repeat the command with "
             "--replace) or repair the device, then run: clusterctl fence test %s",
             c->arg[0], c->arg[0]);
}

/* Whether it works, and how fast, is said at once. It is added all the same: the device may come later. */
static void try_out(struct cli *c, struct json_object *pairs)
{
    int64_t begin_ms = monotonic_ms(), took_ms;
    struct batch b;

    batch_init(&b, c, "test fence device");
    (void)batch_send(&b, "fence test", c->arg[0], client_args("fence", c->arg[0], NULL));
    if (batch_finish(&b, false, NULL) != 0) {
        explain_failed_test(c, pairs, b.ops);
    } else if ((took_ms = monotonic_ms() - begin_ms) > SLOW_MS) {
        cli_note(c,
                 "%s took %" PRId64
                 " s to respond; fencing needs several requests, so a slow device delays failover%s",
                 c->arg[0], took_ms / 1000,
                 strcmp(cli_value(c, "agent"), "fence_ipmilan") == 0
                     ? ". Many BMCs respond faster with cipher=3 (repeat the command with --replace)"
                     : "");
    }
    batch_fini(&b);
}

/* --force lifts neither N5 nor the need for fence_mpath, but an existing fence_scsi device, `old`, can still
 * be changed. 0, or the printed error's code. */
static int check_agent(struct cli *c, struct json_object *pairs, struct json_object *old)
{
    const char *agent = cli_value(c, "agent");
    struct err err = ERR_INIT;
    int rc = fence_check_agent(agent, &err);

    if (rc == 0 && strcmp(agent, "fence_scsi") == 0 && strcmp(out_text(old, "agent"), agent) != 0) {
        rc = reservations_check_fence_scsi("", out_text(pairs, "devices"), &err);
    }
    return rc != 0 ? cli_fail(c, &err, "cannot add fence device '%.64s'", c->arg[0]) : 0;
}

static int run_add(struct cli *c)
{
    AUTO_JSON struct json_object *args = client_args("fence", c->arg[0], NULL), *pairs = NULL, *result = NULL;
    AUTO_JSON struct json_object *old = NULL;
    char what[128];
    int rc = parameters_read(c, &pairs);

    if (rc == 0 && cli_flag(c, "replace")) {
        old = read_device(c);
    }
    rc = rc != 0 ? rc : check_agent(c, pairs, old);
    rc = rc != 0 || cli_flag(c, "force") ? rc : check(c, pairs);
    if (rc != 0) {
        return rc;
    }
    query_fields(c, &fence_type, args);
    if (!c->json && !c->xml) {
        tell_reach(c, pairs);
    }
    put_json(args, "set", json_object_get(pairs));
    advice_print(c, "fence add", args);
    put_bool(args, "replace", cli_flag(c, "replace"));
    (void)snprintf(what, sizeof what, "add fence device '%.64s'", c->arg[0]);
    rc = query_get(c, "fence add", STEAL(args), &result, what);
    if (rc == 0 && old != NULL) {
        warn_of_unfenceable_nodes(c, old);
    }
    if (rc == 0) {
        AUTO_JSON struct json_object *document = client_args("fence", c->arg[0], NULL);

        if (!output_document(c, document, NULL) && c->no_wait) {
            printf("%s: added; to test it: clusterctl fence test %s\n", c->arg[0], c->arg[0]);
        } else if (!c->json && !c->xml) {
            printf("%s: added\n", c->arg[0]);
            try_out(c, pairs);
        }
    }
    return rc;
}

static int run_test(struct cli *c)
{
    struct batch b;
    int rc;

    batch_init(&b, c, "test fence device");
    (void)batch_send(&b, "fence test", c->arg[0], client_args("fence", c->arg[0], NULL));
    rc = batch_finish(&b, false, NULL);
    batch_fini(&b);
    return rc;
}

static int run_remove(struct cli *c)
{
    int rc = cli_confirm(
        c,
        "This removes fence device '%s' and its parameters. A node without a fence device cannot be fenced.",
        c->arg[0]);
    char what[128];

    (void)snprintf(what, sizeof what, "remove fence device '%.64s'", c->arg[0]);
    return rc != 0 ? rc
                   : query_change(c, "fence remove", client_args("fence", c->arg[0], NULL), "removed", what,
                                  "removed");
}

const struct cli_handler cmd_fence[] = {
    {"fence list", run_list},     {"fence add", run_add}, {"fence test", run_test},
    {"fence remove", run_remove}, {NULL, NULL},
};
