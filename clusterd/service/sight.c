#include "service/sight.h"

#include <glib.h>
#include <inttypes.h>
#include <string.h>

#include "service/access.h"
#include "service/view_secret.h"

#define NAME_CHARACTERS G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-"

/*
 * A sight is a JSON object with these texts:
 *
 *   vms        the patterns of the caller's roles
 *   templates  their templates, whose names need no mask
 *   command    of the request
 *   request    its arguments, if the answer can repeat them
 *   search     of `events`, if it has one
 */

bool view_shows_vm(const struct view *v, const char *name)
{
    return v->sight == NULL || (name != NULL && patterns_match(get_text(v->sight, "vms"), name));
}

/* ---- masking names in sentences ---- */

static size_t length_of_word(const char *text)
{
    size_t length = strspn(text, NAME_CHARACTERS);

    while (length > 0 && text[length - 1] == '.') {
        length--;
    }
    return length;
}

static bool has_word(const char *text, const char *word)
{
    for (size_t length; *text != '\0'; text += MAX(length, 1)) {
        length = length_of_word(text);
        if (length == strlen(word) && strncmp(text, word, length) == 0) {
            return true;
        }
    }
    return false;
}

/* The audit trail also names VMs that no longer exist. A word from the request stays, because its mask would
 * confirm a guess. */
static bool is_hidden_name(const struct view *v, const GString *before, const char *word)
{
    const bool may_be_other_object =
        state_node_by_name(v->s, word) != NULL || state_volume(v->s, word) != NULL;
    const bool is_vm =
        g_str_has_suffix(before->str, "VM '") || (state_vm(v->s, word) != NULL && !may_be_other_object);

    return is_vm && !view_shows_vm(v, word) && !list_contains(get_text(v->sight, "templates"), word) &&
           !has_word(get_text(v->sight, "request"), word);
}

bool sight_mask_string(const struct view *v, struct json_object *string)
{
    g_autoptr(GString) masked = g_string_new(NULL);
    bool has_changed = false;
    size_t length;

    for (const char *at = json_object_get_string(string); *at != '\0'; at += length) {
        char word[NAME_SIZE];

        length = MAX(length_of_word(at), 1);
        (void)g_strlcpy(word, at, MIN(length + 1, sizeof word));
        if (is_hidden_name(v, masked, word)) {
            g_string_append(masked, SIGHT_MASK);
            has_changed = true;
        } else {
            g_string_append_len(masked, at, (gssize)length);
        }
    }
    return has_changed && json_object_set_string(string, masked->str) != 0;
}

/* The members in which the cluster writes sentences, or lists of them. */
static bool is_sentence(const char *key)
{
    return list_contains(
        "message,error,text,why,reason,reasons,waits,problem,outlook,summary,warning,adapted,"
        "tied_why,abroad_why,restart_needed,no_action,cancelling",
        key);
}

static bool is_hint(const char *key)
{
    return list_contains("hint,remedy", key);
}

/* Returns true if the value is a sentence that has changed. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as our own answers */
static bool mask_tree(const struct view *v, const char *key, struct json_object *value)
{
    if (json_object_is_type(value, json_type_string)) {
        return (is_sentence(key) || is_hint(key)) && sight_mask_string(v, value);
    }
    for (size_t i = 0; i < list_length(value); i++) {
        (void)mask_tree(v, key, json_object_array_get_idx(value, i));
    }
    if (!json_object_is_type(value, json_type_object)) {
        return false;
    }
    JSON_EACH(value, it)
    {
        const char *member = json_object_iter_peek_name(&it);

        if (mask_tree(v, member, json_object_iter_peek_value(&it)) && is_hint(member)) {
            (void)json_object_set_string(json_object_iter_peek_value(&it), "ask an administrator");
        }
    }
    return false;
}

/* ---- a request ---- */

struct request_key {
    char text[24];
};

static struct request_key key_of(uint64_t request)
{
    struct request_key key;

    (void)g_snprintf(key.text, sizeof key.text, "%" PRIu64, request);
    return key;
}

static void append_list(GString *all, const char *list)
{
    g_string_append_printf(all, "%s%s", all->len > 0 && list[0] != '\0' ? "," : "", list);
}

static struct json_object *new_sight(const struct call *c)
{
    g_autoptr(GString) vms = g_string_new(NULL), templates = g_string_new(NULL);
    struct json_object *sight = json_object_new_object();

    for (unsigned i = 0; i < c->view.s->roles; i++) {
        if (caller_has_role(c, c->view.s->role[i])) {
            append_list(vms, c->view.s->role[i]->vms);
            append_list(templates, c->view.s->role[i]->templates);
        }
    }
    put_text(sight, "vms", vms->str);
    put_text(sight, "templates", templates->str);
    put_text(sight, "command", c->command->name);
    return sight;
}

void sight_begin(struct call *c)
{
    const bool reads_events = strcmp(c->command->name, "events") == 0;

    if (access_allows(c, ACCESS_VIEW, NULL) || !owner_has_vm(c, NULL)) {
        return;
    }
    c->view.sight = new_sight(c);
    /* The store would search the hidden rows and names too, and its positions would show what it has found.
     */
    if (reads_events && arg_is_value(arg_get(c, "search"))) {
        put_text(c->view.sight, "search", arg_text(c, "search"));
        json_object_object_del(c->args, "search");
    }
    put_text(c->view.sight, "request",
             arg_get(c, "vm") != NULL && !reads_events ? json_object_to_json_string(c->args) : "");
    if (c->ctx->sights == NULL) {
        c->ctx->sights = json_object_new_object();
    }
    put_json(c->ctx->sights, key_of(c->request).text, c->view.sight);
}

static struct json_object *sight_of_request(const struct request_ctx *ctx, uint64_t request)
{
    return get_json(ctx->sights, key_of(request).text);
}

static void keep_matching_events(struct json_object *events, const char *search)
{
    for (size_t i = list_length(events); search != NULL && i-- > 0;) {
        struct json_object *event = json_object_array_get_idx(events, i);

        if (get_json(event, "gap") == NULL && !view_event_matches_search(event, search)) {
            (void)json_object_array_del_idx(events, i, 1);
        }
    }
}

static void limit_answer(const struct shell *sh, struct json_object *sight, struct json_object *answer)
{
    struct json_object *result = get_json(answer, "result");
    struct view v;

    view_init(&v, sh);
    v.sight = sight;
    if (result != NULL) {
        view_reduce_for_owner(&v, get_text(sight, "command"), result);
    }
    (void)mask_tree(&v, "", answer);
    keep_matching_events(get_json(result, "events"), get_text(sight, "search"));
}

void sight_end(struct request_ctx *ctx, uint64_t request, struct json_object *answer)
{
    struct json_object *sight = sight_of_request(ctx, request);

    if (sight == NULL) {
        return;
    }
    if (answer != NULL) {
        limit_answer(ctx->shell, sight, answer);
    }
    json_object_object_del(ctx->sights, key_of(request).text);
    if (json_object_object_length(ctx->sights) == 0) {
        json_object_put(g_steal_pointer(&ctx->sights));
    }
}
