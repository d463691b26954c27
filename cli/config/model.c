#include "config/model.h"
#include "config/network.h"
#include "config/site.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libxml/c14n.h>
#include <libxml/tree.h>

#include "domain/domain.h"
#include "domain/firmware.h"
#include "domain/xml_read.h"
#include "client.h"
#include "common/json.h"
#include "common/ocf_agents.h"
#include "core/options.h"
#include "output/output.h"
#include "query.h"

#define X(text)       ((const xmlChar *)(text))
#define RULE_TEXT_MAX 65536 /* 256 VMs and 128 nodes, 64 bytes each */

void config_put(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add(o, key, value);
}

void config_put_text(struct json_object *o, const char *key, const char *value)
{
    config_put(o, key, json_object_new_string(value));
}

struct json_object *config_new(void)
{
    static const char *const parts[] = {"options", "volumes", "fences",   "vms",     "rules",
                                        "alerts",  "sites",   "replicas", "networks"};
    struct json_object *model = json_object_new_object();

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        config_put(model, parts[i], json_object_new_object());
    }
    return model;
}

static void append_names(char *out, size_t size, const char *before, struct json_object *names)
{
    for (size_t i = 0; i < out_length(names); i++) {
        size_t len = strlen(out);

        (void)snprintf(out + len, size - len, "%s%s", i ? " " : before,
                       json_object_get_string(json_object_array_get_idx(names, i)));
    }
}

static int by_text(const void *a, const void *b)
{
    return strcmp(json_object_get_string(*(struct json_object *const *)a),
                  json_object_get_string(*(struct json_object *const *)b));
}

void config_sort(struct json_object *names)
{
    json_object_array_sort(names, by_text);
    for (size_t i = out_length(names); i > 1; i--) {
        if (json_object_equal(json_object_array_get_idx(names, i - 1),
                              json_object_array_get_idx(names, i - 2))) {
            (void)json_object_array_del_idx(names, i - 1, 1);
        }
    }
}

/* A rule has no name: what it says is its name, whatever the order of what it names. */
bool config_put_rule(struct json_object *rules, struct json_object *rule)
{
    static const char *const lists[] = {"vms", "possible", "preferred"};
    char *name = malloc(RULE_TEXT_MAX);
    bool is_new;

    if (name == NULL) {
        abort();
    }
    (void)snprintf(name, RULE_TEXT_MAX, "%s", out_text(rule, "kind"));
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        config_sort(out_get(rule, lists[i]));
        append_names(name, RULE_TEXT_MAX,
                     i == 0   ? " "
                     : i == 1 ? ", possible on "
                              : ", preferably on ",
                     out_get(rule, lists[i]));
    }
    is_new = out_get(rules, name) == NULL;
    if (is_new) {
        config_put(rules, name, rule);
    } else {
        json_object_put(rule);
    }
    free(name);
    return is_new;
}

/* ---- from the cluster ---- */

/* 0 and *list, the answer's member (key NULL: all of it), or a code with the error printed. */
static int ask(struct cli *c, const char *command, struct json_object *args, const char *key,
               struct json_object **list)
{
    struct json_object *result;
    int rc = query_get(c, command, args, &result, "read the cluster's configuration");

    *list = json_object_get(key ? out_get(result, key) : result);
    json_object_put(result);
    return rc;
}

static int get_options(struct cli *c, struct json_object *model)
{
    struct json_object *list;
    int rc = ask(c, "option list", NULL, "options", &list);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i);

        if (strcmp(out_text(o, "value"), out_text(o, "default")) != 0) {
            config_put_text(out_get(model, "options"), out_text(o, "key"), out_text(o, "value"));
        }
    }
    json_object_put(list);
    return rc;
}

static int get_volumes(struct cli *c, struct json_object *model)
{
    struct json_object *list;
    int rc = ask(c, "volume list", NULL, "volumes", &list);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i), *v = json_object_new_object();

        config_put_text(v, "type", out_text(o, "type"));
        config_put_text(v, "source", out_text(o, "source"));
        if (!out_is_null(o, "secret")) {
            config_put_text(v, "secret", out_text(o, "secret"));
        }
        if (out_int(o, "limit") != 0) {
            config_put_text(v, "limit", out_text(o, "limit"));
        }
        if (out_length(out_get(o, "agents")) > 0) {
            config_put(v, "agents", json_object_get(out_get(o, "agents")));
        }
        config_put(out_get(model, "volumes"), out_text(o, "name"), v);
    }
    json_object_put(list);
    return rc;
}

