#include "common/cluster_address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/rc.h"

static bool address_is_in_reserved_range(const char *address)
{
    static const char *const ranges[] = {"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3",
                                         "::/8",      "fe80::/10",   "ff00::/8"};
    struct subnet net;

    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        if (subnet_parse(ranges[i], &net) && subnet_contains_text(&net, address)) {
            return true;
        }
    }
    return false;
}

int cluster_address_parse(const char *text, char out[SUBNET_ADDRESS], struct err *err)
{
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    unsigned char bytes[SUBNET_BYTES_MAX];
    struct subnet net;

    if (text[0] == '\0' || strcmp(text, "none") == 0) {
        memset(out, 0, SUBNET_ADDRESS);
        return 0;
    }
    if (subnet_parse(text, &net)) {
        return err_set(err, RC_USAGE, "invalid cluster address '%s': omit the prefix length and write %.*s",
                       text, (int)strcspn(text, "/"), text);
    }
    if (inet_pton(family, text, bytes) != 1) {
        return err_set(err, RC_USAGE,
                       "invalid cluster address '%.64s': expected one IPv4 or IPv6 address, or none", text);
    }
    if (address_is_in_reserved_range(text)) {
        return err_set(err, RC_USAGE,
                       "invalid cluster address '%s': it is a loopback, link-local, multicast or reserved "
                       "address",
                       text);
    }
    memset(out, 0, SUBNET_ADDRESS);
    (void)inet_ntop(family, bytes, out, SUBNET_ADDRESS);
    return 0;
}

/* Whether the address is the first of the subnet, or the last (broadcast) address of an IPv4 subnet. */
static bool is_network_or_broadcast(const char *address, const struct subnet *net)
{
    unsigned char bytes[SUBNET_BYTES_MAX] = {0};
    uint32_t four;

    if (net->prefix >= (net->six ? 127 : 31) ||
        inet_pton(net->six ? AF_INET6 : AF_INET, address, bytes) != 1) {
        return false;
    }
    four = (uint32_t)bytes[0] << 24 | (uint32_t)bytes[1] << 16 | (uint32_t)bytes[2] << 8 | bytes[3];
    return memcmp(bytes, net->bytes, sizeof bytes) == 0 || (!net->six && (~four << net->prefix) == 0);
}

const struct host_address *cluster_address_find_host_ip_in_subnet(const char *address, const char *host_name,
                                                                  const struct host_address *host_addresses,
                                                                  unsigned n, struct err *err)
{
    const struct host_address *best = NULL;
    struct subnet net, best_net;
    char text[SUBNET_SIZE + 8];

    for (unsigned i = 0; i < n; i++) {
        const struct host_address *a = &host_addresses[i];

        if (a->floating) {
            continue;
        }
        if (strcmp(a->address, address) == 0) {
            (void)err_set(err, RC_REFUSED, "%s is already an address of host '%s'", address, host_name);
            return NULL;
        }
        (void)snprintf(text, sizeof text, "%s/%u", a->address, a->prefix);
        if (subnet_parse(text, &net) && subnet_contains_text(&net, address) &&
            (best == NULL || a->prefix > best->prefix)) {
            best = a;
            best_net = net;
        }
    }
    if (best == NULL) {
        (void)err_set(err, RC_REFUSED, "%s is not in any subnet of host '%s'", address, host_name);
    } else if (is_network_or_broadcast(address, &best_net)) {
        subnet_format(&best_net, text);
        (void)err_set(err, RC_REFUSED, "%s is the network or broadcast address of subnet %s", address, text);
        best = NULL;
    }
    return best;
}
