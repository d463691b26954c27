#include "api/vms.h"

#include <glib.h>

#include "api/arguments.h"
#include "common/rc.h"
#include "core/options.h"

/* Members with an argument are also keys of `vm set`, under the argument's name except for the tags. */
const struct vm_member vm_members[] = {
    {"name", "name"}, {"memory_mib", "memory"}, {"cpus", "cpus"}, {"tags", "tag"}, {"priority", "priority"},
    {"wanted", NULL}, {"settings", NULL},       {"create", NULL}, {NULL, NULL},
};

const struct vm_member vm_creation_members[] = {
    {"template", "template"},
    {"linked", "linked"},
    {"storage", "storage"},
    {"disk", "disk"},
    {"network", "network"},
    {"address", "address"},
    {"user", "user"},
    {"ssh_keys", "ssh_key"},
    {"user_data", "user_data"},
    {"idempotency_key", "idempotency_key"},
    {NULL, NULL},
};

/* A request takes several commands. */
struct steps {
    struct api_request *request;
    const char *vm;
    struct json_object *output; /* of the last command */
    struct err err;
};

/* Runs the command for the VM. Takes ownership of the arguments, which may be NULL. */
static int run_step(struct steps *s, const char *command, struct json_object *arguments)
{
    arguments = arguments != NULL ? arguments : json_object_new_object();
    put_text(arguments, "vm", s->vm);
    json_object_put(STEAL(s->output));
    return api_run(s->request, command, arguments, &s->output, &s->err);
}

static struct json_object *new_flags(const char *first, bool first_is_set, const char *second,
                                     bool second_is_set)
{
    struct json_object *flags = json_object_new_object();

    put_bool(flags, first, first_is_set);
    put_bool(flags, second, second_is_set);
    return flags;
}

/* A list that is absent when empty would differ from a client's []. */
static void complete_vm(struct json_object *vm)
{
    if (get_json(vm, "tags") == NULL) {
        (void)put_list(vm, "tags");
    }
}

/* Reading takes no slot of the commands that wait. */
static int show_vm(struct steps *s, bool waits_for_address)
{
    const unsigned wait_s = s->request->wait_s;
    int rc;

    s->request->wait_s = waits_for_address ? wait_s : 0;
    rc = run_step(s, "vm show", waits_for_address ? json_tokener_parse("{'wait_address': true}") : NULL);
    s->request->wait_s = wait_s;
    if (rc == 0) {
        complete_vm(s->output);
    }
    return rc;
}

/* ---- checks ---- */

static int check_members(struct json_object *object, const struct vm_member *known, struct err *err)
{
    JSON_EACH(object, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        const struct vm_member *m = known;

        while (m->name != NULL && strcmp(m->name, name) != 0) {
            m++;
        }
        if (m->name == NULL) {
            (void)err_set(err, RC_USAGE, "the body has the unknown member '%.64s'", name);
            err_hint(err, "see /v1/openapi.json");
            return RC_USAGE;
        }
    }
    return 0;
}

static int check_type(struct json_object *body, const char *member, enum json_type type, struct err *err)
{
    return get_json(body, member) == NULL || get_typed(body, member, type) != NULL
               ? 0
               : err_set(err, RC_USAGE, "'%s' must have the type %s", member, json_type_to_name(type));
}

static int check_body(struct json_object *body, struct err *err)
{
    const char *wanted = get_text(body, "wanted");
    int rc = check_members(body, vm_members, err);

    rc = rc != 0 ? rc : check_type(body, "memory_mib", json_type_int, err);
    rc = rc != 0 ? rc : check_type(body, "tags", json_type_array, err);
    rc = rc != 0 ? rc : check_type(body, "settings", json_type_object, err);
    rc = rc != 0 ? rc : check_type(body, "create", json_type_object, err);
    if (rc == 0 && wanted != NULL && !list_contains("running,stopped", wanted)) {
        return err_set(err, RC_USAGE, "'wanted' must be \"running\" or \"stopped\"");
    }
    return rc != 0 ? rc : check_members(get_json(body, "create"), vm_creation_members, err);
}

