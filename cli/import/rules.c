/* rules.c - converts Pacemaker's location and colocation constraints to placement rules. */
#include "import.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model.h"
#include "core/state.h"
#include "output/output.h"

#define INFINITE 1000000 /* Pacemaker's INFINITY: mandatory; lower scores are preferences */

static const char *vm_name_of_resource_at(struct import *im, struct json_object *resource_ids, size_t i)
{
    return get_text(im->vm_of, text_at(resource_ids, i));
}

struct json_object *import_map_resources_to_vms(struct import *im, struct json_object *resources)
{
    struct json_object *vms = json_object_new_array(), *seen = json_object_new_object();

    for (size_t i = 0; i < out_length(resources); i++) {
        const char *vm = vm_name_of_resource_at(im, resources, i);

        if (vm != NULL && out_get(seen, vm) == NULL) {
            append_text(vms, vm);
            put_text(seen, vm, vm);
        }
    }
    json_object_put(seen);
    return vms;
}

static void add_placement_rule(struct import *im, const char *kind, struct json_object *vms,
                               struct json_object *possible_nodes, struct json_object *preferred_nodes)
{
    struct json_object *o = json_object_new_object();

    put_text(o, "kind", kind);
    put_json(o, "vms", vms);
    put_json(o, "possible", possible_nodes != NULL ? possible_nodes : json_object_new_array());
    put_json(o, "preferred", preferred_nodes != NULL ? preferred_nodes : json_object_new_array());
    (void)config_put_rule(out_get(im->model, "rules"), o);
}

/* ---- owners ---- */

static int add_scores(int a, int b)
{
    int64_t sum = (int64_t)a + b;

    if (a <= -INFINITE || b <= -INFINITE) {
        return -INFINITE;
    }
    return a >= INFINITE || b >= INFINITE || sum > INFINITE ? INFINITE
           : sum < -INFINITE                                ? -INFINITE
                                                            : (int)sum;
}

/* The combined effect of all location constraints. */
struct places {
    struct json_object *scores; /* {VM: {NODE: SCORE}} */
    struct json_object *only; /* {VM: {NODE: null}}: the only allowed nodes (resource-discovery=exclusive) */
};

/* Returns the object `name` inside `o`, and creates it if it is missing. */
static struct json_object *get_or_add_object(struct json_object *o, const char *name)
{
    if (out_get(o, name) == NULL) {
        put_json(o, name, json_object_new_object());
    }
    return out_get(o, name);
}

static void add_location_scores_for_vm(struct places *p, const char *vm, struct json_object *location)
{
    struct json_object *sum = get_or_add_object(p->scores, vm);

    JSON_EACH(out_get(location, "scores"), it)
    {
        const char *node = json_object_iter_peek_name(&it);
        int score = json_object_get_int(json_object_iter_peek_value(&it));

        put_json(sum, node, json_object_new_int(add_scores((int)out_int(sum, node), score)));
        if (import_json_member_equals(location, "discovery", "exclusive")) {
            put_json(get_or_add_object(p->only, vm), node, NULL);
        }
    }
}

static void sum_all_location_scores(struct import *im, struct places *p)
{
    struct json_object *list = out_get(im->facts, "locations");

    for (size_t i = 0; i < out_length(list); i++) {
        struct json_object *l = json_object_array_get_idx(list, i),
                           *vms = import_map_resources_to_vms(im, out_get(l, "resources"));

        for (size_t k = 0; k < out_length(vms); k++) {
            add_location_scores_for_vm(p, text_at(vms, k), l);
        }
        if (out_length(vms) > 0 && strncmp(out_text(l, "id"), "cli-", 4) == 0) {
            import_add_remark(
                im, REMARK_DIFFERS, out_text(l, "id"),
                "if the rule is not needed, remove it: clusterctl rule remove RULE",
                "this constraint is left over from a manual move in Pacemaker; it was imported as a "
                "permanent rule for where to run %s",
                out_join(vms));
        }
        json_object_put(vms);
    }
}

