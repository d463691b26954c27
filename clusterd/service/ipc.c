#include "service/ipc.h"

#include "adapters/log.h"
#include "common/clock.h"
#include "common/ipc.h"
#include "common/rc.h"

#include <errno.h>
#include <glib-unix.h>
#include <glib.h>
#include <poll.h>
#include <qb/qbipcs.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define IPC_ROOT_MAX 64 /* clients */
/* Sockets of other users, including those without a handshake. Users who are not admitted count as one. */
#define IPC_USER_MAX     16
#define IPC_ADMITTED_MAX 128
#define IPC_API_MAX      256 /* more than the commands of one token can open (api/admission.c) */
#define IPC_API_PAUSE    3   /* times the duration of the last request */
#define IPC_PENDING_MAX  16  /* unanswered requests per client of root; other clients are limited to 1 */
#define IPC_RETRY_MS     2
#define IPC_RETRIES_MAX  15000 /* send retries before a client that does not read is disconnected */

struct client {
    struct ipc *ipc;
    qb_ipcs_connection_t *c;
    int setup;     /* the socket that shows whether the client is still connected */
    bool answered; /* at least one response was sent */
    struct ipc_peer peer;
    unsigned flight;
    GQueue out; /* of GBytes: response fragments waiting to be sent */
    guint retry;
    unsigned retries;
    guint drop; /* ID of the GLib idle callback that will disconnect the client, or 0 */
    bool evicted;
    GBytes *queued;    /* a request of the API's user that waits for its turn, or NULL */
    int64_t active_ms; /* when it last connected, sent a request, or accepted a part of a response */
};

#define STRANGER ((uid_t)-1) /* any user who is not admitted */

struct ipc {
    struct ipc_config c;
    qb_ipcs_service_t *service;
    GHashTable *polls;   /* descriptor -> struct poll_fd */
    int polled;          /* the descriptor that libqb most recently asked to watch */
    int ready;           /* the descriptor that libqb is dispatching */
    GHashTable *owners;  /* descriptor of a user other than root -> that user's ID, or STRANGER */
    GHashTable *pending; /* request -> struct client */
    GHashTable *clients; /* the set of all struct client */
    unsigned root_clients;
    uint64_t requests;
    GQueue api_turns; /* of the clients that have a queued request */
    guint api_timer;
    int64_t api_resume_us;
};

/* ---- disconnecting ---- */

static gboolean disconnect_client_from_idle_callback(gpointer data)
{
    struct client *cl = data;

    cl->drop = 0;
    if (cl->evicted) {
        log_info("disconnected an idle client of user ID %u to make room for a new one",
                 (unsigned)cl->peer.uid);
    }
    qb_ipcs_disconnect(cl->c);
    return G_SOURCE_REMOVE;
}

/* Disconnects from an idle callback, because libqb still uses the connection after the request handler
 * returns. */
static void schedule_disconnect(struct client *cl)
{
    if (!cl->drop) {
        cl->drop = g_idle_add_full(G_PRIORITY_DEFAULT, disconnect_client_from_idle_callback, cl, NULL);
    }
}

/* Evicts the idle clients of one user, or with STRANGER those of all users but root. The refused client
 * retries, and then finds room. */
static void evict_idle_clients(const struct ipc *ipc, uid_t user)
{
    GHashTableIter i;
    gpointer key;

    g_hash_table_iter_init(&i, ipc->clients);
    while (g_hash_table_iter_next(&i, &key, NULL)) {
        struct client *cl = key;
        bool competes = user == STRANGER ? cl->peer.uid != 0 : cl->peer.uid == user;

        if (competes && !cl->drop && cl->flight == 0 && monotonic_ms() - cl->active_ms >= IPC_IDLE_MS) {
            cl->evicted = true;
            schedule_disconnect(cl);
        }
    }
}

/* A client only looks idle if the daemon itself was too busy to serve it. */
static void record_activity(struct client *cl)
{
    cl->active_ms = monotonic_ms();
    if (cl->evicted) {
        g_clear_handle_id(&cl->drop, g_source_remove);
        cl->evicted = false;
    }
}

/* ---- running libqb on the GLib loop; its callbacks get no context, so only one server can exist ---- */

static struct ipc *the_ipc;

