#include "service/view_secret.h"

#include <stdio.h>
#include <string.h>

#include "common/secret.h"

#define MESSAGE_SIZE 1024

void view_collect_secrets(const struct state *s, struct buf *secrets)
{
    for (unsigned i = 0; i < s->fences; i++) {
        for (unsigned k = 0; k < s->fence[i]->params; k++) {
            secret_collect_from_param(secrets, SECRET_FENCE, s->fence[i]->param[k].key,
                                      s->fence[i]->param[k].value);
        }
    }
    for (unsigned i = 0; i < s->alerts; i++) {
        const struct alert *al = s->alert[i];

        for (unsigned k = 0; k < al->params; k++) {
            secret_collect_from_param(secrets, SECRET_ALERT, al->param[k].key, al->param[k].value);
        }
        if (al->program[0] != '\0') {
            secret_collect_from_param(secrets, SECRET_ALERT, "recipient", al->recipient);
        }
    }
    for (unsigned i = 0; i < s->volumes; i++) {
        secret_collect_from_agents(secrets, s->volume[i]->agents);
    }
}

static const char *json_member_text_or_empty(struct json_object *o, const char *key)
{
    const char *text = get_text(o, key);

    return text != NULL ? text : "";
}

/* Masks the known secrets only in agent output, which is a whole "error" value or the part of a message
 * after the first colon. The rest is clusterd's fixed wording: if a secret equals a word in it, a reader
 * could tell from the mask which word that is. */
static void mask_secrets_in_message(struct json_object *o, const char *key, const struct buf *secrets,
                                    char text[MESSAGE_SIZE])
{
    char *output;

    secret_mask_command(text, MESSAGE_SIZE);
    output = strcmp(key, "error") == 0 ? text : strstr(text, ": ");
    if (output != NULL && json_member_text_or_empty(o, "vm")[0] == '\0') {
        secret_mask_listed_values(secrets, output, MESSAGE_SIZE - (size_t)(output - text));
    }
}

/* Masks a long text, such as that of `explain`, one line at a time. Each line is a message. */
static void mask_secrets_in_each_line(struct json_object *o, const char *key, const struct buf *secrets)
{
    struct buf masked = BUF_INIT;

    for (const char *line = json_member_text_or_empty(o, key); *line != '\0';) {
        size_t len = strcspn(line, "\n"), newline = line[len] == '\n';
        char text[MESSAGE_SIZE];

        (void)snprintf(text, sizeof text, "%.*s", (int)len, line);
        mask_secrets_in_message(o, key, secrets, text);
        buf_raw(&masked, text, strlen(text));
        buf_raw(&masked, "\n", newline);
        line += len + newline;
    }
    buf_u8(&masked, 0);
    put_text(o, key, masked.failed ? SECRET_MASK : (const char *)masked.data);
    buf_fini(&masked);
}

/* Masks the secrets in the string o[key]. Returns true if that might have changed the string. */
static bool mask_secrets_in_json_member(struct json_object *o, const char *key, const struct buf *secrets)
{
    char text[MESSAGE_SIZE];

    if ((size_t)snprintf(text, sizeof text, "%s", json_member_text_or_empty(o, key)) >= sizeof text) {
        mask_secrets_in_each_line(o, key, secrets);
        return true;
    }
    mask_secrets_in_message(o, key, secrets, text);
    if (strcmp(text, json_member_text_or_empty(o, key)) == 0) {
        return false;
    }
    put_text(o, key, text);
    return true;
}

bool view_event_matches_search(struct json_object *event, const char *search)
{
    static const char *const keys[] = {"kind", "node", "vm", "text", "why"};
    bool found = false;

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        found = found || strcasestr(json_member_text_or_empty(event, keys[i]), search) != NULL;
    }
    return found;
}

static bool mask_secrets_in_text_fields(struct json_object *o, const struct buf *secrets)
{
    static const char *const keys[] = {"text", "why", "error", "waits", "reason"};
    bool changed = false;

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (json_object_is_type(json_object_object_get(o, keys[i]), json_type_string)) {
            changed = mask_secrets_in_json_member(o, keys[i], secrets) || changed;
        }
    }
    return changed;
}

/* Returns true for parts of the response that describe VMs. They are skipped, because they are large and
 * VM agents get no secrets. */
static bool json_member_describes_vms(struct json_object *o, const char *key)
{
    return strcmp(key, "vms") == 0 ||
           (strcmp(key, "blockers") == 0 && json_member_text_or_empty(o, "vm")[0] != '\0');
}

/* Masks the secrets in a JSON value recursively. Returns false if the value must be removed from its
 * array, because it is an event that no longer matches `search` after masking. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as our own answers */
static bool mask_and_filter_json_tree(struct json_object *value, const struct buf *secrets,
                                      const char *search)
{
    if (json_object_is_type(value, json_type_array)) {
        for (size_t i = json_object_array_length(value); i-- > 0;) {
            if (!mask_and_filter_json_tree(json_object_array_get_idx(value, i), secrets, search)) {
                (void)json_object_array_del_idx(value, i, 1);
            }
        }
    }
    if (!json_object_is_type(value, json_type_object)) {
        return true;
    }
    JSON_EACH(value, it)
    {
        if (!json_member_describes_vms(value, json_object_iter_peek_name(&it))) {
            (void)mask_and_filter_json_tree(json_object_iter_peek_value(&it), secrets, search);
        }
    }
    return !mask_secrets_in_text_fields(value, secrets) || search == NULL ||
           view_event_matches_search(value, search);
}

void view_mask_secrets(const struct view *v, struct json_object *answer, const char *search)
{
    struct buf list = BUF_INIT;

    view_collect_secrets(v->s, &list);
    (void)mask_and_filter_json_tree(answer, &list, search);
    buf_fini(&list);
}
