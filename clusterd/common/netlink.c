#include "common/netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/rtnetlink.h>
#include <netdb.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define REPLY_BYTES 32768 /* the maximum size of one message in a netlink dump */
#define DUMP_TRIES  3
#define ERRNO_MAX   4095

struct request {
    struct nlmsghdr head;
    union {
        struct ifaddrmsg body;
        struct rtmsg route;
    };
    char attributes[128];
};

static void put_attribute(struct request *r, unsigned short type, const void *data, size_t len)
{
    struct rtattr head = {.rta_len = (unsigned short)RTA_LENGTH(len), .rta_type = type};
    char *at = (char *)r + r->head.nlmsg_len;

    memcpy(at, &head, sizeof head);
    memcpy(at + RTA_LENGTH(0), data, len);
    r->head.nlmsg_len += (uint32_t)RTA_SPACE(len);
}

static int collect_address(struct nlmsghdr *h, struct netlink_dump *out)
{
    struct ifaddrmsg *m = NLMSG_DATA(h);
    size_t bytes = m->ifa_family == AF_INET ? 4 : 16;
    struct host_address a = {.prefix = m->ifa_prefixlen, .interface = m->ifa_index}, *grown;
    struct ifa_cacheinfo times = {.ifa_valid = UINT32_MAX};
    int left = (int)IFA_PAYLOAD(h);

    for (struct rtattr *t = IFA_RTA(m); RTA_OK(t, left); t = RTA_NEXT(t, left)) {
        /* On a point-to-point link, IFA_ADDRESS is the peer. */
        if (RTA_PAYLOAD(t) == bytes &&
            (t->rta_type == IFA_LOCAL || (t->rta_type == IFA_ADDRESS && a.address[0] == '\0'))) {
            (void)inet_ntop(m->ifa_family, RTA_DATA(t), a.address, sizeof a.address);
        } else if (t->rta_type == IFA_CACHEINFO && RTA_PAYLOAD(t) >= sizeof times) {
            memcpy(&times, RTA_DATA(t), sizeof times);
        }
    }
    if (a.address[0] == '\0') {
        return 0;
    }
    a.floating = a.prefix == (m->ifa_family == AF_INET ? 32 : 128) && times.ifa_prefered == 0 &&
                 times.ifa_valid <= CLUSTER_ADDRESS_LIFETIME_S;
    grown = reallocarray(out->list, out->n + 1, sizeof *grown);
    if (grown == NULL) {
        return ENOMEM;
    }
    out->list = grown;
    out->list[out->n++] = a;
    return 0;
}

static void collect_route(struct nlmsghdr *h, struct netlink_dump *out)
{
    int left = (int)RTM_PAYLOAD(h);

    for (struct rtattr *t = RTM_RTA(NLMSG_DATA(h)); RTA_OK(t, left); t = RTA_NEXT(t, left)) {
        if (t->rta_type == RTA_OIF && RTA_PAYLOAD(t) == sizeof out->route_interface) {
            memcpy(&out->route_interface, RTA_DATA(t), sizeof out->route_interface);
        }
    }
}

static int error_in_final_message(struct nlmsghdr *h)
{
    int error = h->nlmsg_len >= NLMSG_LENGTH(sizeof(int)) ? *(int *)NLMSG_DATA(h) : -EIO;

    return error <= 0 && error >= -ERRNO_MAX ? -error : EIO;
}

int netlink_parse_reply(void *reply, size_t len, struct netlink_dump *out, bool *complete)
{
    ssize_t left = (ssize_t)len;
    int rc = 0;

    for (struct nlmsghdr *h = reply; rc == 0 && NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
        if (out != NULL && (h->nlmsg_flags & NLM_F_DUMP_INTR) != 0) {
            out->interrupted = true;
        }
        if (h->nlmsg_type == NLMSG_DONE || h->nlmsg_type == NLMSG_ERROR) {
            *complete = true;
            return error_in_final_message(h);
        }
        if (h->nlmsg_type == RTM_NEWADDR && out != NULL) {
            rc = h->nlmsg_len >= NLMSG_SPACE(sizeof(struct ifaddrmsg)) ? collect_address(h, out) : EIO;
        }
        if (h->nlmsg_type == RTM_NEWROUTE && out != NULL &&
            h->nlmsg_len >= NLMSG_SPACE(sizeof(struct rtmsg))) {
            collect_route(h, out);
        }
    }
    return rc;
}

static int read_reply(int fd, struct netlink_dump *out)
{
    alignas(struct nlmsghdr) char reply[REPLY_BYTES];
    bool complete = false;
    int rc = 0;

    while (rc == 0 && !complete) {
        ssize_t len = TEMP_FAILURE_RETRY(recv(fd, reply, sizeof reply, 0));

        if (len <= 0) {
            return len < 0 ? errno : EIO;
        }
        rc = netlink_parse_reply(reply, (size_t)len, out, &complete);
    }
    return rc;
}

static int send_request(const struct request *r, struct netlink_dump *out)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE), rc;

    if (fd < 0) {
        return errno;
    }
    rc = send(fd, r, r->head.nlmsg_len, 0) < 0 ? errno : read_reply(fd, out);
    (void)close(fd);
    return rc;
}

