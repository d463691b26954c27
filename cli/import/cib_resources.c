/*
 * cib_resources.c - reads a CIB's nodes and resources, including the values inherited from templates,
 * groups and defaults.
 */
#include "cib.h"

#include <string.h>

static bool is_element(const xmlNode *n, const char *name)
{
    return xmlStrEqual(n->name, (const xmlChar *)name);
}

static bool is_primitive_or_bundle(const xmlNode *n)
{
    return is_element(n, "primitive") || is_element(n, "bundle");
}

/* "master" is the old name of a promotable clone. */
static bool is_group_or_clone(const xmlNode *n)
{
    return is_element(n, "group") || is_element(n, "clone") || is_element(n, "master");
}

static xmlNode *find_by_id(struct cib *c, const char *id)
{
    return id != NULL ? g_hash_table_lookup(c->by_id, id) : NULL;
}

/* ---- resources ---- */

struct resource {
    xmlNode *own, *template; /* the resource's own element, and its <template> or NULL */
    pe_rsc_eval_data_t agent;
};

/* Returns the merged name/value pairs of a resource's elements called `set_tag`, such as <meta_attributes>.
 * In order of precedence: the resource, its template, its group, its clone, the defaults. */
static struct json_object *inherited_attributes(struct cib *c, struct resource *r, const char *set_tag)
{
    pe_rule_eval_data_t with = {.rsc_data = &r->agent};
    GHashTable *table = cib_table();
    struct json_object *pairs;

    cib_read_attribute_sets(c, r->own, set_tag, &with, table);
    cib_read_attribute_sets(c, r->template, set_tag, &with, table);
    for (xmlNode *n = r->own->parent; is_group_or_clone(n); n = n->parent) {
        cib_read_attribute_sets(c, n, set_tag, &with, table);
    }
    cib_read_attribute_sets(c, cib_child(c->configuration, "rsc_defaults"), set_tag, &with, table);
    pairs = cib_hash_table_to_json(table);
    g_hash_table_destroy(table);
    return pairs;
}

static xmlNode *find_op_element_for_action(struct cib *c, const xmlNode *resource, const char *action)
{
    xmlNode *all = cib_child(resource, "operations");
    xmlNode *op = all != NULL ? cib_child(expand_idref(all, c->root), "op") : NULL;

    while (op != NULL && g_strcmp0(cib_attribute(op, "name"), action) != 0) {
        op = cib_next_sibling_of_same_name(op);
    }
    return op;
}

static void put_operation_timeout(struct cib *c, struct resource *r, const char *action,
                                  struct json_object *timeouts)
{
    pe_op_eval_data_t data = {.op_name = action};
    pe_rule_eval_data_t with = {.rsc_data = &r->agent, .op_data = &data};
    GHashTable *meta = cib_table();
    xmlNode *op = find_op_element_for_action(c, r->own, action);
    const char *value;

    op = op != NULL ? op : find_op_element_for_action(c, r->template, action);
    cib_read_attribute_sets(c, op, "meta_attributes", &with, meta);
    cib_read_attribute_sets(c, cib_child(c->configuration, "op_defaults"), "meta_attributes", &with, meta);
    value = cib_attribute(op, "timeout");
    value = value != NULL ? value : g_hash_table_lookup(meta, "timeout");
    if (value != NULL) {
        put_int(timeouts, action, cib_interval_ms(value));
    }
    g_hash_table_destroy(meta);
}

static struct json_object *operation_timeouts(struct cib *c, struct resource *r)
{
    static const char *const actions[] = {"start", "stop", "migrate_to", "migrate_from"};
    struct json_object *o = json_object_new_object();

    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        put_operation_timeout(c, r, actions[i], o);
    }
    return o;
}

static bool is_resource_managed_by_pacemaker(struct cib *c, struct json_object *meta_attributes)
{
    const char *managed = get_text(meta_attributes, "is-managed");

    return (managed == NULL || strcmp(managed, "default") == 0 || crm_is_true(managed)) &&
           !crm_is_true(get_text(meta_attributes, "maintenance")) &&
           !crm_is_true(get_text(get_json(c->facts, "properties"), "maintenance-mode"));
}

