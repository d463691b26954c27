#include "stop_order.h"

#include "core/options.h"
#include "output/output.h"
#include "request/client.h"

struct stop_order {
    struct json_object *selected;   /* the names to sort, as keys, until they are sorted */
    struct json_object *dependents; /* for each VM that is not visited yet, the VMs that start after it */
    struct json_object *sorted;
};

static struct json_object *find_dependents(struct json_object *vms)
{
    struct json_object *dependents = json_object_new_object();

    for (size_t i = 0; i < out_length(vms); i++) {
        struct json_object *vm = json_object_array_get_idx(vms, i);
        const char *at = get_text(vm, "start_after");
        char first[NAME_SIZE];

        while (at != NULL && list_next(&at, first)) {
            if (out_get(dependents, first) == NULL) {
                put_json(dependents, first, json_object_new_array());
            }
            append_text(out_get(dependents, first), out_text(vm, "name"));
        }
    }
    return dependents;
}

static void append_after_dependents(struct stop_order *o, const char *name)
{
    AUTO_JSON struct json_object *dependents = json_object_get(out_get(o->dependents, name));

    json_object_object_del(o->dependents, name);
    for (size_t i = 0; i < out_length(dependents); i++) {
        append_after_dependents(o, text_at(dependents, i));
    }
    if (out_get(o->selected, name) != NULL) {
        json_object_object_del(o->selected, name);
        append_text(o->sorted, name);
    }
}

struct json_object *stop_order_sort(struct cli *c, struct json_object *names)
{
    AUTO_JSON struct json_object *list = NULL;
    AUTO_JSON struct json_object *dependents = NULL;
    struct stop_order o;

    /* All VMs are needed, because a chain may pass through one that keeps running. If the daemon does not
     * answer, the stops will report that. */
    if (out_length(names) < 2 || client_call(c, "vm list", NULL, &list, NULL) != 0) {
        return names;
    }
    dependents = find_dependents(out_get(list, "vms"));
    if (json_object_object_length(dependents) == 0) {
        return names;
    }
    o = (struct stop_order){json_object_new_object(), dependents, json_object_new_array()};
    for (size_t i = 0; i < out_length(names); i++) {
        put_bool(o.selected, text_at(names, i), true);
    }
    for (size_t i = 0; i < out_length(names); i++) {
        append_after_dependents(&o, text_at(names, i));
    }
    json_object_put(o.selected);
    json_object_put(names);
    return o.sorted;
}
