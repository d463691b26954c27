/* Role-based access control allows a request only if the user's role covers both the command and the affected
 * VMs. The tests send every request as each kind of user, and compare the result with a table of expected
 * permissions. */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <cmocka.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "commands/owner.h"
#include "common/ipc.h"
#include "core/quota.h"
#include "core/state_edit.h"
#include "service/access.h"
#include "tests/cli/shell_double.h"

/* Requests and keys that are not listed are for admins. "key=a|b" lists all choices of a word. */
static const struct right {
    const char *command;
    enum access_level level;
    const char *keys;
} rights[] = {
    {"alert list", ACCESS_VIEW, ""},
    {"availability", ACCESS_VIEW, "since_ms until_ms after"},
    {"balance plan", ACCESS_VIEW, ""},
    {"events", ACCESS_VIEW, "recoveries since_ms vm node search after_index before_index limit"},
    {"explain loss", ACCESS_VIEW, "node nodes zone"},
    {"explain node", ACCESS_VIEW, "node"},
    {"explain vm", ACCESS_VIEW, "vm"},
    {"explain where", ACCESS_VIEW, "vm"},
    {"fence list", ACCESS_VIEW, ""},
    {"load", ACCESS_VIEW, "vm node hour"},
    {"make-room plan", ACCESS_VIEW, ""},
    {"metrics", ACCESS_VIEW, ""},
    {"network list", ACCESS_VIEW, ""},
    {"network vlan list", ACCESS_VIEW, ""},
    {"node drain plan", ACCESS_VIEW,
     "nodes by_ms ignore_uplink override_hook until=boot mode=live|quick blocked=wait|quick|shutdown"},
    {"node list", ACCESS_VIEW, ""},
    {"node show", ACCESS_VIEW, "node"},
    {"ops list", ACCESS_VIEW, "all"},
    {"ops show", ACCESS_VIEW, "op"},
    {"option list", ACCESS_VIEW, ""},
    {"quorum", ACCESS_VIEW, ""},
    {"replica list", ACCESS_VIEW, ""},
    {"replica show", ACCESS_VIEW, "vm"},
    {"role list", ACCESS_VIEW, ""},
    {"role mine", ACCESS_VIEW, ""},
    {"rule list", ACCESS_VIEW, ""},
    {"site list", ACCESS_VIEW, ""},
    {"status", ACCESS_VIEW, "summary"},
    {"status news", ACCESS_VIEW, "after"},
    {"token list", ACCESS_VIEW, ""},
    {"vm backup overview", ACCESS_VIEW, ""},
    {"vm list", ACCESS_VIEW, "node only=down|dependent|templates"},
    {"vm migrate plan", ACCESS_VIEW,
     "vms to storage disks keep reuse limit ignore_uplink override_hook mode=live|quick"},
    {"vm show", ACCESS_VIEW, "vm brief"},
    {"vm power", ACCESS_VIEW, "vm"},
    {"volume list", ACCESS_VIEW, "available"},
    {"volume show", ACCESS_VIEW, "volume"},

    {"ops cancel", ACCESS_OPERATE, "op"},
    {"vm access", ACCESS_OPERATE, "vms place"},
    {"vm backup", ACCESS_OPERATE, "vm cancel"},
    {"vm backup points", ACCESS_OPERATE, "vm"},
    {"vm backup plan", ACCESS_OPERATE, "vm"},
    {"vm console open", ACCESS_OPERATE, "vm kind=screen|serial"},
    {"vm migrate", ACCESS_OPERATE, "vm to restart limit mode=live|quick"},
    {"vm reboot", ACCESS_OPERATE, "vm check"},
    {"vm reset", ACCESS_OPERATE, "vm"},
    {"vm snapshot add", ACCESS_OPERATE, "vm name description"},
    {"vm snapshot list", ACCESS_OPERATE, "vm"},
    {"vm snapshot plan", ACCESS_OPERATE, "vm name description"},
    {"vm start", ACCESS_OPERATE, "vm node"},
    {"vm stop", ACCESS_OPERATE, "vm save"},
};

#define OWNER_CREATION                                                                                       \
    "vm add_disk clone template disk_bytes key volume linked memory_mib cpus network address user ssh_keys " \
    "user_data tags bus start"

/* The requests and keys of the level own. */
static const struct {
    const char *command, *keys;
} owner_rights[] = {
    {"availability", "since_ms until_ms after"},
    {"creation order", OWNER_CREATION " op"},
    {"creation request", OWNER_CREATION},
    {"events", "since_ms vm search after_index before_index limit"},
    {"explain vm", "vm"},
    {"load", "vm hour"},
    {"metrics", ""},
    {"node list", ""},
    {"ops cancel", "op"},
    {"ops list", "all"},
    {"ops show", "op"},
    {"role mine", ""},
    {"status", "summary"},
    {"status news", "after"},
    {"vm access", "vms place"},
    {"vm console open", "vm kind"},
    {"vm disk plan", "vm action name"},
    {"vm list", "node only"},
    {"vm nic add", "vm network model check"},
    {"vm nic link", "vm interface state check"},
    {"vm nic plan", "vm action network model interface state"},
    {"vm nic remove", "vm interface check"},
    {"vm power", "vm"},
    {"vm reboot", "vm check"},
    {"vm remove", "vm disks"},
    {"vm rename", "vm to"},
    {"vm reset", "vm"},
    {"vm set", "vm set check confirm_memory"},
    {"vm set plan", "vm set"},
    {"vm show", "vm brief"},
    {"vm snapshot add", "vm name description"},
    {"vm snapshot list", "vm"},
    {"vm snapshot plan", "vm name description"},
    {"vm snapshot remove", "vm name"},
    {"vm snapshot revert", "vm name"},
    {"vm start", "vm"},
    {"vm stop", "vm force save"},
};

enum { ROOT, ADMIN, ANY_OPERATOR, WEB_OPERATOR, DB_OPERATOR, BOTH_OPERATOR, VIEWER, LOOKER, NOBODY, USERS };
enum { OWNER = USERS, OWNER_AND_OPERATOR };

