#include "config.h"

#include "api/openapi.h"

#include "api/arguments.h"
#include "api/offer.h"
#include "api/request.h"
#include "api/vms.h"

#define SCHEMAS "#/components/schemas/"

static const unsigned char output_schema[] = {
#embed "../../xml/output/clusterctl.schema.json"
    , 0};

/* clang-format off */
static const char skeleton[] =
    "{'openapi': '3.1.0',"
    " 'info': {'title': 'clusterd', 'version': '" PACKAGE_VERSION "',"
    "  'description': 'Later versions may add members and values to replies. See docs/api.md.'},"
    " 'security': [{'token': []}],"
    " 'paths': {},"
    " 'components': {"
    "  'securitySchemes': {'token': {'type': 'http', 'scheme': 'bearer'}},"
    "  'responses': {'Failure': {'description': 'The request failed. Members beside `error` show what was done.',"
    "   'content': {'application/json': {'schema': {'$ref': '" SCHEMAS "Failure'}}}}},"
    "  'schemas': {"
    "   'OpenApi': {'type': 'object'},"
    "   'EventList': {'type': 'object', 'required': ['events'],"
    "    'properties': {'events': {'type': 'array', 'items': {'$ref': '" SCHEMAS "ClusterEvent'}}}}}}}";

static const char other_vm_members[] =
    "{'wanted': {'enum': ['running', 'stopped']},"
    " 'settings': {'type': 'object', 'additionalProperties': {'type': ['string', 'integer', 'null']},"
    "  'description': 'keys of `clusterctl vm set`'},"
    " 'memory_mib': {'type': 'integer'},"
    " 'tags': {'type': 'array', 'items': {'type': 'string'}}}";
/* clang-format on */

static const struct {
    const char *name, *help;
} flags[] = {
    {"yes", "answer yes if the command asks for confirmation"},
    {"force", "first power the VM off"},
    {"disks", "also delete the VM's own disks"},
    {"wait_address", "also wait until the guest agent reports an IP address"},
};

/* ---- JSON ---- */

/* Returns the member, which it adds as an empty object if it is missing. */
static struct json_object *child(struct json_object *parent, const char *key)
{
    if (get_json(parent, key) == NULL) {
        put_json(parent, key, json_object_new_object());
    }
    return get_json(parent, key);
}

static struct json_object *pair(const char *key, const char *text)
{
    struct json_object *o = json_object_new_object();

    put_text(o, key, text);
    return o;
}

static struct json_object *reference(const char *schema)
{
    g_autofree char *path = g_strconcat(SCHEMAS, schema, NULL);

    return pair("$ref", path);
}

static void copy_members(struct json_object *from, struct json_object *to)
{
    JSON_EACH(from, it)
    {
        put_json(to, json_object_iter_peek_name(&it), json_object_get(json_object_iter_peek_value(&it)));
    }
}

static struct json_object *closed_object(void)
{
    struct json_object *o = pair("type", "object");

    put_bool(o, "additionalProperties", false);
    return o;
}

static void require(struct json_object *schema, const char *member)
{
    append_text(get_json(schema, "required") != NULL ? get_json(schema, "required")
                                                     : put_list(schema, "required"),
                member);
}

/* ---- arguments ---- */

static struct json_object *describe_value(const struct command_arg *a)
{
    struct json_object *schema;

    if (a->option != NULL && a->value == NULL) {
        return pair("type", "boolean");
    }
    if (arguments_takes_pairs(a)) {
        return json_tokener_parse(
            "{'type': 'object', 'additionalProperties': {'type': ['string', 'integer']}}");
    }
    if (a->type == ARG_BYTES && a->unit != 0) {
        return json_tokener_parse("{'type': ['string', 'integer']}");
    }
    schema = pair("type", a->type == ARG_NUMBER ? "integer" : "string");
    if (a->choices != NULL) {
        g_auto(GStrv) choices = g_strsplit(a->choices, "|", 0);
        struct json_object *list = put_list(schema, "enum");

        for (char **choice = choices; *choice != NULL; choice++) {
            append_text(list, *choice);
        }
    }
    return schema;
}

static struct json_object *describe_argument(const struct command_arg *a)
{
    struct json_object *schema = describe_value(a);

    if (arguments_takes_list(a) && !arguments_takes_pairs(a)) {
        struct json_object *list = pair("type", "array"), *forms;

        put_json(list, "items", describe_value(a));
        forms = json_object_new_array();
        append_json(forms, schema);
        append_json(forms, list);
        schema = json_object_new_object();
        put_json(schema, "anyOf", forms);
    }
    put_text(schema, "description", offer_takes_content(a) ? "the content, not the name of a file" : a->help);
    return schema;
}