static void add_primitive_or_bundle_to_output(struct cib *c, xmlNode *n)
{
    struct resource r = {.own = n, .template = find_by_id(c, cib_attribute(n, "template"))};
    const xmlNode *agent = r.template != NULL ? r.template : n;
    struct json_object *o = json_object_new_object();

    r.agent.standard = is_element(n, "bundle") ? "bundle" : cib_attribute(agent, "class");
    r.agent.provider = cib_attribute(agent, "provider");
    r.agent.agent = cib_attribute(agent, "type");
    cib_put_text_if_set(o, "id", cib_attribute(n, "id"));
    cib_put_text_if_set(o, "class", r.agent.standard);
    cib_put_text_if_set(o, "provider", r.agent.provider);
    cib_put_text_if_set(o, "type", r.agent.agent);
    for (const xmlNode *up = n->parent; is_group_or_clone(up); up = up->parent) {
        cib_put_text_if_set(o, is_element(up, "group") ? "group" : "clone", cib_attribute(up, "id"));
    }
    put_json(o, "parameters", inherited_attributes(c, &r, "instance_attributes"));
    put_json(o, "meta", inherited_attributes(c, &r, "meta_attributes"));
    put_bool(o, "managed", is_resource_managed_by_pacemaker(c, get_json(o, "meta")));
    put_json(o, "timeouts", operation_timeouts(c, &r));
    append_json(get_json(c->facts, "resources"), o);
}

/* Indexes an element by its ID. Returns false if the ID is missing or already in use. */
static bool index_by_id(struct cib *c, xmlNode *n)
{
    const char *id = cib_attribute(n, "id");

    return id != NULL && find_by_id(c, id) == NULL &&
           g_hash_table_insert(c->by_id, (gpointer)(uintptr_t)id, n);
}

static void add_child_resources(struct cib *c, xmlNode *parent)
{
    for (xmlNode *n = xmlFirstElementChild(parent); n != NULL; n = xmlNextElementSibling(n)) {
        if (is_primitive_or_bundle(n) && index_by_id(c, n)) {
            add_primitive_or_bundle_to_output(c, n);
        } else if (is_group_or_clone(n) && index_by_id(c, n)) {
            add_child_resources(c, n);
        }
    }
}

void cib_read_resources(struct cib *c)
{
    xmlNode *all = cib_child(c->configuration, "resources");

    for (xmlNode *n = cib_child(all, "template"); n != NULL; n = cib_next_sibling_of_same_name(n)) {
        (void)index_by_id(c, n);
    }
    put_json(c->facts, "resources", json_object_new_array());
    add_child_resources(c, all);
    for (xmlNode *n = cib_child(cib_child(c->configuration, "tags"), "tag"); n != NULL;
         n = cib_next_sibling_of_same_name(n)) {
        (void)index_by_id(c, n);
    }
}

/* ---- nodes ---- */

static void set_attribute(struct cib_node *node, const char *key, const char *value)
{
    if (value != NULL) {
        (void)g_hash_table_replace(node->attributes, strdup(key), strdup(value));
    }
}

static int compare_nodes_by_name(gconstpointer a, gconstpointer b)
{
    return strverscmp(((const struct cib_node *)a)->name, ((const struct cib_node *)b)->name);
}

/* Returns the node with this name, adding it if it is new. `kind` ("cluster", "remote" or "container") is
 * stored in Pacemaker's built-in node attribute "#kind". */
static struct cib_node *find_or_add_node(struct cib *c, const char *name, const char *kind)
{
    struct cib_node wanted = {.name = name}, *node;
    GList *known = g_list_find_custom(c->nodes, &wanted, compare_nodes_by_name);

    if (known != NULL) {
        node = known->data;
    } else {
        node = g_new(struct cib_node, 1);
        *node = (struct cib_node){name, cib_table()};
        c->nodes = g_list_insert_sorted(c->nodes, node, compare_nodes_by_name);
    }
    set_attribute(node, "#uname", name);
    set_attribute(node, "#kind", kind);
    set_attribute(node, "#cluster-name", get_text(c->facts, "name"));
    return node;
}

/* Adds the node of a <node> element, with its attributes. Transient attributes from the CIB's status
 * section override permanent ones. */
