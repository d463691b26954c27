/*
 * probe.h - the parts of the action `probe`, which tests the network from this host to the others.
 *
 * All hosts run the action simultaneously. Each listens on those cluster ports that are not yet in use,
 * and connects to the ports of the other hosts. Each test runs in its own thread, writes only to its
 * struct path, and finishes by the deadline.
 */
#ifndef CLUSTERD_AGENTS_HOST_PROBE_H
#define CLUSTERD_AGENTS_HOST_PROBE_H

#include <json-c/json.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/socket.h>

#define PROBE_PEERS     63
#define PROBE_ADDRESSES 8 /* per host */

/*
 * The tested ports: corosync's first link, libvirt's TLS port, the last port of the migration range, and
 * the console relay.
 * libvirt allocates migration ports from the low end of that range, so the test does not disturb a
 * migration.
 */
enum probe_port { PORT_COROSYNC, PORT_LIBVIRT, PORT_MIGRATION, PORT_CONSOLE, PROBE_PORTS };

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Parses an IP address without a port. Returns false if the text is not one. */
bool address_parse(const char *text, union address *out);
socklen_t address_size(const union address *a);
union address address_with_port(const union address *a, enum probe_port port);
bool address_same_host(const union address *a, const union address *b);

struct pings {
    unsigned sent, received;
    int64_t median_us, worst_us; /* round-trip times of the replies received */
    /* Counts of the MTU-sized pings, which must not be fragmented. */
    unsigned full_sent, full_received;
    int error; /* errno if a ping could not be sent */
};

struct path {
    const char *peer, *text; /* the peer's name and one of its addresses; borrowed */
    union address to;
    bool corosync;      /* corosync runs on the peer, so its port is not tested */
    char interface[16]; /* the local interface that routes to the peer */
    int mtu;
    struct pings pings;
    /* The result for each port: "open", "refused", "silent" or "unreachable". NULL if the port was not
     * tested. */
    const char *port[PROBE_PORTS];
    /* A connection to the peer's PORT_MIGRATION, or -1. Closing it signals to the peer that this host has
     * finished. */
    int control;
    /* offset_us is how far the peer's clock is ahead of ours. delay_us is the shortest round-trip time, or
     * 0 if nothing was measured. */
    int64_t offset_us, delay_us;
};

struct probe {
    uint64_t id; /* identifies this run; datagrams with another ID are ignored */
    int64_t until_ms;
    struct path *path; /* owned */
    unsigned paths;
    _Atomic bool ended; /* this host has finished its own tests */
};

/* The payload of a test request and of its reply. */
struct probe_message {
    uint64_t id;
    int64_t clock_us; /* the replying host's clock */
};

/* Sets path->interface and path->mtu. */
void path_find_interface(struct path *path);

/* Sends ICMP echo requests, which need no listener on the peer and disturb no service. */
void probe_path_with_pings(const struct probe *p, struct path *path);
/* Tests a port repeatedly until it is open or the deadline has passed. */
void probe_corosync_udp_port(const struct probe *p, struct path *path);
void probe_tcp_port(const struct probe *p, struct path *path, enum probe_port port);

/*
 * Listens on this host's addresses and answers the peers' tests. Stops when this host and all peers have
 * finished, or at the deadline. Leaves corosync's port alone if corosync is running here.
 */
struct listener;

/* Asynchronous lookups of the peers' names. collect_name_lookups() waits for them until a deadline, and
 * returns
 * [{"host", "name", "addresses" or "error"}…], owned by the caller. */
struct names;

#endif
