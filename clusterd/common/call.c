#include "common/call.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <qb/qbipcc.h>

#include "common/buf.h"
#include "common/clock.h"
#include "common/ipc.h"
#include "common/rc.h"

#define CONNECT_TIMEOUT_MS 5000
#define BUSY_TIMEOUT_MS    10000 /* how long to wait for a free client slot in clusterd */
#define BUSY_STEP_MS       50
#define ANSWER_TIMEOUT_MS  30000 /* much longer than clusterd's own commit timeout */
#define ANSWER_STEP_MS     500

struct client {
    qb_ipcc_connection_t *connection; /* NULL: not connected */
    char *piece;                      /* IPC_PIECE_MAX bytes */
    struct buf answer;
    int64_t asked_ms; /* when the last request was sent */
};

static int report_unreachable(struct err *err, int error)
{
    if (error == EACCES || error == EPERM) {
        (void)err_set(err, RC_DENIED, "permission denied by clusterd");
        err_hint(
            err,
            "use sudo, or ask an administrator for a role; members of the group '%s' have the level view",
            IPC_LOOKERS);
        return RC_DENIED;
    }
    if (error == IPC_ROLES_UNKNOWN) {
        (void)err_set(err, RC_DENIED,
                      "clusterd cannot check your role, because it is not ready on this host");
        err_hint(err, "use another node, or find the cause as root: clusterctl status");
        return RC_DENIED;
    }
    if (error == EAGAIN) {
        (void)err_set(err, RC_UNREACHABLE, "clusterd has too many clients");
        err_hint(err, "try again when fewer clusterctl processes are running");
        return RC_UNREACHABLE;
    }
    (void)err_set(err, RC_UNREACHABLE, "clusterd cannot be reached on this host: %s", strerror(error));
    err_hint(err, "check that clusterd is running: systemctl status clusterd");
    return RC_UNREACHABLE;
}

void call_disconnect(struct client *client)
{
    if (client != NULL && client->connection != NULL) {
        qb_ipcc_disconnect(client->connection);
        client->connection = NULL;
    }
}

void call_free_client(struct client *client)
{
    if (client != NULL) {
        call_disconnect(client);
        free(client->piece);
        buf_fini(&client->answer);
        free(client);
    }
}

/* qb_ipcc_disconnect() does not close the socket of an unfinished connection, which would then occupy one of
 * clusterd's client slots. A failed qb_ipcc_connect_continue() closes it and frees the connection. */
static void abandon_connection(struct client *client, int fd)
{
    (void)shutdown(fd, SHUT_RDWR);
    if (qb_ipcc_connect_continue(client->connection) != 0) {
        client->connection = NULL;
    }
    call_disconnect(client);
}

/* Returns 0 or an errno value. Connects in two steps with a timeout, because qb_ipcc_connect() would block
 * forever if the daemon hangs. */
static int try_connect(struct client *client)
{
    struct pollfd p = {.events = POLLIN};
    int rc;

    client->connection = qb_ipcc_connect_async(IPC_NAME, IPC_MESSAGE_MAX, &p.fd);
    if (client->connection == NULL) {
        return errno;
    }
    do {
        rc = poll(&p, 1, CONNECT_TIMEOUT_MS);
    } while (rc < 0 && errno == EINTR);
    if (rc <= 0) {
        rc = rc == 0 ? ETIMEDOUT : errno;
        abandon_connection(client, p.fd);
        return rc;
    }
    rc = qb_ipcc_connect_continue(client->connection);
    if (rc != 0) {
        client->connection = NULL; /* freed by the failed call */
    }
    return -rc;
}

/* Whether a connection error might mean that clusterd has too many clients. When users other than root
 * hold too many connections, clusterd closes a new one without an answer. An exiting daemon causes the
 * same errors, but then the retry fails with a different one. */
static bool error_means_daemon_busy(int error)
{
    return error == EAGAIN || error == ENOTCONN || error == ECONNRESET || error == EPIPE;
}

/* Retries while clusterd is busy. This is safe, because no request has been sent yet. */
static int client_connect(struct client *client, struct err *err)
{
    int error = try_connect(client);

    for (int ms = 0; error_means_daemon_busy(error) && ms < BUSY_TIMEOUT_MS; ms += BUSY_STEP_MS) {
        (void)poll(NULL, 0, BUSY_STEP_MS);
        error = try_connect(client);
    }
    return error == 0 ? 0 : report_unreachable(err, error_means_daemon_busy(error) ? EAGAIN : error);
}

static int ensure_client_is_connected(struct client **client, struct err *err)
{
    if (*client == NULL) {
        *client = calloc(1, sizeof **client);
        if (*client != NULL) {
            (*client)->piece = malloc(IPC_PIECE_MAX);
            buf_init(&(*client)->answer);
        }
    }
    if (*client == NULL || (*client)->piece == NULL) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        return RC_NO_MEMORY;
    }
    if (monotonic_ms() - (*client)->asked_ms > IPC_REUSE_MS) {
        call_disconnect(*client);
    }
    return (*client)->connection != NULL ? 0 : client_connect(*client, err);
}

/* Reports a request that was sent but not answered. The hint warns that the request might have been
 * carried out. */
static int report_no_answer(struct client *client, ssize_t negative_errno, struct err *err)
{
    call_disconnect(client);
    if (negative_errno == -ETIMEDOUT || negative_errno == -EAGAIN) {
        (void)err_set(err, RC_TIMED_OUT, "clusterd did not answer within %d s", ANSWER_TIMEOUT_MS / 1000);
        err_hint(err, "the request may still be carried out; check with: clusterctl ops list");
    } else {
        (void)err_set(err, RC_TIMED_OUT, "the connection to clusterd was lost before it answered");
        err_hint(err, "the request may have been carried out; check with: clusterctl events");
    }
    return RC_TIMED_OUT;
}

