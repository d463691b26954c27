/* cib_resources.c - nodes and resources, with what their templates, groups and defaults give them. */
#include "cib.h"

#include <string.h>

static const char *xml_id(const pe_resource_t *r)
{
    return cib_attribute(r->xml, "id");
}

void cib_nodes(struct cib *c)
{
    struct json_object *list = json_object_new_array();

    for (GList *i = c->set->nodes; i != NULL; i = i->next) {
        const pe_node_t *n = i->data;
        struct json_object *o = json_object_new_object();

        cib_put(o, "name", n->details->uname);
        if (n->details->type == node_remote) {
            const pe_resource_t *connection = n->details->remote_rsc;

            put_bool(o, "remote", true);
            cib_put(o, "guest",
                    connection != NULL && connection->container != NULL ? xml_id(connection->container)
                                                                        : NULL);
        }
        if (n->details->standby) {
            put_bool(o, "standby", true);
        }
        append_json(list, o);
    }
    put_json(c->facts, "nodes", list);
}

/* ---- operations ---- */

/* What is set for one action: at its operation, or for all of them. */
static void put_timeout(struct cib *c, const pe_resource_t *r, const char *action, struct json_object *o)
{
    pe_op_eval_data_t op = {.op_name = action};
    pe_rsc_eval_data_t rsc = {.standard = cib_attribute(r->xml, "class"),
                              .provider = cib_attribute(r->xml, "provider"),
                              .agent = cib_attribute(r->xml, "type")};
    pe_rule_eval_data_t with = {.now = c->set->now, .rsc_data = &rsc, .op_data = &op};
    GHashTable *meta = g_hash_table_new_full(g_str_hash, g_str_equal, free, free);
    const char *value = NULL;

    for (xmlNode *n = first_named_child(r->ops_xml, "op"); n != NULL && value == NULL;
         n = crm_next_same_xml(n)) {
        const char *name = cib_attribute(n, "name");

        if (name != NULL && strcmp(name, action) == 0) {
            value = cib_attribute(n, "timeout");
            pe_eval_nvpairs(c->set->input, n, "meta_attributes", &with, meta, NULL, TRUE, NULL);
        }
    }
    if (c->set->op_defaults != NULL) {
        pe_eval_nvpairs(c->set->input, c->set->op_defaults, "meta_attributes", &with, meta, NULL, FALSE,
                        NULL);
    }
    value = value != NULL ? value : g_hash_table_lookup(meta, "timeout");
    if (value != NULL) {
        put_int(o, action, crm_parse_interval_spec(value));
    }
    g_hash_table_destroy(meta);
}

static struct json_object *timeouts(struct cib *c, const pe_resource_t *r)
{
    static const char *const actions[] = {"start", "stop", "migrate_to", "migrate_from"};
    struct json_object *o = json_object_new_object();

    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        put_timeout(c, r, actions[i], o);
    }
    return o;
}

/* ---- resources ---- */

static void put_single(struct cib *c, pe_resource_t *r, const char *group, const char *clone,
                       struct json_object *list)
{
    struct json_object *o = json_object_new_object();

    cib_put(o, "id", xml_id(r));
    cib_put(o, "class", r->variant == pe_container ? "bundle" : cib_attribute(r->xml, "class"));
    cib_put(o, "provider", cib_attribute(r->xml, "provider"));
    cib_put(o, "type", cib_attribute(r->xml, "type"));
    cib_put(o, "group", group);
    cib_put(o, "clone", clone);
    put_bool(o, "managed", (r->flags & pe_rsc_managed) != 0);
    put_json(o, "parameters", cib_pairs(pe_rsc_params(r, NULL, c->set)));
    put_json(o, "meta", cib_pairs(r->meta));
    put_json(o, "utilization", cib_pairs(r->utilization));
    put_json(o, "timeouts", timeouts(c, r));
    append_json(list, o);
}

/* Of a clone's instances the first has all that the others have. */
static void put(struct cib *c, pe_resource_t *r, const char *group, const char *clone,
                struct json_object *list)
{
    const char *id = xml_id(r);

    if ((r->flags & pe_rsc_orphan) != 0 || id == NULL || g_hash_table_contains(c->by_id, id)) {
        return;
    }
    (void)g_hash_table_insert(c->by_id, (gpointer)(uintptr_t)id, r);
    if (r->variant == pe_native || r->variant == pe_container) { /* the latter, a bundle, has no type */
        put_single(c, r, group, clone, list);
        return;
    }
    group = r->variant == pe_group ? id : group;
    clone = r->variant == pe_group ? clone : id;
    for (GList *i = r->children; i != NULL; i = r->variant == pe_group ? i->next : NULL) {
        put(c, i->data, group, clone, list);
    }
}

void cib_resources(struct cib *c)
{
    struct json_object *list = json_object_new_array();

    for (GList *i = c->set->resources; i != NULL; i = i->next) {
        put(c, i->data, NULL, NULL, list);
    }
    put_json(c->facts, "resources", list);
}

/* ---- what an ID means ---- */

static bool has(struct json_object *list, const char *id)
{
    for (size_t i = 0; i < json_object_array_length(list); i++) {
        if (strcmp(text_at(list, i), id) == 0) {
            return true;
        }
    }
    return false;
}

static void add_single(const pe_resource_t *r, struct json_object *list)
{
    if (r->variant == pe_native || r->variant == pe_container) {
        if (!has(list, xml_id(r))) {
            append_text(list, xml_id(r));
        }
        return;
    }
    for (GList *i = r->children; i != NULL; i = r->variant == pe_group ? i->next : NULL) {
        add_single(i->data, list);
    }
}

void cib_members(struct cib *c, const char *id, struct json_object *list)
{
    const pe_resource_t *r = id != NULL ? g_hash_table_lookup(c->by_id, id) : NULL;
    const pe_tag_t *tag = NULL;

    if (r != NULL) {
        add_single(r, list);
    } else if (id != NULL) {
        tag = c->set->template_rsc_sets != NULL ? g_hash_table_lookup(c->set->template_rsc_sets, id) : NULL;
        tag = tag == NULL && c->set->tags != NULL ? g_hash_table_lookup(c->set->tags, id) : tag;
    }
    for (GList *i = tag != NULL ? tag->refs : NULL; i != NULL; i = i->next) {
        r = g_hash_table_lookup(c->by_id, i->data);
        if (r != NULL) {
            add_single(r, list);
        }
    }
}
