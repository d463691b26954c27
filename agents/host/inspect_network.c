/* inspect_network.c - inspects this host's networks, bridges, firewalls and corosync links. */
#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/files.h"
#include "common/carrier.h"
#include "common/cleanup.h"
#include "common/netlink.h"
#include "host/corosync_conf.h"
#include "host/host.h"
#include "host/read.h"

#define COROSYNC_PORT 5405
#define LOOPBACK      "0100007F" /* 127.0.0.1, as /proc/net/udp writes it */

static int64_t read_interface_sysfs_value(const char *interface, const char *attribute)
{
    char path[64 + IF_NAMESIZE];

    (void)snprintf(path, sizeof path, "/sys/class/net/%s/%s", interface, attribute);
    return read_number_from_file(path);
}

/* Returns the 4 or 16 bytes of an IP address, or NULL for another address family. */
static uint8_t *address_bytes(struct sockaddr *a, size_t *len)
{
    if (a != NULL && a->sa_family == AF_INET) {
        *len = sizeof(struct in_addr);
        return (uint8_t *)&((struct sockaddr_in *)(void *)a)->sin_addr;
    }
    if (a != NULL && a->sa_family == AF_INET6) {
        *len = sizeof(struct in6_addr);
        return (uint8_t *)&((struct sockaddr_in6 *)(void *)a)->sin6_addr;
    }
    return NULL;
}

/* True for a loopback or link-local address. */
static bool is_loopback_or_link_local(const uint8_t *a, size_t len)
{
    return len == sizeof(struct in_addr) ? a[0] == 127 || (a[0] == 169 && a[1] == 254)
                                         : (a[0] == 0xfe && (a[1] & 0xc0) == 0x80) || a[0] == 0;
}

/* `label` is an interface's name, or an alias such as "eth0:1". */
static void put_ports(struct json_object *o, const char *label)
{
    struct json_object *names = json_object_new_array();
    char interface[IF_NAMESIZE];
    struct carrier_ports ports;

    (void)snprintf(interface, sizeof interface, "%.*s", (int)strcspn(label, ":"), label);
    ports = carrier_list_ports(CARRIER_SYSFS, interface);
    for (unsigned i = 0; i < ports.n; i++) {
        append_text(names, ports.name[i]);
    }
    put_json(o, "ports", names);
    put_bool(o, "ports_complete", ports.complete);
}

static void append_interface_address(struct json_object *list, const struct ifaddrs *i)
{
    char address[INET6_ADDRSTRLEN], network[INET6_ADDRSTRLEN], text[INET6_ADDRSTRLEN + 8];
    size_t len = 0, mask_len = 0;
    const uint8_t *own = address_bytes(i->ifa_addr, &len), *mask = address_bytes(i->ifa_netmask, &mask_len);
    uint8_t net[sizeof(struct in6_addr)];
    struct json_object *o;
    unsigned prefix = 0;

    if (own == NULL || mask == NULL || mask_len != len || is_loopback_or_link_local(own, len) ||
        (i->ifa_flags & IFF_UP) == 0 || netlink_is_floating_address(i)) {
        return;
    }
    for (size_t k = 0; k < len; k++) {
        net[k] = own[k] & mask[k];
        prefix += (unsigned)__builtin_popcount(mask[k]);
    }
    (void)inet_ntop(i->ifa_addr->sa_family, own, address, sizeof address);
    (void)inet_ntop(i->ifa_addr->sa_family, net, network, sizeof network);
    (void)snprintf(text, sizeof text, "%s/%u", network, prefix);
    o = json_object_new_object();
    put_text(o, "interface", i->ifa_name);
    put_text(o, "address", address);
    put_text(o, "network", text);
    put_int(o, "mtu", read_interface_sysfs_value(i->ifa_name, "mtu"));
    put_int(o, "speed", carrier_speed(CARRIER_SYSFS, i->ifa_name));
    put_text(o, "lacp_rate", carrier_lacp_rate(CARRIER_SYSFS, i->ifa_name));
    put_int(o, "bond_delay_ms", carrier_bond_delay_ms(CARRIER_SYSFS, i->ifa_name));
    put_ports(o, i->ifa_name);
    put_bool(o, "inner", carrier_is_host_only_bridge(CARRIER_SYSFS, i->ifa_name));
    append_json(list, o);
}