static int report_request_not_sent(struct client *client, ssize_t negative_errno, struct err *err)
{
    call_disconnect(client);
    if (negative_errno == -EMSGSIZE) {
        (void)err_set(err, RC_BAD_INPUT, "the request is larger than this host's socket send buffer");
        err_hint(err, "raise the limit net.core.wmem_max with sysctl");
        return RC_BAD_INPUT;
    }
    return report_unreachable(err, (int)-negative_errno);
}

/* Waits in short steps, because libqb notices a dead daemon only when a wait times out. */
static ssize_t receive_reply_fragment(struct client *client)
{
    ssize_t n = -ETIMEDOUT;

    for (int ms = 0; ms < ANSWER_TIMEOUT_MS && (n == -ETIMEDOUT || n == -EAGAIN); ms += ANSWER_STEP_MS) {
        n = qb_ipcc_recv(client->connection, client->piece, IPC_PIECE_MAX, ANSWER_STEP_MS);
    }
    return n;
}

static int send_request_text(struct client *client, const char *text, size_t len, struct err *err)
{
    struct qb_ipc_request_header head = {.id = IPC_REQUEST_ID, .size = (int32_t)(sizeof head + len)};
    const struct iovec iov[2] = {{&head, sizeof head}, {(void *)(uintptr_t)text, len}};
    ssize_t n;

    if (sizeof head + len > IPC_MESSAGE_MAX) {
        return err_set(err, RC_BAD_INPUT, "the request is too large: %zu bytes, the limit is %d", len,
                       IPC_MESSAGE_MAX);
    }
    buf_reset(&client->answer);
    client->asked_ms = monotonic_ms();
    n = qb_ipcc_sendv(client->connection, iov, 2);
    return n < 0 ? report_request_not_sent(client, n, err) : 0;
}

/* Receives all pieces of the reply and joins them in client->answer. */
static int receive_complete_reply(struct client *client, struct err *err)
{
    const struct qb_ipc_response_header *piece = (struct qb_ipc_response_header *)(void *)client->piece;

    for (;;) {
        ssize_t n = receive_reply_fragment(client);

        if (n < (ssize_t)sizeof *piece || piece->size < (int32_t)sizeof *piece || piece->size > n ||
            client->answer.len > IPC_ANSWER_MAX) {
            return report_no_answer(client, n, err);
        }
        buf_raw(&client->answer, piece + 1, (size_t)piece->size - sizeof *piece);
        if (piece->id != IPC_MORE_ID) {
            return client->answer.failed ? err_set(err, RC_NO_MEMORY, "out of memory") : 0;
        }
    }
}

static const char *member_text(struct json_object *o, const char *key)
{
    struct json_object *value;

    return json_object_object_get_ex(o, key, &value) && value != NULL ? json_object_get_string(value) : "";
}

static int parse_daemon_reply(const char *text, size_t len, struct json_object **result, struct err *err)
{
    struct json_tokener *tok = json_tokener_new();
    struct json_object *answer = tok ? json_tokener_parse_ex(tok, text, (int)len) : NULL;
    struct json_object *rc = NULL, *value = NULL;
    int code = RC_FAILED;

    json_tokener_free(tok);
    if (!json_object_is_type(answer, json_type_object) || !json_object_object_get_ex(answer, "rc", &rc)) {
        (void)err_set(err, RC_FAILED, "cannot parse the answer from clusterd");
        err_hint(err, "make sure that clusterctl and the running clusterd are the same version");
    } else if (json_object_get_int(rc) != 0) {
        (void)json_object_object_get_ex(answer, "error", &value);
        code = err_set(err, json_object_get_int(rc), "%s", member_text(value, "message"));
        err_hint(err, "%s", member_text(value, "hint"));
        (void)json_object_object_get_ex(value, "causes", result);
        (void)json_object_get(*result);
    } else {
        code = 0;
        (void)json_object_object_get_ex(answer, "result", &value);
        *result = value ? json_object_get(value) : json_object_new_object();
    }
    json_object_put(answer);
    return code;
}

int call_send_request(struct client **client, const char *command, struct json_object *args, struct err *err)
{
    struct json_object *request = json_object_new_object();
    int rc = ensure_client_is_connected(client, err);
    const char *text, *token = getenv(IPC_TOKEN_VARIABLE);
    size_t len = 0;

    if (token != NULL) { /* even an empty one, so that a script's mistake does not run it as root */
        (void)json_object_object_add(request, "token", json_object_new_string(token));
    }
    (void)json_object_object_add(request, "v", json_object_new_int(IPC_VERSION));
    (void)json_object_object_add(request, "command", json_object_new_string(command));
    (void)json_object_object_add(request, "args", args ? args : json_object_new_object());
    if (rc != 0) {
        json_object_put(request);
        return rc;
    }
    text = json_object_to_json_string_length(request, JSON_C_TO_STRING_PLAIN, &len);
    rc = send_request_text(*client, text, len, err);
    json_object_put(request);
    return rc;
}

int call_receive_reply(struct client *client, struct json_object **result, struct err *err)
{
    int rc = receive_complete_reply(client, err);

    *result = NULL;
    return rc != 0 ? rc
                   : parse_daemon_reply((const char *)client->answer.data, client->answer.len, result, err);
}

int call_clusterd(struct client **client, const char *command, struct json_object *args,
                  struct json_object **result, struct err *err)
{
    int rc = call_send_request(client, command, args, err);

    *result = NULL;
    return rc != 0 ? rc : call_receive_reply(*client, result, err);
}
