/* creation_typed.c - requests a creation as typed fields (service/typed_creation.h), and waits for it. */
#include "creation.h"

#include <glib.h>
#include <stdio.h>
#include <string.h>

#include "common/clock.h"
#include "common/units.h"
#include "output/output.h"
#include "request/client.h"
#include "request/wait.h"
#include "vm/hardware.h"
#include "vm/ssh_keys.h"
#include "vm/vm_wait.h"

#define REQUEST     "creation request"
#define CONTENT_MAX (32u << 10) /* with its escapes, it must fit into one message between nodes */

static bool is_command(const struct cli *c, const char *name)
{
    return strcmp(c->command->name, name) == 0;
}

static bool adds_disk(const struct cli *c)
{
    return is_command(c, "vm disk add");
}

/* ---- the fields ---- */

static bool has_field(const struct cli *c, const char *option)
{
    static const char *const others[] = {"template", "disk", "idempotency-key", NULL};
    const struct command *request = command_find(REQUEST);

    EACH_ARG(request, field)
    {
        if (g_strcmp0(field->option, option) == 0) {
            return true;
        }
    }
    return strcmp(option, "image") == 0 ? !adds_disk(c) && creation_image_is_template(cli_value(c, option))
                                        : g_strv_contains(others, option);
}

/* Returns what the fields cannot express, or "". */
static struct cli_text find_obstacle(const struct cli *c)
{
    if (!is_command(c, "vm create") && !is_command(c, "vm clone") && !adds_disk(c)) {
        return cli_format("'%s'", c->command->name);
    }
    EACH_ARG(c->command, a)
    {
        if (a->option != NULL && cli_flag(c, a->option) && !has_field(c, a->option)) {
            return cli_format("--%s%s", a->option, a->type == ARG_PATH ? " FILE" : "");
        }
    }
    return (struct cli_text){};
}

bool creation_can_be_typed(const struct cli *c)
{
    return find_obstacle(c).text[0] == '\0';
}

int creation_check_can_be_typed(struct cli *c, bool has_token)
{
    if (creation_can_be_typed(c)) {
        return 0;
    }
    return cli_refuse(c, has_token ? RC_DENIED : RC_USAGE, NULL, "%s cannot be used with %s",
                      find_obstacle(c).text, has_token ? "a token" : "--idempotency-key");
}

/* Joins the files of a repeated option. They were read and checked before, so this cannot fail. */
static char *read_content(struct cli *c, const char *option)
{
    GString *all = g_string_new("");
    const char *value;

    for (unsigned i = 0; (value = cli_nth_value(c, option, i)) != NULL; i++) {
        const bool is_key = strcmp(option, "ssh-key") == 0;
        const char *text = is_key && ssh_keys_is_literal(value) ? value : get_text(c->files, value);

        if (!is_key) {
            g_string_truncate(all, 0); /* the last one counts */
        }
        g_string_append_printf(all, "%s%s", all->len > 0 ? "\n" : "", text != NULL ? text : "");
    }
    return g_string_free(all, FALSE);
}

static int put_content(struct cli *c, const struct command_arg *field, struct json_object *fields)
{
    g_autofree char *content = read_content(c, field->option);

    if (strlen(content) > CONTENT_MAX) {
        return cli_refuse(c, RC_BAD_INPUT, "let the guest download the rest",
                          "--%s has %s, but the limit is %s", field->option, size_text(strlen(content)).text,
                          size_text(CONTENT_MAX).text);
    }
    put_text(fields, field->key, content);
    return 0;
}

static int put_option(struct cli *c, const struct command_arg *field, struct json_object *fields)
{
    if (field->type == ARG_FILE) {
        return put_content(c, field, fields);
    }
    if (field->type == ARG_FLAG) {
        put_bool(fields, field->key, true);
    } else if (strcmp(field->option, "memory") == 0) {
        put_int(fields, field->key, (int64_t)hardware_from_options(c).memory_mib);
    } else if (field->type == ARG_NUMBER) {
        put_int(fields, field->key, cli_number(c, field->option));
    } else {
        put_text(fields, field->key, cli_value(c, field->option));
    }
    return 0;
}

