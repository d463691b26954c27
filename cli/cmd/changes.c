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

static struct json_object *diff_whole_member(struct json_object *known, const char *name,
                                             struct json_object *now)
{
    if (json_object_object_get_ex(known, name, NULL) && json_object_equal(get_json(known, name), now)) {
        return NULL;
    }
    put_json(known, name, json_object_get(now));
    return json_object_get(now);
}

/* Compares the status list `name` (such as "vms") with its previous contents in `known`, and updates
 * those. Returns {"set": [new and changed elements], "gone": [keys of removed ones]}, or NULL if nothing
 * changed. With `some`, `now` is only part of the list, so nothing counts as removed. */
static struct json_object *diff_keyed_list(struct json_object *known, const char *name,
                                           struct json_object *now, bool some)
{
    struct json_object *before = json_object_get(get_json(known, name)), *change = NULL;
    AUTO_JSON struct json_object *set = json_object_new_array(), *gone = json_object_new_array();
    struct json_object *after = some && before != NULL ? json_object_get(before) : json_object_new_object();

    for (size_t i = 0; i < json_object_array_length(now); i++) {
        struct json_object *element = json_object_array_get_idx(now, i);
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
    put_json(known, name, after);
    if (json_object_array_length(set) + json_object_array_length(gone) > 0) {
        change = json_object_new_object();
        put_json(change, "set", json_object_get(set));
        put_json(change, "gone", json_object_get(gone));
    }
    json_object_put(before);
    return change;
}

struct json_object *changes_since_last_status(struct json_object *known, struct json_object *status,
                                              bool some_vms)
{
    struct json_object *changes = NULL;

    JSON_EACH(status, it)
    {
        const char *name = json_object_iter_peek_name(&it);
        struct json_object *now = json_object_iter_peek_value(&it);
        struct json_object *change =
            list_element_key_name(name) == NULL
                ? diff_whole_member(known, name, now)
                : diff_keyed_list(known, name, now, some_vms && strcmp(name, "vms") == 0);

        if (change != NULL) {
            changes = changes ? changes : json_object_new_object();
            put_json(changes, name, change);
        }
    }
    return changes;
}