static const struct user {
    const char *name, *groups[3];
    int level;        /* enum access_level, or one more than ACCESS_VIEW */
    const char *only; /* the one of web1 and db1 that the user may operate; NULL: both */
} users[] = {
    [ROOT] = {"root", {NULL}, ACCESS_ADMIN, NULL},
    [ADMIN] = {"adam", {"admins"}, ACCESS_ADMIN, NULL},
    [ANY_OPERATOR] = {"anna", {"operators"}, ACCESS_OPERATE, NULL},
    [WEB_OPERATOR] = {"wendy", {"webops", "viewers"}, ACCESS_OPERATE, "web1"},
    [DB_OPERATOR] = {"dave@example.org", {"dbops"}, ACCESS_OPERATE, "db1"},
    [BOTH_OPERATOR] = {"bea", {"webops", "dbops"}, ACCESS_OPERATE, NULL},
    [VIEWER] = {"vera", {"viewers"}, ACCESS_VIEW, NULL},
    [LOOKER] = {"olga", {IPC_LOOKERS}, ACCESS_VIEW, NULL},
    [NOBODY] = {"otto", {"users"}, ACCESS_VIEW + 1, NULL},
    [OWNER] = {.name = "cindy", .groups = {"ci"}},
    [OWNER_AND_OPERATOR] = {.name = "carl", .groups = {"ci", "dbops"}},
};

static struct json_object *answer;
static unsigned attempts;

/* ---- requests ---- */

static int read_rows_of_two_teams(void *ctx, const struct history_filter *f,
                                  void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    static const struct history_row rows[] = {
        {.index = 1, .kind = "vm-add", .vm = "db1", .text = "vm-add db1"},
        {.index = 2, .kind = "node-lost", .node = "node2", .text = "node 'node2' is lost, with web1"},
        {.index = 3,
         .kind = "job",
         .vm = "ci-1",
         .text = "start VM 'ci-1'",
         .why = "db1 and VM 'db0' are ready."},
    };

    (void)ctx;
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        if (f->vm == NULL || strcmp(f->vm, rows[i].vm) == 0) {
            cb(cb_ctx, &rows[i]);
        }
    }
    return 0;
}

/* Returns the rc of the answer, even if that comes after the event is applied. Takes `args`. */
static int send_request(int user, const char *command, struct json_object *args)
{
    AUTO_JSON struct json_object *request = json_object_new_object();
    struct request_ctx ctx = double_ctx();
    int rc;

    ctx.store = &(const struct store_port){.history_read = read_rows_of_two_teams};
    ctx.uid = user == ROOT ? 0 : 1000;
    ctx.groups = users[user].groups;
    (void)snprintf(ctx.by, sizeof ctx.by, "%s@node1", users[user].name);
    put_int(request, "v", IPC_VERSION);
    put_text(request, "command", command);
    put_json(request, "args", args);
    json_object_put(answer);
    event_fini(&double_event);
    double_applied = (struct applied){.rc = 0};
    if (request_handle(&ctx, request, 1, &answer) == REQUEST_DEFERRED) {
        answer = request_answer(&ctx, 1, double_applied.rc, &double_applied.err, double_applied.op);
    }
    rc = json_object_get_int(get_json(answer, "rc"));
    assert_null(ctx.sights);
    assert_true(rc != RC_DENIED || double_event.kind == EV_NONE);
    return rc;
}

static int ask(int user, const char *command, const char *args)
{
    struct json_object *parsed = json_tokener_parse(args);

    assert_non_null(parsed);
    return send_request(user, command, parsed);
}

static const char *error_text(const char *key)
{
    const char *text = get_text(get_json(answer, "error"), key);

    return text != NULL ? text : "";
}

#define succeeds(...) (ask(__VA_ARGS__), assert_string_equal(error_text("message"), ""))

static void assert_denied_for(int rc, const char *text)
{
    assert_int_equal(rc, RC_DENIED);
    if (strstr(error_text("message"), text) == NULL) {
        fail_msg("'%s' is not in '%s'", text, error_text("message"));
    }
}

/* ---- the cluster ---- */

/* Applies a decision, or a command or report of the node. */
static void apply(struct event *e, uint32_t node)
{
    struct state *s = double_state();
    struct applied out;

    e->origin = node;
    e->session = s->node[node].session;
    e->seq = s->node[node].seq + 1;
    core_apply(s, e, s->term, s->index + 1, &out);
    assert_string_equal(out.err.msg, "");
    event_fini(e);
}

/* Only web1 runs. */
static void report_inventories(void)
{
    struct event e;

    for (uint32_t node = 1; node <= 3; node++) {
        event_init(&e, EV_INVENTORY);
        e.node = node;
        e.num = 1;
        e.index = double_state()->index;
        e.flags = EVF_COMPLETE;
        if (node == 1) {
            (void)event_put(&e, state_vm(double_state(), "web1")->uuid, "running");
        }
        apply(&e, node);
    }
}

/* Adds a stopped VM. */
static struct vm *add_vm(const char *name, unsigned uuid, const char *volume, unsigned memory_mib)
{
    struct event e;

    event_init(&e, EV_CMD_VM_ADD);
    text_copy(e.subject, sizeof e.subject, name);
    (void)event_set_text(&e, "<domain/>");
    (void)event_putf(&e, "uuid", "00000000-0000-0000-0000-%012u", uuid);
    (void)event_putf(&e, "memory_mib", "%u", memory_mib);
    (void)event_putf(&e, "disk", "/var/lib/clusterd/volumes/%s/%u.img", volume, uuid);
    apply(&e, 1);
    report_inventories();
    return state_vm(double_state(), name);
}

