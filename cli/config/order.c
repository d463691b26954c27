#include "order.h"

#include <stdio.h>
#include <string.h>

#include "core/options.h"
#include "output/output.h"

struct order {
    struct json_object *left;    /* as keys, the names that are not in `out` yet */
    struct json_object *follows; /* for each VM that is not visited yet, the VMs that must precede it */
    struct json_object *out;
};

/* Also passes through VMs that are not to be sorted. Each VM is visited once, so a cycle ends the recursion.
 */
static void append_after_predecessors(struct order *o, const char *name)
{
    AUTO_JSON struct json_object *predecessors = json_object_get(out_get(o->follows, name));

    json_object_object_del(o->follows, name);
    for (size_t i = 0; i < out_length(predecessors); i++) {
        append_after_predecessors(o, text_at(predecessors, i));
    }
    if (out_get(o->left, name) != NULL) {
        json_object_object_del(o->left, name);
        append_text(o->out, name);
    }
}

/* Takes ownership of both arguments. */
static struct json_object *sort_names(struct json_object *names, struct json_object *follows)
{
    struct order o = {json_object_new_object(), follows, json_object_new_array()};

    for (size_t i = 0; i < out_length(names); i++) {
        put_bool(o.left, text_at(names, i), true);
    }
    for (size_t i = 0; i < out_length(names); i++) {
        append_after_predecessors(&o, text_at(names, i));
    }
    json_object_put(names);
    json_object_put(follows);
    json_object_put(o.left);
    return o.out;
}

static void add_dependencies(struct json_object *follows, const char *vm, const char *start_after,
                             enum order_direction direction)
{
    char first[NAME_SIZE];

    while (start_after != NULL && list_next(&start_after, first)) {
        const char *later = direction == ORDER_START ? vm : first;
        struct json_object *list = out_get(follows, later);

        append_text(list != NULL ? list : put_list(follows, later), direction == ORDER_START ? first : vm);
    }
}

struct json_object *order_sort_listed_vms(struct json_object *names, struct json_object *listed_vms,
                                          enum order_direction direction)
{
    struct json_object *follows = json_object_new_object();

    for (size_t i = 0; i < out_length(listed_vms); i++) {
        struct json_object *vm = json_object_array_get_idx(listed_vms, i);

        add_dependencies(follows, out_text(vm, "name"), get_text(vm, "start_after"), direction);
    }
    return sort_names(names, follows);
}

struct json_object *order_sort_configured_vms(struct json_object *vms)
{
    struct json_object *names = json_object_new_array(), *follows = json_object_new_object();

    JSON_EACH(vms, it)
    {
        append_text(names, json_object_iter_peek_name(&it));
        add_dependencies(follows, json_object_iter_peek_name(&it),
                         order_after(json_object_iter_peek_value(&it)), ORDER_START);
    }
    return sort_names(names, follows);
}

const char *order_after(struct json_object *vm)
{
    const char *list = get_text(out_get(vm, "settings"), "start_after");

    return list != NULL ? list : "";
}

/* Whether `dependency_name` is reachable from `vm_name` through start_after settings. `visited` holds the VMs
 * already visited. */
static bool depends_on(struct json_object *vms, const char *vm_name, const char *dependency_name,
                       struct json_object *visited)
{
    const char *at = order_after(out_get(vms, vm_name));
    char first[NAME_SIZE];

    put_bool(visited, vm_name, true);
    while (list_next(&at, first)) {
        if (strcmp(first, dependency_name) == 0 ||
            (out_get(visited, first) == NULL && depends_on(vms, first, dependency_name, visited))) {
            return true;
        }
    }
    return false;
}

bool order_is_invalid(struct json_object *vms, struct json_object *unlisted, char *why, size_t size)
{
    why[0] = '\0';
    JSON_EACH(vms, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        const char *at = order_after(json_object_iter_peek_value(&it));
        AUTO_JSON struct json_object *been = json_object_new_object();
        char first[NAME_SIZE];

        while (why[0] == '\0' && list_next(&at, first)) {
            if (out_get(vms, first) == NULL && out_get(unlisted, first) == NULL) {
                (void)snprintf(
                    why, size,
                    "VM '%s' is set to start after VM '%s', which is not defined in the configuration", name,
                    first);
            } else if (strcmp(first, name) == 0 || depends_on(vms, first, name, been)) {
                (void)snprintf(why, size, "circular dependency: VM '%s' starts after VM '%s', and vice versa",
                               name, first);
            }
        }
    }
    return why[0] != '\0';
}
