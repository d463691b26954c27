/*
 * cib_constraints.c - reads a CIB's constraints (location, colocation, order, ticket), fencing levels and
 * alerts.
 */
#include "cib.h"

#include <stdlib.h>
#include <string.h>

#define SCORE_INFINITY 1000000

static struct json_object *list_member_resources(struct cib *c, const char *resource_or_group_id)
{
    struct json_object *list = json_object_new_array();

    cib_collect_member_resources(c, resource_or_group_id, list);
    return list;
}

static void append_to_output_section(struct cib *c, const char *section_name, struct json_object *o)
{
    append_json(json_object_object_get(c->facts, section_name), o);
}

static bool is_false(const char *value)
{
    int is = 1;

    return value != NULL && crm_str_to_boolean(value, &is) > 0 && !is;
}

/* ---- locations ---- */

static void add_to_node_score(struct json_object *scores, const char *node, int score)
{
    struct json_object *old = json_object_object_get(scores, node);
    int before = old != NULL ? json_object_get_int(old) : 0;
    long sum = (long)before + score;

    if (before <= -SCORE_INFINITY || score <= -SCORE_INFINITY) {
        sum = -SCORE_INFINITY;
    } else if (before >= SCORE_INFINITY || score >= SCORE_INFINITY || sum > SCORE_INFINITY) {
        sum = SCORE_INFINITY;
    }
    put_json(scores, node, json_object_new_int((int)sum));
}

/* Returns the text with %0 to %9 replaced by the submatches of `match`, which may be NULL. Free the result
 * with g_free(). */
static char *expand_regex_submatches(const char *text, const struct cib_match *match)
{
    GString *out = g_string_new("");

    for (; *text != '\0'; text++) {
        if (match != NULL && text[0] == '%' && g_ascii_isdigit(text[1])) {
            const regmatch_t *part = &match->part[*++text - '0'];

            (void)g_string_append_len(out, match->id + MAX(part->rm_so, 0), part->rm_eo - part->rm_so);
        } else {
            (void)g_string_append_c(out, *text);
        }
    }
    return g_string_free(out, FALSE);
}

/* Adds a score to each node that matches the rule: the rule's own score, or the value of the node's
 * score-attribute. */
static void score_nodes_matching_rule(struct cib *c, xmlNode *rule, struct cib_match *pattern_match,
                                      struct json_object *scores)
{
    const char *score = cib_attribute(rule, "score"), *attribute = cib_attribute(rule, "score-attribute");
    char *expanded = attribute != NULL ? expand_regex_submatches(attribute, pattern_match) : NULL;

    for (GList *i = c->nodes; i != NULL; i = i->next) {
        const struct cib_node *n = i->data;
        const char *value = score;

        if (!cib_rule_passes(c, rule, n->attributes, pattern_match)) {
            continue;
        }
        if (value == NULL && expanded != NULL) {
            value = g_hash_table_lookup(n->attributes, expanded);
            value = value != NULL ? value : "-INFINITY";
        }
        add_to_node_score(scores, n->name, value != NULL ? char2score(value) : 0);
    }
    g_free(expanded);
}

static void add_location_constraint(struct cib *c, xmlNode *constraint, struct json_object *resources,
                                    const char *score_override, struct cib_match *pattern_match)
{
    struct json_object *o = json_object_new_object(), *scores = json_object_new_object();
    const char *node = cib_attribute(constraint, "node"), *role = cib_attribute(constraint, "role");

    score_override = score_override != NULL ? score_override : cib_attribute(constraint, "score");
    if (node != NULL && score_override != NULL) {
        add_to_node_score(scores, node, char2score(score_override));
    }
    for (xmlNode *i = node == NULL ? cib_child(constraint, "rule") : NULL; i != NULL;
         i = cib_next_sibling_of_same_name(i)) {
        xmlNode *rule = expand_idref(i, c->root);

        if (rule != NULL) {
            role = role != NULL ? role : cib_attribute(rule, "role");
            score_nodes_matching_rule(c, rule, pattern_match, scores);
        }
    }
    cib_put_text_if_set(o, "id", cib_attribute(constraint, "id"));
    cib_put_text_if_set(o, "role", role);
    cib_put_text_if_set(o, "discovery", cib_attribute(constraint, "resource-discovery"));
    put_json(o, "resources", resources);
    put_json(o, "scores", scores);
    append_to_output_section(c, "locations", o);
}