/* web1 runs on node1, and db1 is stopped. */
static int setup(void **unused)
{
    (void)unused;
    double_reset();
    (void)add_vm("db1", 2, "vol1", 512);
    succeeds(ROOT, "role add", "{'role': 'admin', 'group': 'admins', 'level': 'admin'}");
    succeeds(ROOT, "role add", "{'role': 'web', 'group': 'webops', 'level': 'operate', 'vms': 'mail,web*'}");
    succeeds(ROOT, "role add", "{'role': 'db', 'group': 'dbops', 'level': 'operate', 'vms': 'db?'}");
    succeeds(ROOT, "role add", "{'role': 'ops', 'group': 'operators', 'level': 'operate'}");
    succeeds(ROOT, "role add", "{'role': 'view', 'group': 'viewers', 'level': 'view'}");
    return 0;
}

/* ---- every request and argument ---- */

static struct json_object *list_of(const char *text)
{
    struct json_object *list = json_object_new_array();

    append_text(list, text);
    return list;
}

static struct json_object *valid_value(const struct command_arg *a, const char *vm)
{
    enum arg_type type = a->type;

    if (type == ARG_FLAG) {
        return json_object_new_boolean(true);
    }
    if (type == ARG_WORD) {
        return json_object_new_string_len(a->choices, (int)strcspn(a->choices, "|"));
    }
    if (type == ARG_VMS || type == ARG_NODES || type == ARG_MEMBERS || type == ARG_TEXTS) {
        return list_of(type == ARG_VMS ? vm : "node2");
    }
    if (type == ARG_PAIRS || type == ARG_OPTIONS || type == ARG_SETTINGS) {
        return json_object_new_object();
    }
    /* "1" is a number, a text and a name. */
    return json_object_new_string(type == ARG_VM ? vm : type == ARG_NODE ? "node2" : "1");
}

static enum access_level expected_level(const struct command *m, const struct command_arg *a)
{
    char keys[200], key[200] = "";

    if (a != NULL) {
        (void)snprintf(key, sizeof key, " %s%s%s ", a->key, a->choices ? "=" : "",
                       a->choices ? a->choices : "");
    }
    for (size_t i = 0; i < sizeof rights / sizeof *rights; i++) {
        (void)snprintf(keys, sizeof keys, " %s ", rights[i].keys);
        if (strcmp(rights[i].command, m->name) == 0 && strstr(keys, key) != NULL) {
            return rights[i].level;
        }
    }
    return ACCESS_ADMIN;
}

/* Sends the request with its required arguments, and `extra` unless that is NULL. */
static void try_request(const struct command *m, const struct command_arg *extra, int user, const char *vm)
{
    struct json_object *args = json_object_new_object();
    enum access_level needed = expected_level(m, extra);
    bool names_vm = false, allowed;

    EACH_ARG(m, a)
    {
        if (a->key != NULL && (a == extra || (a->needed & IN_REQUEST) != 0)) {
            put_json(args, a->key, valid_value(a, vm));
            names_vm = names_vm || a->type == ARG_VM || a->type == ARG_VMS;
        }
    }
    allowed = users[user].level <= (int)needed;
    if (needed == ACCESS_OPERATE && names_vm && users[user].only != NULL) {
        allowed = strcmp(users[user].only, vm) == 0;
    }
    if ((send_request(user, m->name, args) != RC_DENIED) != allowed) {
        fail_msg("'%s' with '%s' on %s must be %s for %s; see `rights` above. %s", m->name,
                 extra != NULL ? extra->key : "", vm, allowed ? "allowed" : "denied", users[user].name,
                 error_text("message"));
    }
    if (double_event.kind != EV_NONE) {
        (void)setup(NULL);
    }
    attempts++;
}

static void try_as_all_users(const struct command *m, const struct command_arg *extra)
{
    for (int user = 0; user < USERS; user++) {
        try_request(m, extra, user, "web1");
        try_request(m, extra, user, "db1");
    }
}

static void try_all_requests(const struct command *list)
{
    for (const struct command *m = list; m->name != NULL; m++) {
        if (m->local) {
            continue; /* it consists of other requests */
        }
        try_as_all_users(m, NULL);
        EACH_ARG(m, a)
        {
            if (a->key != NULL) {
                try_as_all_users(m, a);
            }
        }
    }
}

static void every_request_is_allowed_only_for_users_with_the_required_access_level(void **unused)
{
    (void)unused;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        try_all_requests(g->commands);
    }
    try_all_requests(command_requests);
    for (size_t i = 0; i < sizeof rights / sizeof *rights; i++) {
        assert_non_null(handler_find(rights[i].command));
    }
    print_message("%u requests\n", attempts);
}

static void unknown_or_malformed_arguments_do_not_bypass_the_access_check(void **unused)
{
    (void)unused;
    assert_int_equal(ask(LOOKER, "status", "{'x': 1}"), RC_DENIED);
    assert_int_equal(ask(WEB_OPERATOR, "vm stop", "{'vm': 'web1', 'force': null}"), RC_DENIED);
    assert_int_equal(ask(WEB_OPERATOR, "vm stop", "{'vm': 'web1,db1'}"), RC_USAGE);
    assert_int_equal(ask(WEB_OPERATOR, "vm stop", "{'vm': ['db1']}"), RC_USAGE);
    assert_int_equal(ask(WEB_OPERATOR, "vm stop", "{}"), RC_USAGE);
    assert_denied_for(ask(WEB_OPERATOR, "vm access", "{'vms': ['web1', 'db1']}"), "VM 'db1'");
}

/* ---- roles and VMs that change ---- */

static void access_to_a_renamed_vm_is_decided_by_its_new_name(void **unused)
{
    (void)unused;
    (void)add_vm("web2", 3, "vol1", 512);
    succeeds(WEB_OPERATOR, "vm start", "{'vm': 'web2'}");
    succeeds(ROOT, "vm remove", "{'vm': 'db1'}");
    (void)add_vm("db10", 2, "vol1", 512); /* the same VM under a name that "db?" does not match */
    assert_denied_for(ask(DB_OPERATOR, "vm start", "{'vm': 'db10'}"), "VM 'db10'");
    succeeds(ROOT, "vm remove", "{'vm': 'db10'}");
    (void)add_vm("web3", 2, "vol1", 512);
    assert_denied_for(ask(DB_OPERATOR, "vm start", "{'vm': 'web3'}"), "VM 'web3'");
    succeeds(WEB_OPERATOR, "vm start", "{'vm': 'web3'}");
}

