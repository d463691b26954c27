#include "fence_agent.h"

#include <ctype.h>
#include <libxml/parser.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "host/ask.h"
#include "request/client.h"
#include "output/output.h"

#define DEADLINE_MS 30000
#define KNOWN_MAX   256

/* ---- parsing metadata ---- */

static xmlNode *find_child_element(xmlNode *parent, const char *name)
{
    for (xmlNode *n = parent != NULL ? parent->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, name) == 0) {
            return n;
        }
    }
    return NULL;
}

/* Stores `text` under `key` with its whitespace collapsed, unless it is empty. Frees `text`. */
static void put_xml_text(struct json_object *o, const char *key, xmlChar *text)
{
    char *to = (char *)text;

    for (const char *from = to; from != NULL && *from != '\0'; from++) {
        bool blank = isspace((unsigned char)*from);

        if (!blank || (to != (char *)text && to[-1] != ' ')) {
            *to++ = (char)(blank ? ' ' : *from);
        }
    }
    if (text != NULL && to != (char *)text) {
        to -= to[-1] == ' ';
        *to = '\0';
        put_text(o, key, (char *)text);
    }
    xmlFree(text);
}

static void copy_xml_attribute_to_json(struct json_object *o, const char *key, xmlNode *element,
                                       const char *attribute)
{
    put_xml_text(o, key, element != NULL ? xmlGetProp(element, (const xmlChar *)attribute) : NULL);
}

static bool attribute_is_true(xmlNode *element, const char *name)
{
    xmlChar *value = xmlGetProp(element, (const xmlChar *)name);
    bool set = value != NULL && strcmp((const char *)value, "1") == 0;

    xmlFree(value);
    return set;
}

static struct json_object *parse_parameter_metadata(xmlNode *element)
{
    struct json_object *o = json_object_new_object(), *choices = json_object_new_array();
    xmlNode *content = find_child_element(element, "content"),
            *summary = find_child_element(element, "shortdesc");

    copy_xml_attribute_to_json(o, "name", element, "name");
    put_xml_text(o, "summary", summary != NULL ? xmlNodeGetContent(summary) : NULL);
    copy_xml_attribute_to_json(o, "type", content, "type");
    copy_xml_attribute_to_json(o, "default", content, "default");
    copy_xml_attribute_to_json(o, "replaces", element, "obsoletes");
    put_bool(o, "required", attribute_is_true(element, "required"));
    put_bool(o, "deprecated", attribute_is_true(element, "deprecated"));
    for (xmlNode *n = content != NULL ? content->children : NULL; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, "option") == 0) {
            AUTO_JSON struct json_object *choice = json_object_new_object();

            copy_xml_attribute_to_json(choice, "value", n, "value");
            append_json(choices, json_object_get(out_get(choice, "value")));
        }
    }
    put_json(o, "choices", choices);
    return o;
}

struct json_object *fence_agent_parse_metadata(const char *metadata)
{
    xmlDoc *doc = xmlReadDoc((const xmlChar *)metadata, NULL, NULL,
                             XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
    xmlNode *root = doc != NULL ? xmlDocGetRootElement(doc) : NULL,
            *parameters = find_child_element(root, "parameters"),
            *text = find_child_element(root, "longdesc");
    struct json_object *o = NULL, *list;

    if (parameters != NULL) {
        o = json_object_new_object();
        list = json_object_new_array();
        copy_xml_attribute_to_json(o, "agent", root, "name");
        copy_xml_attribute_to_json(o, "summary", root, "shortdesc");
        put_xml_text(o, "description", text != NULL ? xmlNodeGetContent(text) : NULL);
        for (xmlNode *n = parameters->children; n != NULL; n = n->next) {
            if (n->type == XML_ELEMENT_NODE && strcmp((const char *)n->name, "parameter") == 0) {
                append_json(list, parse_parameter_metadata(n));
            }
        }
        put_json(o, "parameters", list);
    }
    xmlFreeDoc(doc);
    return o;
}

/* ---- querying this host's agents ---- */

/* True for the name of an OCF resource agent. This file handles those too, because their metadata has the
 * same format as a fence agent's. */
static bool is_ocf_agent(const char *agent)
{
    return agent != NULL && strncmp(agent, "ocf:", 4) == 0;
}

static struct json_object *query_local_agents(const char *request_name, const char *agent, struct err *err)
{
    struct asked asked = {.host = "this host", .way = ASK_HERE, .request = client_args("agent", agent, NULL)};

