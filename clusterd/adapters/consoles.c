#include "adapters/consoles.h"

#include <errno.h>
#include <glib-unix.h>
#include <glib.h>
#include <netinet/in.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "adapters/log.h"
#include "adapters/runner/child.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define BACKLOG         128
#define ACCEPT_PAUSE_MS 100 /* limits how many programs unauthenticated hosts can start */
#define LISTEN_RETRY_MS 10000
#define LOG_LINE_SIZE   1024
#define OTHER_HOST      ((uid_t)-1) /* the user of a connection to the TCP port */

struct consoles {
    const char *program, *hypervisor;
    uint16_t tcp_port;
    int listener;
    guint source; /* waits for a connection, for the end of a pause, or for the next attempt to listen */
    bool has_warned;
    GList *sessions;
};

/* One running program. */
struct session {
    struct consoles *owner;
    uid_t uid;
    struct child child;
    int log; /* receives the program's log lines, one in each packet */
    guint exit_source, log_source;
};

/* ---- sessions ---- */

static void session_free(gpointer data)
{
    struct session *s = data;

    g_clear_handle_id(&s->exit_source, g_source_remove);
    g_clear_handle_id(&s->log_source, g_source_remove);
    (void)close(s->child.pidfd);
    (void)close(s->log);
    g_free(s);
}

/* Returns the result of recv(). */
static ssize_t forward_log_line(const struct session *s)
{
    char line[LOG_LINE_SIZE];
    ssize_t n = recv(s->log, line, sizeof line, MSG_DONTWAIT);

    if (n > 0) {
        log_notice("console: %.*s", (int)n, line);
    }
    return n;
}

static gboolean on_log_line(gint fd, GIOCondition condition, gpointer data)
{
    struct session *s = data;
    ssize_t n = forward_log_line(s);

    (void)fd;
    (void)condition;
    if (n > 0 || (n < 0 && errno == EAGAIN)) {
        return G_SOURCE_CONTINUE;
    }
    s->log_source = 0;
    return G_SOURCE_REMOVE;
}

static gboolean on_program_exit(gint fd, GIOCondition condition, gpointer data)
{
    struct session *s = data;
    int status = 0;

    (void)fd;
    (void)condition;
    if (waitpid(s->child.pid, &status, WNOHANG) == 0) {
        return G_SOURCE_CONTINUE;
    }
    while (forward_log_line(s) > 0) {
    }
    if (WIFSIGNALED(status)) {
        log_warning("console: '%s' was terminated by signal %d", s->owner->program, WTERMSIG(status));
    }
    s->owner->sessions = g_list_remove(s->owner->sessions, s);
    s->exit_source = 0;
    session_free(s);
    return G_SOURCE_REMOVE;
}

static bool is_ordinary_user(uid_t uid)
{
    return uid != 0 && uid != OTHER_HOST;
}

static bool is_at_limit(const struct consoles *c, uid_t uid)
{
    unsigned own = 0, ordinary = 0;

    for (const GList *l = c->sessions; l != NULL; l = l->next) {
        const struct session *s = l->data;

        own += s->uid == uid;
        ordinary += is_ordinary_user(s->uid);
    }
    return is_ordinary_user(uid) ? own >= CONSOLES_PER_USER || ordinary >= CONSOLES_PER_GROUP
                                 : own >= CONSOLES_PER_GROUP;
}

static void add_variable(GPtrArray *env, const char *name, const char *value)
{
    g_ptr_array_add(env, g_strconcat(name, "=", value, NULL));
}

/* `order` is NULL for a connection of another host. The caller frees the result with g_strfreev(). */
static char **make_environment(const struct consoles *c, const struct console_order *order)
{
    GPtrArray *env = g_ptr_array_new();
    char line[CONSOLE_LINE_SIZE];

    add_variable(env, CONSOLE_ENV_HYPERVISOR, c->hypervisor);
    if (order != NULL) {
        console_format_request(&order->request, line);
        add_variable(env, CONSOLE_ENV_REQUEST, line);
        add_variable(env, CONSOLE_ENV_NODE, order->node);
        add_variable(env, CONSOLE_ENV_ADDRESSES, order->addresses);
        g_ptr_array_add(env, g_strdup_printf(CONSOLE_ENV_UID "=%u", (unsigned)order->uid));
    }
    g_ptr_array_add(env, NULL);
    return (char **)g_ptr_array_free(env, FALSE);
}

/* Starts the program with a copy of `socket_fd`. Returns 0 or an errno value. */
static int start_session(struct consoles *c, int socket_fd, const struct console_order *order)
{
    const char *const argv[] = {c->program, order != NULL ? "user" : "relay", NULL};
    g_auto(GStrv) env = make_environment(c, order);
    struct child_spec spec = {.path = c->program, .argv = argv, .env = (const char *const *)env};
    struct session *s;
    struct child child;
    int log[2], error;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, log) != 0) {
        return errno;
    }
    memcpy(spec.fd, (int[CHILD_FDS]){socket_fd, log[1], -1, -1}, sizeof spec.fd);
    error = child_start(&spec, &child);
    (void)close(log[1]);
    if (error != 0) {
        (void)close(log[0]);
        return error;
    }
    s = g_new(struct session, 1);
    *s = (struct session){.owner = c,
                          .uid = order != NULL ? order->uid : OTHER_HOST,
                          .child = child,
                          .log = log[0],
                          .exit_source = g_unix_fd_add(child.pidfd, G_IO_IN, on_program_exit, s),
                          .log_source = g_unix_fd_add(log[0], G_IO_IN | G_IO_HUP, on_log_line, s)};
    c->sessions = g_list_prepend(c->sessions, s);
    return 0;
}

