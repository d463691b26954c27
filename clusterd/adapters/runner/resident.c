#include "adapters/runner/resident.h"

#include <errno.h>
#include <glib-unix.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adapters/runner/program.h"
#include "common/resident_protocol.h"
#include "common/file_io.h"

#define SPARE_TIMEOUT_MS 10000
/* Each update of a library rewrites this file. */
#define LIBRARY_CACHE "/etc/ld.so.cache"

/* One resident process. It frees itself once the process is reaped and no spare has the socket open. */
struct server {
    struct resident *owner;
    struct program *program; /* NULL once it is reaped */
    int socket;              /* -1 once all peers have closed it */
    guint socket_watch;
    uint64_t version;
    bool has_served;
};

struct resident {
    char *path;
    void (*changed)(void *ctx, const char *failure);
    void *ctx;
    struct server *server;   /* or NULL */
    GQueue retired;          /* of struct server */
    struct child spare;      /* pid 0: there is none */
    guint timeout;           /* runs while a spare is awaited */
    char failure[TEXT_SIZE]; /* what the timeout reports */
};

static uint64_t installed_version(const struct resident *r)
{
    return 31 * file_revision(r->path) + file_revision(LIBRARY_CACHE);
}

static void discard_spare(struct resident *r)
{
    if (r->spare.pid != 0) {
        child_discard(&r->spare);
        r->spare.pid = 0;
    }
}

/* ---- the resident process ---- */

static void close_socket(struct server *s)
{
    g_clear_handle_id(&s->socket_watch, g_source_remove);
    if (s->socket >= 0) {
        (void)close(s->socket);
    }
    s->socket = -1;
}

static void server_free(void *server)
{
    struct server *s = server;

    close_socket(s);
    program_free(s->program);
    g_free(s);
}

static bool is_retired(const struct server *s)
{
    return s != s->owner->server;
}

static void free_server_if_gone(struct server *s)
{
    if (is_retired(s) && s->program == NULL && s->socket < 0) {
        (void)g_queue_remove(&s->owner->retired, s);
        server_free(s);
    }
}

/* The socket is still read, because only its message tells of a new spare that must be reaped. */
static void retire_server(struct resident *r)
{
    struct server *s = g_steal_pointer(&r->server);

    if (s == NULL) {
        return;
    }
    discard_spare(r);
    g_queue_push_tail(&r->retired, s);
    (void)shutdown(s->socket, SHUT_WR);
    if (s->program != NULL) {
        program_end(s->program, false);
    }
    free_server_if_gone(s);
}

static void stop_waiting(struct resident *r, const char *failure)
{
    g_clear_handle_id(&r->timeout, g_source_remove);
    r->changed(r->ctx, failure);
}

static void on_server_end(void *ctx, const struct run_result *res, bool gone)
{
    struct server *s = ctx;
    struct resident *r = s->owner;
    g_autofree char *failure = NULL;

    if (!gone) {
        return;
    }
    if (!s->has_served) {
        failure = g_strdup_printf("cannot run '%s': %s", r->path, res->reason);
    }
    g_clear_pointer(&s->program, program_free);
    if (is_retired(s)) {
        free_server_if_gone(s);
        return;
    }
    retire_server(r);
    stop_waiting(r, failure); /* after a crash, whoever waits starts the next one */
}

static void accept_spare(struct server *s, pid_t pid)
{
    struct resident *r = s->owner;
    struct child spare;

    if (child_adopt(pid, &spare) != 0) {
        return; /* it was killed, so the next one follows */
    }
    if (is_retired(s)) {
        child_discard(&spare);
        return;
    }
    discard_spare(r); /* somebody has killed that one */
    r->spare = spare;
    s->has_served = true;
    stop_waiting(r, NULL);
}

static gboolean on_socket(gint fd, GIOCondition condition, gpointer ctx)
{
    struct server *s = ctx;
    pid_t pid = 0;
    ssize_t len = recv(fd, &pid, sizeof pid, MSG_DONTWAIT);

    (void)condition;
    if (len == sizeof pid && pid > 1) {
        accept_spare(s, pid);
    } else if (len >= 0 || (errno != EAGAIN && errno != EINTR)) {
        close_socket(s);
        free_server_if_gone(s);
    }
    return G_SOURCE_CONTINUE;
}

static void ignore_line(void *ctx, const char *line)
{
    (void)ctx;
    (void)line;
}