static struct json_object *describe_flag(const char *name)
{
    struct json_object *schema = pair("type", "boolean");

    for (size_t i = 0; i < G_N_ELEMENTS(flags); i++) {
        put_text(schema, "description", strcmp(flags[i].name, name) == 0 ? flags[i].help : NULL);
    }
    return schema;
}

static struct json_object *describe_arguments(const struct command *command)
{
    struct json_object *schema = closed_object(), *members = child(schema, "properties");

    EACH_ARG(command, a)
    {
        if (!offer_has_argument(command, a)) {
            continue;
        }
        put_json(members, arguments_member_name(a).text, describe_argument(a));
        if ((a->needed & ON_LINE) != 0) {
            require(schema, arguments_member_name(a).text);
        }
    }
    put_json(members, "yes", describe_flag("yes"));
    return schema;
}

static struct json_object *describe_vm_members(const struct vm_member *members)
{
    struct json_object *schema = closed_object();

    for (const struct vm_member *m = members; m->argument != NULL; m++) {
        const struct command_arg *a = arguments_find(offer_find_command("vm create"), m->argument);

        if (a != NULL) {
            put_json(child(schema, "properties"), m->name, describe_argument(a));
        }
    }
    return schema;
}

static struct json_object *describe_vm(bool is_new)
{
    AUTO_JSON struct json_object *others = json_tokener_parse(other_vm_members);
    struct json_object *schema = describe_vm_members(vm_members);
    struct json_object *create = describe_vm_members(vm_creation_members);

    copy_members(others, child(schema, "properties"));
    put_json(child(schema, "properties"), "create", create);
    put_text(create, "description", "only a creation uses these members");
    if (is_new) {
        require(create, "template");
        require(schema, "name");
        require(schema, "create");
    }
    return schema;
}

/* ---- operations ---- */

/* These two take ownership of the schema. */
static void add_parameter(struct json_object *operation, const char *place, const char *name,
                          struct json_object *schema)
{
    struct json_object *parameter = pair("name", name);

    put_text(parameter, "in", place);
    put_bool(parameter, "required", strcmp(place, "path") == 0);
    put_json(parameter, "schema", schema);
    append_json(get_json(operation, "parameters"), parameter);
}

static void add_response(struct json_object *operation, const char *status, const char *description,
                         struct json_object *schema)
{
    struct json_object *response = child(child(operation, "responses"), status);

    put_text(response, "description", description);
    put_json(child(child(response, "content"), schema != NULL ? "application/json" : "text/plain"), "schema",
             schema != NULL ? schema : pair("type", "string"));
}

static void add_body(struct json_object *operation, struct json_object *schema)
{
    put_json(child(child(child(operation, "requestBody"), "content"), "application/json"), "schema", schema);
}

static struct json_object *add_operation(struct json_object *paths, const char *path, const char *method,
                                         const char *id, const char *summary)
{
    g_autofree char *key = g_ascii_strdown(method, -1);
    struct json_object *operation = child(child(paths, path), key), *wait = pair("type", "integer");

    put_text(operation, "operationId", id);
    put_text(operation, "summary", summary);
    (void)put_list(operation, "parameters");
    put_int(wait, "minimum", 0);
    put_int(wait, "maximum", REQUEST_WAIT_MAX_S);
    put_text(wait, "description", "seconds to wait for the operations");
    add_parameter(operation, "query", "wait", wait);
    put_json(child(operation, "responses"), "default", pair("$ref", "#/components/responses/Failure"));
    return operation;
}

static bool offers_option(const struct command *command, const char *option)
{
    g_autofree char *member = g_strdelimit(g_strdup(option + strlen("--")), "-", '_');

    return strcmp(member, "no_wait") == 0 || arguments_find(command, member) != NULL;
}

/* `outputs` is the command's entry of "x-commands". */
static struct json_object *describe_result(const struct command *command, struct json_object *outputs)
{
    struct json_object *schema = json_object_new_object(), *forms = put_list(schema, "anyOf");