    ask_hosts_in_parallel(request_name, &asked, 1, DEADLINE_MS);
    json_object_put(asked.request);
    *err = asked.err;
    return asked.result;
}

struct json_object *fence_agent_describe(const char *agent, struct err *err)
{
    struct json_object *answer = query_local_agents(is_ocf_agent(agent) ? "ocf-agents" : "fence-agents",
                                                    agent, err),
                       *read = NULL;

    if (answer != NULL) {
        read = fence_agent_parse_metadata(out_text(answer, "metadata"));
        if (read == NULL) {
            (void)err_set(err, RC_FAILED, "agent '%.63s' returned invalid metadata", agent);
        } else { /* keep the requested name: an alias's metadata can have another one */
            put_text(read, "agent", agent);
        }
    }
    json_object_put(answer);
    return read;
}

static struct json_object *list_local_agents(const char *request_name, struct err *err)
{
    struct json_object *answer = query_local_agents(request_name, NULL, err),
                       *agents = json_object_get(out_get(answer, "agents"));

    json_object_put(answer);
    return agents;
}

struct json_object *fence_agents_list(struct err *err)
{
    return list_local_agents("fence-agents", err);
}

bool fence_agent_suggest_similar_name(const char *agent, struct err *err)
{
    struct err none = ERR_INIT;
    AUTO_JSON struct json_object *agents =
        err->rc == RC_NOT_FOUND
            ? list_local_agents(is_ocf_agent(agent) ? "ocf-agents" : "fence-agents", &none)
            : NULL;
    const char *known[KNOWN_MAX], *near;
    unsigned n = 0;

    while (n < out_length(agents) && n < KNOWN_MAX) {
        known[n] = text_at(agents, n);
        n++;
    }
    near = nearest(agent, known, n);
    if (near != NULL) {
        err_hint(err, "did you mean '%s'?", near);
    } else if (err->rc == RC_NOT_FOUND) {
        err_hint(err, is_ocf_agent(agent) ? "list the OCF agents on this host: ls /usr/lib/ocf/resource.d/*"
                                          : "list the fence agents on this host: clusterctl fence agents");
    }
    return near != NULL;
}

/* ---- checking parameters ---- */

static struct json_object *find_parameter(struct json_object *parameters, const char *name, size_t len)
{
    for (size_t i = 0; i < out_length(parameters); i++) {
        struct json_object *p = json_object_array_get_idx(parameters, i);
        const char *is = out_text(p, "name");

        if (strncmp(is, name, len) == 0 && is[len] == '\0') {
            return p;
        }
    }
    return NULL;
}

static void report_unknown_parameter(struct json_object *agent, const char *name, struct errs *errors,
                                     struct errs *warnings)
{
    struct json_object *parameters = out_get(agent, "parameters");
    const char *known[KNOWN_MAX], *near;
    struct err *err;
    unsigned n = 0;