static struct server *server_start(struct resident *r, struct err *err)
{
    struct server *s = g_new0(struct server, 1);
    struct program_spec spec;

    *s = (struct server){.owner = r, .socket = -1, .version = installed_version(r)};
    program_spec_init(&spec);
    spec.path = g_strdup(r->path);
    spec.action = g_strdup(RESIDENT_ARGUMENT);
    spec.socket = &s->socket;
    s->program = program_start(&spec, ignore_line, on_server_end, s, err);
    program_spec_fini(&spec);
    if (s->program == NULL) {
        g_free(s);
        return NULL;
    }
    s->socket_watch = g_unix_fd_add(s->socket, G_IO_IN | G_IO_HUP | G_IO_ERR, on_socket, s);
    return s;
}

/* ---- spares ---- */

static gboolean on_timeout(gpointer ctx)
{
    struct resident *r = ctx;
    bool has_hung = r->server != NULL && r->server->has_served; /* then a new one is worth a try */

    r->timeout = 0;
    retire_server(r);
    r->changed(r->ctx, has_hung ? NULL : r->failure);
    return G_SOURCE_REMOVE;
}

bool resident_prepare(struct resident *r)
{
    struct err err = ERR_INIT;

    if (r->timeout != 0) {
        return false;
    }
    if (r->server != NULL && r->server->version != installed_version(r)) {
        retire_server(r);
    }
    if (r->spare.pid != 0) {
        return true;
    }
    if (r->server == NULL) {
        r->server = server_start(r, &err);
    }
    if (r->server == NULL) {
        (void)g_strlcpy(r->failure, err.msg, sizeof r->failure);
        r->timeout = g_idle_add_full(G_PRIORITY_DEFAULT, on_timeout, r, NULL);
        return false;
    }
    (void)g_snprintf(r->failure, sizeof r->failure, "cannot run '%s': it did not start within %d s", r->path,
                     SPARE_TIMEOUT_MS / 1000);
    r->timeout = g_timeout_add(SPARE_TIMEOUT_MS, on_timeout, r);
    return false;
}

/* Returns 0 or an errno value. */
static int send_request(int socket, const GString *request, const int fd[RESIDENT_FDS])
{
    alignas(struct cmsghdr) char control[CMSG_SPACE(RESIDENT_FDS * sizeof(int))] = {};
    struct iovec data = {request->str, request->len};
    struct msghdr m = {
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct cmsghdr *c = CMSG_FIRSTHDR(&m);

    if (request->len > RESIDENT_REQUEST_MAX) {
        return E2BIG;
    }
    c->cmsg_level = SOL_SOCKET;
    c->cmsg_type = SCM_RIGHTS;
    c->cmsg_len = CMSG_LEN(RESIDENT_FDS * sizeof(int));
    memcpy(CMSG_DATA(c), fd, RESIDENT_FDS * sizeof(int));
    return sendmsg(socket, &m, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? errno : 0;
}

int resident_start_child(void *resident, const struct child_spec *s, struct child *c)
{
    struct resident *r = resident;
    g_autoptr(GString) request = g_string_new_len((const char *)&r->spare.pid, sizeof r->spare.pid);
    int rc;

    g_assert(r->spare.pid != 0 && s->fd[RESIDENT_FDS] < 0);
    g_string_append_len(request, s->argv[1], (gssize)strlen(s->argv[1]) + 1);
    for (const char *const *env = s->env; *env != NULL; env++) {
        g_string_append_len(request, *env, (gssize)strlen(*env) + 1);
    }
    rc = send_request(r->server->socket, request, s->fd);
    if (rc == 0) {
        *c = r->spare;
        r->spare.pid = 0;
    }
    return rc;
}

struct resident *resident_new(const char *path, void (*changed)(void *ctx, const char *failure), void *ctx)
{
    struct resident *r = g_new0(struct resident, 1);

    r->path = g_strdup(path);
    r->changed = changed;
    r->ctx = ctx;
    return r;
}

void resident_free(struct resident *r)
{
    if (r == NULL) {
        return;
    }
    g_clear_handle_id(&r->timeout, g_source_remove);
    if (r->spare.pid != 0) {
        (void)close(r->spare.pidfd);
    }
    g_clear_pointer(&r->server, server_free); /* the closed socket ends the process and its spare */
    g_queue_clear_full(&r->retired, server_free);
    g_free(r->path);
    g_free(r);
}