/* An rsc-pattern matches only top-level resources, not the members of groups and clones. */
static void read_pattern_location_constraint(struct cib *c, xmlNode *constraint,
                                             const char *resource_id_regex)
{
    bool invert = resource_id_regex[0] == '!';
    regex_t compiled;

    if (regcomp(&compiled, resource_id_regex + invert, REG_EXTENDED) != 0) {
        return;
    }
    for (xmlNode *r = xmlFirstElementChild(cib_child(c->configuration, "resources")); r != NULL;
         r = xmlNextElementSibling(r)) {
        struct cib_match re = {.id = g_strdup(cib_attribute(r, "id"))};

        if (re.id != NULL && !xmlStrEqual(r->name, (const xmlChar *)"template") &&
            (regexec(&compiled, re.id, CIB_MATCH_PARTS, re.part, 0) == 0) != invert) {
            add_location_constraint(c, constraint, list_member_resources(c, re.id), NULL,
                                    invert ? NULL : &re);
        }
        g_free(re.id);
    }
    regfree(&compiled);
}

static void read_location_constraint(struct cib *c, xmlNode *n)
{
    const char *resource = cib_attribute(n, "rsc"), *pattern = cib_attribute(n, "rsc-pattern");

    if (resource != NULL) {
        add_location_constraint(c, n, list_member_resources(c, resource), NULL, NULL);
    } else if (pattern != NULL) {
        read_pattern_location_constraint(c, n, pattern);
    }
    for (xmlNode *s = cib_child(n, "resource_set"); s != NULL; s = cib_next_sibling_of_same_name(s)) {
        xmlNode *set = expand_idref(s, c->root);
        struct json_object *all = json_object_new_array();

        for (xmlNode *r = cib_child(set, "resource_ref"); r != NULL; r = cib_next_sibling_of_same_name(r)) {
            cib_collect_member_resources(c, cib_attribute(r, "id"), all);
        }
        add_location_constraint(c, n, all, cib_attribute(set, "score"), NULL);
    }
}

/* ---- colocations, orders ---- */

static struct json_object *add_constraint_with_empty_sets(struct cib *c, const char *section_name,
                                                          const xmlNode *constraint)
{
    struct json_object *o = json_object_new_object();

    cib_put_text_if_set(o, "id", cib_attribute(constraint, "id"));
    put_json(o, "sets", json_object_new_array());
    append_to_output_section(c, section_name, o);
    return o;
}

static struct json_object *add_colocation_and_return_its_sets(struct cib *c, const xmlNode *constraint,
                                                              const char *score)
{
    struct json_object *o = add_constraint_with_empty_sets(c, "colocations", constraint);

    put_json(o, "score", json_object_new_int(score != NULL ? char2score(score) : 0));
    cib_put_text_if_set(o, "attribute", cib_attribute(constraint, "node-attribute"));
    return get_json(o, "sets");
}

/* Appends a resource set's members to `output_sets`: each as its own set if `one_set_per_member`, otherwise
 * all as one set. */
static void append_resource_set_members(struct cib *c, const xmlNode *set, bool one_set_per_member,
                                        struct json_object *output_sets)
{
    struct json_object *all = json_object_new_array();

    for (xmlNode *r = cib_child(set, "resource_ref"); r != NULL; r = cib_next_sibling_of_same_name(r)) {
        if (one_set_per_member) {
            append_json(output_sets, list_member_resources(c, cib_attribute(r, "id")));
        } else {
            cib_collect_member_resources(c, cib_attribute(r, "id"), all);
        }
    }
    if (one_set_per_member) {
        json_object_put(all);
    } else {
        append_json(output_sets, all);
    }
}

/* Reads a colocation constraint made of <resource_set> elements. A set's own score applies among its
 * members, and the constraint's `score` between consecutive sets. */
static void read_resource_set_colocations(struct cib *c, xmlNode *n, const char *score)
{
    xmlNode *before = NULL;

    for (xmlNode *s = cib_child(n, "resource_set"); s != NULL; s = cib_next_sibling_of_same_name(s)) {
        xmlNode *set = expand_idref(s, c->root);
        const char *own = cib_attribute(set, "score");

        if (!is_false(cib_attribute(set, "sequential"))) {
            append_resource_set_members(c, set, true,
                                        add_colocation_and_return_its_sets(c, n, own != NULL ? own : score));
        }
        if (before != NULL) {
            struct json_object *sets = add_colocation_and_return_its_sets(c, n, score);

            append_resource_set_members(c, before, false, sets);
            append_resource_set_members(c, set, false, sets);
        }
        before = set;
    }
}

static void read_colocation(struct cib *c, xmlNode *n)
{
    const char *score = cib_attribute(n, "score");
    struct json_object *sets;

    if (cib_attribute(n, "rsc") != NULL) {
        sets = add_colocation_and_return_its_sets(c, n, score);
        append_json(sets, list_member_resources(c, cib_attribute(n, "rsc")));
        append_json(sets, list_member_resources(c, cib_attribute(n, "with-rsc")));
    } else {
        read_resource_set_colocations(c, n, score != NULL ? score : "INFINITY");
    }
}

static bool is_start_action(const char *action)
{
    return action == NULL || strcmp(action, "start") == 0;
}

