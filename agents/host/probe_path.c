/* probe_path.c - tests the network path to one address of another host: route, pings and ports. */
#include <arpa/inet.h>
#include <errno.h>
#include <glib.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include <linux/icmp.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/console.h"
#include "host/probe.h"
#include "host/read.h"

/* ---- addresses and routes ---- */

static const uint16_t port_number[PROBE_PORTS] = {5405, 16514, 49215, CONSOLE_PORT};

bool address_parse(const char *text, union address *out)
{
    memset(out, 0, sizeof *out);
    if (text != NULL && inet_pton(AF_INET, text, &out->v4.sin_addr) == 1) {
        out->v4.sin_family = AF_INET;
        return true;
    }
    if (text != NULL && inet_pton(AF_INET6, text, &out->v6.sin6_addr) == 1) {
        out->v6.sin6_family = AF_INET6;
        return true;
    }
    return false;
}

socklen_t address_size(const union address *a)
{
    return a->any.sa_family == AF_INET6 ? sizeof a->v6 : sizeof a->v4;
}

union address address_with_port(const union address *a, enum probe_port port)
{
    union address out = *a;

    *(out.any.sa_family == AF_INET6 ? &out.v6.sin6_port : &out.v4.sin_port) = htons(port_number[port]);
    return out;
}

bool address_same_host(const union address *a, const union address *b)
{
    return a->any.sa_family == b->any.sa_family &&
           (a->any.sa_family == AF_INET6
                ? memcmp(&a->v6.sin6_addr, &b->v6.sin6_addr, sizeof a->v6.sin6_addr) == 0
                : a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr);
}

/* Finds the interface that has the local address `own`, and its MTU. */
static void find_interface_by_local_address(struct path *path, const union address *own)
{
    struct ifaddrs *all = NULL, *i;
    AUTO_CLOSE int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct ifreq r = {0};

    for (i = getifaddrs(&all) == 0 ? all : NULL; i != NULL; i = i->ifa_next) {
        if (i->ifa_addr != NULL && address_same_host((const union address *)(const void *)i->ifa_addr, own)) {
            (void)snprintf(path->interface, sizeof path->interface, "%s", i->ifa_name);
            (void)snprintf(r.ifr_name, sizeof r.ifr_name, "%s", i->ifa_name);
            path->mtu = ioctl(fd, SIOCGIFMTU, &r) == 0 ? r.ifr_mtu : 0;
        }
    }
    freeifaddrs(all);
}

/* Finds the local interface that routes to the peer. Connecting a UDP socket sends nothing, but makes the
 * kernel select the local address. */
void path_find_interface(struct path *path)
{
    union address to = address_with_port(&path->to, PORT_COROSYNC), own = {0};
    AUTO_CLOSE int fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    socklen_t size = sizeof own;

    if (fd >= 0 && connect(fd, &to.any, address_size(&to)) == 0 && getsockname(fd, &own.any, &size) == 0) {
        find_interface_by_local_address(path, &own);
    }
}

/* ---- pings: latency, loss and full-size packets ---- */

#define SMALL       40 /* number of small pings */
#define FULL        5  /* number of full-size pings, sent afterwards */
#define EACH_MS     40
#define LAST_MS     1000 /* final wait for late replies */
#define SMALL_BYTES 64
#define WARM_UP     (SMALL + FULL) /* sequence number of the uncounted first ping */
#define WARM_UP_MS  2200           /* limit for the first reply; allows for two lost ARP requests */
#define BYTES_MAX   65536
#define IP6_HEADER  40

/* ICMP and ICMPv6 use the same layout for type, code, checksum, ID and sequence number. */
struct echo {
    struct icmphdr head;
    uint64_t id;
};

struct ping_round {
    int fd;
    bool v6;
    uint64_t id;
    uint8_t *packet;                                    /* owned */
    int64_t sent_us[WARM_UP + 1], took_us[WARM_UP + 1]; /* took_us is 0 if there was no reply */
};

static uint16_t compute_icmp_checksum(const uint8_t *data, size_t len)
{
    uint32_t sum = 0;

    for (size_t i = 0; i + 1 < len; i += 2) {
        sum += (uint32_t)data[i] << 8 | data[i + 1];
    }
    while (sum >> 16 != 0) {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    return htons((uint16_t)~sum);
}

/* Opens a raw socket for pings to this address only, with fragmentation forbidden. Returns -1 and sets
 * errno on failure. */
static int open_ping_socket(const union address *to, bool v6)
{
    int fd = socket(to->any.sa_family, SOCK_RAW | SOCK_CLOEXEC, v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
    int v4_whole = IP_PMTUDISC_PROBE, v6_whole = IPV6_PMTUDISC_PROBE;
    struct icmp_filter v4_only = {.data = ~(1U << ICMP_ECHOREPLY)};
    struct icmp6_filter v6_only;
    union address a = *to;
    bool ok;

    ICMP6_FILTER_SETBLOCKALL(&v6_only);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &v6_only);
    if (v6) {
        a.v6.sin6_port = 0;
        ok = setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &v6_whole, sizeof v6_whole) == 0 &&
             setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &v6_only, sizeof v6_only) == 0;
    } else {
        ok = setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &v4_whole, sizeof v4_whole) == 0 &&
             setsockopt(fd, SOL_RAW, ICMP_FILTER, &v4_only, sizeof v4_only) == 0;
    }
    if (fd >= 0 && (!ok || connect(fd, &a.any, address_size(&a)) != 0)) {
        int why = errno;

        (void)close(fd);
        errno = why;
        return -1;
    }
    return fd;
}

