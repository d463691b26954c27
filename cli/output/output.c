/* output.c - prints errors, confirmation prompts and documents as text, JSON or XML. */
#include "output/output.h"
#include "common/call.h"
#include "worker.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct json_object *notices; /* of cli_warn(), until a document is printed */

/* Output blocks for as long as nobody reads it, and clusterd accepts only a limited number of clients. */
static void release_daemon(const struct cli *c)
{
    call_disconnect(c->client);
}

struct json_object *output_error(const struct err *err, const char *msg)
{
    struct json_object *e = json_object_new_object();

    put_text(e, "code", rc_key(err->rc));
    put_text(e, "message", msg);
    put_json(e, "hint", err->hint[0] ? json_object_new_string(err->hint) : NULL);
    return e;
}

static struct json_object *error_document(const struct err *err, const char *msg)
{
    struct json_object *document = json_object_new_object();

    put_json(document, "error", output_error(err, msg));
    return document;
}

static void keep_for_operation(struct cli *c, const char *error)
{
    if (c->worker != NULL && c->worker->error[0] == '\0') {
        (void)snprintf(c->worker->error, sizeof c->worker->error, "%s", out_clean(error));
    }
}

static int report_error(struct cli *c, const struct err *err, const char *msg)
{
    keep_for_operation(c, msg);
    if (c->json || c->xml) {
        AUTO_JSON struct json_object *document = error_document(err, msg);

        (void)output_document(c, document, NULL);
        return err->rc;
    }
    release_daemon(c);
    (void)fflush(stdout);
    (void)fprintf(stderr, "clusterctl: %s\n", out_clean(msg));
    if (err->hint[0] != '\0') {
        (void)fprintf(stderr, "hint: %s\n", out_clean(err->hint));
    }
    return err->rc;
}

/* Appends ": " and `reason` to `msg`, without repeating the object's name: "cannot remove VM 'web1': VM
 * 'web1' is running" becomes "…: it is running". */
void cli_reason(char *msg, size_t size, const char *reason)
{
    size_t len = strlen(msg), subject = strcspn(reason, "'");

    if (reason[subject] == '\'') {
        subject += 1 + strcspn(reason + subject + 1, "'") + 1;
    }
    if (len > subject && subject < strlen(reason) && strchr(" :", reason[subject]) != NULL &&
        memcmp(msg + len - subject, reason, subject) == 0) {
        (void)snprintf(msg + len, size - len, "%s%s", reason[subject] == ' ' ? ": it" : "", reason + subject);
    } else {
        (void)snprintf(msg + len, size - len, "%s%s", len ? ": " : "", reason);
    }
}

int cli_fail(struct cli *c, const struct err *err, const char *what, ...)
{
    char msg[1024] = "";
    va_list ap;

    if (what != NULL) {
        va_start(ap, what);
        (void)vsnprintf(msg, sizeof msg, what, ap);
        va_end(ap);
    }
    cli_reason(msg, sizeof msg, err->msg);
    return report_error(c, err, msg);
}

/* Returns the JSON string "WHAT: WHY", without a length limit. */
static struct json_object *join_error_and_cause(const char *what, const char *why)
{
    struct json_object *joined;
    char *text;

    if (asprintf(&text, "%s: %s", what, why) < 0) {
        abort();
    }
    joined = json_object_new_string(text);
    free(text);
    return joined;
}

/* Reports a failure that can have several causes. Text output lists each cause on its own line; JSON and
 * XML have them in the member "causes". */
int cli_fail_all(struct cli *c, const struct err *err, struct json_object *causes, const char *what)
{
    struct json_object *text, *document, *error;
    struct err none = {.rc = err->rc};
    char msg[1024];

    if (out_length(causes) < 2) {
        return cli_fail(c, err, "%s", what);
    }
    keep_for_operation(c, err->msg);
    if (!c->json && !c->xml) {
        (void)snprintf(msg, sizeof msg, "%s, for %zu reasons:", what, out_length(causes));
        (void)report_error(c, &none, msg);
        for (size_t i = 0; i < out_length(causes); i++) {
            struct json_object *e = json_object_array_get_idx(causes, i);

            (void)fprintf(stderr, "- %s\n", out_text(e, "message"));
            if (!out_is_null(e, "hint")) {
                (void)fprintf(stderr, "  hint: %s\n", out_text(e, "hint"));
            }
        }
        return err->rc;
    }
    document = error_document(&none, "");
    error = out_get(document, "error");
    text = json_errors_text(causes);
    put_json(error, "message", join_error_and_cause(what, json_object_get_string(text)));
    put_json(error, "causes", json_object_get(causes));
    (void)output_document(c, document, NULL);
    json_object_put(text);
    json_object_put(document);
    return err->rc;
}

