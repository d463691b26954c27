/* view_owner.c - reduces the results that cover the whole cluster to what an owner may see (sight.h). */
#include "service/sight.h"

#include <glib.h>
#include <string.h>

#include "common/availability.h"
#include "core/state_edit.h"
#include "service/view_impl.h"

typedef bool item_test(const struct view *v, struct json_object *item);

/* `o` may be NULL, and may lack the list. */
static struct json_object *keep_items(const struct view *v, struct json_object *o, const char *key,
                                      item_test *is_kept)
{
    struct json_object *all = get_typed(o, key, json_type_array), *kept;

    if (all == NULL) {
        return NULL;
    }
    kept = json_object_new_array();
    for (size_t i = 0; i < list_length(all); i++) {
        if (is_kept(v, json_object_array_get_idx(all, i))) {
            append_json(kept, json_object_get(json_object_array_get_idx(all, i)));
        }
    }
    put_json(o, key, kept);
    return kept;
}

/* The other members become null, so a member that is added later is hidden until it is listed here. */
static void keep_members(struct json_object *o, const char *keys)
{
    JSON_EACH(o, it)
    {
        if (!list_contains(keys, json_object_iter_peek_name(&it))) {
            put_json(o, json_object_iter_peek_name(&it), NULL);
        }
    }
}

/* ---- VMs ---- */

static bool is_own_name(const struct view *v, struct json_object *name)
{
    return view_shows_vm(v, json_object_get_string(name));
}

static bool is_about_own_vm(const struct view *v, struct json_object *item)
{
    return view_shows_vm(v, get_text(item, "vm"));
}

/* For a member of the form "NAME,NAME". */
static void keep_own_names(const struct view *v, struct json_object *o, const char *key)
{
    const char *names = get_text(o, key);
    char name[NAME_SIZE], kept[OPTION_TEXT_SIZE] = "";

    if (names == NULL) {
        return;
    }
    while (list_next(&names, name)) {
        if (view_shows_vm(v, name)) {
            text_append(kept, sizeof kept, "%s%s", kept[0] != '\0' ? "," : "", name);
        }
    }
    put_json(o, key, kept[0] != '\0' ? json_object_new_string(kept) : NULL);
}

static void reduce_vm(const struct view *v, struct json_object *vm)
{
    keep_own_names(v, vm, "start_after");
    keep_own_names(v, vm, "displaced_by");
    keep_own_names(v, get_json(vm, "settings"), "start_after");
    (void)keep_items(v, vm, "linked_clones", is_own_name);
}

static bool is_own_vm(const struct view *v, struct json_object *vm)
{
    return view_shows_vm(v, get_text(vm, "name"));
}

static void reduce_vms(const struct view *v, struct json_object *result)
{
    struct json_object *vms = keep_items(v, result, "vms", is_own_vm);

    for (size_t i = 0; i < list_length(vms); i++) {
        reduce_vm(v, json_object_array_get_idx(vms, i));
    }
}

/* ---- the status ---- */

static void reduce_cluster(struct json_object *cluster)
{
    keep_members(cluster,
                 "name,quorate,coordinator,address,address_node,term,index,armed,disarmed_since,"
                 "disarmed_until,votes,expected_votes,quorum,can_lose,outlook,spare_nodes_by_priority,"
                 "feature_level,problem");
    keep_members(get_json(cluster, "spare_nodes_by_priority"), "");
}

static void reduce_nodes(const struct view *v, struct json_object *result)
{
    struct json_object *nodes = get_typed(result, "nodes", json_type_array);
    struct {
        uint64_t vms, memory_mib, cpus;
    } own[NODES_MAX + 1] = {};

    for (unsigned i = 0; nodes != NULL && i < v->s->vms; i++) {
        const struct vm *vm = v->s->vm[i];
        const uint32_t node = view_shows_vm(v, vm->name) ? vm_where(v->s, vm) : 0;

        own[node].vms++;
        own[node].memory_mib += vm->memory_mib;
        own[node].cpus += vm->cpus;
    }
    for (size_t i = 0; i < list_length(nodes); i++) {
        struct json_object *node = json_object_array_get_idx(nodes, i);
        const int id = json_object_get_int(get_json(node, "id"));

        keep_members(node, "name,id,state,last_known_state,mode,zone,power,memory_mib,cpus");
        put_int(node, "vms", (int64_t)own[id].vms);
        put_int(node, "memory_used_mib", (int64_t)own[id].memory_mib);
        put_int(node, "cpus_used", (int64_t)own[id].cpus);
    }
}

