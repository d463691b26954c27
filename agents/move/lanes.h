/* lanes.h - the migration networks, which are tried in turn until one works. */
#ifndef CLUSTERD_AGENTS_LANES_H
#define CLUSTERD_AGENTS_LANES_H

#include <libvirt/libvirt.h>

#include "move/channel.h"

#define LANES_MAX 33 /* the maximum number of migration networks, plus one for corosync's network */

struct lane {
    /* The network's name, or "" for the route that is used to reach libvirt. */
    char name[64];
    char address[46];  /* the other node's address on this network; for that route, it may be "" */
    unsigned long mib; /* bandwidth limit in MiB/s; 0: unlimited */
};

struct lanes {
    struct lane lane[LANES_MAX]; /* in order of preference */
    unsigned n, at;              /* the number of networks, and the index of the network in use */
    char assigned[64];           /* the name of the network that clusterd chose, the first in its list */
    unsigned changes;            /* number of lanes_replace_network_list() calls */
    char passed[300];            /* why earlier networks were skipped or failed, or "" */
};

/* Parses a list of networks, "NAME=ADDRESS/MIB NAME=ADDRESS/MIB", where MIB is the bandwidth limit in
 * MiB/s. The route used to reach libvirt is always appended as the last entry. */
void lanes_parse_network_list(struct lanes *l, const char *text);
/* Probes the networks, and reorders them so that those on which the other node answers promptly come
 * first. */
void lanes_put_reachable_networks_first(struct lanes *l);
const struct lane *lanes_current_network(const struct lanes *l);
/* Builds the URI to which QEMU sends the VM's memory on the current network. Returns false if the current
 * entry is not a migration network but the route used to reach libvirt. */
bool lanes_format_current_network_uri(const struct lanes *l, char *out, size_t size);
/* Adds VIR_MIGRATE_PARAM_TLS_DESTINATION to a migration's parameters if it uses TLS on a migration
 * network. Otherwise QEMU would check the peer's certificate against that network's address, which the
 * certificate might lack; it does contain the address used to reach libvirt. Returns 0 or -1. */
int lanes_add_tls_destination(const struct lanes *l, const struct route *route, virTypedParameterPtr *params,
                              int *n_params, int *max_params);
bool lanes_have_untried_network(const struct lanes *l); /* true if untried networks remain */
/* Records why the current network failed, and advances to the next one. Returns false if none is left. */
bool lanes_switch_to_next_network(struct lanes *l, const char *why);
/* Sets the address of the last entry to the host in `uri`. For a host name, takes the first of the node's
 * comma-separated corosync addresses instead. */
void lanes_set_route_address(struct lanes *l, const char *uri, const char *node_addresses);

enum lane_fault { LANE_WORKS, LANE_UNREACHABLE, LANE_DROPS_LARGE_PACKETS };
#define LANE_FAULT_SIZE 160
/* Tests the current network, for up to 3 s. Describes a fault in `out`, as in "drops packets of 9000 bytes…".
 * Migrations can work despite LANE_DROPS_LARGE_PACKETS, so use it only to explain one that does not. */
enum lane_fault lanes_find_fault(const struct lanes *l, char out[LANE_FAULT_SIZE]);
/* Writes "network 'NAME' WHY" about the current network. */
void lanes_describe_current_network(const struct lanes *l, const char *why, char *out, size_t size);
/* Leaves only the route that is used to reach libvirt, and records why. */
void lanes_skip_migration_networks(struct lanes *l, const char *why);
/* Replaces the networks with a new list from clusterd. */
void lanes_replace_network_list(struct lanes *l, const struct lanes *new_list);
/* Prints the network that was used and why others were skipped, unless the first choice was used. */
void lanes_print_used_network(const struct lanes *l);

#endif
