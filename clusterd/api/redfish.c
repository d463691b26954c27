/*
 * redfish.c - each VM as a Redfish ComputerSystem (DSP0266), so that a guest cluster can fence it (G4).
 *
 * fence_redfish ignores the status of every reply. It takes PowerState "Off" as proof, polls on any other
 * value, and fails if a reply has none. So only `vm power` decides on "Off", and no error has a PowerState.
 */
#include "api/route.h"

#include <glib.h>

#include "common/rc.h"

#define ROOT    "/redfish/v1"
#define SYSTEMS ROOT "/Systems"
#define RESET   "/Actions/ComputerSystem.Reset"

#define ELECTION_WAIT_S 10
#define RETRY_MS        500
#define RESET_WAIT_S    30

/* A fence agent calls just when a host has failed, and does not repeat a request. So this waits for the
 * election that may follow. A command that was refused for lack of quorum has had no effect. Borrows
 * `arguments`. */
static int run(const struct api_request *request, const char *command, struct json_object *arguments,
               struct json_object **output, struct err *err)
{
    int64_t end_us = g_get_monotonic_time() + ELECTION_WAIT_S * G_TIME_SPAN_SECOND;
    int rc = api_run(request, command, json_object_get(arguments), output, err);

    while (rc == RC_NO_QUORUM && g_get_monotonic_time() < end_us) {
        g_clear_pointer(output, json_object_put);
        g_usleep(RETRY_MS * G_TIME_SPAN_MILLISECOND);
        rc = api_run(request, command, json_object_get(arguments), output, err);
    }
    return rc;
}

static int run_for_vm(const struct api_request *request, const char *command, struct json_object **output,
                      struct err *err)
{
    AUTO_JSON struct json_object *arguments = json_object_new_object();

    put_text(arguments, "vm", request->name);
    return run(request, command, arguments, output, err);
}

static struct json_object *object_with(const char *key, struct json_object *value)
{
    struct json_object *o = json_object_new_object();

    put_json(o, key, value);
    return o;
}

static struct json_object *link_to(const char *path)
{
    return object_with("@odata.id", json_object_new_string(path));
}

static struct json_object *new_resource(const char *path, const char *type, const char *name)
{
    struct json_object *o = link_to(path);

    put_text(o, "@odata.type", type);
    put_text(o, "Name", name);
    return o;
}

static void fail(struct api_reply *reply, unsigned status, const struct err *err)
{
    struct json_object *error = json_object_new_object();

    put_text(error, "code", "Base.1.0.GeneralError");
    put_text(error, "message", err->msg);
    api_reply(reply, status, object_with("error", error));
}

/* ---- resets ---- */

static bool is_off(struct json_object *power)
{
    return g_strcmp0(get_text(power, "power"), "off") == 0;
}

static bool vm_is_already_off(const struct api_request *request)
{
    AUTO_JSON struct json_object *power = NULL;
    struct err err = ERR_INIT;

    return run_for_vm(request, "vm power", &power, &err) == 0 && is_off(power);
}

static bool vm_is_already_running(const struct api_request *request)
{
    AUTO_JSON struct json_object *vm = NULL;
    struct err err = ERR_INIT;

    return run_for_vm(request, "vm show", &vm, &err) == 0 &&
           g_strcmp0(get_text(vm, "wanted"), "running") == 0 &&
           g_strcmp0(get_text(vm, "state"), "running") == 0;
}

static const struct reset_type {
    const char *name, *command;
    bool forces, confirms;
    unsigned wait_s; /* PowerState cannot show that a reset has happened, so its reply must */
    bool (*is_unnecessary)(const struct api_request *request);
} reset_types[] = {
    {"On", "vm start", .is_unnecessary = vm_is_already_running},
    {"ForceOff", "vm stop", .forces = true, .confirms = true, .is_unnecessary = vm_is_already_off},
    {"GracefulShutdown", "vm stop", .is_unnecessary = vm_is_already_off},
    {"ForceRestart", "vm reset", .confirms = true, .wait_s = RESET_WAIT_S},
};

static const struct reset_type *find_reset_type(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(reset_types); i++) {
        if (g_strcmp0(reset_types[i].name, name) == 0) {
            return &reset_types[i];
        }
    }
    return NULL;
}