static void a_changed_role_applies_to_the_next_request(void **unused)
{
    (void)unused;
    succeeds(DB_OPERATOR, "vm start", "{'vm': 'db1'}");
    succeeds(ROOT, "role add", "{'role': 'db', 'group': 'dbops', 'level': 'view', 'replace': true}");
    assert_int_equal(ask(DB_OPERATOR, "vm stop", "{'vm': 'db1'}"), RC_DENIED);
    succeeds(DB_OPERATOR, "vm list", "{}");
    succeeds(ROOT, "role remove", "{'role': 'db'}");
    assert_int_equal(ask(DB_OPERATOR, "vm list", "{}"), RC_DENIED);
}

static void adding_a_role_is_refused_if_there_are_too_many(void **unused)
{
    char args[100];

    (void)unused;
    for (unsigned i = double_state()->roles; i <= ROLES_MAX; i++) {
        (void)snprintf(args, sizeof args, "{'role': 'r%u', 'group': 'g', 'level': 'view'}", i);
        assert_int_equal(ask(ROOT, "role add", args), i < ROLES_MAX ? 0 : RC_REFUSED);
    }
}

static void secrets_are_masked_for_all_but_admins(void **unused)
{
    (void)unused;
    text_copy(double_state()->node[2].error, TEXT_SIZE, "the login with secret failed");
    for (int user = 0; user < NOBODY; user++) {
        succeeds(user, "node show", "{'node': 'node2'}");
        assert_int_equal(strstr(json_object_to_json_string(answer), "with secret") != NULL,
                         users[user].level == ACCESS_ADMIN);
    }
}

static struct {
    const struct history_filter *filter;
    void (*cb)(void *ctx, const struct history_row *row);
    void *ctx;
} late_read;

static int read_history_later(void *ctx, const struct history_filter *f,
                              void (*cb)(void *cb_ctx, const struct history_row *row), void *cb_ctx)
{
    (void)ctx;
    late_read.filter = f;
    late_read.cb = cb;
    late_read.ctx = cb_ctx;
    return STORE_LATER;
}

static void take_late_answer(void *ctx, uint64_t request_id, struct json_object *late)
{
    (void)ctx;
    assert_int_equal(request_id, 5);
    json_object_put(answer);
    answer = json_object_get(late);
}

/* The daemon has one context for all clients, and root may use it while the store reads. */
static void late_events_are_masked_for_the_user_who_asked(void **unused)
{
    static const struct store_port store = {.history_read = read_history_later};
    const struct history_row row = {.index = 9, .kind = "fence", .text = "the login: with secret"};

    (void)unused;
    for (int user = 0; user < NOBODY; user++) {
        struct json_object *request = json_tokener_parse("{'command': 'events', 'args': {'node': 'node2'}}");
        struct json_object *none;
        struct request_ctx ctx = double_ctx();

        ctx.store = &store;
        ctx.answer = take_late_answer;
        ctx.uid = user == ROOT ? 0 : 1000;
        ctx.groups = users[user].groups;
        put_int(request, "v", IPC_VERSION);
        assert_int_equal(request_handle(&ctx, request, 5, &none), REQUEST_DEFERRED);
        json_object_put(request);
        ctx.uid = 0;
        late_read.cb(late_read.ctx, &row);
        late_read.filter->done(late_read.ctx, 0);
        assert_non_null(strstr(json_object_to_json_string(answer), "the login"));
        assert_int_equal(strstr(json_object_to_json_string(answer), "with secret") != NULL,
                         users[user].level == ACCESS_ADMIN);
    }
}

/* ---- effects on other VMs ---- */

static void assert_web1_is_tied_to(const char *vm)
{
    assert_denied_for(ask(WEB_OPERATOR, "vm migrate", "{'vm': 'web1'}"), vm);
    assert_denied_for(ask(WEB_OPERATOR, "vm start", "{'vm': 'web1', 'node': 'node2'}"), vm);
    assert_denied_for(ask(WEB_OPERATOR, "vm access", "{'vms': ['web1'], 'place': true}"), vm);
    assert_int_not_equal(ask(BOTH_OPERATOR, "vm migrate", "{'vm': 'web1'}"), RC_DENIED);
    assert_int_not_equal(ask(WEB_OPERATOR, "vm stop", "{'vm': 'web1'}"), RC_DENIED);
    assert_int_not_equal(ask(WEB_OPERATOR, "vm start", "{'vm': 'web1'}"), RC_DENIED);
}

static void migrating_a_vm_needs_permission_for_all_vms_that_must_be_colocated_with_it(void **unused)
{
    (void)unused;
    (void)add_vm("web2", 3, "vol1", 512);
    succeeds(ROOT, "rule add", "{'kind': 'together', 'vms': ['web1', 'web2']}");
    succeeds(WEB_OPERATOR, "vm access", "{'vms': ['web1'], 'place': true}");
    succeeds(ROOT, "rule add", "{'kind': 'together', 'vms': ['web2', 'db1']}");
    assert_web1_is_tied_to("VM 'db1'");
}

static void migrating_a_guest_cluster_member_needs_permission_for_all_member_vms(void **unused)
{
    (void)unused;
    succeeds(ROOT, "rule add", "{'kind': 'guests', 'vms': ['web1', 'db1']}");
    assert_web1_is_tied_to("VM 'db1'");
}