int cli_fail_errs(struct cli *c, const struct errs *all, const char *what, ...)
{
    AUTO_JSON struct json_object *causes = json_errors(all);
    char text[160];
    va_list ap;

    va_start(ap, what);
    (void)vsnprintf(text, sizeof text, what, ap);
    va_end(ap);
    return cli_fail_all(c, &all->v[0], causes, text);
}

int cli_refuse(struct cli *c, int rc, const char *hint, const char *fmt, ...)
{
    struct err err = ERR_INIT;
    va_list ap;

    err.rc = rc;
    va_start(ap, fmt);
    (void)vsnprintf(err.msg, sizeof err.msg, fmt, ap);
    va_end(ap);
    err_hint(&err, "%s", hint ? hint : "");
    return report_error(c, &err, err.msg);
}

struct cli_text cli_format(const char *fmt, ...)
{
    struct cli_text t;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(t.text, sizeof t.text, fmt, ap);
    va_end(ap);
    return t;
}

void cli_note(const struct cli *c, const char *fmt, ...)
{
    va_list ap;

    if (c->json || c->xml) {
        return;
    }
    (void)fflush(stdout);
    va_start(ap, fmt);
    (void)vfprintf(stderr, fmt, ap);
    va_end(ap);
    (void)fputc('\n', stderr);
}

void cli_warn(const struct cli *c, const char *fmt, ...)
{
    AUTO_FREE char *text = NULL;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&text, fmt, ap) < 0) {
        abort();
    }
    va_end(ap);
    cli_note(c, "%s", text);
    if (c->json || c->xml) {
        notices = notices != NULL ? notices : json_object_new_array();
        append_text(notices, text);
    }
}

/* Fails because there is no terminal to prompt on. JSON and XML include the question, so that the calling
 * program can ask it. */
static int fail_confirmation_without_terminal(struct cli *c, const struct err *err, const char *msg,
                                              const char *question)
{
    struct json_object *document;

    if (!c->json && !c->xml) {
        return report_error(c, err, msg);
    }
    document = error_document(err, msg);
    put_text(out_get(document, "error"), "question", question);
    (void)output_document(c, document, NULL);
    json_object_put(document);
    return err->rc;
}

/* Asks the user to confirm, unless --yes was given. The question is never truncated, because the user must
 * see every object that it names. */
int cli_confirm(struct cli *c, const char *fmt, ...)
{
    struct err err = {.rc = RC_REFUSED, .hint = "add --yes to confirm without a prompt"};
    char *question = NULL, *msg = NULL, answer[16] = "";
    va_list ap;
    int rc = 0;

    if (c->yes) {
        return 0;
    }
    va_start(ap, fmt);
    if (vasprintf(&question, fmt, ap) < 0 ||
        asprintf(&msg, "%s Confirmation is required, but there is no terminal to prompt on", question) < 0) {
        abort();
    }
    va_end(ap);
    if (c->worker != NULL) {
        AUTO_JSON struct json_object *consent = worker_ask(c->worker, "confirm", question, &err);

        rc = consent != NULL ? 0 : report_error(c, &err, err.msg);
    } else if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        rc = fail_confirmation_without_terminal(c, &err, msg, question);
    } else {
        release_daemon(c);
        (void)fprintf(stderr, "%s Continue? [y/N] ", out_clean(question));
        if (fgets(answer, sizeof answer, stdin) == NULL || (answer[0] != 'y' && answer[0] != 'Y')) {
            rc = cli_refuse(c, RC_REFUSED, NULL, "not confirmed; nothing was changed");
        }
    }
    free(question);
    free(msg);
    return rc;
}

bool output_document(const struct cli *c, struct json_object *document, const char *element)
{
    AUTO_JSON struct json_object *pending = c->collected == NULL ? STEAL(notices) : NULL;

    if (c->collected == NULL) {
        release_daemon(c); /* also for the caller's text output */
    }
    if (c->collected != NULL) {
        append_json(c->collected, json_object_get(document));
    } else if (c->json) {
        if (pending != NULL && json_object_is_type(document, json_type_object)) {
            put_json(document, "notices", STEAL(pending));
        }
        printf("%s\n", out_utf8(json_object_to_json_string_ext(
                           document, JSON_C_TO_STRING_PRETTY | JSON_C_TO_STRING_SPACED |
                                         JSON_C_TO_STRING_NOSLASHESCAPE)));
    } else if (c->xml) {
        output_xml(document, element, pending);
    }
    return c->json || c->xml;
}