    for (size_t i = 0; i < list_length(outputs); i++) {
        struct json_object *output = json_object_array_get_idx(outputs, i);
        const char *option = get_text(output, "option"), *form = get_text(output, "form");

        if (option == NULL || offers_option(command, option)) {
            append_json(forms, strcmp(form, "lines") == 0     ? reference("EventList")
                               : strcmp(form, "nothing") == 0 ? closed_object()
                                                              : json_object_get(get_json(output, "schema")));
        }
    }
    if (list_length(forms) == 1) {
        AUTO_JSON struct json_object *outer = schema;

        return json_object_get(json_object_array_get_idx(get_json(outer, "anyOf"), 0));
    }
    return schema;
}

static void add_query(struct json_object *operation, const struct api_route *route,
                      const struct command *command)
{
    g_auto(GStrv) names = g_strsplit(route->flags != NULL ? route->flags : "", ",", 0);

    for (char **name = names; *name != NULL; name++) {
        add_parameter(operation, "query", *name, describe_flag(*name));
    }
    if (command == NULL) {
        return;
    }
    EACH_ARG(command, a)
    {
        if (a->option != NULL && offer_has_argument(command, a)) {
            struct json_object *schema = describe_value(a);

            put_text(schema, "description", a->help);
            add_parameter(operation, "query", arguments_member_name(a).text, schema);
        }
    }
}

static void add_route(struct json_object *paths, const struct api_route *route, struct json_object *outputs)
{
    const struct command *command = route->command != NULL ? offer_find_command(route->command) : NULL;
    struct json_object *operation = add_operation(paths, route->path, route->method, route->id,
                                                  command != NULL ? command->summary : route->summary);
    struct json_object *result = route->result != NULL ? reference(route->result) : NULL;

    if (strchr(route->path, '{') != NULL) {
        add_parameter(operation, "path", "name", pair("type", "string"));
    }
    add_query(operation, route, command);
    if (route->is_public) {
        (void)put_list(operation, "security");
    }
    if (route->body != NULL) {
        add_body(operation, reference(route->body));
    }
    if (route->handle == vms_create) {
        add_parameter(operation, "header", "Idempotency-Key", pair("type", "string"));
        add_response(operation, "201", "The new VM, after `wait`.", result);
        add_response(operation, "202", "The creation has begun.", reference("VmOutcome"));
        add_response(operation, "200", "A request with this key has already finished.",
                     reference("VmOutcome"));
        return;
    }
    if (route->handle == vms_remove) {
        add_response(operation, "202", "The removal has begun.", reference("VmRemoval"));
    }
    add_response(operation, "200", "The result.",
                 command != NULL ? describe_result(command, get_json(outputs, command->name)) : result);
}

static void add_command(struct json_object *paths, const struct command *command, struct json_object *outputs)
{
    g_autofree char *path = g_strdelimit(g_strconcat(API_COMMANDS_PATH, command->name, NULL), " ", '/');
    g_autofree char *id = g_strdelimit(g_strdup(command->name), " -", '_');
    struct json_object *operation = add_operation(paths, path, "POST", id, command->summary);

    put_text(operation, "description", command->details);
    add_body(operation, describe_arguments(command));
    add_response(operation, "2XX", "The result; 202 while its operations are in progress.",
                 describe_result(command, get_json(outputs, command->name)));
}

/* ---- the document ---- */

static struct json_object *load_output_schema(void)
{
    g_autoptr(GString) text = g_string_new((const char *)output_schema);

    (void)g_string_replace(text, "#/$defs/", SCHEMAS, 0);
    return json_tokener_parse(text->str);
}

static void *build_document(void *)
{
    AUTO_JSON struct json_object *document = json_tokener_parse(skeleton), *schema = load_output_schema();
    struct json_object *paths = get_json(document, "paths"), *outputs = get_json(schema, "x-commands");
    struct json_object *schemas = get_json(get_json(document, "components"), "schemas");

    copy_members(get_json(schema, "$defs"), schemas);
    put_json(schemas, "VmCreation", describe_vm(true));
    put_json(schemas, "VmChange", describe_vm(false));
    for (const struct api_route *route = v1_routes; route->path != NULL; route++) {
        if (route->id != NULL) {
            add_route(paths, route, outputs);
        }
    }
    for (const struct command_group *group = command_groups; group->commands != NULL; group++) {
        for (const struct command *command = group->commands; command->name != NULL; command++) {
            if (offer_find_command(command->name) != NULL) {
                add_command(paths, command, outputs);
            }
        }
    }
    return g_strdup(json_object_to_json_string_ext(document, JSON_C_TO_STRING_NOSLASHESCAPE));
}

const char *openapi_document(void)
{
    static GOnce once = G_ONCE_INIT;

    return g_once(&once, build_document, NULL);
}
