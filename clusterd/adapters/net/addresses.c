#include "adapters/net/addresses.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/carrier.h"
#include "common/cleanup.h"
#include "common/netlink.h"

#define LIBVIRT_NETWORKS "/run/libvirt/network"

/* Returns true if the address is in the subnet, and then formats it in `text`. */
static bool format_address_if_in_subnet(const struct subnet *net, const struct sockaddr *sa,
                                        char text[SUBNET_ADDRESS])
{
    bool six = sa != NULL && sa->sa_family == AF_INET6;
    struct sockaddr_in6 in6;
    struct sockaddr_in in;

    if (sa == NULL || (!six && sa->sa_family != AF_INET)) {
        return false;
    }
    memcpy(six ? (void *)&in6 : (void *)&in, sa, six ? sizeof in6 : sizeof in);
    return subnet_contains(net, six, six ? (void *)&in6.sin6_addr : (void *)&in.sin_addr) &&
           inet_ntop(sa->sa_family, six ? (void *)&in6.sin6_addr : (void *)&in.sin_addr, text,
                     SUBNET_ADDRESS) != NULL;
}

/* Finds this host's address in the subnet. If there are several, prefers one whose link is up, then the
 * one already in `address`, then the first in the kernel's list, where other software's floating addresses
 * come later. */
static bool find_host_address(void *ctx, const char *subnet, char address[SUBNET_ADDRESS], bool *link_is_up)
{
    const unsigned carries = IFF_UP | IFF_RUNNING;
    char known[SUBNET_ADDRESS], one[SUBNET_ADDRESS];
    struct ifaddrs *all = NULL;
    struct subnet net;
    int best = 0;

    (void)ctx;
    (void)snprintf(known, sizeof known, "%s", address);
    if (!subnet_parse(subnet, &net) || getifaddrs(&all) != 0) {
        return false;
    }
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        bool runs = (i->ifa_flags & carries) == carries;
        int worth = 0;

        if (format_address_if_in_subnet(&net, i->ifa_addr, one) && !netlink_is_floating_address(i)) {
            runs = runs && carrier_below(CARRIER_SYSFS, i->ifa_name) != CARRIER_DOWN;
            worth = 1 + 2 * runs + (strcmp(one, known) == 0);
        }
        if (worth > best) {
            best = worth;
            *link_is_up = runs;
            (void)snprintf(address, SUBNET_ADDRESS, "%s", one);
        }
    }
    freeifaddrs(all);
    address[0] = best > 0 ? address[0] : '\0';
    return true;
}

/* Returns true if the bridge exists or the libvirt network is active. An active network has a status file,
 * which avoids a call to libvirtd that might hang. */
static bool has_vm_network(void *ctx, const char *name)
{
    const char *what = strchr(name, ':');
    char path[sizeof LIBVIRT_NETWORKS + 300];

    (void)ctx;
    if (what == NULL) {
        return true;
    }
    if (strncmp(name, "bridge:", 7) == 0) {
        return if_nametoindex(what + 1) != 0;
    }
    (void)snprintf(path, sizeof path, LIBVIRT_NETWORKS "/%s.xml", what + 1);
    return access(path, F_OK) == 0;
}

/* Reads the interface name that follows `prefix` in a libvirt network's status file. */
static bool find_network_device(const char *network, const char *prefix, char device[IF_NAMESIZE])
{
    char line[sizeof LIBVIRT_NETWORKS + 300];
    AUTO_FCLOSE FILE *f = NULL;

    (void)snprintf(line, sizeof line, LIBVIRT_NETWORKS "/%s.xml", network);
    f = fopen(line, "re");
    while (f != NULL && fgets(line, sizeof line, f) != NULL) {
        const char *found = strstr(line, prefix);

        if (found != NULL && sscanf(found + strlen(prefix), "%15[^']", device) == 1) {
            return true;
        }
    }
    return false;
}

static bool find_bridge_of_vm_network(void *ctx, const char *vm_network, char bridge[IF_NAMESIZE])
{
    (void)ctx;
    return sscanf(vm_network, "bridge:%15s", bridge) == 1 ||
           (strncmp(vm_network, "network:", 8) == 0 &&
            find_network_device(vm_network + 8, "<bridge name='", bridge));
}

static bool find_macvtap_parent(const char *vm_network, char device[IF_NAMESIZE])
{
    return sscanf(vm_network, "device:%15[^/]", device) == 1 ||
           (strncmp(vm_network, "network:", 8) == 0 &&
            find_network_device(vm_network + 8, "<interface dev='", device));
}

static uint32_t get_mtu(void *ctx, const char *vm_network)
{
    char device[IF_NAMESIZE];

    return find_bridge_of_vm_network(ctx, vm_network, device) || find_macvtap_parent(vm_network, device)
               ? (uint32_t)carrier_mtu(CARRIER_SYSFS, device)
               : 0;
}

static uint32_t get_stp_delay_ms(void *ctx, const char *vm_network)
{
    char bridge[IF_NAMESIZE];

    return find_bridge_of_vm_network(ctx, vm_network, bridge)
               ? (uint32_t)carrier_stp_delay_ms(CARRIER_SYSFS, bridge)
               : 0;
}

static enum uplink get_uplink_state(void *ctx, const char *vm_network)
{
    static const enum uplink states[] = {
        [CARRIER_UNWATCHED] = UPLINK_NONE, [CARRIER_DOWN] = UPLINK_DOWN, [CARRIER_UP] = UPLINK_UP};
    char bridge[IF_NAMESIZE];

    if (!find_bridge_of_vm_network(ctx, vm_network, bridge)) {
        return UPLINK_NONE;
    }
    return states[carrier_below(CARRIER_SYSFS, bridge)];
}

void addresses_init_network_port(struct network_port *out)
{
    *out = (struct network_port){.find = find_host_address,
                                 .has = has_vm_network,
                                 .uplink = get_uplink_state,
                                 .bridge = find_bridge_of_vm_network,
                                 .stp_delay_ms = get_stp_delay_ms,
                                 .mtu = get_mtu,
                                 .wiring = addresses_find_wiring};
}
