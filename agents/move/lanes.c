#include "move/lanes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <glib.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/ocf.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/packet_path.h"

#define ANSWER_MS 2000
/* libvirt's TLS port, to probe a network; a refused connection counts as reachable. */
#define ANY_PORT 16514

/* Parses one network, "NAME=ADDRESS/MIB", where MIB is the bandwidth limit in MiB/s. */
static bool parse_migration_network(const char *text, size_t len, struct lane *out)
{
    char word[160], *address, *mib;

    (void)snprintf(word, sizeof word, "%.*s", (int)len, text);
    address = strchr(word, '=');
    mib = strchr(word, '/');
    if (len >= sizeof word || address == NULL || mib == NULL || mib < address) {
        return false;
    }
    *address++ = *mib++ = '\0';
    (void)snprintf(out->name, sizeof out->name, "%.63s", word);
    (void)snprintf(out->address, sizeof out->address, "%.45s", address);
    out->mib = strtoul(mib, NULL, 10);
    return out->name[0] != '\0' && out->address[0] != '\0';
}

void lanes_parse_network_list(struct lanes *l, const char *text)
{
    memset(l, 0, sizeof *l);
    for (text += strspn(text, " "); *text != '\0' && l->n < LANES_MAX - 1; text += strspn(text, " ")) {
        size_t len = strcspn(text, " ");

        l->n += parse_migration_network(text, len, &l->lane[l->n]);
        text += len;
    }
    l->lane[l->n++] = (struct lane){.mib = (unsigned long)ocf_int("migrate_bandwidth")};
    memcpy(l->assigned, l->lane[0].name, sizeof l->assigned);
}

void lanes_set_route_address(struct lanes *l, const char *uri, const char *node_addresses)
{
    g_autofree char *host = NULL, *first = g_strndup(node_addresses, strcspn(node_addresses, ","));
    const char *address;

    (void)g_uri_split(uri, G_URI_FLAGS_NONE, NULL, NULL, &host, NULL, NULL, NULL, NULL, NULL);
    address = host != NULL && g_hostname_is_ip_address(host) ? host : first;
    if (g_hostname_is_ip_address(address)) {
        (void)g_strlcpy(l->lane[l->n - 1].address, address, sizeof l->lane->address);
    }
}

/* ---- probing the networks ---- */

/* Starts a non-blocking connection to the node on this network. Returns the socket, or -1. */
static int start_network_probe(const struct lane *lane)
{
    bool six = strchr(lane->address, ':') != NULL;
    struct sockaddr_in6 in6 = {.sin6_family = AF_INET6, .sin6_port = htons(ANY_PORT)};
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(ANY_PORT)};
    int fd = socket(six ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd < 0 || inet_pton(six ? AF_INET6 : AF_INET, lane->address,
                            six ? (void *)&in6.sin6_addr : (void *)&in.sin_addr) != 1) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return -1;
    }
    /* An immediate error, such as a missing route, does not appear in SO_ERROR later. */
    if (connect(fd, six ? (struct sockaddr *)&in6 : (struct sockaddr *)&in, six ? sizeof in6 : sizeof in) !=
            0 &&
        errno != EINPROGRESS && errno != ECONNREFUSED) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool probe_socket_has_answered(int fd)
{
    socklen_t size = sizeof(int);
    int e = 0;

    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &e, &size) == 0 && (e == 0 || e == ECONNREFUSED);
}

/* Waits until the preferred network answers, all probes finish, or ANSWER_MS has passed. */
static void await_network_probes(const struct lanes *l, struct pollfd *probe_sockets, bool *reachable)
{
    long until = monotonic_ms() + ANSWER_MS;
    unsigned open = 0;

    for (unsigned i = 0; i + 1 < l->n; i++) {
        open += probe_sockets[i].fd >= 0;
    }
    for (long left = ANSWER_MS; open > 0 && !reachable[0] && left > 0; left = until - monotonic_ms()) {
        if (poll(probe_sockets, l->n - 1, (int)left) <= 0) {
            continue;
        }
        for (unsigned i = 0; i + 1 < l->n; i++) {
            if (probe_sockets[i].fd >= 0 && probe_sockets[i].revents != 0) {
                reachable[i] = probe_socket_has_answered(probe_sockets[i].fd);
                (void)close(probe_sockets[i].fd);
                probe_sockets[i].fd = -1;
                open--;
            }
        }
    }
}

static bool lane_is_reachable(const struct lane *lane)
{
    AUTO_CLOSE int fd = start_network_probe(lane);
    struct pollfd p = {.fd = fd, .events = POLLOUT};

    return fd >= 0 && poll(&p, 1, ANSWER_MS) == 1 && probe_socket_has_answered(fd);
}

enum lane_fault lanes_find_fault(const struct lanes *l, char out[LANE_FAULT_SIZE])
{
    const struct lane *lane = lanes_current_network(l);
    struct packet_path path = packet_path_probe(lane->address);
    char loss[80];

