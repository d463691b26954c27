#include "service/view_impl.h"

#include <glib.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/state_edit.h"

void view_time(int64_t ms, char out[32])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;
    char day[24] = "";

    if (gmtime_r(&seconds, &tm) == NULL || strftime(day, sizeof day, "%Y-%m-%dT%H:%M:%S", &tm) == 0) {
        day[0] = '\0';
    }
    (void)snprintf(out, 32, "%s.%03dZ", day, (int)(ms % 1000 + 1000) % 1000);
}

bool view_local_time(int64_t ms, char out[32])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm tm;

    return ms != 0 && localtime_r(&seconds, &tm) != NULL && strftime(out, 32, "%Y-%m-%d %H:%M:%S", &tm) > 0;
}

void view_put(struct json_object *o, const char *key, struct json_object *value)
{
    put_json(o, key, value);
}

/* Adds a member without copying its key, because a status has thousands of keys. */
static void put_member_with_constant_key(struct json_object *o, const char *key, struct json_object *value)
{
    (void)json_object_object_add_ex(o, key, value, JSON_C_OBJECT_KEY_IS_CONSTANT);
}

void view_put_int(struct json_object *o, const char *key, uint64_t value)
{
    put_member_with_constant_key(o, key,
                                 json_object_new_int64(value > INT64_MAX ? INT64_MAX : (int64_t)value));
}

void view_put_bool(struct json_object *o, const char *key, bool value)
{
    put_member_with_constant_key(o, key, json_object_new_boolean(value));
}

/* Replaces invalid UTF-8 and control characters with '?'. Agent output is arbitrary and may be cut in the
 * middle of a character. */
struct json_object *view_text(const char *text, size_t len)
{
    char *copy;
    struct json_object *o;
    size_t plain = 0;

    while (plain < len && text[plain] >= 0x20 && text[plain] < 0x7f) {
        plain++;
    }
    if (plain == len) { /* fast path for printable ASCII */
        return json_object_new_string_len(text, (int)len);
    }
    copy = malloc(len);
    if (copy == NULL) {
        return json_object_new_string("(out of memory)");
    }
    for (size_t i = 0; i < len; i++) {
        copy[i] = g_ascii_iscntrl(text[i]) && text[i] != '\n' && text[i] != '\t' ? '?' : text[i];
    }
    for (const char *at = copy; !g_utf8_validate_len(at, (size_t)(copy + len - at), &at);) {
        copy[at - copy] = '?';
    }
    o = json_object_new_string_len(copy, (int)len);
    free(copy);
    return o;
}

/* An empty string becomes null. */
void view_put_text(struct json_object *o, const char *key, const char *value)
{
    put_member_with_constant_key(o, key, value && *value ? view_text(value, strlen(value)) : NULL);
}

/* Adds an operation or rule ID, or null for 0. IDs are JSON strings, because clients treat them as opaque
 * names. */
void view_put_id(struct json_object *o, const char *key, uint64_t id)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, id);
    view_put_text(o, key, id ? text : NULL);
}

void view_put_time(struct json_object *o, const char *key, int64_t ms)
{
    char text[32];

    view_time(ms, text);
    view_put_text(o, key, ms ? text : NULL);
}

/* Returns the node's name, "node N" if the state does not know the node, or NULL for ID 0. */
struct json_object *view_node_name(const struct view *v, uint32_t id)
{
    const struct node *n = state_node(v->s, id);
    char text[24];

    if (id == 0) {
        return NULL;
    }
    (void)snprintf(text, sizeof text, "node %u", id); /* for a node that has never joined */
    return json_object_new_string(n ? n->name : text);
}

struct json_object *view_node_names(const struct view *v, node_set set)
{
    struct json_object *names = json_object_new_array();

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        if ((set & NODE_BIT(id)) != 0) {
            append_json(names, view_node_name(v, id));
        }
    }
    return names;
}

