#include "api/arguments.h"

#include "api/offer.h"
#include "common/name.h"
#include "common/rc.h"

#define KEY_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

/* ---- the arguments' names and forms ---- */

bool arguments_takes_pairs(const struct command_arg *a)
{
    return a->type == ARG_PAIRS || a->type == ARG_OPTIONS || a->type == ARG_SETTINGS;
}

bool arguments_takes_list(const struct command_arg *a)
{
    const char *placeholder = a->option != NULL ? a->value : a->word;

    if (a->many || a->type == ARG_VMS || a->type == ARG_NODES) {
        return true;
    }
    return a->choices == NULL && placeholder != NULL && strstr(placeholder, "…") != NULL;
}

struct member_name arguments_member_name(const struct command_arg *a)
{
    const char *from = a->option != NULL ? a->option : a->word + (a->word[0] == '[');
    struct member_name name = {};

    if (a->option == NULL && (arguments_takes_pairs(a) || !g_ascii_isupper(from[0]))) {
        from = a->key;
    }
    for (size_t i = 0; i < sizeof name.text - 1 && (g_ascii_isalnum(from[i]) || from[i] == '-'); i++) {
        name.text[i] = from[i] == '-' ? '_' : g_ascii_tolower(from[i]);
    }
    return name;
}

const struct command_arg *arguments_find(const struct command *command, const char *member)
{
    EACH_ARG(command, a)
    {
        if (offer_has_argument(command, a) && strcmp(arguments_member_name(a).text, member) == 0) {
            return a;
        }
    }
    return NULL;
}

/* ---- values ---- */

static int refuse(struct err *err, const char *member, const char *why)
{
    return err_set(err, RC_USAGE, "'%s' %s", member, why);
}

int arguments_read_flag(const char *member, struct json_object *value, bool *is_set, struct err *err)
{
    const char *text = value != NULL ? json_object_get_string(value) : "false";

    *is_set = strcmp(text, "true") == 0;
    return *is_set || strcmp(text, "false") == 0 ? 0 : refuse(err, member, "must be true or false");
}

/* Returns NULL unless the value is a whole number, or a string without a NUL. */
static const char *text_of(struct json_object *value)
{
    const char *text = json_object_get_string(value);

    if (json_object_is_type(value, json_type_string)) {
        return g_utf8_validate(text, json_object_get_string_len(value), NULL) ? text : NULL;
    }
    return json_object_is_type(value, json_type_int) ? text : NULL;
}

static int check_text(const char *member, const char *text, struct err *err)
{
    if (text == NULL) {
        return refuse(err, member, "must be a string or a whole number");
    }
    if (strlen(text) > ARGUMENTS_TEXT_MAX) {
        return refuse(err, member, "is longer than " G_STRINGIFY(ARGUMENTS_TEXT_MAX) " bytes");
    }
    for (const char *at = text; *at != '\0'; at++) {
        if (g_ascii_iscntrl(*at)) {
            return refuse(err, member, "must not contain control characters");
        }
    }
    return strchr(text, '/') == NULL || offer_allows_slash(member)
               ? 0
               : refuse(err, member, "must not contain '/', because the API accepts no paths");
}

/* Otherwise, `vm set` would read the VM "backup_to=…" as a setting. */
static bool is_name(const struct command_arg *a)
{
    return a->option == NULL && a->type >= ARG_NAME && a->type <= ARG_RULE;
}

static int add_value(const struct command_arg *a, const char *member, struct json_object *value,
                     struct arguments *out, struct err *err)
{
    const char *text = text_of(value);

    if (check_text(member, text, err) != 0) {
        return RC_USAGE;
    }
    if (is_name(a) && !name_valid(text)) {
        return refuse(err, member, "is not a valid name");
    }
    if (a->option != NULL) {
        g_ptr_array_add(out->options, g_strdup_printf("--%s=%s", a->option, text));
    } else {
        g_ptr_array_add(out->positionals, g_strdup(text));
    }
    return 0;
}

static int add_content(const struct command_arg *a, const char *member, struct json_object *value,
                       struct arguments *out, struct err *err)
{
    const char *text = text_of(value);

    if (text == NULL) {
        return refuse(err, member, "must be a string");
    }
    if (a->many) {
        g_string_append_printf(out->input, "%s\n", text);
    } else {
        g_string_append(out->input, text);
    }
    return 0;
}

/* An option gets the values of a list in one argument, because not all options may be repeated. */
static void join_options(const struct command_arg *a, GPtrArray *options, unsigned first)
{
    while (options->len > first + 1) {
        g_autofree char *before = options->pdata[first];
        const char *next = options->pdata[first + 1];

        options->pdata[first] = g_strconcat(before, ",", next + strlen("--=") + strlen(a->option), NULL);
        g_ptr_array_remove_index(options, first + 1);
    }
}