static int get_fences(struct cli *c, struct json_object *model)
{
    struct json_object *args = json_object_new_object(), *list;
    int rc;

    config_put(args, "secrets", json_object_new_boolean(true));
    rc = ask(c, "fence list", args, "fences", &list);
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i), *f = json_object_new_object();

        config_put_text(f, "agent", out_text(o, "agent"));
        config_put_text(f, "level", out_text(o, "level"));
        config_put(f, "nodes", json_object_get(out_get(o, "nodes")));
        config_sort(out_get(f, "nodes"));
        config_put(f, "parameters", json_object_get(out_get(o, "parameters")));
        config_put(out_get(model, "fences"), out_text(o, "name"), f);
    }
    json_object_put(list);
    return rc;
}

static int get_rules(struct cli *c, struct json_object *model)
{
    static const char *const members[] = {"kind", "vms", "possible", "preferred", "id"};
    struct json_object *list;
    int rc = ask(c, "rule list", NULL, "rules", &list);

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i), *r = json_object_new_object();

        for (size_t m = 0; m < sizeof members / sizeof members[0]; m++) {
            config_put(r, members[m], json_object_get(out_get(o, members[m])));
        }
        (void)config_put_rule(out_get(model, "rules"), r);
    }
    json_object_put(list);
    return rc;
}

/* One of an older daemon is null. */
static int get_witness(struct cli *c, struct json_object *model)
{
    struct json_object *result = NULL, *w;
    struct err err = ERR_INIT;
    int rc = client_call(c, "quorum", NULL, &result, &err);

    if (rc != 0) {
        return cli_fail(c, &err, "cannot read the cluster's configuration");
    }
    w = out_get(result, "witness");
    if (w != NULL && strcmp(out_text(w, "state"), "removing") != 0) {
        config_put_text(model, "witness", out_text(w, out_is_null(w, "volume") ? "device" : "volume"));
    }
    json_object_put(result);
    return 0;
}

/* A daemon that knows no alerts yet has none. */
static int get_alerts(struct cli *c, struct json_object *model)
{
    static const char *const members[] = {"mail", "program", "recipient"};
    struct json_object *args = json_object_new_object(), *result = NULL, *list;
    struct err err = ERR_INIT;
    int rc;

    config_put(args, "secrets", json_object_new_boolean(true));
    rc = client_call(c, "alert list", args, &result, &err);
    if (rc != 0 && rc != RC_USAGE) {
        return cli_fail(c, &err, "cannot read the cluster's configuration");
    }
    list = out_get(result, "alerts");
    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *o = json_object_array_get_idx(list, i), *al = json_object_new_object();

        for (size_t m = 0; m < sizeof members / sizeof members[0]; m++) {
            if (!out_is_null(o, members[m])) {
                config_put_text(al, members[m], out_text(o, members[m]));
            }
        }
        config_put(al, "kinds", json_object_get(out_get(o, "kinds")));
        config_sort(out_get(al, "kinds"));
        config_put(al, "parameters", json_object_get(out_get(o, "parameters")));
        config_put(out_get(model, "alerts"), out_text(o, "name"), al);
    }
    json_object_put(result);
    return 0;
}

/* The settings that differ from their default. */
static struct json_object *changed_settings(struct json_object *all)
{
    struct json_object *changed = json_object_new_object();
    struct vm_settings dflt;
    char text[OPTION_TEXT_SIZE];
    unsigned n;
    const struct option_row *rows = vm_setting_rows(&n);

    vm_settings_init(&dflt);
    for (unsigned i = 0; i < n; i++) {
        option_text(&rows[i], &dflt, text, sizeof text);
        if (out_get(all, rows[i].key) != NULL && strcmp(out_text(all, rows[i].key), text) != 0) {
            config_put_text(changed, rows[i].key, out_text(all, rows[i].key));
        }
    }
    return changed;
}

