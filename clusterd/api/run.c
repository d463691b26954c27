#include "api/run.h"

#include "api/admission.h"
#include "api/arguments.h"
#include "api/clusterctl.h"
#include "api/offer.h"
#include "common/rc.h"

#define COMMAND_TIMEOUT_S 60 /* in addition to the caller's wait */

static int throttle(struct api_caller *caller, const char *why, struct err *err)
{
    caller->is_throttled = true;
    (void)err_set(err, RC_BUSY, "%s", why);
    err_hint(err, "try again later; docs/api.md lists the limits");
    return RC_BUSY;
}

/* ---- the output ---- */

/* Returns the list of the documents in the text. */
static struct json_object *parse_documents(const GString *text)
{
    struct json_object *documents = json_object_new_array(), *document;
    struct json_tokener *tokener = json_tokener_new();
    size_t at = 0;

    while (at < text->len &&
           (document = json_tokener_parse_ex(tokener, text->str + at, (int)(text->len - at))) != NULL) {
        append_json(documents, document);
        at += json_tokener_get_parse_end(tokener);
        json_tokener_reset(tokener);
    }
    json_tokener_free(tokener);
    return documents;
}

static struct json_object *take_last(struct json_object *documents)
{
    const size_t n = list_length(documents);
    struct json_object *last = n > 0 ? json_object_array_get_idx(documents, n - 1) : NULL;

    return json_object_is_type(last, json_type_object) ? json_object_get(last) : json_object_new_object();
}

/* Returns the first of the items' members with this name, or without a name the first item. */
static struct json_object *find_in_list(struct json_object *list, const char *member)
{
    for (size_t i = 0; i < list_length(list); i++) {
        struct json_object *item = json_object_array_get_idx(list, i);

        if (member == NULL || get_json(item, member) != NULL) {
            return member != NULL ? get_json(item, member) : item;
        }
    }
    return NULL;
}

static int rc_of_exit_status(int status)
{
    static const int codes[] = {RC_USAGE,       RC_NOT_FOUND, RC_REFUSED,  RC_NO_QUORUM,
                                RC_UNREACHABLE, RC_DENIED,    RC_TIMED_OUT};

    for (size_t i = 0; i < G_N_ELEMENTS(codes); i++) {
        if (rc_exit_status(codes[i]) == status) {
            return codes[i];
        }
    }
    return RC_FAILED;
}

/* A command for several VMs has a list of errors, and a failed operation has only a text. */
static int read_failure(struct json_object *document, int status, struct err *err)
{
    struct json_object *error = get_json(document, "error"), *text;

    error = error != NULL ? error : find_in_list(get_json(document, "errors"), NULL);
    error = error != NULL ? error : find_in_list(get_json(document, "results"), "error");
    if (get_text(error, "code") != NULL && get_text(error, "message") != NULL) {
        (void)err_set(err, rc_from_key(get_text(error, "code")), "%s", get_text(error, "message"));
        err_hint(err, "%s", get_text(error, "hint") != NULL ? get_text(error, "hint") : "");
        return err->rc;
    }
    text = get_json(get_json(document, "operation"), "error");
    text = text != NULL ? text : find_in_list(get_json(document, "operations"), "error");
    return err_set(err, rc_of_exit_status(status), "%s",
                   text != NULL ? json_object_get_string(text) : "the command failed");
}

static int read_result(const GString *output, int status, struct err *err)
{
    AUTO_JSON struct json_object *documents = status > 0 ? parse_documents(output) : NULL;
    AUTO_JSON struct json_object *last = take_last(documents);

    return status > 0 ? read_failure(last, status, err) : status;
}

/* ---- logins ---- */

static int check_token(struct api_caller *caller, struct err *err)
{
    const struct clusterctl_call call = {.argv =
                                             (const char *[]){"clusterctl", "--json", "role", "mine", NULL},
                                         .token = caller->token,
                                         .timeout_s = COMMAND_TIMEOUT_S};
    g_autoptr(GString) output = g_string_new(NULL);
    int rc = read_result(output, clusterctl_run(&call, output, err), err);

    if (rc == 0 || rc == RC_UNAUTHENTICATED) {
        admission_record_token(caller->hash, rc == 0);
    }
    if (rc == RC_UNAUTHENTICATED) {
        admission_record_failure(caller->address);
    }
    if (rc == RC_DENIED) { /* every token may ask this, but clusterd admits nobody while it starts */
        return err_set(err, RC_UNREACHABLE, "clusterd does not accept the API's requests on this node");
    }
    return rc;
}

