/* power.c - shuts this host down, or wakes another one by Wake-on-LAN (N7). */
#include "host/host.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <arpa/inet.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"

#define ETH_P_WAKE 0x0842
#define REPEATS    16 /* copies of the MAC address in a magic packet */

static int fail_with_reason(const char *why)
{
    (void)fprintf(stderr, "ocf-exit-reason:%s\n", why);
    return 1;
}

/* Asks systemd to power off. systemd first stops clusterd, which leaves the cluster cleanly (N2). */
int power_off_this_host(void)
{
    static const char *const args[] = {"systemctl", "--no-block", "poweroff", NULL};
    struct err err = ERR_INIT;

    return program_run(args, &err) == RC_OK ? 0 : fail_with_reason(err.msg);
}

/* Broadcasts the Wake-on-LAN packet, but only if the interface has an IP address, which excludes the
 * interfaces of VMs. */
static bool broadcast_on_interface(int fd, const struct ifaddrs *interface, const void *packet, size_t len)
{
    const unsigned wanted = IFF_UP | IFF_BROADCAST;
    struct sockaddr_ll to = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_WAKE), .sll_halen = ETH_ALEN};

    if (interface->ifa_addr == NULL || interface->ifa_addr->sa_family == AF_PACKET ||
        (interface->ifa_flags & wanted) != wanted) {
        return false;
    }
    to.sll_ifindex = (int)if_nametoindex(interface->ifa_name);
    memset(to.sll_addr, 0xff, ETH_ALEN);
    return sendto(fd, packet, len, 0, (const struct sockaddr *)&to, sizeof to) == (ssize_t)len;
}

int wake_on_lan(void)
{
    unsigned char packet[(1 + REPEATS) * ETH_ALEN];
    AUTO_CLOSE int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    struct ifaddrs *all = NULL;
    struct ether_addr mac;
    char text[32] = "";
    bool sent = false;

    if (fd < 0 || getifaddrs(&all) != 0) {
        return fail_with_reason(strerror(errno));
    }
    if (fgets(text, sizeof text, stdin) == NULL || ether_aton_r(text, &mac) == NULL) {
        freeifaddrs(all);
        return fail_with_reason("the standard input is not a MAC address");
    }
    memset(packet, 0xff, ETH_ALEN);
    for (size_t i = 1; i <= REPEATS; i++) {
        memcpy(packet + i * ETH_ALEN, &mac, ETH_ALEN);
    }
    for (const struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
        sent = broadcast_on_interface(fd, one, packet, sizeof packet) || sent;
    }
    freeifaddrs(all);
    return sent ? 0 : fail_with_reason("no network interface could send the packet");
}
