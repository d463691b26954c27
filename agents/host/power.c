/* power.c - shuts this host down, or wakes another one by Wake-on-LAN (N7). */
#include "host/host.h"

#include <errno.h>
#include <glib.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <arpa/inet.h>

#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "host/read.h"

#define ETH_P_WAKE 0x0842
#define REPEATS    16 /* copies of the MAC address in a magic packet */

#define RETRY_MS 15000
#define PAUSE_US 500000

static int fail_with_reason(const char *why)
{
    (void)fprintf(stderr, "ocf-exit-reason:%s\n", why);
    return 1;
}

/* Whether a program blocks a shutdown, as apt does while it installs. If so, `err` names the program. */
static bool is_shutdown_inhibited(struct err *err)
{
    enum { WHAT, WHO, WHY, MODE, UID, PID, FIELDS };
    static const char *const ask[] = {"busctl",
                                      "--json=short",
                                      "call",
                                      "org.freedesktop.login1",
                                      "/org/freedesktop/login1",
                                      "org.freedesktop.login1.Manager",
                                      "ListInhibitors",
                                      NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    AUTO_JSON struct json_object *reply =
        read_program_output(ask, &out) ? json_tokener_parse((const char *)out.data) : NULL;
    struct json_object *data = get_json(reply, "data");
    struct json_object *inhibitors = list_length(data) > 0 ? json_object_array_get_idx(data, 0) : NULL;

    for (size_t i = 0; i < list_length(inhibitors); i++) {
        struct json_object *one = json_object_array_get_idx(inhibitors, i);

        if (list_length(one) >= FIELDS && strstr(text_at(one, WHAT), "shutdown") != NULL &&
            strcmp(text_at(one, MODE), "block") == 0) {
            (void)err_set(err, RC_BUSY,
                          "'%.40s' (process %s) blocks the shutdown: %.100s; to list such programs, run on "
                          "the host: systemd-inhibit --list",
                          text_at(one, WHO), text_at(one, PID), text_at(one, WHY));
            return true;
        }
    }
    return false;
}

void power_await_inhibitors(long wait_ms)
{
    int64_t until_us = g_get_monotonic_time() + wait_ms * INT64_C(1000);
    struct err ignored = ERR_INIT;

    while (is_shutdown_inhibited(&ignored) && g_get_monotonic_time() < until_us) {
        (void)usleep(PAUSE_US);
    }
}

/* systemd first stops clusterd, which leaves the cluster cleanly (N2). Since version 257, inhibitors also
 * apply to root. */
int power_shut_down(const char *verb, long wait_ms, struct err *err)
{
    const char *const args[] = {"systemctl", "--no-block", verb, NULL};
    int rc = program_run(args, err);

    if (rc != RC_OK) {
        power_await_inhibitors(wait_ms < RETRY_MS ? wait_ms : RETRY_MS);
        rc = program_run(args, err);
    }
    return rc != RC_OK && is_shutdown_inhibited(err) ? RC_BUSY : rc;
}

int power_off_this_host(void)
{
    struct err err = ERR_INIT;

    return power_shut_down("poweroff", RETRY_MS, &err) == RC_OK ? 0 : fail_with_reason(err.msg);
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
