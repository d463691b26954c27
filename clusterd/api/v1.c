/* v1.c - the routes of the API, except those of Redfish. */
#include <glib.h>

#include "api/offer.h"
#include "api/openapi.h"
#include "api/run.h"
#include "api/vms.h"
#include "common/rc.h"

static bool is_in_progress(struct json_object *operation)
{
    const char *state = get_text(operation, "state");

    return g_strcmp0(state, "queued") == 0 || g_strcmp0(state, "running") == 0;
}

void api_reply_outcome(const struct api_request *request, struct api_reply *reply, struct json_object *output,
                       const struct err *err)
{
    struct json_object *operation = get_json(output, "operation"), *several = get_json(output, "operations");
    bool is_accepted = is_in_progress(operation);

    if (is_accepted) {
        reply->location = g_strconcat("/v1/operations/", get_text(operation, "id"), NULL);
    }
    for (size_t i = 0; get_json(output, "errors") != NULL && i < list_length(several); i++) {
        is_accepted = is_accepted || is_in_progress(json_object_array_get_idx(several, i));
    }
    api_reply(reply, is_accepted ? 202 : 200, output);
    if (err->rc != 0) {
        api_fail(request, reply, err);
    }
}

/* Runs the route's command, with the query as its options and the path's name as its argument. */
static void get_by_command(struct api_request *request, struct api_reply *reply)
{
    struct json_object *output;
    struct err err = ERR_INIT;

    if (request->name != NULL) {
        put_text(request->query, request->route->name_member, request->name);
    }
    (void)api_run(request, request->route->command, json_object_get(request->query), &output, &err);
    api_reply_outcome(request, reply, output, &err);
}

/* An operation that has failed, or has not finished in time, is still a valid reply. */
static void get_operation(struct api_request *request, struct api_reply *reply)
{
    AUTO_JSON struct json_object *output = NULL;
    struct err err = ERR_INIT;

    put_text(request->query, "id", request->name);
    (void)api_run(request, "ops wait", json_object_get(request->query), &output, &err);
    if (get_json(output, "operation") != NULL &&
        (err.rc == 0 || err.rc == RC_FAILED || err.rc == RC_TIMED_OUT ||
         !is_in_progress(get_json(output, "operation")))) {
        api_reply(reply, 200, json_object_get(get_json(output, "operation")));
    } else {
        api_fail(request, reply, &err);
    }
}

static void get_metrics(struct api_request *request, struct api_reply *reply)
{
    struct err err = ERR_INIT;

    reply->status = 200;
    if (run_for_text(request, "metrics", &reply->text, &err) != 0) {
        api_fail(request, reply, &err);
    }
}

static void get_openapi(struct api_request *, struct api_reply *reply)
{
    reply->status = 200;
    reply->constant = openapi_document();
}

static void post_command(struct api_request *request, struct api_reply *reply)
{
    g_autofree char *name = g_strdelimit(g_strdup(request->name), "/", ' ');
    struct json_object *output = NULL;
    struct err err = ERR_INIT;

    if (json_object_object_length(request->query) > 0) {
        (void)err_set(&err, RC_USAGE,
                      "a command's arguments belong in the body; the query takes only 'wait'");
    } else {
        put_text(request->body, "idempotency_key", request->idempotency_key);
        (void)api_run(request, name, json_object_get(request->body), &output, &err);
    }
    api_reply_outcome(request, reply, output, &err);
}

/* clang-format off */
const struct api_route v1_routes[] = {
    {.method = "GET", .path = "/v1/vms", .handle = get_by_command, .command = "vm list", .id = "listVms"},
    {.method = "POST", .path = "/v1/vms", .handle = vms_create, .id = "createVm", .body = "VmCreation",
     .flags = "wait_address", .summary = "create a VM from a template", .result = "VmDetails"},
    {.method = "GET", .path = "/v1/vms/{name}", .handle = vms_get, .command = "vm show", .name_member = "vm",
     .id = "getVm"},
    {.method = "PUT", .path = "/v1/vms/{name}", .handle = vms_change, .wait_s = VMS_WAIT_S, .id = "putVm",
     .body = "VmChange", .flags = "yes", .summary = "the same as PATCH", .result = "VmDetails"},
    {.method = "PATCH", .path = "/v1/vms/{name}", .handle = vms_change, .wait_s = VMS_WAIT_S, .id = "patchVm",
     .body = "VmChange", .flags = "yes", .summary = "change the given members of a VM", .result = "VmDetails"},
    {.method = "DELETE", .path = "/v1/vms/{name}", .handle = vms_remove, .wait_s = VMS_WAIT_S, .id = "removeVm",
     .flags = "force,disks", .summary = "remove a VM", .result = "Removed"},
    {.method = "GET", .path = "/v1/nodes", .handle = get_by_command, .command = "node list", .id = "listNodes"},
    {.method = "GET", .path = "/v1/nodes/{name}", .handle = get_by_command, .command = "node show",
     .name_member = "node", .id = "getNode"},
    {.method = "GET", .path = "/v1/operations", .handle = get_by_command, .command = "ops list",
     .id = "listOperations"},
    {.method = "GET", .path = "/v1/operations/{name}", .handle = get_operation, .id = "getOperation",
     .summary = "show an operation; with 'wait', once it has finished", .result = "Operation"},
    {.method = "GET", .path = "/v1/events", .handle = get_by_command, .command = "events", .id = "listEvents"},
    {.method = "GET", .path = "/v1/openapi.json", .handle = get_openapi, .is_public = true, .id = "getOpenApi",
     .summary = "get this document", .result = "OpenApi"},
    {.method = "GET", .path = "/metrics", .handle = get_metrics, .id = "getMetrics",
     .summary = "get this node's metrics for Prometheus"},
    {.method = "POST", .path = API_COMMANDS_PATH "{+command}", .handle = post_command},
    {.path = NULL},
};
/* clang-format on */
