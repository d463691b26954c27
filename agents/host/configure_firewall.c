/* configure_firewall.c - opens the cluster's ports in ufw and firewalld. */
#include "host/configure.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <string.h>

#include "base/files.h"
#include "base/program.h"
#include "common/cleanup.h"
#include "common/rc.h"
#include "common/subnet.h"

/* The ports that ufw or firewalld must open for the other hosts of the cluster. */
static const struct {
    const char *protocol, *from, *to, *what; /* from..to is a port range; to is "" for one port */
} openings[] = {
    {"udp", "5405", "5412", "corosync"},
    {"tcp", "5413", "", "VM consoles"},
    {"tcp", "16514", "", "libvirt"},
    {"tcp", "49152", "49215", "live migration"},
};

#define OPENINGS        (sizeof openings / sizeof *openings)
#define FIRST_MIGRATION 2 /* a network that only carries migrations needs the openings from here on */

static int open_ufw_ports(const char *allowed_source, unsigned port_range_index, struct err *err)
{
    char ports[32];

    (void)snprintf(ports, sizeof ports, "%s%s%s", openings[port_range_index].from,
                   openings[port_range_index].to[0] != '\0' ? ":" : "", openings[port_range_index].to);
    return configure_run_program((const char *const[]){"ufw", "allow", "proto",
                                                       openings[port_range_index].protocol, "from",
                                                       allowed_source, "to", "any", "port", ports, "comment",
                                                       openings[port_range_index].what, NULL},
                                 err);
}

/* The zones of host-only bridges, where a guest could forge the address of a host. */
static bool is_guest_zone(const char *zone)
{
    return strncmp(zone, "libvirt", strlen("libvirt")) == 0 || strcmp(zone, "docker") == 0;
}

static int add_firewalld_rule(const char *zone, const char *rule, struct err *err)
{
    int rc = configure_run_program(
        (const char *const[]){"firewall-cmd", "--quiet", "--permanent", "--zone", zone, rule, NULL}, err);

    return rc != RC_OK
               ? rc
               : configure_run_program(
                     (const char *const[]){"firewall-cmd", "--quiet", "--zone", zone, rule, NULL}, err);
}

/* Adds the rule to the permanent and the runtime configuration of the default zone and the active ones. A
 * packet's zone depends on its source and its interface, and both bindings can change. The rule itself admits
 * only the cluster's network. */
static int open_firewalld_ports(const char *allowed_source, unsigned port_range_index, struct err *err)
{
    static const char *const list_zones[] = {
        "sh", "-ec", "firewall-cmd --get-default-zone; firewall-cmd --get-active-zones", NULL};
    AUTO_JSON struct json_object *done = json_object_new_object();
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    char rule[256], *rest = NULL;
    int rc = program_capture_output(list_zones, &out, err);

    buf_u8(&out, '\0');
    if (rc != RC_OK || out.failed) {
        return rc != RC_OK ? rc : err_set(err, RC_NO_MEMORY, "out of memory");
    }
    (void)snprintf(
        rule, sizeof rule,
        "--add-rich-rule=rule family=\"%s\" source address=\"%s\" port port=\"%s%s%s\" protocol=\"%s\" "
        "accept",
        strchr(allowed_source, ':') != NULL ? "ipv6" : "ipv4", allowed_source,
        openings[port_range_index].from, openings[port_range_index].to[0] != '\0' ? "-" : "",
        openings[port_range_index].to, openings[port_range_index].protocol);
    for (char *zone = strtok_r((char *)out.data, "\n", &rest); zone != NULL && rc == RC_OK;
         zone = strtok_r(NULL, "\n", &rest)) {
        zone[strcspn(zone, " ")] = '\0'; /* indented lines list bindings, and "(default)" may follow a name */
        if (zone[0] != '\0' && !is_guest_zone(zone) && !get_bool(done, zone)) {
            put_bool(done, zone, true);
            rc = add_firewalld_rule(zone, rule, err);
        }
    }
    return rc;
}

/* ufw's unit is active wherever ufw is installed, so only ufw.conf shows whether it filters. */
static bool is_ufw_enabled(void)
{
    CLEANUP(buf_fini) struct buf b = BUF_INIT;

    return files_read("/etc/ufw/ufw.conf", 65536, &b, NULL) == RC_OK &&
           strstr((const char *)b.data, "\nENABLED=yes") != NULL;
}

