#include "service/handler.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/ipc.h"
#include "core/op/create.h"
#include "service/access.h"
#include "service/sight.h"
#include "service/view_secret.h"

#define DEPTH_MAX 8 /* maximum JSON nesting; valid requests need 4 */

struct json_object *request_parse(const void *data, size_t len, struct err *err)
{
    struct json_tokener *tok;
    struct json_object *o = NULL;

    if (len == 0 || len > IPC_MESSAGE_MAX) {
        (void)err_set(err, RC_BAD_INPUT, "the request is %zu bytes long, but must be between 1 and %d bytes",
                      len, IPC_MESSAGE_MAX);
        return NULL;
    }
    tok = json_tokener_new_ex(DEPTH_MAX);
    if (tok == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return NULL;
    }
    json_tokener_set_flags(tok, json_strict_flags(data, len));
    o = json_tokener_parse_ex(tok, data, (int)len);
    if (o == NULL || json_tokener_get_parse_end(tok) != len || !json_object_is_type(o, json_type_object)) {
        (void)err_set(err, RC_BAD_INPUT, "the request is not a JSON object: %s at byte %zu",
                      o ? "not an object" : json_tokener_error_desc(json_tokener_get_error(tok)),
                      json_tokener_get_parse_end(tok));
        json_object_put(o);
        o = NULL;
    }
    json_tokener_free(tok);
    return o;
}

struct json_object *request_error(int rc, const struct err *err)
{
    struct json_object *o = json_object_new_object(), *e = json_object_new_object();
    const char *msg =
        err != NULL && err->msg[0] != '\0' ? err->msg : "the request failed for an unknown reason";

    put_json(o, "rc", json_object_new_int(rc));
    put_text(e, "code", rc_key(rc));
    put_text(e, "message", msg);
    put_json(e, "hint", err != NULL && err->hint[0] != '\0' ? json_object_new_string(err->hint) : NULL);
    put_json(o, "error", e);
    return o;
}

struct json_object *request_errors(const struct errs *all)
{
    struct json_object *o = request_error(all->v[0].rc, &all->v[0]), *error = NULL, *causes;

    if (all->n > 1 && json_object_object_get_ex(o, "error", &error)) {
        causes = json_errors(all);
        put_json(error, "message", json_errors_text(causes));
        put_json(error, "hint", NULL);
        put_json(error, "causes", causes);
    }
    return o;
}

/* ---- notes on corrections made to a request's input, kept until its response is sent ---- */

static void store_notes_on_corrected_input(struct call *c, uint64_t request_id)
{
    struct request_ctx *ctx = c->ctx;
    char id[24];

    if (c->adapted != NULL) {
        struct json_object *notes = answer_wrap("adapted", json_object_get(c->adapted));

        put_json(notes, "warnings", json_object_get(c->warnings));
        (void)snprintf(id, sizeof id, "%" PRIu64, request_id);
        ctx->adapted = ctx->adapted ? ctx->adapted : json_object_new_object();
        put_json(ctx->adapted, id, notes);
    }
}

/* Removes and returns the notes that tell the client which corrections were made to its input, such as to
 * a domain XML. Returns NULL if there are none. The caller owns them. */
static struct json_object *take_notes_on_corrected_input(struct request_ctx *ctx, uint64_t request_id)
{
    struct json_object *adapted = NULL;
    char id[24];

    (void)snprintf(id, sizeof id, "%" PRIu64, request_id);
    if (json_object_object_get_ex(ctx->adapted, id, &adapted)) {
        (void)json_object_get(adapted);
        json_object_object_del(ctx->adapted, id);
        if (json_object_object_length(ctx->adapted) == 0) {
            json_object_put(ctx->adapted);
            ctx->adapted = NULL;
        }
    }
    return adapted;
}

static struct json_object *success_response(struct json_object *result)
{
    struct json_object *o = answer_wrap("rc", json_object_new_int(0));

    put_json(o, "result", result ? result : json_object_new_object());
    return o;
}

static struct json_object *answer_command(struct request_ctx *ctx, uint64_t request_id, int rc,
                                          const struct err *err, uint64_t op)
{
    struct json_object *adapted = take_notes_on_corrected_input(ctx, request_id), *result;
    struct view view;
    const struct op *o;

    view_init(&view, ctx->shell);
    if (rc == RC_NO_QUORUM && !view.quorate) {
        struct err e = ERR_INIT;

        (void)err_set(&e, rc, "no quorum: %s", view.problem);
        err_hint(&e, "to see the votes: clusterctl quorum");
        json_object_put(adapted);
        return request_error(rc, &e);
    }
    if (rc != 0) {
        json_object_put(adapted);
        return request_error(rc, err);
    }
    o = op ? state_op(view.s, op) : NULL;
    result = adapted != NULL ? adapted : json_object_new_object();
    if (o != NULL) {
        put_json(result, "operation", view_operation(&view, o, true));
    }
    return success_response(result);
}

struct json_object *request_answer(struct request_ctx *ctx, uint64_t request_id, int rc,
                                   const struct err *err, uint64_t op)
{
    struct json_object *answer = answer_command(ctx, request_id, rc, err, op);

    sight_end(ctx, request_id, answer);
    return answer;
}

static void mask_secrets_unless_admin(const struct call *c, struct json_object *result)
{
    if (c->view.read_only) {
        view_mask_secrets(&c->view, result, arg_text(c, "search"));
    }
}