static int reset_vm(struct api_request *request, const struct reset_type *type, struct err *err)
{
    AUTO_JSON struct json_object *arguments = object_with("vm", json_object_new_string(request->name));
    AUTO_JSON struct json_object *outcome = NULL;
    int rc;

    if (type->forces) {
        put_bool(arguments, "force", true);
    }
    if (type->confirms) {
        put_bool(arguments, "yes", true);
    }
    request->wait_s = type->wait_s;
    rc = run(request, type->command, arguments, &outcome, err);
    if (rc == 0 && type->wait_s != 0 &&
        g_strcmp0(get_text(get_json(outcome, "operation"), "state"), "done") != 0) {
        return err_set(err, RC_TIMED_OUT, "VM '%s' was not reset within %u s", request->name, type->wait_s);
    }
    return rc == RC_REFUSED && type->is_unnecessary != NULL && type->is_unnecessary(request) ? 0 : rc;
}

static void post_reset(struct api_request *request, struct api_reply *reply)
{
    const struct reset_type *type = find_reset_type(get_text(request->body, "ResetType"));
    struct err err = ERR_INIT;

    if (type == NULL) {
        (void)err_set(&err, RC_USAGE, "'ResetType' must be On, ForceOff, GracefulShutdown or ForceRestart");
    }
    if (type == NULL || reset_vm(request, type, &err) != 0) {
        api_fail(request, reply, &err);
        return;
    }
    api_reply(reply, 204, NULL);
}

/* ---- resources ---- */

static void get_versions(struct api_request *request, struct api_reply *reply)
{
    (void)request;
    api_reply(reply, 200, object_with("v1", json_object_new_string(ROOT "/")));
}

static void get_root(struct api_request *request, struct api_reply *reply)
{
    struct json_object *root = new_resource(ROOT "/", "#ServiceRoot.v1_0_0.ServiceRoot", "clusterd");

    (void)request;
    put_text(root, "Id", "RootService");
    put_text(root, "RedfishVersion", "1.0.0");
    put_json(root, "Systems", link_to(SYSTEMS));
    api_reply(reply, 200, root);
}

static void get_systems(struct api_request *request, struct api_reply *reply)
{
    AUTO_JSON struct json_object *list = NULL;
    struct json_object *systems, *members, *vms;
    struct err err = ERR_INIT;

    if (run(request, "vm list", NULL, &list, &err) != 0) {
        api_fail(request, reply, &err);
        return;
    }
    vms = get_json(list, "vms");
    members = json_object_new_array();
    for (size_t i = 0; i < list_length(vms); i++) {
        g_autofree char *path =
            g_strconcat(SYSTEMS "/", get_text(json_object_array_get_idx(vms, i), "name"), NULL);

        append_json(members, link_to(path));
    }
    systems = new_resource(SYSTEMS, "#ComputerSystemCollection.ComputerSystemCollection", "VMs");
    put_json(systems, "Members@odata.count", json_object_new_uint64(list_length(members)));
    put_json(systems, "Members", members);
    api_reply(reply, 200, systems);
}

static struct json_object *describe_actions(const char *system_path)
{
    g_autofree char *target = g_strconcat(system_path, RESET, NULL);
    struct json_object *reset = object_with("target", json_object_new_string(target));
    struct json_object *names = json_object_new_array();

    for (size_t i = 0; i < G_N_ELEMENTS(reset_types); i++) {
        append_json(names, json_object_new_string(reset_types[i].name));
    }
    put_json(reset, "ResetType@Redfish.AllowableValues", names);
    return object_with("#ComputerSystem.Reset", reset);
}

static void get_system(struct api_request *request, struct api_reply *reply)
{
    AUTO_JSON struct json_object *power = NULL;
    g_autofree char *path = g_strconcat(SYSTEMS "/", request->name, NULL);
    struct json_object *system;
    struct err err = ERR_INIT;

    if (run_for_vm(request, "vm power", &power, &err) != 0) {
        api_fail(request, reply, &err);
        return;
    }
    system = new_resource(path, "#ComputerSystem.v1_0_0.ComputerSystem", request->name);
    put_text(system, "Id", request->name);
    put_text(system, "SystemType", "Virtual");
    put_text(system, "PowerState", is_off(power) ? "Off" : "On");
    put_json(system, "Actions", describe_actions(path));
    api_reply(reply, 200, system);
}

const struct api_route redfish_routes[] = {
    {"GET", "/redfish", get_versions, fail, .is_public = true},
    {"GET", ROOT, get_root, fail, .is_public = true},
    {"GET", SYSTEMS, get_systems, fail, .accepts_basic = true},
    {"GET", SYSTEMS "/{name}", get_system, fail, .accepts_basic = true},
    {"POST", SYSTEMS "/{name}" RESET, post_reset, fail, .accepts_basic = true},
    {.path = NULL},
};