/* Sends one ping. `bytes` includes the IP header. Returns 0 or an errno value. */
static int send_ping(struct ping_round *r, unsigned sequence_number, size_t bytes)
{
    struct echo echo = {.head = {.type = r->v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO}, .id = r->id};
    size_t len = bytes - (r->v6 ? IP6_HEADER : sizeof(struct iphdr));

    echo.head.un.echo.id = htons((uint16_t)r->id);
    echo.head.un.echo.sequence = htons((uint16_t)sequence_number);
    memcpy(r->packet, &echo, sizeof echo);
    if (!r->v6) { /* the kernel computes the ICMPv6 checksum */
        echo.head.checksum = compute_icmp_checksum(r->packet, len);
        memcpy(r->packet, &echo, sizeof echo);
    }
    r->sent_us[sequence_number] = g_get_monotonic_time();
    return send(r->fd, r->packet, len, MSG_DONTWAIT) < 0 ? errno : 0;
}

static void receive_ping_reply(struct ping_round *r)
{
    uint8_t packet[256]; /* a longer reply is truncated */
    ssize_t n = recv(r->fd, packet, sizeof packet, MSG_DONTWAIT);
    size_t head = n > 0 && !r->v6 ? (size_t)(packet[0] & 0xf) * 4 : 0;
    struct echo echo;
    unsigned number;

    if (n < (ssize_t)(head + sizeof echo)) {
        return;
    }
    memcpy(&echo, packet + head, sizeof echo);
    number = ntohs(echo.head.un.echo.sequence);
    if (echo.id == r->id && number <= WARM_UP && r->took_us[number] == 0) {
        r->took_us[number] = g_get_monotonic_time() - r->sent_us[number] + 1;
    }
}

static bool all_pings_answered(const struct ping_round *r)
{
    for (unsigned i = 0; i < SMALL + FULL; i++) {
        if (r->took_us[i] == 0) {
            return false;
        }
    }
    return true;
}

static void receive_replies_until(struct ping_round *r, int64_t until_us)
{
    struct pollfd p = {.fd = r->fd, .events = POLLIN};
    int64_t left;

    while ((left = until_us - g_get_monotonic_time()) > 0 && !all_pings_answered(r)) {
        if (poll(&p, 1, (int)(left / 1000) + 1) > 0) {
            receive_ping_reply(r);
        }
    }
}

/* Pings until a first reply arrives. If an ARP request is lost, the kernel delays all pings by a second,
 * which must not count as latency. */
static void ping_until_first_reply(struct ping_round *r)
{
    for (unsigned ms = 0; ms < WARM_UP_MS && r->took_us[WARM_UP] == 0; ms += EACH_MS) {
        if (send_ping(r, WARM_UP, SMALL_BYTES) != 0) {
            return;
        }
        receive_replies_until(r, g_get_monotonic_time() + (int64_t)EACH_MS * 1000);
    }
}

static void summarize_pings(struct ping_round *r, struct pings *out)
{
    unsigned n = 0;

    for (unsigned i = 0; i < SMALL; i++) {
        if (r->took_us[i] > 0) {
            r->took_us[n++] = r->took_us[i];
        }
    }
    for (unsigned i = SMALL; i < SMALL + FULL; i++) {
        out->full_received += r->took_us[i] > 0;
    }
    out->received = n;
    if (n > 0) {
        qsort(r->took_us, n, sizeof *r->took_us, compare_int64);
        out->median_us = r->took_us[n / 2];
        out->worst_us = r->took_us[n - 1];
    }
}

void probe_path_with_pings(const struct probe *p, struct path *path)
{
    bool v6 = path->to.any.sa_family == AF_INET6;
    size_t full = path->mtu > SMALL_BYTES && path->mtu < BYTES_MAX ? (size_t)path->mtu : BYTES_MAX - 1;
    struct ping_round r = {.fd = open_ping_socket(&path->to, v6), .v6 = v6, .packet = calloc(1, full)};
    int64_t next;

    /* Give this thread's pings a unique ID: before its connect(), the raw socket also received the replies
     * to other threads' pings. */
    r.id = p->id ^ (uint64_t)(uintptr_t)path;
    if (r.fd < 0 || r.packet == NULL) {
        path->pings.error = r.fd < 0 ? errno : ENOMEM;
    } else {
        ping_until_first_reply(&r);
    }
    next = g_get_monotonic_time();
    for (unsigned i = 0; i < SMALL + FULL && path->pings.error == 0; i++) {
        path->pings.error = send_ping(&r, i, i < SMALL ? SMALL_BYTES : full);
        *(i < SMALL ? &path->pings.sent : &path->pings.full_sent) += 1;
        next += (int64_t)EACH_MS * 1000;
        receive_replies_until(&r, next);
    }
    receive_replies_until(&r, next + (int64_t)LAST_MS * 1000);
    summarize_pings(&r, &path->pings);
    if (r.fd >= 0) {
        (void)close(r.fd);
    }
    free(r.packet);
}