static bool vm_is_allowed_on_node(struct import *im, const struct places *p, const char *vm, const char *node)
{
    struct json_object *scores = out_get(p->scores, vm), *only = out_get(p->only, vm);
    int64_t score = out_int(scores, node);

    if (score <= -INFINITE || (only != NULL && !json_object_object_get_ex(only, node, NULL))) {
        return false;
    }
    return import_parse_boolean_member(out_get(im->facts, "properties"), "symmetric-cluster", true) ||
           (out_get(scores, node) != NULL && score >= 0);
}

/* Whether the nodes in `possible_nodes` that score below `best_score` differ among themselves. An `owners`
 * placement rule cannot express that, because a node is either preferred or not. */
static bool non_preferred_nodes_differ_in_score(struct json_object *possible_nodes,
                                                struct json_object *scores, int best_score)
{
    int other = best_score;

    for (size_t i = 0; i < out_length(possible_nodes); i++) {
        int score = (int)out_int(scores, text_at(possible_nodes, i));

        if (score != best_score && other != best_score && score != other) {
            return true;
        }
        other = score != best_score ? score : other;
    }
    return false;
}

/* Adds an `owners` placement rule that allows the VM on the nodes in `possible_nodes`, and prefers those with
 * the best score. Omits the preference if all scores are equal. */
static void add_allowed_nodes_rule(struct import *im, const char *vm, struct json_object *scores,
                                   struct json_object *possible_nodes, size_t cluster_node_count)
{
    struct json_object *preferred = json_object_new_array(), *vms;
    int best = -INFINITE;
    bool likes;

    for (size_t i = 0; i < out_length(possible_nodes); i++) {
        int score = (int)out_int(scores, text_at(possible_nodes, i));

        best = score > best ? score : best;
    }
    for (size_t i = 0; i < out_length(possible_nodes); i++) {
        struct json_object *node = json_object_array_get_idx(possible_nodes, i);

        if (out_int(scores, json_object_get_string(node)) == best) {
            append_json(preferred, json_object_get(node));
        }
    }
    likes = out_length(preferred) < out_length(possible_nodes);
    if (likes || out_length(possible_nodes) < cluster_node_count) {
        vms = json_object_new_array();
        append_text(vms, vm);
        add_placement_rule(im, "owners", vms,
                           out_length(possible_nodes) < cluster_node_count ? json_object_get(possible_nodes)
                                                                           : NULL,
                           likes ? json_object_get(preferred) : NULL);
    }
    if (likes && non_preferred_nodes_differ_in_score(possible_nodes, scores, best)) {
        import_add_remark(im, REMARK_DIFFERS, vm, NULL,
                          "location scores are simplified: the nodes with the highest score become the VM's "
                          "preferred nodes, and all others rank equally");
    }
    json_object_put(preferred);
}

static void add_all_allowed_nodes_rules(struct import *im)
{
    struct places p = {.scores = json_object_new_object(), .only = json_object_new_object()};
    struct json_object *vms = out_get(im->model, "vms"), *nodes = out_get(im->facts, "nodes");

    sum_all_location_scores(im, &p);
    JSON_EACH(vms, it)
    {
        const char *vm = json_object_iter_peek_name(&it);
        AUTO_JSON struct json_object *possible = json_object_new_array();
        size_t members = 0;

        for (size_t i = 0; i < out_length(nodes); i++) {
            struct json_object *n = json_object_array_get_idx(nodes, i);

            members += !out_bool(n, "remote");
            if (!out_bool(n, "remote") && vm_is_allowed_on_node(im, &p, vm, get_text(n, "name"))) {
                append_json(possible, json_object_get(out_get(n, "name")));
            }
        }
        if (out_length(possible) > 0) {
            add_allowed_nodes_rule(im, vm, out_get(p.scores, vm), possible, members);
        } else if (members > 0) {
            put_text(json_object_iter_peek_value(&it), "wanted", "stopped");
            import_add_remark(
                im, REMARK_DIFFERS, vm,
                "allow the VM on some nodes (clusterctl rule add owners VM --possible NODE,…), then "
                "start it: clusterctl vm start VM",
                "the VM's location constraints exclude every node, so the VM is imported as stopped");
        }
    }
    json_object_put(p.scores);
    json_object_put(p.only);
}

/* ---- `together` and `apart` placement rules ---- */

