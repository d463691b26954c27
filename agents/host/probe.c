/*
 * probe.c - the action `probe`: tests the network to the other hosts, while they run the same tests.
 *
 * The request is {"id": N, "seconds": 6, "self": {"name", "addresses", "corosync"}, "peers": [{"name",
 * "names", "addresses", "corosync"}…]}. "corosync" means that corosync is running on these addresses, so
 * its port is not tested. "names" lists the host names to resolve.
 */
#include "host/probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glib.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/rc.h"
#include "host/host.h"

#define SECONDS     6
#define SECONDS_MAX 30
#define STACK_SIZE  (256L * 1024)
#define TRIES       (PROBE_PORTS + 1) /* tests per peer address: one for the pings, and one for each port */

static const char *const port_name[PROBE_PORTS] = {"corosync", "libvirt", "migration", "console"};

/* ---- name resolution ---- */

#define NAMES_MAX (PROBE_PEERS * 2)
#define ADDRESS   64

/* The asynchronous lookups of the peers' host names. Must be in static storage, because an unfinished
 * lookup might still write to it. */
struct names {
    struct gaicb ask[NAMES_MAX], *list[NAMES_MAX];
    const char *host[NAMES_MAX]; /* the peer that each lookup is for; borrowed */
    int n;
};

static struct names *start_name_lookups(struct json_object *peers)
{
    static const struct addrinfo how = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    static struct names names_of_peers;
    struct names *all = &names_of_peers;

    for (size_t i = 0; peers != NULL && i < json_object_array_length(peers); i++) {
        struct json_object *peer = json_object_array_get_idx(peers, i), *names = get_json(peer, "names");

        for (size_t k = 0; k < list_length(names) && all->n < NAMES_MAX; k++) {
            all->host[all->n] = get_text(peer, "name");
            all->ask[all->n] = (struct gaicb){.ar_name = text_at(names, k), .ar_request = &how};
            all->list[all->n] = &all->ask[all->n];
            all->n++;
        }
    }
    if (all->n > 0 && getaddrinfo_a(GAI_NOWAIT, all->list, all->n, NULL) != 0) {
        all->n = 0;
    }
    return all;
}

static struct json_object *format_addresses(const struct addrinfo *a)
{
    struct json_object *list = json_object_new_array();
    char text[ADDRESS];

    for (; a != NULL; a = a->ai_next) {
        if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0) {
            append_text(list, text);
        }
    }
    return list;
}

static struct json_object *collect_name_lookups(struct names *all, int64_t until_ms)
{
    struct json_object *list = json_object_new_array();

    for (int i = 0; i < all->n; i++) {
        struct json_object *o = json_object_new_object();
        const struct gaicb *one = all->list[i];
        int64_t left;

        while (gai_error(all->list[i]) == EAI_INPROGRESS && (left = until_ms - monotonic_ms()) > 0) {
            struct timespec t = {.tv_sec = left / 1000, .tv_nsec = left % 1000 * 1000000};

            (void)gai_suspend(&one, 1, &t);
        }
        put_text(o, "host", all->host[i]);
        put_text(o, "name", all->ask[i].ar_name);
        switch (gai_error(all->list[i])) {
        case 0:
            put_json(o, "addresses", format_addresses(all->ask[i].ar_result));
            freeaddrinfo(all->ask[i].ar_result);
            break;
        case EAI_INPROGRESS:
            put_text(o, "error", "the DNS server is not responding");
            break;
        default:
            put_text(o, "error", gai_strerror(gai_error(all->list[i])));
        }
        append_json(list, o);
    }
    return list;
}

/* ---- the listener, which answers the other hosts ---- */

#define OWN              64 /* maximum local addresses; the peers choose which to test */
#define LISTEN_SOCKETS   (OWN * PROBE_PORTS)
#define PEER_CONNECTIONS (PROBE_PEERS * PROBE_ADDRESSES)
#define BACKLOG          64
#define TURN_MS          100 /* how often the listener checks whether our own tests are done */

