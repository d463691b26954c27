#include "definition_check.h"

#include "client.h"
#include "output/output.h"

/* Returns the node's answer, which the caller owns, or NULL. The real request reports any refusal. */
static struct json_object *ask_node(struct cli *c, const char *command, struct json_object *args)
{
    AUTO_JSON struct json_object *answer = NULL;
    struct err err = ERR_INIT;
    int rc;

    put_bool(args, "check", true);
    rc = client_call(c, command, json_object_get(args), &answer, &err);
    json_object_object_del(args, "check");
    if (rc == RC_FAILED || rc == RC_TIMED_OUT) {
        cli_warn(c, "warning: cannot check whether the definition can start: %s", err.msg);
    }
    return rc == 0 ? json_object_get(answer) : NULL;
}

static void warn_about_missing(struct cli *c, struct json_object *answer, const char *key, const char *kind)
{
    for (size_t i = 0; i < out_length(out_get(answer, key)); i++) {
        cli_warn(c, "warning: %s '%s' does not exist on node '%s'", kind,
                 out_clean(text_at(out_get(answer, key), i)), out_text(answer, "node"));
    }
}

int definition_check_request(struct cli *c, const char *command, struct json_object *args, struct err *err)
{
    AUTO_JSON struct json_object *answer = NULL;

    if (cli_flag(c, "force")) {
        put_bool(args, "force", true);
    }
    answer = ask_node(c, command, args);
    if (!out_is_null(answer, "invalid")) {
        return err_set(err, RC_BAD_INPUT, "libvirt rejects the definition: %s", out_text(answer, "invalid"));
    }
    if (!out_is_null(answer, "unsupported")) {
        cli_warn(c, "warning: node '%s' cannot start this definition: %s", out_text(answer, "node"),
                 out_text(answer, "unsupported"));
    }
    warn_about_missing(c, answer, "missing_files", "file");
    warn_about_missing(c, answer, "missing_bridges", "bridge");
    return 0;
}

int definition_check_and_send(struct cli *c, const char *command, struct json_object *args,
                              struct json_object **answer, struct err *err)
{
    if (definition_check_request(c, command, args, err) != 0) {
        json_object_put(args);
        *answer = NULL;
        return err->rc;
    }
    return client_call(c, command, args, answer, err);
}

int definition_check_discard(struct cli *c, const char *vm)
{
    AUTO_JSON struct json_object *args = client_args("vm", vm, NULL);
    AUTO_JSON struct json_object *answer = ask_node(c, "vm discard", args);
    struct json_object *missing = out_get(answer, "missing_files");

    if (out_length(missing) == 0) {
        return 0;
    }
    return cli_refuse(c, RC_REFUSED,
                      cli_format("undo the changes in the XML: clusterctl vm edit %s", vm).text,
                      "VM '%s' cannot return to its previous definition, because '%s' was deleted (D16)", vm,
                      out_clean(text_at(missing, 0)));
}

int definition_check_next_start(struct cli *c, const char *vm)
{
    AUTO_JSON struct json_object *args = client_args("vm", vm, NULL);
    AUTO_JSON struct json_object *answer = ask_node(c, "vm reboot", args);
    struct json_object *files = out_get(answer, "missing_files"),
                       *bridges = out_get(answer, "missing_bridges");
    const char *verdict = out_is_null(answer, "invalid") ? "unsupported" : "invalid";
    struct err err = ERR_INIT;

    if (!out_is_null(answer, verdict)) {
        (void)err_set(&err, RC_REFUSED, "libvirt rejects its definition: %s", out_text(answer, verdict));
    } else if (out_length(files) + out_length(bridges) > 0) {
        (void)err_set(&err, RC_REFUSED, "%s '%s' does not exist", out_length(files) > 0 ? "file" : "bridge",
                      text_at(out_length(files) > 0 ? files : bridges, 0));
    } else {
        return 0;
    }
    err_hint(
        &err,
        "the VM keeps running; correct that, or drop its pending changes: clusterctl vm edit %s --discard",
        vm);
    return cli_fail(c, &err, "cannot reboot VM '%s', because it could not start again on node '%s'", vm,
                    out_text(answer, "node"));
}