struct poll_fd {
    guint source;
    qb_ipcs_dispatch_fn_t fn;
    void *data;
};

static gboolean dispatch_ready_fd(gint fd, GIOCondition cond, gpointer data)
{
    struct poll_fd *p = data;

    the_ipc->ready = fd;
    return p->fn(fd, (int32_t)cond, p->data) == 0 ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* Returns the peer's credentials. The uid is STRANGER if the socket has no peer. */
static struct ucred get_peer_credentials(int fd)
{
    struct ucred peer = {.uid = STRANGER, .gid = (gid_t)-1};
    socklen_t len = sizeof peer;

    (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
    return peer;
}

/* The caller frees the result's `group`. */
static struct ipc_peer read_peer(int fd)
{
    const struct ucred credentials = get_peer_credentials(fd);
    struct ipc_peer peer = {.uid = credentials.uid, .groups = 1};
    socklen_t len = 0;

    (void)getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &len); /* fails, but reports the size needed */
    peer.group = g_malloc0(sizeof *peer.group + len);
    peer.group[0] = credentials.gid;
    if (len > 0 && getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, peer.group + 1, &len) == 0) {
        peer.groups += len / sizeof *peer.group;
    }
    return peer;
}

static int admit_peer(int fd)
{
    struct ipc_peer peer = read_peer(fd);
    int rc = the_ipc->c.admit(the_ipc->c.ctx, &peer);

    g_free(peer.group);
    return rc;
}

static bool is_api_user(const struct ipc *ipc, uid_t uid)
{
    return uid != 0 && uid == ipc->c.api_user;
}

/* Limits the sockets of non-root users. libqb waits indefinitely for a client's handshake before it calls
 * on_connection_accept(). A user could otherwise lock out the others, or exhaust the daemon's descriptors so
 * that no agent could start. */
static bool reserve_socket(int fd)
{
    const struct ucred peer = get_peer_credentials(fd);
    unsigned own = 0, admitted = 0;
    GHashTableIter i;
    gpointer other;
    uid_t owner;

    if (peer.uid == 0 || peer.uid == STRANGER) {
        return true;
    }
    owner = admit_peer(fd) == 0 ? peer.uid : STRANGER;
    g_hash_table_iter_init(&i, the_ipc->owners);
    while (g_hash_table_iter_next(&i, NULL, &other)) {
        own += GPOINTER_TO_UINT(other) == owner;
        admitted += GPOINTER_TO_UINT(other) != STRANGER && !is_api_user(the_ipc, GPOINTER_TO_UINT(other));
    }
    if (is_api_user(the_ipc, owner)
            ? own >= IPC_API_MAX
            : own >= IPC_USER_MAX || (owner != STRANGER && admitted >= IPC_ADMITTED_MAX)) {
        if (owner != STRANGER) {
            evict_idle_clients(the_ipc, own >= IPC_USER_MAX ? owner : STRANGER);
        }
        return false;
    }
    (void)g_hash_table_insert(the_ipc->owners, GINT_TO_POINTER(fd), GUINT_TO_POINTER(owner));
    return true;
}

static void watch_fd(int32_t fd, int32_t events, void *data, qb_ipcs_dispatch_fn_t fn)
{
    struct poll_fd *p = g_new0(struct poll_fd, 1);

    p->fn = fn;
    p->data = data;
    /* The GLib source owns p, because the table entry might be removed while the callback runs. */
    p->source =
        g_unix_fd_add_full(G_PRIORITY_DEFAULT, fd, (GIOCondition)events, dispatch_ready_fd, p, g_free);
    (void)g_hash_table_insert(the_ipc->polls, GINT_TO_POINTER(fd), GUINT_TO_POINTER(p->source));
    the_ipc->polled = fd;
}

static void unwatch_fd(int32_t fd)
{
    guint source = GPOINTER_TO_UINT(g_hash_table_lookup(the_ipc->polls, GINT_TO_POINTER(fd)));
    GSource *s = source ? g_main_context_find_source_by_id(NULL, source) : NULL;

    (void)g_hash_table_remove(the_ipc->polls, GINT_TO_POINTER(fd));
    if (s) {
        g_source_destroy(s);
    }
}

static int32_t add_fd_watch(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
                            qb_ipcs_dispatch_fn_t fn)
{
    (void)priority;
    if (!reserve_socket(fd)) {
        return -EAGAIN;
    }
    watch_fd(fd, events, data, fn);
    return 0;
}