    if (path.verdict == PACKETS_LARGE_LOST) {
        packet_path_describe_loss(&path, loss, sizeof loss);
        (void)snprintf(out, LANE_FAULT_SIZE, "%s (check the ports' MTU)", loss);
        return LANE_DROPS_LARGE_PACKETS;
    }
    if (lane->address[0] == '\0' || path.largest != 0 || lane_is_reachable(lane)) {
        return LANE_WORKS;
    }
    (void)snprintf(out, LANE_FAULT_SIZE, "gets no reply from %s", lane->address);
    return LANE_UNREACHABLE;
}

static void describe_network(const struct lane *lane, const char *why, char *out, size_t size)
{
    if (lane->name[0] != '\0') {
        (void)g_snprintf(out, size, "network '%s' %s", lane->name, why);
    } else {
        (void)g_snprintf(out, size, "the corosync network %s", why);
    }
}

void lanes_describe_current_network(const struct lanes *l, const char *why, char *out, size_t size)
{
    describe_network(lanes_current_network(l), why, out, size);
}

static void record_skipped_network(struct lanes *l, const struct lane *lane, const char *why)
{
    size_t len;

    if (l->passed[0] != '\0') {
        (void)g_strlcat(l->passed, "; ", sizeof l->passed);
    }
    len = strlen(l->passed);
    describe_network(lane, why, l->passed + len, sizeof l->passed - len);
}

void lanes_put_reachable_networks_first(struct lanes *l)
{
    bool answers[LANES_MAX] = {false};
    struct pollfd p[LANES_MAX];
    struct lanes was = *l;
    unsigned n = 0;

    if (l->n < 2) {
        return; /* nothing to choose from */
    }
    for (unsigned i = 0; i + 1 < l->n; i++) {
        p[i] = (struct pollfd){.fd = start_network_probe(&l->lane[i]), .events = POLLOUT};
    }
    await_network_probes(l, p, answers);
    for (unsigned i = 0; i + 1 < l->n; i++) {
        if (p[i].fd >= 0) {
            (void)close(p[i].fd);
        }
    }
    for (unsigned pass = 0; pass < 2 && !answers[0]; pass++) {
        for (unsigned i = 0; i + 1 < was.n; i++) {
            if (answers[i] == (pass == 0)) {
                l->lane[n++] = was.lane[i];
            }
        }
    }
    for (unsigned i = 0;
         i + 1 < was.n && !answers[i] && n > 0 && strcmp(l->lane[0].name, was.lane[i].name) != 0; i++) {
        record_skipped_network(l, &was.lane[i], "is unreachable");
    }
}

/* ---- selecting a network ---- */

const struct lane *lanes_current_network(const struct lanes *l)
{
    return &l->lane[l->at];
}

bool lanes_format_current_network_uri(const struct lanes *l, char *out, size_t size)
{
    const struct lane *lane = lanes_current_network(l);

    if (lane->name[0] == '\0') {
        return false;
    }
    (void)snprintf(out, size, strchr(lane->address, ':') != NULL ? "tcp://[%s]" : "tcp://%s", lane->address);
    return true;
}

int lanes_add_tls_destination(const struct lanes *l, const struct route *route, virTypedParameterPtr *params,
                              int *n_params, int *max_params)
{
    const char *at = strstr(route->data_uri, "://");
    char host[sizeof route->data_uri];

    if (lanes_current_network(l)->name[0] == '\0' || !route->tls || at == NULL) {
        return 0;
    }
    at += 3 + (at[3] == '[');
    (void)snprintf(host, sizeof host, "%.*s", (int)strcspn(at, "]"), at);
    return virTypedParamsAddString(params, n_params, max_params, VIR_MIGRATE_PARAM_TLS_DESTINATION, host);
}

bool lanes_have_untried_network(const struct lanes *l)
{
    return l->at + 1 < l->n;
}

bool lanes_switch_to_next_network(struct lanes *l, const char *why)
{
    if (!lanes_have_untried_network(l)) {
        return false;
    }
    record_skipped_network(l, &l->lane[l->at], why);
    l->at++;
    return true;
}

void lanes_skip_migration_networks(struct lanes *l, const char *why)
{
    if (lanes_have_untried_network(l)) {
        record_skipped_network(l, &l->lane[l->at], why);
    }
    l->lane[0] = l->lane[l->n - 1];
    l->n = 1;
    l->at = 0;
}

void lanes_replace_network_list(struct lanes *l, const struct lanes *new_list)
{
    struct lanes next = *new_list;

    record_skipped_network(l, lanes_current_network(l), "was replaced during the migration");
    memcpy(next.passed, l->passed, sizeof next.passed);
    memcpy(next.lane[next.n - 1].address, l->lane[l->n - 1].address, sizeof next.lane->address);
    next.changes = l->changes + 1;
    *l = next;
    lanes_put_reachable_networks_first(l);
}

void lanes_print_used_network(const struct lanes *l)
{
    if (l->passed[0] != '\0') {
        ocf_say("network: %s", l->lane[l->at].name);
        ocf_say("passed: %s", l->passed);
    }
}
