#include "api/request.h"

#include <glib.h>

#include "api/run.h"
#include "common/rc.h"

#define TOKEN_MAX  256
#define JSON_DEPTH 8

static const struct api_route *const route_lists[] = {v1_routes, redfish_routes};

/* ---- replies ---- */

void api_reply(struct api_reply *reply, unsigned status, struct json_object *body)
{
    reply->status = status;
    json_object_put(reply->body);
    reply->body = body;
}

static unsigned http_status_of(int rc)
{
    static const struct {
        int rc;
        unsigned status;
    } statuses[] = {
        {RC_USAGE, 400},       {RC_BAD_INPUT, 400}, {RC_UNAUTHENTICATED, 401},
        {RC_DENIED, 403},      {RC_NOT_FOUND, 404}, {RC_REFUSED, 409},
        {RC_BUSY, 409},        {RC_FAILED, 422},    {RC_NO_QUORUM, 503},
        {RC_UNREACHABLE, 503}, {RC_TIMED_OUT, 504},
    };

    for (size_t i = 0; i < G_N_ELEMENTS(statuses); i++) {
        if (statuses[i].rc == rc) {
            return statuses[i].status;
        }
    }
    return 500;
}

/* A message may have been cut in the middle of a character. */
static struct json_object *valid_text(const char *text)
{
    g_autofree char *valid = g_utf8_make_valid(text, -1);

    return json_object_new_string(valid);
}

static void fail_with_status(const struct api_route *route, struct api_reply *reply, unsigned status,
                             const struct err *err)
{
    struct json_object *error;

    if (route != NULL && route->fail != NULL) {
        route->fail(reply, status, err);
        return;
    }
    reply->status = status;
    reply->body = reply->body != NULL ? reply->body : json_object_new_object();
    if (get_json(reply->body, "error") == NULL) {
        error = json_object_new_object();
        put_text(error, "code", rc_key(err->rc));
        put_json(error, "message", valid_text(err->msg));
        put_json(error, "hint", err->hint[0] != '\0' ? valid_text(err->hint) : NULL);
        put_json(reply->body, "error", error);
    }
}

void api_fail(const struct api_request *request, struct api_reply *reply, const struct err *err)
{
    const bool is_throttled = err->rc == RC_BUSY && request->caller != NULL && request->caller->is_throttled;

    fail_with_status(request->route, reply, is_throttled ? 429 : http_status_of(err->rc), err);
}

void request_reply_fini(struct api_reply *reply)
{
    json_object_put(reply->body);
    g_free(reply->text);
    g_free(reply->location);
    g_free(reply->allow);
}

/* ---- routes ---- */

/* "{name}" matches one segment, and "{+name}" the rest. The caller frees *name, also without a match. */
static bool path_matches(const char *pattern, const char *path, char **name)
{
    const size_t fixed = strcspn(pattern, "{");

    if (strncmp(pattern, path, fixed) != 0) {
        return false;
    }
    pattern += fixed;
    path += fixed;
    if (*pattern == '{') {
        const size_t length = pattern[1] == '+' ? strlen(path) : strcspn(path, "/");

        *name = g_strndup(path, length);
        return length > 0 && strcmp(strchr(pattern, '}') + 1, path + length) == 0;
    }
    return *path == '\0';
}

/* Returns a route for the path, preferably one for the method, or NULL. Lists the path's methods. */
static const struct api_route *find_route(const char *method, const char *path, GString *methods)
{
    const struct api_route *found = NULL;

    for (size_t i = 0; i < G_N_ELEMENTS(route_lists); i++) {
        for (const struct api_route *route = route_lists[i]; route->path != NULL; route++) {
            g_autofree char *name = NULL;

            if (path_matches(route->path, path, &name)) {
                g_string_append_printf(methods, "%s%s", methods->len > 0 ? ", " : "", route->method);
                found = found == NULL || strcmp(route->method, method) == 0 ? route : found;
            }
        }
    }
    return found;
}

/* Returns NULL if the path is not valid. */
static char *decode_path(const char *target)
{
    size_t length = strcspn(target, "?");
    g_autofree char *path = NULL;

    length -= length > 1 && target[length - 1] == '/';
    path = g_uri_unescape_segment(target, target + length, "/");
    return path != NULL && g_utf8_validate(path, -1, NULL) ? g_steal_pointer(&path) : NULL;
}

/* ---- the query and the body ---- */

static int read_wait(const char *text, struct api_request *request, struct err *err)
{
    guint64 seconds;

    if (!g_ascii_string_to_unsigned(text, 10, 0, REQUEST_WAIT_MAX_S, &seconds, NULL)) {
        return err_set(err, RC_USAGE, "'wait' must be a number of seconds up to %d", REQUEST_WAIT_MAX_S);
    }
    request->wait_s = (unsigned)seconds;
    return 0;
}

static int read_parameter(const char *key, const char *value, struct api_request *request, struct err *err)
{
    if (strcmp(key, "wait") == 0) {
        return read_wait(value, request, err);
    }
    if (get_json(request->query, key) != NULL) {
        return err_set(err, RC_USAGE, "the query repeats '%.64s'; separate values with commas", key);
    }
    put_text(request->query, key, value);
    return 0;
}