static int get_vm(struct cli *c, struct json_object *model, const char *name, struct json_object *states)
{
    struct json_object *args = client_args("vm", name, NULL), *vm, *o;
    int rc;

    config_put(args, "xml", json_object_new_boolean(true));
    rc = ask(c, "vm show", args, NULL, &vm);
    if (rc != 0) {
        return rc;
    }
    o = json_object_new_object();
    config_put_text(o, "wanted", out_text(vm, "wanted"));
    config_put(o, "settings", changed_settings(out_get(vm, "settings")));
    config_put_text(o, "xml", json_object_get_string(out_get(vm, "xml")));
    config_put(out_get(model, "vms"), name, o);
    if (states != NULL) {
        config_put_text(states, name, out_text(vm, "state"));
    }
    json_object_put(vm);
    return 0;
}

static int get_vms(struct cli *c, struct json_object *model, struct json_object *states)
{
    struct json_object *list;
    int rc = ask(c, "vm list", NULL, "vms", &list);

    for (size_t i = 0; rc == 0 && i < out_length(list); i++) {
        rc = get_vm(c, model, out_text(json_object_array_get_idx(list, i), "name"), states);
    }
    json_object_put(list);
    return rc;
}

int config_from_cluster(struct cli *c, struct json_object *states, struct json_object **model)
{
    struct json_object *m = config_new();
    int rc = get_options(c, m);

    rc = rc != 0 ? rc : get_volumes(c, m);
    rc = rc != 0 ? rc : get_witness(c, m);
    rc = rc != 0 ? rc : get_fences(c, m);
    rc = rc != 0 ? rc : get_vms(c, m, states);
    rc = rc != 0 ? rc : get_rules(c, m);
    rc = rc != 0 ? rc : get_alerts(c, m);
    rc = rc != 0 ? rc : config_get_sites(c, m);
    rc = rc != 0 ? rc : config_get_networks(c, m);
    if (rc != 0) {
        json_object_put(m);
        m = NULL;
    }
    *model = m;
    return rc;
}

/* ---- to XML ---- */

static xmlNode *add(xmlNode *parent, const char *element, const char *name, const char *value)
{
    xmlNode *n = xmlNewChild(parent, NULL, X(element), NULL);

    if (n == NULL) {
        abort();
    }
    if (name != NULL) {
        (void)xmlNewProp(n, X("name"), X(name));
    }
    if (value != NULL) {
        (void)xmlNewProp(n, X("value"), X(value));
    }
    return n;
}

static void add_pairs(xmlNode *parent, const char *element, struct json_object *pairs)
{
    JSON_EACH(pairs, it)
    {
        (void)add(parent, element, json_object_iter_peek_name(&it),
                  json_object_get_string(json_object_iter_peek_value(&it)));
    }
}

/* A name and behind it its parameters, and so on. */
static void add_agents(xmlNode *volume, struct json_object *words)
{
    xmlNode *agent = NULL;

    for (size_t i = 0; i < out_length(words); i++) {
        const char *word = json_object_get_string(json_object_array_get_idx(words, i));
        const char *value = strchr(word, '=');
        char key[128];

        if (ocf_agents_is_name(word) || agent == NULL) {
            agent = add(volume, "agent", word, NULL);
            continue;
        }
        (void)snprintf(key, sizeof key, "%.*s", (int)strcspn(word, "="), word);
        (void)add(agent, "parameter", key, value != NULL ? value + 1 : "");
    }
}

static void add_volumes(xmlNode *root, struct json_object *volumes)
{
    xmlNode *list = add(root, "volumes", NULL, NULL);

    JSON_EACH(volumes, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add(list, "volume", json_object_iter_peek_name(&it), NULL);

        (void)xmlNewProp(n, X("type"), X(out_text(o, "type")));
        (void)xmlNewProp(n, X("source"), X(out_text(o, "source")));
        if (!out_is_null(o, "secret")) {
            (void)xmlNewProp(n, X("secret"), X(out_text(o, "secret")));
        }
        if (!out_is_null(o, "limit")) {
            (void)xmlNewProp(n, X("limit"), X(out_text(o, "limit")));
        }
        add_agents(n, out_get(o, "agents"));
    }
}