/* ---- ports: each side listens while the other one connects ---- */

#define AGAIN_MS 150
#define ANSWERS  4 /* UDP replies to collect; the fastest one gives the clock offset */

static bool wait_for_fd(int fd, short events, int64_t until_ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    int64_t left = until_ms - monotonic_ms();

    return left > 0 && poll(&p, 1, (int)left) > 0;
}

/* Estimates the peer's clock offset, assuming that the peer read its clock halfway through the round trip. */
static void update_clock_offset(struct path *path, int64_t request_sent_us, const struct probe_message *reply)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* the UDP and TCP threads both update path */
    int64_t delay = g_get_real_time() - request_sent_us + 1;

    (void)pthread_mutex_lock(&mutex);
    if (path->delay_us == 0 || delay < path->delay_us) {
        path->delay_us = delay;
        path->offset_us = reply->clock_us - request_sent_us - delay / 2;
    }
    (void)pthread_mutex_unlock(&mutex);
}

static const char *port_state_from_errno(int error)
{
    return error == ECONNREFUSED                                              ? "refused"
           : error == EHOSTUNREACH || error == ENETUNREACH || error == EACCES ? "unreachable"
                                                                              : "silent";
}

/* Sends a test datagram and waits for the reply. Returns 0 or an errno value. */
static int exchange_datagram(int fd, uint64_t probe_id, struct probe_message *reply, int64_t until_ms)
{
    *reply = (struct probe_message){.id = probe_id};
    if (send(fd, reply, sizeof *reply, 0) < 0) {
        return errno;
    }
    if (!wait_for_fd(fd, POLLIN, until_ms)) {
        return ETIMEDOUT;
    }
    if (recv(fd, reply, sizeof *reply, MSG_DONTWAIT) < 0) {
        return errno;
    }
    return reply->id == probe_id ? 0 : EPROTO;
}

/* Sends from an ephemeral port. Sending from corosync's port would make a stateful firewall on this host
 * admit incoming packets to that port, and so falsify the peer's test. */
void probe_corosync_udp_port(const struct probe *p, struct path *path)
{
    union address to = address_with_port(&path->to, PORT_COROSYNC);
    AUTO_CLOSE int fd = socket(to.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int error = 0;
    unsigned answers = 0;

    if (fd < 0 || connect(fd, &to.any, address_size(&to)) != 0) {
        error = errno;
    }
    while (fd >= 0 && answers < ANSWERS && monotonic_ms() < p->until_ms) {
        int64_t asked = g_get_real_time(), next = monotonic_ms() + AGAIN_MS;
        struct probe_message n;

        error = exchange_datagram(fd, p->id, &n, next);
        if (error == 0) {
            update_clock_offset(path, asked, &n);
            answers++;
        } else {
            (void)wait_for_fd(-1, 0, next);
        }
    }
    path->port[PORT_COROSYNC] = answers > 0 ? "open" : port_state_from_errno(error);
}

/* Returns 0 once connected, or an errno value. */
static int connect_socket_with_deadline(int fd, const union address *to, int64_t until_ms)
{
    int error = 0;
    socklen_t size = sizeof error;

    if (connect(fd, &to->any, address_size(to)) == 0) {
        return 0;
    }
    if (errno != EINPROGRESS) {
        return errno;
    }
    if (!wait_for_fd(fd, POLLOUT, until_ms)) {
        return ETIMEDOUT;
    }
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

/* Makes one connection attempt. Returns 0 or an errno value. */
static int connect_once_to_peer_port(const struct probe *p, struct path *path, enum probe_port port)
{
    union address to = address_with_port(&path->to, port);
    int fd = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int64_t asked = g_get_real_time();
    int error = fd < 0 ? errno : connect_socket_with_deadline(fd, &to, p->until_ms);
    struct probe_message n;

    if (error == 0 && port == PORT_MIGRATION && wait_for_fd(fd, POLLIN, p->until_ms) &&
        recv(fd, &n, sizeof n, 0) == sizeof n && n.id == p->id) {
        update_clock_offset(path, asked, &n);
        path->control = fd;
    } else if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}

void probe_tcp_port(const struct probe *p, struct path *path, enum probe_port port)
{
    int error = ETIMEDOUT;

    while (error != 0 && monotonic_ms() < p->until_ms) {
        error = connect_once_to_peer_port(p, path, port);
        if (error != 0) {
            (void)wait_for_fd(-1, 0, monotonic_ms() + AGAIN_MS);
        }
    }
    path->port[port] = error == 0 ? "open" : port_state_from_errno(error);
}