static void read_order_constraint(struct cib *c, xmlNode *n)
{
    struct json_object *o = add_constraint_with_empty_sets(c, "orders", n), *sets = get_json(o, "sets");
    const char *kind = cib_attribute(n, "kind"), *score = cib_attribute(n, "score");
    bool special = g_strcmp0(kind, "Serialize") == 0 || !is_start_action(cib_attribute(n, "first-action")) ||
                   !is_start_action(cib_attribute(n, "then-action"));

    if (cib_attribute(n, "first") != NULL) {
        append_json(sets, list_member_resources(c, cib_attribute(n, "first")));
        append_json(sets, list_member_resources(c, cib_attribute(n, "then")));
    }
    for (xmlNode *s = cib_child(n, "resource_set"); s != NULL; s = cib_next_sibling_of_same_name(s)) {
        xmlNode *set = expand_idref(s, c->root);

        append_resource_set_members(c, set, !is_false(cib_attribute(set, "sequential")), sets);
        special = special || !is_start_action(cib_attribute(set, "action")) ||
                  is_false(cib_attribute(set, "require-all"));
    }
    put_bool(o, "optional", kind != NULL ? strcmp(kind, "Optional") == 0 : g_strcmp0(score, "0") == 0);
    put_bool(o, "special", special);
}

static void read_ticket_constraint(struct cib *c, xmlNode *n)
{
    struct json_object *o = json_object_new_object(),
                       *all = list_member_resources(c, cib_attribute(n, "rsc"));

    for (xmlNode *s = cib_child(n, "resource_set"); s != NULL; s = cib_next_sibling_of_same_name(s)) {
        for (xmlNode *r = cib_child(s, "resource_ref"); r != NULL; r = cib_next_sibling_of_same_name(r)) {
            cib_collect_member_resources(c, cib_attribute(r, "id"), all);
        }
    }
    cib_put_text_if_set(o, "id", cib_attribute(n, "id"));
    cib_put_text_if_set(o, "ticket", cib_attribute(n, "ticket"));
    put_json(o, "resources", all);
    append_to_output_section(c, "tickets", o);
}

/* Whether the constraint is in effect now, according to its <lifetime> rules. */
static bool is_constraint_in_effect(struct cib *c, xmlNode *n)
{
    xmlNode *first = cib_child(cib_child(n, "lifetime"), "rule");

    for (xmlNode *rule = first; rule != NULL; rule = cib_next_sibling_of_same_name(rule)) {
        if (cib_rule_passes(c, rule, NULL, NULL)) {
            return true;
        }
    }
    return first == NULL;
}

void cib_read_constraints(struct cib *c)
{
    static const struct {
        const char *element, *part;
        void (*read)(struct cib *c, xmlNode *n);
    } kinds[] = {
        {"rsc_location", "locations", read_location_constraint},
        {"rsc_colocation", "colocations", read_colocation},
        {"rsc_order", "orders", read_order_constraint},
        {"rsc_ticket", "tickets", read_ticket_constraint},
    };
    xmlNode *all = cib_child(c->configuration, "constraints");

    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        put_json(c->facts, kinds[i].part, json_object_new_array());
        for (xmlNode *n = cib_child(all, kinds[i].element); n != NULL; n = cib_next_sibling_of_same_name(n)) {
            if (is_constraint_in_effect(c, n)) {
                kinds[i].read(c, n);
            }
        }
    }
}

/* ---- fencing levels ---- */

/* Whether a fencing level applies to the node. A level targets a node name, a name pattern or a node
 * attribute. */
static bool fencing_level_targets_node(const xmlNode *level, const struct cib_node *n)
{
    const char *name = cib_attribute(level, "target"), *pattern = cib_attribute(level, "target-pattern"),
               *attribute = cib_attribute(level, "target-attribute"),
               *value = cib_attribute(level, "target-value"), *has;
    regex_t compiled;
    bool fits;

    if (name != NULL) {
        return strcasecmp(name, n->name) == 0;
    }
    if (pattern != NULL) {
        if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
            return false;
        }
        fits = regexec(&compiled, n->name, 0, NULL, 0) == 0;
        regfree(&compiled);
        return fits;
    }
    has = attribute != NULL ? g_hash_table_lookup(n->attributes, attribute) : NULL;
    return has != NULL && value != NULL && strcmp(has, value) == 0;
}

static bool fencing_levels_share_target(const xmlNode *a, const xmlNode *b)
{
    static const char *const keys[] = {"target-pattern", "target-attribute", "target-value"};
    bool same = true;

    if (cib_attribute(a, "target") != NULL || cib_attribute(b, "target") != NULL) {
        return cib_attribute(a, "target") != NULL &&
               cib_attribute(b, "target") !=
                   NULL; /* levels that name a node count as having the same target */
    }
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        same = same && g_strcmp0(cib_attribute(a, keys[i]), cib_attribute(b, keys[i])) == 0;
    }
    return same;
}