static bool is_firewalld_active(void)
{
    return configure_quiet_command_succeeds("systemctl", "is-active", "firewalld.service");
}

static const struct firewall {
    const char *name;
    bool (*runs)(void);
    int (*open)(const char *address, unsigned i, struct err *err);
} firewalls[] = {{"ufw", is_ufw_enabled, open_ufw_ports},
                 {"firewalld", is_firewalld_active, open_firewalld_ports}};

static const uint8_t *address_bytes(const struct sockaddr *a, int family)
{
    if (a == NULL || a->sa_family != family) {
        return NULL;
    }
    return family == AF_INET ? (const uint8_t *)&((const struct sockaddr_in *)(const void *)a)->sin_addr
                             : (const uint8_t *)&((const struct sockaddr_in6 *)(const void *)a)->sin6_addr;
}

/* Gets the local subnet that contains `address`, or the address itself if there is none. The firewall is
 * opened to that whole subnet, which also admits hosts that join later. This is safe because corosync,
 * clusterd, libvirt and QEMU authenticate their peers. */
static bool subnet_of_address(const char *address, char *out, size_t size)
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
        const uint8_t *own = address_bytes(a->ifa_addr, family),
                      *mask = address_bytes(a->ifa_netmask, family);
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

/* Collects the distinct subnets of all peers as keys of `networks`. Each value is the first opening that the
 * subnet needs. */
static int collect_peer_subnets(struct json_object *peers, struct json_object *networks, struct err *err)
{
    for (size_t i = 0; i < json_object_array_length(peers); i++) {
        struct json_object *list = get_json(json_object_array_get_idx(peers, i), "addresses");

        for (size_t k = 0; k < json_object_array_length(list); k++) {
            const char *address = text_at(list, k);
            char network[INET6_ADDRSTRLEN + 8];

            if (!subnet_of_address(address, network, sizeof network)) {
                return err_set(err, RC_BAD_INPUT, "'%.60s' is not an IP address", address);
            }
            put_int(networks, network, 0);
        }
    }
    return RC_OK;
}

static int collect_migration_subnets(struct json_object *subnets, struct json_object *networks,
                                     struct err *err)
{
    for (size_t i = 0; i < list_length(subnets); i++) {
        char text[SUBNET_SIZE];
        struct subnet subnet;

        if (text_at(subnets, i) == NULL || !subnet_parse(text_at(subnets, i), &subnet)) {
            return err_set(err, RC_BAD_INPUT, "a migration network in the request is not a subnet");
        }
        subnet_format(&subnet, text);
        put_int(networks, text, FIRST_MIGRATION);
    }
    return RC_OK;
}

static int open_cluster_ports(const struct firewall *f, struct json_object *networks, struct err *err)
{
    int rc = RC_OK;

    JSON_EACH(networks, it)
    {
        unsigned first = (unsigned)json_object_get_int(json_object_iter_peek_value(&it));

        for (unsigned i = first; i < OPENINGS && rc == RC_OK; i++) {
            rc = f->open(json_object_iter_peek_name(&it), i, err);
        }
    }
    return rc;
}

/* Opens the cluster's ports to the peers and the migration networks, if ufw or firewalld is running. */
int configure_firewall(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *peers = get_json(request, "peers");
    AUTO_JSON struct json_object *networks = json_object_new_object();
    int rc = collect_migration_subnets(get_json(request, "migration_networks"), networks, err);

    if (rc == RC_OK && json_object_is_type(peers, json_type_array)) {
        rc = collect_peer_subnets(peers, networks, err);
    }
    for (size_t f = 0; f < sizeof firewalls / sizeof *firewalls && rc == RC_OK; f++) {
        if (json_object_object_length(networks) == 0 || !firewalls[f].runs()) {
            continue;
        }
        rc = open_cluster_ports(&firewalls[f], networks, err);
        if (rc == RC_OK) {
            configure_log_change(result,
                                 "%s now allows corosync, console, libvirt and live migration traffic from "
                                 "the cluster's networks",
                                 firewalls[f].name);
        }
    }
    return rc;
}