static void migrating_a_vm_on_a_single_host_volume_needs_permission_for_all_vms_on_it(void **unused)
{
    (void)unused;
    succeeds(
        ROOT, "volume add",
        "{'volume': 'lun', 'type': 'exclusive', 'source': '/dev/lun', 'agents': ['ocf:heartbeat:None']}");
    (void)add_vm("web2", 3, "lun", 512);
    succeeds(WEB_OPERATOR, "vm access", "{'vms': ['web2'], 'place': true}");
    (void)add_vm("db2", 4, "lun", 512);
    assert_denied_for(ask(WEB_OPERATOR, "vm migrate", "{'vm': 'web2'}"), "VM 'db2'");
    assert_denied_for(ask(WEB_OPERATOR, "vm start", "{'vm': 'web2', 'node': 'node2'}"), "VM 'db2'");
}

/* Lets the coordinator decide, and asserts that it does nothing with the VM. */
static void assert_coordinator_leaves_alone(const char *vm)
{
    CLEANUP(decisions_fini) struct decisions d = {NULL, 0, 0};
    struct world world;

    shell_world(NULL, &world);
    assert_int_equal(core_decide(double_state(), &world, &d), 0);
    for (unsigned i = 0; i < d.n; i++) {
        assert_string_not_equal(d.e[i].subject, vm);
    }
}

static void ordering_and_anti_affinity_rules_do_not_let_a_user_affect_forbidden_vms(void **unused)
{
    (void)unused;
    (void)add_vm("web2", 3, "vol1", 512);
    succeeds(ROOT, "vm set", "{'vm': 'web2', 'set': {'start_after': 'db1'}}");
    succeeds(ROOT, "rule add", "{'kind': 'apart', 'vms': ['web1', 'db1']}");
    succeeds(WEB_OPERATOR, "vm start", "{'vm': 'web2'}");
    succeeds(WEB_OPERATOR, "vm migrate", "{'vm': 'web1'}");
    assert_coordinator_leaves_alone("db1");
    assert_int_equal(state_vm(double_state(), "db1")->wanted, WANT_STOPPED);
}

/* The cluster queues an operation that reserves capacity on node2. db2 fits there only instead of it. */
static uint64_t queue_operation_in_way_of_db2(const char *vm, enum op_kind kind, uint32_t from)
{
    struct event e;

    (void)add_vm("db2", 9, "vol1", 3500);
    succeeds(ROOT, "vm set", "{'vm': 'db2', 'set': {'priority': 'high'}}");
    succeeds(ROOT, "rule add", "{'kind': 'owners', 'vms': ['db2'], 'possible': ['node2']}");
    event_init(&e, EV_OP_BEGIN);
    text_copy(e.subject, sizeof e.subject, vm);
    e.num = kind;
    e.node = from;
    e.to = 2;
    apply(&e, 0);
    return double_state()->index;
}

static void a_user_cannot_take_capacity_reserved_to_migrate_a_vm_of_another_user(void **unused)
{
    (void)unused;
    (void)queue_operation_in_way_of_db2("web1", OP_LIVE, 1);
    assert_denied_for(ask(DB_OPERATOR, "vm start", "{'vm': 'db2'}"), "VM 'web1'");
    succeeds(DB_OPERATOR, "vm start", "{'vm': 'db1'}");
    succeeds(BOTH_OPERATOR, "vm start", "{'vm': 'db2'}");
}

static void a_user_cannot_take_capacity_reserved_to_restart_a_vm_of_another_user(void **unused)
{
    (void)unused;
    add_vm("web2", 3, "vol1", 512)->wanted = WANT_RUNNING;
    (void)queue_operation_in_way_of_db2("web2", OP_START, 0);
    assert_denied_for(ask(DB_OPERATOR, "vm start", "{'vm': 'db2'}"), "VM 'web2'");
    succeeds(ROOT, "vm set", "{'vm': 'db2', 'set': {'priority': 'low'}}");
    succeeds(DB_OPERATOR, "vm start", "{'vm': 'db2'}");
}

/* ---- cancellations ---- */

static int cancel(int user, uint64_t op)
{
    struct json_object *args = json_object_new_object();

    put_int(args, "op", (int64_t)op);
    return send_request(user, "ops cancel", args);
}

static void operators_cancel_only_their_own_operations(void **unused)
{
    uint64_t op;

    (void)unused;
    succeeds(DB_OPERATOR, "vm start", "{'vm': 'db1'}");
    op = double_applied.op;
    assert_int_equal(cancel(ANY_OPERATOR, op), RC_DENIED);
    assert_int_equal(cancel(DB_OPERATOR, op), 0);
    assert_int_equal(cancel(ANY_OPERATOR, queue_operation_in_way_of_db2("web1", OP_LIVE, 1)), RC_DENIED);
    succeeds(ROOT, "node drain", "{'node': 'node3'}");
    assert_int_equal(cancel(ANY_OPERATOR, double_applied.op), RC_DENIED);
    assert_int_equal(cancel(ANY_OPERATOR, double_state()->index + 1), RC_NOT_FOUND);
    assert_int_equal(double_event.kind, EV_NONE);

    succeeds(DB_OPERATOR, "vm start", "{'vm': 'db1'}");
    op = double_applied.op;
    succeeds(ROOT, "role add",
             "{'role': 'db', 'group': 'dbops', 'level': 'operate', 'vms': 'db2', 'replace': true}");
    assert_denied_for(cancel(DB_OPERATOR, op), "VM 'db1'");
    assert_int_equal(cancel(ADMIN, op), 0);
}

static void operators_cancel_only_their_own_backups(void **unused)
{
    (void)unused;
    succeeds(ROOT, "vm set", "{'vm': 'web1', 'set': {'backup_to': '/mnt/backups'}}");
    succeeds(WEB_OPERATOR, "vm backup", "{'vm': 'web1'}");
    assert_string_equal(state_vm(double_state(), "web1")->backup.request->to, "/mnt/backups");
    assert_true(state_vm(double_state(), "web1")->backup.request->by_operator);
    succeeds(WEB_OPERATOR, "vm backup points", "{'vm': 'web1'}");
    assert_int_equal(ask(ANY_OPERATOR, "vm backup", "{'vm': 'web1', 'cancel': true}"), RC_DENIED);
    succeeds(WEB_OPERATOR, "vm backup", "{'vm': 'web1', 'cancel': true}");
}

