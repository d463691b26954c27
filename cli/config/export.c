/* export.c - writes a configuration as an XML document. */
#include "config/model.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/tree.h>

#include "common/ocf_agents.h"
#include "core/options.h"
#include "domain/xml_read.h"
#include "output/output.h"

#define X(text) ((const xmlChar *)(text))

static xmlNode *add_element(xmlNode *parent, const char *tag, const char *name_attribute,
                            const char *value_attribute)
{
    xmlNode *n = xmlNewChild(parent, NULL, X(tag), NULL);

    if (n == NULL) {
        abort();
    }
    if (name_attribute != NULL) {
        (void)xmlNewProp(n, X("name"), X(name_attribute));
    }
    if (value_attribute != NULL) {
        (void)xmlNewProp(n, X("value"), X(value_attribute));
    }
    return n;
}

static void add_name_value_elements(xmlNode *parent, const char *tag, struct json_object *pairs)
{
    JSON_EACH(pairs, it)
    {
        (void)add_element(parent, tag, json_object_iter_peek_name(&it),
                          json_object_get_string(json_object_iter_peek_value(&it)));
    }
}

static void add_element_per_name(xmlNode *parent, const char *tag, struct json_object *names)
{
    for (size_t i = 0; i < out_length(names); i++) {
        (void)add_element(parent, tag, text_at(names, i), NULL);
    }
}

/* Adds an <agent> element for each OCF agent of a volume. `agents_with_parameters` is a flat list in which
 * each agent's name is followed by its KEY=VALUE parameters. */
static void add_volume_agent_elements(xmlNode *volume, struct json_object *agents_with_parameters)
{
    xmlNode *agent = NULL;

    for (size_t i = 0; i < out_length(agents_with_parameters); i++) {
        const char *word = text_at(agents_with_parameters, i);
        const char *value = strchr(word, '=');
        char key[128];

        if (ocf_agents_line_is_agent_name(word) || agent == NULL) {
            agent = add_element(volume, "agent", word, NULL);
            continue;
        }
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(word, "="), word);
        (void)add_element(agent, "parameter", key, value != NULL ? value + 1 : "");
    }
}

static void copy_json_member_to_xml_attribute(xmlNode *element, struct json_object *o, const char *name)
{
    if (!out_is_null(o, name) && xmlHasProp(element, X(name)) == NULL) {
        (void)xmlNewProp(element, X(name), X(out_text(o, name)));
    }
}

static void export_object_field(xmlNode *element, const struct field *f, struct json_object *config_object)
{
    struct json_object *value = out_get(config_object, field_name(f));

    if (f->element == NULL) {
        copy_json_member_to_xml_attribute(element, config_object, field_name(f));
    } else if (f->arg.type == ARG_PAIRS) {
        add_name_value_elements(element, f->element, value);
    } else if (f->arg.type == ARG_TEXTS) {
        add_volume_agent_elements(element, value);
    } else {
        add_element_per_name(element, f->element, value);
    }
}

static void export_config_section(xmlNode *root, struct json_object *model, const struct config_part *part)
{
    struct json_object *objects = out_get(model, part->list);
    xmlNode *list;
    char name[NAME_SIZE];

    if (part->optional && json_object_object_length(objects) == 0) {
        return;
    }
    list = add_element(root, part->list, NULL, NULL);
    JSON_EACH(objects, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add_element(list, part->element,
                                 part != &config_rules ? json_object_iter_peek_name(&it) : NULL, NULL);

        for (const char *at = part->first; at != NULL && list_next(&at, name);) {
            copy_json_member_to_xml_attribute(n, o, name);
        }
        EACH_FIELD(part->type, f)
        {
            if ((f->use & IN_CONFIG) != 0) {
                export_object_field(n, f, o);
            }
        }
    }
}

static void export_vm_elements(xmlNode *root, struct json_object *vms)
{
    xmlNode *list = add_element(root, "vms", NULL, NULL);

    JSON_EACH(vms, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add_element(list, "vm", json_object_iter_peek_name(&it), NULL);
        xmlDoc *domain = xml_read(get_text(o, "xml"), strlen(get_text(o, "xml")), "domain XML", NULL);

        (void)xmlNewProp(n, X("wanted"), X(out_text(o, "wanted")));
        add_name_value_elements(n, "setting", out_get(o, "settings"));
        if (domain != NULL) {
            (void)xmlAddChild(n, config_copy_domain(xmlDocGetRootElement(domain), root->doc));
            xmlFreeDoc(domain);
        }
    }
}

static void add_pacemaker_origin_element(xmlNode *root, struct json_object *origin)
{
    xmlNode *n = add_element(root, "origin", NULL, NULL);

    (void)xmlNewProp(n, X("manager"), X(out_text(origin, "manager")));
    add_element_per_name(n, "node", out_get(origin, "nodes"));
    add_element_per_name(n, "resource", out_get(origin, "resources"));
}

static xmlNode *find_or_add_zone_element(xmlNode *list, const char *name)
{
    for (xmlNode *zone = list->children; zone != NULL; zone = zone->next) {
        if (xmlStrEqual(zone->properties->children->content, X(name))) {
            return zone;
        }
    }
    return add_element(list, "zone", name, NULL);
}

static void export_zones(xmlNode *root, struct json_object *zones)
{
    xmlNode *list = NULL;

    JSON_EACH(zones, it)
    {
        const char *key = json_object_iter_peek_name(&it), *name = strchr(key, ' ');

        list = list != NULL ? list : add_element(root, "zones", NULL, NULL);
        (void)add_element(find_or_add_zone_element(list, out_text(zones, key)),
                          cli_format("%.*s", (int)strcspn(key, " "), key).text,
                          name != NULL ? name + 1 : NULL, NULL);
    }
}

char *config_to_xml(struct json_object *model, const char *cluster)
{
    xmlDoc *doc = xmlNewDoc(X("1.0"));
    xmlNode *root = xmlNewNode(NULL, X("configuration"));
    xmlChar *mem = NULL;
    char *text;
    int size = 0;

    if (doc == NULL || root == NULL) {
        abort();
    }
    (void)xmlDocSetRootElement(doc, root);
    (void)xmlNewProp(root, X("version"), X("1"));
    (void)xmlNewProp(root, X("cluster"), X(cluster));
    if (out_get(model, "origin") != NULL) {
        add_pacemaker_origin_element(root, out_get(model, "origin"));
    }
    add_name_value_elements(add_element(root, "options", NULL, NULL), "option", out_get(model, "options"));
    export_config_section(root, model, &config_volumes);
    if (out_get(model, "witness") != NULL) {
        const char *place = out_text(model, "witness");

        (void)xmlNewProp(add_element(root, "witness", NULL, NULL), X(place[0] == '/' ? "device" : "volume"),
                         X(place));
    }
    export_zones(root, out_get(model, "zones"));
    export_config_section(root, model, &config_fences);
    export_vm_elements(root, out_get(model, "vms"));
    export_config_section(root, model, &config_rules);
    export_config_section(root, model, &config_alerts);
    export_config_section(root, model, &config_sites);
    export_config_section(root, model, &config_replicas);
    export_config_section(root, model, &config_networks);
    export_config_section(root, model, &config_vlans);
    export_config_section(root, model, &config_roles);
    xmlDocDumpFormatMemoryEnc(doc, &mem, &size, "UTF-8", 1);
    text = mem ? strdup((const char *)mem) : NULL;
    xmlFree(mem);
    xmlFreeDoc(doc);
    if (text == NULL) {
        abort();
    }
    return text;
}
