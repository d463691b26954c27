#include "volume/nfs_release.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rc.h"
#include "volume/nfs_reply.h"

#define LOWEST_PORT      665 /* as for the kernel's client; BMCs intercept lower ones */
#define DELAY_MS         100
#define CALLBACK_PROGRAM 0x40000000

enum { RPC_CALL = 0, RPC_VERSION = 2, NFS_PROGRAM = 100003, NFS_VERSION = 4, NFS_COMPOUND = 1 };
enum { FLAVOR_NONE = 0, FLAVOR_SYS = 1 };
enum {
    NFS4ERR_DELAY = 10008,
    NFS4ERR_GRACE = 10013,
    NFS4ERR_CLID_INUSE = 10017,
    NFS4ERR_STALE_CLIENTID = 10022
};

struct connection {
    const struct storage_client *client;
    struct err *e;
    int fd;
    long until_ms;
    uint32_t xid;
    enum nfs_operation operation;
    uint32_t call[128]; /* in network byte order; the longest has 30 words and the client's name */
    size_t words;
    struct nfs_reply reply;
};

DEFINE_CLEANUP(cleanup_addrinfo, struct addrinfo *, freeaddrinfo)

/* ---- TCP ---- */

static int fail_with_errno(struct connection *c, const char *action)
{
    return err_set(c->e, RC_IO, "cannot %s NFS server %s: %s", action, c->client->server, strerror(errno));
}

static bool wait_for_socket(const struct connection *c, short event)
{
    struct pollfd p = {.fd = c->fd, .events = event};
    long left = c->until_ms - monotonic_ms();

    errno = ETIMEDOUT;
    return left > 0 && poll(&p, 1, (int)left) == 1;
}

/* Servers usually require one. If none is available, the server decides. */
static void bind_reserved_port(int fd, int family)
{
    for (uint16_t port = IPPORT_RESERVED - 1; port >= LOWEST_PORT; port--) {
        struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
        struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
        int rc = family == AF_INET ? bind(fd, (struct sockaddr *)&v4, sizeof v4)
                                   : bind(fd, (struct sockaddr *)&v6, sizeof v6);

        if (rc == 0 || errno != EADDRINUSE) {
            return;
        }
    }
}

static int connect_to_server(struct connection *c)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    /* C8: the kernel must not resend a call after this process has exited, when the node may be back. */
    const struct linger reset_on_close = {.l_onoff = 1};
    CLEANUP(cleanup_addrinfo) struct addrinfo *server = NULL;
    int error = 0;
    socklen_t size = sizeof error;

    if (getaddrinfo(c->client->server, c->client->access, &hints, &server) != 0) {
        return err_set(c->e, RC_REFUSED, "invalid NFS server address '%s' or port '%s'", c->client->server,
                       c->client->access);
    }
    c->fd = socket(server->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->fd < 0 || setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &reset_on_close, sizeof reset_on_close) < 0) {
        return fail_with_errno(c, "connect to");
    }
    bind_reserved_port(c->fd, server->ai_family);
    if ((connect(c->fd, server->ai_addr, server->ai_addrlen) < 0 && errno != EINPROGRESS) ||
        !wait_for_socket(c, POLLOUT) || getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0) {
        return fail_with_errno(c, "connect to");
    }
    errno = error;
    return error == 0 ? RC_OK : fail_with_errno(c, "connect to");
}

/* ---- RPC ---- */