static int32_t remove_fd_watch(int32_t fd)
{
    unwatch_fd(fd);
    (void)g_hash_table_remove(the_ipc->owners, GINT_TO_POINTER(fd));
    return 0;
}

static int32_t modify_fd_watch(enum qb_loop_priority priority, int32_t fd, int32_t events, void *data,
                               qb_ipcs_dispatch_fn_t fn)
{
    (void)priority;
    unwatch_fd(fd);
    watch_fd(fd, events, data, fn);
    return 0;
}

struct job {
    qb_loop_job_dispatch_fn fn;
    void *data;
};

static gboolean run_queued_libqb_job(gpointer data)
{
    struct job *j = data;

    j->fn(j->data);
    return G_SOURCE_REMOVE;
}

static int32_t queue_libqb_idle_job(enum qb_loop_priority priority, void *data, qb_loop_job_dispatch_fn fn)
{
    struct job *j = g_new0(struct job, 1);

    (void)priority;
    j->fn = fn;
    j->data = data;
    (void)g_idle_add_full(G_PRIORITY_DEFAULT, run_queued_libqb_job, j, g_free);
    return 0;
}

/* ---- clients ---- */

/* libqb calls this after the client's handshake on its first socket. */
static int32_t on_connection_accept(qb_ipcs_connection_t *c, uid_t uid, gid_t gid)
{
    int rc;

    (void)c, (void)gid;
    uid = get_peer_credentials(the_ipc->ready).uid; /* as for requests; libqb passes the real user ID */
    if (uid == 0 && the_ipc->root_clients >= IPC_ROOT_MAX) {
        evict_idle_clients(the_ipc, 0);
        return -EAGAIN;
    }
    if (uid == 0) {
        return 0;
    }
    rc = admit_peer(the_ipc->ready);
    if (rc == -EACCES) {
        log_notice("refused a client connection from unauthorized user ID %u", (unsigned)uid);
    }
    return rc;
}

static void on_connection_created(qb_ipcs_connection_t *c)
{
    struct client *cl = g_new0(struct client, 1);

    cl->ipc = the_ipc;
    cl->c = c;
    cl->setup = the_ipc->polled; /* the client's setup socket is the last one that libqb 2 asked to watch */
    cl->peer = read_peer(cl->setup);
    if (cl->peer.uid == 0) {
        login_get_process_user_name(get_peer_credentials(cl->setup).pid, cl->peer.login);
        cl->ipc->root_clients++;
    }
    g_queue_init(&cl->out);
    record_activity(cl);
    (void)g_hash_table_add(cl->ipc->clients, cl);
    qb_ipcs_context_set(c, cl);
}

static gboolean request_belongs_to_client(gpointer key, gpointer value, gpointer cl)
{
    (void)key;
    return value == cl;
}

static int32_t on_connection_closed(qb_ipcs_connection_t *c)
{
    struct client *cl = qb_ipcs_context_get(c);

    if (cl) {
        (void)g_hash_table_foreach_remove(cl->ipc->pending, request_belongs_to_client, cl);
        if (cl->retry) {
            (void)g_source_remove(cl->retry);
        }
        if (cl->drop) {
            (void)g_source_remove(cl->drop);
        }
        (void)g_queue_remove(&cl->ipc->api_turns, cl);
        g_bytes_unref(cl->queued);
        g_queue_clear_full(&cl->out, (GDestroyNotify)g_bytes_unref);
        (void)g_hash_table_remove(cl->ipc->clients, cl);
        cl->ipc->root_clients -= cl->peer.uid == 0;
        g_free(cl->peer.group);
        g_free(cl);
        qb_ipcs_context_set(c, NULL);
    }
    return 0;
}

static void on_connection_destroyed(qb_ipcs_connection_t *c)
{
    (void)c;
}

/* ---- responses ---- */

/* Detects a client that disconnected before its first response. libqb connects back to the client for that
 * response, and would block the daemon for a second (_finish_connecting() in 2.0.6). */
static bool client_has_disconnected(const struct client *cl)
{
    struct pollfd p = {.fd = cl->setup};

    return !cl->answered && poll(&p, 1, 0) > 0;
}

