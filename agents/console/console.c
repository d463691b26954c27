/*
 * console.c - carries one session of a VM's screen or serial console. Only clusterd starts this program.
 *
 *   console user    Standard input is a listening Unix socket. Connects the user who asked to the VM, through
 *                   the relay of the VM's node if that is another node.
 *   console relay   Standard input is a TCP connection. Connects another node to a VM on this host.
 *
 * Standard output is a socket to clusterd, which logs each packet. common/console.h lists the environment.
 */
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "console/device.h"
#include "console/relay.h"

#define ACCEPT_MS 10000 /* how long the user's socket is valid */

static void log_line(const char *format, ...) __attribute__((format(printf, 1, 2)));
static void log_line(const char *format, ...)
{
    char line[1024];
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(line, sizeof line, format, ap);
    va_end(ap);
    (void)send(STDOUT_FILENO, line, strlen(line), MSG_DONTWAIT);
}

static void log_opening(const struct console_request *r, const struct err *result)
{
    if (result->rc == RC_OK) {
        log_line("%s opened the %s of VM '%s'%s", r->by, console_kind_text(r->kind), r->vm,
                 r->force ? " with --force" : "");
    } else {
        log_line("%s could not open the %s of VM '%s': %s", r->by, console_kind_text(r->kind), r->vm,
                 result->msg);
    }
}

static const char *get_variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL ? value : "";
}

/* An established session has no time limit. */
static void run_session(const struct pump_end *viewer, const struct pump_end *vm)
{
    (void)alarm(0);
    (void)pump_run(viewer, vm);
    (void)alarm(CONSOLE_OPEN_S);
}

static void run_session_with_device(const struct console_request *r, const struct pump_end *viewer,
                                    int device)
{
    run_session(viewer, &(struct pump_end){.in = device, .out = device});
    device_close(device);
    log_line("%s left the %s of VM '%s'", r->by, console_kind_text(r->kind), r->vm);
}

/* ---- console user ---- */

/* Returns the first connection of that user, or -1. Any user can connect to an abstract socket. */
static int accept_user(int listener, uid_t uid)
{
    struct pollfd p = {.fd = listener, .events = POLLIN};
    int64_t deadline = monotonic_ms() + ACCEPT_MS, left;

    while ((left = deadline - monotonic_ms()) > 0 && poll(&p, 1, (int)left) > 0) {
        int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        struct ucred peer;
        socklen_t size = sizeof peer;

        if (fd >= 0 && getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 && peer.uid == uid) {
            return fd;
        }
        cleanup_close(&fd);
    }
    return -1;
}

static void reply_to_user(int user, const struct console_request *r, const struct err *result)
{
    char line[CONSOLE_LINE_SIZE];

    log_opening(r, result);
    console_format_reply(result, line);
    (void)send(user, line, strlen(line), 0); /* fits into the empty socket */
}

static int connect_user_to_device(int user, const struct console_request *r)
{
    struct err e = ERR_INIT;
    int device = -1, rc = device_open(get_variable(CONSOLE_ENV_HYPERVISOR), r, &device, &e);

    reply_to_user(user, r, &e);
    if (rc == RC_OK) {
        run_session_with_device(r, &(struct pump_end){.in = user, .out = user}, device);
    }
    return rc;
}

/* The other node's reply reaches the user as the beginning of the stream. */
static int connect_user_to_node(int user, const struct console_request *r)
{
    const struct relay_target to = {get_variable(CONSOLE_ENV_NODE), get_variable(CONSOLE_ENV_ADDRESSES),
                                    CONSOLE_PORT};
    CLEANUP(tls_close) struct tls tls = {.fd = -1};
    struct err e = ERR_INIT;
    struct pump_end node;

    if (relay_connect(&tls, PKI_DIR, &to, r, &e) != RC_OK) {
        reply_to_user(user, r, &e);
        return e.rc;
    }
    node = relay_pump_end(&tls);
    run_session(&(struct pump_end){.in = user, .out = user}, &node);
    return RC_OK;
}

static int serve_user(void)
{
    const char *uid_text = get_variable(CONSOLE_ENV_UID);
    struct console_request r;
    AUTO_CLOSE int user = -1;

    if (uid_text[0] == '\0' || console_parse_request(get_variable(CONSOLE_ENV_REQUEST), &r, NULL) != RC_OK) {
        log_line("clusterd's request is invalid; to run matching versions: systemctl restart clusterd");
        return RC_USAGE;
    }
    user = accept_user(STDIN_FILENO, (uid_t)strtoul(uid_text, NULL, 10));
    (void)close(STDIN_FILENO);
    if (user < 0) {
        return RC_TIMED_OUT;
    }
    return get_variable(CONSOLE_ENV_ADDRESSES)[0] == '\0' ? connect_user_to_device(user, &r)
                                                          : connect_user_to_node(user, &r);
}

/* ---- console relay ---- */

static void format_peer_address(int fd, char text[NI_MAXHOST])
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof peer;

    if (getpeername(fd, (struct sockaddr *)&peer, &size) != 0 ||
        getnameinfo((struct sockaddr *)&peer, size, text, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) != 0) {
        (void)snprintf(text, NI_MAXHOST, "an unknown address");
    }
}

static int serve_node(void)
{
    CLEANUP(tls_close) struct tls tls = {.fd = -1};
    struct console_request r;
    struct err e = ERR_INIT;
    struct pump_end node;
    char address[NI_MAXHOST];
    int device = -1, rc;

    format_peer_address(STDIN_FILENO, address);
    rc = relay_accept(&tls, PKI_DIR, STDIN_FILENO, &r, &e);
    if (rc == RC_UNREACHABLE || rc == RC_TIMED_OUT) {
        return rc; /* probably a port scan, which is not worth logging */
    }
    if (rc != RC_OK) {
        log_line("refused a connection from %s: %s", address, e.msg);
        return rc;
    }
    rc = device_open(get_variable(CONSOLE_ENV_HYPERVISOR), &r, &device, &e);
    log_opening(&r, &e);
    (void)relay_send_reply(&tls, &e);
    if (rc == RC_OK) {
        node = relay_pump_end(&tls);
        run_session_with_device(&r, &node, device);
    }
    return rc;
}

/* Returns false if clusterd has already exited. */
static bool exit_with_daemon(void)
{
    struct pollfd daemon = {.fd = STDOUT_FILENO};

    return prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && poll(&daemon, 1, 0) == 0;
}

int main(int argc, char **argv)
{
    bool is_user = argc == 2 && strcmp(argv[1], "user") == 0;

    if (!is_user && (argc != 2 || strcmp(argv[1], "relay") != 0)) {
        (void)fprintf(stderr,
                      "only clusterd runs this program; use clusterctl vm screen or clusterctl vm console\n");
        return rc_exit_status(RC_USAGE);
    }
    if (!exit_with_daemon()) {
        return rc_exit_status(RC_FAILED);
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)alarm(CONSOLE_OPEN_S); /* also covers what has no timeout of its own, such as name resolution */
    /* _exit() skips libraries' destructors, because libvirt's threads are still running. */
    _exit(rc_exit_status(is_user ? serve_user() : serve_node()));
}
