#include "move/route.h"

#include <arpa/inet.h>
#include <glib.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/packet_path.h"
#include "common/rc.h"
#include "pki/pki.h"
#include "base/ocf.h"
#include "vm/action.h"
#include "vm/vm.h"
#include "move/copying.h"

#define ROUTES_MAX 8
#define NO_VM      "00000000-0000-0000-0000-000000000000"
/* Timeout for each attempt to reach another node's libvirt. It is long enough for a booting or swapping
 * host, but limited because the VM's lock is held. */
#define ROUTE_MS 15000L

/* ---- reaching another node's libvirt: by TLS to an IP address (no name lookup), or by SSH ---- */

/* Adds a TLS route for each IP address in the comma-separated list. Returns their number. */
static unsigned list_tls_routes(const char *addresses, struct route *routes, unsigned max)
{
    unsigned n = 0;

    for (const char *at = addresses; *at != '\0' && n < max; at += strspn(at, ",")) {
        unsigned char bytes[sizeof(struct in6_addr)];
        char one[INET6_ADDRSTRLEN] = "";
        size_t len = strcspn(at, ",");
        bool v6;

        (void)snprintf(one, sizeof one, "%.*s", (int)len, at);
        at += len;
        v6 = inet_pton(AF_INET6, one, bytes) == 1;
        /* Skip host names, which corosync allows but the certificates do not contain. */
        if (v6 || inet_pton(AF_INET, one, bytes) == 1) {
            struct route *w = &routes[n++];

            (void)snprintf(w->uri, sizeof w->uri, v6 ? "qemu+tls://[%s]/system" : "qemu+tls://%s/system",
                           one);
            (void)snprintf(w->data_uri, sizeof w->data_uri, v6 ? "tcp://[%s]" : "tcp://%s", one);
            w->tls = true;
        }
    }
    return n;
}

/* Returns the part of libvirt's error that names the cause, and may cut `error`, because an event has little
 * space. libvirt only logs what is wrong with a certificate, and then closes the connection. */
static const char *extract_cause(char *error)
{
    char *ssh = strstr(error, "Cannot recv data: "), *reset = strstr(error, ": Connection reset by peer");
    char *port = strstr(error, "unable to connect to server at '") != NULL ? strstr(error, "': ") : NULL;

    if (strstr(error, "verify peer's certificate") != NULL || strstr(error, "TLS confirmation") != NULL) {
        return "a host's TLS certificate is expired, revoked or not from this cluster (clusterctl validate)";
    }
    if (ssh != NULL && reset != NULL) {
        *reset = '\0';
    }
    error[strcspn(error, "\r\n")] = '\0';
    return port != NULL ? port + strlen("': ") : ssh != NULL ? ssh + strlen("Cannot recv data: ") : error;
}

static bool host_has_certificate(void)
{
    return access(PKI_DIR "/host.pem", F_OK) == 0;
}

/* Lists the routes to the other node's libvirt that `channel` (the migration_transport setting) allows,
 * best first. Returns their number. If that is 0, err has the reason. */
static unsigned list_allowed_routes(enum channel channel, const char *addresses, const char *fallback_uri,
                                    struct route routes[ROUTES_MAX], struct err *err)
{
    bool tls, other;
    unsigned n = 0;

    if (channel_get_allowed_route_kinds(channel, host_has_certificate(), *addresses != '\0', fallback_uri,
                                        &tls, &other, err) != RC_OK) {
        return 0;
    }
    n = tls ? list_tls_routes(addresses, routes, ROUTES_MAX - 1) : 0;
    if (other) {
        routes[n] = (struct route){.data_uri = "", .tls = false};
        (void)snprintf(routes[n++].uri, sizeof routes->uri, "%s", fallback_uri);
    } else if (n == 0) {
        (void)err_set(err, RC_REFUSED,
                      "migration_transport=tls requires an IP address for the target node, but corosync.conf "
                      "has none (found '%.200s')",
                      addresses);
        err_hint(err, "set that node's ring0_addr to an IP address in corosync.conf on all nodes");
    }
    return n;
}

/* Returns true and sets err if a path drops large packets, such as those with a TLS certificate. */
static bool report_lost_large_packets(const char *addresses, struct err *err)
{
    g_auto(GStrv) list = g_strsplit(addresses, ",", ROUTES_MAX);
    char loss[80];

    for (char **address = list; *address != NULL; address++) {
        struct packet_path path = packet_path_probe(*address);

        if (path.verdict == PACKETS_LARGE_LOST) {
            packet_path_describe_loss(&path, loss, sizeof loss);
            (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt at %s, probably because the path %s",
                          *address, loss);
            err_hint(err, PACKET_LOSS_HINT);
            return true;
        }
    }
    return false;
}