/* ---- the level own ---- */

/* Adds a stopped VM with 1 GiB of memory, a disk of 10 GiB, and an interface on br0. */
static void add_complete_vm(const char *name)
{
    g_autofree char *xml = g_strdup_printf(
        "<domain type='qemu'><name>%s</name><memory unit='GiB'>1</memory><vcpu>1</vcpu><devices>"
        "<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/>"
        "<source file='/var/lib/clusterd/volumes/vol1/%s.qcow2'/><target dev='vda' bus='virtio'/></disk>"
        "<interface type='bridge'><source bridge='br0'/></interface></devices></domain>",
        name, name);
    struct event e;

    assert_int_equal(send_request(ROOT, "vm add", answer_wrap("xml", json_object_new_string(xml))), 0);
    report_inventories();
    event_init(&e, EV_VM_SIZE);
    text_copy(e.subject, sizeof e.subject, name);
    e.index = double_state()->index;
    e.num = quota_hash_disks(state_vm(double_state(), name));
    (void)event_put(&e, "disk_bytes", "10737418240");
    apply(&e, 1);
}

/* The role ci owns ci-1, which the cluster's texts connect with the other teams' VMs web1 and db1. */
static int setup_owner(void **unused)
{
    struct vm *vm;

    (void)setup(unused);
    add_complete_vm("base");
    add_complete_vm("ci-1");
    succeeds(ROOT, "vm set", "{'vm': 'base', 'set': {'template': 'yes'}}");
    succeeds(ROOT, "role add",
             "{'role': 'ci', 'group': 'ci', 'level': 'own', 'vms': 'ci-*', 'templates': 'base', "
             "'networks': 'br0,bridge:br1', 'volumes': 'vol1', 'memory': 3221225472, 'cpus': 4, "
             "'disk': 32212254720}");
    succeeds(ROOT, "vm set", "{'vm': 'ci-1', 'set': {'start_after': 'db1', 'tags': 'prod'}}");
    succeeds(ROOT, "rule add", "{'kind': 'apart', 'vms': ['ci-1', 'web1']}");
    succeeds(ROOT, "vm start", "{'vm': 'db1'}");
    vm = state_vm(double_state(), "ci-1");
    text_copy(vm->error, sizeof vm->error, "VM 'db1' holds the lock");
    text_copy(vm->room.displaced_by, sizeof vm->room.displaced_by, "web1");
    text_copy(double_state()->node[2].error, TEXT_SIZE, "cannot stop web1");
    text_copy(double_state()->volume[0]->error, TEXT_SIZE, "db1 has filled it");
    return 0;
}

static bool owner_has_right(const struct command *m, const struct command_arg *a)
{
    for (size_t i = 0; i < G_N_ELEMENTS(owner_rights); i++) {
        g_auto(GStrv) keys = g_strsplit(owner_rights[i].keys, " ", 0);

        if (strcmp(owner_rights[i].command, m->name) == 0) {
            return a == NULL || g_strv_contains((const char *const *)keys, a->key);
        }
    }
    return false;
}

/* Gives `name` to every argument that takes a text. Returns the answer, with NAME in its place. */
static char *answer_to_owner(const struct command *m, const struct command_arg *extra, const char *name)
{
    struct json_object *args = json_object_new_object();
    g_autofree char *pattern = g_strdup_printf("\\b%s\\b", name);
    g_autoptr(GRegex) word = g_regex_new(pattern, 0, 0, NULL);
    char *text;

    EACH_ARG(m, a)
    {
        if (a->key != NULL && (a == extra || (a->needed & IN_REQUEST) != 0)) {
            put_json(args, a->key,
                     a->type == ARG_NAME || a->type == ARG_TEXT ? json_object_new_string(name)
                                                                : valid_value(a, name));
        }
    }
    if (send_request(OWNER, m->name, args) != RC_DENIED && !owner_has_right(m, extra)) {
        fail_msg("'%s' with '%s' must be denied; see `owner_rights` above", m->name, extra ? extra->key : "");
    }
    text = g_regex_replace_literal(word, json_object_to_json_string(answer), -1, 0, "NAME", 0, NULL);
    if (g_regex_match_simple("\\b(web1|db0|db1)\\b", text, 0, 0)) {
        fail_msg("'%s' for %s names another team's VM: %s", m->name, name, text);
    }
    if (double_event.kind != EV_NONE) {
        assert_string_equal(double_event.subject, "ci-1");
        (void)setup_owner(NULL);
    }
    attempts++;
    return text;
}

static void try_as_owner(const struct command *m, const struct command_arg *extra)
{
    g_autofree char *own = answer_to_owner(m, extra, "ci-1");
    g_autofree char *foreign = answer_to_owner(m, extra, "db1");
    g_autofree char *missing = answer_to_owner(m, extra, "db7");

    assert_int_equal(command_allows_owner(m, extra), owner_has_right(m, extra));
    assert_string_equal(foreign, missing);
}

static void try_all_requests_as_owner(const struct command *list)
{
    for (const struct command *m = list; m->name != NULL; m++) {
        if (m->local) {
            continue;
        }
        try_as_owner(m, NULL);
        EACH_ARG(m, a)
        {
            if (a->key != NULL) {
                try_as_owner(m, a);
                assert_true(!owner_has_right(m, a) || a->type != ARG_PATH);
            }
        }
    }
}

static void an_owner_has_only_its_requests_and_learns_of_no_other_vm(void **unused)
{
    (void)unused;
    attempts = 0;
    for (const struct command_group *g = command_groups; g->commands != NULL; g++) {
        try_all_requests_as_owner(g->commands);
    }
    try_all_requests_as_owner(command_requests);
    for (size_t i = 0; i < G_N_ELEMENTS(owner_rights); i++) {
        assert_non_null(handler_find(owner_rights[i].command));
    }
    print_message("%u requests\n", attempts);
}