/* ---- local users ---- */

/* Lets the kernel choose an unused abstract name, which disappears with the socket. */
static bool listen_on_abstract_socket(int fd, char name[CONSOLE_SOCKET_SIZE])
{
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    socklen_t size = sizeof a;

    if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof a.sun_family) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, (struct sockaddr *)&a, &size) != 0) {
        return false;
    }
    (void)g_strlcpy(name, a.sun_path + 1, CONSOLE_SOCKET_SIZE);
    return true;
}

static int open_for_user(void *ctx, const struct console_order *order, char socket_name[CONSOLE_SOCKET_SIZE],
                         struct err *err)
{
    AUTO_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct consoles *c = ctx;
    int error;

    if (!listen_on_abstract_socket(fd, socket_name)) {
        return err_set(err, RC_FAILED, "cannot create a socket: %s", strerror(errno));
    }
    if (is_at_limit(c, order->uid)) {
        (void)err_set(err, RC_REFUSED, "too many consoles are open on this node");
        err_hint(err, "close a console, or use another node");
        return RC_REFUSED;
    }
    error = start_session(c, fd, order);
    if (error != 0) {
        return err_set(err, RC_FAILED, "cannot run '%s': %s", c->program, strerror(error));
    }
    log_notice("console: %s (user ID %u) requested the %s of VM '%s' on node '%s'", order->request.by,
               (unsigned)order->uid, console_kind_text(order->request.kind), order->request.vm, order->node);
    return 0;
}

/* ---- other hosts ---- */

static gboolean resume_listening(gpointer data);

/* Port checks, such as that of `clusterctl validate`, close their connection without sending anything. */
static bool is_already_closed(int fd)
{
    char byte;

    return recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

static gboolean on_connection(gint listener, GIOCondition condition, gpointer data)
{
    AUTO_CLOSE int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    struct consoles *c = data;
    int error;

    (void)condition;
    if (fd >= 0 && is_already_closed(fd)) {
        return G_SOURCE_CONTINUE;
    }
    error = fd >= 0 && !is_at_limit(c, OTHER_HOST) ? start_session(c, fd, NULL) : 0;
    if (error != 0) {
        log_warning("console: cannot run '%s': %s", c->program, strerror(error));
    }
    c->source = g_timeout_add(ACCEPT_PAUSE_MS, resume_listening, c);
    return G_SOURCE_REMOVE;
}

/* Listens on all addresses. Returns the socket, or -1 with errno set. */
static int listen_on_tcp_port(uint16_t port)
{
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    const int type = SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK;
    int fd = socket(AF_INET6, type, 0);
    bool has_v6 = fd >= 0;

    fd = has_v6 ? fd : socket(AF_INET, type, 0);
    if (fd < 0) {
        return -1;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    if ((has_v6 ? bind(fd, (const struct sockaddr *)&v6, sizeof v6)
                : bind(fd, (const struct sockaddr *)&v4, sizeof v4)) != 0 ||
        listen(fd, BACKLOG) != 0) {
        cleanup_close(&fd);
        return -1;
    }
    return fd;
}

static gboolean resume_listening(gpointer data)
{
    struct consoles *c = data;

    if (c->listener < 0) {
        c->listener = listen_on_tcp_port(c->tcp_port);
    }
    if (c->listener >= 0) {
        c->source = g_unix_fd_add_full(G_PRIORITY_LOW, c->listener, G_IO_IN, on_connection, c, NULL);
        return G_SOURCE_REMOVE;
    }
    if (!c->has_warned) {
        log_warning(
            "cannot listen on TCP port %u: %s; other nodes cannot open the consoles of this node's VMs",
            c->tcp_port, strerror(errno));
    }
    c->has_warned = true;
    c->source = g_timeout_add(LISTEN_RETRY_MS, resume_listening, c);
    return G_SOURCE_REMOVE;
}

struct consoles *consoles_new(const char *program, const char *hypervisor, uint16_t tcp_port)
{
    struct consoles *c = g_new(struct consoles, 1);

    *c =
        (struct consoles){.program = program, .hypervisor = hypervisor, .tcp_port = tcp_port, .listener = -1};
    (void)resume_listening(c);
    return c;
}

void consoles_free(struct consoles *c)
{
    if (c == NULL) {
        return;
    }
    for (const GList *l = c->sessions; l != NULL; l = l->next) {
        (void)kill(((const struct session *)l->data)->child.pid, SIGKILL);
    }
    g_list_free_full(c->sessions, session_free);
    (void)g_source_remove(c->source);
    cleanup_close(&c->listener);
    g_free(c);
}

void consoles_init_port(struct consoles *c, struct console_port *port)
{
    *port = (struct console_port){.ctx = c, .open = open_for_user};
}