static struct json_object *list_of_two(struct json_object *a, struct json_object *b)
{
    struct json_object *list = json_object_new_array();

    append_json(list, json_object_get(a));
    append_json(list, json_object_get(b));
    return list;
}

/* Returns the VMs of all the sets in one list without duplicates, owned by the caller. */
static struct json_object *vms_of_all_sets(struct import *im, struct json_object *resource_sets)
{
    struct json_object *all = json_object_new_array(), *vms;

    for (size_t i = 0; i < out_length(resource_sets); i++) {
        struct json_object *set = json_object_array_get_idx(resource_sets, i);

        for (size_t k = 0; k < out_length(set); k++) {
            append_json(all, json_object_get(json_object_array_get_idx(set, k)));
        }
    }
    vms = import_map_resources_to_vms(im, all);
    json_object_put(all);
    return vms;
}

/* Keeps VMs of different sets apart. VMs within one set are allowed to share a node, so each pair of VMs
 * from different sets needs its own rule. If no set has more than one VM, a single rule suffices. */
static void add_anti_affinity_rules(struct import *im, const char *constraint_id,
                                    struct json_object *resource_sets)
{
    AUTO_JSON struct json_object *all = vms_of_all_sets(im, resource_sets);
    size_t n = out_length(resource_sets), single = 0, pairs = 0;

    for (size_t i = 0; i < n; i++) {
        AUTO_JSON struct json_object *vms =
            import_map_resources_to_vms(im, json_object_array_get_idx(resource_sets, i));

        single += out_length(vms) <= 1;
    }
    if (single == n) {
        add_placement_rule(im, "apart", json_object_get(all), NULL, NULL);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        AUTO_JSON struct json_object *a =
            import_map_resources_to_vms(im, json_object_array_get_idx(resource_sets, i));

        for (size_t k = i + 1; k < n; k++) {
            AUTO_JSON struct json_object *b =
                import_map_resources_to_vms(im, json_object_array_get_idx(resource_sets, k));

            for (size_t x = 0; x < out_length(a); x++) {
                for (size_t y = 0; y < out_length(b) && pairs < RULES_MAX; y++, pairs++) {
                    struct json_object *one = json_object_array_get_idx(a, x),
                                       *other = json_object_array_get_idx(b, y);

                    if (!json_object_equal(one, other)) {
                        add_placement_rule(im, "apart", list_of_two(one, other), NULL, NULL);
                    }
                }
            }
        }
    }
    if (pairs == RULES_MAX) {
        import_add_remark(im, REMARK_LEFT_OUT, constraint_id,
                          "manually add the rules that you need: clusterctl rule add apart VM VM…",
                          "converting the constraint would create more than %u placement rules", RULES_MAX);
    }
}

/* Whether the set has a resource that is not cloned. A clone runs on many nodes, so two VMs colocated with
 * it need not be together. */
static bool has_uncloned_resource(struct import *im, struct json_object *set)
{
    for (size_t i = 0; i < out_length(set); i++) {
        if (!json_object_object_get_ex(im->cloned, text_at(set, i), NULL)) {
            return true;
        }
    }
    return false;
}

/* Converts a mandatory colocation of resource sets to a `together` placement rule. A set that contains
 * only clones does not tie its neighbours to one node, so the sets before it and after it get separate
 * rules. */
static void add_affinity_rules(struct import *im, struct json_object *resource_sets)
{
    struct json_object *chain = json_object_new_array();

    for (size_t i = 0; i <= out_length(resource_sets); i++) {
        struct json_object *set = i < out_length(resource_sets) ? json_object_array_get_idx(resource_sets, i)
                                                                : NULL,
                           *vms;

        if (set != NULL && has_uncloned_resource(im, set)) {
            append_json(chain, json_object_get(set));
            continue;
        }
        vms = out_length(chain) > 1 ? vms_of_all_sets(im, chain) : NULL;
        if (out_length(vms) > 1) {
            add_placement_rule(im, "together", json_object_get(vms), NULL, NULL);
        }
        json_object_put(vms);
        json_object_put(chain);
        chain = json_object_new_array();
    }
    json_object_put(chain);
}