int run_login(struct api_caller *caller, struct err *err)
{
    int rc;

    if (admission_knows_token(caller->hash)) {
        return 0;
    }
    if (admission_is_blocked(caller->address)) {
        return throttle(caller, "too many logins from this address have failed", err);
    }
    if (!admission_enter(POOL_LOGIN, caller->address)) {
        return throttle(caller, "too many logins are in progress", err);
    }
    rc = admission_knows_token(caller->hash) ? 0 : check_token(caller, err);
    admission_leave(POOL_LOGIN, caller->address);
    return rc;
}

/* ---- commands ---- */

static int run_in_slot(const struct api_request *request, const char *const *argv, const GString *input,
                       GString *output, struct err *err)
{
    const enum pool pool = request->wait_s > 0 ? POOL_WAIT : POOL_COMMAND;
    struct api_caller *caller = request->caller;
    int rc;

    if (!admission_enter(pool, caller->hash)) {
        return throttle(caller, "too many requests are in progress", err);
    }
    rc = clusterctl_run(
        &(struct clusterctl_call){argv, caller->token, input, request->wait_s + COMMAND_TIMEOUT_S}, output,
        err);
    rc = read_result(output, rc, err);
    /* A command that printed no error has the same exit status for a revoked token. */
    if (rc == RC_UNAUTHENTICATED || rc == RC_DENIED) {
        struct err login = ERR_INIT;

        if (check_token(caller, &login) == RC_UNAUTHENTICATED) {
            *err = login;
            rc = login.rc;
        }
    }
    admission_leave(pool, caller->hash);
    return rc;
}

/* Moves the texts out of `arguments`. The caller frees the result. */
static char **build_argv(const struct command *command, struct arguments *arguments, unsigned wait_s)
{
    g_autofree char **words = g_strsplit(command->name, " ", 0);
    GPtrArray *argv = g_ptr_array_new();

    g_ptr_array_add(argv, g_strdup("clusterctl"));
    g_ptr_array_add(argv, g_strdup("--json"));
    g_ptr_array_add(argv, wait_s > 0 ? g_strdup_printf("--timeout=%u", wait_s) : g_strdup("--no-wait"));
    for (char **word = words; *word != NULL; word++) {
        g_ptr_array_add(argv, *word);
    }
    g_ptr_array_extend_and_steal(argv, g_steal_pointer(&arguments->options));
    g_ptr_array_add(argv, g_strdup("--"));
    g_ptr_array_extend_and_steal(argv, g_steal_pointer(&arguments->positionals));
    g_ptr_array_add(argv, NULL);
    return (char **)g_ptr_array_free(argv, FALSE);
}

/* `events` prints one document for each event. */
static struct json_object *join_output(const char *command, char **argv, const GString *text, int rc)
{
    AUTO_JSON struct json_object *documents = parse_documents(text);
    struct json_object *joined;

    if (rc != 0 || strcmp(command, "events") != 0 ||
        g_strv_contains((const char *const *)argv, "--recoveries")) {
        return take_last(documents);
    }
    joined = json_object_new_object();
    put_json(joined, "events", STEAL(documents));
    return joined;
}

int api_run(const struct api_request *request, const char *command, struct json_object *arguments,
            struct json_object **output, struct err *err)
{
    AUTO_JSON struct json_object *members = arguments;
    const struct command *offered = offer_find_command(command);
    CLEANUP(arguments_fini) struct arguments built = {};
    g_autoptr(GString) text = g_string_new(NULL);
    g_auto(GStrv) argv = NULL;
    int rc = offered != NULL ? arguments_build(offered, members, &built, err)
                             : err_set(err, RC_NOT_FOUND, "the API has no command '%.64s'", command);

    if (offered != NULL && rc == 0) {
        argv = build_argv(offered, &built, request->wait_s);
        rc = run_in_slot(request, (const char *const *)argv, built.input, text, err);
    }
    if (output != NULL) {
        *output = rc != RC_UNAUTHENTICATED ? join_output(command, argv, text, rc) : NULL;
    }
    return rc;
}

int run_for_text(const struct api_request *request, const char *command, char **text, struct err *err)
{
    GString *output = g_string_new(NULL);
    int rc = run_in_slot(request, (const char *[]){"clusterctl", command, NULL}, NULL, output, err);

    *text = g_string_free(output, rc != 0);
    return rc;
}