static struct json_object *list_bridges(void)
{
    struct json_object *list = json_object_new_array();
    struct if_nameindex *all = if_nameindex();
    char path[64 + IF_NAMESIZE];

    for (struct if_nameindex *i = all; i != NULL && i->if_index != 0; i++) {
        (void)snprintf(path, sizeof path, "/sys/class/net/%s/bridge", i->if_name);
        if (access(path, F_OK) == 0 && !carrier_is_host_only_bridge(CARRIER_SYSFS, i->if_name)) {
            append_text(list, i->if_name);
        }
    }
    if_freenameindex(all);
    return list;
}

/* Returns the STP delay in milliseconds by the bridge's name, for the bridges that have one. */
static struct json_object *list_stp_delays(struct json_object *bridges)
{
    struct json_object *delays = json_object_new_object();

    for (size_t i = 0; i < list_length(bridges); i++) {
        long ms = carrier_stp_delay_ms(CARRIER_SYSFS, text_at(bridges, i));

        if (ms > 0) {
            put_int(delays, text_at(bridges, i), ms);
        }
    }
    return delays;
}

static struct json_object *list_unwatched_bridges(struct json_object *bridges)
{
    struct json_object *list = json_object_new_array();

    for (size_t i = 0; i < list_length(bridges); i++) {
        if (carrier_below(CARRIER_SYSFS, text_at(bridges, i)) == CARRIER_UNWATCHED) {
            append_text(list, text_at(bridges, i));
        }
    }
    return list;
}

/* True if a socket is bound to corosync's port on an address other than 127.0.0.1. */
static bool is_corosync_port_bound(const char *proc_net_udp_path)
{
    char line[512], address[64];
    AUTO_FCLOSE FILE *f = fopen(proc_net_udp_path, "re");
    unsigned port;
    bool used = false;

    while (f != NULL && !used && fgets(line, sizeof line, f) != NULL) {
        used = sscanf(line, " %*u: %63[0-9A-F]:%x", address, &port) == 2 && port == COROSYNC_PORT &&
               strcmp(address, LOOPBACK) != 0;
    }
    return used;
}

/* ---- firewalls ---- */

static const char *text_or_empty(struct json_object *o, const char *key)
{
    const char *s = get_text(o, key);

    return s != NULL ? s : "";
}

static bool belongs_to_nftables_table(struct json_object *chain_or_rule, struct json_object *table)
{
    return chain_or_rule != NULL &&
           strcmp(text_or_empty(chain_or_rule, "table"), text_or_empty(table, "name")) == 0 &&
           strcmp(text_or_empty(chain_or_rule, "family"), text_or_empty(table, "family")) == 0;
}

/* True for a chain that filters forwarded traffic, like those of libvirt and Docker. Such a chain blocks
 * nothing that is addressed to this host. */
static bool is_forwarding_chain(const char *chain)
{
    static const char *const chains[] = {"forward", "LIBVIRT_", "DOCKER"};

    for (size_t i = 0; i < sizeof chains / sizeof *chains; i++) {
        if (strncasecmp(chain, chains[i], strlen(chains[i])) == 0) {
            return true;
        }
    }
    return false;
}