static int read_query(const char *target, struct api_request *request, struct err *err)
{
    const char *query = strchr(target, '?');
    g_autoptr(GError) error = NULL;
    GUriParamsIter parameters;
    int rc = 0;

    g_uri_params_iter_init(&parameters, query != NULL ? query + 1 : "", -1, "&", G_URI_PARAMS_WWW_FORM);
    while (rc == 0) {
        g_autofree char *key = NULL;
        g_autofree char *value = NULL;

        if (!g_uri_params_iter_next(&parameters, &key, &value, &error)) {
            return error == NULL ? 0 : err_set(err, RC_USAGE, "the query is not of the form KEY=VALUE&…");
        }
        rc = read_parameter(key, value, request, err);
    }
    return rc;
}

static int read_body(const struct http_request *http, struct api_request *request, struct err *err)
{
    struct json_tokener *tokener;
    size_t end;

    if (http->body_size == 0) {
        request->body = json_object_new_object();
        return 0;
    }
    tokener = json_tokener_new_ex(JSON_DEPTH);
    json_tokener_set_flags(tokener, json_strict_flags(http->body, http->body_size));
    request->body = json_tokener_parse_ex(tokener, http->body, (int)http->body_size);
    end = json_tokener_get_parse_end(tokener);
    json_tokener_free(tokener);
    return json_object_is_type(request->body, json_type_object) && end == http->body_size
               ? 0
               : err_set(err, RC_BAD_INPUT, "the body is not one JSON object");
}

/* ---- the caller ---- */

static bool is_plausible_token(const char *token, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (!g_ascii_isgraph(token[i])) {
            return false;
        }
    }
    return length > 0 && length <= TOKEN_MAX;
}

/* Returns the token, for Basic as "NAME:TOKEN", or NULL. */
static char *read_token(const char *header, bool accepts_basic)
{
    const char *value = header + strcspn(header, " ");
    g_autofree char *decoded = NULL;
    gsize length = 0;

    value += strspn(value, " ");
    if (g_ascii_strncasecmp(header, "Bearer ", strlen("Bearer ")) == 0) {
        return is_plausible_token(value, strlen(value)) ? g_strdup(value) : NULL;
    }
    if (!accepts_basic || g_ascii_strncasecmp(header, "Basic ", strlen("Basic ")) != 0) {
        return NULL;
    }
    decoded = (char *)g_base64_decode(value, &length);
    return is_plausible_token(decoded, length) ? g_strndup(decoded, length) : NULL;
}

static int authenticate(const struct http_request *http, const struct api_request *request, struct err *err)
{
    struct api_caller *caller = request->caller;

    caller->token =
        read_token(http->authorization != NULL ? http->authorization : "", request->route->accepts_basic);
    if (caller->token == NULL) {
        (void)err_set(err, RC_UNAUTHENTICATED, "the request has no token");
        err_hint(err, "send the header 'Authorization: Bearer TOKEN'");
        return RC_UNAUTHENTICATED;
    }
    caller->hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, caller->token, -1);
    return run_login(caller, err);
}

/* ---- a request ---- */

static void handle_route(const struct http_request *http, const struct api_route *route, const char *path,
                         struct api_reply *reply)
{
    struct api_caller caller = {.address = http->address};
    struct api_request request = {.route = route,
                                  .query = json_object_new_object(),
                                  .idempotency_key = http->idempotency_key,
                                  .wait_s = route->wait_s,
                                  .caller = route->is_public ? NULL : &caller};
    g_autofree char *name = NULL;
    struct err err = ERR_INIT;
    int rc = route->is_public ? 0 : authenticate(http, &request, &err);

    (void)path_matches(route->path, path, &name);
    request.name = name;
    rc = rc != 0 ? rc : read_query(http->target, &request, &err);
    rc = rc != 0 ? rc : read_body(http, &request, &err);
    if (rc != 0) {
        api_fail(&request, reply, &err);
    } else {
        route->handle(&request, reply);
    }
    reply->offers_basic = route->accepts_basic;
    json_object_put(request.query);
    json_object_put(request.body);
    g_free(caller.token);
    g_free(caller.hash);
}

void request_handle(const struct http_request *http, struct api_reply *reply)
{
    g_autofree char *path = decode_path(http->target);
    g_autoptr(GString) methods = g_string_new(NULL);
    const struct api_route *route = path != NULL ? find_route(http->method, path, methods) : NULL;
    struct err err = ERR_INIT;

    if (route == NULL) {
        (void)err_set(&err, RC_NOT_FOUND, "the API has no such path");
        err_hint(&err, "see /v1/openapi.json");
        fail_with_status(NULL, reply, 404, &err);
    } else if (strcmp(route->method, http->method) != 0) {
        (void)err_set(&err, RC_USAGE, "this path allows only %s", methods->str);
        fail_with_status(route, reply, 405, &err);
        reply->allow = g_strdup(methods->str);
    } else if (http->is_too_large) {
        (void)err_set(&err, RC_BAD_INPUT, "the body is larger than %d KiB", REQUEST_BODY_KIB);
        fail_with_status(route, reply, 413, &err);
    } else {
        handle_route(http, route, path, reply);
    }
}
