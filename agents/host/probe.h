/*
 * probe.h - what this host reaches of the others: parts of the program `host`'s action `probe`.
 *
 * Every host runs it at the same time. Each listens on the ports that a cluster needs, where nobody listens
 * yet, and tries the others'. Each try is a thread of its own that writes into its path alone and ends by the
 * deadline.
 */
#ifndef CLUSTERD_AGENTS_HOST_PROBE_H
#define CLUSTERD_AGENTS_HOST_PROBE_H

#include <json-c/json.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#define PROBE_PEERS     63
#define PROBE_ADDRESSES 8 /* of one host */

/*
 * corosync's first link; libvirt over TLS; the last of the range for migrations. libvirt gives the range's
 * ports away from its beginning, so this one is in nobody's way.
 */
enum probe_port { PORT_COROSYNC, PORT_LIBVIRT, PORT_MIGRATION, PROBE_PORTS };

union address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

/* Of the text of an IP address, without a port; false: it is none. */
bool address_parse(const char *text, union address *out);
socklen_t address_size(const union address *a);
union address address_with_port(const union address *a, enum probe_port port);
bool address_same_host(const union address *a, const union address *b);

struct pings {
    unsigned sent, received;
    int64_t median_us, worst_us;       /* of those received */
    unsigned full_sent, full_received; /* as long as the interface allows, and not to be fragmented */
    int error;                         /* errno, where none could be sent */
};

struct path {
    const char *peer, *text; /* its name, and one of its addresses; borrowed */
    union address to;
    bool corosync;      /* it runs there: its port is left alone */
    char interface[16]; /* by which this host goes there */
    int mtu;
    struct pings pings;
    const char *port[PROBE_PORTS]; /* "open", "refused", "silent", "unreachable"; NULL: not tried */
    int control;                   /* the connection to PORT_MIGRATION, open until this host has finished */
    int64_t offset_us, delay_us;   /* its clock less this one's, by the fastest answer; delay 0: unknown */
};

struct probe {
    uint64_t id; /* of this probing; datagrams with another one are not ours */
    int64_t until_ms;
    struct path *path; /* owned */
    unsigned paths;
    _Atomic bool ended; /* this host has finished */
};

/* Question and answer. */
struct probe_note {
    uint64_t id;
    int64_t clock_us; /* of the one who answers */
};

/* Fills interface and mtu. */
void path_find_way(struct path *path);

int64_t probe_now_ms(void);
int64_t probe_clock_us(void); /* the time of day */

/* Echo requests: they need no program at the other end, and disturb none. */
void probe_ping(const struct probe *p, struct path *path);
/* Tries a port until it is open or the time is over. */
void probe_udp(const struct probe *p, struct path *path);
void probe_tcp(const struct probe *p, struct path *path, enum probe_port port);

/*
 * Listens on the addresses of this host, and answers until p->ended is true and all peers have ended, too, or
 * the time is over. addresses: an array, or NULL. corosync: it runs here, and has its port itself.
 */
struct listener;

/* What the peers' names are here. The look-up goes on by itself; names_found() waits for it until then, and
 * returns [{"host", "name", "addresses" or "error"}…], owned by the caller. */
struct names;

#endif
