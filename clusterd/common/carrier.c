#include "common/carrier.h"

#include <dirent.h>
#include <glib.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"

#define LOWER     "lower_"
#define DEPTH_MAX 8 /* the kernel's limit for stacked devices */

/* What a device's carrier says about the cable. Of several devices, only those with the best evidence count,
 * so that a container's port cannot hide the loss of a physical one. */
enum evidence {
    EVIDENCE_NONE,    /* a guest's port, or a tunnel that is bound to no device */
    EVIDENCE_VIRTUAL, /* such as the veth of a host that is itself a container */
    EVIDENCE_PHYSICAL
};

struct path_state {
    enum evidence evidence;
    bool up;
};

static bool has_attribute(const char *sysfs, const char *device, const char *attribute)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s/%s", sysfs, device, attribute);
    return access(path, F_OK) == 0;
}

/* Returns the attribute's text, which the caller frees, or NULL. */
static char *read_attribute(const char *sysfs, const char *device, const char *attribute)
{
    g_autofree char *path = g_build_filename(sysfs, device, attribute, NULL);
    char *text = NULL;

    (void)g_file_get_contents(path, &text, NULL, NULL);
    return text;
}

static bool attribute_begins_with(const char *sysfs, const char *device, const char *attribute,
                                  const char *prefix)
{
    g_autofree char *text = read_attribute(sysfs, device, attribute);

    return text != NULL && g_str_has_prefix(text, prefix);
}

static long read_number(const char *sysfs, const char *device, const char *attribute, long fallback)
{
    g_autofree char *text = read_attribute(sysfs, device, attribute);

    return text != NULL ? strtol(text, NULL, 10) : fallback;
}

static bool is_guest_port(const char *sysfs, const char *device)
{
    return g_str_has_prefix(device, "vnet") || g_str_has_prefix(device, "veth") ||
           has_attribute(sysfs, device, "tun_flags");
}

static bool is_tunnel(const char *sysfs, const char *device)
{
    return attribute_begins_with(sysfs, device, "uevent", "DEVTYPE=vxlan") ||
           attribute_begins_with(sysfs, device, "uevent", "DEVTYPE=geneve") ||
           attribute_begins_with(sysfs, device, "iflink", "0");
}

static DIR *open_device(const char *sysfs, const char *device, unsigned depth)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", sysfs, device);
    return depth < DEPTH_MAX ? opendir(path) : NULL;
}

/* Returns the name of the next device below the opened one, or NULL. */
static const char *next_lower_device(DIR *dir)
{
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        if (g_str_has_prefix(entry->d_name, LOWER)) {
            return entry->d_name + strlen(LOWER);
        }
    }
    return NULL;
}

static bool combine_lower_devices(const char *sysfs, const char *device, unsigned depth,
                                  struct path_state *best);

static struct path_state read_path_state(const char *sysfs, const char *device, unsigned depth)
{
    struct path_state state = {EVIDENCE_NONE, true};

    if (has_attribute(sysfs, device, "device")) {
        state.evidence = EVIDENCE_PHYSICAL;
    } else if (!combine_lower_devices(sysfs, device, depth, &state) && !is_guest_port(sysfs, device) &&
               !is_tunnel(sysfs, device)) {
        state = (struct path_state){EVIDENCE_VIRTUAL, true};
    }
    state.up = state.up && attribute_begins_with(sysfs, device, "carrier", "1");
    return state;
}

/* Returns false if there is no device below this one. */
static bool combine_lower_devices(const char *sysfs, const char *device, unsigned depth,
                                  struct path_state *best)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);
    bool found = false;

    *best = (struct path_state){EVIDENCE_NONE, false};
    for (const char *name; (name = next_lower_device(dir)) != NULL;) {
        struct path_state lower = read_path_state(sysfs, name, depth + 1);

        found = true;
        if (lower.evidence > best->evidence || (lower.evidence == best->evidence && lower.up)) {
            *best = lower;
        }
    }
    return found;
}

enum carrier carrier_below(const char *sysfs, const char *interface)
{
    struct path_state state;

    (void)combine_lower_devices(sysfs, interface, 0, &state);
    if (state.evidence == EVIDENCE_NONE) {
        return CARRIER_UNWATCHED;
    }
    return state.up ? CARRIER_UP : CARRIER_DOWN;
}

static long read_speed(const char *sysfs, const char *device, unsigned depth)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);
    const char *lower = next_lower_device(dir);
    long fastest = -1;

    if (is_guest_port(sysfs, device)) {
        return -1;
    }
    /* A bond reports the sum of its active ports. */
    if (lower == NULL || has_attribute(sysfs, device, "device") || has_attribute(sysfs, device, "bonding")) {
        return read_number(sysfs, device, "speed", -1);
    }
    for (; lower != NULL; lower = next_lower_device(dir)) {
        long speed = read_speed(sysfs, lower, depth + 1);

        fastest = speed > fastest ? speed : fastest;
    }
    return fastest;
}

long carrier_speed(const char *sysfs, const char *interface)
{
    return read_speed(sysfs, interface, 0);
}

