#include "common/shortcomings_json.h"

#include "common/json_access.h"

void shortcomings_put_json(struct json_object *o, const char *list, const char *accepted, const char *vm)
{
    struct json_object *items = json_object_new_array();
    char text[SHORTCOMINGS_SIZE];

    shortcomings_advise(list, accepted, vm, text);
    put_text(o, "hint", text[0] != '\0' ? text : NULL);
    for (struct shortcoming s; shortcomings_next_open(&list, accepted, &s);) {
        struct json_object *item = json_object_new_object();

        shortcoming_describe(&s, text);
        put_text(item, "kind", shortcoming_key(s.kind));
        put_text(item, "detail", s.detail[0] != '\0' ? s.detail : NULL);
        put_text(item, "text", text);
        append_json(items, item);
    }
    put_json(o, "shortcomings", items);
}
