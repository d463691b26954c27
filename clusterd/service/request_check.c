/* request_check.c - validates a client's untrusted arguments against the command's definition. */
#include "service/handler.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/json.h"
#include "common/name.h"

#define PAIRS_MAX  256 /* KEY=VALUE pairs per command */
#define QUOTED_MAX 200

/* Returns the argument's name for messages. It has no leading dashes, because the value may also come from
 * a configuration file. */
static const char *arg_label(const struct command_arg *a)
{
    return a->option != NULL ? a->option : a->key;
}

static int set_bad_value_error(struct call *c, const char *arg_name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
static int set_bad_value_error(struct call *c, const char *arg_name, const char *fmt, ...)
{
    char msg[400];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(msg, sizeof msg, fmt, ap);
    va_end(ap);
    return err_set(c->err, RC_USAGE, "the value of '%s' %s", arg_name, msg);
}

/* Returns true for ASCII and Latin-1 control characters, U+FFFE and U+FFFF, which an XML configuration
 * file cannot hold. */
static bool is_unprintable(const unsigned char *c)
{
    return c[0] < 0x20 || c[0] == 0x7f || (c[0] == 0xc2 && c[1] < 0xa0) ||
           (c[0] == 0xef && c[1] == 0xbf && c[2] >= 0xbe);
}

bool arg_is_value(struct json_object *o)
{
    const char *text;
    size_t len;

    if (!json_object_is_type(o, json_type_string)) {
        return false;
    }
    text = json_object_get_string(o);
    len = (size_t)json_object_get_string_len(o);
    if (len > EVENT_VALUE_MAX) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if (is_unprintable((const unsigned char *)text + i)) {
            return false;
        }
    }
    return true;
}

static bool value_can_be_quoted_in_error(struct json_object *o)
{
    return arg_is_value(o) && json_object_get_string_len(o) <= QUOTED_MAX;
}

static int set_expected_value_error(struct call *c, const struct command_arg *a,
                                    struct json_object *given_value, const char *expected,
                                    const char *expected_suffix)
{
    return value_can_be_quoted_in_error(given_value)
               ? set_bad_value_error(c, arg_label(a), "must be %s%s, not '%s'", expected, expected_suffix,
                                     json_object_get_string(given_value))
               : set_bad_value_error(c, arg_label(a), "must be %s%s", expected, expected_suffix);
}

static int check_arg_is_valid_name(struct call *c, const struct command_arg *a, struct json_object *o)
{
    if (arg_is_value(o) && name_valid(json_object_get_string(o))) {
        return 0;
    }
    if (value_can_be_quoted_in_error(o)) {
        (void)err_set(c->err, RC_USAGE, "'%s' is not a valid name", json_object_get_string(o));
    } else {
        (void)set_bad_value_error(c, arg_label(a), "is not a valid name");
    }
    err_hint(c->err,
             "a name has 1 to 63 letters, digits, '.', '_' or '-', and begins with a letter or digit");
    return RC_USAGE;
}

static int check_arg_is_list_of_valid_names(struct call *c, const struct command_arg *a,
                                            struct json_object *o)
{
    size_t n = json_object_is_type(o, json_type_array) ? json_object_array_length(o) : 0;
    int rc = 0;

    if (n == 0) {
        return set_bad_value_error(c, arg_label(a), "must be a list of names");
    }
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = check_arg_is_valid_name(c, a, json_object_array_get_idx(o, i));
    }
    return rc;
}

static int check_arg_names_existing_node(struct call *c, const struct command_arg *a, struct json_object *o)
{
    const char *text;

    if (!arg_is_value(o)) {
        return set_bad_value_error(c, arg_label(a), "must be a node name");
    }
    text = json_object_get_string(o);
    if (a->type == ARG_MEMBERS ? arg_member_id(c, text) == 0 : state_node_by_name(c->view.s, text) == NULL) {
        return refuse_unknown_node(c, text);
    }
    return 0;
}

static int check_arg_lists_existing_nodes(struct call *c, const struct command_arg *a, struct json_object *o)
{
    size_t n = json_object_is_type(o, json_type_array) ? json_object_array_length(o) : 0;
    int rc = 0;

    if (n == 0 || n > NODES_MAX) {
        return set_bad_value_error(c, arg_label(a), "must be a list of 1 to %d nodes", NODES_MAX);
    }
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = check_arg_names_existing_node(c, a, json_object_array_get_idx(o, i));
    }
    return rc;
}

static int check_arg_is_allowed_choice(struct call *c, const struct command_arg *a, struct json_object *o)
{
    if (arg_is_value(o) && command_choice(a, json_object_get_string(o))) {
        return 0;
    }
    return set_expected_value_error(c, a, o, "one of ", a->choices);
}

/* Accepts a JSON number or a string of digits, because operation IDs are strings in JSON. */
static int check_arg_is_whole_number(struct call *c, const struct command_arg *a, struct json_object *o)
{
    const char *text = "";

    if (json_object_is_type(o, json_type_int) && json_object_get_int64(o) >= 0 &&
        json_object_get_int64(o) <= INT64_C(1) << 53) {
        return 0;
    }
    if (json_object_is_type(o, json_type_string)) {
        text = json_object_get_string(o);
    }
    if (*text == '\0' || strlen(text) > 15 || strspn(text, "0123456789") != strlen(text)) {
        if (a->type == ARG_OP || a->type == ARG_RULE) {
            (void)err_set(c->err, RC_USAGE, "an ID must be a whole number");
            err_hint(c->err, "list the IDs: clusterctl %s list", a->type == ARG_OP ? "ops" : "rule");
            return RC_USAGE;
        }
        return set_expected_value_error(c, a, o, "a whole number", " from 0 to 2^53");
    }
    return 0;
}

