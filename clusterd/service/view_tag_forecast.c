#include "service/view_tag_forecast.h"

#include <string.h>

#include "service/view_impl.h"

enum tag_outcome { TAG_RESTARTS, TAG_STAYS_DOWN, TAG_UNKNOWN };

struct tag_forecast {
    char tag[NAME_SIZE];
    /* These four describe the VM that is ready last, or not at all. */
    const struct vm *vm;
    uint32_t node, ready_ms;
    enum tag_outcome outcome;
    const struct vm *unmeasured;
    bool lacks_crash_boot; /* one of its VMs has only been timed at an ordinary start */
};

GHashTable *tag_forecasts_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
}

static int compare_worst_first(const void *a, const void *b)
{
    const struct tag_forecast *x = a, *y = b;

    if (x->outcome != y->outcome) {
        return x->outcome > y->outcome ? -1 : 1;
    }
    if (x->ready_ms != y->ready_ms) {
        return x->ready_ms > y->ready_ms ? -1 : 1;
    }
    return strcmp(x->tag, y->tag);
}

static void merge_forecast(GHashTable *tags, struct tag_forecast of_vm)
{
    struct tag_forecast *known = g_hash_table_lookup(tags, of_vm.tag);

    if (known == NULL) {
        known = g_new(struct tag_forecast, 1);
        *known = of_vm;
        g_hash_table_insert(tags, known->tag, known);
        return;
    }
    known->unmeasured = of_vm.unmeasured = known->unmeasured != NULL ? known->unmeasured : of_vm.unmeasured;
    known->lacks_crash_boot = of_vm.lacks_crash_boot = known->lacks_crash_boot || of_vm.lacks_crash_boot;
    if (compare_worst_first(&of_vm, known) < 0) {
        *known = of_vm;
    }
}

void tag_forecasts_add(GHashTable *tags, const struct view *v, const struct vm_forecast *f)
{
    struct tag_forecast of_vm = {.vm = f->vm,
                                 .node = f->from,
                                 .ready_ms = f->times.ready_ms,
                                 .outcome = f->outcome == VM_RESTARTS          ? TAG_RESTARTS
                                            : f->outcome == VM_OUTCOME_UNKNOWN ? TAG_UNKNOWN
                                                                               : TAG_STAYS_DOWN,
                                 .unmeasured =
                                     f->times.unmeasured != NULL ? state_vm(v->s, f->times.unmeasured) : NULL,
                                 .lacks_crash_boot = f->times.boot == BOOT_MEASURED};

    for (const char *at = f->vm->set.tags; list_next(&at, of_vm.tag);) {
        merge_forecast(tags, of_vm);
    }
}

static void describe_tag_forecast(const struct tag_forecast *t, char text[TEXT_SIZE])
{
    const struct unit_text after = view_whole_seconds(t->ready_ms);

    if (t->outcome == TAG_UNKNOWN) {
        text_copy(text, TEXT_SIZE, "unknown, because this node has no quorum");
    } else if (t->outcome == TAG_STAYS_DOWN) {
        text_format(text, TEXT_SIZE, "not back automatically, because VM '%s' stays down", t->vm->name);
    } else if (t->unmeasured == NULL) {
        text_format(text, TEXT_SIZE, "back after about %s, when VM '%s' is ready%s", after.text, t->vm->name,
                    t->lacks_crash_boot ? "; a boot after a crash has not been measured, and may be slower"
                                        : "");
    } else if (boot_estimate_after_crash(t->unmeasured).basis == BOOT_NOT_OBSERVABLE) {
        text_format(text, TEXT_SIZE,
                    "back after more than %s; the boot of VM '%s' cannot be measured without a check or a "
                    "guest agent",
                    after.text, t->unmeasured->name);
    } else {
        text_format(text, TEXT_SIZE, "back after more than %s; the boot of VM '%s' has not been measured",
                    after.text, t->unmeasured->name);
    }
}

static struct json_object *tag_forecast_to_json(const struct view *v, const struct tag_forecast *t)
{
    static const char *const outcomes[] = {
        [TAG_RESTARTS] = "restart", [TAG_STAYS_DOWN] = "down", [TAG_UNKNOWN] = "unknown"};
    const bool restarts = t->outcome == TAG_RESTARTS;
    struct json_object *o = json_object_new_object();
    char text[TEXT_SIZE];

    describe_tag_forecast(t, text);
    view_put_text(o, "tag", t->tag);
    view_put_text(o, "outcome", outcomes[t->outcome]);
    view_put(o, "node", view_node_name(v, t->node));
    view_put_text(o, "vm", t->vm->name);
    view_put(o, "ready_ms", restarts ? json_object_new_int64(t->ready_ms) : NULL);
    view_put_text(o, "unmeasured", restarts && t->unmeasured != NULL ? t->unmeasured->name : NULL);
    view_put_text(o, "text", text);
    return o;
}

struct json_object *tag_forecasts_to_json(GHashTable *tags, const struct view *v)
{
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_values(tags), compare_worst_first);
    struct json_object *list = json_object_new_array();

    for (const GList *at = sorted; at != NULL; at = at->next) {
        append_json(list, tag_forecast_to_json(v, at->data));
    }
    return list;
}