/* The query may have only the route's flags. */
static int check_query(const struct api_request *request, struct err *err)
{
    JSON_EACH(request->query, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        bool is_set;

        if (!list_contains(request->route->flags, key)) {
            return err_set(err, RC_USAGE, "the query has the unknown parameter '%.64s'", key);
        }
        if (arguments_read_flag(key, json_object_iter_peek_value(&it), &is_set, err) != 0) {
            return RC_USAGE;
        }
    }
    return 0;
}

static bool has_flag(const struct api_request *request, const char *flag)
{
    return g_strcmp0(get_text(request->query, flag), "true") == 0;
}

/* ---- changes ---- */

static struct json_object *join_tags(struct json_object *tags)
{
    g_autoptr(GString) text = g_string_new(NULL);

    for (size_t i = 0; i < list_length(tags); i++) {
        g_string_append_printf(text, "%s%s", i > 0 ? "," : "",
                               text_at(tags, i) != NULL ? text_at(tags, i) : "");
    }
    return json_object_new_string(text->len > 0 ? text->str : "none");
}

/* Returns the keys for `vm set`. It leaves out unchanged values, which the caller may have no right to set.
 */
static struct json_object *list_changes(struct json_object *body, struct json_object *vm)
{
    struct json_object *changes = json_object_new_object(), *settings = get_json(body, "settings");

    for (const struct vm_member *m = vm_members + 1; m->argument != NULL; m++) {
        struct json_object *value = get_json(body, m->name);
        const bool may_be_pending = get_json(vm, "next") != NULL && list_contains("memory,cpus", m->argument);

        if (value == NULL || (json_object_equal(value, get_json(vm, m->name)) && !may_be_pending)) {
            continue;
        }
        if (strcmp(m->name, "tags") == 0) {
            put_json(changes, "tags", join_tags(value));
        } else {
            put_json(changes, m->argument, json_object_get(value));
        }
    }
    JSON_EACH(settings, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        struct json_object *value = json_object_iter_peek_value(&it);

        if (!json_object_equal(value, get_json(get_json(vm, "settings"), key))) {
            put_json(changes, key, value != NULL ? json_object_get(value) : json_object_new_string("none"));
        }
    }
    return changes;
}

/* Takes ownership of the changes. */
static int set_keys(struct steps *s, struct json_object *changes, bool is_confirmed)
{
    AUTO_JSON struct json_object *arguments = json_object_new_object();

    put_bool(arguments, "yes", is_confirmed);
    put_json(arguments, "set", changes);
    return json_object_object_length(changes) > 0 ? run_step(s, "vm set", STEAL(arguments)) : 0;
}

/* s->output is the VM. The settings come first, so that a refused one leaves the VM as it is. */
static int apply_body(struct steps *s)
{
    struct json_object *body = s->request->body;
    const char *wanted = get_text(body, "wanted");
    const bool changes_state = wanted != NULL && g_strcmp0(wanted, get_text(s->output, "wanted")) != 0;
    int rc = set_keys(s, list_changes(body, s->output), has_flag(s->request, "yes"));

    if (rc == 0 && changes_state) {
        rc = run_step(s, strcmp(wanted, "running") == 0 ? "vm start" : "vm stop", NULL);
    }
    return rc;
}

void vms_change(struct api_request *request, struct api_reply *reply)
{
    const char *name = get_text(request->body, "name");
    struct steps s = {.request = request, .vm = request->name};
    int rc = check_query(request, &s.err);

    rc = rc != 0 ? rc : check_body(request->body, &s.err);
    if (rc == 0 && name != NULL && strcmp(name, request->name) != 0) {
        rc = err_set(&s.err, RC_USAGE, "the body has another name than the path");
        err_hint(&s.err, "to rename a VM, use: POST " API_COMMANDS_PATH "vm/rename");
    }
    rc = rc != 0 ? rc : show_vm(&s, false);
    rc = rc != 0 ? rc : apply_body(&s);
    if (rc == 0 && show_vm(&s, false) == 0) {
        api_reply(reply, 200, s.output);
    } else {
        api_reply_outcome(request, reply, s.output, &s.err);
    }
}