static bool is_own_problem(const struct view *v, struct json_object *problem)
{
    const char *about = get_text(problem, "about");

    return strcmp(get_text(problem, "code"), "no-quorum") == 0 ||
           (about != NULL && state_vm(v->s, about) != NULL && view_shows_vm(v, about));
}

static void reduce_problems(const struct view *v, struct json_object *status)
{
    struct json_object *problems = keep_items(v, status, "problems", is_own_problem);

    for (size_t i = 0; i < list_length(problems); i++) {
        struct json_object *problem = json_object_array_get_idx(problems, i);

        json_object_object_del(problem, "id");
        keep_members(problem, "code,severity,about,text,hint");
    }
}

static void reduce_operations(const struct view *v, struct json_object *result)
{
    (void)keep_items(v, result, "operations", is_about_own_vm);
}

/* Also for its summary, in which "vms" and "nodes" are numbers. */
static void reduce_status(const struct view *v, struct json_object *status)
{
    JSON_EACH(status, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (list_length(json_object_iter_peek_value(&it)) > 0 &&
            !list_contains("problems,nodes,vms,operations", key)) {
            (void)put_list(status, key);
        }
    }
    reduce_cluster(get_json(status, "cluster"));
    reduce_problems(v, status);
    reduce_nodes(v, status);
    reduce_vms(v, status);
    reduce_operations(v, status);
}

static void reduce_news(const struct view *v, struct json_object *news)
{
    if (get_json(news, "status") != NULL) {
        reduce_status(v, get_json(news, "status"));
    }
}

/* ---- events, metrics and availability ---- */

static bool is_own_event(const struct view *v, struct json_object *event)
{
    return is_about_own_vm(v, event) || get_json(event, "gap") != NULL;
}

static void reduce_events(const struct view *v, struct json_object *result)
{
    (void)keep_items(v, result, "events", is_own_event);
}

static bool is_own_sample(const struct view *v, struct json_object *sample)
{
    return is_about_own_vm(v, get_json(sample, "labels"));
}

/* Also drops the family's other samples. */
static bool is_own_family(const struct view *v, struct json_object *family)
{
    return list_contains("clusterd_quorate,clusterd_coordinator", get_text(family, "name")) ||
           list_length(keep_items(v, family, "samples", is_own_sample)) > 0;
}

static void reduce_metrics(const struct view *v, struct json_object *result)
{
    (void)keep_items(v, result, "metrics", is_own_family);
}

static void reduce_availability(const struct view *v, struct json_object *page)
{
    struct json_object *vms = keep_items(v, page, "vms", is_own_vm);

    for (size_t i = 0; i < list_length(vms); i++) {
        struct json_object *states = get_json(json_object_array_get_idx(vms, i), "states");

        for (size_t k = 0; k < list_length(states); k++) {
            (void)sight_mask_string(
                v, json_object_array_get_idx(json_object_array_get_idx(states, k), SPAN_TEXT));
        }
    }
}

/* An owner's other requests are about one of its VMs or operations (commands/table_role.c). */
void view_reduce_for_owner(const struct view *v, const char *command, struct json_object *result)
{
    static const struct {
        const char *command;
        void (*reduce)(const struct view *v, struct json_object *result);
    } reducers[] = {
        {"status", reduce_status},       {"status news", reduce_news}, {"node list", reduce_nodes},
        {"vm list", reduce_vms},         {"vm show", reduce_vm},       {"events", reduce_events},
        {"ops list", reduce_operations}, {"metrics", reduce_metrics},  {"availability", reduce_availability},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(reducers); i++) {
        if (strcmp(reducers[i].command, command) == 0) {
            reducers[i].reduce(v, result);
        }
    }
}
