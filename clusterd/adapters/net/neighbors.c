#include "adapters/net/neighbors.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glib.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/carrier.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define PROBES   3
#define PROBE_MS 200

/* An IPv6 neighbor advertisement, or a neighbor solicitation, which has the same layout. */
struct discovery {
    struct nd_neighbor_advert head;
    struct nd_opt_hdr option;
    struct ether_addr mac;
};

union packet {
    struct ether_arp arp;
    struct discovery nd;
};

struct channel {
    const struct link *link;
    bool six;
    struct in6_addr address; /* an IPv4 address uses only the first 4 bytes */
    int fd;
};

int neighbors_query_interface(unsigned interface_index, struct link *out, struct err *err)
{
    AUTO_CLOSE int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct ifreq r = {.ifr_ifindex = (int)interface_index};
    bool running = false;

    if (fd >= 0 && ioctl(fd, SIOCGIFNAME, &r) == 0 && ioctl(fd, SIOCGIFFLAGS, &r) == 0) {
        running = (r.ifr_flags & IFF_RUNNING) != 0;
    }
    if (fd < 0 || ioctl(fd, SIOCGIFHWADDR, &r) != 0) {
        return err_set(err, RC_FAILED, "cannot query interface %u: %s", interface_index, g_strerror(errno));
    }
    out->index = interface_index;
    memcpy(out->name, r.ifr_name, sizeof out->name);
    memcpy(&out->mac, r.ifr_hwaddr.sa_data, sizeof out->mac);
    if (r.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
        return err_set(err, RC_FAILED, "interface %s is not an Ethernet interface", out->name);
    }
    if (running && carrier_below(CARRIER_SYSFS, out->name) == CARRIER_DOWN) {
        return err_set(err, RC_FAILED, "interface %s has lost its uplink", out->name);
    }
    return running ? 0 : err_set(err, RC_FAILED, "interface %s is down", out->name);
}

static struct sockaddr_ll arp_broadcast_address(const struct link *link)
{
    return (struct sockaddr_ll){.sll_family = AF_PACKET,
                                .sll_protocol = htons(ETH_P_ARP),
                                .sll_ifindex = (int)link->index,
                                .sll_halen = ETH_ALEN,
                                .sll_addr = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
}

static bool open_arp_or_ndp_socket(struct channel *c, const struct link *link, const char *address)
{
    const struct sockaddr_ll at = arp_broadcast_address(link);
    const int hops = 255, off = 0; /* receivers ignore any other hop limit */

    *c = (struct channel){.link = link, .six = strchr(address, ':') != NULL};
    (void)inet_pton(c->six ? AF_INET6 : AF_INET, address, &c->address);
    if (!c->six) {
        c->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        return c->fd >= 0 && bind(c->fd, (const struct sockaddr *)&at, sizeof at) == 0;
    }
    c->fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
    return c->fd >= 0 && setsockopt(c->fd, SOL_SOCKET, SO_BINDTODEVICE, link->name, IF_NAMESIZE) == 0 &&
           setsockopt(c->fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops, sizeof hops) == 0 &&
           setsockopt(c->fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &off, sizeof off) == 0;
}

static void close_arp_or_ndp_socket(struct channel *c)
{
    if (c->fd >= 0) {
        (void)close(c->fd);
    }
}

static bool send_arp(const struct channel *c, bool announce)
{
    const struct sockaddr_ll to = arp_broadcast_address(c->link);
    struct ether_arp p = {
        .ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)}};

    memcpy(p.arp_sha, &c->link->mac, sizeof p.arp_sha);
    memcpy(p.arp_tpa, &c->address, sizeof p.arp_tpa);
    if (announce) { /* a probe's sender is 0.0.0.0, so that it changes no ARP cache */
        memcpy(p.arp_spa, &c->address, sizeof p.arp_spa);
    }
    return sendto(c->fd, &p, sizeof p, 0, (const struct sockaddr *)&to, sizeof to) >= 0;
}

