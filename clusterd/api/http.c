#include "api/http.h"

#include <glib.h>
#include <microhttpd.h>

#include "api/certificate.h"
#include "api/connections.h"
#include "api/request.h"
#include "common/api.h"
#include "common/rc.h"

#define BODY_MAX     (REQUEST_BODY_KIB << 10)
#define HEADERS_MAX  (32 << 10)
#define THREADS_MAX  1024 /* more than connections.c and admission.c allow together */
#define STACK_SIZE   (512 << 10)
#define TLS_VERSIONS "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA:-SHA1:-AES-128-CBC:-AES-256-CBC"

/* A request that is being received. */
struct upload {
    char *target; /* as it was sent; request.c decodes it */
    GString *body;
    bool has_headers, is_too_large;
};

static struct connection *connection_of(struct MHD_Connection *mhd)
{
    return MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static const char *header(struct MHD_Connection *mhd, const char *name)
{
    return MHD_lookup_connection_value(mhd, MHD_HEADER_KIND, name);
}

static void on_connection(void *, struct MHD_Connection *mhd, void **context,
                          enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        const int fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

        *context =
            connection_new(fd, MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr);
    } else if (*context != NULL) {
        connection_free(g_steal_pointer(context));
    }
}

static void *on_target(void *, const char *target, struct MHD_Connection *)
{
    struct upload *upload = g_new(struct upload, 1);

    *upload = (struct upload){.target = g_strdup(target != NULL ? target : ""), .body = g_string_new(NULL)};
    return upload;
}

static void on_completed(void *, struct MHD_Connection *mhd, void **context, enum MHD_RequestTerminationCode)
{
    struct upload *upload = g_steal_pointer(context);

    if (upload != NULL) {
        g_free(upload->target);
        (void)g_string_free(upload->body, TRUE);
        g_free(upload);
    }
    connection_set_phase(connection_of(mhd), CONNECTION_RECEIVES);
}

/* ---- the reply ---- */

static void add_header(struct MHD_Response *response, const char *name, const char *value)
{
    if (value != NULL) {
        (void)MHD_add_response_header(response, name, value);
    }
}

static struct MHD_Response *new_response(struct api_reply *reply)
{
    char *text;

    if (reply->constant != NULL) {
        return MHD_create_response_from_buffer(strlen(reply->constant), (void *)(uintptr_t)reply->constant,
                                               MHD_RESPMEM_PERSISTENT);
    }
    text = reply->body != NULL
               ? g_strconcat(json_object_to_json_string_ext(reply->body, JSON_C_TO_STRING_NOSLASHESCAPE),
                             "\n", NULL)
               : g_strdup(reply->text != NULL ? reply->text : "");
    return MHD_create_response_from_buffer_with_free_callback(strlen(text), text, g_free);
}

static enum MHD_Result send_reply(struct MHD_Connection *mhd, struct api_reply *reply)
{
    const bool is_json = reply->body != NULL || reply->constant != NULL;
    struct MHD_Response *response = new_response(reply);
    enum MHD_Result result;

    if (response == NULL) {
        return MHD_NO;
    }
    add_header(response, "Content-Type",
               is_json ? "application/json" : "text/plain; version=0.0.4; charset=utf-8");
    add_header(response, "Cache-Control", "no-store");
    add_header(response, "X-Content-Type-Options", "nosniff");
    add_header(response, "Location", reply->location);
    add_header(response, "Allow", reply->allow);
    add_header(response, "Retry-After", reply->status == MHD_HTTP_TOO_MANY_REQUESTS ? "5" : NULL);
    if (reply->status == MHD_HTTP_UNAUTHORIZED) {
        add_header(response, "WWW-Authenticate",
                   reply->offers_basic ? "Basic realm=\"clusterd\"" : "Bearer realm=\"clusterd\"");
    }
    result = MHD_queue_response(mhd, reply->status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result answer(struct MHD_Connection *mhd, const char *method, const struct upload *upload)
{
    struct connection *connection = connection_of(mhd);
    const struct http_request request = {.address = connection_address(connection),
                                         .method = method,
                                         .target = upload->target,
                                         .authorization = header(mhd, "Authorization"),
                                         .idempotency_key = header(mhd, "Idempotency-Key"),
                                         .body = upload->body->str,
                                         .body_size = upload->body->len,
                                         .is_too_large = upload->is_too_large};
    CLEANUP(request_reply_fini) struct api_reply reply = {};

    connection_set_phase(connection, CONNECTION_RUNS);
    request_handle(&request, &reply);
    connection_set_phase(connection, CONNECTION_SENDS);
    return send_reply(mhd, &reply);
}

/* Is called after the headers, for each piece of the body, and at the end. */
static enum MHD_Result on_request(void *, struct MHD_Connection *mhd, const char *, const char *method,
                                  const char *, const char *piece, size_t *size, void **context)
{
    struct upload *upload = *context;

    if (!upload->has_headers) {
        const char *length = header(mhd, "Content-Length");

        upload->has_headers = true;
        upload->is_too_large = length != NULL && g_ascii_strtoull(length, NULL, 10) > BODY_MAX;
        return upload->is_too_large ? answer(mhd, method, upload) : MHD_YES;
    }
    if (*size == 0) {
        return answer(mhd, method, upload);
    }
    upload->is_too_large = upload->is_too_large || upload->body->len + *size > BODY_MAX;
    if (!upload->is_too_large) {
        g_string_append_len(upload->body, piece, (gssize)*size);
    }
    *size = 0;
    return MHD_YES;
}

/* ---- the server ---- */

static bool host_has_ipv6(void)
{
    AUTO_CLOSE int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);

    return fd >= 0;
}

int http_start(struct err *err)
{
    const unsigned flags = MHD_USE_TLS | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_THREAD_PER_CONNECTION |
                           MHD_USE_ITC | (host_has_ipv6() ? MHD_USE_DUAL_STACK : 0);

    /* clang-format off */
    if (MHD_start_daemon(flags, API_PORT, NULL, NULL, on_request, NULL,
                         MHD_OPTION_HTTPS_CERT_CALLBACK2, certificate_retrieve,
                         MHD_OPTION_HTTPS_PRIORITIES, TLS_VERSIONS,
                         MHD_OPTION_NOTIFY_CONNECTION, on_connection, NULL,
                         MHD_OPTION_URI_LOG_CALLBACK, on_target, NULL,
                         MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL,
                         MHD_OPTION_CONNECTION_LIMIT, (unsigned)THREADS_MAX,
                         MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEADERS_MAX,
                         MHD_OPTION_THREAD_STACK_SIZE, (size_t)STACK_SIZE,
                         MHD_OPTION_END) == NULL) {
        return err_set(err, RC_FAILED, "cannot listen on TCP port %d: %s", API_PORT, g_strerror(errno));
    }
    /* clang-format on */
    return 0;
}
