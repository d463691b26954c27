#include "changes.h"

#include <string.h>

/* For a list in the status document, such as "vms", returns the field that identifies its elements.
 * Returns NULL for any other member, which is compared as a whole. */
static const char *list_element_key_name(const char *member)
{
    static const struct {
        const char *member, *key;
    } keys[] = {{"nodes", "name"}, {"vms", "name"}, {"volumes", "name"}, {"operations", "id"}};

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(keys[i].member, member) == 0) {
            return keys[i].key;
        }
    }
    return NULL;
}

static struct json_object *diff_whole_member(struct json_object *previous_status, const char *name,
                                             struct json_object *current_value)
{
    if (json_object_object_get_ex(previous_status, name, NULL) &&
        json_object_equal(get_json(previous_status, name), current_value)) {
        return NULL;
    }
    put_json(previous_status, name, json_object_get(current_value));
    return json_object_get(current_value);
}

/* Compares the status list `name` (such as "vms") with its previous contents in `previous_status`, and
 * updates those. Returns {"set": [new and changed elements], "gone": [keys of removed ones]}, or NULL if
 * nothing changed. With `is_partial_list`, `current_list` is only part of the list, so nothing counts as
 * removed. */
static struct json_object *diff_keyed_list(struct json_object *previous_status, const char *name,
                                           struct json_object *current_list, bool is_partial_list)
{
    struct json_object *before = json_object_get(get_json(previous_status, name)), *change = NULL;
    AUTO_JSON struct json_object *set = json_object_new_array(), *gone = json_object_new_array();
    struct json_object *after =
        is_partial_list && before != NULL ? json_object_get(before) : json_object_new_object();

    for (size_t i = 0; i < json_object_array_length(current_list); i++) {
        struct json_object *element = json_object_array_get_idx(current_list, i);
        const char *key = json_object_get_string(get_json(element, list_element_key_name(name)));

        if (!json_object_equal(get_json(before, key), element)) {
            append_json(set, json_object_get(element));
        }
        put_json(after, key, json_object_get(element));
    }
    JSON_EACH(before, it)
    {
        const char *key = json_object_iter_peek_name(&it);

        if (!json_object_object_get_ex(after, key, NULL)) {
            append_text(gone, key);
        }
    }
    put_json(previous_status, name, after);
    if (json_object_array_length(set) + json_object_array_length(gone) > 0) {
        change = json_object_new_object();
        put_json(change, "set", json_object_get(set));
        put_json(change, "gone", json_object_get(gone));
    }
    json_object_put(before);
    return change;
}

struct json_object *changes_since_last_status(struct json_object *previous_status, struct json_object *status,
                                              bool vm_list_is_partial)
{
    struct json_object *changes = NULL;

    JSON_EACH(status, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *now = json_object_iter_peek_value(&it);
        struct json_object *change =
            list_element_key_name(name) == NULL
                ? diff_whole_member(previous_status, name, now)
                : diff_keyed_list(previous_status, name, now, vm_list_is_partial && strcmp(name, "vms") == 0);

        if (change != NULL) {
            changes = changes ? changes : json_object_new_object();
            put_json(changes, name, change);
        }
    }
    return changes;
}
