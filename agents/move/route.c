#include "move/route.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/rc.h"
#include "pki/pki.h"
#include "base/ocf.h"
#include "vm/action.h"
#include "vm/vm.h"

#define ROUTES_MAX 8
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

/* Replaces a vague TLS error with its likely cause. libvirt only logs what is wrong with a certificate,
 * and then closes the connection. */
static const char *explain_tls_error(const char *libvirt_error)
{
    return strstr(libvirt_error, "verify peer's certificate") != NULL ||
                   strstr(libvirt_error, "TLS confirmation") != NULL
               ? "a host's TLS certificate is expired, revoked or not from this cluster (clusterctl validate)"
               : libvirt_error;
}

/* Lists the routes to the other node's libvirt that `channel` (the migration_transport setting) allows,
 * best first. Returns their number. If that is 0, err has the reason. */
static unsigned list_allowed_routes(enum channel channel, const char *addresses, const char *fallback_uri,
                                    struct route routes[ROUTES_MAX], struct err *err)
{
    bool tls, other;
    unsigned n = 0;

    if (channel_get_allowed_route_kinds(channel, access(PKI_DIR "/host.pem", F_OK) == 0, *addresses != '\0',
                                        fallback_uri, &tls, &other, err) != RC_OK) {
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

int route_find_reachable(enum channel channel, const char *addresses, const char *fallback_uri,
                         long timeout_ms, struct route *route, enum virt_state *vm_state_there,
                         struct err *err)
{
    struct route routes[ROUTES_MAX];
    unsigned n = list_allowed_routes(channel, addresses, fallback_uri, routes, err);
    long until = ocf_now_ms() + timeout_ms;
    char why[sizeof err->msg] = "";
    size_t len = 0;

    if (n == 0) {
        return RC_REFUSED;
    }
    for (unsigned i = 0; i < n; i++) {
        long share = (until - ocf_now_ms()) / (long)(n - i);
        struct err e = ERR_INIT;

        *route = routes[i];
        if (vm_ask(route->uri, share < ROUTE_MS ? share : ROUTE_MS, vm_state_there, &e) == RC_OK) {
            channel_apply_to_route(channel, route);
            return RC_OK;
        }
        len += (size_t)snprintf(why + len, sizeof why - len, "%s'%s' (%s)", i > 0 ? " or at " : "",
                                route->uri, explain_tls_error(e.msg));
        len = len < sizeof why ? len : sizeof why - 1;
    }
    if (channel == CHANNEL_TLS) {
        (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt (migration_transport=tls) at %.440s", why);
        err_hint(err,
                 "check the certificates (clusterctl validate), or allow other transports: " CHANNEL_ANY);
    } else {
        (void)err_set(err, RC_UNREACHABLE, "cannot reach libvirt at %.480s", why);
        err_hint(err, "test the connection: virsh -c %s list", routes[0].uri);
    }
    return RC_UNREACHABLE;
}

static int print_reachable_libvirt_uri(struct action *a)
{
    enum virt_state state;
    struct route route;

    (void)snprintf(vm.uuid, sizeof vm.uuid, "00000000-0000-0000-0000-000000000000"); /* matches no VM */
    if (route_find_reachable(CHANNEL_AUTO, ocf_get("node_addresses"), ocf_get("hypervisor"), ocf_left_ms(),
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