static bool rule_blocks_traffic(struct json_object *rule)
{
    struct json_object *all =
        is_forwarding_chain(text_or_empty(rule, "chain")) ? NULL : get_json(rule, "expr");

    for (size_t i = 0; i < list_length(all); i++) {
        struct json_object *e = json_object_array_get_idx(all, i);

        /* nft shows the targets of iptables as "xt". */
        if (json_object_object_get_ex(e, "drop", NULL) || json_object_object_get_ex(e, "reject", NULL) ||
            strcmp(text_or_empty(get_json(e, "xt"), "name"), "REJECT") == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the firewall that created this nftables table, or NULL if the table blocks no incoming traffic. */
static const char *firewall_owning_nftables_table(struct json_object *ruleset, struct json_object *table)
{
    bool input = false, refused = false, ufw = false, old = false;

    for (size_t i = 0; i < json_object_array_length(ruleset); i++) {
        struct json_object *o = json_object_array_get_idx(ruleset, i), *chain = get_json(o, "chain");

        if (belongs_to_nftables_table(chain, table)) {
            bool here = strcmp(text_or_empty(chain, "hook"), "input") == 0;

            input = input || here;
            refused = refused || (here && strcmp(text_or_empty(chain, "policy"), "drop") == 0);
            ufw = ufw || strncmp(text_or_empty(chain, "name"), "ufw-", 4) == 0 ||
                  strncmp(text_or_empty(chain, "name"), "ufw6-", 5) == 0;
            old = old || strcmp(text_or_empty(chain, "name"), "INPUT") == 0;
        }
        refused = refused || (belongs_to_nftables_table(get_json(o, "rule"), table) &&
                              rule_blocks_traffic(get_json(o, "rule")));
    }
    return !input || !refused                                       ? NULL
           : strcmp(text_or_empty(table, "name"), "firewalld") == 0 ? "firewalld"
           : ufw                                                    ? "ufw"
           : old                                                    ? "iptables"
                                                                    : "nftables";
}

static void append_unique(struct json_object *list, const char *name)
{
    for (size_t i = 0; i < json_object_array_length(list); i++) {
        if (strcmp(text_at(list, i), name) == 0) {
            return;
        }
    }
    append_text(list, name);
}

/* Adds "ufw" or "iptables" to `firewall_names` if the rules that `iptables_save_program` prints block
 * incoming traffic. */
static void add_firewall_if_iptables_blocks(struct json_object *firewall_names,
                                            const char *iptables_save_program)
{
    const char *const save[] = {iptables_save_program, "-t", "filter", NULL};
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    bool refused = false, ufw = false;
    char *rest = NULL;

    if (read_program_output(save, &out)) {
        for (char *line = strtok_r((char *)out.data, "\n", &rest); line != NULL;
             line = strtok_r(NULL, "\n", &rest)) {
            bool rule = strncmp(line, "-A ", 3) == 0 && !is_forwarding_chain(line + 3);

            refused = refused || strncmp(line, ":INPUT DROP", 11) == 0 ||
                      (rule && (strstr(line, "-j DROP") != NULL || strstr(line, "-j REJECT") != NULL));
            ufw = ufw || strncmp(line, ":ufw-", 5) == 0;
        }
    }
    if (refused) {
        append_unique(firewall_names, ufw ? "ufw" : "iptables");
    }
}

struct json_object *network_list_active_firewalls(void)
{
    static const char *const list[] = {"nft", "--json", "list", "ruleset", NULL};
    struct json_object *found = json_object_new_array(), *ruleset;
    AUTO_JSON struct json_object *answer = NULL;
    CLEANUP(buf_fini) struct buf out = BUF_INIT;
    char old[64];

    if (read_program_output(list, &out)) {
        answer = json_tokener_parse((const char *)out.data);
    } else {
        add_firewall_if_iptables_blocks(found, "iptables-save");
    }
    ruleset = get_json(answer, "nftables");
    for (size_t i = 0; i < list_length(ruleset); i++) {
        struct json_object *table = get_json(json_object_array_get_idx(ruleset, i), "table");
        const char *name = table != NULL ? firewall_owning_nftables_table(ruleset, table) : NULL;

        if (name != NULL) {
            append_unique(found, name);
        }
    }
    /* Query legacy iptables only if its tables exist, because the query would create them. */
    if (read_first_line_of_file("/proc/net/ip_tables_names", old, sizeof old)) {
        add_firewall_if_iptables_blocks(found, "iptables-legacy-save");
    }
    return found;
}

/* ---- the link statistics of corosync ---- */

struct maps {
    cmap_handle_t settings, stats;
};

static const char *format_cmap_key(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Formats a cmap key. The result is valid until the next call. */
static const char *format_cmap_key(const char *fmt, ...)
{
    static char name[CMAP_KEYNAME_MAXLEN + 1];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(name, sizeof name, fmt, ap);
    va_end(ap);
    return name;
}

/* True if the node is in corosync's membership. This stands in for the link status, which is not available
 * if corosync uses plain UDP instead of knet. */
static bool is_corosync_member(cmap_handle_t h, uint32_t node_id)
{
    AUTO_FREE char *status = NULL;

    return cmap_get_string(h, format_cmap_key("runtime.members.%u.status", node_id), &status) == CS_OK &&
           strcmp(status, "joined") == 0;
}

static void put_link_stat(struct json_object *o, const struct maps *m, uint32_t node_id, unsigned link,
                          const char *json_key, const char *knet_stat_name)
{
    uint32_t n;

    if (cmap_get_uint32(m->stats,
                        format_cmap_key("stats.knet.node%u.link%u.%s", node_id, link, knet_stat_name),
                        &n) == CS_OK) {
        put_int(o, json_key, n);
    }
}

static struct json_object *describe_corosync_link(const struct maps *m, uint32_t node_id, unsigned link,
                                                  const char *address)
{
    struct json_object *o = json_object_new_object();
    uint8_t connected;

    put_int(o, "link", link);
    put_text(o, "address", address);
    if (cmap_get_uint8(m->stats, format_cmap_key("stats.knet.node%u.link%u.connected", node_id, link),
                       &connected) == CS_OK) {
        put_bool(o, "connected", connected != 0);
    } else {
        put_bool(o, "connected", is_corosync_member(m->settings, node_id));
    }
    put_link_stat(o, m, node_id, link, "latency_us", "latency_ave");
    put_link_stat(o, m, node_id, link, "worst_us", "latency_max");
    put_link_stat(o, m, node_id, link, "mtu", "mtu");
    put_link_stat(o, m, node_id, link, "downs", "down_count");
    return o;
}

/* Adds all links of the node at index `nodelist_index` in corosync's node list. */
static void append_corosync_links_of_node(struct json_object *list, const struct maps *m,
                                          unsigned nodelist_index, uint32_t node_id, bool is_this_host)
{
    AUTO_FREE char *name = NULL;

    (void)cmap_get_string(m->settings, format_cmap_key("nodelist.node.%u.name", nodelist_index), &name);
    for (unsigned link = 0; link < COROSYNC_LINKS; link++) {
        AUTO_FREE char *address = NULL;
        struct json_object *o;

        if (cmap_get_string(m->settings,
                            format_cmap_key("nodelist.node.%u.ring%u_addr", nodelist_index, link),
                            &address) != CS_OK) {
            continue;
        }
        o = describe_corosync_link(m, node_id, link, address);
        put_text(o, "node", name != NULL ? name : address);
        put_bool(o, "here", is_this_host);
        append_json(list, o);
    }
}

/* Returns corosync's links as [{"node", "here", "link", "address", "connected", "latency_us"…}…]. "here"
 * marks this host's own addresses. The list is empty if corosync is not running. Changes nothing. */
static struct json_object *list_corosync_links(void)
{
    struct json_object *list = json_object_new_array();
    struct maps m;
    uint32_t here = COROSYNC_NODES, id;

    if (cmap_initialize(&m.settings) != CS_OK) {
        return list;
    }
    if (cmap_initialize_map(&m.stats, CMAP_MAP_STATS) == CS_OK) {
        (void)cmap_get_uint32(m.settings, "nodelist.local_node_pos", &here);
        for (unsigned i = 0; i < COROSYNC_NODES; i++) {
            if (cmap_get_uint32(m.settings, format_cmap_key("nodelist.node.%u.nodeid", i), &id) == CS_OK) {
                append_corosync_links_of_node(list, &m, i, id, i == here);
            }
        }
        (void)cmap_finalize(m.stats);
    }
    (void)cmap_finalize(m.settings);
    return list;
}

/* ---- the inspection topic `network` ---- */

void inspect_network(struct json_object *request, struct json_object *facts)
{
    struct json_object *addresses = json_object_new_array();
    bool corosync = is_corosync_port_bound("/proc/net/udp") || is_corosync_port_bound("/proc/net/udp6");
    struct ifaddrs *all = NULL;

    (void)request;
    for (struct ifaddrs *i = getifaddrs(&all) == 0 ? all : NULL; i != NULL; i = i->ifa_next) {
        append_interface_address(addresses, i);
    }
    freeifaddrs(all);
    put_json(facts, "addresses", addresses);
    put_json(facts, "bridges", list_bridges());
    put_json(facts, "unwatched_bridges", list_unwatched_bridges(get_json(facts, "bridges")));
    put_json(facts, "stp_delays", list_stp_delays(get_json(facts, "bridges")));
    put_bool(facts, "corosync", corosync);
    put_json(facts, "firewalls", network_list_active_firewalls());
    /* Ignore a corosync that listens only on 127.0.0.1, as with Debian's sample configuration. */
    put_json(facts, "links", corosync ? list_corosync_links() : json_object_new_array());
}