/* ---- creation ---- */

static void copy_members(struct json_object *from, const struct vm_member *members, struct json_object *to)
{
    for (const struct vm_member *m = members; m->argument != NULL; m++) {
        if (get_json(from, m->name) != NULL) {
            put_json(to, m->argument, json_object_get(get_json(from, m->name)));
        }
    }
}

static int check_creation(const struct api_request *request, struct err *err)
{
    int rc = check_query(request, err);

    rc = rc != 0 ? rc : check_body(request->body, err);
    if (rc != 0) {
        return rc;
    }
    if (get_text(request->body, "name") == NULL ||
        get_json(get_json(request->body, "create"), "template") == NULL) {
        return err_set(err, RC_USAGE, "a new VM needs the members 'name' and 'create.template'");
    }
    if (request->wait_s == 0 &&
        (get_json(request->body, "settings") != NULL || has_flag(request, "wait_address"))) {
        return err_set(err, RC_USAGE, "'settings' and 'wait_address' need the query parameter 'wait'");
    }
    return 0;
}

static int begin_creation(struct steps *s)
{
    const struct api_request *request = s->request;
    struct json_object *arguments = json_object_new_object();

    put_text(arguments, "idempotency_key", request->idempotency_key);
    copy_members(request->body, vm_members, arguments);
    copy_members(get_json(request->body, "create"), vm_creation_members, arguments);
    put_bool(arguments, "start", g_strcmp0(get_text(request->body, "wanted"), "running") == 0);
    return api_run(request, "vm create", arguments, &s->output, &s->err);
}

static int finish_creation(struct steps *s)
{
    AUTO_JSON struct json_object *rest = json_object_new_object();
    int rc;

    put_json(rest, "settings", json_object_get(get_json(s->request->body, "settings")));
    rc = set_keys(s, list_changes(rest, get_json(s->output, "vm")), false);
    return rc != 0 ? rc : show_vm(s, has_flag(s->request, "wait_address"));
}

void vms_create(struct api_request *request, struct api_reply *reply)
{
    struct steps s = {.request = request, .vm = get_text(request->body, "name")};
    int rc = check_creation(request, &s.err);

    rc = rc != 0 ? rc : begin_creation(&s);
    if (rc == 0 && request->wait_s > 0 && finish_creation(&s) == 0) {
        reply->location = g_strconcat("/v1/vms/", s.vm, NULL);
        api_reply(reply, 201, s.output);
    } else {
        api_reply_outcome(request, reply, s.output, &s.err);
    }
}

/* ---- reading and removal ---- */

void vms_get(struct api_request *request, struct api_reply *reply)
{
    struct steps s = {.request = request, .vm = request->name};

    if (request->wait_s == 0 && has_flag(request, "wait_address")) {
        request->wait_s = VMS_WAIT_S;
    }
    if (run_step(&s, "vm show", json_object_get(request->query)) == 0) {
        complete_vm(s.output);
    }
    api_reply(reply, 200, s.output);
    if (s.err.rc != 0) {
        api_fail(request, reply, &s.err);
    }
}

void vms_remove(struct api_request *request, struct api_reply *reply)
{
    struct steps s = {.request = request, .vm = request->name};
    int rc = check_query(request, &s.err);

    if (rc == 0 && has_flag(request, "force")) {
        rc = run_step(&s, "vm stop", new_flags("force", true, "yes", true));
    }
    if (rc == 0 &&
        run_step(&s, "vm remove", new_flags("disks", has_flag(request, "disks"), "yes", true)) == 0 &&
        request->wait_s > 0) {
        put_text(s.output, "removed", s.vm);
    }
    api_reply_outcome(request, reply, s.output, &s.err);
}