static struct request make_request(uint16_t type, uint16_t flags)
{
    return (struct request){.head = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct ifaddrmsg)),
                                     .nlmsg_type = type,
                                     .nlmsg_flags = NLM_F_REQUEST | flags}};
}

int netlink_list_host_addresses(struct host_address **list, unsigned *n)
{
    struct request r = make_request(RTM_GETADDR, NLM_F_DUMP);
    struct netlink_dump all = {.interrupted = true};
    int rc = 0;

    /* Retry if the address list changed during the dump. That happens whenever a VM starts or stops,
     * because its interfaces have link-local addresses. */
    for (unsigned i = 0; i < DUMP_TRIES && rc == 0 && all.interrupted; i++) {
        all = (struct netlink_dump){.list = all.list};
        rc = send_request(&r, &all);
    }
    *list = all.list;
    *n = all.n;
    return rc;
}

unsigned netlink_route_interface(const char *address)
{
    struct request r = make_request(RTM_GETROUTE, NLM_F_ACK);
    bool six = strchr(address, ':') != NULL;
    unsigned char bytes[SUBNET_BYTES_MAX];
    struct netlink_dump reply = {0};
    int rc;

    /* Without RTM_F_FIB_MATCH, the route to a local address would be the loopback interface. */
    r.route = (struct rtmsg){
        .rtm_family = six ? AF_INET6 : AF_INET, .rtm_dst_len = six ? 128 : 32, .rtm_flags = RTM_F_FIB_MATCH};
    r.head.nlmsg_len = NLMSG_LENGTH(sizeof r.route);
    if (inet_pton(r.route.rtm_family, address, bytes) != 1) {
        return 0;
    }
    put_attribute(&r, RTA_DST, bytes, six ? 16 : 4);
    rc = send_request(&r, &reply);
    free(reply.list);
    return rc == 0 ? reply.route_interface : 0;
}

static int send_address_change_request(struct request *r, const char *address, unsigned interface)
{
    bool six = strchr(address, ':') != NULL;
    unsigned char bytes[SUBNET_BYTES_MAX];

    r->body = (struct ifaddrmsg){
        .ifa_family = six ? AF_INET6 : AF_INET, .ifa_prefixlen = six ? 128 : 32, .ifa_index = interface};
    if (inet_pton(r->body.ifa_family, address, bytes) != 1) {
        return EINVAL;
    }
    put_attribute(r, IFA_LOCAL, bytes, six ? 16 : 4);
    put_attribute(r, IFA_ADDRESS, bytes, six ? 16 : 4); /* makes an IPv4 removal match the prefix, too */
    return send_request(r, NULL);
}

int netlink_add_floating_address(const char *address, unsigned interface, bool renew)
{
    struct request r =
        make_request(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | (renew ? NLM_F_REPLACE : NLM_F_EXCL));
    const struct ifa_cacheinfo times = {.ifa_valid = CLUSTER_ADDRESS_LIFETIME_S};
    /* Skip IPv6 duplicate address detection, because the caller has checked for duplicates. */
    const uint32_t flags = IFA_F_NOPREFIXROUTE | (strchr(address, ':') != NULL ? IFA_F_NODAD : 0);

    put_attribute(&r, IFA_CACHEINFO, &times, sizeof times);
    put_attribute(&r, IFA_FLAGS, &flags, sizeof flags);
    return send_address_change_request(&r, address, interface);
}

int netlink_remove_floating_address(const char *address, unsigned interface)
{
    struct request r = make_request(RTM_DELADDR, NLM_F_ACK);

    return send_address_change_request(&r, address, interface);
}

static bool has_single_host_netmask(const struct ifaddrs *entry, bool six)
{
    const void *mask = entry->ifa_netmask;

    return six ? ((const struct sockaddr_in6 *)mask)->sin6_addr.s6_addr[15] == 0xff
               : ((const struct sockaddr_in *)mask)->sin_addr.s_addr == UINT32_MAX;
}

bool netlink_is_floating_address(const struct ifaddrs *entry)
{
    int family = entry->ifa_addr != NULL && entry->ifa_netmask != NULL ? entry->ifa_addr->sa_family : 0;
    struct host_address *list = NULL;
    char text[SUBNET_ADDRESS];
    unsigned n = 0;
    bool floating;

    if ((family != AF_INET && family != AF_INET6) || !has_single_host_netmask(entry, family == AF_INET6) ||
        getnameinfo(entry->ifa_addr,
                    family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6), text,
                    sizeof text, NULL, 0, NI_NUMERICHOST) != 0) {
        return false;
    }
    /* An address that has disappeared since getifaddrs() also counts as floating, so that it is not
     * mistaken for one of the host's permanent addresses. */
    floating = netlink_list_host_addresses(&list, &n) == 0;
    for (unsigned i = 0; i < n; i++) {
        floating = floating && (list[i].floating || strcmp(list[i].address, text) != 0);
    }
    free(list);
    return floating;
}