static void put_words(struct connection *c, const uint32_t *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        c->call[c->words++] = htonl(words[i]);
    }
}
#define PUT(c, ...)                                                                                          \
    put_words(c, (uint32_t[]){__VA_ARGS__}, sizeof((uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

static void put_string(struct connection *c, const char *text)
{
    size_t len = strlen(text);

    PUT(c, (uint32_t)len);
    c->call[c->words + len / 4] = 0;
    memcpy(&c->call[c->words], text, len + 1);
    c->words += (len + 3) / 4;
}

static void begin_call(struct connection *c, uint32_t operations, enum nfs_operation first)
{
    c->operation = first;
    c->words = 2; /* for the record mark and the XID */
    PUT(c, RPC_CALL, RPC_VERSION, NFS_PROGRAM, NFS_VERSION, NFS_COMPOUND);
    PUT(c, FLAVOR_SYS, 20, 0, 0, 0, 0, 0); /* root without further groups: the kernel client's principal */
    PUT(c, FLAVOR_NONE, 0);
    put_string(c, ""); /* the tag */
    PUT(c, c->client->protocol - CLIENT_NFS40, operations, first);
}

static int send_and_receive(struct connection *c)
{
    enum nfs_reply_kind kind = NFS_REPLY_INCOMPLETE;
    size_t size = c->words * sizeof c->call[0], have = 0;
    uint8_t stream[NFS_REPLY_MAX];

    c->call[0] = htonl(RPC_LAST_FRAGMENT | (uint32_t)(size - sizeof c->call[0]));
    c->call[1] = htonl(++c->xid);
    if (!wait_for_socket(c, POLLOUT) || send(c->fd, c->call, size, MSG_NOSIGNAL) != (ssize_t)size) {
        return fail_with_errno(c, "send a request to");
    }
    while (kind == NFS_REPLY_INCOMPLETE) {
        ssize_t n = wait_for_socket(c, POLLIN) ? recv(c->fd, stream + have, sizeof stream - have, 0) : -1;

        if (n <= 0) {
            errno = n == 0 ? ECONNRESET : errno;
            return fail_with_errno(c, "get a reply from");
        }
        have += (size_t)n;
        kind = nfs_reply_parse(stream, have, c->xid, c->operation, &c->reply);
    }
    if (kind != NFS_REPLY_VALID) {
        return err_set(c->e, RC_REFUSED, "NFS server %s %s", c->client->server,
                       kind == NFS_REPLY_DENIED ? "does not accept NFS 4 calls with sec=sys from this host"
                                                : "sent an invalid reply");
    }
    return RC_OK;
}

static int finish_call(struct connection *c)
{
    int rc;

    while ((rc = send_and_receive(c)) == RC_OK && c->reply.status == NFS4ERR_DELAY) {
        ocf_sleep_ms(DELAY_MS);
    }
    if (rc != RC_OK || c->reply.status == 0) {
        return rc;
    }
    if (c->reply.status == NFS4ERR_CLID_INUSE && c->client->protocol == CLIENT_NFS40) {
        return err_set(c->e, RC_REFUSED,
                       "NFS server %s ties NFS 4.0 clients to their address, as Ganesha does, or to a keytab "
                       "(NFS4ERR_CLID_INUSE); mount with vers=4.1 or later",
                       c->client->server);
    }
    if (c->reply.status == NFS4ERR_CLID_INUSE) {
        return err_set(
            c->e, RC_REFUSED,
            "NFS server %s knows the node under other credentials, probably from a Kerberos keytab "
            "(NFS4ERR_CLID_INUSE)",
            c->client->server);
    }
    rc = c->reply.status == NFS4ERR_GRACE || c->reply.status == NFS4ERR_STALE_CLIENTID ? RC_IO : RC_REFUSED;
    return err_set(c->e, rc, "NFS server %s refused operation %u with error %u", c->client->server,
                   (unsigned)c->operation, c->reply.status);
}

/* ---- the release ---- */

/* A known owner with another verifier is a client that has restarted. */
static void put_restarted_owner(struct connection *c)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_REALTIME, &now);
    c->xid = (uint32_t)now.tv_nsec; /* servers cache replies by XID and port */
    PUT(c, (uint32_t)now.tv_sec, (uint32_t)now.tv_nsec);
    put_string(c, c->client->name);
}

static int release_without_session(struct connection *c)
{
    int rc;

    begin_call(c, 1, NFS_SETCLIENTID);
    put_restarted_owner(c);
    PUT(c, 0); /* a callback without program, address or ID */
    put_string(c, "tcp");
    put_string(c, "");
    PUT(c, 0);
    rc = finish_call(c);
    if (rc != RC_OK) {
        return rc;
    }
    begin_call(c, 1, NFS_SETCLIENTID_CONFIRM);
    put_words(c, c->reply.result, 4); /* the client ID and the server's verifier */
    return finish_call(c);
}

/* Failures are ignored: the locks are gone, and the server drops the rest after one lease. */
static void close_session(struct connection *c, const struct nfs_reply *client)
{
    const struct nfs_reply session = c->reply;

    c->e = NULL;
    begin_call(c, 2, NFS_SEQUENCE);
    put_words(c, session.result, 4);
    PUT(c, 1, 0, 0, 0);              /* the first request in the only slot, not cached */
    PUT(c, NFS_RECLAIM_COMPLETE, 0); /* a server in its grace period stops waiting for this client */
    (void)finish_call(c);
    begin_call(c, 1, NFS_DESTROY_SESSION);
    put_words(c, session.result, 4);
    (void)finish_call(c);
    begin_call(c, 1, NFS_DESTROY_CLIENTID);
    put_words(c, client->result, 2);
    (void)finish_call(c);
}

static int release_with_session(struct connection *c)
{
    struct nfs_reply client;
    int rc;

    begin_call(c, 1, NFS_EXCHANGE_ID);
    put_restarted_owner(c);
    PUT(c, 0, 0, 0); /* no flags, state protection or implementation ID */
    rc = finish_call(c);
    if (rc != RC_OK) {
        return rc;
    }
    client = c->reply;
    begin_call(c, 1, NFS_CREATE_SESSION); /* this call drops the old state */
    put_words(c, client.result, 3);       /* the client ID and the sequence number */
    PUT(c, 0);                            /* no flags */
    for (int channel = 0; channel < 2; channel++) {
        PUT(c, 0, 4096, 4096, 1024, 8, 1, 0); /* small messages, eight operations, one slot */
    }
    PUT(c, CALLBACK_PROGRAM, 1, FLAVOR_NONE);
    rc = finish_call(c);
    if (rc == RC_OK) {
        close_session(c, &client);
    }
    return rc;
}

int nfs_release_client(const struct storage_client *client, long timeout_ms, struct err *e)
{
    struct connection c = {.client = client, .e = e, .fd = -1, .until_ms = monotonic_ms() + timeout_ms};
    int rc = connect_to_server(&c);

    if (rc == RC_OK) {
        rc = client->protocol == CLIENT_NFS40 ? release_without_session(&c) : release_with_session(&c);
    }
    cleanup_close(&c.fd);
    return rc;
}