static bool send_ipv6_neighbor_discovery(const struct channel *c, bool announce)
{
    struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_scope_id = c->link->index};
    struct discovery p = {.head.nd_na_target = c->address,
                          .option = {announce ? ND_OPT_TARGET_LINKADDR : ND_OPT_SOURCE_LINKADDR, 1},
                          .mac = c->link->mac};

    p.head.nd_na_type = announce ? ND_NEIGHBOR_ADVERT : ND_NEIGHBOR_SOLICIT;
    p.head.nd_na_flags_reserved = announce ? ND_NA_FLAG_OVERRIDE : 0;
    (void)inet_pton(AF_INET6, announce ? "ff02::1" : "ff02::1:ff00:0", &to.sin6_addr);
    if (!announce) { /* the solicited-node group */
        memcpy(&to.sin6_addr.s6_addr[13], &c->address.s6_addr[13], 3);
    }
    return sendto(c->fd, &p, sizeof p, 0, (const struct sockaddr *)&to, sizeof to) >= 0;
}

static bool send_probe_or_announcement(const struct channel *c, bool announce)
{
    return c->six ? send_ipv6_neighbor_discovery(c, announce) : send_arp(c, announce);
}

bool neighbors_packet_claims_address(const void *packet, size_t len, bool six, const void *address,
                                     struct ether_addr *owner_mac)
{
    union packet p;

    memset(&p, 0, sizeof p);
    memcpy(&p, packet, MIN(len, sizeof p));
    if (six) {
        *owner_mac = p.nd.mac;
        return len >= sizeof p.nd.head && p.nd.head.nd_na_type == ND_NEIGHBOR_ADVERT &&
               memcmp(&p.nd.head.nd_na_target, address, sizeof p.nd.head.nd_na_target) == 0;
    }
    memcpy(owner_mac, p.arp.arp_sha, sizeof *owner_mac);
    return len >= sizeof p.arp && memcmp(p.arp.arp_spa, address, sizeof p.arp.arp_spa) == 0;
}

static bool next_packet_shows_address_conflict(const struct channel *c, struct ether_addr *owner_mac)
{
    union packet p;
    ssize_t len = recv(c->fd, &p, sizeof p, 0);

    return len > 0 && neighbors_packet_claims_address(&p, (size_t)len, c->six, &c->address, owner_mac);
}

static bool wait_for_address_conflict(const struct channel *c, struct ether_addr *owner)
{
    gint64 until = g_get_monotonic_time() / 1000 + PROBE_MS;
    struct pollfd p = {.fd = c->fd, .events = POLLIN};

    for (gint64 left = PROBE_MS; left > 0; left = until - g_get_monotonic_time() / 1000) {
        if (poll(&p, 1, (int)left) > 0 && next_packet_shows_address_conflict(c, owner)) {
            return true;
        }
    }
    return false;
}

static int report_send_failure(const struct channel *c, struct err *err)
{
    return err_set(err, RC_FAILED, "cannot send %s packets on interface %s: %s",
                   c->six ? "neighbor discovery" : "ARP", c->link->name, g_strerror(errno));
}

int neighbors_check_address_unused(const struct link *link, const char *address, struct err *err)
{
    CLEANUP(close_arp_or_ndp_socket) struct channel c = {.fd = -1};
    bool open = open_arp_or_ndp_socket(&c, link, address);
    struct ether_addr owner;
    const uint8_t *m = owner.ether_addr_octet;

    for (unsigned i = 0; i < PROBES; i++) {
        if (!open || !send_probe_or_announcement(&c, false)) {
            return report_send_failure(&c, err);
        }
        if (wait_for_address_conflict(&c, &owner)) {
            return err_set(err, RC_REFUSED,
                           "another machine uses it (MAC address %02x:%02x:%02x:%02x:%02x:%02x, seen on %s)",
                           m[0], m[1], m[2], m[3], m[4], m[5], link->name);
        }
    }
    return 0;
}

int neighbors_announce_address(const struct link *link, const char *address, struct err *err)
{
    CLEANUP(close_arp_or_ndp_socket) struct channel c = {.fd = -1};

    return open_arp_or_ndp_socket(&c, link, address) && send_probe_or_announcement(&c, true)
               ? 0
               : report_send_failure(&c, err);
}
