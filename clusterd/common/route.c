#include "common/route.h"

#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/netlink.h"

struct carrier_ports route_to_address(const char *address)
{
    char interface[IF_NAMESIZE];

    if (if_indextoname(netlink_route_interface(address), interface) == NULL) {
        return (struct carrier_ports){0};
    }
    return carrier_list_ports(CARRIER_SYSFS, interface);
}

/* NFS and SMB have the option addr=ADDRESS. CephFS has mon_addr=ADDRESS:PORT/..., or like GlusterFS a source
 * that begins with ADDRESS: or [ADDRESS]:. Of several servers, the first stands for all. */
static void find_server(const struct mount_entry *m, char out[SUBNET_ADDRESS])
{
    const char *option = strstr(m->options, ",addr="), *monitors = strstr(m->options, ",mon_addr=");
    const char *text = monitors != NULL ? strchr(monitors, '=') + 1 : m->source, *ends = ":,/";

    if (option != NULL) {
        text = strchr(option, '=') + 1;
        ends = ",";
    } else if (text[0] == '[') {
        text++;
        ends = "]";
    }
    (void)snprintf(out, SUBNET_ADDRESS, "%.*s", (int)strcspn(text, ends), text);
}

struct carrier_ports route_to_storage(const char *mounts, const char *path)
{
    CLEANUP(mount_table_fini) struct mount_table table = {.n = 0};
    const struct mount_entry *m;
    char server[SUBNET_ADDRESS];

    (void)mount_table_read(&table, mounts);
    m = mount_table_find_containing(&table, path);
    if (m == NULL) {
        return (struct carrier_ports){0};
    }
    find_server(m, server);
    return route_to_address(server);
}

enum route_sharing route_compare(const struct carrier_ports *a, const struct carrier_ports *b)
{
    for (unsigned i = 0; i < a->n; i++) {
        for (unsigned k = 0; k < b->n; k++) {
            if (strcmp(a->name[i], b->name[k]) == 0) {
                return ROUTE_SHARED;
            }
        }
    }
    return a->complete && b->complete ? ROUTE_SEPARATE : ROUTE_UNKNOWN;
}
