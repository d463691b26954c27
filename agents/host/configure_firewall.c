/* configure_firewall.c - ufw and firewalld let in what the other hosts of the cluster send. */
#include "configure.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <string.h>

#include "common/json.h"
#include "common/rc.h"
#include "base/files.h"

static const struct {
    const char *protocol, *from, *to, *what; /* to "": it is one port */
} openings[] = {
    {"udp", "5405", "5412", "corosync"},
    {"tcp", "16514", "", "libvirt"},
    {"tcp", "49152", "49215", "live migration"},
};

static int open_ufw(const char *address, unsigned i, struct err *err)
{
    char ports[32];

    (void)snprintf(ports, sizeof ports, "%s%s%s", openings[i].from, openings[i].to[0] != '\0' ? ":" : "",
                   openings[i].to);
    return configure_run((const char *const[]){"ufw", "allow", "proto", openings[i].protocol, "from", address,
                                               "to", "any", "port", ports, "comment", openings[i].what, NULL},
                         err);
}

/* Now, and after the next start. */
static int open_firewalld(const char *address, unsigned i, struct err *err)
{
    char rule[256];
    int rc;

    (void)snprintf(
        rule, sizeof rule,
        "--add-rich-rule=rule family=\"%s\" source address=\"%s\" port port=\"%s%s%s\" protocol=\"%s\" "
        "accept",
        strchr(address, ':') != NULL ? "ipv6" : "ipv4", address, openings[i].from,
        openings[i].to[0] != '\0' ? "-" : "", openings[i].to, openings[i].protocol);
    rc = configure_run((const char *const[]){"firewall-cmd", "--quiet", "--permanent", rule, NULL}, err);
    return rc != RC_OK ? rc
                       : configure_run((const char *const[]){"firewall-cmd", "--quiet", rule, NULL}, err);
}

/* Its unit is active wherever it is installed; whether it filters, its own file says. */
static bool runs_ufw(void)
{
    struct buf b = BUF_INIT;
    bool runs = files_read("/etc/ufw/ufw.conf", 65536, &b, NULL) == RC_OK &&
                strstr((const char *)b.data, "\nENABLED=yes") != NULL;

    buf_fini(&b);
    return runs;
}

static bool runs_firewalld(void)
{
    return configure_is("systemctl", "is-active", "firewalld.service");
}

static const struct firewall {
    const char *name;
    bool (*runs)(void);
    int (*open)(const char *address, unsigned i, struct err *err);
} firewalls[] = {{"ufw", runs_ufw, open_ufw}, {"firewalld", runs_firewalld, open_firewalld}};

static const uint8_t *bytes_of(const struct sockaddr *a, int family)
{
    if (a == NULL || a->sa_family != family) {
        return NULL;
    }
    return family == AF_INET ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)a)->sin_addr
                             : (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

/* The network that this host shares with the address, so that hosts that come later get in as well: all three
 * ask for a proof. Without any it is the address itself. */
static bool network_of(const char *address, char *out, size_t size)
{
    int family = strchr(address, ':') != NULL ? AF_INET6 : AF_INET;
    unsigned bytes = family == AF_INET ? 4 : 16, prefix = 0;
    struct ifaddrs *all = NULL;
    uint8_t peer[16], base[16];

    if (inet_pton(family, address, peer) != 1) {
        return false;
    }
    (void)snprintf(out, size, "%s", address);
    (void)getifaddrs(&all);
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        const uint8_t *own = bytes_of(a->ifa_addr, family), *mask = bytes_of(a->ifa_netmask, family);
        unsigned same = 0, bits = 0;

        for (unsigned i = 0; own != NULL && mask != NULL && i < bytes; i++) {
            same += ((own[i] ^ peer[i]) & mask[i]) == 0;
            bits += (unsigned)__builtin_popcount(mask[i]);
        }
        if (same == bytes && bits > prefix) {
            prefix = bits;
            for (unsigned i = 0; i < bytes; i++) {
                base[i] = own[i] & mask[i];
            }
            (void)inet_ntop(family, base, out, (socklen_t)size);
            (void)snprintf(out + strlen(out), size - strlen(out), "/%u", bits);
        }
    }
    freeifaddrs(all);
    return true;
}

/* All networks of the peers, each once. */
static int read_peers(struct json_object *peers, struct json_object *networks, struct err *err)
{
    for (size_t i = 0; i < json_object_array_length(peers); i++) {
        struct json_object *list = json_object_object_get(json_object_array_get_idx(peers, i), "addresses");

        for (size_t k = 0; k < json_object_array_length(list); k++) {
            const char *address = json_object_get_string(json_object_array_get_idx(list, k));
            char network[INET6_ADDRSTRLEN + 8];

            if (!network_of(address, network, sizeof network)) {
                return err_set(err, RC_BAD_INPUT, "'%.60s' is no address", address);
            }
            put_bool(networks, network, true);
        }
    }
    return RC_OK;
}

static int open_for(const struct firewall *f, struct json_object *networks, struct err *err)
{
    int rc = RC_OK;

    JSON_EACH(networks, it)
    {
        for (unsigned i = 0; i < sizeof openings / sizeof *openings && rc == RC_OK; i++) {
            rc = f->open(json_object_iter_peek_name(&it), i, err);
        }
    }
    return rc;
}

int configure_firewall(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *peers = json_object_object_get(request, "peers"),
                       *networks = json_object_new_object();
    int rc = json_object_is_type(peers, json_type_array) ? read_peers(peers, networks, err) : RC_OK;

    for (size_t f = 0; f < sizeof firewalls / sizeof *firewalls && rc == RC_OK; f++) {
        if (json_object_object_length(networks) == 0 || !firewalls[f].runs()) {
            continue;
        }
        rc = open_for(&firewalls[f], networks, err);
        if (rc == RC_OK) {
            configure_done(result,
                           "%s lets in corosync, libvirt and live migrations of the cluster's network",
                           firewalls[f].name);
        }
    }
    json_object_put(networks);
    return rc;
}