void request_answer_deferred_query(const struct call *c, int rc, struct json_object *result)
{
    struct json_object *answer;

    if (rc == 0) {
        mask_secrets_unless_admin(c, result);
    }
    answer = rc == 0 ? success_response(result) : request_error(rc, c->err);
    sight_end(c->ctx, c->request, answer);
    c->ctx->answer(c->ctx->answer_ctx, c->request, answer);
    json_object_put(answer);
}

/* Sets c->command and returns its handler. Returns NULL and sets c->err if the request is invalid. */
static const struct handler *find_handler_for_request(struct call *c, struct json_object *request)
{
    const struct handler *handler;
    struct json_object *v, *name;

    if (!json_object_object_get_ex(request, "v", &v) || !json_object_is_type(v, json_type_int) ||
        json_object_get_int(v) != IPC_VERSION) {
        (void)err_set(c->err, RC_USAGE, "the request does not use protocol version %d", IPC_VERSION);
        err_hint(c->err,
                 "install the same release of clusterctl and clusterd, then run: systemctl restart clusterd");
        return NULL;
    }
    if (!json_object_object_get_ex(request, "command", &name) || !arg_is_value(name)) {
        (void)err_set(c->err, RC_USAGE, "the request contains no command");
        return NULL;
    }
    handler = handler_find(json_object_get_string(name));
    c->command = command_find(json_object_get_string(name));
    if (handler == NULL || c->command == NULL) {
        (void)err_set(c->err, RC_USAGE, "this version of clusterd does not support the command '%.63s'",
                      json_object_get_string(name));
        return NULL;
    }
    return handler;
}

/* The worker of a creation adds its operation to every request. */
static void take_creation_argument(struct call *c)
{
    if (c->ctx->uid == 0) {
        c->creation = json_object_get_uint64(get_json(c->args, "creation"));
        json_object_object_del(c->args, "creation");
    }
}

/* Passes the command's event, c->event, to the shell, which takes ownership and proposes it to the
 * journal. */
static int submit_command_event_to_shell(struct call *c, uint64_t request_id)
{
    const struct op *creation = c->creation != 0 ? state_op(c->view.s, c->creation) : NULL;

    (void)snprintf(c->event.by, sizeof c->event.by, "%s", creation != NULL ? creation->by : c->ctx->by);
    if (create_is_commit(c->event.kind) || c->event.kind == EV_CMD_CREATE) {
        c->event.id = c->creation;
    }
    if (arg_flag(c, "override_hook") && c->view.s->level >= HOOK_LEVEL) {
        c->event.flags |= EVF_OVERRIDE_HOOK;
    }
    if (check_event_size(c) != 0) {
        return c->err->rc;
    }
    store_notes_on_corrected_input(c, request_id);
    shell_command(c->ctx->shell, request_id, &c->event);
    event_init(&c->event, EV_NONE);
    return 0;
}

static int check_rights_and_arguments(struct call *c)
{
    int rc;

    if (caller_has_only_power(c)) {
        return access_check_power(c);
    }
    rc = access_check_level(c);
    rc = rc != 0 ? rc : request_check(c);
    rc = rc != 0 ? rc : access_check_vms(c);
    return rc == RC_DENIED && owner_has_vm(c, NULL) ? access_check_owner(c) : rc;
}

static int dispatch_request(struct call *c, struct json_object *request, uint64_t request_id,
                            struct json_object **result)
{
    struct json_object *args = NULL;
    const struct handler *handler = find_handler_for_request(c, request);
    int rc;

    if (handler == NULL) {
        return c->err->rc;
    }
    if (json_object_object_get_ex(request, "args", &args) && !json_object_is_type(args, json_type_object)) {
        return err_set(c->err, RC_USAGE, "'args' of '%s' is not a JSON object", c->command->name);
    }
    c->args = args ? json_object_get(args) : json_object_new_object();
    take_creation_argument(c);
    sight_begin(c);
    rc = check_rights_and_arguments(c);
    rc = rc != 0 ? rc : caller_check_quorum(c);
    if (rc != 0) {
        return rc;
    }
    event_init(&c->event, handler->kind);
    c->event.flags = c->as_owner ? EVF_OWNER : 0;
    rc = handler->run(c, result);
    if (rc == 0) {
        mask_secrets_unless_admin(c, *result);
    }
    if (rc == 0 && handler->kind != EV_NONE) {
        rc = submit_command_event_to_shell(c, request_id);
        rc = rc != 0 ? rc : REQUEST_DEFERRED;
    }
    return rc;
}

int request_handle(struct request_ctx *ctx, struct json_object *request, uint64_t request_id,
                   struct json_object **answer)
{
    struct err err = ERR_INIT;
    struct errs all = {.n = 0};
    struct call c = {.ctx = ctx, .request = request_id, .err = &err, .all = &all};
    struct json_object *result = NULL;
    int rc;

    *answer = NULL;
    view_init(&c.view, ctx->shell);
    c.view.api_failure = ctx->api_failure;
    rc = caller_identify(&c, request);
    c.view.read_only = !access_allows(&c, ACCESS_ADMIN, NULL);
    event_init(&c.event, EV_NONE);
    rc = rc != 0 ? rc : dispatch_request(&c, request, request_id, &result);
    event_fini(&c.event);
    json_object_put(c.args);
    json_object_put(c.adapted);
    json_object_put(c.warnings);
    if (rc == REQUEST_DEFERRED) {
        return REQUEST_DEFERRED;
    }
    *answer = rc == 0 ? success_response(result) : all.n > 0 ? request_errors(&all) : request_error(rc, &err);
    sight_end(ctx, request_id, *answer);
    return 0;
}
