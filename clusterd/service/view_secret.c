#include "service/view_secret.h"

#include <stdio.h>
#include <string.h>

#include "common/secret.h"

static void collect(const struct state *s, struct buf *list)
{
    for (unsigned i = 0; i < s->fences; i++) {
        for (unsigned k = 0; k < s->fence[i]->params; k++) {
            secret_collect(list, SECRET_FENCE, s->fence[i]->param[k].key, s->fence[i]->param[k].value);
        }
    }
    for (unsigned i = 0; i < s->alerts; i++) {
        const struct alert *al = s->alert[i];

        for (unsigned k = 0; k < al->params; k++) {
            secret_collect(list, SECRET_ALERT, al->param[k].key, al->param[k].value);
        }
        if (al->program[0] != '\0') {
            secret_collect(list, SECRET_ALERT, "recipient", al->recipient);
        }
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        secret_collect_agents(list, s->volume[i]->agents);
    }
}

static const char *member(struct json_object *event, const char *key)
{
    const char *text = json_object_get_string(json_object_object_get(event, key));

    return text != NULL ? text : "";
}

/* An agent's output follows the first colon of a text about a failure. The rest is clusterd's own wording,
 * in which a mask would give a secret away. True: the member has changed. */
static bool mask_member(struct json_object *event, const char *key, const struct buf *list)
{
    char text[sizeof(struct history_row)], *output;

    (void)snprintf(text, sizeof text, "%s", member(event, key));
    secret_mask_command(text, sizeof text);
    output = member(event, "vm")[0] == '\0' ? strstr(text, ": ") : NULL;
    if (output != NULL) {
        secret_scrub(list, output, sizeof text - (size_t)(output - text));
    }
    if (strcmp(text, member(event, key)) == 0) {
        return false;
    }
    (void)json_object_object_add(event, key, json_object_new_string(text));
    return true;
}

static bool matches(struct json_object *event, const char *search)
{
    static const char *const keys[] = {"kind", "node", "vm", "text", "why"};
    bool found = false;

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        found = found || strcasestr(member(event, keys[i]), search) != NULL;
    }
    return found;
}

void view_mask_events(const struct view *v, struct json_object *events, const char *search)
{
    struct buf list = BUF_INIT;

    collect(v->s, &list);
    for (size_t i = json_object_array_length(events); i-- > 0;) {
        struct json_object *event = json_object_array_get_idx(events, i);
        bool changed = mask_member(event, "text", &list);

        changed = mask_member(event, "why", &list) || changed;
        if (changed && search != NULL && !matches(event, search)) {
            (void)json_object_array_del_idx(events, i, 1);
        }
    }
    buf_fini(&list);
}