    for (size_t i = 0; i < out_length(parameters) && n < KNOWN_MAX; i++) {
        struct json_object *p = json_object_array_get_idx(parameters, i);

        if (!out_bool(p, "deprecated")) {
            known[n++] = out_text(p, "name");
        }
    }
    near = nearest(name, known, n);
    err = errs_next(near != NULL ? errors : warnings);
    (void)err_set(err, RC_USAGE, "agent %s has no parameter '%s'", out_text(agent, "agent"), name);
    if (near != NULL) {
        err_hint(err, "did you mean '%s'?", near);
    } else {
        err_hint(err,
                 is_ocf_agent(out_text(agent, "agent"))
                     ? "list the agent's parameters: crm_resource --show-metadata %s"
                     : "list the agent's parameters: clusterctl fence describe %s",
                 out_text(agent, "agent"));
    }
    (void)errs_keep(near != NULL ? errors : warnings, RC_USAGE);
}

static bool is_whole_number(const char *value)
{
    return value[0] != '\0' && value[strspn(value, "0123456789")] == '\0';
}

bool fence_agent_value_is_true(const char *value)
{
    return strcmp(value, "1") == 0 || strcasecmp(value, "yes") == 0 || strcasecmp(value, "on") == 0 ||
           strcasecmp(value, "true") == 0;
}

static bool is_boolean_text(const char *value)
{
    return fence_agent_value_is_true(value) || strcmp(value, "0") == 0 || strcasecmp(value, "no") == 0 ||
           strcasecmp(value, "off") == 0 || strcasecmp(value, "false") == 0;
}

/* The error never quotes the value, which may be a secret. */
static int check_parameter_value(struct json_object *parameter, const char *key, const char *value,
                                 struct err *err)
{
    struct json_object *choices = out_get(parameter, "choices");
    const char *type = out_text(parameter, "type");

    if (out_length(choices) > 0 && !list_has(choices, value)) {
        return err_set(err, RC_USAGE, "parameter %s must be one of: %s", key, out_join(choices));
    }
    if (strcmp(type, "boolean") == 0 && !is_boolean_text(value)) {
        return err_set(err, RC_USAGE, "parameter %s must be 1 or 0", key);
    }
    if ((strcmp(type, "integer") == 0 || strcmp(type, "second") == 0) && !is_whole_number(value)) {
        return err_set(err, RC_USAGE, "parameter %s must be a whole number%s", key,
                       strcmp(type, "second") == 0 ? " of seconds" : "");
    }
    return RC_OK;
}

/* Whether the parameter is set under its current or its obsolete name, for all nodes or for one node. */
static bool is_parameter_given(struct json_object *given_parameters, struct json_object *parameter)
{
    JSON_EACH(given_parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        size_t len = strcspn(key, ".");

        for (int old = 0; old < 2; old++) {
            const char *name = out_text(parameter, old ? "replaces" : "name");

            if (strncmp(name, key, len) == 0 && name[len] == '\0') {
                return true;
            }
        }
    }
    return false;
}

void fence_agent_check_parameters(struct json_object *agent, struct json_object *given_parameters,
                                  struct errs *errors, struct errs *warnings)
{
    struct json_object *parameters = out_get(agent, "parameters");

    JSON_EACH(given_parameters, it)
    {
        const char *key = json_object_iter_peek_name(&it),
                   *value = json_object_get_string(json_object_iter_peek_value(&it));
        struct json_object *parameter = find_parameter(parameters, key, strcspn(key, "."));
        char name[64];

        (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(key, "."), key);
        if (parameter == NULL) {
            report_unknown_parameter(agent, name, errors, warnings);
        } else {
            (void)errs_keep(errors, check_parameter_value(parameter, key, value, errs_next(errors)));
        }
    }
    for (size_t i = 0; i < out_length(parameters); i++) {
        struct json_object *p = json_object_array_get_idx(parameters, i);

        if (out_bool(p, "required") && !out_bool(p, "deprecated") && out_is_null(p, "default") &&
            strcmp(out_text(p, "name"), "action") != 0 && !is_parameter_given(given_parameters, p)) {
            (void)errs_keep(warnings,
                            err_set(errs_next(warnings), RC_USAGE, "agent %s requires the parameter %s: %s",
                                    out_text(agent, "agent"), out_text(p, "name"), out_text(p, "summary")));
        }
    }
}
