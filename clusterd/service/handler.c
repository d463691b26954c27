#include "service/handler.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct json_object *arg_get(const struct call *c, const char *name)
{
    struct json_object *o = NULL;

    (void)json_object_object_get_ex(c->args, name, &o);
    return o;
}

const char *arg_text(const struct call *c, const char *name)
{
    struct json_object *o;

    return json_object_object_get_ex(c->args, name, &o) ? json_object_get_string(o) : NULL;
}

bool arg_flag(const struct call *c, const char *name)
{
    struct json_object *o;

    return json_object_object_get_ex(c->args, name, &o) && json_object_get_boolean(o);
}

uint64_t arg_number(const struct call *c, const char *name, uint64_t dflt)
{
    struct json_object *o;

    return json_object_object_get_ex(c->args, name, &o) ? json_object_get_uint64(o) : dflt;
}

const struct node *arg_node(const struct call *c, const char *name)
{
    const char *text = arg_text(c, name);

    return text ? state_node_by_name(c->view.s, text) : NULL;
}

node_set arg_nodes(const struct call *c, const char *name)
{
    struct json_object *names = arg_get(c, name);
    node_set nodes = 0;

    for (size_t i = 0; names != NULL && i < json_object_array_length(names); i++) {
        nodes |= NODE_BIT(state_node_by_name(c->view.s, text_at(names, i))->id);
    }
    return nodes;
}

uint32_t arg_member_id(const struct call *c, const char *text)
{
    const struct node *n = state_node_by_name(c->view.s, text);
    const char *digits = text + (strncmp(text, "node ", 5) == 0 ? 5 : 0);
    unsigned long id = strspn(digits, "0123456789") == strlen(digits) ? strtoul(digits, NULL, 10) : 0;

    if (n != NULL) {
        return n->id;
    }
    return id >= 1 && id <= NODES_MAX && state_node(c->view.s, (uint32_t)id) == NULL &&
                   (c->view.world.members & NODE_BIT(id)) != 0
               ? (uint32_t)id
               : 0;
}

int refuse_unknown_node(struct call *c, const char *name)
{
    (void)err_set(c->err, RC_NOT_FOUND, "node '%.63s' does not exist", name);
    err_hint(c->err, "to list the nodes: clusterctl node list");
    return RC_NOT_FOUND;
}

int refuse_unknown(struct call *c, const char *what, const char *name)
{
    (void)err_set(c->err, RC_NOT_FOUND, "%s '%s' does not exist", what, name);
    err_hint(c->err, "to see the existing names: clusterctl %s list", strcmp(what, "VM") == 0 ? "vm" : what);
    return RC_NOT_FOUND;
}

int refuse_without_quorum(struct call *c)
{
    (void)err_set(c->err, RC_NO_QUORUM, "no quorum: %s", c->view.problem);
    err_hint(c->err, "to see the votes: clusterctl quorum");
    return RC_NO_QUORUM;
}

struct json_object *answer_wrap(const char *key, struct json_object *value)
{
    struct json_object *o = json_object_new_object();

    put_json(o, key, value);
    return o;
}

int fill_word(struct call *c, const char *arg)
{
    const char *word = arg_text(c, arg);

    return word == NULL ? 0 : event_put(&c->event, arg, word);
}

int fill_number(struct call *c, const char *arg)
{
    return arg_get(c, arg) == NULL ? 0 : event_putf(&c->event, arg, "%" PRIu64, arg_number(c, arg, 0));
}

int fill_pairs(struct call *c, const char *arg, const char *prefix)
{
    struct json_object *pairs;

    if (!json_object_object_get_ex(c->args, arg, &pairs)) {
        return 0;
    }
    JSON_EACH(pairs, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        struct json_object *value = json_object_iter_peek_value(&it);

        char full[NAME_SIZE + 8];

        (void)snprintf(full, sizeof full, "%s%s", prefix, key);
        if (event_put(&c->event, full, json_object_get_string(value)) != 0) {
            return err_set(
                c->err, RC_BAD_INPUT,
                "cannot add parameter '%s': together, the command's parameters exceed the size limit", key);
        }
    }
    return 0;
}

/* Adds a node list argument to the event, as comma-separated node IDs. */
static int add_node_ids_arg_to_event(struct call *c, const char *arg)
{
    struct json_object *nodes = arg_get(c, arg);
    char ids[NODES_MAX * 4] = "";
    size_t len = 0;

    for (size_t i = 0; i < json_object_array_length(nodes) && len < sizeof ids; i++) {
        const char *name = text_at(nodes, i);

        len += (size_t)snprintf(ids + len, sizeof ids - len, "%s%u", i ? "," : "",
                                state_node_by_name(c->view.s, name)->id);
    }
    return event_put(&c->event, arg, ids);
}

static int check_field_feature_level_and_range(struct call *c, const struct field *f)
{
    const char *key = f->arg.key;
    bool text = f->storage == STORED_TEXT;
    uint64_t value = text ? strlen(arg_text(c, key)) : arg_number(c, key, 0);

    if (f->level > c->view.s->level) {
        return refuse_level(c->err, key, f->level, c->view.s->level);
    }
    if (f->max != 0 && (value < f->min || value > f->max)) {
        return err_set(c->err, RC_USAGE, "'%s' must be %" PRIu64 " to %" PRIu64 "%s", key, f->min, f->max,
                       text ? " bytes long" : "");
    }
    return 0;
}

static int add_field_arg_to_event(struct call *c, const struct field *f)
{
    const struct command_arg *a = &f->arg;

    if (a->type == ARG_FLAG && !arg_flag(c, a->key)) {
        return 0;
    }
    if (check_field_feature_level_and_range(c, f) != 0) {
        return c->err->rc;
    }
    if (a->type == ARG_FLAG) {
        return event_put(&c->event, a->key, "1");
    }
    if (a->type == ARG_NODES) {
        return add_node_ids_arg_to_event(c, a->key);
    }
    return field_is_number(f) ? fill_number(c, a->key) : fill_word(c, a->key);
}

int fill_fields(struct call *c, const struct object_type *type)
{
    int rc = 0;

    EACH_FIELD(type, f)
    {
        if (rc == 0 && (f->use & IN_EVENT) != 0 && field_is_argument(type, f, c->command->name) &&
            arg_get(c, f->arg.key) != NULL) {
            rc = add_field_arg_to_event(c, f);
        }
    }
    return rc;
}

int fill_subject(struct call *c, struct json_object **result)
{
    (void)result;
    (void)snprintf(c->event.subject, sizeof c->event.subject, "%s", arg_text(c, c->command->arg[0].key));
    return 0;
}

int check_event_size(struct call *c)
{
    struct buf b = BUF_INIT;
    size_t len;

    event_encode(&c->event, &b);
    len = b.failed ? SIZE_MAX : b.len;
    buf_fini(&b);
    if (len > JOURNAL_PAYLOAD_MAX) {
        return err_set(c->err, RC_BAD_INPUT, "the '%s' request is too large: the limit is %d bytes",
                       c->command->name, JOURNAL_PAYLOAD_MAX);
    }
    return 0;
}
