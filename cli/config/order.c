#include "order.h"

#include <stdio.h>
#include <string.h>

#include "core/options.h"
#include "output/output.h"

struct order {
    struct json_object *left, *after, *out; /* left: the VMs not yet sorted into `out` */
};

/* Appends a VM to o->out, after first appending the VMs that it starts after. The VM is removed from
 * o->left beforehand, so that a dependency cycle stops the recursion. */
static void append_vm_after_dependencies(struct order *o, const char *name)
{
    const char *at = get_text(o->after, name);
    char first[NAME_SIZE];

    if (out_get(o->left, name) == NULL) {
        return;
    }
    json_object_object_del(o->left, name);
    while (at != NULL && list_next(&at, first)) {
        append_vm_after_dependencies(o, first);
    }
    append_text(o->out, name);
}

struct json_object *order_sort_vms_by_dependencies(struct json_object *names,
                                                   struct json_object *start_after_by_vm)
{
    struct order o = {json_object_new_object(), start_after_by_vm, json_object_new_array()};

    for (size_t i = 0; i < out_length(names); i++) {
        put_bool(o.left, text_at(names, i), true);
    }
    for (size_t i = 0; i < out_length(names); i++) {
        append_vm_after_dependencies(&o, text_at(names, i));
    }
    json_object_put(names);
    json_object_put(start_after_by_vm);
    json_object_put(o.left);
    return o.out;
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

bool order_is_invalid(struct json_object *vms, char *why, size_t size)
{
    why[0] = '\0';
    JSON_EACH(vms, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        const char *at = order_after(json_object_iter_peek_value(&it));
        AUTO_JSON struct json_object *been = json_object_new_object();
        char first[NAME_SIZE];

        while (why[0] == '\0' && list_next(&at, first)) {
            if (out_get(vms, first) == NULL) {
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

struct json_object *order_sort_by_listed_start_after(struct json_object *names,
                                                     struct json_object *vm_list_reply)
{
    struct json_object *after = json_object_new_object();

    for (size_t i = 0; i < out_length(vm_list_reply); i++) {
        struct json_object *vm = json_object_array_get_idx(vm_list_reply, i);

        if (!out_is_null(vm, "start_after")) {
            put_json(after, out_text(vm, "name"), json_object_get(out_get(vm, "start_after")));
        }
    }
    return order_sort_vms_by_dependencies(names, after);
}