static size_t count_in_result(const char *list)
{
    return list_length(get_json(get_json(answer, "result"), list));
}

static void an_owner_finds_only_its_own_events_and_operations(void **unused)
{
    const uint64_t op = state_vm(double_state(), "db1")->op;

    (void)unused;
    succeeds(OWNER, "events", "{'search': 'are ready'}");
    assert_int_equal(count_in_result("events"), 1);
    assert_non_null(strstr(json_object_to_json_string(answer), "(hidden) and VM '(hidden)' are ready."));
    succeeds(OWNER, "events", "{'search': 'db1'}");
    assert_int_equal(count_in_result("events"), 0);
    assert_int_equal(send_request(OWNER, "ops show", answer_wrap("op", json_object_new_uint64(op))),
                     RC_NOT_FOUND);
    assert_int_equal(cancel(OWNER, op), RC_NOT_FOUND);
    succeeds(ROOT, "vm start", "{'vm': 'ci-1'}");
    assert_int_equal(cancel(OWNER, double_applied.op), RC_DENIED);
    succeeds(OWNER, "ops list", "{'all': true}");
    assert_int_equal(count_in_result("operations"), 1);
}

static void a_refusal_by_the_core_names_no_other_vm(void **unused)
{
    (void)unused;
    text_copy(state_vm(double_state(), "db1")->disk[0], PATH_SIZE, state_vm(double_state(), "ci-1")->disk[0]);
    assert_int_equal(ask(OWNER, "vm snapshot plan", "{'vm': 'ci-1'}"), RC_REFUSED);
    assert_non_null(strstr(error_text("message"), "VM '(hidden)' also uses"));
    succeeds(OWNER, "vm disk plan", "{'vm': 'ci-1', 'action': 'delete'}");
    assert_int_equal(count_in_result("disks"), 0);
    assert_null(strstr(json_object_to_json_string(answer), "db1"));
}

static void an_owner_gives_only_values_that_its_role_includes(void **unused)
{
    static const struct {
        const char *command, *args, *refusal;
    } cases[] = {
        {"vm set", "'set': {'notes': 'db1', 'check': 'agent:/bin/true', 'hook': 'agent:/bin/true'}", NULL},
        {"vm set", "'set': {'tags': 'prod,ci-web'}", NULL},
        {"vm set", "'set': {'tags': 'ci-web'}", "tag 'prod'"},
        {"vm set", "'set': {'add_tags': 'ci-a,shop'}", "tag 'shop'"},
        {"vm set", "'set': {'remove_tags': 'prod'}", "tag 'prod'"},
        {"vm set", "'set': {'check': 'tcp:22'}", "check=agent:"},
        {"vm set", "'set': {'memory': '2G', 'priority': 'high'}", "'priority'"},
        {"vm set", "'set': {'on_hook_failed': 'refuse'}", "'on_hook_failed'"},
        {"vm set", "'set': {'per_host_files': '/a'}", "'per_host_files'"},
        {"vm rename", "'to': 'ci-2'", NULL},
        {"vm rename", "'to': 'db2'", "name 'db2'"},
        {"vm remove", "'disks': true", NULL},
        {"vm remove", "'disks': false", "only with its disks"},
        {"vm nic add", "'network': 'bridge:br1'", NULL},
        {"vm nic add", "'network': 'network:br1'", "network 'network:br1'"},
        {"vm nic link", "'interface': 'br0', 'state': 'down'", NULL},
        {"vm nic remove", "'interface': 'br0'", NULL},
        {"creation request", "'add_disk': true, 'disk_bytes': 1", NULL},
        {"creation request", "'add_disk': true, 'disk_bytes': 1, 'volume': 'vol2'", "volume 'vol2'"},
        {"creation request", "'vm': 'ci-2', 'template': 'base', 'network': 'br1', 'tags': 'ci-a'", NULL},
        {"creation request", "'vm': 'ci-2', 'template': 'base', 'network': 'br2'", "network 'br2'"},
        {"creation request", "'vm': 'ci-2', 'template': 'base', 'tags': 'prod'", "tag 'prod'"},
        {"creation request", "'vm': 'ci-2', 'template': 'db1', 'clone': true", "template 'db1'"},
        {"creation request", "'vm': 'db2', 'template': 'base'", "name 'db2'"},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *args = g_strdup_printf("{'vm': 'ci-1', %s}", cases[i].args);

        (void)setup_owner(unused);
        if (cases[i].refusal == NULL) {
            succeeds(OWNER, cases[i].command, args);
            assert_true(double_event.flags & EVF_OWNER);
        } else {
            assert_denied_for(ask(OWNER, cases[i].command, args), cases[i].refusal);
        }
    }
}

static void an_owner_keeps_what_an_admin_has_connected_or_trusted(void **unused)
{
    (void)unused;
    succeeds(ROOT, "vm nic add", "{'vm': 'ci-1', 'network': 'bridge:san'}");
    assert_denied_for(ask(OWNER, "vm nic link", "{'vm': 'ci-1', 'interface': 'san', 'state': 'up'}"), "san");
    succeeds(ROOT, "vm set", "{'vm': 'ci-1', 'set': {'on_hook_failed': 'refuse'}}");
    assert_denied_for(ask(OWNER, "vm set", "{'vm': 'ci-1', 'set': {'hook': 'agent:/bin/false'}}"), "block");
}

static void a_new_vm_gets_a_network_of_the_role_instead_of_the_templates(void **unused)
{
    (void)unused;
    succeeds(ROOT, "role add",
             "{'role': 'ci', 'group': 'ci', 'level': 'own', 'vms': 'ci-*', 'templates': 'base', "
             "'networks': 'br5', 'replace': true}");
    succeeds(OWNER, "creation request", "{'vm': 'ci-2', 'template': 'base'}");
    assert_string_equal(event_get(&double_event, "network"), "br5");
}

