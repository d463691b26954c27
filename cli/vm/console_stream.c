#include "console_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "common/clock.h"
#include "output/output.h"
#include "request/client.h"

#define MOVED_MS 10000 /* time for the cluster to record a migrated VM's new node */
#define POLL_MS  200

/* Connects to an abstract socket of clusterd. Returns false with errno set. */
static bool connect_to_daemon_socket(int fd, const char *name)
{
    const struct timeval timeout = {.tv_sec = CONSOLE_OPEN_S};
    struct sockaddr_un a = {.sun_family = AF_UNIX};
    size_t len = strnlen(name, CONSOLE_SOCKET_SIZE);
    struct ucred peer;
    socklen_t size = sizeof peer;

    memcpy(a.sun_path + 1, name, len);
    if (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) != 0 ||
        connect(fd, (struct sockaddr *)&a, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + len)) !=
            0 ||
        getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) {
        return false;
    }
    errno = EPERM; /* any user can take an abstract name after it has expired */
    return peer.uid == 0;
}

/* Reads single bytes, because the stream follows the line. */
static int receive_reply(int fd, struct err *err)
{
    char line[CONSOLE_LINE_SIZE] = "";

    for (size_t n = 0; n + 1 < sizeof line && (n == 0 || line[n - 1] != '\n'); n++) {
        if (read(fd, &line[n], 1) != 1) {
            (void)err_set(err, RC_UNREACHABLE, "the VM's node did not reply");
            err_hint(err, "check the log on this node and on the VM's node: journalctl -u clusterd");
            return RC_UNREACHABLE;
        }
    }
    return console_parse_reply(line, err);
}

static int open_once(struct cli *c, enum console_kind kind, bool force, struct console_stream *s,
                     struct err *err)
{
    struct json_object *args = client_args("vm", c->arg[0], "kind", console_kind_key(kind), NULL);
    AUTO_JSON struct json_object *result = NULL;
    int rc;

    if (force) {
        put_bool(args, "force", true);
    }
    rc = client_call(c, "vm console open", args, &result, err);
    client_rest(c); /* a session may last for days */
    if (rc != 0) {
        return rc;
    }
    (void)snprintf(s->node, sizeof s->node, "%s", out_text(result, "node"));
    s->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    rc = s->fd >= 0 && connect_to_daemon_socket(s->fd, out_text(result, "socket"))
             ? receive_reply(s->fd, err)
             : err_set(err, RC_UNREACHABLE, "cannot connect to clusterd's console socket: %s",
                       strerror(errno));
    if (rc != 0) {
        cleanup_close(&s->fd);
        s->fd = -1;
        return rc;
    }
    (void)fcntl(s->fd, F_SETFL, O_NONBLOCK);
    return 0;
}

int console_stream_open(struct cli *c, enum console_kind kind, bool force, struct console_stream *s,
                        struct err *err)
{
    int rc;

    *s = (struct console_stream){.fd = -1};
    rc = open_once(c, kind, force, s, err);
    if (rc == RC_BUSY) {
        json_object_put(console_stream_wait_for_vm(c, s->node));
        rc = open_once(c, kind, force, s, err);
    }
    return rc;
}

struct json_object *console_stream_wait_for_vm(struct cli *c, const char *node)
{
    for (int64_t deadline = monotonic_ms() + MOVED_MS;; client_pause(c, POLL_MS)) {
        AUTO_JSON struct json_object *vm = NULL;
        struct err err = ERR_INIT;

        if (client_call(c, "vm show", client_args("vm", c->arg[0], NULL), &vm, &err) != 0) {
            return NULL;
        }
        if (out_is_null(vm, "operation") || strcmp(out_text(vm, "node"), node) != 0 ||
            monotonic_ms() >= deadline) {
            return STEAL(vm);
        }
    }
}