static void add_fences(xmlNode *root, struct json_object *fences)
{
    xmlNode *list = add(root, "fences", NULL, NULL);

    JSON_EACH(fences, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it), *nodes = out_get(o, "nodes");
        xmlNode *n = add(list, "fence", json_object_iter_peek_name(&it), NULL);

        (void)xmlNewProp(n, X("agent"), X(out_text(o, "agent")));
        (void)xmlNewProp(n, X("level"), X(out_text(o, "level")));
        for (size_t i = 0; i < out_length(nodes); i++) {
            (void)add(n, "node", json_object_get_string(json_object_array_get_idx(nodes, i)), NULL);
        }
        add_pairs(n, "parameter", out_get(o, "parameters"));
    }
}

/* White space between elements goes, so that the whole document can be indented anew. */
static void strip_blanks(xmlNode *n)
{
    xmlNode *child = n->children, *next;

    for (; child != NULL; child = next) {
        next = child->next;
        if (xmlIsBlankNode(child) && (child->prev != NULL || child->next != NULL)) {
            xmlUnlinkNode(child);
            xmlFreeNode(child);
        } else if (child->type == XML_ELEMENT_NODE) {
            strip_blanks(child);
        }
    }
}

static xmlDoc *read_domain(const char *text)
{
    xmlDoc *doc = xml_read(text, strlen(text), "domain XML", NULL);

    if (doc != NULL) {
        strip_blanks(xmlDocGetRootElement(doc));
    }
    return doc;
}

static void add_vms(xmlNode *root, struct json_object *vms)
{
    xmlNode *list = add(root, "vms", NULL, NULL);

    JSON_EACH(vms, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add(list, "vm", json_object_iter_peek_name(&it), NULL);
        xmlDoc *domain = read_domain(json_object_get_string(out_get(o, "xml")));

        (void)xmlNewProp(n, X("wanted"), X(out_text(o, "wanted")));
        add_pairs(n, "setting", out_get(o, "settings"));
        if (domain != NULL) {
            (void)xmlAddChild(n, xmlDocCopyNode(xmlDocGetRootElement(domain), root->doc, 1));
            xmlFreeDoc(domain);
        }
    }
}

static void add_names(xmlNode *parent, const char *element, struct json_object *names)
{
    for (size_t i = 0; i < out_length(names); i++) {
        (void)add(parent, element, json_object_get_string(json_object_array_get_idx(names, i)), NULL);
    }
}

static void add_rules(xmlNode *root, struct json_object *rules)
{
    xmlNode *list = add(root, "rules", NULL, NULL);

    JSON_EACH(rules, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add(list, "rule", NULL, NULL);

        (void)xmlNewProp(n, X("kind"), X(out_text(o, "kind")));
        add_names(n, "vm", out_get(o, "vms"));
        add_names(n, "possible", out_get(o, "possible"));
        add_names(n, "preferred", out_get(o, "preferred"));
    }
}

static void add_origin(xmlNode *root, struct json_object *origin)
{
    xmlNode *n = add(root, "origin", NULL, NULL);

    (void)xmlNewProp(n, X("manager"), X(out_text(origin, "manager")));
    add_names(n, "node", out_get(origin, "nodes"));
    add_names(n, "resource", out_get(origin, "resources"));
}

/* Older versions know no such list, so an empty one is left out. */
static void add_alerts(xmlNode *root, struct json_object *alerts)
{
    static const char *const members[] = {"mail", "program", "recipient"};
    xmlNode *list = json_object_object_length(alerts) > 0 ? add(root, "alerts", NULL, NULL) : NULL;

    JSON_EACH(alerts, it)
    {
        struct json_object *o = json_object_iter_peek_value(&it);
        xmlNode *n = add(list, "alert", json_object_iter_peek_name(&it), NULL);

        for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
            if (!out_is_null(o, members[i])) {
                (void)xmlNewProp(n, X(members[i]), X(out_text(o, members[i])));
            }
        }
        add_names(n, "kind", out_get(o, "kinds"));
        add_pairs(n, "parameter", out_get(o, "parameters"));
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
        add_origin(root, out_get(model, "origin"));
    }
    add_pairs(add(root, "options", NULL, NULL), "option", out_get(model, "options"));
    add_volumes(root, out_get(model, "volumes"));
    if (out_get(model, "witness") != NULL) {
        const char *place = out_text(model, "witness");

        (void)xmlNewProp(add(root, "witness", NULL, NULL), X(place[0] == '/' ? "device" : "volume"),
                         X(place));
    }
    add_fences(root, out_get(model, "fences"));
    add_vms(root, out_get(model, "vms"));
    add_rules(root, out_get(model, "rules"));
    add_alerts(root, out_get(model, "alerts"));
    config_add_sites(root, model);
    config_add_networks(root, model);
    xmlDocDumpFormatMemoryEnc(doc, &mem, &size, "UTF-8", 1);
    text = mem ? strdup((const char *)mem) : NULL;
    xmlFree(mem);
    xmlFreeDoc(doc);
    if (text == NULL) {
        abort();
    }
    return text;
}