static int put_fields(struct cli *c, struct json_object *fields)
{
    const struct command *request = command_find(REQUEST);
    const int64_t disk_bytes = cli_number(c, adds_disk(c) ? "SIZE" : "disk");

    if (adds_disk(c)) {
        put_bool(fields, "add_disk", true);
    } else if (is_command(c, "vm clone")) {
        put_bool(fields, "clone", true);
        put_text(fields, "template", c->arg[0]);
    } else {
        put_text(fields, "template", creation_find_template(c));
    }
    if (disk_bytes != 0) {
        put_int(fields, "disk_bytes", disk_bytes);
    }
    EACH_ARG(request, field)
    {
        if (field->option != NULL && cli_flag(c, field->option) && put_option(c, field, fields) != 0) {
            return RC_BAD_INPUT;
        }
    }
    return 0;
}

/* ---- the operation ---- */

/* The order goes to the worker's node only after the cluster has admitted the creation. */
static int begin(struct cli *c, struct json_object *fields, struct json_object **answer, struct err *err)
{
    int rc = client_call(c, REQUEST, json_object_get(fields), answer, err);

    if (rc != 0 || out_is_null(*answer, "operation")) {
        return rc;
    }
    put_int(fields, "op", out_int(out_get(*answer, "operation"), "id"));
    return creation_call_node(c, "creation order", json_object_get(fields), NULL, err);
}

/* Puts the VM into the document, once it runs if that was requested. */
static int put_vm(struct cli *c, const char *vm, int64_t began_ms, struct json_object *document)
{
    struct json_object *details = NULL;
    struct err err = ERR_INIT;

    if (cli_flag(c, "start") && !c->no_wait && vm_wait_for_start(c, vm, began_ms, &err) != 0) {
        return cli_fail(c, &err, "VM '%s' was created, but does not run", vm);
    }
    if (client_call(c, "vm show", client_args("vm", vm, NULL), &details, &err) != 0) {
        return cli_fail(c, &err, "the creation has succeeded, but cannot show VM '%s'", vm);
    }
    if (!c->json && !c->xml) {
        printf("%s: %s\n", vm, out_text(details, "state"));
    }
    put_json(document, "vm", details);
    return 0;
}

/* `op` is NULL after a repeated request whose operation is forgotten. */
static int wait_and_print(struct cli *c, const char *verb, const char *vm, struct json_object *op)
{
    AUTO_JSON struct json_object *documents = json_object_new_array();
    const int64_t began_ms = monotonic_ms();
    struct json_object *document;
    struct batch b;
    int rc;

    batch_init(&b, c, verb);
    if (op != NULL) {
        batch_add(&b, vm, op);
    }
    c->collected = documents;
    rc = batch_finish(&b, false, NULL);
    c->collected = NULL;
    batch_fini(&b);
    if (list_length(documents) == 0) {
        append_json(documents, json_object_new_object());
    }
    document = json_object_array_get_idx(documents, 0);
    if (rc == 0 && (op == NULL || !c->no_wait) && (rc = put_vm(c, vm, began_ms, document)) != 0) {
        return rc;
    }
    (void)output_document(c, document, NULL);
    return rc;
}

int creation_send_typed(struct cli *c, const char *vm)
{
    AUTO_JSON struct json_object *fields =
        client_args("vm", vm, "key", cli_value(c, "idempotency-key"), NULL);
    AUTO_JSON struct json_object *answer = NULL;
    const char *verb = adds_disk(c) ? "add a disk to VM" : "create VM";
    struct err err = ERR_INIT;
    int rc = put_fields(c, fields);

    if (rc != 0) {
        return rc;
    }
    if (begin(c, fields, &answer, &err) != 0) {
        return cli_fail(c, &err, "cannot %s '%s'", verb, vm);
    }
    return wait_and_print(c, verb, vm, get_json(answer, "operation"));
}