int route_find_reachable(enum channel channel, const char *addresses, const char *fallback_uri,
                         long timeout_ms, struct route *route, enum virt_state *vm_state_there,
                         struct err *err)
{
    struct route routes[ROUTES_MAX];
    unsigned n = list_allowed_routes(channel, addresses, fallback_uri, routes, err);
    long until = monotonic_ms() + timeout_ms;
    char why[sizeof err->msg] = "";
    bool was_silent = false;
    size_t len = 0;

    if (n == 0) {
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < n; i++) {
        long share = (until - monotonic_ms()) / (long)(n - i);
        long began = monotonic_ms(), limit = MIN(share, ROUTE_MS);
        struct err e = ERR_INIT;

        *route = routes[i];
        if (vm_ask(route->uri, limit, vm_state_there, &e) == RC_OK) {
            channel_apply_to_route(channel, route);
            return RC_OK;
        }
        was_silent = was_silent || monotonic_ms() - began > limit / 2;
        len += (size_t)snprintf(why + len, sizeof why - len, "%s'%s' (%s)", i > 0 ? " or at " : "",
                                route->uri, extract_cause(e.msg));
        len = len < sizeof why ? len : sizeof why - 1;
    }
    if (was_silent && report_lost_large_packets(addresses, err)) {
        return RC_UNREACHABLE;
    }
    if (channel == CHANNEL_TLS) {
        (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt (migration_transport=tls) at %.440s", why);
        err_hint(err,
                 "check the certificates (clusterctl validate), or allow other transports: " CHANNEL_ANY);
    } else if (channel != CHANNEL_SSH && *addresses != '\0') {
        (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt at %.440s%s", why,
                      host_has_certificate() ? "" : ", and this host has no TLS certificate");
        err_hint(err, "check TCP port 16514 and the certificates (clusterctl validate), or root's SSH login");
    } else {
        (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt at %.480s", why);
        err_hint(err, "test the connection: virsh -c %s list", routes[0].uri);
    }
    return RC_UNREACHABLE;
}

void route_say_closed(const struct err *why)
{
    ocf_say("no_route: %.300s", why->msg);
}

static int print_reachable_libvirt_uri(struct action *a)
{
    enum virt_state state;
    struct route route;

    (void)snprintf(vm.uuid, sizeof vm.uuid, NO_VM);
    /* No guest data is sent, so every route is allowed. */
    if (route_find_reachable(CHANNEL_PLAIN, ocf_get("node_addresses"), ocf_get("hypervisor"), ocf_left_ms(),
                             &route, &state, &a->error) != RC_OK) {
        return RC_UNREACHABLE;
    }
    ocf_say("%s", route.uri);
    return OCF_SUCCESS;
}

/* This action needs no child process, because route_find_reachable() sets its own timeouts. */
const struct action_row action_reach = {
    .name = "reach",
    .timeout_s = 30,
    .description = "prints the URI at which this host can reach another host's libvirt. Tries the addresses "
                   "in parameter 'node_addresses' first, then the URI in parameter 'hypervisor'.",
    .run = print_reachable_libvirt_uri,
};

static int test_route(struct action *a)
{
    enum channel channel = channel_parse(ocf_get("migrate_transport"));
    enum virt_state state;
    struct route route;
    char uri[sizeof route.uri];
    int rc = migrate_fill_uri("migration_uri", ocf_meta("migrate_target"), uri, sizeof uri);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    if (channel_uri_kind(uri) == URI_SSH && strchr(uri, '?') == NULL) {
        /* Otherwise ssh tries empty passwords, and the repeated test could get root locked out. */
        (void)snprintf(uri + strlen(uri), sizeof uri - strlen(uri), "?no_tty=1");
    }
    (void)snprintf(vm.uuid, sizeof vm.uuid, NO_VM);
    rc = route_find_reachable(channel, ocf_get("node_addresses"), uri, ocf_left_ms() * 3 / 4, &route, &state,
                              &a->error);
    if (rc != RC_OK) {
        route_say_closed(&a->error);
    }
    return rc;
}

const struct action_row action_test_route = {
    .name = "test-route",
    .timeout_s = 180,
    .description = "tests whether the 'migrate_to' action could reach libvirt on its target node.",
    .run = test_route,
};