static void the_rights_of_an_owner_and_an_operator_do_not_mix(void **unused)
{
    (void)unused;
    succeeds(OWNER_AND_OPERATOR, "vm list", "{}");
    assert_int_equal(count_in_result("vms"), double_state()->vms);
    succeeds(OWNER_AND_OPERATOR, "vm set", "{'vm': 'ci-1', 'set': {'notes': 'mine'}}");
    assert_denied_for(ask(OWNER_AND_OPERATOR, "vm set", "{'vm': 'db1', 'set': {'notes': 'mine'}}"),
                      "VM 'db1'");
    assert_denied_for(ask(OWNER_AND_OPERATOR, "vm migrate", "{'vm': 'ci-1'}"), "VM 'ci-1'");
}

static void assert_over_quota(int rc, const char *quota)
{
    assert_int_equal(rc, RC_REFUSED);
    assert_non_null(strstr(error_text("message"), quota));
}

/* tests/scenarios/quota.in has the arithmetic. */
static void quotas_bind_an_owners_requests_but_not_an_admins(void **unused)
{
    (void)unused;
    succeeds(OWNER, "creation request", "{'vm': 'ci-2', 'template': 'base', 'memory_mib': 2048, 'key': 'k'}");
    succeeds(OWNER, "creation request", "{'vm': 'ci-2', 'template': 'base', 'memory_mib': 2048, 'key': 'k'}");
    assert_over_quota(ask(OWNER, "creation request", "{'vm': 'ci-3', 'template': 'base'}"), "memory quota");
    assert_over_quota(ask(OWNER, "vm set plan", "{'vm': 'ci-1', 'set': {'cpus': '4'}}"), "4 vCPUs");
    assert_over_quota(ask(OWNER, "vm set", "{'vm': 'ci-1', 'set': {'cpus': '4'}}"), "4 vCPUs");
    succeeds(OWNER, "creation request", "{'vm': 'ci-1', 'add_disk': true, 'disk_bytes': 10737418240}");
    assert_over_quota(ask(OWNER, "vm snapshot plan", "{'vm': 'ci-1'}"), "disk quota");
    assert_over_quota(ask(OWNER, "vm snapshot add", "{'vm': 'ci-1'}"), "disk quota");
    succeeds(ROOT, "vm set", "{'vm': 'ci-1', 'set': {'cpus': '4'}}");
}

static void the_level_own_and_a_role_without_a_group_need_the_feature_level(void **unused)
{
    (void)unused;
    double_state()->level = OWN_LEVEL - 1;
    assert_int_equal(ask(ROOT, "role add", "{'role': 'ci', 'group': 'ci', 'level': 'own', 'vms': 'a'}"),
                     RC_REFUSED);
    assert_int_equal(ask(ROOT, "role add", "{'role': 'ci', 'level': 'view'}"), RC_REFUSED);
    assert_int_equal(double_event.kind, EV_NONE);
}

/* ---- events ---- */

static void an_event_log_entry_shows_which_user_requested_the_action(void **unused)
{
    static const struct {
        struct history_row row;
        const char *user;
    } cases[] = {
        {{.kind = "vm-stop", .why = "requested by root@node1"}, "root"},
        {{.kind = "vm-stop", .why = "requested by dave@example.org@node1: see a@b"}, "dave@example.org"},
        {{.kind = "quorum-forced", .text = "alice@node2 forced quorum; the cluster continues"}, "alice"},
        {{.kind = "job", .why = "requested by an operator"}, "none"},
        {{.kind = "job-result", .text = "x@y forced quorum; said the guest"}, "none"},
    };

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        AUTO_JSON struct json_object *event = view_event(&cases[i].row);
        const char *user = get_text(event, "user");

        assert_string_equal(user != NULL ? user : "none", cases[i].user);
    }
}

int main(void)
{
#define T(f) cmocka_unit_test_setup(f, setup)
#define O(f) cmocka_unit_test_setup(f, setup_owner)
    const struct CMUnitTest tests[] = {
        T(every_request_is_allowed_only_for_users_with_the_required_access_level),
        T(unknown_or_malformed_arguments_do_not_bypass_the_access_check),
        T(access_to_a_renamed_vm_is_decided_by_its_new_name),
        T(a_changed_role_applies_to_the_next_request),
        T(adding_a_role_is_refused_if_there_are_too_many),
        T(secrets_are_masked_for_all_but_admins),
        T(late_events_are_masked_for_the_user_who_asked),
        T(migrating_a_vm_needs_permission_for_all_vms_that_must_be_colocated_with_it),
        T(migrating_a_guest_cluster_member_needs_permission_for_all_member_vms),
        T(migrating_a_vm_on_a_single_host_volume_needs_permission_for_all_vms_on_it),
        T(ordering_and_anti_affinity_rules_do_not_let_a_user_affect_forbidden_vms),
        T(a_user_cannot_take_capacity_reserved_to_migrate_a_vm_of_another_user),
        T(a_user_cannot_take_capacity_reserved_to_restart_a_vm_of_another_user),
        T(operators_cancel_only_their_own_operations),
        T(operators_cancel_only_their_own_backups),
        O(an_owner_has_only_its_requests_and_learns_of_no_other_vm),
        O(an_owner_finds_only_its_own_events_and_operations),
        O(a_refusal_by_the_core_names_no_other_vm),
        O(an_owner_gives_only_values_that_its_role_includes),
        O(an_owner_keeps_what_an_admin_has_connected_or_trusted),
        O(a_new_vm_gets_a_network_of_the_role_instead_of_the_templates),
        O(the_rights_of_an_owner_and_an_operator_do_not_mix),
        O(quotas_bind_an_owners_requests_but_not_an_admins),
        T(the_level_own_and_a_role_without_a_group_need_the_feature_level),
        T(an_event_log_entry_shows_which_user_requested_the_action),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);

    json_object_put(answer);
    double_fini();
    return failed;
}