static void add_configured_node(struct cib *c, const xmlNode *n)
{
    const char *id = cib_attribute(n, "id"), *name = cib_attribute(n, "uname"), *site;
    struct cib_node *node;

    if (id == NULL) {
        return;
    }
    node = find_or_add_node(c, name != NULL ? name : id,
                            g_strcmp0(cib_attribute(n, "type"), "remote") == 0 ? "remote" : "cluster");
    set_attribute(node, "#id", id);
    for (xmlNode *s = cib_child(cib_child(c->root, "status"), "node_state"); s != NULL;
         s = cib_next_sibling_of_same_name(s)) {
        if (g_strcmp0(cib_attribute(s, "id"), id) == 0) {
            cib_read_attribute_sets(c, cib_child(s, "transient_attributes"), "instance_attributes", NULL,
                                    node->attributes);
        }
    }
    cib_read_attribute_sets(c, n, "instance_attributes", NULL, node->attributes);
    site = g_hash_table_lookup(node->attributes, "site-name");
    set_attribute(node, "#site-name", site != NULL ? site : get_text(c->facts, "name"));
}

/* Adds the node that a resource defines, if any: a remote node for a pacemaker:remote resource, or a guest
 * node for a resource with the meta attribute remote-node. */
static void add_remote_or_guest_node(struct cib *c, struct json_object *resource)
{
    const char *guest = get_text(get_json(resource, "meta"), "remote-node");

    if (guest != NULL) {
        set_attribute(find_or_add_node(c, guest, "container"), "#guest", get_text(resource, "id"));
    } else if (g_strcmp0(get_text(resource, "provider"), "pacemaker") == 0 &&
               g_strcmp0(get_text(resource, "type"), "remote") == 0) {
        (void)find_or_add_node(c, get_text(resource, "id"), "remote");
    }
}

void cib_read_nodes(struct cib *c)
{
    struct json_object *list = json_object_new_array(), *resources = get_json(c->facts, "resources");

    for (xmlNode *n = cib_child(cib_child(c->configuration, "nodes"), "node"); n != NULL;
         n = cib_next_sibling_of_same_name(n)) {
        add_configured_node(c, n);
    }
    for (size_t i = 0; i < list_length(resources); i++) {
        add_remote_or_guest_node(c, json_object_array_get_idx(resources, i));
    }
    for (GList *i = c->nodes; i != NULL; i = i->next) {
        const struct cib_node *n = i->data;
        struct json_object *o = json_object_new_object();

        cib_put_text_if_set(o, "name", n->name);
        if (g_strcmp0(g_hash_table_lookup(n->attributes, "#kind"), "cluster") != 0) {
            put_bool(o, "remote", true);
            cib_put_text_if_set(o, "guest", g_hash_table_lookup(n->attributes, "#guest"));
        }
        if (crm_is_true(g_hash_table_lookup(n->attributes, "standby"))) {
            put_bool(o, "standby", true);
        }
        append_json(list, o);
    }
    put_json(c->facts, "nodes", list);
}

/* ---- resolving resource IDs ---- */

static bool list_has_id(struct json_object *list, const char *id)
{
    for (size_t i = 0; i < json_object_array_length(list); i++) {
        if (strcmp(text_at(list, i), id) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds the primitives and bundles at or below an element. If `template` is not NULL, adds only those that
 * use that template. */
static void collect_primitive_and_bundle_ids(xmlNode *n, const char *template, struct json_object *list)
{
    const char *id = cib_attribute(n, "id");

    if (is_group_or_clone(n) || is_element(n, "resources")) {
        for (xmlNode *child = xmlFirstElementChild(n); child != NULL; child = xmlNextElementSibling(child)) {
            collect_primitive_and_bundle_ids(child, template, list);
        }
    } else if (is_primitive_or_bundle(n) && id != NULL && !list_has_id(list, id) &&
               (template == NULL || g_strcmp0(cib_attribute(n, "template"), template) == 0)) {
        append_text(list, id);
    }
}

void cib_collect_member_resources(struct cib *c, const char *id, struct json_object *list)
{
    xmlNode *n = find_by_id(c, id);

    if (n == NULL) {
        return;
    }
    if (is_element(n, "template")) {
        collect_primitive_and_bundle_ids(n->parent, id, list);
        return;
    }
    collect_primitive_and_bundle_ids(n, NULL, list);
    for (xmlNode *ref = cib_child(n, "obj_ref"); ref != NULL; ref = cib_next_sibling_of_same_name(ref)) {
        xmlNode *tagged = find_by_id(c, cib_attribute(ref, "id"));

        if (tagged != NULL) {
            collect_primitive_and_bundle_ids(tagged, NULL, list);
        }
    }
}
