/* wiring.c - finds out which of corosync's links and the witness this host reaches through one cable. */
#include "adapters/net/addresses.h"

#include <glib.h>

#include "common/route.h"

#define LINKS_MAX 8 /* corosync's limit */

/* Leaves out the links that are known to be unplugged. */
static unsigned find_working_links(const char *addresses, struct carrier_ports out[LINKS_MAX])
{
    g_auto(GStrv) address = g_strsplit(addresses, ",", LINKS_MAX);
    unsigned n = 0;

    for (unsigned i = 0; address[i] != NULL; i++) {
        out[n] = route_to_address(address[i]);
        n += out[n].n == 0 || out[n].connected != 0;
    }
    return n;
}

/* The routes cannot show whether a bond's cables lead to one switch or to two. */
static enum route_sharing compare_links(const struct carrier_ports *link, unsigned n)
{
    bool unknown = false;

    for (unsigned i = 0; i < n; i++) {
        unknown = unknown || link[i].connected > 1;
        for (unsigned k = 0; k < i; k++) {
            if (route_compare(&link[i], &link[k]) == ROUTE_SEPARATE) {
                return ROUTE_SEPARATE;
            }
            unknown = unknown || route_compare(&link[i], &link[k]) == ROUTE_UNKNOWN;
        }
    }
    return unknown ? ROUTE_UNKNOWN : ROUTE_SHARED;
}

struct wiring addresses_find_wiring(void *ctx, const char *link_addresses, const char *witness_path)
{
    struct carrier_ports link[LINKS_MAX], witness = route_to_storage(MOUNTINFO, witness_path);
    unsigned n = find_working_links(link_addresses, link);
    struct wiring w = {.links = compare_links(link, n), .witness = n > 0 ? ROUTE_SEPARATE : ROUTE_UNKNOWN};

    (void)ctx;
    for (unsigned i = 0; i < n; i++) {
        enum route_sharing sharing = route_compare(&link[i], &witness);

        w.bonded = w.bonded || link[i].connected > 1;
        if (w.witness != ROUTE_SHARED && sharing != ROUTE_SEPARATE) {
            w.witness = sharing;
        }
    }
    return w;
}