static long read_smallest_mtu(const char *sysfs, const char *device, unsigned depth)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);
    long smallest = read_number(sysfs, device, "mtu", 0);

    for (const char *lower; (lower = next_lower_device(dir)) != NULL;) {
        long mtu = is_guest_port(sysfs, lower) ? 0 : read_smallest_mtu(sysfs, lower, depth + 1);

        smallest = mtu > 0 && mtu < smallest ? mtu : smallest;
    }
    return smallest;
}

long carrier_mtu(const char *sysfs, const char *interface)
{
    return carrier_is_host_only_bridge(sysfs, interface) ? 0 : read_smallest_mtu(sysfs, interface, 0);
}

static long read_own_bond_delay(const char *sysfs, const char *bond)
{
    long arp_interval = read_number(sysfs, bond, "bonding/arp_interval", 0);
    long miimon = read_number(sysfs, bond, "bonding/miimon", 0);

    if (arp_interval > 0) { /* older kernels lack arp_missed_max, and allow two missed replies */
        return arp_interval * (read_number(sysfs, bond, "bonding/arp_missed_max", 2) + 1);
    }
    return miimon > 0 ? miimon + read_number(sysfs, bond, "bonding/downdelay", 0) : -1;
}

static long find_bond_delay(const char *sysfs, const char *device, unsigned depth)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);
    long slowest = has_attribute(sysfs, device, "bonding") ? read_own_bond_delay(sysfs, device) : 0;

    for (const char *lower; slowest >= 0 && (lower = next_lower_device(dir)) != NULL;) {
        long delay = find_bond_delay(sysfs, lower, depth + 1);

        slowest = delay < 0 || delay > slowest ? delay : slowest;
    }
    return slowest;
}

long carrier_bond_delay_ms(const char *sysfs, const char *interface)
{
    return find_bond_delay(sysfs, interface, 0);
}

static const char *find_lacp_rate(const char *sysfs, const char *device, unsigned depth)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);

    if (attribute_begins_with(sysfs, device, "bonding/mode", "802.3ad")) {
        return attribute_begins_with(sysfs, device, "bonding/lacp_rate", "fast") ? "fast" : "slow";
    }
    for (const char *lower; (lower = next_lower_device(dir)) != NULL;) {
        const char *rate = find_lacp_rate(sysfs, lower, depth + 1);

        if (rate != NULL) {
            return rate;
        }
    }
    return NULL;
}

const char *carrier_lacp_rate(const char *sysfs, const char *interface)
{
    return find_lacp_rate(sysfs, interface, 0);
}

long carrier_stp_delay_ms(const char *sysfs, const char *bridge)
{
    if (read_number(sysfs, bridge, "bridge/stp_state", 0) != 1 ||
        carrier_is_host_only_bridge(sysfs, bridge)) {
        return 0;
    }
    /* A port listens for one forward delay and learns for another. sysfs counts hundredths of a second. */
    return 2 * 10 * read_number(sysfs, bridge, "bridge/forward_delay", 0);
}

bool carrier_is_host_only_bridge(const char *sysfs, const char *interface)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, interface, 0);

    for (const char *port; (port = next_lower_device(dir)) != NULL;) {
        if (!is_guest_port(sysfs, port)) {
            return false;
        }
    }
    return has_attribute(sysfs, interface, "bridge");
}

/* A veth is linked to its peer. If that has the same index in another namespace, only the speed tells the
 * veth from a dummy device or an Open vSwitch port. */
static bool is_veth(const char *sysfs, const char *device)
{
    if (is_tunnel(sysfs, device) || has_attribute(sysfs, device, "tun_flags")) {
        return false;
    }
    return read_number(sysfs, device, "iflink", 0) != read_number(sysfs, device, "ifindex", 0) ||
           read_number(sysfs, device, "speed", 0) > 0;
}

/* A virtual function shares its cable. A veth is the cable of a container. */
static bool has_own_cable(const char *sysfs, const char *device)
{
    if (has_attribute(sysfs, device, "device")) {
        return !has_attribute(sysfs, device, "device/physfn");
    }
    return has_attribute(sysfs, device, "ifindex") && is_veth(sysfs, device);
}

static void collect_ports(const char *sysfs, const char *device, unsigned depth, struct carrier_ports *out)
{
    AUTO_CLOSEDIR DIR *dir = open_device(sysfs, device, depth);
    bool is_lowest = true;

    for (const char *lower; (lower = next_lower_device(dir)) != NULL;) {
        if (!is_guest_port(sysfs, lower)) {
            is_lowest = false;
            collect_ports(sysfs, lower, depth + 1, out);
        }
    }
    if (!is_lowest) {
        return;
    }
    out->complete = out->complete && out->n < CARRIER_PORTS_MAX && has_own_cable(sysfs, device);
    if (out->n < CARRIER_PORTS_MAX) {
        (void)snprintf(out->name[out->n++], IF_NAMESIZE, "%.*s", IF_NAMESIZE - 1, device);
        out->connected += attribute_begins_with(sysfs, device, "carrier", "1");
    }
}

struct carrier_ports carrier_list_ports(const char *sysfs, const char *interface)
{
    struct carrier_ports ports = {.complete = true};

    collect_ports(sysfs, interface, 0, &ports);
    return ports;
}
