#include "api/connections.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <glib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/clock.h"

#define RECEIVE_MS      10000 /* for the handshake and the whole request, or between requests */
#define SEND_MS         60000
#define PER_ADDRESS_MAX 64 /* these two count the connections that receive or send */
#define TOTAL_MAX       256

struct connection {
    int fd; /* a copy, so that the number is never another connection's */
    char address[INET6_ADDRSTRLEN];
    int64_t deadline_ms;
    bool is_closed;
};

static GMutex lock;
static GQueue waiting = G_QUEUE_INIT; /* the open connections that receive or send, oldest first */

static void format_address(const struct sockaddr *peer, char out[INET6_ADDRSTRLEN])
{
    struct in6_addr v6;

    if (peer->sa_family == AF_INET) {
        (void)inet_ntop(AF_INET, &((const struct sockaddr_in *)(const void *)peer)->sin_addr, out,
                        INET6_ADDRSTRLEN);
        return;
    }
    v6 = ((const struct sockaddr_in6 *)(const void *)peer)->sin6_addr;
    if (IN6_IS_ADDR_V4MAPPED(&v6)) {
        (void)inet_ntop(AF_INET, v6.s6_addr + 12, out, INET6_ADDRSTRLEN);
        return;
    }
    memset(v6.s6_addr + 8, 0, 8);
    (void)inet_ntop(AF_INET6, &v6, out, INET6_ADDRSTRLEN);
}

/* The connection's thread notices it, and ends the connection. */
static void close_connection(struct connection *c)
{
    (void)shutdown(c->fd, SHUT_RDWR);
    (void)g_queue_remove(&waiting, c);
    c->is_closed = true;
}

static void make_room_for(const char *address)
{
    struct connection *oldest = NULL;
    unsigned count = 0;

    for (const GList *l = waiting.tail; l != NULL; l = l->prev) {
        if (strcmp(((const struct connection *)l->data)->address, address) == 0) {
            oldest = l->data;
            count++;
        }
    }
    if (count >= PER_ADDRESS_MAX) {
        close_connection(oldest);
    } else if (waiting.length >= TOTAL_MAX) {
        close_connection(g_queue_peek_head(&waiting));
    }
}

void connection_set_phase(struct connection *c, enum connection_phase phase)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);

    (void)g_queue_remove(&waiting, c);
    if (phase != CONNECTION_RUNS && !c->is_closed) {
        make_room_for(c->address);
        c->deadline_ms = monotonic_ms() + (phase == CONNECTION_RECEIVES ? RECEIVE_MS : SEND_MS);
        g_queue_push_tail(&waiting, c);
    }
}

struct connection *connection_new(int fd, const struct sockaddr *peer)
{
    struct connection *c = g_new0(struct connection, 1);

    c->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (c->fd < 0) {
        (void)shutdown(fd, SHUT_RDWR);
    }
    format_address(peer, c->address);
    connection_set_phase(c, CONNECTION_RECEIVES);
    return c;
}

void connection_free(struct connection *c)
{
    connection_set_phase(c, CONNECTION_RUNS); /* which takes it off the list */
    cleanup_close(&c->fd);
    g_free(c);
}

const char *connection_address(const struct connection *c)
{
    return c->address;
}

void connections_close_overdue(void)
{
    G_GNUC_UNUSED g_autoptr(GMutexLocker) locked = g_mutex_locker_new(&lock);
    const int64_t now_ms = monotonic_ms();

    for (GList *l = waiting.head, *next; l != NULL; l = next) {
        struct connection *c = l->data;

        next = l->next;
        if (c->deadline_ms <= now_ms) {
            close_connection(c);
        }
    }
}