static int add_values(const struct command_arg *a, const char *member, struct json_object *value,
                      struct arguments *out, struct err *err)
{
    auto add = offer_takes_content(a) ? add_content : add_value;
    const unsigned first = out->options->len;
    int rc = 0;

    if (!json_object_is_type(value, json_type_array) || !arguments_takes_list(a)) {
        return add(a, member, value, out, err);
    }
    if (list_length(value) > ARGUMENTS_VALUES_MAX) {
        return refuse(err, member, "has more than " G_STRINGIFY(ARGUMENTS_VALUES_MAX) " values");
    }
    for (size_t i = 0; i < list_length(value) && rc == 0; i++) {
        rc = add(a, member, json_object_array_get_idx(value, i), out, err);
    }
    join_options(a, out->options, first);
    return rc;
}

static int add_pair(const char *key, struct json_object *value, struct arguments *out, struct err *err)
{
    const char *text = text_of(value);

    if (key[0] == '\0' || strlen(key) >= NAME_SIZE || key[strspn(key, KEY_CHARACTERS)] != '\0') {
        return err_set(err, RC_USAGE, "a key may have only lower-case letters, digits and '_'");
    }
    if (!offer_has_key(key)) {
        return refuse(err, key, "is a path on a host, so only clusterctl can set it");
    }
    if (check_text(key, text, err) != 0) {
        return RC_USAGE;
    }
    g_ptr_array_add(out->positionals, g_strconcat(key, "=", text, NULL));
    return 0;
}

static int add_pairs(const char *member, struct json_object *pairs, struct arguments *out, struct err *err)
{
    if (!json_object_is_type(pairs, json_type_object) ||
        json_object_object_length(pairs) > ARGUMENTS_VALUES_MAX) {
        return refuse(err, member,
                      "must be an object with at most " G_STRINGIFY(ARGUMENTS_VALUES_MAX) " keys");
    }
    JSON_EACH(pairs, it)
    {
        if (add_pair(json_object_iter_peek_name(&it), json_object_iter_peek_value(&it), out, err) != 0) {
            return RC_USAGE;
        }
    }
    return 0;
}

static int add_flag(const char *option, const char *member, struct json_object *value, struct arguments *out,
                    struct err *err)
{
    bool is_set;
    int rc = arguments_read_flag(member, value, &is_set, err);

    if (is_set) {
        g_ptr_array_add(out->options, g_strconcat("--", option, NULL));
    }
    return rc;
}

static int add_argument(const struct command_arg *a, struct json_object *members, struct arguments *out,
                        struct err *err)
{
    const struct member_name name = arguments_member_name(a);
    struct json_object *value = get_json(members, name.text);

    if (value == NULL || (json_object_is_type(value, json_type_array) && list_length(value) == 0)) {
        return (a->needed & ON_LINE) != 0 ? refuse(err, name.text, "is missing") : 0;
    }
    if (a->option != NULL && a->value == NULL) {
        return add_flag(a->option, name.text, value, out, err);
    }
    if (offer_takes_content(a)) {
        if (out->input != NULL) {
            return err_set(err, RC_USAGE, "SSH keys and user data cannot be combined");
        }
        out->input = g_string_new(NULL);
        g_ptr_array_add(out->options, g_strdup_printf("--%s=-", a->option));
    }
    return arguments_takes_pairs(a) ? add_pairs(name.text, value, out, err)
                                    : add_values(a, name.text, value, out, err);
}

static int check_members_are_known(const struct command *command, struct json_object *members,
                                   struct err *err)
{
    JSON_EACH(members, it)
    {
        const char *member = json_object_iter_peek_name(&it);

        if (strcmp(member, "yes") != 0 && arguments_find(command, member) == NULL) {
            (void)err_set(err, RC_USAGE, "'%s' has no argument '%.64s' in the API", command->name, member);
            err_hint(err, "see /v1/openapi.json; arguments that use a host's files are not offered");
            return RC_USAGE;
        }
    }
    return 0;
}

int arguments_build(const struct command *command, struct json_object *members, struct arguments *out,
                    struct err *err)
{
    int rc = check_members_are_known(command, members, err);

    *out = (struct arguments){.options = g_ptr_array_new_with_free_func(g_free),
                              .positionals = g_ptr_array_new_with_free_func(g_free)};
    rc = rc != 0 ? rc : add_flag("yes", "yes", get_json(members, "yes"), out, err);
    EACH_ARG(command, a)
    {
        if (rc == 0 && offer_has_argument(command, a)) {
            rc = add_argument(a, members, out, err);
        }
    }
    return rc;
}

void arguments_fini(struct arguments *arguments)
{
    g_clear_pointer(&arguments->options, g_ptr_array_unref);
    g_clear_pointer(&arguments->positionals, g_ptr_array_unref);
    if (arguments->input != NULL) {
        (void)g_string_free(g_steal_pointer(&arguments->input), TRUE);
    }
}