/* ---- comparing domains ---- */

static xmlNode *find_uuid(xmlDoc *doc)
{
    for (xmlNode *n = xmlDocGetRootElement(doc)->children; n != NULL; n = n->next) {
        if (n->type == XML_ELEMENT_NODE && xmlStrEqual(n->name, X("uuid"))) {
            return n;
        }
    }
    return NULL;
}

static void drop_uuid(xmlDoc *doc)
{
    xmlNode *n = find_uuid(doc);

    if (n != NULL) {
        xmlUnlinkNode(n);
        xmlFreeNode(n);
    }
}

/* The cluster keeps a uuid as domain_uuid() writes it; an empty one is none. */
static void tidy_uuid(xmlDoc *doc)
{
    xmlNode *n = find_uuid(doc);
    xmlChar *text = n ? xmlNodeGetContent(n) : NULL;
    char uuid[40];

    if (text != NULL && domain_uuid((const char *)text, uuid)) {
        xmlNodeSetContent(n, X(uuid));
    } else {
        drop_uuid(doc);
    }
    xmlFree(text);
}

static xmlNode *next_card(xmlNode *n)
{
    while (n != NULL && (n->type != XML_ELEMENT_NODE || !xmlStrEqual(n->name, X("interface")))) {
        n = n->next;
    }
    return n;
}

/* Where only one of two cards has a MAC address, the cluster has drawn it. */
static void drop_drawn_macs(xmlDoc *x, xmlDoc *y)
{
    xmlNode *dx = xml_child(xmlDocGetRootElement(x), "devices", true),
            *dy = xml_child(xmlDocGetRootElement(y), "devices", true);
    xmlNode *a = next_card(dx ? dx->children : NULL), *b = next_card(dy ? dy->children : NULL);

    for (; a != NULL && b != NULL; a = next_card(a->next), b = next_card(b->next)) {
        xmlNode *mac_a = xml_child(a, "mac", true), *mac_b = xml_child(b, "mac", true);
        bool named_a = mac_a != NULL && xmlHasProp(mac_a, X("address")) != NULL,
             named_b = mac_b != NULL && xmlHasProp(mac_b, X("address")) != NULL;

        if (named_a != named_b) {
            xmlUnlinkNode(mac_a);
            xmlFreeNode(mac_a);
            xmlUnlinkNode(mac_b);
            xmlFreeNode(mac_b);
        }
    }
}

bool config_same_domain(const char *a, const char *b)
{
    xmlDoc *x = read_domain(a), *y = read_domain(b);
    xmlChar *text_x = NULL, *text_y = NULL;
    bool same = false;

    if (x != NULL && y != NULL) {
        tidy_uuid(x);
        tidy_uuid(y);
        if (find_uuid(x) == NULL || find_uuid(y) == NULL) {
            drop_uuid(x);
            drop_uuid(y);
        }
        drop_drawn_macs(x, y);
        firmware_strip(x);
        firmware_strip(y);
        same = xmlC14NDocDumpMemory(x, NULL, XML_C14N_1_0, NULL, 1, &text_x) >= 0 &&
               xmlC14NDocDumpMemory(y, NULL, XML_C14N_1_0, NULL, 1, &text_y) >= 0 &&
               xmlStrEqual(text_x, text_y);
    }
    xmlFree(text_x);
    xmlFree(text_y);
    xmlFreeDoc(x);
    xmlFreeDoc(y);
    return same;
}
