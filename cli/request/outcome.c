/*
 * outcome.c - reports the results of a batch of operations (wait.h): its errors, and the final document or
 * text.
 */
#include "outcome.h"

#include <stdio.h>
#include <string.h>

#include "common/image_list.h"
#include "output/output.h"
#include "progress.h"

void outcome_report_error(struct batch *b, const char *object_name, const struct err *err)
{
    struct json_object *e;
    char msg[768];

    if (b->rc == 0) {
        b->rc = err->rc;
    }
    (void)snprintf(msg, sizeof msg, "cannot %s%s%s%s", b->verb, object_name ? " '" : "",
                   object_name ? object_name : "", object_name ? "'" : "");
    cli_reason(msg, sizeof msg, err->msg);
    if (object_name == NULL && err->rc == RC_TIMED_OUT) { /* only the wait timed out; nothing has failed */
        (void)snprintf(msg, sizeof msg, "%s", err->msg);
    }
    if (!b->quiet) {
        (void)cli_fail(b->c, err, "cannot %s%s%s%s", b->verb, object_name ? " '" : "",
                       object_name ? object_name : "", object_name ? "'" : "");
        return;
    }
    e = json_object_new_object();
    put_json(e, "name", object_name ? json_object_new_string(object_name) : NULL);
    put_text(e, "code", rc_key(err->rc));
    put_text(e, "message", msg);
    put_json(e, "hint", err->hint[0] ? json_object_new_string(err->hint) : NULL);
    append_json(b->errors, e);
}

bool outcome_start_needs_image_confirmation(struct json_object *op)
{
    /* After a revert has a summary, the error is that of the VM's start. */
    bool changes_disks = strcmp(out_text(op, "kind"), "disk-change") == 0 && out_is_null(op, "summary");

    return (strcmp(out_text(op, "kind"), "start") == 0 || changes_disks) &&
           strcmp(out_text(op, "state"), "failed") == 0 &&
           image_error_needs_confirmation(out_text(op, "error"));
}

void outcome_report_failures(struct batch *b)
{
    for (size_t i = 0; i < json_object_array_length(b->ops); i++) {
        struct json_object *op = json_object_array_get_idx(b->ops, i);
        struct json_object *name = json_object_array_get_idx(b->names, i);
        struct err err = ERR_INIT;

        if (!progress_operation_has_ended(op) || strcmp(out_text(op, "state"), "done") == 0) {
            continue;
        }
        if (b->rc == 0 && strcmp(out_text(op, "kind"), "cluster-shutdown") == 0 &&
            strcmp(out_text(op, "state"), "cancelled") == 0) {
            b->rc = RC_SHUTDOWN_CANCELLED;
        }
        (void)err_set(&err, RC_FAILED, "%s",
                      out_is_null(op, "error") ? out_text(op, "state") : out_text(op, "error"));
        if (outcome_start_needs_image_confirmation(op) && !out_is_null(op, "action")) {
            err.rc = RC_REFUSED;
            err_hint(&err, "to accept the current disk image, repeat the command with --yes");
        } else if (!out_is_null(op, "summary")) {
            err_hint(&err, "the disks were changed (%s), but the VM did not start: clusterctl explain vm %s",
                     out_text(op, "summary"), out_text(op, "vm"));
        } else if (!out_is_null(op, "action")) {
            err.hint[0] = '\0'; /* the agent's error has its own remedy */
        } else if (outcome_start_needs_image_confirmation(op)) {
            err.rc = RC_REFUSED;
            err_hint(&err, "to start the VM from its current disk image anyway: clusterctl --yes vm start %s",
                     out_text(op, "vm"));
        } else if (!out_is_null(op, "remedy")) {
            err_hint(&err, "%s", out_text(op, "remedy"));
        } else if (progress_op_is_rolling_update(op)) {
            err_hint(&err, "clusterctl events");
        } else if (strcmp(out_text(op, "kind"), "create") == 0) {
            err_hint(&err,
                     "the cluster deletes any unfinished disks; a new attempt needs a new idempotency key, "
                     "if you gave one");
        } else if (!out_is_null(op, "vm")) {
            err_hint(&err, "clusterctl explain vm %s", out_text(op, "vm"));
        } else if (!out_is_null(op, "node")) {
            err_hint(&err, "clusterctl explain node %s", out_text(op, "node"));
        } else if (strcmp(out_text(op, "kind"), "volume-drain") == 0) {
            err_hint(&err, "to see why a VM cannot move, try to move it alone: clusterctl vm migrate VM "
                           "--storage VOLUME; fix the cause, then repeat the drain");
        }
        outcome_report_error(b, name ? json_object_get_string(name) : NULL, &err);
    }
}

void outcome_print_batch_result(struct batch *b, bool print_as_list, struct json_object *extra_members)
{
    AUTO_JSON struct json_object *document = extra_members ? extra_members : json_object_new_object();
    size_t n = json_object_array_length(b->ops);

    if (print_as_list) {
        put_json(document, "operations", json_object_get(b->ops));
        put_json(document, "errors", json_object_get(b->errors));
    } else if (n > 0) {
        put_json(document, "operation", json_object_get(json_object_array_get_idx(b->ops, 0)));
    }
    if (!print_as_list && json_object_array_length(b->errors) > 0) {
        struct json_object *e = json_object_array_get_idx(b->errors, 0);

        json_object_object_del(e, "name");
        put_json(document, "error", json_object_get(e));
    }
    (void)output_document(b->c, document, NULL);
}

void outcome_print_submitted(struct batch *b)
{
    for (size_t i = 0; i < json_object_array_length(b->ops) && !b->quiet; i++) {
        struct json_object *op = json_object_array_get_idx(b->ops, i);
        bool later = !out_is_null(op, "scheduled");
        char what[256];

        progress_describe_operation(op, what, sizeof what);
        printf("%s: %s%s", what, later ? "scheduled for " : "submitted",
               later ? out_when(out_text(op, "scheduled")) : "");
        if (!out_is_null(op, "resumes")) {
            printf(", until %s", out_when(out_text(op, "resumes")));
        }
        printf(" (operation %s)\n", out_text(op, "id"));
    }
}

void outcome_list_unfinished_op_ids(struct batch *b, char *out, size_t size)
{
    size_t len = 0;

    out[0] = '\0';
    for (size_t i = 0; i < json_object_array_length(b->ops) && len < size; i++) {
        struct json_object *op = json_object_array_get_idx(b->ops, i);

        if (!progress_operation_has_ended(op)) {
            len += (size_t)snprintf(out + len, size - len, "%s%s", len ? " " : "", out_text(op, "id"));
        }
    }
    if (len >= size) {
        (void)snprintf(out, size, "--all");
    }
}