static bool send_fragment(struct client *cl, GBytes *b, ssize_t *result)
{
    gsize len;
    const void *data = g_bytes_get_data(b, &len);

    *result = client_has_disconnected(cl) ? -ENOTCONN : qb_ipcs_response_send(cl->c, data, len);
    cl->answered = cl->answered || *result >= 0;
    return *result >= 0;
}

/* Sends the queued responses. Returns false if the client is being disconnected. */
static bool flush_responses(struct client *cl)
{
    ssize_t n = 0;

    while (!g_queue_is_empty(&cl->out)) {
        if (!send_fragment(cl, g_queue_peek_head(&cl->out), &n)) {
            break;
        }
        g_bytes_unref(g_queue_pop_head(&cl->out));
        cl->retries = 0;
        record_activity(cl);
    }
    if (n == -EAGAIN && ++cl->retries <= IPC_RETRIES_MAX) {
        return true;
    }
    if (n < 0) {
        log_info("disconnected a client because sending its response failed: %s", strerror((int)-n));
        schedule_disconnect(cl);
        return false;
    }
    return true;
}

static gboolean retry_sending_responses(gpointer data)
{
    struct client *cl = data;

    cl->retry = 0;
    if (flush_responses(cl) && !g_queue_is_empty(&cl->out)) {
        cl->retry = g_timeout_add(IPC_RETRY_MS, retry_sending_responses, cl);
    }
    return G_SOURCE_REMOVE;
}

static void queue_answer(struct client *cl, const char *text)
{
    static const char too_long[] =
        "{\"rc\": -1, \"error\": {\"code\": \"failed\", \"message\": \"the response is larger than 64 MiB\", "
        "\"hint\": \"request less data, for example with --since, or show a single object\"}}";
    struct qb_ipc_response_header head = {.id = IPC_MORE_ID};
    size_t left = strlen(text);

    if (left > IPC_ANSWER_MAX) {
        text = too_long;
        left = sizeof too_long - 1;
    }
    while (head.id == IPC_MORE_ID) {
        size_t n = MIN(left, IPC_PIECE_MAX - sizeof head);
        GByteArray *piece = g_byte_array_sized_new((guint)(sizeof head + n));

        head.id = n == left ? IPC_ANSWER_ID : IPC_MORE_ID;
        head.size = (int32_t)(sizeof head + n);
        (void)g_byte_array_append(piece, (const guint8 *)&head, sizeof head);
        (void)g_byte_array_append(piece, (const guint8 *)text, (guint)n);
        g_queue_push_tail(&cl->out, g_byte_array_free_to_bytes(piece));
        text += n;
        left -= n;
    }
    if (!cl->retry && !cl->drop && flush_responses(cl) && !g_queue_is_empty(&cl->out)) {
        cl->retry = g_timeout_add(IPC_RETRY_MS, retry_sending_responses, cl);
    }
}

void ipc_answer(struct ipc *ipc, uint64_t request, const char *text)
{
    struct client *cl = g_hash_table_lookup(ipc->pending, &request);

    if (cl) {
        (void)g_hash_table_remove(ipc->pending, &request);
        cl->flight--;
        queue_answer(cl, text);
    }
}

/* ---- requests ---- */

static void handle_request(struct client *cl, const char *text, size_t len)
{
    struct ipc *ipc = cl->ipc;
    const uint64_t id = ++ipc->requests;
    uint64_t *request = g_new(uint64_t, 1);

    *request = id;
    (void)g_hash_table_insert(ipc->pending, request, cl);
    ipc->c.handle(ipc->c.ctx, text, len, id, &cl->peer);
}

static void schedule_api_turn(struct ipc *ipc);

static gboolean on_api_turn(gpointer data)
{
    struct ipc *ipc = data;
    struct client *cl = g_queue_pop_head(&ipc->api_turns);

    ipc->api_timer = 0;
    if (cl != NULL) {
        g_autoptr(GBytes) request = g_steal_pointer(&cl->queued);
        const int64_t begin_us = g_get_monotonic_time();
        int64_t took_us;

        handle_request(cl, g_bytes_get_data(request, NULL), g_bytes_get_size(request));
        took_us = g_get_monotonic_time() - begin_us;
        ipc->api_resume_us = MAX(ipc->api_resume_us, begin_us) + (1 + IPC_API_PAUSE) * took_us;
    }
    schedule_api_turn(ipc);
    return G_SOURCE_REMOVE;
}