/* Returns one of the fencing levels that Pacemaker uses for the node, or NULL. Levels can target a node by
 * name, by pattern or by attribute, but Pacemaker uses only those of a single target: the name if
 * possible, else one matching pattern or attribute (find_topology_for_host() in its fenced_remote.c). */
static const xmlNode *find_effective_fencing_level(const xmlNode *topology, const struct cib_node *node)
{
    const xmlNode *first = NULL;

    for (xmlNode *n = cib_child(topology, "fencing-level"); n != NULL; n = cib_next_sibling_of_same_name(n)) {
        if (!fencing_level_targets_node(n, node)) {
            continue;
        }
        if (cib_attribute(n, "target") != NULL) {
            return n;
        }
        first = first != NULL ? first : n;
    }
    return first;
}

static void add_node_fencing_level(struct cib *c, const xmlNode *level, const struct cib_node *node)
{
    const char *index = cib_attribute(level, "index"), *devices = cib_attribute(level, "devices");
    struct json_object *o, *list;
    char **id;

    if (index == NULL || devices == NULL) {
        return;
    }
    id = g_strsplit(devices, ",", -1);
    o = json_object_new_object();
    list = json_object_new_array();
    cib_put_text_if_set(o, "node", node->name);
    put_json(o, "level", json_object_new_int((int)strtol(index, NULL, 10)));
    for (char **d = id; *d != NULL; d++) {
        append_text(list, g_strstrip(*d));
    }
    put_json(o, "devices", list);
    append_to_output_section(c, "levels", o);
    g_strfreev(id);
}

void cib_read_fencing_levels(struct cib *c)
{
    xmlNode *all = cib_child(c->configuration, "fencing-topology");

    put_json(c->facts, "levels", json_object_new_array());
    put_json(c->facts, "ambiguous_levels", json_object_new_array());
    for (GList *i = c->nodes; i != NULL; i = i->next) {
        const struct cib_node *node = i->data;
        const xmlNode *chosen = find_effective_fencing_level(all, node);
        bool others = false;

        for (xmlNode *n = cib_child(all, "fencing-level"); n != NULL; n = cib_next_sibling_of_same_name(n)) {
            if (fencing_level_targets_node(n, node) && fencing_levels_share_target(n, chosen)) {
                add_node_fencing_level(c, n, node);
            } else {
                others = others || fencing_level_targets_node(n, node);
            }
        }
        if (others && cib_attribute(chosen, "target") == NULL) {
            append_to_output_section(c, "ambiguous_levels", json_object_new_string(node->name));
        }
    }
}

/* ---- alerts ---- */

/* Returns the variables for the alert program's environment. The recipient's attributes override the
 * alert's. */
static struct json_object *collect_alert_environment(struct cib *c, xmlNode *alert, xmlNode *recipient)
{
    GHashTable *all = cib_table();
    struct json_object *pairs;

    cib_read_attribute_sets(c, recipient, "instance_attributes", NULL, all);
    cib_read_attribute_sets(c, alert, "instance_attributes", NULL, all);
    pairs = cib_hash_table_to_json(all);
    g_hash_table_destroy(all);
    return pairs;
}

static void add_alert_for_recipient(struct cib *c, xmlNode *alert, xmlNode *recipient)
{
    struct json_object *o = json_object_new_object(), *kinds = json_object_new_array();
    xmlNode *select = cib_child(alert, "select");

    for (xmlNode *k = select != NULL ? select->children : NULL; k != NULL; k = k->next) {
        if (k->type == XML_ELEMENT_NODE) {
            append_text(kinds, (const char *)k->name);
        }
    }
    cib_put_text_if_set(o, "id", cib_attribute(alert, "id"));
    cib_put_text_if_set(o, "path", cib_attribute(alert, "path"));
    cib_put_text_if_set(o, "recipient", cib_attribute(recipient, "value"));
    put_json(o, "kinds", kinds);
    put_json(o, "parameters", collect_alert_environment(c, alert, recipient));
    append_to_output_section(c, "alerts", o);
}

void cib_read_alerts(struct cib *c)
{
    xmlNode *all = cib_child(c->configuration, "alerts");

    put_json(c->facts, "alerts", json_object_new_array());
    for (xmlNode *n = cib_child(all, "alert"); n != NULL; n = cib_next_sibling_of_same_name(n)) {
        xmlNode *r = cib_child(n, "recipient");

        do {
            add_alert_for_recipient(c, n, r);
            r = r != NULL ? cib_next_sibling_of_same_name(r) : NULL;
        } while (r != NULL);
    }
    if (cib_child(c->configuration, "acls") != NULL) {
        put_bool(c->facts, "acls", true);
    }
}
