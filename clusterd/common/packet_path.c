#include "common/packet_path.h"

#include <glib.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"

#define SMALL      64
#define LARGEST    65535
#define IP6_HEADER 40
#define FIRST_MS   300
/* On a link that loses a third of all round trips, 12 large pings are all lost in 2 of a million probes. */
#define ROUNDS     12
#define ROUND_MS   20
#define LAST_MS    400
#define SMALL_MIN  8 /* replies to small pings that a verdict needs */
#define COMMON_MAX 5

static const unsigned common_sizes[COMMON_MAX] = {PACKET_ETHERNET, 1400, PACKET_SAFE, 1024, PACKET_MIN};

/* ICMP and ICMPv6 use the same layout. */
struct echo {
    uint8_t type, code;
    uint16_t checksum, id, sequence;
    uint32_t token, size;
};

struct pinger {
    int fd;
    bool v6;
    uint32_t token;
    uint16_t sent;
    unsigned small_replies;
    struct packet_path path;
};

unsigned packet_size_below(unsigned size)
{
    for (unsigned i = 0; i < COMMON_MAX; i++) {
        if (common_sizes[i] < size) {
            return common_sizes[i];
        }
    }
    return PACKET_MIN;
}

/* Returns a socket that never fragments, or -1. */
static int open_socket(const char *address, bool v6)
{
    const struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_RAW};
    const int whole = IP_PMTUDISC_DO; /* equals IPV6_PMTUDISC_DO */
    struct addrinfo *to = NULL;
    int fd;

    if (getaddrinfo(address, NULL, &numeric, &to) != 0) {
        return -1;
    }
    fd = socket(to->ai_family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
    if (fd >= 0 && (setsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER,
                               &whole, sizeof whole) != 0 ||
                    connect(fd, to->ai_addr, to->ai_addrlen) != 0)) {
        (void)close(fd);
        fd = -1;
    }
    freeaddrinfo(to);
    return fd;
}

/* A router that refuses a packet properly lowers this value. Such a path harms no connection. */
static unsigned route_mtu(const struct pinger *p)
{
    int mtu = 0;
    socklen_t size = sizeof mtu;

    (void)getsockopt(p->fd, p->v6 ? IPPROTO_IPV6 : IPPROTO_IP, p->v6 ? IPV6_MTU : IP_MTU, &mtu, &size);
    return (unsigned)CLAMP(mtu, 0, LARGEST);
}

/* The rest of the packet is zero, and adds nothing to the sum. */
static uint16_t icmp_checksum(const struct echo *echo)
{
    uint16_t word[sizeof *echo / 2];
    uint32_t sum = 0;

    memcpy(word, echo, sizeof word);
    for (size_t i = 0; i < G_N_ELEMENTS(word); i++) {
        sum += word[i];
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t) ~(sum + (sum >> 16));
}

static void send_ping(struct pinger *p, unsigned size)
{
    size_t len = size - (p->v6 ? IP6_HEADER : sizeof(struct iphdr));
    struct echo *echo = g_malloc0(len);

    *echo = (struct echo){.type = p->v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO,
                          .id = (uint16_t)p->token,
                          .sequence = htons(++p->sent),
                          .token = p->token,
                          .size = size};
    echo->checksum = p->v6 ? 0 : icmp_checksum(echo); /* the kernel computes that of ICMPv6 */
    (void)send(p->fd, echo, len, 0);
    g_free(echo);
}

static void receive_reply(struct pinger *p)
{
    uint8_t packet[128]; /* a longer reply is truncated */
    ssize_t n = recv(p->fd, packet, sizeof packet, 0);
    size_t header = n > 0 && !p->v6 ? (size_t)(packet[0] & 0xf) * 4 : 0;
    struct echo echo;

    if (n < (ssize_t)(header + sizeof echo)) {
        return;
    }
    memcpy(&echo, packet + header, sizeof echo);
    if (echo.type == (p->v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY) && echo.token == p->token) {
        p->small_replies += echo.size == SMALL;
        p->path.largest = MAX(p->path.largest, MIN(echo.size, p->path.mtu));
    }
}

/* Returns true as soon as a packet of the route's MTU has passed. */
static bool await_full_size_reply(struct pinger *p, long ms)
{
    struct pollfd ready = {.fd = p->fd, .events = POLLIN};
    long until = monotonic_ms() + ms;

    for (long left = ms; left > 0 && p->path.largest < p->path.mtu; left = until - monotonic_ms()) {
        if (poll(&ready, 1, (int)left) > 0) {
            receive_reply(p);
        }
    }
    return p->path.largest >= p->path.mtu;
}

/* The small ping goes last. If it gets a reply, the others were not merely delayed. */
static void send_all_sizes(struct pinger *p)
{
    p->path.mtu = MAX(route_mtu(p), SMALL);
    send_ping(p, p->path.mtu);
    for (unsigned i = 0; i < COMMON_MAX; i++) {
        if (common_sizes[i] < p->path.mtu) {
            send_ping(p, common_sizes[i]);
        }
    }
    send_ping(p, SMALL);
}

static enum packet_verdict judge_path(struct pinger *p)
{
    send_ping(p, p->path.mtu);
    send_ping(p, SMALL);
    if (await_full_size_reply(p, FIRST_MS)) {
        return PACKETS_PASS;
    }
    for (unsigned round = 1; round <= ROUNDS; round++) {
        send_all_sizes(p);
        if (await_full_size_reply(p, round < ROUNDS ? ROUND_MS : LAST_MS)) {
            return PACKETS_PASS;
        }
        if (round == ROUNDS / 2 && p->small_replies == 0) {
            break;
        }
    }
    return p->small_replies >= SMALL_MIN ? PACKETS_LARGE_LOST : PACKETS_UNANSWERED;
}

struct packet_path packet_path_probe(const char *address)
{
    bool v6 = strchr(address, ':') != NULL;
    AUTO_CLOSE int fd = open_socket(address, v6);
    struct pinger p = {.fd = fd, .v6 = v6, .token = g_random_int()};

    p.path.mtu = route_mtu(&p);
    p.path.verdict = p.path.mtu > SMALL ? judge_path(&p) : PACKETS_UNANSWERED;
    return p.path;
}

void packet_path_describe_loss(const struct packet_path *path, char *out, size_t size)
{
    (void)snprintf(out, size, "drops packets of %u bytes, but carries %u", path->mtu, path->largest);
}