/* The server that answers the peers' tests. fd[] holds `doors` listening sockets, followed by `guests`
 * accepted connections. A peer keeps such a connection open until its own tests are done. */
struct listener {
    const struct probe *p;
    struct pollfd fd[LISTEN_SOCKETS + PEER_CONNECTIONS];
    enum probe_port port[LISTEN_SOCKETS];
    union address from[PEER_CONNECTIONS];
    unsigned doors, guests;
    bool *left; /* owned; for each tested address, true if that peer has finished its tests */
};

static void open_listen_socket(struct listener *l, const union address *own, enum probe_port port)
{
    union address at = address_with_port(own, port);
    bool udp = port == PORT_COROSYNC;
    int fd = socket(at.any.sa_family, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int yes = 1;

    if (fd < 0) {
        return;
    }
    if (!udp) { /* allow an earlier probe's lingering connections; a live listener still fails bind() */
        (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    }
    if (bind(fd, &at.any, address_size(&at)) != 0 || (!udp && listen(fd, BACKLOG) != 0)) {
        (void)close(fd); /* another program, such as libvirt, has the port and answers the test */
        return;
    }
    l->port[l->doors] = port;
    l->fd[l->doors++] = (struct pollfd){.fd = fd, .events = POLLIN};
}

static struct listener *listener_open(const struct probe *p, struct json_object *own_addresses,
                                      bool corosync_is_running)
{
    struct listener *l = calloc(1, sizeof *l);
    union address own;

    if (l == NULL) {
        return NULL;
    }
    l->p = p;
    l->left = calloc(p->paths + 1, sizeof *l->left);
    for (size_t i = 0; own_addresses != NULL && i < json_object_array_length(own_addresses) && i < OWN; i++) {
        if (!address_parse(text_at(own_addresses, i), &own)) {
            continue;
        }
        for (enum probe_port port = 0; port < PROBE_PORTS; port++) {
            if (port != PORT_COROSYNC || !corosync_is_running) {
                open_listen_socket(l, &own, port);
            }
        }
    }
    return l;
}

static void answer_datagram(const struct listener *l, int fd)
{
    union address from;
    socklen_t size = sizeof from;
    struct probe_message n;

    if (recvfrom(fd, &n, sizeof n, 0, &from.any, &size) == sizeof n && n.id == l->p->id) {
        n.clock_us = g_get_real_time();
        (void)sendto(fd, &n, sizeof n, 0, &from.any, size);
    }
}

static void accept_peer(struct listener *l, int listen_fd, enum probe_port port)
{
    struct probe_message n = {.id = l->p->id};
    union address from;
    socklen_t size = sizeof from;
    int fd = accept4(listen_fd, &from.any, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);

    if (fd < 0) {
        return;
    }
    n.clock_us = g_get_real_time();
    if (port == PORT_MIGRATION && l->guests < PEER_CONNECTIONS &&
        send(fd, &n, sizeof n, MSG_NOSIGNAL) == sizeof n) {
        l->from[l->guests] = from;
        l->fd[l->doors + l->guests++] = (struct pollfd){.fd = fd, .events = POLLIN};
    } else {
        (void)close(fd);
    }
}

/* Closes the connection that a peer kept open during its tests. That peer has finished, so all its
 * addresses are marked as done. */
static void mark_peer_finished(struct listener *l, unsigned connection_index)
{
    const struct probe *p = l->p;

    (void)close(l->fd[l->doors + connection_index].fd);
    l->fd[l->doors + connection_index].fd = -1;
    for (unsigned i = 0; i < p->paths; i++) {
        for (unsigned k = 0; address_same_host(&p->path[i].to, &l->from[connection_index]) && k < p->paths;
             k++) {
            l->left[k] = l->left[k] || p->path[k].peer == p->path[i].peer;
        }
    }
}

static bool all_peers_finished(const struct listener *l)
{
    for (unsigned i = 0; i < l->p->paths; i++) {
        if (!l->left[i]) {
            return false;
        }
    }
    return true;
}

static void serve_peer_probes(struct listener *l)
{
    while (monotonic_ms() < l->p->until_ms && !(l->p->ended && all_peers_finished(l))) {
        unsigned doors = l->doors, guests = l->guests;

        if (poll(l->fd, doors + guests, TURN_MS) <= 0) {
            continue;
        }
        for (unsigned i = 0; i < guests; i++) {
            if (l->fd[doors + i].fd >= 0 && l->fd[doors + i].revents != 0) {
                mark_peer_finished(l, i);
            }
        }
        for (unsigned i = 0; i < doors; i++) {
            if (l->fd[i].revents != 0 && l->port[i] == PORT_COROSYNC) {
                answer_datagram(l, l->fd[i].fd);
            } else if (l->fd[i].revents != 0) {
                accept_peer(l, l->fd[i].fd, l->port[i]);
            }
        }
    }
}

static void listener_close(struct listener *l)
{
    for (unsigned i = 0; l != NULL && i < l->doors + l->guests; i++) {
        if (l->fd[i].fd >= 0) {
            (void)close(l->fd[i].fd);
        }
    }
    if (l != NULL) {
        free(l->left);
    }
    free(l);
}

/* ---- the action ---- */

/* One test, of the pings or of one port, against one address of a peer. */
struct path_test {
    const struct probe *p;
    struct path *path;
    unsigned what; /* an enum probe_port to test, or PROBE_PORTS for the pings */
    pthread_t thread;
    bool runs;
};

static void *run_network_path_test(void *data)
{
    struct path_test *t = data;

    if (t->what == PROBE_PORTS) {
        probe_path_with_pings(t->p, t->path);
    } else if (t->what == PORT_COROSYNC) {
        probe_corosync_udp_port(t->p, t->path);
    } else {
        probe_tcp_port(t->p, t->path, t->what);
    }
    return NULL;
}

static void *listener_thread_main(void *data)
{
    serve_peer_probes(data);
    return NULL;
}

static bool start_thread(pthread_t *thread, void *(*run)(void *), void *data)
{
    pthread_attr_t a;
    bool ok = pthread_attr_init(&a) == 0;

    ok = ok && pthread_attr_setstacksize(&a, STACK_SIZE) == 0 && pthread_create(thread, &a, run, data) == 0;
    (void)pthread_attr_destroy(&a);
    return ok;
}

/* Runs all tests in parallel. Afterwards closes the connections in path.control, which tells the peers
 * that this host has finished. */
static void run_all_network_path_tests(struct probe *p)
{
    unsigned n = p->paths * TRIES;
    struct path_test *t = calloc(n + 1, sizeof *t);

    for (unsigned i = 0; t != NULL && i < n; i++) {
        t[i] = (struct path_test){.p = p, .path = &p->path[i / TRIES], .what = i % TRIES};
        t[i].runs = (t[i].what != PORT_COROSYNC || !t[i].path->corosync) &&
                    start_thread(&t[i].thread, run_network_path_test, &t[i]);
    }
    for (unsigned i = 0; t != NULL && i < n; i++) {
        if (t[i].runs) {
            (void)pthread_join(t[i].thread, NULL);
        }
    }
    free(t);
    for (unsigned i = 0; i < p->paths; i++) {
        if (p->path[i].control >= 0) {
            (void)close(p->path[i].control);
        }
    }
    p->ended = true;
}

static size_t capped_json_array_length(struct json_object *list, size_t max)
{
    size_t n = list != NULL ? json_object_array_length(list) : 0;

    return n < max ? n : max;
}

/* Creates a struct path, which holds the test results, for each address of each peer. */
static int prepare_test_of_each_peer_address(struct probe *p, struct json_object *peers, struct err *err)
{
    p->path = calloc(capped_json_array_length(peers, PROBE_PEERS) * PROBE_ADDRESSES + 1, sizeof *p->path);
    if (p->path == NULL) {
        return err_set(err, RC_NO_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < capped_json_array_length(peers, PROBE_PEERS); i++) {
        struct json_object *peer = json_object_array_get_idx(peers, i);
        struct json_object *addresses = get_typed(peer, "addresses", json_type_array);

        for (size_t k = 0; k < capped_json_array_length(addresses, PROBE_ADDRESSES); k++) {
            struct path *path = &p->path[p->paths];

            *path = (struct path){.peer = json_object_get_string(get_typed(peer, "name", json_type_string)),
                                  .text = text_at(addresses, k),
                                  .corosync =
                                      json_object_get_boolean(get_typed(peer, "corosync", json_type_boolean)),
                                  .control = -1};
            if (path->peer == NULL || !address_parse(path->text, &path->to)) {
                return err_set(
                    err, RC_BAD_INPUT,
                    "invalid network test request: each host to test needs a name and valid IP addresses");
            }
            path_find_interface(path);
            p->paths++;
        }
    }
    return RC_OK;
}

static struct json_object *describe_path_test_results(const struct path *path)
{
    struct json_object *o = json_object_new_object(), *ports = json_object_new_object();
    const struct pings *g = &path->pings;

    put_text(o, "name", path->peer);
    put_text(o, "address", path->text);
    put_text(o, "interface", path->interface);
    put_int(o, "mtu", path->mtu);
    put_int(o, "sent", g->sent);
    put_int(o, "received", g->received);
    put_int(o, "median_us", g->median_us);
    put_int(o, "worst_us", g->worst_us);
    put_int(o, "full_sent", g->full_sent);
    put_int(o, "full_received", g->full_received);
    put_text(o, "error", g->error != 0 ? strerror(g->error) : NULL);
    for (unsigned i = 0; i < PROBE_PORTS; i++) {
        put_text(ports, port_name[i], path->port[i]);
    }
    put_json(o, "ports", ports);
    if (path->delay_us > 0) {
        put_int(o, "clock_ahead_us", path->offset_us);
        put_int(o, "clock_error_us", path->delay_us / 2);
    }
    return o;
}

/* Raises the open file limit, because many hosts need hundreds of simultaneous connections. */
static void raise_file_limit(void)
{
    struct rlimit l;

    if (getrlimit(RLIMIT_NOFILE, &l) == 0) {
        l.rlim_cur = l.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &l);
    }
}

int probe_network_to_peers(struct json_object *request, struct json_object *result, struct err *err)
{
    struct json_object *self = get_typed(request, "self", json_type_object), *found = json_object_new_array();
    struct json_object *peers = get_typed(request, "peers", json_type_array);
    int64_t seconds = json_object_get_int64(get_typed(request, "seconds", json_type_int));
    struct probe p = {.id = (uint64_t)json_object_get_int64(get_typed(request, "id", json_type_int))};
    struct names *names = start_name_lookups(peers);
    struct listener *l = NULL;
    pthread_t thread;
    bool listens;
    int rc;

    raise_file_limit();
    seconds = seconds < 1 ? SECONDS : seconds > SECONDS_MAX ? SECONDS_MAX : seconds;
    p.until_ms = monotonic_ms() + seconds * 1000;
    rc = prepare_test_of_each_peer_address(&p, peers, err);
    if (rc == RC_OK) {
        l = listener_open(&p, get_typed(self, "addresses", json_type_array),
                          json_object_get_boolean(get_typed(self, "corosync", json_type_boolean)));
        listens = l != NULL && start_thread(&thread, listener_thread_main, l);
        run_all_network_path_tests(&p);
        if (listens) {
            (void)pthread_join(thread, NULL);
        }
        for (unsigned i = 0; i < p.paths; i++) {
            append_json(found, describe_path_test_results(&p.path[i]));
        }
    }
    listener_close(l);
    put_json(result, "peers", found);
    put_json(result, "names", collect_name_lookups(names, p.until_ms));
    free(p.path);
    return rc;
}
