#include "common/route.h"

#include <mntent.h>
#include <stdio.h>
#include <string.h>

#include "common/netlink.h"

#define MOUNT_LINE_SIZE 8192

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
static void find_server(const struct mntent *m, char out[SUBNET_ADDRESS])
{
    const char *option = strstr(m->mnt_opts, ",addr="), *monitors = strstr(m->mnt_opts, ",mon_addr=");
    const char *text = monitors != NULL ? strchr(monitors, '=') + 1 : m->mnt_fsname, *ends = ":,/";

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
    char line[MOUNT_LINE_SIZE], server[SUBNET_ADDRESS] = "";
    FILE *in = setmntent(mounts, "re");
    size_t longest = 0;
    struct mntent m;

    if (in == NULL) {
        return (struct carrier_ports){0};
    }
    while (getmntent_r(in, &m, line, sizeof line) != NULL) {
        size_t len = strlen(m.mnt_dir);

        if (len >= longest && strncmp(path, m.mnt_dir, len) == 0 && (path[len] == '/' || path[len] == '\0')) {
            longest = len;
            find_server(&m, server);
        }
    }
    (void)endmntent(in);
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