/* The error does not quote the value, because it may be a password. `limit` is the one that the error states.
 */
static int check_text_with_limit(struct call *c, const char *arg_name, struct json_object *value, int limit)
{
    if (arg_is_value(value)) {
        return 0;
    }
    return set_bad_value_error(c, arg_name, "must be text of at most %d bytes without control characters",
                               limit);
}

static int check_short_printable_text(struct call *c, const char *arg_name, struct json_object *value)
{
    return check_text_with_limit(c, arg_name, value, EVENT_VALUE_MAX);
}

static int check_key_value_pairs_arg(struct call *c, const char *arg, struct json_object *o, int limit)
{
    int n = json_object_is_type(o, json_type_object) ? json_object_object_length(o) : -1;

    if (n < 0 || n > PAIRS_MAX) {
        return set_bad_value_error(c, arg, "must be an object with at most %d key-value pairs", PAIRS_MAX);
    }
    JSON_EACH(o, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        struct json_object *value = json_object_iter_peek_value(&it);

        if (!name_valid(key) || strlen(key) + sizeof "param." > NAME_SIZE) {
            AUTO_JSON struct json_object *text = json_object_new_string(key);

            return err_set(c->err, RC_USAGE,
                           "invalid key '%s': a key has 1 to 57 letters, digits, '.', '_' or '-'",
                           value_can_be_quoted_in_error(text) ? key : "…");
        }
        if (check_text_with_limit(c, key, value, limit) != 0) {
            return RC_USAGE;
        }
    }
    return 0;
}

static int check_domain_xml_arg(struct call *c, const char *arg, struct json_object *o)
{
    if (!json_object_is_type(o, json_type_string)) {
        return set_bad_value_error(c, arg, "must be a string");
    }
    if (json_object_get_string_len(o) > EVENT_TEXT_MAX) {
        return err_set(c->err, RC_BAD_INPUT, "the domain XML has %d bytes, but the limit is %d",
                       json_object_get_string_len(o), EVENT_TEXT_MAX);
    }
    return 0;
}

static int check_string_list_arg(struct call *c, const char *arg, struct json_object *o)
{
    size_t n = json_object_is_type(o, json_type_array) ? json_object_array_length(o) : 0;
    int rc = 0;

    if (n == 0 || n > PAIRS_MAX) {
        return set_bad_value_error(c, arg, "must be a list of 1 to %d strings", PAIRS_MAX);
    }
    for (size_t i = 0; i < n && rc == 0; i++) {
        rc = check_short_printable_text(c, arg, json_object_array_get_idx(o, i));
    }
    return rc;
}

static int check_arg(struct call *c, const struct command_arg *a, struct json_object *o)
{
    switch (a->type) {
    case ARG_FLAG:
        return json_object_is_type(o, json_type_boolean)
                   ? 0
                   : set_bad_value_error(c, arg_label(a), "must be true or false");
    case ARG_WORD:
        return check_arg_is_allowed_choice(c, a, o);
    case ARG_NUMBER:
    case ARG_DURATION:
    case ARG_RATE:
    case ARG_RATE_HOURS:
    case ARG_SIZE:
    case ARG_BYTES:
    case ARG_FUTURE:
    case ARG_TIME:
    case ARG_OP:
    case ARG_RULE:
        return check_arg_is_whole_number(c, a, o);
    case ARG_TEXT:
    case ARG_PATH:
    case ARG_ANY_NODE:
        return check_short_printable_text(c, arg_label(a), o);
    case ARG_TEXTS:
        return check_string_list_arg(c, arg_label(a), o);
    case ARG_FILE:
        return check_domain_xml_arg(c, arg_label(a), o);
    case ARG_NAME:
    case ARG_VM:
    case ARG_VOLUME:
    case ARG_FENCE:
    case ARG_ALERT:
    case ARG_SITE:
    case ARG_ROLE:
    case ARG_TOKEN:
    case ARG_NETWORK:
        return check_arg_is_valid_name(c, a, o);
    case ARG_VMS:
        return check_arg_is_list_of_valid_names(c, a, o);
    case ARG_NODE:
        return check_arg_names_existing_node(c, a, o);
    case ARG_NODES:
    case ARG_MEMBERS:
        return check_arg_lists_existing_nodes(c, a, o);
    case ARG_PAIRS:
        return check_key_value_pairs_arg(c, arg_label(a), o, EVENT_VALUE_MAX);
    case ARG_OPTIONS:
    case ARG_SETTINGS:
        return check_key_value_pairs_arg(c, arg_label(a), o, OPTION_TEXT_SIZE - 1);
    }
    return set_bad_value_error(c, arg_label(a), "has an unknown type");
}

int request_check(struct call *c)
{
    JSON_EACH(c->args, it)
    {
        const char *key = json_object_iter_peek_name(&it);
        const struct command_arg *a = command_key(c->command, key);
        int rc;

        if (a == NULL) {
            return err_set(c->err, RC_USAGE, "'%s' has no argument '%.63s'", c->command->name, key);
        }
        rc = check_arg(c, a, json_object_iter_peek_value(&it));
        if (rc != 0) {
            return rc;
        }
    }
    EACH_ARG(c->command, a)
    {
        if (a->key != NULL && (a->needed & IN_REQUEST) != 0 &&
            !json_object_object_get_ex(c->args, a->key, NULL)) {
            return err_set(c->err, RC_USAGE, "argument '%s' of '%s' is missing", a->key, c->command->name);
        }
    }
    return 0;
}