static void put_enum_field_as_text(struct json_object *o, const struct field *f, uint32_t value)
{
    char text[TEXT_SIZE], word[NAME_SIZE];
    struct json_object *list;

    choices_format(f->arg.choices, f->arg.many ? value : UINT32_C(1) << value, text);
    if (!f->arg.many) {
        view_put_text(o, field_name(f), text);
        return;
    }
    list = json_object_new_array();
    for (const char *at = text; list_next(&at, word);) {
        append_text(list, word);
    }
    put_member_with_constant_key(o, field_name(f), list);
}

static void put_field(const struct view *v, struct json_object *o, const struct field *f, const void *object)
{
    const char *key = field_name(f);
    uint64_t value = f->storage != STORED_TEXT ? field_get_number(f, object) : 0;

    if (f->storage == STORED_TEXT) {
        view_put_text(o, key, (const char *)object + f->offset);
    } else if (f->storage == STORED_BOOL) {
        view_put_bool(o, key, value != 0);
    } else if (f->arg.type == ARG_WORD) {
        put_enum_field_as_text(o, f, (uint32_t)value);
    } else if (f->arg.type == ARG_NODES) {
        put_member_with_constant_key(o, key, view_node_names(v, value));
    } else if (f->arg.type == ARG_TIME) {
        view_put_time(o, key, (int64_t)value);
    } else if (f->arg.type == ARG_OP || f->arg.type == ARG_RULE) {
        view_put_id(o, key, value);
    } else {
        view_put_int(o, key, value);
    }
}

void view_put_fields(const struct view *v, struct json_object *o, const struct object_type *type,
                     const void *object)
{
    EACH_FIELD(type, f)
    {
        if ((f->use & IN_JSON) != 0 && !json_object_object_get_ex(o, field_name(f), NULL)) {
            put_field(v, o, f, object);
        }
    }
}

const char *view_names_text(const struct view *v, node_set set, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (uint32_t id = 1; id <= NODES_MAX && len < size; id++) {
        const struct node *n = state_node(v->s, id);

        if ((set & NODE_BIT(id)) != 0 && n != NULL) {
            len += (size_t)snprintf(out + len, size - len, "%s%s", len ? ", " : "", n->name);
        }
    }
    return out;
}

const char *view_who_answers(const struct view *v, char out[400])
{
    return view_names_text(v, v->world.present, out, 400)[0] != '\0' ? out : "only this one";
}

const char *view_count_by_priority(const unsigned count[PRIO_HIGH + 1], char out[TEXT_SIZE])
{
    out[0] = '\0';
    for (int p = PRIO_HIGH; p >= PRIO_NONE; p--) {
        if (count[p] > 0) {
            text_append(out, TEXT_SIZE, "%s%u %s", out[0] != '\0' ? ", " : "", count[p],
                        p == PRIO_NONE ? "with priority=none" : priority_key((enum priority)p));
        }
    }
    return out;
}

bool view_is_on_volume(const struct state *s, const struct vm *vm, const struct volume *vol)
{
    for (unsigned i = 0; i < vm->disks; i++) {
        if (vm_volume(s, vm->disk[i]) == vol) {
            return true;
        }
    }
    return false;
}

unsigned view_vms_on(const struct state *s, uint32_t node)
{
    unsigned n = 0, some;
    struct vm *const *vm = state_on(s, node, &some);

    for (unsigned i = 0; i < some; i++) {
        n += vm_claim(vm[i], node) != NULL;
    }
    return n;
}

node_set view_nodes_online(const struct state *s)
{
    node_set set = 0;

    for (uint32_t id = 1; id <= NODES_MAX; id++) {
        const struct node *n = state_node(s, id);

        if (n != NULL && n->state == NODE_ONLINE) {
            set |= NODE_BIT(id);
        }
    }
    return set;
}

struct json_object *view_name_list(const char *list)
{
    struct json_object *names = list[0] != '\0' ? json_object_new_array() : NULL;
    char name[NAME_SIZE];

    while (list_next(&list, name)) {
        append_text(names, name);
    }
    return names;
}