/* Pauses below a millisecond add up in api_resume_us. */
static void schedule_api_turn(struct ipc *ipc)
{
    const int64_t pause_ms = (ipc->api_resume_us - g_get_monotonic_time()) / 1000;

    if (ipc->api_timer == 0 && !g_queue_is_empty(&ipc->api_turns)) {
        ipc->api_timer = g_timeout_add((guint)MAX(pause_ms, 0), on_api_turn, ipc);
    }
}

static int32_t on_client_request(qb_ipcs_connection_t *c, void *data, size_t size)
{
    struct client *cl = qb_ipcs_context_get(c);
    const struct qb_ipc_request_header *head = data;
    struct ipc *ipc = the_ipc;
    size_t len;

    if (!cl || (cl->drop && !cl->evicted)) {
        return 0;
    }
    record_activity(cl);
    if (size < sizeof *head || head->id != IPC_REQUEST_ID || head->size < (int32_t)sizeof *head ||
        (size_t)head->size > size || cl->flight >= (cl->peer.uid == 0 ? IPC_PENDING_MAX : 1)) {
        log_info("disconnected a client that sent an invalid request or too many requests at a time");
        schedule_disconnect(cl); /* rather than return an error, which would only make libqb retry */
        return 0;
    }
    cl->flight++;
    len = (size_t)head->size - sizeof *head;
    if (is_api_user(ipc, cl->peer.uid) && len > 0) {
        cl->queued = g_bytes_new(head + 1, len);
        g_queue_push_tail(&ipc->api_turns, cl);
        schedule_api_turn(ipc);
    } else {
        handle_request(cl, (const char *)(head + 1), len);
    }
    return 0;
}

/* ---- the server ---- */

static struct qb_ipcs_service_handlers handlers = {.connection_accept = on_connection_accept,
                                                   .connection_created = on_connection_created,
                                                   .msg_process = on_client_request,
                                                   .connection_closed = on_connection_closed,
                                                   .connection_destroyed = on_connection_destroyed};
static struct qb_ipcs_poll_handlers polls = {.job_add = queue_libqb_idle_job,
                                             .dispatch_add = add_fd_watch,
                                             .dispatch_mod = modify_fd_watch,
                                             .dispatch_del = remove_fd_watch};

struct ipc *ipc_new(const struct ipc_config *c, struct err *err)
{
    struct ipc *ipc = g_new0(struct ipc, 1);
    int32_t rc;

    ipc->c = *c;
    ipc->polls = g_hash_table_new(g_direct_hash, g_direct_equal);
    ipc->owners = g_hash_table_new(g_direct_hash, g_direct_equal);
    ipc->clients = g_hash_table_new(g_direct_hash, g_direct_equal);
    ipc->pending = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, NULL);
    the_ipc = ipc;
    ipc->service = qb_ipcs_create(c->name, 0, QB_IPC_SOCKET, &handlers);
    if (!ipc->service) {
        (void)err_set(err, RC_NO_MEMORY, "out of memory");
        ipc_free(ipc);
        return NULL;
    }
    qb_ipcs_poll_handlers_set(ipc->service, &polls);
    qb_ipcs_enforce_buffer_size(ipc->service, IPC_MESSAGE_MAX);
    rc = qb_ipcs_run(ipc->service);
    if (rc < 0) {
        ipc->service = NULL; /* libqb has freed the service */
        (void)err_set(err, RC_FAILED, "cannot listen for client connections: %s", strerror(-rc));
        ipc_free(ipc);
        return NULL;
    }
    return ipc;
}

void ipc_free(struct ipc *ipc)
{
    if (!ipc) {
        return;
    }
    if (ipc->service) {
        qb_ipcs_destroy(ipc->service);
    }
    g_clear_handle_id(&ipc->api_timer, g_source_remove);
    g_queue_clear(&ipc->api_turns);
    g_hash_table_destroy(ipc->pending);
    g_hash_table_destroy(ipc->clients);
    g_hash_table_destroy(ipc->owners);
    g_hash_table_destroy(ipc->polls);
    the_ipc = NULL;
    g_free(ipc);
}