/* Adds a remark if the constraint ties the VM to a resource that is neither a VM nor imported storage. */
static void warn_about_non_vm_colocation(struct import *im, const char *constraint_id,
                                         struct json_object *resource_sets, struct json_object *vms)
{
    for (size_t i = 0; i < out_length(resource_sets); i++) {
        struct json_object *set = json_object_array_get_idx(resource_sets, i);

        for (size_t k = 0; k < out_length(set); k++) {
            const char *other = text_at(set, k);

            if (!json_object_object_get_ex(im->vm_of, other, NULL)) {
                import_add_remark(
                    im, REMARK_LEFT_OUT, constraint_id, NULL,
                    "the constraint ties %s to '%s', which is not a VM and is not managed by clusterd",
                    out_join(vms), other);
                return;
            }
        }
    }
}

static void import_colocation_constraint(struct import *im, struct json_object *constraint)
{
    struct json_object *sets = out_get(constraint, "sets"), *vms = vms_of_all_sets(im, sets);
    int score = (int)out_int(constraint, "score");
    const char *id = out_text(constraint, "id");

    if (out_length(vms) == 0 || score == 0) {
        /* the constraint does not affect any VM */
    } else if (out_length(vms) == 1) {
        warn_about_non_vm_colocation(im, id, sets, vms);
    } else if (get_text(constraint, "attribute") != NULL &&
               !import_json_member_equals(constraint, "attribute", "#uname")) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "restrict the VMs to nodes that share one value of that attribute: clusterctl rule add "
            "owners VM --possible NODE,…",
            "the constraint groups nodes by the attribute '%s', but clusterd rules apply only to "
            "individual nodes",
            out_text(constraint, "attribute"));
    } else if (out_length(vms) > RULE_VMS_MAX) {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            "split the VMs into smaller groups and add a rule for each: clusterctl rule add together "
            "VM VM…, or clusterctl rule add apart VM VM…",
            "the constraint has %zu VMs, but a rule can have at most %u", out_length(vms), RULE_VMS_MAX);
    } else if (score >= INFINITE) {
        add_affinity_rules(im, sets);
    } else if (score <= -INFINITE) {
        add_anti_affinity_rules(im, id, sets);
    } else {
        import_add_remark(
            im, REMARK_LEFT_OUT, id,
            score < 0 ? "to add a mandatory rule instead: clusterctl rule add apart VM VM…"
                      : "to add a mandatory rule instead: clusterctl rule add together VM VM…",
            "the constraint is only a preference to run %s on %s (score %d), and clusterd has only "
            "mandatory rules between VMs",
            out_join(vms), score < 0 ? "different nodes" : "the same node", score);
    }
    json_object_put(vms);
}

struct json_object *import_collect_group_members(struct import *im)
{
    struct json_object *groups = json_object_new_object(), *resources = out_get(im->facts, "resources");

    for (size_t i = 0; i < out_length(resources); i++) {
        struct json_object *r = json_object_array_get_idx(resources, i);
        const char *group = get_text(r, "group");

        if (group == NULL) {
            continue;
        }
        if (out_get(groups, group) == NULL) {
            put_json(groups, group, json_object_new_array());
        }
        append_json(out_get(groups, group), json_object_get(out_get(r, "id")));
    }
    return groups;
}

/* Adds a `together` placement rule for the VMs of each Pacemaker group, because a group's members always
 * run on one node. */
static void add_group_affinity_rules(struct import *im)
{
    struct json_object *groups = import_collect_group_members(im);

    JSON_EACH(groups, it)
    {
        AUTO_JSON struct json_object *vms = import_map_resources_to_vms(im, json_object_iter_peek_value(&it));

        if (out_length(vms) > 1 && out_length(vms) <= RULE_VMS_MAX) {
            add_placement_rule(im, "together", json_object_get(vms), NULL, NULL);
        }
    }
    json_object_put(groups);
}

void import_rules(struct import *im)
{
    struct json_object *list = out_get(im->facts, "colocations");

    add_all_allowed_nodes_rules(im);
    add_group_affinity_rules(im);
    for (size_t i = 0; i < out_length(list); i++) {
        import_colocation_constraint(im, json_object_array_get_idx(list, i));
    }
}
