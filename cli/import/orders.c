/* orders.c - converts order constraints and groups of VMs to the setting start_after. */
#include "import.h"

#include <stdio.h>
#include <string.h>

#include "core/options.h"
#include "config/order.h"
#include "output/output.h"

#define CHAIN_MAX   20 /* as in core/vm/order.c */
#define SET_BY_HAND "to start one VM after another: clusterctl vm set VM start_after=OTHER"

/* Whether the start order has a cycle, or a longer chain than the cluster accepts. */
static bool is_start_order_too_deep(struct json_object *vms)
{
    AUTO_JSON struct json_object *level = json_object_get(vms);
    char name[NAME_SIZE];

    for (unsigned depth = 0; depth <= CHAIN_MAX && json_object_object_length(level) > 0; depth++) {
        struct json_object *next = json_object_new_object();

        JSON_EACH(level, it)
        {
            const char *at = order_after(json_object_iter_peek_value(&it));

            while (list_next(&at, name)) {
                put_json(next, name, json_object_get(out_get(vms, name)));
            }
        }
        json_object_put(level);
        level = next;
    }
    return json_object_object_length(level) > 0;
}

/* Makes VM `later_vm` start after VM `earlier_vm`. Returns false, and changes nothing, if the cluster would
 * refuse that. */
static bool add_vm_start_dependency(struct import *im, const char *later_vm, const char *earlier_vm)
{
    struct json_object *vms = out_get(im->model, "vms"),
                       *settings = out_get(out_get(vms, later_vm), "settings");
    char old[OPTION_TEXT_SIZE], list[OPTION_TEXT_SIZE], name[NAME_SIZE];

    (void)snprintf(old, sizeof old, "%s", order_after(out_get(vms, later_vm)));
    for (const char *at = old; list_next(&at, name);) {
        if (strcmp(name, earlier_vm) == 0) {
            return true;
        }
    }
    if (snprintf(list, sizeof list, "%s%s%s", old, old[0] != '\0' ? "," : "", earlier_vm) >=
        (int)sizeof list) {
        return false;
    }
    put_text(settings, "start_after", list);
    if (!is_start_order_too_deep(vms)) {
        return true;
    }
    json_object_object_del(settings, "start_after");
    put_text(settings, "start_after", old[0] != '\0' ? old : NULL);
    return false;
}

/* Imports the requirement that VM `later_vm` starts after VM `earlier_vm`. `order` is the order constraint
 * that requires it, or NULL if a Pacemaker group does. */
static void import_vm_pair_start_order(struct import *im, const char *constraint_or_group_id,
                                       struct json_object *order, const char *earlier_vm,
                                       const char *later_vm)
{
    if (out_bool(order, "special")) {
        import_add_remark(
            im, REMARK_LEFT_OUT, constraint_or_group_id, SET_BY_HAND,
            "clusterd can only make a VM wait until other VMs have started, but this order constraint "
            "uses Serialize, require-all=false or an action other than start");
    } else if (!add_vm_start_dependency(im, later_vm, earlier_vm)) {
        import_add_remark(
            im, REMARK_LEFT_OUT, constraint_or_group_id, SET_BY_HAND,
            "part of the start order is not imported, because it is circular, has more than %d steps, "
            "or makes a VM wait for too many others",
            CHAIN_MAX);
    } else if (!out_bool(order, "optional")) {
        import_add_remark(
            im, REMARK_DIFFERS, constraint_or_group_id, NULL,
            "the start order is imported as start_after; unlike in Pacemaker, a VM keeps running when "
            "an earlier VM stops, and starts even if an earlier VM cannot");
    }
}

/* Imports an order constraint: the VMs of each resource set start after those of the nearest earlier set
 * that contains VMs. */
static void import_resource_set_start_order(struct import *im, const char *constraint_id,
                                            struct json_object *order, struct json_object *sets)
{
    AUTO_JSON struct json_object *before = NULL;

    for (size_t i = 0; i < out_length(sets); i++) {
        AUTO_JSON struct json_object *vms =
            import_map_resources_to_vms(im, json_object_array_get_idx(sets, i));

        for (size_t then = 0; then < out_length(vms); then++) {
            for (size_t first = 0; first < out_length(before); first++) {
                import_vm_pair_start_order(im, constraint_id, order, text_at(before, first),
                                           text_at(vms, then));
            }
        }
        if (out_length(vms) > 0) {
            json_object_put(before);
            before = json_object_get(vms);
        }
    }
}

void import_vm_start_order(struct import *im)
{
    AUTO_JSON struct json_object *groups = import_collect_group_members(im);
    struct json_object *orders = out_get(im->facts, "orders");

    JSON_EACH(groups, it)
    {
        AUTO_JSON struct json_object *vms = import_map_resources_to_vms(im, json_object_iter_peek_value(&it));

        for (size_t i = 1; i < out_length(vms); i++) {
            import_vm_pair_start_order(im, json_object_iter_peek_name(&it), NULL, text_at(vms, i - 1),
                                       text_at(vms, i));
        }
    }
    for (size_t i = 0; i < out_length(orders); i++) {
        struct json_object *o = json_object_array_get_idx(orders, i);

        import_resource_set_start_order(im, out_text(o, "id"), o, out_get(o, "sets"));
    }
}
