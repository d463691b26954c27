#include "service/typed_creation.h"

#include <glib.h>
#include <inttypes.h>
#include <string.h>

#include "service/access.h"
#include "service/caller.h"

#define KEY_MAX 255
/* A start that waits longer must not keep one of the CREATIONS_MAX places, or delay a drain. */
#define START_WAIT "--timeout=120"

const char *typed_creation_command(const struct call *c)
{
    return arg_flag(c, "add_disk") ? "vm disk add" : arg_flag(c, "clone") ? "vm clone" : "vm create";
}

static bool is_given(const struct call *c, const struct command_arg *field)
{
    return field->type == ARG_FLAG ? arg_flag(c, field->key) : arg_get(c, field->key) != NULL;
}

/* ---- checks ---- */

static bool command_has_option(const char *command, const char *option)
{
    const struct command *row = command_find(command);

    EACH_ARG(row, a)
    {
        if (g_strcmp0(a->option, option) == 0) {
            return true;
        }
    }
    return false;
}

static int check_field(struct call *c, const struct command_arg *field)
{
    const char *command = typed_creation_command(c);

    if (field->option != NULL && !command_has_option(command, field->option)) {
        return err_set(c->err, RC_USAGE, "'%s' does not apply to '%s'", field->key, command);
    }
    if (field->type == ARG_NUMBER &&
        (arg_number(c, field->key, 0) == 0 || arg_number(c, field->key, 0) > (uint64_t)field->max)) {
        return err_set(c->err, RC_USAGE, "'%s' must be from 1 to %" PRId64, field->key, field->max);
    }
    return 0;
}

static int check_tags(struct call *c)
{
    struct vm_settings unused;

    vm_settings_init(&unused);
    return arg_get(c, "tags") == NULL
               ? 0
               : vm_settings_set(&unused, c->view.s->level, "tags", arg_text(c, "tags"), c->err);
}

int typed_creation_check(struct call *c)
{
    const bool has_template = arg_get(c, "template") != NULL;
    const char *key = arg_text(c, "key");

    if (arg_flag(c, "add_disk") ? has_template || arg_get(c, "disk_bytes") == NULL : !has_template) {
        return err_set(c->err, RC_USAGE, "a new VM needs a template, and a new disk needs only a size");
    }
    if (key != NULL && (key[0] == '\0' || strlen(key) > KEY_MAX)) {
        return err_set(c->err, RC_USAGE, "an idempotency key must have 1 to %d bytes", KEY_MAX);
    }
    EACH_ARG(c->command, field)
    {
        if (is_given(c, field) && check_field(c, field) != 0) {
            return c->err->rc;
        }
    }
    return check_tags(c);
}

/* ---- the key ---- */

/* The NUL separates the texts. */
static void hash_text(GChecksum *sum, const char *text)
{
    g_checksum_update(sum, (const guchar *)text, (gssize)strlen(text) + 1);
}

static void hash_caller(GChecksum *sum, const struct call *c)
{
    char user[LOGIN_SIZE];

    access_get_user(c, user);
    hash_text(sum, c->token != NULL ? c->token->role : "");
    hash_text(sum, c->token != NULL ? c->token->name : user);
}

struct creation_key typed_creation_key(const struct call *c)
{
    g_autoptr(GChecksum) id = g_checksum_new(G_CHECKSUM_SHA256);
    g_autoptr(GChecksum) digest = g_checksum_new(G_CHECKSUM_SHA256);
    struct creation_key key = {};

    if (arg_get(c, "key") != NULL) {
        hash_caller(id, c);
        hash_text(id, arg_text(c, "key"));
        (void)g_strlcpy(key.id, g_checksum_get_string(id), sizeof key.id);
    }
    hash_caller(digest, c);
    EACH_ARG(c->command, field)
    {
        if (field->type != ARG_OP && is_given(c, field)) {
            hash_text(digest, field->key);
            hash_text(digest, json_object_to_json_string_ext(arg_get(c, field->key), JSON_C_TO_STRING_PLAIN));
        }
    }
    (void)g_strlcpy(key.digest, g_checksum_get_string(digest), sizeof key.digest);
    return key;
}

/* ---- the order ---- */

static void append_word(struct json_object *words, const char *format, ...) G_GNUC_PRINTF(2, 3);
static void append_word(struct json_object *words, const char *format, ...)
{
    g_autofree char *word = NULL;
    va_list values;

    va_start(values, format);
    word = g_strdup_vprintf(format, values);
    va_end(values);
    append_text(words, word);
}

/* A worker finds an option's file only in its order (cli/read_file.c). */
static void append_option(const struct call *c, const struct command_arg *field, struct json_object *order)
{
    struct json_object *words = get_json(order, "words"), *value = arg_get(c, field->key);

    if (field->type == ARG_FLAG) {
        append_word(words, "--%s", field->option);
    } else if (field->type == ARG_FILE) {
        append_word(words, "--%s=%s", field->option, field->key);
        put_json(get_json(order, "files"), field->key, json_object_get(value));
    } else {
        append_word(words, "--%s=%s", field->option, json_object_get_string(value));
    }
}

static void append_arguments(const struct call *c, struct json_object *words)
{
    const uint64_t disk_bytes = arg_number(c, "disk_bytes", 0);

    if (arg_flag(c, "add_disk")) {
        append_text(words, arg_text(c, "vm"));
        append_word(words, "%" PRIu64 "B", disk_bytes);
        return;
    }
    if (disk_bytes != 0) {
        append_word(words, "--disk=%" PRIu64, disk_bytes);
    }
    append_word(words, "%s%s", arg_flag(c, "clone") ? "" : "--template=", arg_text(c, "template"));
    append_text(words, arg_text(c, "vm"));
}

static void fill_order(const struct call *c, struct json_object *order)
{
    g_auto(GStrv) command = g_strsplit(typed_creation_command(c), " ", 0);
    struct json_object *words = json_object_new_array();

    put_json(order, "words", words);
    put_json(order, "files", json_object_new_object());
    put_text(order, "vm", arg_text(c, "vm"));
    put_bool(order, "detached", true);
    put_bool(order, "typed", true);
    for (char **word = command; *word != NULL; word++) {
        append_text(words, *word);
    }
    append_text(words, START_WAIT);
    EACH_ARG(c->command, field)
    {
        if (field->option != NULL && is_given(c, field)) {
            append_option(c, field, order);
        }
    }
    append_arguments(c, words);
}

char *typed_creation_build_delivery(const struct call *c, const char *order_id, const char *volume)
{
    AUTO_JSON struct json_object *request = json_object_new_object();
    struct json_object *order = json_object_new_object();

    fill_order(c, order);
    put_text(order, "storage", volume);
    put_text(request, "step", "deliver");
    put_text(request, "id", order_id);
    put_json(request, "order", order);
    return g_strdup(
        json_object_to_json_string_ext(request, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE));
}
